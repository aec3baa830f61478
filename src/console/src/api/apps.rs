//! Apps: programs of admins list, add, change, close and remove apps, and replace their secrets.

use std::collections::BTreeMap;

use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sojourn_base::config::Collection;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::Actor;
use sojourn_identity::settings::{
    AppChange, AppSelection, AppView, ChangedApp, OptionsEdit, SecretRotation,
};
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Request, WebContext};
use utoipa::ToSchema;

use super::settings::{actor, authenticate, read_values};
use crate::cluster_overview::try_servers;

/// Lists all apps: OIDC clients, Redis clients and services behind a reverse proxy.
#[utoipa::path(get, path = "/api/v1/apps", tag = "settings", operation_id = "listApps", security(("token" = ["settings"])),
    responses(
        (status = 200, description = "all apps, by name", body = AppListBody),
    ))]
pub async fn list(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    authenticate(context, request).await?;
    let settings = &context.identity.settings;
    let apps = settings.show_apps(&AppSelection::All).await?;
    response::json(StatusCode::OK, &AppListBody { apps })
}

/// Shows an app and who can access it.
#[utoipa::path(get, path = "/api/v1/apps/{name}", tag = "settings", operation_id = "getApp", security(("token" = ["settings"])),
    params(("name" = String, Path, description = "the name of the app")),
    responses(
        (status = 200, description = "the app", body = AppView),
        (status = 404, description = "there is no such app"),
    ))]
pub async fn show(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    authenticate(context, request).await?;
    let app = context
        .identity
        .settings
        .show_app(request.param("name"))
        .await?;
    response::json(StatusCode::OK, &app)
}

/// Adds or changes an app. If it needs a secret and has none, the response contains a new one.
#[utoipa::path(patch, path = "/api/v1/apps/{name}", tag = "settings", operation_id = "changeApp", security(("token" = ["settings"])),
    params(("name" = String, Path, description = "the name of the app")),
    request_body = AppEditBody,
    responses(
        (status = 200, description = "the app as it is now", body = ChangedApp),
        (status = 409, description = "a value has changed since `revision`, a file owns it, or the nodes still use their local configuration"),
        (status = 422, description = "a value is invalid, or a move would admit somebody new without `accept_gains`"),
    ))]
pub async fn change(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate(context, request).await?;
    let body: AppEditBody = request.parse_body()?;
    let name = request.param("name");
    let change = AppChange {
        values: read_values("settings", body.settings, |it| {
            Collection::Apps.find_member(name, it)
        })?,
        name: name.to_owned(),
        is_new: None,
        groups: body.groups,
        accepts_gains: body.accept_gains,
        options: body.options,
        revision: body.revision,
    };
    let mut changed = context
        .identity
        .settings
        .change_app(actor(&admin), change)
        .await?;
    try_servers(context, &mut changed.change).await?;
    response::json(StatusCode::OK, &changed)
}

/// Removes an app and its rules. Its URL gets a closed rule if it would otherwise admit somebody new.
#[utoipa::path(delete, path = "/api/v1/apps/{name}", tag = "settings", operation_id = "removeApp", security(("token" = ["settings"])),
    params(("name" = String, Path, description = "the name of the app")),
    responses(
        (status = 204, description = "it is gone"),
        (status = 404, description = "there is no such app"),
        (status = 409, description = "a file owns the app, or the nodes still use their local configuration"),
    ))]
pub async fn remove(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate(context, request).await?;
    context
        .identity
        .settings
        .delete_app(actor(&admin), request.param("name"))
        .await?;
    Ok(response::no_content())
}

/// Closes or opens an app, or replaces its secret.
///
/// `close` denies all its pages and its sign-in until `open`, even if a file owns the app.
///
/// `rotate` creates a new secret. It replaces a password of the Redis port at once; an earlier client secret
/// stays valid until `finish-rotation`. `rotate-webhook` and `finish-webhook-rotation` do the same for the
/// secret that signs webhooks.
#[utoipa::path(post, path = "/api/v1/apps/{name}/{action}", tag = "settings", operation_id = "rotateAppSecret", security(("token" = ["settings"])),
    params(
        ("name" = String, Path, description = "the name of the app"),
        ("action" = String, Path, description = "one of the names above"),
    ),
    responses(
        (status = 200, description = "the app as it is now", body = ChangedApp),
        (status = 404, description = "there is no such app or action"),
        (status = 409, description = "the app has no secret, or is not at this step"),
    ))]
pub async fn act(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate(context, request).await?;
    let name = request.param("name");
    let settings = &context.identity.settings;
    let actor = actor(&admin);
    let rotate = |step| settings.rotate_app_secret(actor, name, step);
    let rotate_webhook = |step| settings.rotate_webhook_secret(actor, name, step);
    let changed = match request.param("action") {
        action @ ("close" | "open") => set_closed(context, actor, name, action == "close").await,
        "rotate" => rotate(SecretRotation::Begin).await,
        "finish-rotation" => rotate(SecretRotation::Finish).await,
        "rotate-webhook" => rotate_webhook(SecretRotation::Begin).await,
        "finish-webhook-rotation" => rotate_webhook(SecretRotation::Finish).await,
        _ => Err(Error::NotFound(ObjectKind::Action)),
    };
    response::json(StatusCode::OK, &changed?)
}

async fn set_closed(
    context: &WebContext,
    actor: Actor<'_>,
    name: &str,
    is_closed: bool,
) -> Result<ChangedApp> {
    let identity = &context.identity;
    let change = identity
        .settings
        .set_app_closed(actor, name, is_closed)
        .await?;
    Ok(ChangedApp {
        app: identity.settings.show_app(name).await?,
        secret: None,
        redis_url: None,
        webhook_secret: None,
        issuer: identity.config.snapshot().public_url.to_string(),
        change,
    })
}

/// The actions that [`act`] takes.
pub(super) const APP_ACTIONS: [&str; 6] = [
    "close",
    "open",
    "rotate",
    "finish-rotation",
    "rotate-webhook",
    "finish-webhook-rotation",
];

/// Changes to an app. What the body does not name stays.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct AppEditBody {
    /// Members of its table, as in the settings file. `null` returns one to its default.
    #[schema(example = json!({"title": "Wiki", "url": "https://wiki.example.com"}))]
    pub settings: BTreeMap<String, Json>,
    /// Who may enter; empty: every approved user. A new app needs it if another app or a rule covers its URL or a
    /// callback.
    pub groups: Option<Vec<String>>,
    /// MFA, networks, keys and the like. Turning a condition off exempts the app from that of the rules around it.
    pub options: OptionsEdit,
    /// A value that has changed since this revision of the settings is not overwritten.
    pub revision: Option<u64>,
    /// Whether a move may admit somebody new, as with `--accept-gains`.
    pub accept_gains: bool,
}

#[derive(Serialize, ToSchema)]
pub struct AppListBody {
    pub apps: Vec<AppView>,
}
