//! Connectors: serves the link of each `sojourn connect`, and the clients in its channels.
//!
//! These clients are like those of the Redis port, with the same limits. But only an app's password
//! admits them, and they do not depend on whether that port is open.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::limits::REDIS_UNAUTHENTICATED_CONNECTIONS_MAX;
use sojourn_base::limits::connector::{
    CLIENTS_MAX, LEASE_MS, LINKS_MAX, LINKS_PER_ADDRESS_MAX, MISSING_LINK_MS_MAX,
    UNAUTHENTICATED_CLIENTS_MAX,
};
use sojourn_base::listen::connection_limit::client_network;
use sojourn_base::listen::slots::SlotPool;
use sojourn_base::listen::{
    Duplex, PerAddressLimit, connections_within_spare_files, loopback_networks, wait_for_stop,
};
use sojourn_base::logging::LogLimit;
use sojourn_connector::channel::Channel;
use sojourn_connector::frames::{ChannelId, Frame, Hello, Members, Open, Past, Pong, invalid};
use sojourn_connector::link::{Link, Side};
use tokio::sync::{Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::RedisContext;
use super::client_session::{ClientSession, SessionLane};
use super::clients::Clients;
use super::connection::{RespConnection, serve_session};
use super::lane_stream::{LaneStream, LinkHealth};
use super::stall_detector::StallDetector;
use crate::keyspace::SentScripts;
use crate::keyspace::lane::Lane;

/// How often a link checks that its token is valid, and that its connector is alive.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// How long running commands may take once their link ends. The next node would answer them, too.
const FINISH_TIMEOUT: Duration = Duration::from_secs(1);
/// Longest text of a connector that `status` shows.
const SHOWN_CHARS_MAX: usize = 64;

static REFUSALS: LogLimit = LogLimit::new(Duration::from_secs(10));

/// What a link needs to know of this node and its cluster.
pub trait ConnectorHost: Send + Sync + 'static {
    fn pong(&self) -> Pong;
    fn members(&self) -> Members;
    /// Whether the token of this link has not been replaced.
    fn is_token_valid(&self) -> bool;
    /// Whether that token is valid only until an overlap is finished.
    fn is_token_previous(&self) -> bool;
}

/// A connector that has a link to this node.
#[derive(Debug, Clone)]
pub struct LinkedConnector {
    pub hello: Hello,
    pub address: IpAddr,
    /// Whether it sends its new clients here.
    pub is_using_node: bool,
    pub has_previous_token: bool,
    /// In cluster time.
    pub linked_at: Millis,
}

/// A link that has ended.
struct FormerLink {
    connector_id: String,
    ended_at: Millis,
}

pub struct Connectors {
    context: Arc<RedisContext>,
    cluster_id: Arc<str>,
    stop: watch::Receiver<bool>,
    links_max: usize,
    links_per_address: Arc<PerAddressLimit>,
    link_count: watch::Sender<usize>,
    last_link: AtomicU64,
    linked: Mutex<BTreeMap<u64, LinkedConnector>>,
    /// The latest ones, oldest first.
    former_links: Mutex<VecDeque<FormerLink>>,
    client_permits: Arc<Semaphore>,
    unauthenticated: Arc<SlotPool<SocketAddr>>,
}

/// The link of one connector.
struct ConnectorLink {
    connectors: Arc<Connectors>,
    number: u64,
    address: IpAddr,
    host: Arc<dyn ConnectorHost>,
    link: Arc<Link>,
    confirmed_at: Arc<AtomicI64>,
    health: Arc<LinkHealth>,
    /// The task of each client holds a receiver.
    running: watch::Sender<()>,
}

impl Connectors {
    /// Once `stop` is true, all links hand their clients on and close.
    pub fn new(
        context: Arc<RedisContext>,
        cluster_id: &str,
        stop: watch::Receiver<bool>,
    ) -> Arc<Self> {
        Arc::new(Self {
            context,
            cluster_id: cluster_id.into(),
            stop,
            links_max: connections_within_spare_files(LINKS_MAX, CLIENTS_MAX),
            links_per_address: PerAddressLimit::new(
                LINKS_PER_ADDRESS_MAX,
                loopback_networks(),
                "one connector serves all apps of a machine",
            ),
            link_count: watch::Sender::new(0),
            last_link: AtomicU64::new(0),
            linked: Mutex::default(),
            former_links: Mutex::default(),
            client_permits: Arc::new(Semaphore::new(CLIENTS_MAX)),
            unauthenticated: SlotPool::new(
                REDIS_UNAUTHENTICATED_CONNECTIONS_MAX,
                UNAUTHENTICATED_CLIENTS_MAX,
            ),
        })
    }

    pub fn list(&self) -> Vec<LinkedConnector> {
        self.linked.lock().values().cloned().collect()
    }

    /// The IDs of the connectors that have a link, or have had one in the last minute.
    pub fn list_recent_ids(&self) -> BTreeSet<String> {
        let since = self.context.keyspace.now() - MISSING_LINK_MS_MAX;
        let mut ids = BTreeSet::from_iter(self.list().into_iter().map(|linked| linked.hello.id));
        let former_links = self.former_links.lock();
        let recent = former_links.iter().filter(|link| link.ended_at > since);
        ids.extend(recent.map(|link| link.connector_id.clone()));
        ids
    }

    fn report_refusal(&self, address: IpAddr, what: &str, limit: usize) {
        self.context.metrics.limit_violations.increment(1);
        if let Some(left_out) = REFUSALS.allow() {
            tracing::warn!(%address, left_out, limit, "refusing {what}, because this node has too many");
        }
    }

    /// Waits until there is any link, or until there is none.
    pub async fn wait_for_links(&self, should_exist: bool) {
        let mut count = self.link_count.subscribe();
        // the sender is a field of `self`, so it cannot be dropped
        let _ = count.wait_for(|count| (*count > 0) == should_exist).await;
    }

    /// Serves a connector that has shown its token, until its link ends.
    #[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
    pub fn serve(
        self: Arc<Self>,
        stream: Box<dyn Duplex>,
        address: IpAddr,
        host: Arc<dyn ConnectorHost>,
    ) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            let Some(_permit) = self.links_per_address.acquire(address) else {
                return;
            };
            let Some(link) = ConnectorLink::new(self, address, host) else {
                return;
            };
            if let Err(error) = link.run(stream).await {
                tracing::debug!(%address, %error, "the link of a connector has ended");
            }
        })
    }
}

impl ConnectorLink {
    /// `None` if this node has too many.
    fn new(
        connectors: Arc<Connectors>,
        address: IpAddr,
        host: Arc<dyn ConnectorHost>,
    ) -> Option<Self> {
        let has_room = connectors.link_count.send_if_modified(|count| {
            let has_room = *count < connectors.links_max;
            *count += usize::from(has_room);
            has_room
        });
        connectors.context.set_has_connectors();
        if !has_room {
            connectors.report_refusal(address, "a connector", connectors.links_max);
            return None;
        }
        connectors.context.metrics.connectors.increment(1.0);
        Some(Self {
            number: connectors.last_link.fetch_add(1, Ordering::Relaxed),
            connectors,
            address,
            host,
            link: Link::new(Side::Node),
            confirmed_at: Arc::default(),
            health: Arc::new(LinkHealth {
                is_serving: AtomicBool::new(false),
                stall_detector: StallDetector::new(),
            }),
            running: watch::Sender::new(()),
        })
    }

    async fn run(&self, stream: Box<dyn Duplex>) -> io::Result<()> {
        let mut clients = JoinSet::new();
        let mut told_members = None;
        let mut handle = |channel, frame: Frame<'_>| {
            while clients.try_join_next().is_some() {}
            match frame {
                Frame::Hello(hello) => self.register(hello),
                Frame::Ping(ping) => {
                    self.confirmed_at.fetch_max(ping.time, Ordering::Relaxed);
                    if let Some(linked) = self.connectors.linked.lock().get_mut(&self.number) {
                        linked.is_using_node = ping.is_chosen;
                        linked.has_previous_token = self.host.is_token_previous();
                    }
                    self.send_heartbeat(&mut told_members);
                }
                Frame::Open(open) => self.open_channel(channel, open, &mut clients)?,
                _ => return Err(invalid("a connector has sent a frame of nodes")),
            }
            Ok(())
        };
        let result = tokio::select! {
            result = self.link.run(stream, &mut handle) => result,
            why = self.wait_until_invalid() => Err(io::Error::other(why)),
            () = self.close_at_stop() => Ok(()),
        };
        self.finish_clients().await;
        result
    }

    fn register(&self, hello: Hello) {
        let shorten = |text: String| text.chars().take(SHOWN_CHARS_MAX).collect();
        let connector = LinkedConnector {
            hello: Hello {
                id: shorten(hello.id),
                machine: shorten(hello.machine),
                version: shorten(hello.version),
                // never shown
                token_addresses: hello.token_addresses,
            },
            address: self.address,
            is_using_node: false,
            has_previous_token: false,
            linked_at: self.connectors.context.keyspace.now(),
        };
        self.connectors.linked.lock().insert(self.number, connector);
    }

    fn send_heartbeat(&self, told_members: &mut Option<Members>) {
        let is_stopping = *self.connectors.stop.borrow();
        let pong = if is_stopping {
            Pong::default()
        } else {
            self.host.pong()
        };
        self.health
            .is_serving
            .store(pong.is_serving, Ordering::Relaxed);
        // without a leader, this node may not know the present members
        if pong.is_serving {
            let members = self.host.members();
            if told_members.as_ref() != Some(&members) {
                self.link.send(&Frame::Members(members.clone()));
                *told_members = Some(members);
            }
        }
        self.link.send(&Frame::Pong(pong));
    }

    fn open_channel(&self, id: ChannelId, open: Open, clients: &mut JoinSet<()>) -> io::Result<()> {
        let channel = Channel::new(&self.link, id, open.checkpoint.answered);
        let mut channel = channel.ok_or_else(|| invalid("a channel was opened twice"))?;
        let Ok(permit) = self.connectors.client_permits.clone().try_acquire_owned() else {
            self.connectors
                .report_refusal(self.address, "the client of a connector", CLIENTS_MAX);
            if open.past == Past::Nothing {
                channel.send_data(b"-ERR max number of clients reached\r\n");
                channel.send(&Frame::End);
            } else {
                // its write may have run, so it must not get an error
                channel.send(&Frame::Move);
            }
            return Ok(());
        };
        self.confirmed_at.fetch_max(open.time, Ordering::Relaxed);
        let lane = Arc::new(Lane {
            id: open.lane,
            generation: open.generation,
            is_recorded: open.is_recorded,
            confirmed_at: self.confirmed_at.clone(),
            position: open.checkpoint.answered.into(),
            sent_scripts: Mutex::new(SentScripts::NONE),
            resolved_ids: Mutex::new(None),
            may_have_changed: AtomicBool::new(false),
        });
        let stream = LaneStream::new(channel, lane.clone(), self.health.clone(), &open);
        let address = SocketAddr::new(self.address, open.port);
        let client = serve_client(self.connectors.clone(), stream, lane, address, open);
        let running = self.running.subscribe();
        clients.spawn(async move {
            client.await;
            drop((permit, running));
        });
        Ok(())
    }

    /// Returns why the link must end at once. Meanwhile it wakes idle clients whose rights may have changed.
    async fn wait_until_invalid(&self) -> &'static str {
        let context = &self.connectors.context;
        let mut silence = Duration::ZERO;
        while self.host.is_token_valid() {
            self.health.stall_detector.tick();
            context.wake_clients_after_change();
            sleep(CHECK_INTERVAL).await;
            silence = if self.link.take_has_heard() {
                Duration::ZERO
            } else {
                silence + CHECK_INTERVAL
            };
            if silence > Duration::from_millis(LEASE_MS.unsigned_abs()) {
                return "the connector is silent";
            }
        }
        "its token was replaced"
    }

    /// Returns only if the last frames cannot be sent in time.
    async fn close_at_stop(&self) {
        wait_for_stop(self.connectors.stop.clone()).await;
        self.link.send(&Frame::Pong(Pong::default()));
        self.finish_clients().await;
        self.link.close();
        sleep(FINISH_TIMEOUT).await;
    }

    async fn finish_clients(&self) {
        self.link.end_channels();
        let _ = timeout(FINISH_TIMEOUT, self.running.closed()).await;
    }
}

impl Drop for ConnectorLink {
    fn drop(&mut self) {
        let context = &self.connectors.context;
        let mut former_links = self.connectors.former_links.lock();
        if let Some(linked) = self.connectors.linked.lock().remove(&self.number) {
            former_links.retain(|link| link.connector_id != linked.hello.id);
            if former_links.len() == LINKS_MAX {
                former_links.pop_front();
            }
            former_links.push_back(FormerLink {
                connector_id: linked.hello.id,
                ended_at: context.keyspace.now(),
            });
        }
        context.metrics.connectors.decrement(1.0);
        self.connectors.link_count.send_modify(|count| *count -= 1);
    }
}

async fn serve_client(
    connectors: Arc<Connectors>,
    stream: LaneStream,
    lane: Arc<Lane>,
    address: SocketAddr,
    open: Open,
) {
    let context = &connectors.context;
    let _counted = context.metrics.count_connection();
    let (client_info, _registration) = Clients::register(context, address, address);
    let session_lane = Box::new(SessionLane {
        writer: lane.clone(),
        credentials: None,
        cluster_id: connectors.cluster_id.clone(),
        is_arriving: open.past != Past::Nothing,
        moves_subscribers: open.moves_subscribers,
        recorded_transaction: None,
    });
    let mut session = ClientSession::new(context.clone(), client_info, Some(session_lane));
    let mut connection = RespConnection::new(stream, Some(lane.clone()));
    if open.past != Past::Nothing {
        // boxed, so that the task of a new client stays small
        let resumed = Box::pin(connection.resume(&mut session, &lane, &open)).await;
        if resumed.is_err() || session.is_closing {
            return;
        }
    }
    drop(open);
    let holder = SocketAddr::new(client_network(address.ip()), 0);
    let slot = (!session.is_authenticated()).then(|| connectors.unauthenticated.acquire(holder));
    serve_session(connection, session, slot).await;
}
