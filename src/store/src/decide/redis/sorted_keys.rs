//! Sorted keys: the keys of a database in the order of `SCAN`, as a step sees them.
//!
//! The state has an index of the applied keys. This merges the pending changes into it.

use std::collections::HashSet;

use super::work_limit::{KEY_STEPS, WorkLimit};
use crate::decide::overlay::Overlay;
use crate::state::{Entries, Entry, Key, KeyTable, scan_position};

#[derive(Clone)]
pub(super) struct KeyRow {
    pub position: u32,
    /// It contains its key, and need not be live. `None` if a pending change has replaced or removed it.
    pub entry: Option<Entry>,
}

/// The keys of a table, with the changes that were pending when this was created.
pub(super) struct SortedKeys {
    /// The pending entries, by their positions.
    written: Vec<KeyRow>,
    /// The keys that are written or removed.
    changed: HashSet<Key>,
}

impl SortedKeys {
    pub fn new(overlay: &Overlay<'_>, table: KeyTable<'_>, work: &WorkLimit) -> Self {
        let mut written = Vec::new();
        let mut changed = HashSet::new();
        for (key, entry) in overlay.pending_changes() {
            let split = KeyTable::split(key.as_bytes());
            let Some((_, raw)) = split.filter(|(found, _)| *found == table) else {
                continue;
            };
            work.count(KEY_STEPS + (raw.len() + entry.map_or(0, Entry::len)) / 64);
            changed.insert(key.clone());
            written.extend(entry.map(|entry| KeyRow {
                position: scan_position(raw),
                entry: Some(entry.with_key(key, 0)),
            }));
        }
        written.sort_unstable_by_key(|row| row.position);
        Self { written, changed }
    }

    /// The rows of the table for which this was created, beginning at the position `from`.
    pub fn iter(
        &self,
        entries: &Entries,
        table: KeyTable<'_>,
        from: u32,
    ) -> impl Iterator<Item = KeyRow> {
        let first = self.written.partition_point(|row| row.position < from);
        let mut written = self.written[first..].iter().peekable();
        let mut applied = entries.iter_table(table, from).peekable();
        std::iter::from_fn(move || {
            let next_applied = applied.peek().map(|(position, _)| *position);
            if let Some(row) =
                written.next_if(|row| next_applied.is_none_or(|next| row.position <= next))
            {
                return Some(row.clone());
            }
            let (position, entry) = applied.next()?;
            let entry = Some(entry).filter(|entry| !self.changed.contains(entry.key()));
            Some(KeyRow { position, entry })
        })
    }
}
