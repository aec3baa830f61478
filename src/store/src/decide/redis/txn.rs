//! Transaction: the entries as one app sees them while its commands run.
//!
//! All commands read and write through [`Txn`], so the common rules are in one place: how tombstones
//! affect writes, when memory is full, and which notifications a change causes. A write to a
//! tombstone changes nothing, but gets the reply that it would have got just before the session
//! ended. `late_saves` has the exception for visitors.

use std::cell::Cell;
use std::time::Duration;

use bytes::Bytes;
use sojourn_base::clock::Millis;
use sojourn_base::limits::{REDIS_REPLY_BYTES_MAX, REDIS_VALUE_BYTES_MAX, SCRIPT_RESERVE_PERCENT};

use super::effects::Effects;
use super::members::lookup_steps;
use super::reply::{Reply, errors};
use super::scope::{AppScope, Scope};
use super::sorted_keys::SortedKeys;
use super::work_limit::{self, WorkLimit};
use crate::decide::notify::{self, KeyspaceEvent};
use crate::decide::overlay::{MemoryClass, Overlay, Stopwatch};
use crate::decide::{Remains, RunMode};
use crate::state::cache::memory_usage::MemoryOwner;
use crate::state::{
    CollectionEdit, Database, EditBase, Effect, Entry, EntryKind, Key, NEVER, Provenance, Splice,
};

#[derive(Debug, Clone)]
pub enum KeyState {
    Absent,
    Live(Entry),
    /// A session ended here, and late writes must not revive it.
    Tombstone,
}

#[derive(Debug, Clone, Copy)]
pub enum RequestedDeadline {
    /// Relative, as with each use of a session: slightly later is acceptable.
    Sliding(Millis),
    /// Absolute: must be exact.
    Exact(Millis),
}

/// A key for which the client has been waiting.
pub(super) struct AwaitedKey {
    pub raw: Bytes,
    pub since: Millis,
}

/// The entries as one app sees them, with the effects of its commands so far.
pub struct Txn<'v, 'e> {
    pub(super) overlay: &'v mut Overlay<'e>,
    pub(super) scope: &'v Scope,
    pub(super) work: &'v WorkLimit,
    /// The number of the selected database.
    pub(super) db: u8,
    pub(super) effects: Effects,
    /// The error of the last command or script that a limit has refused.
    pub(super) limit_error: Option<Reply>,
    /// Approximate bytes of the earlier replies of a `MULTI`, which share the limit of one reply.
    pub(super) held_reply_bytes: usize,
    /// The stopwatch at the start of the step.
    started_at: Duration,
    /// How far into the step a script may run, if it does not have all of its time.
    pub(super) script_time_max: Option<Duration>,
    /// Whether a script was stopped. A script that merely sets `limit_error` may keep its writes.
    pub(super) has_undone_script: bool,
    /// Whether a command has looked at an entry that an import wrote last.
    pub(super) has_seen_import: Cell<bool>,
    /// Whether a command has found a key expired whose renewal may be in flight. The leader ignores this,
    /// because it locks the keys.
    pub(super) has_met_unsettled_expiry: Cell<bool>,
    pub(super) awaited_key: Option<AwaitedKey>,
    /// The enabled keyspace events, read on first use.
    enabled_events: Option<notify::EnabledKeyspaceEvents>,
    /// Whether session events are enabled, read on first use.
    has_session_events: Option<bool>,
    /// The sorted keys of a database, kept between the `SCAN` pages of a script.
    pub(super) scan_list: Option<(u8, SortedKeys)>,
}

impl<'v, 'e> Txn<'v, 'e> {
    /// Starts a transaction on `overlay` within the rights of `scope` and the limits of `work`.
    pub(super) fn new(overlay: &'v mut Overlay<'e>, scope: &'v Scope, work: &'v WorkLimit) -> Self {
        let started_at = overlay
            .stopwatch()
            .map_or(Duration::ZERO, |stopwatch| stopwatch());
        Self {
            overlay,
            scope,
            work,
            db: scope.db,
            effects: Effects::default(),
            limit_error: None,
            held_reply_bytes: 0,
            started_at,
            script_time_max: None,
            has_undone_script: false,
            has_seen_import: Cell::new(false),
            has_met_unsettled_expiry: Cell::new(false),
            awaited_key: None,
            enabled_events: None,
            has_session_events: None,
            scan_list: None,
        }
    }

    pub(super) fn into_effects(self) -> Vec<Effect> {
        self.effects.into_vec()
    }

    pub(super) fn run_mode(&self) -> RunMode {
        self.overlay.run_mode
    }

    pub(super) fn is_out_of_memory(&self, written: &[&Bytes]) -> bool {
        let is_session = |raw: &&Bytes| {
            self.live(raw).is_some_and(|entry| {
                matches!(
                    entry.owner(self.key(raw).as_bytes()),
                    MemoryOwner::Client(_)
                )
            })
        };
        // otherwise a worker could not record that its job is done, and the job would run again
        let (class, reserve) = if self.effects.has_script_written() {
            (MemoryClass::WritingScript, SCRIPT_RESERVE_PERCENT)
        } else {
            (MemoryClass::App, 0)
        };
        let is_share_used = |app: &AppScope| {
            self.overlay
                .is_app_full(&app.keys, u64::from(app.share) + reserve)
        };
        let has_room = self.overlay.has_room(MemoryClass::AppInSession)
            || self.overlay.has_room(class) && !written.iter().any(is_session);
        !has_room || self.scope.app.as_ref().is_some_and(is_share_used)
    }

    /// Returns `OOM` if there is no memory for a write to this key.
    pub(super) fn require_memory(&self, raw: &Bytes) -> Result<(), Reply> {
        if self.is_out_of_memory(&[raw]) {
            Err(errors::out_of_memory())
        } else {
            Ok(())
        }
    }

    pub fn now(&self) -> Millis {
        self.overlay.now
    }

    /// The beginning of 1970 in cluster time. Dates in commands count from it, because clients
    /// compute them by their own clocks.
    pub fn unix_epoch(&self) -> Millis {
        self.overlay.unix_epoch
    }

    /// The internal key for the app's key `raw`.
    pub fn key(&self, raw: &[u8]) -> Key {
        Key::in_database(self.database(), raw)
    }

    /// The selected database.
    pub fn database(&self) -> Database<'v> {
        self.scope.database_at(self.db)
    }

    pub fn key_state(&self, raw: &[u8]) -> KeyState {
        self.key_state_in(self.database(), raw)
    }

    fn key_state_in(&self, db: Database<'_>, raw: &[u8]) -> KeyState {
        // also if the app uses the key again
        if self.is_ended_import(db, raw) {
            return KeyState::Tombstone;
        }
        self.stored_state_in(db, raw)
    }

    /// The state of a key, even if an import must leave that key alone.
    pub(super) fn stored_state_in(&self, db: Database<'_>, raw: &[u8]) -> KeyState {
        let Some(entry) = self.overlay.entry_of_app(db, raw) else {
            return KeyState::Absent;
        };
        let has_expired = self.has_expired(raw, &entry);
        match Remains::read(self.overlay, &entry) {
            None | Some(Remains::Expired) => {}
            Some(Remains::LapsedTombstone) if !self.scope.is_import() => return KeyState::Absent,
            Some(_) => return KeyState::Tombstone,
        }
        if has_expired {
            return KeyState::Absent;
        }
        if entry.provenance() == Provenance::Imported {
            self.has_seen_import.set(true);
        }
        KeyState::Live(entry)
    }

    /// The entry of a key, if it is live.
    pub fn live(&self, raw: &[u8]) -> Option<Entry> {
        match self.key_state(raw) {
            KeyState::Live(entry) => Some(entry),
            KeyState::Absent | KeyState::Tombstone => None,
        }
    }

    pub fn is_tombstone(&self, raw: &[u8]) -> bool {
        matches!(self.key_state(raw), KeyState::Tombstone)
    }

    /// Log index of the key's last write; 0 if the key does not exist, `u64::MAX` if a write is in
    /// flight.
    pub(super) fn version(&self, db: u8, raw: &[u8]) -> u64 {
        match self.key_state_in(self.scope.database_at(db), raw) {
            KeyState::Live(entry) if entry.index() == 0 => u64::MAX,
            KeyState::Live(entry) => entry.index(),
            KeyState::Absent | KeyState::Tombstone => 0,
        }
    }

    /// The string at a key.
    ///
    /// # Errors
    /// `WRONGTYPE`.
    pub fn string(&self, raw: &[u8]) -> Result<Option<Entry>, Reply> {
        match self.live(raw) {
            Some(entry) if entry.is_string() => Ok(Some(entry)),
            Some(_) => Err(errors::wrong_type()),
            None => Ok(None),
        }
    }

    /// The collection at a key; `None` if the key does not exist.
    ///
    /// # Errors
    /// `WRONGTYPE`, or too much work to find a member in it.
    pub fn collection(&self, raw: &[u8], kind: EntryKind) -> Result<Option<Entry>, Reply> {
        match self.live(raw) {
            Some(entry) if entry.kind() == kind => {
                self.work.charge(lookup_steps(&entry))?;
                Ok(Some(entry))
            }
            Some(_) => Err(errors::wrong_type()),
            None => Ok(None),
        }
    }

    /// Counts the work of a reply that copies strings of these lengths.
    ///
    /// # Errors
    /// If the work exceeds the limit, or the reply would be too large.
    pub fn charge_reply(&self, lengths: impl Iterator<Item = usize>) -> Result<(), Reply> {
        let (count, bytes) = lengths.fold((0, 0), |(count, bytes), length| {
            (count + 1, bytes + length + 16)
        });
        if self.held_reply_bytes + bytes > REDIS_REPLY_BYTES_MAX {
            return Err(errors::reply_too_large());
        }
        self.work
            .charge(count * work_limit::MEMBER_STEPS + bytes / 64)
    }

    /// Writes a string, and returns whether it was written: a tombstone stays as it is. If the key
    /// is a session, its metadata is updated to match the value. The value has passed `check_string`.
    pub fn put_string(
        &mut self,
        raw: &[u8],
        value: &[u8],
        deadline: Millis,
        event: KeyspaceEvent<'_>,
    ) -> bool {
        self.notify_if_new(raw);
        self.replace_with_string(raw, value, deadline, event)
    }

    /// Like [`put_string`](Self::put_string), without the event for a new key.
    pub(super) fn replace_with_string(
        &mut self,
        raw: &[u8],
        value: &[u8],
        deadline: Millis,
        event: KeyspaceEvent<'_>,
    ) -> bool {
        self.replace(raw, event, |txn, old| {
            // `check_string` has found that so long a value is no session
            if value.len() > REDIS_VALUE_BYTES_MAX {
                return Entry::plain(value, deadline, txn.now());
            }
            txn.work.count(work_limit::search_steps(value.len()));
            txn.entry_after_write(raw, old, value, deadline)
        })
    }

    /// Writes an entry. A tombstone stays as it is.
    pub fn put(&mut self, raw: &[u8], entry: Entry, event: KeyspaceEvent<'_>) {
        if !self.is_tombstone(raw) {
            self.write(raw, entry, event);
        }
    }

    /// Writes an entry to a key that has no tombstone.
    pub(super) fn write(&mut self, raw: &[u8], entry: Entry, event: KeyspaceEvent<'_>) {
        self.write_over(raw, self.live(raw).as_ref(), entry, event);
    }

    /// Like [`write`](Self::write), for a caller that has the live entry of the key.
    pub(super) fn write_over(
        &mut self,
        raw: &[u8],
        old: Option<&Entry>,
        entry: Entry,
        event: KeyspaceEvent<'_>,
    ) {
        match entry.large().map(|members| members.to_splices().collect()) {
            Some(splices) => self.edit(raw, entry, EditBase::Empty, splices),
            None => {
                if let Some(old) = old {
                    self.record_for_imports(raw, old, Some(&entry));
                }
                let entry = entry.with_provenance(self.provenance_after(old));
                self.add_effect(Effect::Put(self.key(raw), entry));
            }
        }
        self.notify_keyspace_event(event, raw);
    }

    /// Writes a large collection, which these splices make of `base`, to a key that has no tombstone.
    pub(super) fn edit(&mut self, raw: &[u8], entry: Entry, base: EditBase, splices: Vec<Splice>) {
        let old = self.live(raw);
        if let Some(old) = &old {
            self.record_for_imports(raw, old, Some(&entry));
        }
        let entry = entry.with_provenance(self.provenance_after(old.as_ref()));
        let edit = CollectionEdit::new(&entry, base, splices);
        let effect = Effect::edit(self.key(raw), edit);
        self.work.count(effect.approx_bytes() / 64);
        self.effects
            .add_with_result(self.overlay, effect, Some(entry));
    }

    /// Replaces the live entry of a key by what `new` returns. The user of a session may change.
    /// Returns whether it was written: a tombstone stays as it is.
    pub(super) fn replace(
        &mut self,
        raw: &[u8],
        event: KeyspaceEvent<'_>,
        new: impl FnOnce(&Txn<'_, '_>, Option<&Entry>) -> Entry,
    ) -> bool {
        let (old, is_tombstone) = match self.key_state(raw) {
            KeyState::Live(entry) => (Some(entry), false),
            KeyState::Absent => (None, false),
            KeyState::Tombstone if self.scope.is_import() => return false,
            KeyState::Tombstone => (None, true),
        };
        let entry = new(self, old.as_ref());
        if !self.admit_or_drop(raw, old.as_ref(), &entry) {
            return false;
        }
        if is_tombstone {
            self.notify_keyspace_event(KeyspaceEvent::NEW, raw);
        }
        if old.is_none() && entry.is_marked_as_session() {
            self.note_session_in_sql(raw, &entry);
        }
        self.notify_session_change(raw, old.as_ref(), &entry);
        self.write_over(raw, old.as_ref(), entry, event);
        true
    }

    /// Removes a key that is written again in the same step.
    pub(super) fn remove_for_replacement(&mut self, raw: &[u8]) {
        self.add_effect(Effect::Remove(self.key(raw)));
    }

    /// Changes the deadline of a key with this live entry. A deadline in the past removes the key.
    pub fn set_deadline(&mut self, raw: &[u8], entry: &Entry, deadline: RequestedDeadline) {
        let (RequestedDeadline::Sliding(at) | RequestedDeadline::Exact(at)) = deadline;
        if at <= self.now() {
            self.remove(raw, KeyspaceEvent::DEL);
            return;
        }
        if self.run_mode() == RunMode::Long && at > entry.deadline() {
            self.overlay
                .record_renewal(&self.key(raw), entry.deadline());
        }
        let event = if at == NEVER {
            KeyspaceEvent::generic("persist")
        } else {
            KeyspaceEvent::EXPIRE
        };
        match self.entry_with_deadline(raw, entry, deadline) {
            Some(extended) => self.write_deadline(raw, entry, extended, event),
            // the present deadline is close enough: subscribers are notified, but nothing is
            // written
            None => self.notify_keyspace_event(event, raw),
        }
    }

    /// Replaces `old` by an entry with the same value.
    pub(super) fn write_deadline(
        &mut self,
        raw: &[u8],
        old: &Entry,
        new: Entry,
        event: KeyspaceEvent<'_>,
    ) {
        if new.large().is_some() {
            self.edit(raw, new, EditBase::SameKey, Vec::new());
            self.notify_keyspace_event(event, raw);
        } else {
            self.write_over(raw, Some(old), new, event);
        }
    }

    /// Publishes a keyspace event if events of its class are enabled.
    pub fn notify_keyspace_event(&mut self, event: KeyspaceEvent<'_>, raw: &[u8]) {
        if event.name.is_empty() {
            return;
        }
        for message in notify::event_messages(&self.event_flags(raw), event, self.database(), raw) {
            self.add_effect(message);
        }
    }

    /// Publishes `new` before a write that creates its key, and before that the expiry of an earlier entry.
    pub(super) fn notify_if_new(&mut self, raw: &[u8]) {
        self.publish_expiry(raw);
        if self.event_flags(raw).contains(&KeyspaceEvent::NEW.class)
            && matches!(self.key_state(raw), KeyState::Absent)
        {
            self.notify_keyspace_event(KeyspaceEvent::NEW, raw);
        }
    }

    /// The flags of the keyspace events that are enabled for a key.
    pub(super) fn event_flags(&mut self, raw: &[u8]) -> Vec<u8> {
        let db = self.database();
        let overlay = &self.overlay;
        self.enabled_events
            .get_or_insert_with(|| notify::enabled_keyspace_events(overlay))
            .flags_for(db, raw)
    }

    pub(super) fn has_session_events(&mut self) -> bool {
        *self
            .has_session_events
            .get_or_insert_with(|| notify::session_events_enabled(self.overlay))
    }

    /// The stopwatch, if the overlay has one, and its value when the time of the step is over.
    pub(super) fn time_limit(&self) -> Option<(Stopwatch, Duration)> {
        let ends_at = self.started_at + self.overlay.time_max();
        Some((self.overlay.stopwatch()?, ends_at))
    }

    /// Like [`time_limit`](Self::time_limit), for a script that begins now.
    pub(super) fn script_time_limit(&self) -> Option<(Stopwatch, Duration)> {
        if let Some(time_max) = self.script_time_max {
            return Some((self.overlay.stopwatch()?, self.started_at + time_max));
        }
        self.time_limit()
    }

    /// Does work that does not count towards the time of the step.
    pub(super) fn off_the_clock<T>(&mut self, work: impl FnOnce() -> T) -> T {
        let Some(stopwatch) = self.overlay.stopwatch() else {
            return work();
        };
        let before = stopwatch();
        let result = work();
        self.started_at += stopwatch().saturating_sub(before);
        result
    }

    /// The CPU time of the step so far; zero without a stopwatch.
    pub(super) fn elapsed(&self) -> Duration {
        let now = self.overlay.stopwatch().map(|stopwatch| stopwatch());
        now.unwrap_or_default().saturating_sub(self.started_at)
    }

    /// Whether the step has used up its time.
    pub(super) fn has_timed_out(&self) -> bool {
        self.time_limit()
            .is_some_and(|(stopwatch, ends_at)| stopwatch() > ends_at)
    }

    /// Records an effect that is no edit.
    pub(super) fn add_effect(&mut self, effect: Effect) {
        self.work.count(effect.approx_bytes() / 64);
        self.effects.add(self.overlay, effect);
    }
}
