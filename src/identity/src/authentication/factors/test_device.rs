//! Test device: creates a passkey, answers requests and shows codes as a user's phone does, for
//! tests.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::rand::SystemRandom;
use ring::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::random;

use super::passkey::P256_HEAD;
use super::{TotpSetup, totp};

/// A device with one passkey.
pub struct TestDevice {
    key: EcdsaKeyPair,
    credential_id: [u8; 16],
    user_handle: Value,
    /// Flags of the authenticator data: at first, the user is present and verified.
    pub flags: u8,
    /// The signature counter of the next answer.
    pub counter: u32,
}

impl TestDevice {
    /// Answers the options for `navigator.credentials.create`.
    pub fn create(options: &Value, origin: &str) -> (Self, Value) {
        let random = SystemRandom::new();
        let algorithm = &ECDSA_P256_SHA256_ASN1_SIGNING;
        let document = EcdsaKeyPair::generate_pkcs8(algorithm, &random).expect("generate a key");
        let key =
            EcdsaKeyPair::from_pkcs8(algorithm, document.as_ref(), &random).expect("read the key");
        let user_handle = options["user"]["id"].clone();
        let device = Self {
            key,
            credential_id: random::bytes(),
            user_handle,
            flags: 0b101,
            counter: 1,
        };
        let point = device.key.public_key().as_ref();
        let credential: [&[u8]; 7] = [
            &[0; 16],
            &[0, 16],
            &device.credential_id,
            b"\xa5\x01\x02\x03\x26\x20\x01\x21\x58\x20",
            &point[1..33],
            b"\x22\x58\x20",
            &point[33..],
        ];
        let site = options["rp"]["id"].as_str().expect("read the site");
        let response = json!({
            "clientDataJSON": encode(&client_data("webauthn.create", options, origin)),
            "authenticatorData": encode(&authenticator_data(site, device.flags | 1 << 6, 0, &credential.concat())),
            "publicKey": encode(&[P256_HEAD, point].concat()),
            "publicKeyAlgorithm": -7,
        });
        let credential = device.credential(&response);
        (device, credential)
    }

    /// Answers the options for `navigator.credentials.get`.
    pub fn answer(&mut self, options: &Value, origin: &str) -> Value {
        let site = options["rpId"].as_str().expect("read the site");
        let client_data = client_data("webauthn.get", options, origin);
        let data = authenticator_data(site, self.flags, self.counter, &[]);
        let signed = [&data[..], &Sha256::digest(&client_data)[..]].concat();
        let signature = self
            .key
            .sign(&SystemRandom::new(), &signed)
            .expect("sign the answer");
        self.counter += 1;
        self.credential(&json!({
            "clientDataJSON": encode(&client_data),
            "authenticatorData": encode(&data),
            "signature": encode(signature.as_ref()),
            "userHandle": self.user_handle,
        }))
    }

    fn credential(&self, response: &Value) -> Value {
        let id = encode(&self.credential_id);
        json!({"id": id, "rawId": id, "type": "public-key", "response": response})
    }
}

/// The code that an authenticator app with this setup shows at `now`.
pub fn show_code(setup: &TotpSetup, now: Millis) -> String {
    let mut seed = Vec::new();
    let mut bits = 0_u32;
    let mut bit_count = 0_u32;
    for c in setup.secret.bytes().filter(|c| *c != b' ') {
        let value = if c.is_ascii_uppercase() {
            c - b'A'
        } else {
            c - b'2' + 26
        };
        bits = (bits << 5 | u32::from(value)) & 0xffff;
        bit_count += 5;
        if bit_count >= 8 {
            bit_count -= 8;
            seed.push((bits >> bit_count) as u8);
        }
    }
    let step = now.unsigned_abs() / totp::STEP_MS.unsigned_abs();
    format!("{:06}", totp::compute_code(&seed, step))
}

/// The client data as browsers write it.
pub(super) fn client_data(ceremony: &str, options: &Value, origin: &str) -> Vec<u8> {
    let challenge = &options["challenge"];
    format!(
        r#"{{"type":"{ceremony}","challenge":{challenge},"origin":"{origin}","crossOrigin":false}}"#
    )
    .into_bytes()
}

/// Authenticator data with an optional new credential.
pub(super) fn authenticator_data(
    site: &str,
    flags: u8,
    counter: u32,
    credential: &[u8],
) -> Vec<u8> {
    let site = Sha256::digest(site);
    let parts: [&[u8]; 4] = [&site[..], &[flags], &counter.to_be_bytes(), credential];
    parts.concat()
}

pub(super) fn encode(bytes: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}
