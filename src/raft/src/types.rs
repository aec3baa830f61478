//! Types: openraft's generic types, with this cluster's parameters.
//!
//! The log contains [`Proposal`]s, and applying one returns [`Applied`]. They are shared, because
//! the log's writer, the state machine and the requests to followers each read them. A leader id is
//! only a term, because each term has one leader, as in the Raft paper. `stable` says how these types
//! are stored and sent.

use std::fmt;
use std::sync::Arc;

use openraft::impls::leader_id_std;
use serde::{Deserialize, Serialize};
use sojourn_store::state::{Record, UserOutcome};

use crate::receipt::Receipt;

/// Identifies a node. Created at random with its data directory, and never reused.
pub type NodeId = u64;

openraft::declare_raft_types!(
    /// The types that openraft is parametrised with.
    pub TypeConfig:
        D = Proposal,
        R = Applied,
        NodeId = NodeId,
        Node = Member,
        LeaderId = leader_id_std::LeaderId<Self::Term, Self::NodeId>,
);

/// What a leader appends to the log.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub struct Proposal {
    pub record: Arc<Record>,
    pub receipts: Arc<[Receipt]>,
}

impl From<Record> for Proposal {
    fn from(record: Record) -> Self {
        Self {
            record: record.into(),
            receipts: Arc::default(),
        }
    }
}

impl fmt::Display for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(&self.record, f)
    }
}

/// Leaves out the receipts, whose outcomes contain sessions.
impl fmt::Debug for Proposal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.record, f)
    }
}

/// A node's entry in the membership.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// The address of its cluster port, `host:port`. Empty if the node has none.
    pub address: String,
    /// The public key that its certificate must contain.
    #[serde(with = "serde_bytes")]
    pub public_key: Vec<u8>,
    /// Whether it stays a learner: it has all data and answers requests, but no majority waits for
    /// it.
    pub is_permanent_learner: bool,
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.address)
    }
}

/// The result of applying one log entry.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applied {
    /// The entry's log index.
    pub index: u64,
    /// The outcome of each Change of the record, in order; `None` for a Change that touches no
    /// user. Empty for entries without a record.
    pub user_outcomes: Vec<Option<UserOutcome>>,
}

impl Applied {
    /// SQLite's answer to the Change at this position of the record.
    pub fn user_outcome(&self, change: usize) -> Option<UserOutcome> {
        self.user_outcomes.get(change)?.clone()
    }
}

/// Identifies a log entry. The default is before the first one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogPosition {
    pub index: u64,
    pub term: u64,
}

impl LogPosition {
    pub fn of(id: Option<LogId>) -> Self {
        id.map_or_else(Self::default, |id| Self {
            index: id.index,
            term: *id.leader_id,
        })
    }

    /// Whether this entry has a later term than `other`, but no later index. No log contains both.
    pub fn supersedes(self, other: Self) -> bool {
        self.index <= other.index && self.term > other.term
    }
}

/// One entry of the log.
pub type LogEntry = openraft::alias::EntryOf<TypeConfig>;
/// Term and index of an entry.
pub type LogId = openraft::alias::LogIdOf<TypeConfig>;
/// The candidate that a node voted for, its term, and whether a majority elected it.
pub type Vote = openraft::alias::VoteOf<TypeConfig>;
/// A membership, with the id of the log entry that set it.
pub type StoredMembership = openraft::alias::StoredMembershipOf<TypeConfig>;
/// A membership: voters and learners.
pub type Membership = openraft::Membership<NodeId, Member>;
/// The last log entry and the membership that a snapshot contains.
pub type SnapshotMeta = openraft::alias::SnapshotMetaOf<TypeConfig>;
/// A snapshot whose data is `D`.
pub type SnapshotOf<D> = openraft::alias::SnapshotOf<TypeConfig, D>;
/// The callback that reports an append as fsynced.
pub type AppendCallback = openraft::storage::IOFlushed<TypeConfig>;

#[cfg(test)]
mod tests {
    use sojourn_store::state::{Change, Effect, Entry as Value, Key};

    use super::*;

    #[test]
    fn printed_record_hides_keys_and_values() {
        let effect = Effect::Put(Key::new("sess:secret"), Value::plain(b"hidden", 9, 7));
        let record = Record {
            stamp: 7,
            changes: vec![Change {
                effects: vec![effect],
                user_change: None,
            }],
        };
        assert_eq!(record.to_string(), "1 changes at 7");
    }
}
