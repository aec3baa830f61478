//! `sojourn session`: lists, shows and revokes live sessions.
//!
//! Sessions are named by a handle. Session ids are never printed, because an id is enough to act as
//! the user.

use std::io::Write;

use clap::{Args, Subcommand};
use sojourn_control::SessionRequest;
use sojourn_control::protocol::LiveSession;

use super::terminal::output::{self, format_time};
use super::user::account_output::{load_with_open_apps, warn_of_open_apps, warn_of_stale_nodes};
use super::{CommonArgs, Failure};

#[derive(Debug, Subcommand)]
pub(super) enum SessionCommand {
    /// List active sessions
    #[command(after_help = "Example:\n  sojourn session list --user ada@example.com")]
    List {
        /// Only sessions of this user
        #[arg(long, value_name = "EMAIL")]
        user: Option<String>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show one session and the data that apps store in it
    #[command(after_help = "Example:\n  sojourn session show 1v9nNkZ0Qj2mXw5cTtB7aA")]
    Show {
        /// Handle from `sojourn session list`, or session id
        #[arg(allow_hyphen_values = true)]
        id: String,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Revoke one session, or all sessions of a user
    #[command(after_help = "\
Examples:
  sojourn session revoke 1v9nNkZ0Qj2mXw5cTtB7aA
  sojourn session revoke --user ada@example.com")]
    Revoke(SessionSelector),
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
pub(super) struct SessionSelector {
    /// Handle from `sojourn session list`, or session id
    #[arg(allow_hyphen_values = true)]
    id: Option<String>,
    /// All sessions of this user
    #[arg(long, value_name = "EMAIL")]
    user: Option<String>,
}

impl SessionCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::List { user, json } => print_sessions(common, user, json, out),
            Self::Show { id, json } => {
                let session: LiveSession = common.call_node(SessionRequest::Show { id })?;
                if json {
                    Ok(output::print_json(out, &session)?)
                } else {
                    print_session(&session, out)
                }
            }
            Self::Revoke(selector) => {
                let email = selector.user.as_deref();
                let user = email
                    .map(|it| load_with_open_apps(common, it))
                    .transpose()?;
                let request = match selector {
                    SessionSelector {
                        user: Some(email), ..
                    } => SessionRequest::RevokeUser { email },
                    SessionSelector { id, .. } => SessionRequest::Revoke {
                        id: id.unwrap_or_default(),
                    },
                };
                match common.call_node::<u64>(request)? {
                    1 => writeln!(out, "ended 1 session")?,
                    ended => writeln!(out, "ended {ended} sessions")?,
                }
                warn_of_stale_nodes(common, out)?;
                user.map_or(Ok(()), |user| warn_of_open_apps(&user, out))
            }
        }
    }
}

fn print_sessions(
    common: &CommonArgs,
    user: Option<String>,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let pages = common.pages(|after| SessionRequest::List {
        user: user.clone(),
        after,
    })?;
    let row = |s: LiveSession| {
        vec![
            s.handle,
            user_label(&s.email),
            format_time(s.begun),
            format_time(s.expires),
            s.address,
            s.agent,
        ]
    };
    output::print_list(
        out,
        json,
        pages,
        &["HANDLE", "USER", "BEGUN", "EXPIRES", "ADDRESS", "AGENT"],
        row,
    )
}

fn user_label(email: &str) -> String {
    if email.is_empty() {
        "(anonymous)".into()
    } else {
        email.into()
    }
}

fn print_session(session: &LiveSession, out: &mut dyn Write) -> Result<(), Failure> {
    // sessions with "remember me" have no idle timeout
    let extension = if session.expires < session.absolute {
        " unless it is used"
    } else {
        ""
    };
    let mut pairs = vec![
        ("handle", session.handle.clone()),
        ("user", user_label(&session.email)),
        ("begun", format_time(session.begun)),
        (
            "expires",
            format!("{}{extension}", format_time(session.expires)),
        ),
        (
            "ends",
            format!("{} at the latest", format_time(session.absolute)),
        ),
        (
            "remember",
            if session.remember { "yes" } else { "no" }.into(),
        ),
        ("address", session.address.clone()),
        ("agent", session.agent.clone()),
    ];
    pairs.extend(session.data.as_ref().map(|data| ("data", data.to_string())));
    Ok(output::print_pairs(out, &pairs)?)
}
