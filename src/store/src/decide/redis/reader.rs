//! Reader: runs commands that only read, on any node.
//!
//! It sees the entries that this node has applied. `keyspace` first makes sure that they are fresh.

use std::collections::BTreeSet;
use std::ops::Range;

use bytes::Bytes;
use sojourn_base::clock::Millis;
use sojourn_base::limits::{KEYS_WORK_MAX, SLOW_READ_WORK_MAX};

use super::call::Call;
use super::reply::Reply;
use super::scan::{DatabaseStats, KeysByDatabase};
use super::scope::{DATABASES, Scope};
use super::txn::Txn;
use super::watch::WatchedKey;
use super::work_limit::{KEY_STEPS, WorkLimit};
use crate::decide::overlay::Overlay;
use crate::state::{Entries, Entry, KeyTable};

/// Keys that are looked up under one read lock. No record is applied meanwhile.
const KEYS_PER_READ_LOCK: usize = 500;

/// Runs read-only commands on the entries that this node has applied.
#[derive(Clone, Copy)]
pub struct CommandReader<'a> {
    pub entries: &'a Entries,
    pub scope: &'a Scope,
    /// The time by which keys expire.
    now: Millis,
    /// Whether no renewal that was decided before `now` can be in flight.
    is_settled: bool,
    /// The time for `TIME`, in microseconds.
    now_us: i64,
    /// See `ReplicatedLog::unix_epoch`.
    unix_epoch: Millis,
}

impl<'a> CommandReader<'a> {
    /// A reader at this cluster time, in microseconds.
    pub fn new(entries: &'a Entries, scope: &'a Scope, now_us: i64) -> Self {
        Self {
            entries,
            scope,
            now: now_us / 1_000,
            is_settled: false,
            now_us,
            unix_epoch: 0,
        }
    }

    pub fn with_unix_epoch(self, unix_epoch: Millis) -> Self {
        Self { unix_epoch, ..self }
    }

    /// With a time, the reader judges deadlines by it and meets no unsettled expiry.
    pub fn with_settled_time(self, time: Option<Millis>) -> Self {
        let Some(time) = time else { return self };
        Self {
            now: time.max(self.entries.settled_time()),
            is_settled: true,
            ..self
        }
    }

    fn overlay(&self) -> Overlay<'a> {
        let mut overlay = Overlay::new(self.entries, self.now)
            .with_now_us(self.now_us)
            .with_unix_epoch(self.unix_epoch);
        if self.is_settled {
            overlay.settled_time = self.now;
        }
        overlay
    }

    /// Calls `read` with a transaction, in which it may run any number of commands. Effects are
    /// dropped.
    pub fn with_txn<T>(&self, work: &WorkLimit, read: impl FnOnce(&mut Txn<'_, '_>) -> T) -> T {
        read(&mut Txn::new(&mut self.overlay(), self.scope, work))
    }

    /// Like [`with_txn`](Self::with_txn); `None` if the result depends on an unsettled expiry.
    pub fn try_with_txn<T>(
        &self,
        work: &WorkLimit,
        read: impl FnOnce(&mut Txn<'_, '_>) -> T,
    ) -> Option<T> {
        self.with_txn(work, |txn| {
            let result = read(txn);
            (!txn.has_met_unsettled_expiry.get()).then_some(result)
        })
    }

    pub fn run(&self, call: &[Bytes], work: &WorkLimit) -> Reply {
        self.with_txn(work, |txn| txn.read(&Call::from_client(call.to_vec())))
    }

    /// Runs a read-only command that may take long, while records are applied. The guard of `lock`
    /// is held only while the command's keys are looked up: `KEYS_PER_READ_LOCK` at a time, and then those that
    /// were written meanwhile, so that all are from one moment. `None` if `lock` gives no guard, or if the reply
    /// depends on an unsettled expiry.
    pub fn run_slow<G>(&self, call: &Call, lock: impl Fn() -> Option<G>) -> Option<Reply> {
        let mut overlay = self.overlay();
        let keys = call
            .spec()
            .and_then(|spec| spec.keys_of(&call.0))
            .unwrap_or_default();
        let keys = Vec::from_iter(keys.iter().map(|raw| self.scope.key(raw)));
        let mut first_index = None;
        for chunk in keys.chunks(KEYS_PER_READ_LOCK) {
            let _guard = lock()?;
            first_index.get_or_insert_with(|| self.entries.recent_writes().index());
            chunk.iter().for_each(|key| overlay.pin(key.clone()));
        }
        if let Some(index) = first_index.filter(|_| keys.len() > KEYS_PER_READ_LOCK) {
            let _guard = lock()?;
            let written = keys
                .iter()
                .filter(|key| self.entries.unchanged_since(key) > index);
            written.for_each(|key| overlay.pin(key.clone()));
        }
        let work = WorkLimit::new(SLOW_READ_WORK_MAX);
        let mut txn = Txn::new(&mut overlay, self.scope, &work);
        let reply = txn.run(call);
        (!txn.has_met_unsettled_expiry.get()).then_some(reply)
    }

    /// Bytes that a live key uses, as `memory_max` counts them.
    pub fn memory_usage(&self, raw: &[u8]) -> Option<u64> {
        self.with_txn(&WorkLimit::default(), |txn| {
            txn.live(raw)
                .map(|entry| entry.memory_cost_under(&txn.key(raw)))
        })
    }

    /// The key with its present version, for `WATCH`.
    pub fn watch_key(&self, raw: &[u8]) -> WatchedKey {
        // copied, so that a watched key does not keep the whole receive buffer alive
        WatchedKey {
            db: self.scope.db,
            raw: Bytes::copy_from_slice(raw),
            index: self.with_txn(&WorkLimit::default(), |txn| txn.version(self.scope.db, raw)),
        }
    }

    /// Runs a command that lists or counts the keys of a database of any size. Only matching them is limited.
    pub fn run_listing(&self, call: &Call) -> Reply {
        let table = KeyTable::Keys(self.scope.database());
        // a lookup for each key, and as much again for its name
        let listing_steps = self.entries.count_table(table) * 2 * KEY_STEPS;
        let work = WorkLimit::new(listing_steps + KEYS_WORK_MAX);
        self.with_txn(&work, |txn| txn.read(call))
    }

    /// The keys that a flush of these databases removes or forgets.
    pub fn flushed_names(&self, databases: Range<u8>) -> KeysByDatabase {
        self.with_txn(&WorkLimit::new(usize::MAX), |txn| {
            txn.flushed_names(databases)
        })
        .unwrap_or_default()
    }

    /// The keys whose deletion is recorded for imports.
    pub fn recorded_deletions(&self) -> KeysByDatabase {
        self.with_txn(&WorkLimit::new(usize::MAX), |txn| txn.recorded_deletions())
            .unwrap_or_default()
    }

    /// The live entries, each with the number of its database, in no particular order.
    pub fn live_entries(&self) -> Vec<(u8, Entry)> {
        self.with_txn(&WorkLimit::new(usize::MAX), |txn| txn.live_entries())
            .unwrap_or_default()
    }

    /// The databases with keys that an import wrote last.
    pub fn imported_databases(&self) -> BTreeSet<u8> {
        self.with_txn(&WorkLimit::new(usize::MAX), |txn| txn.imported_databases())
            .unwrap_or_default()
    }

    /// Live keys of each database.
    pub fn database_stats(&self) -> [DatabaseStats; DATABASES as usize] {
        self.with_txn(&WorkLimit::new(usize::MAX), |txn| txn.database_stats())
            .unwrap_or_default()
    }
}
