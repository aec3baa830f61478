//! Stable layouts: how openraft's types are stored and sent, whatever its version.
//!
//! openraft is built without `serde`, so its types can reach a file or another node only as
//! [`Stable`]. This module has those that are stored, and `rpc::raft_messages` the others.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use openraft::EntryPayload;
use serde::de::{DeserializeOwned, Error as _};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use sojourn_store::state::Record;

use super::types::{LogEntry, LogId, Member, Membership, NodeId, Proposal, StoredMembership, Vote};

/// A value that is serialized in its [`StableLayout`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Stable<T>(pub T);

/// Converts a type of openraft to and from a layout that never changes.
pub trait StableLayout: Sized {
    type Layout: Serialize + DeserializeOwned;

    fn to_layout(&self) -> Self::Layout;

    /// `None` if no value has this layout.
    fn from_layout(layout: Self::Layout) -> Option<Self>;
}

impl<T: StableLayout> Serialize for Stable<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.to_layout().serialize(serializer)
    }
}

impl<'de, T: StableLayout> Deserialize<'de> for Stable<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = T::from_layout(T::Layout::deserialize(deserializer)?);
        value
            .map(Self)
            .ok_or_else(|| D::Error::custom("invalid vote or membership"))
    }
}

impl<T: StableLayout> StableLayout for Option<T> {
    type Layout = Option<T::Layout>;

    fn to_layout(&self) -> Self::Layout {
        self.as_ref().map(T::to_layout)
    }

    fn from_layout(layout: Self::Layout) -> Option<Self> {
        match layout {
            Some(layout) => T::from_layout(layout).map(Some),
            None => Some(None),
        }
    }
}

impl<A: StableLayout, B: StableLayout> StableLayout for (A, B) {
    type Layout = (A::Layout, B::Layout);

    fn to_layout(&self) -> Self::Layout {
        (self.0.to_layout(), self.1.to_layout())
    }

    fn from_layout((first, second): Self::Layout) -> Option<Self> {
        Some((A::from_layout(first)?, B::from_layout(second)?))
    }
}

impl StableLayout for Vote {
    type Layout = (u64, Option<NodeId>, bool);

    fn to_layout(&self) -> Self::Layout {
        let leader = self.leader_id;
        (leader.term, Some(leader.voted_for), self.committed)
    }

    fn from_layout((term, candidate, committed): Self::Layout) -> Option<Self> {
        Some(Self {
            committed,
            ..Self::new(term, candidate?)
        })
    }
}

impl StableLayout for LogId {
    type Layout = (u64, u64);

    fn to_layout(&self) -> Self::Layout {
        (self.committed_leader_id().term, self.index)
    }

    fn from_layout((term, index): Self::Layout) -> Option<Self> {
        Some(Self::new_term_index(term, index))
    }
}

impl StableLayout for Membership {
    type Layout = (Vec<BTreeSet<NodeId>>, BTreeMap<NodeId, Member>);

    fn to_layout(&self) -> Self::Layout {
        let members = self.nodes().map(|(id, member)| (*id, member.clone()));
        (self.get_joint_config().to_vec(), members.collect())
    }

    fn from_layout((voters, members): Self::Layout) -> Option<Self> {
        Self::new(voters, members).ok()
    }
}

impl StableLayout for StoredMembership {
    type Layout = Stable<(Option<LogId>, Membership)>;

    fn to_layout(&self) -> Self::Layout {
        Stable((*self.log_id(), self.membership().clone()))
    }

    fn from_layout(Stable((log_id, membership)): Self::Layout) -> Option<Self> {
        Some(Self::new(log_id, membership))
    }
}

/// What a log entry contains.
#[derive(Serialize, Deserialize)]
pub enum EntryContent {
    Blank,
    Record(Arc<Record>),
    Membership(Stable<Membership>),
    RecordWithReceipts(Proposal),
}

impl StableLayout for LogEntry {
    type Layout = (Stable<LogId>, EntryContent);

    fn to_layout(&self) -> Self::Layout {
        let content = match &self.payload {
            EntryPayload::Blank => EntryContent::Blank,
            EntryPayload::Normal(proposal) if proposal.receipts.is_empty() => {
                EntryContent::Record(proposal.record.clone())
            }
            EntryPayload::Normal(proposal) => EntryContent::RecordWithReceipts(proposal.clone()),
            EntryPayload::Membership(members) => EntryContent::Membership(Stable(members.clone())),
        };
        (Stable(self.log_id), content)
    }

    fn from_layout((Stable(log_id), content): Self::Layout) -> Option<Self> {
        let payload = match content {
            EntryContent::Blank => EntryPayload::Blank,
            EntryContent::Record(record) => EntryPayload::Normal(Proposal {
                record,
                receipts: Arc::default(),
            }),
            EntryContent::RecordWithReceipts(proposal) => EntryPayload::Normal(proposal),
            EntryContent::Membership(Stable(members)) => EntryPayload::Membership(members),
        };
        Some(Self { log_id, payload })
    }
}
