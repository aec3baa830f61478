//! Tick timer: measures time for tests, without the time in which their process stood still.
//!
//! A thread counts short sleeps. A pause of any length is one tick, and a busy machine ticks more
//! slowly. A reading is never above the real time, so it is only good for upper bounds.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread;
use std::time::Duration;

const TICK: Duration = Duration::from_millis(20);

/// Replaces `Instant` in a test that asserts that something did not wait for a timeout.
#[derive(Debug)]
pub struct TickTimer(Arc<AtomicU32>);

impl TickTimer {
    /// Starts a thread that counts until the timer is dropped.
    pub fn start() -> Self {
        let ticks = Arc::new(AtomicU32::new(0));
        let counter = Arc::downgrade(&ticks);
        thread::spawn(move || {
            while let Some(ticks) = counter.upgrade() {
                thread::sleep(TICK);
                ticks.fetch_add(1, Ordering::Relaxed);
            }
        });
        Self(ticks)
    }

    /// How long this process has been running since the start.
    pub fn elapsed(&self) -> Duration {
        TICK * self.0.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use super::*;

    #[test]
    fn timer_advances_no_faster_than_real_time() {
        let started = Instant::now();
        let timer = TickTimer::start();
        while timer.elapsed() < 3 * TICK {
            assert!(started.elapsed().as_secs() < 60, "the timer stands still");
            thread::sleep(TICK);
        }
        assert!(timer.elapsed() <= started.elapsed());
    }
}
