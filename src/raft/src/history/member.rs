//! Member: describes this node's log to the leader, and stops if that has another history.

use std::sync::Arc;

use openraft::EntryPayload;
use sojourn_base::error::Result;
use sojourn_base::fault_injection::{self, Fault};

use super::aside::Divergence;
use super::marks::{self, first_of_term};
use super::summary::{Fingerprint, Summary};
use crate::context::RaftContext;
use crate::membership::removal::{Removal, RemovalNotice};
use crate::outage::rule::OutageRule;
use crate::redb_log::LogStore;
use crate::rpc::raft_messages::AppendRequest;
use crate::run_blocking;
use crate::types::{LogEntry, LogId, LogPosition};

/// How many of the newest entries are compared. Several, because some have no timestamp.
const COMPARED_ENTRIES: u64 = 4;

/// # Errors
/// `Internal` if the node is stopping.
pub async fn summarize(context: &RaftContext) -> Result<Summary> {
    let last_mark = marks::read(context).pop();
    let store = context.store.clone();
    let generation = context.state.generation();
    run_blocking(move || {
        let (purged, last) = store.purged_and_last();
        let mut committed = LogPosition::of(store.committed().max(purged));
        // after a crash, SQLite may know of a later commit than the log
        if let Some(applied) = Fingerprint::read(&store, generation.users.applied()) {
            committed = committed.max(applied.position);
        }
        let end = LogPosition::of(last).index + 1;
        let newest = end.saturating_sub(COMPARED_ENTRIES)..end;
        if LogPosition::of(last).term > committed.term {
            let implied = newest
                .clone()
                .filter_map(|index| find_implied_commit(&store, index));
            committed = implied.fold(committed, LogPosition::max);
        }
        let indexes = newest.chain([committed.index]);
        let entries = indexes.filter_map(|index| Fingerprint::read(&store, index));
        Ok(Summary {
            committed,
            entries: entries.collect(),
            last_mark,
        })
    })
    .await
}

/// The first entry of a term, if the entry at `index` is a write of that term. Blocks.
///
/// A leader decides writes only once its first entry is committed. After a power cut, the log may have
/// the first write that a new leader has acknowledged, and no other sign of that commit.
fn find_implied_commit(store: &LogStore, index: u64) -> Option<LogPosition> {
    let write = read_entry(store, index)?;
    let EntryPayload::Normal(proposal) = &write.payload else {
        return None;
    };
    if proposal.record.changes.is_empty() {
        return None;
    }
    let first = first_of_term(store, LogPosition::of(Some(write.log_id)));
    // the log may have been truncated during the search
    let entry = read_entry(store, first.index)?;
    let is_blank = matches!(entry.payload, EntryPayload::Blank);
    (is_blank && LogPosition::of(Some(entry.log_id)) == first).then_some(first)
}

fn read_entry(store: &LogStore, index: u64) -> Option<LogEntry> {
    store.iter_entries(index..=index).next()?.ok()
}

/// What SQLite has applied at the start: its index, and the latest term that this entry can have.
///
/// The log may lack that entry (see `recovery`), so no summary shows it.
pub fn bound_applied(store: &LogStore, index: u64, snapshot: Option<LogId>) -> LogPosition {
    let (_, last) = store.purged_and_last();
    let voted_term = store.vote().map_or(0, |vote| vote.leader_id.term);
    let term = voted_term.max(LogPosition::of(last.max(snapshot)).term);
    LogPosition { index, term }
}

/// Whether a current leader has an entry of a later term at an index that this node has applied.
///
/// openraft would take that entry for one that it has, and skip it.
pub fn is_contradicted_by(context: &RaftContext, request: &AppendRequest) -> bool {
    if fault_injection::is_injected(Fault::SkipHistory) {
        return false;
    }
    let committed = LogPosition::of(context.store.committed());
    let entries = request.entries.iter().map(|entry| Some(entry.log_id));
    let mut positions = entries.chain([request.prev_log_id]).map(LogPosition::of);
    let replaces_applied = positions.any(|position| {
        position.supersedes(committed) || position.supersedes(context.applied_at_start)
    });
    replaces_applied && context.store.vote() <= Some(request.vote)
}

/// Stops this node. At its next start, a learner copies the data from the voters at these addresses.
///
/// A voter does not: it may have the only copy of some writes, and no quorum may rely on an empty log.
///
/// # Errors
/// Errors of the disk.
pub async fn stop_diverged(
    context: &RaftContext,
    removal_notice: &Arc<RemovalNotice>,
    voters: Vec<String>,
) -> Result<()> {
    context.with_outage_rule(OutageRule::forget_contact);
    if !context.members.is_permanent_learner(context.id) {
        removal_notice.record_as(Removal::Diverged).await;
        return Ok(());
    }
    let divergence = Divergence {
        identity: context.store.identity(),
        last_write_at: context.state.stamp() - context.clock.unix_epoch(),
        voters,
    };
    let dir = context.store.directory().to_owned();
    let recorded = run_blocking(move || divergence.record(&dir)).await;
    context.store.fail(
        "it has writes that the voters have lost, probably because their disks were put back to a snapshot\nhint: \
         this node keeps its data aside and copies that of the leader; `sojourn status` says what to repeat",
    );
    recorded
}
