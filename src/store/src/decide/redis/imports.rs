//! Imports: what commands record so that `sojourn import` can run again without undoing them.
//!
//! An entry's [`Provenance`] says whether an import may replace it. A deleted key has no entry, but the old
//! server still has it. So the deletion leaves a tombstone that only imports see. Apps see none, because
//! PHP and others reuse IDs. `sojourn import --finish` removes these records, and no deletion leaves one afterwards.
//!
//! An eviction or a flush leaves no record, and neither does the deletion of a missing key. So an import copies a cache
//! only until the app's first write, which removes the import's marker.

use bytes::Bytes;

use super::command_table::CommandSpec;
use super::txn::Txn;
use super::value_size::is_session;
use crate::decide::app_sessions::provenance_of;
use crate::decide::bar::Bar;
use crate::decide::ending::keep_imports_out;
use crate::decide::notify::KeyspaceEvent;
use crate::session_formats::claimed_user;
use crate::state::finished_imports::FinishedImports;
use crate::state::{Database, Effect, Entry, Key, Provenance};

/// Apps compute a remaining lifetime in whole seconds, so a deadline that is earlier by this is the same.
const DEADLINE_TOLERANCE_MS: i64 = 2_000;
/// Commands that leave an existing first key to its writer, such as an attempt to take a lock.
const LEAVE_FIRST_KEY_ALONE: [&str; 6] = ["set", "setnx", "msetnx", "copy", "move", "renamenx"];

impl Txn<'_, '_> {
    /// The provenance of an entry that this client writes in place of `old`.
    pub(super) fn provenance_after(&self, old: Option<&Entry>) -> Provenance {
        if self.scope.is_import() {
            return Provenance::Imported;
        }
        old.map_or(Provenance::Local, Entry::provenance_after_change)
    }

    /// Call when a client replaces `old` by `new`, or removes it.
    ///
    /// An earlier deadline counts as a deletion, because the expiry will leave no trace.
    pub(super) fn record_for_imports(&mut self, raw: &[u8], old: &Entry, new: Option<&Entry>) {
        if provenance_of(old) == Provenance::Local || self.scope.is_import() {
            return;
        }
        let ends_early = new.is_none_or(|new| {
            new.deadline() < old.deadline().saturating_sub(DEADLINE_TOLERANCE_MS)
        });
        let user = self.named_user(old);
        let new_user = new.and_then(|new| self.named_user(new));
        let deadline = old
            .session_meta_ref()
            .map_or(old.deadline(), |meta| meta.absolute_deadline);
        let provenance = if user.is_some() && (ends_early || new_user != user) {
            Provenance::Local
        } else if ends_early {
            Provenance::ChangedAfterImport
        } else {
            return;
        };
        if self.is_import_finished(raw) {
            return;
        }
        let tombstone = keep_imports_out(self.overlay, &self.key(raw), deadline, provenance);
        self.add_effect(tombstone);
    }

    /// Removes the record of this key's deletion; returns whether there was one.
    pub(super) fn forget_deletion(&mut self, raw: &[u8]) -> bool {
        let record = Key::ended_import(&self.key(raw));
        let exists = self.overlay.get(&record).is_some();
        if exists {
            self.add_effect(Effect::Remove(record));
        }
        exists
    }

    fn is_import_finished(&self, raw: &[u8]) -> bool {
        let key = Key::finished_imports(self.scope.namespace());
        let stored = self.overlay.live(&key);
        FinishedImports::decode(stored.as_ref().map(Entry::value)).covers(raw)
    }

    /// Call after a command that may write. Its key is now the app's, even if nothing has changed.
    pub(super) fn take_over_from_import(&mut self, spec: &CommandSpec, call: &[Bytes]) {
        if self.scope.is_import() || LEAVE_FIRST_KEY_ALONE.contains(&spec.name) {
            return;
        }
        let keys = spec.keys_of(call).unwrap_or_default();
        let Some(raw) = keys.first() else { return };
        if let Some(entry) = self.live(raw)
            && entry.provenance() == Provenance::Imported
        {
            let touched = entry.with_deadline(entry.deadline(), self.now());
            self.write_deadline(raw, &entry, touched, KeyspaceEvent::NONE);
        }
    }

    /// Whether this is an import, and an app has deleted what an earlier one copied to this key, or a
    /// session there was revoked.
    pub(super) fn is_ended_import(&self, db: Database<'_>, raw: &[u8]) -> bool {
        let is_recorded = || {
            let key = Key::in_database(db, raw);
            self.overlay.unexpired(&Key::ended_import(&key)).is_some()
                || Bar::keeps_imports_out(self.overlay, &key)
        };
        self.scope.is_import() && is_recorded()
    }

    /// Call after a command that may write, even if nothing has changed.
    pub(super) fn note_first_write(&mut self, spec: &CommandSpec, call: &[Bytes]) {
        if self.scope.is_import() {
            return;
        }
        let namespace = self.scope.namespace();
        for prefix in self.overlay.entries.untouched_prefixes(namespace) {
            let is_touched = match spec.keys_of(call) {
                Some(keys) => keys.iter().any(|raw| raw.starts_with(prefix.as_bytes())),
                None => self.scope.may_access(prefix.as_bytes()),
            };
            let marker = Key::untouched_import(namespace, &prefix);
            if is_touched && self.overlay.get(&marker).is_some() {
                self.add_effect(Effect::Remove(marker));
            }
        }
    }

    /// Whether the key would hold a session with this value.
    pub fn would_be_session(&self, raw: &[u8], value: &[u8]) -> bool {
        is_session(self, raw, value)
    }

    /// Also in a value without the marks of a session: that may be one in a format that Sojourn does not know.
    fn named_user(&self, entry: &Entry) -> Option<String> {
        match entry.session_user() {
            Some(user) => Some((*user).to_owned()),
            None => entry
                .is_string()
                .then(|| claimed_user(entry.value()))?
                .map(|claim| claim.user),
        }
    }
}
