//! Resource: the URL of the one service for which a user allows an agent (RFC 8707).
//!
//! A resource covers its host at its path and below. Like access rules, it ignores the scheme and
//! the port.

use sojourn_access::{AccessTarget, split_web_uri};
use sojourn_base::config::web_origin;
use sojourn_base::limits;

use crate::oidc::{Fields, OauthError, refuse};
use crate::tokens::keys::Coverage;

/// A URL with its host in lower case, and without a query and a final slash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AgentResource(pub(super) String);

impl AgentResource {
    /// `None` if the URL is malformed, or if services could read its path in several ways.
    pub fn parse(url: &str) -> Option<Self> {
        let url = url.split_once('?').map_or(url, |(start, _)| start);
        let is_plain = |byte: u8| byte.is_ascii_graphic() && !b"\"#<>\\".contains(&byte);
        if url.len() > limits::openid::AGENT_URL_BYTES_MAX || !url.bytes().all(is_plain) {
            return None;
        }
        let target = AccessTarget::of_url(url).ok()?;
        let (origin, path) = url.split_at(web_origin(url)?.len());
        let path = path.trim_suffix('/');
        let resource = Self(format!("{}{path}", origin.to_ascii_lowercase()));
        resource.coverage()?.covers(&target).then_some(resource)
    }

    pub fn url(&self) -> &str {
        &self.0
    }

    /// As access rules name it.
    pub fn host(&self) -> String {
        let request = self.request("GET");
        request.map_or_else(String::new, |it| it.host().to_owned())
    }

    /// A request for the resource itself.
    pub(super) fn request(&self, method: &'static str) -> Option<AccessTarget<'_>> {
        let (host, path) = split_web_uri(&self.0)?;
        AccessTarget::parse(host, path, Some(method)).ok()
    }

    /// The URL with only the first `depth` segments of the path; `None` if it has no more.
    pub(super) fn ancestor(&self, depth: usize) -> Option<Self> {
        // the first two slashes follow the scheme
        let (end, _) = self.0.match_indices('/').nth(depth + 2)?;
        Self::parse(&self.0[..end])
    }

    /// Whether a request is for this very host and path.
    pub(super) fn is_target_of(&self, target: &AccessTarget<'_>) -> bool {
        self.request("GET")
            .is_some_and(|own| own.host() == target.host() && own.path() == target.path())
    }

    /// Whether a request is for this URL or one below, however the service reads its path.
    pub(super) fn covers(&self, target: &AccessTarget<'_>) -> bool {
        self.coverage().is_some_and(|it| it.covers(target))
    }

    fn coverage(&self) -> Option<Coverage> {
        let own = self.request("GET")?;
        Some(Coverage::of_path(own.host(), own.path()?))
    }
}

/// Whether each `resource` of a request is a spelling of `url`. RFC 8707 allows several.
pub(super) fn names_only(url: &str, fields: &Fields) -> bool {
    fields
        .iter()
        .filter(|(name, sent)| name == "resource" && !sent.is_empty())
        .all(|(_, sent)| AgentResource::parse(sent).is_some_and(|it| it.0 == url))
}

/// Checks that a request for tokens names no other resource than `allowed`, which is empty for an
/// operator's app.
///
/// # Errors
/// `invalid_target`.
pub(in crate::oidc) fn check_same_resource(
    allowed: &str,
    fields: &Fields,
) -> Result<(), OauthError> {
    if allowed.is_empty() || names_only(allowed, fields) {
        return Ok(());
    }
    let why = "The resource is not the one of the authorization request.";
    Err(refuse("invalid_target", why))
}

/// What the audit log calls the service of a code or a grant: the app, or the host of an agent's
/// resource.
pub(in crate::oidc) fn name_service(app: &str, resource: &str) -> String {
    AgentResource::parse(resource).map_or_else(|| app.to_owned(), |it| it.host())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spellings_of_a_resource_are_equal() {
        for url in ["https://A.example/Mcp/", "https://a.example/Mcp?x=/"] {
            let resource = AgentResource::parse(url).expect("parse the resource");
            assert_eq!(resource.url(), "https://a.example/Mcp");
        }
        for root in ["http://a.example:81", "http://a.example:81/"] {
            let resource = AgentResource::parse(root).expect("parse the resource");
            assert_eq!(resource.url(), "http://a.example:81");
        }
    }

    #[test]
    fn ancestor_keeps_whole_segments() {
        let resource = AgentResource::parse("https://a.example:81/%C3%A4/sse");
        let resource = resource.expect("parse the resource");
        let ancestor = |depth| resource.ancestor(depth).map(|it| it.0);
        assert_eq!(ancestor(0).as_deref(), Some("https://a.example:81"));
        assert_eq!(ancestor(1).as_deref(), Some("https://a.example:81/%C3%A4"));
        assert_eq!(ancestor(2), None);
    }

    #[test]
    fn ambiguous_resources_are_refused() {
        let long = format!("https://a.example/{}", "a".repeat(255));
        for url in [
            "",
            "a.example/mcp",
            "https://",
            "https://*.example/mcp",
            "https://ada@a.example/mcp",
            "https://a.example/mcp#x",
            "https://a.example/mcp//",
            "https://a.example/a/../mcp",
            "https://a.example/a%2Fmcp",
            "https://a.example/\"",
            "https://a.example/ä",
            &long,
        ] {
            assert_eq!(AgentResource::parse(url), None, "{url}");
        }
    }
}
