//! Session tally: counts, for each app, the sessions that put a revocation by user in doubt, or never expire.
//!
//! The former are the unreadable ones, and those whose user a `*` has matched. The counts include expired sessions
//! until moka removes them.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use sojourn_base::clock::Millis;

use super::user_sessions::{OwnerHash, SessionPosition, owners_of};
use crate::session_formats::SEVERAL_KINDS;
use crate::state::{AppKeys, Entry, NEVER};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Doubt {
    Unreadable {
        started_at: Millis,
        deadline: Millis,
    },
    UserKind(u32),
}

/// The sessions without a lifetime.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct EndlessSessions {
    pub count: u64,
    /// As `memory_max` counts them.
    pub bytes: u64,
}

#[derive(Default)]
pub(super) struct SessionTally {
    doubts: Mutex<BTreeMap<(OwnerHash, Doubt), i64>>,
    endless: Mutex<BTreeMap<OwnerHash, EndlessSessions>>,
}

impl SessionTally {
    /// Call with 1 for each entry that is stored, and with -1 when it is replaced or removed.
    pub fn change(&self, entry: &Entry, by: i64) {
        let Some(reading) = entry.reading() else {
            return;
        };
        if entry.deadline() == NEVER {
            // each session of Laravel has a lifetime, so this is an encrypted value of its cache
            if !reading.is_readable && reading.framework().shares_prefix_with_cache() {
                return;
            }
            self.change_endless(entry, by);
        }
        let doubt = if !reading.is_readable {
            Doubt::Unreadable {
                started_at: entry.started_at(),
                deadline: entry.deadline(),
            }
        } else if reading.user_kind != 0 {
            Doubt::UserKind(reading.user_kind)
        } else {
            return;
        };
        let Some(position) = SessionPosition::of(entry) else {
            return;
        };
        let key = (position.owner(), doubt);
        let mut counts = self.doubts.lock();
        let count = counts.entry(key).or_default();
        *count += by;
        if *count == 0 {
            counts.remove(&key);
        }
    }

    fn change_endless(&self, entry: &Entry, by: i64) {
        let Some(owner) = SessionPosition::of(entry).map(SessionPosition::owner) else {
            return;
        };
        let mut all = self.endless.lock();
        let endless = all.entry(owner).or_default();
        endless.count = endless.count.wrapping_add_signed(by);
        let growth = by * entry.memory_cost().cast_signed();
        endless.bytes = endless.bytes.wrapping_add_signed(growth);
        if *endless == EndlessSessions::default() {
            all.remove(&owner);
        }
    }

    pub fn count_endless(&self, keys: &AppKeys) -> EndlessSessions {
        let all = self.endless.lock();
        let mut sum = EndlessSessions::default();
        for endless in owners_of(keys).filter_map(|owner| all.get(&owner)) {
            sum.count += endless.count;
            sum.bytes += endless.bytes;
        }
        sum
    }

    pub fn has_unreadable(&self, keys: &AppKeys, started_by: Millis, now: Millis) -> bool {
        let unreadable = |started_at, deadline| Doubt::Unreadable {
            started_at,
            deadline,
        };
        let counts = self.doubts.lock();
        let mut doubts = owners_of(keys).flat_map(|owner| {
            let first = (owner, unreadable(Millis::MIN, Millis::MIN));
            let last = (owner, unreadable(started_by, Millis::MAX));
            // the newest first, because they are the least likely to have expired
            counts
                .range(first..=last)
                .rev()
                .map(|((_, doubt), _)| doubt)
        });
        doubts.any(|doubt| matches!(doubt, Doubt::Unreadable { deadline, .. } if now < *deadline))
    }

    pub fn has_several_user_kinds(&self, keys: &AppKeys) -> bool {
        let counts = self.doubts.lock();
        let mut kinds = owners_of(keys).flat_map(|owner| {
            let all = (owner, Doubt::UserKind(0))..=(owner, Doubt::UserKind(u32::MAX));
            counts.range(all).map(|((_, kind), _)| *kind)
        });
        kinds.next().is_some_and(|first| {
            first == Doubt::UserKind(SEVERAL_KINDS) || kinds.any(|kind| kind != first)
        })
    }
}
