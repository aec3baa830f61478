//! Token format: the texts of access tokens and refresh tokens.
//!
//! An access token is `sja_` and base64url of a MAC, followed by its grant, scopes and deadline.
//! Its key comes from the cluster secret, so that neither a backup nor an app can forge one. A
//! refresh token is `sjr_` and base64url of a random secret, followed by its grant. Secret scanners
//! find both by their prefixes. Personal access tokens have another one, so no token works in the
//! place of another kind. An agent's access token begins with `sjg_`, and that of a device for one
//! host with `sjd_`. Each has a key of its own.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::state::codec;

use super::{OAuth, OauthScopes};
use crate::local::sealed::Sealer;

pub const ACCESS_PREFIX: &str = "sja_";
pub const AGENT_TOKEN_PREFIX: &str = "sjg_";
pub const DEVICE_TOKEN_PREFIX: &str = "sjd_";
const REFRESH_PREFIX: &str = "sjr_";
/// Bytes of the MAC, and of the secret in a refresh token.
const SECRET_BYTES: usize = 32;
/// Most characters of a token. Ours have about 150.
const TOKEN_CHARS_MAX: usize = 512;

#[derive(Clone, Copy)]
pub(super) enum AccessTokenKind {
    App,
    Agent,
    /// An app's token that also opens one host.
    Device,
}

impl AccessTokenKind {
    /// The kind that a token claims to be.
    pub fn of(text: &str) -> Self {
        if text.starts_with(AGENT_TOKEN_PREFIX) {
            Self::Agent
        } else {
            Self::of_app(text)
        }
    }

    /// Like [`of`](Self::of), where only the tokens of operators' apps are valid.
    pub fn of_app(text: &str) -> Self {
        if text.starts_with(DEVICE_TOKEN_PREFIX) {
            Self::Device
        } else {
            Self::App
        }
    }

    fn prefix(self) -> &'static str {
        match self {
            Self::App => ACCESS_PREFIX,
            Self::Agent => AGENT_TOKEN_PREFIX,
            Self::Device => DEVICE_TOKEN_PREFIX,
        }
    }

    /// The key for MACs.
    fn key(self, sealer: &Sealer) -> hmac::Key {
        let purpose = match self {
            Self::App => "access tokens of apps",
            Self::Agent => "access tokens of agents",
            Self::Device => "access tokens of devices",
        };
        hmac::Key::new(hmac::HMAC_SHA256, &sealer.token_key(purpose))
    }
}

/// What an access token says.
#[derive(Serialize, Deserialize)]
#[cfg_attr(test, derive(Debug, PartialEq))]
pub(super) struct AccessToken {
    /// The id of its grant.
    pub grant: String,
    pub scopes: OauthScopes,
    /// In cluster time.
    pub expires_at: Millis,
}

/// The parts of a refresh token.
#[cfg_attr(test, derive(Debug, PartialEq))]
pub(super) struct RefreshToken {
    pub grant: String,
    pub secret: [u8; SECRET_BYTES],
}

impl AccessToken {
    /// `None` if it is forged or has expired. Its grant may have ended.
    ///
    /// # Errors
    /// `Unavailable` if it seems expired, and the leader cannot confirm this node's time.
    pub async fn read(sealer: &Sealer, kind: AccessTokenKind, text: &str) -> Result<Option<Self>> {
        let Some(token) = Self::verify(sealer, kind, text) else {
            return Ok(None);
        };
        if token.expires_at <= sealer.log.now() {
            // a node that has just started follows its own clock until it hears from the leader
            sealer.log.refresh().await?;
        }
        Ok((token.expires_at > sealer.log.now()).then_some(token))
    }

    /// Reads a token, and calls `find_grant` with the id of its grant. `None` if either is invalid.
    ///
    /// # Errors
    /// Those of [`read`](Self::read) and of `find_grant`.
    pub async fn read_with_grant<T, F>(
        sealer: &Sealer,
        kind: AccessTokenKind,
        text: &str,
        find_grant: impl FnOnce(String) -> F,
    ) -> Result<Option<(Self, T)>>
    where
        F: Future<Output = Result<Option<T>>>,
    {
        let confirmed = sealer.log.last_confirmation();
        let Some(token) = Self::read(sealer, kind, text).await? else {
            return Ok(None);
        };
        let grant = find_grant(token.grant.clone()).await?;
        // a node that has caught up meanwhile may have learnt that the key was withdrawn
        if sealer.log.last_confirmation() != confirmed && Self::verify(sealer, kind, text).is_none()
        {
            return Ok(None);
        }
        Ok(grant.map(|grant| (token, grant)))
    }

    fn verify(sealer: &Sealer, kind: AccessTokenKind, text: &str) -> Option<Self> {
        let (mac, content) = split(kind.prefix(), text)?;
        hmac::verify(&kind.key(sealer), &content, &mac).ok()?;
        codec::decode(&content).ok()
    }
}

impl RefreshToken {
    pub fn to_text(&self) -> String {
        join(REFRESH_PREFIX, &self.secret, self.grant.as_bytes())
    }

    pub fn parse(text: &str) -> Option<Self> {
        let (secret, grant) = split(REFRESH_PREFIX, text)?;
        Some(Self {
            grant: String::from_utf8(grant).ok()?,
            secret,
        })
    }
}

impl OAuth {
    pub(super) fn create_access_token(
        &self,
        kind: AccessTokenKind,
        grant: &str,
        scopes: OauthScopes,
        lifetime_ms: i64,
    ) -> String {
        let expires_at = self.log.now().saturating_add(lifetime_ms);
        let content = codec::encode(&AccessToken {
            grant: grant.to_owned(),
            scopes,
            expires_at,
        });
        join(
            kind.prefix(),
            hmac::sign(&kind.key(&self.sealer), &content).as_ref(),
            &content,
        )
    }
}

fn join(prefix: &str, secret: &[u8], content: &[u8]) -> String {
    format!(
        "{prefix}{}",
        URL_SAFE_NO_PAD.encode([secret, content].concat())
    )
}

fn split(prefix: &str, text: &str) -> Option<([u8; SECRET_BYTES], Vec<u8>)> {
    let text = text
        .strip_prefix(prefix)
        .filter(|text| text.len() <= TOKEN_CHARS_MAX)?;
    let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
    let (secret, content) = bytes.split_first_chunk::<SECRET_BYTES>()?;
    Some((*secret, content.to_vec()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wiring::Identity;

    #[tokio::test]
    async fn changed_access_tokens_are_refused() {
        let (identity, _) = Identity::with_in_memory_log();
        let text = identity.oauth.create_access_token(
            AccessTokenKind::App,
            "u1:x",
            OauthScopes::EMAIL,
            60_000,
        );
        let token = AccessToken::verify(&identity.oauth.sealer, AccessTokenKind::App, &text)
            .expect("read the token");
        assert_eq!(
            (token.grant.as_str(), token.scopes),
            ("u1:x", OauthScopes::EMAIL)
        );
        for at in 0..text.len() {
            let other = if text.as_bytes()[at] == b'A' {
                'B'
            } else {
                'A'
            };
            let changed = format!("{}{other}{}", &text[..at], &text[at + 1..]);
            assert_eq!(
                AccessToken::verify(&identity.oauth.sealer, AccessTokenKind::App, &changed),
                None,
                "{at}"
            );
        }
        for bad in [
            "",
            "sja_",
            "sja_ä",
            "sja_AAAA",
            &text[4..],
            &format!("sja_{}", "A".repeat(1_000_000)),
        ] {
            assert_eq!(
                AccessToken::verify(&identity.oauth.sealer, AccessTokenKind::App, bad),
                None
            );
        }
    }

    #[tokio::test]
    async fn only_the_leaders_time_expires_a_token() {
        let (identity, log) = Identity::with_in_memory_log();
        let oauth = &identity.oauth;
        let kind = AccessTokenKind::App;
        let text = oauth.create_access_token(kind, "u1:x", OauthScopes::EMAIL, 60_000);
        let read = async |text: &str| AccessToken::read(&oauth.sealer, kind, text).await;
        log.advance(86_400_000);
        assert!(matches!(read(&text).await, Ok(None)));
        log.cut_off();
        assert!(read(&text).await.is_err());
        assert!(matches!(read("sja_forged").await, Ok(None)));
    }

    #[test]
    fn refresh_token_is_read_back() {
        let token = RefreshToken {
            grant: "u1:x".into(),
            secret: [7; 32],
        };
        assert_eq!(RefreshToken::parse(&token.to_text()), Some(token));
        assert_eq!(RefreshToken::parse("sjr_AAAA"), None);
        assert_eq!(RefreshToken::parse(&"sja_A".repeat(20)), None);
    }
}
