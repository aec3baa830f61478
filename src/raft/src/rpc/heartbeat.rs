//! Heartbeats: answers them without waiting for the disk.
//!
//! openraft answers a heartbeat only when all entries before it are on disk, and the leader's
//! lease lasts a few heartbeats. On a slow disk, a leader would therefore lose its quorum with
//! every write, and refuse reads and writes. But a heartbeat asks for less: whether this node still
//! follows the leader. So this module answers as soon as openraft has received it, if the disk has
//! the entries that it names.

use std::future::pending;

use openraft::errors::RaftError;
use openraft::raft::AppendResult;
use tokio::sync::oneshot;

use crate::Raft;
use crate::types::{LogId, TypeConfig, Vote};

/// The response to a request without entries.
type HeartbeatResult = Result<AppendResult<TypeConfig>, RaftError<TypeConfig>>;

/// Waits for openraft's response to a request without entries, or until the request is certain to
/// succeed.
///
/// `vote` is that of the leader, and `previous` the last entry that it names.
pub async fn answer_early(
    raft: &Raft,
    vote: Vote,
    previous: Option<LogId>,
    response: impl Future<Output = HeartbeatResult>,
) -> HeartbeatResult {
    tokio::select! {
        // first, because this passes the request to openraft, before `wait_until_certain` asks
        biased;
        response = response => response,
        () = wait_until_certain(raft, vote, previous) => Ok(Ok(previous)),
    }
}

/// Waits until this node follows the leader with this vote, and has its entries up to `previous` on
/// disk.
async fn wait_until_certain(raft: &Raft, vote: Vote, previous: Option<LogId>) {
    let (sender, follows) = oneshot::channel();
    let asked = raft.external_request(move |state| {
        // fails if openraft has responded meanwhile
        let _ = sender.send(*state.vote_ref() == vote);
    });
    if asked.await.is_err() || !follows.await.unwrap_or_default() {
        return pending().await;
    }
    let mut on_disk = raft.watch_log_progress();
    let has_entries = on_disk.wait_until(|point| {
        point
            .as_ref()
            .is_some_and(|point| point.vote == vote && point.last_log_id >= previous)
    });
    if has_entries.await.is_err() {
        pending().await
    }
}
