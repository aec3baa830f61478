//! Origin: parses `public_url`, cookie domains, and hosts for redirects and access rules.
//!
//! Host names are compared with what browsers send, so they are in lower case and ASCII. Names in
//! other scripts must be in their `xn--` form.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use hyper::Uri;

use crate::limits;

/// The origin of a URL (RFC 6454): scheme, host and port. Displayed as browsers write it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    https: bool,
    host: String,
    port: Option<u16>,
}

impl Origin {
    /// The origin at which a browser on this machine reaches a listener. For loopback and wildcard
    /// addresses, the host is `localhost`.
    pub(crate) fn from_listen_address(scheme: &str, address: SocketAddr) -> Self {
        let https = scheme == "https";
        let host = match address.ip() {
            ip if ip.is_unspecified() || ip == Ipv4Addr::LOCALHOST || ip == Ipv6Addr::LOCALHOST => {
                "localhost".into()
            }
            IpAddr::V4(ip) => ip.to_string(),
            IpAddr::V6(ip) => format!("[{ip}]"),
        };
        Self {
            https,
            host,
            port: Some(address.port()).filter(|p| *p != default_port(https)),
        }
    }

    pub(crate) fn set_host(&mut self, host: &str) {
        host.clone_into(&mut self.host);
    }

    pub fn is_https(&self) -> bool {
        self.https
    }

    /// Host name or address, in lower case; an IPv6 address has brackets.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The port, or the default port of the scheme.
    pub fn port(&self) -> u16 {
        self.port.unwrap_or(default_port(self.https))
    }

    /// Whether the host is this machine.
    pub fn is_local(&self) -> bool {
        is_local_host(&self.host)
    }

    /// Whether the host is neither an IP address nor this machine, so that it can get a certificate.
    pub fn has_dns_name(&self) -> bool {
        let is_address = self.host.starts_with('[') || self.host.parse::<IpAddr>().is_ok();
        !is_address && !self.is_local()
    }

    /// Host and port as in a `Host` header, without the default port of the scheme.
    pub fn authority(&self) -> String {
        self.port
            .map_or_else(|| self.host.clone(), |port| format!("{}:{port}", self.host))
    }
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = if self.https { "https" } else { "http" };
        write!(f, "{scheme}://{}", self.authority())
    }
}

/// One host, or all hosts below a domain, in lower case.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum HostPattern {
    Exact(String),
    /// All hosts below a domain, which is stored with a leading dot: `.example.com`.
    Subdomains(String),
}

/// Whether this host, in lower case, is this machine. Browsers resolve `localhost` and all names
/// below it to their own machine.
pub(crate) fn is_local_host(host: &str) -> bool {
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
    host == "localhost" || host.ends_with(".localhost") || ip.is_ok_and(|ip| ip.is_loopback())
}

/// Checks the URL of another server: https, or http if the server is on this machine, for tests and
/// development.
///
/// # Errors
/// What to write instead.
pub fn parse_server_url(text: &str) -> Result<Uri, String> {
    if text.len() > limits::openid::PROVIDER_URL_BYTES_MAX {
        return Err(format!(
            "use a URL of at most {} characters",
            limits::openid::PROVIDER_URL_BYTES_MAX
        ));
    }
    let uri: Uri = text
        .parse()
        .map_err(|_| "write a URL such as \"https://id.example.com\"".to_owned())?;
    let authority = uri
        .authority()
        .filter(|authority| !authority.host().is_empty());
    match (uri.scheme_str(), authority) {
        (Some("https" | "http"), Some(authority)) if authority.as_str().contains('@') => {
            Err("remove the user name".into())
        }
        (Some("https"), Some(_)) => Ok(uri),
        (Some("http"), Some(authority)) if is_local_host(authority.host()) => Ok(uri),
        (Some("http"), Some(_)) => Err("use https: http is allowed only on this machine".into()),
        _ => Err("begin it with https://".into()),
    }
}

/// Whether a URL that [`parse_server_url`] accepted names this machine.
pub fn is_local_url(url: &Uri) -> bool {
    url.host().is_some_and(is_local_host)
}

/// Scheme, host and port of an http or https URL.
pub fn web_origin(url: &str) -> Option<&str> {
    let rest = url
        .strip_prefix("https://")
        .or_else(|| url.strip_prefix("http://"))?;
    let path = rest.find(['/', '?']).map_or("", |at| &rest[at..]);
    url.strip_suffix(path)
}

const fn default_port(https: bool) -> u16 {
    if https { 443 } else { 80 }
}

/// Parses an origin. One slash at the end is allowed.
///
/// # Errors
/// What to write instead; may be empty.
pub fn parse_origin(text: &str) -> Result<Origin, String> {
    let text = text.trim_suffix('/');
    let uri: Uri = text.parse().map_err(|_| String::new())?;
    let https = match uri.scheme_str() {
        Some("https") => true,
        Some("http") => false,
        Some(_) => return Err(String::new()),
        None => return Err(format!("write \"https://{text}\"")),
    };
    let authority = uri.authority().ok_or_else(String::new)?;
    if uri.path() != "/" || uri.query().is_some() || text.ends_with('/') {
        return Err(format!(
            "remove the path: \"{}://{authority}\"",
            uri.scheme_str().unwrap_or("https")
        ));
    }
    if authority.as_str().contains('@') {
        return Err("remove the user name".into());
    }
    let host = authority.host().to_ascii_lowercase();
    if !host.starts_with('[') {
        check_host_name(&host)?;
    }
    if authority.as_str().len() > authority.host().len()
        && authority.port_u16().is_none_or(|p| p == 0)
    {
        return Err("write a port from 1 to 65535".into());
    }
    Ok(Origin {
        https,
        host,
        port: authority.port_u16().filter(|p| *p != default_port(https)),
    })
}

/// Parses a domain for which browsers accept a cookie: a name with at least two labels, not an
/// address.
pub(crate) fn parse_domain(text: &str) -> Result<String, String> {
    let name = text.to_ascii_lowercase();
    check_host_name(&name)?;
    if name.parse::<IpAddr>().is_ok() {
        return Err("browsers reject domain cookies for IP addresses".into());
    }
    if !name.contains('.') {
        return Err("browsers reject domain cookies for a name without a dot".into());
    }
    Ok(name)
}

/// Parses `app.example.com`, or `*.example.com` or `.example.com` for all hosts below it.
pub(crate) fn parse_host_pattern(text: &str) -> Result<HostPattern, String> {
    if text.contains('/') {
        return Err("write only the host, without scheme and path".into());
    }
    let name = text.to_ascii_lowercase();
    let domain = name.strip_prefix("*.").or_else(|| name.strip_prefix('.'));
    check_host_name(domain.unwrap_or(&name)).map_err(|_| {
        "write \"app.example.com\", or \"*.example.com\" for all hosts below it".to_owned()
    })?;
    Ok(match domain {
        Some(domain) => HostPattern::Subdomains(format!(".{domain}")),
        None => HostPattern::Exact(name),
    })
}

/// Parses a host pattern, optionally with a port.
pub(crate) fn parse_redirect_host(text: &str) -> Result<String, String> {
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if port.parse::<u16>().is_ok() => (host, format!(":{port}")),
        _ => (text, String::new()),
    };
    let host = parse_host_pattern(host).and_then(|pattern| match pattern {
        HostPattern::Exact(host) => Ok(host),
        HostPattern::Subdomains(domain) => parse_domain(&domain[1..]).map(|_| domain),
    });
    host.map(|host| host + &port)
        .map_err(|why| format!("\"{text}\": {why}"))
}

/// Checks a host name by RFC 1123, 2.1. Underscores are allowed too.
pub(crate) fn check_host_name(name: &str) -> Result<(), String> {
    let is_valid_label = |label: &str| {
        (1..=63).contains(&label.len())
            && label
                .bytes()
                .all(|b| b.is_ascii_alphanumeric() || b == b'-' || b == b'_')
            && !label.starts_with('-')
            && !label.ends_with('-')
    };
    if name.len() <= 253 && name.split('.').all(is_valid_label) {
        Ok(())
    } else {
        Err(String::new())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn origin_follows_the_listen_address() {
        for (address, expected) in [
            ("127.0.0.1:3000", "http://localhost:3000"),
            ("0.0.0.0:80", "http://localhost"),
            ("[::]:3000", "http://localhost:3000"),
            ("[::1]:3000", "http://localhost:3000"),
            ("127.0.0.2:3000", "http://127.0.0.2:3000"),
            ("192.168.1.5:3000", "http://192.168.1.5:3000"),
            ("[fd00::7]:3000", "http://[fd00::7]:3000"),
        ] {
            let origin =
                Origin::from_listen_address("http", address.parse().expect("parse the address"));
            assert_eq!(origin.to_string(), expected, "{address}");
            assert_eq!(
                parse_origin(expected),
                Ok(origin),
                "operators can set the same origin"
            );
        }
    }

    #[test]
    fn only_loopback_hosts_are_local() {
        let is_local = |url: &str| parse_origin(url).expect("parse the origin").is_local();
        let local = [
            "http://localhost:3000",
            "https://id.localhost",
            "http://127.0.0.2",
            "http://[::1]",
        ];
        assert_eq!(local.map(is_local), [true; 4]);
        assert_eq!(
            [
                "http://localhost.example",
                "https://10.0.0.1",
                "http://[fd00::1]"
            ]
            .map(is_local),
            [false; 3]
        );
    }

    #[test]
    fn origin_is_normalized_as_browsers_send_it() {
        for (text, normalized) in [
            ("http://localhost:3000", "http://localhost:3000"),
            ("https://ID.Example.com/", "https://id.example.com"),
            ("https://id.example.com:443", "https://id.example.com"),
            ("http://127.0.0.1:80", "http://127.0.0.1"),
            ("http://[::1]:3000", "http://[::1]:3000"),
        ] {
            assert_eq!(
                parse_origin(text).map(|o| o.to_string()),
                Ok(normalized.into()),
                "{text}"
            );
        }
    }

    #[test]
    fn invalid_origin_is_rejected_with_a_hint() {
        assert_eq!(
            parse_origin("id.example.com"),
            Err("write \"https://id.example.com\"".into())
        );
        let path = Err("remove the path: \"https://id.example.com\"".into());
        assert_eq!(parse_origin("https://id.example.com/auth"), path);
        assert_eq!(parse_origin("https://id.example.com//"), path);
        assert_eq!(
            parse_origin("https://a@id.example.com"),
            Err("remove the user name".into())
        );
        assert_eq!(
            parse_origin("https://id.example.com:0"),
            Err("write a port from 1 to 65535".into())
        );
        for invalid in [
            "",
            "ftp://x.example",
            "https://",
            "https://exa mple.com",
            "https://-a.example",
        ] {
            assert!(parse_origin(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn cookie_domain_needs_a_name_with_a_dot() {
        assert_eq!(parse_domain("Example.com"), Ok("example.com".into()));
        assert!(
            ["localhost", "10.0.0.1", "exa_mple..com"]
                .iter()
                .all(|name| parse_domain(name).is_err())
        );
    }

    #[test]
    fn redirect_host_allows_port_and_leading_dot() {
        assert_eq!(
            parse_redirect_host("App.example.com:8443"),
            Ok("app.example.com:8443".into())
        );
        assert_eq!(
            parse_redirect_host("*.example.com"),
            Ok(".example.com".into())
        );
        assert_eq!(parse_redirect_host("localhost"), Ok("localhost".into()));
        for invalid in [
            "https://a.example",
            "a.example/x",
            ".com",
            "*",
            "*example.com",
            "",
            "a.example:x",
        ] {
            assert!(parse_redirect_host(invalid).is_err(), "{invalid}");
        }
    }
}
