//! Prefix: removes the app's path from a request that was allowed, for an app with `strip_path`. No I/O.
//!
//! Routing has refused paths with encoded or empty segments. So the prefix has the same number of segments in
//! every spelling, and the rest passes byte for byte.

use hyper::header::{self, HeaderName, HeaderValue};
use hyper::{Method, StatusCode, Uri};
use sojourn_base::config::ProxyRoute;
use sojourn_http::upstream::Outgoing;

use crate::HttpResponse;
use crate::authz::built_in::ProxiedRequest;
use crate::server::response;

const FORWARDED_PREFIX: HeaderName = HeaderName::from_static("x-forwarded-prefix");
const DESTINATION: HeaderName = HeaderName::from_static("destination");

/// Redirects `/users` to `/users/`, so that the page's relative links stay within the app. WebSockets and
/// writes pass instead, because many of their clients follow no redirect.
pub(super) fn redirect_to_slash(
    request: &ProxiedRequest,
    route: &ProxyRoute,
) -> Option<HttpResponse> {
    if !route.strips_path || find_rest(request.target.path(), route).is_some() {
        return None;
    }
    if request.is_websocket || !matches!(request.head.method, Method::GET | Method::HEAD) {
        return None;
    }
    let location = route.forwarded_prefix()? + &strip(request.target.as_str(), route);
    let mut redirect = response::redirect(&location).ok()?;
    *redirect.status_mut() = StatusCode::PERMANENT_REDIRECT;
    // the app's next version may redirect the other way
    redirect
        .headers_mut()
        .insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Some(redirect)
}

/// Sets the target, `Destination` and `X-Forwarded-Prefix` for a route. It starts from what the client has
/// sent, so a request that waits through a deploy can be prepared again.
pub(super) fn set_path(outgoing: &mut Outgoing, request: &ProxiedRequest, route: &ProxyRoute) {
    // the end of a valid target is valid
    let target = Uri::try_from(strip(request.target.as_str(), route));
    outgoing.set_target(target.unwrap_or_default());
    let headers = outgoing.headers_mut();
    headers.remove(FORWARDED_PREFIX);
    if let Some(prefix) = route.forwarded_prefix()
        && let Ok(prefix) = HeaderValue::from_bytes(prefix.as_bytes())
    {
        headers.insert(FORWARDED_PREFIX, prefix);
    }
    if headers.remove(DESTINATION).is_some()
        && let Some(sent) = request.head.header(DESTINATION)
        && let Ok(stripped) = HeaderValue::from_bytes(strip_destination(sent, route).as_bytes())
    {
        headers.insert(DESTINATION, stripped);
    }
}

/// WebDAV names the target of a copy or a move by a path, or by a URL on the same host.
fn strip_destination(destination: &str, route: &ProxyRoute) -> String {
    if destination.starts_with('/') {
        return strip(destination, route);
    }
    let Some((path_start, _)) = destination.match_indices('/').nth(2) else {
        return destination.to_owned();
    };
    let (origin, path) = destination.split_at(path_start);
    format!("{origin}{}", strip(path, route))
}

/// A path and query as the route's upstreams receive them.
fn strip(target: &str, route: &ProxyRoute) -> String {
    let (path, query) = target.split_at(target.find('?').unwrap_or(target.len()));
    [find_rest(path, route).unwrap_or("/"), query].concat()
}

/// What follows the segments of the prefix, from its slash on.
fn find_rest<'p>(path: &'p str, route: &ProxyRoute) -> Option<&'p str> {
    let segments = route.stripped_path().matches('/').count();
    let (start, _) = path.match_indices('/').nth(segments)?;
    path.get(start..)
}
