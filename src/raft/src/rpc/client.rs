//! Client: sends requests to one node, and log entries in a way that notices lost data.
//!
//! Remembers how far each follower has acknowledged entries. A follower that later lacks them has
//! lost data, for example because its directory was replaced by an older copy. The leader tells it
//! to stop, because its vote could elect a leader without committed entries. It gets them again if it
//! has no vote, or if there is no quorum without it.

use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, OnceLock, Weak};
use std::time::{Duration, Instant};

use openraft::errors::{NetworkError, RPCError, Unreachable};
use openraft::raft::{AppendError, AppendResult};
use parking_lot::Mutex;
use serde::{Serialize, de::DeserializeOwned};
use sojourn_store::state::codec;
use tokio::time::sleep;

use super::raft_messages::{AppendRequest, AppendResponse};
use super::rivals::OwnCandidacy;
use super::round_trip::RoundTrips;
use super::routes;
use crate::context::RaftContext;
use crate::hand_off::hand_off_if_long;
use crate::membership::members::ClusterMembers;
use crate::redb_log::{LogStore, approx_entry_bytes};
use crate::stable::{Stable, StableLayout as _};
use crate::transport::connection::{CallError, PeerConnection};
use crate::transport::pool::{ConnectionPool, Priority};
use crate::types::{LogId, Member, NodeId, TypeConfig, Vote};
use crate::{history, lease};

/// How often a permanent learner gets a heartbeat. Entries and commits reach it at once.
const LEARNER_HEARTBEAT_INTERVAL: Duration = Duration::from_secs(1);
/// How often a delayed heartbeat checks whether the learner was promoted, or has disconnected.
const PACING_STEP: Duration = Duration::from_millis(50);

/// The last entry that each follower acknowledged to this node, and the vote by which this node led
/// then.
pub(super) type AckedIndexes = Mutex<BTreeMap<NodeId, (Vote, u64)>>;

/// Set before openraft runs. Weak, because the context owns openraft, which owns the clients.
pub type ContextSlot = Arc<OnceLock<Weak<RaftContext>>>;

/// Sends openraft's requests to one peer.
pub struct PeerClient {
    pub(super) context: ContextSlot,
    pub(super) connections: Arc<ConnectionPool>,
    pub(super) members: Arc<ClusterMembers>,
    pub(super) round_trips: Arc<RoundTrips>,
    pub(super) acked_indexes: Arc<AckedIndexes>,
    pub(super) own_candidacy: Arc<OwnCandidacy>,
    pub(super) store: LogStore,
    pub(super) target: NodeId,
    /// The peer as openraft described it when it created the client.
    pub(super) initial_member: Member,
    /// The connection to use for entries and snapshots.
    pub(super) priority: Priority,
    pub(super) last_heartbeat_at: Option<Instant>,
}

impl PeerClient {
    /// The connection to the peer's current address. openraft keeps a client for a whole term, and
    /// the peer may have moved meanwhile.
    pub(super) fn connection(&self, priority: Priority) -> Arc<PeerConnection> {
        let current = self.members.at_current_address(self.target);
        self.connections.connection_to(
            self.target,
            current.as_ref().unwrap_or(&self.initial_member),
            priority,
        )
    }

    /// The connection for the entries and snapshots of `term`. A member gets none before its history is checked,
    /// unless it will refuse them for its later term.
    pub(super) async fn checked_connection(
        &self,
        term: u64,
    ) -> Result<Arc<PeerConnection>, CallError> {
        let connection = self.connection(self.priority);
        let connected_at = connection.open().await?;
        let context = self.context();
        let context = context.ok_or_else(|| CallError::NotSent("this node stops".into()))?;
        let urgent = self.connection(Priority::Urgent);
        history::leader::check_member(&context, self.target, &urgent, term, connected_at).await?;
        Ok(connection)
    }

    /// `None` while this node stops.
    pub(super) fn context(&self) -> Option<Arc<RaftContext>> {
        self.context.get()?.upgrade()
    }

    /// Whether this is a voter without which the others are a quorum.
    ///
    /// Another voter has kept its disk if it has acknowledged a heartbeat on its present connection. Nothing is
    /// asked, because voters that wait for a heartbeat meanwhile could elect a leader without the entries.
    fn is_dispensable_voter(&self, term: u64) -> bool {
        let Some(context) = self.context() else {
            return false;
        };
        let has_kept_disk = |id: NodeId| context.acknowledged_connection(id, term).is_some();
        let voters = self.members.voters();
        let others = voters.iter().filter(|id| **id != self.target);
        let intact = others.filter(|id| **id == context.id || has_kept_disk(**id));
        !self.is_permanent_learner() && 2 * intact.count() > voters.len()
    }

    fn is_permanent_learner(&self) -> bool {
        // `members` follows openraft a moment later
        if self.members.contains(self.target) {
            self.members.is_permanent_learner(self.target)
        } else {
            self.initial_member.is_permanent_learner
        }
    }

    fn note_acked_index(&self, vote: Vote, index: u64) {
        let mut acked = self.acked_indexes.lock();
        let known = acked.entry(self.target).or_insert((vote, index));
        *known = (
            vote,
            if known.0 == vote {
                known.1.max(index)
            } else {
                index
            },
        );
    }

    /// The last entry that the peer acknowledged under this vote; 0 if there is none.
    fn acked_index(&self, vote: Vote) -> u64 {
        self.acked_indexes
            .lock()
            .get(&self.target)
            .filter(|known| known.0 == vote)
            .map_or(0, |known| known.1)
    }

    /// Whether the peer is known to have the entry before those of the request.
    pub(super) fn has_acked_previous(&self, request: &AppendRequest) -> bool {
        request
            .prev_log_id
            .is_none_or(|id| id.index <= self.acked_index(request.vote))
    }

    /// Waits until the next heartbeat is due. No lease and no election depends on those of a learner.
    pub(super) async fn pace_heartbeat(&mut self) {
        while self.is_heartbeat_early() {
            sleep(PACING_STEP).await;
        }
        self.last_heartbeat_at = Some(Instant::now());
    }

    fn is_heartbeat_early(&self) -> bool {
        let Some(last_at) = self.last_heartbeat_at else {
            return false;
        };
        self.members.is_permanent_learner(self.target)
            && last_at.elapsed() < LEARNER_HEARTBEAT_INTERVAL
            && self
                .connection(Priority::Urgent)
                .open_since()
                .is_some_and(|opened_at| opened_at < last_at)
    }

    /// Sends a request without entries, and asks for no answer. Returns `false` if the connection cannot do that. If
    /// the request is lost, the next heartbeat has the commit.
    pub(super) async fn announce_commit(&self, rpc: &AppendRequest) -> bool {
        let connection = self.checked_connection(rpc.vote.leader_id.term).await;
        let request = self.encode_append(rpc);
        connection.is_ok_and(|connection| connection.notify(routes::APPEND_NEXT, &request))
    }

    /// Sends entries or a heartbeat. `follows_unanswered` says whether earlier requests are still
    /// in flight.
    ///
    /// # Errors
    /// When no usable answer arrives, or the peer has lost entries.
    pub(super) async fn append(
        &self,
        rpc: AppendRequest,
        follows_unanswered: bool,
    ) -> Result<AppendResult<TypeConfig>, RPCError<TypeConfig>> {
        let connection = self.checked_connection(rpc.vote.leader_id.term).await;
        let connection = connection.map_err(|failed| to_unreachable(&failed))?;
        let sent_at = Instant::now();
        let route = if follows_unanswered {
            routes::APPEND_NEXT
        } else {
            routes::APPEND_WITH_HINT
        };
        let bytes = rpc.entries.iter().map(approx_entry_bytes).sum();
        let request = hand_off_if_long(bytes, || self.encode_append(&rpc));
        // no timeout: the connection fails when it makes no progress
        let response = connection.call_encoded(route, request).await;
        let response: AppendResponse = response.map_err(|failed| to_unreachable(&failed))?;
        let answer = response.into_result(&rpc).ok_or_else(|| {
            Unreachable::new(&io::Error::other(
                "the follower reports an impossible conflict",
            ))
        })?;
        if rpc.entries.is_empty() {
            self.round_trips.record(self.target, sent_at.elapsed());
        }
        let previous = rpc.prev_log_id.map_or(0, |id| id.index);
        match &answer {
            Ok(last) => {
                self.note_acked_index(rpc.vote, last.map_or(0, |id| id.index));
                self.wait_for_holders(rpc.vote, *last).await?;
            }
            // An earlier request was lost or overtaken. To openraft, this would look like lost
            // entries.
            Err(AppendError::Conflict { .. }) if follows_unanswered => {
                let gap = io::Error::other("the follower did not receive the entries before these");
                return Err(RPCError::Network(NetworkError::new(&gap)));
            }
            Err(AppendError::Conflict { .. })
                if (1..=self.acked_index(rpc.vote)).contains(&previous) =>
            {
                self.handle_lost_entries(rpc.vote, previous).await?;
            }
            Err(AppendError::Conflict { .. } | AppendError::HigherVote(_)) => {}
        }
        Ok(answer)
    }

    /// The request, followed by the promise and by the node that the peer must tell of the entries.
    fn encode_append(&self, rpc: &AppendRequest) -> Vec<u8> {
        let forwarder = rpc.entries.last().and_then(|last| {
            lease::early_commit::prepare(&self.context()?, self.target, rpc.vote, last.log_id)
        });
        codec::encode(&(rpc.to_layout(), self.promise(), forwarder))
    }

    /// How long the peer must promise to wait for this node's leases. Ask after openraft has begun the request.
    pub(super) fn promise(&self) -> Duration {
        let context = self.context();
        context.map_or(Duration::ZERO, |context| context.lease_records.time_left())
    }

    /// Holds a success back while it could commit an entry of which the holder of a lease does not know.
    async fn wait_for_holders(
        &self,
        vote: Vote,
        last: Option<LogId>,
    ) -> Result<(), RPCError<TypeConfig>> {
        // the answer to a heartbeat commits nothing
        if self.priority == Priority::Urgent {
            return Ok(());
        }
        let stopped = || to_unreachable(&CallError::NotSent("this node stops".into()));
        let context = self.context().ok_or_else(stopped)?;
        lease::leader::wait_for_holders(&context, self.target, vote.leader_id.term, last).await;
        Ok(())
    }

    /// Tells a peer to stop that lacks the acknowledged entry `index`, or lets openraft send its entries again.
    async fn handle_lost_entries(
        &self,
        vote: Vote,
        index: u64,
    ) -> Result<(), RPCError<TypeConfig>> {
        if !self.is_dispensable_voter(vote.leader_id.term) {
            self.acked_indexes.lock().remove(&self.target);
            return Ok(());
        }
        tracing::error!(
            node = self.target,
            entry = index,
            "a follower lost entries that it had acknowledged; hint: its own log says what to do"
        );
        let report = (Stable(vote), index);
        _ = self.ask::<_, ()>(routes::LOST_ENTRIES, &report).await;
        let lost = io::Error::other("the follower lost entries that it had acknowledged");
        Err(RPCError::Unreachable(Unreachable::new(&lost)))
    }

    /// Sends a short, urgent request.
    pub(super) async fn ask<Q: Serialize, A: DeserializeOwned>(
        &self,
        route: &str,
        request: &Q,
    ) -> Result<A, RPCError<TypeConfig>> {
        let response = self.connection(Priority::Urgent).ask(route, request).await;
        response.map_err(|failed| to_unreachable(&failed).into())
    }
}

/// Makes openraft pause before it contacts the peer again: an immediate retry would only keep both
/// nodes busy.
pub(super) fn to_unreachable(failed: &CallError) -> Unreachable<TypeConfig> {
    Unreachable::new(failed)
}
