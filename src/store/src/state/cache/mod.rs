//! Cache: sessions and all other keys, in a moka cache that only the log changes.
//!
//! moka removes expired entries by its own clock, and at least a minute late; sessions stay longer,
//! because late saves are recognized by them. What counts is the deadline in the entry: every
//! reader compares it with cluster time. moka has no capacity limit, because only the
//! leader may choose what to evict. Large collections are removed by the stamps in the log instead: a node that was
//! cut off for long still needs them, to apply the edits that it has missed.
//!
//! The cache finds an entry by a hash of 16 bytes. The key itself is inside the entry, so that each
//! entry needs one allocation besides moka's own.
//!
//! [`Entries`] also updates what is derived from the entries: the keys of each database (`database_index`),
//! sessions by owner and user (`user_sessions`, `sessions`), emails
//! and grants (`key_index`), session `epochs`, memory by owner (`memory_usage`, `app_usage`,
//! `client_usage`), the order of deadlines (`expiry_queue`), the order of evictions (`app_caches`) and the last writes of missing keys
//! (`recent_writes`). A `large_collection` is a `rope`, which a `collection_edit` changes, and in which
//! `hashed_members` finds a name. `hash_fields` reads the sessions that are hashes.

pub(super) mod app_caches;
mod app_usage;
mod client_usage;
pub(super) mod collection_edit;
pub(super) mod database_index;
pub(super) mod epochs;
mod expiry_queue;
mod hash_fields;
pub(crate) mod hashed_members;
mod key_hash;
mod key_index;
pub(super) mod large_collection;
pub(crate) mod memory_usage;
mod recent_writes;
pub(super) mod rope;
pub(super) mod session_tally;
pub(super) mod sessions;
mod time_replies;
pub(super) mod user_sessions;

use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher as _, BuildHasherDefault};
use std::ops::Bound;
use std::sync::atomic::{AtomicBool, AtomicI64, AtomicU64, Ordering};
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use arc_swap::ArcSwapOption;
use foldhash::quality::RandomState;
use moka::Expiry;
use moka::notification::RemovalCause;
use moka::sync::Cache;
use parking_lot::{Mutex, MutexGuard, RwLock};
use sojourn_base::clock::Millis;

use super::format::ClusterFormat;
use super::{
    AppKeys, AppRecord, CollectionEdit, Effect, Entry, Key, NEVER, SessionRules, codec, key,
};
use app_caches::AppCaches;
use app_usage::AppUsage;
use database_index::{DatabaseIndex, KeyTable};
use epochs::Epochs;
use expiry_queue::ExpiryQueue;
use key_hash::{KeyHash, NoOpHasher};
use key_index::KeyIndex;
use memory_usage::{MemoryOwner, MemoryUsage, memory_cost};
use recent_writes::RecentWrites;
use session_tally::SessionTally;
use sessions::StoredSessions;
use time_replies::TimeReplies;
use user_sessions::{Positions, SessionPosition, UserSessionIndex};

/// The shortest time between the moment until which an entry is kept and its removal by moka.
const GRACE_MS: i64 = 60_000;
/// Prefix of the keys of settings.
const SETTING_PREFIX: &[u8] = b"\0setting:";
/// How often moka removes expired entries.
const SWEEP_INTERVAL: Duration = Duration::from_millis(50);

thread_local! {
    /// If this thread's last insertion has replaced an entry: where that was among the sessions. moka calls its listener
    /// within the insertion, under the lock of the key, so a write needs no lookup of its own.
    static REPLACED: Cell<Option<Positions>> = const { Cell::new(None) };
}

type EntryCache = Cache<KeyHash, Entry, BuildHasherDefault<NoOpHasher>>;

pub struct Entries {
    cache: EntryCache,
    hash_seeds: [RandomState; 2],
    pub(super) databases: Arc<DatabaseIndex>,
    user_sessions: Arc<UserSessionIndex>,
    tally: Arc<SessionTally>,
    /// The decoded setting.
    session_rules: ArcSwapOption<SessionRules>,
    epochs: Epochs,
    usage: Arc<MemoryUsage>,
    app_caches: Arc<AppCaches>,
    expiry_queue: ExpiryQueue,
    recent_writes: Mutex<RecentWrites>,
    log_time: Arc<AtomicI64>,
    settled_time: AtomicI64,
    keeps_idle_sessions: Arc<AtomicBool>,
    /// Number of apps' keys that have expired.
    expired_total: Arc<AtomicU64>,
    /// Copies of all settings, which have no deadline. The leader reads several of them for each
    /// write, and a lookup in the cache takes longer, above all if the key does not exist.
    settings: RwLock<BTreeMap<Key, Entry>>,
    /// The keys of all apps' records.
    apps: RwLock<BTreeSet<Key>>,
    /// The keys of the mails that wait to be sent.
    mails: Arc<KeyIndex>,
    /// The keys of all grants.
    grants: Arc<KeyIndex>,
    /// Until when each large collection is kept, and the hash of its key.
    large: Arc<Mutex<BTreeSet<(Millis, KeyHash)>>>,
    /// Number of applied writes. Each is counted once readers can see it.
    pub(super) writes: AtomicU64,
    /// The same for internal keys only.
    pub(super) internal_writes: AtomicU64,
    /// Scripts see much of each random number, so these come from a keyed hash that reveals nothing of `hash_seeds`.
    random_key: std::hash::RandomState,
    /// Number of random numbers drawn so far.
    random_counter: AtomicU64,
    pub(crate) time_replies: TimeReplies,
    /// Stops the sweeper thread when dropped.
    _alive: Arc<()>,
}

impl Default for Entries {
    fn default() -> Self {
        Self::new()
    }
}

impl Entries {
    /// Creates an empty store and starts its sweeper thread.
    pub fn new() -> Self {
        let user_sessions: Arc<UserSessionIndex> = Arc::default();
        let log_time: Arc<AtomicI64> = Arc::default();
        let keeps_idle_sessions: Arc<AtomicBool> = Arc::default();
        let usage: Arc<MemoryUsage> = Arc::default();
        let expired_total: Arc<AtomicU64> = Arc::default();
        let [mails, grants] =
            [key::MAIL_PREFIX, key::GRANT_PREFIX].map(|prefix| Arc::new(KeyIndex::new(prefix)));
        let large: Arc<Mutex<BTreeSet<_>>> = Arc::default();
        let large_index = large.clone();
        let databases: Arc<DatabaseIndex> = Arc::default();
        let database_index = databases.clone();
        let sessions = user_sessions.clone();
        let tally: Arc<SessionTally> = Arc::default();
        let doubts = tally.clone();
        let memory = usage.clone();
        let app_caches: Arc<AppCaches> = Arc::default();
        let caches = app_caches.clone();
        let indexes = [mails.clone(), grants.clone()];
        let expired = expired_total.clone();
        let now = log_time.clone();
        let cache = Cache::builder()
            .expire_after(DelayedExpiry {
                keeps_idle_sessions: keeps_idle_sessions.clone(),
                log_time: log_time.clone(),
            })
            .eviction_listener(move |hash: Arc<KeyHash>, entry: Entry, cause| {
                memory.subtract(&entry);
                caches.remove(*hash, &entry);
                doubts.change(&entry, -1);
                let has_expired =
                    entry.deadline() <= now.load(Ordering::Relaxed) && !entry.is_tombstone();
                if has_expired && !entry.is_trace() && key::split_database(entry.key()).is_some() {
                    expired.fetch_add(1, Ordering::Relaxed);
                }
                if entry.large().is_some() {
                    large_index.lock().remove(&(entry.kept_until(), *hash));
                }
                let positions = SessionPosition::all_of(&entry);
                if cause == RemovalCause::Replaced {
                    REPLACED.set(Some(positions));
                } else {
                    database_index.remove(entry.key(), *hash);
                    for position in positions.into_iter().flatten() {
                        sessions.remove(position, *hash);
                    }
                    indexes.iter().for_each(|index| index.remove(entry.key()));
                }
            })
            .build_with_hasher(BuildHasherDefault::default());
        let alive = Arc::new(());
        spawn_sweeper(cache.clone(), Arc::downgrade(&alive));
        Self {
            cache,
            hash_seeds: [RandomState::default(), RandomState::default()],
            databases,
            user_sessions,
            tally,
            session_rules: ArcSwapOption::empty(),
            epochs: Epochs::default(),
            usage,
            app_caches,
            expiry_queue: ExpiryQueue::default(),
            recent_writes: Mutex::default(),
            log_time,
            settled_time: AtomicI64::new(0),
            keeps_idle_sessions,
            expired_total,
            settings: RwLock::default(),
            apps: RwLock::default(),
            mails,
            grants,
            large,
            writes: AtomicU64::new(0),
            internal_writes: AtomicU64::new(0),
            random_key: std::hash::RandomState::new(),
            random_counter: AtomicU64::new(0),
            time_replies: TimeReplies::default(),
            _alive: alive,
        }
    }

    /// The entry of a key, even if it has expired or is a tombstone.
    pub fn get(&self, key: &Key) -> Option<Entry> {
        self.get_raw(key.as_bytes())
    }

    /// Like [`get`](Self::get), by the bytes of the key.
    pub fn get_raw(&self, key: &[u8]) -> Option<Entry> {
        if key.starts_with(SETTING_PREFIX) {
            return self.settings.read().get(key).cloned();
        }
        self.cache
            .get(&self.hash_key(key))
            .filter(|entry| entry.key() == key)
    }

    /// The session epoch of a user. Each request of a signed-in user reads it.
    pub fn epoch(&self, user: &str) -> u64 {
        self.epochs.get(user)
    }

    fn hash_key(&self, key: &[u8]) -> KeyHash {
        KeyHash([
            self.hash_seeds[0].hash_one(key),
            self.hash_seeds[1].hash_one(key),
        ])
    }

    /// A random number, for scripts and for commands that pick random members. The result is decided by the leader;
    /// applying never uses this.
    pub(crate) fn next_random(&self) -> u64 {
        self.random_key
            .hash_one(self.random_counter.fetch_add(1, Ordering::Relaxed))
    }

    pub(crate) fn recent_writes(&self) -> MutexGuard<'_, RecentWrites> {
        self.recent_writes.lock()
    }

    /// Notes that the log is applied up to `index`, also if its last entries had no writes.
    pub fn advance_recent_writes(&self, index: u64) {
        self.recent_writes().advance_to(index);
    }

    /// A log index after which an app's key has not been written.
    pub(crate) fn unchanged_since(&self, key: &Key) -> u64 {
        let hash = self.hash_seeds[0].hash_one(key.as_bytes());
        self.recent_writes().unchanged_since(hash)
    }

    /// Applies an effect of the record with this log index.
    pub fn apply(&self, effect: &Effect, index: u64) {
        if let Some(key) = effect.key()
            && !key.is_internal()
        {
            let hash = self.hash_seeds[0].hash_one(key.as_bytes());
            self.recent_writes().add(hash, index);
        }
        match effect {
            Effect::Put(key, entry) => self.put(key, entry, index),
            Effect::Remove(key) => self.remove(key),
            Effect::Notify(_) => {}
            Effect::Edit(key, edit) => self.edit(key, edit, index),
        }
        if let Some(key) = effect.key() {
            self.writes.fetch_add(1, Ordering::Release);
            // a lane's record and the parts of bulk work come with the writes of apps
            let is_from_app = key.is_lane() || key.is_deferred();
            if key.is_internal() && !is_from_app {
                self.internal_writes.fetch_add(1, Ordering::Release);
                if key.is_cache_rules() {
                    self.follow_cache_rules();
                }
            }
        }
    }

    pub(super) fn edit(&self, key: &Key, edit: &CollectionEdit, index: u64) {
        let Some(entry) = edit.result(key, |base| self.get(base)) else {
            tracing::error!(
                index,
                "the log changes a large collection that this node lacks; hint: replace this node"
            );
            return self.remove(key);
        };
        self.put(key, &entry, index);
    }

    /// Stores an entry, and replaces any other. `index` is the log index of the write.
    pub fn put(&self, key: &Key, entry: &Entry, index: u64) {
        let entry = entry.with_key(key, index);
        let hash = self.hash_key(key.as_bytes());
        let index = &self.user_sessions;
        let after = SessionPosition::all_of(&entry);
        REPLACED.set(None);
        self.insert(hash, entry);
        let replaced = REPLACED.take();
        // afterwards: until the insertion, moka may remove an expired entry of this key, and its row
        if replaced.is_none() {
            self.databases.add(key.as_bytes(), hash);
        }
        let before = replaced.unwrap_or([None; 2]);
        let added = after.iter().filter(|position| !before.contains(position));
        added
            .flatten()
            .for_each(|position| index.add(*position, hash));
        let removed = before.iter().filter(|position| !after.contains(position));
        removed
            .flatten()
            .for_each(|position| index.remove(*position, hash));
    }

    /// Stores an entry that contains its key. Only for filling an empty store: it does not look for
    /// a replaced session.
    pub(crate) fn load(&self, entry: Entry) {
        let hash = self.hash_key(entry.key());
        self.databases.add(entry.key(), hash);
        for position in SessionPosition::all_of(&entry).into_iter().flatten() {
            self.user_sessions.add(position, hash);
        }
        self.insert(hash, entry);
    }

    fn insert(&self, hash: KeyHash, entry: Entry) {
        self.log_time.fetch_max(entry.stamp(), Ordering::Relaxed);
        let deadline = entry.deadline();
        let due_at = entry.due_at();
        let is_queued = deadline != NEVER && self.expiry_queue.is_enabled();
        let replaced = is_queued.then(|| self.cache.get(&hash)).flatten();
        let replaced = replaced.filter(|old| !old.is_tombstone());
        let replaced_due_at = replaced.map(|old| old.due_at());
        self.usage.add(&entry);
        self.tally.change(&entry, 1);
        let app = entry
            .key()
            .starts_with(key::APP_PREFIX.as_bytes())
            .then(|| Key::new(entry.key()));
        let keys_of = |entry: &Entry| AppRecord::decode(entry.value()).map(|app| app.keys);
        let keeps_keys = app
            .as_ref()
            .is_some_and(|key| self.get(key).and_then(|old| keys_of(&old)) == keys_of(&entry));
        let epoch_entry = entry
            .key()
            .starts_with(key::EPOCH_PREFIX.as_bytes())
            .then(|| entry.clone());
        [&self.mails, &self.grants]
            .iter()
            .for_each(|index| index.add(entry.key()));
        if entry.key().starts_with(SETTING_PREFIX) {
            self.put_setting(&entry);
        }
        let large_until = entry.large().map(|_| entry.kept_until());
        let may_be_cached = self.app_caches.has_any().then(|| entry.clone());
        self.cache.insert(hash, entry);
        if let Some(entry) = may_be_cached {
            self.app_caches.add(hash, &entry);
        }
        self.expiry_queue.insert(hash, due_at, replaced_due_at);
        // afterwards: the listener has removed the replaced version, which may have had the same deadline
        if let Some(kept_until) = large_until {
            self.large.lock().insert((kept_until, hash));
        }
        if let Some(entry) = epoch_entry {
            self.epochs.put(&entry);
        }
        if let Some(key) = app {
            let is_new = self.apps.write().insert(key);
            if is_new || !keeps_keys {
                self.usage.invalidate_apps()
            } else {
                self.usage.by_app.bump_version()
            }
        }
    }

    fn put_setting(&self, entry: &Entry) {
        let key = Key::new(entry.key());
        let [rules_key, judged_key] = [Key::session_rules(), Key::judged_revision()];
        let concerns_rules = key == rules_key || key == judged_key;
        let mut settings = self.settings.write();
        settings.insert(key, entry.clone());
        if concerns_rules {
            let value_of = |key: &Key| settings.get(key).map(Entry::value);
            let rules = value_of(&rules_key)
                .and_then(|stored| SessionRules::decode(stored, value_of(&judged_key)));
            self.session_rules.store(rules.map(Arc::new));
        }
    }

    pub fn remove(&self, key: &Key) {
        self.epochs.remove(key.as_bytes());
        self.cache.invalidate(&self.hash_key(key.as_bytes()));
        if key.as_bytes().starts_with(SETTING_PREFIX) {
            self.settings.write().remove(key);
        }
        if key.as_bytes().starts_with(key::APP_PREFIX.as_bytes()) {
            self.apps.write().remove(key);
            self.usage.invalidate_apps();
        }
    }

    /// Returns the keys that are [due](Entry::due_at) by `now`, at most `max`, without
    /// tombstones. A key can be listed twice. The first call sorts the deadlines of all entries. The order is then kept up to
    /// date until [`disable_expiry_queue`](Self::disable_expiry_queue).
    pub fn take_due(&self, now: Millis, max: usize) -> Vec<Key> {
        let all = || {
            self.cache
                .iter()
                .map(|(hash, entry)| (*hash, entry.due_at()))
                .collect()
        };
        // tombstones must not count: the caller takes fewer than `max` keys for the last ones
        let entry_of = |hash: KeyHash| self.cache.get(&hash).filter(|entry| !entry.is_tombstone());
        let due = self.expiry_queue.take_due(now, max, all, |hash| {
            entry_of(hash).map(|entry| entry.due_at())
        });
        due.into_iter()
            .filter_map(entry_of)
            .map(|entry| Key::new(entry.key()))
            .collect()
    }

    /// Frees the sorted deadlines. The next call of [`take_due`](Self::take_due) sorts them again.
    pub fn disable_expiry_queue(&self) {
        self.expiry_queue.disable();
    }

    /// Call at each poll while no client wants notifications. After a minute of such calls, the
    /// sorted deadlines are freed.
    pub fn disable_expiry_queue_if_unused(&self) {
        self.expiry_queue.disable_if_unused();
    }

    /// Number of changes to apps so far. Callers that cache apps compare it.
    pub fn apps_version(&self) -> u64 {
        self.usage.by_app.version()
    }

    /// The keys and entries of all [script bundles](crate::migrate::script_bundle).
    pub fn script_bundles(&self) -> Vec<(Key, Entry)> {
        let settings = self.settings.read();
        let bundles = settings
            .iter()
            .filter(|(key, _)| key.scripts_app().is_some());
        bundles
            .map(|(key, entry)| (key.clone(), entry.clone()))
            .collect()
    }

    /// The prefixes that have a [marker](Key::untouched_import) in this namespace.
    pub fn untouched_prefixes(&self, namespace: Option<&str>) -> Vec<String> {
        let start = key::UNTOUCHED_IMPORT_PREFIX.as_bytes();
        self.settings_with_prefix(start)
            .iter()
            .map(|marker| &marker.key()[start.len()..])
            .filter_map(|rest| str::from_utf8(rest).ok()?.split_once(':'))
            .filter(|(name, _)| *name == namespace.unwrap_or_default())
            .map(|(_, prefix)| prefix.to_owned())
            .collect()
    }

    /// In the order of their keys.
    pub(super) fn settings_with_prefix(&self, prefix: &[u8]) -> Vec<Entry> {
        let settings = self.settings.read();
        settings
            .range::<[u8], _>((Bound::Included(prefix), Bound::Unbounded))
            .take_while(|(key, _)| key.as_bytes().starts_with(prefix))
            .map(|(_, entry)| entry.clone())
            .collect()
    }

    pub fn apps(&self) -> Vec<AppRecord> {
        let apps = self.apps.read();
        apps.iter()
            .filter_map(|key| AppRecord::decode(self.get(key)?.value()))
            .collect()
    }

    /// The mails that wait to be sent, with their ids, in the order of the ids. Expired ones may be
    /// among them.
    pub fn mails(&self) -> Vec<(String, Entry)> {
        let keys = self.mails.list("");
        keys.iter()
            .filter_map(|key| Some((key.mail_id()?.to_owned(), self.get(key)?)))
            .collect()
    }

    /// Number of mails that wait to be sent. Expired ones count until they are removed.
    pub fn mail_count(&self) -> usize {
        self.mails.len()
    }

    /// All grants with their ids, in the order of the ids. Expired ones may be among them.
    pub fn grants(&self) -> Vec<(String, Entry)> {
        self.grants_with_prefix("")
    }

    /// The grants whose ids begin with `id_start`. They are found without a look at the others.
    pub fn grants_with_prefix(&self, id_start: &str) -> Vec<(String, Entry)> {
        self.iter_grants_from(id_start, "").collect()
    }

    /// Like [`grants_with_prefix`](Self::grants_with_prefix), from the first id that does not sort
    /// before `id_start` and `rest`. Looks only at the grants that the caller takes.
    pub fn iter_grants_from(
        &self,
        id_start: &str,
        rest: &str,
    ) -> impl Iterator<Item = (String, Entry)> + '_ {
        let keys = self.grants.iter_from(id_start, rest);
        keys.filter_map(|key| Some((key.grant_id()?.to_owned(), self.get(&key)?)))
    }

    /// Number of grants. Expired ones count until they are removed.
    pub fn grant_count(&self) -> usize {
        self.grants.len()
    }

    /// Number of apps' keys that have expired. A key is counted when moka removes it: a minute
    /// after its deadline, or after 1 % of its lifetime if that is longer. Sessions are counted
    /// later ([`Entry::kept_until`]).
    pub fn expired_count(&self) -> u64 {
        self.expired_total.load(Ordering::Relaxed)
    }

    /// Whether any app may use the Redis port.
    pub fn has_apps(&self) -> bool {
        // a record that cannot be decoded counts: without apps, clients may need no password
        let has_access = |entry: &Entry| {
            AppRecord::decode(entry.value()).is_none_or(|app| app.has_redis_access())
        };
        self.apps
            .read()
            .iter()
            .any(|key| self.get(key).as_ref().is_some_and(has_access))
    }

    /// Bytes that the app with these keys uses, as `memory_max` counts them, without the sessions
    /// that Sojourn created; 0 if there is no such app.
    pub fn bytes_used_by_app(&self, keys: &AppKeys) -> u64 {
        self.bytes_in(&self.usage.by_app, keys, |entry| {
            entry.owner(entry.key()) == MemoryOwner::Apps
        })
    }

    /// The part of [`bytes_used_by_app`](Self::bytes_used_by_app) that records deletions for later imports.
    pub fn bytes_of_import_records(&self, keys: &AppKeys) -> u64 {
        self.bytes_in(&self.usage.import_records, keys, |entry| {
            key::ended_import(entry.key()).is_some()
        })
    }

    /// `is_counted` says which entries `usage` counts.
    fn bytes_in(&self, usage: &AppUsage, keys: &AppKeys, is_counted: fn(&Entry) -> bool) -> u64 {
        let prefixes = match keys {
            AppKeys::Namespace(name) => return usage.bytes_of_namespace(name),
            AppKeys::Prefixes(prefixes) if prefixes.is_empty() => return 0,
            AppKeys::Prefixes(prefixes) => prefixes,
        };
        usage.bytes_of(prefixes, || {
            let prefixes = self
                .apps()
                .iter()
                .filter(|app| !app.keys.prefixes().is_empty())
                .flat_map(|app| app.keys.to_lines())
                .collect();
            let entries = self.iter_entries().filter(is_counted);
            (
                prefixes,
                entries.map(|entry| (entry.clone(), memory_cost(&entry))),
            )
        })
    }

    /// The names of the namespaces that have entries, including those of removed apps.
    pub fn namespaces(&self) -> Vec<String> {
        self.usage.by_app.namespaces()
    }

    /// Bytes of all keys at the Redis port, without the sessions that Sojourn created.
    pub fn bytes_used_by_apps(&self) -> u64 {
        self.usage.bytes_of(MemoryOwner::Apps)
    }

    /// Removes the entries that nobody needs after `now`, and returns how many. Must not run while
    /// entries are stored.
    pub fn remove_expired(&self, now: Millis) -> u64 {
        let expired = self
            .cache
            .iter()
            .filter(|(_, entry)| entry.kept_until() <= now);
        expired
            .inspect(|(hash, _)| self.cache.invalidate(&**hash))
            .count() as u64
    }

    pub fn keeps_idle_sessions(&self) -> bool {
        self.keeps_idle_sessions.load(Ordering::Relaxed)
    }

    /// Stores each session with an idle timeout again, so that the cache computes its removal again.
    pub(super) fn keep_idle_sessions(&self, keeps: bool, apply_lock: &RwLock<()>) {
        self.keeps_idle_sessions.store(keeps, Ordering::Relaxed);
        let all = self.cache.iter();
        for (hash, _) in all.filter(|(_, entry)| entry.lifetime_end() > entry.deadline()) {
            // a record may have replaced or revoked it meanwhile
            let _guard = apply_lock.read();
            if let Some(entry) = self
                .cache
                .get(&*hash)
                .filter(|it| it.session_meta_ref().is_some())
            {
                self.usage.add(&entry);
                self.cache.insert(*hash, entry.clone());
                // moka may have removed it since the lookup
                self.databases.add(entry.key(), *hash);
            }
        }
    }

    /// Removes the large collections whose grace period is over at the stamp of an applied record.
    pub(super) fn remove_expired_collections(&self, stamp: Millis) {
        let due = ..(stamp.saturating_sub(GRACE_MS), KeyHash::MIN);
        let expired: Vec<_> = self.large.lock().range(due).copied().collect();
        for (_, hash) in expired {
            self.cache.invalidate(&hash);
        }
    }

    /// All large collections. Between two records, they are those of one log index.
    pub fn large_collections(&self) -> Vec<Entry> {
        let all: Vec<_> = self.large.lock().iter().copied().collect();
        all.iter()
            .filter_map(|(_, hash)| self.cache.get(hash))
            .collect()
    }

    pub fn sessions(&self) -> StoredSessions<'_> {
        StoredSessions {
            entries: self,
            rules: self.session_rules.load_full(),
        }
    }

    /// The sessions of a user of Sojourn that have not expired by `now`, in no particular order. They may
    /// include sessions that ended with an older epoch.
    pub fn sessions_of_user(&self, user: &str, now: Millis) -> Vec<(Key, Entry)> {
        let sessions = self.sessions();
        let live = |hash: KeyHash| {
            let entry = self.cache.get(&hash)?;
            let is_theirs = entry.is_of_user(user) && !sessions.is_misjudged(&entry);
            (entry.is_live(now) && is_theirs).then(|| (Key::new(entry.key()), entry))
        };
        self.user_sessions
            .key_hashes(user)
            .into_iter()
            .filter_map(live)
            .collect()
    }

    /// All entries, in no particular order. An entry that is replaced meanwhile may be returned in
    /// either version.
    pub fn iter(&self) -> impl Iterator<Item = (Key, Entry)> + '_ {
        self.iter_entries()
            .map(|entry| (Key::new(entry.key()), entry))
    }

    /// Like [`iter`](Self::iter), without copying the keys: each entry contains its own.
    pub fn iter_entries(&self) -> impl Iterator<Item = Entry> + '_ {
        self.cache.iter().map(|(_, entry)| entry)
    }

    /// The entries of a table with their positions, in the order of `SCAN` from the position `from`. They need not be live.
    pub(crate) fn iter_table<'s>(
        &'s self,
        table: KeyTable<'_>,
        from: u32,
    ) -> impl Iterator<Item = (u32, Entry)> + use<'s> {
        let rows = self.databases.iter(table, from);
        rows.filter_map(move |(position, hash)| Some((position, self.cache.get(&hash)?)))
    }

    /// Number of entries in a table. Expired ones and tombstones count until they are removed.
    pub fn count_table(&self, table: KeyTable<'_>) -> usize {
        self.databases.count(table)
    }

    /// The log index of the last change with very many effects that wrote to a table.
    pub fn last_bulk_change(&self, table: KeyTable<'_>) -> Option<u64> {
        self.databases.last_bulk_change(table)
    }

    /// The memory limit of the cluster, in bytes: a setting that every node stores.
    pub fn memory_max(&self) -> u64 {
        let setting = self.get(&Key::setting("memory_max"));
        setting
            .and_then(|e| e.value().try_into().ok().map(u64::from_le_bytes))
            .unwrap_or(u64::MAX)
    }

    /// Bytes in use, as `memory_max` counts them. Expired entries count until they are removed.
    pub fn used_bytes(&self) -> u64 {
        self.usage.all()
    }

    pub(crate) fn bytes_used_by(&self, owner: MemoryOwner) -> u64 {
        self.usage.bytes_of(owner)
    }

    pub fn count(&self) -> u64 {
        self.cache.entry_count()
    }

    /// Number of sessions in the index of users.
    #[cfg(test)]
    pub fn listed_sessions(&self) -> usize {
        self.user_sessions.len()
    }

    /// Makes the counts include all writes so far.
    #[cfg(test)]
    pub fn run_pending_tasks(&self) {
        self.cache.run_pending_tasks();
    }

    /// Sets cluster time to `now`, unless it is later already. The expiry of later writes is
    /// computed from it.
    pub fn advance_log_time(&self, now: Millis) {
        self.log_time.fetch_max(now, Ordering::Relaxed);
    }

    /// The cluster time up to which deadlines are final: every write that these entries lack is decided at this
    /// time or later. Read it before the entries.
    pub fn settled_time(&self) -> Millis {
        self.settled_time.load(Ordering::Acquire)
    }

    /// Sets the [`settled_time`](Self::settled_time), unless it is later already.
    pub fn advance_settled_time(&self, time: Millis) {
        self.settled_time.fetch_max(time, Ordering::AcqRel);
    }

    /// The format that these entries name.
    pub(super) fn format(&self) -> ClusterFormat {
        self.get(&Key::setting("format"))
            .and_then(|entry| codec::decode(entry.value()).ok())
            .unwrap_or_default()
    }
}

/// Removes expired entries in a thread of its own. Otherwise, a single writer could have to remove
/// half a million entries that expire together.
fn spawn_sweeper(cache: EntryCache, alive: Weak<()>) {
    let sweep = move || {
        while alive.strong_count() > 0 {
            cache.run_pending_tasks();
            std::thread::sleep(SWEEP_INTERVAL);
        }
    };
    std::thread::Builder::new()
        .name("sweeper".into())
        .spawn(sweep)
        .expect("start the sweeper thread");
}

/// Tells moka when to remove an entry: when it need no longer be kept, as seen from the latest
/// known cluster time, plus a grace period.
struct DelayedExpiry {
    keeps_idle_sessions: Arc<AtomicBool>,
    log_time: Arc<AtomicI64>,
}

impl DelayedExpiry {
    fn remaining(&self, entry: &Entry) -> Option<Duration> {
        if entry.deadline() == NEVER || entry.large().is_some() {
            return None;
        }
        let now = entry.stamp().max(self.log_time.load(Ordering::Relaxed));
        let mut kept_until = entry.kept_until();
        if self.keeps_idle_sessions.load(Ordering::Relaxed) {
            kept_until = kept_until.max(entry.lifetime_end());
        }
        let remaining = kept_until.saturating_sub(now).max(0);
        let with_grace = remaining.saturating_add(GRACE_MS.max(remaining / 100));
        Some(Duration::from_millis(with_grace.unsigned_abs()))
    }
}

impl Expiry<KeyHash, Entry> for DelayedExpiry {
    fn expire_after_create(&self, _: &KeyHash, entry: &Entry, _: Instant) -> Option<Duration> {
        self.remaining(entry)
    }

    fn expire_after_update(
        &self,
        _: &KeyHash,
        entry: &Entry,
        _: Instant,
        _: Option<Duration>,
    ) -> Option<Duration> {
        self.remaining(entry)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::state::{LATE_SAVE_MS, SessionMeta};

    #[test]
    fn cache_keeps_sessions_until_late_saves_are_over() {
        let expiry = DelayedExpiry {
            log_time: Arc::default(),
            keeps_idle_sessions: Arc::default(),
        };
        let meta = SessionMeta {
            signed_in: None,
            started_at: 0,
            absolute_deadline: 2_000,
            idle_timeout_ms: 1_000,
            remember: false,
            address: String::new(),
            client_label: String::new(),
            authentication: None,
            prefix_len: None,
            reading: None,
            token_subject: None,
            has_grants: false,
        };
        let kept_ms = |entry: &Entry| expiry.remaining(entry).map(|time| time.as_millis() as i64);
        assert_eq!(
            kept_ms(&Entry::session(&meta, b"{}", 1_000, 0)),
            Some(1_000 + LATE_SAVE_MS + GRACE_MS)
        );
        assert_eq!(
            kept_ms(&Entry::plain(b"1", 1_000, 0)),
            Some(1_000 + GRACE_MS)
        );
        let of_app = SessionMeta {
            idle_timeout_ms: 0,
            ..meta
        };
        assert_eq!(
            kept_ms(&Entry::session(&of_app, b"{}", 1_000, 0)),
            Some(1_000 + GRACE_MS)
        );
    }

    /// Entries with a session that has been idle for so long that only the grace period is left.
    fn with_idle_session(key: &Key) -> Entries {
        let meta = SessionMeta {
            signed_in: None,
            started_at: 0,
            absolute_deadline: 86_400_000,
            idle_timeout_ms: 1_000,
            remember: false,
            address: String::new(),
            client_label: String::new(),
            authentication: None,
            prefix_len: None,
            reading: None,
            token_subject: None,
            has_grants: false,
        };
        let entries = Entries::new();
        entries.advance_log_time(1_000 + LATE_SAVE_MS);
        entries.put(key, &Entry::session(&meta, b"{}", 1_000, 0), 1);
        entries
    }

    /// The cache has its own clock, which no test can move.
    #[test]
    #[ignore = "takes a minute (tests/all)"]
    fn kept_sessions_outlast_their_removal_by_the_cache() {
        let key = Key::new("sess:a");
        let lock = RwLock::default();
        let kept = with_idle_session(&key);
        let bytes = kept.used_bytes();
        kept.keep_idle_sessions(true, &lock);
        let released = with_idle_session(&key);
        released.keep_idle_sessions(true, &lock);
        released.keep_idle_sessions(false, &lock);
        let is_removed = (0..180).any(|_| {
            std::thread::sleep(Duration::from_secs(1));
            released.used_bytes() == 0
        });
        assert!(is_removed);
        assert!(kept.get(&key).is_some());
        let table = KeyTable::Keys(key::Database::DEFAULT);
        released.run_pending_tasks();
        assert_eq!(released.count_table(table), 0);
        assert_eq!(kept.count_table(table), 1);
        assert_eq!(kept.used_bytes(), bytes);
    }

    #[test]
    fn index_has_one_row_for_each_stored_key() {
        let entries = Entries::new();
        let db = key::Database::unnamed(3);
        let key = |raw: &str| Key::in_database(db, raw.as_bytes());
        let count = || entries.count_table(KeyTable::Keys(db));
        for raw in ["replaced", "replaced", "removed"] {
            entries.put(&key(raw), &Entry::plain(b"1", NEVER, 0), 1);
        }
        entries.load(Entry::plain(b"1", 1_000, 0).with_key(&key("expired"), 1));
        let record = Key::ended_import(&key("imported"));
        entries.put(&record, &Entry::new_tombstone(NEVER, 0), 1);
        assert_eq!(count(), 3);
        entries.remove(&key("removed"));
        entries.remove_expired(2_000);
        assert_eq!(count(), 1);
        assert_eq!(entries.count_table(KeyTable::ImportRecords(db)), 1);
    }

    #[test]
    fn copied_settings_follow_each_write() {
        let entries = Entries::new();
        let key = Key::setting("x");
        let copied = || entries.settings.read().get(&key).map(Entry::index);
        entries.put(&key, &Entry::plain(b"1", NEVER, 1), 7);
        assert_eq!(
            (copied(), entries.get(&key).map(|entry| entry.index())),
            (Some(7), Some(7))
        );
        entries.remove(&key);
        assert_eq!((copied(), entries.get(&key)), (None, None));
    }

    /// Cluster time may be a little behind the clock by which moka counts.
    #[test]
    fn cache_keeps_entries_beyond_their_deadline() {
        let log_time = Arc::new(AtomicI64::new(1_000));
        let expiry = DelayedExpiry {
            log_time: log_time.clone(),
            keeps_idle_sessions: Arc::default(),
        };
        let remaining_ms = |deadline: Millis| {
            expiry
                .remaining(&Entry::plain(b"", deadline, 1_000))
                .map(|remaining| remaining.as_millis())
        };
        assert_eq!(
            remaining_ms(1_000 + 600_000),
            Some(660_000),
            "a minute longer"
        );
        assert_eq!(
            remaining_ms(1_000 + 100_000_000),
            Some(101_000_000),
            "1 % longer"
        );
        assert_eq!(remaining_ms(NEVER), None);
        let large = Entry::plain(b"", 2_000, 1_000).with_members(Default::default());
        assert_eq!(expiry.remaining(&large), None, "only the log removes it");
        log_time.store(601_000, Ordering::Relaxed);
        assert_eq!(
            remaining_ms(1_000 + 600_000),
            Some(60_000),
            "its deadline counts from cluster time"
        );
    }
}
