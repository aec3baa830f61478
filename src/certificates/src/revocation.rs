//! Revocation: tells the CA that the key of a certificate is compromised (RFC 8555, section 7.6).
//!
//! The certificate's own key signs the request, so it also works if the account is lost or a thief has
//! taken it over. `instant-acme` can sign only with the account's key.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use hyper::Method;
use instant_acme::{Problem, RevocationReason};
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde::Deserialize;
use serde_json::json;

use super::authority::{Authority, Failure, describe_refusal, problem_kind};

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Directory {
    new_nonce: String,
    revoke_cert: String,
}

impl Authority {
    /// Revokes a certificate (DER) with its key (PKCS #8). Succeeds also if it was revoked before.
    pub async fn revoke(&self, certificate: &[u8], key: &[u8]) -> Result<(), Failure> {
        let urls: Directory = self.fetch_directory().await?;
        let head = self
            .send(Method::HEAD, &urls.new_nonce, Bytes::new())
            .await?;
        let nonce = head.headers().get("replay-nonce");
        let nonce = nonce.and_then(|it| it.to_str().ok()).unwrap_or_default();
        let body = sign_request(certificate, key, nonce, &urls.revoke_cert)
            .ok_or_else(|| Failure::lasting("the key of the certificate cannot sign"))?;
        let response = self.send(Method::POST, &urls.revoke_cert, body).await?;
        let problem = serde_json::from_slice::<Problem>(response.body());
        let was_revoked = problem.is_ok_and(|it| problem_kind(&it) == "alreadyRevoked");
        if response.status().is_success() || was_revoked {
            return Ok(());
        }
        Err(describe_refusal(response.status(), response.body()))
    }
}

/// A JSON web signature that carries its public key (RFC 8555, section 6.2).
fn sign_request(certificate: &[u8], key: &[u8], nonce: &str, url: &str) -> Option<Bytes> {
    let random = SystemRandom::new();
    let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, key, &random).ok()?;
    // an uncompressed point: one byte, and two coordinates
    let (x, y) = pair.public_key().as_ref().get(1..)?.split_at_checked(32)?;
    let [x, y, certificate] = [x, y, certificate].map(|it| URL_SAFE_NO_PAD.encode(it));
    let jwk = json!({"kty": "EC", "crv": "P-256", "x": x, "y": y});
    let header = json!({"alg": "ES256", "jwk": jwk, "nonce": nonce, "url": url});
    let payload = json!({"certificate": certificate, "reason": RevocationReason::KeyCompromise});
    let [header, payload] = [header, payload].map(|it| URL_SAFE_NO_PAD.encode(it.to_string()));
    let signature = pair.sign(&random, format!("{header}.{payload}").as_bytes());
    let signature = URL_SAFE_NO_PAD.encode(signature.ok()?);
    let body = json!({"protected": header, "payload": payload, "signature": signature});
    Some(body.to_string().into())
}
