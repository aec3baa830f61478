//! Queues: finds the jobs that an import leaves behind in Redis.
//!
//! Once an app has changed a key here, the import ignores that key in Redis. For a session, the copy there is just
//! outdated. But a list or a sorted set without an expiry may be a queue, to which an old instance has added jobs.
//! The import does not merge queues, because it cannot know which jobs have run. It names them instead.

use std::collections::{BTreeSet, HashMap};
use std::hash::{BuildHasher as _, RandomState};

use sojourn_control::protocol::{Base64Bytes, ImportedKey, ImportedValue};

use super::import_error::ImportError;
use super::source::RedisSource;
use super::source_key::SourceKey;
use super::target::ImportTarget;
use crate::Failure;
use crate::terminal::output::{join_first, replace_control_chars};

const NAME_SHOWN_BYTES: usize = 100;

/// A database and a key.
type QueueName = (u8, Vec<u8>);

#[derive(Default)]
pub(super) struct Queues {
    /// The hashes of the elements that `--follow` has last written to each queue.
    copied: HashMap<QueueName, Vec<u64>>,
    /// The queues in Redis whose keys an app has changed here.
    kept: BTreeSet<QueueName>,
    hasher: RandomState,
}

impl Queues {
    pub fn note_copied(&mut self, db: u8, key: &ImportedKey) {
        if let Some(hashes) = self.hash_elements(&key.holds, key.ttl_ms) {
            self.copied.insert((db, key.key.0.clone()), hashes);
        }
    }

    pub fn note_kept(&mut self, db: u8, key: &ImportedKey) {
        if may_be_queue(key) {
            self.kept.insert((db, key.key.0.clone()));
        }
    }

    /// Call when Redis lacks the key. A job that is added afterwards is a new one, even if it equals a copied one.
    pub fn forget(&mut self, db: u8, key: &[u8]) {
        if let Some(copied) = self.copied.get_mut(&(db, key.to_vec())) {
            *copied = Vec::new();
        }
    }

    /// Fails if Redis has elements that were not copied.
    pub fn check(
        &self,
        source: &mut RedisSource,
        target: &mut ImportTarget<'_>,
    ) -> Result<(), ImportError> {
        let mut left = Vec::new();
        for name @ (db, key) in &self.kept {
            let read = source.read_keys(*db, std::slice::from_ref(key))?;
            let Some(SourceKey::Live(value, ttl_ms)) = read.and_then(|mut read| read.pop()) else {
                continue;
            };
            let Some(hashes) = self.hash_elements(&value, ttl_ms) else {
                continue;
            };
            let count = match self.copied.get(name) {
                Some(copied) => count_uncopied(&hashes, copied),
                // an earlier import may have copied more, but only what is still here shows that
                None => target.count_missing_elements(*db, Base64Bytes(key.clone()), value)?,
            };
            if count > 0 {
                left.push(format!("{count} in {}", describe_queue(name)));
            }
        }
        if left.is_empty() {
            Ok(())
        } else {
            Err(describe_left(left).into())
        }
    }

    /// `None` unless the value may be a queue.
    fn hash_elements(&self, value: &ImportedValue, ttl_ms: Option<i64>) -> Option<Vec<u64>> {
        let elements = value.queue_elements().filter(|_| ttl_ms.is_none())?;
        Some(
            elements
                .iter()
                .map(|element| self.hasher.hash_one(element))
                .collect(),
        )
    }
}

/// A list can have an element several times.
fn count_uncopied(elements: &[u64], copied: &[u64]) -> u64 {
    let mut counts: HashMap<u64, u64> = HashMap::new();
    for element in elements {
        *counts.entry(*element).or_default() += 1;
    }
    for element in copied {
        if let Some(count) = counts.get_mut(element) {
            *count = count.saturating_sub(1);
        }
    }
    counts.values().sum()
}

fn may_be_queue(key: &ImportedKey) -> bool {
    key.ttl_ms.is_none() && key.holds.queue_elements().is_some()
}

pub(super) fn describe_queue((db, key): &QueueName) -> String {
    let shown = String::from_utf8_lossy(&key[..key.len().min(NAME_SHOWN_BYTES)]);
    format!("{} (database {db})", replace_control_chars(&shown))
}

fn describe_left(queues: Vec<String>) -> Failure {
    Failure::because(
        "the Redis server still has elements of lists or sorted sets that an app has changed here, so they were not copied",
        join_first(queues),
        "do not stop Redis yet, because they may be jobs. Move everything that adds jobs, let workers that still use \
         Redis empty these keys, and only then run the command again. All other keys are copied, unless they were skipped",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_copy_covers_one_element() {
        assert_eq!(count_uncopied(&[1, 2], &[2, 3, 1]), 0);
        assert_eq!(count_uncopied(&[1, 1, 1, 4], &[1, 2]), 3);
    }
}
