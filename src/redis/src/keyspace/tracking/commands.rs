//! Commands: runs the commands of a client that tracks keys.
//!
//! The keys of a read are registered after this node has caught up and before the read. A change in
//! between causes a needless invalidation, which the client gets after the reply. Writes of a
//! client with `NOLOOP` name its tracker in the log, each in a step of its own.

use bytes::Bytes;
use parking_lot::MutexGuard;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::REDIS_KEY_BYTES_MAX;
use sojourn_store::decide::redis::{NAME_ORIGIN, RunsOn};
use sojourn_store::state::Key;

use super::Tracker;
use crate::keyspace::bulk_delete::BATCH_KEYS;
use crate::keyspace::lane::Lane;
use crate::keyspace::script_calls::command_for_text;
use crate::keyspace::{
    Access, Call, CloseConnection, CommandSpec, KeySpec, Keyspace, Scope, TransactionResult,
    UnreadReplies, WatchedKey, error_reply, find_command, parse_select,
};

/// Keys that are registered before the task yields to other clients.
const KEYS_PER_TURN: usize = 100;

/// A client's tracker, for its next commands.
#[derive(Clone, Copy)]
pub struct TrackedClient<'a> {
    pub tracker: &'a Tracker,
    /// Whether the client may cache what these commands read, and does not track by prefixes.
    pub tracks_reads: bool,
}

/// How a command runs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    /// On this node, after its keys were registered.
    TrackedRead,
    /// Together with the name of the tracker.
    NamedWrite,
    /// As for any other client.
    Plain,
}

impl Keyspace {
    /// Like [`run`](Self::run), for a client that tracks keys.
    ///
    /// # Errors
    /// `CloseConnection` if the outcome of a command is unknown.
    pub async fn run_tracked(
        &self,
        client: TrackedClient<'_>,
        scope: &Scope,
        calls: &[Call],
        out: &mut UnreadReplies,
    ) -> Result<(), CloseConnection> {
        let names_origin = client.tracker.skips_own_changes;
        let step_of = |call: &Call| {
            if client.tracks_reads && is_local_read(call) {
                Step::TrackedRead
            } else if names_origin && is_write_in_one_step(call) {
                Step::NamedWrite
            } else {
                Step::Plain
            }
        };
        let before = out.len();
        while out.len() - before < calls.len() && !out.is_full() {
            let rest = &calls[out.len() - before..];
            let step = step_of(&rest[0]);
            let count = rest.iter().take_while(|call| step_of(call) == step).count();
            let alike = &rest[..count];
            match step {
                Step::TrackedRead => self.run_tracked_reads(client, scope, alike, out).await,
                Step::NamedWrite if out.defer_write() => {}
                Step::NamedWrite => self.run_named_write(client, scope, &rest[0], out).await?,
                Step::Plain => {
                    self.register(client, keys_read_by(client, scope, alike))
                        .await;
                    self.run(scope, alike, out).await?;
                }
            }
        }
        Ok(())
    }

    /// Like [`transact`](Self::transact), for a client that tracks keys.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn transact_tracked(
        &self,
        client: TrackedClient<'_>,
        scope: &Scope,
        mut calls: Vec<Call>,
        watched: Vec<WatchedKey>,
        lane: Option<&Lane>,
    ) -> Result<TransactionResult> {
        let keys = keys_read_by(client, scope, &calls);
        if !keys.is_empty() {
            self.ensure_fresh().await?;
            self.register(client, keys).await;
        }
        let count = calls.len();
        if client.tracker.skips_own_changes {
            let id = client.tracker.id.to_le_bytes();
            calls.push(Call::new([NAME_ORIGIN.name.as_bytes(), &id]));
        }
        let mut result = self.transact(scope, calls, watched, lane).await?;
        if let TransactionResult::Replies(replies) = &mut result {
            replies.truncate(count);
        }
        Ok(result)
    }

    /// Registers the keys that a blocking command reads.
    pub async fn track_blocking_call(&self, client: TrackedClient<'_>, scope: &Scope, call: &Call) {
        let keys = keys_read_by(client, scope, std::slice::from_ref(call));
        self.register(client, keys).await;
    }

    async fn run_tracked_reads(
        &self,
        client: TrackedClient<'_>,
        scope: &Scope,
        calls: &[Call],
        out: &mut UnreadReplies,
    ) {
        if self.are_reads_fresh()
            && let Err(error) = self.ensure_fresh().await
        {
            return calls.iter().for_each(|_| out.push(error_reply(&error)));
        }
        self.register(client, keys_read_by(client, scope, calls))
            .await;
        self.answer_reads(scope, calls, false, out).await;
    }

    async fn run_named_write(
        &self,
        client: TrackedClient<'_>,
        scope: &Scope,
        call: &Call,
        out: &mut UnreadReplies,
    ) -> Result<(), CloseConnection> {
        let result = self
            .transact_tracked(client, scope, vec![call.clone()], Vec::new(), out.lane())
            .await;
        let reply = result.and_then(|result| {
            let reply = result.into_last_reply();
            reply.ok_or_else(|| Error::Internal("a write got no reply".into()))
        });
        let is_outcome_unknown = matches!(reply, Err(Error::OutcomeUnknown));
        let first = out.len();
        out.push(reply.unwrap_or_else(|error| error_reply(&error)));
        if is_outcome_unknown {
            return Err(CloseConnection);
        }
        self.reserve_for_completed(scope, first, out)
    }

    async fn register(&self, client: TrackedClient<'_>, keys: Vec<Key>) {
        let Tracker { app, id, .. } = client.tracker;
        for (turn, chunk) in keys.chunks(KEYS_PER_TURN).enumerate() {
            if turn > 0 {
                tokio::task::yield_now().await;
            }
            let now = self.log.now();
            let mut table = self.tracking.table.lock();
            let generation = self.state.current();
            for key in chunk {
                table.add_reader(app, *id, key.clone(), &generation.entries, now);
            }
            // otherwise this loop could take the lock again before a waiting write wakes up
            MutexGuard::unlock_fair(table);
        }
    }
}

/// The keys whose values the client may cache after these commands. A script
/// counts as a read of the keys that it declares.
fn keys_read_by(client: TrackedClient<'_>, scope: &Scope, calls: &[Call]) -> Vec<Key> {
    let mut keys = Vec::new();
    if !client.tracks_reads {
        return keys;
    }
    let mut db = scope.database();
    for call in calls {
        if let Some(Ok(selected)) = parse_select(&call.0) {
            db.number = selected;
        }
        let reads = |spec: &&CommandSpec| spec.access == Access::Read || spec.name == "eval";
        let named = spec_of(call)
            .filter(reads)
            .and_then(|spec| spec.keys_of(&call.0));
        let is_allowed = |raw: &&Bytes| scope.may_access(raw) && raw.len() <= REDIS_KEY_BYTES_MAX;
        keys.extend(
            named
                .into_iter()
                .flatten()
                .filter(is_allowed)
                .map(|raw| Key::in_database(db, raw)),
        );
    }
    keys
}

/// The specification of a command; for `EVALSHA` that of `EVAL`, which has the same keys.
fn spec_of(call: &Call) -> Option<&'static CommandSpec> {
    call.spec()
        .or_else(|| find_command(command_for_text(call.0.first()?)?))
}

fn names_keys(spec: &CommandSpec) -> bool {
    !matches!(spec.keys, KeySpec::None | KeySpec::Any | KeySpec::Indexed)
}

/// Whether the command reads the keys that it names, on this node.
fn is_local_read(call: &Call) -> bool {
    call.spec()
        .is_some_and(|spec| spec.runs_on == RunsOn::Receiver && names_keys(spec))
}

/// Whether the command writes keys, and no more of them than fit into one step.
fn is_write_in_one_step(call: &Call) -> bool {
    let writes = |spec: &CommandSpec| spec.access == Access::Write && names_keys(spec);
    spec_of(call).is_some_and(writes) && call.0.len() <= BATCH_KEYS
}
