//! Peer probe: whether a node of any cluster answers at an address, for a node that has no secret yet.
//!
//! All clusters give their certificate authority the same name. So a node's certificate fails the check against
//! a random authority by its signature, and that of any other server by its issuer.

use std::sync::Arc;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use sojourn_base::config::OutboundProxy;
use sojourn_base::error::Result;
use sojourn_base::random;
use tokio::net::lookup_host;
use tokio::time::timeout;
use tokio_rustls::rustls::{CertificateError, Error as TlsError};

use super::keys::PrivateKey;
use super::opener::{handshake, open_tcp};
use super::tls::{self, Dialer};

/// After this time, a peer is silent. So is this node itself, which may be among its peers.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// One of these addresses at which a member of a cluster answers.
///
/// # Errors
/// `Internal`, if TLS cannot be set up.
pub async fn find_member_among(
    peers: &[String],
    proxy: Option<Arc<OutboundProxy>>,
) -> Result<Option<&String>> {
    let key = PrivateKey::from_seed(&random::bytes());
    let mut dialer = tls::build_joining_dialer(&key.public_key(), &key)?;
    dialer.proxy = proxy;
    let dialer = &dialer;
    let mut probes: FuturesUnordered<_> = peers
        .iter()
        .map(|peer| async move { has_member(dialer, peer).await.then_some(peer) })
        .collect();
    let first = async {
        while let Some(found) = probes.next().await {
            if found.is_some() {
                return found;
            }
        }
        None
    };
    Ok(timeout(PROBE_TIMEOUT, first).await.unwrap_or_default())
}

/// Tries every IP address of a name, because the first may be that of this node.
async fn has_member(dialer: &Dialer, peer: &str) -> bool {
    let mut addresses = vec![peer.to_owned()];
    if dialer.proxy.is_none() {
        let resolved = lookup_host(peer).await.into_iter().flatten();
        addresses = resolved.map(|address| address.to_string()).collect();
    }
    let probes: FuturesUnordered<_> = addresses
        .iter()
        .map(|address| is_member(dialer, address))
        .collect();
    probes.any(std::future::ready).await
}

async fn is_member(dialer: &Dialer, address: &str) -> bool {
    let Ok(stream) = open_tcp(dialer, address).await else {
        return false;
    };
    let error = handshake(dialer, stream, &[]).await.err();
    let cause = error
        .as_ref()
        .and_then(|error| error.get_ref()?.downcast_ref());
    cause
        == Some(&TlsError::InvalidCertificate(
            CertificateError::BadSignature,
        ))
}
