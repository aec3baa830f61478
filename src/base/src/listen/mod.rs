//! Listen: accepts TCP connections from untrusted clients, within limits.
//!
//! Any host on the network can open connections to the HTTP, Redis and cluster ports. This module
//! has the parts that these servers share; what is spoken on a connection belongs to `web`, `resp`
//! and `raft`.
//!
//! A new connection passes these steps in order:
//!
//! 1. The server's own loop (`http/accept.rs`, `resp/accept.rs`) waits until the server has a
//!    free connection permit, then accepts. Excess connections stay in the kernel's backlog, so they
//!    cost this process neither memory nor file descriptors. The Redis port is a [`Port`], which can
//!    have two addresses or a Unix socket, and can close for a while. With a [`KeptSocket`], the backlog
//!    outlasts a restart.
//! 2. `connection_limit.rs` counts connections per client IP address and closes those above the
//!    limit.
//! 3. `slots.rs` holds connections that have not authenticated yet, for example Redis clients
//!    before `AUTH`. If all slots are taken, a new connection evicts the oldest one.
//! 4. `tls.rs` loads the certificate for HTTPS and for Redis over TLS, and loads it again after
//!    each renewal. With ACME, `acceptor.rs` chooses one by name. The cluster port has its own mutual
//!    TLS in `raft::transport`. `handover.rs` passes it the nodes that connect at the HTTPS port.
//!
//! # Decisions
//!
//! - **Two ways to refuse.** Established clients keep what they have: above the limit per IP
//!   address, the new connection is closed at once, because a queue would hold resources that
//!   others need. Unauthenticated clients lose what they have: an honest client needs its slot for
//!   milliseconds, while an attacker has to hold all slots. The cost is that a very slow client may
//!   lose its slot during a flood and has to connect again.
//! - **An IPv6 client is its /64 network**, because providers assign at least that much to one
//!   customer. Clients behind one IPv4 address share a limit.
//! - **Loopback and trusted proxies are exempt** from the limit per IP address, because they carry
//!   the connections of many people. A proxy must enforce its own limits.
//! - **No limit is a setting here.** The callers pass them in; most are constants in `limits`.

mod acceptor;
mod client_stream;
pub mod connection_limit;
mod handover;
mod kept_socket;
mod port;
pub mod slots;
mod tls;

pub use acceptor::{
    AcmeAcceptor, CertificateSource, ChallengeLookup, HTTP_PROTOCOLS, PortAcceptor,
};
pub use client_stream::{ClientStream, Duplex};
pub use connection_limit::{AddressPermit, PerAddressLimit};
pub use handover::{CONNECTOR_PROTOCOL_PREFIX, Handover, NODE_SERVER_NAME};
pub use kept_socket::{KeptSocket, SocketStore};
pub use port::Port;
pub use tls::{PortCertificate, PortTls, load_tls};

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};

/// Connections that the system queues until they are accepted.
pub const BACKLOG: u32 = 1024;

/// How long to wait after a failed accept. The usual cause is that the process has no file
/// descriptors left.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// A connection, the client's address, and the permit to hold while the connection is open.
pub type AcceptedConnection = (TcpStream, SocketAddr, OwnedSemaphorePermit);

/// Open files that are left for data, for other nodes and for passwords of a command, at most half
/// of them.
const OTHER_FILES: usize = 512;

/// How many connections the HTTP port, and as many the Redis port, can have: `most`, unless this
/// process may open fewer files. New clients would otherwise wait in the queue of the system, where
/// no server can make room for them.
pub fn connections_within_open_files(most: usize) -> usize {
    open_files_max().map_or(most, |files| {
        most.min((files - OTHER_FILES.min(files / 2)) / 2).max(1)
    })
}

/// How many connections a third port can have: `most`, unless the HTTP port and the Redis port, with
/// up to `main_port_max` each, leave fewer files. It always gets a quarter of the files that they
/// leave.
pub fn connections_within_spare_files(most: usize, main_port_max: usize) -> usize {
    open_files_max().map_or(most, |files| {
        let left = files.saturating_sub(2 * connections_within_open_files(main_port_max));
        left.saturating_sub(OTHER_FILES)
            .max(left / 4)
            .clamp(1, most)
    })
}

fn open_files_max() -> Option<usize> {
    use rustix::process::{Resource, getrlimit};
    let files = getrlimit(Resource::Nofile).current?;
    usize::try_from(files).ok()
}

/// Accepts the next connection as soon as a permit is free.
pub async fn accept_with_permit(
    listener: &TcpListener,
    permits: &Arc<Semaphore>,
) -> AcceptedConnection {
    let permit = permits
        .clone()
        .acquire_owned()
        .await
        .expect("the semaphore is never closed");
    let (stream, address) = accept(listener).await;
    (stream, address, permit)
}

/// Accepts the next connection, and retries after errors.
pub async fn accept(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match listener.accept().await {
            Ok((stream, address)) => {
                // Nagle's algorithm would delay small replies
                if let Err(error) = stream.set_nodelay(true) {
                    tracing::debug!(%error, "cannot set TCP_NODELAY");
                }
                return (stream, address);
            }
            Err(error) => wait_after_accept_error(&error).await,
        }
    }
}

async fn wait_after_accept_error(error: &io::Error) {
    if !is_connection_error(error) {
        tracing::warn!(%error, "cannot accept connections, retrying; hint: check the limit of open files");
        tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
    }
}

/// Closes the listener, and returns the connections that the system has established and the server
/// has not accepted. Their clients may have sent a request, which would be cut off unread.
pub fn close_and_accept_rest(listener: TcpListener) -> Vec<(TcpStream, SocketAddr)> {
    drop_incoming_packets(&listener);
    // tokio may not know of them yet, so this asks the system itself
    let Ok(listener) = listener.into_std() else {
        return Vec::new();
    };
    let mut connections = Vec::new();
    while let Ok((stream, address)) = listener.accept() {
        let stream = stream
            .set_nodelay(true)
            .and_then(|()| stream.set_nonblocking(true))
            .map(|()| stream);
        connections.extend(
            stream
                .and_then(TcpStream::from_std)
                .map(|stream| (stream, address)),
        );
    }
    connections
}

/// Drops the packets of new connections, so that none is established between the last accept and
/// the close of the listener. These clients retry and then find the port closed.
#[cfg(target_os = "linux")]
fn drop_incoming_packets(listener: &TcpListener) {
    // BPF: return 0, accept no byte of any packet
    let drop_all = [socket2::SockFilter::new(0x06, 0, 0, 0)];
    if let Err(error) = socket2::SockRef::from(listener).attach_filter(&drop_all) {
        tracing::debug!(%error, "cannot filter new connections; the last ones may be cut off");
    }
}

#[cfg(not(target_os = "linux"))]
fn drop_incoming_packets(_: &TcpListener) {}

/// Whether accepting failed because of this one connection. The next one can be accepted at once.
fn is_connection_error(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    matches!(
        error.kind(),
        ConnectionAborted | ConnectionRefused | ConnectionReset
    )
}

/// Returns when `stop` becomes true, or when its sender is dropped, which also means that the node
/// stops.
pub async fn wait_for_stop(mut stop: watch::Receiver<bool>) {
    let _ = stop.wait_for(|stop| *stop).await;
}

/// Networks of this machine. Their connections are exempt from the limit per address.
pub fn loopback_networks() -> Vec<IpNet> {
    vec![
        IpNet::new_assert(Ipv4Addr::LOCALHOST.into(), 8),
        IpAddr::V6(Ipv6Addr::LOCALHOST).into(),
    ]
}
