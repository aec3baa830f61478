//! Stream: how the entries of a stream are stored, found and changed.
//!
//! A stream is a large collection at any size, so the log carries only the new entry and the ranks of the removed
//! ones. Each item of the ranked rope is an entry: its ID, then its fields and values. The last ID is the value of
//! the key's own `Entry`, because it outlives the entry that had it. Unlike other collections, a stream can be empty.

use std::ops::Range;

use super::large::Editor;
use super::reply::{Reply, errors};
use super::stream_id::StreamId;
use super::txn::{KeyState, Txn};
use crate::decide::notify::KeyspaceEvent;
use crate::state::varint::{read_string, write_string};
use crate::state::{EditBase, Entry, EntryKind, NEVER, Order};

/// The entries of a stream, and the changes to them.
pub struct Stream {
    /// The highest ID that an entry has had.
    last_id: StreamId,
    editor: Editor,
    base: EditBase,
}

/// An entry of a stream, read in place.
#[derive(Clone, Copy)]
pub struct StreamEntry<'a> {
    pub id: StreamId,
    packed_words: &'a [u8],
}

impl<'a> StreamEntry<'a> {
    fn unpack(mut item: &'a [u8]) -> Self {
        let id = StreamId::unpack(&mut item);
        Self {
            id,
            packed_words: item,
        }
    }

    /// Each field, followed by its value.
    pub fn words(self) -> impl Iterator<Item = &'a [u8]> {
        let mut rest = self.packed_words;
        std::iter::from_fn(move || read_string(&mut rest))
    }

    /// Bytes of its fields and values as they are stored.
    pub(super) fn bytes(self) -> usize {
        self.packed_words.len()
    }
}

/// Appends an entry with these fields and values, as the rope stores it.
pub fn pack_stream_entry<'w>(
    out: &mut Vec<u8>,
    id: StreamId,
    words: impl Iterator<Item = &'w [u8]>,
) {
    let mut item = Vec::new();
    id.pack(&mut item);
    words.for_each(|word| write_string(&mut item, word));
    write_string(out, &item);
}

impl Stream {
    /// `None` if the key has another type.
    pub fn of(entry: &Entry) -> Option<Self> {
        let members = entry.large()?;
        (entry.kind() == EntryKind::Stream).then(|| Self {
            last_id: StreamId::unpack(&mut entry.value()),
            editor: Editor::new(members.clone()),
            base: EditBase::SameKey,
        })
    }

    /// A stream that no key holds yet.
    pub(super) fn create() -> Self {
        Self {
            last_id: StreamId::MIN,
            editor: Editor::default(),
            base: EditBase::Empty,
        }
    }

    /// The stream at a key; `None` if the key does not exist.
    ///
    /// # Errors
    /// `WRONGTYPE`, or too much work.
    pub(super) fn load(txn: &Txn<'_, '_>, raw: &[u8]) -> Result<Option<Self>, Reply> {
        let entry = txn.collection(raw, EntryKind::Stream)?;
        Ok(entry.as_ref().and_then(Self::of))
    }

    pub fn last_id(&self) -> StreamId {
        self.last_id
    }

    pub(super) fn len(&self) -> usize {
        self.editor.members.ranked.len()
    }

    /// The entries with these ranks. Ranks beyond the end have none.
    pub fn entries(&self, ranks: Range<usize>) -> impl Iterator<Item = StreamEntry<'_>> {
        let items = self.editor.members.ranked.iter_from(ranks.start);
        items.take(ranks.len()).map(StreamEntry::unpack)
    }

    /// The ID of the newest entry that has not been removed.
    pub(super) fn newest_id(&self) -> Option<StreamId> {
        let rank = self.len().checked_sub(1)?;
        let item = self.editor.members.ranked.get(rank)?;
        Some(StreamEntry::unpack(item).id)
    }

    /// The number of entries with a lower ID.
    pub(super) fn count_before(&self, id: StreamId) -> usize {
        let rope = &self.editor.members.ranked;
        rope.partition_point(|item| StreamEntry::unpack(item).id < id)
    }

    /// The number of entries with this ID or a lower one.
    pub(super) fn count_up_to(&self, id: StreamId) -> usize {
        let rope = &self.editor.members.ranked;
        rope.partition_point(|item| StreamEntry::unpack(item).id <= id)
    }

    /// The ID must not be lower than that of any entry.
    pub(super) fn set_last_id(&mut self, id: StreamId) {
        self.last_id = id;
    }

    /// Adds [packed](pack_stream_entry) entries at the end.
    pub(super) fn append(&mut self, packed: Vec<u8>, last_id: StreamId) {
        let end = self.len();
        self.editor.splice(Order::Ranked, end..end, packed);
        self.last_id = last_id;
    }

    pub(super) fn remove(&mut self, ranks: Range<usize>) {
        if !ranks.is_empty() {
            self.editor.splice(Order::Ranked, ranks, Vec::new());
        }
    }

    /// Writes the changes to a key, keeps its deadline, and publishes these events. A tombstone stays as it is.
    ///
    /// # Errors
    /// Until the upgrade is complete, because the last release cannot read a stream.
    pub(super) fn store(
        self,
        txn: &mut Txn<'_, '_>,
        raw: &[u8],
        events: &[&str],
    ) -> Result<(), Reply> {
        if !txn.overlay.is_upgraded {
            return Err(errors::stream_before_upgrade());
        }
        let deadline = match txn.key_state(raw) {
            KeyState::Tombstone => return Ok(()),
            KeyState::Live(entry) => entry.deadline(),
            KeyState::Absent => NEVER,
        };
        txn.notify_if_new(raw);
        let mut last_id = Vec::new();
        self.last_id.pack(&mut last_id);
        let head = Entry::collection(EntryKind::Stream, &last_id, deadline, txn.now());
        let Editor { members, splices } = self.editor;
        txn.edit(raw, head.with_members(members), self.base, splices);
        for &name in events {
            txn.notify_keyspace_event(KeyspaceEvent { class: b't', name }, raw);
        }
        Ok(())
    }
}
