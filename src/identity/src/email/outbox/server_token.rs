//! Server token: the access token with which a node signs in at a mail server that accepts no
//! passwords, by client credentials (RFC 6749, section 4.4).

use std::time::Duration;

use serde_json::Value;
use sojourn_base::config::{Secret, SmtpOauth, hide_secrets};

use super::Outbox;
use crate::local::http_client::parse_json;

/// Most characters of a refusal that are kept: the server chooses the text.
const REFUSAL_CHARS_MAX: usize = 160;

/// An access token for the mail server.
pub struct MailServerToken {
    pub token: Secret,
    /// Zero if the answer names none.
    pub lifetime: Duration,
}

impl Outbox {
    /// Requests a new token.
    ///
    /// # Errors
    /// Why there is none, for the log.
    pub async fn request_mail_server_token(
        &self,
        oauth: &SmtpOauth,
        client_secret: &Secret,
    ) -> Result<MailServerToken, String> {
        let form = [
            ("grant_type", "client_credentials"),
            ("client_id", &oauth.client_id),
            ("client_secret", client_secret.expose()),
            ("scope", &oauth.scope),
        ];
        let answer = self
            .http_client
            .post_form(&oauth.token_url, &form, None)
            .await?;
        let document: Value = parse_json(&answer.body).unwrap_or_default();
        let text = |name: &str| document[name].as_str().unwrap_or_default();
        if answer.status != 200 || text("access_token").is_empty() {
            // only the description tells an expired secret from a wrong one
            let refusal = format!("{} {}", text("error"), text("error_description"));
            let refusal: String = hide_secrets(&refusal, &[client_secret.expose()])
                .chars()
                .filter(|c| !c.is_control())
                .take(REFUSAL_CHARS_MAX)
                .collect();
            return Err(format!("status {} {}", answer.status, refusal.trim()));
        }
        let lifetime_secs = document["expires_in"]
            .as_u64()
            .or_else(|| text("expires_in").parse().ok());
        Ok(MailServerToken {
            token: Secret::new(text("access_token")),
            lifetime: Duration::from_secs(lifetime_secs.unwrap_or(0)),
        })
    }
}
