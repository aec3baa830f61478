//! Fair queue: the Ops that wait for the leader's decision, in an order that shares its time among
//! apps.
//!
//! Each app has a lane, and people share one. The lane that has used the least time goes first
//! (start-time fair queueing), so a thousand Ops of one app delay another app by one Op. An Op
//! waits until its keys are free ([`KeyLocks`]). An Op that locks all keys runs alone, and Ops that
//! arrived before it ended go before the next such Op.
//!
//! An app with a slow Op is paused (`pause`), but only while another lane has had an Op in the last second. Its
//! Ops that fit into a brief attempt go on meanwhile, so a rate limiter cannot stop the sessions of its app. While
//! an app's long step runs on another thread, only the Ops of that app wait.

use std::collections::{HashSet, VecDeque};
use std::time::Duration;

use sojourn_base::error::Error;
use sojourn_store::decide::{Locks, Op, RunMode};
use sojourn_store::state::Key;
use tokio::time::Instant;

use super::pause::{DEMAND_TIME, Pause, SLOW_OP};
use super::pending_op::{LEADER_TIMEOUT, PendingOp, QUEUE_MAX, queue_full_error};

/// How many Ops one record may contain.
pub const BATCH_MAX: usize = 512;
/// About how many keys of a lane are compared with the locks for one record, which takes some
/// milliseconds. Many Ops with thousands of keys may wait, and those whose keys are locked are
/// compared again for each record.
const COMPARED_KEYS_MAX: usize = 20_000;
/// About how many bytes of Ops may wait in one lane.
const LANE_BYTES_MAX: usize = 64 << 20;

/// The waiting Ops, in one lane for each app and one for people.
#[derive(Default)]
pub struct FairQueue {
    lanes: Vec<OpLane>,
    /// Whether an Op that locks all keys has just run, so that other Ops go first.
    others_first: bool,
    /// The time that the lane of the last Op had used before it. A lane that was idle or paused
    /// starts from here and cannot make up for the time that it did not use.
    virtual_time: Duration,
}

/// The Ops of one app, or of people.
struct OpLane {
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
    /// The end of `pause`, as far as other lanes need the leader. See [`FairQueue::update_pauses`].
    paused_until: Option<Instant>,
    /// Whether a long step of the app is running.
    is_held: bool,
}

impl OpLane {
    fn is_paused(&self, now: Instant) -> bool {
        self.paused_until.is_some_and(|until| now < until)
    }

    fn may_lock_all(&self, now: Instant) -> bool {
        // a long step that has run is confirmed even in a pause, because the app's cheap Ops wait for it
        let must_pause = self.is_paused(now) && !self.has_long_step();
        !must_pause && !self.is_held
    }

    /// Whether this Op must wait for the end of a pause.
    fn holds_back(&self, pending: &PendingOp, now: Instant) -> bool {
        let holds_all = self.pause.is_some_and(|pause| pause.holds_all_ops);
        self.is_paused(now) && (holds_all || pending.is_expensive())
    }

    /// Whether it holds anything that a new lane would lack.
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

    fn queue_of(&mut self, pending: &PendingOp) -> &mut VecDeque<PendingOp> {
        if pending.locks_all() {
            &mut self.exclusive
        } else {
            &mut self.ops
        }
    }
}

/// Ops whose keys are free, by lane.
#[derive(Default)]
pub struct ReadyOps {
    lanes: Vec<ReadyLane>,
    virtual_time: Duration,
}

/// The ready Ops of one lane.
struct ReadyLane {
    /// The index of the lane.
    index: usize,
    /// The time that deciding its Ops has taken.
    time_used: Duration,
    ops: VecDeque<(PendingOp, Locks)>,
}

/// An Op whose keys are free.
pub struct ReadyOp {
    /// The index of its lane.
    pub lane: usize,
    pub pending: PendingOp,
    pub locks: Locks,
}

impl ReadyOps {
    /// The next Op of the lane that has used the least time.
    pub fn next(&mut self) -> Option<ReadyOp> {
        let lanes = self.lanes.iter_mut().filter(|lane| !lane.ops.is_empty());
        let lane = lanes.min_by_key(|lane| lane.time_used)?;
        let (pending, locks) = lane.ops.pop_front()?;
        self.virtual_time = lane.time_used;
        Some(ReadyOp {
            lane: lane.index,
            pending,
            locks,
        })
    }

    /// Adds the duration of an Op to the time that its lane has used.
    pub fn charge(&mut self, lane: usize, took: Duration) {
        for ready in &mut self.lanes {
            if ready.index == lane {
                ready.time_used += took;
            }
        }
    }

    pub fn is_empty(&self) -> bool {
        self.lanes.iter().all(|lane| lane.ops.is_empty())
    }

    /// Whether several lanes share the record.
    pub fn is_shared(&self) -> bool {
        self.lanes.len() > 1
    }
}

impl FairQueue {
    /// The number of waiting Ops.
    #[cfg(test)]
    pub fn len(&self) -> usize {
        self.lanes
            .iter()
            .map(|lane| lane.ops.len() + lane.exclusive.len())
            .sum()
    }

    pub fn is_empty(&self) -> bool {
        self.lanes.iter().all(OpLane::is_empty)
    }

    /// Adds an Op to the end of its lane, or refuses it if the lane is full.
    pub fn push(&mut self, mut pending: PendingOp) {
        pending.precompute_command_locks();
        self.record_demand(&pending);
        let lane = self.lane_of(pending.app());
        if lane.ops.len() + lane.exclusive.len() >= QUEUE_MAX || lane.bytes > LANE_BYTES_MAX {
            return pending.fail(queue_full_error());
        }
        lane.bytes += pending.approx_bytes();
        lane.queue_of(&pending).push_back(pending);
    }

    fn record_demand(&mut self, pending: &PendingOp) {
        let app = match pending.op() {
            // nobody waits for the sweep
            Op::ExpireKeys(_) => return,
            // it waits in the lane of people, which nothing holds back
            Op::SettleTime { app } => Some(app.as_str()),
            _ => pending.app(),
        };
        self.lane_of(app).has_demand_until = Some(Instant::now() + DEMAND_TIME);
    }

    /// Returns Ops that were taken and not decided to the front of their lanes. `ops` must be in
    /// reverse order.
    pub fn put_back(&mut self, ops: impl Iterator<Item = PendingOp>) {
        for pending in ops {
            let lane = self.lane_of(pending.app());
            lane.bytes += pending.approx_bytes();
            lane.queue_of(&pending).push_front(pending);
        }
    }

    /// Returns the remaining ready Ops to their lanes, and records the time that the lanes have
    /// used.
    pub fn put_back_ready(&mut self, ready: ReadyOps) {
        self.virtual_time = self.virtual_time.max(ready.virtual_time);
        for lane in &ready.lanes {
            self.lanes[lane.index].time_used = lane.time_used;
        }
        let with_locks = |(mut pending, locks): (PendingOp, Locks)| {
            pending.keep_locks(locks);
            pending
        };
        for lane in ready.lanes {
            self.put_back(lane.ops.into_iter().rev().map(with_locks));
        }
    }

    fn lane_of(&mut self, app: Option<&str>) -> &mut OpLane {
        let at = self
            .lanes
            .iter()
            .position(|lane| lane.app.as_deref() == app)
            .unwrap_or_else(|| {
                self.lanes.push(OpLane {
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
                self.lanes.len() - 1
            });
        &mut self.lanes[at]
    }

    /// Removes and returns all waiting Ops.
    pub fn drain(&mut self) -> impl Iterator<Item = PendingOp> {
        std::mem::take(&mut self.lanes)
            .into_iter()
            .flat_map(|lane| lane.ops.into_iter().chain(lane.exclusive))
    }

    /// Takes the Ops whose keys are all free, in order of arrival within each lane.
    ///
    /// An Op that has to wait also holds back later Ops on its keys.
    pub fn take_ready(
        &mut self,
        locks: &KeyLocks,
        required_locks: impl Fn(&Op) -> Locks,
    ) -> ReadyOps {
        let now = Instant::now();
        self.update_pauses();
        if locks.is_exclusive {
            return ReadyOps::default();
        }
        if !self.others_first
            && let Some(at) = self.next_exclusive(now)
        {
            // no other Op may start before it, or it would never find all keys free
            return self.take_exclusive(at, locks);
        }
        let ready = self.take_shared(now, locks, required_locks);
        self.others_first = false;
        if ready.lanes.is_empty()
            && let Some(at) = self.next_exclusive(now)
        {
            self.take_exclusive(at, locks)
        } else {
            ready
        }
    }

    /// The index of the lane whose Op that locks all keys is next. The lane that has used the least
    /// time wins, then the oldest Op.
    fn next_exclusive(&self, now: Instant) -> Option<usize> {
        let lanes = self
            .lanes
            .iter()
            .enumerate()
            .filter(|(_, lane)| lane.may_lock_all(now));
        let waiting = lanes.filter_map(|(at, lane)| {
            Some((
                lane.time_used.max(self.virtual_time),
                lane.exclusive.front()?.queued_at(),
                at,
            ))
        });
        waiting.min().map(|(.., at)| at)
    }

    fn take_exclusive(&mut self, at: usize, locks: &KeyLocks) -> ReadyOps {
        let lane = &mut self.lanes[at];
        if !locks.is_free(&Locks::All) {
            return ReadyOps::default();
        }
        let Some(pending) = lane.exclusive.pop_front() else {
            return ReadyOps::default();
        };
        lane.bytes -= pending.approx_bytes();
        self.others_first = true;
        let ready = ReadyLane {
            index: at,
            time_used: lane.time_used.max(self.virtual_time),
            ops: VecDeque::from([(pending, Locks::All)]),
        };
        ReadyOps {
            lanes: vec![ready],
            virtual_time: self.virtual_time,
        }
    }

    fn take_shared(
        &mut self,
        now: Instant,
        locks: &KeyLocks,
        required_locks: impl Fn(&Op) -> Locks,
    ) -> ReadyOps {
        let is_eligible = |lane: &OpLane| !lane.ops.is_empty() && !lane.has_long_step();
        let share = BATCH_MAX
            / self
                .lanes
                .iter()
                .filter(|lane| is_eligible(lane))
                .count()
                .max(1);
        // the keys of the Ops that have to wait
        let mut reserved = KeyLocks::default();
        let mut ready = Vec::new();
        for (at, lane) in self
            .lanes
            .iter_mut()
            .enumerate()
            .filter(|(_, lane)| is_eligible(lane))
        {
            let mut taken = VecDeque::new();
            let mut unchecked = lane.ops.len();
            let mut compared = 0;
            while taken.len() < share.max(1) && compared < COMPARED_KEYS_MAX && unchecked > 0 {
                let Some(mut pending) = lane.ops.pop_front() else {
                    break;
                };
                unchecked -= 1;
                if lane.holds_back(&pending, now) {
                    lane.ops.push_back(pending);
                    continue;
                }
                let op_locks = pending
                    .take_locks()
                    .unwrap_or_else(|| required_locks(pending.op()));
                compared += op_locks.key_count();
                if locks.is_free(&op_locks) && reserved.is_free(&op_locks) {
                    lane.bytes -= pending.approx_bytes();
                    taken.push_back((pending, op_locks));
                } else {
                    reserved.lock(&op_locks);
                    pending.keep_locks(op_locks);
                    lane.ops.push_back(pending);
                }
            }
            // the Ops that have to wait were moved to the end; they belong before the unchecked
            // ones
            lane.ops.rotate_left(unchecked);
            if !taken.is_empty() {
                ready.push(ReadyLane {
                    index: at,
                    time_used: lane.time_used.max(self.virtual_time),
                    ops: taken,
                });
            }
        }
        ReadyOps {
            lanes: ready,
            virtual_time: self.virtual_time,
        }
    }

    /// The apps with a long step that is next, runs, or waits to be confirmed. It fails if its keys change.
    pub fn apps_with_long_steps(&self) -> Vec<Box<str>> {
        let is_long = |pending: &PendingOp| pending.run_mode() == RunMode::Long;
        let lanes = self.lanes.iter();
        lanes
            .filter(|lane| lane.is_held || lane.exclusive.front().is_some_and(is_long))
            .filter_map(|lane| lane.app.clone())
            .collect()
    }

    /// Holds back all Ops of an app while its long step runs, or lets them go on.
    pub fn set_held(&mut self, app: Option<&str>, is_held: bool) {
        self.lane_of(app).is_held = is_held;
    }

    /// Pauses the app of this lane if its Op was slow, and others need the leader.
    pub fn pause_if_slow(&mut self, lane: usize, took: Duration) {
        if took < SLOW_OP {
            return;
        }
        let now = Instant::now();
        let is_contended = self.others_demand_until(lane) > Some(now);
        let app_lane = self.lanes.get_mut(lane).filter(|lane| lane.app.is_some());
        let Some(lane) = app_lane.filter(|_| is_contended) else {
            return;
        };
        let pause = Pause::after(lane.pause, took, now);
        lane.pause = Some(pause);
        if pause.until > now + LEADER_TIMEOUT {
            tracing::warn!(
                app = lane.app,
                ?took,
                "an app's slow commands delay others; its next ones wait while others need the leader"
            );
        }
        self.update_pauses();
    }

    /// Extends the pause of this lane to all its Ops, if a brief attempt was slow.
    pub fn pause_all_if_slow(&mut self, lane: usize, took: Duration) {
        if let Some(pause) = &mut self.lanes[lane].pause {
            pause.holds_all_ops |= took >= SLOW_OP;
        }
    }

    /// Until when any lane but this one is expected to need the leader.
    fn others_demand_until(&self, lane: usize) -> Option<Instant> {
        let others = self.lanes.iter().enumerate().filter(|(at, _)| *at != lane);
        others.filter_map(|(_, other)| other.has_demand_until).max()
    }

    /// Lets each pause end when the other lanes stop needing the leader.
    fn update_pauses(&mut self) {
        for at in 0..self.lanes.len() {
            if let Some(pause) = self.lanes[at].pause {
                let needed_until = self.others_demand_until(at);
                self.lanes[at].paused_until = needed_until.map(|until| until.min(pause.until));
            }
        }
    }

    /// Whether the Ops of this lane get only a brief attempt.
    pub fn is_paused(&self, lane: usize) -> bool {
        let paused_until = self.lanes[lane].paused_until;
        paused_until.is_some_and(|until| Instant::now() < until)
    }

    /// The earliest end of a pause, among apps whose Ops wait.
    pub fn next_resume(&self) -> Option<Instant> {
        let now = Instant::now();
        let waiting = self
            .lanes
            .iter()
            .filter(|lane| !lane.is_empty() && lane.is_paused(now));
        waiting.filter_map(|lane| lane.paused_until).min()
    }

    /// Refuses the Ops that have waited too long, and drops unused lanes.
    pub fn expire(&mut self, timeout_factor: u32) {
        let now = Instant::now();
        for lane in &mut self.lanes {
            let reason = if lane.is_paused(now) {
                "this app is paused, because its commands take so long that others would have to wait"
            } else {
                "the leader has not decided it in time"
            };
            for queue in [&mut lane.ops, &mut lane.exclusive] {
                for _ in 0..queue.len() {
                    let Some(pending) = queue.pop_front() else {
                        break;
                    };
                    if now.duration_since(pending.queued_at()) > pending.wait_max() * timeout_factor
                    {
                        lane.bytes -= pending.approx_bytes();
                        pending.fail(Error::Unavailable(reason.into()));
                    } else {
                        queue.push_back(pending);
                    }
                }
            }
        }
        self.lanes.retain(|lane| lane.is_in_use(now));
    }
}

/// The locked keys: those of the Ops in flight.
///
/// An Op locks its keys from its decision until its record is applied, against the Ops of later
/// records. Ops of one record may share keys: each sees the changes of those before it. So every Op
/// is decided on the state that all earlier Ops on its keys have left.
#[derive(Default)]
pub struct KeyLocks {
    keys: HashSet<Key>,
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
