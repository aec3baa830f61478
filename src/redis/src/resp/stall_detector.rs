//! Stall detector: notices that this process, or its virtual machine, has just stood still.
//!
//! Commands wait in their sockets meanwhile. A client that has given up has repeated its command at
//! another node, and may have written newer values since. So after a long stall, no command runs that
//! may have waited through it. After a short one, most clients still wait, and only the input of closed
//! connections is discarded. At other times even that runs: a client may send, and close at once.

use std::sync::atomic::{AtomicI64, Ordering};

use sojourn_base::clock::{Clock as _, Millis, SystemClock};

/// A longer time without a tick is a stall.
const STALL_MS: Millis = 1_000;
/// As long as a write may wait inside the node.
const LONG_STALL_MS: Millis = 5_000;
/// By then, all connections have read what was waiting for them.
const AFTERMATH_MS: Millis = 2_000;

#[derive(Clone, Copy)]
pub(super) enum Stall {
    Short,
    Long,
}

/// Uses the wall clock, because the other clocks of a virtual machine may stand still with it.
pub(super) struct StallDetector {
    last_tick: AtomicI64,
    last_stall_start: AtomicI64,
    last_stall_end: AtomicI64,
}

impl StallDetector {
    pub fn new() -> Self {
        Self {
            last_tick: AtomicI64::new(SystemClock.wall_ms()),
            last_stall_start: AtomicI64::new(0),
            last_stall_end: AtomicI64::new(0),
        }
    }

    /// Notes that the process runs. Call it several times a second.
    pub fn tick(&self) {
        let now = SystemClock.wall_ms();
        let last_tick = self.last_tick.load(Ordering::Relaxed);
        if now - last_tick > STALL_MS {
            self.last_stall_start.store(last_tick, Ordering::Relaxed);
            self.last_stall_end.store(now, Ordering::Relaxed);
        }
        self.last_tick.store(now, Ordering::Release);
    }

    /// The stall that has just ended, if any, for a connection that was accepted at this time.
    pub fn recent_stall(&self, accepted_at: Millis) -> Option<Stall> {
        let now = SystemClock.wall_ms();
        let last_tick = self.last_tick.load(Ordering::Acquire);
        let stall = if now - last_tick > STALL_MS {
            last_tick..now
        } else {
            self.last_stall_start.load(Ordering::Relaxed)
                ..self.last_stall_end.load(Ordering::Relaxed)
        };
        if (now - stall.end).abs() >= AFTERMATH_MS {
            return None;
        }
        let is_long = stall.end - stall.start.max(accepted_at) >= LONG_STALL_MS;
        Some(if is_long { Stall::Long } else { Stall::Short })
    }
}
