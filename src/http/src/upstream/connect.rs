//! Connect: opens a connection to an upstream, at an address that this node allows.
//!
//! An `https` upstream needs a certificate for its own host, from a public certificate authority or
//! one in `outbound.ca_file`.

use std::fmt::Display;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use sojourn_base::config::{Config, Origin, read_certificates};
use sojourn_base::limits::proxy::CONNECT_TIMEOUT;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore};

use super::address::{AddressPolicy, is_this_machine};
use super::error::UpstreamError;

/// A connection with or without TLS.
pub(super) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// How this node connects to one upstream.
#[derive(Debug, Clone)]
pub struct Connector {
    origin: Origin,
    policy: AddressPolicy,
    ca_file: Option<PathBuf>,
    /// Built for the first connection with TLS.
    tls: OnceLock<Result<Arc<ClientConfig>, rustls::Error>>,
}

impl Connector {
    pub fn new(config: &Config, upstream: &Origin) -> Self {
        Self {
            origin: upstream.clone(),
            policy: AddressPolicy::new(config),
            ca_file: config.outbound_ca.clone(),
            tls: OnceLock::new(),
        }
    }

    pub fn origin(&self) -> &Origin {
        &self.origin
    }

    pub(super) async fn connect(&self) -> Result<Box<dyn Stream>, UpstreamError> {
        let connected = timeout(CONNECT_TIMEOUT, self.open_stream()).await;
        connected.unwrap_or_else(|_| {
            let secs = CONNECT_TIMEOUT.as_secs();
            Err(failed(
                "cannot connect",
                format!("no answer within {secs} s"),
            ))
        })
    }

    async fn open_stream(&self) -> Result<Box<dyn Stream>, UpstreamError> {
        let host = self.origin.host().trim_matches(['[', ']']);
        let lookup = lookup_host((host, self.origin.port()));
        let addresses = self.policy.resolve(lookup, is_this_machine).await?;
        let stream = TcpStream::connect(addresses.as_slice())
            .await
            // Nagle's algorithm would delay small chunks
            .and_then(|stream| stream.set_nodelay(true).map(|()| stream))
            .map_err(|e| failed("cannot connect", e))?;
        if !self.origin.is_https() {
            return Ok(Box::new(stream));
        }
        let name = ServerName::try_from(host.to_owned())
            .map_err(|e| failed("no certificate can name the host", e))?;
        let config = self.tls.get_or_init(|| self.build_tls_config()).clone();
        let config = config.map_err(|e| failed("cannot set up TLS", e))?;
        let handshake = TlsConnector::from(config).connect(name, stream).await;
        let stream = handshake.map_err(|e| failed("the TLS handshake failed", e))?;
        Ok(Box::new(stream))
    }

    fn build_tls_config(&self) -> Result<Arc<ClientConfig>, rustls::Error> {
        let mut authorities = RootCertStore {
            roots: webpki_roots::TLS_SERVER_ROOTS.to_vec(),
        };
        // `config` warns of a file that cannot be used
        let own = self.ca_file.as_deref().map(read_certificates);
        authorities.add_parsable_certificates(own.and_then(Result::ok).into_iter().flatten());
        let config = ClientConfig::builder_with_provider(Arc::new(ring::default_provider()))
            .with_safe_default_protocol_versions()?
            .with_root_certificates(authorities)
            .with_no_client_auth();
        Ok(Arc::new(config))
    }
}

fn failed(what: &str, cause: impl Display) -> UpstreamError {
    UpstreamError::Unreachable(format!("{what}: {cause}"))
}
