//! Redirect URI: whether the address in a request is one that the operator has registered.
//!
//! They are compared as text (RFC 9700, 2.1), with two exceptions:
//!
//! - `https://a` is `https://a/`. Browsers open the same page for both.
//! - A program on the user's device listens on any free port (RFC 8252, 7.3). Another program there
//!   could do so, too, which is why `authorize` then asks the user.

use sojourn_base::config::web_origin;
use sojourn_store::state::OauthClient;

/// How a URI matches a registered one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UriMatch {
    /// It names the same address.
    Same,
    /// It names another port of the user's own machine.
    OtherPort,
}

/// How `uri` matches one of `registered`, which are URIs of this app.
pub(super) fn find_match(registered: &[String], uri: &str, app: &OauthClient) -> Option<UriMatch> {
    let uri = with_path(uri);
    let registered: Vec<String> = registered.iter().map(|uri| with_path(uri)).collect();
    if registered.contains(&uri) {
        return Some(UriMatch::Same);
    }
    let sent = Loopback::parse(&uri)?;
    let mut loopbacks = registered.iter().filter_map(|uri| Loopback::parse(uri));
    let is_match = loopbacks.any(|own| {
        let takes_any_port = app.is_native || !own.has_port;
        takes_any_port && own.host == sent.host && own.path == sent.path
    });
    is_match.then_some(UriMatch::OtherPort)
}

/// The ways to write an address: with and without the slash, if that is its whole path.
pub(super) fn spellings(uri: &str) -> [String; 2] {
    let full = with_path(uri);
    let short = web_origin(&full).and_then(|origin| {
        let query = full[origin.len()..].strip_prefix('/')?;
        (query.is_empty() || query.starts_with('?')).then(|| format!("{origin}{query}"))
    });
    [short.unwrap_or_else(|| full.clone()), full]
}

/// The URI with the path `/`, if it is a web address without a path.
fn with_path(uri: &str) -> String {
    match web_origin(uri).map(|origin| uri.split_at(origin.len())) {
        Some((origin, rest)) if !rest.starts_with('/') => format!("{origin}/{rest}"),
        _ => uri.to_owned(),
    }
}

/// A URI on the user's own machine.
struct Loopback<'a> {
    host: &'a str,
    has_port: bool,
    /// With the query.
    path: &'a str,
}

impl<'a> Loopback<'a> {
    fn parse(uri: &'a str) -> Option<Self> {
        let rest = uri.strip_prefix("http://")?;
        let (authority, path) = rest.split_at(rest.find('/')?);
        let is_port =
            |port: &str| (1..=5).contains(&port.len()) && port.bytes().all(|b| b.is_ascii_digit());
        let host = match authority.rsplit_once(':') {
            Some((host, port)) if is_port(port) => host,
            _ => authority,
        };
        matches!(host, "127.0.0.1" | "[::1]" | "localhost").then_some(Self {
            host,
            has_port: host != authority,
            path,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn find(registered: &str, uri: &str, is_native: bool) -> Option<UriMatch> {
        let app = OauthClient {
            is_native,
            ..OauthClient::default()
        };
        find_match(&[registered.to_owned()], uri, &app)
    }

    #[test]
    fn redirect_uris_match_exactly() {
        let registered = "https://a.example/cb";
        assert_eq!(find(registered, registered, false), Some(UriMatch::Same));
        for other in [
            "https://a.example/cb/",
            "https://a.example/cb?x=1",
            "https://A.example/cb",
            "http://a.example/cb",
            "https://a.example/cb#x",
            "https://a.example:443/cb",
            "https://a.example.evil.example/cb",
            "http://127.0.0.1:1234/cb",
        ] {
            assert_eq!(find(registered, other, true), None, "{other}");
        }
    }

    #[test]
    fn missing_path_is_a_slash() {
        for pair in [
            ["https://a.example:8006", "https://a.example:8006/"],
            ["https://a.example?x=/", "https://a.example/?x=/"],
        ] {
            assert_eq!(find(pair[0], pair[1], false), Some(UriMatch::Same));
            assert_eq!(find(pair[1], pair[0], false), Some(UriMatch::Same));
            assert_eq!(spellings(pair[0]), pair);
            assert_eq!(spellings(pair[1]), pair);
        }
        for other in [
            "https://a.example.evil.example",
            "https://a.example@evil.example",
            "https://a.example//",
            "https://a.example#",
            "https://a.example\\",
        ] {
            assert_eq!(find("https://a.example", other, true), None, "{other}");
        }
        assert_eq!(
            spellings("https://a.example/cb"),
            ["https://a.example/cb"; 2]
        );
        assert_eq!(find("oc://ios", "oc://ios/", true), None);
    }

    #[test]
    fn programs_on_the_device_use_any_port() {
        let other_port = Some(UriMatch::OtherPort);
        let sent = "http://127.0.0.1:1234/cb";
        assert_eq!(find("http://127.0.0.1/cb", sent, false), other_port);
        assert_eq!(find("http://127.0.0.1:80/cb", sent, true), other_port);
        assert_eq!(find("http://127.0.0.1:80/cb", sent, false), None);
        assert_eq!(find("http://[::1]", "http://[::1]:8", true), other_port);
        for other in [
            "http://127.0.0.1:1234/other",
            "http://127.0.0.1:1234@evil.example/cb",
            "http://127.0.0.1:x/cb",
            "http://localhost:1234/cb",
            "https://127.0.0.1:1234/cb",
        ] {
            assert_eq!(find("http://127.0.0.1/cb", other, true), None, "{other}");
        }
    }
}
