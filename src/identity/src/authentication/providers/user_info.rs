//! User info: adds what the ID token leaves out (OpenID Connect Core 1.0, section 5.3).
//!
//! Many providers name address and groups only at this endpoint. The ID token has already proved
//! who the user is, so they are signed in also if the endpoint fails.

use std::time::Duration;

use serde_json::Value;
use sojourn_base::config::ProviderKind;
use sojourn_base::logging::LogLimit;

use super::ProviderFailure;
use super::groups::{ClaimedGroups, find_groups};
use super::id_token::{Claims, SignedToken, text_claim};
use super::metadata::Metadata;
use super::profile::ProviderProfile;
use super::provider::Provider;

/// Limits the log lines about an endpoint that fails.
static LOG_LIMIT: LogLimit = LogLimit::new(Duration::from_secs(60));

impl Provider {
    /// The profile for the claims of a verified ID token.
    pub async fn complete_profile(
        &self,
        mut claims: Claims,
        metadata: &Metadata,
        access_token: &str,
    ) -> Result<ProviderProfile, ProviderFailure> {
        let url = &metadata.userinfo_endpoint;
        if url.is_empty() || !self.lacks_address(&claims) && !self.lacks_groups(&claims) {
            return ProviderProfile::read(&self.config, &claims);
        }
        let mut more = match self.fetch_user_info(metadata, access_token).await {
            Ok(more) => more,
            Err(why) => return self.read_without_user_info(claims, format!("{url}: {why}")),
        };
        if text_claim(&more, "sub") != text_claim(&claims, "sub") {
            return Err(ProviderFailure::Refused(
                "the ID token and the user info are about different users",
            ));
        }
        let email = text_claim(&claims, "email");
        let is_other_address =
            !email.is_empty() && !email.eq_ignore_ascii_case(text_claim(&more, "email"));
        if is_other_address && let Some(verified) = more.get_mut("email_verified") {
            // it says nothing about the address in the ID token
            *verified = Value::Bool(false);
        }
        if email.is_empty() && more.contains_key("email_verified") {
            // the address comes from the user info, so the ID token cannot prove it
            claims.remove("email_verified");
        }
        // those of the ID token take precedence
        more.extend(claims);
        ProviderProfile::read(&self.config, &more)
    }

    /// Whether the user info may contain groups and `email_verified`. Microsoft's never does.
    fn has_full_user_info(&self) -> bool {
        self.config.kind != ProviderKind::Microsoft
    }

    /// `trust_email` makes no difference here: Okta sends `email_verified: false` only in the user
    /// info.
    fn lacks_address(&self, claims: &Claims) -> bool {
        !claims.contains_key("email")
            || self.has_full_user_info() && !claims.contains_key("email_verified")
    }

    fn lacks_groups(&self, claims: &Claims) -> bool {
        let name = &self.config.groups_claim;
        self.has_full_user_info() && !name.is_empty() && find_groups(claims, name).is_none()
    }

    /// The profile from the ID token alone. A failure must not give more than an answer could: the
    /// groups do not change, and only the ID token can prove the address.
    fn read_without_user_info(
        &self,
        mut claims: Claims,
        reason: String,
    ) -> Result<ProviderProfile, ProviderFailure> {
        let lacks_groups = self.lacks_groups(&claims);
        if self.has_full_user_info() {
            claims.entry("email_verified").or_insert(Value::Bool(false));
        }
        let mut profile = match ProviderProfile::read(&self.config, &claims) {
            // the user info might have proved it
            Err(ProviderFailure::AddressNotProved) => {
                return Err(ProviderFailure::Unavailable(reason));
            }
            profile => profile?,
        };
        if let Some(left_out) = LOG_LIMIT.allow() {
            let provider = &self.config.name;
            tracing::warn!(
                provider,
                reason,
                left_out,
                "the user info of a provider cannot be read; only the ID token counts"
            );
        }
        if lacks_groups {
            profile.groups = ClaimedGroups::Unknown(reason);
        }
        Ok(profile)
    }

    /// The claims at the endpoint, which answers with JSON or with a signed token.
    async fn fetch_user_info(
        &self,
        metadata: &Metadata,
        access_token: &str,
    ) -> Result<Claims, String> {
        let authorization = format!("Bearer {access_token}");
        let answer = self
            .http
            .get(&metadata.userinfo_endpoint, Some(&authorization))
            .await?;
        let text = std::str::from_utf8(&answer.body).unwrap_or_default();
        let Some(token) = SignedToken::parse(text.trim()).filter(|_| answer.status == 200) else {
            return answer.parse();
        };
        self.check_signature(&token, metadata)
            .await
            .map_err(|failure| match failure {
                ProviderFailure::UnknownAlgorithm(why) | ProviderFailure::Unavailable(why) => why,
                _ => "the signature is wrong".to_owned(),
            })?;
        // both are optional here (section 5.3.2)
        let has = |name: &str| token.claims.contains_key(name);
        if has("iss") && !metadata.is_issuer(token.text("iss"))
            || has("aud") && !token.has_audience(&self.config.client_id)
        {
            return Err("the answer is from another issuer, or for another client".into());
        }
        Ok(token.claims)
    }
}
