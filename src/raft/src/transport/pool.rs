//! Pool: this node's connections to its peers, one for each peer and priority.
//!
//! Heartbeats and votes must be fast, so they do not share a connection with log entries or
//! snapshots: TCP delivers in order, and a vote behind a megabyte of entries arrives late.

use std::collections::HashMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hyper::HeaderMap;
use hyper::header::HeaderValue;
use parking_lot::Mutex;
use sojourn_base::hex;
use tokio::sync::Notify;
use tokio::time::timeout;

use super::connection::PeerConnection;
use super::failure::LinkFailure;
use super::format_headers::FormatHeaders;
use super::keys::Ed25519PublicKey;
use super::opener::{self, LinkTimers, Opener, PeerEndpoint};
use super::original_voters::OriginalVoters;
use super::process::OwnProcess;
use super::silence::SILENCE_MAX;
use super::tls::Dialer;
use crate::types::{Member, NodeId};

/// The header with the id of the node that a request is for.
pub const TARGET_NODE_HEADER: &str = "sojourn-to";
/// The header with the id of the cluster.
pub const CLUSTER_HEADER: &str = "sojourn-cluster";

/// How long an answer may take over a learner's link, which may pass a satellite.
const LEARNER_ANSWER_TIMEOUT: Duration = Duration::from_secs(4);
/// The pause after a failure to connect over a learner's link. A node that has lost its disk must
/// still be dialed while it starts (`expected_node`). On a loopback address, that leaves no time.
const LEARNER_BACKOFF: Duration = Duration::from_millis(500);

/// The kind of traffic on a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Priority {
    /// Heartbeats, votes and short requests.
    Urgent,
    /// Log entries and forwarded Ops.
    Log,
    /// Snapshots.
    Bulk,
    /// Questions of the modules above the log. Clients cause them, so they must delay nothing else.
    Questions,
    /// The connections of the built-in proxy to the apps at a site.
    Streams,
}

impl Priority {
    /// A learner names a priority by its number, so new ones come last.
    pub const ALL: &[Self] = &[
        Self::Urgent,
        Self::Log,
        Self::Bulk,
        Self::Questions,
        Self::Streams,
    ];

    pub fn from_number(number: u8) -> Option<Self> {
        Self::ALL.iter().copied().find(|it| *it as u8 == number)
    }
}

/// All connections of this node.
pub struct ConnectionPool {
    pub(crate) own_process: OwnProcess,
    /// Notified when a voter has refused this process as a clone.
    pub refused_as_clone: Notify,
    pub original_voters: OriginalVoters,
    dialer: Dialer,
    cluster_id: HeaderValue,
    formats: Arc<FormatHeaders>,
    /// How long an answer may take between voters.
    answer_timeout: Duration,
    is_own_node_learner: AtomicBool,
    connections: Mutex<HashMap<(NodeId, Priority), Arc<PeerConnection>>>,
}

impl ConnectionPool {
    /// Creates an empty pool for the nodes of `cluster`.
    pub fn new(
        dialer: Dialer,
        cluster: &[u8; 16],
        formats: Arc<FormatHeaders>,
        answer_timeout: Duration,
    ) -> Self {
        Self {
            own_process: OwnProcess::new(),
            refused_as_clone: Notify::new(),
            original_voters: OriginalVoters::default(),
            dialer,
            cluster_id: header_value(&hex::encode(cluster)),
            formats,
            answer_timeout,
            is_own_node_learner: AtomicBool::new(false),
            connections: Mutex::default(),
        }
    }

    /// Returns the connection to a member. A new one replaces it if the member's address, key or
    /// role has changed.
    pub fn connection_to(
        &self,
        node: NodeId,
        member: &Member,
        priority: Priority,
    ) -> Arc<PeerConnection> {
        let endpoint = endpoint_of(member);
        let timers = self.timers(member, priority);
        let mut connections = self.connections.lock();
        if let Some(connection) = connections
            .get(&(node, priority))
            .filter(|it| it.opener.endpoint == endpoint && it.opener.timers == timers)
            .filter(|it| it.opener.is_peer_learner == member.is_permanent_learner)
        {
            return connection.clone();
        }
        let mut headers = HeaderMap::new();
        headers.insert(CLUSTER_HEADER, self.cluster_id.clone());
        headers.insert(TARGET_NODE_HEADER, header_value(&node.to_string()));
        let mut opener = Opener::new(endpoint, self.dialer.clone(), timers);
        if let Some((_, sibling)) = connections.iter().find(|((peer, _), _)| *peer == node) {
            opener.peer_timeouts = sibling.opener.peer_timeouts.clone();
        }
        opener.is_peer_learner = member.is_permanent_learner;
        opener.is_learner_link = self.is_learner_link(member);
        opener.carries_streams = priority == Priority::Streams;
        if let Some(replaced) = connections.get(&(node, priority))
            && replaced.opener.endpoint.key == opener.endpoint.key
        {
            opener.reversed = replaced.opener.reversed.clone();
        }
        let connection = PeerConnection::new(opener, headers, self.formats.clone());
        connections.insert((node, priority), connection.clone());
        connection
    }

    /// An opener outside the pool, with the timers of a learner's link.
    pub(super) fn new_opener(&self, endpoint: PeerEndpoint) -> Opener {
        let timers = LinkTimers::answering_within(LEARNER_ANSWER_TIMEOUT);
        let mut opener = Opener::new(endpoint, self.dialer.clone(), timers);
        opener.is_learner_link = true;
        opener
    }

    /// A connection outside the pool, to any node of this cluster at `address`.
    pub fn connection_at(&self, address: String) -> Arc<PeerConnection> {
        let opener = self.new_opener(PeerEndpoint { address, key: None });
        PeerConnection::new(opener, HeaderMap::new(), self.formats.clone())
    }

    /// See [`Opener::note_loss`].
    pub(super) fn note_loss(&self, node: NodeId) {
        let connections = self.connections.lock();
        for (_, connection) in connections.iter().filter(|((peer, _), _)| *peer == node) {
            connection.opener.note_loss();
        }
    }

    fn timers(&self, member: &Member, priority: Priority) -> LinkTimers {
        let is_learner_link = self.is_learner_link(member);
        let mut timers = LinkTimers::answering_within(if is_learner_link {
            LEARNER_ANSWER_TIMEOUT
        } else {
            self.answer_timeout
        });
        if priority != Priority::Urgent {
            timers.silence_max = SILENCE_MAX;
        }
        if is_learner_link && !is_loopback(&member.address) {
            timers.backoff = LEARNER_BACKOFF;
        }
        timers
    }

    /// Whether this node or the member is a permanent learner. No quorum waits for such a link, and
    /// it may be slow or metered.
    pub fn is_learner_link(&self, member: &Member) -> bool {
        member.is_permanent_learner || self.is_own_node_learner()
    }

    pub fn is_own_node_learner(&self) -> bool {
        self.is_own_node_learner.load(Ordering::Relaxed)
    }

    /// Whether this is a learner that no voter has accepted since it started.
    pub fn may_be_clone(&self) -> bool {
        self.is_own_node_learner() && !self.own_process.was_accepted()
    }

    pub fn set_own_node_learner(&self, is_learner: bool) {
        self.is_own_node_learner
            .store(is_learner, Ordering::Relaxed);
    }

    /// The key of the node of this cluster that answers at `address`.
    pub async fn find_key_at(&self, address: &str) -> Option<Ed25519PublicKey> {
        let key = opener::find_key_at(&self.dialer, address);
        timeout(LEARNER_ANSWER_TIMEOUT, key).await.ok()?
    }

    /// Whether the last attempt to connect to `node` failed.
    pub fn is_unreachable(&self, node: NodeId) -> bool {
        self.connections
            .lock()
            .get(&(node, Priority::Urgent))
            .is_some_and(|connection| connection.is_unreachable())
    }

    /// Why this node cannot work with `node`, if it has tried and failed.
    pub fn failure_of(&self, node: NodeId) -> Option<LinkFailure> {
        let connections = self.connections.lock();
        let urgent = connections.get(&(node, Priority::Urgent))?;
        urgent.opener.failure.lock().clone()
    }

    /// Whether `node` last reported that this node is not a member.
    pub fn is_revoked_by(&self, node: NodeId) -> bool {
        self.connections
            .lock()
            .get(&(node, Priority::Urgent))
            .is_some_and(|connection| connection.is_revoked())
    }

    /// Drops the connections to nodes that are no longer members.
    pub fn retain_members(&self, is_member: impl Fn(NodeId) -> bool) {
        self.connections
            .lock()
            .retain(|(node, _), _| is_member(*node));
    }
}

pub(super) fn endpoint_of(member: &Member) -> PeerEndpoint {
    PeerEndpoint {
        address: member.address.clone(),
        key: member.public_key.as_slice().try_into().ok(),
    }
}

fn is_loopback(address: &str) -> bool {
    address
        .parse()
        .is_ok_and(|it: SocketAddr| it.ip().is_loopback())
}

fn header_value(text: &str) -> HeaderValue {
    HeaderValue::from_bytes(text.as_bytes()).expect("create a header value from digits")
}
