//! Client: sends requests to one node, and log entries in a way that notices lost data.
//!
//! Remembers how far each follower has acknowledged entries. A follower that later lacks them has
//! lost data, for example because its directory was replaced by an older copy. The leader tells it
//! to stop, because its vote could elect a leader without committed entries.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use openraft::errors::{NetworkError, RPCError, Unreachable};
use openraft::raft::{AppendError, AppendResult};
use parking_lot::Mutex;
use serde::{Serialize, de::DeserializeOwned};
use tokio::time::timeout;

use super::raft_messages::{AppendRequest, AppendResponse};
use super::round_trip::RoundTrips;
use super::routes;
use crate::raft::membership::members::ClusterMembers;
use crate::raft::stable::{Stable, StableLayout as _};
use crate::raft::store::LogStore;
use crate::raft::transport::connection::{CallError, PeerConnection};
use crate::raft::transport::pool::{ConnectionPool, Priority};
use crate::raft::types::{Member, NodeId, TypeConfig, Vote};

/// How long a follower may take to append entries. This includes an fsync.
const APPEND_TIMEOUT: Duration = Duration::from_secs(5);
/// From this round trip on, a follower is distant.
const DISTANT: Duration = Duration::from_millis(1);
/// A follower that takes longer to write entries has a slow disk. It also gets the next ones before
/// it has answered. Otherwise it would learn of them too late to answer reads.
const SLOW_WRITE: Duration = Duration::from_millis(50);
/// How long a vote may take. openraft gives up earlier and asks again.
pub(super) const VOTE_TIMEOUT: Duration = Duration::from_secs(1);

/// The last entry that each follower acknowledged to this node, and the vote by which this node led
/// then.
pub(super) type AckedIndexes = Mutex<BTreeMap<NodeId, (Vote, u64)>>;

/// Sends openraft's requests to one peer.
pub struct PeerClient {
    pub(super) connections: Arc<ConnectionPool>,
    pub(super) members: Arc<ClusterMembers>,
    pub(super) round_trips: Arc<RoundTrips>,
    pub(super) acked_indexes: Arc<AckedIndexes>,
    pub(super) store: LogStore,
    pub(super) target: NodeId,
    /// The peer as openraft described it when it created the client.
    pub(super) initial_member: Member,
    /// The connection to use for entries and snapshots.
    pub(super) priority: Priority,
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

    /// Whether the peer needs so long to answer that requests should not wait for each other.
    pub(super) fn is_distant(&self) -> bool {
        self.round_trips
            .to_peer(self.target)
            .is_some_and(|round_trip| round_trip >= DISTANT)
            || self.round_trips.writes_longer_than(self.target, SLOW_WRITE)
    }

    /// The last entry that the peer acknowledged under this vote; 0 if there is none.
    fn acked_index(&self, vote: Vote) -> u64 {
        self.acked_indexes
            .lock()
            .get(&self.target)
            .filter(|known| known.0 == vote)
            .map_or(0, |known| known.1)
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
        let connection = self.connection(self.priority);
        let sent_at = Instant::now();
        let route = if follows_unanswered {
            routes::APPEND_NEXT
        } else {
            routes::APPEND_WITH_HINT
        };
        let response: AppendResponse =
            Self::call(&connection, route, &rpc.to_layout(), APPEND_TIMEOUT).await?;
        let answer = response.into_result(&rpc).ok_or_else(|| {
            Unreachable::new(&io::Error::other(
                "the follower reports an impossible conflict",
            ))
        })?;
        if rpc.entries.is_empty() {
            self.round_trips.record(self.target, sent_at.elapsed());
        } else {
            self.round_trips
                .record_write(self.target, sent_at.elapsed());
        }
        let previous = rpc.prev_log_id.map_or(0, |id| id.index);
        match &answer {
            Ok(last) => self.note_acked_index(rpc.vote, last.map_or(0, |id| id.index)),
            // An earlier request was lost or overtaken. To openraft, this would look like lost
            // entries.
            Err(AppendError::Conflict { .. }) if follows_unanswered => {
                let gap = io::Error::other("the follower did not receive the entries before these");
                return Err(RPCError::Network(NetworkError::new(&gap)));
            }
            // openraft assumes that this cannot happen: it would wait forever, or stop this node as
            // well
            Err(AppendError::Conflict { .. })
                if (1..=self.acked_index(rpc.vote)).contains(&previous) =>
            {
                tracing::error!(
                    node = self.target,
                    entry = previous,
                    "a follower lost entries that it had acknowledged; hint: its own log says what to do"
                );
                _ = Self::call::<_, ()>(
                    &connection,
                    routes::LOST_ENTRIES,
                    &(Stable(rpc.vote), previous),
                    VOTE_TIMEOUT,
                )
                .await;
                let lost = io::Error::other("the follower lost entries that it had acknowledged");
                return Err(RPCError::Unreachable(Unreachable::new(&lost)));
            }
            Err(AppendError::Conflict { .. } | AppendError::HigherVote(_)) => {}
        }
        Ok(answer)
    }

    pub(super) async fn call<Q: Serialize, A: DeserializeOwned>(
        connection: &PeerConnection,
        route: &str,
        request: &Q,
        limit: Duration,
    ) -> Result<A, RPCError<TypeConfig>> {
        match timeout(limit, connection.call(route, request)).await {
            Ok(result) => result.map_err(|failed| RPCError::Unreachable(to_unreachable(&failed))),
            Err(_) => Err(RPCError::Network(NetworkError::new(&io::Error::from(
                io::ErrorKind::TimedOut,
            )))),
        }
    }
}

/// Makes openraft pause before it contacts the peer again: an immediate retry would only keep both
/// nodes busy.
pub(super) fn to_unreachable(failed: &CallError) -> Unreachable<TypeConfig> {
    Unreachable::new(failed)
}
