//! Marks: a random number for each term, which the leader stores unless it is alone.
//!
//! They are part of the state, so they outlast the log entries of their terms.

use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::error::Result;
use sojourn_base::random;
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::state::{Key, codec};

use super::summary::{Fingerprint, MARKS_MAX, Mark};
use crate::context::RaftContext;
use crate::propose::op_queues::OpQueues;
use crate::redb_log::LogStore;
use crate::run_blocking;
use crate::types::LogPosition;

#[derive(Serialize, Deserialize)]
struct StoredMarks {
    /// A restored cluster has another id, and its terms start over.
    cluster: [u8; 16],
    marks: Vec<Mark>,
}

fn marks_key() -> Key {
    Key::setting("history_marks")
}

fn read_encoded(context: &RaftContext) -> Option<Bytes> {
    let entry = context.state.generation().entries.get(&marks_key())?;
    Some(Bytes::copy_from_slice(entry.value()))
}

/// The marks that this node has applied, oldest first.
pub(super) fn read(context: &RaftContext) -> Vec<Mark> {
    read_encoded(context)
        .and_then(|encoded| codec::decode::<StoredMarks>(&encoded).ok())
        .filter(|stored| stored.cluster == context.store.identity().cluster)
        .map(|stored| stored.marks)
        .unwrap_or_default()
}

/// Marks each term as soon as this node leads it. A write before the mark is protected only while the other logs
/// still have its index.
pub async fn mark_new_terms(context: Arc<RaftContext>, op_queues: Arc<OpQueues>) {
    let mut leading_term = op_queues.leading_term.clone();
    while leading_term.changed().await.is_ok() {
        if op_queues.may_propose() {
            mark_term(&context, &op_queues).await;
        }
    }
}

/// Stores a mark for the term that this node leads, if it needs one. Call it again in case it fails.
pub async fn mark_term(context: &RaftContext, op_queues: &OpQueues) {
    if let Err(error) = store_mark(context, op_queues).await {
        tracing::debug!(%error, "this term has no mark yet");
    }
}

async fn store_mark(context: &RaftContext, op_queues: &OpQueues) -> Result<()> {
    if context.members.count() == 1 || context.awaits_upgrade() {
        return Ok(());
    }
    let expected = read_encoded(context);
    let mut marks = read(context);
    let committed = LogPosition::of(context.store.committed());
    if marks
        .iter()
        .any(|mark| mark.position.term >= committed.term)
    {
        return Ok(());
    }
    // a mark at a later entry would hide the lost ones whose indexes the term has used before it
    let store = context.store.clone();
    let position = run_blocking(move || Ok(first_of_term(&store, committed))).await?;
    let nonce = random::bytes();
    marks.push(Mark { position, nonce });
    marks.drain(..marks.len().saturating_sub(MARKS_MAX));
    let cluster = context.store.identity().cluster;
    let swap = CompareAndSet {
        key: marks_key(),
        expected,
        value: Some(codec::encode(&StoredMarks { cluster, marks }).into()),
    };
    op_queues.submit(Op::CompareAndSet(swap)).await.map(drop)
}

/// The first entry in the log that has the term of `known`. Blocks.
pub(super) fn first_of_term(store: &LogStore, known: LogPosition) -> LogPosition {
    let (purged, _) = store.purged_and_last();
    let indexes: Vec<u64> = (LogPosition::of(purged).index..known.index).collect();
    let older_count = indexes.partition_point(|index| {
        Fingerprint::read(store, *index).is_none_or(|entry| entry.position.term < known.term)
    });
    LogPosition {
        index: indexes.get(older_count).copied().unwrap_or(known.index),
        ..known
    }
}
