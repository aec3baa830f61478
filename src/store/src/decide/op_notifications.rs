//! Op notifications: what subscribers learn of changes that no Redis command makes.
//!
//! Redis commands notify as they run (`Txn`). Expired keys are removed here, because subscribers
//! learn of each.

use super::ending::{Cause, end};
use super::notify::{
    KeyspaceEvent, enabled_keyspace_events, event_messages, expiry_events, session_events_enabled,
};
use super::overlay::Overlay;
use super::{Op, Outcome, Remains};
use crate::state::{Effect, Entry, Key, Notification, SessionEvent, key};

/// Adds notifications for the effects of an `Op` other than Redis commands, which create their own.
pub(crate) fn add_notifications(view: &Overlay<'_>, op: &Op, effects: &mut Vec<Effect>) {
    if effects.is_empty() || matches!(op, Op::KeepForGrants(_)) {
        return;
    }
    let events = enabled_keyspace_events(view);
    let sessions = session_events_enabled(view);
    if !events.are_any_enabled() && !sessions {
        return;
    }
    let mut notifications = Vec::new();
    for effect in effects.iter() {
        let (key, new) = match effect {
            Effect::Put(key, entry) => (key, Some(entry).filter(|entry| !entry.is_tombstone())),
            Effect::Remove(key) => (key, None),
            // only commands edit collections, and they add their own events
            Effect::Notify(_) | Effect::Edit(..) => continue,
        };
        if key.is_internal() {
            continue;
        }
        // a bar or a tombstone takes the place of an expired session, which the sweep then never sees
        if new.is_none()
            && let Some(old) = view.get(key)
            && (Remains::has_just_expired(view, &old) || old.is_idle(view.now))
        {
            if !old.is_trace() {
                notifications.extend(expiry_events(view, key, &old));
            }
            continue;
        }
        if let Some((db, raw)) = key::split_database(key.as_bytes()) {
            let event = match (new, op) {
                (Some(_), Op::TouchSessions(_) | Op::PostponeSessions(_)) => KeyspaceEvent::EXPIRE,
                (Some(_), _) => KeyspaceEvent::SET,
                (None, _) => KeyspaceEvent::DEL,
            };
            let flags = events.flags_for(db, raw);
            if new.is_some() && view.get(key).is_none_or(|old| old.deadline() <= view.now) {
                notifications.extend(event_messages(&flags, KeyspaceEvent::NEW, db, raw));
            }
            notifications.extend(event_messages(&flags, event, db, raw));
        }
        if sessions {
            let old = view.get(key).filter(|entry| !entry.is_tombstone());
            notifications.extend(session_effect(op, key, old.as_ref(), new));
        }
    }
    effects.append(&mut notifications);
}

fn signed_in_user(entry: &Entry) -> Option<String> {
    entry
        .session_meta_ref()
        .and_then(|meta| meta.user().map(|user| user.to_string()))
}

/// The session event of a change to one key, if there is one.
fn session_effect(op: &Op, key: &Key, old: Option<&Entry>, new: Option<&Entry>) -> Option<Effect> {
    let session_event = |what, user| {
        Some(Effect::Notify(Notification::Session {
            what,
            user,
            key: key.clone(),
        }))
    };
    match (old.and_then(signed_in_user), new.and_then(signed_in_user)) {
        (None, Some(user)) => session_event(SessionEvent::SignIn, user),
        (Some(user), None) => {
            let is_sign_out = match op {
                Op::EndSessions(_) => true,
                Op::BeginSession(begin) => begin.replaces.as_ref() == Some(key),
                Op::BeginProvedSession(new) => new.begin.replaces.as_ref() == Some(key),
                _ => false,
            };
            session_event(
                if is_sign_out {
                    SessionEvent::SignOut
                } else {
                    SessionEvent::Revoked
                },
                user,
            )
        }
        _ => None,
    }
}

/// Removes those of these keys that have expired, and notifies subscribers. A session leaves a
/// tombstone, so that a late save does not revive it.
pub(crate) fn expire_keys(
    view: &mut Overlay<'_>,
    keys: &[Key],
    effects: &mut Vec<Effect>,
) -> Outcome {
    let mut expired = 0;
    for key in keys {
        let is_due = |entry: &Entry| entry.due_at() <= view.now && !entry.is_tombstone();
        let Some(entry) = view.get(key).filter(is_due) else {
            continue;
        };
        expired += 1;
        for effect in end(view, key, &entry, Cause::Expired) {
            // at once, because a key may be listed twice
            view.stage(&effect);
            effects.push(effect);
        }
        effects.extend(expiry_events(view, key, &entry));
    }
    Outcome::Ended(expired)
}
