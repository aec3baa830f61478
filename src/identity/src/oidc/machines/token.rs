//! Token: the claims of a machine's token, and the MAC in its `jti`.
//!
//! Backups contain the signing keys, and `Remote-Jwt` has the same form. So the signature does not prove
//! that the token endpoint made a token; the MAC does. It covers the secret with which the machine asked, so
//! the token is revoked with that secret.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use serde::Deserialize;
use sojourn_access::{Fit, MACHINE_PREFIX, ServiceRequest};
use sojourn_base::random;

use crate::apps::AppPasswordDigest;

/// Most characters of a token. Ours have about 750.
const TOKEN_CHARS_MAX: usize = 2_048;

/// What the token of a machine says.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct MachineClaims {
    pub iss: String,
    pub sub: String,
    pub aud: String,
    pub iat: i64,
    pub exp: i64,
    client_id: String,
    jti: String,
}

/// What a MAC depends on besides the claims.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct MacSecrets {
    pub key: [u8; 32],
    pub client_secret: AppPasswordDigest,
}

/// The text, if it may be one of our JWTs. This is cheap.
pub(super) fn as_jwt(text: &[u8]) -> Option<&str> {
    // `{"` in base64url
    let is_plausible = text.starts_with(b"eyJ") && text.len() <= TOKEN_CHARS_MAX;
    is_plausible.then(|| std::str::from_utf8(text).ok())?
}

impl MachineClaims {
    /// The claims of a JWT that names this issuer and a machine. It may be forged. `None` for any other text,
    /// such as a token that belongs to the service.
    pub fn read_unverified(text: &[u8], issuer: &str) -> Option<Self> {
        let claims = URL_SAFE_NO_PAD
            .decode(as_jwt(text)?.split('.').nth(1)?)
            .ok()?;
        let claims: Self = serde_json::from_slice(&claims).ok()?;
        // an imported user's ID may have the prefix
        let is_machine = claims.sub.strip_prefix(MACHINE_PREFIX) == Some(claims.client_id.as_str());
        (claims.iss == issuer && is_machine).then_some(claims)
    }

    /// The name of the machine, which is its client ID.
    pub fn name(&self) -> &str {
        self.sub.strip_prefix(MACHINE_PREFIX).unwrap_or_default()
    }

    /// As access rules name it.
    pub fn host(&self) -> &str {
        self.aud.strip_prefix("https://").unwrap_or_default()
    }

    pub fn fit(&self, request: &ServiceRequest<'_>) -> Fit {
        if request.target.host() == self.host() {
            Fit::Covered
        } else {
            Fit::OtherService
        }
    }
}

impl MacSecrets {
    /// A new `jti`: a random value, a dot, and the MAC.
    pub fn make_id(&self, name: &str, host: &str, exp: i64) -> String {
        let nonce = random::token::<16>();
        let mac = hmac::sign(&self.mac_key(), &self.mac_content(&nonce, name, host, exp));
        format!("{nonce}.{}", URL_SAFE_NO_PAD.encode(mac))
    }

    pub fn has_made(&self, claims: &MachineClaims) -> bool {
        let (nonce, mac) = claims.jti.split_once('.').unwrap_or_default();
        let mac = URL_SAFE_NO_PAD.decode(mac).unwrap_or_default();
        let content = self.mac_content(nonce, claims.name(), claims.host(), claims.exp);
        hmac::verify(&self.mac_key(), &content, &mac).is_ok()
    }

    fn mac_key(&self) -> hmac::Key {
        hmac::Key::new(hmac::HMAC_SHA256, &self.key)
    }

    fn mac_content(&self, nonce: &str, name: &str, host: &str, exp: i64) -> Vec<u8> {
        let texts = format!("{nonce} {name} {host} {exp}");
        [&self.client_secret, texts.as_bytes()].concat()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mac_covers_machine_host_expiry_and_both_secrets() {
        let secrets = MacSecrets {
            key: [1; 32],
            client_secret: [2; 32],
        };
        let claims = |name: &str, host: &str, exp| MachineClaims {
            sub: format!("client:{name}"),
            aud: format!("https://{host}"),
            exp,
            jti: secrets.make_id("billing", "a.org", 300),
            ..MachineClaims::default()
        };
        let own = claims("billing", "a.org", 300);
        assert!(secrets.has_made(&own));
        assert!(
            !MacSecrets {
                key: [3; 32],
                ..secrets
            }
            .has_made(&own)
        );
        assert!(
            !MacSecrets {
                client_secret: [3; 32],
                ..secrets
            }
            .has_made(&own)
        );
        for other in [
            claims("shop", "a.org", 300),
            claims("billing", "b.org", 300),
            claims("billing", "a.org", 301),
            MachineClaims {
                jti: random::token::<16>(),
                ..own
            },
        ] {
            assert!(!secrets.has_made(&other));
        }
    }
}
