//! TLS: mutual TLS 1.3 between a connector and a node, with raw Ed25519 keys (RFC 7250).
//!
//! Each side knows the one key that it accepts, so there are no certificates, names or dates. The
//! connector names the token by its ALPN protocol, because two are valid while one replaces the other.

use std::sync::Arc;

use sha2::{Digest as _, Sha256};
use sojourn_base::error::{Error, Result};
use sojourn_base::hex;
use sojourn_base::listen::CONNECTOR_PROTOCOL_PREFIX;
use sojourn_base::tls_provider::tls_provider;
use tokio_rustls::rustls::client::danger::{
    HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier,
};
use tokio_rustls::rustls::client::{AlwaysResolvesClientRawPublicKeys, Resumption};
use tokio_rustls::rustls::crypto::{ring, verify_tls13_signature_with_raw_key};
use tokio_rustls::rustls::pki_types::{
    CertificateDer, PrivatePkcs8KeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime,
};
use tokio_rustls::rustls::server::AlwaysResolvesServerRawPublicKeys;
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::sign::CertifiedKey;
use tokio_rustls::rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName, Error as TlsError,
    ServerConfig, SignatureScheme, version,
};

use crate::token::{ConnectorToken, Fingerprint};

/// The DER prefix of a PKCS #8 Ed25519 private key, before its seed (RFC 8410).
const PKCS8_ED25519: [u8; 16] = [
    0x30, 0x2e, 0x02, 0x01, 0x00, 0x30, 0x05, 0x06, 0x03, 0x2b, 0x65, 0x70, 0x04, 0x22, 0x04, 0x20,
];

/// Both keys of a token, as only nodes have them.
pub struct TokenKeys {
    connector_seed: [u8; 32],
    connector: KeyPair,
    node: KeyPair,
}

struct KeyPair {
    key: Arc<CertifiedKey>,
    fingerprint: Fingerprint,
}

impl TokenKeys {
    /// Creates the keys from two secret random numbers.
    ///
    /// # Errors
    /// `Internal`, if TLS cannot be set up.
    pub fn from_seeds(connector_seed: [u8; 32], node_seed: [u8; 32]) -> Result<Self> {
        Ok(Self {
            connector_seed,
            connector: KeyPair::from_seed(&connector_seed)?,
            node: KeyPair::from_seed(&node_seed)?,
        })
    }

    pub fn token(&self, addresses: Vec<String>) -> ConnectorToken {
        ConnectorToken {
            seed: self.connector_seed,
            node_key: self.node.fingerprint,
            addresses,
        }
    }

    /// The ALPN protocol for which the holders of this token ask.
    pub fn protocol(&self) -> Vec<u8> {
        protocol_for(&self.node.fingerprint)
    }

    /// The settings with which a node accepts the holders of this token.
    ///
    /// # Errors
    /// `Internal`, if TLS cannot be set up.
    pub fn server_config(&self) -> Result<Arc<ServerConfig>> {
        let own_key = AlwaysResolvesServerRawPublicKeys::new(self.node.key.clone());
        let mut config = ServerConfig::builder_with_provider(tls_provider())
            .with_protocol_versions(&[&version::TLS13])
            .map_err(setup_error)?
            .with_client_cert_verifier(Arc::new(PinnedKey(self.connector.fingerprint)))
            .with_cert_resolver(Arc::new(own_key));
        config.send_tls13_tickets = 0;
        config.alpn_protocols = vec![self.protocol()];
        Ok(Arc::new(config))
    }
}

/// The settings with which a connector dials nodes.
///
/// # Errors
/// `Internal`, if TLS cannot be set up.
pub fn client_config(token: &ConnectorToken) -> Result<Arc<ClientConfig>> {
    let own_key = AlwaysResolvesClientRawPublicKeys::new(KeyPair::from_seed(&token.seed)?.key);
    let mut config = ClientConfig::builder_with_provider(tls_provider())
        .with_protocol_versions(&[&version::TLS13])
        .map_err(setup_error)?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(PinnedKey(token.node_key)))
        .with_client_cert_resolver(Arc::new(own_key));
    config.resumption = Resumption::disabled();
    config.alpn_protocols = vec![protocol_for(&token.node_key)];
    Ok(Arc::new(config))
}

fn protocol_for(node_key: &Fingerprint) -> Vec<u8> {
    format!("{CONNECTOR_PROTOCOL_PREFIX}{}", hex::encode(&node_key[..8])).into_bytes()
}

fn setup_error(error: TlsError) -> Error {
    Error::internal("cannot set up TLS for connectors", error)
}

impl KeyPair {
    fn from_seed(seed: &[u8; 32]) -> Result<Self> {
        let der = PrivatePkcs8KeyDer::from([&PKCS8_ED25519[..], seed].concat());
        let private = ring::sign::any_eddsa_type(&der).map_err(setup_error)?;
        let public = private.public_key().map(|public| public.to_vec());
        let public = public.ok_or_else(|| Error::Internal("a key has no public part".into()))?;
        Ok(Self {
            fingerprint: Sha256::digest(&public).into(),
            key: Arc::new(CertifiedKey::new(vec![public.into()], private)),
        })
    }
}

/// Accepts only the key with this fingerprint.
#[derive(Debug)]
struct PinnedKey(Fingerprint);

type Verified<T> = std::result::Result<T, TlsError>;

impl PinnedKey {
    fn check(&self, key: &CertificateDer<'_>) -> Verified<()> {
        if Sha256::digest(key)[..] == self.0 {
            Ok(())
        } else {
            Err(CertificateError::UnknownIssuer.into())
        }
    }
}

fn verify_signature(
    message: &[u8],
    key: &CertificateDer<'_>,
    signature: &DigitallySignedStruct,
) -> Verified<HandshakeSignatureValid> {
    let algorithms = tls_provider().signature_verification_algorithms;
    let key = SubjectPublicKeyInfoDer::from(key.as_ref());
    verify_tls13_signature_with_raw_key(message, &key, signature, &algorithms)
}

/// The methods that the verifiers of both sides have in common.
macro_rules! raw_key_methods {
    () => {
        fn verify_tls12_signature(
            &self,
            _: &[u8],
            _: &CertificateDer<'_>,
            _: &DigitallySignedStruct,
        ) -> Verified<HandshakeSignatureValid> {
            Err(TlsError::General("TLS 1.2 is not offered".into()))
        }

        fn verify_tls13_signature(
            &self,
            message: &[u8],
            key: &CertificateDer<'_>,
            signature: &DigitallySignedStruct,
        ) -> Verified<HandshakeSignatureValid> {
            verify_signature(message, key, signature)
        }

        fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
            vec![SignatureScheme::ED25519]
        }

        fn requires_raw_public_keys(&self) -> bool {
            true
        }
    };
}

impl ServerCertVerifier for PinnedKey {
    fn verify_server_cert(
        &self,
        key: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Verified<ServerCertVerified> {
        self.check(key).map(|()| ServerCertVerified::assertion())
    }

    raw_key_methods!();
}

impl ClientCertVerifier for PinnedKey {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        key: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Verified<ClientCertVerified> {
        self.check(key).map(|()| ClientCertVerified::assertion())
    }

    raw_key_methods!();
}

#[cfg(test)]
mod tests {
    use sojourn_base::listen::NODE_SERVER_NAME;
    use tokio_rustls::{TlsAcceptor, TlsConnector};

    use super::*;

    /// Whether the connector accepts the node, and whether the node accepts the connector.
    async fn shake_hands(token: &ConnectorToken, server: Arc<ServerConfig>) -> (bool, bool) {
        let (near, far) = tokio::io::duplex(1 << 16);
        let name = ServerName::try_from(NODE_SERVER_NAME).unwrap();
        let dialed = TlsConnector::from(client_config(token).unwrap()).connect(name, near);
        let (dialed, accepted) = tokio::join!(dialed, TlsAcceptor::from(server).accept(far));
        (dialed.is_ok(), accepted.is_ok())
    }

    #[tokio::test]
    async fn node_accepts_only_the_key_of_its_token() {
        let keys = TokenKeys::from_seeds([1; 32], [2; 32]).unwrap();
        let mut token = keys.token(Vec::new());
        let server = keys.server_config().unwrap();
        assert_eq!(shake_hands(&token, server.clone()).await, (true, true));
        token.seed = [3; 32];
        assert!(!shake_hands(&token, server).await.1);
    }

    #[tokio::test]
    async fn holder_of_a_token_cannot_pose_as_node() {
        let keys = TokenKeys::from_seeds([1; 32], [2; 32]).unwrap();
        let token = keys.token(Vec::new());
        let forged = TokenKeys::from_seeds(token.seed, token.seed).unwrap();
        let mut server = ServerConfig::clone(&forged.server_config().unwrap());
        server.alpn_protocols = vec![keys.protocol()];
        assert_eq!(shake_hands(&token, Arc::new(server)).await, (false, false));
    }
}
