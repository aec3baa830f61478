//! Key hash: identifies an entry in the cache and in the index of user sessions.

use std::hash::{Hash, Hasher};

/// Two hashes of a key, with seeds that each process draws.
///
/// A collision is less likely than a hardware fault, and cannot be provoked without the seeds.
/// Readers compare the key anyway, and treat another key's entry as missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyHash(pub(super) [u64; 2]);

impl KeyHash {
    pub(crate) const MIN: Self = Self([0; 2]);
    pub(crate) const MAX: Self = Self([u64::MAX; 2]);
}

impl Hash for KeyHash {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_u64(self.0[0]);
    }
}

/// Passes a [`KeyHash`] through, because it is a hash already.
#[derive(Default)]
pub struct NoOpHasher(u64);

impl Hasher for NoOpHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        // `KeyHash` calls `write_u64` only; other input is mixed in rather than ignored
        bytes
            .iter()
            .for_each(|byte| self.0 = self.0.rotate_left(8) ^ u64::from(*byte));
    }

    fn write_u64(&mut self, hash: u64) {
        self.0 = hash;
    }
}
