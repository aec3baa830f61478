//! Keys: forward auth for programs that send a key, and what keeps the key from the service.
//!
//! A key comes in `Sojourn-Token`, as a bearer token, or in `Basic` credentials. Values without our
//! prefixes belong to the service. Like a token, a key takes precedence over cookies. A program
//! cannot sign in, so it is never redirected.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use hyper::StatusCode;
use hyper::header::{self, HeaderName, HeaderValue};
use sojourn_base::error::Result;
use sojourn_identity::access::{AccessDecision, Credential, Subject};
use sojourn_identity::keys::ValidKey;
use sojourn_identity::{AGENT_TOKEN_PREFIX, Event, TokenKind, token_prefix_of};

use super::original_request::OriginalRequest;
use super::proxy_headers::AmbiguousRequest;
use super::{ProxyDialect, allow_access, allowed_users, refuse_ambiguous, signed_identity};
use crate::server::authenticate::{BASIC_CHALLENGE, has_sojourn_token};
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

pub(super) const KEY_HEADER: HeaderName = HeaderName::from_static("sojourn-token");
const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");

/// The parameter by which a proxy says that it copies `Authorization` from the response.
const COPY_PARAMETER: &str = "authorization=copy";

/// Whether the request has a key, valid or not.
pub(super) fn has_key(request: &Request) -> bool {
    list_secrets(request).next().is_some()
}

/// Answers a request that has a key.
pub(super) async fn answer(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
) -> Result<HttpResponse> {
    let secrets: Vec<String> = list_secrets(request).take(2).collect();
    let ([secret], false) = (secrets.as_slice(), has_sojourn_token(request)) else {
        let ambiguous = AmbiguousRequest::new("The request has more than one key or token.");
        return Ok(refuse_ambiguous(context, request, ambiguous));
    };
    let identity = &context.identity;
    let host = original.target.host();
    let key = identity.keys.find_key(secret).await?;
    let verdict = match &key {
        // also for public pages: the proxy of that host may pass the key on
        Some(key) if key.host() != host => AccessDecision::Forbidden,
        key => decide(context, request, original, dialect, key.as_ref()),
    };
    Ok(match (verdict, key) {
        (AccessDecision::Pass, Some(key)) => {
            let mut response = allow_access(context, original, Some(&key.maker), dialect);
            if identity.access.signs(host) {
                signed_identity::add_token(context, &mut response, &key.maker, host, None).await?;
            }
            identity.keys.note_use(&key, request.client_address);
            response
        }
        (AccessDecision::PassAnonymous, _) => allow_access(context, original, None, dialect),
        (AccessDecision::Ambiguous(part), _) => refuse_ambiguous(context, request, part.into()),
        (verdict, Some(key)) => refuse_key(context, request, original, verdict, &key),
        (_, None) => {
            let detail = "The key is invalid, revoked or expired.";
            ProblemDetails::new(StatusCode::UNAUTHORIZED, detail).to_json()
        }
    })
}

/// Decides for the holder of a key or a guest link. A request that it does not cover is anonymous.
pub(super) fn decide(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
    key: Option<&ValidKey>,
) -> AccessDecision {
    let targets = || original.implied_targets.iter().chain([&original.target]);
    let key = key.filter(|key| targets().all(|target| key.covers(target)));
    if dialect == ProxyDialect::OAuth2
        && key.is_some_and(|key| !allowed_users::allows(&request.query, &key.maker))
    {
        return AccessDecision::Forbidden;
    }
    let subject = Subject {
        user: key.map(|key| &*key.maker),
        credential: key.map_or(Credential::None, |key| key.credential),
        authentication: None,
        address: request.address_for_rules(&context.settings.trusted_proxies),
        now: context.identity.now(),
    };
    let access = &context.identity.access;
    let verdicts = targets().map(|target| access.decide(&subject.opening(target)));
    verdicts.max().unwrap_or(AccessDecision::Forbidden)
}

fn refuse_key(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    verdict: AccessDecision,
    key: &ValidKey,
) -> HttpResponse {
    let event = Event::ForwardAuthDenied {
        user: Some(&key.maker.id),
        host: original.target.host(),
        verdict,
        address: request.client_address,
        token: Some(key.id()),
    };
    context.identity.security_log.report_limited(event, "proxy");
    let detail =
        "The key was made for another host, path or method, or the access rules refuse it.";
    ProblemDetails::new(StatusCode::FORBIDDEN, detail).to_json()
}

/// Adds what the proxy and the client need for keys to any response of forward auth.
pub(super) fn complete(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    response: &mut HttpResponse,
) {
    if response.status().is_success() {
        if request.query.split('&').any(|it| it == COPY_PARAMETER) {
            copy_authorization(request, response);
        }
    } else if response.status() == StatusCode::UNAUTHORIZED
        // a browser would show a password dialog, and then send the key with forms of other sites
        && !request.headers.contains_key(FETCH_SITE)
        && context.identity.access.accepts_keys(&original.target)
    {
        // Git and WebDAV clients send their password only after this
        let challenge = response.headers_mut().entry(header::WWW_AUTHENTICATE);
        challenge.or_insert(BASIC_CHALLENGE);
    }
}

/// Repeats the service's own `Authorization`. Without one, the header is empty and not absent,
/// because some proxies keep the client's header then.
fn copy_authorization(request: &Request, response: &mut HttpResponse) {
    let headers = response.headers_mut();
    for value in request.headers.get_all(header::AUTHORIZATION) {
        if find_any_secret(value).is_none() {
            headers.append(header::AUTHORIZATION, value.clone());
        }
    }
    for name in [header::AUTHORIZATION, KEY_HEADER] {
        headers.entry(name).or_insert(HeaderValue::from_static(""));
    }
}

/// A secret of ours in `Authorization` or `Sojourn-Token`. Under another scheme, such as `token`, it
/// opens nothing here, but is a secret all the same.
pub(super) fn find_any_secret(value: &HeaderValue) -> Option<String> {
    let mut words = value.as_bytes().split(|it| b" \t=\",".contains(it));
    read_authorization(value).or_else(|| words.find_map(read_secret))
}

/// All keys of a request.
fn list_secrets(request: &Request) -> impl Iterator<Item = String> {
    let own = request.headers.get_all(KEY_HEADER).iter();
    let standard = request.headers.get_all(header::AUTHORIZATION).iter();
    own.filter_map(|value| read_secret(value.as_bytes()))
        .chain(standard.filter_map(read_authorization))
}

fn read_authorization(value: &HeaderValue) -> Option<String> {
    let value = value.as_bytes();
    let (scheme, credentials) = value.split_at(value.iter().position(|byte| *byte == b' ')?);
    if scheme.eq_ignore_ascii_case(b"bearer") {
        return read_secret(credentials);
    }
    if !scheme.eq_ignore_ascii_case(b"basic") {
        return None;
    }
    let unpadded = credentials
        .trim_ascii()
        .split(|byte| *byte == b'=')
        .next()?;
    let decoded = STANDARD_NO_PAD.decode(unpadded).ok()?;
    // the name can have any encoding, and `https://KEY@host` sends the key as the name
    decoded.rsplit(|byte| *byte == b':').find_map(read_secret)
}

/// A guest link's secret and an agent's token are no keys, but they must not reach the service either.
fn read_secret(value: &[u8]) -> Option<String> {
    let value = value.trim_ascii();
    let prefixes = [TokenKind::Key, TokenKind::GuestLink].map(token_prefix_of);
    let is_ours = prefixes
        .iter()
        .chain(&[AGENT_TOKEN_PREFIX])
        .any(|it| value.starts_with(it.as_bytes()));
    is_ours.then(|| String::from_utf8_lossy(value).into_owned())
}
