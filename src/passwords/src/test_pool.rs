//! Test pool: cheap hashes and short queues, for the tests of this crate and of those above it.

use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::{Argon2Cost, HashPool};

impl Argon2Cost {
    /// The lowest cost that argon2 allows.
    pub fn insecure_for_tests() -> Self {
        Self {
            memory_kib: 8,
            passes: 1,
        }
    }
}

impl HashPool {
    /// One thread with a queue for `queue_max` passwords.
    pub fn single_threaded(queue_max: usize) -> Self {
        Self::with_queue(1, queue_max, Argon2Cost::PRODUCTION).expect("start a thread")
    }

    /// How long the costliest hash of another program has taken so far.
    pub fn slowest_check(&self) -> Duration {
        Duration::from_nanos(self.slowest_nanos.load(Ordering::Relaxed))
    }
}
