//! App memory: how much of its share each app uses, for `status` and the metrics.

use sojourn_store::state::{AppRecord, Entries, State};

#[derive(Debug, Clone)]
pub struct AppMemory {
    pub app: String,
    pub used_bytes: u64,
    /// The part of `used_bytes` that the leader can evict.
    pub cached_bytes: u64,
    pub share_bytes: u64,
    /// Whether the operator has named a cache, which may be empty.
    pub has_cache: bool,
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
        let caches = entries.app_caches().unwrap_or_default();
        let measure = |app: AppRecord| Self {
            used_bytes: entries.bytes_used_by_app(&app.keys),
            cached_bytes: entries.cached_bytes_of(&app.keys),
            share_bytes: entries.memory_max() / 100 * u64::from(app.share),
            has_cache: caches.iter().any(|cache| cache.rule.app == app.name),
            app: app.name,
        };
        let apps = entries.apps().into_iter();
        apps.filter(AppRecord::has_redis_access)
            .map(measure)
            .collect()
    }

    /// How much of its share the app uses for keys that cannot be evicted.
    pub fn kept_percent(&self) -> u64 {
        let kept_bytes = self.used_bytes.saturating_sub(self.cached_bytes);
        kept_bytes.saturating_mul(100) / self.share_bytes.max(1)
    }
}
