//! Expiry: invalidates what becomes invalid without a record: keys that expire, and all keys while
//! this node cannot learn of changes.
//!
//! Trackers of prefixes may have read their keys elsewhere, so they need the deadlines of all keys.
//! While there are any, this node reads all entries twice a minute, off the async threads, and
//! keeps the deadlines of the next minute.

use std::sync::atomic::Ordering;
use std::time::Duration;

use parking_lot::MutexGuard;
use sojourn_base::clock::Millis;
use sojourn_store::state::Key;
use tokio::time::sleep;

use crate::keyspace::Keyspace;
use crate::keyspace::fairness::run_blocking;

/// How often deadlines are checked: as often as Redis looks for expired keys.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// How often clients are told to empty their caches while no leader answers.
const CUT_OFF_INTERVAL: Duration = Duration::from_secs(1);
/// How far ahead the deadlines of all keys are collected.
const COLLECTED_MS: Millis = 60_000;
/// Keys that are handled under one lock of the table. No record is applied meanwhile.
const KEYS_PER_LOCK: usize = 200;

impl Keyspace {
    /// Watches deadlines and the freshness of this node while clients track keys. Never returns.
    pub(in crate::keyspace) async fn watch_tracked_keys(&self) {
        loop {
            self.tracking.activated.notified().await;
            while !self.deactivate_if_unused() {
                self.collect_deadlines().await;
                self.invalidate_expired().await;
                self.invalidate_if_cut_off().await;
                sleep(CHECK_INTERVAL).await;
            }
        }
    }

    /// Frees the table if nobody needs it; returns whether it did.
    fn deactivate_if_unused(&self) -> bool {
        let mut table = self.tracking.table.lock();
        if !table.is_unused(self.log.now()) {
            return false;
        }
        self.tracking.is_active.store(false, Ordering::SeqCst);
        let unused = std::mem::take(&mut *table);
        drop(table);
        tokio::task::spawn_blocking(move || drop(unused));
        true
    }

    async fn collect_deadlines(&self) {
        let now = self.log.now();
        let until = now + COLLECTED_MS;
        let begun = self
            .tracking
            .table
            .lock()
            .begin_collection(now + COLLECTED_MS / 2, until);
        let Some(after) = begun else {
            return;
        };
        let generation = self.state.generation();
        let collect = move || {
            let entries = generation.entries.iter_entries();
            let due = entries.filter(|entry| {
                (after + 1..=until).contains(&entry.deadline()) && !entry.is_tombstone()
            });
            let keys = due.map(|entry| (Key::new(entry.key()), entry.deadline()));
            keys.filter(|(key, _)| !key.is_internal())
                .collect::<Vec<_>>()
        };
        let Ok(deadlines) = run_blocking(collect).await else {
            return self.tracking.table.lock().invalidate_all();
        };
        for chunk in deadlines.chunks(KEYS_PER_LOCK) {
            {
                let mut table = self.tracking.table.lock();
                for (key, deadline) in chunk {
                    table.add_collected(key, *deadline);
                }
                // otherwise this loop could take the lock again before a waiting write wakes up
                MutexGuard::unlock_fair(table);
            }
            tokio::task::yield_now().await;
        }
    }

    async fn invalidate_expired(&self) {
        let now = self.log.now();
        let expire_some = || {
            let mut table = self.tracking.table.lock();
            let has_more = table.expire(now, KEYS_PER_LOCK, &self.state.current().entries);
            MutexGuard::unlock_fair(table);
            has_more
        };
        while expire_some() {
            tokio::task::yield_now().await;
        }
    }

    /// A node that refuses reads must not let its clients read from their caches instead.
    async fn invalidate_if_cut_off(&self) {
        let has_trackers = self.tracking.table.lock().has_trackers();
        if has_trackers && !self.log.is_fresh() && self.log.refresh().await.is_err() {
            self.tracking.table.lock().invalidate_all();
            sleep(CUT_OFF_INTERVAL).await;
        }
    }
}
