//! Pinning: accepts a server's certificate by its fingerprint, whatever its name, issuer and dates.
//!
//! A certificate is public, so the server must still sign the handshake with its key. Every refusal
//! names the fingerprint, which the operator can then compare and pin.

use std::io;
use std::sync::Arc;

use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{
    CertificateError, DigitallySignedStruct, Error, OtherError, SignatureScheme,
};

use super::tls_failure::remedy_for;
use super::verifier::StandardVerifier;
use crate::config::Fingerprint;

#[derive(Debug, thiserror::Error)]
#[error("the certificate {fingerprint} is not trusted: {cause}")]
pub struct UntrustedCertificate {
    pub fingerprint: Fingerprint,
    cause: String,
}

impl UntrustedCertificate {
    /// `None` if the handshake has failed for another reason.
    pub fn find_in(handshake_error: &io::Error) -> Option<&Self> {
        let error = handshake_error.get_ref()?.downcast_ref::<Error>()?;
        let Error::InvalidCertificate(CertificateError::Other(other)) = error else {
            return None;
        };
        other.0.downcast_ref()
    }
}

#[derive(Debug)]
pub(super) struct PinningVerifier {
    /// Empty: `standard` decides.
    pub pins: Vec<Fingerprint>,
    pub standard: StandardVerifier,
}

impl ServerCertVerifier for PinningVerifier {
    fn verify_server_cert(
        &self,
        cert: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let fingerprint = Fingerprint::of(cert);
        let verified = if self.pins.is_empty() {
            self.standard
                .verify_server_cert(cert, intermediates, name, ocsp, now)
                .map_err(|error| format!("{error}; {}", remedy_for(&error)))
        } else if self.pins.contains(&fingerprint) {
            Ok(ServerCertVerified::assertion())
        } else {
            Err("another one is pinned".to_owned())
        };
        verified.map_err(|cause| {
            let untrusted = UntrustedCertificate { fingerprint, cause };
            CertificateError::Other(OtherError(Arc::new(untrusted))).into()
        })
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.standard.verify_tls12_signature(message, cert, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.standard.verify_tls13_signature(message, cert, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.standard.supported_verify_schemes()
    }
}
