//! Dial: keeps a link to each address of a node, and notices when one no longer serves.
//!
//! The addresses are those that the operator has given, and those of the voters, which every node tells.
//! Links to all of them stay open, so a move needs no handshake and goes to a node that is known to work.

use std::collections::{BTreeSet, HashMap};
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use sojourn_base::listen::{Duplex, NODE_SERVER_NAME};
use sojourn_base::logging::LogLimit;
use tokio::net::{TcpStream, lookup_host};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::frames::{Frame, Hello, Members, Ping};
use crate::link::{Link, Side};
use crate::nodes::{NodeLink, Nodes};

const HEARTBEAT: Duration = Duration::from_millis(100);
/// A node is silent after this time and four round trips. redis-rb waits for one second.
const SILENCE: Duration = Duration::from_millis(400);
/// How long listeners that cannot move, such as clients with a cache, stay at a silent node. They miss nothing if it
/// has only paused.
const LISTENER_SILENCE: Duration = Duration::from_secs(2);
/// In an election, all nodes lose their leader and find the next one, but not at the same heartbeat. That
/// is no reason to disconnect a node's listeners.
const ELECTION_SKEW_HEARTBEATS: u32 = 1;
/// A link that has not served for this long is opened again, because its name may have other addresses.
const USELESS_MAX: Duration = Duration::from_secs(5);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(3);
/// The pause after a failure while no node serves, and while another one does.
const URGENT_RETRY_DELAY: Duration = Duration::from_millis(50);
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// The pause after a node has refused the token. It blocks addresses with too many failed handshakes.
const REFUSED_RETRY_DELAY: Duration = Duration::from_millis(250);
/// More than any cluster has.
const VOTERS_MAX: usize = 32;

pub struct Dialer {
    pub tls: TlsConnector,
    pub hello: Hello,
    pub nodes: Arc<Nodes>,
    /// The addresses from the token or from `--node`.
    pub given: Vec<String>,
    pub voters: watch::Sender<Vec<String>>,
}

impl Dialer {
    /// Never returns. Dropping the future closes all links.
    pub async fn run(self: Arc<Self>) {
        let mut changes = self.voters.subscribe();
        let mut tasks = JoinSet::new();
        let mut dialed = HashMap::<String, AbortHandle>::new();
        loop {
            let voters = changes.borrow_and_update().clone();
            self.warn_if_outdated(&voters);
            let wanted: BTreeSet<&String> = self.given.iter().chain(&voters).collect();
            for (_, task) in dialed.extract_if(|address, _| !wanted.contains(address)) {
                task.abort();
            }
            for address in wanted {
                let dial = || tasks.spawn(self.clone().keep_link(address.clone()));
                dialed.entry(address.clone()).or_insert_with(dial);
            }
            while tasks.try_join_next().is_some() {}
            // the sender is a field of `self`, so it cannot be dropped
            let _ = changes.changed().await;
        }
    }

    fn warn_if_outdated(&self, voters: &[String]) {
        let is_current = self.given.iter().collect::<BTreeSet<_>>() == voters.iter().collect();
        if !self.hello.token_addresses.is_empty() && !voters.is_empty() && !is_current {
            tracing::warn!(
                in_token = self.given.join(","),
                voters = voters.join(","),
                "the token's addresses are outdated, so the next start may find no node; hint: `sojourn cluster token \
                 --connector` prints the token with today's addresses"
            );
        }
    }

    async fn keep_link(self: Arc<Self>, address: String) {
        // a revoked token first only closes the link, which must not hide the refusals after it
        let [failures, refusals] = [(); 2].map(|()| LogLimit::new(Duration::from_secs(60)));
        let mut attempt = 0;
        loop {
            let error = match self.connect(&address, attempt).await {
                Ok(connected) => self.use_link(&address, connected).await,
                Err(error) => error,
            };
            let is_refused = error.kind() == io::ErrorKind::PermissionDenied;
            let warnings = if is_refused { &refusals } else { &failures };
            if warnings.allow().is_some() {
                let hint = if is_refused {
                    "unless the node is starting or is down behind a balancer, the token was replaced or is for \
                     another cluster; `sojourn cluster token --connector` prints the present one"
                } else {
                    "check that the node runs, and that this machine reaches its cluster port; if the nodes were \
                     replaced, `sojourn cluster token --connector` prints a token with their addresses"
                };
                tracing::warn!(address, %error, "no link to a node, retrying; hint: {hint}");
            }
            let delay = match self.nodes.chosen() {
                Some(_) => RETRY_DELAY,
                None if is_refused => REFUSED_RETRY_DELAY,
                None => URGENT_RETRY_DELAY,
            };
            sleep(delay).await;
            attempt += 1;
        }
    }

    /// Resolves the name again, and takes another of its IP addresses at each attempt.
    async fn connect(&self, address: &str, attempt: usize) -> io::Result<Connected> {
        let mut found: Vec<SocketAddr> = lookup_host(address).await?.collect();
        found.sort_unstable();
        let peer = found.get(attempt % found.len().max(1));
        let peer = *peer.ok_or_else(|| io::Error::other("the name has no IP address"))?;
        let started = Instant::now();
        let stream = timeout(CONNECT_TIMEOUT, TcpStream::connect(peer)).await??;
        let round_trip = started.elapsed();
        stream.set_nodelay(true)?;
        let is_local = peer.ip().is_loopback() || stream.local_addr()?.ip() == peer.ip();
        let name = ServerName::try_from(NODE_SERVER_NAME).map_err(io::Error::other)?;
        let handshake = timeout(HANDSHAKE_TIMEOUT, self.tls.connect(name, stream)).await?;
        let stream = handshake.map_err(|error| {
            let why = format!("the TLS handshake has failed ({error})");
            io::Error::new(io::ErrorKind::PermissionDenied, why)
        })?;
        Ok(Connected {
            stream: Box::new(stream),
            is_local,
            round_trip,
        })
    }

    /// Returns why the link has ended.
    async fn use_link(&self, address: &str, connected: Connected) -> io::Error {
        let link = Link::new(Side::Connector);
        let node = NodeLink::new(link.clone(), address.to_owned(), connected.is_local);
        let _listed = Listed::new(&self.nodes, &node);
        link.send(&Frame::Hello(self.hello.clone()));
        let mut handle = |_, frame: Frame<'_>| {
            match frame {
                Frame::Members(members) => self.learn_members(&node, members),
                Frame::Pong(pong) => {
                    node.set_pong(pong);
                    self.nodes.choose();
                }
                _ => {}
            }
            Ok(())
        };
        tokio::select! {
            // first, so that the heartbeat never blames the node for what has not been read
            biased;
            ended = link.run(connected.stream, &mut handle) => {
                ended.err().unwrap_or_else(|| io::ErrorKind::BrokenPipe.into())
            }
            why = self.send_heartbeats(&node, connected.round_trip) => io::Error::other(why),
        }
    }

    fn learn_members(&self, node: &NodeLink, Members { name, mut voters }: Members) {
        node.set_name(name);
        voters.truncate(VOTERS_MAX);
        // a node that has no leader may not know the present members, and tells none
        if !voters.is_empty() && *self.voters.borrow() != voters {
            self.voters.send_replace(voters);
        }
    }

    /// Returns why the link should close.
    async fn send_heartbeats(&self, node: &Arc<NodeLink>, round_trip: Duration) -> &'static str {
        let mut ticks = interval(HEARTBEAT);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        // counted in ticks, so that a pause of this process is not blamed on the node
        let mut silence = Duration::ZERO;
        let mut useless = Duration::ZERO;
        let mut outdone_count = 0;
        loop {
            ticks.tick().await;
            silence = if node.link.take_has_heard() {
                Duration::ZERO
            } else {
                silence + HEARTBEAT
            };
            let is_silent = silence > SILENCE + 4 * round_trip;
            if is_silent {
                node.set_silent();
                self.nodes.choose();
            }
            useless = if node.is_serving() {
                Duration::ZERO
            } else {
                useless + HEARTBEAT
            };
            let is_outdone = !node.is_serving() && self.nodes.chosen().is_some();
            outdone_count = if is_outdone { outdone_count + 1 } else { 0 };
            let should_move = outdone_count
                > if is_silent {
                    0
                } else {
                    ELECTION_SKEW_HEARTBEATS
                };
            let may_have_paused = is_silent && silence <= LISTENER_SILENCE;
            let is_kept = should_move && may_have_paused && node.link.keep_only_listeners();
            if is_kept {
                // a node that wakes up needs a moment to hear from its leader
                outdone_count = 0;
            }
            if (should_move && !is_kept && node.link.has_channels()) || useless > USELESS_MAX {
                return if is_silent {
                    "the node is silent"
                } else {
                    "the node has no leader, stops or is no voter"
                };
            }
            node.link.send(&Frame::Ping(Ping {
                time: node.pong().time,
                is_chosen: self.nodes.is_chosen(node),
            }));
        }
    }
}

struct Connected {
    stream: Box<dyn Duplex>,
    is_local: bool,
    round_trip: Duration,
}

/// Keeps a node among those to choose from. Dropping it moves the node's clients.
struct Listed<'a> {
    nodes: &'a Nodes,
    node: &'a Arc<NodeLink>,
}

impl<'a> Listed<'a> {
    fn new(nodes: &'a Nodes, node: &'a Arc<NodeLink>) -> Self {
        nodes.add(node);
        Self { nodes, node }
    }
}

impl Drop for Listed<'_> {
    fn drop(&mut self) {
        self.nodes.remove(self.node);
        self.node.link.end_channels();
    }
}
