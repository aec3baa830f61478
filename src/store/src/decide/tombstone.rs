//! Tombstone: the mark that an ended session leaves, so that a late write does not revive the
//! session.

use std::iter;

use sojourn_base::clock::Millis;
use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits;

use super::Overlay;
use crate::session_formats::{has_session_mark, is_session_key};
use crate::state::key::split_database;
use crate::state::{Effect, Entry, Key, LATE_SAVE_MS, Provenance};

/// Longest lifetime of a tombstone, milliseconds: the longest session lifetime that can be
/// configured.
const TOMBSTONE_MAX_MS: i64 = limits::SESSION_LIFETIME_MAX.as_millis() as i64;

/// Deadline of the tombstone of a session with this absolute deadline. It is later than that,
/// because the last requests may have begun just before.
pub fn tombstone_deadline(absolute: Millis, now: Millis) -> Millis {
    absolute
        .clamp(now, now.saturating_add(TOMBSTONE_MAX_MS))
        .saturating_add(LATE_SAVE_MS)
}

/// A tombstone until the session's last possible deadline, so that no late write can restore the
/// session.
pub(super) fn leave_tombstone(key: Key, session: &Entry, now: Millis) -> Effect {
    if fault_injection::is_injected(Fault::DropTombstone) {
        return Effect::Remove(key);
    }
    let deadline = session
        .session_meta_ref()
        .map_or(session.deadline(), |meta| meta.absolute_deadline);
    let tombstone = session.to_tombstone(tombstone_deadline(deadline, now), now);
    Effect::Put(
        key,
        tombstone.with_provenance(session.provenance_after_change()),
    )
}

/// What replaces a revoked session.
///
/// A long tombstone is only safe if the browser's next session gets a new ID. Many session stores keep the ID from
/// the cookie instead, such as Laravel's and starsessions, and that browser would be locked out. So if only a
/// configured prefix makes it a session, the tombstone just outlasts the requests in flight. Imports stay out for
/// the whole time.
pub(super) fn leave_tombstones(view: &Overlay<'_>, key: &Key, session: &Entry) -> Vec<Effect> {
    let now = view.now;
    if !is_known_only_by_prefix(key, session) {
        return vec![leave_tombstone(key.clone(), session, now)];
    }
    let tombstone = Entry::new_tombstone(now.saturating_add(LATE_SAVE_MS), now);
    vec![
        Effect::Put(key.clone(), tombstone),
        keep_imports_out(view, key, session.deadline(), Provenance::Local),
    ]
}

/// Never true for a session of a user of Sojourn, which has no tag.
fn is_known_only_by_prefix(key: &Key, session: &Entry) -> bool {
    let (Some(tag), Some((_, raw))) = (session.session_tag(), split_database(key.as_bytes()))
    else {
        return false;
    };
    let unprefixed = raw.get(tag.prefix_len..).unwrap_or_default();
    !has_session_mark(session.value()) && !is_session_key(raw, unprefixed, iter::empty())
}

/// A tombstone that only imports see, for a key that would have lived until `deadline`.
///
/// `sojourn import --overwrite` removes one that is `ChangedAfterImport`, but not one that is `Local`, as that of
/// a user's session is. An existing tombstone never becomes weaker.
pub(super) fn keep_imports_out(
    view: &Overlay<'_>,
    key: &Key,
    deadline: Millis,
    mut provenance: Provenance,
) -> Effect {
    let mut deadline = tombstone_deadline(deadline, view.now);
    let key = Key::ended_import(key);
    if let Some(existing) = view.unexpired(&key) {
        deadline = deadline.max(existing.deadline());
        if existing.provenance() == Provenance::Local {
            provenance = Provenance::Local;
        }
    }
    let tombstone = Entry::new_tombstone(deadline, view.now);
    Effect::Put(key, tombstone.with_provenance(provenance))
}
