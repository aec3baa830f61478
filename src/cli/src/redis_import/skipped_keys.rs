//! Skipped keys: finds those that cannot be copied and never expire, and so are lost when Redis stops.

use std::collections::{BTreeMap, BTreeSet};

use super::import_error::ImportError;
use super::queues::describe_queue;
use super::report::Report;
use super::source::RedisSource;
use crate::Failure;
use crate::terminal::output::{count_keys, join_first};

const KEYS_PER_READ: usize = 500;
const SHRINK_QUEUES: &str = "Let workers that still use Redis empty these keys. If they hold finished jobs, remove \
                             those with the queue's library, for example with BullMQ's queue.clean(0, 1000)";

/// The skipped keys that Redis still has, and that never expire.
struct LastingKeys {
    /// The names of lists and sorted sets.
    queues: Vec<String>,
    others: u64,
}

#[derive(Default)]
pub(super) struct SkippedKeys {
    by_db: BTreeMap<u8, BTreeSet<Vec<u8>>>,
}

impl SkippedKeys {
    pub fn add(&mut self, db: u8, key: &[u8]) {
        self.by_db.entry(db).or_default().insert(key.to_vec());
    }

    pub fn remove(&mut self, db: u8, key: &[u8]) {
        if let Some(keys) = self.by_db.get_mut(&db) {
            keys.remove(key);
        }
    }

    fn find_lasting(&self, source: &mut RedisSource) -> Result<LastingKeys, ImportError> {
        let mut queues = Vec::new();
        let mut others = 0;
        for (db, keys) in &self.by_db {
            let keys: Vec<Vec<u8>> = keys.iter().cloned().collect();
            for part in keys.chunks(KEYS_PER_READ) {
                let types = source.read_lasting_types(*db, part)?;
                for (key, key_type) in part.iter().zip(types) {
                    match key_type.as_deref() {
                        Some("list" | "zset") => queues.push(describe_queue(&(*db, key.clone()))),
                        Some(_) => others += 1,
                        None => {}
                    }
                }
            }
        }
        Ok(LastingKeys { queues, others })
    }

    /// Warns of those that may be queues, while the app still runs and can make them smaller.
    pub fn warn_of_queues(
        &self,
        source: &mut RedisSource,
        report: &Report,
    ) -> Result<(), ImportError> {
        let LastingKeys { queues, .. } = self.find_lasting(source)?;
        if !queues.is_empty() {
            report.tell(&format!(
                "warning: these lists or sorted sets cannot be copied: {}\n  hint: they may hold jobs, so do not stop \
                 the app yet. {SHRINK_QUEUES}",
                join_first(queues)
            ));
        }
        Ok(())
    }

    /// Fails if Redis still has one that may be a queue, and warns of the others.
    pub fn check(&self, source: &mut RedisSource, report: &Report) -> Result<(), ImportError> {
        let LastingKeys { queues, others } = self.find_lasting(source)?;
        if others > 0 {
            report.tell(&format!(
                "warning: {} without an expiry could not be copied\n  hint: do not stop Redis while an app needs a \
                 skipped key; a stream may hold jobs",
                count_keys(others)
            ));
        }
        if queues.is_empty() {
            return Ok(());
        }
        let failure = Failure::because(
            "the Redis server still has lists or sorted sets that could not be copied",
            join_first(queues),
            &format!(
                "do not stop Redis yet, because they may hold jobs. {SHRINK_QUEUES}. Then run the command again"
            ),
        );
        Err(failure.into())
    }
}
