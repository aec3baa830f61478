//! Large collection: the members of a hash, a list, a set, a sorted set or a stream that changes by member.
//!
//! The members are in ropes, whose items and order `decide` chooses. The log carries no such entry,
//! only the splices that build or change it (`collection_edit`).
//!
//! Unlike other effects, an edit depends on the entry before it. Every node must therefore have
//! exactly the entry that the leader had. Two rules ensure that: large collections expire by the stamps
//! in the log instead of each node's clock (`entries`), and a snapshot has them as they were at its
//! index (`snapshot`).

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::rope::Rope;
use crate::state::varint::write_string;

/// About how many bytes one splice of [`LargeCollection::to_splices`] has.
const SPLICE_BYTES: usize = 1 << 20;

/// The members of a collection. A sorted set has each of them in both ropes.
#[derive(Clone, Default, PartialEq, Eq)]
pub struct LargeCollection {
    /// The members of a list, a sorted set or a stream, by rank.
    pub ranked: Rope,
    /// The members of a hash, a set or a sorted set, by a hash of their names.
    pub hashed: Rope,
}

/// Names a rope of a [`LargeCollection`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Order {
    Ranked,
    Hashed,
}

/// Replaces some items of a rope.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Splice {
    pub order: Order,
    pub removed: Range<usize>,
    /// Packed items.
    #[serde(with = "serde_bytes")]
    pub inserted: Vec<u8>,
}

impl LargeCollection {
    pub fn len(&self) -> usize {
        self.ranked.len().max(self.hashed.len())
    }

    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Bytes of the members, each counted once.
    pub fn bytes(&self) -> usize {
        self.ranked.bytes().max(self.hashed.bytes())
    }

    /// Bytes in memory. The nodes of the trees and the allocator's rounding add up to a quarter.
    pub(super) fn memory_bytes(&self) -> usize {
        (self.ranked.bytes() + self.hashed.bytes()) / 4 * 5
    }

    pub fn apply(&mut self, splice: &Splice) {
        let rope = match splice.order {
            Order::Ranked => &mut self.ranked,
            Order::Hashed => &mut self.hashed,
        };
        rope.splice(splice.removed.clone(), &splice.inserted);
    }

    /// The splices that turn an empty collection into this one.
    pub fn to_splices(&self) -> impl Iterator<Item = Splice> {
        appends(Order::Ranked, &self.ranked).chain(appends(Order::Hashed, &self.hashed))
    }
}

fn appends(order: Order, rope: &Rope) -> impl Iterator<Item = Splice> {
    let mut items = rope.iter_from(0);
    let mut end = 0;
    std::iter::from_fn(move || {
        let removed = end..end;
        let mut inserted = Vec::new();
        while inserted.len() < SPLICE_BYTES
            && let Some(item) = items.next()
        {
            write_string(&mut inserted, item);
            end += 1;
        }
        (!inserted.is_empty()).then_some(Splice {
            order,
            removed,
            inserted,
        })
    })
}

/// Hides the items, which may be secrets.
impl fmt::Debug for Splice {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let bytes = self.inserted.len();
        write!(f, "Splice({:?} by {bytes} bytes)", self.removed)
    }
}
