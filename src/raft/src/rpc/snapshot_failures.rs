//! Snapshot failures: why the last snapshot that this node sent to a member did not arrive.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use crate::types::NodeId;

struct Failure {
    /// The last log entry in the snapshot.
    index: u64,
    reason: String,
}

#[derive(Default)]
pub struct SnapshotFailures(Mutex<BTreeMap<NodeId, Failure>>);

impl SnapshotFailures {
    pub fn record(&self, member: NodeId, index: u64, reason: String) {
        self.0.lock().insert(member, Failure { index, reason });
    }

    /// The members with their reasons. Forgets those that no longer lack the last entry of their snapshot.
    pub fn list(&self, lacks_entry: impl Fn(NodeId, u64) -> bool) -> Vec<(NodeId, String)> {
        let mut failures = self.0.lock();
        failures.retain(|member, failure| lacks_entry(*member, failure.index));
        failures
            .iter()
            .map(|(member, failure)| (*member, failure.reason.clone()))
            .collect()
    }
}
