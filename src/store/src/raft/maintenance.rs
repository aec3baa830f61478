//! Maintenance: what the log does by itself, once a second.
//!
//! The leader writes cluster time to the log (`stamp`). Every node writes a snapshot when its log has
//! grown enough to make a start slow, and finds out when it was removed from the cluster.

use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use openraft::async_runtime::WatchReceiver as _;
use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection;

use super::cluster_clock::ClockMonitor;
use super::context::RaftContext;
use super::log_jobs::LogWorker;
use super::node_names::node_name;
use super::stamp::{STAMP_INTERVAL_MS, write_stamp};
use super::types::NodeId;
use super::{RaftLog, metrics};

/// A snapshot is written when the log has grown by this many bytes, or by a quarter of what entries
/// and users take if that is more. A start reads the snapshot and then the log after it, and both must be
/// quick.
const SNAPSHOT_LOG_BYTES_MIN: u64 = if fault_injection::FREQUENT_SNAPSHOTS {
    32 << 10
} else {
    32 << 20
};
const SNAPSHOT_STATE_DIVISOR: u64 = 4;

/// Watches whether other nodes are reachable, and whether this node was removed.
///
/// Runs apart from [`Maintenance`]: a leader that was removed may wait there forever for the
/// log, and must still find out.
#[derive(Default)]
pub struct MemberMonitor {
    removal_detector: RemovalDetector,
    unreachable: HashSet<NodeId>,
}

impl LogWorker for MemberMonitor {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        log.context
            .connections
            .retain_members(|id| log.context.members.contains(id));
        log_reachability(&log.context, &mut self.unreachable);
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
        if let Err(e) = log.update_own_member().await {
            tracing::debug!(error = %e, "this node's new address or key is not in the membership yet");
        }
        let mut wrapped = Ok(());
        if is_leading {
            log.membership.controller.promote_caught_up_learners().await;
            // before the snapshot below, which would keep the unencrypted key
            wrapped = log.wrap_restored_data_key().await;
        }
        self.clock_monitor.check(&context.clock);
        if is_leading && context.clock.now() - context.state.stamp() >= STAMP_INTERVAL_MS {
            write_stamp(context).await;
        }
        let generation = context.state.generation();
        metrics::update(
            log.store.counters(),
            &generation.entries,
            context.clock.wall_offset_ms(),
        );
        let state_bytes = generation.entries.used_bytes() + generation.users.file_bytes();
        let snapshot_threshold = SNAPSHOT_LOG_BYTES_MIN.max(state_bytes / SNAPSHOT_STATE_DIVISOR);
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

/// Logs when a member becomes unreachable, and when it is reachable again.
fn log_reachability(context: &RaftContext, unreachable: &mut HashSet<NodeId>) {
    for (id, member, _) in context.members.all() {
        match (
            context.connections.is_unreachable(id),
            unreachable.contains(&id),
        ) {
            (true, false) => {
                unreachable.insert(id);
                let name = node_name(context, id);
                tracing::warn!(
                    node = id,
                    name,
                    address = member.address,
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
