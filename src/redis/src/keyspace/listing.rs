//! Listing: runs the commands that list or count keys: `SCAN`, `KEYS`, `DBSIZE`, `RANDOMKEY`, and the counts of `INFO`.
//!
//! A page of `SCAN` or a small database is read at once. A large one is read off the async threads, while
//! records are applied. It is read again if a bulk change has written to it meanwhile. If that keeps happening,
//! the leader runs the command as a transaction, for which the app's writes wait.

use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::SCAN_PAGE_WORK;
use sojourn_store::decide::redis::{CommandReader, DATABASES, DatabaseStats, WorkLimit};
use sojourn_store::state::{AppKeys, Entries, KeyTable};

use super::fairness::run_blocking;
use super::transaction::submit_transaction;
use super::{Call, Keyspace, Reply, Scope};

/// How long the counts of an app with many keys are used again.
const COUNTS_CACHE_TIME: Duration = Duration::from_secs(10);
/// Most apps whose key counts are cached.
const CACHED_COUNTS_MAX: usize = 256;
/// Up to this many entries are counted on the async thread.
const INLINE_ENTRIES_MAX: usize = 2_000;
/// How often this node reads a large database, if bulk changes keep writing to it.
const READS_MAX: usize = 3;

/// Key counts of all databases.
type AllDatabaseStats = [DatabaseStats; DATABASES as usize];

/// The key counts of large apps, each with the time of the count. Many clients send `INFO` whenever they connect.
#[derive(Default)]
pub struct KeyCounts(Mutex<Vec<(AppKeys, Instant, AllDatabaseStats)>>);

impl KeyCounts {
    fn get(&self, keys: &AppKeys) -> Option<AllDatabaseStats> {
        let mut all = self.0.lock();
        all.retain(|(_, counted_at, _)| counted_at.elapsed() < COUNTS_CACHE_TIME);
        let found = all.iter().find(|(counted, _, _)| counted == keys);
        found.map(|(_, _, counts)| *counts)
    }

    fn put(&self, keys: &AppKeys, counts: AllDatabaseStats) {
        let mut all = self.0.lock();
        if all.len() >= CACHED_COUNTS_MAX {
            all.remove(0);
        }
        all.push((keys.clone(), Instant::now(), counts));
    }
}

impl Keyspace {
    /// Runs a command that lists or counts keys.
    pub(super) async fn run_listing(&self, scope: &Scope, call: &Call) -> Result<Reply> {
        // a pipeline may have many of these
        self.yield_fairly(scope).await;
        if self.are_reads_fresh() {
            self.ensure_fresh().await?;
        } else {
            self.catch_up_if_stale().await?;
        }
        if let Some(reply) = list_briefly(self, scope, call).await? {
            return Ok(reply);
        }
        let _lock = self.slow_read_locks.lock(scope).await;
        for _ in 0..READS_MAX {
            let before = find_last_bulk_change(self, scope).await?;
            let now = self.settled_time(scope).await?;
            let call = call.clone();
            let reply = self
                .scan_entries(scope, now, move |reader| reader.run_listing(&call))
                .await?;
            if find_last_bulk_change(self, scope).await? == before {
                return Ok(reply);
            }
        }
        list_at_leader(self, scope, call).await
    }

    /// Reads the entries of a scope as they are at `now`, off the async threads.
    pub(super) async fn scan_entries<T: Send + 'static>(
        &self,
        scope: &Scope,
        now: Millis,
        read: impl FnOnce(CommandReader<'_>) -> T + Send + 'static,
    ) -> Result<T> {
        self.state.read_keys(scope.keys(), || ()).await?;
        let generation = self.state.generation();
        let scope = scope.clone();
        let unix_epoch = self.log.unix_epoch();
        let read = move || {
            read(
                CommandReader::new(&generation.entries, &scope, now * 1_000)
                    .with_unix_epoch(unix_epoch),
            )
        };
        run_blocking(read).await
    }

    /// Key counts of each database on this node, for the keys that a scope may access. With many
    /// keys, the counts are cached.
    pub async fn database_stats(&self, scope: &Scope) -> Result<AllDatabaseStats> {
        let count_briefly = || {
            let generation = self.state.current();
            has_few_entries(&generation.entries, scope)
                .then(|| self.reader(&generation, scope).database_stats())
        };
        if let Some(counts) = self.state.read_keys(scope.keys(), count_briefly).await? {
            return Ok(counts);
        }
        if let Some(counts) = self.key_counts.get(scope.keys()) {
            return Ok(counts);
        }
        // another client of the app may have counted them in the meantime
        let _lock = self.slow_read_locks.lock(scope).await;
        if let Some(counts) = self.key_counts.get(scope.keys()) {
            return Ok(counts);
        }
        let counts = scan_undisturbed(self, scope, |reader| reader.database_stats()).await?;
        self.key_counts.put(scope.keys(), counts);
        Ok(counts)
    }
}

/// Like [`Keyspace::scan_entries`], but finds all of a bulk change or nothing.
pub(super) async fn scan_undisturbed<T: Send + 'static>(
    keyspace: &Keyspace,
    scope: &Scope,
    read: fn(CommandReader<'_>) -> T,
) -> Result<T> {
    for _ in 0..READS_MAX {
        let before = find_last_bulk_change(keyspace, scope).await?;
        let found = keyspace.scan_entries(scope, keyspace.now(), read).await?;
        if find_last_bulk_change(keyspace, scope).await? == before {
            return Ok(found);
        }
    }
    let why = "bulk work keeps changing the app's keys\nhint: try again, or stop the app first";
    Err(Error::Unavailable(why.into()))
}

/// Runs the command between two records; `None` if it needs more work than a page of `SCAN`.
async fn list_briefly(keyspace: &Keyspace, scope: &Scope, call: &Call) -> Result<Option<Reply>> {
    let mut settled_time = None;
    loop {
        let read = move || {
            let generation = keyspace.state.current();
            let reader = keyspace
                .reader(&generation, scope)
                .with_settled_time(settled_time);
            let work = WorkLimit::new(SCAN_PAGE_WORK);
            let reply = reader.try_with_txn(&work, |txn| txn.read(call));
            (reply, work.is_exceeded())
        };
        let (reply, is_too_much) = keyspace.state.read_keys(scope.keys(), read).await?;
        if is_too_much {
            return Ok(None);
        }
        if reply.is_some() {
            return Ok(reply);
        }
        settled_time = Some(keyspace.settled_time(scope).await?);
    }
}

/// Runs the command as a transaction, which no write can disturb.
async fn list_at_leader(keyspace: &Keyspace, scope: &Scope, call: &Call) -> Result<Reply> {
    let calls = vec![call.clone()];
    match submit_transaction(&*keyspace.log, scope, calls, Vec::new(), None).await {
        Ok(result) => result
            .into_last_reply()
            .ok_or_else(|| Error::Internal("a listing has no reply".to_owned())),
        // a read changes nothing, so the client may repeat it
        Err(Error::OutcomeUnknown) => Err(Error::Unavailable("the leader did not answer".into())),
        Err(error) => Err(error),
    }
}

/// The last one in any database of the client. Waits until it is complete.
async fn find_last_bulk_change(keyspace: &Keyspace, scope: &Scope) -> Result<Option<u64>> {
    let find = || {
        let entries = &keyspace.state.current().entries;
        let tables = (0..DATABASES).map(|db| KeyTable::Keys(scope.database_at(db)));
        tables.map(|table| entries.last_bulk_change(table)).max()?
    };
    keyspace.state.read_keys(scope.keys(), find).await
}

fn has_few_entries(entries: &Entries, scope: &Scope) -> bool {
    let count = |db| entries.count_table(KeyTable::Keys(scope.database_at(db)));
    (0..DATABASES).map(count).sum::<usize>() <= INLINE_ENTRIES_MAX
}
