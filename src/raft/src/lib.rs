//! Raft: the replicated log, on which all nodes agree. No other crate knows openraft or redb.
//!
//! It uses `sojourn-store` and `sojourn-base`, and only `sojourn-node` depends on it.
//!
//! Services use it through the trait [`ReplicatedLog`]: they submit an Op, learn its outcome,
//! and check that what they read is fresh. A single node is a cluster of one and runs the same
//! code.
//!
//! # A write
//!
//! 1. `propose::op_queues` queues the Op: on the leader for `propose::proposer`, on a follower for
//!    `propose::forwarder`, which sends it to the leader over `transport::connection`. There
//!    `rpc::server` queues it for the proposer.
//! 2. `propose::fair_queue` picks the Ops whose keys are free, and shares the leader's time among
//!    apps.
//! 3. The proposer decides them. The results, Changes without conditions, become one `Record`, the
//!    content of one log entry.
//! 4. openraft passes the entry to `redb_log`, which writes it to the journal. It also sends the entry
//!    to the followers (`rpc::network` to `rpc::server`), whose `redb_log` does the same. The entry is
//!    committed when a quorum of voters has fsynced it. The followers learn this from a later
//!    `AppendEntries`.
//! 5. `state_machine` applies the entry on every node. The caller gets its answer when its own node
//!    has applied it.
//!
//! # A read
//!
//! Reads use local memory. `read_index` asks the leader several times per `max_staleness` how far
//! the log is committed, and so knows whether this node is fresh. A `lease` spares reads at the Redis port
//! their own request. `cluster_clock` tells which deadlines have passed, and `outage` what a node may serve without a leader.
//!
//! # The other parts
//!
//! `start` opens all of this and `recovery` checks that the files fit together. `snapshot` copies
//! the state to disk, so that the log before it can be purged. `membership` adds and removes nodes.
//! `rpc` defines what nodes ask each other, `transport` carries it over mutual TLS, and `secret`
//! holds the cluster's secret, from which all certificates are derived. `upgrade` decides when the
//! cluster writes a newer format. `history` notices that a quorum has lost what another node has.
//! `maintenance` does what is due once a second.
//!
//! # Decisions and their cost
//!
//! - The leader alone evaluates conditions, because nodes remove expired entries at different times
//!   and would decide differently. One thread of the leader therefore bounds the writes of the
//!   cluster.
//! - A node that loses the leader's answer finds the outcome in the log, and repeats only writes that
//!   certainly had no effect. So each Change carries a `receipt`. If the log cannot tell, the caller
//!   gets "outcome unknown", and has to handle that.
//! - A follower that cannot reach the leader refuses reads after `max_staleness` rather than accept
//!   a revoked session.
//! - A failing disk under the log stops the node; an fsync is never retried.
//! - A node's id is never reused. A node that was removed comes back as a new one, without its
//!   data.

// the futures that change the membership contain those of openraft, and nest deeper than the default allows
#![recursion_limit = "256"]

mod abstention;
mod admin;
mod clock_follower;
mod cluster_clock;
mod context;
mod full_disk;
mod hand_off;
mod history;
mod lagging_nodes;
mod lease;
mod links;
mod log_jobs;
mod maintenance;
mod member_status;
mod membership;
mod metrics;
mod node_names;
mod outage;
mod propose;
mod read_index;
mod receipt;
mod recovery;
mod redb_log;
mod rpc;
mod secret;
mod snapshot;
mod stable;
mod stamp;
mod start;
mod state_machine;
mod transport;
mod tuning;
pub mod types;
mod upgrade;
mod upgrade_trigger;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use openraft::async_runtime::WatchReceiver as _;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::hex;
use sojourn_base::tasks::Tasks;
use sojourn_store::decide::redis::ReceiverCounter;
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::jobs::Jobs;
use sojourn_store::replicated_log::{
    BoxFuture, Confirmation, Consistency, QuestionHandler, ReplicatedLog,
};
use sojourn_store::state::Key;

use abstention::Abstention;
use context::RaftContext;
pub use history::aside::{LostWrites, has_diverged, set_diverged_data_aside};
pub use links::Links;
pub use log_jobs::LogWorker;
use member_status::LastStatuses;
pub use member_status::MemberStatus;
use membership::LocalMembership;
pub use membership::join::{prepare_join, was_made_to_join};
pub use membership::rejoin::set_removed_data_aside;
pub use membership::removal::{Removal, check_not_removed};
pub use membership::requests::MembershipRequest;
pub use membership::seats::{Claim, list_claims};
pub use membership::silence::{
    RemovalPolicy, RemovalReason, RemovedMember, SilenceWatch, is_newcomer, wait_for_seat,
};
use outage::rule::OutageRule;
use propose::op_queues::OpQueues;
use propose::proposer;
use read_index::Freshness;
pub use read_index::{ReadHealth, StalenessLimits};
use redb_log::LogStore;
pub use redb_log::{DAMAGE_HINT, WriteCounters};
use rpc::server::RpcServer;
pub use secret::cluster_secret::{is_token_for_cluster, was_cluster_secret};
use snapshot::backup::SnapshotControl;
pub use snapshot::restore::{list_learners, restore};
pub use stable::Stable;
pub use start::RaftSettings;
use state_machine::StateMachine;
pub use transport::connectors::ConnectorAdmission;
pub use transport::expected_node::find_expecting_member;
pub use transport::failure::LinkFailure;
pub use transport::join_token::JoinToken;
pub use transport::peer_probe::find_member_among;
pub use tuning::{LogTuning, RaftTimers};
pub use upgrade::{Upgrade, check_format};

/// The handle on this node's log.
type Raft = openraft::Raft<types::TypeConfig, StateMachine>;

/// How long a stopping leader tries to write a last time stamp.
const LAST_STAMP_TIMEOUT: Duration = Duration::from_secs(2);

/// The replicated log of this node.
pub struct RaftLog {
    context: Arc<RaftContext>,
    store: LogStore,
    freshness: Arc<Freshness>,
    op_queues: Arc<OpQueues>,
    snapshots: Arc<SnapshotControl>,
    membership: LocalMembership,
    last_statuses: LastStatuses,
    rpc_server: RpcServer,
    /// Aborted when the log shuts down.
    tasks: Tasks,
    jobs: Jobs,
}

impl RaftLog {
    /// Totals of what was written to the log since it was opened.
    pub fn counters(&self) -> &WriteCounters {
        self.store.counters()
    }

    /// All background jobs of this node, also those of higher layers.
    pub fn jobs(&self) -> &Jobs {
        &self.jobs
    }

    /// This node's id.
    pub fn node_id(&self) -> u64 {
        self.context.id
    }

    /// The cluster's id in hexadecimal. A restored cluster has a new one.
    pub fn cluster_id(&self) -> String {
        hex::encode(&self.store.identity().cluster)
    }

    /// Index of the last log entry that this node has applied.
    pub fn applied_index(&self) -> u64 {
        self.context
            .raft
            .metrics()
            .borrow_watched()
            .last_applied
            .map_or(0, |id| id.index)
    }

    /// Whether this node joined the cluster, with a token, since it was opened, or copies its data again.
    pub fn has_just_joined(&self) -> bool {
        self.membership.has_just_joined
    }

    /// Waits a moment, and returns whether a node that has just joined has a complete copy of the data.
    pub async fn catch_up(&self) -> bool {
        self.freshness.catch_up().await
    }

    /// Changes how old the data may be that this node answers with.
    pub fn set_staleness(&self, limits: StalenessLimits) {
        self.freshness.set_limits(limits);
    }

    /// Waits until this node has left its cluster or was removed.
    pub async fn wait_for_removal(&self) -> Removal {
        self.membership.removal_notice.wait().await
    }

    /// Returns when the Raft task answers, or has ended.
    pub async fn answer(&self) {
        self.context.read_raft_state(|_| ()).await;
    }

    /// Waits for the log to fail and returns the reason. The node must then stop.
    pub async fn wait_for_failure(&self) -> std::io::Error {
        let reason = self.wait_for_failure_reason().await;
        if self.store.full_disk().is_set() {
            std::io::Error::new(std::io::ErrorKind::StorageFull, reason)
        } else {
            std::io::Error::other(reason)
        }
    }

    async fn wait_for_failure_reason(&self) -> String {
        let mut store_failure = self.store.watch_failure();
        let store_failure = async {
            match store_failure.wait_for(Option::is_some).await {
                Ok(reason) => reason.as_deref().unwrap_or_default().to_owned(),
                Err(_) => "the task that writes the log ended".into(),
            }
        };
        tokio::select! {
            // causes before their effects: the tasks end after Raft, and Raft after the store
            biased;
            reason = store_failure => reason,
            reason = self.wait_for_raft_failure() => reason,
            reason = self.op_queues.wait_for_failure() => reason,
        }
    }

    /// Waits until a task of the log has ended, and returns its name. The node must then stop. If the
    /// log has failed, [`Self::wait_for_failure`] has the cause.
    pub async fn wait_for_lost_task(&self) -> &'static str {
        tokio::select! {
            name = self.tasks.wait_for_end() => name,
            name = self.rpc_server.wait_for_end() => name,
            () = self.freshness.wait_for_end() => "read indexes",
        }
    }

    async fn wait_for_raft_failure(&self) -> String {
        // `metrics` has the reason, but changes with every write; the sender of both is dropped
        // when the Raft task ends
        let mut server_metrics = self.context.raft.server_metrics();
        while server_metrics.changed().await.is_ok() {}
        match &self.context.raft.metrics().borrow_watched().running_state {
            Err(fatal) => fatal.to_string(),
            Ok(()) => "the Raft task ended".into(),
        }
    }

    /// The leader, as far as this node knows.
    pub fn current_leader(&self) -> Option<u64> {
        self.context.current_leader()
    }

    /// Waits until [`current_leader`](Self::current_leader) is no longer `known`.
    pub async fn wait_for_other_leader(&self, known: Option<u64>) {
        self.context.wait_for_other_leader(known).await;
    }

    /// Stands for election, unless a quorum still follows a leader. Does not wait for the result.
    ///
    /// # Errors
    /// `Internal` if the log has stopped.
    pub async fn start_election(&self) -> Result<()> {
        let with_pre_vote = true;
        let started = self.context.raft.trigger().elect(with_pre_vote).await;
        started.map_err(|e| Error::internal("cannot start an election", e))
    }

    /// Hands leadership over ahead of [`shutdown`](Self::shutdown), if this node leads and another
    /// voter can take over. It forwards all writes from then on.
    pub async fn step_down_early(&self) {
        if self.membership.controller.find_successor().await.is_some() {
            self.step_down().await;
        }
    }

    async fn step_down(&self) {
        if !self.op_queues.may_propose() {
            return;
        }
        // while writes go on, because the successor would wait for the leases
        let _drain = self.context.lease_records.drain().await;
        if !self.context.awaits_upgrade() {
            let last_stamp = stamp::write_stamp(&self.context);
            let _ = tokio::time::timeout(LAST_STAMP_TIMEOUT, last_stamp).await;
        }
        Abstention::begin(&self.context).keep_until_shutdown();
        self.op_queues.drain().await;
        if let Err(e) = self.membership.controller.hand_over_leadership().await {
            tracing::warn!(error = %e, "stopping without handing over leadership");
        }
    }

    /// Stops the log. Accepted writes are completed first, or answered "outcome unknown".
    ///
    /// A leader hands leadership over first, and forwards the writes that arrive meanwhile to the
    /// next leader.
    pub async fn shutdown(&self) {
        tokio::join!(self.context.lease.give_up(), self.step_down());
        self.rpc_server.stop().await;
        self.tasks.abort_all();
        if let Err(e) = self.context.raft.shutdown().await {
            tracing::warn!(error = %e, "Raft did not stop cleanly");
        }
        self.context.with_outage_rule(OutageRule::note_stop);
        if let Err(e) = self.context.contact_file.close().await {
            tracing::warn!(error = %e, "the last contact with a leader was not recorded");
        }
        if let Err(e) = self.store.close().await {
            tracing::warn!(error = %e, "the log file was not closed cleanly");
        }
    }
}

impl ReplicatedLog for RaftLog {
    fn submit(&self, op: Op) -> BoxFuture<'_, Result<Outcome>> {
        Box::pin(async move {
            self.context.check_writable()?;
            if let Some(commands) = op.commands() {
                let keys = commands.scope.keys().clone();
                let outcome = self.op_queues.submit(op).await?;
                if self.context.state.has_deferred_change(&keys) {
                    // even if no leader completes it in time, it is committed, and the app's reads wait for it
                    let _ = self.context.state.read_keys(&keys, || ()).await;
                }
                return Ok(outcome);
            }
            let Op::TouchSessions(keys) = op else {
                return self.op_queues.submit(op).await;
            };
            let generation = self.context.state.generation();
            for chunk in proposer::chunk_keys(keys, &generation.entries) {
                self.op_queues.submit(Op::TouchSessions(chunk)).await?;
            }
            Ok(Outcome::Done)
        })
    }

    fn now(&self) -> Millis {
        self.context.clock.now().max(self.context.state.stamp())
    }

    fn now_us(&self) -> i64 {
        let applied_us = self.context.state.stamp().saturating_mul(1_000);
        self.context.clock.now_us().max(applied_us)
    }

    fn wall_clock(&self) -> Millis {
        self.context.clock.wall_clock()
    }

    fn unix_epoch(&self) -> Millis {
        self.context.clock.unix_epoch()
    }

    fn last_confirmation(&self) -> Confirmation {
        self.freshness.last_confirmation()
    }

    fn allows(&self, confirmed: Confirmation, consistency: Consistency) -> bool {
        self.freshness.allows(confirmed, consistency)
    }

    fn refresh(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(self.freshness.refresh())
    }

    fn is_current_by_lease(&self, sorted_keys: &[Key]) -> bool {
        lease::reads::are_current(&self.context, sorted_keys)
    }

    fn refresh_or_allow_stale(&self) -> BoxFuture<'_, Result<Consistency>> {
        Box::pin(self.freshness.refresh_or_allow_stale())
    }

    fn is_cut_off(&self) -> bool {
        self.freshness.is_cut_off()
    }

    fn last_contact(&self) -> Option<Millis> {
        // entries may have arrived after the last read index
        Some(
            self.freshness
                .usable_contact()?
                .max(self.context.state.stamp()),
        )
    }

    fn find_lagging_nodes(&self) -> BoxFuture<'_, Vec<String>> {
        Box::pin(lagging_nodes::find(&self.context, |_| true))
    }

    fn find_stale_nodes(&self) -> BoxFuture<'_, Vec<String>> {
        Box::pin(lagging_nodes::find_stale(&self.context))
    }

    fn check_reached(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async { self.links().check_reached().await })
    }

    fn derived_key(&self, purpose: &str) -> [u8; 32] {
        self.context
            .cluster_secret
            .salted_key(purpose, &self.context.state)
    }

    fn data_key(&self) -> BoxFuture<'_, Result<[u8; 32]>> {
        Box::pin(self.find_or_create_data_key())
    }

    fn known_data_key(&self) -> Option<[u8; 32]> {
        self.open_data_key()
    }

    fn is_leader(&self) -> bool {
        self.op_queues.may_propose()
    }

    fn known_leader(&self) -> Option<u64> {
        self.context.current_leader()
    }

    fn is_edge_site(&self) -> bool {
        self.context.members.is_permanent_learner(self.context.id)
    }

    fn is_permanent_learner(&self, node: u64) -> bool {
        self.context.members.is_permanent_learner(node)
    }

    fn is_single_node(&self) -> bool {
        self.context.members.count() == 1
    }

    fn other_nodes(&self) -> Vec<u64> {
        let all = self.context.direct_members().into_iter().map(|(id, ..)| id);
        all.filter(|id| *id != self.context.id).collect()
    }

    fn member_names(&self, own_name: &str) -> BTreeMap<u64, String> {
        let mut names = self.node_names();
        names.insert(self.context.id, own_name.to_owned());
        let members = self.context.members.all().into_iter();
        members
            .map(|(id, ..)| (id, names.remove(&id).unwrap_or_default()))
            .collect()
    }

    fn is_steady_learner_link(&self, node: u64) -> bool {
        self.steady_learner_link_since(node).is_some()
    }

    fn ask_node(&self, node: u64, question: Bytes) -> BoxFuture<'_, Result<Bytes>> {
        Box::pin(rpc::questions::ask(&self.context, node, question))
    }

    fn answer_questions(&self, handler: Arc<dyn QuestionHandler>) {
        self.context.question_handlers.lock().push(handler);
    }

    fn set_receiver_counter(&self, counter: Arc<dyn ReceiverCounter>) {
        self.context.receiver_counter.get_or_init(|| counter);
    }

    fn format(&self) -> u32 {
        self.context.state.format().number
    }
}

async fn run_blocking<T: Send + 'static>(
    work: impl FnOnce() -> std::io::Result<T> + Send + 'static,
) -> Result<T> {
    match tokio::task::spawn_blocking(work).await {
        Ok(result) => result.map_err(io_error),
        Err(e) => Err(Error::internal("a disk task failed", e)),
    }
}

fn io_error(e: std::io::Error) -> Error {
    Error::from_io(&e, e.to_string())
}
#[cfg(test)]
mod tests;
