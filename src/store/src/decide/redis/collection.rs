//! Collection: the members of a hash, a set or a sorted set, while a command changes them.
//!
//! A packed collection is `decoded` and written whole. Of a large collection, only the changed members
//! are noted, and written as an edit.

use std::collections::HashMap;

use super::collection_write::CollectionWrite;
use super::decoded::Decoded;
use super::large::{self, Editor, MemberChange};
use super::members::{CollectionValue, decode_member, encode_member, large_members_from};
use super::reply::Reply;
use super::txn::Txn;
use super::value_size::member_bytes_max;
use super::work_limit::{LOOKUP_STEPS, SPLICE_STEPS};
use crate::state::cache::hashed_members::{Place, locate};
use crate::state::{Entry, EntryKind, LargeCollection};

/// Most steps to change one member of a large collection. A new score moves it in the ranked rope, too.
fn change_steps(kind: EntryKind) -> usize {
    let splices = if kind == EntryKind::SortedSet { 3 } else { 1 };
    splices * (LOOKUP_STEPS + SPLICE_STEPS)
}

/// The members of a collection, for lookups and changes.
pub(super) enum Collection<'a, V> {
    Decoded(Decoded<'a, V>),
    Large(Changes<'a, V>),
}

impl<'a, V: CollectionValue<'a>> Collection<'a, V> {
    /// Opens an entry for `lookups` lookups or changes.
    ///
    /// # Errors
    /// If the lookups would exceed the work limit.
    pub fn load(
        txn: &Txn<'_, '_>,
        entry: Option<&'a Entry>,
        lookups: usize,
    ) -> Result<Self, Reply> {
        let edit_steps = lookups * (LOOKUP_STEPS + change_steps(V::KIND));
        match entry.and_then(Entry::large) {
            Some(base) if !txn.prefers_rewrite(edit_steps, base.len(), base.bytes()) => {
                txn.work.charge(lookups * LOOKUP_STEPS)?;
                Ok(Self::Large(Changes {
                    base,
                    changed: HashMap::new(),
                    len: base.len(),
                }))
            }
            _ => Decoded::load(txn, entry, lookups).map(Self::Decoded),
        }
    }

    pub fn len(&self) -> usize {
        match self {
            Self::Decoded(decoded) => decoded.len(),
            Self::Large(changes) => changes.len,
        }
    }

    pub fn get(&self, name: &[u8]) -> Option<V> {
        match self {
            Self::Decoded(decoded) => decoded.get(name),
            Self::Large(changes) => changes.find(name).1.map(|(_, value)| value),
        }
    }

    pub fn contains(&self, name: &[u8]) -> bool {
        self.get(name).is_some()
    }

    /// Sets the value of a name; returns whether the name is new.
    pub fn insert(&mut self, name: &'a [u8], value: V) -> bool {
        match self {
            Self::Decoded(decoded) => decoded.insert(name, value),
            Self::Large(changes) => changes.insert(name, value),
        }
    }

    /// Removes a name; returns whether it existed.
    pub fn remove(&mut self, name: &[u8]) -> bool {
        match self {
            Self::Decoded(decoded) => decoded.remove(name),
            Self::Large(changes) => changes.remove(name),
        }
    }

    /// Removes these names from the collection `entry` at a key; returns how many existed.
    ///
    /// # Errors
    /// If the lookups would exceed the work limit.
    pub fn remove_members(
        txn: &mut Txn<'_, '_>,
        raw: &[u8],
        entry: Option<&'a Entry>,
        names: impl ExactSizeIterator<Item: AsRef<[u8]>>,
        event: &str,
    ) -> Result<usize, Reply> {
        let mut members = Self::load(txn, entry, names.len())?;
        let removed = names.filter(|name| members.remove(name.as_ref())).count();
        if removed > 0 {
            members.store(txn, raw, event)?;
        }
        Ok(removed)
    }

    /// What must be written for the changes so far.
    ///
    /// # Errors
    /// If the collection is too large, or the changes exceed the work limit.
    pub fn prepare(&self, txn: &Txn<'_, '_>) -> Result<CollectionWrite, Reply> {
        match self {
            Self::Decoded(decoded) => decoded.prepare(txn),
            Self::Large(changes) => changes.prepare(txn),
        }
    }

    /// Writes the members to a key and keeps its deadline. An empty collection removes the key.
    ///
    /// # Errors
    /// As [`prepare`](Self::prepare). Then nothing is written.
    pub fn store(&self, txn: &mut Txn<'_, '_>, raw: &[u8], event: &str) -> Result<(), Reply> {
        Self::store_prepared(txn, raw, self.prepare(txn)?, event);
        Ok(())
    }

    pub fn store_prepared(txn: &mut Txn<'_, '_>, raw: &[u8], write: CollectionWrite, event: &str) {
        txn.store_collection(raw, V::KIND, write, V::event(event));
    }
}

/// What to write for a large hash, set or sorted set after these changes.
///
/// # Errors
/// If it has become too large.
pub(super) fn prepare_edited(kind: EntryKind, editor: Editor) -> Result<CollectionWrite, Reply> {
    if large::stays_large(kind, &editor.members) {
        return CollectionWrite::edited(editor);
    }
    let members = large_members_from(&editor.members, 0);
    CollectionWrite::packed(members.flatten().copied().collect())
}

/// A large collection, and the members that a command has changed.
pub(super) struct Changes<'a, V> {
    base: &'a LargeCollection,
    /// The place of each in `base`, and its value: `None` for a removed member.
    changed: HashMap<&'a [u8], (Place<'a>, Option<V>)>,
    len: usize,
}

impl<'a, V: CollectionValue<'a>> Changes<'a, V> {
    fn find(&self, name: &[u8]) -> (Place<'a>, Option<(&'a [u8], V)>) {
        if let Some((name, (place, value))) = self.changed.get_key_value(name) {
            return (*place, value.map(|value| (*name, value)));
        }
        let place = locate(self.base, name);
        (place, place.member.and_then(decode_member))
    }

    fn insert(&mut self, name: &'a [u8], value: V) -> bool {
        let (place, old) = self.find(name);
        if old.is_none_or(|(_, old)| old != value) {
            self.changed.insert(name, (place, Some(value)));
        }
        self.len += usize::from(old.is_none());
        old.is_none()
    }

    fn remove(&mut self, name: &[u8]) -> bool {
        let (place, Some((name, _))) = self.find(name) else {
            return false;
        };
        self.changed.insert(name, (place, None));
        self.len -= 1;
        true
    }

    fn prepare(&self, txn: &Txn<'_, '_>) -> Result<CollectionWrite, Reply> {
        txn.work
            .charge(self.changed.len() * change_steps(V::KIND))?;
        let mut changes = Vec::with_capacity(self.changed.len());
        let bytes_max = member_bytes_max(V::KIND);
        for (&name, &(place, value)) in &self.changed {
            let mut new = None;
            if let Some(value) = value {
                encode_member(new.insert(Vec::new()), name, value, bytes_max)?;
            }
            changes.push(MemberChange { name, place, new });
        }
        let mut editor = Editor::new(self.base.clone());
        editor.change_members(V::KIND, changes);
        prepare_edited(V::KIND, editor)
    }
}
