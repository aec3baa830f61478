//! Reads: whether a lease shows that this node has every committed write to some keys.

use openraft::EntryPayload;
use sojourn_base::clock::Millis;
use sojourn_base::fault_injection::{self, Fault};
use sojourn_store::state::{Effect, Key, Record};

use crate::context::RaftContext;
use crate::redb_log::LogTail;

/// Most unapplied entries, and most effects in them, that a read compares with its keys.
const UNAPPLIED_MAX: usize = 1_000;
/// A key that expires this soon is read after a read index. That also tells the leader's time, by which the key may
/// have expired already.
const EXPIRY_MARGIN_MS: Millis = 500;

/// Whether a read of these sorted keys that begins now is as good as one after a read index.
pub fn are_current(context: &RaftContext, keys: &[Key]) -> bool {
    let Some(latest_time) = check_unapplied(context, keys) else {
        return false;
    };
    let earliest_time = context.clock.now() - EXPIRY_MARGIN_MS;
    let entries = &context.state.current().entries;
    let near_times = earliest_time..=latest_time + EXPIRY_MARGIN_MS;
    let mut stored = keys.iter().filter_map(|key| entries.get(key));
    if stored.any(|entry| near_times.contains(&entry.deadline())) {
        return false;
    }
    context.lease.count_leased_read();
    true
}

/// The latest cluster time of which this node knows, if it has a lease and no unapplied entry touches the keys.
fn check_unapplied(context: &RaftContext, keys: &[Key]) -> Option<Millis> {
    let lease = context.lease.consult()?;
    let applied = context.state.applied().max(lease.applied_index);
    let tail = context.store.tail_after(applied, UNAPPLIED_MAX)?;
    if tail.term != lease.term || tail.last_index < lease.announced_index {
        return None;
    }
    if may_touch(&tail, keys) && !fault_injection::is_injected(Fault::IgnoreUnapplied) {
        return None;
    }
    let known_time = context.clock.now().max(context.state.stamp());
    Some(records_in(&tail).fold(known_time, |time, record| time.max(record.stamp)))
}

/// Whether the entries that this node has not applied change nothing but apps' keys.
pub(super) fn are_only_app_keys_unapplied(context: &RaftContext) -> bool {
    let applied = context.state.applied();
    let Some(tail) = context.store.tail_after(applied, UNAPPLIED_MAX) else {
        return false;
    };
    let mut changes = records_in(&tail).flat_map(|record| &record.changes);
    !may_touch(&tail, &[]) && changes.all(|change| change.user_change.is_none())
}

fn records_in(tail: &LogTail) -> impl Iterator<Item = &Record> {
    tail.entries
        .iter()
        .filter_map(|entry| match &entry.payload {
            EntryPayload::Normal(proposal) => Some(&*proposal.record),
            EntryPayload::Blank | EntryPayload::Membership(_) => None,
        })
}

fn may_touch(tail: &LogTail, keys: &[Key]) -> bool {
    let changes = records_in(tail).flat_map(|record| &record.changes);
    let mut effects = changes.flat_map(|change| &change.effects).enumerate();
    effects.any(|(count, effect)| count == UNAPPLIED_MAX || touches(effect, keys))
}

/// An internal key, such as an epoch or a deferred part, can change what any read finds. The record of a lane cannot.
fn touches(effect: &Effect, keys: &[Key]) -> bool {
    effect.key().is_some_and(|key| {
        if key.is_internal() {
            !key.is_lane()
        } else {
            keys.binary_search(key).is_ok()
        }
    })
}
