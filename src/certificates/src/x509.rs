//! X.509: creates keys, signing requests and self-signed certificates, and checks what a CA has issued.
//!
//! All keys are P-256, encoded as PKCS #8.

use rcgen::{
    CertificateParams, CustomExtension, DistinguishedName, DnType, KeyPair, PKCS_ECDSA_P256_SHA256,
};
use sojourn_base::clock::Millis;
use sojourn_base::config::read_validity;
use sojourn_base::error::{Error, Result};
use tokio_rustls::rustls::client::verify_server_name;
use tokio_rustls::rustls::crypto::ring::sign::any_ecdsa_type;
use tokio_rustls::rustls::pki_types::pem::PemObject as _;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer, ServerName};
use tokio_rustls::rustls::server::ParsedCertificate;
use tokio_rustls::rustls::sign::CertifiedKey;

/// A chain that matches its key and its host.
pub(super) struct CheckedChain {
    pub chain: Vec<CertificateDer<'static>>,
    pub not_before: Millis,
    pub not_after: Millis,
}

fn creation_error(cause: rcgen::Error) -> Error {
    Error::internal("cannot create a certificate or its key", cause)
}

/// rcgen's default is P-384, with which a handshake takes several times as long.
fn generate_pair() -> Result<KeyPair> {
    KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).map_err(creation_error)
}

pub(super) fn generate_key() -> Result<Vec<u8>> {
    Ok(generate_pair()?.serialize_der())
}

/// The host is only an alternative name, because a common name has at most 64 characters.
fn params_for(host: &str) -> Result<CertificateParams> {
    let mut params = CertificateParams::new([host.to_owned()]).map_err(creation_error)?;
    params.distinguished_name = DistinguishedName::new();
    Ok(params)
}

pub(super) fn signing_request(host: &str, key: &[u8]) -> Result<Vec<u8>> {
    let key = KeyPair::try_from(key).map_err(creation_error)?;
    let request = params_for(host)?.serialize_request(&key);
    Ok(request.map_err(creation_error)?.der().to_vec())
}

/// A self-signed certificate, with which health checks work before the CA has issued one.
///
/// # Errors
/// `Internal` if the system has no random numbers.
pub fn temporary_certificate(host: &str) -> Result<CertifiedKey> {
    self_signed(params_for(host)?, "Sojourn temporary certificate")
}

/// The answer to the challenge TLS-ALPN-01 (RFC 8737, section 3).
pub(super) fn challenge_certificate(host: &str, digest: &[u8; 32]) -> Result<CertifiedKey> {
    let mut params = params_for(host)?;
    params.custom_extensions = vec![CustomExtension::new_acme_identifier(digest)];
    self_signed(params, "Sojourn ACME challenge")
}

fn self_signed(mut params: CertificateParams, name: &str) -> Result<CertifiedKey> {
    params.distinguished_name.push(DnType::CommonName, name);
    let key = generate_pair()?;
    let certificate = params.self_signed(&key).map_err(creation_error)?;
    pair(vec![certificate.der().clone()], &key.serialize_der())
}

/// Does not compare them: webpki, which would do that, rejects the critical extension of a challenge.
pub(super) fn pair(chain: Vec<CertificateDer<'static>>, key: &[u8]) -> Result<CertifiedKey> {
    let signer = any_ecdsa_type(&PrivatePkcs8KeyDer::from(key).into());
    let signer = signer.map_err(|e| Error::internal("cannot read the key of a certificate", e))?;
    Ok(CertifiedKey::new(chain, signer))
}

/// Reads the PEM that a CA has sent.
///
/// # Errors
/// What is wrong with the certificate, as the end of a sentence.
pub(super) fn check_chain(pem: &str, host: &str, key: &[u8]) -> Result<CheckedChain, &'static str> {
    const UNREADABLE: &str = "cannot be read";
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem.as_bytes()).collect();
    let chain = chain.map_err(|_| UNREADABLE)?;
    let (not_before, not_after) = read_validity(&chain).ok_or(UNREADABLE)?;
    let own = ParsedCertificate::try_from(&chain[0]).map_err(|_| UNREADABLE)?;
    // a wildcard is no server name, so a host that it covers is checked
    let host = host.replace('*', "any-host");
    if !ServerName::try_from(host).is_ok_and(|name| verify_server_name(&own, &name).is_ok()) {
        return Err("is for another host");
    }
    if !pair(chain.clone(), key).is_ok_and(|pair| pair.keys_match().is_ok()) {
        return Err("is for another key");
    }
    Ok(CheckedChain {
        chain,
        not_before: not_before.as_millisecond(),
        not_after: not_after.as_millisecond(),
    })
}
