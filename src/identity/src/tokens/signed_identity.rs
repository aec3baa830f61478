//! Signed identity: a JSON web token that tells a service behind a proxy who asks (RFC 9068).
//!
//! A signature takes half a millisecond, so a token is reused for a minute. The cache finds it by the
//! digest of its claims: after a change of the user or of the settings, no outdated token matches.

use std::collections::HashMap;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use sha2::{Digest as _, Sha256};
use sojourn_access::MACHINE_PREFIX;
use sojourn_base::clock::Millis;
use sojourn_base::config::RemoteUser;
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::User;

use crate::local::live_config::{ActiveSettings, LiveConfig};
use crate::oidc::signing_keys::SigningKeyStore;

/// The `typ` in the header of each token.
pub(crate) const TOKEN_TYPE: &str = "at+jwt";
const LIFETIME_SECS: i64 = 300;
/// So a service gets tokens that are valid for at least four more minutes.
const REUSE_MS: Millis = 60_000;
/// About 10 MB with tokens of the usual size.
const CACHED_TOKENS_MAX: usize = 10_000;

type ClaimsDigest = [u8; 32];

/// Tokens, and when they were signed.
#[derive(Default)]
pub(crate) struct TokenCache(HashMap<ClaimsDigest, (Bytes, Millis)>);

impl TokenCache {
    /// The token and its age.
    fn get(&self, claims: &ClaimsDigest, now: Millis) -> Option<(Bytes, Millis)> {
        let (token, signed_at) = self.0.get(claims)?;
        (now - signed_at < REUSE_MS).then(|| (token.clone(), now - signed_at))
    }

    fn insert(&mut self, claims: ClaimsDigest, token: Bytes, now: Millis) {
        if self.0.len() >= CACHED_TOKENS_MAX {
            self.0
                .retain(|_, (_, signed_at)| now - *signed_at < REUSE_MS);
        }
        if self.0.len() < CACHED_TOKENS_MAX {
            self.0.insert(claims, (token, now));
        }
    }
}

/// Signs the identity that forward auth reports.
pub struct SignedIdentities {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) signing_keys: Arc<SigningKeyStore>,
    pub(crate) cache: Mutex<TokenCache>,
}

impl SignedIdentities {
    /// The token about `user` for the service at `host`. `agent` is the client ID of the agent that
    /// sends the request, if any.
    ///
    /// # Errors
    /// `Unavailable` if there is no signing key yet, and none can be created now.
    pub async fn token_for(&self, user: &User, host: &str, agent: Option<&str>) -> Result<Bytes> {
        let mut claims = identity_claims(&self.config.load(), user, host);
        claims["client_id"] = json!(agent.unwrap_or("sojourn"));
        Ok(self.sign(claims, &[], random_id).await?.0)
    }

    /// The token about the machine with this name for the service at `host`. It lacks the MAC of the
    /// machine's own token, so the service cannot use it to pass a proxy.
    ///
    /// # Errors
    /// As for [`token_for`](Self::token_for).
    pub async fn token_for_machine(&self, name: &str, host: &str) -> Result<Bytes> {
        let claims = self.machine_claims(name, host);
        Ok(self.sign(claims, &[], random_id).await?.0)
    }

    pub(crate) fn machine_claims(&self, name: &str, host: &str) -> Value {
        json!({
            "iss": self.config.load().public_url.to_string(),
            "aud": format!("https://{host}"),
            "sub": format!("{MACHINE_PREFIX}{name}"),
            "client_id": name,
        })
    }

    /// A token with these claims, and the seconds until it expires. `make_id` gets `exp` and returns
    /// `jti`. `id_inputs` is all else that it depends on.
    pub(crate) async fn sign(
        &self,
        mut claims: Value,
        id_inputs: &[u8],
        make_id: impl FnOnce(i64) -> String,
    ) -> Result<(Bytes, i64)> {
        let keys = self.signing_keys.load_signing_keys().await?;
        let now = self.log.now();
        let digest = Sha256::new().chain_update(claims.to_string());
        // a token of a withdrawn key must not be reused
        let digest = digest.chain_update(keys.current_id(now));
        let digest = digest.chain_update(id_inputs).finalize().into();
        if let Some((token, age_ms)) = self.cache.lock().get(&digest, self.log.now()) {
            return Ok((token, LIFETIME_SECS - age_ms / 1_000));
        }
        // services compare these times with their own clocks
        let issued_at = self.log.wall_clock().div_euclid(1_000);
        claims["iat"] = json!(issued_at);
        claims["exp"] = json!(issued_at + LIFETIME_SECS);
        claims["jti"] = json!(make_id(issued_at + LIFETIME_SECS));
        let signed = tokio::task::spawn_blocking(move || keys.sign(TOKEN_TYPE, &claims, now)).await;
        let token = Bytes::from(signed.map_err(|e| Error::internal("signing an identity", e))??);
        self.cache.lock().insert(digest, token.clone(), now);
        Ok((token, LIFETIME_SECS))
    }
}

fn random_id(_expires_at: i64) -> String {
    random::token::<16>()
}

/// The claims that do not depend on the time. They tell no more than the identity headers and the
/// user's id.
fn identity_claims(settings: &ActiveSettings, user: &User, host: &str) -> Value {
    let chosen_groups = settings.access_rules.choose_groups(host, user);
    let mut claims = json!({
        "iss": settings.public_url.to_string(),
        "aud": format!("https://{host}"),
        "sub": user.id,
        "groups": chosen_groups.as_ref().unwrap_or(&user.groups),
    });
    let name = user.profile.name_for_apps();
    if !name.is_empty() {
        claims["name"] = json!(name);
    }
    if user.verified {
        claims["email"] = json!(user.email);
    }
    if settings.web.remote_user == RemoteUser::Username && !user.username.is_empty() {
        claims["preferred_username"] = json!(user.username);
    }
    let defined = settings.users.attributes.iter();
    let attributes: Map<String, Value> = defined
        .filter(|it| !it.header.is_empty())
        .filter_map(|it| Some((it.name.clone(), json!(user.attributes.get(&it.name)?))))
        .collect();
    if !attributes.is_empty() {
        claims["attributes"] = Value::Object(attributes);
    }
    claims
}

#[cfg(test)]
mod tests {
    use super::*;

    fn digest(number: usize) -> ClaimsDigest {
        Sha256::digest(number.to_string()).into()
    }

    #[test]
    fn full_cache_makes_room_only_from_old_tokens() {
        let mut cache = TokenCache::default();
        for number in 0..=CACHED_TOKENS_MAX {
            cache.insert(digest(number), Bytes::new(), 0);
        }
        assert_eq!(cache.0.len(), CACHED_TOKENS_MAX);
        assert!(cache.get(&digest(0), REUSE_MS - 1).is_some());
        assert!(cache.get(&digest(0), REUSE_MS).is_none());
        cache.insert(digest(0), Bytes::new(), REUSE_MS);
        assert_eq!(cache.0.len(), 1);
    }
}
