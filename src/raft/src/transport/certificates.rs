//! Certificates: this node's certificate, and the authorities whose certificates it accepts.
//!
//! Both can change while the node runs: during a rotation of the cluster secret, a node trusts two
//! authorities. TLS asks here at each handshake, so the listener stays open. Open connections check
//! again after each change whether the peer's certificate is still trusted.

use std::fmt;
use std::sync::Arc;

use sojourn_base::error::{Error, Result};
use sojourn_base::tls_provider::tls_provider;
use tokio::sync::watch;
use tokio_rustls::rustls::client::danger::ServerCertVerifier;
use tokio_rustls::rustls::client::{ResolvesClientCert, WebPkiServerVerifier};
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::{CertificateDer, UnixTime};
use tokio_rustls::rustls::server::danger::ClientCertVerifier;
use tokio_rustls::rustls::server::{ClientHello, ResolvesServerCert, WebPkiClientVerifier};
use tokio_rustls::rustls::sign::{CertifiedKey, SigningKey};
use tokio_rustls::rustls::{RootCertStore, SignatureScheme};

use super::expected_node::NodeCalls;
use super::keys::{self, Authority, Ed25519PublicKey, PrivateKey};

/// The certificates of this node.
pub struct Certificates {
    private_key: PrivateKey,
    signing_key: Arc<dyn SigningKey>,
    trust: watch::Sender<Arc<TrustSet>>,
    /// Who has asked the cluster port for its certificate.
    pub calls: NodeCalls,
}

/// A certificate and the trusted authorities, valid until the next rotation.
pub struct TrustSet {
    /// The authority that issued this node's certificate.
    issuer: Ed25519PublicKey,
    trusted: Vec<Ed25519PublicKey>,
    certificate: Arc<CertifiedKey>,
    pub(super) client_verifier: Arc<dyn ClientCertVerifier>,
    pub(super) server_verifier: Arc<dyn ServerCertVerifier>,
}

impl Certificates {
    /// Creates the certificate of a node with this key, and trusts only this authority.
    ///
    /// # Errors
    /// `Internal`, if the certificate cannot be created.
    pub fn new(authority: &Authority, key: PrivateKey) -> Result<Arc<Self>> {
        let signing_key = ring::sign::any_eddsa_type(&key.der())
            .map_err(|e| Error::internal("cannot read the node's key", e))?;
        let trust = build_trust_set(authority, vec![authority.public_key()], &key, &signing_key)?;
        Ok(Arc::new(Self {
            private_key: key,
            signing_key,
            trust: watch::Sender::new(Arc::new(trust)),
            calls: NodeCalls::default(),
        }))
    }

    /// Replaces the certificate by one of `issuer`, and the trusted authorities by `trusted`.
    ///
    /// # Errors
    /// `Internal`, if the certificate cannot be created; nothing has changed then.
    pub fn rotate(&self, issuer: &Authority, trusted: Vec<Ed25519PublicKey>) -> Result<()> {
        let trust = build_trust_set(issuer, trusted, &self.private_key, &self.signing_key)?;
        self.trust.send_replace(Arc::new(trust));
        Ok(())
    }

    /// The public key that the membership pins for this node.
    pub fn public_key(&self) -> Ed25519PublicKey {
        self.private_key.public_key()
    }

    /// The issuer of this node's certificate, and the trusted authorities.
    pub fn authorities(&self) -> (Ed25519PublicKey, Vec<Ed25519PublicKey>) {
        let trust = self.trust();
        (trust.issuer, trust.trusted.clone())
    }

    /// Whether a trusted authority issued this certificate of a peer.
    pub fn is_trusted(&self, certificate: &CertificateDer<'_>) -> bool {
        self.trust()
            .client_verifier
            .verify_client_cert(certificate, &[], UnixTime::now())
            .is_ok()
    }

    /// The present trust set.
    pub fn trust(&self) -> Arc<TrustSet> {
        self.trust.borrow().clone()
    }

    /// Receives the trust set after each rotation.
    pub fn subscribe(&self) -> watch::Receiver<Arc<TrustSet>> {
        self.trust.subscribe()
    }
}

impl fmt::Debug for Certificates {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Certificates")
    }
}

impl ResolvesServerCert for Certificates {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.calls.record(hello.server_name());
        Some(self.trust().certificate.clone())
    }
}

impl ResolvesClientCert for Certificates {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        Some(self.trust().certificate.clone())
    }

    fn has_certs(&self) -> bool {
        true
    }
}

fn build_trust_set(
    issuer: &Authority,
    trusted: Vec<Ed25519PublicKey>,
    key: &PrivateKey,
    signing_key: &Arc<dyn SigningKey>,
) -> Result<TrustSet> {
    let failed = |e: &dyn fmt::Display| Error::internal("cannot set up TLS between nodes", e);
    let provider = tls_provider();
    let roots = root_store(&trusted);
    let clients = WebPkiClientVerifier::builder_with_provider(roots.clone(), provider.clone());
    let servers = WebPkiServerVerifier::builder_with_provider(roots, provider);
    Ok(TrustSet {
        issuer: issuer.public_key(),
        trusted,
        certificate: Arc::new(CertifiedKey::new(
            vec![issuer.issue(key)?],
            signing_key.clone(),
        )),
        client_verifier: clients.build().map_err(|e| failed(&e))?,
        server_verifier: servers.build().map_err(|e| failed(&e))?,
    })
}

/// A root store with only these authorities.
pub fn root_store(authorities: &[Ed25519PublicKey]) -> Arc<RootCertStore> {
    Arc::new(RootCertStore {
        roots: authorities.iter().map(keys::trust_anchor).collect(),
    })
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn certificate_is_valid_for_an_unset_clock() {
        let authority = Authority::from_secret(&[7; 32]);
        let own = Certificates::new(&authority, PrivateKey::from_seed(&[1; 32])).unwrap();
        let peer = authority.issue(&PrivateKey::from_seed(&[2; 32])).unwrap();
        let boot = UnixTime::since_unix_epoch(Duration::ZERO);
        let verifier = own.trust().client_verifier.clone();
        verifier.verify_client_cert(&peer, &[], boot).unwrap();
    }
}
