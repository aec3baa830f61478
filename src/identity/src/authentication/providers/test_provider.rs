//! Test provider: an OpenID provider on this machine. It checks what a real one checks: the
//! client's secret, each code once, and its verifier.

use std::collections::HashMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use ring::rand::SystemRandom;
use ring::signature::{Ed25519KeyPair, KeyPair as _};
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sojourn_base::clock::Millis;
use sojourn_base::config::{ProviderConfig, ProviderKind};
use sojourn_base::random;

use crate::test_server::{ReceivedRequest, TestServer};

pub struct TestProvider {
    pub server: TestServer,
    state: Arc<Mutex<ProviderState>>,
}

struct ProviderState {
    key: Ed25519KeyPair,
    /// Changes with the key.
    key_id: usize,
    now_secs: i64,
    /// Codes that were not exchanged yet.
    codes: HashMap<String, IssuedCode>,
    /// The valid refresh token: each works once.
    refresh_token: String,
    /// Replaces members of the answer with tokens.
    token_answer: Value,
    /// Whether the user info is a signed token.
    signs_userinfo: bool,
    /// The claims that only the endpoint for user info contains.
    userinfo: Value,
    /// The claims that the discovery document lists.
    claims_supported: Vec<&'static str>,
}

struct IssuedCode {
    challenge: String,
    claims: Value,
}

/// The answer that the browser brings back.
pub struct TestAnswer {
    pub code: String,
    pub state: String,
}

impl TestProvider {
    pub async fn start(now: Millis) -> Self {
        let state = Arc::new(Mutex::new(ProviderState {
            key: new_key(),
            key_id: 1,
            now_secs: now / 1_000,
            codes: HashMap::new(),
            refresh_token: String::new(),
            token_answer: json!({}),
            signs_userinfo: false,
            userinfo: json!({"error": "invalid_token"}),
            claims_supported: Vec::new(),
        }));
        let shared = state.clone();
        let server = TestServer::start(move |request| {
            let answer = shared.lock().answer(request);
            (
                if answer["error"].is_null() { 200 } else { 400 },
                answer
                    .as_str()
                    .map_or_else(|| answer.to_string(), str::to_owned),
            )
        });
        Self {
            server: server.await,
            state,
        }
    }

    /// The settings for this provider, which is called `corp`.
    pub fn config(&self) -> ProviderConfig {
        ProviderConfig::for_tests(ProviderKind::Oidc, &self.server.url)
    }

    /// Signs in a user with these claims at the URL to which the browser was sent.
    pub fn authorize(&self, url: &str, claims: Value) -> TestAnswer {
        let (_, query) = url.split_once('?').expect("find the query");
        let fields = read_fields(query);
        assert_eq!(
            (
                fields["code_challenge_method"].as_str(),
                fields["response_type"].as_str()
            ),
            ("S256", "code")
        );
        let mut state = self.state.lock();
        let now = state.now_secs;
        let mut all = json!({"iss": self.server.url, "aud": fields["client_id"], "nonce": fields["nonce"], "iat": now});
        all["exp"] = json!(now + 60);
        let all_claims = all.as_object_mut().expect("get the claims");
        all_claims.extend(claims.as_object().cloned().expect("get the claims"));
        let code = random::token::<8>();
        let challenge = fields["code_challenge"].clone();
        state.codes.insert(
            code.clone(),
            IssuedCode {
                challenge,
                claims: all,
            },
        );
        TestAnswer {
            code,
            state: fields["state"].clone(),
        }
    }

    /// Replaces the key that signs.
    pub fn rotate_key(&self) {
        let mut state = self.state.lock();
        (state.key, state.key_id) = (new_key(), state.key_id + 1);
    }

    pub fn set_token_lifetime(&self, secs: i64) {
        self.set_in_token_answer("expires_in", json!(secs));
    }

    pub fn set_in_token_answer(&self, name: &str, value: Value) {
        self.state.lock().token_answer[name] = value;
    }

    pub fn sign_userinfo(&self) {
        self.state.lock().signs_userinfo = true;
    }

    /// Invalidates the refresh token.
    pub fn withdraw_consent(&self) {
        self.state.lock().refresh_token = "withdrawn".into();
    }

    pub fn set_supported_claims(&self, claims: &[&'static str]) {
        self.state.lock().claims_supported = claims.to_vec();
    }

    pub fn set_userinfo(&self, claims: Value) {
        self.state.lock().userinfo = claims;
    }

    /// How many requests for this path arrived since the last call of this function.
    pub fn count_requests(&self, path: &str) -> usize {
        self.server
            .take_requests()
            .iter()
            .filter(|request| request.target == path)
            .count()
    }
}

impl ProviderState {
    fn answer(&mut self, request: &ReceivedRequest) -> Value {
        let issuer = request
            .head
            .lines()
            .find_map(|line| line.strip_prefix("host: "))
            .expect("find the host");
        let issuer = format!("http://{issuer}");
        match request.target.as_str() {
            "/.well-known/openid-configuration" => json!({
                "issuer": issuer,
                "authorization_endpoint": format!("{issuer}/authorize"),
                "token_endpoint": format!("{issuer}/token"),
                "userinfo_endpoint": format!("{issuer}/userinfo"),
                "jwks_uri": format!("{issuer}/keys"),
                "scopes_supported": ["openid", "email", "offline_access"],
                "claims_supported": self.claims_supported,
                "token_endpoint_auth_methods_supported": null,
            }),
            "/keys" => {
                let x = URL_SAFE_NO_PAD.encode(self.key.public_key());
                json!({"keys": [{"kty": "OKP", "crv": "Ed25519", "kid": self.key_id.to_string(), "x": x}]})
            }
            "/token" => self
                .exchange(request)
                .unwrap_or_else(|| json!({"error": "invalid_grant"})),
            "/userinfo" if self.signs_userinfo => json!(self.sign(&self.userinfo)),
            "/userinfo" => self.userinfo.clone(),
            _ => json!({"error": "not_found"}),
        }
    }

    fn exchange(&mut self, request: &ReceivedRequest) -> Option<Value> {
        // both parts are encoded before they are joined (RFC 6749, section 2.3.1)
        let credentials = STANDARD.encode("sojourn:a%20secret%3A%20%C3%A4");
        if !request
            .head
            .contains(&format!("authorization: Basic {credentials}\r\n"))
        {
            return Some(json!({"error": "invalid_client"}));
        }
        let fields = read_fields(&request.body);
        let mut answer = json!({"token_type": "Bearer", "expires_in": 3_600, "scope": "openid"});
        if fields["grant_type"] == "refresh_token" {
            (fields["refresh_token"] == self.refresh_token).then_some(())?;
        } else {
            let issued = self.codes.remove(&fields["code"])?;
            let challenge = URL_SAFE_NO_PAD.encode(Sha256::digest(&fields["code_verifier"]));
            (challenge == issued.challenge).then_some(())?;
            answer["id_token"] = json!(self.sign(&issued.claims));
        }
        self.refresh_token = random::token::<8>();
        answer["refresh_token"] = json!(self.refresh_token);
        answer["access_token"] = json!(format!("access-{}", self.refresh_token));
        answer
            .as_object_mut()?
            .extend(self.token_answer.as_object()?.clone());
        Some(answer)
    }

    fn sign(&self, claims: &Value) -> String {
        let header = json!({"alg": "EdDSA", "kid": self.key_id.to_string()});
        let parts = [&header, claims].map(|part| URL_SAFE_NO_PAD.encode(part.to_string()));
        let signed = parts.join(".");
        let signature = self.key.sign(signed.as_bytes());
        format!("{signed}.{}", URL_SAFE_NO_PAD.encode(signature))
    }
}

fn new_key() -> Ed25519KeyPair {
    let document = Ed25519KeyPair::generate_pkcs8(&SystemRandom::new()).expect("generate a key");
    Ed25519KeyPair::from_pkcs8(document.as_ref()).expect("read the key")
}

fn read_fields(text: &str) -> HashMap<String, String> {
    let decode = |text: &str| {
        percent_decode_str(text)
            .decode_utf8()
            .expect("decode a field")
            .into_owned()
    };
    let fields = text.split('&').filter_map(|field| field.split_once('='));
    fields
        .map(|(name, value)| (decode(name), decode(value)))
        .collect()
}
