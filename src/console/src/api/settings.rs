//! Settings: programs of admins read and change the settings of all nodes, and take changes back.
//!
//! These routes, and those of groups and apps, need a token with the scope `settings`, and ignore
//! cookies. Keys and values are those of the settings file.

use std::collections::BTreeMap;
use std::sync::Arc;

use hyper::StatusCode;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sojourn_base::config::{SettingValues, SettingsProblem, ValueKey};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_identity::settings::{
    AccessCheck, AccessQuestion, SettingsChange, SettingsEdit, SettingsUndo, SettingsView,
    invalid_setting,
};
use sojourn_identity::{Actor, Permission, Scopes, User};
use sojourn_web::server::{authenticate, response};
use sojourn_web::{HttpResponse, Request, WebContext};
use utoipa::ToSchema;

use crate::cluster_overview::try_servers;
use crate::pages::logo::{read_logo_key, set_logo};

/// The admin whose token the request has.
pub(super) async fn authenticate(context: &WebContext, request: &Request) -> Result<Arc<User>> {
    let admin = authenticate::verify_token(context, request, Scopes::SETTINGS).await?;
    let admin = admin.ok_or(Error::NotSignedIn)?;
    // an auditor's token has the scope too, for reading
    if !request.method.is_safe() {
        Permission::Manage.check(&admin)?;
    }
    Ok(admin)
}

pub(super) fn actor(admin: &Arc<User>) -> Actor<'_> {
    Actor::Token(admin)
}

/// The values of a body. `field` is the member that contains them.
pub(super) fn read_values(
    field: &'static str,
    members: BTreeMap<String, Json>,
    parse_key: impl Fn(&str) -> Result<ValueKey, SettingsProblem>,
) -> Result<SettingValues> {
    let mut values = SettingValues::default();
    for (key, value) in members {
        let entered = parse_key(&key).and_then(|key| values.enter(key, value));
        entered.map_err(|problem| invalid_setting(field, problem))?;
    }
    Ok(values)
}

/// Shows the cluster-wide settings.
#[utoipa::path(get, path = "/api/v1/settings", tag = "settings", operation_id = "getSettings", security(("token" = ["settings"])),
    responses(
        (status = 200, description = "all values, without secrets", body = SettingsView),
    ))]
pub async fn show(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    authenticate(context, request).await?;
    response::json(
        StatusCode::OK,
        &context.identity.settings.show_settings().await?,
    )
}

/// Changes cluster-wide settings atomically.
#[utoipa::path(patch, path = "/api/v1/settings", tag = "settings", operation_id = "changeSettings", security(("token" = ["settings"])),
    request_body = SettingsEditBody,
    responses(
        (status = 200, description = "what has changed", body = SettingsChange),
        (status = 409, description = "a value has changed since `revision`, a file owns it, the settings are locked, or the nodes still use their local configuration"),
        (status = 422, description = "a key is unknown, the settings would be invalid, or a move would admit somebody new without `accept_gains`"),
    ))]
pub async fn change(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate(context, request).await?;
    let body: SettingsEditBody = request.parse_body()?;
    let edit = SettingsEdit {
        typed_keys: body.values.keys().cloned().collect(),
        values: read_values("values", body.values, str::parse)?,
        revision: body.revision,
        is_dry_run: body.dry_run,
        accepts_gains: body.accept_gains,
        ..SettingsEdit::default()
    };
    let settings = &context.identity.settings;
    let mut change = settings.change_settings(actor(&admin), edit).await?;
    if !body.dry_run {
        try_servers(context, &mut change).await?;
    }
    response::json(StatusCode::OK, &change)
}

/// Checks whether a user can access a URL or an app, with the deciding rules and the reason.
#[utoipa::path(get, path = "/api/v1/settings/check", tag = "settings", operation_id = "checkAccess", security(("token" = ["settings"])),
    params(
        ("url" = String, Query, description = "a URL, or the name of an app, perhaps with a path"),
        ("user" = Option<String>, Query, description = "an email address or a username; without it, somebody who is not signed in"),
        ("method" = Option<String>, Query, description = "the method of the request; by default `GET`"),
        ("from" = Option<String>, Query, description = "the client's IP address, for rules with `networks` or `public_networks`"),
        ("with" = Option<String>, Query, description = "what the user sends instead of a session's cookie: `token`, `key`, `guest-link`, `agent` or `device`"),
        ("client" = Option<String>, Query, description = "the name of a service account, in place of `user`"),
    ),
    responses(
        (status = 200, description = "the answer, also if it is no", body = AccessCheck),
        (status = 404, description = "there is no such user, service account or app"),
        (status = 422, description = "`url` is neither a URL nor an app that people can enter, or `from` is no IP address"),
    ))]
pub async fn check(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    authenticate(context, request).await?;
    let query = request.parse_query()?;
    let from = Some(query.text("from")?).filter(|from| !from.is_empty());
    let from = from
        .map(str::parse)
        .transpose()
        .map_err(|_| Error::Invalid {
            field: "from",
            message: "This is not an IP address.".into(),
        })?;
    let with = Some(query.text("with")?).filter(|with| !with.is_empty());
    let with = with.map(str::parse).transpose();
    let question = AccessQuestion {
        from,
        with: with.map_err(|why: &'static str| Error::Invalid {
            field: "with",
            message: why.into(),
        })?,
        url: query.text("url")?.to_owned(),
        method: query.text("method")?.to_owned(),
        user: Some(query.text("user")?.to_owned()).filter(|user| !user.is_empty()),
        client: Some(query.text("client")?.to_owned()).filter(|client| !client.is_empty()),
    };
    response::json(
        StatusCode::OK,
        &context.identity.settings.check_access(&question).await?,
    )
}

/// Stores the body as a logo: an SVG, PNG, WebP or JPEG file.
#[utoipa::path(post, path = "/api/v1/settings/logo", tag = "settings", operation_id = "uploadLogo", security(("token" = ["settings"])),
    params(("key" = String, Query, description = "`branding.logo`, `branding.logo_dark` or `apps.NAME.logo`")),
    request_body(content = String, content_type = "application/octet-stream"),
    responses(
        (status = 200, description = "what has changed", body = SettingsChange),
        (status = 404, description = "there is no such app or logo"),
        (status = 409, description = "the nodes still use their local configuration"),
        (status = 413, description = "the file is longer than 256 KiB"),
        (status = 422, description = "the key is unknown, or the file is no image"),
    ))]
pub async fn upload_logo(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate(context, request).await?;
    let key = read_logo_key(request)?;
    let content = Some(request.body.clone());
    let change = set_logo(&context.identity, actor(&admin), &key, content);
    response::json(StatusCode::OK, &change.await?)
}

/// Lists the last changes, newest first.
#[utoipa::path(get, path = "/api/v1/settings/changes", tag = "settings", operation_id = "listSettingsChanges", security(("token" = ["settings"])),
    responses(
        (status = 200, description = "at most 50 changes", body = ChangeListBody),
    ))]
pub async fn list_changes(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    authenticate(context, request).await?;
    let changes = context.identity.settings.list_settings_changes().await?;
    response::json(StatusCode::OK, &ChangeListBody { changes })
}

/// Undoes a change.
#[utoipa::path(post, path = "/api/v1/settings/changes/{revision}/undo", tag = "settings", operation_id = "undoSettingsChange", security(("token" = ["settings"])),
    params(
        ("revision" = u64, Path, description = "the revision of the change"),
        ("accept_gains" = Option<bool>, Query, description = "whether moving an app back may admit somebody new"),
    ),
    responses(
        (status = 200, description = "what has changed now", body = SettingsChange),
        (status = 404, description = "the history has no such change"),
        (status = 409, description = "one of its values has changed again, or a file owns it"),
        (status = 422, description = "the settings would be invalid, or a move would admit somebody new without `accept_gains`"),
    ))]
pub async fn undo(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let admin = authenticate(context, request).await?;
    let revision = request.param("revision").parse();
    let revision = revision.map_err(|_| Error::NotFound(ObjectKind::Change))?;
    let settings = &context.identity.settings;
    let undo = SettingsUndo {
        revision: Some(revision),
        accepts_gains: request.parse_query()?.text("accept_gains")? == "true",
    };
    let mut change = settings.undo_settings(actor(&admin), undo).await?;
    try_servers(context, &mut change).await?;
    response::json(StatusCode::OK, &change)
}

/// Values to change.
#[derive(Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SettingsEditBody {
    /// By key. `null` returns a value to its default, or removes a rule or a table. A table changes only
    /// the members that it names; a rule is replaced as a whole.
    #[schema(example = json!({"sessions.idle": "2h", "access.wiki.example.com": {"groups": ["staff"]}}))]
    pub values: BTreeMap<String, Json>,
    /// A value that has changed since this revision is not overwritten.
    pub revision: Option<u64>,
    /// Whether the change is only checked.
    pub dry_run: bool,
    /// Whether a move of an app may admit somebody new, as with `--accept-gains`.
    pub accept_gains: bool,
}

#[derive(Serialize, ToSchema)]
pub struct ChangeListBody {
    pub changes: Vec<SettingsChange>,
}
