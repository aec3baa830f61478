//! Recent writes: when apps' keys were last written, even if they no longer exist.
//!
//! An entry contains the index of its last write. A missing key has no entry, so `WATCH` asks here
//! whether it has existed meanwhile. Each node keeps this in memory only.

use std::collections::HashMap;
use std::hash::BuildHasherDefault;

use sojourn_base::limits::REDIS_WATCH_WRITTEN_KEYS_MAX;

use super::key_hash::NoOpHasher;

type IndexByKeyHash = HashMap<u64, u64, BuildHasherDefault<NoOpHasher>>;

#[derive(Default)]
pub(crate) struct RecentWrites {
    /// Replaces `older` when it is full.
    newer: IndexByKeyHash,
    older: IndexByKeyHash,
    /// The last log index in `older`.
    older_up_to: u64,
    /// Any key may have been written up to this log index.
    unknown_up_to: u64,
    /// The last applied log index.
    index: u64,
}

impl RecentWrites {
    pub fn index(&self) -> u64 {
        self.index
    }

    pub fn add(&mut self, key_hash: u64, index: u64) {
        if self.newer.len() >= REDIS_WATCH_WRITTEN_KEYS_MAX {
            self.forget_up_to(self.older_up_to);
            self.older_up_to = self.index;
            std::mem::swap(&mut self.newer, &mut self.older);
            self.newer.clear();
        }
        self.newer.insert(key_hash, index);
        self.advance_to(index);
    }

    /// Call for log entries without writes, too: the leader's snapshot may end with one.
    pub fn advance_to(&mut self, index: u64) {
        self.index = self.index.max(index);
    }

    pub fn forget_up_to(&mut self, index: u64) {
        self.unknown_up_to = self.unknown_up_to.max(index);
        self.advance_to(index);
    }

    /// A log index after which the key has not been written.
    pub fn unchanged_since(&self, key_hash: u64) -> u64 {
        let written = self.newer.get(&key_hash).or(self.older.get(&key_hash));
        self.unknown_up_to.max(written.copied().unwrap_or(0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recent_writes_are_exact_and_older_ones_are_never_denied() {
        let kept = REDIS_WATCH_WRITTEN_KEYS_MAX as u64;
        let hash = |key: u64| key.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        let mut writes = RecentWrites::default();
        for index in 1..=4 * kept {
            writes.add(hash(index), index);
            assert!(writes.unchanged_since(hash(0)) <= index.saturating_sub(kept));
        }
        assert!((1..=4 * kept).all(|index| writes.unchanged_since(hash(index)) >= index));
        assert!(writes.newer.len() + writes.older.len() <= 2 * REDIS_WATCH_WRITTEN_KEYS_MAX);
    }
}
