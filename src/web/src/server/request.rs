//! Request: an HTTP request with its complete body, the verified address of its client, and the
//! site that sent it.
//!
//! Bodies are parsed in one place, so every route refuses the same input with the same message:
//! duplicate fields, wrong types, NUL in text. Requests contain passwords and cookies and therefore
//! have no `Debug`.
//!
//! Proxies append to `X-Forwarded-For` on the right. It is therefore read from the right, and only
//! as far as trusted proxies wrote it; a client can forge everything further left. If an entry
//! cannot be parsed, the address of the connection counts: an unverified address must never gain
//! anyone permissions (ASVS 4.1.3).

use std::net::{IpAddr, SocketAddr};

use bytes::Bytes;
use hyper::header::{self, HeaderMap, HeaderName};
use hyper::{Method, Version};
use ipnet::IpNet;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use sojourn_base::config::web_origin;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{Client, Cookies, DeviceCookie};

use super::form::{Form, is_checked_value, nul_error, truncate_name};
use super::json::parse_json_object;
use crate::WebSettings;

/// `User-Agent` is cut to this many characters.
const USER_AGENT_CHARS_MAX: usize = 256;
/// Fields that are checkboxes in forms and booleans in JSON.
const CHECKBOX_FIELDS: [&str; 1] = ["remember"];
pub(crate) const FORWARDED_FOR: HeaderName = HeaderName::from_static("x-forwarded-for");
pub(crate) const FORWARDED_PROTO: HeaderName = HeaderName::from_static("x-forwarded-proto");
const FETCH_SITE: HeaderName = HeaderName::from_static("sec-fetch-site");
/// Maximum number of entries that are read.
const HOPS_MAX: usize = 32;

/// A request as handlers see it.
#[derive(Clone)]
pub struct Request {
    pub method: Method,
    pub version: Version,
    /// As sent, still percent-encoded.
    pub path: String,
    /// Without the question mark; empty if absent.
    pub query: String,
    pub headers: HeaderMap,
    /// At most [`sojourn_base::limits::BODY_BYTES_MAX`] bytes; empty unless the method changes something.
    pub body: Bytes,
    /// The client's address: that of the connection, or the one that a trusted proxy reports.
    pub client_address: IpAddr,
    /// The remote address of the connection: the client or a proxy.
    pub peer_address: IpAddr,
    /// Whether the client's connection is TLS, to this server or to a trusted proxy.
    pub is_https: bool,
    /// The `{name}` segments of the route, decoded.
    pub params: Vec<(&'static str, String)>,
    /// The page that has the form which this request sends, if the route names one.
    pub form_page: Option<&'static str>,
}

/// The content types that routes distinguish.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MediaType {
    Form,
    Json,
    MergePatch,
    Other,
}

impl Request {
    /// The client as `identity` needs it for rate limits and session lists.
    pub fn client(&self, settings: &WebSettings) -> Client {
        let agent = self
            .headers
            .get(header::USER_AGENT)
            .map(|v| String::from_utf8_lossy(v.as_bytes()));
        let agent = agent
            .unwrap_or_default()
            .chars()
            .filter(|c| !c.is_control())
            .take(USER_AGENT_CHARS_MAX)
            .collect();
        let device = self
            .cookies_named(settings.device_cookie)
            .collect::<Vec<_>>()
            .join(".");
        Client {
            address: self.client_address,
            user_agent: agent,
            device_cookie: DeviceCookie(device),
            language: self.language_to_store(settings),
            remember: None,
        }
    }

    /// Whether "Stay signed in" is checked in the form that this request sends; `None` without a form.
    pub(crate) fn remember_choice(&self) -> Option<bool> {
        if self.body.is_empty() || self.media_type() != MediaType::Form {
            return None;
        }
        Some(self.parse_form().ok()?.is_checked("remember"))
    }

    /// The value of the route's `{name}` segment; empty if it has none.
    pub fn param(&self, name: &str) -> &str {
        self.params
            .iter()
            .find(|(n, _)| *n == name)
            .map_or("", |(_, value)| value)
    }

    /// Path and query, as sent.
    pub fn path_and_query(&self) -> String {
        if self.query.is_empty() {
            self.path.clone()
        } else {
            format!("{}?{}", self.path, self.query)
        }
    }

    /// The only value of a header; `None` if it is absent, repeated or not ASCII.
    pub fn header(&self, name: HeaderName) -> Option<&str> {
        let mut values = self.headers.get_all(name).iter();
        let first = values.next()?;
        if values.next().is_some() {
            None
        } else {
            first.to_str().ok()
        }
    }

    /// The session and account cookies, in the order sent.
    pub fn cookies(&self, settings: &WebSettings) -> Cookies<'_> {
        let mut cookies = Cookies::default();
        for pair in self.cookie_pairs() {
            if let Some(value) = parse_cookie(pair, &settings.session_cookie) {
                cookies.session.push(value);
            } else if let Some(value) = parse_cookie(pair, settings.account_cookie) {
                cookies.account.push(value);
            }
        }
        cookies
    }

    /// Whether a cookie of this name was sent.
    pub fn has_cookie(&self, name: &str) -> bool {
        self.cookies_named(name).next().is_some()
    }

    /// The value of the first cookie of this name.
    pub fn cookie(&self, name: &str) -> Option<&str> {
        self.cookies_named(name).next()
    }

    /// The values of all cookies of this name.
    pub(crate) fn cookies_named(&self, name: &str) -> impl Iterator<Item = &str> {
        self.cookie_pairs()
            .filter_map(move |pair| parse_cookie(pair, name))
    }

    /// All cookies as sent, each as `name=value`.
    pub(crate) fn cookie_pairs(&self) -> impl Iterator<Item = &[u8]> {
        let headers = self.headers.get_all(header::COOKIE).iter();
        headers
            .flat_map(|header| split_cookies(header.as_bytes()))
            .map(<[u8]>::trim_ascii)
    }

    /// Whether the client accepts a page: `Accept` names `text/html`, and not with `q=0`.
    pub fn wants_html(&self) -> bool {
        self.headers
            .get_all(header::ACCEPT)
            .iter()
            .filter_map(|v| v.to_str().ok())
            .any(|accept| {
                accept.split(',').any(|range| {
                    let mut parts = range.split(';').map(str::trim);
                    let html = parts
                        .next()
                        .is_some_and(|t| t.eq_ignore_ascii_case("text/html"));
                    html && !parts.any(|p| matches!(p, "q=0" | "q=0.0" | "q=0.00" | "q=0.000"))
                })
            })
    }

    /// The content type of the body. Repeated `Content-Type` headers count as an unknown type.
    pub fn media_type(&self) -> MediaType {
        let Some(value) = self.header(header::CONTENT_TYPE) else {
            return MediaType::Other;
        };
        let essence = value.split(';').next().unwrap_or_default();
        let essence = essence.trim().to_ascii_lowercase();
        let is_utf8 = charsets(value).all(|set| matches!(set.as_str(), "utf-8" | "utf8"));
        match essence.as_str() {
            "application/x-www-form-urlencoded" if is_utf8 || self.is_latin1() => MediaType::Form,
            _ if !is_utf8 => MediaType::Other,
            "application/json" => MediaType::Json,
            "application/merge-patch+json" => MediaType::MergePatch,
            _ => MediaType::Other,
        }
    }

    /// Whether the body was sent as ISO 8859-1 or ASCII, as libraries for Java label their forms.
    pub(super) fn is_latin1(&self) -> bool {
        let mut sets = charsets(self.header(header::CONTENT_TYPE).unwrap_or_default());
        let is_latin1 = |set: String| matches!(set.as_str(), "iso-8859-1" | "latin1" | "us-ascii");
        sets.next().is_some_and(is_latin1) && sets.next().is_none()
    }

    /// The fields of a form.
    ///
    /// # Errors
    /// `BadRequest` if a field is repeated, not UTF-8 or badly encoded.
    pub fn parse_form(&self) -> Result<Form> {
        Form::parse(&self.body)
    }

    /// The fields of the query string.
    ///
    /// # Errors
    /// Those of [`parse_form`](Self::parse_form).
    pub fn parse_query(&self) -> Result<Form> {
        Form::parse(self.query.as_bytes())
    }

    /// The body as a `T`, from a form or from JSON, according to its type. Unknown members are
    /// ignored, and `null` counts as absent.
    ///
    /// # Errors
    /// `BadRequest`, which names the field if there is one.
    pub fn parse_body<T: DeserializeOwned>(&self) -> Result<T> {
        let fields = match self.media_type() {
            MediaType::Form => form_to_json(self.parse_form()?),
            _ => parse_json_object(&self.body)?
                .into_iter()
                .filter(|(_, value)| !value.is_null())
                .collect(),
        };
        for (name, value) in &fields {
            let nul = value.as_str().is_some_and(|text| text.contains('\0'));
            if nul && !name.ends_with("password") {
                return Err(nul_error(name));
            }
        }
        deserialize_fields(fields)
    }

    /// The body as a JSON object.
    ///
    /// # Errors
    /// `BadRequest` if it is anything else.
    pub fn parse_json_object(&self) -> Result<Map<String, Value>> {
        parse_json_object(&self.body)
    }
}

/// The character sets that a content type names, in lower case.
fn charsets(content_type: &str) -> impl Iterator<Item = String> {
    content_type.split(';').skip(1).filter_map(|parameter| {
        let parameter = parameter.trim().to_ascii_lowercase();
        let set = parameter.strip_prefix("charset=")?;
        Some(set.trim_matches('"').to_owned())
    })
}

/// Splits a `Cookie` header at its semicolons. With memchr, because browsers send hundreds of bytes
/// that every session check reads several times.
fn split_cookies(header: &[u8]) -> impl Iterator<Item = &[u8]> {
    let mut start = 0;
    let ends = memchr::memchr_iter(b';', header).chain([header.len()]);
    ends.map(move |end| {
        let pair = &header[start..end];
        start = end + 1;
        pair
    })
}

/// The value of `name=value`, parsed like the npm package `cookie`: exact name, blanks around both
/// trimmed, one pair of double quotes removed. We set no value that is not UTF-8, so such a value
/// is skipped; it must not hide the others.
fn parse_cookie<'a>(piece: &'a [u8], name: &str) -> Option<&'a str> {
    let (sent_name, rest) = piece.split_at_checked(name.len())?;
    let value = match rest.trim_ascii_start() {
        [b'=', value @ ..] if sent_name == name.as_bytes() => value.trim_ascii_start(),
        _ => return None,
    };
    let ([b'"', unquoted @ .., b'"'] | unquoted) = value;
    std::str::from_utf8(unquoted).ok()
}

/// The fields of a form as JSON members.
fn form_to_json(form: Form) -> Map<String, Value> {
    let members = form.into_fields().into_iter().map(|(name, text)| {
        let is_checkbox = CHECKBOX_FIELDS.contains(&name.as_str());
        (
            name,
            if is_checkbox {
                Value::Bool(is_checked_value(&text))
            } else {
                Value::String(text)
            },
        )
    });
    members.collect()
}

/// The fields as a `T`. An error names the first field that is unknown or has a wrong type.
fn deserialize_fields<T: DeserializeOwned>(fields: Map<String, Value>) -> Result<T> {
    serde_json::from_value(Value::Object(fields.clone())).map_err(|_| {
        let why = fields
            .into_iter()
            .find_map(|(name, value)| explain_field::<T>(name, value));
        Error::BadRequest(why.unwrap_or("The body has the wrong shape.".into()).into())
    })
}

/// Why a `T` cannot have this field; `None` if it can.
fn explain_field<T: DeserializeOwned>(name: String, value: Value) -> Option<String> {
    let shown = truncate_name(&name);
    let single = Value::Object(Map::from_iter([(name, value)]));
    // serde's errors have no kinds
    let error = serde_json::from_value::<T>(single).err()?.to_string();
    let Some(rest) = error.strip_prefix("unknown field `") else {
        return Some(format!("The field `{shown}` has the wrong type."));
    };
    let (unknown, expected) = rest.rsplit_once("`, expected ")?;
    Some(format!(
        "The field `{}` is unknown; expected {expected}.",
        truncate_name(unknown)
    ))
}

/// Whether a method may change something.
pub fn is_unsafe(method: &Method) -> bool {
    !matches!(*method, Method::GET | Method::HEAD | Method::OPTIONS)
}

/// Whether a page of another site sent the request (cross-site request forgery, CSRF). Other hosts
/// of our own domain count as other sites, too.
///
/// Browsers state where a request comes from in `Sec-Fetch-Site` and `Origin`, and pages cannot
/// forge either. A request with neither header does not come from a current browser, so no other
/// site can have triggered it. Therefore forms need no tokens (ASVS 3.5.1; OWASP cross-site request
/// forgery prevention, "fetch metadata").
pub fn is_cross_site(request: &Request, settings: &WebSettings) -> bool {
    // `none` means that a person entered the address; repeated headers count as another site
    let is_same_origin_fetch = !request.headers.contains_key(FETCH_SITE)
        || matches!(request.header(FETCH_SITE), Some("same-origin" | "none"));
    let is_own_origin = !request.headers.contains_key(header::ORIGIN)
        || request
            .header(header::ORIGIN)
            .is_some_and(|origin| is_same_origin(origin, request, settings));
    // Browsers hide the origin of our own forms if a referrer policy or an extension says so. They
    // also send `null` from sandboxed frames, from `data:` pages and after a redirect through
    // another site, but never with `same-origin`. So `null` stays refused without that word.
    let is_hidden_own_origin = request.header(header::ORIGIN) == Some("null")
        && request.header(FETCH_SITE) == Some("same-origin");
    !(is_same_origin_fetch && (is_own_origin || is_hidden_own_origin))
}

/// Whether one of our own pages led to the request: by a link, by a form, or by redirects after
/// them. Browsers without `Sec-Fetch-Site` name the page, as our `Referrer-Policy` tells them.
pub fn is_from_own_page(request: &Request, settings: &WebSettings) -> bool {
    if request.headers.contains_key(FETCH_SITE) {
        return request.header(FETCH_SITE) == Some("same-origin");
    }
    let Some((scheme, rest)) = request
        .header(header::REFERER)
        .and_then(|page| page.split_once("://"))
    else {
        return false;
    };
    let authority = rest.split('/').next().unwrap_or_default();
    is_same_origin(&format!("{scheme}://{authority}"), request, settings)
}

/// Whether a refused request probably comes from one of our own pages, because `public_url` is not
/// the address that people see. Either the browser reports "same origin", or `Origin` and `Host`
/// differ only in the scheme, as behind a proxy that terminates TLS.
pub fn is_public_url_mismatch(request: &Request) -> bool {
    if request.headers.contains_key(FETCH_SITE) {
        return request.header(FETCH_SITE) == Some("same-origin");
    }
    let origin = request
        .header(header::ORIGIN)
        .and_then(|origin| origin.split_once("://"));
    let requested_host = request.header(header::HOST).unwrap_or_default();
    let requested_host = requested_host
        .strip_suffix(":443")
        .or_else(|| requested_host.strip_suffix(":80"))
        .unwrap_or(requested_host);
    let scheme = if request.is_https { "https" } else { "http" };
    origin.is_some_and(|(s, host)| {
        s != scheme && !host.is_empty() && host.eq_ignore_ascii_case(requested_host)
    })
}

/// Whether the browser has opened this site at `public_url`. A proxy may replace `Host`, so the page
/// that the browser names comes first.
pub fn is_at_public_url(request: &Request, settings: &WebSettings) -> bool {
    let own = settings.origin();
    if let Some(origin) = request.header(header::ORIGIN).and_then(web_origin) {
        return origin == own;
    }
    let (_, authority) = own.split_once("://").unwrap_or_default();
    let host = request.header(header::HOST).unwrap_or_default();
    request.header(header::REFERER).and_then(web_origin) == Some(own)
        || host.eq_ignore_ascii_case(authority)
}

/// Whether an origin is that of `public_url` or of the requested address.
fn is_same_origin(origin: &str, request: &Request, settings: &WebSettings) -> bool {
    if origin == settings.origin() {
        return true;
    }
    let Some((scheme, host)) = origin.split_once("://") else {
        return false;
    };
    let requested_host = request.header(header::HOST).unwrap_or_default();
    let requested_host = requested_host.trim_suffix(if request.is_https { ":443" } else { ":80" });
    scheme == (if request.is_https { "https" } else { "http" })
        && !host.is_empty()
        && host.eq_ignore_ascii_case(requested_host)
}

impl Request {
    /// The client's address as access rules see it; `None` if only the address of a proxy is known.
    ///
    /// `client_address` falls back to the proxy, which is often inside the very network that a rule names.
    pub fn address_for_rules(&self, trusted: &[IpNet]) -> Option<IpAddr> {
        let is_from_unknown_proxy =
            self.client_address == self.peer_address && self.headers.contains_key(FORWARDED_FOR);
        let is_proxy = is_from_unknown_proxy || is_trusted_proxy(self.client_address, trusted);
        (!is_proxy).then_some(self.client_address)
    }
}

/// The client's address: that of the connection, or the one that trusted proxies report. IPv4
/// mapped to IPv6 is IPv4.
pub fn client_address(peer: IpAddr, headers: &HeaderMap, trusted: &[IpNet]) -> IpAddr {
    let peer = peer.to_canonical();
    if !is_trusted_proxy(peer, trusted) {
        return peer;
    }
    find_client_address(peer, headers, trusted).unwrap_or(peer)
}

/// Whether the client's connection is TLS, according to a trusted proxy.
pub fn is_https(peer: IpAddr, headers: &HeaderMap, trusted: &[IpNet]) -> bool {
    is_trusted_proxy(peer.to_canonical(), trusted)
        && headers
            .get_all(FORWARDED_PROTO)
            .iter()
            .next_back()
            .and_then(|value| value.as_bytes().rsplit(|byte| *byte == b',').next())
            .is_some_and(|proto| proto.trim_ascii().eq_ignore_ascii_case(b"https"))
}

/// The first address from the right that is no trusted proxy, or the leftmost one; `None` if an
/// entry is invalid.
fn find_client_address(peer: IpAddr, headers: &HeaderMap, trusted: &[IpNet]) -> Option<IpAddr> {
    let mut address = peer;
    let mut hops = 0;
    for line in headers.get_all(FORWARDED_FOR).iter().rev() {
        for hop in line.to_str().ok()?.rsplit(',') {
            address = parse_hop(hop.trim_ascii())?;
            hops += 1;
            if !is_trusted_proxy(address, trusted) {
                return Some(address);
            }
            if hops == HOPS_MAX {
                return None;
            }
        }
    }
    Some(address)
}

/// Parses an address with or without port and brackets.
fn parse_hop(hop: &str) -> Option<IpAddr> {
    hop.parse::<IpAddr>()
        .ok()
        .or_else(|| hop.strip_circumfix('[', ']')?.parse().ok())
        .or_else(|| hop.parse::<SocketAddr>().ok().map(|a| a.ip()))
        .map(|a| a.to_canonical())
}

/// The address of an untrusted proxy that forwarded the request; all its clients count as one
/// address.
///
/// Only loopback and private addresses are reported. Anyone else could send the header, and the
/// operator might then trust that address. `None` if `public_url` is this machine: there, all
/// visitors have one address anyway.
pub fn find_untrusted_proxy(request: &Request, settings: &WebSettings) -> Option<IpAddr> {
    let is_host = |name| {
        settings
            .host()
            .strip_prefix(name)
            .is_some_and(|port| port.is_empty() || port.starts_with(':'))
    };
    let is_local = ["localhost", "127.0.0.1", "[::1]"].into_iter().any(is_host);
    let is_private = match request.peer_address {
        IpAddr::V4(v4) => v4.is_loopback() || v4.is_private() || v4.is_link_local(),
        IpAddr::V6(v6) => v6.is_loopback() || v6.is_unique_local() || v6.is_unicast_link_local(),
    };
    let is_proxy = is_private && request.headers.contains_key(FORWARDED_FOR);
    (is_proxy && !is_local && !is_trusted_proxy(request.peer_address, &settings.trusted_proxies))
        .then_some(request.peer_address)
}

/// Whether the address belongs to a trusted proxy.
pub fn is_trusted_proxy(address: IpAddr, trusted: &[IpNet]) -> bool {
    trusted.iter().any(|net| net.contains(&address))
}

#[cfg(test)]
mod tests;
