//! TLS: mutual TLS 1.3 between nodes.
//!
//! A client is accepted if the cluster's authority issued its certificate *and* the membership pins
//! its key. The key of a valid join token is accepted too, but only for the requests that joining
//! needs. A server must have a certificate of the cluster; `connection` then checks that it is the
//! expected node.

use std::fmt;
use std::sync::Arc;

use sojourn_base::config::OutboundProxy;
use sojourn_base::error::{Error, Result};
use sojourn_base::tls_provider::tls_provider;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{Resumption, WebPkiServerVerifier};
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName, Error as TlsError,
    ServerConfig, SignatureScheme, version,
};
use tokio_rustls::{TlsAcceptor, TlsConnector};

use super::certificates::{Certificates, TrustSet, root_store};
use super::keys::{self, Ed25519PublicKey, PrivateKey};

/// The ALPN name of a connection on which the TLS server sends the requests.
pub const REVERSED_PROTOCOL: &[u8] = b"sojourn-reversed-2";
/// The ALPN name of any other connection for streams. The remaining ones have no name.
pub const STREAMS_PROTOCOL: &[u8] = b"sojourn-streams";

/// Decides which keys may connect.
pub trait PeerPolicy: Send + Sync + 'static {
    /// Whether this key is pinned in the membership.
    fn is_member(&self, key: &Ed25519PublicKey) -> bool;
    /// Whether this key belongs to a valid join token, or to a node to which a join token is bound.
    fn may_join(&self, key: &Ed25519PublicKey) -> bool;
}

/// Opens TLS connections to peers.
#[derive(Clone)]
pub struct Dialer {
    pub tls: TlsConnector,
    pub proxy: Option<Arc<OutboundProxy>>,
    certificates: Option<Arc<Certificates>>,
}

impl Dialer {
    /// A dialer that accepts a certificate of any issuer. It has none itself, so its connections can
    /// only show which key a server holds.
    pub(super) fn for_any_issuer(&self) -> Option<Self> {
        let verifier = ServerVerifier {
            certificates: self.certificates.clone()?,
            checks_issuer: false,
        };
        let config = ClientConfig::builder_with_provider(tls_provider())
            .with_protocol_versions(&[&version::TLS13])
            .ok()?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(verifier))
            .with_no_client_auth();
        Some(Self {
            tls: TlsConnector::from(Arc::new(config)),
            ..self.clone()
        })
    }

    /// The present trust set. A connection that was opened under another one is replaced.
    pub fn trust(&self) -> Option<Arc<TrustSet>> {
        self.certificates
            .as_ref()
            .map(|certificates| certificates.trust())
    }
}

/// Accepts TLS connections of peers.
#[derive(Clone)]
pub struct Acceptor {
    pub tls: TlsAcceptor,
    pub certificates: Arc<Certificates>,
}

/// Creates an acceptor for clients that `policy` admits.
///
/// # Errors
/// `Internal`, if TLS cannot be set up.
pub fn build_acceptor(
    certificates: &Arc<Certificates>,
    policy: Arc<dyn PeerPolicy>,
) -> Result<Acceptor> {
    let hints = certificates
        .trust()
        .client_verifier
        .root_hint_subjects()
        .to_vec();
    let verifier = ClientVerifier {
        certificates: certificates.clone(),
        policy,
        root_hints: hints,
    };
    let mut config = ServerConfig::builder_with_provider(tls_provider())
        .with_protocol_versions(&[&version::TLS13])
        .map_err(|e| Error::internal("cannot set up TLS on the cluster port", e))?
        .with_client_cert_verifier(Arc::new(verifier))
        .with_cert_resolver(certificates.clone());
    // a removed node must not resume a session without a new check of its key
    config.send_tls13_tickets = 0;
    config.alpn_protocols = vec![REVERSED_PROTOCOL.to_vec(), STREAMS_PROTOCOL.to_vec()];
    Ok(Acceptor {
        tls: TlsAcceptor::from(Arc::new(config)),
        certificates: certificates.clone(),
    })
}

/// Creates a dialer for a member.
///
/// # Errors
/// `Internal`, if TLS cannot be set up.
pub fn build_member_dialer(certificates: &Arc<Certificates>) -> Result<Dialer> {
    let mut config = ClientConfig::builder_with_provider(tls_provider())
        .with_protocol_versions(&[&version::TLS13])
        .map_err(|e| Error::internal("cannot set up TLS between nodes", e))?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(ServerVerifier {
            certificates: certificates.clone(),
            checks_issuer: true,
        }))
        .with_client_cert_resolver(certificates.clone());
    config.resumption = Resumption::disabled();
    Ok(Dialer {
        tls: TlsConnector::from(Arc::new(config)),
        proxy: None,
        certificates: Some(certificates.clone()),
    })
}

/// Creates a dialer for a node that joins, with the key of a join token or its own, to the cluster
/// of this authority.
///
/// # Errors
/// `Internal`, if the certificate cannot be created.
pub fn build_joining_dialer(authority: &Ed25519PublicKey, key: &PrivateKey) -> Result<Dialer> {
    let provider = tls_provider();
    let failed = |e: &dyn fmt::Display| Error::internal("cannot set up TLS between nodes", e);
    let verifier =
        WebPkiServerVerifier::builder_with_provider(root_store(&[*authority]), provider.clone())
            .build()
            .map_err(|e| failed(&e))?;
    let certificate = key.self_signed()?;
    let mut config = ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&version::TLS13])
        .and_then(|builder| {
            builder
                .with_webpki_verifier(verifier)
                .with_client_auth_cert(vec![certificate], PrivateKeyDer::Pkcs8(key.der()))
        })
        .map_err(|e| failed(&e))?;
    config.resumption = Resumption::disabled();
    Ok(Dialer {
        tls: TlsConnector::from(Arc::new(config)),
        proxy: None,
        certificates: None,
    })
}

/// Whether connecting failed because the server's certificate is not one of the cluster.
pub fn is_untrusted_peer(e: &std::io::Error) -> bool {
    let cause = e
        .get_ref()
        .and_then(|cause| cause.downcast_ref::<TlsError>());
    matches!(cause, Some(TlsError::InvalidCertificate(_)))
}

/// Accepts the certificate of any node of the cluster. `connection` checks which node it is.
struct ServerVerifier {
    certificates: Arc<Certificates>,
    checks_issuer: bool,
}

impl fmt::Debug for ServerVerifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ServerVerifier")
    }
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> std::result::Result<ServerCertVerified, TlsError> {
        if !self.checks_issuer {
            return Ok(ServerCertVerified::assertion());
        }
        let trust = self.certificates.trust();
        trust.server_verifier.verify_server_cert(
            end_entity,
            intermediates,
            server_name,
            ocsp_response,
            now,
        )
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        self.certificates
            .trust()
            .server_verifier
            .verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        self.certificates
            .trust()
            .server_verifier
            .verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.certificates
            .trust()
            .server_verifier
            .supported_verify_schemes()
    }
}

/// Accepts members, and nodes that may join.
struct ClientVerifier {
    certificates: Arc<Certificates>,
    policy: Arc<dyn PeerPolicy>,
    /// The authorities' name, which is the same for all.
    root_hints: Vec<DistinguishedName>,
}

impl fmt::Debug for ClientVerifier {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ClientVerifier")
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.root_hints
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> std::result::Result<ClientCertVerified, TlsError> {
        let refused =
            TlsError::InvalidCertificate(CertificateError::ApplicationVerificationFailure);
        let key = keys::certificate_key(end_entity).map_err(|_| refused.clone())?;
        if self.policy.may_join(&key) {
            return Ok(ClientCertVerified::assertion());
        }
        let verified = self
            .certificates
            .trust()
            .client_verifier
            .verify_client_cert(end_entity, intermediates, now);
        if self.policy.is_member(&key) {
            verified
        } else if verified.is_ok() {
            // a former member learns that it was removed; all others get a generic error
            Err(TlsError::InvalidCertificate(CertificateError::Revoked))
        } else {
            Err(refused)
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        self.certificates
            .trust()
            .client_verifier
            .verify_tls12_signature(message, cert, dss)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> std::result::Result<HandshakeSignatureValid, TlsError> {
        self.certificates
            .trust()
            .client_verifier
            .verify_tls13_signature(message, cert, dss)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.certificates
            .trust()
            .client_verifier
            .supported_verify_schemes()
    }
}
