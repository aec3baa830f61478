//! Late saves: which writes the remains of an ended session swallow.
//!
//! The app gets `OK` either way, as it would have just before the session ended. A sign-in under the old ID looks
//! like a late save, and is dropped too. The key is missing afterwards, so most libraries then take a new ID.

use sojourn_base::clock::Millis;

use super::sessions::is_express_session;
use super::txn::Txn;
use crate::decide::Remains;
use crate::decide::bar::Bar;
use crate::decide::ending::{Cause, SLOW_REQUEST_MS, choose_bar};
use crate::decide::notify::KeyspaceEvent;
use crate::session_formats::frameworks::SessionIds;
use crate::session_formats::{has_field_of_spring, is_cached_from_sql};
use crate::state::{DroppedSignIns, Entry, EntryKind, Key, SessionReading};

enum Passage {
    Open,
    /// The key of a session that Sojourn created, which no browser uses again.
    Closed,
    /// The key of an app's session, which ended at this time.
    ClosedSince(Millis),
}

impl Txn<'_, '_> {
    /// Whether `new` may replace the live entry `old`, or be written to a key without one. If not, `old` is removed.
    pub(super) fn admit_or_drop(&mut self, raw: &[u8], old: Option<&Entry>, new: &Entry) -> bool {
        let passage = match old {
            // most saves keep the user, whom a bar would not have admitted
            Some(old) if keeps_user(old, new) => Passage::Open,
            Some(_) => self.pass_bar(raw, new),
            None => self.pass_entry(raw, new),
        };
        match passage {
            Passage::Open => return true,
            Passage::Closed => {}
            // Django signs in under a new ID
            Passage::ClosedSince(_) if is_cached_from_sql(raw) => {
                self.renew_bar(raw, new);
                self.remove(raw, KeyspaceEvent::DEL);
            }
            Passage::ClosedSince(ended_at) => {
                // Express never uses a random ID again, but a WebSocket can go on saving under it
                if is_sign_in(old, new, self.now() - ended_at)
                    && !is_express_session(self, raw, new)
                {
                    self.count_dropped_sign_in(raw);
                }
                self.remove(raw, KeyspaceEvent::DEL);
            }
        }
        false
    }

    fn count_dropped_sign_in(&mut self, raw: &[u8]) {
        let app = self.scope.app_name();
        let stored = self.overlay.get(&Key::dropped_sign_ins(app));
        let dropped = DroppedSignIns::read(stored, self.now()).unwrap_or_default();
        self.add_effect(dropped.add(app, &self.key(raw), self.now()));
    }

    /// For a key without a live entry.
    fn pass_entry(&mut self, raw: &[u8], new: &Entry) -> Passage {
        let Some(ended) = self.overlay.entry_of_app(self.database(), raw) else {
            return self.pass_bar(raw, new);
        };
        let is_open = match Remains::read(self.overlay, &ended) {
            None | Some(Remains::Expired) => return self.pass_bar(raw, new),
            Some(Remains::OfSojourn) => return Passage::Closed,
            Some(Remains::Tombstone) => false,
            Some(Remains::LapsedTombstone) => !may_be_session(new),
            Some(Remains::TombstoneOfBar) => {
                let key = self.key(raw);
                Bar::at(self.overlay, &key).is_some_and(|bar| bar.admits(self.overlay, &key, new))
            }
            Some(Remains::OldEpoch) => self.write_bar_if_it_admits(raw, &ended, new),
        };
        if is_open {
            Passage::Open
        } else {
            Passage::ClosedSince(ended.stamp())
        }
    }

    fn pass_bar(&self, raw: &[u8], new: &Entry) -> Passage {
        if !may_be_session(new) {
            return Passage::Open;
        }
        let key = self.key(raw);
        match Bar::at(self.overlay, &key) {
            Some(bar) if !bar.admits(self.overlay, &key, new) => Passage::ClosedSince(bar.since),
            _ => Passage::Open,
        }
    }

    /// A visitor's session takes the place of one with an old epoch, so the bar must be written then.
    fn write_bar_if_it_admits(&mut self, raw: &[u8], revoked: &Entry, new: &Entry) -> bool {
        let key = self.key(raw);
        let bar = choose_bar(self.overlay, &key, revoked, Cause::AccountRevoked);
        let Some(bar) = bar.filter(|bar| bar.admits(self.overlay, &key, new)) else {
            return false;
        };
        self.add_effect(bar.into_effect(self.overlay, &key));
        true
    }
}

/// Whether a dropped write is likelier to be part of a sign-in than the end of a request that was still running.
///
/// A visitor's session counts too, because the form fails without its token.
fn is_sign_in(old: Option<&Entry>, new: &Entry, ended_ms_ago: i64) -> bool {
    let Some(framework) = new.reading().map(SessionReading::framework) else {
        return false;
    };
    let is_late = ended_ms_ago >= SLOW_REQUEST_MS;
    // a framework's own sign-in takes a new ID, but an app's may not
    let has_opened_form = old.is_some() && framework.has_own_users;
    match framework.ids {
        // not for a session that only a prefix marks, because nothing is known of its IDs
        SessionIds::KeptAtSignIn if !framework.marks.is_empty() => true,
        SessionIds::NeverReused
        | SessionIds::RenewedWhenMissing
        | SessionIds::ReusedUntilSignIn
        | SessionIds::KeptAtSignIn => has_opened_form || is_late,
    }
}

fn keeps_user(old: &Entry, new: &Entry) -> bool {
    let user = new.session_user();
    old.kind() == new.kind()
        && user.is_some_and(|user| old.session_user().as_deref() == Some(&*user))
}

/// PHP saves a session without variables as an empty string, and Spring only the fields that have changed.
fn may_be_session(entry: &Entry) -> bool {
    let is_empty_string = entry.is_string() && entry.value().is_empty();
    let is_part = || entry.kind() == EntryKind::Hash && has_field_of_spring(entry);
    entry.is_marked_as_session() || is_empty_string || is_part()
}
