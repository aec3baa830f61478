//! Ending: what a session leaves at its key, so that a late write does not bring it back.
//!
//! [`Remains::of`] chooses that from the session and from the [`Cause`] of its end, and
//! [`Remains::to_effects`] writes it. `redis::Txn` applies it to later writes.

use std::iter;

use smallvec::{SmallVec, smallvec};
use sojourn_base::clock::Millis;
use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits;

use super::Overlay;
use super::bar::Bar;
use crate::session_formats::before_format_14::{has_session_mark, is_session_key};
use crate::session_formats::frameworks::SessionIds;
use crate::state::key::split_database;
use crate::state::{Effect, Entry, Key, LATE_SAVE_MS, Provenance, SessionReading};

/// Longest lifetime of a tombstone, milliseconds: the longest session lifetime that can be
/// configured.
const TOMBSTONE_MAX_MS: i64 = limits::SESSION_LIFETIME_MAX.as_millis() as i64;
/// How long a browser that reuses its ID cannot store a visitor's session after `Cause::VisitorRevoked`. Its sign-in
/// form fails meanwhile, so this only outlasts a request within PHP's default `max_execution_time`.
const BRIEF_SEAL_MS: i64 = 30_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// By its handle, or with the other sessions of its user in its app.
    Revoked,
    /// With all sessions of an account.
    AccountRevoked,
    /// With all sessions of its app, and it looks like a visitor's.
    VisitorRevoked,
    /// A sign-in to Sojourn takes its place.
    Replaced,
    /// The app has deleted the key, which stays deleted for this long.
    Deleted { guard_ms: i64 },
    /// Its expiry is being published.
    Expired,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Remains {
    Nothing,
    /// The expired session without its value. It refuses no write, but a revocation of its user finds it.
    Trace,
    /// Swallows every write until then.
    DeleteGuard(Millis),
    /// Swallows every write until then. For an app's session, it swallows only sessions after five minutes.
    Tombstone(Millis),
    /// In format 13, for a session that only a prefix marks: a tombstone of five minutes.
    BriefTombstone,
    /// For its first five minutes, a tombstone also swallows values that are no session.
    Bar(Bar),
    /// A bar that admits no visitor until then. The session may have had a user at a path that Sojourn does not know.
    SealedBar(Bar, Millis),
}

impl Remains {
    pub fn of(view: &Overlay<'_>, key: &Key, session: &Entry, cause: Cause) -> Self {
        let now = view.now;
        let tombstone = || Self::Tombstone(tombstone_deadline(last_deadline(session), now));
        match cause {
            Cause::Deleted { .. } if session.is_created_by_sojourn() => tombstone(),
            Cause::Deleted { guard_ms: 0 } => Self::Nothing,
            Cause::Deleted { guard_ms } => Self::DeleteGuard(now.saturating_add(guard_ms)),
            Cause::Expired if view.has_ended_session(session) => {
                Self::Tombstone(tombstone_deadline(session.deadline(), now))
            }
            Cause::Expired if now < session.kept_until() => Self::Trace,
            Cause::Expired => Self::Nothing,
            _ if fault_injection::is_injected(Fault::DropTombstone) => Self::Nothing,
            Cause::Replaced => tombstone(),
            Cause::Revoked | Cause::AccountRevoked | Cause::VisitorRevoked => {
                match session.reading() {
                    Some(reading) if cause == Cause::VisitorRevoked => {
                        let bar = choose_bar(view, key, session, reading, cause);
                        Self::SealedBar(bar, now.saturating_add(seal_ms(reading)))
                    }
                    Some(reading) => Self::Bar(choose_bar(view, key, session, reading, cause)),
                    None if is_known_only_by_prefix(key, session) => Self::BriefTombstone,
                    None => tombstone(),
                }
            }
        }
    }

    pub fn to_effects(
        self,
        view: &Overlay<'_>,
        key: &Key,
        session: &Entry,
    ) -> SmallVec<[Effect; 1]> {
        let now = view.now;
        let put = |entry| Effect::Put(key.clone(), entry);
        let after_late_saves = now.saturating_add(LATE_SAVE_MS);
        // an import would copy the session again once the key is free
        let import_record = || keep_imports_out(view, key, session.deadline(), Provenance::Local);
        match self {
            Self::Nothing => smallvec![Effect::Remove(key.clone())],
            Self::Trace => smallvec![put(session.to_trace(now))],
            Self::DeleteGuard(until) => smallvec![put(Entry::new_tombstone(until, now))],
            Self::Tombstone(until) => {
                let tombstone = session.to_tombstone(until, now);
                smallvec![put(
                    tombstone.with_provenance(session.provenance_after_change())
                )]
            }
            Self::BriefTombstone => {
                smallvec![
                    put(Entry::new_tombstone(after_late_saves, now)),
                    import_record()
                ]
            }
            Self::Bar(bar) | Self::SealedBar(bar, _) => {
                let tombstone = match self {
                    Self::SealedBar(_, until) => Entry::new_tombstone(until, now),
                    _ => Entry::new_tombstone_of_bar(after_late_saves, now),
                };
                let mut effects: SmallVec<_> = smallvec![put(tombstone), bar.to_effect(view, key)];
                let is_short = bar.until < tombstone_deadline(session.deadline(), now);
                effects.extend(is_short.then(import_record));
                effects
            }
        }
    }
}

/// The effects that end a session.
pub(super) fn end(
    view: &Overlay<'_>,
    key: &Key,
    session: &Entry,
    cause: Cause,
) -> SmallVec<[Effect; 1]> {
    Remains::of(view, key, session, cause).to_effects(view, key, session)
}

/// A long bar is only safe if the browser can sign in under a new ID. Otherwise it just outlasts the requests in
/// flight, unless guarantee 3 promises more: for an account, and for what format 13 knew by a mark.
fn choose_bar(
    view: &Overlay<'_>,
    key: &Key,
    session: &Entry,
    reading: SessionReading,
    cause: Cause,
) -> Bar {
    let has_account = || {
        let user = session.session_meta_ref().and_then(|meta| meta.user());
        cause == Cause::AccountRevoked || user.is_some_and(|user| view.may_be_account(&user))
    };
    let is_long = reading.framework().ids != SessionIds::KeptAtSignIn
        || has_session_mark(session.value())
        || has_account();
    let deadline = if is_long {
        session.deadline()
    } else {
        view.now
    };
    let admits_visitors = session.session_user().is_some() || cause == Cause::VisitorRevoked;
    Bar::new(
        view,
        key,
        tombstone_deadline(deadline, view.now),
        admits_visitors,
    )
}

fn seal_ms(reading: SessionReading) -> i64 {
    match reading.framework().ids {
        SessionIds::ReusedUntilSignIn => BRIEF_SEAL_MS,
        SessionIds::NeverReused | SessionIds::RenewedAtSignIn | SessionIds::KeptAtSignIn => {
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
