//! App usage: how many bytes the entries of each app use.
//!
//! Sessions that Sojourn created count for users instead (`memory_usage`). The counts change with
//! each entry. After the prefixes of apps have changed, the next query counts all entries again; an entry
//! that moka removes meanwhile may be counted wrongly. A key names its namespace, so namespaces need no
//! recount, and are counted even after their app was removed.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use parking_lot::RwLock;

use crate::state::entry::Entry;
use crate::state::key::{split_database, subject_of};
use crate::state::{Database, KeyPrefixes};

#[derive(Default)]
pub struct AppUsage {
    /// Prefixes and bytes, the longest prefix first.
    bytes_by_prefix: RwLock<Vec<(Vec<u8>, AtomicU64)>>,
    bytes_by_namespace: RwLock<BTreeMap<String, AtomicU64>>,
    /// Whether there is any app with prefixes. Most nodes have none, and each write checks this.
    has_apps: AtomicBool,
    is_stale: AtomicBool,
    version_counter: AtomicU64,
}

impl AppUsage {
    /// Adds the bytes of a new entry; a negative number removes those of an old one.
    pub fn add_bytes(&self, key: &[u8], bytes: i64) {
        if let Some(name) = split_key(key).and_then(|(db, _)| db.namespace) {
            return self.add_to_namespace(name, bytes);
        }
        if self.has_apps.load(Ordering::Acquire)
            && let Some(count) = find_row(&self.bytes_by_prefix.read(), key)
        {
            // saturates at 0, even if an entry was counted wrongly
            let _ = count.try_update(Ordering::Relaxed, Ordering::Relaxed, |used| {
                Some(used.saturating_add_signed(bytes))
            });
        }
    }

    fn add_to_namespace(&self, name: &str, bytes: i64) {
        if let Some(count) = self.bytes_by_namespace.read().get(name) {
            count.fetch_add(bytes.cast_unsigned(), Ordering::Relaxed);
            return;
        }
        let mut counts = self.bytes_by_namespace.write();
        let count = counts.entry(name.to_owned()).or_default();
        count.fetch_add(bytes.cast_unsigned(), Ordering::Relaxed);
    }

    pub fn bytes_of_namespace(&self, name: &str) -> u64 {
        let counts = self.bytes_by_namespace.read();
        counts
            .get(name)
            .map_or(0, |count| count.load(Ordering::Relaxed))
    }

    /// The names of the namespaces that have entries.
    pub fn namespaces(&self) -> Vec<String> {
        let counts = self.bytes_by_namespace.read();
        let used = counts
            .iter()
            .filter(|(_, count)| count.load(Ordering::Relaxed) > 0);
        used.map(|(name, _)| name.clone()).collect()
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

/// A bar or the record of a deleted import counts for the app whose key it names.
fn split_key(key: &[u8]) -> Option<(Database<'_>, &[u8])> {
    split_database(subject_of(key))
}

/// The counter of the prefix that this key has.
fn find_row<'r>(rows: &'r [(Vec<u8>, AtomicU64)], key: &[u8]) -> Option<&'r AtomicU64> {
    let (_, raw) = split_key(key).filter(|(db, _)| db.namespace.is_none())?;
    rows.iter()
        .find(|(prefix, _)| raw.starts_with(prefix))
        .map(|(_, count)| count)
}
