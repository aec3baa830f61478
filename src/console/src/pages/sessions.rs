//! Sessions: lists the sessions of Sojourn and of all apps, shows one, and revokes them.
//!
//! URLs and forms name a session by its handle and its position in the index, never by its ID.

use serde::Serialize;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::{Actor, RevokedSessions, Session, SessionPosition};
use sojourn_web::server::form::Form;
use sojourn_web::{HttpResponse, Page, WebContext};

use super::session_table::{NO_APP, SOJOURN, SessionRow, SessionTable};
use super::setting_words::app_title;
use super::settings_frame::{redirect_with_notice, with_query};
use super::store_overview::SessionCount;
use crate::admin::Admin;

pub(super) const SESSIONS_PATH: &str = "/admin/sessions";

/// `GET /admin/sessions`. Query: `app`, and those of [`SessionTable::load`].
pub async fn show_sessions(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let query = admin.request.parse_query()?;
    let app = query.text("app")?;
    let list = match app {
        "" => SESSIONS_PATH.to_owned(),
        app => with_query(SESSIONS_PATH, "app", app),
    };
    let identity = &context.identity;
    let config = identity.config.snapshot();
    let apps = config.apps.iter().filter(|app| app.connection.uses_redis());
    let mut choices = vec![AppChoice::new(SOJOURN, "Sojourn’s own")];
    choices.extend(apps.map(|app| AppChoice::new(&app.name, app_title(&config, &app.name))));
    choices.push(AppChoice::new(NO_APP, "Clients without an app"));
    let census = identity.census.recent().await?;
    let today = identity.activity.calendar().now;
    let count = census.and_then(|census| match app {
        "" => Some(SessionCount::of(&census, today)),
        SOJOURN | NO_APP => None,
        app => Some(SessionCount {
            sessions: census.counts_of(app).sessions,
            ..SessionCount::of(&census, today)
        }),
    });
    admin.show(&SessionsPage {
        outcome: Outcome::find(&query)?,
        count,
        app: app.to_owned(),
        choices,
        table: SessionTable::load(context, admin, app, &list).await?,
    })
}

/// `GET /admin/session`. Query: `handle`, `at`.
pub async fn show_session(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    show(context, admin, &admin.request.parse_query()?, false).await
}

/// `POST /admin/session`: the same page with the session's data. Fields: `handle`, `at`.
pub async fn show_data(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    show(context, admin, &admin.request.parse_form()?, true).await
}

async fn show(
    context: &WebContext,
    admin: &Admin<'_>,
    fields: &Form,
    has_data: bool,
) -> Result<HttpResponse> {
    let Some((position, session)) = find(context, admin, fields).await? else {
        return redirect_with_notice(SESSIONS_PATH, GONE);
    };
    let directory = &context.identity.session_directory;
    let mut data = None;
    if has_data {
        data = Some(directory.read_data(Actor::from(admin), &session).await?);
    }
    let shown = directory.show(&session).await?;
    let session = SessionRow::load(context, admin, position, shown).await;
    admin.show(&SessionPage { session, data })
}

/// `POST /admin/sessions/revoke`. Fields: `handle`, `at`; `all` for all sessions of its user in its app; `list`, the
/// page to return to.
pub async fn revoke(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let list = read_list(&form)?;
    let Some((_, session)) = find(context, admin, &form).await? else {
        return redirect_with_notice(list, GONE);
    };
    let directory = &context.identity.session_directory;
    let actor = Actor::from(admin);
    let revoked = if form.has_field("all") {
        // from the session, because a browser changes the line breaks in a field
        let shown = directory.show(&session).await?;
        let app = shown.app.split(',').next().unwrap_or_default();
        match directory.revoke_in_app(actor, app, &shown.user).await {
            // with the other conflicts, no session shows a user
            Err(Error::Conflict(_)) => return redirect_with_notice(list, SEVERAL_KINDS),
            revoked => revoked?,
        }
    } else {
        match directory.revoke(actor, &session).await {
            Err(Error::NotFound(ObjectKind::Session)) => return redirect_with_notice(list, GONE),
            revoked => revoked?,
        }
    };
    match revoked.unreadable {
        0 => redirect_with_notice(list, name_outcome(revoked)),
        count => redirect_with_notice(
            &with_query(list, "unreadable", &count.to_string()),
            name_outcome(revoked),
        ),
    }
}

/// `POST /admin/sessions/revoke-all`: signs everybody out of an app. Fields: `app`; `list`, the page to return to.
pub async fn revoke_all(context: &WebContext, admin: &Admin<'_>) -> Result<HttpResponse> {
    let form = admin.request.parse_form()?;
    let directory = &context.identity.session_directory;
    let revoked = directory
        .revoke_all_in_app(Actor::from(admin), form.text("app")?)
        .await?;
    redirect_with_notice(read_list(&form)?, name_outcome(revoked))
}

fn read_list(form: &Form) -> Result<&str> {
    let list = Some(form.text("list")?).filter(|list| is_list(list));
    Ok(list.unwrap_or(SESSIONS_PATH))
}

/// `None` if the session has expired or was revoked.
async fn find(
    context: &WebContext,
    admin: &Admin<'_>,
    fields: &Form,
) -> Result<Option<(SessionPosition, Session)>> {
    let Ok(position) = fields.text("at")?.parse() else {
        return Ok(None);
    };
    let identity = &context.identity;
    // the list may have come from another node
    identity.replica.catch_up().await?;
    let directory = &identity.session_directory;
    match directory
        .find_at(Actor::from(admin), position, fields.text("handle")?)
        .await
    {
        Err(Error::NotFound(ObjectKind::Session)) => Ok(None),
        found => Ok(Some((position, found?))),
    }
}

fn is_list(url: &str) -> bool {
    let path = url.split('?').next().unwrap_or_default();
    [SESSIONS_PATH, "/admin/app"].contains(&path) && url.bytes().all(|byte| byte.is_ascii_graphic())
}

const GONE: &str = "session-gone";
const REVOKED: &str = "session-revoked";
const REVOKED_ALL: &str = "sessions-revoked";
const SEVERAL_KINDS: &str = "several-kinds";
const STILL_IN_SQL: &str = "session-in-sql";

fn name_outcome(revoked: RevokedSessions) -> &'static str {
    match revoked.sessions {
        _ if revoked.is_incomplete => STILL_IN_SQL,
        0 => GONE,
        1 => REVOKED,
        _ => REVOKED_ALL,
    }
}

/// What `?did=…` says above a list.
#[derive(Debug, Clone, Copy, Serialize)]
pub(super) struct Outcome {
    text: &'static str,
    is_warning: bool,
    /// See [`RevokedSessions::unreadable`].
    unreadable: u64,
}

impl Outcome {
    pub fn find(query: &Form) -> Result<Option<Self>> {
        let did = query.text("did")?;
        let text = match did {
            GONE => "That session has expired, was revoked, or has another user now.",
            REVOKED => {
                "The session is revoked. An app’s “remember me” cookie can sign its user in again."
            }
            REVOKED_ALL => {
                "The sessions are revoked. An app’s “remember me” cookie can sign its user in again."
            }
            SEVERAL_KINDS => {
                "Nothing was revoked, because this app has several kinds of user, whose IDs may be the same. Revoke \
                 the sessions one by one, or choose a kind with the app’s setting session_user."
            }
            STILL_IN_SQL => {
                "The revocation is incomplete, because Django’s engine cached_db also loads sessions from SQL. In the \
                 app, call SessionStore().delete(KEY) for their rows in the table django_session."
            }
            _ => return Ok(None),
        };
        let is_warning = [GONE, SEVERAL_KINDS, STILL_IN_SQL].contains(&did);
        let unreadable = query.text("unreadable")?.parse().unwrap_or(0);
        Ok(Some(Self {
            text,
            is_warning,
            unreadable,
        }))
    }
}

#[derive(Debug, Clone, Serialize)]
struct SessionsPage {
    outcome: Option<Outcome>,
    count: Option<SessionCount>,
    app: String,
    choices: Vec<AppChoice>,
    table: SessionTable,
}

#[derive(Debug, Clone, Serialize)]
struct AppChoice {
    name: String,
    title: String,
}

impl AppChoice {
    fn new(name: &str, title: &str) -> Self {
        Self {
            name: name.to_owned(),
            title: title.to_owned(),
        }
    }
}

impl Page for SessionsPage {
    const TEMPLATE: &'static str = "session-list.html";
}

/// An app may keep secrets in a session, so it has no `Debug`.
#[derive(Clone, Serialize)]
struct SessionPage {
    session: SessionRow,
    data: Option<String>,
}

impl Page for SessionPage {
    const TEMPLATE: &'static str = "session-page.html";
}
