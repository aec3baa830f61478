//! Leader: grants leases, and holds a commit back until their holders know of it.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use sojourn_base::fault_injection::{self, Fault};
use tokio::time::{Instant, sleep, sleep_until};

use super::records::UnawareHolder;
use super::timers::{lease_time, record_time};
use crate::context::RaftContext;
use crate::rpc::messages::{LogEnd, TermRequest};
use crate::rpc::read_quorum::LeaderState;
use crate::rpc::routes;
use crate::types::{LogId, NodeId};

/// Every write waits for the holders. So they must be this near, and hardly further than a majority.
const ROUND_TRIP_MAX: Duration = Duration::from_millis(10);
const EXTRA_ROUND_TRIP_MAX: Duration = Duration::from_millis(2);
/// How long a commit waits for a holder's disk before the entries are announced to it.
const ANNOUNCEMENT_DELAY: Duration = Duration::from_millis(2);
/// For how long a holder gets no lease after a write has waited for it as long as a lease lasts.
const PENALTY_TIME: Duration = Duration::from_secs(10);

/// Records a holder, and returns what the grant announces. The grant is valid once a quorum has confirmed, after this
/// call, that this node leads `term`.
pub async fn begin_grant(context: &RaftContext, holder: NodeId, term: u64) -> Option<LogEnd> {
    // the last release makes no promises
    let may_hold = context.state.format().is_upgraded() && is_near_voter(context, holder);
    if !may_hold || !context.lease_records.renew(holder, term) {
        return None;
    }
    context.promises.make(term, record_time());
    // only now, so that a change of the membership either is in its log or waits for the record
    let state = LeaderState::read(context).await?;
    (state.term == term).then_some(LogEnd {
        term,
        index: state.last_index,
    })
}

fn is_near_voter(context: &RaftContext, holder: NodeId) -> bool {
    let mut others = context.members.voters();
    others.retain(|id| *id != context.id);
    let limit = context.round_trips.to_majority(&others) + EXTRA_ROUND_TRIP_MAX;
    let round_trip = context.round_trips.to_peer(holder);
    let is_near = round_trip.is_some_and(|time| time <= limit.min(ROUND_TRIP_MAX));
    holder == context.id || (others.contains(&holder) && is_near)
}

/// The gate. Waits until openraft may learn that `follower` has the log of `term` up to `last`.
pub async fn wait_for_holders(
    context: &Arc<RaftContext>,
    follower: NodeId,
    term: u64,
    last: Option<LogId>,
) {
    let index = last.map_or(0, |id| id.index);
    context.lease_records.note_known(follower, term, index);
    context.promises.wait_for(last).await;
    let mut holders = context.lease_records.find_unaware(index);
    holders.retain(|holder| holder.id != context.id);
    if !fault_injection::is_injected(Fault::SkipGate) {
        let wait = |holder| wait_for_holder(context, holder, LogEnd { term, index });
        join_all(holders.into_iter().map(wait)).await;
    }
}

async fn wait_for_holder(context: &Arc<RaftContext>, holder: UnawareHolder, entry: LogEnd) {
    let records = &context.lease_records;
    let began_at = Instant::now();
    let keep_announcing = async {
        loop {
            sleep(ANNOUNCEMENT_DELAY).await;
            // it hangs now and then, or only its own requests arrive
            if began_at.elapsed() >= lease_time() {
                records.refuse(holder.id, entry.term, Instant::now() + PENALTY_TIME);
            }
            if records.set_being_told(holder.id, entry.term, true) {
                // a task, because HTTP/2 closes a connection on which many requests are canceled
                tokio::spawn(announce(context.clone(), holder.id, entry));
            }
        }
    };
    tokio::select! {
        biased;
        () = records.wait_until_known(holder.id, entry.term, entry.index) => {}
        () = sleep_until(holder.until) => {}
        () = keep_announcing => {}
    }
}

/// Announces this node's log, which reaches at least to `entry`.
async fn announce(context: Arc<RaftContext>, holder: NodeId, entry: LogEnd) {
    let (_, last) = context.store.purged_and_last();
    let last = last.filter(|id| *id.leader_id == entry.term);
    let index = last.map_or(entry.index, |id| id.index);
    let request = TermRequest {
        announced: LogEnd { index, ..entry },
        promise: Duration::ZERO,
    };
    let answer: Option<u64> = context.ask(holder, routes::TERM, &request).await;
    let records = &context.lease_records;
    if answer.is_some() {
        records.note_known(holder, entry.term, index);
    }
    records.set_being_told(holder, entry.term, false);
}
