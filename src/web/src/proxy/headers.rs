//! Headers: which of them pass the built-in proxy, and which it adds. No I/O.
//!
//! CGI, and therefore PHP and WSGI, reads `Remote_User` and `Remote.User` as `Remote-User`. So names are
//! compared in every such spelling.

use bytes::Bytes;
use hyper::header::{self, HeaderMap, HeaderName, HeaderValue};

use crate::authz::built_in::is_own_cookie;
use crate::authz::client_headers::is_spelling_of;
use crate::authz::original_request::FORWARDED_HOST;
use crate::authz::secrets::has_own_token;
use crate::server::request::{FORWARDED_FOR, FORWARDED_PROTO};
use crate::{Request, WebSettings};

/// These concern only one connection (RFC 9110, section 7.6.1). Trailers are dropped.
const HOP_BY_HOP: [&str; 9] = [
    "connection",
    "keep-alive",
    "proxy-authenticate",
    "proxy-authorization",
    "proxy-connection",
    "te",
    "trailer",
    "transfer-encoding",
    "upgrade",
];

/// Further headers of a client that no upstream receives. hyper answers `Expect`, and CGI turns `Proxy`
/// into the variable `HTTP_PROXY`. gunicorn and WSGI middleware cut a script name from the checked path.
const WITHHELD: [&str; 8] = [
    "expect",
    "forwarded",
    "http2-settings",
    "proxy",
    "script-name",
    "sojourn-token",
    "x-real-ip",
    "x-script-name",
];

/// Services believe these about the user or the original request. Those of attributes begin with `remote-`.
const WITHHELD_PREFIXES: [&str; 5] = [
    "remote-",
    "x-auth-request-",
    "x-forwarded-",
    "x-original-",
    "x-rewrite-",
];

/// The headers for the upstream: `identity`, what is left of the client's, and where the request came from.
pub(super) fn for_upstream(
    request: &Request,
    identity: HeaderMap,
    forwarded_for: HeaderValue,
    settings: &WebSettings,
) -> HeaderMap {
    let sent = &request.headers;
    let mut headers = identity;
    headers.reserve(sent.len() + 3);
    if let Some(host) = sent.get(header::HOST) {
        headers.insert(header::HOST, host.clone());
        headers.insert(FORWARDED_HOST, host.clone());
    }
    let options = list_connection_options(sent);
    for (name, value) in sent {
        if may_pass(name, value, settings) && !options.contains(name) {
            headers.append(name, value.clone());
        }
    }
    if !options.contains(&header::COOKIE)
        && let Some(cookies) = join_cookies(request, settings)
    {
        headers.insert(header::COOKIE, cookies);
    }
    headers.insert(FORWARDED_FOR, forwarded_for);
    let scheme = if request.is_https { "https" } else { "http" };
    headers.insert(FORWARDED_PROTO, HeaderValue::from_static(scheme));
    headers
}

/// Whether a client's header is copied as it is.
fn may_pass(name: &HeaderName, value: &HeaderValue, settings: &WebSettings) -> bool {
    if name == header::HOST || name == header::COOKIE {
        return false;
    }
    if name == header::AUTHORIZATION {
        return !has_own_token(value, settings);
    }
    if name == header::CONTENT_LENGTH {
        return true;
    }
    let name = name.as_str().as_bytes();
    let mut names = HOP_BY_HOP
        .iter()
        .chain(&WITHHELD)
        .chain(&["content-length"]);
    let begins_with = |prefix: &&str| {
        let start = name.get(..prefix.len());
        start.is_some_and(|start| is_spelling_of(start, prefix))
    };
    !names.any(|known| is_spelling_of(name, known)) && !WITHHELD_PREFIXES.iter().any(begins_with)
}

/// The further hop-by-hop headers that `Connection` names.
fn list_connection_options(headers: &HeaderMap) -> Vec<HeaderName> {
    let lines = headers.get_all(header::CONNECTION).iter();
    let options = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b','));
    options
        .map(<[u8]>::trim_ascii)
        // nearly every message has this one, and it need not be allocated
        .filter(|option| !option.eq_ignore_ascii_case(b"keep-alive"))
        .filter_map(|option| HeaderName::from_bytes(option).ok())
        .collect()
}

/// The service's cookies in one header; HTTP/2 may send several (RFC 9113, section 8.2.3).
fn join_cookies(request: &Request, settings: &WebSettings) -> Option<HeaderValue> {
    let lines = request.headers.get_all(header::COOKIE).iter();
    let capacity: usize = lines.map(HeaderValue::len).sum();
    let mut joined = Vec::new();
    for pair in request.cookie_pairs() {
        if pair.is_empty() || is_own_cookie(cookie_name(pair), settings) {
            continue;
        }
        if joined.is_empty() {
            joined.reserve(capacity);
        } else {
            joined.extend_from_slice(b"; ");
        }
        joined.extend_from_slice(pair);
    }
    let value = HeaderValue::from_maybe_shared(Bytes::from(joined)).ok();
    value.filter(|value| !value.is_empty())
}

/// The name in `name=value`. A browser returns the nameless cookie `=name=value` as `name=value`.
fn cookie_name(pair: &[u8]) -> &[u8] {
    let mut parts = pair.split(|byte| *byte == b'=').map(<[u8]>::trim_ascii);
    parts.find(|part| !part.is_empty()).unwrap_or_default()
}

/// Removes the hop-by-hop headers of an upstream's response, and its attempts to set our cookies.
pub(super) fn clean_response(headers: &mut HeaderMap, settings: &WebSettings) {
    for name in list_connection_options(headers) {
        headers.remove(name);
    }
    while let Some(name) = find_hop_by_hop(headers) {
        headers.remove(name);
    }
    let is_own = |line: &HeaderValue| is_own_cookie(cookie_name(line.as_bytes()), settings);
    let cookies = headers.get_all(header::SET_COOKIE);
    if cookies.iter().any(is_own) {
        let kept: Vec<_> = cookies.iter().filter(|it| !is_own(it)).cloned().collect();
        headers.remove(header::SET_COOKIE);
        for line in kept {
            headers.append(header::SET_COOKIE, line);
        }
    }
}

fn find_hop_by_hop(headers: &HeaderMap) -> Option<HeaderName> {
    let mut names = headers.keys();
    names
        .find(|name| HOP_BY_HOP.contains(&name.as_str()))
        .cloned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_browser::plain;

    fn parse(lines: &[&str]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for line in lines {
            let (name, value) = line.split_once(": ").unwrap();
            headers.append(name.parse::<HeaderName>().unwrap(), value.parse().unwrap());
        }
        headers
    }

    fn settings() -> WebSettings {
        WebSettings::with_public_url("https://id.example.com")
    }

    /// What the upstream receives besides the headers that every request has.
    fn passed(lines: &[&str]) -> HeaderMap {
        let request = Request {
            headers: parse(&[&["Host: wiki.example.com:8443"], lines].concat()),
            is_https: true,
            ..plain()
        };
        let client = HeaderValue::from_static("192.0.2.7");
        let mut headers = for_upstream(&request, parse(&["Remote-User: ada"]), client, &settings());
        for (name, value) in [
            ("remote-user", "ada"),
            ("host", "wiki.example.com:8443"),
            ("x-forwarded-host", "wiki.example.com:8443"),
            ("x-forwarded-for", "192.0.2.7"),
            ("x-forwarded-proto", "https"),
        ] {
            assert_eq!(Vec::from_iter(headers.get_all(name)), [value], "{lines:?}");
            headers.remove(name);
        }
        headers
    }

    #[test]
    fn claims_of_the_client_are_removed_in_every_spelling() {
        let names = "Remote-User Remote-Department X-Auth-Request-Email Forwarded X-Forwarded-For \
            X-Forwarded-Host X-Forwarded-Proto X-Forwarded-User X-Real-IP X-Original-URL X-Rewrite-URL \
            Proxy Sojourn-Token Keep-Alive TE Trailer Transfer-Encoding Upgrade HTTP2-Settings \
            Proxy-Authorization Expect Content_Length";
        for name in names.split(' ') {
            for separator in ["-", "_", ".", "~"] {
                let line = format!("{}: forged", name.replace('-', separator));
                assert_eq!(passed(&[&line, &line]), HeaderMap::new(), "{line}");
            }
        }
        let others = [
            "Remoteness: 1",
            "X-Request-Id: 1",
            "X-Request-Id: 2",
            "My_Own: 1",
        ];
        assert_eq!(passed(&others), parse(&others));
    }

    #[test]
    fn connection_removes_only_headers_of_the_client() {
        let lines = [
            "Connection: Remote-User, host ,X-Forwarded-For",
            "Connection: x-private,cookie",
            "X-Private: 1",
            "Cookie: a=b",
            "Accept: */*",
        ];
        assert_eq!(passed(&lines), parse(&["Accept: */*"]));
    }

    #[test]
    fn only_credentials_of_the_service_pass() {
        // the fifth is `ada:sjk_1`, and the sixth `ada:sjt_1`
        for own in [
            "Bearer sjt_1",
            "bearer sjk_1",
            "Bearer sjg_1",
            "Bearer sjd_1",
            "token sjp_1",
            "Basic YWRhOnNqa18x",
            "Basic YWRhOnNqdF8x",
        ] {
            let line = format!("Authorization: {own}");
            assert_eq!(passed(&[&line]), HeaderMap::new(), "{own}");
        }
        // an OIDC client sends its access token to its own API
        for other in ["Bearer abc", "Basic YWRhOnB3", "Bearer sja_1"] {
            let line = format!("Authorization: {other}");
            assert_eq!(passed(&[&line]), parse(&[&line]));
        }
    }

    #[test]
    fn cookies_are_joined_without_ours() {
        let lines = [
            "Cookie: a=1;__Host-sojourn-host =x",
            "Cookie: __Host-sojourn-bind=y; __Host-sojourn-pass-7=z",
            "Cookie: __Secure-sojourn=s; b=\"2=3\"",
        ];
        let expected = ["Cookie: a=1; __Secure-sojourn=s; b=\"2=3\""];
        assert_eq!(passed(&lines), parse(&expected));
        assert_eq!(passed(&lines[1..2]), HeaderMap::new());
    }

    #[test]
    fn response_loses_hop_by_hop_headers_and_our_cookies() {
        let kept = [
            "Set-Cookie: a=1; Path=/",
            "Set-Cookie: b=__Host-sojourn-host",
            "Content-Length: 3",
        ];
        let removed = [
            "Connection: close, X-Private",
            "X-Private: 1",
            "Keep-Alive: timeout=5",
            "Upgrade: h2c",
            "Set-Cookie: __Host-sojourn-host=x; Secure",
            "Set-Cookie: =__Host-sojourn-bind=x",
            "Set-Cookie: __Host-sojourn-pass-7 =x",
        ];
        let mut headers = parse(&[&removed[..], &kept].concat());
        clean_response(&mut headers, &settings());
        assert_eq!(headers, parse(&kept));
    }
}
