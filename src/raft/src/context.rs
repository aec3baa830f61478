//! Context: what the tasks and services of the log share.

use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use openraft::Instant as _;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::linearizable_read::{Linearizer, LinearizerOption};
use openraft::{RaftState, ReadPolicy};
use parking_lot::Mutex;
use serde::{Serialize, de::DeserializeOwned};
use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection::{self, Fault};
use sojourn_store::decide::redis::ReceiverCounter;
use sojourn_store::replicated_log::QuestionHandler;
use sojourn_store::state::State;
use tokio::sync::{oneshot, watch};
use tokio::time::timeout;

use super::Raft;
use super::cluster_clock::ClusterClock;
use super::history::checks::HistoryChecks;
use super::lease::holder::Holder;
use super::lease::permits::EarlyCommits;
use super::lease::promises::Promises;
use super::lease::records::Records;
use super::membership::members::ClusterMembers;
use super::outage::file::ContactFile;
use super::outage::rule::OutageRule;
use super::propose::open_attempts::OpenAttempts;
use super::redb_log::LogStore;
use super::rpc::rivals::OwnCandidacy;
use super::rpc::round_trip::RoundTrips;
use super::rpc::snapshot_failures::SnapshotFailures;
use super::secret::cluster_secret::ClusterSecret;
use super::transport::connection::PeerConnection;
use super::transport::connectors::ConnectorGate;
use super::transport::format_headers::FormatHeaders;
use super::transport::pool::{ConnectionPool, Priority};
use super::transport::stream::StreamHandler;
use super::transport::transfers::Transfers;
use super::tuning::LogTuning;
use super::types::{LogId, LogPosition, Member, NodeId, TypeConfig};
use super::upgrade_trigger::UpgradeGuard;

/// This node, and what it knows about its cluster. It contains no queue of Ops: the tasks that
/// decide and forward Ops end when the last sender is dropped.
pub struct RaftContext {
    pub raft: Raft,
    /// This node's id.
    pub id: NodeId,
    pub members: Arc<ClusterMembers>,
    pub connections: Arc<ConnectionPool>,
    /// How far away the other nodes are.
    pub round_trips: Arc<RoundTrips>,
    pub own_candidacy: Arc<OwnCandidacy>,
    pub snapshot_failures: SnapshotFailures,
    /// How many `Abstention`s exist.
    pub abstentions: Mutex<usize>,
    /// Whether this node is about to stop or leave.
    pub is_draining: AtomicBool,
    /// Whether a leader has sent this node entries or a heartbeat since its start, or a follower has asked it for a
    /// read index. Until then, the others may have an outdated address for it.
    pub was_reached: watch::Sender<bool>,
    /// How many requests other nodes have sent this one.
    pub requests_received: AtomicU64,
    /// The log entries and snapshots that are arriving.
    pub incoming: Transfers,
    /// The format that the cluster writes, and the newest one that this node reads.
    pub formats: Arc<FormatHeaders>,
    pub clock: ClusterClock,
    pub contact_file: Arc<ContactFile>,
    pub history_checks: HistoryChecks,
    /// This node's own read lease.
    pub lease: Holder,
    /// The leases that it has granted.
    pub lease_records: Records,
    pub promises: Promises,
    pub early_commits: EarlyCommits,
    /// See `history::member::bound_applied`.
    pub applied_at_start: LogPosition,
    pub open_attempts: Arc<OpenAttempts>,
    pub state: Arc<State>,
    pub cluster_secret: Arc<ClusterSecret>,
    pub store: LogStore,
    pub tuning: LogTuning,
    /// Answer the questions of other nodes; empty while this node starts.
    pub question_handlers: parking_lot::Mutex<Vec<Arc<dyn QuestionHandler>>>,
    /// Serves the streams of other nodes; empty while this node starts.
    pub stream_handler: OnceLock<StreamHandler>,
    /// Admits connectors at the cluster port; empty while this node starts.
    pub connector_gate: OnceLock<ConnectorGate>,
    /// Counts subscribers for the scripts that this node decides; empty while it starts.
    pub receiver_counter: OnceLock<Arc<dyn ReceiverCounter>>,
    /// Can hold the automatic upgrade; empty while this node starts, which also holds it.
    pub upgrade_guard: OnceLock<UpgradeGuard>,
}

/// A node, and a term that it leads.
#[derive(Clone, Copy)]
pub struct Leader {
    pub id: NodeId,
    pub term: u64,
}

/// The urgent connection to a member that has acknowledged this leader since it was opened.
pub struct AcknowledgedConnection {
    pub connection: Arc<PeerConnection>,
    /// Identifies the session. A later one may lead to another disk.
    pub opened_at: Instant,
}

impl RaftContext {
    /// The leader, as far as this node knows.
    pub fn current_leader(&self) -> Option<NodeId> {
        self.raft.server_metrics().borrow_watched().current_leader
    }

    /// Like [`current_leader`](Self::current_leader), with its term.
    pub fn current_leader_with_term(&self) -> Option<Leader> {
        let metrics = self.raft.server_metrics();
        let metrics = metrics.borrow_watched();
        Some(Leader {
            id: metrics.current_leader?,
            term: metrics.vote.leader_id.term,
        })
    }

    /// Waits until [`current_leader`](Self::current_leader) is no longer `known`.
    pub async fn wait_for_other_leader(&self, known: Option<NodeId>) {
        let mut metrics = self.raft.server_metrics();
        while self.current_leader() == known {
            if metrics.changed().await.is_err() {
                // the Raft task has ended
                std::future::pending::<()>().await;
            }
        }
    }

    /// Whether the cluster's data is too old to serve, as far as this node knows. Until the upgrade, it
    /// writes nothing, so that the old program still opens the data.
    pub fn awaits_upgrade(&self) -> bool {
        let formats = &self.formats;
        !formats.can_serve(formats.highest_named())
            && !formats.can_serve(self.state.format().number)
    }

    /// Checks that the cluster does not [await its upgrade](Self::awaits_upgrade).
    ///
    /// # Errors
    /// `Unavailable` while it does.
    pub fn check_writable(&self) -> Result<()> {
        if !self.awaits_upgrade() {
            return Ok(());
        }
        let why = "the cluster's data is from an older release\nhint: read the upgrade notes, then run `sojourn \
                   cluster upgrade`";
        Err(Error::Unavailable(why.into()))
    }

    /// Sets [`Self::was_reached`].
    pub fn note_reached(&self) {
        if !*self.was_reached.borrow() {
            self.was_reached.send_replace(true);
        }
    }

    /// Whether this is a voter that the quorum cannot count on yet, because the others have not reached it.
    ///
    /// Not if it is cut off from a quorum itself: then nobody would reach it, and it may have to serve stale reads.
    pub fn is_unreached_voter(&self) -> bool {
        if *self.was_reached.borrow() {
            return false;
        }
        let voters = self.members.voters();
        let reachable = voters
            .iter()
            .filter(|id| self.connections.failure_of(**id).is_none());
        voters.len() > 1 && voters.contains(&self.id) && 2 * reachable.count() > voters.len()
    }

    /// The connection to a member's current address; `None` if it is no member.
    pub fn connection_to(&self, id: NodeId, priority: Priority) -> Option<Arc<PeerConnection>> {
        let member = self.members.at_current_address(id)?;
        Some(self.connections.connection_to(id, &member, priority))
    }

    /// The urgent connection to a member, if the leader of `term` has sent it a heartbeat or entries since that
    /// was opened, and the member has acknowledged them.
    pub fn acknowledged_connection(&self, id: NodeId, term: u64) -> Option<AcknowledgedConnection> {
        let connection = self.connection_to(id, Priority::Urgent)?;
        let opened_at = connection.open_since()?;
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let sent_at = metrics.heartbeat.as_ref()?.get(&id)?.as_ref()?;
        // openraft hides its instants; in this order, a pause between the two can only make the answer no
        let is_sent_later = opened_at.elapsed() > sent_at.elapsed();
        (metrics.current_term == term && is_sent_later).then_some(AcknowledgedConnection {
            connection,
            opened_at,
        })
    }

    /// This node and the members that it expects to reach, each with whether it is a voter.
    pub fn direct_members(&self) -> Vec<(NodeId, Member, bool)> {
        let mut members = self.members.all();
        members.retain(|(id, ..)| !self.members.are_separate_sites(self.id, *id));
        members
    }

    /// Sends a short request to a member; `None` if it refuses, or does not answer in time.
    pub async fn ask<Q: Serialize, A: DeserializeOwned>(
        &self,
        id: NodeId,
        route: &str,
        request: &Q,
    ) -> Option<A> {
        let connection = self.connection_to(id, Priority::Urgent)?;
        connection.ask(route, request).await.ok()
    }

    /// Brings the rule for outages up to the present, and passes it to `action`.
    pub fn with_outage_rule<T>(&self, action: impl FnOnce(&mut OutageRule) -> T) -> T {
        let mut rule = self.contact_file.rule();
        rule.is_learner = self.members.is_permanent_learner(self.id);
        rule.advance(self.clock.boot_and_wall());
        if let Some(time) = rule.cluster_time_min() {
            self.clock.raise_estimate(time);
        }
        action(&mut rule)
    }

    /// Has a quorum confirm that this node leads, and returns the read index.
    ///
    /// # Errors
    /// `Unavailable` if it does not.
    pub async fn confirm_leadership(&self) -> Result<Linearizer<TypeConfig>> {
        // two round trips if a heartbeat is in flight, and more after a lost packet
        let limit = self.tuning.timers.answer_timeout();
        let option = LinearizerOption::from(ReadPolicy::ReadIndex).with_wait_timeout(limit);
        let confirmed = self.raft.get_read_linearizer(option).await;
        confirmed.map_err(|_| not_leading_error())
    }

    /// Waits until this node has applied the log up to `index`. Returns `false` if that takes
    /// longer than `limit`.
    pub async fn wait_until_applied(&self, index: u64, limit: Duration) -> bool {
        let mut applied = self.raft.watch_apply_progress();
        let is_applied =
            applied.wait_until(|last| last.as_ref().is_some_and(|id| id.index >= index));
        timeout(limit, is_applied)
            .await
            .is_ok_and(|waited| waited.is_ok())
    }

    /// Waits until this node has applied an entry of a term after `term`. Returns `false` if the log
    /// stops first.
    pub async fn wait_for_later_term(&self, term: u64) -> bool {
        if fault_injection::is_injected(Fault::EarlyRetry) {
            let wait = self.raft.wait(None);
            let begun = wait.metrics(|metrics| metrics.current_term > term, "a term begins");
            return begun.await.is_ok();
        }
        let mut applied = self.raft.watch_apply_progress();
        let is_later =
            |last: &Option<LogId>| last.is_some_and(|id| id.committed_leader_id().term > term);
        applied.wait_until(is_later).await.is_ok()
    }

    /// What `read` finds in openraft's state; `None` if its task has ended.
    ///
    /// The caller may stop waiting. openraft's `with_raft_state` logs that as an error.
    pub async fn read_raft_state<T: Send + 'static>(
        &self,
        read: impl FnOnce(&RaftState<TypeConfig>) -> T + Send + 'static,
    ) -> Option<T> {
        let (sender, answer) = oneshot::channel();
        let asked = self.raft.external_request(move |state| {
            let _ = sender.send(read(state));
        });
        asked.await.ok()?;
        answer.await.ok()
    }

    /// All members, including those of a membership that is in the log but not committed yet.
    pub async fn members_in_log(&self) -> Result<Vec<(NodeId, Member)>> {
        let members = self.read_raft_state(|state| {
            let effective = state.membership_state.effective().membership();
            effective
                .nodes()
                .map(|(id, member)| (*id, member.clone()))
                .collect::<Vec<_>>()
        });
        members
            .await
            .ok_or_else(|| Error::internal("cannot read the membership", "Raft has stopped"))
    }
}

/// The error while no leader is known.
pub fn no_leader_error() -> Error {
    Error::Unavailable("no leader is known at the moment".into())
}

pub fn not_leading_error() -> Error {
    Error::Unavailable("this node does not lead, or reaches no majority".into())
}
