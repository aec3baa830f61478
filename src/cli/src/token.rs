//! `sojourn token`: personal access tokens and keys, with which programs act for a user.

use std::io::Write;

use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};
use serde::Serialize;
use sojourn_base::config::parse_duration_flag;
use sojourn_control::TokenRequest;
use sojourn_control::protocol::{
    IssuedToken, KeyRequest, OwnedToken, TokenAddRequest, TokenDetails, TokenKind,
};

use super::terminal::output::{self, format_time, replace_control_chars};
use super::{CommonArgs, Failure};

const TOKENS: Listing = Listing {
    kinds: &[TokenKind::Token, TokenKind::Key],
    columns: &["ID", "NAME", "SCOPES", "CREATED", "LAST USED", "EXPIRES"],
    row: token_row,
};

#[derive(Debug, Subcommand)]
pub(super) enum TokenCommand {
    /// Create a token or a personal key for an account and print it; it is shown only once
    #[command(after_help = "\
Examples:
  sojourn token add ada@example.com --name ci
  sojourn token add ada@example.com --name phone --scope profile,sessions --expires 90d
  sojourn token add ada@example.com --name photos --only photos.example.com
  sojourn token add ada@example.com --name backup --only 'GET,PROPFIND files.example.com/dav'

Scopes: profile (read the user's profile), sessions (list and revoke the user's sessions), admin (administer \
accounts), settings (read and change settings, groups and apps), activity (read the audit log). The scope admin needs \
a role; settings and activity need an admin or an auditor. A token can do only what its owner's role allows. Programs \
send the token in the header Authorization: Bearer sjt_…

With --only, it is a personal key (sjk_…): it opens only these targets behind the reverse proxy, where the access rule has \
keys = true, and never the API. Programs send it in the header Sojourn-Token, as a bearer token, or as the password \
of Basic authentication.")]
    Add(TokenAddArgs),
    /// List the tokens and personal keys of all accounts, or of one
    #[command(
        after_help = "Examples:\n  sojourn token list\n  sojourn token list ada@example.com --json"
    )]
    List {
        /// Email address of the account [default: all accounts]
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        email: Option<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Revoke a token or a personal key on all nodes
    #[command(after_help = "Example:\n  sojourn token remove 0199a1b2-c3d4-7abc-8abc-0123456789ab")]
    Remove {
        /// Id from `sojourn token list`, not the token itself
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        id: String,
    },
}

#[derive(Debug, Args)]
pub(super) struct TokenAddArgs {
    /// Email address of the account
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    email: String,
    /// Name by which the user recognizes the token
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// What the token allows, separated by commas
    #[arg(
        long = "scope",
        value_name = "SCOPES",
        value_delimiter = ',',
        default_value = "profile"
    )]
    scopes: Vec<String>,
    /// Create a personal key for this host, or for this path on it; repeat it for more paths
    #[arg(long, value_name = "TARGET", conflicts_with = "scopes")]
    only: Vec<String>,
    /// How long the token is valid [default: until it is removed]
    #[arg(long, value_name = "TIME", value_parser = parse_duration_flag)]
    expires: Option<u64>,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// A new token and its details as JSON.
#[derive(Serialize)]
struct ListedToken<'a> {
    token: &'a str,
    #[serde(flatten)]
    details: &'a TokenDetails,
}

impl TokenCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::Add(add) => add.run(common, out),
            Self::List { email, json } => TOKENS.print(common, email, json, out),
            Self::Remove { id } => revoke(common, id, out),
        }
    }
}

pub(super) fn revoke(common: &CommonArgs, id: String, out: &mut dyn Write) -> Result<(), Failure> {
    common.call_node::<()>(TokenRequest::Remove { id: id.clone() })?;
    Ok(writeln!(out, "revoked {}", replace_control_chars(&id))?)
}

impl TokenAddArgs {
    /// Prints only the token to standard output, for scripts. The hint goes to standard error.
    fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let Self {
            email,
            name,
            scopes,
            only,
            expires,
            json,
        } = self;
        let request = if only.is_empty() {
            TokenRequest::Add(TokenAddRequest {
                email,
                name,
                scopes,
                lifetime_ms: expires,
            })
        } else {
            let key = KeyRequest {
                name,
                only,
                lifetime_ms: expires.map(|ms| i64::try_from(ms).unwrap_or(i64::MAX)),
            };
            TokenRequest::AddKey { email, key }
        };
        let IssuedToken { token, secret } = common.call_node(request)?;
        if json {
            output::print_json(
                out,
                &ListedToken {
                    token: &secret,
                    details: &token,
                },
            )?;
        } else {
            writeln!(out, "{secret}")?;
        }
        eprintln!(
            "  hint: this {} is shown only once; `sojourn token remove {}` revokes it",
            token.kind().name(),
            replace_control_chars(&token.id)
        );
        Ok(())
    }
}

/// The table of some kinds of tokens.
pub(super) struct Listing {
    pub kinds: &'static [TokenKind],
    pub columns: &'static [&'static str],
    pub row: fn(TokenDetails) -> Vec<String>,
}

impl Listing {
    /// Prints those of one account, or of all.
    pub(super) fn print(
        &self,
        common: &CommonArgs,
        email: Option<String>,
        json: bool,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        if let Some(email) = email {
            let mut tokens: Vec<TokenDetails> = common.call_node(TokenRequest::List { email })?;
            tokens.retain(|token| self.kinds.contains(&token.kind()));
            return output::print_list(out, json, [Ok(tokens)], self.columns, self.row);
        }
        let pages = common.pages(|after| TokenRequest::ListAll { after })?;
        let pages = pages.map(|page| {
            let mut tokens: Vec<OwnedToken> = page?;
            tokens.retain(|owned| self.kinds.contains(&owned.token.kind()));
            Ok(tokens)
        });
        let header = [&["EMAIL"][..], self.columns].concat();
        output::print_list(out, json, pages, &header, |owned: OwnedToken| {
            [vec![owned.email], (self.row)(owned.token)].concat()
        })
    }
}

fn token_row(token: TokenDetails) -> Vec<String> {
    let day = |at| format_time(at).chars().take(10).collect();
    let allows = match token.kind() {
        TokenKind::Token => token.scopes.join(","),
        TokenKind::Key | TokenKind::GuestLink => format!("only {}", token.only.join("; ")),
    };
    vec![
        token.id,
        token.name,
        allows,
        format_time(token.created_at),
        token.last_used.map_or_else(|| "never".into(), day),
        token.expires_at.map_or_else(|| "never".into(), format_time),
    ]
}
