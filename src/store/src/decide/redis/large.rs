//! Large collections: when a collection is large, how its members lie in ropes, and how they change.
//!
//! A member of a hash, a set or a sorted set is encoded as in a packed collection. In the hashed rope,
//! the CRC-32 of its name precedes it, and orders it. That number is also the cursor of `SSCAN`, so a
//! scan can continue on any node and after any change. The ranked rope has the elements of a list as
//! they are, and the members of a sorted set by score, then name.

use std::ops::Range;

use crate::state::varint::{read_string, write_string};
use crate::state::{EntryKind, LargeCollection, Order, Splice};

/// Up to this many members, a collection stays packed, as it does in Redis. It then keeps the order in
/// which they were added.
const PACKED_MEMBERS_MAX: usize = 128;
const PACKED_FIELDS_MAX: usize = 512;
/// Room for 128 fields and values of 64 bytes, which is the other limit of Redis.
const PACKED_BYTES_MAX: usize = 17 << 10;
/// Up to this size, rewriting a collection costs no more than changing it.
const ALWAYS_PACKED_BYTES: usize = 2 << 10;

/// Whether a collection of this size changes by member.
pub(super) fn is_large(kind: EntryKind, members: usize, bytes: usize) -> bool {
    let members_max = if kind == EntryKind::Hash {
        PACKED_FIELDS_MAX
    } else {
        PACKED_MEMBERS_MAX
    };
    bytes > PACKED_BYTES_MAX || members > members_max && bytes > ALWAYS_PACKED_BYTES
}

/// Whether a large collection has not shrunk so far that it is packed again. The margin keeps a
/// collection near the limit from changing its form with each command.
pub(super) fn stays_large(kind: EntryKind, members: &LargeCollection) -> bool {
    is_large(kind, 2 * members.len(), 2 * members.bytes())
}

fn name_of(mut member: &[u8]) -> &[u8] {
    read_string(&mut member).unwrap_or_default()
}

/// The place of an encoded member of a sorted set in the ranked rope. Scores are never NaN.
fn score_and_name(member: &[u8]) -> (f64, &[u8]) {
    let score = member.last_chunk().copied().unwrap_or_default();
    (f64::from_le_bytes(score), name_of(member))
}

/// Splits an item of the hashed rope into its hash and the encoded member.
pub(super) fn split_hashed(item: &[u8]) -> (u32, &[u8]) {
    item.split_first_chunk()
        .map_or((0, item), |(hash, member)| {
            (u32::from_le_bytes(*hash), member)
        })
}

fn write_hashed(out: &mut Vec<u8>, hash: u32, member: &[u8]) {
    write_string(out, &[&hash.to_le_bytes(), member].concat());
}

/// The position of a name in the hashed rope, and the encoded member if it exists.
pub(super) fn locate<'a>(members: &'a LargeCollection, name: &[u8]) -> (usize, Option<&'a [u8]>) {
    let wanted = crc32fast::hash(name);
    let at = members.hashed.partition_point(|item| {
        let (hash, member) = split_hashed(item);
        hash < wanted || hash == wanted && name_of(member) < name
    });
    let found = members.hashed.get(at).map(|item| split_hashed(item).1);
    (at, found.filter(|member| name_of(member) == name))
}

/// The rank that an encoded member has, or would have, in a sorted set.
pub(super) fn rank_of(members: &LargeCollection, member: &[u8]) -> usize {
    let wanted = score_and_name(member);
    members
        .ranked
        .partition_point(|other| score_and_name(other) < wanted)
}

/// The large form of a hash, a set or a sorted set with these encoded members, in their packed order.
pub(super) fn build(kind: EntryKind, encoded: &[&[u8]]) -> LargeCollection {
    let mut members = LargeCollection::default();
    let mut packed = Vec::new();
    if kind == EntryKind::SortedSet {
        encoded
            .iter()
            .for_each(|member| write_string(&mut packed, member));
        members.ranked.splice(0..0, &packed);
        packed.clear();
    }
    let mut by_hash = Vec::with_capacity(encoded.len());
    for member in encoded {
        let name = name_of(member);
        by_hash.push((crc32fast::hash(name), name, member));
    }
    by_hash.sort_unstable();
    for (hash, _, member) in by_hash {
        write_hashed(&mut packed, hash, member);
    }
    members.hashed.splice(0..0, &packed);
    members
}

/// Changes a large collection, and records the splices for the log.
#[derive(Default)]
pub(super) struct Editor {
    pub members: LargeCollection,
    pub splices: Vec<Splice>,
}

impl Editor {
    pub fn new(members: LargeCollection) -> Self {
        Self {
            members,
            splices: Vec::new(),
        }
    }

    pub fn splice(&mut self, order: Order, removed: Range<usize>, inserted: Vec<u8>) {
        let splice = Splice {
            order,
            removed,
            inserted,
        };
        self.members.apply(&splice);
        self.splices.push(splice);
    }

    /// Replaces the member with this name by an encoded one, or removes it.
    pub fn set(&mut self, kind: EntryKind, name: &[u8], new: Option<&[u8]>) {
        let (at, old) = locate(&self.members, name);
        let replaced = at..at + usize::from(old.is_some());
        if kind == EntryKind::SortedSet {
            if let Some(rank) = old.map(|old| rank_of(&self.members, old)) {
                self.splice(Order::Ranked, rank..rank + 1, Vec::new());
            }
            if let Some(new) = new {
                let rank = rank_of(&self.members, new);
                let mut packed = Vec::new();
                write_string(&mut packed, new);
                self.splice(Order::Ranked, rank..rank, packed);
            }
        }
        let mut packed = Vec::new();
        if let Some(new) = new {
            write_hashed(&mut packed, crc32fast::hash(name), new);
        }
        self.splice(Order::Hashed, replaced, packed);
    }

    /// Removes the members of a sorted set that have these ranks.
    pub fn remove_ranks(&mut self, ranks: Range<usize>) {
        let ranked = self.members.ranked.clone();
        for member in ranked.iter_from(ranks.start).take(ranks.len()) {
            let (at, _) = locate(&self.members, name_of(member));
            self.splice(Order::Hashed, at..at + 1, Vec::new());
        }
        self.splice(Order::Ranked, ranks, Vec::new());
    }
}
