//! Memory usage: how many bytes the entries of each owner use.
//!
//! Sessions that Sojourn created, and their tombstones, count for a client: the account if it is
//! approved, otherwise the address. All other keys that apps can name count for the apps. The
//! counts change with each entry, so that the leader can check them at each write. The records of
//! connectors' lanes and the stored scripts have limits of their own, and are no part of `memory_max`.

use std::hash::BuildHasher as _;
use std::sync::atomic::{AtomicU64, Ordering};

use foldhash::quality::FixedState;

use super::app_usage::AppUsage;
use super::client_usage::ClientUsage;
use super::large_collection::LargeCollection;
use crate::state::entry::Entry;
use crate::state::key::{
    DEFERRED_PREFIX, GRANT_PREFIX, Key, SCRIPT_PREFIX, ended_import, lane_app, split_database,
    subject_of,
};
use crate::state::session_meta::ClientHash;

/// For whom the memory of an entry counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum MemoryOwner {
    /// Internal keys: settings, epochs, attempt counters.
    System,
    /// What apps may do for users who signed in there. Counted apart, so that it cannot use up the
    /// memory that is reserved for attempt counters.
    Grants,
    /// All apps together; [`AppUsage`] counts each of them.
    Apps,
    /// An approved account or an address.
    Client(ClientHash),
    /// The records of one app's writes through connectors.
    Lanes(ClientHash),
    /// Stored scripts. Their lists count them.
    Scripts,
    /// The parts of deferred changes. They go within seconds, and must not have caches evicted meanwhile.
    Deferred,
}

impl MemoryOwner {
    pub fn lanes_of(app: &[u8]) -> Self {
        Self::Lanes(FixedState::default().hash_one(app))
    }

    /// Whether its entries count towards `memory_max`.
    pub fn is_in_total(self) -> bool {
        !matches!(self, Self::Lanes(_) | Self::Scripts | Self::Deferred)
    }
}

impl Entry {
    /// For whom the entry's memory counts if it is stored under `key`.
    pub fn owner(&self, key: &[u8]) -> MemoryOwner {
        match self.client() {
            Some(client) => MemoryOwner::Client(client),
            None if split_database(subject_of(key)).is_some() => MemoryOwner::Apps,
            None if key.starts_with(GRANT_PREFIX.as_bytes()) => MemoryOwner::Grants,
            None if key.starts_with(SCRIPT_PREFIX.as_bytes()) => MemoryOwner::Scripts,
            None if key.starts_with(DEFERRED_PREFIX.as_bytes()) => MemoryOwner::Deferred,
            None => lane_app(key).map_or(MemoryOwner::System, MemoryOwner::lanes_of),
        }
    }
}

#[derive(Default)]
pub struct MemoryUsage {
    all: AtomicU64,
    system: AtomicU64,
    grants: AtomicU64,
    apps: AtomicU64,
    by_client: ClientUsage,
    lanes_by_app: ClientUsage,
    pub by_app: AppUsage,
    /// The part of `by_app` that records deletions for later imports.
    pub import_records: AppUsage,
}

impl MemoryUsage {
    pub fn add(&self, entry: &Entry) {
        self.change(entry, memory_cost(entry).cast_signed());
    }

    pub fn subtract(&self, entry: &Entry) {
        self.change(entry, -memory_cost(entry).cast_signed());
    }

    fn change(&self, entry: &Entry, bytes: i64) {
        let change = |count: &AtomicU64| {
            count.fetch_add(bytes.cast_unsigned(), Ordering::Relaxed);
        };
        let owner = entry.owner(entry.key());
        if owner.is_in_total() {
            change(&self.all);
        }
        match owner {
            MemoryOwner::System => change(&self.system),
            MemoryOwner::Grants => change(&self.grants),
            MemoryOwner::Apps => {
                change(&self.apps);
                self.by_app.add_bytes(entry.key(), bytes);
                if ended_import(entry.key()).is_some() {
                    self.import_records.add_bytes(entry.key(), bytes);
                }
            }
            MemoryOwner::Client(client) => self.by_client.add_bytes(client, bytes),
            MemoryOwner::Lanes(app) => self.lanes_by_app.add_bytes(app, bytes),
            MemoryOwner::Scripts | MemoryOwner::Deferred => {}
        }
    }

    /// Call when an app was added or removed, or has other prefixes.
    pub fn invalidate_apps(&self) {
        self.by_app.invalidate();
        self.import_records.invalidate();
    }

    pub fn all(&self) -> u64 {
        self.all.load(Ordering::Relaxed)
    }

    pub fn bytes_of(&self, owner: MemoryOwner) -> u64 {
        match owner {
            MemoryOwner::System => self.system.load(Ordering::Relaxed),
            MemoryOwner::Grants => self.grants.load(Ordering::Relaxed),
            MemoryOwner::Apps => self.apps.load(Ordering::Relaxed),
            MemoryOwner::Client(client) => self.by_client.bytes_of(client),
            MemoryOwner::Lanes(app) => self.lanes_by_app.bytes_of(app),
            MemoryOwner::Scripts | MemoryOwner::Deferred => 0,
        }
    }
}

/// Memory that an entry needs beyond its key and its packed bytes: moka's nodes, reference counts,
/// the indexes of keys and sessions, and the allocator's rounding. A million sessions need about 505 bytes
/// each (`benches/restart`); the rest is a margin.
pub const ENTRY_OVERHEAD_BYTES: u64 = 520;

pub(super) fn memory_cost(entry: &Entry) -> u64 {
    cost_under(entry, entry.key())
}

/// A revocation never raises an app's memory. So a bar or the record of an import counts as the bare key that it is
/// about, and the tombstone beside it is free for its five minutes.
fn cost_under(entry: &Entry, key: &[u8]) -> u64 {
    let subject = subject_of(key);
    let bytes = if entry.is_tombstone_of_bar() {
        return 0;
    } else if subject.len() < key.len() {
        subject.len()
    } else {
        let members = entry.large().map_or(0, LargeCollection::memory_bytes);
        entry.len() - entry.key().len() + key.len() + members
    };
    bytes as u64 + ENTRY_OVERHEAD_BYTES
}

impl Entry {
    /// Bytes that an applied entry uses, as `memory_max` counts them.
    pub fn memory_cost(&self) -> u64 {
        memory_cost(self)
    }

    /// Bytes that the entry uses under `key`, as `memory_max` counts them.
    pub(crate) fn memory_cost_under(&self, key: &Key) -> u64 {
        cost_under(self, key.as_bytes())
    }
}
