//! `sojourn pass`: guest links, which open some paths of a service without an account.

use std::io::Write;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use serde::Serialize;
use sojourn_base::config::parse_duration_flag;
use sojourn_control::TokenRequest;
use sojourn_control::protocol::{GuestLinkRequest, IssuedToken, TokenDetails, TokenKind};

use super::terminal::output::{self, format_time, replace_control_chars};
use super::token::{Listing, revoke};
use super::{CommonArgs, Failure};

const GUEST_LINKS: Listing = Listing {
    kinds: &[TokenKind::GuestLink],
    columns: &["ID", "NAME", "OPENS", "USES LEFT", "EXPIRES"],
    row: guest_link_row,
};

#[derive(Debug, Subcommand)]
pub(super) enum PassCommand {
    /// Create a guest link in the name of an account and print it; it is shown only once
    #[command(after_help = "\
Examples:
  sojourn pass add ada@example.com https://photos.example.com/2026
  sojourn pass add ada@example.com https://photos.example.com/2026 --also /assets --for 3d --uses 5

The link opens the path of the URL and all paths below it, where the access rule has passes = true, and only while the \
account may open them too. The service gets empty identity headers.")]
    Add(PassAddArgs),
    /// List the guest links of all accounts, or of one
    #[command(
        after_help = "Examples:\n  sojourn pass list\n  sojourn pass list ada@example.com --json"
    )]
    List {
        /// Email address of the account [default: all accounts]
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: Option<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Revoke a guest link, also for the browsers that have used it
    #[command(after_help = "Example:\n  sojourn pass remove 0199a1b2-c3d4-7abc-8abc-0123456789ab")]
    Remove {
        /// Id from `sojourn pass list`, not the link itself
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        id: String,
    },
}

#[derive(Debug, Args)]
pub(super) struct PassAddArgs {
    /// Email address of the account
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    email: String,
    /// The page to which the link leads
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    url: String,
    /// Another path on the same host that the page needs; can be repeated
    #[arg(long, value_name = "PATH")]
    also: Vec<String>,
    /// Methods that guests may use besides GET, separated by commas
    #[arg(long, value_name = "METHODS", value_delimiter = ',')]
    methods: Vec<String>,
    /// How long the link is valid, at most 90d
    #[arg(long = "for", value_name = "TIME", value_parser = parse_duration_flag, default_value = "7d")]
    lifetime_ms: u64,
    /// How many browsers it admits, at most 1000
    #[arg(long, value_name = "NUMBER", default_value_t = 10)]
    uses: u32,
    /// Name by which the user recognizes the link [default: its host and path]
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// A new guest link and its details as JSON.
#[derive(Serialize)]
struct NewGuestLink<'a> {
    link: &'a str,
    #[serde(flatten)]
    details: &'a TokenDetails,
}

impl PassCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::Add(add) => add.run(common, out),
            Self::List { email, json } => GUEST_LINKS.print(common, email, json, out),
            Self::Remove { id } => revoke(common, id, out),
        }
    }
}

impl PassAddArgs {
    /// Prints only the link to standard output, for scripts. The hint goes to standard error.
    fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let link = GuestLinkRequest {
            name: self.name.unwrap_or_default(),
            url: self.url,
            also: self.also,
            methods: self.methods,
            lifetime_ms: i64::try_from(self.lifetime_ms).unwrap_or(i64::MAX),
            uses: self.uses,
        };
        let email = self.email;
        let IssuedToken { token, secret } =
            common.call_node(TokenRequest::AddGuestLink { email, link })?;
        if self.json {
            let new = NewGuestLink {
                link: &secret,
                details: &token,
            };
            output::print_json(out, &new)?;
        } else {
            writeln!(out, "{secret}")?;
        }
        eprintln!(
            "  hint: this link is shown only once; `sojourn pass remove {}` revokes it",
            replace_control_chars(&token.id)
        );
        Ok(())
    }
}

fn guest_link_row(token: TokenDetails) -> Vec<String> {
    let uses = token
        .guest_link
        .map(|it| format!("{} of {}", it.uses_left, it.uses));
    vec![
        token.id,
        token.name,
        token.only.join("; "),
        uses.unwrap_or_default(),
        token.expires_at.map(format_time).unwrap_or_default(),
    ]
}
