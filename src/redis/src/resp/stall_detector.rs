//! Stall detector: notices that this process, or its virtual machine, has just stood still.
//!
//! Commands wait in their sockets meanwhile. A client that has given up has repeated its command at
//! another node, and may have written newer values since. So for a moment after a stall, the input of
//! a closed connection is discarded. At other times it runs: a client may send, and close at once.

use std::sync::atomic::{AtomicI64, Ordering};

use sojourn_base::clock::{Clock as _, Millis, SystemClock};

/// A longer time without a tick is a stall.
const STALL_MS: Millis = 1_000;
/// By then, all connections have read what was waiting for them.
const AFTERMATH_MS: Millis = 2_000;

/// Uses the wall clock, because the other clocks of a virtual machine may stand still with it.
pub(super) struct StallDetector {
    last_tick: AtomicI64,
    last_stall_end: AtomicI64,
}

impl StallDetector {
    pub fn new() -> Self {
        Self {
            last_tick: AtomicI64::new(SystemClock.wall_ms()),
            last_stall_end: AtomicI64::new(0),
        }
    }

    /// Notes that the process runs. Call it several times a second.
    pub fn tick(&self) {
        let now = SystemClock.wall_ms();
        if self.is_tick_overdue(now) {
            self.last_stall_end.store(now, Ordering::Relaxed);
        }
        self.last_tick.store(now, Ordering::Release);
    }

    pub fn has_just_stalled(&self) -> bool {
        let now = SystemClock.wall_ms();
        self.is_tick_overdue(now)
            || (now - self.last_stall_end.load(Ordering::Relaxed)).abs() < AFTERMATH_MS
    }

    fn is_tick_overdue(&self, now: Millis) -> bool {
        now - self.last_tick.load(Ordering::Acquire) > STALL_MS
    }
}
