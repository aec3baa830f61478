//! App try: follows an admin who presses "Try it" on the page of an app, to say how far the sign-in got.
//!
//! The try is a sealed cookie, bound to the admin's session, so any node can continue it. With OpenID
//! Connect, the authorization endpoint updates that cookie. A proxy passes on no cookies from forward auth.
//! So the try also travels in the app's URL, and forward auth answers it with a redirect that brings the
//! result back. If the browser does not come back, the proxy has not asked.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use sojourn_base::error::{Error, Result};
use sojourn_identity::apps::{AppTry, TryOutcome};
use sojourn_identity::{AuthorizationStep, Fields};

use crate::server::form::Form;
use crate::server::response;
use crate::{HttpResponse, Request, Viewer, WebContext, WebSettings};

/// Precedes the try in the query of an app behind a proxy.
pub const TRY_MARK: &str = "sojourn_try=";
/// The page of the admin console to which forward auth brings the result.
pub const RESULT_PATH: &str = "/admin/app/tried";

fn cookie_name(settings: &WebSettings) -> &'static str {
    if settings.is_https {
        "__Host-sojourn-try"
    } else {
        "sojourn-try"
    }
}

/// Stores the try in the cookie.
pub fn keep(
    context: &WebContext,
    response: HttpResponse,
    app_try: &AppTry,
) -> Result<HttpResponse> {
    let settings = &context.settings;
    let token = context.identity.sealer.seal_try(app_try);
    response::set_step_cookie(
        response,
        settings,
        cookie_name(settings),
        &token,
        AppTry::LIFETIME,
    )
}

/// The try in the cookie, if it belongs to the viewer's session.
pub fn read_cookie(context: &WebContext, viewer: &Viewer<'_>) -> Option<AppTry> {
    let token = viewer.request.cookie(cookie_name(&context.settings))?;
    let app_try = context.identity.sealer.unseal_try(token)?;
    app_try.belongs_to(viewer).then_some(app_try)
}

/// The viewer's try after this step of an authorization; `None` if the step says nothing about it.
pub(crate) fn follow_authorization(
    context: &WebContext,
    viewer: &Viewer<'_>,
    fields: &Fields,
    step: &AuthorizationStep,
) -> Option<AppTry> {
    let app_try = read_cookie(context, viewer)?;
    let client = find_field(fields, "client_id").unwrap_or_default();
    if client != app_try.app {
        let is_unknown = !context.identity.apps.has_app(client);
        return is_unknown.then(|| app_try.with_outcome(TryOutcome::UnknownClient, client));
    }
    let answer = match step {
        AuthorizationStep::Refused(reason) => {
            let uri = find_field(fields, "redirect_uri").unwrap_or_default();
            let config = context.identity.config.snapshot();
            let app = config.apps.iter().find(|app| app.name == client)?;
            let is_wrong = !uri.is_empty() && !app.connection.callbacks.iter().any(|it| it == uri);
            return Some(if is_wrong {
                app_try.with_outcome(TryOutcome::WrongCallback, uri)
            } else {
                app_try.with_outcome(TryOutcome::BadRequest, reason)
            });
        }
        AuthorizationStep::Denied(_) => return Some(app_try.with_outcome(TryOutcome::Denied, "")),
        AuthorizationStep::Redirect(url) => Form::parse(url.split_once('?')?.1.as_bytes())
            .ok()?
            .into_fields(),
        AuthorizationStep::Post(answer) => answer.fields.clone(),
        AuthorizationStep::SignIn { .. }
        | AuthorizationStep::SignUp { .. }
        | AuthorizationStep::ProveAgain { .. }
        | AuthorizationStep::MeetRule { .. }
        | AuthorizationStep::AgentConsent(_)
        | AuthorizationStep::AgentRefused(_)
        | AuthorizationStep::Consent(_) => return None,
    };
    Some(match find_field(&answer, "error_description") {
        Some(error) => app_try.with_outcome(TryOutcome::BadRequest, error),
        None => app_try.with_outcome(TryOutcome::CodeSent, ""),
    })
}

/// Adds the result of [`follow_authorization`] to its response.
pub(crate) fn record(
    context: &WebContext,
    response: HttpResponse,
    app_try: Option<AppTry>,
) -> Result<HttpResponse> {
    match app_try {
        Some(app_try) => keep(context, response, &app_try),
        None => Ok(response),
    }
}

fn find_field<'a>(fields: &'a Fields, name: &str) -> Option<&'a str> {
    let field = fields.iter().find(|(found, _)| found == name);
    field.map(|(_, value)| value.as_str())
}

/// The try in the URL that a proxy asks about. The proxy need not be trusted, because the try is sealed.
pub(crate) fn find_in_forward_auth(context: &WebContext, request: &Request) -> Option<AppTry> {
    let names = ["x-original-url", "x-original-uri", "x-forwarded-uri"];
    let mut urls = names
        .iter()
        .filter_map(|name| request.headers.get(*name)?.to_str().ok());
    let (_, token) = urls.find_map(|url| url.rsplit_once(TRY_MARK))?;
    context.identity.sealer.unseal_try(token)
}

/// The answer of forward auth that leads back to the app's admin page. It never lets the request pass.
/// `status` is the one with which this proxy expects a redirect.
pub(crate) fn return_from_proxy(
    context: &WebContext,
    app_try: &AppTry,
    status: StatusCode,
) -> Result<HttpResponse> {
    let token = context.identity.sealer.seal_try(app_try);
    let url = format!(
        "{}{RESULT_PATH}?result={token}",
        context.settings.public_url
    );
    let location = HeaderValue::from_bytes(url.as_bytes())
        .map_err(|e| Error::internal("cannot write a URL as a header", e))?;
    let mut response = response::empty(status);
    response.headers_mut().insert(header::LOCATION, location);
    Ok(response)
}
