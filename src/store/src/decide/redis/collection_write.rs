//! Collection write: stores what a command has made of a hash, a list, a set or a sorted set.
//!
//! A command first prepares a [`CollectionWrite`] for each of its keys, which can fail. Storing them
//! cannot, so a command that moves a member between two keys never does half of it.

use sojourn_base::clock::Millis;
use sojourn_base::limits::{
    REDIS_COLLECTION_BYTES_MAX, REDIS_NEW_COLLECTION_BYTES_MAX, REDIS_VALUE_BYTES_MAX,
};

use super::hash_sessions::{admit_collection, bar_hash_with_old_epoch};
use super::large::Editor;
use super::reply::{Reply, errors};
use super::txn::{KeyState, Txn};
use super::work_limit::BUILD_STEPS;
use crate::decide::notify::KeyspaceEvent;
use crate::state::{EditBase, Entry, EntryKind, LargeCollection, NEVER};

/// The new content of a collection.
pub(super) enum CollectionWrite {
    /// No members are left, so the key is removed.
    Empty,
    Packed(Vec<u8>),
    /// A large collection, of which the log carries all members.
    Large(LargeCollection),
    /// The large collection of the key, with changes.
    Edited(Editor),
}

impl CollectionWrite {
    /// # Errors
    /// If the members are too large to be packed.
    pub fn packed(packed: Vec<u8>) -> Result<Self, Reply> {
        match packed.len() {
            0 => Ok(Self::Empty),
            1..=REDIS_VALUE_BYTES_MAX => Ok(Self::Packed(packed)),
            _ => Err(errors::collection_too_large()),
        }
    }

    /// # Errors
    /// If the collection has become too large.
    pub fn edited(editor: Editor) -> Result<Self, Reply> {
        if editor.members.bytes() > REDIS_COLLECTION_BYTES_MAX {
            return Err(errors::collection_too_large());
        }
        Ok(Self::Edited(editor))
    }
}

impl Txn<'_, '_> {
    /// Whether to rebuild a large collection of this size, instead of changing it in `edit_steps`.
    /// That writes more to the log, so it is only for changes that would exceed the work limit.
    pub(super) fn prefers_rewrite(&self, edit_steps: usize, members: usize, bytes: usize) -> bool {
        edit_steps > self.work.remaining()
            && edit_steps > members * BUILD_STEPS
            && bytes <= REDIS_NEW_COLLECTION_BYTES_MAX / 2
    }

    /// Writes a collection's members and keeps its deadline. A tombstone stays as it is.
    pub(super) fn store_collection(
        &mut self,
        raw: &[u8],
        kind: EntryKind,
        write: CollectionWrite,
        event: KeyspaceEvent<'_>,
    ) {
        let deadline = match self.key_state(raw) {
            KeyState::Tombstone => {
                bar_hash_with_old_epoch(self, raw);
                return;
            }
            KeyState::Live(entry) => entry.deadline(),
            KeyState::Absent => NEVER,
        };
        self.store_collection_until(raw, kind, write, deadline, event);
    }

    /// Writes a collection's members with this deadline, to a key that has no tombstone.
    pub(super) fn store_collection_until(
        &mut self,
        raw: &[u8],
        kind: EntryKind,
        write: CollectionWrite,
        deadline: Millis,
        event: KeyspaceEvent<'_>,
    ) {
        let now = self.now();
        let entry = |packed: &[u8]| Entry::collection(kind, packed, deadline, now);
        let (entry, splices) = match write {
            CollectionWrite::Empty => {
                self.notify_keyspace_event(event, raw);
                self.remove(raw, KeyspaceEvent::DEL);
                return;
            }
            CollectionWrite::Packed(packed) => (entry(&packed), None),
            CollectionWrite::Large(members) => (entry(&[]).with_members(members), None),
            CollectionWrite::Edited(Editor { members, splices }) => {
                (entry(&[]).with_members(members), Some(splices))
            }
        };
        self.notify_if_new(raw);
        let old = self.live(raw);
        let Some(entry) = admit_collection(self, raw, old.as_ref(), entry) else {
            return;
        };
        match splices {
            Some(splices) => {
                self.edit(raw, entry, EditBase::SameKey, splices);
                self.notify_keyspace_event(event, raw);
            }
            None => self.write_over(raw, old.as_ref(), entry, event),
        }
    }

    /// Replaces whatever the key held by a collection without a deadline.
    pub(super) fn replace_with_collection(
        &mut self,
        raw: &[u8],
        kind: EntryKind,
        write: CollectionWrite,
        event: KeyspaceEvent<'_>,
    ) {
        let now = self.now();
        let entry = |packed: &[u8]| Entry::collection(kind, packed, NEVER, now);
        let entry = match write {
            CollectionWrite::Empty => {
                self.remove(raw, KeyspaceEvent::DEL);
                return;
            }
            CollectionWrite::Packed(packed) => entry(&packed),
            CollectionWrite::Large(members) | CollectionWrite::Edited(Editor { members, .. }) => {
                entry(&[]).with_members(members)
            }
        };
        self.notify_if_new(raw);
        self.replace(raw, event, |_, _| entry);
    }
}
