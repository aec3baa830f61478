//! Dropped sign-ins: counts, for each app, the sessions that it has tried to save under a revoked ID.
//!
//! The app gets `OK`, and its user sees only the form again, so `status` reports them. The count is an entry, and
//! therefore the same on all nodes. No lock covers it, so it can miss drops that happen at the same moment.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use super::{Effect, Entry, Key, codec};

/// The count is forgotten after this long without a drop.
const KEPT_MS: Millis = 24 * 3_600_000;
/// How many browsers are told apart.
const RECENT_KEYS_MAX: usize = 32;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DroppedSignIns {
    pub count: u64,
    /// When a browser has last tried the same ID again. One that takes a new ID is signed in at its second try.
    pub repeated_at: Option<Millis>,
    /// Checksums of the keys, the latest last.
    recent_keys: Vec<u32>,
}

impl DroppedSignIns {
    /// Reads the entry at [`Key::dropped_sign_ins`].
    pub fn read(entry: Option<Entry>, now: Millis) -> Option<Self> {
        codec::decode(entry.filter(|entry| entry.is_live(now))?.value()).ok()
    }

    /// Stores one more for an app, at the key `session`.
    pub(crate) fn add(mut self, app: &str, session: &Key, now: Millis) -> Effect {
        let checksum = crc32fast::hash(session.as_bytes());
        self.count += 1;
        if self.recent_keys.contains(&checksum) {
            self.repeated_at = Some(now);
        } else {
            self.recent_keys.push(checksum);
        }
        if self.recent_keys.len() > RECENT_KEYS_MAX {
            self.recent_keys.remove(0);
        }
        let entry = Entry::plain(&codec::encode(&self), now + KEPT_MS, now);
        Effect::Put(Key::dropped_sign_ins(app), entry)
    }
}
