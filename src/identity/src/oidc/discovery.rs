//! Discovery: describes the endpoints and what they support, so that apps need only the issuer's
//! URL (OpenID Connect Discovery, RFC 8414).

use serde_json::{Value, json};
use sojourn_base::config::SignupPolicy;

use super::token::DEVICE_GRANT_TYPE;
use super::{MACHINE_GRANT_TYPE, OAuth, OauthScopes};

/// The claims that ID tokens can contain, besides attributes and those that every token has.
const CLAIMS: [&str; 15] = [
    "sub",
    "name",
    "given_name",
    "family_name",
    "preferred_username",
    "locale",
    "email",
    "email_verified",
    "groups",
    "auth_time",
    "acr",
    "amr",
    "sid",
    "nonce",
    "at_hash",
];

impl OAuth {
    /// The name under which this server signs tokens: `public_url`.
    pub(super) fn issuer(&self) -> String {
        self.config.load().public_url.to_string()
    }

    /// Names this server as the issuer for a resource (OpenID Connect Discovery, 2). The answer is
    /// the same for all, so it does not tell who has an account.
    pub fn webfinger(&self, resource: &str) -> Value {
        json!({
            "subject": resource,
            "links": [{"rel": "http://openid.net/specs/connect/1.0/issuer", "href": self.issuer()}],
        })
    }

    /// The document behind `/.well-known/openid-configuration`.
    pub fn openid_configuration(&self) -> Value {
        let issuer = self.issuer();
        let url = |path: &str| format!("{issuer}{path}");
        let client_auth_methods = ["client_secret_basic", "client_secret_post", "none"];
        let grant_types = [
            "authorization_code",
            "refresh_token",
            MACHINE_GRANT_TYPE,
            DEVICE_GRANT_TYPE,
        ];
        let settings = self.config.load();
        let attributes = settings.users.attributes.iter();
        let own_claims = attributes
            .map(|it| it.claim.as_str())
            .filter(|claim| !claim.is_empty() && !CLAIMS.contains(claim));
        let claims: Vec<&str> = CLAIMS.into_iter().chain(own_claims).collect();
        let languages: Vec<&str> = settings
            .languages
            .offered
            .iter()
            .map(|it| it.tag())
            .collect();
        let mut prompts = vec!["none", "login", "consent", "select_account"];
        if settings.users.signup == SignupPolicy::Open {
            prompts.push("create");
        }
        let mut metadata = json!({
            "issuer": issuer,
            "authorization_endpoint": url("/oauth/authorize"),
            "token_endpoint": url("/oauth/token"),
            "userinfo_endpoint": url("/oauth/userinfo"),
            "jwks_uri": url("/oauth/jwks"),
            "revocation_endpoint": url("/oauth/revoke"),
            "introspection_endpoint": url("/oauth/introspect"),
            "end_session_endpoint": url("/oauth/logout"),
            "device_authorization_endpoint": url("/oauth/device"),
            "scopes_supported": OauthScopes::all().names(),
            "response_types_supported": ["code"],
            "response_modes_supported": ["query", "form_post"],
            "grant_types_supported": grant_types,
            "subject_types_supported": ["public"],
            "id_token_signing_alg_values_supported": ["RS256"],
            "token_endpoint_auth_methods_supported": client_auth_methods,
            "revocation_endpoint_auth_methods_supported": client_auth_methods,
            "introspection_endpoint_auth_methods_supported": ["client_secret_basic"],
            "code_challenge_methods_supported": ["S256"],
            "prompt_values_supported": prompts,
            "acr_values_supported": ["1", "2"],
            "claims_supported": claims,
            "ui_locales_supported": languages,
            "authorization_response_iss_parameter_supported": true,
            "backchannel_logout_supported": true,
            "backchannel_logout_session_supported": true,
            // only the claim `groups` is read from it
            "claims_parameter_supported": false,
            "request_parameter_supported": false,
            "request_uri_parameter_supported": false,
        });
        if self.agents.are_offered() {
            metadata["registration_endpoint"] = json!(url("/oauth/register"));
            metadata["client_id_metadata_document_supported"] =
                json!(settings.agents.fetches_documents);
        }
        metadata
    }
}
