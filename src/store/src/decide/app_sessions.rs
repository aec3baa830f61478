//! App sessions: stores the verdict of the session rules in an entry.
//!
//! A write does that at once (`redis::sessions`). After the rules have changed, [`judge_sessions`] corrects the
//! entries that exist. Their values and deadlines stay, and no subscriber is notified.

use sojourn_base::clock::Millis;
use sojourn_base::limits::{REDIS_VALUE_BYTES_MAX, STEP_WRITE_BYTES_MAX};

use super::Overlay;
use super::bar::Bar;
use super::redis::scope::is_import_name;
use crate::state::key::split_database;
use crate::state::session_rules::{SessionUser, Verdict};
use crate::state::{
    AuthMethod, CollectionEdit, Database, EditBase, Effect, Entries, Entry, Key, NEVER, Provenance,
    SessionMeta, SessionRules, SessionTag, SignedIn,
};

/// The keys of the entries whose verdicts are outdated. Reads all entries.
pub fn find_misjudged_keys(entries: &Entries, now: Millis) -> Vec<Key> {
    let view = Overlay::new(entries, now);
    let Some(rules) = view.session_rules() else {
        return Vec::new();
    };
    let candidates = entries.iter_entries().filter(|entry| {
        split_database(entry.key()).is_some_and(|(db, raw)| rules.may_be_outdated(db, raw))
    });
    candidates
        .filter(|entry| corrected(&view, entry.key(), entry).is_some())
        .map(|entry| Key::new(entry.key()))
        .collect()
}

/// Judges the first of these keys again, as many as fit into one record. Returns their number.
pub(super) fn judge_sessions(
    view: &mut Overlay<'_>,
    keys: &[Key],
    effects: &mut Vec<Effect>,
) -> u64 {
    let mut bytes = 0;
    let mut judged = 0;
    for key in keys {
        if bytes > STEP_WRITE_BYTES_MAX {
            break;
        }
        judged += 1;
        if let Some(entry) = view
            .get(key)
            .and_then(|old| corrected(view, key.as_bytes(), &old))
        {
            bytes += key.as_bytes().len() + entry.len() + count_unpacked_bytes(view, key, &entry);
            // a session that has passed a bar as a visitor's may turn out to have a user
            let is_barred = entry.session_user().is_some() && Bar::at(view, key).is_some();
            let effect = if is_barred {
                Effect::Remove(key.clone())
            } else if entry.large().is_some() {
                let edit = CollectionEdit::new(&entry, EditBase::SameKey, Vec::new());
                Effect::edit(key.clone(), edit)
            } else {
                Effect::Put(key.clone(), entry)
            };
            view.stage(&effect);
            effects.push(effect);
        }
    }
    judged
}

/// What judging an entry reads beyond its packed bytes: the fields of a large hash, or an inflated string.
fn count_unpacked_bytes(view: &Overlay<'_>, key: &Key, entry: &Entry) -> usize {
    if !entry.is_string() {
        return entry
            .large()
            .map_or(0, |fields| fields.bytes().min(REDIS_VALUE_BYTES_MAX));
    }
    let place = view.session_rules().zip(split_database(key.as_bytes()));
    place.map_or(0, |(rules, (db, raw))| {
        rules.count_inflated_bytes(db, raw, entry.value())
    })
}

/// `None` if the entry is right as it is. A session that an epoch has revoked must stay revoked.
fn corrected(view: &Overlay<'_>, key: &[u8], old: &Entry) -> Option<Entry> {
    let is_live = old.is_live(view.now) && view.has_current_epoch(old);
    if !is_live || !old.has_type_of_session() || old.is_created_by_sojourn() {
        return None;
    }
    let new = if old.is_string() {
        with_verdict(view, key, old, old.value(), old.stamp())
    } else if view.is_upgraded {
        old.with_head_of(&with_verdict(view, key, old, &[], old.stamp()))
    } else {
        return None;
    };
    let is_same = new.kind() == old.kind() && new.meta_bytes() == old.meta_bytes();
    (!is_same).then(|| new.with_provenance(provenance_of(old)))
}

/// A session without a mark can still name an import as its creator.
pub(super) fn provenance_of(entry: &Entry) -> Provenance {
    let creating_app = entry
        .session_meta_ref()
        .and_then(|meta| meta.creating_app());
    match entry.provenance() {
        Provenance::Local if creating_app.is_some_and(is_import_name) => {
            Provenance::ChangedAfterImport
        }
        provenance => provenance,
    }
}

/// The string `value` in place of `old`, which Sojourn has not created. It signs nobody in who was not before.
///
/// If `old` is a hash, the string gets the verdict on its fields.
pub(super) fn with_verdict(
    view: &Overlay<'_>,
    key: &[u8],
    old: &Entry,
    value: &[u8],
    stamp: Millis,
) -> Entry {
    let deadline = old.deadline();
    let judged = view
        .session_rules()
        .zip(split_database(key))
        .and_then(|(rules, (db, raw))| {
            let verdict = if old.is_string() {
                rules.judge(db, raw, value)
            } else {
                rules.judge_entry(db, raw, old)
            };
            Some((rules, db, raw, verdict?))
        });
    let Some((rules, db, raw, verdict)) = judged else {
        return Entry::plain(value, deadline, stamp);
    };
    let keeps_user = match verdict.claim() {
        Some(claim) => {
            old.is_of_user(&claim.user) && old.token_subject() == verdict.token_subject.as_deref()
        }
        // outside namespaces, Sojourn may hide the user in JSON until they are approved
        None => {
            let may_hide_user = value.starts_with(b"{") && rules.user_paths_of(db, raw).is_empty();
            db.namespace.is_none() && may_hide_user
        }
    };
    let meta = old.session_meta().filter(|_| keeps_user).or_else(|| {
        let user = verdict.claim()?.user.clone();
        let is_revoked = was_revoked_without_link(view, rules, db, raw, old, &user);
        let signed_in = sign_in_by_app(view, is_revoked, user, AuthMethod::UntrustedApp);
        Some(new_meta(signed_in, verdict.app, old.started_at(), deadline))
    });
    match meta {
        Some(meta) => {
            let meta = SessionMeta {
                prefix_len: Some(verdict.prefix_len),
                reading: Some(verdict.reading),
                token_subject: verdict.token_subject,
                ..meta
            };
            Entry::session(&meta, value, deadline, stamp)
        }
        None => Entry::tagged(&to_tag(&verdict, old.started_at()), value, deadline, stamp),
    }
}

pub(super) fn to_tag<'v>(verdict: &'v Verdict<'_>, started_at: Millis) -> SessionTag<'v> {
    SessionTag {
        prefix_len: verdict.prefix_len,
        started_at,
        reading: Some(verdict.reading),
        user: match &verdict.user {
            SessionUser::OfApp(user) => user.as_bytes(),
            SessionUser::Nobody | SessionUser::OfSojourn(_) => &[],
        },
    }
}

/// The sign-in that a value claims. A revoked one gets another epoch than that of its user.
pub(super) fn sign_in_by_app(
    view: &Overlay<'_>,
    is_revoked: bool,
    user: String,
    auth_method: AuthMethod,
) -> SignedIn {
    SignedIn {
        epoch: view.epoch(&user).wrapping_sub(is_revoked.into()),
        user,
        auth_method,
        // no cookie has this digest, so the session cannot open `/account`
        account_cookie_digest: [0; 16],
    }
}

/// Whether an entry with an outdated verdict names this user of Sojourn, or another in its ID token, without belonging
/// to them, and they have had a revocation. That could not reach the entry, whose age is unknown. So it applies now.
pub(super) fn was_revoked_without_link(
    view: &Overlay<'_>,
    rules: &SessionRules,
    db: Database<'_>,
    raw: &[u8],
    entry: &Entry,
    user: &str,
) -> bool {
    let Some(verdict) = rules.judge_entry(db, raw, entry) else {
        return false;
    };
    let new_subject = verdict
        .token_subject
        .as_deref()
        .filter(|subject| entry.token_subject() != Some(subject));
    if new_subject.is_some_and(|subject| view.epoch(subject) > 0) {
        return true;
    }
    let names_user = verdict.claim().is_some_and(|claim| claim.user == user);
    let is_unlinked = names_user && !entry.is_of_user(user);
    let may_be_email = db.namespace.is_some();
    let by_email = || {
        view.account_by_email(user)
            .is_some_and(|id| view.epoch(&id) > 0)
    };
    is_unlinked && (view.epoch(user) > 0 || may_be_email && by_email())
}

/// The metadata of a session that an app has created for a user of Sojourn, without a verdict.
pub(super) fn new_meta(
    signed_in: SignedIn,
    app: Option<&str>,
    started_at: Millis,
    deadline: Millis,
) -> SessionMeta {
    SessionMeta {
        signed_in: Some(signed_in),
        started_at,
        absolute_deadline: deadline,
        idle_timeout_ms: 0,
        remember: false,
        address: String::new(),
        client_label: app.unwrap_or("an app").to_owned(),
        authentication: None,
        prefix_len: None,
        reading: None,
        token_subject: None,
        has_grants: false,
    }
}

/// Records for `status` that a revocation by user could not read all sessions of an app.
pub(super) fn record_unread_revocation(view: &Overlay<'_>, app: &str) -> Effect {
    let key = Key::setting(&Key::name_unread_revocation(app));
    Effect::Put(key, Entry::plain(&[], NEVER, view.now))
}
