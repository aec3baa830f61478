//! Read: combines entries on disk and in memory into one log.
//!
//! A view is taken atomically, under the lock of the recent entries: the cached entries, and a redb
//! read transaction for those before them. Later appends, truncations and purges do not change it.
//! A missing row inside a view is an error, never a shorter result.

use std::io;
use std::ops::{Range, RangeInclusive};
use std::path::PathBuf;
use std::sync::Arc;
use std::vec;

use redb::{ReadTransaction, ReadableTable as _};

use super::rows::{self, damage_error, from_redb_error};
use super::{DAMAGE_HINT, LogStore, READ_BYTES_MAX, approx_entry_bytes};
use crate::types::LogEntry;

/// A range of the log at one moment.
pub struct LogView {
    /// The log file, for error messages.
    pub path: PathBuf,
    /// The entries on disk.
    pub disk: Option<(ReadTransaction, Range<u64>)>,
    /// The entries that follow, from memory.
    pub recent: Vec<Arc<LogEntry>>,
    /// Most bytes to read from disk; at least one entry is read.
    pub bytes_max: usize,
}

impl LogView {
    /// Whether reading it cannot block.
    pub fn is_in_memory(&self) -> bool {
        self.disk.is_none()
    }

    /// Reads the entries.
    ///
    /// # Errors
    /// `InvalidData`, if a row is missing or does not decode; the message names the file and the
    /// entry.
    pub fn entries(self) -> io::Result<Vec<LogEntry>> {
        let mut entries = match &self.disk {
            None => Vec::with_capacity(self.recent.len()),
            Some((read, indexes)) => self.read_disk(read, indexes.clone()).map_err(|e| {
                let hint = format!("stop the node; {DAMAGE_HINT}");
                rows::with_path_and_hint(&self.path, &e, &hint)
            })?,
        };
        entries.extend(self.recent.iter().map(|entry| LogEntry::clone(entry)));
        Ok(entries)
    }

    fn read_disk(&self, read: &ReadTransaction, indexes: Range<u64>) -> io::Result<Vec<LogEntry>> {
        let log = read.open_table(rows::LOG_TABLE).map_err(from_redb_error)?;
        let mut entries = Vec::new();
        let mut next = indexes.start;
        let mut remaining_bytes = self.bytes_max;
        for row in log.range(indexes.clone()).map_err(from_redb_error)? {
            let (key, value) = row.map_err(from_redb_error)?;
            if key.value() != next {
                break;
            }
            if remaining_bytes == 0 && !entries.is_empty() {
                return Ok(entries);
            }
            remaining_bytes = remaining_bytes.saturating_sub(value.value().len());
            entries.push(rows::decode_entry(next, value.value())?);
            next += 1;
        }
        if next < indexes.end {
            return Err(damage_error(format!(
                "log entry {next}: its row is missing"
            )));
        }
        Ok(entries)
    }
}

impl LogStore {
    /// The start of the newest entries up to `last` that number at most `count` and have at most
    /// `bytes` together. The index after `last` if that entry alone is larger. Blocks while it
    /// reads.
    ///
    /// # Errors
    /// Errors of the disk.
    pub fn first_of_newest(&self, last: u64, count: u64, bytes: usize) -> io::Result<u64> {
        let view = self.view((last + 1).saturating_sub(count)..last + 1, usize::MAX)?;
        let mut first = last + 1;
        let mut remaining_bytes = bytes;
        let mut fits = |index: u64, size: usize| {
            let rest = remaining_bytes.checked_sub(size);
            (first, remaining_bytes) = rest.map_or((first, 0), |rest| (index, rest));
            rest.is_some()
        };
        if !view
            .recent
            .iter()
            .rev()
            .all(|entry| fits(entry.log_id.index, approx_entry_bytes(entry)))
        {
            return Ok(first);
        }
        if let Some((read, indexes)) = &view.disk {
            for row in read
                .open_table(rows::LOG_TABLE)
                .map_err(from_redb_error)?
                .range(indexes.clone())
                .map_err(from_redb_error)?
                .rev()
            {
                let (key, value) = row.map_err(from_redb_error)?;
                if !fits(key.value(), value.value().len()) {
                    break;
                }
            }
        }
        Ok(first)
    }
}

/// Iterates over entries in index order and reads them in chunks. Created by
/// [`LogStore::iter_entries`].
pub struct EntryIter {
    store: LogStore,
    /// The indexes that are not returned yet; `None` after an error.
    remaining: Option<RangeInclusive<u64>>,
    buffer: vec::IntoIter<LogEntry>,
}

impl EntryIter {
    pub(super) fn new(store: LogStore, range: RangeInclusive<u64>) -> Self {
        Self {
            store,
            remaining: Some(range),
            buffer: Vec::new().into_iter(),
        }
    }

    /// Reads some entries from `start` on.
    fn read_chunk(&self, start: u64, last: u64) -> io::Result<Vec<LogEntry>> {
        let end = last.saturating_add(1);
        let entries = self.store.view(start..end, READ_BYTES_MAX)?.entries()?;
        match entries.first() {
            Some(first) if first.log_id.index == start => Ok(entries),
            _ => {
                let why = format!("log entry {start} was purged, or is not written yet");
                Err(io::Error::new(io::ErrorKind::NotFound, why))
            }
        }
    }
}

impl Iterator for EntryIter {
    type Item = io::Result<LogEntry>;

    fn next(&mut self) -> Option<Self::Item> {
        let mut remaining = self.remaining.take()?;
        let start = remaining.next()?;
        let last = *remaining.end();
        if self.buffer.len() == 0 {
            match self.read_chunk(start, last) {
                Ok(entries) => self.buffer = entries.into_iter(),
                Err(e) => return Some(Err(e)),
            }
        }
        self.remaining = Some(remaining);
        self.buffer.next().map(Ok)
    }
}
