//! Maintenance: what the log does by itself, once a second.
//!
//! The leader writes cluster time to the log (`stamp`). Every node writes a snapshot when its log has
//! grown enough to make a start slow, and finds out when it was removed from the cluster.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use futures_util::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection;

use super::cluster_clock::ClockMonitor;
use super::context::RaftContext;
use super::history::marks::mark_term;
use super::log_jobs::LogWorker;
use super::node_names::node_name;
use super::rpc::messages::ClockReading;
use super::rpc::routes;
use super::stamp::{STAMP_INTERVAL_MS, write_stamp};
use super::transport::pool::Priority;
use super::tuning::RaftTimers;
use super::types::NodeId;
use super::{RaftLog, metrics};

/// A snapshot is written when the log has grown by this many bytes, or by a quarter of what entries
/// and users take if that is more. A start reads the snapshot and then the log after it, and both must be
/// quick. A small disk gets a snapshot sooner.
const SNAPSHOT_LOG_BYTES_MIN: u64 = if fault_injection::FREQUENT_SNAPSHOTS {
    32 << 10
} else {
    32 << 20
};
const SNAPSHOT_STATE_DIVISOR: u64 = 4;

/// Watches whether other nodes are reachable and near enough, and whether this node was removed.
///
/// Runs apart from [`Maintenance`]: a leader that was removed may wait there forever for the
/// log, and must still find out.
#[derive(Default)]
pub struct MemberMonitor {
    removal_detector: RemovalDetector,
    unreachable: HashSet<NodeId>,
    too_far: HashSet<NodeId>,
}

impl LogWorker for MemberMonitor {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        log.context
            .connections
            .retain_members(|id| log.context.members.contains(id));
        let is_learner = log.context.members.is_permanent_learner(log.context.id);
        log.context.connections.set_own_node_learner(is_learner);
        log_reachability(&log.context, &mut self.unreachable);
        if !is_learner {
            measure_round_trips(&log.context).await;
            log_distant_voters(&log.context, &mut self.too_far);
        }
        if self.removal_detector.is_removed(log).await {
            log.membership.removal_notice.record().await;
        }
        Ok(())
    }
}

/// Does all other maintenance.
#[derive(Default)]
pub struct Maintenance {
    clock_monitor: ClockMonitor,
}

impl LogWorker for Maintenance {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        let context = &log.context;
        let is_leading = log.op_queues.may_propose();
        log.membership
            .announce(log.freshness.was_ever_confirmed())
            .await;
        if context.awaits_upgrade() {
            return Ok(());
        }
        let mut wrapped = Ok(());
        if is_leading {
            log.membership.controller.promote_caught_up_learners().await;
            mark_term(context, &log.op_queues).await;
            // before the snapshot below, which would keep the unencrypted key
            wrapped = log.wrap_restored_data_key().await;
        }
        self.clock_monitor.check(&context.clock);
        if is_leading && context.clock.now() - context.state.stamp() >= STAMP_INTERVAL_MS {
            write_stamp(context).await;
        }
        let generation = context.state.generation();
        metrics::update(context, &generation.entries);
        let state_bytes = generation.entries.used_bytes() + generation.users.file_bytes();
        let log_bytes_min = SNAPSHOT_LOG_BYTES_MIN.min(log.snapshots.log_bytes_max);
        let snapshot_threshold = log_bytes_min.max(state_bytes / SNAPSHOT_STATE_DIVISOR);
        // openraft ignores the trigger while it writes a snapshot
        if log.snapshots.bytes_since_snapshot.load(Ordering::Relaxed) > snapshot_threshold
            && !log.snapshots.last_attempt.borrow().has_failed_recently()
        {
            let started = context.raft.trigger().snapshot().await;
            started.map_err(|e| Error::internal("a snapshot could not be started", e))?;
        }
        wrapped
    }
}

/// Measures how far away the other voters are, since any of them may lead next. This also keeps the
/// connections open that a failover needs.
async fn measure_round_trips(context: &RaftContext) {
    let others = context
        .members
        .voters()
        .into_iter()
        .filter(|id| *id != context.id);
    let probes = others.map(|id| async move {
        let connection = context.connection_to(id, Priority::Urgent)?;
        let sent_at = Instant::now();
        let _: ClockReading = connection.ask(routes::CLOCK, &()).await.ok()?;
        context.connection_to(id, Priority::Log)?.keep_open();
        // without the time to connect
        let took = sent_at.max(connection.open_since()?).elapsed();
        context.round_trips.record(id, took);
        Some(())
    });
    join_all(probes).await;
}

/// Logs each present or future voter that is too far away, once.
fn log_distant_voters(context: &RaftContext, too_far: &mut HashSet<NodeId>) {
    for (id, round_trip) in context.round_trips.confirmed() {
        if !context.tuning.timers.is_too_far(round_trip) || context.members.is_permanent_learner(id)
        {
            too_far.remove(&id);
        } else if too_far.insert(id) {
            tracing::warn!(
                node = id,
                name = node_name(context, id),
                round_trip_ms = round_trip.as_millis(),
                "another node is too far away to form a quorum with this one; hint: set {} on every voter, or let \
                 the distant node join with --learner",
                RaftTimers::setting_for(round_trip)
            );
        }
    }
}

/// Logs when a member becomes unreachable, and when it is reachable again.
fn log_reachability(context: &RaftContext, unreachable: &mut HashSet<NodeId>) {
    for (id, member, _) in context.direct_members() {
        match (
            context.connections.is_unreachable(id),
            unreachable.contains(&id),
        ) {
            (true, false) => {
                let name = node_name(context, id);
                // a joining learner without a cluster port has yet to connect and publish its name
                if name.is_empty() && member.address.is_empty() {
                    continue;
                }
                unreachable.insert(id);
                let failure = context
                    .connections
                    .failure_of(id)
                    .filter(|_| !member.address.is_empty());
                tracing::warn!(
                    node = id,
                    name,
                    address = member.address,
                    cause = failure.map(tracing::field::display),
                    "another node cannot be reached"
                );
            }
            (false, true) => {
                unreachable.remove(&id);
                let name = node_name(context, id);
                tracing::info!(
                    node = id,
                    name,
                    address = member.address,
                    "another node can be reached again"
                );
            }
            _ => {}
        }
    }
    unreachable.retain(|id| context.members.contains(*id));
}

/// For how many rounds a majority of voters must deny this node: they do not all learn of a new
/// member at once.
const DENIED_ROUNDS_MAX: u32 = 10;

/// Finds out whether this node was removed from the cluster.
#[derive(Default)]
struct RemovalDetector {
    /// Whether this node was a member in the log that it has applied.
    was_member: bool,
    /// For how many rounds in a row a majority of voters has denied this node.
    denied_rounds: u32,
}

impl RemovalDetector {
    /// Whether this node was certainly removed, according to its log or to a majority of the
    /// voters.
    async fn is_removed(&mut self, log: &RaftLog) -> bool {
        let RaftContext {
            id,
            members,
            connections,
            raft,
            ..
        } = &*log.context;
        let is_settled = {
            let metrics = raft.metrics();
            let metrics = metrics.borrow_watched();
            let changed_at = metrics
                .membership_config
                .log_id()
                .as_ref()
                .map(|id| id.index);
            changed_at.is_some() && changed_at <= metrics.last_applied.as_ref().map(|id| id.index)
        };
        if is_settled && !members.contains(*id) {
            return self.was_member;
        }
        self.was_member |= is_settled && members.contains(*id);
        let others: Vec<_> = members
            .voters()
            .into_iter()
            .filter(|voter| voter != id)
            .collect();
        let denials = || {
            others
                .iter()
                .filter(|voter| connections.is_revoked_by(**voter))
                .count()
        };
        if denials() == 0 {
            self.denied_rounds = 0;
            return false;
        }
        // asks every voter now, because this node may have no other reason to contact them
        log.member_statuses().await;
        self.denied_rounds = if denials() > others.len() / 2 {
            self.denied_rounds + 1
        } else {
            0
        };
        self.denied_rounds >= DENIED_ROUNDS_MAX
    }
}
