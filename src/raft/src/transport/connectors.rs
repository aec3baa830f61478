//! Connectors: passes the connections of `sojourn connect` from the cluster port to the Redis server.
//!
//! A connector asks for an ALPN protocol of its own, and gets other TLS settings than a node. So it
//! never reaches a route of this port, and without a valid token it gets no answer at all.

use std::net::IpAddr;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use sojourn_base::listen::{CONNECTOR_PROTOCOL_PREFIX, Duplex};
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::server::ClientHello;

/// Finds out whether a connector that asks for this protocol from this address may connect.
pub type ConnectorGate = Box<dyn Fn(&[u8], IpAddr) -> Option<ConnectorAdmission> + Send + Sync>;

type ServeConnector = Box<dyn FnOnce(Box<dyn Duplex>, IpAddr) -> BoxFuture<'static, ()> + Send>;

pub struct ConnectorAdmission {
    pub tls: Arc<ServerConfig>,
    /// Serves the connection after the handshake.
    pub serve: ServeConnector,
}

/// The protocol that a connector asks for; `None` for any other caller.
pub fn connector_protocol<'a>(hello: &ClientHello<'a>) -> Option<&'a [u8]> {
    let prefix = CONNECTOR_PROTOCOL_PREFIX.as_bytes();
    hello.alpn()?.find(|protocol| protocol.starts_with(prefix))
}
