//! Large collections: when a collection is large, how its members lie in ropes, and how they change.
//!
//! A member of a hash, a set or a sorted set is encoded as in a packed collection. In the hashed rope,
//! the CRC-32 of its name precedes it, and orders it. That number is also the cursor of `SSCAN`, so a
//! scan can continue on any node and after any change. The ranked rope has the elements of a list as
//! they are, and the members of a sorted set by score, then name.

use std::cmp::Ordering;
use std::ops::Range;

use crate::state::cache::hashed_members::{Place, locate, name_of};
use crate::state::varint::{write_number, write_string};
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

/// The place of an encoded member of a sorted set in the ranked rope. Scores are never NaN.
fn score_and_name(member: &[u8]) -> (f64, &[u8]) {
    let score = member.last_chunk().copied().unwrap_or_default();
    (f64::from_le_bytes(score), name_of(member))
}

fn write_hashed(out: &mut Vec<u8>, hash: u32, member: &[u8]) {
    write_number(out, (size_of_val(&hash) + member.len()) as u64);
    out.extend_from_slice(&hash.to_le_bytes());
    out.extend_from_slice(member);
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

/// A member of a hash, a set or a sorted set that is added, replaced or removed.
pub(super) struct MemberChange<'a> {
    pub name: &'a [u8],
    /// Its place before any of the changes.
    pub place: Place<'a>,
    /// The encoded member afterwards.
    pub new: Option<Vec<u8>>,
}

/// Splices of one rope, in ascending order. All of them name ranks from before the first.
struct SplicePlan {
    order: Order,
    splices: Vec<Splice>,
}

impl SplicePlan {
    fn new(order: Order) -> Self {
        Self {
            order,
            splices: Vec::new(),
        }
    }

    /// Plans to replace these ranks by the packed items that `write` appends. Neighbours share a
    /// splice.
    fn replace(&mut self, removed: Range<usize>, write: impl FnOnce(&mut Vec<u8>)) {
        if let Some(last) = self.splices.last_mut()
            && last.removed.end == removed.start
        {
            last.removed.end = removed.end;
            return write(&mut last.inserted);
        }
        let mut inserted = Vec::new();
        write(&mut inserted);
        self.splices.push(Splice {
            order: self.order,
            removed,
            inserted,
        });
    }
}

fn plan_hashed(changes: &mut [MemberChange<'_>]) -> SplicePlan {
    changes.sort_unstable_by_key(|change| (change.place.hash, change.name));
    let mut plan = SplicePlan::new(Order::Hashed);
    for MemberChange { place, new, .. } in changes {
        let removed = place.rank..place.rank + usize::from(place.member.is_some());
        plan.replace(removed, |out| {
            if let Some(new) = new {
                write_hashed(out, place.hash, new);
            }
        });
    }
    plan
}

fn plan_ranked(members: &LargeCollection, changes: &[MemberChange<'_>]) -> SplicePlan {
    let added = changes.iter().filter_map(|change| change.new.as_deref());
    let removed = changes.iter().filter_map(|change| change.place.member);
    let mut moves: Vec<_> = added
        .map(|member| (score_and_name(member), false, member))
        .chain(removed.map(|member| (score_and_name(member), true, member)))
        .collect();
    // scores are never NaN
    moves.sort_unstable_by(|a, b| a.partial_cmp(b).unwrap_or(Ordering::Equal));
    let mut plan = SplicePlan::new(Order::Ranked);
    for (_, is_removed, member) in moves {
        let rank = rank_of(members, member);
        if is_removed {
            plan.replace(rank..rank + 1, |_| {});
        } else {
            plan.replace(rank..rank, |out| write_string(out, member));
        }
    }
    plan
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

    /// Changes members whose names all differ.
    pub fn change_members(&mut self, kind: EntryKind, mut changes: Vec<MemberChange<'_>>) {
        if kind == EntryKind::SortedSet {
            self.apply(plan_ranked(&self.members, &changes));
        }
        self.apply(plan_hashed(&mut changes));
    }

    /// Removes the members of a sorted set that have these ranks.
    pub fn remove_ranks(&mut self, ranks: Range<usize>) {
        let removed = self.members.ranked.iter_from(ranks.start).take(ranks.len());
        let mut changes: Vec<_> = removed
            .map(name_of)
            .map(|name| MemberChange {
                name,
                place: locate(&self.members, name),
                new: None,
            })
            .collect();
        let plan = plan_hashed(&mut changes);
        self.apply(plan);
        self.splice(Order::Ranked, ranks, Vec::new());
    }

    /// Begins with the last splice, which moves none of the items that the others name.
    fn apply(&mut self, plan: SplicePlan) {
        for splice in plan.splices.into_iter().rev() {
            self.members.apply(&splice);
            self.splices.push(splice);
        }
    }
}
