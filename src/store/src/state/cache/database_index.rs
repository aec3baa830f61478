//! Database index: the keys of each database of the Redis port, in the order of `SCAN`.
//!
//! A key has a row for as long as the cache has an entry for it, even an expired one or a tombstone. The row holds
//! the hash by which the cache finds that entry, so it copies no key, and a write that replaces an entry leaves it alone.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::BuildHasher as _;
use std::ops::Bound;

use foldhash::fast::FixedState;
use parking_lot::Mutex;

use super::key_hash::KeyHash;
use crate::state::key::{Database, Key, ended_import, split_database};
use crate::state::record::Effect;
use crate::state::sharded::{SHARDS, Sharded};

/// Rows that are copied under one lock. The caller then reads their entries, and a read of the cache can remove
/// expired entries, which locks this index.
const CHUNK_ROWS: usize = 64;
/// A change with more effects than this is a bulk change, and so is each part of a deferred one.
const SMALL_CHANGE_EFFECTS_MAX: usize = 1_000;

/// The position of an app's key in the order of `SCAN`; never 0.
///
/// Cursors contain it, so it must be the same on every node and in every release.
pub fn scan_position(raw: &[u8]) -> u32 {
    (FixedState::with_seed(0).hash_one(raw) >> 32) as u32 | 1
}

/// Entries that are listed together.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum KeyTable<'a> {
    Keys(Database<'a>),
    /// The records of imported keys that an app has deleted.
    ImportRecords(Database<'a>),
}

impl<'a> KeyTable<'a> {
    /// The table of a stored key, and the app's own name for it; `None` for other internal keys.
    pub fn split(key: &'a [u8]) -> Option<(Self, &'a [u8])> {
        match ended_import(key) {
            Some(key) => split_database(key).map(|(db, raw)| (Self::ImportRecords(db), raw)),
            None => split_database(key).map(|(db, raw)| (Self::Keys(db), raw)),
        }
    }

    /// Two tables could have the same, so readers check the table of each entry.
    fn id(self) -> u64 {
        FixedState::default().hash_one(self)
    }
}

/// Packed into 20 bytes, which the free slots of a B-tree turn into about 35.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[repr(C, packed(4))]
struct Row {
    position: u32,
    key_hash: KeyHash,
}

/// The shards are in the order of the positions. Each has the rows of its part of every table.
#[derive(Default)]
pub struct DatabaseIndex {
    shards: Sharded<Mutex<BTreeMap<u64, BTreeSet<Row>>>>,
    /// For each table, the log index of its last bulk change.
    bulk_changes: Mutex<BTreeMap<u64, u64>>,
}

impl DatabaseIndex {
    /// Adds a stored key, unless it is in no table.
    pub fn add(&self, key: &[u8], key_hash: KeyHash) {
        let Some((table, row)) = locate(key, key_hash) else {
            return;
        };
        let mut tables = self.shards.shard(shard_of(row.position)).lock();
        tables.entry(table).or_default().insert(row);
    }

    pub fn remove(&self, key: &[u8], key_hash: KeyHash) {
        let Some((table, row)) = locate(key, key_hash) else {
            return;
        };
        let mut tables = self.shards.shard(shard_of(row.position)).lock();
        if let Some(rows) = tables.get_mut(&table) {
            rows.remove(&row);
            if rows.is_empty() {
                tables.remove(&table);
            }
        }
    }

    /// Call with the effects of each change in the record with this log index.
    pub fn note_change(&self, effects: &[Effect], index: u64) {
        let last_key = effects.last().and_then(Effect::key);
        if effects.len() <= SMALL_CHANGE_EFFECTS_MAX && !last_key.is_some_and(Key::is_deferred) {
            return;
        }
        let mut bulk_changes = self.bulk_changes.lock();
        let mut last_table = None;
        for effect in effects {
            if let Some(key) = effect.key()
                && let Some((table, _)) = KeyTable::split(key.as_bytes())
                && last_table.replace(table) != Some(table)
            {
                bulk_changes.insert(table.id(), index);
            }
        }
    }

    pub fn last_bulk_change(&self, table: KeyTable<'_>) -> Option<u64> {
        self.bulk_changes.lock().get(&table.id()).copied()
    }

    pub fn count(&self, table: KeyTable<'_>) -> usize {
        let table = table.id();
        let shards = self.shards.iter();
        shards
            .map(|shard| shard.lock().get(&table).map_or(0, BTreeSet::len))
            .sum()
    }

    /// The positions and key hashes of a table, beginning at the position `from`.
    pub fn iter<'s>(
        &'s self,
        table: KeyTable<'_>,
        from: u32,
    ) -> impl Iterator<Item = (u32, KeyHash)> + use<'s> {
        let table = table.id();
        let shards = shard_of(from)..=shard_of(u32::MAX);
        let rows = shards.flat_map(move |shard| self.iter_shard(shard, table, from));
        rows.map(|row| (row.position, row.key_hash))
    }

    fn iter_shard(&self, shard: u64, table: u64, from: u32) -> impl Iterator<Item = Row> {
        let mut start = Bound::Included(Row {
            position: from,
            key_hash: KeyHash::MIN,
        });
        let next_chunk = move || {
            let tables = self.shards.shard(shard).lock();
            let rows = tables.get(&table)?.range((start, Bound::Unbounded));
            let chunk: Vec<Row> = rows.take(CHUNK_ROWS).copied().collect();
            start = Bound::Excluded(*chunk.last()?);
            Some(chunk)
        };
        std::iter::from_fn(next_chunk).flatten()
    }
}

/// The ID of a stored key's table, and its row there.
fn locate(key: &[u8], key_hash: KeyHash) -> Option<(u64, Row)> {
    let (table, raw) = KeyTable::split(key)?;
    let position = scan_position(raw);
    Some((table.id(), Row { position, key_hash }))
}

fn shard_of(position: u32) -> u64 {
    u64::from(position >> (u32::BITS - SHARDS.ilog2()))
}
