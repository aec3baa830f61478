//! Authz: forward auth. A reverse proxy asks here before it passes a request to a service.
//!
//! Five endpoints make the same decision. nginx calls `auth-request` and reads the status. Caddy and
//! Traefik call `forward-auth`, Envoy calls `ext-authz`, and they pass any refusal to the browser. The
//! other two match the configuration of existing Authelia and oauth2-proxy installations.
//!
//! Only trusted proxies get an answer, because any other client could forge the headers that
//! describe the original request. An ambiguous request gets 403: nginx passes on no other refusals
//! than 401 and 403. A response that allows access has all identity headers, empty if there is no
//! value. A proxy that copies them thus overwrites those that the client sent.

mod agents;
mod allowed_users;
mod arrival;
mod arrival_url;
mod conditions;
pub mod denied_page;
mod doctor_log;
pub mod envoy;
pub mod guests;
pub mod identity_headers;
mod implied_targets;
mod keys;
pub mod oauth2_proxy;
pub mod original_request;
pub(crate) mod other_domains;
pub(crate) mod proxy_headers;
mod signed_identity;

use std::sync::Arc;

pub use doctor_log::DoctorLog;
use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Method, StatusCode};
use original_request::OriginalRequest;
use other_domains::Binding;
use proxy_headers::AmbiguousRequest;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_identity::access::{AccessDecision, Credential, Subject};
use sojourn_identity::activity::Way;
use sojourn_identity::apps::TryOutcome;
use sojourn_identity::{Event, Proof, Scopes, User};

use super::layout::templates_in;
use super::server::problem::INVALID_TOKEN_CHALLENGE;
use super::server::request::is_trusted_proxy;
use super::server::route::handler;
use super::server::{authenticate, response};
use super::signin::redirect::{
    external_sign_in_url, origin_of, sign_in_path, sign_in_url, validate_redirect,
};
use super::start::titles::find_title_by_url;
use super::{BodyType, HttpResponse, ProblemDetails, Request, Route, WebContext, app_try};

/// The routes that proxies call.
pub fn routes() -> Vec<Route> {
    vec![
        Route::auth_check("/api/authz/auth-request", handler!(auth_request)),
        Route::auth_check("/api/authz/forward-auth", handler!(forward_auth)),
        Route::auth_check("/api/authz/ext-authz/{path}", handler!(envoy::ext_authz)),
        Route::auth_check("/api/verify", handler!(verify)),
        Route::auth_check("/oauth2/auth", handler!(oauth2_auth)),
        Route::page(
            Method::GET,
            "/oauth2/start",
            handler!(oauth2_proxy::sign_in),
        ),
        Route::page(
            Method::GET,
            "/oauth2/sign_in",
            handler!(oauth2_proxy::sign_in),
        ),
        Route::page(
            Method::GET,
            "/oauth2/sign_out",
            handler!(oauth2_proxy::sign_out),
        ),
        Route::json(
            Method::GET,
            "/oauth2/userinfo",
            BodyType::Empty,
            handler!(oauth2_proxy::userinfo),
        ),
    ]
}

pub(super) const TEMPLATES: &[(&str, &str)] = templates_in!["authz": "refused.html", "guest.html"];

const WAITS_FOR_APPROVAL: &str = "The account is waiting for approval by an administrator.";

/// How a proxy calls, and which responses it understands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProxyDialect {
    /// nginx: 200, 401 with the sign-in page in `Location`, 403.
    AuthRequest,
    /// Caddy and Traefik: 200, 302 for browsers, 401 for programs, 403.
    ForwardAuth,
    /// Authelia before 4.38: as `ForwardAuth` when `?rd=` names a sign-in page, else 401 for all.
    Verify,
    /// oauth2-proxy: 202, 401, 403.
    OAuth2,
}

/// Checks access for nginx (`auth_request`).
#[utoipa::path(get, path = "/api/authz/auth-request", tag = "proxies", operation_id = "authRequest", params(
    ("X-Original-URL" = String, Header, description = "the request's whole URL; or X-Original-URI with X-Forwarded-Host and X-Forwarded-Proto"),
    ("X-Original-Method" = Option<String>, Header, description = "its method; needed where access rules name methods"),
), responses(
    (status = 200, description = "access is allowed; the response has Remote-User, Remote-Email, Remote-Name, Remote-Groups"),
    (status = 401, description = "not signed in; Location is the sign-in page"),
    (status = 403, description = "access is denied, the account waits for approval, or the request is ambiguous"),
    (status = 503, description = "this node cannot decide at the moment"),
))]
pub async fn auth_request(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    check_access(context, request, ProxyDialect::AuthRequest).await
}

/// Checks access for Caddy and Traefik.
#[utoipa::path(get, path = "/api/authz/forward-auth", tag = "proxies", operation_id = "forwardAuth", params(
    ("X-Forwarded-Method" = Option<String>, Header, description = "the request's method; needed where access rules name methods"),
    ("X-Forwarded-Proto" = Option<String>, Header, description = "http or https"),
    ("X-Forwarded-Host" = String, Header, description = "its host"),
    ("X-Forwarded-Uri" = String, Header, description = "its path and query"),
), responses(
    (status = 200, description = "access is allowed; the response has Remote-User, Remote-Email, Remote-Name, Remote-Groups"),
    (status = 302, description = "not signed in, and the client is a browser: redirects to the sign-in page"),
    (status = 401, description = "not signed in; a browser that sent a form gets a page that leads to the sign-in page"),
    (status = 403, description = "access is denied, the account waits for approval, or the request is ambiguous"),
    (status = 503, description = "this node cannot decide at the moment"),
))]
pub async fn forward_auth(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    check_access(context, request, ProxyDialect::ForwardAuth).await
}

/// Checks access like the endpoint of the same name in Authelia.
#[utoipa::path(get, path = "/api/verify", tag = "proxies", operation_id = "verify", params(
    ("rd" = Option<String>, Query, description = "the sign-in page to send browsers to; one of ours, or on an allowed domain"),
), responses(
    (status = 200, description = "access is allowed; the response has Remote-User, Remote-Email, Remote-Name, Remote-Groups"),
    (status = 302, description = "not signed in, the client is a browser, and `rd` is set: redirects to that page"),
    (status = 401, description = "not signed in"),
    (status = 403, description = "access is denied, the account waits for approval, or the request is ambiguous"),
    (status = 503, description = "this node cannot decide at the moment"),
))]
pub async fn verify(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    check_access(context, request, ProxyDialect::Verify).await
}

/// Checks access like the endpoint of the same name in oauth2-proxy.
#[utoipa::path(get, path = "/oauth2/auth", tag = "proxies", operation_id = "oauth2Auth", params(
    ("allowed_groups" = Option<String>, Query, description = "groups, separated by commas; the user must be in one of them"),
    ("allowed_emails" = Option<String>, Query, description = "email addresses, separated by commas; the user's verified address must be one of them"),
    ("allowed_email_domains" = Option<String>, Query, description = "the same for the domain of that address; `.example.com` includes subdomains"),
), responses(
    (status = 202, description = "access is allowed; the response has the identity headers and X-Auth-Request-User, -Email, -Preferred-Username, -Groups"),
    (status = 401, description = "not signed in; Location is the sign-in page"),
    (status = 403, description = "access is denied, the account waits for approval, or the request is ambiguous"),
    (status = 503, description = "this node cannot decide at the moment"),
))]
pub async fn oauth2_auth(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    check_access(context, request, ProxyDialect::OAuth2).await
}

/// Who sends a request to a service.
struct Caller {
    user: Option<Arc<User>>,
    credential: Credential,
    authentication: Option<Proof>,
}

/// Identifies the caller by a Sojourn token or by cookies. An invalid token identifies no user, even
/// if the request has valid cookies.
///
/// `host` is the host whose own cookie is valid, too.
async fn identify_caller(
    context: &WebContext,
    request: &Request,
    host: Option<&str>,
) -> Result<Caller> {
    let (user, credential, session) = if authenticate::has_sojourn_token(request) {
        match authenticate::verify_token(context, request, Scopes::PROFILE).await {
            Err(Error::InvalidToken) => (None, Credential::None, None),
            user => (user?, Credential::AccessToken, None),
        }
    } else {
        let visitor = match host {
            // boxed, so that requests with the session cookie do not pay for its size
            Some(host) if other_domains::has_host_cookie(request, &context.settings, host) => {
                Box::pin(other_domains::identify_visitor(context, request, host)).await?
            }
            _ => context.identify_visitor(request).await?,
        };
        match (visitor.user, visitor.claimed_user) {
            (Some(user), _) => (Some(user), Credential::Session, visitor.session),
            (None, Some(user)) => (Some(user), Credential::AppSession, None),
            (None, None) => (None, Credential::None, None),
        }
    };
    let authentication = session.map(|session| session.meta().proof());
    Ok(Caller {
        user,
        credential,
        authentication,
    })
}

async fn check_access(
    context: &WebContext,
    request: &Request,
    dialect: ProxyDialect,
) -> Result<HttpResponse> {
    if !is_trusted_proxy(request.peer_address, &context.settings.trusted_proxies) {
        let peer = request.peer_address.to_string();
        return answer_try(context, request, dialect, TryOutcome::UntrustedProxy, &peer)
            .unwrap_or_else(|| Ok(refuse_untrusted_proxy(context, request)));
    }
    let original =
        match OriginalRequest::from_headers(&request.headers, dialect, context.settings.host()) {
            Ok(original) => original,
            Err(ambiguous) => {
                context.doctor_log.record_refused(request);
                let reason = ambiguous.reason.to_string();
                return answer_try(context, request, dialect, TryOutcome::BadRequest, &reason)
                    .unwrap_or_else(|| Ok(refuse_ambiguous(context, request, ambiguous)));
            }
        };
    if original.is_doctor_probe() {
        context.doctor_log.record(request);
    }
    if original.target.path() == Some(arrival_url::ARRIVAL_PATH) {
        return Box::pin(arrival::receive(context, request, &original, dialect)).await;
    }
    let mut response = if agents::has_token(request) {
        Box::pin(agents::answer(context, request, &original, dialect)).await?
    } else if keys::has_key(request) {
        Box::pin(keys::answer(context, request, &original, dialect)).await?
    } else {
        answer_caller(context, request, &original, dialect).await?
    };
    agents::add_challenge(context, request, &original, &mut response);
    keys::complete(context, request, &original, &mut response);
    Ok(response)
}

/// Answers a request without a key, by its token or its cookies.
async fn answer_caller(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
) -> Result<HttpResponse> {
    let host = original.target.host();
    let caller = match identify_caller(context, request, Some(host)).await {
        Err(Error::BadRequest(why) | Error::Forbidden(why)) => {
            return Ok(refuse_ambiguous(
                context,
                request,
                AmbiguousRequest::new(why),
            ));
        }
        caller => caller?,
    };
    let user = caller.user.as_ref();
    let subject = Subject {
        user: user.map(Arc::as_ref),
        credential: caller.credential,
        authentication: caller.authentication,
        address: request.address_for_rules(&context.settings.trusted_proxies),
        now: context.identity.now(),
    };
    let decide = |target| context.identity.access.decide(&subject.opening(target));
    let implied = original.implied_targets.iter().map(decide);
    let mut verdict = implied.fold(decide(&original.target), Ord::max);
    if dialect == ProxyDialect::OAuth2
        && verdict == AccessDecision::Pass
        && user.is_some_and(|user| !allowed_users::allows(&request.query, user))
    {
        verdict = AccessDecision::Forbidden;
    }
    if original.has_try_mark()
        && verdict != AccessDecision::ProofRequired
        // a try continues after the browser has fetched its ticket
        && !(verdict == AccessDecision::SignInRequired && other_domains::needs_ticket(context, original))
        && let Some(answer) = answer_try(context, request, dialect, try_outcome(verdict), "")
    {
        return answer;
    }
    if verdict > AccessDecision::PassAnonymous
        && Box::pin(guests::admits(context, request, original, dialect)).await?
    {
        verdict = AccessDecision::PassAnonymous;
    }
    match verdict {
        AccessDecision::Pass => {
            let mut response = allow_access(context, original, user, dialect);
            if let Some(user) = user {
                if context.identity.access.signs(host) {
                    Box::pin(signed_identity::add_token(
                        context,
                        &mut response,
                        user,
                        host,
                        None,
                    ))
                    .await?;
                }
                let recorder = &context.identity.recorder;
                recorder.note_visit(&user.id, host, Way::Proxy, Some(request.client_address));
            }
            Ok(response)
        }
        AccessDecision::PassAnonymous => Ok(allow_access(context, original, None, dialect)),
        AccessDecision::SignInRequired => request_sign_in(context, request, original, dialect),
        AccessDecision::ProofRequired => {
            other_domains::catch_up_with_proof(context, request, host).await;
            conditions::request_proof(context, request, original, dialect)
        }
        AccessDecision::Ambiguous(ambiguous) => {
            context.doctor_log.record_refused(request);
            Ok(refuse_ambiguous(context, request, ambiguous.into()))
        }
        verdict => {
            let event = Event::ForwardAuthDenied {
                user: user.map(|user| user.id.as_str()),
                host: original.target.host(),
                verdict,
                address: request.client_address,
                token: None,
            };
            context.identity.security_log.report_limited(event, "proxy");
            Ok(deny_access(context, request, original, verdict, user))
        }
    }
}

/// Brings an admin who tries an app back to its page, with the outcome. `None` for all other requests.
fn answer_try(
    context: &WebContext,
    request: &Request,
    dialect: ProxyDialect,
    outcome: TryOutcome,
    detail: &str,
) -> Option<Result<HttpResponse>> {
    let tried = app_try::find_in_forward_auth(context, request)?.with_outcome(outcome, detail);
    let status = match dialect {
        ProxyDialect::AuthRequest | ProxyDialect::OAuth2 => StatusCode::UNAUTHORIZED,
        ProxyDialect::ForwardAuth | ProxyDialect::Verify => StatusCode::FOUND,
    };
    Some(app_try::return_from_proxy(context, &tried, status))
}

fn try_outcome(verdict: AccessDecision) -> TryOutcome {
    match verdict {
        AccessDecision::Pass => TryOutcome::Passed,
        AccessDecision::PassAnonymous | AccessDecision::SignInRequired => TryOutcome::NoCookie,
        AccessDecision::ProofRequired
        | AccessDecision::Waits
        | AccessDecision::OutsideNetworks
        | AccessDecision::Forbidden => TryOutcome::Denied,
        AccessDecision::Ambiguous(_) => TryOutcome::BadRequest,
    }
}

fn allow_access(
    context: &WebContext,
    original: &OriginalRequest<'_>,
    user: Option<&Arc<User>>,
    dialect: ProxyDialect,
) -> HttpResponse {
    let mut response = response::empty(if dialect == ProxyDialect::OAuth2 {
        StatusCode::ACCEPTED
    } else {
        StatusCode::OK
    });
    let headers = &context.settings.identity_headers;
    headers.insert(response.headers_mut(), user, dialect);
    if let Some(user) = user
        && let Some(groups) = context
            .identity
            .access
            .choose_groups(original.target.host(), user)
    {
        identity_headers::replace_groups(response.headers_mut(), &groups);
    }
    response
}

/// Refuses a client that is no trusted proxy, and warns the operator once.
fn refuse_untrusted_proxy(context: &WebContext, request: &Request) -> HttpResponse {
    let peer = request.peer_address;
    context.untrusted_proxy_warning.call_once(|| {
        tracing::warn!(
            %peer,
            "refused an access check because the client is not a trusted proxy; hint: if it is your proxy, add its \
             address to web.trusted_proxies"
        );
    });
    let detail = format!(
        "{peer} is not a trusted proxy. Hint for the operator: add its address to web.trusted_proxies."
    );
    ProblemDetails::new(StatusCode::FORBIDDEN, detail).to_json()
}

/// Refers the client to the sign-in page, in the form that the proxy understands.
fn request_sign_in(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
) -> Result<HttpResponse> {
    let settings = &context.settings;
    let url = original.return_url(request.header(header::REFERER), settings);
    let unauthorized = || ProblemDetails::new(StatusCode::UNAUTHORIZED, "Not signed in.").to_json();
    let binding =
        other_domains::needs_ticket(context, original).then(|| Binding::of(request, settings));
    let own_page = |link_bytes_max| match &binding {
        Some(binding) => binding.enter_url(settings, &url, link_bytes_max),
        None => sign_in_url(settings, &url, link_bytes_max),
    };
    let (mut response, location) = match dialect {
        ProxyDialect::AuthRequest | ProxyDialect::OAuth2 => {
            let page = own_page(limits::SHORT_LINK_BYTES_MAX);
            (unauthorized(), Some(page))
        }
        _ if !is_browser(request) => (unauthorized(), None),
        _ if !original.is_link() => {
            let page =
                denied_page::form_not_sent(sign_in_path(settings, &url, limits::LINK_BYTES_MAX));
            (
                denied_page::page_response(
                    settings,
                    request.language(settings, None),
                    StatusCode::UNAUTHORIZED,
                    &page,
                ),
                None,
            )
        }
        ProxyDialect::ForwardAuth => {
            let page = own_page(limits::LINK_BYTES_MAX);
            (response::empty(StatusCode::FOUND), Some(page))
        }
        ProxyDialect::Verify => match requested_sign_in_page(context, request, &url) {
            Some(page) if origin_of(&page) == settings.origin() => {
                let page = own_page(limits::SHORT_LINK_BYTES_MAX);
                (response::empty(StatusCode::FOUND), Some(page))
            }
            Some(page) => (response::empty(StatusCode::FOUND), Some(page)),
            None => (unauthorized(), None),
        },
    };
    if let Some(page) = location {
        let location = HeaderValue::from_str(&page).map_err(|e| {
            Error::internal(
                "cannot write the address of the sign-in page as a header",
                e,
            )
        })?;
        response.headers_mut().insert(header::LOCATION, location);
        if let Some(binding) = &binding {
            response = binding.keep(response, settings)?;
        }
    }
    if authenticate::has_sojourn_token(request) {
        response
            .headers_mut()
            .insert(header::WWW_AUTHENTICATE, INVALID_TOKEN_CHALLENGE.clone());
    }
    Ok(response)
}

/// The sign-in page that the proxy names. It may be another server's on an allowed domain.
fn requested_sign_in_page(context: &WebContext, request: &Request, url: &str) -> Option<String> {
    let queries = request.parse_query().ok()?;
    let rd = queries.text("rd").ok().filter(|rd| !rd.is_empty())?;
    Some(external_sign_in_url(&context.settings, rd, url))
}

const REQUESTED_WITH: HeaderName = HeaderName::from_static("x-requested-with");

/// Whether a person will see the response. Apps for Android send their name in `X-Requested-With`
/// with every page that they show, so only the value of script libraries counts.
fn is_browser(request: &Request) -> bool {
    let mut senders = request.headers.get_all(REQUESTED_WITH).iter();
    let is_script = senders.any(|name| name.as_bytes().eq_ignore_ascii_case(b"XMLHttpRequest"));
    request.wants_html() && !is_script
}

fn refuse_ambiguous(
    context: &WebContext,
    request: &Request,
    ambiguous: AmbiguousRequest,
) -> HttpResponse {
    Event::AmbiguousRequestRefused(&ambiguous.reason, request.client_address)
        .log_limited(context.ambiguous_request_log_limit.allow());
    if request.wants_html() {
        return denied_page::denied_response(
            &context.settings,
            request.language(&context.settings, None),
            &denied_page::ambiguous_request(ambiguous.reason),
        );
    }
    ProblemDetails::new(StatusCode::FORBIDDEN, ambiguous.reason).to_json()
}

fn deny_access(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    verdict: AccessDecision,
    user: Option<&Arc<User>>,
) -> HttpResponse {
    if request.wants_html() {
        let settings = &context.settings;
        let url = original.return_url(request.header(header::REFERER), settings);
        let next = validate_redirect(&url, settings).unwrap_or_default();
        let refused = denied_page::Refused {
            email: user.map(|user| user.email.as_str()),
            app: find_title_by_url(&settings.apps, &url),
            next: &next,
        };
        let page = if verdict == AccessDecision::Waits {
            denied_page::waiting_for_approval(refused)
        } else if verdict == AccessDecision::OutsideNetworks {
            denied_page::outside_networks(refused)
        } else {
            denied_page::forbidden(refused)
        };
        let language = request.language(settings, user.map(Arc::as_ref));
        return denied_page::denied_response(settings, language, &page);
    }
    let detail = match verdict {
        AccessDecision::Waits => WAITS_FOR_APPROVAL,
        AccessDecision::OutsideNetworks => "This page is not available from this network.",
        _ => "The account has no access to this page.",
    };
    ProblemDetails::new(StatusCode::FORBIDDEN, detail).to_json()
}
