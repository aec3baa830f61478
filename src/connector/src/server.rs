//! Server: accepts the clients of a connector until it stops, and checks a running one.

use std::io;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use socket2::TcpKeepalive;
use sojourn_base::config::ListenAddress;
use sojourn_base::error::Result;
use sojourn_base::limits::REDIS_KEEP_ALIVE;
use sojourn_base::limits::connector::CLIENTS_MAX;
use sojourn_base::listen::{ClientStream, Port, connections_within_open_files};
use sojourn_base::random;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpStream, UnixStream};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::dial::Dialer;
use crate::frames::Hello;
use crate::nodes::Nodes;
use crate::relay::Relays;
use crate::tls::client_config;
use crate::token::ConnectorToken;

/// How long running commands may take when the connector stops.
const STOP_TIMEOUT: Duration = Duration::from_secs(5);
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);
const KEEP_ALIVE: TcpKeepalive = TcpKeepalive::new().with_time(REDIS_KEEP_ALIVE);

pub struct ConnectorSettings {
    pub token: ConnectorToken,
    /// Addresses of nodes that replace those of the token, unless there are none.
    pub nodes: Vec<String>,
}

/// Serves the clients of an open port until `stop` is ready, and then finishes their running commands.
///
/// # Errors
/// `Internal`, if TLS cannot be set up.
#[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
pub fn serve(
    port: Port,
    settings: ConnectorSettings,
    stop: BoxFuture<'static, ()>,
) -> BoxFuture<'static, Result<()>> {
    Box::pin(async move {
        let nodes = Arc::<Nodes>::default();
        let dialer = new_dialer(settings, nodes.clone())?;
        let mut tasks = JoinSet::new();
        tasks.spawn(Arc::new(dialer).run());
        accept_clients(port, nodes, stop).await;
        Ok(())
    })
}

fn new_dialer(settings: ConnectorSettings, nodes: Arc<Nodes>) -> Result<Dialer> {
    let are_from_token = settings.nodes.is_empty();
    let machine = hostname::get().unwrap_or_default();
    Ok(Dialer {
        tls: client_config(&settings.token)?.into(),
        hello: Hello {
            id: random::token::<12>(),
            machine: machine.to_string_lossy().into_owned(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            token_addresses: if are_from_token {
                settings.token.addresses.clone()
            } else {
                Vec::new()
            },
        },
        nodes,
        given: if are_from_token {
            settings.token.addresses
        } else {
            settings.nodes
        },
        voters: watch::Sender::default(),
    })
}

async fn accept_clients(mut port: Port, nodes: Arc<Nodes>, stop: impl Future<Output = ()>) {
    let is_stopping = watch::Sender::new(false);
    let relays = Arc::new(Relays::new(nodes, is_stopping.subscribe()));
    let clients_max = connections_within_open_files(CLIENTS_MAX);
    let mut clients = JoinSet::new();
    let mut stop = pin!(stop);
    loop {
        tokio::select! {
            biased;
            () = &mut stop => break,
            Some(_) = clients.join_next() => {}
            (client, address) = port.accept(), if clients.len() < clients_max => {
                client.set_tcp_options(&KEEP_ALIVE);
                let relays = relays.clone();
                clients.spawn(async move { relays.serve(client, address.port()).await });
            }
        }
    }
    // the next connector can have the address at once
    drop(port);
    is_stopping.send_replace(true);
    let finished = async { while clients.join_next().await.is_some() {} };
    let _ = timeout(STOP_TIMEOUT, finished).await;
}

/// Checks that a node answers through the connector at this address.
///
/// # Errors
/// `TimedOut` if the connector runs and no node serves. Any other if it cannot be reached.
pub async fn check(address: &ListenAddress) -> io::Result<()> {
    let ping = async {
        let mut stream = match (address, address.tcp()) {
            (ListenAddress::Unix(path), _) => ClientStream::Unix(UnixStream::connect(path).await?),
            (_, address) => ClientStream::Tcp(TcpStream::connect(address.as_slice()).await?),
        };
        stream.write_all(b"PING\r\n").await?;
        // the connector writes nothing itself, so even `NOAUTH` comes from a node
        match stream.read_u8().await? {
            b'+' | b'-' => Ok(()),
            _ => Err(io::Error::other("another program answers there")),
        }
    };
    timeout(CHECK_TIMEOUT, ping).await?
}
