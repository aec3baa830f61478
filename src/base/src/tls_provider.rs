//! TLS provider: the cryptography of all TLS connections.
//!
//! It is ring, which also signs and verifies tokens. rustls recommends aws-lc-rs for its post-quantum
//! key exchange, but that would add a second, much larger C library to every build and package.

use std::sync::Arc;

use tokio_rustls::rustls::crypto::{CryptoProvider, ring};

#[must_use]
#[expect(deprecated, reason = "ring has no post-quantum key exchange")]
pub fn tls_provider() -> Arc<CryptoProvider> {
    Arc::new(ring::default_provider())
}
