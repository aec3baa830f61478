//! `sojourn session`: lists, shows and revokes live sessions.
//!
//! Sessions are named by a handle. Session ids are never printed, because an id is enough to act as
//! the user.

use std::io::Write;
use std::iter;

use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args, Subcommand};
use sojourn_base::clock::Millis;
use sojourn_control::protocol::{FailureKind, LiveSession, RevokedSessions};
use sojourn_control::{ControlError, SessionRequest};

use super::terminal::output::{self, format_time};
use super::user::account_output::{
    load_tokens, load_with_open_apps, warn_of_open_apps, warn_of_valid_tokens,
};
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
        /// Only sessions in which a user is signed in
        #[arg(long)]
        signed_in: bool,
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
    /// Revoke one session, or all sessions of a user or of an app
    #[command(after_help = "\
Examples:
  sojourn session revoke 1v9nNkZ0Qj2mXw5cTtB7aA
  sojourn session revoke --app shop --user 17
  sojourn session revoke --app shop --all
  sojourn session revoke --user ada@example.com")]
    Revoke(SessionSelector),
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("selection").args(["id", "user", "all"]).required(true))]
pub(super) struct SessionSelector {
    /// Handle from `sojourn session list`, or session id
    #[arg(allow_hyphen_values = true)]
    id: Option<String>,
    /// All sessions of this user: an email address, or with --app the app's own ID
    #[arg(long, value_name = "USER", value_parser = NonEmptyStringValueParser::new())]
    user: Option<String>,
    /// All sessions that the app has created, which signs its users out; visitors lose their carts too. Its cache and queues stay
    #[arg(long, requires = "app")]
    all: bool,
    /// Only sessions that this app keeps at the Redis port
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new(), conflicts_with = "id")]
    app: Option<String>,
}

impl SessionCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::List {
                app,
                user,
                signed_in,
                json,
            } => print_sessions(common, app, user, signed_in, json, out),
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
    let is_in_app = selector.app.is_some();
    let mut account = None;
    let mut tokens = Vec::new();
    let request = match (selector.app, selector.user) {
        (Some(app), Some(user)) => SessionRequest::RevokeAppUser { app, user },
        (None, Some(email)) => {
            let loaded = load_with_open_apps(common, &email);
            account = Some(loaded.map_err(|failure| suggest_app(failure, &email))?);
            tokens = load_tokens(common, &email)?;
            SessionRequest::RevokeUser { email }
        }
        (Some(app), None) if selector.all => SessionRequest::RevokeApp { app },
        (_, None) => SessionRequest::Revoke {
            id: selector.id.unwrap_or_default(),
        },
    };
    let revoked: RevokedSessions = common.call_node(request.clone())?;
    match revoked.sessions {
        1 => writeln!(out, "ended 1 session")?,
        ended => writeln!(out, "ended {ended} sessions")?,
    }
    match request {
        SessionRequest::RevokeAppUser { app, .. } => print_doubts(&app, revoked),
        SessionRequest::RevokeApp { app } if revoked.sessions == 0 => print_prefix_hint(&app),
        _ => {}
    }
    if is_in_app && revoked.sessions > 0 {
        eprintln!(
            "note: a \"remember me\" cookie of the app can sign a user in again, until the app changes its token"
        );
    }
    if revoked.cached_from_sql {
        eprintln!(
            "note: the app's database still has the session. Django's engine cached_db gets an empty one from Sojourn \
             instead, so delete the row before the app moves to another cache"
        );
    }
    let Some(account) = account else {
        return Ok(());
    };
    warn_of_open_apps(&account, out)?;
    warn_of_valid_tokens(&account, &tokens, out)
}

/// Explains that no account has this name, if it may be the ID of an app's own user.
fn suggest_app(failure: Failure, user: &str) -> Failure {
    let Failure::Control(ControlError::Refused(refusal)) = &failure else {
        return failure;
    };
    let is_unknown = matches!(
        refusal.kind,
        FailureKind::NotFound | FailureKind::Unacceptable
    );
    if !is_unknown || user.contains('@') {
        return failure;
    }
    Failure::Other(
        "without --app, --user needs the email address or the username of an account\n  hint: for a user of an app, add \
         --app NAME; `sojourn app list` shows the names"
            .into(),
    )
}

/// Says what a revocation by user cannot know.
fn print_doubts(app: &str, revoked: RevokedSessions) {
    if revoked.unreadable > 0 {
        eprintln!(
            "warning: {app} has unreadable sessions, which stay and may be this user's: {}; `sojourn status` fails until they are gone\n  \
             hint: `sojourn session list --app {app}` shows their handles",
            revoked.unreadable
        );
    }
    if revoked.finds_no_users {
        eprintln!(
            "note: Sojourn finds a user in no session of {app}\n  \
             hint: if somebody is signed in, find the ID with `sojourn session show HANDLE`, and name its place with `sojourn app set {app} --session-user PATH`"
        );
    } else if revoked.sessions == 0 {
        eprintln!("  hint: `sojourn session list --app {app}` shows the IDs that the app uses");
        print_prefix_hint(app);
    }
}

fn print_prefix_hint(app: &str) {
    eprintln!(
        "  hint: if Sojourn does not recognise the app's sessions, name their keys with `sojourn app set {app} --session-prefix PREFIX`"
    );
}

fn print_sessions(
    common: &CommonArgs,
    app: Option<String>,
    user: Option<String>,
    is_signed_in: bool,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let account = user.as_deref().filter(|_| app.is_none());
    let pages = common.pages(|after| {
        let user = user.clone();
        match app.clone() {
            Some(app) => SessionRequest::ListOfApp { app, user, after },
            None => SessionRequest::List { user, after },
        }
    })?;
    let pages = pages.map(|page: Result<Vec<LiveSession>, Failure>| {
        let mut sessions = page.map_err(|failure| match account {
            Some(account) => suggest_app(failure, account),
            None => failure,
        })?;
        sessions.retain(|session| !is_signed_in || !session.user.is_empty());
        Ok(sessions)
    });
    // the sessions of apps have no address and no agent
    let is_shown = |(name, _): &&Column| app.is_none() || !matches!(*name, "ADDRESS" | "AGENT");
    let columns: Vec<&Column> = COLUMNS.iter().filter(is_shown).collect();
    let header: Vec<&str> = columns.iter().map(|(name, _)| *name).collect();
    let row = |session: LiveSession| columns.iter().map(|(_, cell)| cell(&session)).collect();
    output::print_list(out, json, pages, &header, row)
}

/// A heading, and what a session has below it.
type Column = (&'static str, fn(&LiveSession) -> String);

const COLUMNS: [Column; 9] = [
    ("HANDLE", |session| session.handle.clone()),
    ("USER", name_user),
    ("BEGUN", |session| format_time(session.begun)),
    ("EXPIRES", |session| format_end(session, session.expires)),
    ("ADDRESS", |session| session.address.clone()),
    ("AGENT", name_agent),
    ("APP", name_app),
    ("FRAMEWORK", |session| session.framework.clone()),
    ("SAVED", |session| {
        session.saved.map(format_time).unwrap_or_default()
    }),
];

fn name_user(session: &LiveSession) -> String {
    let mut names = [&session.email, &session.user].into_iter();
    let nobody = if session.unreadable {
        "(unreadable)"
    } else if session.visitor || !session.created_by_app {
        "(visitor)"
    } else {
        "(user unknown)"
    };
    names
        .find(|name| !name.is_empty())
        .map_or(nobody, String::as_str)
        .to_owned()
}

/// An app's session has the name of the app there.
fn name_agent(session: &LiveSession) -> String {
    if session.created_by_app {
        String::new()
    } else {
        session.agent.clone()
    }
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
    if session.idle {
        expires.push_str(" in OIDC apps; at Sojourn, it has reached its idle timeout");
    }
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
    pairs.extend(session.saved.map(|at| ("saved", format_time(at))));
    if !session.framework.is_empty() {
        pairs.push(("framework", session.framework.clone()));
    }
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
    let lines = session.indented.iter().flat_map(|data| data.split('\n'));
    let labels = iter::once("data").chain(iter::repeat(""));
    pairs.extend(labels.zip(lines.map(str::to_owned)));
    Ok(output::print_pairs(out, &pairs)?)
}
