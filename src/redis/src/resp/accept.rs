//! Accept: takes connections to the Redis port, within the limits for each address and for
//! unauthenticated clients.
//!
//! Several times a second it also checks whether apps have changed, and wakes idle clients if so.
//! It opens and closes the port as `port_demand` says.
//!
//! A node of a cluster closes the port as soon as it stops, which sends new clients to other nodes. A
//! single node accepts for as long as it serves, because its clients have nowhere else to go. A socket
//! that outlives the node is left open, and new clients wait there for the next process. If the node gives
//! that socket up, it closes it first, so that its clients find a connector there when they reconnect.

use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use socket2::TcpKeepalive;
use sojourn_base::limits;
use sojourn_base::listen::slots::SlotPool;
use sojourn_base::listen::{self, AddressPermit, ClientStream, PerAddressLimit, Port};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tokio::time::{MissedTickBehavior, interval, sleep, timeout};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use super::clients::{Clients, NewClients};
use super::connection::{UnauthenticatedSlot, serve_client};
use super::last_commands::SERVED_ON;
use super::metrics::CountedConnection;
use super::{RedisContext, port_demand};

const APPS_CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// How long a waiting connector may need to open the address that this node has closed.
const TAKEOVER_TIME: Duration = Duration::from_millis(100);
/// Probes as Redis sends them: a client that vanished is noticed after ten minutes.
pub(super) const KEEP_ALIVE: TcpKeepalive = TcpKeepalive::new()
    .with_time(limits::REDIS_KEEP_ALIVE)
    .with_interval(Duration::from_secs(100))
    .with_retries(3);

/// An open port and its TLS settings.
pub struct RedisListener {
    pub port: Port,
    pub tls: Option<TlsAcceptor>,
}

struct AcceptedClient {
    stream: ClientStream,
    address: SocketAddr,
    slot: UnauthenticatedSlot,
    guard: ConnectionGuard,
}

/// The permits of an open connection.
struct ConnectionGuard {
    _connection_permit: OwnedSemaphorePermit,
    _address_permit: AddressPermit,
    _counted: CountedConnection,
}

/// The open connections, and the limits for new ones.
struct Connections {
    context: Arc<RedisContext>,
    tls: Option<TlsAcceptor>,
    permits: Arc<Semaphore>,
    per_address: Arc<PerAddressLimit>,
    unauthenticated: Arc<SlotPool<SocketAddr>>,
    tasks: JoinSet<()>,
}

impl Connections {
    fn new(context: Arc<RedisContext>, tls: Option<TlsAcceptor>) -> Self {
        let count_max = listen::connections_within_open_files(limits::CONNECTIONS_MAX);
        Self {
            tls,
            permits: Arc::new(Semaphore::new(count_max)),
            per_address: PerAddressLimit::new(
                limits::CONNECTIONS_PER_ADDRESS_MAX,
                context.settings().shared_networks.clone(),
                "give it fewer connections, or a pool; add a load balancer to redis.trusted_proxies",
            ),
            unauthenticated: SlotPool::new(
                limits::REDIS_UNAUTHENTICATED_PER_ADDRESS_MAX,
                limits::REDIS_UNAUTHENTICATED_CONNECTIONS_MAX,
            ),
            tasks: JoinSet::new(),
            context,
        }
    }

    /// Serves a connection, unless its address has too many.
    fn admit(&mut self, stream: ClientStream, address: SocketAddr, permit: OwnedSemaphorePermit) {
        let Some(address_permit) = self.per_address.acquire(address.ip()) else {
            return;
        };
        let holder = self.context.settings().slot_holder(address);
        let client = AcceptedClient {
            stream,
            address,
            slot: self.unauthenticated.acquire(holder),
            guard: ConnectionGuard {
                _connection_permit: permit,
                _address_permit: address_permit,
                _counted: self.context.metrics.count_connection(),
            },
        };
        let served = serve_connection(self.context.clone(), self.tls.clone(), client);
        self.tasks.spawn(served);
    }

    /// Closes the port, and makes all connections end after their last commands.
    fn let_go(&mut self, port: &mut Port) {
        // first, so that a client whose connection ends does not come back
        let rest = port.close();
        self.context.clients.stop(NewClients::Refused);
        self.admit_rest(rest);
    }

    /// Serves the clients that had connected when the port closed. They may have sent a command, too.
    fn admit_rest(&mut self, rest: Vec<(ClientStream, SocketAddr)>) {
        for (stream, address) in rest {
            let Ok(permit) = self.permits.clone().try_acquire_owned() else {
                break;
            };
            self.admit(stream, address, permit);
        }
    }

    /// Makes all connections end, and accepts new ones while the commands of any are still carried out.
    async fn accept_while_serving(&mut self, port: &mut Port) {
        self.context.clients.stop(NewClients::Refused);
        let mut end_of_service = pin!(sleep(SERVED_ON));
        while !self.tasks.is_empty() {
            tokio::select! {
                biased;
                () = &mut end_of_service => return,
                _ = self.tasks.join_next() => {}
                (stream, address, permit) = accept_with_permit(port, &self.permits) => {
                    self.admit(stream, address, permit);
                }
            }
        }
    }

    async fn wait_until_closed(mut self) {
        let all_ended = async { while self.tasks.join_next().await.is_some() {} };
        if timeout(limits::DRAIN_TIMEOUT, all_ended).await.is_err() {
            tracing::warn!(
                connections = self.tasks.len(),
                "closing Redis connections that did not finish in time"
            );
            self.tasks.shutdown().await;
        }
    }
}

/// Accepts connections until `stop` is ready, then waits until all have finished their current
/// command.
#[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
pub fn serve_listener(
    context: Arc<RedisContext>,
    listener: RedisListener,
    stop: BoxFuture<'static, ()>,
) -> BoxFuture<'static, ()> {
    Box::pin(accept_until_stop(context, listener, stop))
}

async fn accept_until_stop(
    context: Arc<RedisContext>,
    redis_listener: RedisListener,
    stop: impl Future<Output = ()>,
) {
    // an earlier listener may have stopped the clients of this context
    context.clients.resume();
    let RedisListener { mut port, tls } = redis_listener;
    context.set_port_opened(port.is_open().then_some(true));
    let mut connections = Connections::new(context.clone(), tls);
    let mut apps_check = interval(APPS_CHECK_INTERVAL);
    apps_check.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut stop = pin!(stop);
    // a node whose automatic port is never needed does no periodic work for it
    if !port.is_open() {
        tokio::select! {
            biased;
            () = context.wait_until_port_is_needed() => {}
            () = &mut stop => return,
        }
    }
    loop {
        tokio::select! {
            biased;
            () = &mut stop => break,
            Some(ended) = connections.tasks.join_next() => {
                if ended.is_err_and(|error| error.is_panic()) {
                    tracing::error!("the task of a Redis connection panicked");
                }
            }
            _ = apps_check.tick() => {
                context.stall_detector.tick();
                context.metrics.expired_keys.absolute(context.keyspace.expired_count());
                context.wake_clients_after_change();
            }
            () = context.wait_until_port_must_change(port.is_open()) => {
                if port.is_open() {
                    connections.let_go(&mut port);
                    context.set_port_opened(None);
                } else {
                    context.clients.resume();
                    port_demand::reopen(&mut port, |has_opened| context.set_port_opened(Some(has_opened))).await;
                }
            }
            (stream, address, permit) = accept_with_permit(&mut port, &connections.permits) => {
                connections.admit(stream, address, permit);
            }
        }
    }
    if port.is_kept() {
        if port.is_given_up() {
            connections.admit_rest(port.close());
            sleep(TAKEOVER_TIME).await;
        }
        context.clients.stop(NewClients::Wait);
    } else {
        if context.keyspace.is_single_node() {
            connections.accept_while_serving(&mut port).await;
        }
        connections.let_go(&mut port);
    }
    drop(port);
    connections.wait_until_closed().await;
}

/// Accepts the next connection as soon as a permit is free.
async fn accept_with_permit(
    port: &mut Port,
    permits: &Arc<Semaphore>,
) -> (ClientStream, SocketAddr, OwnedSemaphorePermit) {
    let permit = permits.clone().acquire_owned().await;
    let permit = permit.expect("the semaphore is never closed");
    let (stream, address) = port.accept().await;
    (stream, address, permit)
}

async fn serve_connection(
    context: Arc<RedisContext>,
    tls: Option<TlsAcceptor>,
    client: AcceptedClient,
) {
    let AcceptedClient {
        stream,
        address,
        slot,
        guard: _guard,
    } = client;
    stream.set_tcp_options(&KEEP_ALIVE);
    let local = stream.local_address().unwrap_or(address);
    let (client_info, _registration) = Clients::register(&context, address, local);
    let Some(tls) = tls else {
        return serve_client(stream, context, client_info, slot).await;
    };
    let handshake = tokio::select! {
        handshake = shake_hands(&tls, stream) => handshake,
        () = slot.evicted() => return,
    };
    match handshake {
        Ok(stream) => serve_client(stream, context, client_info, slot).await,
        // only at debug level, because any port scanner causes these
        Err(error) => tracing::debug!(%address, %error, "TLS handshake failed"),
    }
}

/// Begins TLS, within a time limit.
pub(super) async fn shake_hands(
    tls: &TlsAcceptor,
    stream: ClientStream,
) -> io::Result<TlsStream<ClientStream>> {
    timeout(limits::TLS_HANDSHAKE_TIMEOUT, tls.accept(stream)).await?
}
