//! Stopwatch: measures the CPU time of a decision, so that a stalled leader refuses nothing.
//!
//! A thread may stand still for any time: on a busy host, under a container's CPU limit, or in a
//! paused process. Reading its CPU time is a system call, and scripts ask every few instructions. So
//! the stopwatch reads it once a millisecond, and follows the monotonic clock in between.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::clock::thread_cpu_time;
use sojourn_store::decide::Stopwatch;

/// By how much a reading can be too high.
const PRECISION: Duration = Duration::from_millis(1);

/// Starts a stopwatch, which only this thread may read. It shows the time divided by `slowdown`.
pub fn start_stopwatch(slowdown: u32) -> Stopwatch {
    let cpu_before = thread_cpu_time();
    let last_reading = Mutex::new((Instant::now(), Duration::ZERO));
    Arc::new(move || {
        let mut last_reading = last_reading.lock();
        let (read_at, used) = *last_reading;
        let since = read_at.elapsed();
        if since < PRECISION {
            return (used + since) / slowdown;
        }
        let used = thread_cpu_time().saturating_sub(cpu_before);
        *last_reading = (Instant::now(), used);
        used / slowdown
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stopwatch_measures_only_cpu_time() {
        let cpu_before = thread_cpu_time();
        let stopwatch = start_stopwatch(1);
        std::thread::park_timeout(20 * PRECISION);
        let measured = stopwatch();
        assert!(measured <= thread_cpu_time() - cpu_before + PRECISION);

        let cpu_before = thread_cpu_time();
        while thread_cpu_time() - cpu_before < 5 * PRECISION {}
        assert!(stopwatch() >= 5 * PRECISION);
    }
}
