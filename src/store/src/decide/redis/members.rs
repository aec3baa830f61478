//! Members: how the members of hashes, sets and sorted sets are encoded, and how commands read them.
//!
//! In a packed entry, members follow one another: the name with its length in front (LEB128), then its value: a hash's
//! value in the same form, a score as eight bytes, nothing in a set or a list. Hashes and sets
//! keep insertion order; sorted sets are ordered by score, then name. The functions here also read
//! `large` collections, without a look at members that they do not return.

use std::borrow::Cow;

use sojourn_base::limits::REDIS_LARGE_VALUE_BYTES_MAX;

use super::number::format_double;
use super::reply::{Reply, errors};
use super::work_limit;
use crate::decide::notify::KeyspaceEvent;
use crate::state::cache::hashed_members::{locate, split_hashed};
use crate::state::varint::{read_string, write_string};
use crate::state::{Entry, EntryKind, LargeCollection};

/// The value of a member.
pub(super) trait CollectionValue<'a>: Copy + PartialEq {
    const KIND: EntryKind;
    /// Class of the keyspace events of this type.
    const EVENT_CLASS: u8;
    /// Decodes a value from the front of `rest`; `None` if it is malformed.
    fn decode(rest: &mut &'a [u8]) -> Option<Self>;
    fn encode(self, out: &mut Vec<u8>);
    /// Bytes that it adds to a reply.
    fn reply_bytes(self) -> usize {
        0
    }
    /// Sorts members into their stored order.
    fn sort(_: &mut [(&'a [u8], Self)]) {}
    fn event(name: &str) -> KeyspaceEvent<'_> {
        KeyspaceEvent {
            class: Self::EVENT_CLASS,
            name,
        }
    }
}

/// Members of a set have no value.
impl<'a> CollectionValue<'a> for () {
    const KIND: EntryKind = EntryKind::Set;
    const EVENT_CLASS: u8 = b's';

    fn decode(_: &mut &'a [u8]) -> Option<Self> {
        Some(())
    }

    fn encode(self, _: &mut Vec<u8>) {}
}

/// Fields of a hash have bytes.
impl<'a> CollectionValue<'a> for &'a [u8] {
    const KIND: EntryKind = EntryKind::Hash;
    const EVENT_CLASS: u8 = b'h';

    fn decode(rest: &mut &'a [u8]) -> Option<Self> {
        read_string(rest)
    }

    fn encode(self, out: &mut Vec<u8>) {
        write_string(out, self);
    }

    fn reply_bytes(self) -> usize {
        self.len()
    }
}

/// Members of a sorted set have a score.
impl<'a> CollectionValue<'a> for f64 {
    const KIND: EntryKind = EntryKind::SortedSet;
    const EVENT_CLASS: u8 = b'z';

    fn decode(rest: &mut &'a [u8]) -> Option<Self> {
        let (score, after) = rest.split_first_chunk()?;
        *rest = after;
        Some(Self::from_le_bytes(*score))
    }

    fn encode(self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.to_le_bytes());
    }

    fn sort(all: &mut [(&'a [u8], Self)]) {
        // scores are never NaN, and -0 is stored as 0
        all.sort_by(|(a, x), (b, y)| {
            x.partial_cmp(y)
                .unwrap_or(std::cmp::Ordering::Equal)
                .then(a.cmp(b))
        });
    }
}

/// Appends an encoded member.
///
/// # Errors
/// If it has more than `bytes_max`, or its value is too large.
pub(super) fn encode_member<'a>(
    out: &mut Vec<u8>,
    name: &[u8],
    value: impl CollectionValue<'a>,
    bytes_max: usize,
) -> Result<(), Reply> {
    let start = out.len();
    write_string(out, name);
    value.encode(out);
    if out.len() - start > bytes_max || value.reply_bytes() > REDIS_LARGE_VALUE_BYTES_MAX {
        return Err(errors::collection_too_large());
    }
    Ok(())
}

/// Decodes a member from the front of `rest`.
fn take_member<'a, V: CollectionValue<'a>>(rest: &mut &'a [u8]) -> Option<(&'a [u8], V)> {
    read_string(rest).zip(V::decode(rest))
}

pub(super) fn decode_member<'a, V: CollectionValue<'a>>(
    mut encoded: &'a [u8],
) -> Option<(&'a [u8], V)> {
    take_member(&mut encoded)
}

/// Splits the value of a packed entry into its encoded members.
pub(super) fn encoded_members(kind: EntryKind, mut rest: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        let start = rest;
        match kind {
            EntryKind::Hash => drop(take_member::<&[u8]>(&mut rest)?),
            EntryKind::Set | EntryKind::List => drop(take_member::<()>(&mut rest)?),
            EntryKind::SortedSet => drop(take_member::<f64>(&mut rest)?),
            EntryKind::Plain | EntryKind::Session | EntryKind::Tombstone | EntryKind::Stream => {
                return None;
            }
        }
        Some(&start[..start.len() - rest.len()])
    })
}

/// The encoded members of a large hash, set or sorted set from this rank on.
pub(super) fn large_members_from(
    members: &LargeCollection,
    rank: usize,
) -> impl Iterator<Item = &[u8]> {
    let hashed = members
        .ranked
        .is_empty()
        .then(|| members.hashed.iter_from(rank));
    let hashed = hashed
        .into_iter()
        .flatten()
        .map(|item| split_hashed(item).1);
    members.ranked.iter_from(rank).chain(hashed)
}

/// Decodes the members of an entry from this rank on, in stored order.
pub(super) fn members_from<'a, V: CollectionValue<'a>>(
    entry: Option<&'a Entry>,
    rank: usize,
) -> impl Iterator<Item = (&'a [u8], V)> {
    let mut rest = entry.map_or(&[][..], Entry::value);
    let packed = std::iter::from_fn(move || take_member(&mut rest)).skip(rank);
    let large = entry.and_then(Entry::large).into_iter();
    let large = large.flat_map(move |members| large_members_from(members, rank));
    packed.chain(large.filter_map(decode_member))
}

/// Decodes all members of an entry. The caller has charged [`read_steps`].
pub(super) fn members_of<'a, V: CollectionValue<'a>>(
    entry: Option<&'a Entry>,
) -> impl Iterator<Item = (&'a [u8], V)> {
    members_from(entry, 0)
}

/// A member as `HSET`, `RPUSH`, `SADD` or `ZADD` takes it.
pub type MemberArguments<'a> = Vec<Cow<'a, [u8]>>;

/// The members of a hash, a list, a set or a sorted set from this rank on. Other types have none.
pub fn member_arguments<'a>(
    entry: &'a Entry,
    rank: usize,
) -> Box<dyn Iterator<Item = MemberArguments<'a>> + 'a> {
    match (entry.kind(), entry.large()) {
        (EntryKind::List, Some(list)) => {
            let elements = list.ranked.iter_from(rank);
            Box::new(elements.map(|element| vec![Cow::from(element)]))
        }
        (EntryKind::List | EntryKind::Set, _) => {
            let members = members_from::<()>(Some(entry), rank);
            Box::new(members.map(|(name, ())| vec![Cow::from(name)]))
        }
        (EntryKind::Hash, _) => {
            let fields = members_from::<&[u8]>(Some(entry), rank);
            Box::new(fields.map(|(name, value)| vec![Cow::from(name), Cow::from(value)]))
        }
        (EntryKind::SortedSet, _) => {
            let members = members_from::<f64>(Some(entry), rank);
            Box::new(members.map(|(name, score)| {
                let score = format_double(score).into_bytes();
                vec![Cow::from(score), Cow::from(name)]
            }))
        }
        (EntryKind::Plain | EntryKind::Session | EntryKind::Tombstone | EntryKind::Stream, _) => {
            Box::new(std::iter::empty())
        }
    }
}

/// The value of the member with this name.
pub(super) fn find_member<'a, V: CollectionValue<'a>>(
    entry: Option<&'a Entry>,
    name: &[u8],
) -> Option<V> {
    let found = match entry?.large() {
        Some(members) => decode_member(locate(members, name).member?),
        None => members_of(entry).find(|(other, _)| *other == name),
    };
    found.map(|(_, value)| value)
}

pub(super) fn member_count(entry: Option<&Entry>) -> usize {
    let Some(entry) = entry else { return 0 };
    match entry.large() {
        Some(members) => members.len(),
        None => encoded_members(entry.kind(), entry.value()).count(),
    }
}

/// Steps to read all members of a collection once.
pub(super) fn read_steps(entry: &Entry) -> usize {
    let bytes = entry.large().map_or(entry.len(), LargeCollection::bytes);
    member_count(Some(entry)) + bytes / 64
}

/// Steps to find one member.
pub(super) fn lookup_steps(entry: &Entry) -> usize {
    match entry.large() {
        Some(_) => work_limit::LOOKUP_STEPS,
        None => read_steps(entry),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn malformed_members_are_not_read_past_end() {
        for bytes in [&[5, 1, 2][..], &[0x80], &[0xff; 9], &[1, b'a', 0xff, 0xff]] {
            let entry = Entry::collection(EntryKind::Hash, bytes, 1, 0);
            assert_eq!(members_of::<&[u8]>(Some(&entry)).count(), 0);
            let _ = members_of::<f64>(Some(&entry)).count();
        }
    }
}
