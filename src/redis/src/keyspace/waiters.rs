//! Waiters: the clients of this node that wait for an element, in `BLPOP` and similar commands.
//!
//! Each key has a queue. When this node applies a write to the key, it wakes the first waiter, which
//! asks the leader for an element. A waiter that leaves wakes the next one. So a new element costs
//! at most one request from each node, however many clients wait, and waiting costs nothing.
//!
//! The order holds among the clients of one node. Among nodes, the first request wins. A key that
//! expires while a client waits for it still serves that client (`decide::redis::expiry`).
//!
//! A write to a stream wakes all its waiters, and each reads the new entries on this node (`stream_reads`).

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_base::limits::REDIS_KEY_BYTES_MAX;
use sojourn_store::decide::LaneStep;
use sojourn_store::decide::redis::{NAME_AWAITED_KEY, Txn, WorkLimit};
use sojourn_store::state::{
    Effect, Entries, Entry, EntryKind, Key, NEVER, Notification, NotificationReceiver, Record,
};
use tokio::sync::Notify;

use super::lane::Lane;
use super::transaction::submit_transaction;
use super::{BlockingCall, Call, Keyspace, Reply, Scope, UnreadReplies, errors, stream_reads};

/// Runs the command that follows the date in its arguments. Without its last element, the key was removed, and its
/// deadline with it. A key that someone has created since keeps its own.
const PUT_BACK: &str = "
    local existed = redis.call('EXISTS', KEYS[1])
    redis.call(unpack(ARGV, 2))
    if existed == 0 then redis.call('PEXPIREAT', KEYS[1], ARGV[1]) end";

/// A key, and the type that its waiters need. A list does not serve those that need a sorted set.
type QueueName = (Key, EntryKind);

/// All waiters of this node.
#[derive(Default)]
pub struct Waiters(Mutex<Queues>);

#[derive(Default)]
struct Queues {
    /// The waiters of each key by their tickets. No queue is empty.
    by_name: HashMap<QueueName, BTreeMap<u64, Arc<Notify>>>,
    last_ticket: u64,
    /// By the name of the app.
    blocked_counts: HashMap<String, usize>,
}

impl Waiters {
    /// Number of clients that have found no element, and wait.
    pub fn count(&self) -> usize {
        self.0.lock().blocked_counts.values().sum()
    }

    /// The same for the clients of one app.
    pub fn count_of(&self, app: &str) -> usize {
        self.0.lock().blocked_counts.get(app).copied().unwrap_or(0)
    }
}

fn wake_first(queue: &BTreeMap<u64, Arc<Notify>>) {
    if let Some((_, wake)) = queue.first_key_value() {
        wake.notify_one();
    }
}

/// Wakes those whom a write to a key of this type may serve.
fn wake_after_write(kind: EntryKind, queue: &BTreeMap<u64, Arc<Notify>>) {
    if kind == EntryKind::Stream {
        queue.values().for_each(|wake| wake.notify_one());
    } else {
        wake_first(queue);
    }
}

impl NotificationReceiver for Waiters {
    fn receive(&self, _: u64, _: Millis, _: &Notification) {}

    fn record_applied(&self, record: &Record, _: &Entries) {
        for effect in record.changes.iter().flat_map(|change| &change.effects) {
            let (key, kind) = match effect {
                Effect::Put(key, entry) => (key, entry.kind()),
                Effect::Edit(key, edit) => (key, edit.head.kind()),
                Effect::Remove(_) | Effect::Notify(_) => continue,
            };
            if matches!(
                kind,
                EntryKind::List | EntryKind::SortedSet | EntryKind::Stream
            ) && let Some(queue) = self.0.lock().by_name.get(&(key.clone(), kind))
            {
                wake_after_write(kind, queue);
            }
        }
    }

    fn missed_up_to(&self, _: u64) {
        let queues = self.0.lock();
        for ((_, kind), queue) in &queues.by_name {
            wake_after_write(*kind, queue);
        }
    }
}

/// A client's place in the queues of its keys. It leaves them when dropped.
pub struct Waiter<'k> {
    keyspace: &'k Keyspace,
    scope: Scope,
    command: BlockingCall,
    /// The queues, in the order of the command's keys.
    names: Vec<QueueName>,
    ticket: u64,
    wake: Arc<Notify>,
    /// When it began to wait.
    since: Millis,
    /// The deadline of the key from which an element was taken last.
    key_deadline: Millis,
    is_blocked: bool,
    /// That of a client behind a connector.
    lane: Option<Arc<Lane>>,
    /// Holds the memory of the last reply to an `XREAD`.
    reservation: UnreadReplies,
}

impl Keyspace {
    /// The call as a command that may wait. `None` for other commands, and for calls that are
    /// refused at once: they run as usual, and get their error there.
    pub fn blocking_call(&self, scope: &Scope, call: &Call) -> Option<BlockingCall> {
        let command = BlockingCall::parse(call)?;
        let is_allowed = |raw: &&Bytes| scope.may_access(raw) && raw.len() <= REDIS_KEY_BYTES_MAX;
        let keys = call.spec()?.keys_of(&call.0)?;
        keys.iter().all(is_allowed).then_some(command)
    }

    /// Puts a client at the end of the queues of the command's keys.
    pub fn add_waiter(&self, scope: &Scope, command: BlockingCall) -> Waiter<'_> {
        let name = |raw: &Bytes| (scope.key(raw), command.kind());
        let names: Vec<QueueName> = command.keys().iter().map(name).collect();
        let wake = Arc::new(Notify::new());
        let since = self.log.now();
        let mut queues = self.waiters.0.lock();
        queues.last_ticket += 1;
        let ticket = queues.last_ticket;
        for name in &names {
            let queue = queues.by_name.entry(name.clone()).or_default();
            queue.insert(ticket, wake.clone());
        }
        Waiter {
            keyspace: self,
            scope: scope.clone(),
            command,
            names,
            ticket,
            wake,
            since,
            key_deadline: NEVER,
            is_blocked: false,
            lane: None,
            reservation: UnreadReplies::default(),
        }
    }
}

impl Waiter<'_> {
    #[must_use]
    pub fn in_lane(mut self, lane: Option<Arc<Lane>>) -> Self {
        self.lane = lane;
        self
    }

    fn lane_step(&self) -> Option<LaneStep> {
        self.lane.as_deref().and_then(Lane::write)
    }

    /// The reply, if the command need not wait: a key has an element for which no earlier client
    /// of this node waits, a stream has new entries, or a key has another type. Call it once, before the other
    /// methods.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn try_at_once(&mut self) -> Result<Option<Reply>> {
        self.keyspace.ensure_fresh().await?;
        let reply = if self.command.is_read() {
            self.begin_reading().await
        } else {
            self.take_at_once().await?
        };
        self.is_blocked = reply.is_none();
        if self.is_blocked {
            let app = self.scope.app_name().to_owned();
            *self
                .keyspace
                .waiters
                .0
                .lock()
                .blocked_counts
                .entry(app)
                .or_default() += 1;
        }
        Ok(reply)
    }

    async fn take_at_once(&self) -> Result<Option<Reply>> {
        let kind = self.command.kind();
        let found = self.find_key(|name, entry| entry.kind() != kind || self.is_first(name));
        match found {
            Some(_) => self.request(vec![self.command.call().clone()]).await,
            None => Ok(None),
        }
    }

    async fn begin_reading(&mut self) -> Option<Reply> {
        let lane = self.lane.as_deref();
        let resolved =
            stream_reads::resolve_ids(self.keyspace, &self.scope, &mut self.command, lane).await;
        match resolved {
            Ok(()) => self.read_streams().await,
            Err(error) => Some(error),
        }
    }

    /// The new entries or an error; `None` if there are no new entries.
    async fn read_streams(&mut self) -> Option<Reply> {
        let call = self.command.call();
        let reply =
            stream_reads::read(self.keyspace, &self.scope, call, &mut self.reservation).await;
        (reply != Reply::NullArray).then_some(reply)
    }

    /// Passes on the memory that is reserved for the last reply. `replies` must be empty.
    pub fn pass_reservation_to(&mut self, replies: &mut UnreadReplies) {
        replies.take_reservation_of(&mut self.reservation);
    }

    /// Returns when it may be this waiter's turn.
    pub async fn woken(&self) {
        self.wake.notified().await;
    }

    /// Takes an element from a key in whose queue this waiter is the first, or reads the new entries of its streams.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn try_in_turn(&mut self) -> Result<Option<Reply>> {
        if self.command.is_read() {
            return Ok(self.read_streams().await);
        }
        self.try_key(Self::is_first).await
    }

    /// Takes an element from any key. For a waiter whose time is over: while a key has elements, it
    /// must not get null only because those before it were served too slowly, or because this node lags.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn try_out_of_turn(&mut self) -> Result<Option<Reply>> {
        if self.command.is_read() {
            // after a null, the client may ask for `$` again, and would skip the entries that this node lacks
            self.keyspace.ensure_fresh().await?;
            // as in Redis, a key that has got another type meanwhile is one without new entries
            let reply = self.read_streams().await;
            return Ok(reply.filter(|reply| *reply != errors::wrong_type()));
        }
        // without a leader, the timeout has passed all the same
        let _ = self.keyspace.ensure_fresh().await;
        self.try_key(|_, _| true).await
    }

    /// Returns the element in `reply` to its key, because the client has gone, unless it has expired.
    ///
    /// # Errors
    /// `Unavailable`, `OutcomeUnknown`.
    pub async fn put_back(&self, reply: &Reply) -> Result<()> {
        let Some(push) = self.command.put_back(reply) else {
            return Ok(());
        };
        let call = match self.key_deadline {
            NEVER => push,
            deadline if deadline <= self.keyspace.log.now() => return Ok(()),
            deadline => {
                let date = self.keyspace.log.to_date(deadline).to_string();
                let script = [
                    &b"eval"[..],
                    PUT_BACK.as_bytes(),
                    b"1",
                    &push.0[1],
                    date.as_bytes(),
                ];
                Call::new(script.into_iter().chain(push.0.iter().map(AsRef::as_ref)))
            }
        };
        let calls = vec![call];
        // so that no other node delivers the recorded element
        let step = self.lane_step().map(LaneStep::unrepeatable);
        let replies = submit_transaction(&*self.keyspace.log, &self.scope, calls, Vec::new(), step);
        replies.await.map(drop)
    }

    async fn try_key(
        &mut self,
        may_take: impl Fn(&Self, &QueueName) -> bool,
    ) -> Result<Option<Reply>> {
        let kind = self.command.kind();
        let found = self.find_key(|name, entry| entry.kind() == kind && may_take(self, name));
        let Some((at, entry)) = found else {
            return Ok(None);
        };
        self.key_deadline = entry.deadline();
        let raw = &self.command.keys()[at];
        let since = self.since.to_string();
        let calls = vec![
            Call::new([NAME_AWAITED_KEY.name.as_bytes(), raw, since.as_bytes()]),
            self.command.narrowed_to(raw),
        ];
        self.request(calls).await
    }

    /// The position and the entry of the first key that exists on this node and matches.
    fn find_key(&self, is_match: impl Fn(&QueueName, &Entry) -> bool) -> Option<(usize, Entry)> {
        let generation = self.keyspace.state.current();
        let reader = self.keyspace.reader(&generation, &self.scope);
        reader.with_txn(&WorkLimit::default(), |txn| {
            let keys = self.command.keys().iter().enumerate();
            keys.filter_map(|(at, raw)| Some((at, self.awaited_entry(txn, raw)?)))
                .find(|(at, entry)| is_match(&self.names[*at], entry))
        })
    }

    /// The entry of a key, also if it has expired while this client waited.
    fn awaited_entry(&self, txn: &mut Txn<'_, '_>, raw: &Bytes) -> Option<Entry> {
        txn.set_awaited_key(raw, self.since);
        txn.live(raw)
    }

    fn is_first(&self, name: &QueueName) -> bool {
        let queues = self.keyspace.waiters.0.lock();
        let first = queues.by_name.get(name).and_then(BTreeMap::first_key_value);
        first.is_some_and(|(ticket, _)| *ticket == self.ticket)
    }

    /// Has the leader run the calls, and returns the last reply; `None` if another client was faster.
    async fn request(&self, calls: Vec<Call>) -> Result<Option<Reply>> {
        let result = self
            .keyspace
            .transact(&self.scope, calls, Vec::new(), self.lane.as_deref());
        match result.await?.into_last_reply() {
            Some(Reply::Null | Reply::NullArray) | None => {
                // until this node has applied what the other client did, it still sees the element
                self.keyspace.ensure_fresh().await?;
                // another key may have one
                self.wake.notify_one();
                Ok(None)
            }
            reply => Ok(reply),
        }
    }
}

impl Drop for Waiter<'_> {
    fn drop(&mut self) {
        let mut queues = self.keyspace.waiters.0.lock();
        if let Some(count) = queues.blocked_counts.get_mut(self.scope.app_name()) {
            *count -= usize::from(self.is_blocked);
        }
        for name in &self.names {
            let Some(queue) = queues.by_name.get_mut(name) else {
                continue;
            };
            queue.remove(&self.ticket);
            if !self.command.is_read() {
                wake_first(queue);
            }
            if queue.is_empty() {
                queues.by_name.remove(name);
            }
        }
    }
}
