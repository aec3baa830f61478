//! Token answer: the tokens that a provider sends for a code or a refresh token.

use std::fmt;

use serde::Deserialize;
use serde_json::Value;

/// The answer of the endpoint, with the names that it has there. GitHub reports errors with status
/// 200.
#[derive(Default, Deserialize)]
pub struct TokenAnswer {
    pub access_token: Option<String>,
    pub refresh_token: Option<String>,
    pub id_token: Option<String>,
    expires_in: Option<Value>,
    scope: Option<Value>,
    pub error: Option<String>,
}

impl TokenAnswer {
    /// Lifetime of the access token, if the provider names one. Some write it as a text.
    pub fn lifetime_secs(&self) -> Option<i64> {
        let value = self.expires_in.as_ref()?;
        value.as_i64().or_else(|| value.as_str()?.parse().ok())
    }

    /// The granted scopes, separated by spaces. Twitch writes them as a list.
    pub fn scope(&self) -> String {
        match &self.scope {
            Some(Value::String(text)) => text.clone(),
            Some(Value::Array(scopes)) => {
                let scopes: Vec<&str> = scopes.iter().filter_map(Value::as_str).collect();
                scopes.join(" ")
            }
            _ => String::new(),
        }
    }
}

/// Prints nothing, because everything is secret.
impl fmt::Debug for TokenAnswer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("TokenAnswer").finish_non_exhaustive()
    }
}
