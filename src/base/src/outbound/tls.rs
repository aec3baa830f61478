//! TLS: outgoing connections trust the public certificate authorities and `outbound.ca_file`.
//!
//! The public ones are compiled in, so the certificate store of the machine is not used.

use std::path::Path;
use std::sync::Arc;

use tokio_rustls::rustls::client::WebPkiServerVerifier;
use tokio_rustls::rustls::client::danger::ServerCertVerifier;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use super::pinning::PinningVerifier;
use crate::config::{Fingerprint, read_certificates};

/// The configuration of a TLS client. `ca_file` is the value of `outbound.ca_file`.
pub fn client_config(ca_file: Option<&Path>) -> Arc<ClientConfig> {
    config_with(standard_verifier(ca_file))
}

/// Like [`client_config`], but if there are `pins`, it accepts exactly those certificates.
pub fn pinning_client_config(ca_file: Option<&Path>, pins: &[Fingerprint]) -> Arc<ClientConfig> {
    config_with(Arc::new(PinningVerifier {
        pins: pins.to_vec(),
        standard: standard_verifier(ca_file),
    }))
}

fn standard_verifier(ca_file: Option<&Path>) -> Arc<WebPkiServerVerifier> {
    let mut authorities = RootCertStore {
        roots: webpki_roots::TLS_SERVER_ROOTS.to_vec(),
    };
    authorities.add_parsable_certificates(private_authorities(ca_file));
    let provider = Arc::new(ring::default_provider());
    WebPkiServerVerifier::builder_with_provider(Arc::new(authorities), provider)
        .build()
        .expect("trust the public certificate authorities, which are compiled in")
}

fn config_with(verifier: Arc<dyn ServerCertVerifier>) -> Arc<ClientConfig> {
    let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("use TLS 1.2 and 1.3, which ring supports")
        .dangerous()
        .with_custom_certificate_verifier(verifier)
        .with_no_client_auth();
    Arc::new(config)
}

/// The certificates in `outbound.ca_file`.
fn private_authorities(ca_file: Option<&Path>) -> Vec<CertificateDer<'static>> {
    // `config` warns of a file that cannot be used
    ca_file
        .and_then(|path| read_certificates(path).ok())
        .unwrap_or_default()
}
