//! Client ID: how an agent says who it is, by dynamic registration (RFC 7591) or by a document.
//!
//! A registration is contained in its ID: `sjc_` and base64url of the number of callbacks, a digest
//! of each, and the name. The ID is not signed. Anyone may register, so a signature would protect
//! nothing, and a new cluster secret would invalidate all IDs.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};
use sojourn_access::split_web_uri;
use sojourn_base::config::{check_redirect_uri, split_loopback};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::limits::openid::{
    AGENT_CALLBACKS_MAX, AGENT_NAME_BYTES_MAX, AGENT_REGISTRATION_BYTES_MAX, AGENT_URL_BYTES_MAX,
};
use sojourn_store::state::OauthClient;
use utoipa::ToSchema;

use super::Agents;
use crate::oidc::client::OauthApp;
use crate::oidc::{OauthError, refuse};

const PREFIX: &str = "sjc_";

type CallbackDigest = [u8; 8];

pub(in crate::oidc) enum AgentId {
    Registered {
        name: String,
        callbacks: Vec<CallbackDigest>,
    },
    /// The ID is the URL of a metadata document.
    Document,
}

/// The members of a registration that are read.
#[derive(Deserialize)]
struct RegistrationRequest {
    client_name: Option<String>,
    #[serde(default)]
    redirect_uris: Vec<String>,
}

/// A registered agent.
#[derive(Debug, Serialize, ToSchema)]
pub struct AgentRegistration {
    client_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    client_name: Option<String>,
    redirect_uris: Vec<String>,
    /// Always `none`: agents have no secret, and use PKCE.
    token_endpoint_auth_method: &'static str,
    grant_types: Vec<&'static str>,
    response_types: Vec<&'static str>,
}

impl AgentId {
    fn parse(id: &str) -> Option<Self> {
        if id.len() > AGENT_URL_BYTES_MAX {
            return None;
        }
        let Some(encoded) = id.strip_prefix(PREFIX) else {
            return is_document_url(id).then_some(Self::Document);
        };
        let bytes = URL_SAFE_NO_PAD.decode(encoded).ok()?;
        let (count, rest) = bytes.split_first()?;
        let count = Some(usize::from(*count)).filter(|it| *it <= AGENT_CALLBACKS_MAX)?;
        let (digests, name) = rest.split_at_checked(count * size_of::<CallbackDigest>())?;
        Some(Self::Registered {
            // anyone can write an ID without registering
            name: clean_name(str::from_utf8(name).ok()?),
            callbacks: digests.as_chunks().0.to_vec(),
        })
    }
}

fn is_document_url(id: &str) -> bool {
    let has_path = split_web_uri(id).is_some_and(|(_, path)| path != "/");
    let has_encoded_dot = id.contains("%2e") || id.contains("%2E");
    id.starts_with("https://")
        && has_path
        && !id.contains('?')
        && !has_encoded_dot
        && check_redirect_uri(id, false).is_ok()
}

/// Identifies a callback. On loopback the port is left out, because an agent takes any free one.
pub(super) fn digest_callback(callback: &str) -> CallbackDigest {
    let digest: [u8; 32] = match split_loopback(callback) {
        Some((origin, "")) => Sha256::digest(format!("{origin}/")),
        Some((origin, rest)) => Sha256::digest(format!("{origin}{rest}")),
        None => Sha256::digest(callback),
    }
    .into();
    std::array::from_fn(|at| digest[at])
}

/// The name as pages and logs show it: short, and without characters that hide or reorder text.
pub(super) fn clean_name(name: &str) -> String {
    let is_shown = |c: &char| c.is_alphanumeric() || c.is_ascii_graphic() || *c == ' ';
    let name: String = name.chars().filter(is_shown).collect();
    let name = name.trim_start();
    let cut = &name[..name.floor_char_boundary(AGENT_NAME_BYTES_MAX)];
    cut.trim_end().to_owned()
}

impl OauthApp {
    /// The agent with this client ID, as a native app without a secret.
    pub(in crate::oidc) fn of_agent(client_id: &str) -> Self {
        Self {
            name: client_id.to_owned(),
            created_at: 0,
            client: OauthClient {
                is_native: true,
                ..OauthClient::default()
            },
        }
    }
}

impl Agents {
    /// The agent that a client ID names; `None` if it names none, or an operator's app.
    pub(in crate::oidc) async fn find_id(&self, client_id: &str) -> Result<Option<AgentId>> {
        let agent = AgentId::parse(client_id);
        if agent.is_none() || self.apps.find_oauth_app(client_id).await?.is_some() {
            return Ok(None);
        }
        Ok(agent)
    }

    /// Registers an agent, without storing anything. Callbacks that are not allowed are refused
    /// only when they are used, because some agents register all that they have.
    ///
    /// # Errors
    /// `invalid_client_metadata`, `invalid_redirect_uri`; `NotFound` if no rule accepts agents.
    pub fn register(&self, body: &[u8]) -> Result<AgentRegistration, OauthError> {
        if !self.are_offered() {
            return Err(Error::NotFound(ObjectKind::Endpoint).into());
        }
        let body = Some(body).filter(|it| it.len() <= AGENT_REGISTRATION_BYTES_MAX);
        let request = body.and_then(|it| serde_json::from_slice::<RegistrationRequest>(it).ok());
        let Some(request) = request else {
            let why = "Send a JSON object of at most 8 KiB, with redirect_uris and client_name.";
            return Err(refuse("invalid_client_metadata", why));
        };
        let count = u8::try_from(request.redirect_uris.len()).unwrap_or(u8::MAX);
        if !(1..=AGENT_CALLBACKS_MAX).contains(&count.into()) {
            let why = format!("Send 1 to {AGENT_CALLBACKS_MAX} redirect_uris.");
            return Err(refuse("invalid_redirect_uri", why));
        }
        let name = clean_name(&request.client_name.unwrap_or_default());
        let callbacks = request.redirect_uris.iter();
        let mut bytes = vec![count];
        bytes.extend(callbacks.flat_map(|it| digest_callback(it)));
        bytes.extend(name.as_bytes());
        Ok(AgentRegistration {
            client_id: format!("{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes)),
            client_name: Some(name).filter(|it| !it.is_empty()),
            redirect_uris: request.redirect_uris,
            token_endpoint_auth_method: "none",
            grant_types: vec!["authorization_code", "refresh_token"],
            response_types: vec!["code"],
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_client_ids_name_no_agent() {
        assert!(AgentId::parse("https://a.example:8443/client.json").is_some());
        let long = format!("https://a.example/{}", "a".repeat(255));
        for id in [
            "wiki",
            "sjc_",
            "sjc_ä",
            "sjc_AQ",
            "sjc__w",
            "http://localhost/client.json",
            "https://a.example",
            "https://a.example/",
            "https://ada@a.example/client.json",
            "https://a.example/client.json?x",
            "https://a.example/client.json#x",
            "https://a.example/a/../client.json",
            "https://a.example/a/%2E%2e/client.json",
            &long,
        ] {
            assert!(AgentId::parse(id).is_none(), "{id}");
        }
    }

    #[test]
    fn names_are_short_and_visible() {
        assert_eq!(clean_name(" Zoë\u{202e}\n (2.0) "), "Zoë (2.0)");
        assert_eq!(clean_name(&"語".repeat(30)), "語".repeat(21));
    }
}
