//! API: the JSON API for services and scripts. The routes for admins are in `sojourn-console`.
//!
//! That crate also generates the OpenAPI document from the handlers and the body structs below them,
//! so it always matches the code. In bodies, times are RFC 3339 in UTC, and durations are seconds.
//! Bodies name sessions by their handle: the session id leaves this process in `Set-Cookie` alone
//! (ASVS 3.3.4).

pub mod account;
pub mod app_return;
pub mod events;
pub mod factors;
pub mod health;
mod own_form;
pub mod profile;
pub mod provider_token;
pub mod session;
pub mod signin;
#[cfg(test)]
mod tests;
pub mod tokens;

use hyper::Method;

use super::server::route::{AuthSource, handler};
use super::{BodyType, Route};

/// What 403 means where a change requires the account cookie and a recent authentication.
const STEP_UP_NEEDED: &str =
    "the account cookie is missing, or re-authentication is needed (code `proof_required`)";

/// The routes of the API.
pub fn routes() -> Vec<Route> {
    use BodyType::{Empty, Form, Json, JsonOrForm, MergePatch};
    let get = |path, handler| Route::json(Method::GET, path, Empty, handler);
    let delete = |path, handler| Route::json(Method::DELETE, path, Empty, handler);
    let post = |path, body_type, handler| Route::json(Method::POST, path, body_type, handler);
    vec![
        Route::session_check("/profile", handler!(profile::profile)),
        Route::session_check("/api/v1/profile", handler!(profile::profile_v1)),
        Route::session_check("/api/v1/session", handler!(session::show)),
        Route::json(
            Method::PATCH,
            "/api/v1/session",
            MergePatch,
            handler!(session::patch),
        ),
        post(
            "/api/v1/session/provider-token",
            Empty,
            handler!(provider_token::show),
        )
        .with_auth_source(AuthSource::Header),
        get("/api/v1/sessions", handler!(session::list)),
        delete("/api/v1/sessions", handler!(session::end_others))
            .with_auth_source(AuthSource::CookieOrToken),
        delete("/api/v1/sessions/{handle}", handler!(session::end))
            .with_auth_source(AuthSource::CookieOrToken),
        post("/api/v1/signup", JsonOrForm, handler!(signin::signup)),
        post("/api/v1/signin", JsonOrForm, handler!(signin::signin)),
        post("/api/v1/signin/verify", Json, handler!(signin::verify)),
        post("/api/v1/signout", Empty, handler!(signin::signout)),
        get("/api/v1/tokens", handler!(tokens::list)),
        post("/api/v1/tokens", Json, handler!(tokens::add)),
        delete("/api/v1/tokens/{id}", handler!(tokens::end)),
        post("/oauth/introspect", Form, handler!(tokens::introspect))
            .with_auth_source(AuthSource::Header),
        post("/api/v1/password", Json, handler!(profile::password)),
        post("/api/v1/confirm", Json, handler!(account::confirm)),
        post("/api/v1/email", Json, handler!(account::change_email)),
        get("/api/v1/account", handler!(account::export)),
        delete("/api/v1/account", handler!(account::delete)),
        get("/api/v1/factors", handler!(factors::list)),
        post("/api/v1/factors/begin", Json, handler!(factors::begin)),
        post("/api/v1/factors", Json, handler!(factors::add)),
        delete("/api/v1/factors/{id}", handler!(factors::remove)),
        get("/api/v1/second-step", handler!(factors::show_second_step)),
        post(
            "/api/v1/second-step",
            Json,
            handler!(factors::choose_second_step),
        ),
        post(
            "/api/v1/recovery-codes",
            Empty,
            handler!(factors::create_recovery_codes),
        ),
        get("/api/v1/events", handler!(events::stream)),
        get("/healthz", handler!(health::healthz)),
        get("/readyz", handler!(health::readyz)),
    ]
}
