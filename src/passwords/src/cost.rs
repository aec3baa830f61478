//! Cost: the argon2id parameters of new hashes, and how stored hashes compare with them.

use super::hash::{Argon2Hash, Argon2Kind, HASH_BYTES, PasswordHash, SALT_BYTES};

/// Parallel lanes.
pub const LANES: u32 = 1;

#[derive(Debug, Clone, Copy)]
pub struct Argon2Cost {
    pub(crate) memory_kib: u32,
    /// Passes over the memory.
    pub(crate) passes: u32,
}

impl Argon2Cost {
    /// The minimum of OWASP's Password Storage Cheat Sheet.
    pub const PRODUCTION: Self = Self {
        memory_kib: 19_456,
        passes: 2,
    };

    /// Replaces the missing hash of an unknown account. Its result is ignored.
    pub(super) fn dummy_hash(self) -> PasswordHash {
        PasswordHash::Argon2(Argon2Hash {
            kind: Argon2Kind::Id,
            version: 0x13,
            memory_kib: self.memory_kib,
            passes: self.passes,
            lanes: LANES,
            salt: vec![0; SALT_BYTES],
            hash: vec![0; HASH_BYTES],
        })
    }

    /// Whether verifying this hash costs as much as a current one.
    pub(super) fn is_cost_of(self, hash: &PasswordHash) -> bool {
        let PasswordHash::Argon2(argon2) = hash else {
            return false;
        };
        (argon2.kind, argon2.version) == (Argon2Kind::Id, 0x13)
            && (argon2.memory_kib, argon2.passes, argon2.lanes)
                == (self.memory_kib, self.passes, LANES)
    }

    /// Whether this hash is at least as strong as a current one.
    pub(super) fn is_met_by(self, hash: &PasswordHash) -> bool {
        let PasswordHash::Argon2(argon2) = hash else {
            return false;
        };
        argon2.kind == Argon2Kind::Id
            && argon2.version == 0x13
            && argon2.memory_kib >= self.memory_kib
            && argon2.passes >= self.passes
            && argon2.lanes >= LANES
            && argon2.salt.len() >= SALT_BYTES
            && argon2.hash.len() >= HASH_BYTES
    }
}
