//! Cluster time: the clock by which all deadlines are measured.
//!
//! It starts from the wall clock and advances with the leader's boot clock. Stamps in the log carry
//! it to every node and over restarts, so it never steps back. Beside it, each node knows the
//! median wall clock of the voters, for dates that other programs compare with their own clock.
//!
//! # Wall clocks that jump
//!
//! A wall clock that jumps back was wrong, or is wrong now; cluster time goes on. One that jumps
//! forward may also make up for time that the boot clock has missed, because the machine was
//! paused. Then sessions would live too long, so cluster time jumps, too, if the wall clock can be
//! trusted:
//!
//! - **In a cluster**, if a majority of all voters agrees, to 10 seconds, on a time that is more
//!   than 10 seconds ahead of cluster time, for 10 seconds. Reports of the last 20 seconds count.
//!   An attacker with the clock of one node can neither end nor extend a session.
//! - **On a node that is the only voter**, if the kernel calls its clock synchronised for these 10
//!   seconds. Without NTP, no jump counts, and nobody's mistake ends a session.
//!
//! The leader writes a stamp after the jump, so that every node follows. Differences of up to 10
//! seconds are removed by a slightly faster or slower cluster time. Elections and reads use clocks
//! that no jump affects.
//!
//! # What follows from this
//!
//! - **All machines were paused:** cluster time jumps as soon as NTP, or the host, has set most
//!   clocks.
//! - **Only the leader was paused:** the others have elected a new one, whose boot clock went on.
//!   The old leader learns cluster time from it with its next read index, within
//!   `cluster.max_staleness`.
//! - **A start with a clock that is behind:** cluster time continues from the last stamp, so the
//!   time that the node was stopped is missing. It jumps when the clock is right.
//! - **A start with a clock that is ahead:** a cluster asks the majority. An only voter believes up
//!   to the longest lifetime of a session; beyond, it continues from the last stamp until the clock
//!   is synchronised. If cluster time did get ahead, it stays there, because stamps are never
//!   undone. This shifts no deadline that is written from then on: sessions last as long as ever,
//!   and dates follow the wall clock. The log tells the operator about it.
//!
//! Unless a trusted wall clock confirms cluster time, it is *in doubt*. A session that began in
//! doubt keeps its full duration when cluster time jumps (`clock_follower`). The deadlines of other
//! keys stay as they are, because a client may have set them as dates.

mod wall_clocks;
mod warning;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_base::clock::{Clock, Millis};
use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits::SESSION_LIFETIME_MAX;

use self::wall_clocks::{AGREEMENT_MAX_US, MedianWallClock, WallClockReports};
pub use self::warning::ClockMonitor;
use super::rpc::messages::ClockReading;
use super::types::NodeId;

/// How much faster or slower cluster time may run to remove a small difference, in parts per
/// million.
const SLEW_PPM: i64 = 500;
/// The same for differences above [`SLEW_SLOWLY_MAX_US`]. NTP clients change the speed of a clock
/// by up to 8 %, and the boot clock with it. So that the leader's NTP servers alone cannot speed up
/// cluster time, this must be more.
const CATCH_UP_PPM: i64 = 100_000;
const SLEW_SLOWLY_MAX_US: i64 = 1_000_000;
/// The longest interval that a call of `slew` corrects for, microseconds. After a suspend of hours,
/// cluster time must not jump by the correction that was missed.
const SLEW_INTERVAL_MAX_US: i64 = 2_000_000;
/// Dates are converted only if the median wall clock and cluster time differ by this, milliseconds.
/// Other programs' clocks differ by as much, and a date that a client sets and reads again should
/// not change.
const DATE_TOLERANCE_MS: i64 = 1_000;
/// For how long the wall clocks must be ahead before cluster time jumps, microseconds: a time
/// server that corrects its mistake at once ends no session.
const AHEAD_FOR_US: i64 = 10_000_000;

/// Cluster time, as this node extrapolates it.
pub struct ClusterClock {
    clock: Arc<dyn Clock>,
    /// The boot clock when this node started.
    started_us: i64,
    /// Cluster time minus boot time, microseconds.
    offset_us: AtomicI64,
    /// The median wall clock of the voters minus boot time, microseconds.
    median_wall_us: AtomicI64,
    /// The highest stamp issued or seen, milliseconds.
    last_stamp: AtomicI64,
    slewed_at_us: Mutex<i64>,
    /// Since when the wall clocks have been ahead, by the boot clock.
    ahead_since_us: Mutex<Option<i64>>,
    /// Since when cluster time has been in doubt. `None` while a trusted wall clock confirms it.
    doubtful_since: Mutex<Option<Millis>>,
    wall_clocks: WallClockReports,
    /// Whether cluster time was learned from a peer, or set by a majority, since the process
    /// started.
    is_synced: AtomicBool,
}

impl ClusterClock {
    /// Cluster time after a start: the wall clock, but never below `last`, the last stamp in the
    /// log.
    pub fn new(clock: Arc<dyn Clock>, last: Millis) -> Self {
        let boot = clock.boot_us();
        let start = clock.wall_ms().max(last);
        let offset_us = start.saturating_mul(1_000) - boot;
        Self {
            started_us: boot,
            offset_us: AtomicI64::new(offset_us),
            median_wall_us: AtomicI64::new(offset_us),
            last_stamp: AtomicI64::new(last),
            slewed_at_us: Mutex::new(boot),
            ahead_since_us: Mutex::default(),
            doubtful_since: Mutex::default(),
            wall_clocks: WallClockReports::default(),
            is_synced: AtomicBool::new(false),
            clock,
        }
    }

    /// Cluster time now, milliseconds.
    pub fn now(&self) -> Millis {
        self.now_us() / 1_000
    }

    /// Cluster time now, microseconds.
    pub fn now_us(&self) -> i64 {
        if fault_injection::is_injected(Fault::WallClock) {
            return self.clock.wall_ms().saturating_mul(1_000);
        }
        let extrapolated = self.clock.boot_us() + self.offset_us.load(Ordering::Relaxed);
        let last_stamp = self.last_stamp.load(Ordering::Relaxed);
        extrapolated.max(last_stamp.saturating_mul(1_000))
    }

    /// A stamp for a record: cluster time now, never below an earlier stamp.
    pub fn stamp(&self) -> Millis {
        let now = self.now();
        self.last_stamp.fetch_max(now, Ordering::AcqRel).max(now)
    }

    /// The median wall clock of the voters, milliseconds. May step either way.
    pub fn wall_clock(&self) -> Millis {
        (self.clock.boot_us() + self.median_wall_us.load(Ordering::Relaxed)) / 1_000
    }

    /// How far the median wall clock is ahead of cluster time, milliseconds.
    pub fn wall_lead_ms(&self) -> i64 {
        // not from `now`, whose rounding would change the result with each call
        (self.median_wall_us.load(Ordering::Relaxed) - self.offset_us.load(Ordering::Relaxed))
            / 1_000
    }

    /// The beginning of 1970 in cluster time, by the median wall clock.
    pub fn unix_epoch(&self) -> Millis {
        let lead_ms = self.wall_lead_ms();
        if lead_ms.abs() < DATE_TOLERANCE_MS {
            0
        } else {
            -lead_ms
        }
    }

    /// Follows the leader's median wall clock, which is this far ahead of cluster time.
    pub fn follow_wall_clock(&self, lead_ms: i64) {
        let offset_us = self.offset_us.load(Ordering::Relaxed);
        self.median_wall_us.store(
            offset_us.saturating_add(lead_ms.saturating_mul(1_000)),
            Ordering::Relaxed,
        );
    }

    /// Sets the median wall clock on the leader. `others` are the other voters.
    pub fn update_wall_clock(&self, others: &[NodeId]) {
        self.publish(&self.compare_wall_clocks(others));
    }

    /// Sets the median wall clock if a majority agrees on it.
    ///
    /// Otherwise it continues from its last value: while one of three voters is down, the median of
    /// the two others can be the wrong one. It also waits while cluster time is about to jump,
    /// because a date that is converted by it must still be right afterwards.
    fn publish(&self, wall: &WallClocks) {
        if wall.median.is_agreed && !wall.is_jump_forward() {
            self.median_wall_us
                .store(wall.median.offset_us, Ordering::Relaxed);
        }
    }

    /// Notes what the wall clock of another node shows, milliseconds.
    pub fn note_wall_clock(&self, node: NodeId, wall_ms: Millis) {
        self.wall_clocks.insert(node, wall_ms, &*self.clock);
    }

    /// Follows the leader's cluster time `now`, which answers a request sent at `sent_us` by the
    /// boot clock.
    ///
    /// The leader's time lies between `now` and `now` plus the round trip.
    ///
    /// Returns how much time both of this node's clocks have lost since it last knew cluster time. If cluster time has
    /// only caught up with the wall clock, that is none.
    pub fn follow_leader(&self, now: Millis, sent_us: i64) -> Duration {
        let boot = self.clock.boot_us();
        let least = now.saturating_mul(1_000) - boot;
        let most = least + (boot - sent_us).max(0) + 1_000;
        let offset = self.offset_us.load(Ordering::Relaxed);
        self.offset_us
            .store(offset.clamp(least, most), Ordering::Relaxed);
        let wall_lag_us = (now - self.clock.wall_ms()).saturating_mul(1_000);
        let was_synced = self.is_synced.swap(true, Ordering::Relaxed);
        let lost_us = u64::try_from((least - offset).min(wall_lag_us))
            .ok()
            .filter(|_| was_synced);
        Duration::from_micros(lost_us.unwrap_or(0))
    }

    /// Whether cluster time was learned from a peer, or set by a majority, since the process
    /// started.
    pub fn is_synced(&self) -> bool {
        self.is_synced.load(Ordering::Relaxed)
    }

    /// The clocks of this node, for a new leader that asks.
    pub fn reading(&self) -> ClockReading {
        ClockReading {
            wall_ms: self.clock.wall_ms(),
            now: self.is_synced().then(|| self.now()),
        }
    }

    /// Notes the clocks of another node.
    ///
    /// Returns its cluster time minus this node's boot clock, microseconds, if that node is synced.
    pub fn note_reading(&self, node: NodeId, reading: &ClockReading) -> Option<i64> {
        self.note_wall_clock(node, reading.wall_ms);
        reading
            .now
            .map(|now| now.saturating_mul(1_000) - self.clock.boot_us())
    }

    /// Keeps cluster time from falling below `stamp`, which is in the log.
    pub fn observe_stamp(&self, stamp: Millis) {
        self.last_stamp.fetch_max(stamp, Ordering::AcqRel);
        // otherwise, cluster time would stand still at the stamp until the boot clock has caught up
        self.offset_us.fetch_max(
            stamp.saturating_mul(1_000) - self.clock.boot_us(),
            Ordering::Relaxed,
        );
    }

    /// Moves cluster time and dates forward to `time`, while they are only this node's estimate.
    ///
    /// So lifetimes run on at a node that started during an outage with a clock that was behind.
    pub fn raise_estimate(&self, time: Millis) {
        // a new leader must not continue from an estimate
        let _guard = self.doubtful_since.lock();
        if self.is_synced() {
            return;
        }
        let offset_us = time.saturating_mul(1_000) - self.clock.boot_us();
        let before_us = self.offset_us.fetch_max(offset_us, Ordering::Relaxed);
        self.median_wall_us
            .fetch_add((offset_us - before_us).max(0), Ordering::Relaxed);
    }

    /// Compares the wall clocks with cluster time.
    fn compare_wall_clocks(&self, others: &[NodeId]) -> WallClocks {
        let median = self.wall_clocks.median(&*self.clock, others);
        WallClocks {
            median,
            is_trusted: median.is_agreed && (!others.is_empty() || self.clock.is_synchronised()),
            lead_us: median.offset_us - self.offset_us.load(Ordering::Relaxed),
        }
    }

    /// Follows the wall clocks of the voters. The leader calls this once a second; `others` are the
    /// other voters.
    ///
    /// Returns a jump forward that counts. Cluster time jumps when the caller passes it to
    /// [`jump`](Self::jump).
    pub fn follow_wall_clocks(&self, others: &[NodeId]) -> Option<ClockJump> {
        let boot = self.clock.boot_us();
        let wall = self.compare_wall_clocks(others);
        self.publish(&wall);
        let is_confirmed = wall.is_trusted && !wall.is_jump_forward();
        let mut doubtful_since = self.doubtful_since.lock();
        let since = *doubtful_since.get_or_insert_with(|| self.now());
        if is_confirmed {
            *doubtful_since = None;
            self.slew(wall.lead_us);
        }
        let mut ahead_since = self.ahead_since_us.lock();
        if !wall.is_jump_forward() {
            *ahead_since = None;
            return None;
        }
        let is_lasting = boot - *ahead_since.get_or_insert(boot) >= AHEAD_FOR_US;
        is_lasting.then_some(ClockJump {
            to_offset_us: wall.median.offset_us,
            by_ms: wall.lead_us / 1_000,
            doubtful_since: since,
        })
    }

    /// Forgets what [`follow_wall_clocks`](Self::follow_wall_clocks) has found. Call this when a
    /// term begins, because another node may have led, and corrected cluster time, since then.
    pub fn forget_comparison(&self) {
        *self.ahead_since_us.lock() = None;
        *self.doubtful_since.lock() = None;
    }

    /// Moves cluster time forward.
    pub fn jump(&self, jump: &ClockJump) {
        self.offset_us
            .fetch_max(jump.to_offset_us, Ordering::Relaxed);
        self.median_wall_us
            .store(jump.to_offset_us, Ordering::Relaxed);
        self.forget_comparison();
    }

    /// Moves cluster time towards the wall clocks, which are `lead_us` ahead, unless that is too
    /// far.
    fn slew(&self, lead_us: i64) {
        let boot = self.clock.boot_us();
        let mut slewed_at = self.slewed_at_us.lock();
        let elapsed = (boot - *slewed_at).clamp(0, SLEW_INTERVAL_MAX_US);
        *slewed_at = boot;
        if lead_us.abs() > AGREEMENT_MAX_US {
            return;
        }
        let ppm = if lead_us.abs() > SLEW_SLOWLY_MAX_US {
            CATCH_UP_PPM
        } else {
            SLEW_PPM
        };
        let slew_max = elapsed.saturating_mul(ppm) / 1_000_000;
        // cluster time may stand still for a moment, but not step back
        self.stamp();
        self.offset_us
            .fetch_add(lead_us.clamp(-slew_max, slew_max), Ordering::Relaxed);
    }

    /// How far this node's wall clock is ahead of cluster time, milliseconds.
    pub fn wall_offset_ms(&self) -> i64 {
        self.clock.wall_ms()
            - (self.clock.boot_us() + self.offset_us.load(Ordering::Relaxed)) / 1_000
    }

    /// How long this node has run.
    pub fn uptime(&self) -> Duration {
        Duration::from_micros(
            (self.clock.boot_us() - self.started_us)
                .max(0)
                .unsigned_abs(),
        )
    }

    /// The boot clock in microseconds, and the wall clock.
    pub fn boot_and_wall(&self) -> (i64, Millis) {
        (self.clock.boot_us(), self.clock.wall_ms())
    }

    /// Sets cluster time to the median wall clock if a majority of voters agrees on it; returns
    /// whether it was set.
    ///
    /// For a start after every node had stopped, when no node extrapolates cluster time. `voters`
    /// are the other voters. The result is never below a stamp in the log. If the log has no stamp
    /// yet, no deadline depends on the time, and no majority is needed.
    pub fn set_by_majority(&self, voters: &[NodeId]) -> bool {
        let median = self.wall_clocks.median(&*self.clock, voters);
        let is_agreed = median.is_agreed || self.last_stamp.load(Ordering::Relaxed) == 0;
        if voters.is_empty() && !self.is_wall_clock_plausible() {
            self.resume();
        } else if is_agreed {
            self.resume_from(median.offset_us);
        }
        is_agreed
    }

    /// Whether an only voter believes its wall clock at the start. To believe a later year than all
    /// sessions can reach would end every one of them, and such a clock is more often wrong than a
    /// machine is off for that long.
    fn is_wall_clock_plausible(&self) -> bool {
        let last = self.last_stamp.load(Ordering::Relaxed);
        let stopped_ms = self.clock.wall_ms().saturating_sub(last);
        if last == 0
            || stopped_ms <= SESSION_LIFETIME_MAX.as_millis() as i64
            || self.clock.is_synchronised()
        {
            return true;
        }
        tracing::warn!(
            stopped_days = stopped_ms / 86_400_000,
            "the wall clock is far ahead of the last write, and the kernel does not call it synchronised; cluster time \
             continues from the last write; hint: let NTP set the clock, and deadlines follow it"
        );
        false
    }

    /// Continues from the last stamp.
    pub fn resume(&self) {
        self.resume_from(i64::MIN);
    }

    /// Continues from the boot clock plus `offset_us`, but never below the last stamp.
    pub fn resume_from(&self, offset_us: i64) {
        let mut doubtful_since = self.doubtful_since.lock();
        // with the stamp as the lower bound of the offset, cluster time advances at once instead of
        // standing still until the clock has passed the stamp
        let least_us = self
            .last_stamp
            .load(Ordering::Relaxed)
            .saturating_mul(1_000)
            - self.clock.boot_us();
        let offset_us = offset_us.max(least_us);
        self.offset_us.store(offset_us, Ordering::Relaxed);
        // the best estimate until a majority of the voters agrees
        self.median_wall_us.store(offset_us, Ordering::Relaxed);
        *doubtful_since = Some(self.now());
        self.is_synced.store(true, Ordering::Relaxed);
    }
}

/// What the wall clocks of the voters show.
struct WallClocks {
    median: MedianWallClock,
    /// Whether cluster time follows it. The wall clock of an only voter must be synchronised for
    /// that.
    is_trusted: bool,
    /// How far it is ahead of cluster time, microseconds.
    lead_us: i64,
}

impl WallClocks {
    fn is_jump_forward(&self) -> bool {
        self.is_trusted && self.lead_us > AGREEMENT_MAX_US
    }
}

/// A jump of the wall clocks that cluster time must follow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockJump {
    /// Cluster time minus boot time afterwards, microseconds.
    to_offset_us: i64,
    pub by_ms: i64,
    /// Since when cluster time was in doubt. Sessions that began since then must keep their
    /// duration.
    pub doubtful_since: Millis,
}

#[cfg(test)]
mod tests;
