//! Known keys: what `--follow` has last sent for each key, so that a pass sends only changes.
//!
//! It holds hashes instead of names, because it has every key of the server. After a collision, two keys
//! are sent in every pass.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::time::Instant;

use sojourn_control::protocol::{ImportedKey, ImportedValue};

/// Smaller differences of an expiry time are ignored, because it is computed from the remaining
/// time to live.
const EXPIRY_TOLERANCE_MS: u64 = 1_000;

pub(super) struct KnownKeys {
    by_hash: HashMap<u64, KnownKey>,
    hasher: RandomState,
    started_at: Instant,
}

struct KnownKey {
    /// Of the name and the value.
    digest: u64,
    /// Milliseconds since the command started; `i64::MAX`: never.
    expires_at_ms: i64,
    /// The log index of the import's write, if the owner is the import.
    version: u64,
    owner: Owner,
    db: u8,
    /// Whether the present pass has found it on the server.
    is_seen: bool,
}

/// Who wrote the value of a key on this side.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    Import,
    /// Final: if the app deletes the key, the import must not bring it back.
    App,
    /// The key cannot be stored here, or belongs to the cache.
    Nobody,
}

/// What the command knows about a key.
#[derive(Debug, Clone, Copy)]
pub(super) struct Knowledge {
    pub owner: Owner,
    pub version: u64,
    pub is_seen: bool,
    pub has_expired: bool,
}

impl KnownKeys {
    pub fn new() -> Self {
        Self {
            by_hash: HashMap::new(),
            hasher: RandomState::new(),
            started_at: Instant::now(),
        }
    }

    pub fn get(&self, db: u8, key: &[u8]) -> Option<Knowledge> {
        let known = self.by_hash.get(&self.hasher.hash_one((db, key)))?;
        Some(Knowledge {
            owner: known.owner,
            version: known.version,
            is_seen: known.is_seen,
            has_expired: known.expires_at_ms <= self.elapsed_ms(),
        })
    }

    pub fn mark_as_seen(&mut self, db: u8, key: &[u8]) {
        if let Some(known) = self.by_hash.get_mut(&self.hasher.hash_one((db, key))) {
            known.is_seen = true;
        }
    }

    /// Whether the key was last sent with this value and expiry time.
    pub fn is_unchanged(&self, db: u8, key: &ImportedKey) -> bool {
        let known = self
            .by_hash
            .get(&self.hasher.hash_one((db, &key.key.0[..])));
        known.is_some_and(|known| {
            known.digest == self.digest(key)
                && known.expires_at_ms.abs_diff(self.expiry_ms(key)) < EXPIRY_TOLERANCE_MS
        })
    }

    pub fn insert(&mut self, db: u8, key: &ImportedKey, owner: Owner, version: u64) {
        let known = KnownKey {
            digest: self.digest(key),
            expires_at_ms: self.expiry_ms(key),
            version,
            owner,
            db,
            is_seen: true,
        };
        self.by_hash
            .insert(self.hasher.hash_one((db, &key.key.0[..])), known);
    }

    pub fn remove(&mut self, db: u8, key: &[u8]) {
        self.by_hash.remove(&self.hasher.hash_one((db, key)));
    }

    pub fn clear(&mut self) {
        self.by_hash.clear();
    }

    /// Makes the next pass send all keys again, except those of apps.
    pub fn forget_values(&mut self) {
        self.by_hash.values_mut().for_each(|known| known.digest = 0);
    }

    pub fn begin_pass(&mut self) {
        self.by_hash
            .values_mut()
            .for_each(|known| known.is_seen = false);
    }

    /// The databases with imported keys that the pass has not found, and that have not expired.
    pub fn databases_with_unseen_keys(&self) -> impl Iterator<Item = u8> {
        let now_ms = self.elapsed_ms();
        let unseen = self.by_hash.values().filter(|known| !known.is_seen);
        unseen
            .filter(move |known| known.owner == Owner::Import && known.expires_at_ms > now_ms)
            .map(|known| known.db)
    }

    pub fn end_pass(&mut self) {
        self.by_hash.retain(|_, known| known.is_seen);
    }

    fn digest(&self, key: &ImportedKey) -> u64 {
        let value = match &key.holds {
            ImportedValue::Text(text) => self.hasher.hash_one(("string", text)),
            ImportedValue::List(elements) => self.hasher.hash_one(("list", elements)),
            ImportedValue::SortedSet(members) => self.hasher.hash_one(("zset", members)),
            // a sum, because the server returns these in any order
            ImportedValue::Hash(fields) => {
                let digests = fields
                    .iter()
                    .map(|field| self.hasher.hash_one(("hash", field)));
                digests.fold(0, u64::wrapping_add)
            }
            ImportedValue::Set(members) => {
                let digests = members
                    .iter()
                    .map(|member| self.hasher.hash_one(("set", member)));
                digests.fold(0, u64::wrapping_add)
            }
            ImportedValue::Nothing => 0,
        };
        self.hasher.hash_one((&key.key, value))
    }

    fn expiry_ms(&self, key: &ImportedKey) -> i64 {
        key.ttl_ms
            .map_or(i64::MAX, |ttl_ms| self.elapsed_ms().saturating_add(ttl_ms))
    }

    fn elapsed_ms(&self) -> i64 {
        i64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(i64::MAX)
    }
}
