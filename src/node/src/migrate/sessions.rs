//! Sessions: judges the keys of apps by today's table of frameworks.
//!
//! Formats up to 12 have no session rules, and format 13 has other marks. The job `session_index` would catch up by
//! itself, but until then a revocation could miss a session. So the data is not served before this has run.

use sojourn_base::error::Result;
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;

pub(super) async fn run(identity: &Identity, _log: &RaftLog) -> Result<()> {
    identity.session_directory.complete_index().await
}
