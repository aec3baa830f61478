//! Devices: an authenticator app and a passkey, as a person's phone has them.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use reqwest::StatusCode;
use ring::digest::{SHA256, digest};
use ring::hmac;
use ring::rand::{SecureRandom as _, SystemRandom};
use ring::signature::{ECDSA_P256_SHA256_ASN1_SIGNING, EcdsaKeyPair, KeyPair as _};
use serde_json::{Value, json};

use super::PUBLIC_URL;
use crate::harness::{TestBrowser, body};

/// How long an app shows a code, milliseconds. A node also accepts the next one.
pub const STEP_MS: i64 = 30_000;

/// The beginning of a P-256 key in DER (RFC 5480); the point follows.
const P256_HEAD: &[u8] =
    b"\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00";

/// Adds a factor to the account of this browser. `prove` shows that the device works. Returns the
/// response, too.
async fn add_factor<T>(
    browser: &mut TestBrowser,
    kind: &str,
    prove: impl FnOnce(&Value) -> (T, Value),
) -> (T, Value) {
    let begun = browser
        .post("/api/v1/factors/begin", &json!({"kind": kind}))
        .await;
    assert_eq!(begun.status(), StatusCode::OK);
    let setup = body(begun).await;
    let (device, mut authentication) = prove(&setup);
    authentication["kind"] = json!(kind);
    authentication["state"] = setup["state"].clone();
    let added = browser.post("/api/v1/factors", &authentication).await;
    assert_eq!(added.status(), StatusCode::CREATED);
    (device, body(added).await)
}

/// An authenticator app (RFC 6238).
pub struct AuthenticatorApp(hmac::Key);

impl AuthenticatorApp {
    /// Adds an app to the account of this browser, with the code that it shows at this time.
    pub async fn add(browser: &mut TestBrowser, now: i64) -> (Self, Value) {
        let prove = |setup: &Value| {
            let app = Self::new(setup["secret"].as_str().expect("read the secret"));
            let code = json!({"code": app.code(now)});
            (app, code)
        };
        add_factor(browser, "totp", prove).await
    }

    /// An app with the key that people type into it.
    pub fn new(secret: &str) -> Self {
        let digits: Vec<u8> = secret.bytes().filter(u8::is_ascii_alphanumeric).collect();
        // eight digits of base32 are five bytes
        let (groups, _) = digits.as_chunks::<8>();
        let seed = groups.iter().flat_map(|digits| {
            let value = |digit: u8| {
                if digit.is_ascii_digit() {
                    digit - b'2' + 26
                } else {
                    digit - b'A'
                }
            };
            let bits = digits
                .iter()
                .fold(0_u64, |bits, digit| bits << 5 | u64::from(value(*digit)));
            bits.to_be_bytes().into_iter().skip(3)
        });
        Self(hmac::Key::new(
            hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY,
            &seed.collect::<Vec<u8>>(),
        ))
    }

    /// The code that it shows at this time.
    pub fn code(&self, now: i64) -> String {
        let mac = hmac::sign(&self.0, &(now / STEP_MS).to_be_bytes());
        let mac: &[u8] = mac.as_ref();
        let offset = usize::from(mac[19] & 15);
        let word = u32::from_be_bytes([
            mac[offset],
            mac[offset + 1],
            mac[offset + 2],
            mac[offset + 3],
        ]);
        format!("{:06}", (word & 0x7fff_ffff) % 1_000_000)
    }
}

/// A passkey for [`PUBLIC_URL`].
pub struct Passkey {
    key: EcdsaKeyPair,
    id: [u8; 16],
    user_handle: Value,
}

impl Passkey {
    /// Adds a passkey to the account of this browser.
    pub async fn add(browser: &mut TestBrowser) -> (Self, Value) {
        add_factor(browser, "passkey", |setup| Self::create(&setup["options"])).await
    }

    /// Answers the options for `navigator.credentials.create`.
    fn create(options: &Value) -> (Self, Value) {
        let random = SystemRandom::new();
        let algorithm = &ECDSA_P256_SHA256_ASN1_SIGNING;
        let document = EcdsaKeyPair::generate_pkcs8(algorithm, &random).expect("generate a key");
        let key =
            EcdsaKeyPair::from_pkcs8(algorithm, document.as_ref(), &random).expect("read the key");
        let mut id = [0; 16];
        random.fill(&mut id).expect("draw an id");
        let passkey = Self {
            key,
            id,
            user_handle: options["user"]["id"].clone(),
        };
        let point: &[u8] = passkey.key.public_key().as_ref();
        // the model of the device, the length of the id, the id, and the key in COSE
        let credential: [&[u8]; 7] = [
            &[0; 16],
            &[0, 16],
            &id,
            b"\xa5\x01\x02\x03\x26\x20\x01\x21\x58\x20",
            &point[1..33],
            b"\x22\x58\x20",
            &point[33..],
        ];
        let response = passkey.credential(&json!({
            "clientDataJSON": encode(&client_data("webauthn.create", options)),
            "authenticatorData": encode(&authenticator_data(1 << 6, &credential.concat())),
            "publicKey": encode(&[P256_HEAD, point].concat()),
            "publicKeyAlgorithm": -7,
        }));
        (passkey, json!({"response": response}))
    }

    /// Signs in on the sign-in page.
    pub async fn sign_in(&self, visitor: &mut TestBrowser) -> StatusCode {
        let fields = self.answer_sign_in_page(visitor).await;
        visitor
            .form(
                "/login/passkey",
                &fields
                    .each_ref()
                    .map(|(name, value)| (*name, value.as_str())),
            )
            .await
            .status()
    }

    /// The fields that the sign-in page sends.
    pub async fn answer_sign_in_page(
        &self,
        visitor: &mut TestBrowser,
    ) -> [(&'static str, String); 2] {
        let (_, page) = visitor.page("/login").await;
        let attribute = |start: &str| {
            let (_, rest) = page.split_once(start).expect("find the attribute");
            rest.split('"')
                .next()
                .expect("read the attribute")
                .replace("&quot;", "\"")
        };
        let options: Value =
            serde_json::from_str(&attribute("data-options=\"")).expect("parse the options");
        [
            ("state", attribute("name=\"state\" value=\"")),
            ("response", self.answer(&options).to_string()),
        ]
    }

    /// Answers the options for `navigator.credentials.get`.
    fn answer(&self, options: &Value) -> Value {
        let client_data = client_data("webauthn.get", options);
        let data = authenticator_data(0, &[]);
        let signed = [&data[..], digest(&SHA256, &client_data).as_ref()].concat();
        let signature = self
            .key
            .sign(&SystemRandom::new(), &signed)
            .expect("sign the answer");
        self.credential(&json!({
            "clientDataJSON": encode(&client_data),
            "authenticatorData": encode(&data),
            "signature": encode(signature.as_ref()),
            "userHandle": self.user_handle,
        }))
    }

    fn credential(&self, response: &Value) -> Value {
        let id = encode(&self.id);
        json!({"id": id, "rawId": id, "type": "public-key", "response": response})
    }
}

/// The client data as browsers write it.
fn client_data(ceremony: &str, options: &Value) -> Vec<u8> {
    let challenge = &options["challenge"];
    format!(r#"{{"type":"{ceremony}","challenge":{challenge},"origin":"{PUBLIC_URL}","crossOrigin":false}}"#)
        .into_bytes()
}

/// Authenticator data of a present and verified user. The counter is 0, as for synced passkeys.
fn authenticator_data(more_flags: u8, credential: &[u8]) -> Vec<u8> {
    let site = digest(&SHA256, b"localhost");
    let parts: [&[u8]; 4] = [site.as_ref(), &[0b101 | more_flags], &[0; 4], credential];
    parts.concat()
}

fn encode(bytes: &[u8]) -> String {
    BASE64_URL_SAFE_NO_PAD.encode(bytes)
}
