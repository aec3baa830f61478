//! Pipeline: runs commands that a client sent together, in order.
//!
//! Reads before the first write are answered on this node. From the first write to the last, all
//! commands go to the leader in batches, as large as one log record allows. So a pipeline costs few
//! commits and keeps its order; each batch waits for the one before it. A session touch that would
//! change nothing, usually because the deadline is close enough, is answered on this node, too,
//! and needs no read index: it may miss the latest writes, and then acts as if it had come just before them.

use std::sync::atomic::Ordering;

use bytes::Bytes;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::{READ_YIELD_WORK, REDIS_OP_BYTES_MAX, REDIS_OP_COMMANDS_MAX};
use sojourn_store::decide::redis::{CommandReader, RunsOn, Txn, WorkLimit};
use sojourn_store::decide::{Commands, Outcome};
use sojourn_store::replicated_log::{Consistency, ReplicatedLog};

use super::caches::remove_if_unsent;
use super::fairness::run_blocking;
use super::lane::{Lane, submit_commands};
use super::script_cache::NO_SCRIPT;
use super::script_calls::is_script_call;
use super::unread_replies::CloseConnection;
use super::{Call, KeySpec, Keyspace, Reply, Scope, UnreadReplies, bulk_delete};

/// For more keys than this, a read index costs less than looking each of them up twice.
const LEASED_KEYS_MAX: usize = 1_000;

/// How many of the given reads were answered.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LocalReadProgress {
    Complete,
    /// As many as fit into one turn. Other clients run before the rest.
    Partial,
    /// Those before a command that would write.
    NeedsWrite,
}

impl Keyspace {
    /// Runs commands in order until the replies must be sent, and adds one reply for each. Runs at
    /// least one if `out` was empty.
    ///
    /// # Errors
    /// `CloseConnection` if the outcome of a command is unknown. The commands after it are not run.
    pub async fn run(
        &self,
        scope: &Scope,
        calls: &[Call],
        out: &mut UnreadReplies,
    ) -> Result<(), CloseConnection> {
        let before = out.len();
        while out.len() - before < calls.len() && !out.is_full() {
            let rest = &calls[out.len() - before..];
            let special = rest.iter().position(|call| is_special(call, &*self.log));
            match special.unwrap_or(rest.len()) {
                0 => self.run_special(scope, &rest[0], out).await?,
                plain if rest[..plain].iter().any(is_script_call) => {
                    self.run_with_scripts(scope, &rest[..plain], out).await?
                }
                plain => self.run_plain(scope, &rest[..plain], out).await?,
            }
        }
        Ok(())
    }

    /// Like [`run_plain`](Self::run_plain), after each script's hash is replaced by its text.
    async fn run_with_scripts(
        &self,
        scope: &Scope,
        calls: &[Call],
        out: &mut UnreadReplies,
    ) -> Result<(), CloseConnection> {
        // storing a text is a write, too
        if out.defer_write() {
            return Ok(());
        }
        let mut calls = calls.to_vec();
        let mut first = 0;
        for unknown in self.resolve_scripts(scope, &mut calls, out.lane()).await {
            self.run_plain(scope, &calls[first..unknown.at], out)
                .await?;
            if out.is_full() {
                return Ok(());
            }
            out.push(Reply::err(NO_SCRIPT));
            first = unknown.at + 1;
        }
        self.run_plain(scope, &calls[first..], out).await
    }

    /// Runs commands that need one read on this node or one `Op`, which the leader decides.
    async fn run_plain(
        &self,
        scope: &Scope,
        calls: &[Call],
        out: &mut UnreadReplies,
    ) -> Result<(), CloseConnection> {
        let before = out.len();
        while out.len() - before < calls.len() && !out.is_full() {
            self.answer_first_reads(scope, &calls[out.len() - before..], out)
                .await;
            if out.is_full() {
                return Ok(());
            }
            let rest = &calls[out.len() - before..];
            if let Some(last) = rest.iter().rposition(|call| !is_local_read(call)) {
                self.run_on_leader(scope, &rest[..=last], out).await?;
            }
        }
        Ok(())
    }

    /// Answers the reads at the start of `calls`.
    async fn answer_first_reads(&self, scope: &Scope, calls: &[Call], out: &mut UnreadReplies) {
        let count = calls
            .iter()
            .position(|call| !is_local_read(call) && !is_deadline_change(call))
            .unwrap_or(calls.len());
        let mut calls = &calls[..count];
        let mut has_caught_up = false;
        if count > 0 && !self.is_up_to_date() {
            if let Some(idle) = self.count_idle_touches(scope, calls).await {
                calls = &calls[..idle];
            } else if self.are_reads_fresh() && !is_current_by_lease(self, scope, calls) {
                if let Err(error) = self.log.refresh().await {
                    calls.iter().for_each(|_| out.push(error_reply(&error)));
                    return;
                }
                has_caught_up = true;
            }
        }
        self.answer_reads(scope, calls, has_caught_up, out).await;
    }

    /// Counts the session touches that change nothing, up to the first touch that goes to the
    /// leader. `None` if another command comes before that, which needs a read index.
    async fn count_idle_touches(&self, scope: &Scope, calls: &[Call]) -> Option<usize> {
        calls.first().filter(|first| is_deadline_change(first))?;
        let count = || {
            let generation = self.state.current();
            let work = WorkLimit::new(READ_YIELD_WORK);
            let reader = self.reader(&generation, scope);
            reader.with_txn(&work, |txn| try_touches(txn, &work, calls))
        };
        self.state.read_keys(scope.keys(), count).await.ok()?
    }

    /// Answers reads, up to the first touch that would write. The caller has asked for a read index
    /// if the read mode demands it, and `has_caught_up` says that it has just waited for one.
    pub(super) async fn answer_reads(
        &self,
        scope: &Scope,
        calls: &[Call],
        mut has_caught_up: bool,
        out: &mut UnreadReplies,
    ) {
        let before = out.len();
        let count = calls.len();
        let mut settled_time = None;
        while out.len() < before + count && !out.is_full() {
            let rest = &calls[out.len() - before..];
            let progress = self
                .answer_some_reads(scope, rest, has_caught_up, &mut settled_time, out)
                .await;
            has_caught_up = false;
            match progress {
                Ok(LocalReadProgress::NeedsWrite) => break,
                Ok(LocalReadProgress::Complete) => {}
                // other clients share the thread
                Ok(LocalReadProgress::Partial) => self.yield_fairly(scope).await,
                Err(error) => {
                    (out.len()..before + count).for_each(|_| out.push(error_reply(&error)))
                }
            }
        }
    }

    /// Answers some of these reads; at least one, unless it would write. Reads first, then checks
    /// whether this node was fresh when the read began: a long pipeline continues while the node
    /// may be cut off. Once a read has needed `settled_time`, the rest of the pipeline uses it too.
    async fn answer_some_reads(
        &self,
        scope: &Scope,
        calls: &[Call],
        mut has_caught_up: bool,
        settled_time: &mut Option<Millis>,
        out: &mut UnreadReplies,
    ) -> Result<LocalReadProgress> {
        loop {
            let before = out.len();
            let confirmed = self.log.last_confirmation();
            let progress = self
                .read_from_memory(scope, calls, *settled_time, out)
                .await?;
            let Some(progress) = progress else {
                out.truncate(before);
                // boxed because it is rare
                *settled_time = Some(Box::pin(self.settled_time(scope)).await?);
                continue;
            };
            let is_slow = progress == LocalReadProgress::Partial && out.len() == before;
            if is_slow {
                out.push(self.read_off_thread(scope, &calls[0]).await?);
            }
            // catching up may take longer than `max_staleness`, but then this node has all that was
            // acknowledged before
            if is_slow || has_caught_up || self.log.allows(confirmed, Consistency::Fresh) {
                return Ok(if self.reserve_for_reads(scope, before, out).await? {
                    progress
                } else {
                    LocalReadProgress::Partial
                });
            }
            out.truncate(before);
            self.log.refresh().await?;
            has_caught_up = true;
        }
    }

    /// Answers reads from memory, up to the first touch that would write, or until the work of one
    /// turn is done. `None` if the replies are void, because they need a settled time.
    async fn read_from_memory(
        &self,
        scope: &Scope,
        calls: &[Call],
        settled_time: Option<Millis>,
        out: &mut UnreadReplies,
    ) -> Result<Option<LocalReadProgress>> {
        let read = || {
            let generation = self.state.current();
            let work = WorkLimit::new(READ_YIELD_WORK);
            let reader = self
                .reader(&generation, scope)
                .with_settled_time(settled_time);
            reader.try_with_txn(&work, |txn| run_reads(txn, &work, calls, out))
        };
        self.state.read_keys(scope.keys(), read).await
    }

    /// Runs an expensive read off the async threads. Each app runs one at a time.
    ///
    /// The data is fresh when the read begins. The read may take longer than `max_staleness`, so
    /// its end does not count.
    async fn read_off_thread(&self, scope: &Scope, call: &Call) -> Result<Reply> {
        let _lock = self.slow_read_locks.lock(scope).await;
        if !self.log.is_fresh() {
            self.log.refresh().await?;
        }
        let mut settled_time = None;
        loop {
            self.state.read_keys(scope.keys(), || ()).await?;
            let state = self.state.clone();
            let own_scope = scope.clone();
            let call = call.clone();
            let now_us = self.log.now_us();
            let unix_epoch = self.log.unix_epoch();
            let read = move || {
                let generation = state.generation();
                let lock = || {
                    let guard = state.read_guard();
                    (!state.has_deferred_change(own_scope.keys())).then_some(guard)
                };
                CommandReader::new(&generation.entries, &own_scope, now_us)
                    .with_unix_epoch(unix_epoch)
                    .with_settled_time(settled_time)
                    .run_slow(&call, lock)
            };
            if let Some(reply) = run_blocking(read).await? {
                return Ok(reply);
            }
            settled_time = Some(self.settled_time(scope).await?);
        }
    }

    /// Sends commands to the leader, in batches of limited size. `OpQueues::submit` in `raft`
    /// forwards them if this node does not lead. Commands that the leader did not run begin the
    /// next batch.
    async fn run_on_leader(
        &self,
        scope: &Scope,
        calls: &[Call],
        out: &mut UnreadReplies,
    ) -> Result<(), CloseConnection> {
        let mut rest = calls;
        let mut len_max = REDIS_OP_COMMANDS_MAX;
        while !rest.is_empty() && !out.is_full() && !out.defer_write() {
            let batch = &rest[..batch_len(rest).min(len_max)];
            let published = self.find_published(batch);
            let commands = Commands {
                scope: scope.clone(),
                calls: batch.to_vec(),
                watched: Vec::new(),
                is_atomic: false,
            };
            let step = out.lane().and_then(Lane::write);
            let error = match submit_commands(&*self.log, commands, step).await {
                Ok(Outcome::Replies(mut replies)) if !replies.is_empty() => {
                    remove_if_unsent(self, scope, batch, &replies[0]).await;
                    rest = &rest[replies.len().min(batch.len())..];
                    // a leader that runs few commands at a time need not get all the others each time
                    len_max = 2 * replies.len();
                    self.count_receivers(scope, published, &mut replies).await;
                    let first = out.len();
                    replies.into_iter().for_each(|reply| out.push(reply));
                    self.reserve_for_completed(scope, first, out)?;
                    continue;
                }
                Ok(Outcome::Full) => Error::Full,
                Ok(other) => Error::Internal(format!("unexpected outcome of commands: {other:?}")),
                Err(error) => error,
            };
            rest = &rest[batch.len()..];
            batch.iter().for_each(|_| out.push(error_reply(&error)));
            if matches!(error, Error::OutcomeUnknown) {
                return Err(CloseConnection);
            }
        }
        Ok(())
    }

    /// Runs a command that needs more than one read or `Op`.
    async fn run_special(
        &self,
        scope: &Scope,
        call: &Call,
        out: &mut UnreadReplies,
    ) -> Result<(), CloseConnection> {
        let name = call.0[0].to_ascii_lowercase();
        let is_flush = matches!(&*name, b"flushdb" | b"flushall");
        let is_write = is_flush || matches!(&*name, b"del" | b"unlink");
        if is_write && out.defer_write() {
            return Ok(());
        }
        let begun = match out.lane() {
            Some(lane) if is_write => lane.begin_unrepeatable(self, scope).await,
            _ => Ok(()),
        };
        let result = match begun {
            Err(error) => Err(error),
            Ok(()) if is_flush => self.flush(scope, call).await,
            Ok(()) if is_write => self.delete_many(scope, call).await,
            Ok(()) => self.run_listing(scope, call).await,
        };
        let is_outcome_unknown = matches!(result, Err(Error::OutcomeUnknown));
        let first = out.len();
        out.push(result.unwrap_or_else(|error| error_reply(&error)));
        if is_outcome_unknown {
            Err(CloseConnection)
        } else {
            self.reserve_for_completed(scope, first, out)
        }
    }
}

/// Whether a read lease shows that this node has all acknowledged writes to the keys of these reads.
fn is_current_by_lease(keyspace: &Keyspace, scope: &Scope, calls: &[Call]) -> bool {
    if !keyspace.uses_leases.load(Ordering::Relaxed) {
        return false;
    }
    let mut keys = Vec::new();
    for call in calls {
        // a command without keys, such as `TIME`, may depend on anything
        let named = call.spec().and_then(|spec| spec.keys_of(&call.0));
        let Some(named) = named.filter(|named| !named.is_empty()) else {
            return false;
        };
        if keys.len() + named.len() > LEASED_KEYS_MAX {
            return false;
        }
        keys.extend(named.iter().map(|raw| scope.key(raw)));
    }
    keys.sort_unstable();
    keyspace.log.is_current_by_lease(&keys)
}

/// Answers reads until `work`, the limit of `txn`, is spent.
fn run_reads(
    txn: &mut Txn<'_, '_>,
    work: &WorkLimit,
    calls: &[Call],
    out: &mut UnreadReplies,
) -> LocalReadProgress {
    for call in calls {
        if work.is_spent() || out.is_full() {
            return LocalReadProgress::Partial;
        }
        let is_touch = is_deadline_change(call);
        let reply = if is_touch {
            txn.run_if_unchanged(call)
        } else {
            Some(txn.read(call))
        };
        match reply {
            None => return LocalReadProgress::NeedsWrite,
            // rejected only because it exceeds the work of one turn
            Some(_) if work.is_exceeded() && is_touch => return LocalReadProgress::NeedsWrite,
            Some(_) if work.is_exceeded() => return LocalReadProgress::Partial,
            Some(reply) => out.push(reply),
        }
    }
    // after a full turn, other clients run first
    if work.is_spent() {
        LocalReadProgress::Partial
    } else {
        LocalReadProgress::Complete
    }
}

/// See [`Keyspace::count_idle_touches`].
fn try_touches(txn: &mut Txn<'_, '_>, work: &WorkLimit, calls: &[Call]) -> Option<usize> {
    for (count, call) in calls.iter().enumerate() {
        // a condition such as `XX` must be judged on fresh state
        let is_plain_touch = is_deadline_change(call) && call.0.len() == 3;
        if !is_plain_touch || work.is_spent() {
            return None;
        }
        match txn.run_if_unchanged(call) {
            None => return Some(count),
            // any other reply, such as the value from `GETEX`, tells the app something about the key
            Some(Reply::Int(1)) if txn.is_session(&call.0[1]) => {}
            Some(_) => return None,
        }
    }
    Some(calls.len())
}

/// Number of commands in the next batch; at least one.
fn batch_len(calls: &[Call]) -> usize {
    let mut bytes = 0;
    let fits = |call: &&Call| {
        bytes += call.0.iter().map(Bytes::len).sum::<usize>();
        bytes <= REDIS_OP_BYTES_MAX
    };
    calls
        .iter()
        .take(REDIS_OP_COMMANDS_MAX)
        .take_while(fits)
        .count()
        .max(1)
}

/// Whether this node answers the command. That includes unknown commands.
fn is_local_read(call: &Call) -> bool {
    call.spec()
        .is_none_or(|spec| spec.runs_on == RunsOn::Receiver || !spec.accepts_arity(call.0.len()))
}

/// Whether the command can change nothing but a deadline.
fn is_deadline_change(call: &Call) -> bool {
    call.spec().is_some_and(|spec| {
        spec.runs_on == RunsOn::LeaderIfChanged && spec.accepts_arity(call.0.len())
    })
}

/// Whether the command needs more than one read or `Op`: it may access all keys, or removes more than a
/// leader with the last release does in one step.
fn is_special(call: &Call, log: &dyn ReplicatedLog) -> bool {
    call.spec().is_some_and(|spec| {
        let removes_many =
            matches!(spec.name, "del" | "unlink") && call.0.len() > bulk_delete::BATCH_KEYS;
        spec.keys == KeySpec::Any || (removes_many && !log.is_upgraded())
    })
}

/// The reply to a command that failed, with Redis's text where it has one.
pub fn error_reply(error: &Error) -> Reply {
    match error {
        Error::Unavailable(why) => Reply::NotDone(format!("TRYAGAIN not done: {why}").into()),
        Error::OutcomeUnknown => Reply::OutcomeUnknown("ERR outcome unknown".into()),
        Error::Full => super::errors::out_of_memory(),
        error => {
            tracing::error!(%error, "a Redis command failed");
            Reply::err("ERR internal error")
        }
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::config::RedisReadMode;
    use sojourn_identity::Identity;

    use super::*;

    #[tokio::test]
    async fn slow_follower_answers_after_catching_up() {
        let (_, log) = Identity::with_in_memory_log();
        let keyspace = Keyspace::open(log.state(), log.clone(), RedisReadMode::Fresh);
        log.lag_behind();
        let calls = vec![Call::new(["exists", "a"]); 3];
        let mut out = UnreadReplies::default();
        keyspace
            .run(&Scope::of_admin(), &calls, &mut out)
            .await
            .expect("run the commands");
        let replies = out.take();
        assert!(
            replies.len() == 3 && replies.iter().all(|reply| matches!(reply, Reply::Int(0))),
            "{replies:?}"
        );
    }

    #[tokio::test]
    async fn long_pipeline_ends_when_node_is_cut_off() {
        const COMMANDS: usize = 20_000;
        let (_, log) = Identity::with_in_memory_log();
        let keyspace = Keyspace::open(log.state(), log.clone(), RedisReadMode::Fresh);
        let calls = vec![Call::new(["exists", "a"]); COMMANDS];
        let mut out = UnreadReplies::default();
        let scope = Scope::of_admin();
        // polled for the first time when the pipeline yields to other clients
        let cut_off = async { log.cut_off() };
        let (done, ()) = tokio::join!(keyspace.run(&scope, &calls, &mut out), cut_off);
        done.expect("run the commands");
        let replies = out.take();
        assert!(
            matches!(replies.first(), Some(Reply::Int(0))),
            "the node was fresh at first"
        );
        assert!(
            matches!(replies.last(), Some(Reply::NotDone(_))),
            "{:?}",
            replies.last()
        );
    }
}
