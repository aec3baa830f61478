//! App caches: the entries that may be evicted, in the order of their last writes.
//!
//! Every node keeps this order, so a new leader can evict at once, and any node knows how much of an app's memory
//! is a cache. Reads change nothing here. Without a cache, a write only checks one flag.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use arc_swap::ArcSwap;
use parking_lot::Mutex;

use super::Entries;
use super::key_hash::KeyHash;
use super::memory_usage::memory_cost;
use crate::state::cache_rule::{is_endless_visit, split_if_evictable};
use crate::state::key::split_database;
use crate::state::{AppKeys, CacheRule, Entry, Key};

/// The place of an entry in the order of writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct WritePosition {
    index: u64,
    key_hash: KeyHash,
}

/// The cached entries of one app.
#[derive(Default)]
struct WriteOrder {
    /// The bytes of each entry. Never read an entry while this is locked: moka may then remove another one.
    rows: Mutex<BTreeMap<WritePosition, u64>>,
    bytes: AtomicU64,
}

impl WriteOrder {
    /// Adds a row, or removes it if it has no `bytes`.
    fn set(&self, position: WritePosition, bytes: Option<u64>) {
        let mut rows = self.rows.lock();
        let earlier = match bytes {
            Some(bytes) => rows.insert(position, bytes),
            None => rows.remove(&position),
        };
        let growth = bytes.unwrap_or(0).wrapping_sub(earlier.unwrap_or(0));
        self.bytes.fetch_add(growth, Ordering::Relaxed);
    }
}

pub struct AppCache {
    pub rule: CacheRule,
    order: Arc<WriteOrder>,
}

impl AppCache {
    /// As `memory_max` counts them.
    pub fn bytes(&self) -> u64 {
        self.order.bytes.load(Ordering::Relaxed)
    }

    /// The position of the entry that was written first, or next after `position`.
    pub(crate) fn next_after(&self, position: Option<WritePosition>) -> Option<WritePosition> {
        let from = position.map_or(Bound::Unbounded, Bound::Excluded);
        let rows = self.order.rows.lock();
        let (next, _) = rows.range((from, Bound::Unbounded)).next()?;
        Some(*next)
    }
}

/// The cache that has this entry. No two have the same key.
fn find_cache<'c>(
    caches: impl IntoIterator<Item = &'c AppCache>,
    entry: &Entry,
) -> Option<&'c AppCache> {
    let (db, raw) = split_if_evictable(entry)?;
    let mut caches = caches.into_iter();
    caches.find(|cache| cache.rule.covers_key(db, raw))
}

#[derive(Default)]
pub(super) struct AppCaches {
    all: ArcSwap<Vec<AppCache>>,
    has_any: AtomicBool,
}

impl AppCaches {
    pub fn has_any(&self) -> bool {
        self.has_any.load(Ordering::Acquire)
    }

    /// Call after the entry is stored: the one that it replaces may have the same position.
    pub fn add(&self, key_hash: KeyHash, entry: &Entry) {
        self.set(key_hash, entry, Some(memory_cost(entry)));
    }

    pub fn remove(&self, key_hash: KeyHash, entry: &Entry) {
        if self.has_any() {
            self.set(key_hash, entry, None);
        }
    }

    fn set(&self, key_hash: KeyHash, entry: &Entry, bytes: Option<u64>) {
        let all = self.all.load();
        if let Some(cache) = find_cache(all.iter(), entry) {
            let index = entry.index();
            cache.order.set(WritePosition { index, key_hash }, bytes);
        }
    }
}

impl Entries {
    /// The caches of all apps; `None` if there is none.
    pub fn app_caches(&self) -> Option<Arc<Vec<AppCache>>> {
        let caches = &self.app_caches;
        caches.has_any().then(|| caches.all.load_full())
    }

    /// The bytes that the leader could evict.
    pub fn cached_bytes(&self) -> u64 {
        if !self.app_caches.has_any() {
            return 0;
        }
        let all = self.app_caches.all.load();
        all.iter().map(AppCache::bytes).sum()
    }

    /// The same for the app with these keys.
    pub fn cached_bytes_of(&self, keys: &AppKeys) -> u64 {
        let all = self.app_caches.all.load();
        let own = all.iter().filter(|cache| cache.rule.keys == *keys);
        own.map(AppCache::bytes).sum()
    }

    /// Whether the leader may evict this applied entry.
    pub fn is_evictable(&self, entry: &Entry) -> bool {
        let all = self.app_caches.all.load();
        find_cache(all.iter(), entry).is_some() && !self.is_kept_session(entry)
    }

    /// New rules may find a user in a session that was stored as a visitor's.
    fn is_kept_session(&self, entry: &Entry) -> bool {
        let stored = self.sessions();
        let has_new_user = || {
            let (rules, (db, raw)) = stored.rules.as_ref().zip(split_database(entry.key()))?;
            let is_outdated = rules.may_be_outdated(db, raw);
            let recognised = is_outdated.then(|| rules.recognise(db, raw, entry.value()))??;
            Some(recognised.user.is_some())
        };
        stored.is_session(entry) && (!is_endless_visit(entry) || has_new_user() == Some(true))
    }

    /// Whether this applied entry is a cached value, and no session.
    pub fn is_cached(&self, entry: &Entry) -> bool {
        let all = self.app_caches.all.load();
        find_cache(all.iter(), entry).is_some() && !self.sessions().is_session(entry)
    }

    /// The entry at a position. If that is gone, or has become a session by new rules, the position is dropped.
    pub(crate) fn find_cached(&self, cache: &AppCache, position: WritePosition) -> Option<Entry> {
        let is_evictable =
            |entry: &Entry| entry.index() == position.index && !self.is_kept_session(entry);
        let entry = self.cache.get(&position.key_hash).filter(is_evictable);
        if entry.is_none() {
            cache.order.set(position, None);
        }
        entry
    }

    /// Follows the stored rules. Reads all entries if an app caches other keys than before. Must not run while
    /// entries are stored.
    pub(crate) fn follow_cache_rules(&self) {
        let stored = self.get(&Key::cache_rules());
        let rules = stored.map_or_else(Vec::new, |entry| CacheRule::decode_all(entry.value()));
        let earlier = self.app_caches.all.load_full();
        let mut all = Vec::new();
        let mut unfilled = Vec::new();
        for rule in rules {
            let kept = earlier.iter().find(|cache| cache.rule.has_same_keys(&rule));
            if kept.is_none() {
                unfilled.push(all.len());
            }
            let order = kept.map_or_else(Arc::default, |cache| cache.order.clone());
            all.push(AppCache { rule, order });
        }
        if !unfilled.is_empty() {
            // an entry that moka removes meanwhile leaves its position, until an eviction gets there
            for (key_hash, entry) in &self.cache {
                let caches = unfilled.iter().map(|at| &all[*at]);
                if let Some(cache) = find_cache(caches, &entry) {
                    let position = WritePosition {
                        index: entry.index(),
                        key_hash: *key_hash,
                    };
                    cache.order.set(position, Some(memory_cost(&entry)));
                }
            }
        }
        let has_any = !all.is_empty();
        self.app_caches.all.store(Arc::new(all));
        self.app_caches.has_any.store(has_any, Ordering::Release);
    }
}
