//! Server: accepts the clients of a connector until it stops.
//!
//! Django and PHP sign a user out after one refused connection. So a stopping connector leaves its
//! socket to the service manager, or else accepts until its earlier clients have finished.

use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use socket2::TcpKeepalive;
use sojourn_base::error::Result;
use sojourn_base::limits::REDIS_KEEP_ALIVE;
use sojourn_base::limits::connector::CLIENTS_MAX;
use sojourn_base::listen::{ClientStream, Port, connections_within_open_files};
use sojourn_base::random;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::dial::Dialer;
use crate::frames::Hello;
use crate::nodes::Nodes;
use crate::relay::Relays;
use crate::tls::client_config;
use crate::token::ConnectorToken;

/// How long running commands may take when the connector stops. New clients may be waiting for the next
/// process meanwhile, and redis-py gives up after five seconds.
const STOP_TIMEOUT: Duration = Duration::from_secs(2);
/// The same for the clients that it has accepted during that time.
const LATE_STOP_TIMEOUT: Duration = Duration::from_secs(1);
/// Clients are refused for up to this time after a node has closed the port.
const TAKEOVER_INTERVAL: Duration = Duration::from_millis(5);
const KEEP_ALIVE: TcpKeepalive = TcpKeepalive::new().with_time(REDIS_KEEP_ALIVE);

pub struct ConnectorSettings {
    pub token: ConnectorToken,
    /// Addresses of nodes that replace those of the token, unless there are none.
    pub nodes: Vec<String>,
}

/// Serves the clients of a port until `stop` is ready, and then finishes their running commands.
///
/// If the port is closed, the connector already connects to the nodes while it waits for the address.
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
    let mut stop = pin!(stop);
    tokio::select! {
        () = take_over(&mut port) => {}
        () = &mut stop => return,
    }
    let is_stopping = watch::Sender::new(false);
    let relays = Arc::new(Relays::new(nodes, is_stopping.subscribe()));
    let mut clients = Clients::new(relays.clone());
    clients.accept_until(&mut port, stop).await;
    is_stopping.send_replace(true);
    if port.is_kept() {
        // new clients wait at the socket for the next process
        return clients.finish(STOP_TIMEOUT).await;
    }
    let mut late_clients = Clients::new(relays);
    late_clients
        .accept_until(&mut port, clients.finish(STOP_TIMEOUT))
        .await;
    for (client, address) in port.close() {
        late_clients.admit(client, address);
    }
    drop(port);
    late_clients.finish(LATE_STOP_TIMEOUT).await;
}

/// Opens a closed port as soon as its address is free.
async fn take_over(port: &mut Port) {
    while port.open().is_err() {
        sleep(TAKEOVER_INTERVAL).await;
    }
    tracing::info!(address = %port.address(), "listening for apps");
}

/// The tasks that serve clients. Dropping it closes their connections.
struct Clients {
    relays: Arc<Relays>,
    tasks: JoinSet<()>,
}

impl Clients {
    fn new(relays: Arc<Relays>) -> Self {
        Self {
            relays,
            tasks: JoinSet::new(),
        }
    }

    async fn accept_until(&mut self, port: &mut Port, end: impl Future<Output = ()>) {
        let clients_max = connections_within_open_files(CLIENTS_MAX);
        let mut end = pin!(end);
        loop {
            tokio::select! {
                biased;
                () = &mut end => return,
                Some(_) = self.tasks.join_next() => {}
                (client, address) = port.accept(), if self.tasks.len() < clients_max => {
                    self.admit(client, address);
                }
            }
        }
    }

    fn admit(&mut self, client: ClientStream, address: SocketAddr) {
        client.set_tcp_options(&KEEP_ALIVE);
        let relays = self.relays.clone();
        self.tasks
            .spawn(async move { relays.serve(client, address.port()).await });
    }

    async fn finish(mut self, limit: Duration) {
        let finished = async { while self.tasks.join_next().await.is_some() {} };
        let _ = timeout(limit, finished).await;
    }
}
