//! Leader: compares a member's history with this node's, and tells a member that has diverged.
//!
//! A comparison that passes needs no quorum, because no quorum answers before its voters have passed. One that
//! fails does not say which of the two has diverged. The leader is right only if the other voters confirm it.

use std::time::Instant;

use openraft::async_runtime::WatchReceiver as _;
use sojourn_base::fault_injection::{self, Fault};

use super::checks::PassedCheck;
use super::marks;
use super::summary::{Fingerprint, LeaderHistory, Summary};
use crate::context::RaftContext;
use crate::membership::uplinks::list_voters;
use crate::node_names::node_name;
use crate::rpc::messages::PeerStatus;
use crate::rpc::routes;
use crate::run_blocking;
use crate::transport::connection::{CallError, PeerConnection};
use crate::types::{LogPosition, NodeId};

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    Passed,
    /// This node was probably deposed. Its next request must reach the member, whose refusal makes it step down.
    InLaterTerm,
}

/// Checks that this node's log contains the history of a member, before it uses a connection in `term` that
/// was opened at `connected_at`. It asks over `urgent`.
///
/// # Errors
/// If the member has diverged or does not answer, or this node does not lead.
pub async fn check_member(
    context: &RaftContext,
    member: NodeId,
    urgent: &PeerConnection,
    term: u64,
    connected_at: Instant,
) -> Result<Verdict, CallError> {
    let mut last_check = context.history_checks.of(member).lock_owned().await;
    if last_check.is_some_and(|check| check.covers(term, connected_at)) {
        return Ok(Verdict::Passed);
    }
    *last_check = None;
    let began_at = Instant::now();
    let summary = ask_summary(urgent).await?;
    if is_contradicted(context, &summary).await? {
        // a leader that was deposed lacks committed entries without any rollback
        if let Err(unconfirmed) = confirm_leadership(context).await {
            let status: PeerStatus = urgent.ask(routes::STATUS, &()).await?;
            if status.term > term {
                return Ok(Verdict::InLaterTerm);
            }
            if context.current_leader() == Some(context.id) {
                log_conflict(context, member);
            }
            return Err(unconfirmed);
        }
        if is_contradicted(context, &summary).await? {
            tell_diverged(context, member, urgent).await?;
            return Err(CallError::NotSent("it has diverged".into()));
        }
    }
    *last_check = Some(PassedCheck { term, began_at });
    Ok(Verdict::Passed)
}

/// Whether a voter has committed entries that this node lacks. A candidate cannot lead with such a vote.
pub async fn lacks_history_of(context: &RaftContext, urgent: &PeerConnection) -> bool {
    let Ok(summary) = ask_summary(urgent).await else {
        return false;
    };
    is_contradicted(context, &summary).await.unwrap_or(false)
}

/// Says why this node has no quorum, although `voter` answers.
pub fn log_conflict(context: &RaftContext, voter: NodeId) {
    if context.history_checks.warn_limit.allow().is_some() {
        tracing::warn!(
            node = voter,
            name = node_name(context, voter),
            "this node lacks writes of another voter, as after disks were put back to snapshots, so the two form no \
             quorum; hint: start the other voters; if these are gone, restore `sojourn backup --stale` of one node"
        );
    }
}

async fn ask_summary(urgent: &PeerConnection) -> Result<Summary, CallError> {
    urgent.call(routes::HISTORY, &()).await
}

async fn is_contradicted(context: &RaftContext, summary: &Summary) -> Result<bool, CallError> {
    if fault_injection::is_injected(Fault::SkipHistory) {
        return Ok(false);
    }
    let mut indexes = vec![summary.committed.index];
    indexes.extend(summary.entries.iter().map(|entry| entry.position.index));
    // before the marks, so that they include all up to it
    let applied = context.raft.metrics().borrow_watched().last_applied;
    let marks = marks::read(context);
    let (purged, last) = context.store.purged_and_last();
    let store = context.store.clone();
    let entries = indexes
        .into_iter()
        .filter_map(move |index| Fingerprint::read(&store, index));
    let entries = run_blocking(move || Ok(entries.collect())).await;
    let own = LeaderHistory {
        purged: LogPosition::of(purged),
        applied: LogPosition::of(applied),
        last: LogPosition::of(last),
        entries: entries.map_err(|error| CallError::NotSent(error.to_string()))?,
        marks,
    };
    Ok(own.contradicts(summary))
}

/// Waits until a quorum has confirmed this node, and it has applied all that is committed.
async fn confirm_leadership(context: &RaftContext) -> Result<(), CallError> {
    let unconfirmed = || CallError::NotSent("it has entries that this node lacks".into());
    let linearizer = context.confirm_leadership().await;
    let linearizer = linearizer.map_err(|_| unconfirmed())?;
    let applied = linearizer.await_ready(&context.raft).await;
    applied.map(drop).map_err(|_| unconfirmed())
}

async fn tell_diverged(
    context: &RaftContext,
    member: NodeId,
    urgent: &PeerConnection,
) -> Result<(), CallError> {
    if context.history_checks.warn_limit.allow().is_some() {
        tracing::error!(
            node = member,
            name = node_name(context, member),
            "another node has writes that this cluster has lost, and serves nothing; hint: repeat every revocation \
             since the disks were put back; that node's log says what else to do"
        );
    }
    let voters = list_voters(&context.members).into_values();
    let addresses: Vec<String> = voters.map(|voter| voter.address).collect();
    urgent.call(routes::DIVERGED, &addresses).await
}
