//! Session: the client's own session, and all sessions of the same user.
//!
//! The client's own session requires the session cookie alone, which every app on the domain
//! receives. The list of all sessions concerns the whole account, so it also requires the host-only
//! account cookie. Both are set at sign-in. A token with the scope `sessions` can replace them for
//! the list; it has no session of its own.

use std::sync::Arc;

use hyper::StatusCode;
use serde::Serialize;
use sojourn_base::clock::{Millis, format_rfc3339};
use sojourn_base::error::{Error, Result};
use sojourn_identity::{LiveSession, Scopes, Session, User, Visitor};
use utoipa::ToSchema;

use super::profile::ProfileBody;
use crate::server::{authenticate, response};
use crate::{HttpResponse, Request, WebContext};

/// Shows the session of the cookie, and creates none. `data` has the members that a browser may
/// read. An app whose prefix covers the session keys sees all members if it sends its credentials.
#[utoipa::path(get, path = "/api/v1/session", tag = "session", operation_id = "getSession",
    security(("session" = []), ("session" = [], "app" = [])),
    responses(
        (status = 200, description = "the session", body = SessionBody),
        (status = 401, description = "no session, or the app's name or password is wrong"),
        (status = 403, description = "the app's prefix does not cover session keys"),
        (status = 429, description = "too many wrong credentials"),
    ))]
pub async fn show(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    // the header may be meant for a proxy in front of this server: browsers then send it with every
    // request
    let is_app = match authenticate::basic_credentials(request) {
        Some((name, _)) => context.identity.apps.is_app_registered(&name).await?,
        None => false,
    };
    let app = if is_app {
        authenticate::verify_app(context, request).await
    } else {
        Ok(None)
    };
    let app = match app {
        Err(Error::InvalidCredentials) => return Ok(authenticate::invalid_app_response()),
        app => app?,
    };
    let visitor = context.identify_visitor(request).await?;
    let session = visitor.session.as_ref().ok_or(Error::NotSignedIn)?;
    let data = context
        .identity
        .sessions
        .readable_data(session, app.as_ref())?;
    let user = describe_user(context, &visitor);
    SessionBody::of(session, user, context.identity.now()).respond_with(&data)
}

/// Merges an object into the session's member `client`, atomically (RFC 7396: `null` removes a
/// member). Starts an anonymous session if there is none. If an app whose prefix covers the session
/// keys sends its credentials, the object is merged into the session itself, and the response shows
/// all members.
#[utoipa::path(patch, path = "/api/v1/session", tag = "session", operation_id = "patchSession",
    security(("session" = []), ("session" = [], "app" = [])),
    request_body(description = "members to set; `null` removes one", content(
        (serde_json::Map<String, serde_json::Value> = "application/merge-patch+json"),
        (serde_json::Map<String, serde_json::Value> = "application/json"),
    )),
    responses(
        (status = 200, description = "the session as it is now", body = SessionBody),
        (status = 400, description = "the body is not a JSON object"),
        (status = 401, description = "the session ended meanwhile, or the app's name or password is wrong"),
        (status = 403, description = "the app's prefix does not cover session keys"),
        (status = 422, description = "a member is reserved, or the session would be too large"),
        (status = 429, description = "too many anonymous sessions from this IP address, or too much memory used by this IP address or account"),
        (status = 503, description = "the session store is full, or no leader is available; nothing was changed"),
    ))]
pub async fn patch(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let members = request.parse_json_object()?;
    let client = request.client(&context.settings);
    let app = match authenticate::verify_app(context, request).await {
        Err(Error::InvalidCredentials) => return Ok(authenticate::invalid_app_response()),
        app => app?,
    };
    let visitor = context.identify_visitor(request).await?;
    let granted = match &app {
        Some(app) => {
            context
                .identity
                .sessions
                .patch_session_as_app(app, &visitor, members, &client)
                .await?
        }
        None => {
            context
                .identity
                .sessions
                .patch_session(&visitor, members, &client)
                .await?
        }
    };
    let data = context
        .identity
        .sessions
        .readable_data(&granted.session, app.as_ref())?;
    let body = SessionBody::of(
        &granted.session,
        describe_user(context, &visitor),
        context.identity.now(),
    );
    response::set_session_cookies(body.respond_with(&data)?, &context.settings, &granted)
}

/// The user whose sessions the request may list and end, and the session of the request. A token
/// has no session.
async fn identify_session_owner(
    context: &WebContext,
    request: &Request,
) -> Result<(Arc<User>, Option<Session>)> {
    if let Some(user) = authenticate::verify_token(context, request, Scopes::SESSIONS).await? {
        return Ok((user, None));
    }
    let visitor = context.identify_visitor(request).await?;
    let (user, session) = visitor.require_account_cookie()?;
    Ok((user.clone(), Some(session.clone())))
}

/// Lists the user's active sessions, the newest first.
#[utoipa::path(get, path = "/api/v1/sessions", tag = "session", operation_id = "listSessions", security(("session" = [], "own" = []), ("token" = ["sessions"])), responses(
    (status = 200, description = "the sessions", body = Vec<ListedBody>),
))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let (user, current) = identify_session_owner(context, request).await?;
    let sessions = context
        .identity
        .sessions
        .list_sessions_of(&user, current.as_ref());
    response::json(
        StatusCode::OK,
        &sessions.iter().map(ListedBody::of).collect::<Vec<_>>(),
    )
}

/// Revokes one of the user's sessions.
#[utoipa::path(delete, path = "/api/v1/sessions/{handle}", tag = "session", operation_id = "endSession", security(("session" = [], "own" = []), ("token" = ["sessions"])),
    params(("handle" = String, Path, description = "the handle from the list; not the session id")),
    responses(
        (status = 204, description = "revoked"),
        (status = 404, description = "the user has no such session"),
    ))]
pub async fn end(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let handle = request.param("handle");
    let (user, current) = identify_session_owner(context, request).await?;
    context
        .identity
        .sessions
        .end_session_of(&user, handle)
        .await?;
    if current.is_some_and(|session| session.handle() == handle) {
        response::clear_session_cookies(response::no_content(), &context.settings)
    } else {
        Ok(response::no_content())
    }
}

/// Revokes all other sessions of the user, and copies of this one; with a token, all sessions.
#[utoipa::path(delete, path = "/api/v1/sessions", tag = "session", operation_id = "endOtherSessions", security(("session" = [], "own" = []), ("token" = ["sessions"])),
    params(("others" = bool, Query, description = "must be `true`, so that a missing handle does not revoke all sessions by accident")),
    responses(
        (status = 200, description = "the number of revoked sessions; `Set-Cookie` replaces the cookies of this one", body = EndedBody),
        (status = 400, description = "`others=true` is missing"),
    ))]
pub async fn end_others(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    if request.parse_query()?.text("others")? != "true" {
        return Err(Error::BadRequest(
            "Add `?others=true`, or name a session by its handle.".into(),
        ));
    }
    if let Some(user) = authenticate::verify_token(context, request, Scopes::SESSIONS).await? {
        let ended = context
            .identity
            .sessions
            .end_sessions_of(&user, None)
            .await?;
        return response::json(StatusCode::OK, &EndedBody { ended });
    }
    let visitor = context.identify_visitor(request).await?;
    let client = request.client(&context.settings);
    let (ended, grant) = context
        .identity
        .renewal
        .end_other_sessions(&visitor, &client)
        .await?;
    response::set_session_cookies(
        response::json(StatusCode::OK, &EndedBody { ended })?,
        &context.settings,
        &grant,
    )
}

/// The client's session.
#[derive(Serialize, ToSchema)]
pub struct SessionBody<'a> {
    /// The handle of the session, which is not the session id.
    pub id: String,
    /// Whether a user is signed in.
    pub authenticated: bool,
    /// Seconds until the session ends if it is not used.
    pub expires_in: i64,
    /// The user who is signed in.
    #[schema(required = true)]
    pub user: Option<ProfileBody<'a>>,
    /// The data of the session. Browsers see `client`, which they wrote, and the demo's `beer` and
    /// `beers`. Apps that send their credentials see all members.
    #[schema(value_type = Object)]
    data: DataPlaceholder,
}

/// Is written as `null`, which [`SessionBody::respond_with`] replaces. It must be the last field.
#[derive(Serialize)]
struct DataPlaceholder;

impl<'a> SessionBody<'a> {
    pub fn of(session: &Session, user: Option<ProfileBody<'a>>, now: Millis) -> Self {
        Self {
            id: session.handle(),
            authenticated: user.is_some(),
            expires_in: session.expires_in_secs(now),
            user,
            data: DataPlaceholder,
        }
    }

    /// `data` is the text of a JSON object, which is passed on unchanged.
    fn respond_with(&self, data: &str) -> Result<HttpResponse> {
        let json = serde_json::to_string(self)
            .map_err(|e| Error::internal("cannot encode a session", e))?;
        let json = [json.trim_end_matches("null}"), data, "}"].concat();
        Ok(response::encoded_json(StatusCode::OK, json.into()))
    }
}

fn describe_user<'a>(context: &'a WebContext, visitor: &'a Visitor) -> Option<ProfileBody<'a>> {
    let user = visitor.user.as_deref()?;
    Some(ProfileBody::of(user, &context.settings.attributes))
}

/// One of the user's sessions.
#[derive(Serialize, ToSchema)]
pub struct ListedBody<'a> {
    pub handle: &'a str,
    #[schema(format = DateTime)]
    pub begun: String,
    /// When it ends if it is not used.
    #[schema(format = DateTime)]
    pub expires: String,
    /// The IP address from which it was started.
    pub address: &'a str,
    /// The browser or program that started it.
    pub agent: &'a str,
    /// Whether it is the session of this request.
    pub current: bool,
}

impl<'a> ListedBody<'a> {
    pub fn of(listed: &'a LiveSession) -> Self {
        Self {
            handle: &listed.handle,
            begun: format_rfc3339(listed.begun),
            expires: format_rfc3339(listed.expires),
            address: &listed.address,
            agent: &listed.agent,
            current: listed.is_current,
        }
    }
}

/// The number of sessions that were ended.
#[derive(Serialize, ToSchema)]
pub struct EndedBody {
    pub ended: u64,
}
