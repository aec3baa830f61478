//! Bulk delete: removes more keys than fit into one step: `FLUSHDB` and `FLUSHALL`, and until the upgrade is
//! complete, `DEL` with many keys.
//!
//! If a later step fails, some keys are gone already. The client then gets "outcome unknown", because
//! `TRYAGAIN` would tell it that nothing was done.

use std::ops::Range;

use sojourn_base::error::{Error, Result};
use sojourn_base::limits::REDIS_KEY_BYTES_MAX;
use sojourn_store::decide::redis::{FLUSH_KEYS, check_flush_mode};

use super::transaction::submit_transaction;
use super::{Call, DATABASES, Keyspace, Reply, Scope, TransactionResult, errors};

/// Keys, and bytes of their names, that are removed in one step.
pub(super) const BATCH_KEYS: usize = 500;
const BATCH_BYTES: usize = 1 << 20;
/// Passes of a flush. Other clients may write meanwhile, so one pass may not remove everything.
const FLUSH_ROUNDS_MAX: usize = 8;

impl Keyspace {
    /// `FLUSHDB` and `FLUSHALL` outside transactions: removes all keys, in steps.
    pub(super) async fn flush(&self, scope: &Scope, call: &Call) -> Result<Reply> {
        if let Err(error) = check_flush_mode(&call.0[1..]) {
            return Ok(error);
        }
        let is_all = call.0[0].eq_ignore_ascii_case(b"flushall");
        let databases = if is_all {
            0..DATABASES
        } else {
            scope.db..scope.db + 1
        };
        self.flush_databases(scope, databases).await?;
        Ok(Reply::OK)
    }

    /// Removes all keys of these databases. Each round lists their keys once.
    pub(super) async fn flush_databases(&self, scope: &Scope, databases: Range<u8>) -> Result<()> {
        let mut has_removed = false;
        for _ in 0..FLUSH_ROUNDS_MAX {
            match self
                .flush_round(scope, databases.clone(), &mut has_removed)
                .await
            {
                Ok(0) => break,
                Ok(_) => {}
                Err(_) if has_removed => return Err(Error::OutcomeUnknown),
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Removes all present keys; returns how many databases had any.
    async fn flush_round(
        &self,
        scope: &Scope,
        databases: Range<u8>,
        has_removed: &mut bool,
    ) -> Result<usize> {
        self.ensure_fresh().await?;
        let flushed = {
            let _lock = self.slow_read_locks.lock(scope).await;
            let now = self.settled_time(scope).await?;
            self.scan_entries(scope, now, |reader| reader.flushed_names(databases))
                .await?
        };
        for (&db, names) in &flushed {
            let scope = Scope {
                db,
                ..scope.clone()
            };
            let reply = self
                .remove_in_batches(&scope, FLUSH_KEYS.name, names)
                .await?;
            if reply.is_error() {
                return Err(Error::Internal(format!(
                    "unexpected reply to a flush: {reply:?}"
                )));
            }
            *has_removed = true;
        }
        Ok(flushed.len())
    }

    /// `DEL` of more keys than one step removes; returns the number of removed keys.
    pub(super) async fn delete_many(&self, scope: &Scope, call: &Call) -> Result<Reply> {
        let keys = &call.0[1..];
        if let Err(refusal) = scope.check_access(keys) {
            return Ok(refusal);
        }
        if keys.iter().any(|raw| raw.len() > REDIS_KEY_BYTES_MAX) {
            return Ok(errors::key_too_long());
        }
        let _lock = self.slow_read_locks.lock(scope).await;
        self.remove_in_batches(scope, "del", keys).await
    }

    /// Removes keys with `command`, in steps, so that other clients run in between. Returns the sum
    /// of the replies, or the error of the first step.
    pub(super) async fn remove_in_batches<N: AsRef<[u8]>>(
        &self,
        scope: &Scope,
        command: &str,
        names: &[N],
    ) -> Result<Reply> {
        let mut rest = names;
        let mut removed = 0;
        while !rest.is_empty() {
            let is_first = rest.len() == names.len();
            let mut bytes = 0;
            let fits = |name: &&N| {
                bytes += name.as_ref().len();
                bytes <= BATCH_BYTES
            };
            let (batch, remaining) =
                rest.split_at(rest.iter().take(BATCH_KEYS).take_while(fits).count().max(1));
            rest = remaining;
            let arguments =
                std::iter::once(command.as_bytes()).chain(batch.iter().map(AsRef::as_ref));
            let calls = vec![Call::new(arguments)];
            let result = submit_transaction(&*self.log, scope, calls, Vec::new(), None).await;
            match result.map(TransactionResult::into_last_reply) {
                Ok(Some(Reply::Int(count))) => removed += count,
                Ok(Some(Reply::Error(_))) | Err(_) if !is_first => {
                    return Err(Error::OutcomeUnknown);
                }
                Ok(Some(error @ Reply::Error(_))) => return Ok(error),
                Ok(_) => {}
                Err(error) => return Err(error),
            }
        }
        Ok(Reply::Int(removed))
    }
}
