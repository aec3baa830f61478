//! Remembered: the accounts that a sync has left to an admin, and where their groups came from.
//!
//! The structs are frames: add new fields at the end.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_store::state::codec::Framed;

use super::record::Fingerprint;

pub(super) const ACCOUNTS_RECORD: &str = "ldap_accounts";

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct SyncState {
    /// Enabled accounts that match an entry or once did, but are not linked, by their ids.
    pub unlinked: BTreeMap<String, Framed<MatchedEntry>>,
    /// The ids of the linked accounts that stay enabled although their entries are missing.
    pub missing: BTreeSet<Fingerprint>,
    pub sources: GroupSources,
}

/// The entry behind each group that accounts have, by its name without the directory's prefix.
pub(super) type GroupSources = BTreeMap<Fingerprint, Framed<GroupSource>>;

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct GroupSource {
    /// Of the normalised DN.
    pub dn: Fingerprint,
    /// Whether only format 11 finds it, like a POSIX group.
    pub is_newer: bool,
}

#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub(super) struct MatchedEntry {
    pub id: Fingerprint,
    pub presence: Presence,
}

/// The most urgent comes first. The log stores the number of each variant: add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Presence {
    /// The entry is disabled or missing.
    Left,
    Active,
    /// It has left, and an operator has confirmed that the account stays.
    Acknowledged,
}
