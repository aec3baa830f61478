//! Metadata: where a provider's endpoints are, from its discovery document (OpenID Connect
//! Discovery 1.0).
//!
//! The document decides to which servers this node sends requests. It must be that of the
//! configured issuer, and may name only https URLs, or this machine if the issuer is there, too.

use serde::Deserialize;
use serde_json::{Map, Value};
use sojourn_base::config::{ProviderConfig, ProviderKind, is_local_url, parse_server_url};
use uuid::Uuid;

use crate::local::http_client::HttpClient;

/// Part of the issuer that Microsoft names for all tenants. ID tokens contain the id of one tenant
/// there.
const TENANT: &str = "{tenantid}";
/// The tenant of all personal Microsoft accounts.
const CONSUMER_TENANT: &str = "9188040d-6c67-4c5b-b112-36a304b66dad";

/// The members of the discovery document that this program uses, with their names there.
#[derive(Debug, Clone, Default, Deserialize)]
pub struct Metadata {
    pub issuer: String,
    pub authorization_endpoint: String,
    pub token_endpoint: String,
    /// Empty: no ID tokens.
    #[serde(default)]
    pub jwks_uri: String,
    /// Empty: none.
    #[serde(default)]
    pub userinfo_endpoint: String,
    #[serde(default)]
    scopes_supported: Vec<String>,
    #[serde(default)]
    claims_supported: Vec<String>,
    #[serde(default)]
    token_endpoint_auth_methods_supported: Vec<String>,
    #[serde(default)]
    pub authorization_response_iss_parameter_supported: bool,
}

impl Metadata {
    /// The metadata of a provider, from its issuer or, for GitHub, from its manual.
    ///
    /// # Errors
    /// Why there is none, for the log.
    pub async fn fetch(http: HttpClient, config: ProviderConfig) -> Result<Self, String> {
        if config.kind == ProviderKind::Github {
            return Ok(Self::of_github(&config.issuer));
        }
        let url = format!(
            "{}/.well-known/openid-configuration",
            config.issuer.trim_end_matches('/')
        );
        let answer = http
            .get(&url, None)
            .await
            .map_err(|why| format!("{url}: {why}"))?;
        let metadata = answer.parse().and_then(Self::read);
        let metadata = metadata.map_err(|why| format!("{url}: {why}"))?;
        metadata
            .check(&config)
            .map_err(|why| format!("{url}: {why}"))?;
        Ok(metadata)
    }

    /// Reads a discovery document. Some providers write `null` for what they do not have.
    fn read(mut document: Map<String, Value>) -> Result<Self, String> {
        document.retain(|_, value| !value.is_null());
        serde_json::from_value(Value::Object(document))
            .map_err(|e| format!("the answer cannot be read: {e}"))
    }

    fn of_github(issuer: &str) -> Self {
        let issuer = issuer.trim_end_matches('/');
        let api = match issuer.strip_prefix("https://") {
            // companies with data residency are below ghe.com
            Some(host) if host == "github.com" || host.ends_with(".ghe.com") => {
                format!("https://api.{host}")
            }
            _ => format!("{issuer}/api/v3"),
        };
        Self {
            issuer: issuer.to_owned(),
            authorization_endpoint: format!("{issuer}/login/oauth/authorize"),
            token_endpoint: format!("{issuer}/login/oauth/access_token"),
            userinfo_endpoint: format!("{api}/user"),
            token_endpoint_auth_methods_supported: vec!["client_secret_post".to_owned()],
            ..Self::default()
        }
    }

    fn check(&self, config: &ProviderConfig) -> Result<(), String> {
        let is_expected = match config.kind {
            // a domain in the setting becomes the id of the tenant here
            ProviderKind::Microsoft => host_of(&self.issuer) == host_of(&config.issuer),
            _ => self.issuer.trim_end_matches('/') == config.issuer.trim_end_matches('/'),
        };
        if !is_expected {
            return Err(format!("it is for another issuer, {:?}", self.issuer));
        }
        let is_issuer_local = parse_server_url(&config.issuer).is_ok_and(|url| is_local_url(&url));
        let userinfo = Some(&self.userinfo_endpoint).filter(|url| !url.is_empty());
        let endpoints = [
            &self.authorization_endpoint,
            &self.token_endpoint,
            &self.jwks_uri,
        ];
        for endpoint in endpoints.into_iter().chain(userinfo) {
            let url = parse_server_url(endpoint)
                .map_err(|why| format!("it names {endpoint:?}: {why}"))?;
            if is_local_url(&url) && !is_issuer_local {
                return Err(format!("it names this machine: {endpoint:?}"));
            }
        }
        Ok(())
    }

    /// Whether `issuer` is the one of this provider.
    pub fn is_issuer(&self, issuer: &str) -> bool {
        matches_issuer(&self.issuer, issuer)
    }

    pub fn supports_scope(&self, scope: &str) -> bool {
        self.scopes_supported.is_empty() || self.names_scope(scope)
    }

    pub fn names_scope(&self, scope: &str) -> bool {
        self.scopes_supported
            .iter()
            .any(|supported| supported == scope)
    }

    /// Whether ID tokens can contain the claim. A provider that lists none may support any.
    pub fn may_support_claim(&self, claim: &str) -> bool {
        self.claims_supported.is_empty()
            || self
                .claims_supported
                .iter()
                .any(|supported| supported == claim)
    }

    /// Whether the client sends its secret in the header `Authorization`, which is the default, or
    /// else in the form.
    pub fn uses_basic_authentication(&self) -> bool {
        let methods = &self.token_endpoint_auth_methods_supported;
        methods.is_empty() || methods.iter().any(|method| method == "client_secret_basic")
    }
}

/// Whether a pattern stands for this issuer. Only Microsoft's patterns differ from the issuer, by
/// the id of the tenant.
pub(super) fn matches_issuer(pattern: &str, issuer: &str) -> bool {
    let Some((start, end)) = pattern.split_once(TENANT) else {
        return pattern == issuer;
    };
    let tenant = issuer.strip_circumfix(start, end);
    tenant
        .is_some_and(|id| !id.is_empty() && id.bytes().all(|b| b.is_ascii_hexdigit() || b == b'-'))
}

/// Whether a provider with these settings may sign in the accounts of `issuer`. Asks no server.
pub(super) fn may_have_issuer(config: &ProviderConfig, issuer: &str) -> bool {
    if config.kind != ProviderKind::Microsoft {
        return issuer.trim_end_matches('/') == config.issuer.trim_end_matches('/');
    }
    let tenant = tenant_of(issuer);
    let admits_tenant = match tenant_of(&config.issuer) {
        "consumers" => tenant == CONSUMER_TENANT,
        "organizations" => tenant != CONSUMER_TENANT,
        id if Uuid::try_parse(id).is_ok() => tenant.eq_ignore_ascii_case(id),
        // `common`, or a domain, whose tenant only the discovery document names
        _ => true,
    };
    admits_tenant && host_of(issuer) == host_of(&config.issuer)
}

/// The first segment of the path, where Microsoft's issuers name the tenant.
fn tenant_of(issuer: &str) -> &str {
    issuer.split('/').nth(3).unwrap_or_default()
}

/// Host and port of a URL.
fn host_of(url: &str) -> Option<&str> {
    url.split('/').nth(2)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metadata(issuer: &str, server: &str) -> Metadata {
        Metadata {
            issuer: issuer.into(),
            authorization_endpoint: format!("{server}/authorize"),
            token_endpoint: format!("{server}/token?p=a"),
            jwks_uri: format!("{server}/keys"),
            ..Metadata::default()
        }
    }

    #[test]
    fn discovery_cannot_lead_to_internal_services() {
        const ISSUER: &str = "https://id.example.com";
        let config = |issuer: &str| ProviderConfig::for_tests(ProviderKind::Oidc, issuer);
        let check = |issuer: &str, server: &str| metadata(issuer, server).check(&config(issuer));
        assert_eq!(check(ISSUER, "https://login.example.net"), Ok(()));
        assert_eq!(
            check("http://127.0.0.1:4100", "http://localhost:4100"),
            Ok(())
        );
        for server in [
            "http://id.example.com",
            "http://169.254.169.254",
            "https://localhost",
            "file://x",
            "",
            "//x",
        ] {
            assert!(check(ISSUER, server).is_err(), "{server}");
        }
        let userinfo_endpoint = "https://[::1]/userinfo".to_owned();
        let metadata = Metadata {
            userinfo_endpoint,
            ..metadata(ISSUER, ISSUER)
        };
        assert!(metadata.check(&config(ISSUER)).is_err());
    }

    #[test]
    fn document_of_another_issuer_is_refused() {
        let check = |kind, configured: &str, named: &str| {
            metadata(named, "https://id.example.com")
                .check(&ProviderConfig::for_tests(kind, configured))
                .is_ok()
        };
        assert!(check(
            ProviderKind::Oidc,
            "https://id.example.com",
            "https://id.example.com/"
        ));
        assert!(!check(
            ProviderKind::Oidc,
            "https://id.example.com",
            "https://id.example.com/other"
        ));
        let common = "https://login.microsoftonline.com/common/v2.0";
        let all = "https://login.microsoftonline.com";
        assert!(check(
            ProviderKind::Microsoft,
            common,
            &format!("{all}/{{tenantid}}/v2.0")
        ));
        assert!(!check(
            ProviderKind::Microsoft,
            common,
            "https://login.example.com/{tenantid}/v2.0"
        ));
        assert!(!check(
            ProviderKind::Oidc,
            common,
            &format!("{all}/{{tenantid}}/v2.0")
        ));
    }

    #[test]
    fn settings_of_microsoft_admit_their_tenants() {
        const OWN: &str = "0f3c0000-0000-4000-8000-000000000001";
        const OTHER: &str = "0f3c0000-0000-4000-8000-000000000002";
        let issuer = |tenant: &str| format!("https://login.microsoftonline.com/{tenant}/v2.0");
        for (setting, tenant, is_admitted) in [
            ("common", OWN, true),
            ("example.com", OWN, true),
            ("organizations", OWN, true),
            ("organizations", CONSUMER_TENANT, false),
            ("consumers", OWN, false),
            (OWN, OWN, true),
            (OWN, OTHER, false),
        ] {
            let config = ProviderConfig::for_tests(ProviderKind::Microsoft, &issuer(setting));
            let found = may_have_issuer(&config, &issuer(tenant));
            assert_eq!(found, is_admitted, "{setting} {tenant}");
            assert!(!may_have_issuer(&config, "https://id.example.com"));
        }
    }

    #[test]
    fn tenant_replaces_pattern_of_microsoft() {
        let pattern = "https://login.microsoftonline.com/{tenantid}/v2.0";
        assert!(matches_issuer(
            pattern,
            "https://login.microsoftonline.com/9188040d-6c67-4c5b/v2.0"
        ));
        for other in ["9188040d/x", "", "{tenantid}", "9188040d/../common"] {
            assert!(
                !matches_issuer(
                    pattern,
                    &format!("https://login.microsoftonline.com/{other}/v2.0")
                ),
                "{other}"
            );
        }
        assert!(!matches_issuer("https://a.example", "https://a.example/"));
    }

    #[test]
    fn only_a_list_of_claims_rules_one_out() {
        let supports = |claims: &[&str]| {
            let claims_supported = claims.iter().map(|claim| (*claim).to_owned()).collect();
            Metadata {
                claims_supported,
                ..Metadata::default()
            }
            .may_support_claim("auth_time")
        };
        assert!(supports(&[]) && supports(&["sub", "auth_time"]) && !supports(&["sub", "email"]));
    }

    #[test]
    fn github_api_follows_the_issuer() {
        assert_eq!(
            Metadata::of_github("https://github.com").userinfo_endpoint,
            "https://api.github.com/user"
        );
        assert_eq!(
            Metadata::of_github("https://example.ghe.com").userinfo_endpoint,
            "https://api.example.ghe.com/user"
        );
        let own = Metadata::of_github("https://git.example.com/");
        assert_eq!(own.userinfo_endpoint, "https://git.example.com/api/v3/user");
        assert!(
            !own.uses_basic_authentication() && Metadata::default().uses_basic_authentication()
        );
    }
}
