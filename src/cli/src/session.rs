//! `sojourn session`: lists, shows and revokes live sessions.
//!
//! Sessions are named by a handle. Session ids are never printed, because an id is enough to act as
//! the user.

use std::io::Write;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args, Subcommand};
use sojourn_base::clock::Millis;
use sojourn_control::SessionRequest;
use sojourn_control::protocol::{LiveSession, RevokedSessions};

use super::terminal::output::{self, format_time};
use super::user::account_output::{load_with_open_apps, warn_of_open_apps};
use super::{CommonArgs, Failure};

#[derive(Debug, Subcommand)]
pub(super) enum SessionCommand {
    /// List active sessions, of Sojourn and of all apps
    #[command(after_help = "\
Examples:
  sojourn session list --app shop
  sojourn session list --app shop --user 17
  sojourn session list --user ada@example.com")]
    List {
        /// Only sessions that this app keeps at the Redis port
        #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
        app: Option<String>,
        /// Only sessions of this user: an email address, or with --app the app's own ID
        #[arg(long, value_name = "USER")]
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
  sojourn session revoke --app shop --user 17
  sojourn session revoke --user ada@example.com")]
    Revoke(SessionSelector),
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("selection").args(["id", "user"]).required(true))]
pub(super) struct SessionSelector {
    /// Handle from `sojourn session list`, or session id
    #[arg(allow_hyphen_values = true)]
    id: Option<String>,
    /// All sessions of this user: an email address, or with --app the app's own ID
    #[arg(long, value_name = "USER", value_parser = NonEmptyStringValueParser::new())]
    user: Option<String>,
    /// Only the user's sessions in this app
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new(), requires = "user", conflicts_with = "id")]
    app: Option<String>,
}

impl SessionCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::List { app, user, json } => print_sessions(common, app, user, json, out),
            Self::Show { id, json } => {
                let session: LiveSession = common.call_node(SessionRequest::Show { id })?;
                if json {
                    Ok(output::print_json(out, &session)?)
                } else {
                    print_session(&session, out)
                }
            }
            Self::Revoke(selector) => revoke(common, selector, out),
        }
    }
}

fn revoke(
    common: &CommonArgs,
    selector: SessionSelector,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut account = None;
    let request = match (selector.app, selector.user) {
        (Some(app), Some(user)) => SessionRequest::RevokeAppUser { app, user },
        (None, Some(email)) => {
            account = Some(load_with_open_apps(common, &email)?);
            SessionRequest::RevokeUser { email }
        }
        (_, None) => SessionRequest::Revoke {
            id: selector.id.unwrap_or_default(),
        },
    };
    let revoked: RevokedSessions = common.call_node(request.clone())?;
    match revoked.sessions {
        1 => writeln!(out, "ended 1 session")?,
        ended => writeln!(out, "ended {ended} sessions")?,
    }
    if let SessionRequest::RevokeAppUser { app, .. } = request
        && revoked.sessions == 0
    {
        eprintln!(
            "  hint: `sojourn session list --app {app}` shows the IDs that the app uses; Sojourn looks for them in members such as `user` and `user_id`, but not in compressed or encrypted sessions\n  \
             hint: if that list lacks the app's sessions, name their keys with `sojourn app set {app} --session-prefix PREFIX`"
        );
    }
    if revoked.cached_from_sql {
        eprintln!(
            "warning: the app's database still has the session, and Django's engine cached_db loads it from there\n  \
             hint: delete it from the table django_session too, or use the engine cache"
        );
    }
    account.map_or(Ok(()), |account| warn_of_open_apps(&account, out))
}

fn print_sessions(
    common: &CommonArgs,
    app: Option<String>,
    user: Option<String>,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let pages = common.pages(|after| {
        let user = user.clone();
        match app.clone() {
            Some(app) => SessionRequest::ListOfApp { app, user, after },
            None => SessionRequest::List { user, after },
        }
    })?;
    let row = |session: LiveSession| {
        vec![
            session.handle.clone(),
            name_user(&session),
            format_time(session.begun),
            format_end(&session, session.expires),
            session.address.clone(),
            session.agent.clone(),
            name_app(&session),
        ]
    };
    let header = [
        "HANDLE", "USER", "BEGUN", "EXPIRES", "ADDRESS", "AGENT", "APP",
    ];
    output::print_list(out, json, pages, &header, row)
}

fn name_user(session: &LiveSession) -> String {
    let mut names = [&session.email, &session.user].into_iter();
    let nobody = if session.unreadable {
        "(unreadable)"
    } else {
        "(anonymous)"
    };
    names
        .find(|name| !name.is_empty())
        .map_or(nobody, String::as_str)
        .to_owned()
}

fn name_app(session: &LiveSession) -> String {
    match session.app.as_str() {
        "" if session.created_by_app => "(no app)",
        "" => "(Sojourn)",
        name => name,
    }
    .to_owned()
}

fn format_end(session: &LiveSession, at: Millis) -> String {
    if session.has_expiry() {
        format_time(at)
    } else {
        "never".to_owned()
    }
}

fn print_session(session: &LiveSession, out: &mut dyn Write) -> Result<(), Failure> {
    let mut expires = format_end(session, session.expires);
    // sessions with "remember me" have no idle timeout
    if session.expires < session.absolute {
        expires.push_str(" unless it is used");
    }
    let mut pairs = vec![
        ("handle", session.handle.clone()),
        ("user", name_user(session)),
        ("app", name_app(session)),
        ("begun", format_time(session.begun)),
        ("expires", expires),
    ];
    if !session.created_by_app {
        pairs.extend([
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
        ]);
    }
    let json = || session.data.as_ref().map(ToString::to_string);
    pairs.extend(
        session
            .text
            .clone()
            .or_else(json)
            .map(|data| ("data", data)),
    );
    Ok(output::print_pairs(out, &pairs)?)
}
