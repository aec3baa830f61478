//! Keyspace: runs the commands of Redis clients across the cluster.
//!
//! `decide::redis` defines what each command does. This module decides on which node it runs, keeps
//! each client's commands in order, and stops one app from slowing down the others. It knows no
//! protocol: `resp` decodes requests and encodes replies.
//!
//! # The path of a request
//!
//! 1. `resp` passes the commands that a client sent together to [`Keyspace::run`], and a
//!    transaction to [`Keyspace::transact`] (`transaction`).
//! 2. `pipeline` splits them. Reads before the first write are answered from local memory, after a
//!    read index from the leader. From the first write to the last, commands go to the leader in
//!    batches; each batch is one operation and at most one log record. A read that meets a key which has just
//!    expired first makes sure that nobody has renewed it (`settled_time`).
//! 3. `script_cache` replaces `EVALSHA` by `EVAL` with the script's text, because the leader always
//!    needs the text. It has the cluster store the texts of `EVAL`.
//! 4. `listing` runs commands that list or count keys, such as `SCAN`; `bulk_delete` those that
//!    remove many.
//! 5. `unread_replies` counts the replies until the client has read them.
//! 6. `waiters` holds the clients whose `BLPOP` has found no element yet, and `stream_reads` serves those in `XREAD`.
//! 7. `lane` has the leader record the writes of clients behind a connector, who may repeat them.
//!    `sent_scripts` remembers which scripts such a client expects every node to know, and `resolved_ids`
//!    where its `XREAD` began.
//!
//! `pubsub` delivers messages and keyspace events to the subscribers on this node. `tracking` tells
//! clients with a cache which keys have changed. `import` copies keys from another Redis server,
//! and `export` writes them for one. `app_keys` counts and deletes those of an app for an operator. `caches` counts evictions.
//! `fairness` holds what the clients of an app share.
//!
//! # Decisions
//!
//! - **Reads are fresh.** A read sees every write that was acknowledged before it, on any node. In
//!   a cluster, this costs one round trip to the leader for each batch of reads, unless this node
//!   holds a read lease. Leases rely on clocks, so a virtual machine takes them only with `RedisReadMode::Leased`.
//!   `RedisReadMode::LocalReplica` avoids it and may return data up to `max_staleness` old.
//! - **Unknown outcomes close the connection.** If a write may have been committed, it is not sent
//!   again. The client gets `ERR outcome unknown`, and the commands after it are not run.
//! - **Each app pays for its own load.** Its expensive reads run one after another, off the async
//!   threads, and its clients share limits for unread replies and subscriptions. A busy app waits
//!   for itself.
//! - **`PUBLISH` waits for no other node's count.** It adds the receivers that the others last
//!   reported, so its reply can miss the changes of the last quarter of a second.

pub mod app_keys;
mod bulk_delete;
pub mod caches;
pub mod export;
mod fairness;
pub mod import;
pub mod lane;
mod listing;
mod pipeline;
pub mod pubsub;
mod resolved_ids;
mod script_cache;
mod script_calls;
mod sent_scripts;
mod settled_time;
mod stream_reads;
#[cfg(test)]
mod tests;
pub mod tracking;
mod transaction;
mod unread_replies;
mod waiters;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use caches::EvictionCounts;
pub use fairness::PerApp;
use fairness::{ReadySlots, SlowReadLocks};
use futures_util::future::BoxFuture;
use listing::KeyCounts;
pub use pipeline::error_reply;
use pubsub::Broker;
use pubsub::counts::KnownSubscribers;
use pubsub::reports::Reports;
pub use resolved_ids::ResolvedIds;
use script_cache::ScriptCache;
pub use sent_scripts::SentScripts;
use sojourn_base::clock::{Millis, may_be_virtual_machine};
use sojourn_base::config::RedisReadMode;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::SIGN_IN_RESERVE_PERCENT;
pub use sojourn_store::decide::notify::KEYSPACE_EVENTS_SETTING as EVENTS;
use sojourn_store::decide::notify::{APP_KEYSPACE_EVENTS_SETTING, EnabledKeyspaceEvents};
use sojourn_store::decide::redis::CommandReader;
pub use sojourn_store::decide::redis::{
    Access, AppScope, BlockingCall, Call, CommandSpec, DATABASES, DatabaseStats, Glob, KeySpec,
    NameTable, Refusal, Reply, RunsOn, Scope, WatchedKey, accepts_arity, all_commands, errors,
    find_command, format_double, is_script_stop, parse_int, parse_select, sha1_hex,
    unknown_command,
};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Generation, Key, State};
use tracking::Tracking;
pub use transaction::TransactionResult;
pub use unread_replies::{CloseConnection, UnreadReplies};
pub use waiters::{Waiter, Waiters};

/// Attempts to change a value that other clients change at the same time.
const COMPARE_AND_SET_TRIES_MAX: usize = 8;

/// Runs commands for all connections of this node.
pub struct Keyspace {
    state: Arc<State>,
    log: Arc<dyn ReplicatedLog>,
    /// Whether a read must see every write that was acknowledged before it.
    are_reads_fresh: AtomicBool,
    uses_leases: AtomicBool,
    script_cache: ScriptCache,
    key_counts: KeyCounts,
    slow_read_locks: SlowReadLocks,
    ready_slots: PerApp<ReadySlots>,
    unread_limits: PerApp<unread_replies::UnreadReplyLimit>,
    broker: Arc<Broker>,
    reports: Arc<Reports>,
    tracking: Arc<Tracking>,
    waiters: Arc<Waiters>,
    pub(crate) evictions: Arc<EvictionCounts>,
    /// Held while this node asks the leader for a settled time.
    settling: tokio::sync::Mutex<()>,
}

impl Keyspace {
    #[cfg(test)]
    pub fn open(state: Arc<State>, log: Arc<dyn ReplicatedLog>, reads: RedisReadMode) -> Self {
        let broker = Broker::follow(&state);
        Self::new(state, log, broker, reads)
    }

    /// Creates the keyspace over a state, the log that feeds it, and the broker that follows it.
    pub fn new(
        state: Arc<State>,
        log: Arc<dyn ReplicatedLog>,
        broker: Arc<Broker>,
        reads: RedisReadMode,
    ) -> Self {
        let tracking = Arc::new(Tracking::default());
        let waiters = Arc::new(Waiters::default());
        state.subscribe(waiters.clone());
        state.subscribe(tracking.clone());
        let evictions = Arc::new(EvictionCounts::default());
        state.subscribe(evictions.clone());
        log.answer_questions(broker.clone());
        let reports = Arc::new(Reports::default());
        log.set_receiver_counter(Arc::new(KnownSubscribers {
            broker: broker.clone(),
            reports: reports.clone(),
        }));
        let keyspace = Self {
            state,
            log,
            are_reads_fresh: AtomicBool::default(),
            uses_leases: AtomicBool::default(),
            script_cache: ScriptCache::default(),
            key_counts: KeyCounts::default(),
            slow_read_locks: SlowReadLocks::default(),
            ready_slots: PerApp::default(),
            unread_limits: PerApp::default(),
            broker,
            reports,
            tracking,
            waiters,
            evictions,
            settling: tokio::sync::Mutex::default(),
        };
        keyspace.set_read_mode(reads);
        keyspace
    }

    pub fn set_read_mode(&self, reads: RedisReadMode) {
        let uses_leases = match reads {
            RedisReadMode::Fresh => !may_be_virtual_machine(),
            RedisReadMode::Leased => true,
            RedisReadMode::LocalReplica => false,
        };
        self.uses_leases.store(uses_leases, Ordering::Relaxed);
        let are_fresh = reads != RedisReadMode::LocalReplica;
        self.are_reads_fresh.store(are_fresh, Ordering::Relaxed);
    }

    fn are_reads_fresh(&self) -> bool {
        self.are_reads_fresh.load(Ordering::Relaxed)
    }

    /// Does the periodic work for Redis clients. Never returns.
    #[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
    pub fn run_tasks(self: Arc<Self>) -> BoxFuture<'static, ()> {
        Box::pin(async move {
            tokio::select! {
                () = self.reports.collect(&*self.log, &self.broker, || true) => {}
                () = self.watch_tracked_keys() => {}
                () = pubsub::retention::renew_markers(&self) => {}
            }
        })
    }

    /// Replaces [`run_tasks`](Self::run_tasks) on a node without a Redis port. While it leads, it
    /// runs the scripts of the others, whose `PUBLISH` counts their subscribers. Never returns.
    pub async fn run_leader_tasks(self: Arc<Self>) {
        let log = &*self.log;
        self.reports
            .collect(log, &self.broker, || log.is_leader())
            .await;
    }

    /// Whether this node is the only one.
    pub fn is_single_node(&self) -> bool {
        self.log.is_single_node()
    }

    /// A reader of this node's entries, with the rights of `scope`.
    fn reader<'a>(&self, generation: &'a Generation, scope: &'a Scope) -> CommandReader<'a> {
        CommandReader::new(&generation.entries, scope, self.log.now_us())
            .with_unix_epoch(self.log.unix_epoch())
    }

    /// The pub/sub broker of this node.
    pub fn broker(&self) -> &Arc<Broker> {
        &self.broker
    }

    /// The clients that wait for elements.
    pub fn waiters(&self) -> &Arc<Waiters> {
        &self.waiters
    }

    /// Yields to clients of other apps during long work.
    pub async fn yield_fairly(&self, scope: &Scope) {
        self.ready_slots.yield_fairly(scope).await;
    }

    pub fn now(&self) -> Millis {
        self.log.now()
    }

    /// The bytes in use: in the client's namespace, or else in the whole store.
    pub fn used_bytes(&self, scope: &Scope) -> u64 {
        let entries = &self.state.current().entries;
        match scope.namespace() {
            Some(_) => entries.bytes_used_by_app(scope.keys()),
            None => entries.used_bytes(),
        }
    }

    pub fn expired_count(&self) -> u64 {
        self.state.current().entries.expired_count()
    }

    pub fn memory_max(&self) -> u64 {
        self.state.current().entries.memory_max()
    }

    /// The [`used_bytes`](Self::used_bytes) from which on the client's writes are refused. The last part
    /// of `memory_max` is reserved for sign-ins.
    pub fn used_bytes_max(&self, scope: &Scope) -> u64 {
        let app = scope.app.as_ref().filter(|_| scope.namespace().is_some());
        let share = app.map_or(100, |app| u64::from(app.share));
        let percent = u128::from(share.min(100 - SIGN_IN_RESERVE_PERCENT));
        u64::try_from(u128::from(self.memory_max()) * percent / 100).unwrap_or(u64::MAX)
    }

    /// Bytes that a key uses, as `memory_max` counts them; `None` if it does not exist.
    pub fn memory_usage(&self, scope: &Scope, raw: &[u8]) -> Option<u64> {
        self.reader(&self.state.current(), scope).memory_usage(raw)
    }

    /// Changes an internal key that other nodes may change at the same time. `change` gets the old
    /// value and returns the new one. An app makes one such change at a time.
    async fn update_internal_key(
        &self,
        scope: &Scope,
        key: &Key,
        update: impl Fn(Option<Bytes>) -> Option<Bytes>,
    ) -> Result<()> {
        let _lock = self.slow_read_locks.lock(scope).await;
        self.ensure_fresh().await?;
        for _ in 0..COMPARE_AND_SET_TRIES_MAX {
            let old = self
                .state
                .live_entry(key, self.log.now())
                .map(|entry| Bytes::copy_from_slice(entry.value()));
            let new = update(old.clone());
            if new == old {
                return Ok(());
            }
            match self
                .log
                .submit(Op::CompareAndSet(CompareAndSet {
                    key: key.clone(),
                    expected: old,
                    value: new,
                }))
                .await?
            {
                // another client was faster, perhaps on another node
                Outcome::Gone => self.log.refresh().await?,
                _ => return Ok(()),
            }
        }
        Err(Error::Unavailable(
            "other clients keep changing the same value".into(),
        ))
    }

    /// The flags of the keyspace events that are enabled for the keys of a scope, as in
    /// `notify-keyspace-events`.
    pub fn keyspace_events(&self, scope: &Scope) -> String {
        let enabled = EnabledKeyspaceEvents::from_settings(|name| {
            self.state.live_entry(&Key::setting(name), self.log.now())
        });
        // only what holds for all prefixes, so that a client sets the flags for a new one, too
        let mut flags_by_prefix = scope
            .keys()
            .prefixes()
            .iter()
            .map(|prefix| enabled.flags_for(scope.database(), prefix));
        let mut flags = flags_by_prefix.next().unwrap_or_default();
        flags_by_prefix.for_each(|other| flags.retain(|flag| other.contains(flag)));
        String::from_utf8_lossy(&flags).into_owned()
    }

    /// Sets the keyspace events that are published on every node: for all keys, or, as an addition,
    /// for the keys of one app.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn set_keyspace_events(&self, scope: &Scope, letters: &str) -> Result<()> {
        let Some(app) = &scope.app else {
            let lines = |_| Some(Bytes::copy_from_slice(letters.as_bytes()));
            return self
                .update_internal_key(scope, &Key::setting(EVENTS), lines)
                .await;
        };
        let apps = self.state.current().entries.apps();
        let change = |old: Option<Bytes>| {
            let lines = EnabledKeyspaceEvents::updated_app_setting(
                &old.unwrap_or_default(),
                &app.keys,
                letters,
                &apps,
            );
            (!lines.is_empty()).then(|| Bytes::from(lines))
        };
        self.update_internal_key(scope, &Key::setting(APP_KEYSPACE_EVENTS_SETTING), change)
            .await
    }

    /// Waits until this node has applied every write that was acknowledged before the call.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers.
    pub async fn ensure_fresh(&self) -> Result<()> {
        if self.is_up_to_date() {
            Ok(())
        } else {
            self.log.refresh().await
        }
    }

    /// Waits for the leader if this node's state is older than `max_staleness`.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers.
    pub async fn catch_up_if_stale(&self) -> Result<()> {
        if self.log.is_fresh() {
            return Ok(());
        }
        self.log.refresh().await
    }

    /// Whether this node certainly has every acknowledged write. Always false in a cluster of
    /// several nodes, even on the leader.
    fn is_up_to_date(&self) -> bool {
        self.log.is_single_node() && self.log.is_fresh()
    }
}

/// Catches up before a subscription changes, unless reads may be old. It changes without a leader, too:
/// clients subscribe when they reconnect, and do not try again after an error.
pub async fn catch_up_for_subscription(keyspace: &Keyspace) {
    if keyspace.are_reads_fresh() && !keyspace.log.is_cut_off() {
        let _ = keyspace.ensure_fresh().await;
    }
}

/// Whether the command would create a stream before the upgrade is complete.
///
/// A leader with the last release would call it unknown, and run the rest of its transaction. A node that may have
/// missed the upgrade leaves the decision to the leader.
pub fn must_await_upgrade(keyspace: &Keyspace, spec: &CommandSpec) -> bool {
    spec.name == "xadd" && !keyspace.log.is_upgraded() && keyspace.log.is_fresh()
}
