//! From settings: checks how an app in the settings is connected.

use sojourn_access::entries::target_of_url;
use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{AppConfig, AppConnection, Collection, Config};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::{APP_PREFIXES_MAX, GROUPS_MAX, webhooks};
use sojourn_store::session_formats::check_path;

use super::caches::check_cache;
use super::prefixes::{check_prefixes, find_partial_overlap};
use super::{AppRegistration, OauthDetails};
use crate::settings_store::to_record;

/// Checks one of the apps in `config`.
///
/// # Errors
/// `Invalid`, for a member of the app's table.
pub fn check_app_connection(app: &AppConfig, config: &Config) -> Result<()> {
    let table = Collection::Apps.of(&app.name);
    let is_http_allowed = !config.public_url.is_https();
    let checked = check_alone(app, is_http_allowed).and_then(|()| check_among(app, &config.apps));
    let checked = checked.and_then(|()| check_webhook(app, &config.apps));
    let checked = checked.and_then(|()| check_cache(app, &config.apps));
    checked.map_err(|error| match error {
        Error::Invalid { field, message } => Error::Invalid {
            field: match field {
                "redirect_uris" => "callbacks",
                "post_logout_uris" => "post_logout_urls",
                "logout_uri" => "logout_url",
                "prefix" => "prefixes",
                same => same,
            },
            message: format!("{table}: {message}").into(),
        },
        other => other,
    })
}

fn refuse(field: &'static str, message: impl Into<String>) -> Result<()> {
    let message = message.into().into();
    Err(Error::Invalid { field, message })
}

fn check_alone(app: &AppConfig, is_http_allowed: bool) -> Result<()> {
    let connection = &app.connection;
    check_backend(connection)?;
    check_session_rules(connection)?;
    if connection.has_namespace {
        check_namespace(app)?;
    }
    if let Some(url) = target_of_url(app).filter(|_| connection.public && !connection.has_record())
    {
        let why = format!(
            "public is for an OIDC client without a secret, and opens no page\nhint: to open the app without a sign-in, \
             add an [[access]] rule with public = true for {url}, or run `sojourn settings allow {url} --public`"
        );
        return refuse("public", why);
    }
    if !connection.needs_secret() && !connection.secrets.is_empty() {
        let why = "only an app with redis or prefixes, or an OAuth client that is not public, has a secret";
        return refuse("secret", why);
    }
    if connection.needs_secret() && connection.secrets.is_empty() {
        let why = "the app needs a secret\nhint: write one into a file, and name it in secret_file";
        return refuse("secret", why);
    }
    let Some(record) = to_record(app, 0) else {
        let has_options = !connection.logout_url.is_empty()
            || connection.post_logout_urls.is_some()
            || connection.public
            || connection.native
            || connection.may_read_tokens
            || connection.may_sign_in;
        let why = "these settings have no effect without callbacks, device or prefixes";
        return if has_options {
            refuse("callbacks", why)
        } else {
            Ok(())
        };
    };
    let registration = AppRegistration {
        name: app.name.clone(),
        prefix: connection.prefixes.join("\n"),
        may_sign_in: connection.may_sign_in,
        share: connection.share,
        oauth: None,
    };
    registration.check_name_and_share()?;
    if connection.has_namespace && !connection.uses_oauth() {
        return Ok(());
    }
    if record.oauth.is_none() && !connection.public {
        return check_prefixes(&registration.prefix);
    }
    let client = record.oauth.unwrap_or_default();
    let details = OauthDetails {
        public: connection.public || connection.native,
        ..OauthDetails::of(&client, true)
    };
    details.check(
        &registration.prefix,
        connection.may_sign_in,
        is_http_allowed,
    )
}

fn check_namespace(app: &AppConfig) -> Result<()> {
    let connection = &app.connection;
    if !connection.prefixes.is_empty() {
        let why =
            "an app with a namespace (redis) can use any key there, so it cannot have prefixes";
        return refuse("prefixes", why);
    }
    if connection.may_sign_in {
        let why = "no session in a namespace (redis) signs anybody in to Sojourn\nhint: may_sign_in needs the prefix \
                   of Sojourn's own sessions instead";
        return refuse("may_sign_in", why);
    }
    if !connection.needs_secret() {
        let why = "a public or native app cannot have a namespace, because it has no secret";
        return refuse("redis", why);
    }
    let has_logout_urls =
        !connection.logout_url.is_empty() || connection.post_logout_urls.is_some();
    if has_logout_urls && connection.callbacks.is_empty() {
        return refuse("callbacks", "logout URLs have no effect without callbacks");
    }
    if app.name.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return refuse(
            "name",
            "an app with a namespace has only lower-case letters in its name",
        );
    }
    Ok(())
}

fn check_session_rules(connection: &AppConnection) -> Result<()> {
    if connection.has_sojourn_users && !connection.has_namespace {
        let why = "sojourn_users needs a namespace (redis); under a prefix, an ID always means a user of Sojourn";
        return refuse("sojourn_users", why);
    }
    if connection.session_prefixes.len() > APP_PREFIXES_MAX {
        let why = format!("an app has at most {APP_PREFIXES_MAX} session prefixes");
        return refuse("session_prefixes", why);
    }
    for prefix in &connection.session_prefixes {
        let is_within = |own: &String| prefix.starts_with(own);
        let why = if prefix.ends_with('*') {
            format!("the session prefix {prefix} is no pattern\nhint: remove the star")
        } else if !connection.has_namespace && !connection.prefixes.iter().any(is_within) {
            format!(
                "the app cannot use keys with the session prefix {prefix}\nhint: begin it with one of the app's prefixes"
            )
        } else {
            continue;
        };
        return refuse("session_prefixes", why);
    }
    check_user_paths(connection)
}

fn check_user_paths(connection: &AppConnection) -> Result<()> {
    let paths = &connection.session_user_paths;
    if paths.len() > APP_PREFIXES_MAX {
        let why = format!("an app has at most {APP_PREFIXES_MAX} paths for the user of a session");
        return refuse("session_user", why);
    }
    if connection.may_sign_in && !paths.is_empty() {
        let why = "an app with may_sign_in names its users in passport/user, so it cannot have session_user";
        return refuse("session_user", why);
    }
    for path in paths {
        if let Err(reason) = check_path(path) {
            let why = format!(
                "{path} is no path: {reason}\nhint: separate the names with a slash, as in account/id"
            );
            return refuse("session_user", why);
        }
    }
    Ok(())
}

fn check_backend(connection: &AppConnection) -> Result<()> {
    let rights = &connection.backend;
    if !rights.is_empty() && !connection.needs_secret() {
        let why = "a public or native app cannot have users or own_form, because it has no secret";
        return refuse("users", why);
    }
    if !rights.user_groups.is_empty() && rights.users != UsersRight::Manage {
        return refuse("user_groups", "user_groups needs users = \"manage\"");
    }
    if let Some(group) = rights.user_groups.iter().find(|it| it.contains(':')) {
        let why = format!(
            "an app cannot assign {group}: groups with a colon come from identity providers"
        );
        return refuse("user_groups", why);
    }
    if rights.user_groups.len() > GROUPS_MAX {
        let why = format!("user_groups can have at most {GROUPS_MAX} groups");
        return refuse("user_groups", why);
    }
    Ok(())
}

fn check_webhook(app: &AppConfig, apps: &[AppConfig]) -> Result<()> {
    let Some(webhook) = &app.webhook else {
        return Ok(());
    };
    if app.connection.backend.users == UsersRight::None {
        let why =
            "a webhook needs users = \"read\" or \"manage\", because the app looks up each account";
        return refuse("webhook", why);
    }
    if webhook.secrets.is_empty() {
        let why = "the webhook needs a secret\nhint: set webhook_secret_file, or let `sojourn app set NAME --webhook URL` create one";
        return refuse("webhook", why);
    }
    if apps.iter().filter(|it| it.webhook.is_some()).count() > webhooks::APPS_MAX {
        let why = format!("at most {} apps can have a webhook", webhooks::APPS_MAX);
        return refuse("webhook", why);
    }
    Ok(())
}

fn check_among(app: &AppConfig, apps: &[AppConfig]) -> Result<()> {
    let own = &app.connection;
    let others = apps.iter().filter(|other| other.name != app.name);
    for other in others.filter(|other| own.uses_redis() && other.connection.uses_redis()) {
        let theirs = &other.connection;
        let bytes = |prefixes: &'_ [String]| prefixes.join("\n").as_str().into();
        if !own.has_namespace
            && !theirs.has_namespace
            && let Some(why) =
                find_partial_overlap(&bytes(&own.prefixes), &other.name, &bytes(&theirs.prefixes))
        {
            return refuse("prefixes", why);
        }
        // clients may send the password without a name
        if own
            .secrets
            .iter()
            .any(|secret| theirs.secrets.contains(secret))
        {
            return refuse(
                "secret",
                format!("the app {} has the same secret", other.name),
            );
        }
    }
    Ok(())
}
