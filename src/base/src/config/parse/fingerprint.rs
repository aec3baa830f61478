//! Fingerprint: the SHA-256 digest by which an app pins the certificate of its upstream.
//!
//! People paste it from `openssl x509 -fingerprint -sha256`, from a browser, or from our own warning.

use std::fmt;

use sha2::{Digest as _, Sha256};

use crate::hex;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Fingerprint(pub [u8; 32]);

impl Fingerprint {
    /// The fingerprint of a certificate in DER.
    pub fn of(certificate: &[u8]) -> Self {
        Self(Sha256::digest(certificate).into())
    }

    /// Ignores letter case, separators, and a label such as `sha256 Fingerprint=`.
    pub fn parse(text: &str) -> Option<Self> {
        let is_separator = |c: char| c.is_whitespace() || matches!(c, ':' | '-' | '=');
        let text = text.to_ascii_lowercase().replace(is_separator, "");
        let digits = text.trim_prefix("sha256");
        hex::decode(digits.trim_prefix("fingerprint")).map(Self)
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "sha256:{}", hex::encode(&self.0))
    }
}
