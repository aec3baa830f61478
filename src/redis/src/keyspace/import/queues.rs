//! Queues: compares a list or a sorted set of the other Redis server with the one that an app has changed here.

use std::collections::HashMap;

use sojourn_base::error::Result;
use sojourn_store::decide::redis::member_arguments;
use sojourn_store::state::{Entry, EntryKind};

use super::KeyImporter;
use super::messages::{ImportedValue, SourceQueue};
use crate::keyspace::fairness::run_blocking;

impl KeyImporter<'_> {
    /// How many of the queue's elements the key lacks here.
    ///
    /// # Errors
    /// Those of [`KeyImporter::import`].
    pub async fn count_missing_elements(&self, queue: SourceQueue) -> Result<u64> {
        let scope = self.scope(queue.app.as_deref(), queue.db, false).await?;
        let key = scope.key(&queue.key.0);
        let entry = self.keyspace.state.live_entry(&key, self.keyspace.now());
        run_blocking(move || count_missing(&queue.holds, entry.as_ref())).await
    }
}

fn count_missing(value: &ImportedValue, entry: Option<&Entry>) -> u64 {
    // a list can have an element several times
    let mut missing: HashMap<&[u8], u64> = HashMap::new();
    for element in value.queue_elements().unwrap_or_default() {
        *missing.entry(&element.0).or_default() += 1;
    }
    let queue =
        entry.filter(|entry| matches!(entry.kind(), EntryKind::List | EntryKind::SortedSet));
    for arguments in queue
        .into_iter()
        .flat_map(|queue| member_arguments(queue, 0))
    {
        // after the score, if there is one
        let element = arguments.last();
        if let Some(count) = element.and_then(|element| missing.get_mut(&**element)) {
            *count = count.saturating_sub(1);
        }
    }
    missing.values().sum()
}
