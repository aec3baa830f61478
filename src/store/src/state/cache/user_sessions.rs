//! User sessions: an index that finds the sessions of a user, to list and to end them.
//!
//! It does not decide who is signed in; the session epoch does. The index may be wrong for a
//! moment, because moka's notice of a removed entry can arrive after a later write. That is
//! harmless: callers look each session up, and those that end sessions hold the lock of the user's
//! epoch.
//!
//! Sorted sets in shards need half the memory of a hash map, which doubles when it is full.

use std::collections::BTreeSet;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};
use std::ops::Bound;

use parking_lot::Mutex;

use super::key_hash::KeyHash;
use crate::state::entry::Entry;
use crate::state::sharded::Sharded;

/// The most app-created sessions that are found for one user. The leader looks at each of them, and
/// apps can create any number for any user. All apps get the same part, so that no app can hide the
/// sessions of another. Sessions beyond the limit still end with the epoch.
const APP_SESSIONS_MAX: usize = 1_000;

/// The bits of a `UserAppHash` that identify the app that created the session; 0: Sojourn.
const APP_BITS: u64 = 0xffff;

/// Hashes of a user and of an app. After a collision, callers skip the other user's sessions, or
/// two apps share one part.
type UserAppHash = u64;

/// Key hashes of sessions, sorted by user and app.
#[derive(Default)]
pub struct UserSessionIndex(Sharded<Mutex<BTreeSet<(UserAppHash, KeyHash)>>>);

impl UserSessionIndex {
    /// Adds a session, if it belongs to a user. Returns whether it was in the index already.
    pub fn add(&self, key_hash: KeyHash, entry: &Entry) -> bool {
        user_app_of(entry).is_some_and(|owner| !self.shard(owner).lock().insert((owner, key_hash)))
    }

    pub fn remove(&self, key_hash: KeyHash, entry: &Entry) {
        if let Some(owner) = user_app_of(entry) {
            self.shard(owner).lock().remove(&(owner, key_hash));
        }
    }

    /// Removes an entry unless its replacement has the same position in the index.
    pub fn remove_replaced(&self, key_hash: KeyHash, old: &Entry, new: &Entry) {
        if user_app_of(old) != user_app_of(new) {
            self.remove(key_hash, old);
        }
    }

    /// The key hashes of a user's sessions. At most `APP_SESSIONS_MAX` of them were created by
    /// apps, the same number by each app.
    pub fn key_hashes(&self, user: &str) -> Vec<KeyHash> {
        let user_hash = hash(user) & !APP_BITS;
        let rows = self.shard(user_hash).lock();
        let next_app = |owner: UserAppHash| {
            let later_apps = (
                Bound::Excluded((owner, KeyHash::MAX)),
                Bound::Included((user_hash | APP_BITS, KeyHash::MAX)),
            );
            rows.range(later_apps).next().map(|(next, _)| *next)
        };
        let apps: Vec<UserAppHash> =
            std::iter::successors(next_app(user_hash), |owner| next_app(*owner)).collect();
        let per_app_max = (APP_SESSIONS_MAX / apps.len().max(1)).max(1);
        let first_sessions = |(owner, max)| {
            let sessions = rows.range((owner, KeyHash::MIN)..=(owner, KeyHash::MAX));
            sessions.take(max).map(|(_, key_hash)| *key_hash)
        };
        std::iter::once((user_hash, usize::MAX))
            .chain(apps.into_iter().map(|app| (app, per_app_max)))
            .flat_map(first_sessions)
            .collect()
    }

    #[cfg(test)]
    pub fn len(&self) -> usize {
        self.0.iter().map(|shard| shard.lock().len()).sum()
    }

    fn shard(&self, owner: UserAppHash) -> &Mutex<BTreeSet<(UserAppHash, KeyHash)>> {
        self.0.shard(owner / (APP_BITS + 1))
    }
}

fn user_app_of(entry: &Entry) -> Option<UserAppHash> {
    let meta = entry.session_meta_ref()?;
    // never 0, which stands for Sojourn
    let app = meta
        .creating_app()
        .map_or(0, |app| hash(app) & APP_BITS | 1);
    meta.user().map(|user| hash(&*user) & !APP_BITS | app)
}

fn hash<T: Hash + ?Sized>(value: &T) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}
