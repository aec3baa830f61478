//! OpenAPI: the description of the JSON API, generated from the code.
//!
//! Paths come from the attributes of the handlers, schemas from the body structs, and the errors of
//! most operations from `common_errors`. A test compares the document with the route table.

use std::sync::LazyLock;

use bytes::Bytes;
use hyper::StatusCode;
use sojourn_base::error::Result;
use sojourn_web::api::{
    account, events, factors, health, profile, provider_token, session, signin, tokens,
};
use sojourn_web::oauth::{agents, client, well_known};
use sojourn_web::server::problem::ProblemBody;
use sojourn_web::server::response;
use sojourn_web::{HttpResponse, Request, WebContext, authz};
use utoipa::openapi::security::{ApiKey, ApiKeyValue, Http, HttpAuthScheme, SecurityScheme};
use utoipa::{Modify, OpenApi};

use super::common_errors::CommonErrors;
use super::generators::adjust_for_generators;
use super::{activity, app_sessions, apps, groups, invitations, settings, users};

#[derive(OpenApi)]
#[openapi(
    modifiers(&Credentials, &CommonErrors),
    info(title = "Sojourn", description = "Sign-in and shared sessions for a fleet of services.", license(name = "MIT OR Apache-2.0")),
    paths(
        signin::signup,
        signin::signin,
        signin::verify,
        signin::signout,
        session::show,
        session::patch,
        session::list,
        session::end,
        session::end_others,
        provider_token::show,
        profile::profile,
        profile::profile_v1,
        profile::password,
        account::confirm,
        account::change_email,
        account::export,
        account::delete,
        factors::list,
        factors::begin,
        factors::add,
        factors::remove,
        factors::show_second_step,
        factors::choose_second_step,
        factors::create_recovery_codes,
        events::stream,
        tokens::list,
        tokens::add,
        tokens::end,
        tokens::introspect,
        client::configuration,
        well_known::authorization_server,
        well_known::webfinger,
        agents::host_metadata,
        agents::resource_metadata,
        agents::register,
        client::signing_keys,
        client::exchange_token,
        client::authorize_device,
        client::userinfo,
        client::userinfo_by_form,
        client::revoke_token,
        users::list,
        users::show,
        users::change,
        users::edit,
        users::create,
        users::invite,
        users::delete,
        invitations::list,
        invitations::invite,
        invitations::withdraw,
        activity::list,
        settings::show,
        settings::change,
        settings::check,
        settings::upload_logo,
        settings::list_changes,
        settings::undo,
        groups::list,
        groups::show,
        groups::describe,
        groups::remove,
        apps::list,
        apps::show,
        apps::change,
        apps::remove,
        apps::act,
        app_sessions::list,
        app_sessions::revoke_of_user,
        app_sessions::revoke,
        authz::auth_request,
        authz::forward_auth,
        authz::envoy::ext_authz,
        authz::verify,
        authz::oauth2_auth,
        authz::oauth2_proxy::userinfo,
        health::healthz,
        health::readyz,
        document,
    ),
    components(schemas(ProblemBody)),
    tags(
        (name = "account", description = "Accounts: sign-up, profile, and the ways to sign in."),
        (name = "session", description = "Sessions. The cookie carries the session id; bodies name sessions by their handle."),
        (name = "events", description = "Session events, for services that keep something open during a session."),
        (name = "token", description = "Personal access tokens for programs, and their verification by apps."),
        (name = "openid", description = "OpenID Connect (OIDC) endpoints for apps. Sign-in begins at `/oauth/authorize`, in the browser."),
        (name = "admin", description = "User management. Needs a token with the `admin` scope. `/api/v1/users` also takes the secret of an app with `users`."),
        (name = "settings", description = "Cluster-wide settings, groups and apps. Needs a token with the `settings` scope."),
        (name = "proxies", description = "Forward auth for reverse proxies. Any method is accepted, but only from trusted proxies."),
        (name = "health", description = "For monitoring."),
    )
)]
struct Document;

/// Adds the authentication schemes: cookies, token, and app password.
struct Credentials;

impl Modify for Credentials {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let text =
            "set by sign-in; named `__Host-sojourn` on https, `__Secure-sojourn` with a domain";
        let cookie = ApiKey::Cookie(ApiKeyValue::with_description("sojourn", text));
        let components = document.components.get_or_insert_default();
        components.add_security_scheme("session", SecurityScheme::ApiKey(cookie));
        let text = "the account cookie: set by sign-in, for this host only; named `__Host-sojourn-own` on https";
        let account = ApiKey::Cookie(ApiKeyValue::with_description("sojourn-own", text));
        components.add_security_scheme("own", SecurityScheme::ApiKey(account));
        let text = "set by `/api/v1/signin` if a second factor must follow; named `__Host-sojourn-pending` on https";
        let pending = ApiKey::Cookie(ApiKeyValue::with_description("sojourn-pending", text));
        components.add_security_scheme("pending", SecurityScheme::ApiKey(pending));
        let token = Http::builder()
            .scheme(HttpAuthScheme::Bearer)
            .bearer_format("sjt_…");
        let token = token
            .description(Some("a personal access token with the named scope"))
            .build();
        components.add_security_scheme("token", SecurityScheme::Http(token));
        let access = Http::builder().scheme(HttpAuthScheme::Bearer);
        let access = access
            .description(Some("an access token from `/oauth/token`"))
            .build();
        components.add_security_scheme("access", SecurityScheme::Http(access));
        let app = Http::builder()
            .scheme(HttpAuthScheme::Basic)
            .description(Some("an app's name and password"))
            .build();
        components.add_security_scheme("app", SecurityScheme::Http(app));
    }
}

static DOCUMENT: LazyLock<Bytes> = LazyLock::new(|| {
    let mut document =
        serde_json::to_value(Document::openapi()).expect("encode the OpenAPI document");
    adjust_for_generators(&mut document);
    Bytes::from(document.to_string())
});

/// The OpenAPI description of this API.
#[utoipa::path(get, path = "/api/v1/openapi.json", tag = "health", operation_id = "getOpenapi", responses(
    (status = 200, description = "OpenAPI", body = serde_json::Value),
))]
pub async fn document(_context: &WebContext, _request: &Request) -> Result<HttpResponse> {
    Ok(response::encoded_json(StatusCode::OK, DOCUMENT.clone()))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use serde_json::Value;

    use super::*;
    use sojourn_web::server::route::RouteKind;

    fn document() -> Value {
        serde_json::from_slice(&DOCUMENT).unwrap()
    }

    #[test]
    fn document_and_routes_match() {
        let routes: BTreeSet<_> = [sojourn_web::routes(), crate::routes()]
            .concat()
            .iter()
            .filter(|route| route.kind != RouteKind::Page)
            .map(|route| format!("{} {}", route.method.as_str().to_lowercase(), route.path))
            .collect();
        let document = document();
        let described: BTreeSet<_> = document["paths"]
            .as_object()
            .unwrap()
            .iter()
            .flat_map(|(path, item)| {
                item.as_object()
                    .unwrap()
                    .keys()
                    .map(move |method| format!("{method} {path}"))
            })
            .collect();
        assert_eq!(routes, described);
        assert!(routes.len() > 10);
    }

    #[test]
    fn every_schema_reference_resolves() {
        fn references<'a>(value: &'a Value, out: &mut Vec<&'a str>) {
            match value {
                Value::Object(map) => {
                    map.iter()
                        .for_each(|(key, value)| match (key.as_str(), value) {
                            ("$ref", Value::String(target)) => out.push(target),
                            _ => references(value, out),
                        })
                }
                Value::Array(items) => items.iter().for_each(|item| references(item, out)),
                _ => {}
            }
        }
        let document = document();
        let mut targets = Vec::new();
        references(&document, &mut targets);
        assert!(targets.contains(&"#/components/schemas/Problem"));
        for target in targets {
            let pointer = target.strip_prefix('#').unwrap();
            assert!(document.pointer(pointer).is_some(), "{target}");
        }
    }

    #[test]
    fn operations_have_summary_unique_id_and_errors() {
        let document = document();
        let mut seen = 0;
        let mut names = BTreeSet::new();
        for (path, item) in document["paths"].as_object().unwrap() {
            for (method, operation) in item.as_object().unwrap() {
                assert!(operation["summary"].is_string(), "{method} {path}");
                assert!(
                    names.insert(operation["operationId"].to_string()),
                    "{method} {path}"
                );
                assert!(
                    operation["responses"]
                        .as_object()
                        .is_some_and(|r| !r.is_empty()),
                    "{method} {path}"
                );
                let is_documented =
                    |status: &str| operation["responses"][status]["description"].is_string();
                let expected: &[&str] = match method.as_str() {
                    "get" if operation.get("security").is_none() => continue,
                    "get" => &["401", "503"],
                    _ => &["400", "403", "408", "413", "415", "503", "504"],
                };
                assert!(
                    expected.iter().all(|status| is_documented(status)),
                    "{method} {path}"
                );
                seen += 1;
            }
        }
        assert!(seen >= 10);
        let responses =
            |path: &str, method: &str| document["paths"][path][method]["responses"].clone();
        for (name, method) in [
            ("session", "patch"),
            ("password", "post"),
            ("signin", "post"),
            ("signup", "post"),
        ] {
            assert!(
                responses(&format!("/api/v1/{name}"), method)["429"].is_object(),
                "{method} {name}"
            );
        }
        let closed = responses("/api/v1/signup", "post")["403"]["description"].clone();
        assert_eq!(closed, "sign-up is closed, or sent from another site");
    }
}
