//! Status: what this node tells other nodes and operators about itself.

use openraft::async_runtime::WatchReceiver as _;

use super::messages::PeerStatus;
use crate::context::RaftContext;

/// This node's status.
pub fn node_status(context: &RaftContext) -> PeerStatus {
    // first, because a note may read the metrics too, and a second borrow would wait behind Raft's next update
    let notes = context.members.operator_notes();
    let metrics = context.raft.metrics();
    let current = metrics.borrow_watched();
    PeerStatus {
        applied: current.last_applied.map_or(0, |id| id.index),
        leader: current.current_leader,
        term: current.current_term,
        version: env!("CARGO_PKG_VERSION").into(),
        notes,
    }
}
