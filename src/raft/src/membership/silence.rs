//! Silence: the leader removes members that no longer answer, for a successor or after `cluster.remove_after`.
//!
//! A successor that does not vote yet takes a voter's seat in one joint change, so no quorum ever needs both
//! of them. Silence only says when a change is worth making. Raft keeps it safe if the member returns meanwhile.
//!
//! Each leader measures silence anew, and only while a quorum confirms it. So an outage of the whole cluster
//! removes nobody.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::AUTOMATIC_VOTERS_MIN;
use sojourn_store::decide::Op;
use tokio::time::sleep;

use super::quorum;
use super::seats::{list_predecessors, plan_lapses};
use crate::RaftLog;
use crate::context::RaftContext;
use crate::node_names::{node_name, read_node_names};
use crate::rpc::messages::ClockReading;
use crate::rpc::routes;
use crate::transport::connection::CallError;
use crate::transport::pool::Priority;
use crate::types::NodeId;

/// The most that one check adds to a silence. After a longer gap, the leader itself may have stood still.
const CHECK_GAP_MAX: Duration = Duration::from_secs(5);
const SEAT_POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Which silent members are removed without a successor.
pub struct RemovalPolicy {
    /// Zero for none.
    pub remove_after: Duration,
    /// How long a learner may serve without a leader.
    pub learner_stale_reads: Duration,
    /// The nodes that apps are reached through.
    pub sites: Vec<NodeId>,
}

impl RemovalPolicy {
    fn is_overdue(&self, id: NodeId, is_learner: bool, silence: Duration) -> bool {
        let may_still_serve = is_learner && silence <= self.learner_stale_reads;
        let is_spared = self.remove_after.is_zero() || may_still_serve || self.sites.contains(&id);
        !is_spared && silence >= self.remove_after
    }
}

/// A member that the leader has removed by itself.
pub struct RemovedMember {
    pub id: NodeId,
    pub name: String,
    pub reason: RemovalReason,
}

#[derive(Clone, Copy)]
pub enum RemovalReason {
    ReplacedBy(NodeId),
    /// It was silent for longer than `cluster.remove_after`.
    Overdue,
    /// It began to join, and fell silent before it had caught up.
    NeverJoined,
}

/// For how long each member has not answered this leader. Each term needs a new one.
#[derive(Default)]
pub struct SilenceWatch {
    checked_at: Option<Instant>,
    silences: BTreeMap<NodeId, Duration>,
}

impl SilenceWatch {
    /// Checks all members, and removes at most one. Call it on the leader, about once a second.
    pub async fn run(&mut self, log: &RaftLog, policy: &RemovalPolicy) -> Option<RemovedMember> {
        let context = &log.context;
        let silent = self.measure(context).await;
        if let Some(swap) = plan_lapses(context, |id| !silent.contains(&id))
            && let Err(error) = log.op_queues.submit(Op::CompareAndSet(swap)).await
        {
            tracing::debug!(%error, "the claims to seats stay as they are");
        }
        for (&id, &silence) in &self.silences {
            let Some(reason) = find_reason(context, policy, id, silence).await else {
                continue;
            };
            let name = node_name(context, id);
            match remove_if_silent(log, id, reason).await {
                Ok(()) => return Some(RemovedMember { id, name, reason }),
                Err(error) => tracing::debug!(node = id, %error, "a silent node stays a member"),
            }
        }
        None
    }

    /// Returns the members that are silent now.
    async fn measure(&mut self, context: &RaftContext) -> Vec<NodeId> {
        let others = context.members.all().into_iter();
        let others = others.map(|(id, ..)| id).filter(|id| *id != context.id);
        let checks = others.map(|id| async move { is_silent(context, id).await.then_some(id) });
        let silent: Vec<NodeId> = join_all(checks).await.into_iter().flatten().collect();
        self.silences.retain(|id, _| silent.contains(id));

        let now = Instant::now();
        let gap = now - self.checked_at.replace(now).unwrap_or(now);
        if silent.is_empty() || context.confirm_leadership().await.is_err() {
            return silent;
        }
        for &id in &silent {
            let entry = self.silences.entry(id);
            entry
                .and_modify(|silence| *silence += gap.min(CHECK_GAP_MAX))
                .or_default();
        }
        silent
    }
}

/// Why a member should go after this silence, if it should.
async fn find_reason(
    context: &RaftContext,
    policy: &RemovalPolicy,
    id: NodeId,
    silence: Duration,
) -> Option<RemovalReason> {
    if silence < context.tuning.silence_min {
        return None;
    }
    if let Some(successor) = find_successor(context, id).await {
        return Some(RemovalReason::ReplacedBy(successor));
    }
    if policy.is_overdue(id, context.members.is_permanent_learner(id), silence) {
        return Some(RemovalReason::Overdue);
    }
    let (_, names) = read_node_names(&context.state);
    let is_unfinished = context.members.is_joining(id) && !names.contains_key(&id);
    let has_given_up = is_unfinished && silence >= context.tuning.join_silence_max;
    has_given_up.then_some(RemovalReason::NeverJoined)
}

/// Costs no traffic while there is a session, which ends by itself when the peer falls silent.
async fn is_silent(context: &RaftContext, id: NodeId) -> bool {
    let connection = context.connection_to(id, Priority::Urgent);
    let has_session = connection.is_some_and(|connection| connection.open_since().is_some());
    !has_session && !answers(context, id).await
}

/// Whether the holder of a member's key answers at all, even with a refusal.
pub(super) async fn answers(context: &RaftContext, id: NodeId) -> bool {
    let Some(connection) = context.connection_to(id, Priority::Urgent) else {
        return false;
    };
    match connection.ask::<_, ClockReading>(routes::CLOCK, &()).await {
        Ok(_) | Err(CallError::Refused { .. } | CallError::Unavailable(_)) => true,
        Err(CallError::NotSent(_) | CallError::Untrusted(_) | CallError::OutcomeUnknown(_)) => {
            let failure = context.connections.failure_of(id);
            failure.is_some_and(|failure| failure.is_refusal())
        }
    }
}

/// A member that has claimed the seat of `silent`, answers and has caught up.
async fn find_successor(context: &RaftContext, silent: NodeId) -> Option<NodeId> {
    let mut members = context.members.all();
    // one that waits for a vote needs the seat more than one that has it
    members.sort_by_key(|(.., is_voter)| *is_voter);
    for (id, ..) in members {
        if list_predecessors(context, id).contains(&silent)
            && !context.connections.is_unreachable(id)
            && quorum::check_node(context, id).await.is_ok()
        {
            return Some(id);
        }
    }
    None
}

async fn remove_if_silent(log: &RaftLog, id: NodeId, reason: RemovalReason) -> Result<()> {
    let successor = match reason {
        RemovalReason::ReplacedBy(successor) => Some(successor),
        RemovalReason::Overdue | RemovalReason::NeverJoined => None,
    };
    let controller = &log.membership.controller;
    let member = log.context.members.get(id);
    let guard = controller.lock_changes().await?;
    let voters = controller.latest_voters().await?;
    let is_voter = voters.contains(&id);
    let new_voter = successor.filter(|successor| is_voter && !voters.contains(successor));
    if is_voter && new_voter.is_none() && voters.len() <= AUTOMATIC_VOTERS_MIN {
        return Err(Error::Conflict("too few voters would remain".into()));
    }
    if answers(&log.context, id).await {
        return Err(Error::Conflict("it answers again".into()));
    }
    controller.remove_member(&guard, id, new_voter).await?;
    drop(guard);
    controller.revoke_join(member).await;
    Ok(())
}

/// Whether this node has just joined, or was stopped before it had caught up and claimed a seat.
pub fn is_newcomer(log: &RaftLog) -> bool {
    let members = &log.context.members;
    let id = log.node_id();
    let has_no_seat = members.is_joining(id) || !members.contains(id);
    log.has_just_joined() || (has_no_seat && !log.node_names().contains_key(&id))
}

/// Waits until a new voter has its seat, and no replacement is half done. Other nodes do not wait.
///
/// Automation stops the next machine when this one is ready, and the cluster must survive that.
pub async fn wait_for_seat(log: &RaftLog, is_newcomer: bool) {
    let context = &log.context;
    if !is_newcomer && !context.members.is_joining(context.id) {
        return;
    }
    for id in list_predecessors(context, context.id) {
        let name = node_name(context, id);
        tracing::info!(
            node = id,
            name,
            "this node replaces another one as soon as that is silent"
        );
    }
    while !context.members.is_permanent_learner(context.id) && is_seat_pending(context).await {
        sleep(SEAT_POLL_INTERVAL).await;
    }
}

/// Whether a voter has a successor, and either this node does not vote yet or that voter is on its way out.
async fn is_seat_pending(context: &RaftContext) -> bool {
    let members = &context.members;
    let voters = members.voters();
    let mut claimed = Vec::new();
    for (id, ..) in members.all() {
        let mut seats = list_predecessors(context, id);
        seats.retain(|seat| *seat != context.id && voters.contains(seat));
        // the leader removes nobody for a successor that is silent itself
        if !seats.is_empty() && (id == context.id || answers(context, id).await) {
            claimed.extend(seats);
        }
    }
    if members.is_joining(context.id) {
        return !claimed.is_empty();
    }
    if voters.len() <= AUTOMATIC_VOTERS_MIN {
        return false;
    }
    let checks = claimed.into_iter().map(|id| async move {
        quorum::is_draining(context, id).await || !answers(context, id).await
    });
    join_all(checks).await.contains(&true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn policy_spares_sites_and_serving_learners() {
        let minutes = Duration::from_mins;
        let mut policy = RemovalPolicy {
            remove_after: minutes(10),
            learner_stale_reads: minutes(60),
            sites: vec![7],
        };
        assert!(!policy.is_overdue(1, false, minutes(9)));
        assert!(policy.is_overdue(1, false, minutes(10)));
        assert!(!policy.is_overdue(1, true, minutes(60)));
        assert!(policy.is_overdue(1, true, minutes(61)));
        for is_learner in [false, true] {
            assert!(!policy.is_overdue(7, is_learner, Duration::MAX));
        }
        policy.remove_after = Duration::ZERO;
        assert!(!policy.is_overdue(1, false, Duration::MAX));
    }
}
