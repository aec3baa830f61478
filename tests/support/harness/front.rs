//! Test front: one address for all nodes, as a load balancer gives them to browsers.
//!
//! Each page request reaches another node than the one before. So what a person begins on one node
//! continues on the next. Style sheets and scripts do not count.

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};

use super::free_address;

/// A proxy in front of nodes. Only a request with `Connection: keep-alive` leaves its node afterwards.
pub struct TestFront {
    /// Where browsers reach it: on localhost, so that they allow passkeys.
    pub url: String,
    /// Addresses; the first one receives the current page.
    nodes: Arc<Mutex<Vec<String>>>,
}

impl TestFront {
    /// Starts a proxy without nodes.
    pub async fn start() -> Self {
        let address = free_address();
        let listener = TcpListener::bind(address).await.expect("bind the address");
        let nodes = Arc::<Mutex<Vec<String>>>::default();
        let shared = nodes.clone();
        tokio::spawn(async move {
            while let Ok((browser, _)) = listener.accept().await {
                let nodes = shared.clone();
                // fails if the browser closes the connection, which it may do at any time
                tokio::spawn(async move { _ = forward(browser, &nodes).await });
            }
        });
        Self {
            url: format!("http://localhost:{}", address.port()),
            nodes,
        }
    }

    /// Forwards to the nodes at these URLs from now on.
    pub fn set_nodes<'a>(&self, urls: impl Iterator<Item = &'a str>) {
        *self.nodes.lock() = urls
            .map(|url| url.trim_start_matches("http://").to_owned())
            .collect();
    }
}

/// Forwards one request and its response.
async fn forward(mut browser: TcpStream, nodes: &Mutex<Vec<String>>) -> io::Result<()> {
    let mut request = Vec::with_capacity(16 << 10);
    while !request.windows(4).any(|end| end == b"\r\n\r\n") {
        if browser.read_buf(&mut request).await? == 0 {
            return Ok(());
        }
    }
    let request = String::from_utf8_lossy(&request);
    let path = request.split(' ').nth(1).unwrap_or_default();
    let address = {
        let mut nodes = nodes.lock();
        if !path.contains('.') {
            nodes.rotate_left(1);
        }
        nodes[0].clone()
    };
    let mut node = TcpStream::connect(address).await?;
    // the next request opens a new connection, so that it can reach another node
    node.write_all(
        request
            .replacen("Connection: keep-alive", "Connection: close", 1)
            .as_bytes(),
    )
    .await?;
    copy_bidirectional(&mut browser, &mut node)
        .await
        .map(|_| ())
}
