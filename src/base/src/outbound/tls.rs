//! TLS: outgoing connections trust the public certificate authorities and `outbound.ca_file`.
//!
//! The public ones are compiled in, so the certificate store of the machine is not used.

use std::path::Path;
use std::sync::Arc;

use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::client::danger::ServerCertVerifier;

use super::pinning::PinningVerifier;
use super::verifier::StandardVerifier;
use crate::config::Fingerprint;
use crate::tls_provider::tls_provider;

/// The configuration of a TLS client. `ca_file` is the value of `outbound.ca_file`.
pub fn client_config(ca_file: Option<&Path>) -> Arc<ClientConfig> {
    config_with(Arc::new(StandardVerifier::new(ca_file)))
}

/// Like [`client_config`], but if there are `pins`, it accepts exactly those certificates.
pub fn pinning_client_config(ca_file: Option<&Path>, pins: &[Fingerprint]) -> Arc<ClientConfig> {
    config_with(Arc::new(PinningVerifier {
        pins: pins.to_vec(),
        standard: StandardVerifier::new(ca_file),
    }))
}

fn config_with(verifier: Arc<dyn ServerCertVerifier>) -> Arc<ClientConfig> {
    let config = ClientConfig::builder_with_provider(tls_provider())
        .with_safe_default_protocol_versions()
        .expect("use TLS 1.2 and 1.3, which ring supports")
        .dangerous()
        .with_custom_certificate_verifier(verifier)
        .with_no_client_auth();
    Arc::new(config)
}
