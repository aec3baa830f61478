//! Document: fetches and checks a client ID metadata document
//! (draft-ietf-oauth-client-id-metadata-document).
//!
//! A visitor chooses the URL, so only a signed-in user who may use the resource causes a fetch. They
//! do not learn why one has failed, because that would tell them about the node's network.

use serde::Deserialize;
use sojourn_base::limits;

use super::Agents;
use super::client_id::{clean_name, digest_callback};
use crate::oidc::{OauthError, refuse};
use crate::{User, Visitor};

const UNUSABLE: &str = "The metadata document that client_id names cannot be fetched, is invalid, or does not \
                        list this redirect_uri. The log of the server has the reason.";

#[derive(Deserialize)]
struct Document {
    client_id: String,
    client_name: Option<String>,
    redirect_uris: Vec<String>,
    token_endpoint_auth_method: Option<String>,
    token_endpoint_auth_methods_supported: Option<Vec<String>>,
}

impl Agents {
    /// The name of the agent whose document is at `url`, if that document lists `callback`.
    ///
    /// # Errors
    /// `invalid_client`; `RateLimited` if the user has caused too many fetches.
    pub(super) async fn fetch_name(
        &self,
        url: &str,
        callback: &str,
        user: &User,
        visitor: &Visitor,
    ) -> Result<String, OauthError> {
        self.rate_limits
            .consume_document_fetch(&user.id, visitor.address)
            .await?;
        let allows_loopback = self.config.load().public_url.is_local();
        let bytes_max = limits::openid::AGENT_DOCUMENT_BYTES_MAX;
        let answer = self
            .http_client
            .get_public(url, bytes_max, allows_loopback)
            .await;
        let name = answer.and_then(|answer| match answer.status {
            200 => read_name(&answer.body, url, callback).map_err(str::to_owned),
            status => Err(format!("the server answers with status {status}")),
        });
        name.map_err(|reason| {
            if let Some(left_out) = self.security_log.allow("agent documents") {
                let user = &user.id;
                tracing::warn!(
                    user,
                    url,
                    reason,
                    left_out,
                    "could not use the metadata document of an agent"
                );
            }
            refuse("invalid_client", UNUSABLE)
        })
    }
}

fn read_name(body: &[u8], url: &str, callback: &str) -> Result<String, &'static str> {
    let document: Document =
        serde_json::from_slice(body).map_err(|_| "the answer is not a metadata document")?;
    if document.client_id != url {
        return Err("its client_id is not its URL");
    }
    let mut listed = document.redirect_uris.iter();
    if !listed.any(|it| digest_callback(it) == digest_callback(callback)) {
        return Err("its redirect_uris lack the callback");
    }
    let preferred = document.token_endpoint_auth_method.as_deref();
    let supported = document.token_endpoint_auth_methods_supported;
    let can_be_public = supported.unwrap_or_default().iter().any(|it| it == "none");
    if preferred.is_some_and(|it| it != "none") && !can_be_public {
        return Err("it does not support the authentication method none");
    }
    Ok(clean_name(&document.client_name.unwrap_or_default()))
}
