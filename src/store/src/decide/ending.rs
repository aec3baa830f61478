//! Ending: what a session leaves at its key, so that a late write does not bring it back.
//!
//! [`end`] chooses that from the session and from the [`Cause`] of its end, and [`Remains::read`] reads it. Of all
//! that a revocation leaves, only one entry counts towards the app's memory, and that is smaller than the session.

use smallvec::SmallVec;
use sojourn_base::clock::Millis;
use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits;

use super::app_sessions::provenance_of;
use super::bar::Bar;
use super::{Overlay, Remains};
use crate::session_formats::frameworks::{BarLength, SessionIds};
use crate::session_formats::{is_cached_from_sql, to_empty_session};
use crate::state::{Effect, Entry, Key, LATE_SAVE_MS, Provenance, State};

/// Longest lifetime of a tombstone, milliseconds: the longest session lifetime that can be
/// configured.
const TOMBSTONE_MAX_MS: i64 = limits::SESSION_LIFETIME_MAX.as_millis() as i64;
/// Few requests take longer: it is PHP's default `max_execution_time`. A browser that reuses its ID waits this long
/// after `Cause::VisitorRevoked`, because its sign-in form fails meanwhile.
pub(super) const SLOW_REQUEST_MS: i64 = 30_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// By its handle, or with the other sessions of its user in its app.
    Revoked,
    /// With all sessions of an account.
    AccountRevoked,
    /// With all sessions of its app, and no user is known in it.
    VisitorRevoked,
    /// A sign-in to Sojourn takes its place.
    Replaced,
    /// The app has deleted the key, which stays deleted for this long.
    Deleted { guard_ms: i64 },
    /// Its expiry is being published.
    Expired,
}

/// The effects that end a session. They begin with the one at its own key.
pub(super) fn end(
    view: &Overlay<'_>,
    key: &Key,
    session: &Entry,
    cause: Cause,
) -> SmallVec<Effect, 1> {
    let now = view.now;
    let tombstone = |deadline| {
        let tombstone = session.to_tombstone(tombstone_deadline(deadline, now), now);
        Some(tombstone.with_provenance(session.provenance_after_change()))
    };
    let remains = match cause {
        Cause::Deleted { .. } if session.is_created_by_sojourn() => {
            tombstone(last_deadline(session))
        }
        Cause::Deleted { guard_ms: 0 } => None,
        Cause::Deleted { guard_ms } => {
            Some(Entry::new_tombstone(now.saturating_add(guard_ms), now))
        }
        Cause::Expired => match Remains::read(view, session) {
            None => None,
            Some(Remains::Expired) => Some(session.to_trace(now)),
            Some(_) if session.is_idle(now) => Some(session.to_trace(now)),
            Some(_) => tombstone(session.deadline()),
        },
        _ if fault_injection::is_injected(Fault::DropTombstone) => None,
        Cause::Replaced => tombstone(last_deadline(session)),
        Cause::Revoked | Cause::AccountRevoked | Cause::VisitorRevoked => {
            match revoke_app_session(view, key, session, cause) {
                Some(effects) => return effects,
                None => tombstone(last_deadline(session)),
            }
        }
    };
    let effect = match remains {
        Some(entry) => Effect::Put(key.clone(), entry),
        None => Effect::Remove(key.clone()),
    };
    [effect].into()
}

/// `None` if the session leaves a tombstone for its whole lifetime: Sojourn's own do, and those without a verdict.
fn revoke_app_session(
    view: &Overlay<'_>,
    key: &Key,
    session: &Entry,
    cause: Cause,
) -> Option<SmallVec<Effect, 1>> {
    let import_record = || keep_imports_out(view, key, session.deadline(), Provenance::Local);
    // a user may have signed in since the caller listed the session
    let is_visitors = cause == Cause::VisitorRevoked && session.session_user().is_none();
    let (tombstone_ms, mut effects): (i64, SmallVec<Effect, 1>) = match session.reading() {
        Some(reading) if is_visitors => {
            let is_imported = provenance_of(session) != Provenance::Local;
            let seal_ms = seal_ms(reading.framework().ids);
            (
                seal_ms,
                SmallVec::from_iter(is_imported.then(import_record)),
            )
        }
        _ => {
            let bar = choose_bar(view, key, session, cause)?;
            (LATE_SAVE_MS, [bar.into_effect(view, key)].into())
        }
    };
    let until = view.now.saturating_add(tombstone_ms);
    let tombstone = if effects.is_empty() {
        Entry::new_tombstone(until, view.now)
    } else {
        Entry::new_tombstone_of_bar(until, view.now)
    };
    effects.insert(0, Effect::Put(key.clone(), tombstone));
    Some(effects)
}

/// `None` unless the table of frameworks has judged the session.
pub(super) fn choose_bar(
    view: &Overlay<'_>,
    key: &Key,
    session: &Entry,
    cause: Cause,
) -> Option<Bar> {
    let framework = session.reading()?.framework();
    let has_account = || {
        let user = session.session_meta_ref().and_then(|meta| meta.user());
        cause == Cause::AccountRevoked || user.is_some_and(|user| view.may_be_account(&user))
    };
    let is_long = framework.bar == BarLength::Long || has_account();
    let kept_until = tombstone_deadline(session.deadline(), view.now);
    let until = if is_long {
        kept_until
    } else {
        tombstone_deadline(view.now, view.now)
    };
    // without a known user, a late save of the session would look like a visitor's
    let has_user = session.session_user().is_some();
    let empty_session = choose_empty_session(view.is_upgraded, key.as_bytes(), session);
    let admits_visitors = has_user && (framework.ids.reuses_missing() || empty_session.is_some());
    let bar = Bar::new(view, key, until, kept_until, admits_visitors);
    Some(bar.with_empty_session(empty_session))
}

/// Bars a session that a restore deletes, if its app would otherwise load it from SQL again.
pub fn bar_restored_session(state: &State, session: &Entry) {
    let generation = state.generation();
    let view =
        Overlay::new(&generation.entries, state.stamp()).with_upgrade(state.format().is_upgraded());
    let key = Key::new(session.key());
    if choose_empty_session(view.is_upgraded, key.as_bytes(), session).is_some()
        && let Some(bar) = choose_bar(&view, &key, session, Cause::Revoked)
        && let Effect::Put(key, entry) = bar.into_effect(&view, &key)
    {
        generation.entries.put(&key, &entry, state.applied());
    }
}

/// What the key of this session reads as after its revocation, so that the app does not load it from SQL again.
pub fn choose_empty_session(
    is_upgraded: bool,
    key: &[u8],
    session: &Entry,
) -> Option<&'static [u8]> {
    let is_needed = is_cached_from_sql(key) && session.session_user().is_some();
    (is_needed && is_upgraded).then(|| to_empty_session(session.value()))?
}

fn seal_ms(ids: SessionIds) -> i64 {
    match ids {
        SessionIds::ReusedUntilSignIn => SLOW_REQUEST_MS,
        SessionIds::NeverReused | SessionIds::RenewedWhenMissing | SessionIds::KeptAtSignIn => {
            LATE_SAVE_MS
        }
    }
}

/// The deadline without any idle timeout.
fn last_deadline(session: &Entry) -> Millis {
    session
        .session_meta_ref()
        .map_or(session.deadline(), |meta| meta.absolute_deadline)
}

/// Deadline of the tombstone of a session with this absolute deadline. It is later than that,
/// because the last requests may have begun just before.
fn tombstone_deadline(absolute: Millis, now: Millis) -> Millis {
    absolute
        .clamp(now, now.saturating_add(TOMBSTONE_MAX_MS))
        .saturating_add(LATE_SAVE_MS)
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
