//! Transaction: `MULTI`, `EXEC`, `DISCARD`, `WATCH`, `UNWATCH`.
//!
//! At `EXEC`, the leader checks the watched keys and runs all commands on keys in one step.
//! Commands without keys, such as `PING` and `INFO`, run here; their replies take their place among
//! the others. If a limit refuses the step, none of the commands runs.

use std::collections::HashSet;

use bytes::Bytes;
use sojourn_base::error::Error;
use sojourn_base::limits::{
    REDIS_EXEC_LOCAL_REPLY_BYTES, REDIS_WATCHED_BYTES_MAX, REDIS_WATCHED_KEYS_MAX,
};

use super::connection_commands::{self, Action};
use super::subcommands;
use crate::keyspace::caches::{remove_if_unsent, remove_old_values};
use crate::keyspace::{Call, Refusal, Reply, TransactionResult, WatchedKey, errors, parse_select};
use crate::resp::arrival::warn_of_closing;
use crate::resp::client_session::ClientSession;
use crate::resp::transaction_queue::TransactionQueue;

/// Bytes that a watched key uses in addition to its name: 48 in the list, and the allocation of the
/// name.
const WATCHED_KEY_OVERHEAD_BYTES: usize = 80;
/// Queued commands that `EXEC` handles before it yields to other clients on the thread.
const CALLS_PER_TURN: usize = 2_000;

impl ClientSession {
    pub(crate) async fn enqueue(&mut self, call: Call) -> Reply {
        let Some(queue) = &mut self.queue else {
            return Reply::err("ERR internal error");
        };
        match queue.push(&call) {
            Ok(reply) => reply,
            // boxed because it is rare
            Err(refusal) => Box::pin(self.refuse_for_size(&call, refusal)).await,
        }
    }

    /// Removes the cached values that a command and its transaction would have replaced, and aborts the
    /// transaction. Returns `reply`, unless that fails.
    pub(crate) async fn refuse_for_size(&mut self, call: &Call, reply: Reply) -> Reply {
        // the later commands of a transaction are refused only because of the first
        let is_first = self.queue.as_ref().is_none_or(|queue| !queue.is_too_large);
        let refused = match &mut self.queue {
            Some(queue) => queue.refuse(call),
            None => vec![call.clone()],
        };
        let removed = remove_old_values(&self.context.keyspace, &self.scope, &refused).await;
        if is_first {
            self.observe_reply(call, &reply);
        }
        match removed {
            Ok(()) => reply,
            Err(error) => self.error_reply(&error),
        }
    }

    pub(crate) fn multi(&mut self) -> Reply {
        if self.queue.is_some() {
            return Reply::err("ERR MULTI calls can not be nested");
        }
        self.queue = Some(TransactionQueue::default());
        Reply::OK
    }

    pub(crate) fn discard(&mut self) -> Reply {
        if self.queue.take().is_none() {
            return Reply::err("ERR DISCARD without MULTI");
        }
        self.watched_keys.clear();
        Reply::OK
    }

    pub(crate) async fn watch(&mut self, keys: &[Bytes]) -> Reply {
        if self.queue.is_some() {
            return Reply::err("ERR WATCH inside MULTI is not allowed");
        }
        if let Err(refusal) = self.scope.check_access(keys) {
            self.record_foreign_key(keys);
            return refusal;
        }
        let watched = self.watched_keys.iter().map(|watched| &watched.raw);
        let bytes = watched.chain(keys).map(Bytes::len).sum::<usize>();
        if self.watched_keys.len() + keys.len() > REDIS_WATCHED_KEYS_MAX
            || bytes > REDIS_WATCHED_BYTES_MAX
        {
            return Reply::err("ERR too many keys are watched");
        }
        // if a key is watched twice, the first state counts
        let same_db = self
            .watched_keys
            .iter()
            .filter(|watched| watched.db == self.scope.db);
        let mut known: HashSet<&Bytes> = same_db.map(|watched| &watched.raw).collect();
        let new: Vec<Bytes> = keys
            .iter()
            .filter(|raw| known.insert(*raw))
            .cloned()
            .collect();
        match self.context.keyspace.watch(&self.scope, &new).await {
            Ok(mut watched) => {
                self.watched_keys.append(&mut watched);
                self.watched_bytes = watched_keys_bytes(&self.watched_keys);
                Reply::OK
            }
            Err(error) => self.error_reply(&error),
        }
    }

    /// `None` if the connection closes without a reply.
    pub(crate) async fn exec(&mut self) -> Option<Reply> {
        let Some(queue) = self.queue.take() else {
            return Some(Reply::err("ERR EXEC without MULTI"));
        };
        let watched = std::mem::take(&mut self.watched_keys);
        if queue.is_aborted {
            // only a queue that was too large has kept commands
            let removed = remove_old_values(&self.context.keyspace, &self.scope, &queue.calls);
            let removed = Box::pin(removed).await;
            if let Err(error) = removed {
                return Some(self.error_reply(&error));
            }
            return Some(Reply::err(
                "EXECABORT Transaction discarded because of previous errors.",
            ));
        }
        // `SELECT` is sent to the leader, because it affects the commands after it
        let is_local = |call: &Call| {
            connection_commands::find_called(call)
                .is_some_and(|command| command.action != Action::Select)
        };
        let mut key_calls = Vec::with_capacity(queue.calls.len());
        for (at, call) in queue.calls.iter().enumerate() {
            yield_after_turn(at).await;
            if is_local(call) {
                // scripts loaded in this transaction may be run by their hash later in it
                self.context.keyspace.cache_script(&self.scope, call);
            } else {
                key_calls.push(call.clone());
            }
        }
        let result = if key_calls.is_empty() && watched.is_empty() {
            Ok(TransactionResult::Replies(Vec::new()))
        } else if let Err(error) = self.confirm_permission().await {
            Err(error)
        } else {
            self.transact(key_calls, watched).await
        };
        let mut replies = match result {
            Ok(TransactionResult::Replies(replies)) => replies.into_iter(),
            Ok(TransactionResult::WatchedKeyChanged) => return Some(Reply::NullArray),
            Ok(TransactionResult::ScriptLost) => {
                warn_of_closing(
                    self,
                    "its transaction names a script that it has sent, and that this node lacks",
                );
                self.is_closing = true;
                return None;
            }
            Ok(TransactionResult::Refused(Refusal { at, error })) => {
                remove_if_unsent(&self.context.keyspace, &self.scope, &queue.calls, &error).await;
                let mut key_calls = queue.calls.iter().filter(|call| !is_local(call));
                if let Some(call) = key_calls.nth(at) {
                    self.observe_reply(call, &error);
                }
                return Some(discarded_because_of(&error));
            }
            Err(error) => return Some(self.error_reply(&error)),
        };
        let mut all = Vec::with_capacity(queue.calls.len());
        let mut report_bytes = 0;
        for (at, call) in queue.calls.iter().enumerate() {
            yield_after_turn(at).await;
            let is_report = is_report(call);
            if is_report && report_bytes > REDIS_EXEC_LOCAL_REPLY_BYTES {
                all.push(errors::reply_too_large());
                continue;
            }
            if is_local(call) {
                // boxed because the call is recursive for the compiler; a queued command is never
                // `EXEC`
                Box::pin(self.run_queued_command(call, &mut all)).await;
                if is_report {
                    report_bytes += all.last().map_or(0, Reply::approx_bytes);
                }
                continue;
            }
            let reply = replies.next().unwrap_or(Reply::Null);
            if !reply.is_error()
                && let Some(Ok(db)) = parse_select(&call.0)
            {
                self.scope.db = db;
            }
            self.observe_reply(call, &reply);
            all.push(reply);
        }
        self.invalidate_if_tracked_late(&queue.calls);
        Some(Reply::Array(all))
    }

    /// The reply for a command that failed.
    pub(crate) fn error_reply(&mut self, error: &Error) -> Reply {
        self.is_closing |= matches!(error, Error::OutcomeUnknown);
        crate::keyspace::error_reply(error)
    }
}

/// Call before the queued command at this position.
async fn yield_after_turn(at: usize) {
    if (at + 1).is_multiple_of(CALLS_PER_TURN) {
        tokio::task::yield_now().await;
    }
}

/// The reply to an `EXEC` that a limit has refused. Redis words its own refusal for `OOM` like this.
fn discarded_because_of(error: &Reply) -> Reply {
    let text = error.error_text();
    let why = text.trim_prefix("ERR ");
    Reply::err(format!("EXECABORT Transaction discarded because of: {why}"))
}

/// Whether a command without keys changes nothing, and can have a much longer reply than its
/// arguments. A committed transaction may leave out only these.
fn is_report(call: &Call) -> bool {
    connection_commands::find_called(call).is_some_and(|command| {
        let name = subcommands::full_name(command.name, &call.0);
        matches!(
            command.action,
            Action::Command | Action::Info | Action::Pubsub
        ) || matches!(name, "client|list" | "client|trackinginfo" | "config|get")
            || name.ends_with("|help")
    })
}

/// Approximate bytes that a connection uses for watched keys.
fn watched_keys_bytes(watched: &[WatchedKey]) -> usize {
    watched
        .iter()
        .map(|key| key.raw.len() + WATCHED_KEY_OVERHEAD_BYTES)
        .sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn watched_keys_count_with_their_overhead() {
        let watched = vec![
            WatchedKey {
                db: 0,
                raw: Bytes::from_static(b"evil:aaa"),
                index: 0
            };
            REDIS_WATCHED_KEYS_MAX
        ];
        assert!(
            watched_keys_bytes(&watched) > REDIS_WATCHED_KEYS_MAX * (size_of::<WatchedKey>() + 32)
        );
    }
}
