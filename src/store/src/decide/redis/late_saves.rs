//! Late saves: which writes the remains of an ended session swallow.
//!
//! The app gets `OK` either way, as it would have just before the session ended.

use super::txn::Txn;
use crate::decide::bar::Bar;
use crate::decide::ending::{Cause, Remains};
use crate::decide::notify::KeyspaceEvent;
use crate::session_formats::before_format_14::has_session_mark;
use crate::state::Entry;

impl Txn<'_, '_> {
    /// Whether `new` must not replace the live entry `old`, or be written to a key without one.
    pub(super) fn is_late_save(&self, raw: &[u8], old: Option<&Entry>, new: &Entry) -> bool {
        if old.is_none() && self.is_swallowed_by_lapsed_tombstone(raw, new) {
            return true;
        }
        // most saves keep the user, whom a bar would not have admitted
        let is_like_new = |old: &Entry| {
            let keeps_user = new
                .session_user()
                .is_some_and(|user| old.session_user().as_deref() == Some(&*user));
            keeps_user && old.kind() == new.kind()
        };
        if !may_be_session(new) || old.is_some_and(is_like_new) {
            return false;
        }
        let key = self.key(raw);
        Bar::at(self.overlay, &key).is_some_and(|bar| !bar.admits(self.overlay, &key, new))
    }

    /// Such a tombstone may be that of a session which only format 13 knew by a mark.
    fn is_swallowed_by_lapsed_tombstone(&self, raw: &[u8], entry: &Entry) -> bool {
        let existing = self.overlay.entry_of_app(self.database(), raw);
        let has_tombstone =
            existing.is_some_and(|old| old.is_tombstone() && self.now() < old.deadline());
        has_tombstone
            && (may_be_session(entry) || entry.is_string() && has_session_mark(entry.value()))
    }

    /// Writes a visitor's session to a key that looks like a tombstone, if a bar admits it. Returns whether it did.
    pub(super) fn write_over_tombstone(
        &mut self,
        raw: &[u8],
        new: Entry,
        event: KeyspaceEvent<'_>,
    ) -> bool {
        let key = self.key(raw);
        let Some(ended) = self.overlay.get(&key).filter(|_| !self.scope.is_import()) else {
            return false;
        };
        // a session with an old epoch is a bar that nothing has written yet
        let unwritten = match Remains::of(self.overlay, &key, &ended, Cause::AccountRevoked) {
            Remains::Bar(bar) => Some(bar),
            _ => None,
        };
        let written = || Bar::at(self.overlay, &key).filter(|_| ended.is_tombstone_of_bar());
        if !unwritten
            .or_else(written)
            .is_some_and(|bar| bar.admits(self.overlay, &key, &new))
        {
            return false;
        }
        if let Some(bar) = unwritten {
            self.add_effect(bar.to_effect(self.overlay, &key));
        }
        self.notify_keyspace_event(KeyspaceEvent::NEW, raw);
        self.write_over(raw, None, new, event);
        true
    }
}

/// PHP saves a session without variables as an empty string.
fn may_be_session(entry: &Entry) -> bool {
    entry.is_marked_as_session() || entry.is_string() && entry.value().is_empty()
}
