//! User sessions: an index of all sessions by their owner and their user, to list and to revoke them.
//!
//! The owner is Sojourn, a namespace or a prefix. The index does not decide who is signed in; the session epoch
//! does. It also has expired sessions until moka removes them, so callers look each session up.
//!
//! Sorted sets in shards need half the memory of a hash map, which doubles when it is full. All sessions of one
//! user are in one shard, and the shards are in the order of the places.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher, Hash};
use std::ops::{Bound, RangeInclusive};
use std::str::FromStr;

use parking_lot::Mutex;

use super::key_hash::KeyHash;
use crate::state::app_keys::AppKeys;
use crate::state::entry::Entry;
use crate::state::key::split_database;
use crate::state::sharded::{SHARDS, Sharded};

/// The most app-created sessions that are found for one user of Sojourn. The leader looks at each of them, and
/// apps can create any number for any user. All owners get the same part, so that no app can hide the
/// sessions of another. Sessions beyond the limit still end with the epoch.
pub(super) const APP_SESSIONS_MAX: usize = 1_000;
/// Rows that are copied under one lock.
const CHUNK_ROWS: usize = 256;

/// The bits of a place that are a hash of the key.
const KEY_BITS: u64 = (1 << 24) - 1;
/// The bit of a place that is set for a user of Sojourn. Those above it are a hash of the user.
const SOJOURN_USER_BIT: u64 = KEY_BITS + 1;

/// A hash of a namespace and a prefix.
pub(super) type OwnerHash = u64;
/// The owner of the sessions that Sojourn created.
pub(super) const SOJOURN: OwnerHash = 0;

/// Where a session is in the index. It is the same on every node, so a list can continue on another one.
/// Sessions may share a position.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SessionPosition {
    owner: OwnerHash,
    /// Without a user, all of it is a hash of the key.
    place: u64,
}

pub(super) type Positions = [Option<SessionPosition>; 2];

impl SessionPosition {
    /// `None` for an entry that is not marked as a session.
    pub fn of(entry: &Entry) -> Option<Self> {
        if !entry.is_marked_as_session() {
            return None;
        }
        let meta = entry.session_meta_ref();
        let prefix_len = match meta {
            Some(meta) => meta.prefix_len(),
            None => entry.session_tag().map(|tag| tag.prefix_len),
        };
        let owner = match prefix_len {
            Some(length) => {
                let (db, raw) = split_database(entry.key())?;
                hash_owner(db.namespace, raw.get(..length)?)
            }
            // without a verdict, only the app that wrote it is known
            None => meta?.creating_app().map_or(SOJOURN, |app| hash(app) | 1),
        };
        let key_hash = hash(entry.key());
        let place = match entry.session_user() {
            Some(user) if meta.is_some() => {
                places_of(&user).start() | SOJOURN_USER_BIT | key_hash & KEY_BITS
            }
            Some(user) => places_of(&user).start() | key_hash & KEY_BITS,
            None => key_hash & !SOJOURN_USER_BIT,
        };
        Some(Self { owner, place })
    }

    /// Its position, and a second one if its ID token has another name for its user.
    pub(super) fn all_of(entry: &Entry) -> Positions {
        let position = Self::of(entry);
        let by_subject = position
            .zip(entry.token_subject())
            .map(|(position, token_subject)| Self {
                place: places_of(token_subject).start() | position.place & KEY_BITS,
                ..position
            });
        [position, by_subject]
    }

    pub(super) fn owner(self) -> OwnerHash {
        self.owner
    }

    pub fn is_of_app(self, keys: &AppKeys) -> bool {
        owners_of(keys).any(|owner| owner == self.owner)
    }
}

impl fmt::Display for SessionPosition {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x}{:016x}", self.owner, self.place)
    }
}

impl FromStr for SessionPosition {
    type Err = std::num::ParseIntError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let number = u128::from_str_radix(text, 16)?;
        Ok(Self {
            owner: (number >> 64) as u64,
            place: number as u64,
        })
    }
}

/// A place, and the session there.
type Row = (u64, KeyHash);

#[derive(Default)]
pub struct UserSessionIndex {
    shards: Sharded<Mutex<BTreeMap<OwnerHash, BTreeSet<Row>>>>,
}

impl UserSessionIndex {
    pub fn add(&self, position: SessionPosition, key_hash: KeyHash) {
        let mut owners = self.shards.shard(shard_of(position.place)).lock();
        let rows = owners.entry(position.owner).or_default();
        rows.insert((position.place, key_hash));
    }

    pub fn remove(&self, position: SessionPosition, key_hash: KeyHash) {
        let mut owners = self.shards.shard(shard_of(position.place)).lock();
        if let Some(rows) = owners.get_mut(&position.owner) {
            rows.remove(&(position.place, key_hash));
            if rows.is_empty() {
                owners.remove(&position.owner);
            }
        }
    }

    /// The key hashes of the sessions of a user of Sojourn. At most `APP_SESSIONS_MAX` of them were created by
    /// apps, the same number by each.
    pub fn key_hashes(&self, user: &str) -> BTreeSet<KeyHash> {
        let (first, last) = places_of(user).into_inner();
        let range = (first | SOJOURN_USER_BIT, KeyHash::MIN)..=(last, KeyHash::MAX);
        let owners = self.shards.shard(shard_of(first)).lock();
        let mut found: Vec<_> = owners
            .iter()
            .map(|(owner, rows)| (*owner, rows.range(range.clone())))
            .collect();
        found.retain(|(_, rows)| rows.clone().next().is_some());
        let apps = found.iter().filter(|(owner, _)| *owner != SOJOURN).count();
        let per_app_max = (APP_SESSIONS_MAX / apps.max(1)).max(1);
        let first_rows = found.into_iter().flat_map(|(owner, rows)| {
            rows.take(if owner == SOJOURN {
                usize::MAX
            } else {
                per_app_max
            })
        });
        first_rows.map(|(_, key_hash)| *key_hash).collect()
    }

    /// The owners that have sessions.
    pub fn owners(&self) -> BTreeSet<OwnerHash> {
        let mut all = BTreeSet::new();
        for shard in self.shards.iter() {
            all.extend(shard.lock().keys());
        }
        all
    }

    /// The sessions of an owner in their order, beginning at `from`. With `user`, few are those of others.
    pub fn iter(
        &self,
        owner: OwnerHash,
        user: Option<&str>,
        from: SessionPosition,
    ) -> impl Iterator<Item = (SessionPosition, KeyHash)> + use<'_> {
        let (mut first, last) = user.map_or(0..=u64::MAX, places_of).into_inner();
        if owner == from.owner {
            first = first.max(from.place);
        }
        let shards = (shard_of(first)..=shard_of(last)).filter(move |_| owner >= from.owner);
        let rows = shards.flat_map(move |shard| self.iter_shard(shard, owner, first..=last));
        rows.map(move |(place, key_hash)| (SessionPosition { owner, place }, key_hash))
    }

    fn iter_shard(
        &self,
        shard: u64,
        owner: OwnerHash,
        places: RangeInclusive<u64>,
    ) -> impl Iterator<Item = Row> {
        let mut start = Bound::Included((*places.start(), KeyHash::MIN));
        let next_chunk = move || {
            let owners = self.shards.shard(shard).lock();
            let rows = owners.get(&owner)?.range((start, Bound::Unbounded));
            let wanted = rows.take_while(|(place, _)| places.contains(place));
            let chunk: Vec<Row> = wanted.take(CHUNK_ROWS).copied().collect();
            start = Bound::Excluded(*chunk.last()?);
            Some(chunk)
        };
        std::iter::from_fn(next_chunk).flatten()
    }

    #[cfg(test)]
    pub fn len(&self) -> usize {
        let count =
            |owners: &BTreeMap<_, BTreeSet<Row>>| owners.values().map(BTreeSet::len).sum::<usize>();
        self.shards.iter().map(|shard| count(&shard.lock())).sum()
    }
}

pub(super) fn owners_of(keys: &AppKeys) -> impl Iterator<Item = OwnerHash> {
    let prefixes = keys.prefixes().iter();
    prefixes.map(|prefix| hash_owner(keys.namespace(), prefix))
}

fn hash_owner(namespace: Option<&str>, prefix: &[u8]) -> OwnerHash {
    // never 0, which stands for Sojourn
    hash(&(namespace, prefix)) | 1
}

fn places_of(user: &str) -> RangeInclusive<u64> {
    let lower_bits = SOJOURN_USER_BIT | KEY_BITS;
    let user_hash = hash(user);
    user_hash & !lower_bits..=user_hash | lower_bits
}

fn shard_of(place: u64) -> u64 {
    place >> (u64::BITS - SHARDS.ilog2())
}

/// SipHash, because pages show positions, and a key is a credential.
fn hash<T: Hash + ?Sized>(value: &T) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(value)
}
