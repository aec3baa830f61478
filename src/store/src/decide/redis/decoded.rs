//! Decoded: all members of a hash, a set or a sorted set, while a command changes them.
//!
//! They are read and written whole. One name is found by a linear search, many by an index.

use std::collections::HashMap;

use super::bulk::new_collection_bytes_max;
use super::collection_write::CollectionWrite;
use super::large;
use super::members::{CollectionValue, encode_member, encoded_members, members_of, read_steps};
use super::reply::{Reply, errors};
use super::txn::Txn;
use super::value_size::member_bytes_max;
use super::work_limit::{BUILD_STEPS, MEMBER_STEPS};
use crate::state::Entry;

/// Up to this many lookups, a linear search is used instead of an index.
const LINEAR_LOOKUPS_MAX: usize = 8;

/// All members of a collection, decoded.
pub(super) struct Decoded<'a, V> {
    members: Vec<Option<(&'a [u8], V)>>,
    /// Position of each name, if there are many lookups.
    index: Option<HashMap<&'a [u8], usize>>,
    removed: usize,
}

impl<'a, V: CollectionValue<'a>> Decoded<'a, V> {
    /// Decodes an entry for `lookups` lookups.
    ///
    /// # Errors
    /// If the lookups would exceed the work limit.
    pub fn load(
        txn: &Txn<'_, '_>,
        entry: Option<&'a Entry>,
        lookups: usize,
    ) -> Result<Self, Reply> {
        let steps_per_member = if lookups > LINEAR_LOOKUPS_MAX {
            MEMBER_STEPS
        } else {
            lookups.max(1)
        };
        txn.work
            .charge(entry.map_or(0, read_steps) * steps_per_member)?;
        Ok(Self::decode(entry, lookups))
    }

    fn decode(entry: Option<&'a Entry>, lookups: usize) -> Self {
        let members: Vec<_> = members_of(entry).map(Some).collect();
        let name_and_position =
            |(at, member): (usize, &Option<(&'a [u8], V)>)| member.map(|(name, _)| (name, at));
        let index = (lookups > LINEAR_LOOKUPS_MAX).then(|| {
            members
                .iter()
                .enumerate()
                .filter_map(name_and_position)
                .collect()
        });
        Self {
            members,
            index,
            removed: 0,
        }
    }

    /// A collection of members whose names all differ.
    pub fn of_distinct(members: impl Iterator<Item = (&'a [u8], V)>) -> Self {
        Self {
            members: members.map(Some).collect(),
            index: None,
            removed: 0,
        }
    }

    pub fn len(&self) -> usize {
        self.members.len() - self.removed
    }

    pub fn iter(&self) -> impl Iterator<Item = (&'a [u8], V)> {
        self.members.iter().flatten().copied()
    }

    fn position(&self, name: &[u8]) -> Option<usize> {
        match &self.index {
            Some(index) => index.get(name).copied(),
            None => self
                .members
                .iter()
                .position(|member| member.is_some_and(|(existing, _)| existing == name)),
        }
    }

    pub fn get(&self, name: &[u8]) -> Option<V> {
        self.members[self.position(name)?].map(|(_, value)| value)
    }

    /// Sets the value of a name; returns whether the name is new.
    pub fn insert(&mut self, name: &'a [u8], value: V) -> bool {
        if let Some(position) = self.position(name) {
            self.members[position] = Some((name, value));
            return false;
        }
        if let Some(index) = &mut self.index {
            index.insert(name, self.members.len());
        }
        self.members.push(Some((name, value)));
        true
    }

    pub fn remove(&mut self, name: &[u8]) -> bool {
        let Some(at) = self.position(name) else {
            return false;
        };
        self.members[at] = None;
        if let Some(index) = &mut self.index {
            index.remove(name);
        }
        self.removed += 1;
        true
    }

    /// Steps to pass over all members, the removed ones included.
    pub fn pass_steps(&self) -> usize {
        self.members.len()
    }

    /// Keeps only members whose names satisfy `keep`.
    pub fn retain(&mut self, keep: impl Fn(&[u8]) -> bool) {
        for member in &mut self.members {
            if let Some((name, _)) = member.filter(|(name, _)| !keep(name)) {
                *member = None;
                self.removed += 1;
                if let Some(index) = &mut self.index {
                    index.remove(name);
                }
            }
        }
    }

    fn encode(&self, bytes_max: usize, total_bytes_max: usize) -> Result<Vec<u8>, Reply> {
        let mut all: Vec<_> = self.iter().collect();
        V::sort(&mut all);
        let mut out = Vec::new();
        for (name, value) in all {
            encode_member(&mut out, name, value, bytes_max)?;
            if out.len() > total_bytes_max {
                return Err(errors::collection_too_large());
            }
        }
        Ok(out)
    }

    /// All members, in the form that suits their number.
    ///
    /// # Errors
    /// If they are too large, or exceed the work limit.
    pub fn prepare(&self, txn: &Txn<'_, '_>) -> Result<CollectionWrite, Reply> {
        let packed = self.encode(member_bytes_max(V::KIND), new_collection_bytes_max(txn))?;
        if !large::is_large(V::KIND, self.len(), packed.len()) {
            return CollectionWrite::packed(packed);
        }
        txn.work.charge(self.len() * BUILD_STEPS)?;
        let encoded: Vec<_> = encoded_members(V::KIND, &packed).collect();
        Ok(CollectionWrite::Large(large::build(V::KIND, &encoded)))
    }

    /// Replaces whatever the key held by these members, without a deadline; returns their number.
    ///
    /// # Errors
    /// As [`prepare`](Self::prepare). Then nothing is written.
    pub fn overwrite(
        &self,
        txn: &mut Txn<'_, '_>,
        raw: &[u8],
        event: &str,
    ) -> Result<usize, Reply> {
        let write = self.prepare(txn)?;
        txn.replace_with_collection(raw, V::KIND, write, V::event(event));
        Ok(self.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::EntryKind;

    #[test]
    fn encoded_members_are_decoded_in_order() {
        let long = vec![b'x'; 70_000];
        let mut hash = Decoded::<&[u8]>::decode(None, 0);
        let mut zset = Decoded::<f64>::decode(None, 100);
        for (name, score) in [
            (&b"b"[..], 1.0),
            (b"", -0.5),
            (&long, 1.0),
            (b"a", f64::INFINITY),
        ] {
            hash.insert(name, &long[..name.len()]);
            zset.insert(name, score);
        }
        zset.remove(b"absent");
        zset.insert(b"gone", 7.0);
        zset.remove(b"gone");
        let entry = |kind, packed: Vec<u8>| Entry::collection(kind, &packed, 1, 0);
        let hash = entry(
            EntryKind::Hash,
            hash.encode(usize::MAX, usize::MAX)
                .expect("encode the hash"),
        );
        let names: Vec<_> = members_of::<&[u8]>(Some(&hash))
            .map(|(n, v)| (n.len(), v.len()))
            .collect();
        assert_eq!(names, [(1, 1), (0, 0), (70_000, 70_000), (1, 1)]);
        let zset = entry(
            EntryKind::SortedSet,
            zset.encode(usize::MAX, usize::MAX)
                .expect("encode the sorted set"),
        );
        let names: Vec<_> = members_of::<f64>(Some(&zset))
            .map(|(n, s)| (n.len(), s))
            .collect();
        assert_eq!(
            names,
            [(0, -0.5), (1, 1.0), (70_000, 1.0), (1, f64::INFINITY)]
        );
    }

    /// A fixed seed would let an app choose names that collide.
    #[test]
    fn each_index_hashes_names_with_its_own_seed() {
        use std::hash::BuildHasher as _;
        let hash = || {
            Decoded::<()>::decode(None, 100)
                .index
                .expect("build an index")
                .hasher()
                .hash_one("name")
        };
        assert_ne!(hash(), hash());
    }
}
