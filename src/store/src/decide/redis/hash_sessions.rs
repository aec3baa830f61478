//! Hash sessions: judges each hash that a command stores, and keeps late saves from leaving a part of a session.
//!
//! A hash gets the same verdict, and meets the same bars, as a string. The difference is that an app saves only the
//! fields that it has changed. Spring Session throws at every request that finds such a part alone, so a bar drops
//! parts too.

use bytes::Bytes;
use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

use super::txn::{KeyState, Txn};
use super::work_limit::search_steps;
use crate::decide::Remains;
use crate::decide::bar::Bar;
use crate::decide::ending::{Cause, end};
use crate::session_formats::{Fields as _, has_field_of_spring, is_spring_key};
use crate::state::{Effect, Entry, EntryKind, LATE_SAVE_MS};

/// Most fields of a save that is compared with the session while memory is full.
const COMPARED_FIELDS_MAX: usize = 64;

/// The entry to store for a collection that takes the place of `old`; `None` if it is a late save, and is dropped.
pub(super) fn admit_collection(
    txn: &mut Txn<'_, '_>,
    raw: &[u8],
    old: Option<&Entry>,
    collection: Entry,
) -> Option<Entry> {
    if collection.kind() != EntryKind::Hash {
        return Some(collection);
    }
    let new = judge_hash(txn, raw, old, collection);
    // other hashes are spared the lookup of a bar
    let may_be_late = new.is_marked_as_session() || old.is_none() && has_field_of_spring(&new);
    (!may_be_late || txn.admit_or_drop(raw, old, &new)).then_some(new)
}

fn judge_hash(txn: &Txn<'_, '_>, raw: &[u8], old: Option<&Entry>, hash: Entry) -> Entry {
    // a leader of the last release would drop the verdict at the next save
    let rules = txn.overlay.session_rules();
    let rules = rules.filter(|_| txn.overlay.is_upgraded);
    match rules.and_then(|rules| rules.judge_entry(txn.database(), raw, &hash)) {
        Some(verdict) => {
            let read_bytes = hash.content_len().min(REDIS_VALUE_BYTES_MAX);
            txn.work.count(search_steps(read_bytes));
            hash.with_head_of(&txn.session_after_write(raw, old, &[], hash.deadline(), &verdict))
        }
        // a copy has the verdict of its source
        None if hash.is_marked_as_session() => {
            hash.with_head_of(&Entry::plain(&[], hash.deadline(), hash.stamp()))
        }
        None => hash,
    }
}

/// Call when a write to a collection is swallowed. If a hash with an old epoch does that, a bar takes its place.
///
/// The hash would keep out a browser that reuses its ID until it expires, whereas the bar soon admits visitors.
pub(super) fn bar_hash_with_old_epoch(txn: &mut Txn<'_, '_>, raw: &[u8]) {
    let Some(revoked) = txn.overlay.entry_of_app(txn.database(), raw) else {
        return;
    };
    let keeps_id = revoked
        .reading()
        .is_some_and(|reading| reading.framework().ids.reuses_missing());
    let has_old_epoch = Remains::read(txn.overlay, &revoked) == Some(Remains::OldEpoch);
    if revoked.kind() == EntryKind::Hash && keeps_id && has_old_epoch {
        let key = txn.key(raw);
        for effect in end(txn.overlay, &key, &revoked, Cause::AccountRevoked) {
            txn.add_effect(effect);
        }
    }
}

/// Call when `RENAME` misses its source. If that was revoked, the destination swallows the save that follows.
///
/// Spring Session renames a session at sign-in, ignores this error, and saves the changed fields under the new ID.
/// The browser gets that ID in its cookie, and could open no page until the part has expired.
pub(super) fn follow_failed_rename(txn: &mut Txn<'_, '_>, from: &[u8], to: &Bytes) {
    let is_revoked = || txn.is_tombstone(from) || Bar::at(txn.overlay, &txn.key(from)).is_some();
    let is_unused = || matches!(txn.key_state(to), KeyState::Absent);
    // without memory, the save is refused
    if is_spring_key(from) && is_revoked() && is_unused() && !txn.is_out_of_memory(&[to]) {
        txn.publish_expiry(to);
        let now = txn.now();
        let tombstone = Entry::new_tombstone(now.saturating_add(LATE_SAVE_MS), now);
        txn.add_effect(Effect::Put(txn.key(to), tombstone));
    }
}

/// Whether these fields and values only replace values of a session by ones that are no longer.
pub(super) fn sets_fields_without_growth(txn: &Txn<'_, '_>, raw: &[u8], pairs: &[Bytes]) -> bool {
    let is_session = |hash: &Entry| hash.kind() == EntryKind::Hash && hash.is_marked_as_session();
    let Some(session) = txn.live(raw).filter(is_session) else {
        return false;
    };
    let (pairs, _) = pairs.as_chunks::<2>();
    pairs.len() <= COMPARED_FIELDS_MAX
        && pairs.iter().all(|[name, value]| {
            let old = session.field(name);
            old.is_some_and(|old| value.len() <= old.len())
        })
}

impl Txn<'_, '_> {
    /// Whether the key would hold a session with a hash that has these fields.
    pub fn would_be_hash_session(&self, raw: &[u8], has_field: impl Fn(&[u8]) -> bool) -> bool {
        let rules = self.overlay.session_rules();
        rules.is_some_and(|rules| rules.is_hash_session(self.database(), raw, has_field))
    }
}
