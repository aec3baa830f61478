//! Balancer: a TCP proxy that passes each connection to the next node that accepts it.

use std::net::SocketAddr;
use std::sync::Arc;

use parking_lot::Mutex;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;

use crate::harness::free_address;

pub struct Balancer {
    pub address: SocketAddr,
    nodes: watch::Sender<Vec<SocketAddr>>,
    reached: Arc<Mutex<Vec<SocketAddr>>>,
}

impl Balancer {
    pub async fn start(nodes: &[SocketAddr]) -> Self {
        let balancer = Self {
            address: free_address(),
            nodes: watch::Sender::new(nodes.to_vec()),
            reached: Arc::default(),
        };
        let listener = TcpListener::bind(balancer.address).await;
        let listener = listener.expect("bind the address");
        let nodes = balancer.nodes.subscribe();
        tokio::spawn(balance(listener, nodes, balancer.reached.clone()));
        balancer
    }

    /// While there are none, connections wait.
    pub fn set_nodes(&self, nodes: &[SocketAddr]) {
        self.nodes.send_replace(nodes.to_vec());
    }

    /// The node of each connection since the last call.
    pub fn take_reached(&self) -> Vec<SocketAddr> {
        std::mem::take(&mut self.reached.lock())
    }
}

async fn balance(
    listener: TcpListener,
    mut nodes: watch::Receiver<Vec<SocketAddr>>,
    reached: Arc<Mutex<Vec<SocketAddr>>>,
) {
    for turn in 0_usize.. {
        let (mut client, _) = listener.accept().await.expect("accept a connection");
        if nodes.wait_for(|it| !it.is_empty()).await.is_err() {
            return;
        }
        let mut order = nodes.borrow().clone();
        let first = turn % order.len();
        order.rotate_left(first);
        for address in order {
            if let Ok(mut node) = TcpStream::connect(address).await {
                reached.lock().push(address);
                // fails if the node is killed
                tokio::spawn(async move { _ = copy_bidirectional(&mut client, &mut node).await });
                break;
            }
        }
    }
}
