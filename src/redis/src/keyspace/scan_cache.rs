//! Scan cache: runs commands that read all keys: `SCAN`, `KEYS`, `DBSIZE`, `RANDOMKEY`.
//!
//! Reading all entries of a large store takes long, so it runs off the async threads. The first
//! page of a `SCAN` sorts all keys; the other pages use that list, which is kept for
//! [`CACHE_TIME`]. A new list is made if the old one has expired, if another `SCAN` begins, or if a
//! `SCAN` continues here that began on another node with a newer list. So every `SCAN` finds the
//! keys that were written before it began.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_base::limits::{KEYS_WORK_MAX, SCAN_PAGE_WORK};
use sojourn_store::decide::redis::{
    CommandReader, DATABASES, DatabaseStats, ListVersion, ScanQuery, SortedKeys, WorkLimit,
};
use sojourn_store::state::AppKeys;

use super::fairness::run_blocking;
use super::{Call, Keyspace, Reply, Scope};

const CACHE_TIME: Duration = Duration::from_secs(10);
/// Cached lists of one app: scans in two databases do not disturb each other.
const LISTS_PER_APP_MAX: usize = 2;
/// Most apps whose key counts are cached.
const CACHED_STATS_MAX: usize = 256;
/// Up to this many entries are read on the async thread.
const INLINE_SCAN_MAX: u64 = 2_000;

/// Key counts of all databases.
type AllDatabaseStats = [DatabaseStats; DATABASES as usize];

#[derive(Default)]
pub struct ScanCache {
    /// Key counts, by the app's prefixes or namespace, with the time of the count.
    stats: Mutex<Vec<(AppKeys, Instant, AllDatabaseStats)>>,
    lists: Mutex<Vec<CachedKeyList>>,
}

struct CachedKeyList {
    db: u8,
    app_keys: AppKeys,
    created: Instant,
    keys: SortedKeys,
}

#[derive(Clone, Copy)]
enum ListFreshness<'a> {
    CreatedSince(Instant),
    /// At least as recent as the list with which this scan began.
    ForScan(&'a ScanQuery),
}

impl ScanCache {
    /// A cached list that is recent enough.
    fn get(&self, scope: &Scope, freshness: ListFreshness<'_>) -> Option<SortedKeys> {
        let is_same_view =
            |cached: &CachedKeyList| cached.db == scope.db && cached.app_keys == *scope.keys();
        let is_new = |cached: &CachedKeyList| match freshness {
            ListFreshness::CreatedSince(time) => cached.created >= time,
            ListFreshness::ForScan(scan) => {
                scan.may_continue_in(&cached.keys) && cached.created.elapsed() < CACHE_TIME
            }
        };
        self.lists
            .lock()
            .iter()
            .find(|cached| is_same_view(cached) && is_new(cached))
            .map(|cached| cached.keys.clone())
    }

    fn remove_expired(&self) {
        self.lists
            .lock()
            .retain(|cached| cached.created.elapsed() < CACHE_TIME);
    }

    /// Caches a list and replaces the old one of the same database. An app that scans many
    /// databases displaces only its own lists.
    fn put(&self, scope: &Scope, created: Instant, list: SortedKeys) {
        let mut lists = self.lists.lock();
        lists.retain(|cached| {
            cached.created.elapsed() < CACHE_TIME
                && (cached.db != scope.db || cached.app_keys != *scope.keys())
        });
        let is_of_app = |cached: &CachedKeyList| cached.app_keys == *scope.keys();
        let count = lists.iter().filter(|cached| is_of_app(cached)).count();
        if count >= LISTS_PER_APP_MAX
            && let Some(oldest) = lists.iter().position(is_of_app)
        {
            lists.remove(oldest);
        }
        lists.push(CachedKeyList {
            db: scope.db,
            app_keys: scope.keys().clone(),
            created,
            keys: list,
        });
    }
}

impl Keyspace {
    /// Runs a command that reads all keys.
    pub(super) async fn run_full_scan(&self, scope: &Scope, call: &Call) -> Result<Reply> {
        let started_at = Instant::now();
        if call
            .spec()
            .is_none_or(|spec| !spec.accepts_arity(call.0.len()))
        {
            let generation = self.state.generation();
            return Ok(self
                .reader(&generation, scope)
                .run(&call.0, &WorkLimit::default()));
        }
        let name = call.0[0].to_ascii_lowercase();
        let args = &call.0[1..];
        let scan = match (name == b"scan")
            .then(|| ScanQuery::parse(args))
            .transpose()
        {
            Ok(scan) => scan,
            Err(error) => return Ok(error),
        };
        let freshness = match &scan {
            Some(scan) if !scan.is_first_page() => ListFreshness::ForScan(scan),
            _ => ListFreshness::CreatedSince(started_at),
        };
        let _lock = self.slow_read_locks.lock(scope).await;
        let list = self.sorted_keys(scope, freshness).await?;
        if name == b"keys" {
            let args = args.to_vec();
            let keys = move || {
                list.match_keys(&args, &WorkLimit::new(KEYS_WORK_MAX))
                    .unwrap_or_else(|error| error)
            };
            return run_blocking(keys).await;
        }
        match scan {
            Some(scan) => read_scan_page(self, scope, &scan, &list).await,
            None if name == b"dbsize" => Ok(Reply::count(list.len())),
            None => Ok(self.reader(&self.state.current(), scope).random_key(&list)),
        }
    }

    /// Reads all entries as they are at `now`, off the async threads if there are many.
    pub(super) async fn scan_entries<T: Send + 'static>(
        &self,
        scope: &Scope,
        now: Millis,
        read: impl FnOnce(CommandReader<'_>) -> T + Send + 'static,
    ) -> Result<T> {
        let generation = self.state.generation();
        let scope = scope.clone();
        let unix_epoch = self.log.unix_epoch();
        let is_small = generation.entries.count() <= INLINE_SCAN_MAX;
        let read = move || {
            read(
                CommandReader::new(&generation.entries, &scope, now * 1_000)
                    .with_unix_epoch(unix_epoch),
            )
        };
        if is_small {
            Ok(read())
        } else {
            run_blocking(read).await
        }
    }

    /// Key counts of each database on this node, for the keys that a scope may access. With many
    /// entries, the counts are cached.
    pub async fn database_stats(&self, scope: &Scope) -> Result<AllDatabaseStats> {
        if self.state.current().entries.count() <= INLINE_SCAN_MAX {
            return self
                .scan_entries(scope, self.log.now(), |reader| reader.database_stats())
                .await;
        }
        let cached_stats = || {
            let mut all_stats = self.scan_cache.stats.lock();
            all_stats.retain(|(_, at, _)| at.elapsed() < CACHE_TIME);
            all_stats
                .iter()
                .find(|(seen, _, _)| seen == scope.keys())
                .map(|(_, _, counts)| *counts)
        };
        if let Some(counts) = cached_stats() {
            return Ok(counts);
        }
        // another client of the app may have counted them in the meantime
        let _lock = self.slow_read_locks.lock(scope).await;
        if let Some(counts) = cached_stats() {
            return Ok(counts);
        }
        let counts = self
            .scan_entries(scope, self.log.now(), |reader| reader.database_stats())
            .await?;
        let mut all_stats = self.scan_cache.stats.lock();
        if all_stats.len() >= CACHED_STATS_MAX {
            all_stats.remove(0);
        }
        all_stats.push((scope.keys().clone(), Instant::now(), counts));
        Ok(counts)
    }

    /// The sorted keys that a scope may access, from the cache or new. The caller must hold the
    /// app's lock for slow reads.
    async fn sorted_keys(&self, scope: &Scope, freshness: ListFreshness<'_>) -> Result<SortedKeys> {
        if let Some(list) = self.scan_cache.get(scope, freshness) {
            return Ok(list);
        }
        let created = Instant::now();
        self.ensure_fresh().await?;
        let now = self.settled_time(scope).await?;
        // taken before the entries are read: the list has at least everything up to this index
        let version = ListVersion::at_index(self.state.applied());
        let list = self
            .scan_entries(scope, now, move |reader| {
                SortedKeys::new(reader.key_names(), version)
            })
            .await?;
        self.scan_cache.put(scope, created, list.clone());
        let scan_cache = self.scan_cache.clone();
        tokio::spawn(async move {
            tokio::time::sleep(CACHE_TIME).await;
            scan_cache.remove_expired();
        });
        Ok(list)
    }
}

async fn read_scan_page(
    keyspace: &Keyspace,
    scope: &Scope,
    scan: &ScanQuery,
    list: &SortedKeys,
) -> Result<Reply> {
    let mut settled_time = None;
    loop {
        let page = keyspace
            .reader(&keyspace.state.current(), scope)
            .with_settled_time(settled_time)
            .try_with_txn(&WorkLimit::new(SCAN_PAGE_WORK), |txn| {
                scan.read_page(txn, list)
            });
        if let Some(page) = page {
            return Ok(page);
        }
        settled_time = Some(keyspace.settled_time(scope).await?);
    }
}
