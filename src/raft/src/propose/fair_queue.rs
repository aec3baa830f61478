//! Fair queue: the Ops that wait for the leader's decision, in an order that shares its time among
//! apps.
//!
//! Each app has a queue, and people share one. The queue that has used the least time goes first
//! (start-time fair queueing), so a thousand Ops of one app delay another app by one Op. An Op
//! waits until its keys are free ([`KeyLocks`]). An Op that waits for all keys runs alone, and Ops that
//! arrived before it ended go before the next such Op.
//!
//! An app with a slow Op is paused (`pause`), but only while another queue has had an Op in the last second. Its
//! Ops that fit into a brief attempt go on meanwhile, so a rate limiter cannot stop the sessions or the jobs of its app.
//! While an app's long step runs on another thread, only the Ops of that app wait. While its deferred change is applied, so do
//! those on the keys that it has yet to change.

use std::collections::{HashSet, VecDeque};
use std::time::Duration;

use foldhash::quality::RandomState;
use sojourn_base::error::Error;
use sojourn_store::decide::{Locks, Op, RunMode};
use sojourn_store::state::{DeferredChanges, Key};
use tokio::time::Instant;

use super::pause::{DEMAND_TIME, Pause, SLOW_OP};
use super::pending_op::{PendingOp, QUEUE_MAX, SUBMIT_TIMEOUT, queue_full_error};

/// How many Ops one record may contain.
pub const BATCH_MAX: usize = 512;
/// About how many keys of a queue are compared with the locks for one record, which takes some
/// milliseconds. Many Ops with thousands of keys may wait, and those whose keys are locked are
/// compared again for each record.
const COMPARED_KEYS_MAX: usize = 20_000;
/// About how many bytes of Ops may wait in one queue: more than the largest transaction.
const QUEUE_BYTES_MAX: usize = 128 << 20;

/// The waiting Ops, in one queue for each app and one for people.
#[derive(Default)]
pub struct FairQueue {
    queues: Vec<AppQueue>,
    /// Whether an Op that locks all keys has just run, so that other Ops go first.
    others_first: bool,
    /// The time that the queue of the last Op had used before it. A queue that was idle or paused
    /// starts from here and cannot make up for the time that it did not use.
    virtual_time: Duration,
    /// When a long step or a deferred change was last under way.
    bulk_work_seen_at: Option<Instant>,
}

/// The Ops of one app, or of people.
struct AppQueue {
    app: Option<Box<str>>,
    ops: VecDeque<PendingOp>,
    /// Ops that lock all keys.
    exclusive: VecDeque<PendingOp>,
    bytes: usize,
    /// The time that deciding its Ops has taken.
    time_used: Duration,
    /// Until when it is expected to need the leader again.
    has_demand_until: Option<Instant>,
    pause: Option<Pause>,
    /// The end of `pause`, as far as other queues need the leader. See [`FairQueue::update_pauses`].
    paused_until: Option<Instant>,
    /// Whether a long step of the app is running.
    is_held: bool,
}

impl AppQueue {
    fn is_paused(&self, now: Instant) -> bool {
        self.paused_until.is_some_and(|until| now < until)
    }

    /// The position of the Op that may lock all keys next.
    fn find_exclusive(&self, now: Instant, deferred: &DeferredChanges) -> Option<usize> {
        // a long step that has run is confirmed even in a pause, because the app's cheap Ops wait for it
        let may_run =
            |pending: &PendingOp| pending.has_long_step() || !self.holds_back(pending, now);
        let at = self.exclusive.iter().position(may_run)?;
        let must_wait = self.is_held || self.exclusive[at].must_wait_for(deferred, &Locks::All);
        (!must_wait).then_some(at)
    }

    /// Whether this Op must wait for the end of a pause.
    fn holds_back(&self, pending: &PendingOp, now: Instant) -> bool {
        let holds_all = self.pause.is_some_and(|pause| pause.holds_all_ops);
        self.is_paused(now) && (holds_all || pending.is_expensive())
    }

    /// Whether it holds anything that a new queue would lack.
    fn is_in_use(&self, now: Instant) -> bool {
        let has_demand = self.has_demand_until.is_some_and(|until| now < until);
        let has_pause = self.pause.is_some_and(|pause| pause.is_recent(now));
        !self.is_empty() || self.is_held || has_demand || has_pause
    }

    /// Whether a long step of the app runs or waits to be confirmed. Other Ops of the app could
    /// change what it has read.
    fn has_long_step(&self) -> bool {
        self.is_held || self.exclusive.front().is_some_and(PendingOp::has_long_step)
    }

    fn is_empty(&self) -> bool {
        self.ops.is_empty() && self.exclusive.is_empty()
    }

    fn list_for(&mut self, pending: &PendingOp) -> &mut VecDeque<PendingOp> {
        if pending.locks_all() {
            &mut self.exclusive
        } else {
            &mut self.ops
        }
    }
}

/// An Op that waits for all keys. The least one goes first.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ExclusiveOp {
    time_used: Duration,
    queued_at: Instant,
    /// The index of its queue, and its position there.
    queue: usize,
    position: usize,
}

/// Ops whose keys are free, by queue.
#[derive(Default)]
pub struct ReadyOps {
    queues: Vec<ReadyQueue>,
    virtual_time: Duration,
}

/// The ready Ops of one queue.
struct ReadyQueue {
    /// The index of the queue.
    index: usize,
    /// The time that deciding its Ops has taken.
    time_used: Duration,
    ops: VecDeque<(PendingOp, Locks)>,
}

/// An Op whose keys are free.
pub struct ReadyOp {
    /// The index of its queue.
    pub queue: usize,
    pub pending: PendingOp,
    pub locks: Locks,
}

impl ReadyOps {
    /// The next Op of the queue that has used the least time.
    pub fn next(&mut self) -> Option<ReadyOp> {
        let queues = self.queues.iter_mut().filter(|queue| !queue.ops.is_empty());
        let queue = queues.min_by_key(|queue| queue.time_used)?;
        let (pending, locks) = queue.ops.pop_front()?;
        self.virtual_time = queue.time_used;
        Some(ReadyOp {
            queue: queue.index,
            pending,
            locks,
        })
    }

    /// Adds the duration of an Op to the time that its queue has used.
    pub fn charge(&mut self, queue: usize, took: Duration) {
        for ready in &mut self.queues {
            if ready.index == queue {
                ready.time_used += took;
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.queues.iter().all(|queue| queue.ops.is_empty())
    }

    /// Whether several queues share the record.
    pub fn is_shared(&self) -> bool {
        self.queues.len() > 1
    }
}

impl FairQueue {
    /// The number of waiting Ops.
    #[cfg(test)]
    pub fn len(&self) -> usize {
        self.queues
            .iter()
            .map(|queue| queue.ops.len() + queue.exclusive.len())
            .sum()
    }

    pub fn is_empty(&self) -> bool {
        self.queues.iter().all(AppQueue::is_empty)
    }

    /// Adds an Op to the end of its queue, or refuses it if the queue is full.
    pub fn push(&mut self, mut pending: PendingOp) {
        pending.precompute_command_locks();
        self.record_demand(&pending);
        let queue = self.queue_of(pending.app());
        if queue.ops.len() + queue.exclusive.len() >= QUEUE_MAX || queue.bytes > QUEUE_BYTES_MAX {
            return pending.fail(queue_full_error());
        }
        queue.bytes += pending.approx_bytes();
        queue.list_for(&pending).push_back(pending);
    }

    fn record_demand(&mut self, pending: &PendingOp) {
        let app = match pending.op() {
            // nobody waits for the sweep
            Op::ExpireKeys(_) => return,
            // it waits in the queue of people, which nothing holds back
            Op::SettleTime { app } => Some(app.as_str()),
            _ => pending.app(),
        };
        self.queue_of(app).has_demand_until = Some(Instant::now() + DEMAND_TIME);
    }

    /// Returns Ops that were taken and not decided to the front of their queues. `ops` must be in
    /// reverse order.
    pub fn put_back(&mut self, ops: impl Iterator<Item = PendingOp>) {
        for pending in ops {
            let queue = self.queue_of(pending.app());
            queue.bytes += pending.approx_bytes();
            queue.list_for(&pending).push_front(pending);
        }
    }

    /// Returns the remaining ready Ops to their queues, and records the time that the queues have
    /// used.
    pub fn put_back_ready(&mut self, ready: ReadyOps) {
        self.virtual_time = self.virtual_time.max(ready.virtual_time);
        for queue in &ready.queues {
            self.queues[queue.index].time_used = queue.time_used;
        }
        let with_locks = |(mut pending, locks): (PendingOp, Locks)| {
            pending.keep_locks(locks);
            pending
        };
        for queue in ready.queues {
            self.put_back(queue.ops.into_iter().rev().map(with_locks));
        }
    }

    fn queue_of(&mut self, app: Option<&str>) -> &mut AppQueue {
        let at = self
            .queues
            .iter()
            .position(|queue| queue.app.as_deref() == app)
            .unwrap_or_else(|| {
                self.queues.push(AppQueue {
                    app: app.map(Into::into),
                    ops: VecDeque::new(),
                    exclusive: VecDeque::new(),
                    bytes: 0,
                    time_used: Duration::ZERO,
                    has_demand_until: None,
                    pause: None,
                    paused_until: None,
                    is_held: false,
                });
                self.queues.len() - 1
            });
        &mut self.queues[at]
    }

    /// Removes and returns all waiting Ops.
    pub fn drain(&mut self) -> impl Iterator<Item = PendingOp> {
        std::mem::take(&mut self.queues)
            .into_iter()
            .flat_map(|queue| queue.ops.into_iter().chain(queue.exclusive))
    }

    /// Takes the Ops whose keys are all free, in order of arrival within each queue.
    ///
    /// An Op that has to wait also holds back later Ops on its keys.
    pub fn take_ready(
        &mut self,
        locks: &KeyLocks,
        deferred: &DeferredChanges,
        required_locks: impl Fn(&Op) -> Locks,
    ) -> ReadyOps {
        let now = Instant::now();
        self.update_pauses();
        if !deferred.is_empty() || self.queues.iter().any(AppQueue::has_long_step) {
            self.bulk_work_seen_at = Some(now);
        }
        if locks.is_exclusive {
            return ReadyOps::default();
        }
        if !self.others_first
            && let Some(next) = self.next_exclusive(now, deferred)
        {
            // no other Op may start before it, or it would never find all keys free
            return self.take_exclusive(&next, locks);
        }
        let ready = self.take_shared(now, locks, deferred, required_locks);
        self.others_first = false;
        if ready.queues.is_empty()
            && let Some(next) = self.next_exclusive(now, deferred)
        {
            self.take_exclusive(&next, locks)
        } else {
            ready
        }
    }

    /// The next Op that locks all keys. The queue that has used the least time wins, then the oldest Op.
    fn next_exclusive(&self, now: Instant, deferred: &DeferredChanges) -> Option<ExclusiveOp> {
        let waiting = self.queues.iter().enumerate().filter_map(|(at, queue)| {
            let position = queue.find_exclusive(now, deferred)?;
            Some(ExclusiveOp {
                time_used: queue.time_used.max(self.virtual_time),
                queued_at: queue.exclusive[position].queued_at(),
                queue: at,
                position,
            })
        });
        waiting.min()
    }

    fn take_exclusive(&mut self, next: &ExclusiveOp, locks: &KeyLocks) -> ReadyOps {
        let queue = &mut self.queues[next.queue];
        if !locks.is_free(&Locks::All) {
            return ReadyOps::default();
        }
        let Some(pending) = queue.exclusive.remove(next.position) else {
            return ReadyOps::default();
        };
        queue.bytes -= pending.approx_bytes();
        self.others_first = true;
        let ready = ReadyQueue {
            index: next.queue,
            time_used: next.time_used,
            ops: VecDeque::from([(pending, Locks::All)]),
        };
        ReadyOps {
            queues: vec![ready],
            virtual_time: self.virtual_time,
        }
    }

    fn take_shared(
        &mut self,
        now: Instant,
        locks: &KeyLocks,
        deferred: &DeferredChanges,
        required_locks: impl Fn(&Op) -> Locks,
    ) -> ReadyOps {
        let is_eligible = |queue: &AppQueue| !queue.ops.is_empty() && !queue.has_long_step();
        let share = BATCH_MAX
            / self
                .queues
                .iter()
                .filter(|queue| is_eligible(queue))
                .count()
                .max(1);
        // the keys of the Ops that have to wait
        let mut reserved = KeyLocks::default();
        let mut ready = Vec::new();
        for (at, queue) in self
            .queues
            .iter_mut()
            .enumerate()
            .filter(|(_, queue)| is_eligible(queue))
        {
            let mut taken = VecDeque::new();
            let mut unchecked = queue.ops.len();
            let mut compared = 0;
            while taken.len() < share.max(1) && compared < COMPARED_KEYS_MAX && unchecked > 0 {
                let Some(mut pending) = queue.ops.pop_front() else {
                    break;
                };
                unchecked -= 1;
                if queue.holds_back(&pending, now) {
                    queue.ops.push_back(pending);
                    continue;
                }
                let op_locks = pending
                    .take_locks()
                    .unwrap_or_else(|| required_locks(pending.op()));
                compared += op_locks.key_count();
                // it reserves no keys, because others would then wait for the bulk work too
                if !pending.must_wait_for(deferred, &op_locks) {
                    if locks.is_free(&op_locks) && reserved.is_free(&op_locks) {
                        queue.bytes -= pending.approx_bytes();
                        taken.push_back((pending, op_locks));
                        continue;
                    }
                    reserved.lock(&op_locks);
                }
                pending.keep_locks(op_locks);
                queue.ops.push_back(pending);
            }
            // the Ops that have to wait were moved to the end; they belong before the unchecked
            // ones
            queue.ops.rotate_left(unchecked);
            if !taken.is_empty() {
                ready.push(ReadyQueue {
                    index: at,
                    time_used: queue.time_used.max(self.virtual_time),
                    ops: taken,
                });
            }
        }
        ReadyOps {
            queues: ready,
            virtual_time: self.virtual_time,
        }
    }

    /// The apps with a long step that is next, runs, or waits to be confirmed. It fails if its keys change.
    pub fn apps_with_long_steps(&self) -> Vec<Box<str>> {
        let is_long = |pending: &PendingOp| pending.run_mode() == RunMode::Long;
        let queues = self.queues.iter();
        queues
            .filter(|queue| queue.is_held || queue.exclusive.front().is_some_and(is_long))
            .filter_map(|queue| queue.app.clone())
            .collect()
    }

    /// Holds back all Ops of an app while its long step runs, or lets them go on.
    pub fn set_held(&mut self, app: Option<&str>, is_held: bool) {
        self.queue_of(app).is_held = is_held;
    }

    /// Pauses the app of this queue if its Op was slow, and others need the leader.
    pub fn pause_if_slow(&mut self, queue: usize, took: Duration) {
        if took < SLOW_OP {
            return;
        }
        let now = Instant::now();
        let is_contended = self.others_demand_until(queue) > Some(now);
        let app_queue = self
            .queues
            .get_mut(queue)
            .filter(|queue| queue.app.is_some());
        let Some(queue) = app_queue.filter(|_| is_contended) else {
            return;
        };
        let pause = Pause::after(queue.pause, took, now);
        queue.pause = Some(pause);
        if pause.until > now + DEMAND_TIME {
            tracing::warn!(
                app = queue.app,
                ?took,
                "an app's slow commands delay others; its next ones wait while others need the leader"
            );
        }
        self.update_pauses();
    }

    /// Extends the pause of this queue to all its Ops, if a brief attempt was slow.
    pub fn pause_all_if_slow(&mut self, queue: usize, took: Duration) {
        if let Some(pause) = &mut self.queues[queue].pause {
            pause.holds_all_ops |= took >= SLOW_OP;
        }
    }

    /// Until when any queue but this one is expected to need the leader.
    fn others_demand_until(&self, queue: usize) -> Option<Instant> {
        let others = self
            .queues
            .iter()
            .enumerate()
            .filter(|(at, _)| *at != queue);
        others.filter_map(|(_, other)| other.has_demand_until).max()
    }

    /// Lets each pause end when the other queues stop needing the leader.
    fn update_pauses(&mut self) {
        for at in 0..self.queues.len() {
            if let Some(pause) = self.queues[at].pause {
                let needed_until = self.others_demand_until(at);
                self.queues[at].paused_until = needed_until.map(|until| until.min(pause.until));
            }
        }
    }

    /// Whether the Ops of this queue get only a brief attempt.
    pub fn is_paused(&self, queue: usize) -> bool {
        let paused_until = self.queues[queue].paused_until;
        paused_until.is_some_and(|until| Instant::now() < until)
    }

    /// The earliest end of a pause, among apps whose Ops wait.
    pub fn next_resume(&self) -> Option<Instant> {
        let now = Instant::now();
        let waiting = self
            .queues
            .iter()
            .filter(|queue| !queue.is_empty() && queue.is_paused(now));
        waiting.filter_map(|queue| queue.paused_until).min()
    }

    /// Refuses the Ops that have waited too long, and drops unused queues.
    pub fn expire(&mut self, timeout_factor: u32) {
        let now = Instant::now();
        let is_recent = |at: Instant| now < at + SUBMIT_TIMEOUT;
        let had_bulk_work = self.bulk_work_seen_at.is_some_and(is_recent);
        for queue in &mut self.queues {
            let reason = if queue.is_paused(now) {
                "this app is paused, because its commands take so long that others would have to wait"
            } else {
                "the leader has not decided it in time"
            };
            for ops in [&mut queue.ops, &mut queue.exclusive] {
                for _ in 0..ops.len() {
                    let Some(pending) = ops.pop_front() else {
                        break;
                    };
                    let wait_max = pending.wait_max(had_bulk_work || pending.has_long_step());
                    if now.duration_since(pending.queued_at()) > wait_max * timeout_factor {
                        queue.bytes -= pending.approx_bytes();
                        pending.fail(Error::Unavailable(reason.into()));
                    } else {
                        ops.push_back(pending);
                    }
                }
            }
        }
        self.queues.retain(|queue| queue.is_in_use(now));
    }
}

/// The locked keys: those of the Ops in flight.
///
/// An Op locks its keys from its decision until its record is applied, against the Ops of later
/// records. Ops of one record may share keys: each sees the changes of those before it. So every Op
/// is decided on the state that all earlier Ops on its keys have left.
#[derive(Default)]
pub struct KeyLocks {
    keys: HashSet<Key, RandomState>,
    /// Whether one Op has locked all keys.
    is_exclusive: bool,
}

impl KeyLocks {
    pub fn lock(&mut self, locks: &Locks) {
        match locks {
            Locks::Keys(keys) => self.keys.extend(keys.iter().cloned()),
            Locks::All => self.is_exclusive = true,
        }
    }

    pub fn unlock(&mut self, locks: &Locks) {
        match locks {
            Locks::Keys(keys) => keys.iter().for_each(|key| {
                self.keys.remove(key);
            }),
            Locks::All => self.is_exclusive = false,
        }
    }

    pub fn is_locked(&self, key: &Key) -> bool {
        self.is_exclusive || self.keys.contains(key)
    }

    /// Whether all of these locks can be taken now.
    pub fn is_free(&self, locks: &Locks) -> bool {
        match locks {
            Locks::Keys(keys) => {
                !self.is_exclusive && !keys.iter().any(|key| self.keys.contains(key))
            }
            Locks::All => !self.is_exclusive && self.keys.is_empty(),
        }
    }
}

#[cfg(test)]
mod tests;
