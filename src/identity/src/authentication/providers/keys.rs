//! Keys: verifies the signature of an ID token with the published keys of its provider (RFC 7517,
//! RFC 7518).
//!
//! A token chooses only among the algorithms for the kind of the published key. So it can choose
//! neither `none` nor HS256, whose key would be the client secret: then a reader of the settings
//! could sign.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::signature::{
    self, ECDSA_P256_SHA256_FIXED, ECDSA_P384_SHA384_FIXED, ED25519, RsaParameters,
    RsaPublicKeyComponents, UnparsedPublicKey,
};
use serde::Deserialize;
use serde_json::Value;
use sojourn_base::limits;

use super::id_token::SignedToken;
use super::metadata::matches_issuer;
use super::shorten_for_log;
use crate::local::http_client::HttpClient;

/// A way to sign, with what its keys must be.
enum Algorithm {
    Rsa(&'static RsaParameters),
    /// With the name of the curve.
    Ecdsa(&'static str, &'static signature::EcdsaVerificationAlgorithm),
    Ed25519,
}

impl Algorithm {
    /// The algorithm with this name (RFC 7518, RFC 8037). None is weaker than RS256.
    fn find(name: &str) -> Option<Self> {
        Some(match name {
            "RS256" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA256),
            "RS384" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA384),
            "RS512" => Self::Rsa(&signature::RSA_PKCS1_2048_8192_SHA512),
            "PS256" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA256),
            "PS384" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA384),
            "PS512" => Self::Rsa(&signature::RSA_PSS_2048_8192_SHA512),
            "ES256" => Self::Ecdsa("P-256", &ECDSA_P256_SHA256_FIXED),
            "ES384" => Self::Ecdsa("P-384", &ECDSA_P384_SHA384_FIXED),
            "EdDSA" | "Ed25519" => Self::Ed25519,
            _ => return None,
        })
    }
}

/// Checks that signatures of this algorithm can be verified.
///
/// # Errors
/// Its name and what to do, for the log.
pub(super) fn check_algorithm(name: &str) -> Result<(), String> {
    match Algorithm::find(name) {
        Some(_) => Ok(()),
        None => Err(format!(
            "the token is signed with {}, which is not supported; hint: choose RS256 or ES256 at the provider; in \
             authentik, choose a signing key",
            shorten_for_log(name)
        )),
    }
}

/// The keys of a provider.
#[derive(Deserialize)]
#[serde(from = "KeySetDocument")]
pub(super) struct KeySet(Vec<JsonWebKey>);

#[derive(Deserialize)]
struct KeySetDocument {
    keys: Vec<Value>,
}

impl From<KeySetDocument> for KeySet {
    fn from(document: KeySetDocument) -> Self {
        // a key that cannot be read must not invalidate the others
        Self(
            document
                .keys
                .into_iter()
                .filter_map(|key| serde_json::from_value(key).ok())
                .collect(),
        )
    }
}

/// A public key. The names are those of the JSON document; numbers are base64url.
#[derive(Deserialize)]
struct JsonWebKey {
    kty: String,
    kid: Option<String>,
    #[serde(rename = "use")]
    usage: Option<String>,
    alg: Option<String>,
    /// Microsoft's keys name the issuer, or a pattern, for which they may sign.
    issuer: Option<String>,
    crv: Option<String>,
    n: Option<String>,
    e: Option<String>,
    x: Option<String>,
    y: Option<String>,
}

impl KeySet {
    /// # Errors
    /// Why there are no keys, for the log.
    pub async fn fetch(http: HttpClient, url: String) -> Result<Self, String> {
        let answer = http
            .get(&url, None)
            .await
            .map_err(|why| format!("{url}: {why}"))?;
        answer.parse().map_err(|why| format!("{url}: {why}"))
    }

    /// Whether one of the keys made the signature of the token.
    pub fn verify(&self, token: &SignedToken<'_>) -> bool {
        self.0
            .iter()
            .filter(|key| key.may_have_signed(token))
            .take(limits::openid::PROVIDER_KEYS_TRIED_MAX)
            .any(|key| key.verify(token).is_some())
    }
}

impl JsonWebKey {
    fn may_have_signed(&self, token: &SignedToken<'_>) -> bool {
        let is_equal_or_missing =
            |a: &Option<String>, b: &Option<String>| a.is_none() || b.is_none() || a == b;
        let header = &token.header;
        self.usage.as_deref().is_none_or(|usage| usage == "sig")
            && is_equal_or_missing(&self.kid, &header.kid)
            && self.alg.as_deref().is_none_or(|alg| alg == header.alg)
            && self
                .issuer
                .as_deref()
                .is_none_or(|issuer| matches_issuer(issuer, token.text("iss")))
    }

    /// `Some` if this key made the signature.
    fn verify(&self, token: &SignedToken<'_>) -> Option<()> {
        let message = token.signed.as_bytes();
        let signature = token.signature.as_slice();
        let verified = match (
            Algorithm::find(&token.header.alg)?,
            self.kty.as_str(),
            self.crv.as_deref(),
        ) {
            (Algorithm::Rsa(parameters), "RSA", _) => {
                let n = decode(&self.n)?;
                let e = decode(&self.e)?;
                let key = RsaPublicKeyComponents {
                    n: without_leading_zeros(&n),
                    e: without_leading_zeros(&e),
                };
                key.verify(parameters, message, signature)
            }
            (Algorithm::Ecdsa(expected, algorithm), "EC", Some(curve)) if curve == expected => {
                // an uncompressed point
                let point = [&[4_u8][..], &decode(&self.x)?, &decode(&self.y)?].concat();
                UnparsedPublicKey::new(algorithm, point).verify(message, signature)
            }
            (Algorithm::Ed25519, "OKP", Some("Ed25519")) => {
                UnparsedPublicKey::new(&ED25519, decode(&self.x)?).verify(message, signature)
            }
            _ => return None,
        };
        verified.ok()
    }
}

fn decode(number: &Option<String>) -> Option<Vec<u8>> {
    URL_SAFE_NO_PAD
        .decode(number.as_deref()?.trim_end_matches('='))
        .ok()
}

fn without_leading_zeros(number: &[u8]) -> &[u8] {
    let zeros = number.iter().take_while(|byte| **byte == 0).count();
    &number[zeros..]
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    // RFC 7515, A.2 and A.3: both tokens have the same claims
    const CLAIMS: &str = "eyJpc3MiOiJqb2UiLA0KICJleHAiOjEzMDA4MTkzODAsDQogImh0dHA6Ly9leGFtcGxlLmNvbS9pc19yb290Ijp0cnVlfQ";
    const RS256_SIGNATURE: &str = "cC4hiUPoj9Eetdgtv3hF80EGrhuB__dzERat0XF9g2VtQgr9PJbu3XOiZj5RZmh7AAuHIm4Bh-0Qc_lF5YKt\
        _O8W2Fp5jujGbds9uJdbF9CUAr7t1dnZcAcQjbKBYNX4BAynRFdiuB--f_nZLgrnbyTyWzO75vRK5h6xBArLIARNPvkSjtQBMHlb1L07Qe7K0\
        GarZRmB_eSN9383LcOLn6_dO--xi12jzDwusC-eOkHWEsqtFZESc6BfI7noOPqvhJ1phCnvWh6IeYI2w9QOYEUipUTI8np6LbgGY9Fs98rqVt5\
        AXLIhWkWywlVmtVrBp0igcN_IoypGlUPQGe77Rw";
    const ES256_SIGNATURE: &str =
        "DtEhU3ljbEg8L38VWAfUAqOyKAM6-Xx-F4GawxaepmXFCgfTjDxw5djxLa8ISlSApmWQxfKTUJqPP3-Kg6NU1Q";

    fn key(key: Value) -> KeySet {
        serde_json::from_value(json!({"keys": [{"kty": "unknown"}, 7, key]}))
            .expect("read the keys")
    }

    fn rsa_key() -> Value {
        let n = "ofgWCuLjybRlzo0tZWJjNiuSfb4p4fAkd_wWJcyQoTbji9k0l8W26mPddxHmfHQp-Vaw-4qPCJrcS2mJPMEzP1Pt0Bm4d4QlL-yRT\
            -SFd2lZS-pCgNMsD1W_YpRPEwOWvG6b32690r2jZ47soMZo9wGzjb_7OMg0LOL-bSf63kpaSHSXndS5z5rexMdbBYUsLA9e-KXBdQOS-UTo\
            7WTBEMa2R2CapHg665xsmtdVMTBQY4uDZlxvb3qCo5ZwKh9kG4LT6_I5IhlJH7aGhyxXFvUK-DWNmoudF8NAco9_h9iaGNj8q2ethFkMLs9\
            1kzk2PAcDTW9gb54h4FRWyuXpoQ";
        json!({"kty": "RSA", "n": n, "e": "AQAB"})
    }

    fn ec_key() -> Value {
        json!({
            "kty": "EC",
            "crv": "P-256",
            "x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
            "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0",
        })
    }

    fn token(header: Value, signature: &str) -> String {
        format!(
            "{}.{CLAIMS}.{signature}",
            URL_SAFE_NO_PAD.encode(header.to_string())
        )
    }

    fn verify(keys: &KeySet, token: &str) -> bool {
        keys.verify(&SignedToken::parse(token).expect("parse the token"))
    }

    #[test]
    fn examples_of_the_standard_are_verified() {
        let rsa = token(json!({"alg": "RS256"}), RS256_SIGNATURE);
        let ec = token(json!({"alg": "ES256"}), ES256_SIGNATURE);
        assert!(verify(&key(rsa_key()), &rsa) && verify(&key(ec_key()), &ec));
        assert!(!verify(&key(ec_key()), &rsa) && !verify(&key(rsa_key()), &ec));
        let changed = rsa.replace(".cC4h", ".dC4h");
        assert!(!verify(&key(rsa_key()), &changed));
    }

    #[test]
    fn tokens_of_another_library_are_verified() {
        let file = include_str!("test_signatures.json");
        let keys: KeySet = serde_json::from_str(file).expect("read the keys");
        let file: Value = serde_json::from_str(file).expect("read the file");
        for name in ["RS384", "RS512", "PS256", "PS384", "PS512", "ES384"] {
            let signed = file["tokens"][name].as_str().expect("find the token");
            assert!(verify(&keys, signed), "{name}");
            let (_, signature) = signed.rsplit_once('.').expect("find the signature");
            assert!(
                !verify(&keys, &token(json!({"alg": name}), signature)),
                "{name}"
            );
        }
    }

    #[test]
    fn number_of_tried_keys_is_limited() {
        let signed = token(json!({"alg": "RS256"}), RS256_SIGNATURE);
        let most = limits::openid::PROVIDER_KEYS_TRIED_MAX;
        for others in [most - 1, most] {
            let mut keys = vec![ec_key(); others];
            keys.push(rsa_key());
            let keys = KeySet::from(KeySetDocument { keys });
            assert_eq!(verify(&keys, &signed), others < most);
        }
    }

    #[test]
    fn unknown_algorithm_is_named() {
        for name in ["HS256", "none", "ES512"] {
            assert!(check_algorithm(name).is_err_and(|why| why.contains(name)));
        }
    }

    #[test]
    fn token_cannot_choose_algorithm_or_key() {
        for alg in ["none", "HS256", "RS512", "rs256", ""] {
            assert!(
                !verify(
                    &key(rsa_key()),
                    &token(json!({"alg": alg}), RS256_SIGNATURE)
                ),
                "{alg}"
            );
        }
        let token = token(json!({"alg": "RS256", "kid": "1"}), RS256_SIGNATURE);
        let token = SignedToken::parse(&token).expect("parse the token");
        let is_candidate = |name: &str, value: &str| {
            let mut changed = rsa_key();
            changed[name] = json!(value);
            serde_json::from_value::<JsonWebKey>(changed)
                .is_ok_and(|key| key.may_have_signed(&token))
        };
        for (name, value, is_valid) in [
            ("kid", "1", true),
            ("kid", "2", false),
            ("use", "sig", true),
            ("use", "enc", false),
            ("alg", "RS256", true),
            ("alg", "PS256", false),
            ("issuer", "joe", true),
            ("issuer", "ann", false),
        ] {
            assert_eq!(is_candidate(name, value), is_valid, "{name} {value}");
        }
    }
}
