//! Client headers: what forward auth reads from the headers that a proxy passes on from its client.
//!
//! They say what else a request does, and which kind of program sends it.

use hyper::header::{self, HeaderMap, HeaderName};
use sojourn_identity::access::{ClientHeaders, is_same_host};

use super::proxy_headers::{AmbiguousRequest, read_single_header, split_url};
use crate::Request;

pub(super) const KEY_HEADER: HeaderName = HeaderName::from_static("sojourn-token");
const DESTINATION: HeaderName = HeaderName::from_static("destination");
const FETCH_DEST: HeaderName = HeaderName::from_static("sec-fetch-dest");
const FETCH_MODE: HeaderName = HeaderName::from_static("sec-fetch-mode");
const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");
const REQUESTED_WITH: HeaderName = HeaderName::from_static("x-requested-with");
const METHOD_OVERRIDE_HEADERS: [&str; 3] = [
    "x-http-method-override",
    "x-http-method",
    "x-method-override",
];

/// All headers of the client that forward auth reads. A proxy that passes on only some must list these.
pub const HEADERS_READ: &[&str] = &[
    "accept",
    "accept-language",
    "authorization",
    "cookie",
    "destination",
    "referer",
    "sec-fetch-dest",
    "sec-fetch-mode",
    "sec-fetch-site",
    "sec-websocket-key",
    "sec-websocket-version",
    "sojourn-token",
    "user-agent",
    "x-http-method",
    "x-http-method-override",
    "x-method-override",
    "x-requested-with",
];

/// The headers that add to the meaning of a request to `host`, which is as sent.
///
/// # Errors
/// Which value cannot be parsed.
pub(super) fn read<'r>(
    headers: &'r HeaderMap,
    host: &str,
) -> Result<ClientHeaders<'r>, AmbiguousRequest> {
    let overrides = headers.iter().filter(|(name, _)| {
        METHOD_OVERRIDE_HEADERS
            .iter()
            .any(|known| is_spelling_of(name.as_str().as_bytes(), known))
    });
    Ok(ClientHeaders {
        method_overrides: overrides.map(|(_, value)| value.as_bytes()).collect(),
        destination: read_destination_path(headers, host)?,
        // proxies remove `Upgrade` from their checks
        opens_websocket: headers.contains_key(header::SEC_WEBSOCKET_KEY)
            || headers.contains_key(header::SEC_WEBSOCKET_VERSION),
    })
}

/// Whether a service may take the header `name` for `known`. CGI, and therefore PHP and WSGI, does
/// not distinguish hyphens from other special characters.
pub(crate) fn is_spelling_of(name: &[u8], known: &str) -> bool {
    let known = known.as_bytes();
    let is_same = |(a, b): (&u8, &u8)| a == b || (*b == b'-' && !a.is_ascii_alphanumeric());
    name.len() == known.len() && name.iter().zip(known).all(is_same)
}

/// The path to which WebDAV writes. Some services ignore its host, so that must be the request's
/// own.
fn read_destination_path<'r>(
    headers: &'r HeaderMap,
    host: &str,
) -> Result<Option<&'r str>, AmbiguousRequest> {
    let Some(destination) = read_single_header(headers, &DESTINATION)? else {
        return Ok(None);
    };
    // two slashes begin a host
    if destination.starts_with('/') && !destination.starts_with("//") {
        return Ok(Some(destination));
    }
    let url = split_url(destination).filter(|url| is_same_host(url.host, host));
    url.map(|url| Some(url.uri)).ok_or_else(|| {
        AmbiguousRequest::new("Destination must be a path or a URL on the same host.")
    })
}

/// Whether a person will see the response. Apps for Android send their name in `X-Requested-With`
/// with every page that they show, so only the value of script libraries matters.
pub(super) fn is_browser(request: &Request) -> bool {
    let mut senders = request.headers.get_all(REQUESTED_WITH).iter();
    let is_script = senders.any(|name| name.as_bytes().eq_ignore_ascii_case(b"XMLHttpRequest"));
    request.wants_html() && !is_script
}

/// Whether a program sends the request, and no browser. `method` is that of the original request.
///
/// Browsers send `Sec-Fetch-Site`, but so do mail programs that are built on a browser's engine.
/// Over plain HTTP, neither sends it.
pub(super) fn is_program(request: &Request, method: Option<&str>) -> bool {
    let agent = request.header(header::USER_AGENT).unwrap_or_default();
    // it fetches feeds and published calendars by `GET`
    let is_thunderbird = agent.contains(" Thunderbird/");
    if !request.headers.contains_key(FETCH_SITE) {
        // many programs call themselves Mozilla, but few name both an engine and a language
        let has_engine = agent.contains(" AppleWebKit/") || agent.contains(" Gecko/");
        let has_language = request.headers.contains_key(header::ACCEPT_LANGUAGE);
        return is_thunderbird || !has_engine || !has_language;
    }
    // the Fetch standard allows a page only these methods in that mode
    let is_beyond_pages = request.header(FETCH_MODE) == Some("no-cors")
        && !matches!(method, None | Some("GET" | "HEAD" | "POST"));
    request.header(FETCH_DEST) == Some("empty") && (is_beyond_pages || is_thunderbird)
}
