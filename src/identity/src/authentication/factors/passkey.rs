//! Passkeys: the relying party's part of WebAuthn level 2, sections 7.1 and 7.2.
//!
//! A browser sends the JSON form of `PublicKeyCredential`. These functions check everything that a
//! relying party must check if it asks for no attestation. Deliberately absent: attestation and
//! extensions, because any device will do.
//!
//! Nothing proves that a *new* key came from a device: without attestation, the user's own browser
//! could invent it. It can only harm its own account with that.
//!
//! The key is read from the attestation object. Browsers also offer it ready to use, but password
//! managers that answer in their place leave that out or get it wrong.

pub mod cbor;

use std::ops::RangeInclusive;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use cbor::Item;
use ring::signature::{
    ECDSA_P256_SHA256_ASN1, ED25519, RSA_PKCS1_2048_8192_SHA256, UnparsedPublicKey,
    VerificationAlgorithm,
};
use serde::Deserialize;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sojourn_base::limits;
use sojourn_store::state::User;

// COSE numbers of signature algorithms (RFC 9053, RFC 8812)
const ES256: i32 = -7;
const EDDSA: i32 = -8;
/// Windows Hello has only this one.
const RS256: i32 = -257;

// the beginnings of a SubjectPublicKeyInfo; the key follows
pub(super) const P256_HEAD: &[u8] =
    b"\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00";
const ED25519_HEAD: &[u8] = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";
/// The part of an RSA key's beginning that does not depend on its size.
const RSA_ALGORITHM: &[u8] = b"\x30\x0d\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x01\x05\x00";
/// Bytes of that beginning: the algorithm, two tags with their lengths, and the count of unused bits.
const RSA_HEAD_BYTES: usize = RSA_ALGORITHM.len() + 9;
/// Bytes of an RSA key beside its modulus: three tags with their lengths, a sign and the exponent.
const RSA_FRAME_BYTES: usize = 14;
/// Bytes of the moduli of RSA-2048 to RSA-4096.
const RSA_MODULUS_BYTES: RangeInclusive<usize> = 256..=512;

// tags of DER
const INTEGER: u8 = 0x02;
const BIT_STRING: u8 = 0x03;
const SEQUENCE: u8 = 0x30;

// flags of authenticator data: the user was present and verified (by PIN, finger or face); a new
// credential follows
const PRESENT_AND_VERIFIED: u8 = 0b101;
const HAS_CREDENTIAL: u8 = 1 << 6;

/// The result of a check. The error says what was wrong, for the security log.
pub type Checked<T> = Result<T, &'static str>;

/// The site for which passkeys are valid.
pub struct RelyingParty<'a> {
    /// The host of `public_url`. Passkeys are bound to it.
    pub id: &'a str,
    /// `public_url` as browsers write it.
    pub origin: &'a str,
    /// The name that dialogs show.
    pub name: &'a str,
}

/// The public part of a passkey.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PublicKey {
    /// The COSE number of the signature algorithm.
    pub algorithm: i32,
    /// SubjectPublicKeyInfo in DER.
    pub der: Vec<u8>,
}

/// A passkey that was just created.
#[derive(Debug)]
pub struct NewPasskey {
    pub credential_id: Vec<u8>,
    pub key: PublicKey,
    pub counter: u32,
}

/// What the browser reports of a request (WebAuthn, section 5.8.1).
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct ClientData {
    #[serde(rename = "type")]
    ceremony: String,
    challenge: String,
    origin: String,
    cross_origin: Option<bool>,
}

/// What the device signs (WebAuthn, section 6.1).
struct AuthenticatorData<'a> {
    flags: u8,
    counter: u32,
    rest: &'a [u8],
}

impl RelyingParty<'_> {
    /// The options for `navigator.credentials.create`. The passkey must work without an e-mail
    /// address, and devices that have one of `known_ids` already are refused.
    pub fn creation_options<'a>(
        &self,
        user: &User,
        known_ids: impl Iterator<Item = &'a [u8]>,
        challenge: &[u8],
    ) -> Value {
        let algorithms =
            [ES256, EDDSA, RS256].map(|algorithm| json!({"type": "public-key", "alg": algorithm}));
        let known: Vec<Value> = known_ids
            .map(|id| json!({"type": "public-key", "id": encode(id)}))
            .collect();
        let full_name = user.profile.full_name();
        let display_name = if full_name.is_empty() {
            &user.email
        } else {
            &full_name
        };
        json!({
            "rp": {"id": self.id, "name": self.name},
            "user": {"id": encode(user.id.as_bytes()), "name": user.email, "displayName": display_name},
            "challenge": encode(challenge),
            "pubKeyCredParams": algorithms,
            "excludeCredentials": known,
            "authenticatorSelection": {
                "residentKey": "required", "requireResidentKey": true, "userVerification": "required"
            },
            "attestation": "none",
        })
    }

    /// The options for `navigator.credentials.get`. The user chooses among all passkeys for this
    /// site.
    pub fn request_options(&self, challenge: &[u8]) -> Value {
        json!({"challenge": encode(challenge), "rpId": self.id, "userVerification": "required"})
    }

    /// Checks a new passkey.
    pub fn check_new(&self, credential: &Value, challenge: &[u8]) -> Checked<NewPasskey> {
        let response = &credential["response"];
        self.check_client_data(
            &decode(&response["clientDataJSON"])?,
            "webauthn.create",
            challenge,
        )?;
        let data = match read_attested_data(response) {
            Some(data) => data,
            None => decode(&response["authenticatorData"])?,
        };
        let AuthenticatorData {
            flags,
            counter,
            rest,
        } = self.check_authenticator_data(&data)?;
        if flags & HAS_CREDENTIAL == 0 {
            return Err("the authenticator data contains no credential");
        }
        let (credential_id, cose_key) =
            split_credential(rest).ok_or("the credential is malformed")?;
        if read_credential_id(credential)? != credential_id {
            return Err("the authenticator data contains another credential");
        }
        Ok(NewPasskey {
            credential_id: credential_id.to_vec(),
            key: PublicKey::from_cose(cose_key)?,
            counter,
        })
    }

    /// Checks the answer of a known passkey of `user`. Returns its signature counter.
    pub fn check_answer(
        &self,
        credential: &Value,
        challenge: &[u8],
        user: &str,
        key: &PublicKey,
    ) -> Checked<u32> {
        let response = &credential["response"];
        // security keys may leave it out, and some password managers leave it empty
        let handle = &response["userHandle"];
        if !handle.is_null() && handle != "" && decode(handle)? != user.as_bytes() {
            return Err("the passkey is for another user");
        }
        let client_data = decode(&response["clientDataJSON"])?;
        self.check_client_data(&client_data, "webauthn.get", challenge)?;
        let mut signed = decode(&response["authenticatorData"])?;
        let counter = self.check_authenticator_data(&signed)?.counter;
        signed.extend_from_slice(&Sha256::digest(&client_data)[..]);
        let (algorithm, public_key) = key.parse()?;
        let signature = decode(&response["signature"])?;
        UnparsedPublicKey::new(algorithm, public_key)
            .verify(&signed, &signature)
            .map_err(|_| "the signature is wrong")?;
        Ok(counter)
    }

    fn check_client_data(&self, json: &[u8], ceremony: &str, challenge: &[u8]) -> Checked<()> {
        let data: ClientData =
            serde_json::from_slice(json).map_err(|_| "the client data is malformed")?;
        if data.ceremony != ceremony {
            return Err("the response is of another kind");
        }
        if data.challenge != encode(challenge) {
            return Err("the response is for another challenge");
        }
        if data.origin != self.origin || data.cross_origin == Some(true) {
            return Err("the response comes from another site");
        }
        Ok(())
    }

    fn check_authenticator_data<'d>(&self, data: &'d [u8]) -> Checked<AuthenticatorData<'d>> {
        let (site, rest) = data
            .split_at_checked(32)
            .ok_or("the authenticator data is too short")?;
        let (head, rest) = rest
            .split_first_chunk::<5>()
            .ok_or("the authenticator data is too short")?;
        let [flags, counter @ ..] = *head;
        if *site != Sha256::digest(self.id)[..] {
            return Err("the passkey is for another site");
        }
        if flags & PRESENT_AND_VERIFIED != PRESENT_AND_VERIFIED {
            return Err("the device has not verified the user");
        }
        Ok(AuthenticatorData {
            flags,
            counter: u32::from_be_bytes(counter),
            rest,
        })
    }
}

impl PublicKey {
    /// The algorithm and the key as `ring` expects them.
    fn parse(&self) -> Checked<(&'static dyn VerificationAlgorithm, &[u8])> {
        let (algorithm, head, key_bytes): (&'static dyn VerificationAlgorithm, &[u8], usize) =
            match self.algorithm {
                ES256 => (&ECDSA_P256_SHA256_ASN1, P256_HEAD, 65),
                EDDSA => (&ED25519, ED25519_HEAD, 32),
                RS256 => return Ok((&RSA_PKCS1_2048_8192_SHA256, self.parse_rsa()?)),
                _ => return Err("the algorithm is not supported"),
            };
        let key = self
            .der
            .strip_prefix(head)
            .filter(|key| key.len() == key_bytes);
        Ok((algorithm, key.ok_or("the public key is malformed")?))
    }

    fn parse_rsa(&self) -> Checked<&[u8]> {
        let key = self.der.get(RSA_HEAD_BYTES..).unwrap_or_default();
        let modulus_bytes = key.len().saturating_sub(RSA_FRAME_BYTES);
        if RSA_MODULUS_BYTES.contains(&modulus_bytes) {
            Ok(key)
        } else {
            Err("the RSA key does not have 2048 to 4096 bits")
        }
    }

    /// Whether it is an RSA key of more than 2048 bits.
    pub fn is_long_rsa(&self) -> bool {
        let usual_bytes = RSA_HEAD_BYTES + RSA_FRAME_BYTES + RSA_MODULUS_BYTES.start();
        self.algorithm == RS256 && self.der.len() > usual_bytes
    }

    /// Reads the key with which `cose` begins (RFC 9052, section 7).
    fn from_cose(cose: &[u8]) -> Checked<Self> {
        const MALFORMED: &str = "the public key is malformed";
        let member = |label| cbor::find_member(cose, Item::Integer(label));
        let bytes = |label| match member(label) {
            Some(Item::Bytes(bytes)) => Ok(bytes),
            _ => Err(MALFORMED),
        };
        let Some(Item::Integer(algorithm)) = member(3) else {
            return Err(MALFORMED);
        };
        let algorithm = i32::try_from(algorithm).map_err(|_| MALFORMED)?;
        // the label -1 names the curve, or the modulus
        let der = match (algorithm, member(-1)) {
            // an uncompressed point: 4, x, y
            (ES256, Some(Item::Integer(1))) => [P256_HEAD, &[4], bytes(-2)?, bytes(-3)?].concat(),
            (EDDSA, Some(Item::Integer(6))) => [ED25519_HEAD, bytes(-2)?].concat(),
            (RS256, Some(Item::Bytes(modulus))) => {
                // Java writes a sign before it
                encode_rsa(modulus.trim_prefix(&[0]), bytes(-2)?).ok_or(MALFORMED)?
            }
            _ => return Err("the algorithm is not supported"),
        };
        let key = Self { algorithm, der };
        key.parse()?;
        Ok(key)
    }
}

/// The SubjectPublicKeyInfo of an RSA key whose exponent has three bytes, as 65537 does.
fn encode_rsa(modulus: &[u8], exponent: &[u8]) -> Option<Vec<u8>> {
    let exponent: &[u8; 3] = exponent.try_into().ok()?;
    let modulus = encode_long(INTEGER, &[&[0], modulus])?;
    let key = encode_long(SEQUENCE, &[&modulus, &[INTEGER, 3], exponent])?;
    let bits = encode_long(BIT_STRING, &[&[0], &key])?;
    encode_long(SEQUENCE, &[RSA_ALGORITHM, &bits])
}

/// An item of DER whose length takes two bytes.
fn encode_long(tag: u8, parts: &[&[u8]]) -> Option<Vec<u8>> {
    let content = parts.concat();
    let [high, low] = u16::try_from(content.len()).ok()?.to_be_bytes();
    Some([&[tag, 0x82, high, low], &content[..]].concat())
}

/// The authenticator data in the attestation object of a new passkey (WebAuthn, section 6.5).
fn read_attested_data(response: &Value) -> Option<Vec<u8>> {
    let object = decode(&response["attestationObject"]).ok()?;
    match cbor::find_member(&object, Item::Text(b"authData"))? {
        Item::Bytes(data) => Some(data.to_vec()),
        _ => None,
    }
}

/// The id of the passkey that made this response.
pub fn read_credential_id(credential: &Value) -> Checked<Vec<u8>> {
    let id = decode(&credential["id"])?;
    let has_valid_length = (1..=limits::CREDENTIAL_ID_BYTES_MAX).contains(&id.len());
    if has_valid_length {
        Ok(id)
    } else {
        Err("the credential has an invalid id")
    }
}

/// The id and the public key at the beginning of attested credential data (WebAuthn, section
/// 6.5.1).
fn split_credential(data: &[u8]) -> Option<(&[u8], &[u8])> {
    const MODEL_BYTES: usize = 16;
    let (length, rest) = data.get(MODEL_BYTES..)?.split_first_chunk::<2>()?;
    rest.split_at_checked(usize::from(u16::from_be_bytes(*length)))
}

fn encode(bytes: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

fn decode(value: &Value) -> Checked<Vec<u8>> {
    let text = value.as_str().ok_or("the response is incomplete")?;
    if text.len() > limits::PASSKEY_FIELD_CHARS_MAX {
        return Err("the response is too long");
    }
    URL_SAFE_NO_PAD
        .decode(text)
        .map_err(|_| "the response is not base64url")
}

#[cfg(test)]
mod tests {
    use super::super::test_device::{TestDevice, authenticator_data, client_data};
    use super::*;

    const SITE: RelyingParty<'static> = RelyingParty {
        id: "id.example.com",
        origin: "https://id.example.com",
        name: "Example",
    };
    const CHALLENGE: [u8; 32] = [7; 32];

    // made with the Python package `cryptography`: the public key, and the signature of an answer
    // to CHALLENGE
    const ED25519_KEY: &str = "MCowBQYDK2VwAyEAt5iVb83y2Leg1TtVgiwIZvr7z6Sh7eZRRxFdsrkHX7g";
    const ED25519_SIGNATURE: &str =
        "NRm0VJse_KmMovXbXiGuTnpI6rFtCHhsqVGfJqy-V7fHktSue3fOeBBBXlAKDwmGznU5SFe9DOg7lqjfXehBAg";
    const RSA_KEY: &str = "MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8AMIIBCgKCAQEAukOSZkcqHoS7bzGiAC-MN1RXoAz7-INJzUNDxXyKZMdrMeX\
        -2CTPaZGd9jsR1ikCU58GhCWpAaY7-5oODLAqANVIV4c5QVP85ZuuUw0ir9SlK4y7FKxixtmJuo1_9QPnChxlnFLMPclAB3cdM12ESxL676b\
        E_uP2L_7w4xslUH1NXQ5SGA2COQ2PiEmyEGC2-wp1djitjL5IBjeyI-zR8hTLddk9uRx8U3aAK-BQCOAm5DzDUHU-vE2RfFJ0kmj39d2BmkR\
        rDxdiwHteV39KpvlS_H-mXQNetKW5bTs1WziiNeMIcKqeQ23X813qnn0BR5NUC40Las99vpTGE6WN7wIDAQAB";
    const RSA_SIGNATURE: &str = "U1ZE6WHhAdlqAY8vu3SM_dUp-KTz-KbPDYA9_chlag5w_LWQJxY8v0q9LkhiDoXJqqOt59wD9LTppxtzj3ggv4\
        T9ZR2wQBovHAU7dah8yMUxYair3br0HIiaZA9Du96FKRyz_E_YxArIAYlTG0ba2fQMr7l-FcX2HqVNab1z7N6hOhXdi49xD3Mz2qQHvH0Wlo2\
        16jOWwN1u3F6oGlpbYNkYDMg8rCPTReFVKQmZEadjQUTF0D_7EcpbVBpJkHKJHX9jnQQcC1GdX3HFWbuDbSGmKpQnLtMBSqWWGRDeW-H3LeX\
        yhU5cPr1Pdskk_T-GXJmg5bW0P94vFNpa_JVLQw";

    // the same, made with OpenSSL
    const RSA_3072_KEY: &str = "\
        MIIBojANBgkqhkiG9w0BAQEFAAOCAY8AMIIBigKCAYEAsYMFF80wUSaDbot4ETaq0DCvS-rMr7hA0qbgPOFCuhRUqrzvTTnbFovcR1y_\
        NpumNqe6rnvDbB-vegrZWIbB6t9f56XNvsBhKj_tRUKgDj8IVEvfYsqRafdix3HpvXJVLLI1OgQfs0w9WNJq9fqAiSCK-p9a44GaSv8a\
        mHo_F24A7E_oUBRp4O-AO8wJqdCc3hx4BmRe48zMoBhyLEyeAP-a4Gvz13-E5oUi3Rm7Qv3h33gMyfV9R6OZea9XaFq6F5PKzZuHWb4E\
        aHVBEs6Lqg_lKiCAkBdmRhrjWIBlDjnaxr95rp9P2GMRJ6HhdLXhdNMPj8FWfwH88Sm_-GePTBMrRVkRxFe3pgS8m66dQd4NuKoHXtsC\
        lEhH31u8U2XG2gFbNkwFxMVwiBbJB0r0Q8Dvo3bo_qreku398mbvuaI84SGjx8sS0UQnObGo6nNQjuHfksDroJL5aNRtTm0eH7Hc6uY8\
        0d6JPY9fVImbZWvPjQPErmRIz0gmKbCV8kmFAgMBAAE";
    const RSA_3072_SIGNATURE: &str = "\
        MStZViuL-iP51XsS-mXLCjUs8dSVDksgzeYk5p0A_zyEWWUqaS9R1AKX-usvxo2bbE0bWvbqi86b4aEJ8DKalU5ADw_hccjw4rO5zSRD\
        aqBPO1fK9idni9vXZrL08TJMIv3eA3OAuprnK7_8mxaWX-pj63Gj-vBSm8cEoOy3LBqOzo6-AUdtMJpv74dihQ1PCKA4GPg3LGxhu8TL\
        y7dqNRxNEaEyQhlePSuWiIoy83lyXtvFR8zI53OL6fvmKEhNEP2Cd-nqPzz4MBFGT9W4MGxg25QiHzC2B8qwXaw3ley3f_ormWH9k4qt\
        LXdWDBRUWcGQfMG97lI5cklg8GuM0bhr56tJLL3aaF-kD2TjQhPQG7MKksK0vB6icMflLjBKndtVZoDK3YVPV7DTan_XpQQHvWtHoRYP\
        pVdi5UuXe7SBhdyjnfMU-a2qjZQAaEL-N4afe9qumFtPF2liITFeJYzjOy9My4jMUVRisxNiCHqGFUYh_Z-5ot5fP3OZ6Voj";

    fn create() -> (TestDevice, Value) {
        let options = SITE.creation_options(&User::for_tests(), std::iter::empty(), &CHALLENGE);
        TestDevice::create(&options, SITE.origin)
    }

    #[test]
    fn new_passkey_answers_requests() {
        let (mut device, created) = create();
        let passkey = SITE
            .check_new(&created, &CHALLENGE)
            .expect("accept the passkey");
        assert_eq!((passkey.key.algorithm, passkey.counter), (ES256, 0));
        assert_eq!(read_credential_id(&created), Ok(passkey.credential_id));
        for counter in 1..4 {
            let answer = device.answer(&SITE.request_options(&CHALLENGE), SITE.origin);
            assert_eq!(
                SITE.check_answer(&answer, &CHALLENGE, "u1", &passkey.key),
                Ok(counter)
            );
        }
    }

    #[test]
    fn other_algorithms_are_verified() {
        let options = SITE.request_options(&CHALLENGE);
        for (algorithm, der, signature) in [
            (EDDSA, ED25519_KEY, ED25519_SIGNATURE),
            (RS256, RSA_KEY, RSA_SIGNATURE),
            (RS256, RSA_3072_KEY, RSA_3072_SIGNATURE),
        ] {
            let data = authenticator_data(SITE.id, PRESENT_AND_VERIFIED, 3, &[]);
            let mut answer = json!({"id": "AAAA", "response": {
                "clientDataJSON": encode(&client_data("webauthn.get", &options, SITE.origin)),
                "authenticatorData": encode(&data),
                "signature": signature,
            }});
            let key = PublicKey {
                algorithm,
                der: decode(&json!(der)).expect("decode the key"),
            };
            assert_eq!(
                SITE.check_answer(&answer, &CHALLENGE, "u1", &key),
                Ok(3),
                "{algorithm}"
            );
            answer["response"]["signature"] = json!(format!("AAAA{}", &signature[4..]));
            assert_eq!(
                SITE.check_answer(&answer, &CHALLENGE, "u1", &key),
                Err("the signature is wrong")
            );
            assert_eq!(key.is_long_rsa(), der == RSA_3072_KEY);
            let cose: [&[u8]; 3] = if algorithm == RS256 {
                [
                    if key.is_long_rsa() {
                        b"\xa4\x01\x03\x03\x39\x01\x00\x20\x59\x01\x80"
                    } else {
                        b"\xa4\x01\x03\x03\x39\x01\x00\x20\x59\x01\x00"
                    },
                    &key.der[33..key.der.len() - 5],
                    b"\x21\x43\x01\x00\x01",
                ]
            } else {
                // not in the canonical order
                [
                    b"\xa4\x21\x58\x20",
                    &key.der[12..],
                    b"\x20\x06\x03\x27\x01\x01",
                ]
            };
            assert_eq!(PublicKey::from_cose(&cose.concat()), Ok(key));
        }
    }

    #[test]
    fn attestation_object_alone_is_enough() {
        let (mut device, mut created) = create();
        let data = decode(&created["response"]["authenticatorData"]).expect("decode the data");
        let length = u8::try_from(data.len()).expect("fit the length into a byte");
        let head = b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58";
        created["response"] = json!({
            "clientDataJSON": created["response"]["clientDataJSON"],
            "attestationObject": encode(&[&head[..], &[length], &data].concat()),
            "authenticatorData": "",
            "publicKey": null,
        });
        let passkey = SITE
            .check_new(&created, &CHALLENGE)
            .expect("accept the passkey");
        let mut answer = device.answer(&SITE.request_options(&CHALLENGE), SITE.origin);
        answer["response"]["userHandle"] = json!("");
        assert_eq!(
            SITE.check_answer(&answer, &CHALLENGE, "u1", &passkey.key),
            Ok(1)
        );
    }

    #[test]
    fn foreign_answers_are_refused() {
        let (mut device, created) = create();
        let key = SITE
            .check_new(&created, &CHALLENGE)
            .expect("accept the passkey")
            .key;
        let options = SITE.request_options(&CHALLENGE);
        let answer = device.answer(&options, SITE.origin);
        let check = |answer: &Value| {
            SITE.check_answer(answer, &CHALLENGE, "u1", &key)
                .expect_err("refuse the answer")
        };
        assert_eq!(check(&created), "the response is of another kind");
        assert_eq!(
            check(&device.answer(&options, "https://evil.example")),
            "the response comes from another site"
        );
        let other_site = RelyingParty {
            id: "evil.example",
            ..SITE
        }
        .request_options(&CHALLENGE);
        assert_eq!(
            check(&device.answer(&other_site, SITE.origin)),
            "the passkey is for another site"
        );
        let other_challenge = device.answer(&SITE.request_options(&[8; 32]), SITE.origin);
        assert_eq!(
            check(&other_challenge),
            "the response is for another challenge"
        );
        assert_eq!(
            check(&create().0.answer(&options, SITE.origin)),
            "the signature is wrong"
        );
        assert_eq!(
            SITE.check_answer(&answer, &CHALLENGE, "u2", &key),
            Err("the passkey is for another user")
        );
        device.flags = 0b001;
        assert_eq!(
            check(&device.answer(&options, SITE.origin)),
            "the device has not verified the user"
        );
    }

    #[test]
    fn foreign_passkeys_are_refused() {
        let (_, created) = create();
        let (_, other) = create();
        let check = |credential: &Value| {
            SITE.check_new(credential, &CHALLENGE)
                .expect_err("refuse the passkey")
        };
        let mut changed = created.clone();
        changed["response"]["authenticatorData"] = other["response"]["authenticatorData"].clone();
        assert_eq!(
            check(&changed),
            "the authenticator data contains another credential"
        );
        for (cose, expected) in [
            (
                &b"\xa3\x03\x27\x20\x06\x21\x41\x00"[..],
                "the public key is malformed",
            ),
            (
                b"\xa3\x03\x39\x01\x00\x20\x41\xff\x21\x43\x01\x00\x01",
                "the RSA key does not have 2048 to 4096 bits",
            ),
            (
                b"\xa2\x03\x38\x22\x20\x02",
                "the algorithm is not supported",
            ),
        ] {
            assert_eq!(PublicKey::from_cose(cose), Err(expected));
        }
        assert_eq!(
            SITE.check_new(&created, &[8; 32]).map(|_| ()),
            Err("the response is for another challenge")
        );
    }

    #[test]
    fn damaged_responses_are_refused() {
        let (mut device, created) = create();
        let key = SITE
            .check_new(&created, &CHALLENGE)
            .expect("accept the passkey")
            .key;
        let answer = device.answer(&SITE.request_options(&CHALLENGE), SITE.origin);
        for whole in [&created, &answer] {
            let is_accepted = |credential: &Value| {
                SITE.check_new(credential, &CHALLENGE).is_ok()
                    || SITE
                        .check_answer(credential, &CHALLENGE, "u1", &key)
                        .is_ok()
            };
            assert!(is_accepted(whole));
            for field in ["clientDataJSON", "authenticatorData", "signature"] {
                let text = whole["response"][field].as_str().unwrap_or_default();
                for end in 0..text.len() {
                    let mut changed = whole.clone();
                    changed["response"][field] = json!(text[..end]);
                    assert!(!is_accepted(&changed), "{field} {end}");
                }
            }
            for bad in [
                Value::Null,
                json!([]),
                json!("x"),
                json!({"id": "AAAA", "response": 7}),
                json!({"id": {}}),
            ] {
                assert!(!is_accepted(&bad), "{bad}");
            }
        }
    }
}
