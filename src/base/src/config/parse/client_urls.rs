//! Client URLs: checks the URLs that an app or an agent registers for OAuth.
//!
//! Sojourn compares them exactly with those in requests (RFC 9700, 2.1). They are therefore
//! accepted only in spellings that browsers and libraries send. Authorization codes must not
//! travel in plain text, so `http` is allowed only on the user's own machine, or if Sojourn itself
//! has no TLS.

use std::net::Ipv6Addr;

use super::origin::is_local_url;
use crate::limits;

/// Schemes that belong to no app: with them, the browser itself would run, show or fetch something.
const BROWSER_SCHEMES: [&str; 14] = [
    "about",
    "blob",
    "data",
    "file",
    "filesystem",
    "ftp",
    "http",
    "https",
    "jar",
    "javascript",
    "vbscript",
    "view-source",
    "ws",
    "wss",
];

/// Checks a URL to which browsers are redirected.
///
/// # Errors
/// What to change.
pub fn check_redirect_uri(url: &str, is_http_allowed: bool) -> Result<(), &'static str> {
    check_characters(url)?;
    let Some((scheme, rest)) = url.split_once("://") else {
        return Err("write the whole URL, with https://");
    };
    let (authority, path) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
    let (host, port) = match authority.rsplit_once(':') {
        Some((host, port)) if !port.ends_with(']') => (host, Some(port)),
        _ => (authority, None),
    };
    if !is_normalized_host(host) {
        return Err("write the host as browsers do: in lower case, without a user name");
    }
    match (scheme, port) {
        (_, Some(port)) if !is_port(port) => return Err("correct the port"),
        ("https", _) => {}
        ("http", _) if is_http_allowed || url.parse().is_ok_and(|url| is_local_url(&url)) => {}
        ("http", _) => return Err("use https, because others could read what is sent by http"),
        _ => return Err("begin with https://"),
    }
    let path = path.split('?').next().unwrap_or(path);
    if path.split('/').any(|segment| matches!(segment, "." | "..")) {
        return Err("remove the dots from the path");
    }
    Ok(())
}

/// Whether the URL has a scheme that an app has claimed on its device, such as
/// `com.example.app:/callback` (RFC 8252, 7.1) or `x-cyberduck-action:oauth`.
pub fn has_own_scheme(url: &str) -> bool {
    let Some((scheme, rest)) = url.split_once(':') else {
        return false;
    };
    let is_scheme_char = |c: u8| c.is_ascii_alphanumeric() || b"+-.".contains(&c);
    let is_scheme =
        scheme.starts_with(|c: char| c.is_ascii_alphabetic()) && scheme.bytes().all(is_scheme_char);
    // `localhost:8000` is a host and a port
    let is_host = rest.starts_with(|c: char| c.is_ascii_digit());
    let is_for_browser = BROWSER_SCHEMES.contains(&scheme.to_ascii_lowercase().as_str());
    is_scheme && !is_host && !is_for_browser && !rest.is_empty() && check_characters(url).is_ok()
}

fn is_normalized_host(host: &str) -> bool {
    match host.strip_circumfix('[', ']') {
        Some(address) => address
            .parse::<Ipv6Addr>()
            .is_ok_and(|ip| ip.to_string() == address),
        None => {
            let is_host_char =
                |c: u8| c.is_ascii_lowercase() || c.is_ascii_digit() || b".-_".contains(&c);
            !host.is_empty() && host.bytes().all(is_host_char)
        }
    }
}

fn is_port(text: &str) -> bool {
    !text.starts_with(['0', '+']) && text.parse::<u16>().is_ok()
}

/// Excludes characters that browsers would encode. `app add` prints the URLs as strings in several
/// languages.
fn check_characters(url: &str) -> Result<(), &'static str> {
    if url.len() > limits::APP_URL_BYTES_MAX {
        return Err("use a shorter URL");
    }
    if url.contains('*') {
        return Err("write each URL in full: they are compared exactly, so there are no wildcards");
    }
    if url.contains('#') {
        return Err("remove the fragment, which begins with #");
    }
    if url
        .bytes()
        .all(|c| c.is_ascii_graphic() && !b"\"'<>\\^`{|}".contains(&c))
    {
        Ok(())
    } else {
        Err("encode spaces, quotes and other special characters with %")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn redirect_uris_must_be_normalized() {
        for valid in [
            "https://wiki.example.com/callback",
            "https://wiki.example.com/",
            "https://wiki.example.com",
            "https://wiki.example.com:8006?next=/a",
            "https://wiki.example.com:443/callback",
            "https://wiki.example.com:8443/index.php?title=Special:Login&x=%20",
            "http://localhost:4000/callback",
            "http://127.0.0.1/callback",
            "http://[::1]:4000/callback",
        ] {
            assert_eq!(check_redirect_uri(valid, false), Ok(()), "{valid}");
        }
        for invalid in [
            "",
            "wiki.example.com/callback",
            "https:///callback",
            "https://Wiki.example.com/callback",
            "HTTPS://wiki.example.com/callback",
            "https://ada@wiki.example.com/callback",
            "https://wiki.example.com:/callback",
            "https://wiki.example.com:70000/callback",
            "https://wiki.example.com/a/../callback",
            "https://wiki.example.com/callback#top",
            "https://*.example.com/callback",
            "https://wiki.example.com/a b",
            "https://wiki.example.com/'",
            "https://[::0001]/callback",
            "ftp://wiki.example.com/callback",
            "javascript://wiki.example.com/callback",
            "com.example.app:/callback",
        ] {
            assert!(check_redirect_uri(invalid, true).is_err(), "{invalid}");
        }
        let long = format!(
            "https://wiki.example.com/{}",
            "a".repeat(limits::APP_URL_BYTES_MAX)
        );
        assert!(check_redirect_uri(&long, true).is_err());
    }

    #[test]
    fn plain_http_needs_loopback_or_permission() {
        let url = "http://wiki.example.com/callback";
        assert!(check_redirect_uri(url, true).is_ok() && check_redirect_uri(url, false).is_err());
        assert!(check_redirect_uri("http://localhost.example.com/callback", false).is_err());
    }

    #[test]
    fn own_schemes_exclude_those_of_browsers() {
        for valid in [
            "com.example.app:/callback",
            "app.immich:///oauth-callback",
            "audiobookshelf://oauth",
            "x-cyberduck-action:oauth",
            "msauth.com.Example.App://auth",
        ] {
            assert!(has_own_scheme(valid), "{valid}");
        }
        for invalid in [
            "javascript:/x",
            "JavaScript:alert(1)",
            "data:text/html,x",
            "file:///etc/passwd",
            "blob:https://a.example/1",
            "https://a.example/",
            "HTTP://a.example/",
            "localhost:8000/callback",
            "com.example.app",
            "com.example:x y",
            "notes:",
        ] {
            assert!(!has_own_scheme(invalid), "{invalid}");
        }
    }
}
