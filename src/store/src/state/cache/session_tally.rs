//! Session tally: counts, for each app, the sessions that put a revocation by user in doubt.
//!
//! These are the unreadable ones, and those whose user a `*` has matched. The counts include expired sessions
//! until moka removes them.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use sojourn_base::clock::Millis;

use super::user_sessions::{OwnerHash, SessionPosition, owners_of};
use crate::session_formats::SEVERAL_KINDS;
use crate::state::{AppKeys, Entry};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Doubt {
    Unreadable {
        started_at: Millis,
        deadline: Millis,
    },
    UserKind(u32),
}

#[derive(Default)]
pub(super) struct SessionTally(Mutex<BTreeMap<(OwnerHash, Doubt), i64>>);

impl SessionTally {
    /// Call with 1 for each entry that is stored, and with -1 when it is replaced or removed.
    pub fn change(&self, entry: &Entry, by: i64) {
        let doubt = match entry.reading() {
            Some(reading) if !reading.is_readable => Doubt::Unreadable {
                started_at: entry.started_at(),
                deadline: entry.deadline(),
            },
            Some(reading) if reading.user_kind != 0 => Doubt::UserKind(reading.user_kind),
            _ => return,
        };
        let Some(position) = SessionPosition::of(entry) else {
            return;
        };
        let key = (position.owner(), doubt);
        let mut counts = self.0.lock();
        let count = counts.entry(key).or_default();
        *count += by;
        if *count == 0 {
            counts.remove(&key);
        }
    }

    pub fn has_unreadable(&self, keys: &AppKeys, started_by: Millis, now: Millis) -> bool {
        let unreadable = |started_at, deadline| Doubt::Unreadable {
            started_at,
            deadline,
        };
        let counts = self.0.lock();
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
        let counts = self.0.lock();
        let mut kinds = owners_of(keys).flat_map(|owner| {
            let all = (owner, Doubt::UserKind(0))..=(owner, Doubt::UserKind(u32::MAX));
            counts.range(all).map(|((_, kind), _)| *kind)
        });
        kinds.next().is_some_and(|first| {
            first == Doubt::UserKind(SEVERAL_KINDS) || kinds.any(|kind| kind != first)
        })
    }
}
