//! LDAP: tells the operator that the directory's next sync waits for `sojourn ldap sync --confirm`.
//!
//! From format 11 on, a sync finds more users, groups and marks of disabling. A directory that format 10 has
//! synced last has no record of what an operator has confirmed, and a later one may have held findings in it.
//!
//! Nothing is converted. A cluster at format 15 serves both kinds of data before this runs, so syncs and
//! sign-ins read the record themselves, and the confirming sync replaces it.

use sojourn_base::error::Result;
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;

pub(super) async fn run(identity: &Identity, _log: &RaftLog) -> Result<()> {
    if identity.ldap_sync.awaits_confirmation().await? {
        tracing::warn!(
            "since the upgrade, syncs can find more in the LDAP directory, so they grant no access yet; hint: \
             check `sojourn ldap sync --dry-run`, then run `sojourn ldap sync --confirm`"
        );
    }
    Ok(())
}
