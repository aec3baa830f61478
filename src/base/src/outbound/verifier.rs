//! Verifier: accepts a certificate that a trusted authority has issued, or that is in `outbound.ca_file` itself.
//!
//! webpki refuses a server's certificate that is marked as a CA's, and `openssl req -x509` marks all of
//! them so. A listed certificate needs no chain, but its names and dates still apply.

use std::path::Path;
use std::sync::Arc;

use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{WebPkiServerVerifier, verify_server_name};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::{
    CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};

use crate::config::{read_certificates, read_validity};
use crate::tls_provider::tls_provider;

#[derive(Debug)]
pub(super) struct StandardVerifier {
    listed: Vec<CertificateDer<'static>>,
    authorities: Arc<WebPkiServerVerifier>,
}

impl StandardVerifier {
    pub fn new(ca_file: Option<&Path>) -> Self {
        // `config` warns of a file that cannot be used
        let listed = ca_file
            .and_then(|path| read_certificates(path).ok())
            .unwrap_or_default();
        let mut roots = RootCertStore {
            roots: webpki_roots::TLS_SERVER_ROOTS.to_vec(),
        };
        roots.add_parsable_certificates(listed.iter().cloned());
        let provider = tls_provider();
        let authorities = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider)
            .build()
            .expect("trust the public certificate authorities, which are compiled in");
        Self {
            listed,
            authorities,
        }
    }
}

fn verify_listed(
    cert: &CertificateDer<'_>,
    name: &ServerName<'_>,
    now: UnixTime,
) -> Result<ServerCertVerified, Error> {
    verify_server_name(&ParsedCertificate::try_from(cert)?, name)?;
    let validity = read_validity(std::slice::from_ref(cert));
    let (begins, expires) = validity.ok_or(CertificateError::BadEncoding)?;
    let now = now.as_secs().cast_signed();
    if now < begins.as_second() {
        return Err(CertificateError::NotValidYet.into());
    }
    if now > expires.as_second() {
        return Err(CertificateError::Expired.into());
    }
    Ok(ServerCertVerified::assertion())
}

impl ServerCertVerifier for StandardVerifier {
    fn verify_server_cert(
        &self,
        cert: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let by_chain = self
            .authorities
            .verify_server_cert(cert, intermediates, name, ocsp, now);
        if by_chain.is_err() && self.listed.iter().any(|listed| listed == cert) {
            return verify_listed(cert, name, now);
        }
        by_chain
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.authorities
            .verify_tls12_signature(message, cert, signed)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.authorities
            .verify_tls13_signature(message, cert, signed)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.authorities.supported_verify_schemes()
    }
}
