//! App usage: how many bytes the entries of each app use.
//!
//! Sessions that Sojourn created count for users instead (`memory_usage`). The counts change with
//! each entry. After the prefixes of apps have changed, the next query counts all entries again; an entry
//! that moka removes meanwhile may be counted wrongly.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::RwLock;

use crate::state::KeyPrefixes;
use crate::state::entry::Entry;
use crate::state::key::split_database;

#[derive(Default)]
pub struct AppUsage {
    /// Prefixes and bytes, the longest prefix first.
    bytes_by_prefix: RwLock<Vec<(Vec<u8>, AtomicU64)>>,
    /// Whether there is any app. Most nodes have none, and each write checks this.
    has_apps: AtomicBool,
    is_stale: AtomicBool,
    version_counter: AtomicU64,
}

impl AppUsage {
    /// Adds the bytes of a new entry; a negative number removes those of an old one.
    pub fn add_bytes(&self, key: &[u8], bytes: i64) {
        if self.has_apps.load(Ordering::Acquire)
            && let Some(count) = find_row(&self.bytes_by_prefix.read(), key)
        {
            // saturates at 0, even if an entry was counted wrongly
            let _ = count.fetch_update(Ordering::Relaxed, Ordering::Relaxed, |used| {
                Some(used.saturating_add_signed(bytes))
            });
        }
    }

    /// Call when an app was added or removed, or has other prefixes: the next query counts all entries again.
    pub fn invalidate(&self) {
        self.is_stale.store(true, Ordering::Release);
        self.bump_version();
    }

    /// Call when an app has changed.
    pub fn bump_version(&self) {
        self.version_counter.fetch_add(1, Ordering::AcqRel);
    }

    /// Number of changes to apps so far.
    pub fn version(&self) -> u64 {
        self.version_counter.load(Ordering::Acquire)
    }

    /// Bytes of the entries with an app's prefixes. If they must be counted again, `all` supplies the
    /// prefixes of all apps, and all entries with their sizes.
    pub fn bytes_of<I: Iterator<Item = (Entry, u64)>>(
        &self,
        prefixes: &KeyPrefixes,
        all: impl FnOnce() -> (Vec<Vec<u8>>, I),
    ) -> u64 {
        if self.is_stale.swap(false, Ordering::AcqRel) {
            let (all_prefixes, entries) = all();
            self.recount(all_prefixes, entries);
        }
        let rows = self.bytes_by_prefix.read();
        rows.iter()
            .filter(|(prefix, _)| prefixes.contains(prefix))
            .map(|(_, bytes)| bytes.load(Ordering::Relaxed))
            .sum()
    }

    fn recount(&self, mut prefixes: Vec<Vec<u8>>, entries: impl Iterator<Item = (Entry, u64)>) {
        prefixes.sort_by(|a, b| b.len().cmp(&a.len()).then_with(|| a.cmp(b)));
        prefixes.dedup();
        let mut rows = self.bytes_by_prefix.write();
        self.has_apps.store(!prefixes.is_empty(), Ordering::Release);
        *rows = prefixes
            .into_iter()
            .map(|prefix| (prefix, AtomicU64::new(0)))
            .collect();
        for (entry, bytes) in entries {
            if let Some(count) = find_row(&rows, entry.key()) {
                count.fetch_add(bytes, Ordering::Relaxed);
            }
        }
    }
}

/// The counter of the app that owns this key.
fn find_row<'r>(rows: &'r [(Vec<u8>, AtomicU64)], key: &[u8]) -> Option<&'r AtomicU64> {
    let (_, raw) = split_database(key)?;
    rows.iter()
        .find(|(prefix, _)| raw.starts_with(prefix))
        .map(|(_, count)| count)
}
