//! Caches: what a node does for the caches of apps. The leader evicts their keys (`decide::eviction`).

use std::collections::BTreeMap;

use bytes::Bytes;
use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::decide::redis::REMOVE_OUTDATED;
use sojourn_store::state::{Notification, NotificationReceiver};

use super::bulk_delete::BATCH_KEYS;
use super::transaction::submit_transaction;
use super::{Call, Keyspace, Scope};

const EVICTED: &str = "sojourn_redis_evicted_keys_total";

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

/// Removes the cached values of a command that this node has refused for its size.
///
/// # Errors
/// `Unavailable`, `OutcomeUnknown`.
pub async fn remove_old_values(keyspace: &Keyspace, scope: &Scope, call: &Call) -> Result<()> {
    let Some(caches) = keyspace.state.current().entries.app_caches() else {
        return Ok(());
    };
    let is_named = |raw: &&Bytes| {
        let mut rules = caches.iter().map(|cache| &cache.rule);
        scope.may_access(raw) && rules.any(|rule| rule.covers_key(scope.database(), raw))
    };
    let keys: Vec<&Bytes> = call.written_keys().filter(is_named).collect();
    for batch in keys.chunks(BATCH_KEYS) {
        let mut words = vec![Bytes::from_static(REMOVE_OUTDATED.name.as_bytes())];
        words.extend(batch.iter().copied().cloned());
        let calls = vec![Call::from(words)];
        submit_transaction(&*keyspace.log, scope, calls, Vec::new(), None).await?;
    }
    Ok(())
}
