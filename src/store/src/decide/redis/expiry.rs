//! Expiry: gives the end of a key one place in the order of commands.
//!
//! That place is before the first decision whose time has reached the key's deadline. Three things keep it so:
//!
//! - **Reads.** A renewal that was decided in time may still be on its way to the disk. So a deadline that the
//!   log has not passed is *unsettled*, and the reader's node asks the leader before it reports the key as missing.
//! - **Events.** A write that takes the place of an expired entry publishes its expiry first. The sweep
//!   (`Op::ExpireKeys`) publishes all others.
//! - **Waiters.** In Redis, a waiting client takes its element in the step that adds it. Here it needs a second
//!   step, for which the key lives on.

use bytes::Bytes;
use sojourn_base::clock::Millis;

use super::number::parse_int;
use super::reply::{CommandResult, Reply, errors};
use super::txn::{AwaitedKey, Txn};
use crate::decide::notify::expiry_events;
use crate::state::{Effect, Entry};

/// How long after its deadline a key still serves those who have waited for it, milliseconds. Nodes keep an
/// expired entry for twice as long, and an edit of a large collection needs it on all of them.
const LATE_POP_MS_MAX: i64 = 30_000;

/// `waited key time`: the client of the next command has waited for this key since this cluster time.
pub(super) fn name_awaited_key(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let since = parse_int(&args[1]).ok_or_else(errors::not_an_integer)?;
    txn.set_awaited_key(&args[0], since);
    Ok(Reply::OK)
}

impl Txn<'_, '_> {
    /// Treats the list or sorted set at this key as live if it has expired after `since`.
    pub fn set_awaited_key(&mut self, raw: &Bytes, since: Millis) {
        let raw = raw.clone();
        self.awaited_key = Some(AwaitedKey { raw, since });
    }

    pub(super) fn has_expired(&self, raw: &[u8], entry: &Entry) -> bool {
        if self.now() < entry.deadline() || self.is_kept_for_waiter(raw, entry) {
            return false;
        }
        if self.overlay.settled_time < entry.deadline() && !entry.is_tombstone() {
            self.has_met_unsettled_expiry.set(true);
        }
        true
    }

    fn is_kept_for_waiter(&self, raw: &[u8], entry: &Entry) -> bool {
        self.awaited_key.as_ref().is_some_and(|awaited| {
            let earliest = awaited.since.max(self.now() - LATE_POP_MS_MAX);
            awaited.raw == raw && entry.may_be_awaited() && earliest < entry.deadline()
        })
    }

    /// Call before a write that may create this key. Publishes the expiry of the entry that is still there, which
    /// the sweep would never see.
    pub(super) fn publish_expiry(&mut self, raw: &[u8]) {
        let has_keyspace_events = !self.event_flags(raw).is_empty();
        if !has_keyspace_events && !self.has_session_events() {
            return;
        }
        let key = self.key(raw);
        let is_replaced = |entry: &Entry| {
            let is_published = entry.is_tombstone() || entry.is_trace();
            !is_published && self.has_expired(raw, entry) && !self.is_tombstone(raw)
        };
        let Some(entry) = self.overlay.get(&key).filter(is_replaced) else {
            return;
        };
        for event in expiry_events(self.overlay, &key, &entry) {
            self.add_effect(event);
        }
        self.add_effect(Effect::Remove(key));
    }
}
