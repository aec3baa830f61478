//! Warning: tells the operator that a clock is wrong, what that changes, and what to do.

use super::ClusterClock;
use super::wall_clocks::AGREEMENT_MAX_US;

/// Smaller differences are not worth a warning, milliseconds.
const DIFFERENCE_MAX_MS: i64 = 1_000;
/// How many seconds in a row a clock must be wrong: cluster time follows most jumps within this
/// time.
const WRONG_SECS_MIN: u32 = 30;

/// What is wrong with the clocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClockFault {
    /// This machine's wall clock differs from that of most voters.
    ThisMachine,
    /// The wall clock is ahead of cluster time, and not known to be right.
    NotSynchronised,
    /// Cluster time is ahead of the wall clocks.
    ClusterTimeAhead,
}

impl ClockFault {
    /// What is wrong at the moment, as this node sees it.
    pub fn find(clock: &ClusterClock) -> Option<Self> {
        let own_ms = clock.wall_offset_ms();
        let median_ms = clock.wall_lead_ms();
        if (own_ms - median_ms).abs() > DIFFERENCE_MAX_MS {
            Some(Self::ThisMachine)
        } else if median_ms > AGREEMENT_MAX_US / 1_000 {
            Some(Self::NotSynchronised)
        } else if median_ms < -AGREEMENT_MAX_US / 1_000 {
            Some(Self::ClusterTimeAhead)
        } else {
            None
        }
    }

    fn log(self, clock: &ClusterClock) {
        let off_ms = clock.wall_offset_ms();
        match self {
            Self::ThisMachine => tracing::warn!(
                off_ms,
                "this machine's wall clock differs from that of most voters; sessions do not follow it; hint: set it by \
                 NTP"
            ),
            Self::NotSynchronised => tracing::warn!(
                off_ms,
                "the wall clock is ahead of cluster time, and the kernel does not call it synchronised; if the machine \
                 was paused or stopped, sessions end late by this time; hint: run an NTP client (`timedatectl` shows \
                 whether the clock is synchronised); in a service of systemd, SystemCallFilter must allow clock_adjtime"
            ),
            Self::ClusterTimeAhead => tracing::warn!(
                off_ms,
                "cluster time is ahead of the wall clock, because a node once started with a clock that was ahead; \
                 sessions last as long as ever, and dates follow the wall clock; hint: if the wall clock is right, \
                 there is nothing to do"
            ),
        }
    }
}

/// Logs each fault once.
#[derive(Default)]
pub struct ClockMonitor {
    present: Option<ClockFault>,
    /// For how many checks in a row `present` has been found.
    checks: u32,
}

impl ClockMonitor {
    /// Checks the clocks. Call this once a second.
    pub fn check(&mut self, clock: &ClusterClock) {
        let found = ClockFault::find(clock);
        self.checks = if found == self.present {
            self.checks.saturating_add(1)
        } else {
            1
        };
        self.present = found;
        if self.checks == WRONG_SECS_MIN
            && let Some(fault) = found
        {
            fault.log(clock);
        }
    }
}
