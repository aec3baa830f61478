//! ID token: tells an app who has signed in, signed so that the app can check it (OpenID Connect
//! Core, 2).
//!
//! Its times come from the voters' wall clocks, because apps compare them with their own. Apps send
//! an old ID token back as a hint: it names the session to end, or the user who is expected.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::{limits, random};
use sojourn_store::replicated_log::ReplicatedLog;

use super::OAuth;
use super::claims::{acr, amr};
use super::grant::{Grant, LiveGrant};
use super::signing_keys::SigningKeys;
use super::token::TokenContent;
use crate::visitor::session_handle;

/// Seconds in which an app must accept a logout token.
const LOGOUT_TOKEN_LIFETIME_SECS: i64 = 120;
/// The event that makes a token a logout token (OpenID Connect Back-Channel Logout, 2.4).
const LOGOUT_EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";
/// Most characters of an ID token that comes back. One with 64 long group names has 10,000.
const HINT_CHARS_MAX: usize = 16 << 10;

/// What an ID token of ours says, which may have expired.
#[derive(Debug, Deserialize)]
pub(super) struct IdTokenHint {
    /// The app.
    pub aud: String,
    /// The user.
    pub sub: String,
    /// The session's public handle.
    pub sid: String,
    iss: String,
}

impl OAuth {
    pub(super) async fn create_id_token(
        &self,
        live: &LiveGrant,
        content: &TokenContent<'_>,
        access_token: &str,
    ) -> Result<String> {
        let grant = &live.stored.grant;
        let issued_at = wall_secs(&*self.log, self.log.now());
        let lifetime_secs =
            i64::try_from(limits::openid::APP_TOKEN_LIFETIME.as_secs()).unwrap_or(i64::MAX);
        let mut claims = self.grant_claims(live, content.scopes);
        for (name, value) in [
            ("iss", json!(self.issuer())),
            ("aud", json!(grant.app)),
            ("iat", json!(issued_at)),
            ("exp", json!(issued_at + lifetime_secs)),
            ("acr", json!(acr(&grant.authentication))),
            ("amr", json!(amr(&grant.authentication))),
            ("sid", json!(session_handle(&grant.session))),
            ("at_hash", json!(half_digest(access_token))),
        ] {
            claims.insert(name.to_owned(), value);
        }
        // not every provider tells when its users signed in
        if grant.authentication.at > 0 {
            claims.insert(
                "auth_time".to_owned(),
                json!(wall_secs(&*self.log, grant.authentication.at)),
            );
        }
        if !content.nonce.is_empty() {
            claims.insert("nonce".to_owned(), json!(content.nonce));
        }
        self.sign_token("JWT", Value::Object(claims)).await
    }

    /// A token that tells an app that the session of a grant has ended. It names the user only
    /// if all their sessions have ended: some apps end them all whenever they find `sub`.
    pub(super) async fn create_logout_token(&self, grant: &Grant) -> Result<String> {
        let issued_at = wall_secs(&*self.log, self.log.now());
        let (name, value) = if grant.is_for_all_sessions {
            ("sub", grant.user.clone())
        } else {
            ("sid", session_handle(&grant.session))
        };
        let claims = json!({
            "iss": self.issuer(),
            "aud": grant.app,
            name: value,
            "iat": issued_at,
            "exp": issued_at + LOGOUT_TOKEN_LIFETIME_SECS,
            "jti": random::token::<16>(),
            "events": { LOGOUT_EVENT: {} },
        });
        self.sign_token("logout+jwt", claims).await
    }

    async fn sign_token(&self, kind: &'static str, claims: Value) -> Result<String> {
        let keys = self.signing_keys.load_signing_keys().await?;
        let now = self.log.now();
        // a signature takes half a millisecond
        let sign = move || keys.sign(kind, &claims, now);
        tokio::task::spawn_blocking(sign)
            .await
            .map_err(|e| Error::internal("signing a token", e))?
    }

    /// Reads an ID token that this server has signed, even if it has expired; `None` for any other
    /// text.
    ///
    /// # Errors
    /// `Unavailable` if the keys cannot be read.
    pub(super) async fn read_id_token(&self, token: &str) -> Result<Option<IdTokenHint>> {
        if token.is_empty() || token.len() > HINT_CHARS_MAX {
            return Ok(None);
        }
        let keys = self.signing_keys.load_signing_keys().await?;
        let hint = verify_id_token(&keys, token);
        Ok(hint.filter(|hint| hint.iss == self.issuer()))
    }
}

/// A moment of cluster time by the voters' wall clocks, in seconds since the Unix epoch.
fn wall_secs(log: &dyn ReplicatedLog, at: Millis) -> i64 {
    (log.wall_clock() - (log.now() - at)).div_euclid(1_000)
}

/// The app that an ID token names, whoever has signed it. It proves no more than a `client_id`.
pub(super) fn read_unverified_audience(token: &str) -> Option<String> {
    if token.len() > HINT_CHARS_MAX {
        return None;
    }
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let hint: IdTokenHint = serde_json::from_slice(&claims).ok()?;
    Some(hint.aud)
}

fn verify_id_token(keys: &SigningKeys, token: &str) -> Option<IdTokenHint> {
    // a logout token is no hint
    let claims = keys.verify_token("JWT", token)?;
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims).ok()?).ok()
}

/// The digest that binds an ID token to an access token (OpenID Connect Core, 3.1.3.6).
fn half_digest(text: &str) -> String {
    URL_SAFE_NO_PAD.encode(&Sha256::digest(text)[..16])
}
