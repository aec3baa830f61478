//! App sessions: programs of admins and support list and revoke the sessions that an app keeps at the Redis port.

use hyper::StatusCode;
use serde::Serialize;
use sojourn_base::clock::format_rfc3339;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{
    Actor, LiveSession, Permission, RevokedSessions, SessionQuery, SessionSource,
};
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Request, WebContext};
use utoipa::ToSchema;

use super::users::authenticate_admin;

const PAGE_SESSIONS_MAX: usize = 500;

/// Lists the sessions of an app, with pagination.
#[utoipa::path(get, path = "/api/v1/apps/{name}/sessions", tag = "admin", operation_id = "listAppSessions", security(("token" = ["admin"])),
    params(
        ("name" = String, Path, description = "the name of the app"),
        ("user" = Option<String>, Query, description = "only the sessions with this ID of a user"),
        ("signed_in" = Option<bool>, Query, description = "only the sessions that have a user"),
        ("after" = Option<String>, Query, description = "`next` of the page before"),
    ),
    responses(
        (status = 200, description = "up to 500 sessions", body = AppSessionListBody),
        (status = 404, description = "there is no such app"),
        (status = 409, description = "the app does not use the Redis port"),
        (status = 422, description = "`after` is invalid"),
    ))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate_admin(context, request).await?;
    let fields = request.parse_query()?;
    let after = Some(fields.text("after")?).filter(|after| !after.is_empty());
    let from = after
        .map(str::parse)
        .transpose()
        .map_err(|_| Error::Invalid {
            field: "after",
            message: "use `next` of the page before".into(),
        })?;
    let query = SessionQuery {
        source: SessionSource::App(request.param("name")),
        user: Some(fields.text("user")?).filter(|user| !user.is_empty()),
        is_signed_in: fields.text("signed_in")? == "true",
        from: from.unwrap_or_default(),
        limit: PAGE_SESSIONS_MAX,
    };
    let directory = &context.identity.session_directory;
    let page = directory.complete_page(Actor::Token(&admin), query).await?;
    let sessions = page
        .sessions
        .iter()
        .map(|(_, session)| AppSessionBody::of(session));
    let body = AppSessionListBody {
        sessions: sessions.collect(),
        next: page.next.map(|position| position.to_string()),
    };
    response::json(StatusCode::OK, &body)
}

/// Revokes all sessions of a user in one app, or all of the app. Support cannot revoke those of an account with a role.
#[utoipa::path(delete, path = "/api/v1/apps/{name}/sessions", tag = "admin", operation_id = "revokeAppUserSessions", security(("token" = ["admin"])),
    params(
        ("name" = String, Path, description = "the name of the app"),
        ("user" = Option<String>, Query, description = "the ID that the app uses for the user"),
        ("all" = Option<bool>, Query, description = "in place of `user`: signs everybody out; only for admins"),
    ),
    responses(
        (status = 200, description = "how many sessions were revoked", body = RevokedBody),
        (status = 404, description = "there is no such app"),
        (status = 409, description = "the app does not use the Redis port, or has several kinds of user; Sojourn cannot find its users; or the sessions here are revoked, but Django's `cached_db` may have more in SQL"),
        (status = 422, description = "neither `user` nor `all` is given, or both are"),
    ))]
pub async fn revoke_of_user(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate_admin(context, request).await?;
    let fields = request.parse_query()?;
    let user = fields.text("user")?;
    let is_all = fields.text("all")? == "true";
    let directory = &context.identity.session_directory;
    let actor = Actor::Token(&admin);
    let app = request.param("name");
    let revoked = match (user, is_all) {
        ("", true) => directory.revoke_all_in_app(actor, app).await?,
        ("", false) | (_, true) => {
            return Err(Error::Invalid {
                field: "user",
                message: "name the user whose sessions to revoke, or give all=true instead".into(),
            });
        }
        (user, false) => directory.revoke_in_app(actor, app, user).await?,
    };
    response::json(
        StatusCode::OK,
        &RevokedBody::of(revoked.require_complete()?),
    )
}

/// Revokes one session of an app. Support cannot revoke that of an account with a role.
#[utoipa::path(delete, path = "/api/v1/apps/{name}/sessions/{handle}", tag = "admin", operation_id = "revokeAppSession", security(("token" = ["admin"])),
    params(
        ("name" = String, Path, description = "the name of the app"),
        ("handle" = String, Path, description = "from the list of its sessions"),
    ),
    responses(
        (status = 200, description = "the session is revoked", body = RevokedBody),
        (status = 404, description = "there is no such app or session"),
        (status = 409, description = "the app does not use the Redis port; or Django's `cached_db` will load the session from SQL again"),
    ))]
pub async fn revoke(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate_admin(context, request).await?;
    let actor = Actor::Token(&admin);
    let directory = &context.identity.session_directory;
    actor.require(Permission::Help, context.identity.now())?;
    let session = directory
        .find_in_app(actor, request.param("name"), request.param("handle"))
        .await?;
    let revoked = directory.revoke(actor, &session).await?;
    response::json(
        StatusCode::OK,
        &RevokedBody::of(revoked.require_complete()?),
    )
}

#[derive(Serialize, ToSchema)]
pub struct AppSessionListBody<'a> {
    pub sessions: Vec<AppSessionBody<'a>>,
    /// `after` for the next page; `null` on the last one.
    pub next: Option<String>,
}

/// A session that an app has stored. It has neither its ID nor its data.
#[derive(Serialize, ToSchema)]
pub struct AppSessionBody<'a> {
    pub handle: &'a str,
    /// The ID of its user; `null` if it has none.
    pub user: Option<&'a str>,
    /// The email address, if that is a user of Sojourn.
    pub email: Option<&'a str>,
    /// The framework that has written it; `null` if only its prefix marks it.
    pub framework: Option<&'a str>,
    /// Whether it may have a user although `user` is `null`, because Sojourn cannot read its format.
    pub unreadable: bool,
    /// Whether `user` is `null` although other sessions of the app have one.
    pub visitor: bool,
    #[schema(format = DateTime)]
    pub begun: String,
    /// When it was last saved or renewed.
    #[schema(format = DateTime)]
    pub saved: Option<String>,
    /// `null` if it never expires.
    #[schema(format = DateTime)]
    pub expires: Option<String>,
    /// The size of its value.
    pub bytes: u64,
}

impl<'a> AppSessionBody<'a> {
    fn of(session: &'a LiveSession) -> Self {
        Self {
            handle: &session.handle,
            user: Some(&*session.user).filter(|user| !user.is_empty()),
            email: Some(&*session.email).filter(|email| !email.is_empty()),
            framework: Some(&*session.framework).filter(|name| !name.is_empty()),
            unreadable: session.unreadable,
            visitor: session.visitor,
            begun: format_rfc3339(session.begun),
            saved: session.saved.map(format_rfc3339),
            expires: session
                .has_expiry()
                .then(|| format_rfc3339(session.expires)),
            bytes: session.bytes,
        }
    }
}

#[derive(Serialize, ToSchema)]
pub struct RevokedBody {
    pub revoked: u64,
    /// Whether the app's SQL database still has the session, as with Django's `cached_db`. The app gets an empty one instead.
    pub cached_from_sql: bool,
    /// How many sessions of the app a revocation by user could not read. They stay, and may be that user's.
    pub unreadable: u64,
    /// Whether Sojourn finds a user in none of the app's sessions. Set the app's `session_user` then.
    pub finds_no_users: bool,
}

impl RevokedBody {
    fn of(revoked: RevokedSessions) -> Self {
        Self {
            revoked: revoked.sessions,
            cached_from_sql: revoked.cached_from_sql,
            unreadable: revoked.unreadable,
            finds_no_users: revoked.finds_no_users,
        }
    }
}
