//! Faulty link: a TCP relay between a connector and a node, which loses or delays what the test chooses.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use sojourn_base::listen::CONNECTOR_PROTOCOL_PREFIX;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio::task::JoinSet;

/// What happens to one connection.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    None,
    /// The node gets everything, and the connector nothing.
    LoseReplies,
    /// The node gets nothing until [`Fault::None`], as if it were paused.
    HoldCommands,
    /// The same, and the connector finds its connection closed.
    HoldAndCut,
    Cut,
}

pub struct FaultyLink {
    pub address: SocketAddr,
    newest: Arc<Mutex<watch::Sender<Fault>>>,
    blocks_connectors: Arc<AtomicBool>,
    _task: JoinSet<()>,
}

impl FaultyLink {
    pub async fn to(node: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
        let address = listener.local_addr().expect("read the address");
        let newest = Arc::new(Mutex::new(watch::Sender::new(Fault::None)));
        let shared = newest.clone();
        let blocks_connectors = Arc::<AtomicBool>::default();
        let is_blocking = blocks_connectors.clone();
        let mut task = JoinSet::new();
        task.spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((connector, _)) = listener.accept().await {
                let fault = watch::Sender::new(Fault::None);
                *shared.lock() = fault.clone();
                let is_blocking = is_blocking.load(Ordering::Relaxed);
                connections.spawn(async move {
                    if is_blocking && is_connector(&connector).await? {
                        return Ok(());
                    }
                    relay(connector, node, fault).await
                });
            }
        });
        Self {
            address,
            newest,
            blocks_connectors,
            _task: task,
        }
    }

    /// Like a firewall that lets only the other nodes pass.
    pub fn block_connectors(&self, should_block: bool) {
        self.blocks_connectors
            .store(should_block, Ordering::Relaxed);
    }

    /// Applies a fault to the newest connection, and returns the switch of that connection.
    pub fn apply(&self, fault: Fault) -> watch::Sender<Fault> {
        let switch = self.newest.lock().clone();
        switch.send_replace(fault);
        switch
    }
}

async fn is_connector(caller: &TcpStream) -> std::io::Result<bool> {
    let mut hello = [0; 4096];
    let length = caller.peek(&mut hello).await?;
    Ok(memchr::memmem::find(&hello[..length], CONNECTOR_PROTOCOL_PREFIX.as_bytes()).is_some())
}

async fn relay(
    connector: TcpStream,
    node: SocketAddr,
    switch: watch::Sender<Fault>,
) -> std::io::Result<()> {
    let mut node = TcpStream::connect(node).await?;
    node.set_nodelay(true)?;
    connector.set_nodelay(true)?;
    let mut connector = Some(connector);
    let mut changes = switch.subscribe();
    let mut commands = Vec::new();
    let mut replies = Vec::new();
    loop {
        let fault = *changes.borrow_and_update();
        match (fault, &mut connector) {
            (Fault::Cut, _) => return Ok(()),
            (Fault::HoldAndCut, _) => connector = None,
            (Fault::None, Some(connector)) => connector.write_all(&replies).await?,
            _ => {}
        }
        replies.clear();
        if matches!(fault, Fault::None | Fault::LoseReplies) {
            node.write_all(&std::mem::take(&mut commands)).await?;
        }
        let read_commands = async {
            match &mut connector {
                Some(connector) => connector.read_buf(&mut commands).await,
                None => std::future::pending().await,
            }
        };
        // commands first, so that a cut loses none that have arrived
        let length = tokio::select! {
            biased;
            read = read_commands => read?,
            read = node.read_buf(&mut replies) => read?,
            _ = changes.changed() => continue,
        };
        if length == 0 {
            return Ok(());
        }
    }
}
