//! Caches: what a node does for the caches of apps. The leader evicts their keys (`decide::eviction`).

use std::collections::BTreeMap;

use bytes::Bytes;
use futures_util::future::try_join_all;
use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::decide::redis::REMOVE_OUTDATED;
use sojourn_store::state::{Notification, NotificationReceiver};

use super::bulk_delete::BATCH_KEYS;
use super::transaction::submit_transaction;
use super::{Call, Keyspace, Reply, Scope, errors, parse_select};

const EVICTED: &str = "sojourn_redis_evicted_keys_total";
/// Batches of old values that are removed at once. They share log entries, so a huge request is refused sooner.
const CONCURRENT_BATCHES: usize = 16;

/// How many keys of each app were evicted since this node started.
#[derive(Default)]
pub struct EvictionCounts(Mutex<BTreeMap<String, u64>>);

impl EvictionCounts {
    /// Those of the client's namespace, or else of all apps.
    pub fn seen_by(&self, scope: &Scope) -> u64 {
        let counts = self.0.lock();
        match scope.namespace() {
            Some(app) => counts.get(app).copied().unwrap_or(0),
            None => counts.values().sum(),
        }
    }
}

impl NotificationReceiver for EvictionCounts {
    fn receive(&self, _: u64, _: Millis, notification: &Notification) {
        if let Notification::Evicted { app, keys } = notification {
            *self.0.lock().entry(app.clone()).or_default() += keys;
            metrics::describe_counter!(EVICTED, "keys that were evicted from the cache of an app");
            metrics::counter!(EVICTED, "app" => app.clone()).increment(*keys);
        }
    }
}

/// Call with the first reply to commands for the leader. Until the upgrade is complete, this node refuses large ones.
pub async fn remove_if_unsent(keyspace: &Keyspace, scope: &Scope, calls: &[Call], reply: &Reply) {
    if reply.is_error() && *reply == errors::too_large_before_upgrade() {
        // boxed because it is rare; the client gets an error either way
        let _ = Box::pin(remove_old_values(keyspace, scope, calls)).await;
    }
}

/// Removes the cached values of commands that this node has refused for their size. `SELECT` applies to those after it.
///
/// # Errors
/// `Unavailable`, `OutcomeUnknown`.
pub async fn remove_old_values(keyspace: &Keyspace, scope: &Scope, calls: &[Call]) -> Result<()> {
    let Some(caches) = keyspace.state.current().entries.app_caches() else {
        return Ok(());
    };
    let mut scope = scope.clone();
    let mut keys_by_db: BTreeMap<u8, Vec<&Bytes>> = BTreeMap::new();
    for call in calls {
        if let Some(Ok(db)) = parse_select(&call.0) {
            scope.db = db;
        }
        let is_named = |raw: &&Bytes| {
            let mut rules = caches.iter().map(|cache| &cache.rule);
            scope.may_access(raw) && rules.any(|rule| rule.covers_key(scope.database(), raw))
        };
        let keys = keys_by_db.entry(scope.db).or_default();
        keys.extend(call.replaced_keys().filter(is_named));
    }
    for (db, keys) in keys_by_db {
        scope.db = db;
        for round in keys.chunks(CONCURRENT_BATCHES * BATCH_KEYS) {
            let mut removals = Vec::new();
            for batch in round.chunks(BATCH_KEYS) {
                let mut words = vec![Bytes::from_static(REMOVE_OUTDATED.name.as_bytes())];
                words.extend(batch.iter().copied().cloned());
                let calls = vec![Call::from(words)];
                removals.push(submit_transaction(
                    &*keyspace.log,
                    &scope,
                    calls,
                    Vec::new(),
                    None,
                ));
            }
            try_join_all(removals).await?;
        }
    }
    Ok(())
}
