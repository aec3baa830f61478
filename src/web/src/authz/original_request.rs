//! Original request: the request that a proxy asks about, from its headers.
//!
//! Proxies use different headers for this, and also pass on headers that the client sent. Therefore
//! each of these headers may occur only once, and all that describe the same thing must agree,
//! whichever of them the proxy sets. A forged header can then only cause its own client to be
//! refused. Nothing is guessed: without a host or a path the request is refused. Only the schemes
//! may differ, because TLS may end in front of the proxy.

use hyper::header::{self, HeaderMap, HeaderName};
use sojourn_access::{AccessTarget, Ambiguity, ServiceRequest, is_same_host};

use super::dialect::ProxyDialect;
use super::doctor_log::MARK;
use super::proxy_headers::{AmbiguousRequest, normalize_scheme, split_url};
use super::sent_headers::SentHeaders;
use crate::app_try::TRY_MARK;
use crate::server::request::FORWARDED_PROTO;
use crate::{Request, WebSettings};

pub(super) const ORIGINAL_URL: HeaderName = HeaderName::from_static("x-original-url");
pub(super) const ORIGINAL_URI: HeaderName = HeaderName::from_static("x-original-uri");
pub(super) const ORIGINAL_METHOD: HeaderName = HeaderName::from_static("x-original-method");
pub(super) const FORWARDED_URI: HeaderName = HeaderName::from_static("x-forwarded-uri");
pub(crate) const FORWARDED_HOST: HeaderName = HeaderName::from_static("x-forwarded-host");

/// The original request.
#[derive(Debug)]
pub struct OriginalRequest<'r> {
    /// What the access decision reads.
    pub asked: ServiceRequest<'r>,
    pub method: Option<&'r str>,
    /// Whether any header says so.
    is_https: bool,
    /// With the port, if it has one.
    host: &'r str,
    /// Path and query.
    uri: &'r str,
}

const MISSING_REQUEST_HEADERS: &str = "The proxy does not say which request this is about. It must send \
    X-Original-URL (nginx), or X-Forwarded-Method, -Proto, -Host and -Uri (Caddy, Traefik).";

impl<'r> OriginalRequest<'r> {
    /// Reads the request from the headers. `own_host` is the host of this server.
    ///
    /// # Errors
    /// What is ambiguous, as a sentence for the operator of the proxy.
    pub fn from_headers(
        headers: &'r HeaderMap,
        dialect: ProxyDialect,
        own_host: &str,
    ) -> Result<Self, AmbiguousRequest> {
        let sent = SentHeaders::collect(headers);
        let url = sent.original_url.read()?.map(|url| {
            split_url(url).ok_or_else(|| AmbiguousRequest::unreadable_header(&ORIGINAL_URL))
        });
        let url = url.transpose()?;
        let original_uri = sent.original_uri.read()?;
        let paths = [
            url.map(|url| url.uri),
            original_uri,
            sent.forwarded_uri.read()?,
        ];
        let uri = require_agreement("the path", paths, |a, b| a == b)?;
        let forwarded_host = sent.forwarded_host.read_one_value()?;
        let has_nginx_headers = url.is_some() || original_uri.is_some();
        // with oauth2-proxy's settings, nginx passes on the original host; Traefik sends the name
        // of this server
        let is_own_address = |host: &&str| {
            !has_nginx_headers && forwarded_host.is_some() && is_same_host(host, own_host)
        };
        let passed_host = match dialect {
            ProxyDialect::OAuth2 => sent.host.read()?.filter(|host| !is_own_address(host)),
            _ => None,
        };
        let host = require_agreement(
            "the host",
            [url.map(|url| url.host), forwarded_host, passed_host],
            is_same_host,
        )?;
        let original_method = sent.original_method.read_one_value()?;
        let methods = [
            original_method,
            sent.forwarded_method.read_one_value()?,
            None,
        ];
        // nginx does not set X-Forwarded-Method: beside nginx's headers, it comes from the client
        let is_from_proxy =
            |_: &&str| original_method.is_some() || !(has_nginx_headers || passed_host.is_some());
        let method = require_agreement("the method", methods, |a, b| a == b)?.filter(is_from_proxy);
        let is_https =
            is_forwarded_as_https(headers)? || url.is_some_and(|url| url.scheme == "https");
        let (Some(uri), Some(host)) = (uri, host) else {
            return Err(AmbiguousRequest::new(MISSING_REQUEST_HEADERS));
        };
        let asked = ServiceRequest::parse(host, uri, method, &sent.into_client_headers(host)?)?;
        Ok(Self {
            asked,
            method,
            is_https,
            host,
            uri,
        })
    }

    /// Reads a request that came to the built-in proxy. No header can describe another one.
    ///
    /// # Errors
    /// What is ambiguous.
    pub(super) fn from_request(
        request: &'r Request,
        uri: &'r str,
        is_websocket: bool,
    ) -> Result<Self, AmbiguousRequest> {
        let host = request.header(header::HOST).ok_or(Ambiguity::Host)?;
        let method = Some(request.method.as_str());
        let mut headers = SentHeaders::collect(&request.headers).into_client_headers(host)?;
        headers.opens_websocket |= is_websocket;
        Ok(Self {
            asked: ServiceRequest::parse(host, uri, method, &headers)?,
            method,
            is_https: request.is_https,
            host,
            uri,
        })
    }

    pub fn target(&self) -> &AccessTarget<'r> {
        &self.asked.target
    }

    /// The original URL.
    pub fn url(&self, settings: &WebSettings) -> String {
        self.url_of(self.uri, settings)
    }

    /// The query, without the question mark.
    pub fn query(&self) -> &'r str {
        self.uri.split_once('?').map_or("", |(_, query)| query)
    }

    /// Whether a browser can repeat the request by following a link.
    pub fn is_link(&self) -> bool {
        matches!(self.method, None | Some("GET" | "HEAD"))
    }

    /// The page to return to after a sign-in. The target of a form is none, so this is then the page
    /// that has the form, or else the start page of the service.
    pub fn return_url(&self, referer: Option<&str>, settings: &WebSettings) -> String {
        if self.is_link() {
            return self.url(settings);
        }
        let form_page = referer
            .and_then(split_url)
            .filter(|page| is_same_host(page.host, self.host));
        self.url_of(form_page.map_or("/", |page| page.uri), settings)
    }

    /// The URL of a path and query on this host.
    ///
    /// If `public_url` is https, browsers send the session cookie only by https, whatever the proxy
    /// sees. The scheme opens nothing: no rule depends on it, it is never lowered to http, and the
    /// host must still be in `web.redirect_domains`.
    pub fn url_of(&self, uri: &str, settings: &WebSettings) -> String {
        if settings.is_https || self.is_https {
            let host = self.host.trim_suffix(":80");
            format!("https://{host}{uri}")
        } else {
            format!("http://{}{uri}", self.host)
        }
    }

    /// Whether `sojourn doctor` sent the request.
    pub fn is_doctor_probe(&self) -> bool {
        self.uri.len() > MARK.len() && self.uri.contains(MARK)
    }

    /// The sealed try, if an admin may have sent the request to see if the app is connected.
    pub fn try_token(&self) -> Option<&'r str> {
        // `contains` is faster, and hardly any request has the mark
        let marked = Some(self.uri).filter(|uri| uri.contains(TRY_MARK))?;
        marked.rsplit_once(TRY_MARK).map(|(_, token)| token)
    }
}

/// Whether `X-Forwarded-Proto` names https. Each proxy on the way may have added its own scheme.
fn is_forwarded_as_https(headers: &HeaderMap) -> Result<bool, AmbiguousRequest> {
    let unreadable = || AmbiguousRequest::unreadable_header(&FORWARDED_PROTO);
    let mut is_https = false;
    for line in headers.get_all(FORWARDED_PROTO) {
        for scheme in line.to_str().map_err(|_| unreadable())?.split(',') {
            is_https |= normalize_scheme(scheme.trim_ascii()).ok_or_else(unreadable)? == "https";
        }
    }
    Ok(is_https)
}

/// The value on which all given ones agree.
fn require_agreement<'r>(
    what: &str,
    values: [Option<&'r str>; 3],
    is_same: impl Fn(&str, &str) -> bool,
) -> Result<Option<&'r str>, AmbiguousRequest> {
    let mut values = values.into_iter().flatten();
    let Some(first) = values.next() else {
        return Ok(None);
    };
    if values.all(|other| is_same(first, other)) {
        Ok(Some(first))
    } else {
        Err(AmbiguousRequest::conflicting_headers(what))
    }
}

#[cfg(test)]
mod tests {
    use hyper::header::HeaderValue;

    use super::*;

    fn headers(lines: &[(&'static str, &str)]) -> HeaderMap {
        let mut headers = HeaderMap::new();
        for (name, value) in lines {
            headers.append(
                HeaderName::from_static(name),
                HeaderValue::from_bytes(value.as_bytes()).expect("create a header value"),
            );
        }
        headers
    }

    fn read(lines: &[(&'static str, &str)]) -> Result<String, String> {
        read_as(ProxyDialect::AuthRequest, lines)
    }

    fn read_as(dialect: ProxyDialect, lines: &[(&'static str, &str)]) -> Result<String, String> {
        let headers = headers(lines);
        let settings = WebSettings::with_public_url("https://login.example.com");
        let original = OriginalRequest::from_headers(&headers, dialect, settings.host())
            .map_err(|ambiguous| sojourn_languages::english(&ambiguous.reason))?;
        Ok(format!(
            "{} {}",
            original.method.unwrap_or("-"),
            original.url(&settings)
        ))
    }

    const CADDY: [(&str, &str); 4] = [
        ("x-forwarded-method", "POST"),
        ("x-forwarded-proto", "https"),
        ("x-forwarded-host", "app.example.com"),
        ("x-forwarded-uri", "/a?b=//c"),
    ];

    #[test]
    fn headers_of_each_proxy_are_understood() {
        let caddy = Ok("POST https://app.example.com/a?b=//c".to_owned());
        assert_eq!(read(&CADDY), caddy);
        let url = ("x-original-url", "https://app.example.com/a?b=//c");
        assert_eq!(read(&[url, ("x-original-method", "POST")]), caddy);
        let uri = ("x-original-uri", "/a?b=//c");
        assert_eq!(
            read(&[uri, ("x-original-method", "POST"), CADDY[1], CADDY[2]]),
            caddy
        );
        assert_eq!(
            read(&[url]),
            Ok("- https://app.example.com/a?b=//c".to_owned())
        );
        assert_eq!(
            read(&[("x-original-url", "http://a:80")]),
            Ok("- https://a/".to_owned())
        );
        assert_eq!(
            read(&[uri, CADDY[2]]),
            Ok("- https://app.example.com/a?b=//c".to_owned())
        );
        assert_eq!(
            read(&[uri, CADDY[2], ("x-forwarded-proto", "ws")]),
            Ok("- https://app.example.com/a?b=//c".to_owned())
        );
        assert_eq!(
            read_as(ProxyDialect::OAuth2, &[uri, ("host", "a.example")]),
            Ok("- https://a.example/a?b=//c".to_owned())
        );
    }

    #[test]
    fn passed_host_must_agree_with_other_headers() {
        let read_with_host =
            |host, more: &[_]| read_as(ProxyDialect::OAuth2, &[&[("host", host)], more].concat());
        let app = Ok("POST https://app.example.com/a?b=//c".to_owned());
        let without_method = Ok("- https://app.example.com/a?b=//c".to_owned());
        let uri = ("x-original-uri", "/a?b=//c");
        let path = CADDY[3];
        let method = ("x-original-method", "POST");
        for path_header in [uri, path] {
            assert!(
                read_with_host(
                    "app.example.com",
                    &[path_header, ("x-forwarded-host", "open.example")]
                )
                .is_err(),
                "{path_header:?}"
            );
            assert_eq!(
                read_with_host("app.example.com", &[path_header, method]),
                app
            );
        }
        let url = |host: &'static str| ("x-original-url", host);
        assert!(
            read_with_host(
                "app.example.com",
                &[path, url("https://open.example/a?b=//c")]
            )
            .is_err()
        );
        assert_eq!(
            read_with_host(
                "app.example.com",
                &[path, url("https://app.example.com/a?b=//c"), method]
            ),
            app
        );
        assert_eq!(read_with_host("app.example.com", &CADDY), without_method);
        // a proxy that sends all headers itself may call us under our own address
        assert_eq!(read_with_host("login.example.com:443", &CADDY), app);
        assert!(read_with_host("127.0.0.1:3000", &CADDY).is_err());
        assert!(read_with_host("login.example.com", &[uri, CADDY[2]]).is_err());
        assert_eq!(
            read_with_host("login.example.com", &[uri]),
            Ok("- https://login.example.com/a?b=//c".to_owned())
        );
    }

    #[test]
    fn forwarded_method_is_ignored_beside_nginx_headers() {
        let uri = ("x-original-uri", "/a?b=//c");
        let url = ("x-original-url", "https://app.example.com/a?b=//c");
        let without_method = Ok("- https://app.example.com/a?b=//c".to_owned());
        assert_eq!(read(&[url, CADDY[0]]), without_method);
        assert_eq!(read(&[uri, CADDY[0], CADDY[2]]), without_method);
        assert_eq!(
            read_as(
                ProxyDialect::OAuth2,
                &[("host", "app.example.com"), CADDY[3], CADDY[0]]
            ),
            without_method
        );
        assert!(
            read(&[url, ("x-original-method", "GET"), CADDY[0]]).is_err(),
            "both methods are present and differ"
        );
    }

    #[test]
    fn tls_may_end_in_front_of_the_proxy() {
        let url = ("x-original-url", "http://app.example.com/a");
        for (public_url, forwarded, expected) in [
            ("https://id.example.com", "http", "https"),
            ("https://id.example.com", "https, http", "https"),
            ("http://id.example.com", "https", "https"),
            ("http://id.example.com", "http", "http"),
        ] {
            let headers = headers(&[url, ("x-forwarded-proto", forwarded)]);
            let original = OriginalRequest::from_headers(&headers, ProxyDialect::AuthRequest, "")
                .expect("read the request");
            assert_eq!(
                original.url(&WebSettings::with_public_url(public_url)),
                format!("{expected}://app.example.com/a")
            );
        }
    }

    #[test]
    fn agreeing_headers_are_accepted() {
        let mut lines = CADDY.to_vec();
        lines.extend([
            ("x-original-url", "https://APP.example.com:443/a?b=//c"),
            ("x-original-method", "POST"),
        ]);
        assert_eq!(
            read(&lines),
            Ok("POST https://APP.example.com:443/a?b=//c".to_owned())
        );
    }

    #[test]
    fn conflicting_and_repeated_headers_are_refused() {
        for more in [
            ("x-original-url", "https://app.example.com/public"),
            ("x-original-url", "https://other.example.com/a?b=//c"),
            ("x-original-url", "ftp://app.example.com/a?b=//c"),
            ("x-original-url", "/a?b=//c"),
            ("x-original-uri", "/a"),
            ("x-original-uri", ""),
            ("x-original-method", "GET"),
            ("x-forwarded-method", "POST"),
            ("x-forwarded-host", "app.example.com"),
            ("x-forwarded-uri", "/a?b=//c"),
        ] {
            let mut lines = CADDY.to_vec();
            lines.push(more);
            assert!(read(&lines).is_err(), "{more:?}");
        }
        for (at, value) in [
            (0, "GET, POST"),
            (2, "app.example.com, other"),
            (1, "gopher"),
            (2, "a@b"),
            (2, ""),
        ] {
            let mut lines = CADDY.to_vec();
            lines[at].1 = value;
            assert!(read(&lines).is_err(), "{value:?}");
        }
    }

    #[test]
    fn missing_host_or_path_is_refused() {
        assert!(
            read(&[]).is_err()
                && read(&CADDY[..3]).is_err()
                && read(&[CADDY[3], ("host", "a")]).is_err()
        );
        assert!(
            read(&[("x-original-url", "https:///a")]).is_err()
                && read(&[("x-original-url", "https://a?b")]).is_err()
        );
    }
}
