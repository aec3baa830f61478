//! Wait: polls a condition, so that nothing sleeps and hopes.

use std::time::{Duration, Instant};

/// The longest wait for any event, chosen for a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(60);
/// Long enough that a condition which runs a command leaves processor time for the nodes.
pub const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Waits until the condition is met. Panics after [`PATIENCE`].
pub fn until(condition: &str, is_met: impl FnMut() -> bool) {
    let is_in_time = poll(PATIENCE, POLL_INTERVAL, is_met);
    assert!(is_in_time, "timed out waiting until {condition}");
}

/// Returns whether the condition was met before the timeout.
#[must_use]
pub fn poll(timeout: Duration, interval: Duration, mut is_met: impl FnMut() -> bool) -> bool {
    let deadline = Instant::now() + timeout;
    while !is_met() {
        if Instant::now() > deadline {
            return false;
        }
        std::thread::sleep(interval);
    }
    true
}
