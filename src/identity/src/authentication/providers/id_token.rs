//! ID token: what a provider says about a user, signed (OpenID Connect Core 1.0, section 3.1.3.7).
//!
//! `keys` verifies the signature. Here are the checks that the token is for this site, for this
//! sign-in, and for now.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::Deserialize;
use serde_json::{Map, Value};
use sojourn_base::clock::Millis;

use super::metadata::Metadata;
use crate::local::http_client::parse_json;

/// How far the clocks of a provider and of this cluster may differ, in seconds.
const SKEW_SECS: f64 = 60.0;

/// What a provider says about a user, by name.
pub(super) type Claims = Map<String, Value>;

/// A parsed token, whose signature is not verified yet.
pub struct SignedToken<'a> {
    pub header: Header,
    pub claims: Claims,
    /// The part that the signature is for.
    pub signed: &'a str,
    pub signature: Vec<u8>,
}

#[derive(Deserialize)]
pub struct Header {
    pub alg: String,
    pub kid: Option<String>,
    /// Extensions that a reader must know (RFC 7515, section 4.1.11). This program knows none.
    crit: Option<Value>,
}

/// What the token of a sign-in must contain.
pub struct ExpectedToken<'a> {
    pub metadata: &'a Metadata,
    pub client_id: &'a str,
    pub nonce: &'a str,
    /// Wall clock of the cluster.
    pub now: Millis,
}

impl<'a> SignedToken<'a> {
    /// Parses a token; `None` if it is malformed.
    pub fn parse(token: &'a str) -> Option<Self> {
        let (signed, signature) = token.rsplit_once('.')?;
        let (header, claims) = signed.split_once('.')?;
        let decode = |part: &str| URL_SAFE_NO_PAD.decode(part).ok();
        let header: Header = parse_json(&decode(header)?).ok()?;
        let claims = parse_json(&decode(claims)?).ok()?;
        let signature = decode(signature)?;
        header.crit.is_none().then_some(Self {
            header,
            claims,
            signed,
            signature,
        })
    }

    /// A claim that is text; empty without it.
    pub fn text(&self, name: &str) -> &str {
        text_claim(&self.claims, name)
    }

    /// Whether the token is for this client, and perhaps for others.
    pub fn has_audience(&self, client_id: &str) -> bool {
        match self.claims.get("aud") {
            Some(Value::Array(audiences)) => audiences.iter().any(|audience| audience == client_id),
            audience => audience.is_some_and(|audience| audience == client_id),
        }
    }

    /// Checks the claims of a token whose signature was verified.
    ///
    /// # Errors
    /// What is wrong, for the log.
    pub fn check(&self, expected: &ExpectedToken<'_>) -> Result<(), &'static str> {
        if !expected.metadata.is_issuer(self.text("iss")) {
            return Err("the ID token is from another issuer");
        }
        let client_id = expected.client_id;
        let is_for_client = self.has_audience(client_id);
        let audiences = self.claims.get("aud").and_then(Value::as_array);
        let has_others = audiences.is_some_and(|audiences| audiences.len() > 1);
        let party = self.claims.get("azp");
        if !is_for_client || party.map_or(has_others, |party| party != client_id) {
            return Err("the ID token is for another client");
        }
        if expected.nonce.is_empty() || self.text("nonce") != expected.nonce {
            return Err("the ID token is for another sign-in");
        }
        self.check_times(expected.now)
    }

    fn check_times(&self, now: Millis) -> Result<(), &'static str> {
        let now = now as f64 / 1_000.0;
        let time = |name: &str| self.claims.get(name).and_then(Value::as_f64);
        let is_past = |name: &str| time(name).is_some_and(|at| at <= now + SKEW_SECS);
        if time("exp").is_none_or(|at| at + SKEW_SECS <= now) {
            return Err("the ID token has expired, or a clock is wrong");
        }
        if !is_past("iat") || self.claims.contains_key("nbf") && !is_past("nbf") {
            return Err("the ID token is not valid yet, or a clock is wrong");
        }
        Ok(())
    }
}

/// A claim that is text; empty without it.
pub(super) fn text_claim<'a>(claims: &'a Claims, name: &str) -> &'a str {
    claims.get(name).and_then(Value::as_str).unwrap_or_default()
}

/// Whether a claim is true. Some providers write that as a text or a number.
pub(super) fn is_true(claims: &Claims, name: &str) -> bool {
    match claims.get(name) {
        Some(Value::Bool(value)) => *value,
        Some(Value::String(text)) => text == "true" || text == "1",
        Some(value) => value.as_u64() == Some(1),
        None => false,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const NOW: Millis = 1_790_000_000_000;
    const NOW_SECS: i64 = NOW / 1_000;

    fn check(change: impl FnOnce(&mut Value)) -> Result<(), &'static str> {
        let mut claims = json!({
            "iss": "https://id.example.com",
            "sub": "7",
            "aud": "sojourn",
            "nonce": "n",
            "iat": NOW_SECS,
            "exp": NOW_SECS + 300,
        });
        change(&mut claims);
        let metadata: Metadata = serde_json::from_value(json!({
            "issuer": "https://id.example.com",
            "authorization_endpoint": "",
            "token_endpoint": "",
        }))
        .expect("read the metadata");
        let encode = |part: &Value| URL_SAFE_NO_PAD.encode(part.to_string());
        let text = format!(
            "{}.{}.AAAA",
            encode(&json!({"alg": "RS256"})),
            encode(&claims)
        );
        let expected = ExpectedToken {
            metadata: &metadata,
            client_id: "sojourn",
            nonce: "n",
            now: NOW,
        };
        SignedToken::parse(&text)
            .expect("parse the token")
            .check(&expected)
    }

    #[test]
    fn token_is_for_one_client_and_sign_in() {
        assert_eq!(check(|_| {}), Ok(()));
        assert_eq!(check(|claims| claims["aud"] = json!(["sojourn"])), Ok(()));
        let both = |azp: Value| {
            check(|claims| {
                claims["aud"] = json!(["sojourn", "wiki"]);
                claims["azp"] = azp;
            })
        };
        assert_eq!(both(json!("sojourn")), Ok(()));
        for refused in [
            both(json!("wiki")),
            both(Value::Null),
            check(|claims| claims["aud"] = json!(["sojourn", "wiki"])),
            check(|claims| claims["azp"] = json!("wiki")),
            check(|claims| claims["aud"] = json!("wiki")),
            check(|claims| claims["aud"] = json!([["sojourn"]])),
            check(|claims| claims["aud"] = Value::Null),
        ] {
            assert_eq!(refused, Err("the ID token is for another client"));
        }
        assert!(check(|claims| claims["iss"] = json!("https://id.example.com/")).is_err());
        assert!(check(|claims| claims["nonce"] = json!("m")).is_err());
        assert!(check(|claims| claims["nonce"] = Value::Null).is_err());
    }

    #[test]
    fn clocks_may_differ_by_a_minute() {
        for (name, difference, is_valid) in [
            ("exp", -59, true),
            ("exp", -60, false),
            ("iat", 60, true),
            ("iat", 61, false),
            ("nbf", 60, true),
            ("nbf", 61, false),
        ] {
            let checked = check(|claims| claims[name] = json!(NOW_SECS + difference));
            assert_eq!(
                checked.is_ok(),
                is_valid,
                "{name} {difference}: {checked:?}"
            );
        }
        for name in ["exp", "iat", "nbf"] {
            assert!(
                check(|claims| claims[name] = json!("soon")).is_err(),
                "{name}"
            );
        }
        assert_eq!(
            check(|claims| claims["exp"] = json!(NOW_SECS as f64 + 0.5)),
            Ok(())
        );
    }

    #[test]
    fn malformed_tokens_are_refused() {
        let encode = |part: &str| URL_SAFE_NO_PAD.encode(part);
        let header = encode("{\"alg\":\"RS256\"}");
        let claims = encode("{}");
        assert!(SignedToken::parse(&format!("{header}.{claims}.")).is_some());
        let critical = encode("{\"alg\":\"RS256\",\"crit\":[\"b64\"]}");
        for bad in [
            String::new(),
            "..".to_owned(),
            format!("{header}.{claims}"),
            format!("{header}.{claims}.AAAA.AAAA.AAAA"),
            format!("{header}.{}.AAAA", encode("[]")),
            format!("{critical}.{claims}.AAAA"),
            format!("{header}.{claims}.ä"),
        ] {
            assert!(SignedToken::parse(&bad).is_none(), "{bad}");
        }
    }
}
