//! Envoy: forward auth for its HTTP filter `ext_authz`, which Kubernetes' Gateway API also uses.
//!
//! Envoy describes no request in headers. It repeats the request itself, with our path as a prefix.
//! This file restates it in the headers of other proxies, so the same code checks it. Any such header
//! that is already there comes from the client or an earlier proxy, and must agree.

use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};
use sojourn_access::is_same_host;
use sojourn_base::error::Result;

use super::client_headers::KEY_HEADER;
use super::original_request::{FORWARDED_HOST, FORWARDED_URI, ORIGINAL_METHOD};
use super::{ProxyDialect, check_access};
use crate::{HttpResponse, Request, WebContext};

const PATH_PREFIX: &str = "/api/authz/ext-authz";

/// Envoy removes the headers that this one names from a request that passes.
const HEADERS_TO_REMOVE: HeaderName = HeaderName::from_static("x-envoy-auth-headers-to-remove");

/// Checks access for Envoy (`ext_authz`), with any method.
#[utoipa::path(get, path = "/api/authz/ext-authz/{path}", tag = "proxies", operation_id = "extAuthz", params(
    ("path" = String, Path, description = "the request's path; its query, method and Host are those of this request"),
), responses(
    (status = 200, description = "access is allowed; the response has Remote-User, Remote-Email, Remote-Name, Remote-Groups"),
    (status = 302, description = "not signed in, and the client is a browser: redirects to the sign-in page"),
    (status = 401, description = "not signed in; a browser that sent a form gets a page that leads to the sign-in page"),
    (status = 403, description = "access is denied, the account waits for approval, or the request is ambiguous"),
    (status = 503, description = "this node cannot decide at the moment"),
))]
pub async fn ext_authz(context: &WebContext, request: &Request) -> Result<HttpResponse> {
    let restated = restate(request);
    let mut response = check_access(context, &restated, ProxyDialect::ForwardAuth).await?;
    if response.status().is_success() {
        remove_keys(response.headers_mut());
    }
    Ok(response)
}

/// The request that Caddy would have sent.
fn restate(request: &Request) -> Request {
    let path_and_query = request.path_and_query();
    let uri = path_and_query.strip_prefix(PATH_PREFIX).unwrap_or_default();
    let host = request.header(header::HOST).unwrap_or_default();
    let mut restated = Request {
        // the query is the client's, and must not choose options of the check
        query: "authorization=copy".to_owned(),
        ..request.clone()
    };
    let headers = &mut restated.headers;
    state_fact(headers, FORWARDED_HOST, host, is_same_host);
    state_fact(headers, FORWARDED_URI, uri, str::eq);
    state_fact(headers, ORIGINAL_METHOD, request.method.as_str(), str::eq);
    restated
}

/// Sets a header. Values that disagree with it stay, so that the request is refused as ambiguous.
fn state_fact(
    headers: &mut HeaderMap,
    name: HeaderName,
    fact: &str,
    is_same: fn(&str, &str) -> bool,
) {
    let agrees = |sent: &HeaderValue| sent.to_str().is_ok_and(|sent| is_same(sent, fact));
    if headers.get_all(&name).iter().all(agrees) {
        headers.remove(&name);
    }
    // an empty host, path or method is refused
    let value = HeaderValue::from_bytes(fact.as_bytes()).unwrap_or(HeaderValue::from_static(""));
    headers.append(name, value);
}

/// Turns the copy of `Authorization`, which is empty if it was a key, into an instruction for Envoy.
fn remove_keys(headers: &mut HeaderMap) {
    headers.remove(KEY_HEADER);
    let copy = headers.remove(header::AUTHORIZATION);
    let names = if copy.is_some_and(|copy| copy.is_empty()) {
        "sojourn-token, authorization"
    } else {
        "sojourn-token"
    };
    headers.insert(HEADERS_TO_REMOVE, HeaderValue::from_static(names));
}
