//! Dev options: the flags of `sojourn dev`, and the secrets that it prints.

use std::path::PathBuf;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::Uri;
use sha2::{Digest as _, Sha256};

use super::parse::secret::Secret;
use crate::hex;

/// The name and client id of the app that `sojourn dev` adds.
pub const DEV_APP: &str = "dev";

/// What makes a node a development server. No setting can produce it.
#[derive(Debug, Clone)]
pub struct DevOptions {
    pub data: PathBuf,
    pub port: u16,
    pub redis_port: u16,
    pub app: Option<String>,
    /// Whether `app` is the upstream of the built-in proxy.
    pub is_proxied: bool,
    pub callbacks: Vec<String>,
    pub webhook: Option<String>,
    pub limits_attempts: bool,
    /// Kept in the data directory, so the secrets survive a restart. Random unless `--seed` chooses it.
    pub seed: Secret,
}

impl DevOptions {
    /// The host of `public_url`. Browsers keep the cookies of `localhost` and 127.0.0.1 apart.
    pub fn host_of_pages(&self) -> &'static str {
        match self.host_needing_cookie().as_deref() {
            Some("127.0.0.1") => "127.0.0.1",
            Some(_) | None => "localhost",
        }
    }

    /// The app's host, unless the app learns of users through the built-in proxy or by OIDC.
    pub fn host_needing_cookie(&self) -> Option<String> {
        if self.is_proxied || !self.callbacks.is_empty() {
            return None;
        }
        let url: Uri = self.app.as_ref()?.parse().ok()?;
        url.host().map(str::to_ascii_lowercase)
    }

    pub fn client_secret(&self) -> String {
        hex::encode(&self.derive("client"))
    }

    pub fn session_secret(&self) -> String {
        hex::encode(&self.derive("session"))
    }

    pub fn redis_password(&self) -> String {
        hex::encode(&self.derive("redis"))
    }

    pub fn webhook_secret(&self) -> String {
        format!("whsec_{}", STANDARD.encode(self.derive("webhook")))
    }

    fn derive(&self, purpose: &str) -> [u8; 32] {
        Sha256::digest(format!("{purpose} {}", self.seed.expose())).into()
    }
}
