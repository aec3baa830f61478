//! Client usage: about how many bytes the sessions of each account or address use.
//!
//! A map would need 30 bytes for each client, and most clients have one session. This is a count-min
//! sketch of fixed size instead: a client has one counter in each row, which it shares with others, and
//! the smallest is its estimate. That is never too low. It is too high by about 1/4,096 of the memory of
//! all sessions, which is far below the share of one client.

use std::hash::BuildHasher as _;
use std::sync::atomic::{AtomicU64, Ordering};

use foldhash::quality::RandomState;

use crate::state::session_meta::ClientHash;

/// A client is taken for a large one only if it shares its counters with large ones in all rows.
const ROWS: usize = 3;
const COLUMNS: usize = 4_096;

pub struct ClientUsage {
    counters: Box<[AtomicU64]>,
    /// Random, so that nobody can choose addresses that share the counters of an account.
    hasher: RandomState,
}

impl Default for ClientUsage {
    fn default() -> Self {
        Self {
            counters: (0..ROWS * COLUMNS).map(|_| AtomicU64::new(0)).collect(),
            hasher: RandomState::default(),
        }
    }
}

impl ClientUsage {
    /// Adds the bytes of a new entry; a negative number removes those of an old one.
    pub fn add_bytes(&self, client: ClientHash, bytes: i64) {
        for counter in self.counters_of(client) {
            counter.fetch_add(bytes.cast_unsigned(), Ordering::Relaxed);
        }
    }

    pub fn bytes_of(&self, client: ClientHash) -> u64 {
        let estimates = self
            .counters_of(client)
            .map(|counter| counter.load(Ordering::Relaxed));
        estimates.min().unwrap_or(0)
    }

    fn counters_of(&self, client: ClientHash) -> impl Iterator<Item = &AtomicU64> {
        let hash = self.hasher.hash_one(client);
        let rows = self.counters.chunks(COLUMNS).enumerate();
        rows.map(move |(row, counters)| &counters[(hash >> (16 * row)) as usize % COLUMNS])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimates_are_close_and_never_too_low() {
        const CLIENTS: u64 = 100_000;
        let usage = ClientUsage::default();
        (0..CLIENTS).for_each(|client| usage.add_bytes(client, 1_000));
        usage.add_bytes(CLIENTS, 50_000_000);
        let thousandth = CLIENTS;
        let is_close = |client| (1_000..thousandth).contains(&usage.bytes_of(client));
        assert!((0..CLIENTS).step_by(10).all(is_close));
        assert!(usage.bytes_of(CLIENTS) >= 50_000_000);
        (0..CLIENTS).for_each(|client| usage.add_bytes(client, -1_000));
        assert_eq!(
            [0, CLIENTS].map(|client| usage.bytes_of(client)),
            [0, 50_000_000]
        );
    }
}
