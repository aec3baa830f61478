//! Early commit: lets a holder commit the writes that it has forwarded, without waiting for the leader.
//!
//! A forwarded write takes two round trips: forward, append, acknowledge, commit. But with three voters, the leader and
//! the follower are a quorum. So once the leader's disk has the entry, it sends that follower a *permit*, which commits
//! the entry as soon as the follower's disk has it too. If the third voter holds a lease, it is the permit's *witness*:
//! the follower also waits until that voter has told it that it knows of the entry. That replaces the gate.
//!
//! A client can now get its answer before the leader has applied the write. Nothing may miss it for that reason:
//!
//! - **A read index** includes the permits that were used. It waits for the answers to those that are open. A follower
//!   declines a permit that it cannot use soon, so a slow disk or a hanging witness stops only writes.
//! - **Apps' commands** wait for the write's locks, as always. Only changes of apps' keys get a permit, so the settings
//!   and epochs that commands read without a lock are current.
//! - **Other Ops,** and commands that list keys, read without a lock. They wait until the leader has applied what it had
//!   permitted when they arrived.

use std::sync::Arc;
use std::time::Duration;

use openraft::raft::FlushPoint;
use sojourn_base::fault_injection::{self, Fault};
use sojourn_store::state::codec;

use super::reads::are_only_app_keys_unapplied;
use super::timers::record_time;
use crate::context::RaftContext;
use crate::rpc::messages::{LogEnd, Permit};
use crate::rpc::read_quorum::{LeaderState, VOTERS_MAX};
use crate::rpc::routes;
use crate::stable::Stable;
use crate::transport::pool::Priority;
use crate::types::{LogId, NodeId, Vote};

/// Between nearer nodes, the further messages take as long as they save.
const ROUND_TRIP_MIN: Duration = Duration::from_micros(700);
/// How long a follower waits for its disk and the witness, before it declines a permit.
const PERMIT_TIME: Duration = Duration::from_millis(10);

/// An index that covers what followers have committed in this node's `term` before the call. Add it to a read index.
pub async fn find_committed_index(context: &RaftContext, term: u64) -> u64 {
    let last = context.early_commits.last_permitted();
    let applied = context.state.applied();
    if last.term != term {
        return 0;
    }
    if last.index <= applied {
        return last.index;
    }
    let first = LogEnd {
        term,
        index: applied + 1,
    };
    tokio::select! {
        used = context.early_commits.wait_for_answers(first..=last) => {
            if used.term == term { used.index.max(applied) } else { applied }
        }
        // after the time limit, the reader waits for that entry instead
        _ = context.wait_until_applied(last.index, record_time()) => last.index,
    }
}

/// Call when the leader sends `follower` its entries up to `last`. Returns whom that follower must tell of them.
pub fn prepare(
    context: &Arc<RaftContext>,
    follower: NodeId,
    vote: Vote,
    last: LogId,
) -> Option<NodeId> {
    let mut forwarders = context.lease_records.find_forwarders();
    forwarders.retain(|id| context.round_trips.to_peer(*id) >= Some(ROUND_TRIP_MIN));
    if forwarders.is_empty() || context.members.voters().len() > VOTERS_MAX {
        return None;
    }
    if forwarders.contains(&follower) {
        tokio::spawn(send_permit(context.clone(), follower, vote, last));
    }
    let holders = context.lease_records.find_unaware(last.index);
    let is_witness = holders.iter().any(|holder| holder.id == follower);
    forwarders
        .into_iter()
        .find(|id| is_witness && *id != follower)
}

/// Does nothing unless all conditions hold. The leader commits the entry in any case.
async fn send_permit(context: Arc<RaftContext>, follower: NodeId, vote: Vote, last: LogId) {
    let term = vote.leader_id.term;
    let (state, is_flushed) = tokio::join!(
        LeaderState::read(&context),
        wait_until_flushed(&context, vote, last)
    );
    // with an entry of this term committed, the leases of earlier terms have ended
    let is_quorum = state.is_some_and(|state| {
        state.term == term && state.index < last.index && state.quorum_partners.contains(&follower)
    });
    if !is_quorum || !is_flushed || !are_only_app_keys_unapplied(&context) {
        return;
    }
    // the grant of a later record announces the entry
    let holders = context.lease_records.find_unaware(last.index);
    let mut witnesses = holders
        .iter()
        .map(|holder| holder.id)
        .filter(|id| *id != context.id && *id != follower);
    let (witness, None) = (witnesses.next(), witnesses.next()) else {
        return;
    };
    let Some(connection) = context.connection_to(follower, Priority::Log) else {
        return;
    };
    let permit = Permit {
        entry: Stable((vote, last)),
        witness,
    };
    let entry = LogEnd {
        term,
        index: last.index,
    };
    context.early_commits.open_permit(follower, entry);
    let is_used = connection.call(routes::PERMIT, &permit).await;
    context
        .early_commits
        .close_permit(follower, entry, is_used.unwrap_or(true));
}

/// Call when entries arrive that another follower wants to commit.
pub fn tell_forwarder(context: &Arc<RaftContext>, forwarder: NodeId, known: LogEnd) {
    context.lease.note_announcement(known);
    let Some(connection) = context.connection_to(forwarder, Priority::Urgent) else {
        return;
    };
    if !connection.notify(routes::WITNESS, &codec::encode(&known)) {
        // this opens the connection
        tokio::spawn(async move { connection.ask::<_, ()>(routes::WITNESS, &known).await });
    }
}

/// Waits until this node may commit the entry of a permit. Returns `false` if that is needless or takes too long.
pub async fn wait_until_usable(context: &RaftContext, permit: &Permit) -> bool {
    let Stable((vote, last)) = permit.entry;
    let early_commits = &context.early_commits;
    let is_usable = async {
        if let Some(witness) = permit.witness
            && !fault_injection::is_injected(Fault::SkipWitness)
        {
            let (term, index) = (vote.leader_id.term, last.index);
            early_commits
                .wait_for_witness(witness, LogEnd { term, index })
                .await;
        }
        wait_until_flushed(context, vote, last).await
    };
    tokio::select! {
        biased;
        _ = context.wait_until_applied(last.index, PERMIT_TIME) => false,
        true = is_usable => {
            early_commits.count_use();
            true
        }
    }
}

/// Whether this node's disk gets the entry from the leader with this vote.
async fn wait_until_flushed(context: &RaftContext, vote: Vote, entry: LogId) -> bool {
    let target = Some(FlushPoint::new(vote, Some(entry)));
    let flushed = context
        .raft
        .watch_log_progress()
        .wait_until_ge(&target)
        .await;
    // a later vote ends the wait, too
    matches!(flushed, Ok(Some(flushed)) if flushed.vote == vote)
}
