//! Connect: opens a connection to an upstream, at an address that this node allows.
//!
//! An `https` upstream needs a certificate for its own host, from a public certificate authority or
//! one in `outbound.ca_file`.

use std::fmt::Display;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use sojourn_base::config::{Config, Origin};
use sojourn_base::limits::proxy::CONNECT_TIMEOUT;
use sojourn_base::outbound::tls;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::timeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;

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
    tls: OnceLock<Arc<ClientConfig>>,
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
        let config = self
            .tls
            .get_or_init(|| tls::client_config(self.ca_file.as_deref()))
            .clone();
        let handshake = TlsConnector::from(config).connect(name, stream).await;
        let stream = handshake.map_err(|e| failed("the TLS handshake failed", e))?;
        Ok(Box::new(stream))
    }
}

fn failed(what: &str, cause: impl Display) -> UpstreamError {
    UpstreamError::Unreachable(format!("{what}: {cause}"))
}
