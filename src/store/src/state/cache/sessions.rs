//! Stored sessions: which entries are sessions, and finds them without a scan.
//!
//! An entry normally says itself whether it is a session. Where that verdict may be outdated, the value is
//! judged again here, so that no answer depends on how far the job has come that rewrites it.

use std::sync::Arc;

use sojourn_base::clock::Millis;

use super::Entries;
use super::session_tally::EndlessSessions;
use super::user_sessions::{APP_SESSIONS_MAX, SOJOURN, SessionPosition, owners_of};
use crate::state::key::split_database;
use crate::state::{AppKeys, AppSessionRules, Entry, Key, NEVER, SessionRules};

/// Whose sessions to find.
#[derive(Debug, Clone, Copy)]
pub enum SessionOwner<'a> {
    Any,
    /// Those that Sojourn created, whatever their keys are.
    Sojourn,
    /// The other sessions with these keys. The empty prefix finds those that no app has.
    App(&'a AppKeys),
}

#[derive(Clone)]
pub struct StoredSessions<'e> {
    pub(super) entries: &'e Entries,
    /// `None` until a new cluster has stored its first rules.
    pub rules: Option<Arc<SessionRules>>,
}

impl<'e> StoredSessions<'e> {
    /// Whether an entry is a session, which may have expired. Without rules, any JSON object may be one.
    pub fn is_session(&self, entry: &Entry) -> bool {
        let Some(rules) = &self.rules else {
            return entry.is_marked_as_session() || entry.may_be_foreign_session();
        };
        let Some((db, raw)) = split_database(entry.key()).filter(|_| entry.has_type_of_session())
        else {
            return false;
        };
        // an entry that is not applied yet has no key
        let is_outdated = !entry.key().is_empty() && rules.may_misjudge(db, raw, entry);
        if is_outdated && !entry.is_created_by_sojourn() {
            rules.judge_entry(db, raw, entry).is_some()
        } else {
            entry.is_marked_as_session()
        }
    }

    /// Whether this entry was written without rules, and taken for a user's session only because it contains their ID.
    pub fn is_misjudged(&self, entry: &Entry) -> bool {
        let has_no_verdict = entry
            .session_meta_ref()
            .is_some_and(|meta| meta.is_created_by_app() && meta.prefix_len().is_none());
        has_no_verdict && !self.is_session(entry)
    }

    /// Whether an entry has neither expired nor been revoked. It need not be a session.
    pub fn is_live(&self, entry: &Entry, now: Millis) -> bool {
        let signed_in = entry
            .session_meta_ref()
            .and_then(|meta| meta.user().zip(meta.epoch()));
        let has_current_epoch =
            signed_in.is_none_or(|(user, epoch)| self.entries.epoch(&user) == epoch);
        entry.is_live(now) && (has_current_epoch || self.is_misjudged(entry))
    }

    /// Whether a session [is idle](Entry::is_idle), and has not been revoked.
    pub fn is_idle(&self, entry: &Entry, now: Millis) -> bool {
        let meta = entry.session_meta_or_empty();
        let epoch = || meta.user().map(|user| self.entries.epoch(&user));
        entry.is_idle(now) && epoch() == meta.epoch()
    }

    /// The user's sessions that [are idle](Self::is_idle).
    pub fn idle_of_user(&self, user: &str, now: Millis) -> Vec<Entry> {
        let own = self.find(
            SessionOwner::Sojourn,
            Some(user),
            SessionPosition::default(),
        );
        own.map(|(_, entry)| entry)
            .filter(|entry| self.is_idle(entry, now))
            .collect()
    }

    pub fn count_endless(&self, keys: &AppKeys) -> EndlessSessions {
        self.entries.tally.count_endless(keys)
    }

    /// Whether an app has a live session that Sojourn cannot read.
    pub fn has_unreadable(&self, keys: &AppKeys, now: Millis) -> bool {
        self.entries.tally.has_unreadable(keys, NEVER, now)
    }

    /// Whether such a session has outlasted a revocation by user in this app, and so may be that user's.
    pub fn has_unread_revocation(&self, app: &str, keys: &AppKeys, now: Millis) -> bool {
        let record = self
            .entries
            .get(&Key::setting(&Key::name_unread_revocation(app)));
        record.is_some_and(|record| self.entries.tally.has_unreadable(keys, record.stamp(), now))
    }

    /// The apps that have said that their users are accounts, and in which a revocation of one may miss a session.
    pub(crate) fn apps_with_unreadable_accounts(&self, now: Millis) -> impl Iterator<Item = &str> {
        self.apps_with_sojourn_users()
            .filter(move |app| self.has_unreadable(&app.keys, now))
            .map(|app| app.name.as_str())
    }

    /// The sessions that name this account only in an ID token, up to a limit for each app. Some may have ended.
    pub fn find_by_token_subject(&self, account: &str) -> Vec<(Key, Entry)> {
        let of_app = |app: &AppSessionRules| {
            let found = self.find(
                SessionOwner::App(&app.keys),
                Some(account),
                SessionPosition::default(),
            );
            found.take(APP_SESSIONS_MAX)
        };
        self.apps_with_sojourn_users()
            .flat_map(of_app)
            .filter(|(_, entry)| entry.token_subject() == Some(account))
            .map(|(_, entry)| (Key::new(entry.key()), entry))
            .collect()
    }

    fn apps_with_sojourn_users(&self) -> impl Iterator<Item = &AppSessionRules> {
        let apps = self.rules.iter().flat_map(|rules| rules.apps());
        apps.filter(|app| app.has_sojourn_users)
    }

    /// Whether an ID can mean several people in this app, such as Devise's admin 17 and its user 17.
    pub fn has_several_user_kinds(&self, keys: &AppKeys) -> bool {
        // with a `*` of their own, an operator says that all its matches are one kind
        let is_chosen = self
            .rules
            .as_ref()
            .is_some_and(|rules| rules.has_user_paths(keys));
        !is_chosen && self.entries.tally.has_several_user_kinds(keys)
    }

    /// The sessions of an owner, or of one of its users, in the order of their positions. Some may have expired
    /// or been revoked. An app's list is complete only if [`SessionRules::are_applied_to`] its keys.
    pub fn find<'u>(
        &self,
        owner: SessionOwner<'_>,
        user: Option<&'u str>,
        from: SessionPosition,
    ) -> impl Iterator<Item = (SessionPosition, Entry)> + use<'e, 'u> {
        let entries = self.entries;
        let index = &entries.user_sessions;
        let owners = match owner {
            SessionOwner::Any => index.owners(),
            SessionOwner::Sojourn => [SOJOURN].into(),
            SessionOwner::App(keys) => owners_of(keys).collect(),
        };
        let rows = owners
            .into_iter()
            .flat_map(move |owner| index.iter(owner, user, from));
        rows.filter_map(move |(position, key_hash)| {
            let entry = entries.cache.get(&key_hash)?;
            // a write may have moved it since the row was copied
            let is_there = match user {
                Some(user) => {
                    entry.has_user(user)
                        && SessionPosition::all_of(&entry).contains(&Some(position))
                }
                None => SessionPosition::of(&entry) == Some(position),
            };
            is_there.then_some((position, entry))
        })
    }

    /// The sessions at a position that [`Self::find`] has returned.
    pub fn find_at(&self, position: SessionPosition) -> impl Iterator<Item = Entry> + use<'e> {
        let entries = self.entries;
        let rows = entries.user_sessions.iter(position.owner(), None, position);
        rows.take_while(move |(at, _)| *at == position)
            .filter_map(|(_, key_hash)| entries.cache.get(&key_hash))
            .filter(move |entry| SessionPosition::all_of(entry).contains(&Some(position)))
    }
}
