//! Stream reads: runs the `XREAD BLOCK` of a waiting client on this node.
//!
//! Unlike a pop, it takes nothing away. So it needs no step of the leader, and can be repeated at any time and on any
//! node, once its `$` and `+` have become IDs.

use std::sync::atomic::Ordering;

use bytes::Bytes;

use super::lane::Lane;
use super::resolved_ids::ResolvedIds;
use super::{BlockingCall, Call, Keyspace, Reply, Scope, UnreadReplies};

/// Replaces `$` and `+` in the command by IDs. A client that has moved here brings those of its first node.
///
/// # Errors
/// The reply to the client, such as `WRONGTYPE`.
pub(super) async fn resolve_ids(
    keyspace: &Keyspace,
    scope: &Scope,
    command: &mut BlockingCall,
    lane: Option<&Lane>,
) -> Result<(), Reply> {
    let Some(question) = command.resolving_call() else {
        return Ok(());
    };
    if let Some(ids) = lane.and_then(find_resolved) {
        command.set_ids(&ids);
        return Ok(());
    }
    let mut replies = UnreadReplies::default();
    let ids: Vec<Bytes> = match read(keyspace, scope, &question, &mut replies).await {
        Reply::Array(ids) => ids.into_iter().filter_map(into_bytes).collect(),
        error => return Err(error),
    };
    command.set_ids(&ids);
    if let Some(lane) = lane {
        let position = lane.position.load(Ordering::Relaxed);
        *lane.resolved_ids.lock() = Some(ResolvedIds { position, ids });
        lane.may_have_changed.store(true, Ordering::Relaxed);
    }
    Ok(())
}

/// The IDs of the lane's first unanswered command, if a node has resolved them.
fn find_resolved(lane: &Lane) -> Option<Vec<Bytes>> {
    let resolved = lane.resolved_ids.lock().clone()?;
    (resolved.position == lane.position.load(Ordering::Relaxed)).then_some(resolved.ids)
}

fn into_bytes(reply: Reply) -> Option<Bytes> {
    match reply {
        Reply::Bulk(bytes) => Some(bytes),
        _ => None,
    }
}

/// Runs a read on this node's state. `reservation` then holds the memory of its reply.
///
/// One large entry can wake many clients. Like other reads, they wait until the app has room for their replies.
pub(super) async fn read(
    keyspace: &Keyspace,
    scope: &Scope,
    call: &Call,
    reservation: &mut UnreadReplies,
) -> Reply {
    *reservation = UnreadReplies::default();
    let calls = std::slice::from_ref(call);
    keyspace
        .answer_reads(scope, calls, false, reservation)
        .await;
    reservation.take().pop().unwrap_or(Reply::NullArray)
}
