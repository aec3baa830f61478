//! Eviction: makes room by removing the cached entries that were written longest ago.
//!
//! It is the first change of a record, and no `Op`: the leader adds it to the writes that it is about to decide, so
//! a full cache needs no more commits than an empty one. It begins at `CACHE_FILL_PERCENT` of an app's share, or of
//! what the store has left for apps. In the second case, the oldest entries of all caches go first.
//!
//! One record evicts some thousand keys at most. If that is not enough, the writes to those caches wait for the next.
//! So no write is refused for the memory of a cache, and none can outrun the eviction.
//!
//! Apps keep locks in their caches, which must outlast the next write. So the rest above `CACHE_FILL_PERCENT` is also
//! the least that a cache may keep. If other keys leave it less, it takes no more writes (`redis::cache_writes`).

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::Arc;

use sojourn_base::limits::{APPS_RESERVE_PERCENT, CACHE_FILL_PERCENT, SIGN_IN_RESERVE_PERCENT};

use super::notify::{
    EnabledKeyspaceEvents, KeyspaceEvent, enabled_keyspace_events, event_messages, expiry_events,
};
use super::{Op, Overlay};
use crate::state::key::split_database;
use crate::state::{AppCache, AppKeys, Change, DeferredChanges, Effect, Entry, Key, Notification};

/// Most work of one eviction, in bytes of keys. It takes about 10 ms.
const WORK_MAX: usize = 512 << 10;
/// The work for an entry beside that for its key.
const ENTRY_WORK: usize = 64;
/// The memory of at most a thousand entries, whose eviction takes a millisecond or two.
const BRIEF_BYTES_MAX: u64 = 512 << 10;

/// The bytes in an app's share, or in what the store has for all apps.
struct Fill {
    used: u64,
    /// The part of `used` that can be evicted.
    cached: u64,
    limit: u64,
}

impl Fill {
    fn of_share(view: &Overlay<'_>, cache: &AppCache) -> Self {
        Self {
            used: view.entries.bytes_used_by_app(&cache.rule.keys),
            cached: cache.bytes(),
            limit: view.memory_percent(cache.rule.share.into()),
        }
    }

    fn of_store(view: &Overlay<'_>) -> Self {
        Self {
            used: view.entries.bytes_used_by_apps(),
            cached: view.entries.cached_bytes(),
            limit: limit_of_all_apps(view),
        }
    }

    /// What other keys leave for caches.
    fn room(&self) -> u64 {
        let kept = self.used.saturating_sub(self.cached);
        self.limit.saturating_sub(kept)
    }

    fn margin(&self) -> u64 {
        self.limit / 100 * (100 - CACHE_FILL_PERCENT)
    }

    /// What caches must give up.
    fn excess(&self) -> u64 {
        let usual = self.room().saturating_sub(self.margin());
        let least = self.room().min(self.margin());
        self.cached.saturating_sub(usual.max(least))
    }

    fn is_urgent(&self) -> bool {
        self.cached > 0 && self.used >= self.limit
    }
}

/// Whether other keys leave this cache so little room that a write would evict its newest entries.
pub(super) fn is_starved(view: &Overlay<'_>, cache: &AppCache) -> bool {
    let fills = [Fill::of_share(view, cache), Fill::of_store(view)];
    fills.iter().any(|fill| fill.room() < fill.margin())
}

/// How many bytes the caches must give up.
pub struct Shortage {
    caches: Arc<Vec<AppCache>>,
    /// For the share of each cache's app.
    of_shares: Vec<u64>,
    of_store: u64,
    /// Whether a limit itself is reached. Otherwise the eviction can wait for the next write.
    pub is_urgent: bool,
}

/// The change that makes room.
#[derive(Default)]
pub struct Eviction {
    pub change: Change,
    /// The keys to lock until it is applied.
    pub keys: Vec<Key>,
    /// The keys of the apps whose caches must give up more.
    unfinished: Vec<AppKeys>,
}

impl Shortage {
    /// `None` if no cache needs to shrink.
    pub fn find(view: &Overlay<'_>) -> Option<Self> {
        let caches = view.entries.app_caches()?;
        let store = Fill::of_store(view);
        let mut is_urgent = store.is_urgent();
        let mut of_shares = Vec::with_capacity(caches.len());
        for cache in caches.iter() {
            let share = Fill::of_share(view, cache);
            is_urgent |= share.is_urgent();
            of_shares.push(share.excess());
        }
        let shortage = Self {
            caches,
            of_shares,
            of_store: store.excess(),
            is_urgent,
        };
        (shortage.bytes() > 0).then_some(shortage)
    }

    /// Whether the eviction may run on a thread that serves requests.
    pub fn is_brief(&self) -> bool {
        self.bytes() <= BRIEF_BYTES_MAX
    }

    fn bytes(&self) -> u64 {
        self.of_shares.iter().sum::<u64>().max(self.of_store)
    }

    /// Whether the cache at this position must give up more.
    fn concerns(&self, at: usize) -> bool {
        self.of_shares[at] > 0 || self.of_store > 0
    }

    fn reduce(&mut self, at: usize, bytes: u64) {
        let for_share = bytes.min(self.of_shares[at]);
        self.of_shares[at] -= for_share;
        self.of_store = self.of_store.saturating_sub(bytes - for_share);
    }

    /// Evicts entries, and hides them in `view`, which must have no changes yet.
    ///
    /// `is_locked` says whether a record in flight may change a key. The caches of `spared_apps` stay as they are,
    /// and so do those with a deferred change.
    pub fn evict(
        mut self,
        view: &mut Overlay<'_>,
        is_locked: impl Fn(&Key) -> bool,
        spared_apps: &[Box<str>],
    ) -> Eviction {
        let mut eviction = Eviction::default();
        if is_locked(&Key::cache_rules()) || is_locked(&Key::session_rules()) {
            return eviction;
        }
        // what the shares free also helps the store
        self.of_store = self.of_store.saturating_sub(self.of_shares.iter().sum());
        let caches = self.caches.clone();
        let mut oldest = BinaryHeap::new();
        let deferred = DeferredChanges::find(view.entries);
        for (at, cache) in caches.iter().enumerate() {
            let is_spared = spared_apps.iter().any(|app| **app == *cache.rule.app)
                || deferred.overlaps(&cache.rule.keys);
            if self.concerns(at) && !is_spared {
                oldest.extend(cache.next_after(None).map(|first| Reverse((first, at))));
            }
        }
        let events = enabled_keyspace_events(view);
        let mut counts = vec![0; caches.len()];
        let mut work = 0;
        while let Some(Reverse((position, at))) = oldest.pop() {
            if !self.concerns(at) {
                continue;
            }
            let cache = &caches[at];
            if work >= WORK_MAX {
                eviction.unfinished.push(cache.rule.keys.clone());
                continue;
            }
            let next = cache.next_after(Some(position));
            oldest.extend(next.map(|next| Reverse((next, at))));
            let Some(entry) = view.entries.find_cached(cache, position) else {
                work += ENTRY_WORK;
                continue;
            };
            let key = Key::new(entry.key());
            self.reduce(at, entry.memory_cost_under(&key));
            // most likely, that record evicts it
            if is_locked(&key) {
                continue;
            }
            work += ENTRY_WORK + key.as_bytes().len();
            counts[at] += u64::from(entry.is_live(view.now));
            eviction.remove(view, &events, key, &entry);
        }
        for (cache, keys) in caches.iter().zip(counts).filter(|(_, keys)| *keys > 0) {
            let app = cache.rule.app.clone();
            let count = Notification::Evicted { app, keys };
            eviction.change.effects.push(Effect::Notify(count));
        }
        eviction
    }
}

impl Eviction {
    /// Whether this `Op` must wait for the next eviction, because it may write to a cache that is still too large.
    pub fn holds_back(&self, op: &Op) -> bool {
        let may_write_to = |keys: &AppKeys| {
            op.commands()
                .is_some_and(|commands| commands.scope.keys().overlaps(keys))
        };
        self.unfinished.iter().any(may_write_to)
    }

    /// Unlike `DEL`, it leaves no record for imports, which would need memory itself.
    fn remove(
        &mut self,
        view: &mut Overlay<'_>,
        events: &EnabledKeyspaceEvents,
        key: Key,
        entry: &Entry,
    ) {
        view.stage_eviction(&key);
        let effects = &mut self.change.effects;
        effects.push(Effect::Remove(key.clone()));
        if !entry.is_live(view.now) {
            // the sweep will not find it any more
            effects.extend(expiry_events(view, &key, entry));
        } else if let Some((db, raw)) = split_database(key.as_bytes()) {
            let flags = events.flags_for(db, raw);
            effects.extend(event_messages(&flags, KeyspaceEvent::EVICTED, db, raw));
        }
        self.keys.push(key);
    }
}

/// The bytes that the store has for all apps: what others have left, or else the apps' reserve.
fn limit_of_all_apps(view: &Overlay<'_>) -> u64 {
    let entries = view.entries;
    let of_others = entries
        .used_bytes()
        .saturating_sub(entries.bytes_used_by_apps());
    let unreserved = view.memory_percent(100 - SIGN_IN_RESERVE_PERCENT);
    let reserve = view.memory_percent(APPS_RESERVE_PERCENT);
    unreserved.saturating_sub(of_others).max(reserve)
}
