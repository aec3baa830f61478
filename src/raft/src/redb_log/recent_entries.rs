//! Recent entries: the bounds of the log, and its newest entries in memory.
//!
//! An entry can be read as soon as it is appended, before it is on disk. It stays in memory until
//! it is in redb, and afterwards while the cache has space, because followers and the state machine
//! mostly read new entries. All older entries are in redb. A reader that combines both sources
//! therefore never finds a gap.

use std::collections::VecDeque;
use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

use openraft::{EntryPayload, LogIdOptionExt as _};
use sojourn_store::state::{Attributes, Change, Effect, Notification, UserChange};

use crate::receipt::Receipt;
use crate::types::{LogEntry, LogId, Vote};

/// Most entries that stay in memory after they are in redb.
const WINDOW_ENTRIES: usize = 4_096;
/// Most bytes of cached entries, by [`approx_entry_bytes`].
const WINDOW_BYTES: usize = 16 << 20;

struct CachedLogEntry {
    entry: Arc<LogEntry>,
    approx_bytes: usize,
    is_in_redb: bool,
}

/// The log as its callers see it. The disk follows later.
#[derive(Default)]
pub struct RecentEntries {
    /// The last vote that openraft has saved.
    pub vote: Option<Vote>,
    /// The term of the vote on disk; see [`super::terms`].
    pub secured_term: u64,
    /// The term of an election that is expected, if it was written before any vote in it.
    pub expected_term: Option<u64>,
    /// When this node last heard of an expected election.
    pub expected_at: Option<Instant>,
    /// How many appends the writer has not completed yet.
    pub unwritten_appends: usize,
    /// How many it has completed.
    pub written_appends: u64,
    /// The last entry known to be committed.
    pub committed: Option<LogId>,
    /// The last purged entry.
    pub purged: Option<LogId>,
    /// The last entry, or the last purged one if the log is empty.
    pub last: Option<LogId>,
    entries: VecDeque<CachedLogEntry>,
    /// The first index that the log holds, if it holds any.
    first_index: u64,
    /// The index of the first cached entry, or of the next entry if none is cached.
    first_cached: u64,
    bytes: usize,
}

/// The result of a lookup: cached entries, and the range to read from disk before them.
pub struct LogLookup {
    /// The indexes to read from disk. They precede `entries`.
    pub on_disk: Range<u64>,
    /// The cached entries.
    pub entries: Vec<Arc<LogEntry>>,
}

impl RecentEntries {
    /// Sets the bounds that were found on disk when the log was opened.
    pub fn set_bounds(&mut self, purged: Option<LogId>, last: Option<LogId>) {
        self.purged = purged;
        self.last = last;
        self.first_index = purged.next_index();
        self.first_cached = last.next_index();
    }

    /// Adds entries that are about to be written to disk.
    ///
    /// # Errors
    /// `InvalidInput`, if they do not directly follow the last entry. Nothing is added then.
    pub fn append(&mut self, entries: &[Arc<LogEntry>]) -> io::Result<()> {
        let mut last = self.last;
        if last.is_none() {
            self.first_index = entries.first().map_or(0, |first| first.log_id.index);
        }
        for entry in entries {
            if last.is_some() && entry.log_id.index != last.next_index() {
                let why = format!(
                    "entry {} cannot follow entry {}",
                    entry.log_id.index,
                    last.next_index() - 1
                );
                return Err(io::Error::new(io::ErrorKind::InvalidInput, why));
            }
            last = Some(entry.log_id);
        }
        for entry in entries {
            if self.entries.is_empty() {
                self.first_cached = entry.log_id.index;
            }
            let bytes = approx_entry_bytes(entry);
            self.bytes += bytes;
            self.entries.push_back(CachedLogEntry {
                entry: entry.clone(),
                approx_bytes: bytes,
                is_in_redb: false,
            });
        }
        self.last = last;
        self.unwritten_appends += 1;
        self.cancel_expected_term(last);
        Ok(())
    }

    /// Removes the entries after `after`; all entries for `None`.
    pub fn truncate_after(&mut self, after: Option<LogId>) {
        let end = after.next_index();
        while self.first_cached + self.entries.len() as u64 > end {
            let Some(cached) = self.entries.pop_back() else {
                break;
            };
            self.bytes -= cached.approx_bytes;
        }
        if self.entries.is_empty() {
            self.first_cached = self.first_cached.min(end);
        }
        self.last = self.last.min(after.max(self.purged));
    }

    /// Removes the entries up to and including `upto`.
    pub fn purge(&mut self, upto: LogId) {
        while self.first_cached <= upto.index && self.pop_front().is_some() {}
        self.first_cached = self.first_cached.max(upto.index + 1);
        self.first_index = self.first_index.max(upto.index + 1);
        self.purged = self.purged.max(Some(upto));
        self.last = self.last.max(self.purged);
    }

    /// Records that these entries are in redb, so that they can be evicted.
    pub fn mark_in_redb(&mut self, entries: &[Arc<LogEntry>]) {
        for entry in entries {
            let Some(at) = entry.log_id.index.checked_sub(self.first_cached) else {
                continue;
            };
            // a truncation may have replaced this entry meanwhile
            if let Some(cached) = self
                .entries
                .get_mut(at as usize)
                .filter(|cached| Arc::ptr_eq(&cached.entry, entry))
            {
                cached.is_in_redb = true;
            }
        }
    }

    /// Removes the oldest entries while the cache is too large. Returns them, because freeing a large one takes long.
    ///
    /// The newest entry stays, however large: it has yet to be sent and applied, and all writes wait for that.
    pub fn evict(&mut self) -> Vec<Arc<LogEntry>> {
        let mut evicted = Vec::new();
        while self.entries.len() > WINDOW_ENTRIES || self.bytes > WINDOW_BYTES {
            if self.entries.len() == 1 || !self.entries[0].is_in_redb {
                break;
            }
            evicted.extend(self.pop_front().map(|cached| cached.entry));
        }
        evicted
    }

    /// Looks up `range`. With a limit of `bytes`, the result may end early, but it has at least one
    /// entry; if the first entry is on disk, no cached ones are returned.
    pub fn lookup(&self, range: Range<u64>, bytes: usize) -> LogLookup {
        let start = range.start.max(self.first_index);
        let end = range.end.min(self.last.next_index());
        let on_disk = start..end.min(self.first_cached).max(start);
        let mut entries = Vec::new();
        if bytes < usize::MAX && !on_disk.is_empty() {
            return LogLookup { on_disk, entries };
        }
        let from = start.max(self.first_cached) - self.first_cached;
        let mut left = bytes;
        for cached in self.entries.range(self.entries.len().min(from as usize)..) {
            if cached.entry.log_id.index >= end || (left == 0 && !entries.is_empty()) {
                break;
            }
            left = left.saturating_sub(cached.approx_bytes);
            entries.push(cached.entry.clone());
        }
        LogLookup { on_disk, entries }
    }

    fn pop_front(&mut self) -> Option<CachedLogEntry> {
        let cached = self.entries.pop_front()?;
        self.bytes -= cached.approx_bytes;
        self.first_cached += 1;
        Some(cached)
    }
}

/// The approximate size of an entry, in memory and on disk.
pub fn approx_entry_bytes(entry: &LogEntry) -> usize {
    const FIXED: usize = 64;
    let EntryPayload::Normal(proposal) = &entry.payload else {
        return FIXED;
    };
    let changes = proposal.record.changes.iter().map(approx_change_bytes);
    let receipts = proposal.receipts.iter().map(Receipt::approx_bytes);
    FIXED + changes.chain(receipts).sum::<usize>()
}

/// The approximate size of a Change.
pub fn approx_change_bytes(change: &Change) -> usize {
    const EFFECT: usize = 32;
    let effects = change.effects.iter().map(|effect| match effect {
        Effect::Put(key, entry) => EFFECT + key.as_bytes().len() + entry.len(),
        Effect::Edit(key, edit) => EFFECT + key.as_bytes().len() + edit.approx_bytes(),
        Effect::Remove(key) => EFFECT + key.as_bytes().len(),
        Effect::Notify(Notification::Origin { .. } | Notification::Evicted { .. }) => EFFECT,
        Effect::Notify(
            Notification::Message { channel, payload }
            | Notification::ShardMessage { channel, payload },
        ) => EFFECT + channel.len() + payload.len(),
        Effect::Notify(Notification::Session { user, key, .. }) => {
            EFFECT + user.len() + key.as_bytes().len()
        }
    });
    effects.sum::<usize>() + change.user_change.as_ref().map_or(0, approx_user_bytes)
}

fn approx_user_bytes(change: &UserChange) -> usize {
    const USER: usize = 512;
    match change {
        UserChange::Import(users) => users.len() * USER,
        UserChange::Together(changes) | UserChange::Each(changes) => {
            changes.iter().map(approx_user_bytes).sum()
        }
        UserChange::Record { event, change } => {
            event.approx_bytes() + change.as_deref().map_or(0, approx_user_bytes)
        }
        UserChange::RecordAll(events) => events.iter().map(|event| event.approx_bytes()).sum(),
        UserChange::Create { user, .. } => USER + approx_list_bytes(&user.groups, &user.attributes),
        UserChange::Edit { edit, .. } => {
            USER + approx_list_bytes(&edit.add_groups, &edit.attributes)
        }
        _ => USER,
    }
}

fn approx_list_bytes(groups: &[String], attributes: &Attributes) -> usize {
    /// The first node of a map has room for eleven pairs.
    const MAP: usize = 22 * size_of::<String>();
    let texts = groups
        .iter()
        .chain(attributes.keys())
        .chain(attributes.values());
    let text_bytes: usize = texts.map(|text| size_of::<String>() + text.len()).sum();
    text_bytes + if attributes.is_empty() { 0 } else { MAP }
}

#[cfg(test)]
mod tests {
    use sojourn_store::state::User;
    use sojourn_store::state::codec::{self, Framed};

    use super::*;

    /// The cache, snapshots and requests to followers are bounded by this size.
    #[test]
    fn size_of_an_import_covers_its_encoding() {
        let user = User {
            groups: vec!["g".repeat(64); 64],
            attributes: [("a".into(), "x".repeat(800))].into(),
            ..User::for_tests()
        };
        let create = UserChange::Create {
            user: Framed(user),
            password_hash: "h".repeat(100),
        };
        let change = Change {
            effects: Vec::new(),
            user_change: Some(UserChange::Each(vec![create; 200])),
        };
        assert!(approx_change_bytes(&change) > codec::encode(&change).len());
    }
}
