//! Sessions: how they begin, change and end on behalf of people and operators.
//!
//! What Redis commands do to sessions is in `redis::sessions`.

use sojourn_base::limits::{APP_SESSION_VALUE_BYTES_MAX, SESSION_VALUE_BYTES_MAX};

use super::app_sessions::{record_unread_revocation, with_verdict};
use super::attempts::{consume_attempts, refund_attempts};
use super::ending::{Cause, end};
use super::grants::record_lockout;
use super::merge_patch::{apply_merge_patch, take_over_members};
use super::overlay::MemoryClass;
use super::{BeginSession, EditSession, EndUserSessions, Outcome, Overlay, Remains};
use crate::session_formats::{claimed_user, names_nobody};
use crate::state::cache::memory_usage::MemoryOwner;
use crate::state::{Authentication, Effect, Entry, Key, NEVER, SessionMeta};

/// The most bytes of keys that get tombstones when all sessions of a user end, counting app-created
/// sessions only. Apps choose these keys. Without the limit, the record could become too large, and
/// the sessions could not be ended at all.
const TOMBSTONE_BYTES_MAX: usize = 2 << 20;

pub(super) fn begin_session(
    view: &Overlay<'_>,
    begin: &BeginSession,
    auth: Option<Authentication>,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let continued = continued_session(begin, view);
    if continued
        .as_ref()
        .is_some_and(|(_, old)| !is_same_sign_in(old, begin))
    {
        return Outcome::Gone;
    }
    // what apps have written until now, which the caller may not have read
    let source = match &continued {
        Some((old, _)) => Some(old.clone()),
        None => own_previous_session(begin, view),
    };
    let kept_value = source.and_then(|old| take_over_members(old.value(), &begin.value));
    let value = kept_value.as_ref().map_or(&*begin.value, String::as_bytes);
    let meta = new_session_meta(begin, auth, continued.as_ref().map(|(_, old)| old), view);
    let entry = Entry::session(&meta, value, meta.extended_deadline(view.now), view.now);
    // a continued session takes the place of the old one, but each leaves a tombstone that counts
    // for its owner
    if continued.is_none() && !view.has_room(MemoryClass::of(&entry)) {
        return Outcome::Full;
    }
    if view.unexpired(&begin.key).is_some() {
        return Outcome::Taken;
    }
    if begin
        .signed_in
        .as_ref()
        .is_some_and(|signed_in| signed_in.epoch != view.epoch(&signed_in.user))
    {
        return Outcome::StaleEpoch;
    }
    let Some(evicted) = sessions_to_evict(view, begin, entry.owner(begin.key.as_bytes())) else {
        return Outcome::ClientQuotaExceeded;
    };
    match consume_attempts(view, &begin.attempt_budgets, effects) {
        Outcome::Done => {}
        refusal => return refusal,
    }
    refund_attempts(view, &begin.refund, effects);
    if let Some(key) = &begin.replaces
        && let Some(replaced) = live_or_idle_session(view, key)
    {
        effects.extend(
            end(view, key, &replaced, Cause::Replaced)
                .into_iter()
                .map(mark_as_replaced),
        );
    }
    for (key, evicted) in evicted {
        effects.extend(end(view, &key, &evicted, Cause::Replaced));
    }
    effects.push(Effect::Put(begin.key.clone(), entry.clone()));
    Outcome::Session(entry)
}

/// The user's sessions that end when a new one begins: the oldest ones, until the user has few
/// enough and `owner` uses little enough memory. App-created sessions are left alone. `None` if
/// `owner` still uses too much.
fn sessions_to_evict(
    view: &Overlay<'_>,
    begin: &BeginSession,
    owner: MemoryOwner,
) -> Option<Vec<(Key, Entry)>> {
    let mut others = begin
        .signed_in
        .as_ref()
        .map_or(Vec::new(), |signed_in| view.sessions_of(&signed_in.user));
    others.retain(|(key, entry)| {
        Some(key) != begin.replaces.as_ref() && !entry.session_meta_or_empty().is_created_by_app()
    });
    others.sort_by_key(|(_, entry)| entry.session_meta_or_empty().started_at);
    let others_max = begin.sessions_per_user_max.max(1) as usize - 1;
    let mut excess = view.excess_bytes_of(owner);
    let mut left = others.len();
    others.retain(|(key, entry)| {
        let is_owners = entry.owner(key.as_bytes()) == owner;
        let ends = left > others_max || excess > 0 && is_owners;
        if ends && is_owners {
            excess = excess.saturating_sub(
                entry.memory_cost_under(key) - entry.to_tombstone(0, 0).memory_cost_under(key),
            );
        }
        left -= usize::from(ends);
        ends
    });
    (excess == 0).then_some(others)
}

fn new_session_meta(
    begin: &BeginSession,
    authentication: Option<Authentication>,
    continued: Option<&SessionMeta>,
    view: &Overlay<'_>,
) -> SessionMeta {
    SessionMeta {
        signed_in: begin.signed_in.clone(),
        started_at: continued.map_or(view.now, |old| old.started_at),
        absolute_deadline: continued.map_or(view.now.saturating_add(begin.lifetime_ms), |old| {
            old.absolute_deadline
        }),
        idle_timeout_ms: begin.idle_timeout_ms,
        remember: begin.remember,
        address: begin.address.clone(),
        client_label: begin.client_label.clone(),
        authentication,
        prefix_len: None,
        reading: None,
        token_subject: None,
        has_grants: inherits_grants(begin, view),
    }
}

/// Whether the new session replaces a live one of the same user that has grants, which `identity` carries over.
fn inherits_grants(begin: &BeginSession, view: &Overlay<'_>) -> bool {
    let replaced = begin.replaces.as_ref().and_then(|key| view.session(key));
    replaced.is_some_and(|(_, old)| old.has_grants && is_same_sign_in(&old, begin))
}

/// The session that the new one continues under another id, and whose start, end and data it keeps:
/// a session that requests its own replacement.
fn continued_session(begin: &BeginSession, view: &Overlay<'_>) -> Option<(Entry, SessionMeta)> {
    view.session(
        begin
            .replaces
            .as_ref()
            .filter(|old| view.requester.as_ref() == Some(*old))?,
    )
}

/// The browser's previous session, if its data belongs to the user who signs in: it is theirs, or a
/// visitor's. A session that names another user, or one whose id we cannot read, is not.
fn own_previous_session(begin: &BeginSession, view: &Overlay<'_>) -> Option<Entry> {
    let user = &begin.signed_in.as_ref()?.user;
    let (entry, meta) = view.session_or_foreign(begin.replaces.as_ref()?)?;
    if entry.value().len() > SESSION_VALUE_BYTES_MAX {
        return None;
    }
    let signed_in = meta.and_then(|meta| meta.signed_in).map(|it| it.user);
    let named = || claimed_user(entry.value()).map(|claim| claim.user);
    let is_own = match signed_in.or_else(named) {
        Some(owner) => owner == *user,
        None => names_nobody(entry.value()),
    };
    is_own.then_some(entry)
}

/// Whether the user of the new session is still signed in to the one that it continues. An app may
/// have signed them out meanwhile.
fn is_same_sign_in(old: &SessionMeta, begin: &BeginSession) -> bool {
    let [old, new] = [&old.signed_in, &begin.signed_in].map(Option::as_ref);
    old.zip(new)
        .is_some_and(|(old, new)| old.user == new.user && !old.auth_method.is_claimed_by_app())
}

pub(super) fn edit_session(
    view: &Overlay<'_>,
    edit: &EditSession,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let Some((entry, meta)) = view.session_or_foreign(&edit.key) else {
        return Outcome::Gone;
    };
    // an app may have signed the user out since `identity` decided to name them
    let named = claimed_user(edit.merge.as_bytes()).filter(|claim| claim.is_passport_id);
    let signed_in = meta.as_ref().and_then(|meta| meta.signed_in.as_ref());
    if named.is_some_and(|claim| signed_in.is_none_or(|signed_in| signed_in.user != claim.user)) {
        return Outcome::Gone;
    }
    let Some(value) = apply_merge_patch(entry.value(), &edit.merge, &edit.increments) else {
        return Outcome::InvalidValue;
    };
    if value.len() as u64 > edit.value_bytes_max {
        return Outcome::InvalidValue;
    }
    if value.len() > entry.value().len() {
        if !view.has_room(MemoryClass::of(&entry)) {
            return Outcome::Full;
        }
        let owner = entry.owner(edit.key.as_bytes());
        let is_large_for_app =
            owner == MemoryOwner::Apps && value.len() > APP_SESSION_VALUE_BYTES_MAX;
        if is_large_for_app || view.excess_bytes_of(owner) > 0 {
            return Outcome::ClientQuotaExceeded;
        }
    }
    let changed = match meta {
        Some(meta) => {
            let deadline = entry.deadline().max(meta.extended_deadline(view.now));
            Entry::session(&meta, value.as_bytes(), deadline, view.now)
        }
        None => with_verdict(
            view,
            edit.key.as_bytes(),
            &entry,
            value.as_bytes(),
            view.now,
        ),
    };
    let changed = changed.with_provenance(entry.provenance_after_change());
    effects.push(Effect::Put(edit.key.clone(), changed.clone()));
    Outcome::Session(changed)
}

pub(super) fn touch_sessions(
    view: &Overlay<'_>,
    keys: &[Key],
    effects: &mut Vec<Effect>,
) -> Outcome {
    for key in keys {
        let Some((entry, meta)) = view.session(key) else {
            continue;
        };
        let deadline = meta.extended_deadline(view.now);
        if deadline > entry.deadline() {
            effects.push(Effect::Put(
                key.clone(),
                Entry::session(&meta, entry.value(), deadline, view.now),
            ));
        }
    }
    Outcome::Done
}

pub(super) fn keep_for_grants(view: &Overlay<'_>, key: &Key, effects: &mut Vec<Effect>) -> Outcome {
    let Some((entry, mut meta)) = view.session(key) else {
        return Outcome::Gone;
    };
    meta.has_grants = true;
    let kept = Entry::session(&meta, entry.value(), entry.deadline(), view.now);
    effects.push(Effect::Put(key.clone(), kept));
    Outcome::Done
}

/// Counts the live and the idle ones. An app's session that has just expired is barred too, because a request may still save it.
pub(super) fn end_sessions(
    view: &Overlay<'_>,
    keys: &[Key],
    cause: Cause,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let mut ended = 0;
    for key in keys {
        let live = live_or_idle_session(view, key);
        ended += u64::from(live.is_some());
        let expired = || {
            view.get(key)
                .filter(|entry| Remains::has_just_expired(view, entry))
        };
        if let Some(session) = live.or_else(expired) {
            effects.extend(end(view, key, &session, cause));
        }
    }
    Outcome::Ended(ended)
}

fn live_or_idle_session(view: &Overlay<'_>, key: &Key) -> Option<Entry> {
    let live = view
        .live(key)
        .filter(|entry| view.sessions().is_session(entry));
    live.or_else(|| view.get(key).filter(|entry| entry.is_idle(view.now)))
}

/// Marks the tombstone, so that a request with the old cookie does not replace the new one.
fn mark_as_replaced(effect: Effect) -> Effect {
    match effect {
        Effect::Put(key, tombstone) => Effect::Put(key, tombstone.marked_as_replaced()),
        other => other,
    }
}

pub(super) fn end_user_sessions(
    view: &Overlay<'_>,
    target: &EndUserSessions,
    effects: &mut Vec<Effect>,
) -> Outcome {
    let epoch = view.epoch(&target.user) + 1;
    let sessions = view.sessions_of(&target.user);
    if let Some(keep) = &target.keep
        && !sessions.iter().any(|(key, _)| key == keep)
    {
        return Outcome::Gone;
    }
    // the new epoch ends the idle ones
    let mut ended = view.sessions().idle_of_user(&target.user, view.now).len() as u64;
    let mut app_key_bytes = 0;
    for (key, session) in sessions {
        if session
            .session_meta_ref()
            .is_some_and(|meta| meta.is_created_by_app())
        {
            app_key_bytes += key.as_bytes().len();
            if app_key_bytes > TOMBSTONE_BYTES_MAX {
                // the new epoch ends it without a tombstone
                ended += 1;
                continue;
            }
        }
        if target.keep.as_ref() != Some(&key) {
            effects.extend(end(view, &key, &session, Cause::AccountRevoked));
            ended += 1;
        } else if let Some(kept) = with_epoch(view, &key, epoch) {
            effects.push(Effect::Put(key, kept));
        }
    }
    for key in view.keys_beyond_epoch_of(&target.user) {
        app_key_bytes += key.as_bytes().len();
        if let Some(session) = view
            .get(&key)
            .filter(|_| app_key_bytes <= 2 * TOMBSTONE_BYTES_MAX)
        {
            ended += u64::from(session.is_live(view.now));
            effects.extend(end(view, &key, &session, Cause::AccountRevoked));
        }
    }
    let unread = view.sessions().apps_with_unreadable_accounts(view.now);
    effects.extend(unread.map(|app| record_unread_revocation(view, app)));
    effects.extend(record_lockout(view, &target.user, epoch));
    let value = epoch.to_le_bytes();
    effects.push(Effect::Put(
        Key::epoch(&target.user),
        Entry::plain(&value, NEVER, view.now),
    ));
    Outcome::Ended(ended)
}

fn with_epoch(view: &Overlay<'_>, key: &Key, epoch: u64) -> Option<Entry> {
    let (entry, mut meta) = view.session(key)?;
    meta.signed_in.as_mut()?.epoch = epoch;
    Some(Entry::session(
        &meta,
        entry.value(),
        entry.deadline(),
        view.now,
    ))
}

pub(super) fn renew_authentication(
    view: &Overlay<'_>,
    session: &Key,
    authentication: Authentication,
    cookie_digest: [u8; 16],
    effects: &mut Vec<Effect>,
) -> Outcome {
    let Some((entry, mut meta)) = view.session(session) else {
        return Outcome::Gone;
    };
    match &mut meta.signed_in {
        Some(signed_in) if !signed_in.auth_method.is_claimed_by_app() => {
            signed_in.account_cookie_digest = cookie_digest;
        }
        _ => return Outcome::Gone,
    }
    meta.authentication = Some(authentication);
    let renewed = Entry::session(&meta, entry.value(), entry.deadline(), view.now);
    effects.push(Effect::Put(session.clone(), renewed.clone()));
    Outcome::Session(renewed)
}
