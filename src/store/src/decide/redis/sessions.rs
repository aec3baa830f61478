//! Sessions: what a command does to a session, beyond what it does to any key.
//!
//! `SessionRules` decide which strings and hashes are sessions. Their metadata or tag is stored beside the value, and apps
//! cannot write it. An app that removes or
//! changes the signed-in user in the value clears the metadata's user. An app that names a user has
//! its session listed under that user, but the name counts as a sign-in only for apps that may sign
//! users in.
//!
//! Sessions that Sojourn created keep their own deadlines: an app's `EXPIRE` counts as use and may
//! only shorten them. Ending such a session leaves a tombstone, so that a late write does not
//! revive it.

use serde_json::{Map, Value};
use smallvec::SmallVec;
use sojourn_base::clock::Millis;
use uuid::{Uuid, Version};

use super::txn::{KeyState, RequestedDeadline, Txn};
use crate::decide::app_sessions::{new_meta, sign_in_by_app, to_tag, was_revoked_without_link};
use crate::decide::ending::{Cause, end};
use crate::decide::notify::KeyspaceEvent;
use crate::decide::{RESERVED_MEMBERS, apply_merge_patch};
use crate::session_formats::frameworks::{Framework, SessionIds};
use crate::session_formats::{ClaimedUser, claimed_user, raw_members};
use crate::state::key::split_database;
use crate::state::session_rules::Verdict;
use crate::state::{
    AppKeys, AuthMethod, Database, Effect, Entry, Key, LATE_SAVE_MS, NEVER, Notification,
    SessionEvent, SessionMeta, SessionMetaRef, SessionRules, SignedIn, UserId,
};

/// Length of an Express session id: 24 bytes in base64url.
const EXPRESS_SID_CHARS: usize = 32;

/// For remaining lifetimes from `SLACK_MIN_TTL_MS` on, an `EXPIRE` of a session writes a deadline
/// that is `SLACK_MS` later than requested. Most of the following ones then need no write.
const SLACK_MIN_TTL_MS: i64 = 600_000;
const SLACK_MS: i64 = 60_000;

impl Txn<'_, '_> {
    /// Removes a key; returns whether it existed. An ended session leaves a tombstone.
    pub fn remove(&mut self, raw: &[u8], event: KeyspaceEvent<'_>) -> bool {
        let Some(entry) = self.live(raw) else {
            return false;
        };
        self.record_for_imports(raw, &entry, None);
        self.remove_entry(raw, &entry, event);
        true
    }

    /// Removes a key as `FLUSHDB` does: without a keyspace event, and an import may copy it again.
    ///
    /// The record of an earlier deletion stays, unless an import or the operator asks: apps flush to clear a
    /// cache, and the next import must not sign their users in again.
    pub(super) fn flush(&mut self, raw: &[u8]) {
        if let KeyState::Live(entry) = self.stored_state_in(self.database(), raw) {
            self.note_session_in_sql(raw, &entry);
            self.remove_entry(raw, &entry, KeyspaceEvent::NONE);
        }
        let ended_import = Key::ended_import(&self.key(raw));
        if self.scope.is_import() && self.overlay.get(&ended_import).is_some() {
            self.add_effect(Effect::Remove(ended_import));
        }
    }

    /// Revokes a session in any of the app's databases, and keeps late saves from bringing it back.
    pub(super) fn revoke(&mut self, key: &Key, entry: &Entry) {
        let Some((db, raw)) = split_database(key.as_bytes()) else {
            return;
        };
        let selected = std::mem::replace(&mut self.db, db.number);
        let is_live = entry.is_live(self.now());
        if is_live {
            if let Some(user) = trusted_user(entry) {
                self.notify_session_event(SessionEvent::Revoked, &user, raw);
            }
        } else {
            self.publish_expiry(raw);
        }
        for effect in end(self.overlay, key, entry, Cause::Revoked) {
            self.add_effect(effect);
        }
        if is_live {
            self.notify_keyspace_event(KeyspaceEvent::DEL, raw);
        }
        self.db = selected;
    }

    /// The effects with which an app removes an entry. Only Express never reuses the ID of a deleted session.
    pub(super) fn effects_of_deletion(&self, raw: &[u8], entry: &Entry) -> SmallVec<Effect, 1> {
        let guard_ms = self.scope.delete_guard_ms;
        let is_guarded = guard_ms > 0 && is_express_session(self, raw, entry);
        let cause = Cause::Deleted {
            guard_ms: if is_guarded { guard_ms } else { 0 },
        };
        end(self.overlay, &self.key(raw), entry, cause)
    }

    fn remove_entry(&mut self, raw: &[u8], entry: &Entry, event: KeyspaceEvent<'_>) {
        if let Some(user) = trusted_user(entry) {
            self.notify_session_event(SessionEvent::SignOut, &user, raw);
        }
        for effect in self.effects_of_deletion(raw, entry) {
            self.add_effect(effect);
        }
        self.notify_keyspace_event(event, raw);
    }

    /// The framework whose session this value would be; `None` if it is no session.
    pub(super) fn find_framework(&self, raw: &[u8], value: &[u8]) -> Option<&'static Framework> {
        let find_by = |rules: &SessionRules| {
            let recognised = rules.recognise(self.database(), raw, value);
            recognised.map(|recognised| recognised.framework)
        };
        match self.overlay.session_rules() {
            Some(rules) => find_by(rules),
            // a new cluster, until a job stores its first rules
            None => find_by(&SessionRules::new(
                &self.scope.session_prefix,
                &[],
                Vec::new(),
            )),
        }
    }

    /// The entry that replaces `old` when an app writes `value`.
    pub(super) fn entry_after_write(
        &self,
        raw: &[u8],
        old: Option<&Entry>,
        value: &[u8],
        deadline: Millis,
    ) -> Entry {
        let now = self.now();
        let rules = self.overlay.session_rules();
        let Some(rules) = rules.filter(|_| !old.is_some_and(Entry::is_created_by_sojourn)) else {
            let claim = claimed_user(value).filter(|_| self.scope.namespace().is_none());
            let session = self.session_with_meta(raw, old, value, deadline, claim.as_ref(), None);
            return session.unwrap_or_else(|| Entry::plain(value, deadline, now));
        };
        let Some(verdict) = rules.judge(self.database(), raw, value) else {
            return Entry::plain(value, deadline, now);
        };
        self.session_after_write(raw, old, value, deadline, &verdict)
    }

    /// The string with this verdict that replaces `old`.
    pub(super) fn session_after_write(
        &self,
        raw: &[u8],
        old: Option<&Entry>,
        value: &[u8],
        deadline: Millis,
        verdict: &Verdict<'_>,
    ) -> Entry {
        let now = self.now();
        let session =
            self.session_with_meta(raw, old, value, deadline, verdict.claim(), Some(verdict));
        session.unwrap_or_else(|| {
            let tag = to_tag(verdict, start_of_session(old, now));
            Entry::tagged(&tag, value, deadline, now)
        })
    }

    /// The session that replaces `old`, if Sojourn created that, or if it belongs to a user of Sojourn.
    fn session_with_meta(
        &self,
        raw: &[u8],
        old: Option<&Entry>,
        value: &[u8],
        deadline: Millis,
        claim: Option<&ClaimedUser>,
        verdict: Option<&Verdict<'_>>,
    ) -> Option<Entry> {
        let prefix_len = verdict.map(|verdict| verdict.prefix_len);
        let reading = verdict.map(|verdict| verdict.reading);
        let token_subject = verdict.and_then(|verdict| verdict.token_subject.as_deref());
        let now = self.now();
        let old_meta = old.and_then(Entry::session_meta_ref);
        let keeps_user = old_meta.zip(claim).is_some_and(|(meta, claim)| {
            is_same_user(&meta, claim) && meta.token_subject() == token_subject
        });
        let keeps_verdict = |meta: &SessionMetaRef<'_>| {
            meta.prefix_len() == prefix_len && meta.reading() == reading
        };
        if let Some(meta) = old_meta.filter(|meta| keeps_user && keeps_verdict(meta)) {
            return Some(session_of_same_user(meta, value, deadline, now));
        }
        let meta = old.and_then(Entry::session_meta);
        let old_sign_in = meta.as_ref().and_then(|meta| meta.signed_in.clone());
        let signed_in = match claim {
            Some(_) if keeps_user => old_sign_in,
            Some(claim) => Some(claimed_sign_in(self, raw, old, claim)),
            // while a demanded second factor is missing, the old value names no user: then the app has
            // not removed one
            None => old_sign_in.filter(|_| {
                !old.is_some_and(|old| {
                    names_user(self, raw, old) && !is_read_before_naming(old, value, now)
                })
            }),
        };
        let meta = match meta {
            Some(meta) if !meta.is_created_by_app() => {
                let deadline = deadline.min(meta.extended_deadline(now));
                return Some(Entry::session(
                    &SessionMeta { signed_in, ..meta },
                    value,
                    deadline,
                    now,
                ));
            }
            Some(meta) => SessionMeta {
                signed_in: Some(signed_in?),
                absolute_deadline: deadline,
                ..meta
            },
            None => {
                let app = self.scope.app.as_ref().map(|app| &*app.name);
                new_meta(signed_in?, app, start_of_session(old, now), deadline)
            }
        };
        Some(Entry::session(
            &SessionMeta {
                prefix_len,
                reading,
                token_subject: token_subject.map(str::to_owned),
                ..meta
            },
            value,
            deadline,
            now,
        ))
    }

    /// The entry with the deadline that an app requests; `None` if the present one is close enough.
    pub(super) fn entry_with_deadline(
        &self,
        raw: &[u8],
        entry: &Entry,
        requested: RequestedDeadline,
    ) -> Option<Entry> {
        let now = self.now();
        let (RequestedDeadline::Sliding(deadline) | RequestedDeadline::Exact(deadline)) = requested;
        match entry.session_meta_ref() {
            Some(meta) if !meta.is_created_by_app() => {
                let extended = meta.extended_deadline(now);
                if deadline >= extended {
                    let needs_touch = meta.needs_touch(entry.deadline(), now);
                    return needs_touch
                        .then(|| entry.with_deadline(extended.max(entry.deadline()), now));
                }
                Some(entry.with_deadline(deadline, now))
            }
            meta => {
                let may_slide = matches!(requested, RequestedDeadline::Sliding(_))
                    && (entry.is_marked_as_session() || is_express_session(self, raw, entry));
                let deadline = if may_slide {
                    deadline_with_slack(entry, deadline, now)?
                } else {
                    deadline
                };
                Some(match meta {
                    Some(meta) if entry.is_string() => {
                        session_of_same_user(meta, entry.value(), deadline, now)
                    }
                    Some(meta) => {
                        entry.with_head_of(&session_of_same_user(meta, &[], deadline, now))
                    }
                    None => entry.with_deadline(deadline, now),
                })
            }
        }
    }

    pub(super) fn notify_session_change(&mut self, raw: &[u8], old: Option<&Entry>, new: &Entry) {
        let before = old.and_then(trusted_user);
        let after = trusted_user(new);
        if before.as_deref() == after.as_deref() {
            return;
        }
        if let Some(user) = before {
            self.notify_session_event(SessionEvent::SignOut, &user, raw);
        }
        if let Some(user) = after {
            self.notify_session_event(SessionEvent::SignIn, &user, raw);
        }
    }

    fn notify_session_event(&mut self, what: SessionEvent, user: &str, raw: &[u8]) {
        if !self.has_session_events() {
            return;
        }
        let notification = Notification::Session {
            what,
            user: user.to_owned(),
            key: self.key(raw),
        };
        self.add_effect(Effect::Notify(notification));
    }
}

/// Whether a value names the session's user in the same way as before.
///
/// An app that removes Passport's member signs the user out, even if other members still name the user.
fn is_same_user(meta: &SessionMetaRef<'_>, claim: &ClaimedUser) -> bool {
    meta.user().as_deref() == Some(claim.user.as_str())
        && claim.is_passport_id == (meta.auth_method() != AuthMethod::UntrustedApp)
}

/// A session after a write that keeps its user. Most writes do, so this does not unpack the metadata.
fn session_of_same_user(
    mut meta: SessionMetaRef<'_>,
    value: &[u8],
    mut deadline: Millis,
    now: Millis,
) -> Entry {
    if meta.is_created_by_app() {
        meta.absolute_deadline = deadline;
    } else {
        deadline = deadline.min(meta.extended_deadline(now));
    }
    Entry::session_from_ref(&meta, value, deadline, now)
}

fn names_user(txn: &Txn<'_, '_>, raw: &[u8], entry: &Entry) -> bool {
    let rules = txn.overlay.session_rules();
    let Some(rules) = rules.filter(|_| !entry.is_created_by_sojourn()) else {
        return claimed_user(entry.value()).is_some();
    };
    let verdict = rules.judge_entry(txn.database(), raw, entry);
    verdict.is_some_and(|verdict| verdict.claim().is_some())
}

/// Whether an app saves what it has read before Sojourn named the user in the value, for example
/// after an approval. Then it has signed nobody out. Passport leaves an empty member `passport`
/// when it does that, and an app that empties the whole session leaves no `cookie` either.
fn is_read_before_naming(old: &Entry, value: &[u8], now: Millis) -> bool {
    let old = reserved_members(old.value());
    let named_at = old
        .get("passport")
        .and_then(|passport| passport["since"].as_i64());
    if named_at.is_none_or(|named_at| now.abs_diff(named_at) >= LATE_SAVE_MS.unsigned_abs()) {
        return false;
    }
    let saved = reserved_members(value);
    // otherwise the user could not be named again, and a later sign-out would go unnoticed
    let can_be_patched = apply_merge_patch(value, "{}", &[]).is_some();
    can_be_patched && saved.contains_key("cookie") && !saved.contains_key("passport")
}

/// Decodes `cookie` and `passport`, whatever the app has stored beside them.
fn reserved_members(value: &[u8]) -> Map<String, Value> {
    raw_members::select(value, |name| name.is_one_of(&RESERVED_MEMBERS))
        .and_then(|json| serde_json::from_str(&json).ok())
        .unwrap_or_default()
}

/// The sign-in that an app's value claims. It is trusted only if the app may sign users in, the
/// session lies where Sojourn looks sessions up, and the value names the user as Passport does.
fn claimed_sign_in(
    txn: &Txn<'_, '_>,
    raw: &[u8],
    old: Option<&Entry>,
    claim: &ClaimedUser,
) -> SignedIn {
    let may_sign_in = txn.scope.app.as_ref().is_some_and(|app| app.may_sign_in);
    let is_session_key =
        txn.database() == Database::DEFAULT && raw.starts_with(txn.scope.session_prefix.as_bytes());
    let auth_method = if may_sign_in && is_session_key && claim.is_passport_id {
        AuthMethod::TrustedApp
    } else {
        AuthMethod::UntrustedApp
    };
    let db = txn.database();
    let is_revoked = txn
        .overlay
        .session_rules()
        .zip(old)
        .is_some_and(|(rules, old)| {
            rules.may_misjudge(db, raw, old)
                && was_revoked_without_link(txn.overlay, rules, db, raw, old, &claim.user)
        });
    sign_in_by_app(txn.overlay, is_revoked, claim.user.clone(), auth_method)
}

fn start_of_session(old: Option<&Entry>, now: Millis) -> Millis {
    old.filter(|old| old.is_marked_as_session())
        .map_or(now, Entry::started_at)
}

/// The signed-in user, unless only an untrusted app names them: otherwise any app could cause
/// session events for any user.
fn trusted_user(entry: &Entry) -> Option<UserId<'_>> {
    let meta = entry
        .session_meta_ref()
        .filter(|meta| meta.auth_method() != AuthMethod::UntrustedApp)?;
    meta.user()
}

pub(super) fn is_express_session(txn: &Txn<'_, '_>, raw: &[u8], entry: &Entry) -> bool {
    let last_part = raw.rsplit(|byte| *byte == b':').next().unwrap_or_default();
    let unprefixed = match txn.scope.app.as_ref().map(|app| &app.keys) {
        Some(AppKeys::Prefixes(prefixes)) => {
            prefixes.iter().find_map(|prefix| raw.strip_prefix(prefix))
        }
        Some(AppKeys::Namespace(_)) => Some(last_part),
        None => raw.strip_prefix(txn.scope.session_prefix.as_bytes()),
    };
    let unprefixed = unprefixed
        .or_else(|| raw.strip_prefix(b"sess:"))
        .unwrap_or_default();
    let has_random_id = [unprefixed, last_part]
        .iter()
        .any(|id| is_express_id(id) || is_random_uuid(id));
    if !has_random_id {
        return false;
    }
    let framework = match entry.reading() {
        Some(reading) => Some(reading.framework()),
        // it has not been judged yet
        None if entry.is_string() && txn.overlay.sessions().is_session(entry) => {
            txn.find_framework(raw, entry.value())
        }
        None => None,
    };
    framework.is_some_and(|framework| framework.ids == SessionIds::NeverReused)
}

fn is_express_id(id: &[u8]) -> bool {
    let is_base64url = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_".contains(byte);
    id.len() == EXPRESS_SID_CHARS && id.iter().all(is_base64url)
}

/// What most apps with their own `genid` use.
fn is_random_uuid(id: &[u8]) -> bool {
    Uuid::try_parse_ascii(id).is_ok_and(|uuid| uuid.get_version() == Some(Version::Random))
}

/// The deadline to write when an app's session was used: slightly later than requested, so that
/// most touches need no write. `None` if the present deadline is close enough. A present deadline
/// that is much too late is shortened, since that is no touch.
fn deadline_with_slack(entry: &Entry, deadline: Millis, now: Millis) -> Option<Millis> {
    if deadline - now < SLACK_MIN_TTL_MS {
        return Some(deadline);
    }
    let present = entry.deadline();
    let latest = deadline.saturating_add(SLACK_MS).min(NEVER - 1);
    match present {
        _ if present > latest => Some(deadline),
        _ if present >= deadline => None,
        _ => Some(latest),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn late_save_must_allow_naming_the_user_again() {
        let old = Entry::plain(br#"{"passport":{"user":"ada","since":7}}"#, 9, 7);
        let in_value = br#"{"cookie":{},"note":"\ud83d"}"#;
        let in_name = br#"{"cookie":{},"\ud83d":1}"#;
        assert!(is_read_before_naming(&old, in_value, 8));
        assert!(!is_read_before_naming(&old, in_name, 8));
    }
}
