//! Timers: how long a lease and its record last.

use std::time::Duration;

use sojourn_base::fault_injection::lease_factor;

/// How long a holder may use a lease, from the sending of its request.
pub fn lease_time() -> Duration {
    Duration::from_millis(50) * lease_factor()
}

/// How long the leader waits for a holder, from the arrival of its request.
///
/// It exceeds the lease by the 300 ms for which QEMU may stop a guest that it migrates. It is shorter than an
/// election, so a new leader does not wait for the records of one that has crashed.
pub fn record_time() -> Duration {
    Duration::from_millis(350) * lease_factor()
}
