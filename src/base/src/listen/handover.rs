//! Handover: passes the connections of other nodes from the HTTPS port to the cluster port.
//!
//! Nodes ask for a server name of their own. The HTTPS port only peeks at it, so the cluster port gets
//! an unread connection with the caller's IP address, and applies its own TLS and limits. The name
//! proves nothing.

use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd as _;
use std::sync::Arc;

use tokio::io::Interest;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Mutex, mpsc};
use tokio_rustls::rustls::server::Acceptor;

/// The name in every node's certificate. The pinned key, not the name, says which node it is.
pub const NODE_SERVER_NAME: &str = "node.sojourn";
/// A connector asks for the same name, and for an ALPN protocol that begins like this.
pub const CONNECTOR_PROTOCOL_PREFIX: &str = "sojourn-connect-";
/// Many times the size of a node's `ClientHello`.
const HELLO_BYTES_MAX: usize = 4_096;
/// Connections that wait for the cluster port, as while the node starts.
const WAITING_MAX: usize = 128;

/// The queue between the two ports. Clones share it.
#[derive(Clone)]
pub struct Handover {
    sender: mpsc::Sender<(TcpStream, SocketAddr)>,
    receiver: Arc<Mutex<mpsc::Receiver<(TcpStream, SocketAddr)>>>,
}

impl Default for Handover {
    fn default() -> Self {
        let (sender, receiver) = mpsc::channel(WAITING_MAX);
        Self {
            sender,
            receiver: Arc::new(Mutex::new(receiver)),
        }
    }
}

impl Handover {
    /// The next connection of a node, at either port. Cancel-safe.
    pub async fn accept(&self, cluster_port: &TcpListener) -> (TcpStream, SocketAddr) {
        let handed_over = async { self.receiver.lock().await.recv().await };
        tokio::select! {
            accepted = super::accept(cluster_port) => accepted,
            Some(accepted) = handed_over => accepted,
        }
    }

    /// Takes the connection of a node, and returns any other. The caller limits the time.
    pub(super) async fn offer(&self, stream: TcpStream) -> io::Result<Option<TcpStream>> {
        if !asks_for_node(&stream).await? {
            return Ok(Some(stream));
        }
        let address = stream.peer_addr()?;
        let queued = self.sender.try_send((stream, address));
        queued.map_err(|_| io::Error::other("too many connections wait for the cluster port"))?;
        Ok(None)
    }
}

async fn asks_for_node(stream: &TcpStream) -> io::Result<bool> {
    loop {
        if stream.ready(Interest::READABLE).await?.is_read_closed() {
            return Ok(false);
        }
        match stream.try_io(Interest::READABLE, || peek_at_hello(stream)) {
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => {}
            decided => return decided,
        }
    }
}

/// Whether the `ClientHello` has the name of a node; `WouldBlock` while it is incomplete.
fn peek_at_hello(stream: &TcpStream) -> io::Result<bool> {
    // tokio's own `peek` cannot wait for more bytes than have arrived
    let socket = std::net::TcpStream::from(stream.as_fd().try_clone_to_owned()?);
    let mut bytes = [0; HELLO_BYTES_MAX];
    let length = socket.peek(&mut bytes)?;
    let mut acceptor = Acceptor::default();
    acceptor.read_tls(&mut &bytes[..length])?;
    match acceptor.accept() {
        Ok(Some(hello)) => Ok(hello.client_hello().server_name() == Some(NODE_SERVER_NAME)),
        Ok(None) if length < HELLO_BYTES_MAX => Err(io::ErrorKind::WouldBlock.into()),
        Ok(None) | Err(_) => Ok(false),
    }
}
