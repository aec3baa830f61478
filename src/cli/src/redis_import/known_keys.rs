//! Known keys: what `--follow` has last sent for each key, so that a pass sends only changes.
//!
//! Without `--follow`, it has only the cached keys, so that those that did not fit can be counted.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::time::Instant;

use sojourn_base::limits::REDIS_DATABASES;
use sojourn_control::protocol::{ImportedKey, ImportedValue, KeyRole};

/// Smaller differences of an expiry time are ignored, because it is computed from the remaining
/// time to live.
const EXPIRY_TOLERANCE_MS: i64 = 1_000;
/// An expiry time that is earlier by this was set by a client: no reply of the server takes so long.
const SHORTENED_MIN_MS: i64 = 60_000;

pub(super) struct KnownKeys {
    by_db: [HashMap<Box<[u8]>, KnownKey>; REDIS_DATABASES as usize],
    /// Whether a whole pass has filled it, so that any other key is new on the server.
    is_complete: bool,
    hasher: RandomState,
    started_at: Instant,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct KnownKey {
    pub content: Content,
    pub owner: Owner,
    pub role: KeyRole,
    /// Whether the present pass has found it on the server.
    pub is_seen: bool,
}

/// What a key held on the server.
#[derive(Debug, Clone, Copy)]
pub(super) struct Content {
    /// 0 if it held nothing.
    digest: u64,
    /// Milliseconds since the command started; `i64::MAX`: never.
    expires_at_ms: i64,
}

/// Who wrote the value of a key on this side.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Owner {
    Import,
    /// Final: if the app deletes the key, the import must not bring it back.
    App,
    /// The key cannot be stored here, or was left out of the cache.
    Nobody,
}

impl Content {
    pub fn equals(self, other: Self) -> bool {
        let difference = self.expires_at_ms.saturating_sub(other.expires_at_ms);
        self.digest == other.digest && difference.saturating_abs() < EXPIRY_TOLERANCE_MS
    }
}

impl KnownKeys {
    pub fn new() -> Self {
        Self {
            by_db: Default::default(),
            is_complete: false,
            hasher: RandomState::new(),
            started_at: Instant::now(),
        }
    }

    pub fn get(&self, db: u8, name: &[u8]) -> Option<KnownKey> {
        self.by_db[usize::from(db)].get(name).copied()
    }

    pub fn insert(&mut self, db: u8, name: &[u8], known: KnownKey) {
        self.by_db[usize::from(db)].insert(name.into(), known);
    }

    pub fn remove(&mut self, db: u8, name: &[u8]) {
        self.by_db[usize::from(db)].remove(name);
    }

    pub fn mark_as_seen(&mut self, db: u8, name: &[u8]) {
        if let Some(known) = self.by_db[usize::from(db)].get_mut(name) {
            known.is_seen = true;
        }
    }

    pub fn clear(&mut self) {
        self.by_db.iter_mut().for_each(HashMap::clear);
        self.is_complete = false;
    }

    pub fn begin_pass(&mut self) {
        let all = self.by_db.iter_mut().flat_map(HashMap::values_mut);
        all.for_each(|known| known.is_seen = false);
    }

    pub fn end_pass(&mut self) {
        for keys in &mut self.by_db {
            keys.retain(|_, known| known.is_seen);
        }
        self.is_complete = true;
    }

    /// The names of the keys in a database that `selects` accepts, and that have not expired.
    pub fn list(&self, db: u8, selects: impl Fn(&KnownKey) -> bool) -> Vec<Vec<u8>> {
        let now_ms = self.now_ms();
        let keys = self.by_db[usize::from(db)].iter();
        keys.filter(|(_, known)| known.content.expires_at_ms > now_ms && selects(known))
            .map(|(name, _)| name.to_vec())
            .collect()
    }

    pub fn has_expired(&self, known: &KnownKey) -> bool {
        known.content.expires_at_ms <= self.now_ms()
    }

    /// Whether a client must have written or deleted the key, if the server now has this content.
    pub fn has_changed(&self, known: Option<&KnownKey>, new: Content) -> bool {
        let Some(old) = known.map(|known| known.content) else {
            return self.is_complete && new.digest != 0;
        };
        let shortened_by_ms = old.expires_at_ms.saturating_sub(new.expires_at_ms);
        if new.digest == 0 {
            return old.expires_at_ms > self.now_ms() + EXPIRY_TOLERANCE_MS;
        }
        new.digest != old.digest || shortened_by_ms > SHORTENED_MIN_MS
    }

    /// `read_at_ms` is the time just before the key was read.
    pub fn describe(&self, key: &ImportedKey, read_at_ms: i64) -> Content {
        let ttl_ms = match key.holds {
            ImportedValue::Nothing => 0,
            _ => key.ttl_ms.unwrap_or(i64::MAX),
        };
        Content {
            digest: self.digest(&key.holds),
            expires_at_ms: read_at_ms.saturating_add(ttl_ms),
        }
    }

    fn digest(&self, value: &ImportedValue) -> u64 {
        match value {
            ImportedValue::Text(text) => self.hasher.hash_one(("string", text)),
            ImportedValue::List(elements) => self.hasher.hash_one(("list", elements)),
            ImportedValue::SortedSet(members) => self.hasher.hash_one(("zset", members)),
            ImportedValue::Stream(stream) => self.hasher.hash_one(("stream", stream)),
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
        }
    }

    pub fn now_ms(&self) -> i64 {
        i64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(i64::MAX)
    }
}
