//! Promotion: only a learner keeps other apps from the services of its site, so a promotion could open them.

use sojourn_base::error::{Error, Result};
use sojourn_raft::RaftLog;

use crate::status::ClusterFacts;

/// Checks that a node can become a voter without opening one app's service under the name of another.
///
/// # Errors
/// `Conflict` while the node reports that it refuses such an upstream.
pub async fn check_promotion(log: &RaftLog, id: u64) -> Result<()> {
    let facts = ClusterFacts::collect(log, log.member_statuses()).await;
    let notes = facts.upstream_notes.iter().filter(|(node, _)| *node == id);
    let mut failures = notes.flat_map(|(_, note)| &note.failures);
    let Some(failure) = failures.find(|failure| failure.is_of_other_app) else {
        return Ok(());
    };
    let why = format!(
        "as a voter, {node} would no longer refuse the upstream of the app {app}: {cause}\nhint: set \
         proxy.via_only on that node, or give {app} --via or another upstream",
        node = facts.call(id),
        app = failure.app,
        cause = failure.cause.detail(),
    );
    Err(Error::Conflict(why.into()))
}
