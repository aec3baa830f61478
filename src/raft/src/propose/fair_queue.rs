//! Fair queue: the Ops that wait for the leader's decision, in an order that shares its time among
//! apps.
//!
//! Each app has a lane, and people share one. The lane that has used the least time goes first
//! (start-time fair queueing), so a thousand Ops of one app delay another app by one Op. An Op
//! waits until its keys are free ([`KeyLocks`]). An Op that locks all keys runs alone, and Ops that
//! arrived before it ended go before the next such Op.
//!
//! An app with a slow Op is paused for as long as the Op took, and twice as long after each further
//! slow Op, up to a limit that grows with the Op's duration. So an app that loads data in Ops of 12 ms
//! gets half of the leader's time, and one with Ops of 50 ms a hundredth. While an app's long step
//! runs on another thread, only the Ops of that app wait.

use std::collections::{HashSet, VecDeque};
use std::time::Duration;

use sojourn_base::error::Error;
use sojourn_store::decide::{Locks, Op};
use sojourn_store::state::Key;
use tokio::time::Instant;

use super::pending_op::{LEADER_TIMEOUT, PendingOp, QUEUE_MAX, queue_full_error};

/// How many Ops one record may contain.
pub const BATCH_MAX: usize = 512;
/// About how many keys of a lane are compared with the locks for one record, which takes some
/// milliseconds. Many Ops with thousands of keys may wait, and those whose keys are locked are
/// compared again for each record.
const COMPARED_KEYS_MAX: usize = 20_000;
/// About how many bytes of Ops may wait in one lane.
const LANE_BYTES_MAX: usize = 64 << 20;
/// An Op that takes longer than this pauses its app. A pipeline of 128 ordinary commands takes
/// about a millisecond, and ten times as long in a debug build.
pub const SLOW_OP: Duration = Duration::from_millis(if cfg!(debug_assertions) { 80 } else { 10 });
/// The longest pause, as a multiple of the Op's duration and in total.
const PAUSE_FACTOR_MAX: u32 = 128;
const PAUSE_MAX: Duration = Duration::from_secs(10);
/// After this long without a slow Op, the next pause is short again.
const PAUSE_RESET_AFTER: Duration = Duration::from_secs(30);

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
    pause: Option<Pause>,
    /// Whether a long step of the app is running.
    is_held: bool,
}

#[derive(Clone, Copy)]
struct Pause {
    until: Instant,
    factor: u32,
}

impl OpLane {
    fn is_paused(&self, now: Instant) -> bool {
        self.pause.is_some_and(|pause| now < pause.until)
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
        let lane = self.lane_of(pending.app());
        if lane.ops.len() + lane.exclusive.len() >= QUEUE_MAX || lane.bytes > LANE_BYTES_MAX {
            return pending.fail(queue_full_error());
        }
        lane.bytes += pending.approx_bytes();
        lane.queue_of(&pending).push_back(pending);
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
                    pause: None,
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
            .filter(|(_, lane)| !lane.is_paused(now) && !lane.is_held);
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
        let is_eligible =
            |lane: &OpLane| !lane.ops.is_empty() && !lane.is_paused(now) && !lane.has_long_step();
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

    /// Holds back all Ops of an app while its long step runs, or lets them go on.
    pub fn set_held(&mut self, app: Option<&str>, is_held: bool) {
        self.lane_of(app).is_held = is_held;
    }

    /// Pauses the app of this lane if its Op was slow.
    pub fn pause_if_slow(&mut self, lane: usize, took: Duration) {
        if took < SLOW_OP {
            return;
        }
        let Some(lane) = self.lanes.get_mut(lane).filter(|lane| lane.app.is_some()) else {
            return;
        };
        let now = Instant::now();
        let last = lane
            .pause
            .filter(|pause| now < pause.until + PAUSE_RESET_AFTER);
        let last_factor = last.map_or(0, |pause| pause.factor);
        let factor = (last_factor * 2).clamp(1, pause_factor_max(took));
        let until = now + (took * factor).min(PAUSE_MAX);
        // a shorter Op shortens neither a running pause nor those after later long Ops
        lane.pause = Some(Pause {
            until: last.map_or(until, |pause| pause.until.max(until)),
            factor: factor.max(last_factor),
        });
        if took * factor > LEADER_TIMEOUT {
            tracing::warn!(
                app = lane.app,
                ?took,
                "an app's slow commands keep the leader busy; the app is paused after each of them"
            );
        }
    }

    /// The earliest end of a pause, among apps whose Ops wait.
    pub fn next_resume(&self) -> Option<Instant> {
        let now = Instant::now();
        let waiting = self
            .lanes
            .iter()
            .filter(|lane| !lane.is_empty() && lane.is_paused(now));
        waiting.filter_map(|lane| Some(lane.pause?.until)).min()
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
        let may_drop = |lane: &OpLane| {
            lane.pause
                .is_none_or(|pause| pause.until + PAUSE_RESET_AFTER < now)
        };
        self.lanes
            .retain(|lane| !lane.is_empty() || lane.is_held || !may_drop(lane));
    }
}

/// The longest pause after a slow Op, as a multiple of its duration.
///
/// A longer Op delays more Ops of others, and each of them for longer, so this grows steeply.
fn pause_factor_max(took: Duration) -> u32 {
    let cube = took.div_duration_f64(SLOW_OP).powi(3);
    (cube as u32).clamp(1, PAUSE_FACTOR_MAX)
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
