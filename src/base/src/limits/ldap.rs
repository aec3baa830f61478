//! LDAP limits: syncs with a directory, and sign-ins with its passwords.

use std::time::Duration;

/// Time between two syncs, and so how long a session can outlive its entry.
pub const SYNC_INTERVAL: Duration = Duration::from_secs(5 * 60);
/// Most users, and most groups, that a sync reads. It keeps all of them in memory.
pub const ENTRIES_MAX: usize = 20_000;
/// Most members of all groups together: each user in 50 groups.
pub const MEMBERSHIPS_MAX: usize = 1_000_000;
/// Entries on one page of a search. Active Directory allows 1,000, and OpenLDAP 500 by default.
pub const PAGE_ENTRIES: i32 = 500;
/// Time to read the whole directory.
pub const READ_TIMEOUT: Duration = Duration::from_secs(120);
/// Time for one server to accept a connection, and for each step of a sign-in.
pub const SERVER_TIMEOUT: Duration = Duration::from_secs(3);
/// Most sign-ins for which one node asks the directory at a time.
pub const SIGN_INS_MAX: usize = 16;
/// Least time of a refused password, so that the time does not tell which accounts are in the directory.
pub const REFUSAL_TIME_MIN: Duration = Duration::from_secs(1);
/// How long after the last complete sync passkeys work while the directory is down.
pub const OUTAGE_GRACE: Duration = Duration::from_secs(24 * 3_600);
/// A sync is held if more accounts than this would lose access, and also more than the following share.
pub const UNCONFIRMED_LOSSES_MAX: usize = 5;
pub const UNCONFIRMED_LOSSES_PERCENT: usize = 20;
