//! Agents: the callbacks at which AI agents may receive an authorization code.
//!
//! Anyone can register an agent, so its callback is all that limits where a link can send a code.
//! `http` on loopback is always allowed, because the code stays on the user's device. The operator
//! lists all others, also private schemes, because some of those open web pages.

use crate::config::parse::client_urls::{check_redirect_uri, has_own_scheme};
use crate::config::parse::origin::{Origin, is_local_host, web_origin};

const LOOPBACK_ORIGINS: [&str; 3] = ["http://127.0.0.1", "http://[::1]", "http://localhost"];

#[derive(Debug, Clone)]
pub struct AgentsConfig {
    pub callbacks: AgentCallbacks,
    /// Whether nodes fetch client ID metadata documents.
    pub fetches_documents: bool,
}

/// The value of `agents.callbacks`. A final `/*` stands for one path segment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct AgentCallbacks(pub Vec<String>);

impl AgentCallbacks {
    /// Whether agents may use a callback that has passed [`check_agent_callback`].
    pub fn allows(&self, callback: &str) -> bool {
        let matches = |listed: &String| match listed.strip_suffix('*') {
            Some(start) => callback.strip_prefix(start).is_some_and(is_one_segment),
            None => listed == callback,
        };
        split_loopback(callback).is_some() || self.0.iter().any(matches)
    }
}

fn is_one_segment(text: &str) -> bool {
    let is_unreserved = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
    !matches!(text, "" | "." | "..") && text.bytes().all(is_unreserved)
}

/// The origin of an `http` URL on loopback, without its port, and what follows the port.
pub fn split_loopback(url: &str) -> Option<(&str, &str)> {
    let (origin, rest) = url.split_at(web_origin(url)?.len());
    let is_port = |port: &str| port.parse::<u16>().is_ok();
    let without_port = match origin.rsplit_once(':') {
        Some((start, port)) if is_port(port) => start,
        _ => origin,
    };
    LOOPBACK_ORIGINS
        .contains(&without_port)
        .then_some((without_port, rest))
}

/// Checks that a callback is well-formed, whether or not it is allowed.
///
/// # Errors
/// What to change.
pub fn check_agent_callback(url: &str) -> Result<(), &'static str> {
    // the list is separated by commas in commands and variables
    if url.contains(',') {
        return Err("encode commas as %2C");
    }
    if has_own_scheme(url) {
        return Ok(());
    }
    check_redirect_uri(url, false)
}

/// Whether a callback leads to the server at `public_url`, also under another name of loopback.
pub fn is_own_callback(url: &str, public_url: &Origin) -> bool {
    let origin = web_origin(url).and_then(|origin| origin.parse::<hyper::Uri>().ok());
    origin.is_some_and(|origin| {
        let host = origin.host().unwrap_or_default().trim_end_matches('.');
        let default_port = if url.starts_with("https:") { 443 } else { 80 };
        let is_same_host =
            host == public_url.host() || is_local_host(host) && public_url.is_local();
        is_same_host && origin.port_u16().unwrap_or(default_port) == public_url.port()
    })
}

/// Parses one item of `agents.callbacks`.
pub(crate) fn parse_listed_callback(text: &str) -> Result<String, String> {
    let example = match text.strip_suffix("/*") {
        Some(start) if !start.ends_with(['/', ':']) && !start.contains('?') => format!("{start}/x"),
        _ => text.to_owned(),
    };
    if example.contains('*') {
        return Err("a star can only be the last segment of the path".into());
    }
    check_agent_callback(&example)?;
    Ok(text.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::parse::origin::parse_origin;

    #[test]
    fn only_loopback_and_listed_callbacks_are_allowed() {
        let listed = ["https://a.example/cb", "https://b.example/oauth/*"];
        let listed = AgentCallbacks(listed.map(str::to_owned).to_vec());
        for allowed in [
            "http://localhost",
            "http://127.0.0.1:33418/",
            "http://[::1]:8/cb?x=1",
            "http://[::1]/cb",
            "https://a.example/cb",
            "https://b.example/oauth/aB-1_",
        ] {
            assert!(listed.allows(allowed), "{allowed}");
        }
        for refused in [
            "https://localhost/cb",
            "http://localhost.evil.example/cb",
            "http://localhost:80@evil.example/cb",
            "http://evil.localhost/cb",
            "cursor://app/cb",
            "https://a.example/cb/",
            "https://a.example/cb?next=x",
            "https://b.example/oauth/",
            "https://b.example/oauth/..",
            "https://b.example/oauth/%2e%2e",
            "https://b.example/oauth/a/b",
            "https://b.example/oauth/a?b",
        ] {
            assert!(!listed.allows(refused), "{refused}");
        }
    }

    #[test]
    fn list_refuses_wide_and_unsafe_callbacks() {
        for valid in ["https://a.example/*", "cursor://app/cb", "x.y:/cb/*"] {
            assert_eq!(parse_listed_callback(valid).as_deref(), Ok(valid));
        }
        for invalid in [
            "",
            "*",
            "https://*",
            "https:/*",
            "cursor://*",
            "https://*.example/cb",
            "https://a.example*",
            "https://a.example/cb?to=/*",
            "http://a.example/cb",
            "javascript:alert(1)",
        ] {
            assert!(parse_listed_callback(invalid).is_err(), "{invalid}");
        }
    }

    #[test]
    fn own_origin_is_found_in_all_spellings() {
        for (public_url, callback, is_own) in [
            ("http://localhost:3000", "http://localhost:3000/x", true),
            ("http://localhost:3000", "http://[::1]:3000", true),
            ("http://localhost:3000", "http://localhost:3001/x", false),
            ("http://localhost", "http://127.0.0.1:80/x", true),
            ("https://id.example", "https://id.example.:443/x", true),
            ("https://id.example", "http://localhost:443/x", false),
        ] {
            let public_url = parse_origin(public_url).expect("parse the origin");
            assert_eq!(is_own_callback(callback, &public_url), is_own, "{callback}");
        }
    }
}
