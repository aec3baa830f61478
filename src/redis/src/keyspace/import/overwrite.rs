//! Overwrite: deletes and replaces keys, and creates collections, unless somebody else has written them meanwhile.
//!
//! A batch is one transaction that watches all its keys. If one of them has changed or meets a limit, the batch
//! changes nothing, and each key gets a transaction of its own.

use bytes::Bytes;
use futures_util::future::join_all;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::redis::{FLUSH_KEYS, WatchedKey};
use sojourn_store::decide::{Call, Reply, Scope};

use super::messages::{ImportedKey, ImportedValue, KeyImportResult};
use super::values::{deadline, overwrite_calls};
use super::{CONCURRENT_OPS_MAX, KEYS_PER_OP, KeyImporter};
use crate::keyspace::transaction::{TransactionResult, submit_transaction};

/// Most bytes of a batch with several keys, so that it fits into an ordinary step.
const BATCH_BYTES_MAX: usize = 128 << 10;
/// What each word of a command adds to these bytes: short members are work, too.
const WORD_BYTES: usize = 16;

pub(super) struct Overwrite<'a> {
    key: &'a ImportedKey,
    /// The version that the key must still have; `None`: whatever it has.
    version: Option<u64>,
    calls: Vec<Call>,
    /// Stays `None` if the key has another version.
    result: &'a mut Option<KeyImportResult>,
}

impl Overwrite<'_> {
    fn bytes(&self) -> usize {
        let words = self.calls.iter().flat_map(|call| call.0.iter());
        words.map(|word| word.len() + WORD_BYTES).sum()
    }
}

impl KeyImporter<'_> {
    pub(super) fn prepare_overwrite<'a>(
        &self,
        scope: &Scope,
        key: &'a ImportedKey,
        version: Option<u64>,
        now: Millis,
        result: &'a mut Option<KeyImportResult>,
    ) -> Overwrite<'a> {
        let mut calls = overwrite_calls(key, self.keyspace.log.to_date(now));
        if version.is_none() && self.has_removable_tombstone(scope, key) {
            calls.insert(0, Call::new([FLUSH_KEYS.name.as_bytes(), &key.key.0]));
        }
        Overwrite {
            key,
            version,
            calls,
            result,
        }
    }

    /// Writes the keys, and sets their results.
    pub(super) async fn overwrite_all(
        &self,
        scope: &Scope,
        overwrites: Vec<Overwrite<'_>>,
        now: Millis,
    ) -> Result<()> {
        let mut batches = split_into_batches(overwrites);
        self.submit_batches(scope, &mut batches, now).await?;
        let mut single_keys = isolate_open_keys(batches);
        self.submit_batches(scope, &mut single_keys, now).await
    }

    async fn submit_batches(
        &self,
        scope: &Scope,
        batches: &mut [Vec<Overwrite<'_>>],
        now: Millis,
    ) -> Result<()> {
        for part in batches.chunks_mut(CONCURRENT_OPS_MAX) {
            let mut writes = Vec::new();
            for batch in part {
                writes.push(self.submit_batch(scope, batch, now));
            }
            join_all(writes).await.into_iter().collect::<Result<()>>()?;
        }
        Ok(())
    }

    async fn submit_batch(
        &self,
        scope: &Scope,
        batch: &mut [Overwrite<'_>],
        now: Millis,
    ) -> Result<()> {
        let mut calls = Vec::new();
        let mut watched = Vec::new();
        for overwrite in &*batch {
            calls.extend_from_slice(&overwrite.calls);
            if let Some(index) = overwrite.version {
                watched.push(WatchedKey {
                    db: scope.db,
                    raw: Bytes::copy_from_slice(&overwrite.key.key.0),
                    index,
                });
            }
        }
        let replies =
            match submit_transaction(&*self.keyspace.log, scope, calls, watched, None).await? {
                TransactionResult::Replies(replies) => replies,
                TransactionResult::Refused(refusal) if batch.len() == 1 => vec![refusal.error],
                TransactionResult::Refused(_) | TransactionResult::WatchedKeyChanged => {
                    return Ok(());
                }
                TransactionResult::ScriptLost => {
                    return Err(Error::Internal("an import names no script".into()));
                }
            };
        let mut replies = replies.into_iter();
        for overwrite in batch {
            let own: Vec<Reply> = replies.by_ref().take(overwrite.calls.len()).collect();
            *overwrite.result = Some(self.judge_replies(scope, overwrite.key, &own, now)?);
        }
        Ok(())
    }

    /// What has become of a key whose commands had these replies.
    fn judge_replies(
        &self,
        scope: &Scope,
        key: &ImportedKey,
        replies: &[Reply],
        now: Millis,
    ) -> Result<KeyImportResult> {
        for reply in replies {
            if let Reply::Error(why) = reply {
                return self.reject_key(scope, key, why);
            }
        }
        let should_exist =
            key.holds != ImportedValue::Nothing && self.keyspace.log.now() < deadline(key, now);
        // unless it is evicted already, a session has ended here, and the write changed nothing
        let is_kept = should_exist && self.version(scope, key) == 0 && !self.is_cached(scope, key);
        Ok(if is_kept {
            KeyImportResult::Kept
        } else {
            KeyImportResult::Written
        })
    }
}

fn split_into_batches(overwrites: Vec<Overwrite<'_>>) -> Vec<Vec<Overwrite<'_>>> {
    let mut batches: Vec<Vec<Overwrite<'_>>> = Vec::new();
    let mut batch_bytes = 0;
    for overwrite in overwrites {
        let bytes = overwrite.bytes();
        batch_bytes += bytes;
        match batches.last_mut() {
            Some(batch) if batch.len() < KEYS_PER_OP && batch_bytes <= BATCH_BYTES_MAX => {
                batch.push(overwrite);
            }
            _ => {
                batches.push(vec![overwrite]);
                batch_bytes = bytes;
            }
        }
    }
    batches
}

/// A batch for each key that has shared one with others, and has no result.
fn isolate_open_keys(batches: Vec<Vec<Overwrite<'_>>>) -> Vec<Vec<Overwrite<'_>>> {
    let shared = batches.into_iter().filter(|batch| batch.len() > 1);
    shared
        .flatten()
        .filter(|overwrite| overwrite.result.is_none())
        .map(|overwrite| vec![overwrite])
        .collect()
}
