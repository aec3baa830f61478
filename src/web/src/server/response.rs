//! Response: what handlers return, its cookies, and the security headers that the server adds.
//!
//! Session ids leave this process in `Set-Cookie` and nowhere else (ASVS 3.3.4).
//!
//! The values of the security headers are static, because they are added to every response.
//! `Cache-Control: no-store` is the default; a response that sets its own, such as the style sheet,
//! keeps it. Other origins may read only the responses of routes that ignore cookies.

use std::fmt::{self, Write as _};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::Bytes;
use futures_util::stream::BoxStream;
use futures_util::{Stream, StreamExt as _};
use hyper::StatusCode;
use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};
use parking_lot::Mutex;
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_identity::{DeviceCookie, SessionGrant};
use warp::Reply as _;

use crate::WebSettings;

/// A response with its complete body.
pub type HttpResponse = hyper::Response<Bytes>;

const JSON: HeaderValue = HeaderValue::from_static("application/json");
const HTML: HeaderValue = HeaderValue::from_static("text/html; charset=utf-8");
const TEXT: HeaderValue = HeaderValue::from_static("text/plain; charset=utf-8");
const PROBLEM: HeaderValue = HeaderValue::from_static("application/problem+json");

const OPENER_POLICY: HeaderName = HeaderName::from_static("cross-origin-opener-policy");
const RESOURCE_POLICY: HeaderName = HeaderName::from_static("cross-origin-resource-policy");
const NO_SNIFF: HeaderValue = HeaderValue::from_static("nosniff");
const NO_STORE: HeaderValue = HeaderValue::from_static("no-store");
const DENY: HeaderValue = HeaderValue::from_static("DENY");
const SAME_ORIGIN: HeaderValue = HeaderValue::from_static("same-origin");

/// Headers that let scripts of all origins send tokens and read the response, but never with
/// cookies.
const CORS_HEADERS: [(HeaderName, HeaderValue); 4] = [
    (
        header::ACCESS_CONTROL_ALLOW_ORIGIN,
        HeaderValue::from_static("*"),
    ),
    (
        header::ACCESS_CONTROL_ALLOW_HEADERS,
        HeaderValue::from_static("Authorization, Content-Type, MCP-Protocol-Version"),
    ),
    (
        header::ACCESS_CONTROL_EXPOSE_HEADERS,
        HeaderValue::from_static("WWW-Authenticate"),
    ),
    (
        header::ACCESS_CONTROL_MAX_AGE,
        HeaderValue::from_static("86400"),
    ),
];

/// Initial capacity of a response's header map.
const HEADERS_CAPACITY: usize = 12;

/// Most JSON bodies are shorter than this, bytes.
const JSON_CAPACITY: usize = 512;
/// Name and attributes of a cookie are shorter than this, bytes.
const COOKIE_CAPACITY: usize = 160;

/// An HTML page.
pub fn html(status: StatusCode, body: impl Into<Bytes>) -> HttpResponse {
    with_body(status, HTML, body.into())
}

/// Server-sent events, until `events` ends. The stream travels in the response's extensions until
/// [`into_warp_response`]: everything before works on complete bodies.
pub fn event_stream<S>(status: StatusCode, events: S) -> HttpResponse
where
    S: Stream<Item = warp::sse::Event> + Send + 'static,
{
    let mut response = empty(status);
    let events = StreamBody::Events(Box::pin(events));
    response
        .extensions_mut()
        .insert(StreamExtension(Arc::new(Mutex::new(Some(events)))));
    response
}

/// A file that the browser saves. It is sent while `chunks` produces it; after an error, the download
/// fails visibly.
pub fn download<S>(content_type: &'static str, disposition: &'static str, chunks: S) -> HttpResponse
where
    S: Stream<Item = Result<String>> + Send + 'static,
{
    let mut response = with_body(
        StatusCode::OK,
        HeaderValue::from_static(content_type),
        Bytes::new(),
    );
    let disposition = HeaderValue::from_static(disposition);
    response
        .headers_mut()
        .insert(header::CONTENT_DISPOSITION, disposition);
    let body = StreamBody::Download(Box::pin(chunks));
    response
        .extensions_mut()
        .insert(StreamExtension(Arc::new(Mutex::new(Some(body)))));
    response
}

enum StreamBody {
    Events(BoxStream<'static, warp::sse::Event>),
    Download(BoxStream<'static, Result<String>>),
}

/// A stream that travels in the extensions of its response.
#[derive(Clone)]
struct StreamExtension(Arc<Mutex<Option<StreamBody>>>);

/// warp requires a `Sync` stream, although no two threads share it. The mutex is never contended.
struct SyncStream<T>(Mutex<BoxStream<'static, T>>);

impl<T> Stream for SyncStream<T> {
    type Item = T;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.get_mut().0.get_mut().poll_next_unpin(cx)
    }
}

/// Converts a response for warp, with its stream if it has one.
pub(crate) fn into_warp_response(mut response: HttpResponse) -> warp::reply::Response {
    let stream_body = response.extensions_mut().remove::<StreamExtension>();
    let mut streamed = match stream_body.and_then(|stream_body| stream_body.0.lock().take()) {
        None => return response.into_response(),
        Some(StreamBody::Events(events)) => {
            let events = SyncStream(Mutex::new(events)).map(Ok::<_, !>);
            warp::sse::reply(events).into_response()
        }
        Some(StreamBody::Download(chunks)) => {
            warp::reply::stream(SyncStream(Mutex::new(chunks))).into_response()
        }
    };
    *streamed.status_mut() = response.status();
    streamed
        .headers_mut()
        .extend(std::mem::take(response.headers_mut()));
    streamed
}

/// A plain text response.
pub fn text(status: StatusCode, body: impl Into<Bytes>) -> HttpResponse {
    with_body(status, TEXT, body.into())
}

/// A JSON response.
///
/// # Errors
/// `Internal` if the value cannot be written as JSON, which does not happen with our types.
pub fn json(status: StatusCode, value: &impl Serialize) -> Result<HttpResponse> {
    Ok(with_body(status, JSON, encode_json(value)?))
}

/// A response with JSON that is already encoded.
pub fn encoded_json(status: StatusCode, body: Bytes) -> HttpResponse {
    with_body(status, JSON, body)
}

/// An `application/problem+json` response (RFC 9457).
pub(crate) fn problem_json(status: StatusCode, value: &impl Serialize) -> HttpResponse {
    with_body(status, PROBLEM, encode_json(value).unwrap_or_default())
}

/// 303: the client continues with `GET` at `location`, which is one of our paths or a validated
/// URL.
///
/// # Errors
/// `BadRequest` if `location` cannot be written in a header.
pub fn redirect(location: &str) -> Result<HttpResponse> {
    let location = HeaderValue::from_bytes(location.as_bytes())
        .map_err(|_| Error::BadRequest(text!("error-redirect")))?;
    let mut response = empty(StatusCode::SEE_OTHER);
    response.headers_mut().insert(header::LOCATION, location);
    Ok(response)
}

/// 204 without a body.
pub fn no_content() -> HttpResponse {
    empty(StatusCode::NO_CONTENT)
}

/// A static file, which browsers may cache for `max_age_secs`.
pub fn asset(content_type: &'static str, body: Bytes, max_age_secs: u32) -> HttpResponse {
    let mut response = with_body(StatusCode::OK, HeaderValue::from_static(content_type), body);
    if let Ok(value) = HeaderValue::from_bytes(format!("public, max-age={max_age_secs}").as_bytes())
    {
        response.headers_mut().insert(header::CACHE_CONTROL, value);
    }
    response
}

/// Adds the cookies of a session that the browser does not have yet.
///
/// The session becomes an extension of the response, for `secret_page`. The first one stays: a step-up
/// adds its older cookies after those of its form.
///
/// # Errors
/// `Internal` if a cookie cannot be written in a header.
pub fn set_session_cookies(
    mut response: HttpResponse,
    settings: &WebSettings,
    granted: &SessionGrant,
) -> Result<HttpResponse> {
    let extensions = response.extensions_mut();
    extensions.get_or_insert_with(|| granted.session.clone());
    if !granted.session_cookie.is_empty() {
        append_cookie(
            &mut response,
            session_cookie(settings, &granted.session_cookie, granted.max_age_secs),
        )?;
    }
    if !granted.account_cookie.is_empty() {
        append_cookie(
            &mut response,
            account_cookie(settings, &granted.account_cookie, granted.max_age_secs),
        )?;
    }
    set_device_cookie(response, settings, &granted.device_cookie)
}

/// Adds the cookie that identifies the browser at its next sign-in, if there is one to set.
fn set_device_cookie(
    mut response: HttpResponse,
    settings: &WebSettings,
    device: &DeviceCookie,
) -> Result<HttpResponse> {
    if !device.0.is_empty() {
        let lifetime = i64::try_from(limits::DEVICE_LIFETIME.as_secs()).unwrap_or(i64::MAX);
        let cookie = format_cookie(settings.device_cookie, &device.0, Some(lifetime));
        append_cookie(&mut response, add_cookie_attributes(settings, cookie))?;
    }
    Ok(response)
}

/// Removes the session cookie and the account cookie from the browser.
///
/// # Errors
/// `Internal` if a cookie cannot be written in a header.
pub fn clear_session_cookies(
    mut response: HttpResponse,
    settings: &WebSettings,
) -> Result<HttpResponse> {
    append_cookie(&mut response, session_cookie(settings, "", Some(0)))?;
    append_cookie(&mut response, account_cookie(settings, "", Some(0)))?;
    // the session cookie is missing on purpose now
    set_step_cookie(
        response,
        settings,
        settings.new_session_cookie,
        "",
        Duration::ZERO,
    )
}

/// Adds the cookie of a sign-in that waits for its second factor.
///
/// # Errors
/// `Internal` if the cookie cannot be written in a header.
pub fn set_pending_cookie(
    response: HttpResponse,
    settings: &WebSettings,
    token: &str,
) -> Result<HttpResponse> {
    set_step_cookie(
        response,
        settings,
        settings.pending_cookie,
        token,
        limits::PENDING_SIGN_IN_LIFETIME,
    )
}

/// Removes the cookie of a sign-in that waits for its second factor.
///
/// # Errors
/// `Internal` if the cookie cannot be written in a header.
pub fn clear_pending_cookie(
    response: HttpResponse,
    settings: &WebSettings,
) -> Result<HttpResponse> {
    set_step_cookie(
        response,
        settings,
        settings.pending_cookie,
        "",
        Duration::ZERO,
    )
}

/// Adds a cookie that a step of a sign-in leaves for the next one; a lifetime of zero removes it.
/// Host-only, because apps on the same domain must not finish a sign-in.
///
/// # Errors
/// `Internal` if the cookie cannot be written in a header.
pub(crate) fn set_step_cookie(
    mut response: HttpResponse,
    settings: &WebSettings,
    name: &str,
    value: &str,
    lifetime: Duration,
) -> Result<HttpResponse> {
    let cookie = format_cookie(
        name,
        value,
        Some(i64::try_from(lifetime.as_secs()).unwrap_or(i64::MAX)),
    );
    append_cookie(&mut response, add_cookie_attributes(settings, cookie))?;
    Ok(response)
}

/// Adds a cookie for the host at which a proxy shows this response. Without `max_age_secs`, it ends
/// with the browser.
///
/// # Errors
/// `Internal` if the cookie cannot be written in a header.
pub(crate) fn set_host_cookie(
    mut response: HttpResponse,
    settings: &WebSettings,
    name: &str,
    value: &str,
    max_age_secs: Option<i64>,
) -> Result<HttpResponse> {
    let cookie = format_cookie(name, value, max_age_secs);
    append_cookie(&mut response, add_cookie_attributes(settings, cookie))?;
    Ok(response)
}

/// Adds the cookie that marks a recent write, with the log index in its name. Zero seconds remove
/// it.
pub(crate) fn set_recent_write_cookie(
    response: &mut HttpResponse,
    settings: &WebSettings,
    index: Option<u64>,
    lifetime_secs: i64,
) {
    let name = settings.recent_write_cookie;
    let cookie = match index {
        Some(index) => format_cookie(format_args!("{name}-{index}"), "1", Some(lifetime_secs)),
        None => format_cookie(name, "1", Some(lifetime_secs)),
    };
    if let Err(e) = append_cookie(response, add_shared_cookie_attributes(settings, cookie)) {
        tracing::warn!(error = %e, "cannot set the recent-write cookie; the client may miss its own write");
    }
}

/// The session cookie.
fn session_cookie(settings: &WebSettings, value: &str, max_age_secs: Option<i64>) -> String {
    add_shared_cookie_attributes(
        settings,
        format_cookie(&settings.session_cookie, value, max_age_secs),
    )
}

/// Attributes of cookies that all hosts of the cookie domain receive.
fn add_shared_cookie_attributes(settings: &WebSettings, mut out: String) -> String {
    if let Some(domain) = &settings.cookie_domain {
        let _ = write!(out, "; Domain={domain}");
    }
    add_cookie_attributes(settings, out)
}

/// The account cookie. Host-only, because it protects the account pages.
fn account_cookie(settings: &WebSettings, value: &str, max_age_secs: Option<i64>) -> String {
    add_cookie_attributes(
        settings,
        format_cookie(settings.account_cookie, value, max_age_secs),
    )
}

/// Attributes of all our cookies: no script can read them, and no other site can send them with a
/// form. Browsers send them when people follow a link from another site, for example from an app to
/// `/oauth/authorize`.
fn add_cookie_attributes(settings: &WebSettings, mut out: String) -> String {
    let secure = if settings.is_https { "; Secure" } else { "" };
    let _ = write!(out, "; HttpOnly{secure}; SameSite=Lax");
    out
}

fn format_cookie(name: impl fmt::Display, value: &str, max_age_secs: Option<i64>) -> String {
    let mut out = String::with_capacity(value.len() + COOKIE_CAPACITY);
    let _ = write!(out, "{name}={value}; Path=/");
    if let Some(secs) = max_age_secs {
        let _ = write!(out, "; Max-Age={secs}");
    }
    out
}

fn append_cookie(response: &mut HttpResponse, cookie: String) -> Result<()> {
    let mut value = HeaderValue::try_from(cookie.into_bytes())
        .map_err(|_| Error::internal("cannot set a cookie", "it is no valid header value"))?;
    value.set_sensitive(true);
    response.headers_mut().append(header::SET_COOKIE, value);
    Ok(())
}

pub(crate) fn empty(status: StatusCode) -> HttpResponse {
    let mut response = HttpResponse::new(Bytes::new());
    *response.status_mut() = status;
    *response.headers_mut() = HeaderMap::with_capacity(HEADERS_CAPACITY);
    response
}

fn with_body(status: StatusCode, content_type: HeaderValue, body: Bytes) -> HttpResponse {
    let mut response = empty(status);
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, content_type);
    *response.body_mut() = body;
    response
}

/// Encodes a value as JSON.
///
/// # Errors
/// Those of [`json`].
pub(crate) fn encode_json(value: &impl Serialize) -> Result<Bytes> {
    let mut body = Vec::with_capacity(JSON_CAPACITY);
    serde_json::to_writer(&mut body, value)
        .map_err(|error| Error::internal("cannot encode a response as JSON", error))?;
    Ok(Bytes::from(body))
}

/// Scripts, styles and images from this server only, nothing inline, no frames (ASVS 3.4.3, 3.4.6).
/// Forms may go to this server and to the redirect domains, because browsers apply `form-action` to
/// redirects after a form too.
pub(crate) fn content_security_policy(scheme: &str, redirect_domains: &[String]) -> HeaderValue {
    let hosts: String = redirect_domains
        .iter()
        .map(|domain| {
            format!(
                " {scheme}://{}{domain}",
                if domain.starts_with('.') { "*" } else { "" }
            )
        })
        .collect();
    let text = format!(
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; \
         form-action 'self'{hosts}; frame-ancestors 'none'; base-uri 'none'"
    );
    HeaderValue::from_bytes(text.as_bytes()).expect("write the policy as a header value")
}

/// Requires https for a year (ASVS 3.4.1). Includes the hosts below ours, unless ours is the domain
/// of the operator's other hosts: browsers would refuse those that have only http.
///
/// Such a host still cannot read or replace our cookies, which are `Secure` and have a prefix.
pub(crate) fn strict_transport_security(
    public_url: &str,
    cookie_domain: Option<&str>,
) -> HeaderValue {
    let authority = public_url.rsplit('/').next().unwrap_or_default();
    let host = authority.split(':').next().unwrap_or_default();
    let is_bare_domain = match host.split('.').collect::<Vec<_>>()[..] {
        [] | [_] | [_, _] => true,
        // example.co.uk, example.com.au
        [_, second, country] => {
            country.len() == 2
                && matches!(second, "ac" | "co" | "com" | "edu" | "gov" | "net" | "org")
        }
        _ => false,
    };
    HeaderValue::from_static(if is_bare_domain || cookie_domain == Some(host) {
        "max-age=31536000"
    } else {
        "max-age=31536000; includeSubDomains"
    })
}

/// Lets scripts of all origins read the response.
pub(crate) fn add_cors_headers(headers: &mut HeaderMap) {
    headers.extend(CORS_HEADERS);
}

/// Lets pages of other origins show this public file.
pub(crate) fn allow_embedding(mut response: HttpResponse) -> HttpResponse {
    let policy = HeaderValue::from_static("cross-origin");
    response.headers_mut().insert(RESOURCE_POLICY, policy);
    response
}

/// Adds the security headers; HSTS only if the public address is https, since browsers otherwise
/// ignore it (RFC 6797).
pub fn add_security_headers(headers: &mut HeaderMap, settings: &WebSettings) {
    add_content_headers(headers, &settings.content_security_policy);
    if settings.is_https {
        headers.insert(
            header::STRICT_TRANSPORT_SECURITY,
            settings.strict_transport_security.clone(),
        );
    }
}

/// Adds the security headers that concern only this response, and not its host.
pub(crate) fn add_content_headers(headers: &mut HeaderMap, policy: &HeaderValue) {
    // only this function sets it, so the response has copied all of them from a template
    if headers.contains_key(header::X_FRAME_OPTIONS) {
        return;
    }
    headers
        .entry(header::CONTENT_SECURITY_POLICY)
        .or_insert_with(|| policy.clone());
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, NO_SNIFF);
    headers.insert(header::X_FRAME_OPTIONS, DENY);
    headers.insert(header::REFERRER_POLICY, SAME_ORIGIN);
    headers.insert(OPENER_POLICY, SAME_ORIGIN);
    headers.entry(RESOURCE_POLICY).or_insert(SAME_ORIGIN);
    headers.entry(header::CACHE_CONTROL).or_insert(NO_STORE);
}

/// Removes the opener policy from the pages of a sign-in. Apps may open them in a popup, which
/// could not report back otherwise.
pub(crate) fn allow_popup(headers: &mut HeaderMap, path: &str) {
    let mut segments = path.as_bytes().split(|byte| *byte == b'/').skip(1);
    let is_sign_in = match segments.next().unwrap_or_default() {
        b"enter" | b"consent" | b"login" | b"signup" | b"waiting" | b"auth" => true,
        b"oauth" => segments.next() == Some(b"authorize"),
        b"account" => segments.next() == Some(b"confirm"),
        _ => false,
    };
    if is_sign_in {
        headers.remove(OPENER_POLICY);
    }
}

/// Adds the header `Sojourn-Stale-Nodes`, unless there are no such nodes.
pub fn name_stale_nodes(response: &mut HttpResponse, nodes: &[String]) {
    let names = HeaderValue::from_bytes(nodes.join(", ").as_bytes());
    if let Some(names) = names.ok().filter(|names| !names.is_empty()) {
        response.headers_mut().insert("sojourn-stale-nodes", names);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cookies_have_only_the_needed_attributes() {
        let plain = WebSettings::with_public_url("http://localhost:3000");
        assert_eq!(
            session_cookie(&plain, "s%3Aa.b", None),
            "sojourn=s%3Aa.b; Path=/; HttpOnly; SameSite=Lax"
        );
        let tls = WebSettings::with_public_url("https://a.example");
        assert_eq!(
            account_cookie(&tls, "x", Some(60)),
            "__Host-sojourn-own=x; Path=/; Max-Age=60; HttpOnly; Secure; SameSite=Lax"
        );
        let tls = tls.with_domain("example");
        assert_eq!(
            session_cookie(&tls, "x", None),
            "__Secure-sojourn=x; Path=/; Domain=example; HttpOnly; Secure; SameSite=Lax"
        );
        // other hosts of the domain receive only the session cookie
        assert_eq!(
            account_cookie(&tls, "x", None),
            "__Host-sojourn-own=x; Path=/; HttpOnly; Secure; SameSite=Lax"
        );
        let plain = plain.with_domain("example");
        assert_eq!(
            account_cookie(&plain, "x", None),
            "sojourn-own=x; Path=/; HttpOnly; SameSite=Lax"
        );
    }

    #[test]
    fn clearing_session_removes_all_its_cookies() {
        let settings = WebSettings::with_public_url("http://localhost:3000");
        let response = clear_session_cookies(no_content(), &settings).unwrap();
        let cookies: Vec<_> = response
            .headers()
            .get_all(header::SET_COOKIE)
            .iter()
            .collect();
        assert_eq!(cookies.len(), 3);
        assert!(
            cookies
                .iter()
                .all(|c| c.to_str().unwrap().contains("=; Path=/; Max-Age=0; "))
        );
    }

    #[test]
    fn redirect_rejects_header_injection() {
        assert!(redirect("/home\r\nset-cookie: a=b").is_err());
        assert_eq!(
            redirect("/home").unwrap().headers()[header::LOCATION],
            "/home"
        );
    }

    #[test]
    fn responses_are_not_cached_by_default() {
        let mut plain = HeaderMap::new();
        add_security_headers(
            &mut plain,
            &WebSettings::with_public_url("http://localhost"),
        );
        assert_eq!(plain[header::CACHE_CONTROL], "no-store");
        assert!(!plain.contains_key(header::STRICT_TRANSPORT_SECURITY));

        let mut style = HeaderMap::new();
        style.insert(
            header::CACHE_CONTROL,
            HeaderValue::from_static("public, max-age=3600"),
        );
        add_security_headers(
            &mut style,
            &WebSettings::with_public_url("https://a.example"),
        );
        assert_eq!(style[header::CACHE_CONTROL], "public, max-age=3600");
        assert!(style.contains_key(header::STRICT_TRANSPORT_SECURITY));
    }

    #[test]
    fn https_is_not_required_below_a_bare_domain() {
        for (url, cookie_domain, includes_subdomains) in [
            ("https://id.example.com", Some("example.com"), true),
            ("https://id.example.de", None, true),
            ("https://example.com:8443", None, false),
            ("https://example.co.uk", None, false),
            ("https://home.example.com", Some("home.example.com"), false),
        ] {
            let value = strict_transport_security(url, cookie_domain);
            assert_eq!(value != "max-age=31536000", includes_subdomains, "{url}");
        }
    }

    #[test]
    fn policy_forbids_inline_code_and_frames() {
        let mut headers = HeaderMap::new();
        add_security_headers(
            &mut headers,
            &WebSettings::with_public_url("http://localhost"),
        );
        let policy = headers[header::CONTENT_SECURITY_POLICY].to_str().unwrap();
        assert!(
            policy.contains("script-src 'self';") && policy.contains("frame-ancestors 'none'"),
            "{policy}"
        );
        assert!(
            !policy.contains("unsafe") && !policy.contains("data:"),
            "{policy}"
        );
        assert!(
            headers
                .keys()
                .all(|name| !name.as_str().starts_with("access-control"))
        );
        assert!(headers.len() < HEADERS_CAPACITY);
    }
}
