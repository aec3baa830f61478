//! Sync state: what one sync stores for the next about accounts and groups.
//!
//! It lists the accounts that need an operator's attention, and the entry that each group came from. The log
//! stores the structs: add new fields at the end.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_store::state::codec::Framed;

use super::record::Fingerprint;

pub(super) const ACCOUNTS_RECORD: &str = "ldap_accounts";

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct SyncState {
    /// By user id: the enabled accounts that match an entry or once did, but are not linked to it.
    pub unlinked: BTreeMap<String, Framed<MatchedEntry>>,
    /// The ids of the linked accounts whose entries are missing, and whose disabling is held.
    pub missing: BTreeSet<Fingerprint>,
    pub sources: GroupSources,
}

/// For each directory group that accounts are in, the entry that it came from.
///
/// The key is the name without the directory's prefix: `staff` may map to `cn=staff,ou=berlin`. If a second
/// `cn=staff` appears, this tells the sync which of the two the present members came from.
pub(super) type GroupSources = BTreeMap<Fingerprint, Framed<GroupSource>>;

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct GroupSource {
    /// The fingerprint of the group's normalised DN.
    pub dn: Fingerprint,
    /// Whether only the search for POSIX groups finds it, which may fail alone.
    pub is_posix: bool,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct MatchedEntry {
    pub id: Fingerprint,
    pub presence: Presence,
}

/// The state of the entry that an unlinked account matches.
///
/// Reports sort by it, the most urgent first. The log stores the number of each variant: add new ones at the
/// end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Presence {
    /// The entry is disabled or missing.
    Left,
    Active,
    /// The entry is disabled or missing, and an operator has kept the account with `sojourn ldap keep`.
    Acknowledged,
}
