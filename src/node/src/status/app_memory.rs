//! App memory: how much of its share each app uses, for `status` and the metrics.

use sojourn_identity::{PrefixCounter, PrefixUsage};
use sojourn_store::state::key::split_database;
use sojourn_store::state::{
    AppKeys, AppRecord, CacheRule, EndlessSessions, Entries, Entry, EntryKind, State,
};

/// From how much of its share on an app gets a note.
pub const SHARE_FILLING_PERCENT: u64 = 80;
const STREAM_NAME_SHOWN_BYTES: usize = 100;

#[derive(Debug, Clone)]
pub struct AppMemory {
    pub app: String,
    pub used_bytes: u64,
    /// The part of `used_bytes` that the leader can evict.
    pub cached_bytes: u64,
    pub share_bytes: u64,
    /// Whether the operator has named a cache, which may be empty.
    pub has_cache: bool,
    pub endless_sessions: EndlessSessions,
    /// The prefixes of the sets and sorted sets in its cache, if its share fills and they use a quarter of it.
    pub prefixes_of_sets: Vec<PrefixUsage>,
    /// Its streams, if its share fills and they use a quarter of it.
    pub streams: Option<StreamUsage>,
}

/// The memory of an app's streams, and the largest of them.
#[derive(Debug, Clone)]
pub struct StreamUsage {
    pub total_bytes: u64,
    pub largest_name: String,
    pub largest_database: u8,
    pub largest_bytes: u64,
}

impl AppMemory {
    /// All nodes have the same entries, so this asks no other.
    pub async fn collect(state: &State) -> Vec<Self> {
        let generation = state.generation();
        // the first count after a change of the apps reads all entries
        let found = tokio::task::spawn_blocking(move || Self::measure_all(&generation.entries));
        found.await.unwrap_or_default()
    }

    fn measure_all(entries: &Entries) -> Vec<Self> {
        let apps = entries.apps().into_iter();
        apps.filter(AppRecord::has_redis_access)
            .map(|app| Self::measure(entries, app))
            .collect()
    }

    fn measure(entries: &Entries, app: AppRecord) -> Self {
        let caches = entries.app_caches().unwrap_or_default();
        let cache = caches.iter().find(|cache| cache.rule.app == app.name);
        let mut memory = Self {
            used_bytes: entries.bytes_used_by_app(&app.keys),
            cached_bytes: entries.cached_bytes_of(&app.keys),
            share_bytes: entries.memory_max() / 100 * u64::from(app.share),
            has_cache: cache.is_some(),
            endless_sessions: entries.sessions().count_endless(&app.keys),
            prefixes_of_sets: Vec::new(),
            streams: None,
            app: app.name,
        };
        if memory.kept_percent() >= SHARE_FILLING_PERCENT {
            let streams = measure_streams(entries, &app.keys);
            memory.streams = streams.filter(|usage| usage.total_bytes >= memory.share_bytes / 4);
        }
        if let Some(cache) = cache.filter(|_| memory.kept_percent() >= SHARE_FILLING_PERCENT) {
            let sets = count_sets(entries, &cache.rule);
            if sets.iter().map(|usage| usage.bytes).sum::<u64>() >= memory.share_bytes / 4 {
                memory.prefixes_of_sets = sets;
            }
        }
        memory
    }

    /// How much of its share the app uses for keys that cannot be evicted.
    pub fn kept_percent(&self) -> u64 {
        let kept_bytes = self.used_bytes.saturating_sub(self.cached_bytes);
        kept_bytes.saturating_mul(100) / self.share_bytes.max(1)
    }
}

/// The sets and sorted sets among the keys of a cache, which are never evicted. Reads all entries.
fn count_sets(entries: &Entries, rule: &CacheRule) -> Vec<PrefixUsage> {
    let mut counter = PrefixCounter::new(rule.keys.clone());
    for entry in entries.iter_entries() {
        if matches!(entry.kind(), EntryKind::Set | EntryKind::SortedSet)
            && split_database(entry.key()).is_some_and(|(db, raw)| rule.covers_key(db, raw))
        {
            counter.add(&entry, false, false);
        }
    }
    counter.into_largest()
}

/// `None` if the app has no stream. Reads only the large collections.
fn measure_streams(entries: &Entries, keys: &AppKeys) -> Option<StreamUsage> {
    let mut streams = entries.large_collections();
    streams.retain(|entry| {
        entry.kind() == EntryKind::Stream
            && split_database(entry.key()).is_some_and(|(db, raw)| keys.covers(db, raw))
    });
    let largest = streams.iter().max_by_key(|entry| entry.memory_cost())?;
    let (db, raw) = split_database(largest.key())?;
    let shown = &raw[..raw.len().min(STREAM_NAME_SHOWN_BYTES)];
    Some(StreamUsage {
        total_bytes: streams.iter().map(Entry::memory_cost).sum(),
        largest_name: shown.escape_ascii().to_string(),
        largest_database: db.number,
        largest_bytes: largest.memory_cost(),
    })
}
