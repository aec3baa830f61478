//! API: the routes of the JSON API that need an admin's token, and the OpenAPI document of the whole
//! API.
//!
//! Bodies follow the conventions of [`sojourn_web::api`].

pub(crate) mod activity;
mod app_sessions;
mod apps;
mod common_errors;
mod generators;
mod groups;
mod invitations;
mod openapi;
mod settings;
#[cfg(test)]
mod tests;
mod users;

use hyper::Method;
use sojourn_web::server::route::AuthSource;
use sojourn_web::{BodyType, Route, handler};

/// Changes at these paths take nobody's access away, so they do not wait for a site that is cut off.
const ONLY_GRANTING: [&str; 5] = [
    "/api/v1/users",
    "/api/v1/users/{id}/invite",
    "/api/v1/invitations",
    "/api/v1/invitations/{id}",
    "/api/v1/settings/logo",
];

pub(super) fn routes() -> Vec<Route> {
    use BodyType::{Empty, Json, Upload};
    let get = |path, handler| Route::json(Method::GET, path, Empty, handler);
    let delete = |path, handler| Route::json(Method::DELETE, path, Empty, handler);
    let post = |path, body_type, handler| Route::json(Method::POST, path, body_type, handler);
    let patch = |path, handler| Route::json(Method::PATCH, path, Json, handler);
    let of_settings = [
        get("/api/v1/settings", handler!(settings::show)),
        patch("/api/v1/settings", handler!(settings::change)),
        post(
            "/api/v1/settings/logo",
            Upload,
            handler!(settings::upload_logo),
        ),
        get("/api/v1/settings/check", handler!(settings::check)),
        get("/api/v1/settings/changes", handler!(settings::list_changes)),
        post(
            "/api/v1/settings/changes/{revision}/undo",
            Empty,
            handler!(settings::undo),
        ),
        get("/api/v1/groups", handler!(groups::list)),
        // the name of a group can contain a slash
        get("/api/v1/groups/{name}", handler!(groups::show)).with_free_params(),
        patch("/api/v1/groups/{name}", handler!(groups::describe)).with_free_params(),
        delete("/api/v1/groups/{name}", handler!(groups::remove)).with_free_params(),
        get("/api/v1/apps", handler!(apps::list)),
        get("/api/v1/apps/{name}", handler!(apps::show)),
        patch("/api/v1/apps/{name}", handler!(apps::change)),
        delete("/api/v1/apps/{name}", handler!(apps::remove)),
        post("/api/v1/apps/{name}/{action}", Empty, handler!(apps::act)),
    ];
    let mut routes = vec![
        get("/api/v1/users", handler!(users::list)),
        post("/api/v1/users", Json, handler!(users::create)).with_auth_source(AuthSource::Header),
        // imported ids and addresses can contain a slash
        get("/api/v1/users/{id}", handler!(users::show)).with_free_params(),
        delete("/api/v1/users/{id}", handler!(users::delete))
            .with_auth_source(AuthSource::Header)
            .with_free_params(),
        Route::json(
            Method::PATCH,
            "/api/v1/users/{id}",
            Json,
            handler!(users::edit),
        )
        .with_auth_source(AuthSource::Header)
        .with_free_params(),
        post("/api/v1/users/{id}/invite", Empty, handler!(users::invite))
            .with_auth_source(AuthSource::Header)
            .with_free_params(),
        post(
            "/api/v1/users/{id}/{action}",
            Empty,
            handler!(users::change),
        )
        .with_auth_source(AuthSource::Header)
        .with_free_params(),
        get("/api/v1/invitations", handler!(invitations::list)),
        post("/api/v1/invitations", Json, handler!(invitations::invite))
            .with_auth_source(AuthSource::Header),
        delete("/api/v1/invitations/{id}", handler!(invitations::withdraw))
            .with_auth_source(AuthSource::Header)
            .with_free_params(),
        get("/api/v1/apps/{name}/sessions", handler!(app_sessions::list)),
        delete(
            "/api/v1/apps/{name}/sessions",
            handler!(app_sessions::revoke_of_user),
        )
        .with_auth_source(AuthSource::Header),
        delete(
            "/api/v1/apps/{name}/sessions/{handle}",
            handler!(app_sessions::revoke),
        )
        .with_auth_source(AuthSource::Header),
        get("/api/v1/activity", handler!(activity::list)),
        get("/api/v1/openapi.json", handler!(openapi::document)),
    ];
    routes.extend(of_settings.map(|route| route.with_auth_source(AuthSource::Header)));
    for route in &mut routes {
        route.names_stale_nodes =
            route.method != Method::GET && !ONLY_GRANTING.contains(&route.path);
    }
    routes
}
