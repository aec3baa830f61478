//! Session rules: decide which strings and hashes of apps are sessions, and whose.
//!
//! [`SessionRules::judge`], with `judge_entry` for hashes, is the only such decision, for writes, lists, counts,
//! revocations and tombstones. The leader stores its verdict in each entry that it writes: as a
//! [`SessionTag`](super::SessionTag), or in the metadata if the session belongs to a user of Sojourn.
//!
//! The rules follow from the settings, and change in the same log entry. Verdicts on the keys that a change
//! concerns are then outdated, until a job has had the leader judge those keys again.
//!
//! Until a cluster has stored its first rules, every string that names a user is that user's session.

use serde::{Deserialize, Serialize};

use super::app_keys::ALL_UNNAMED_KEYS;
use super::{AppKeys, Database, Entry, EntryKind, SessionReading, codec};
use crate::session_formats::frameworks::table_version;
use crate::session_formats::{
    ClaimedUser, FoundUser, KeyRules, Recognised, USER_ID_MEMBERS, claimed_user,
    count_inflated_bytes, find_hash_framework, is_beside_a_session, may_be_compressed, recognise,
    recognise_hash,
};

/// How many public URLs of a cluster are remembered.
const ISSUERS_MAX: usize = 8;

/// It is stored as a frame, and followed by [`TableRules`] and the issuers.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionRules {
    /// Rises with each change, from 1.
    pub revision: u64,
    /// The setting `sessions.prefix`.
    own_prefix: String,
    /// The setting `redis.session_prefixes`, for all keys of the unnamed keyspace.
    session_prefixes: Vec<String>,
    /// A namespace with the default rules is left out.
    apps: Vec<AppSessionRules>,
    /// The keys that this revision concerns, and those whose verdicts were still outdated at the time.
    changed_keys: Vec<AppKeys>,
    /// All entries have been judged by this revision or a later one. It is stored in a key of its own.
    #[serde(skip)]
    judged_revision: u64,
    /// The version of the table of frameworks; 0 if the stored rules name none.
    #[serde(skip)]
    table: u32,
    /// The revision that brought this table, and so concerns all keys.
    #[serde(skip)]
    table_revision: u64,
    /// Those of this cluster's ID tokens, the latest last, because a session keeps its token when the public URL
    /// changes.
    #[serde(skip)]
    issuers: Vec<String>,
}

/// The second part of the stored rules.
#[derive(Serialize, Deserialize)]
struct TableRules {
    table: u32,
    table_revision: u64,
    /// For each of the apps.
    user_paths: Vec<Vec<String>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppSessionRules {
    pub name: String,
    pub keys: AppKeys,
    pub session_prefixes: Vec<String>,
    /// Whether an ID in a session means a user of Sojourn. Outside namespaces, it always does.
    pub has_sojourn_users: bool,
    /// The setting `session_user`.
    #[serde(skip)]
    pub user_paths: Vec<String>,
}

impl AppSessionRules {
    fn is_default(&self) -> bool {
        let has_options = self.has_sojourn_users
            || !self.session_prefixes.is_empty()
            || !self.user_paths.is_empty();
        self.keys.namespace().is_some() && !has_options
    }
}

/// What a session is known by.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verdict<'r> {
    /// The app that has its key, if that has rules of its own.
    pub app: Option<&'r str>,
    /// How much of the key is the prefix of that app.
    pub prefix_len: usize,
    pub user: SessionUser,
    /// The account that its ID token names, if `user` is another ID. A revocation of either ends the session.
    pub token_subject: Option<String>,
    pub reading: SessionReading,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SessionUser {
    Nobody,
    /// The session appears on this user's account page, and is revoked with their sessions.
    OfSojourn(ClaimedUser),
    /// The ID has a meaning only within the app.
    OfApp(String),
}

impl Verdict<'_> {
    pub fn claim(&self) -> Option<&ClaimedUser> {
        match &self.user {
            SessionUser::OfSojourn(claim) => Some(claim),
            SessionUser::Nobody | SessionUser::OfApp(_) => None,
        }
    }
}

impl SessionRules {
    /// The first revision, in which every earlier verdict is outdated.
    pub fn new(
        own_prefix: &str,
        session_prefixes: &[String],
        mut apps: Vec<AppSessionRules>,
    ) -> Self {
        apps.retain(|app| !app.is_default());
        Self {
            revision: 1,
            own_prefix: own_prefix.to_owned(),
            session_prefixes: session_prefixes.to_vec(),
            apps,
            table: table_version(),
            ..Self::default()
        }
    }

    /// Has the apps with users of Sojourn read the ID tokens of this issuer.
    #[must_use]
    pub fn with_issuer(mut self, issuer: String) -> Self {
        if self.apps.iter().any(|app| app.has_sojourn_users) {
            self.issuers = vec![issuer];
        }
        self
    }

    /// These rules while the cluster may have nodes with another table. They keep its version, or each change of the
    /// leader would judge all keys again.
    #[must_use]
    pub fn with_table_of(self, earlier: Option<&Self>) -> Self {
        let table = earlier.map_or(0, |earlier| earlier.table).max(1);
        Self { table, ..self }
    }

    /// Those with rules of their own.
    pub(super) fn apps(&self) -> &[AppSessionRules] {
        &self.apps
    }

    pub fn has_present_table(&self) -> bool {
        self.table == table_version()
    }

    pub fn encode(&self) -> Vec<u8> {
        let table_rules = TableRules {
            table: self.table,
            table_revision: self.table_revision,
            user_paths: self.apps.iter().map(|app| app.user_paths.clone()).collect(),
        };
        // the last release encodes the rules again, and compares the bytes
        if self.issuers.is_empty() {
            return codec::encode(&(self, table_rules));
        }
        codec::encode(&(self, table_rules, &self.issuers))
    }

    /// Reads the values of `Key::session_rules` and `Key::judged_revision`.
    pub fn decode(stored: &[u8], judged: Option<&[u8]>) -> Option<Self> {
        let judged = judged.and_then(|bytes| bytes.try_into().ok());
        let (mut rules, table_rules, issuers): (Self, TableRules, Vec<String>) =
            codec::decode(stored).ok()?;
        for (app, paths) in rules.apps.iter_mut().zip(table_rules.user_paths) {
            app.user_paths = paths;
        }
        Some(Self {
            judged_revision: judged.map_or(0, u64::from_le_bytes),
            table: table_rules.table,
            table_revision: table_rules.table_revision,
            issuers,
            ..rules
        })
    }

    /// These rules as the next revision of `earlier`; `None` if they say the same.
    pub fn replacing(mut self, earlier: Option<&Self>) -> Option<Self> {
        let Some(earlier) = earlier else {
            return Some(self);
        };
        let added = self.apps.iter().filter(|app| !earlier.apps.contains(app));
        let removed = earlier.apps.iter().filter(|app| !self.apps.contains(app));
        let mut changed: Vec<AppKeys> = added.chain(removed).map(|app| app.keys.clone()).collect();
        if self.own_prefix != earlier.own_prefix
            || self.session_prefixes != earlier.session_prefixes
        {
            changed.push(ALL_UNNAMED_KEYS.clone());
        }
        self.issuers
            .retain(|issuer| !earlier.issuers.contains(issuer));
        if !self.issuers.is_empty() {
            let readers = self.apps.iter().filter(|app| app.has_sojourn_users);
            changed.extend(readers.map(|app| app.keys.clone()));
        }
        let forgotten = (earlier.issuers.len() + self.issuers.len()).saturating_sub(ISSUERS_MAX);
        self.issuers
            .splice(..0, earlier.issuers.iter().skip(forgotten).cloned());
        let keeps_table = self.table == earlier.table;
        if changed.is_empty() && keeps_table {
            return None;
        }
        self.revision = earlier.revision + 1;
        self.table_revision = if keeps_table {
            earlier.table_revision
        } else {
            self.revision
        };
        changed.extend(earlier.outdated_keys().cloned());
        changed.sort();
        changed.dedup();
        self.changed_keys = changed;
        Some(self)
    }

    /// Judges the string `value` at an app's key `raw`; `None` if it is no session.
    pub fn judge(&self, db: Database<'_>, raw: &[u8], value: &[u8]) -> Option<Verdict<'_>> {
        Some(self.to_verdict(db, raw, self.recognise(db, raw, value)?))
    }

    /// Like [`judge`](Self::judge), for an entry of any type.
    pub fn judge_entry(&self, db: Database<'_>, raw: &[u8], entry: &Entry) -> Option<Verdict<'_>> {
        Some(self.to_verdict(db, raw, self.recognise_entry(db, raw, entry)?))
    }

    fn to_verdict(&self, db: Database<'_>, raw: &[u8], recognised: Recognised<'_>) -> Verdict<'_> {
        let reading = SessionReading::of(&recognised);
        let (app, prefix_len) = self.find_holder(db, raw);
        // there, visitors can write the other members through the API
        let is_of_sojourn = |user: &FoundUser<'_>| {
            has_sojourn_users(db, app)
                && (!self.is_under_own_prefix(db, raw) || is_reserved(user.path))
        };
        let is_second_name = |subject: &String| {
            recognised
                .user
                .as_ref()
                .is_some_and(|user| user.id != *subject)
        };
        let token_subject = recognised.subject.filter(is_second_name);
        let user = match recognised.user {
            Some(user) if is_of_sojourn(&user) => SessionUser::OfSojourn(ClaimedUser {
                user: user.id,
                is_passport_id: user.is_passport_id,
            }),
            Some(user) => SessionUser::OfApp(user.id),
            None => SessionUser::Nobody,
        };
        Verdict {
            app: app.map(|app| &*app.name),
            prefix_len,
            user,
            token_subject,
            reading,
        }
    }

    /// What the table of frameworks finds in the string `value` at an app's key `raw`.
    pub fn recognise(&self, db: Database<'_>, raw: &[u8], value: &[u8]) -> Option<Recognised<'_>> {
        recognise(raw, value, &self.key_rules(db, raw, value))
    }

    /// Like [`recognise`](Self::recognise), for an entry of any type.
    pub fn recognise_entry(
        &self,
        db: Database<'_>,
        raw: &[u8],
        entry: &Entry,
    ) -> Option<Recognised<'_>> {
        match entry.kind() {
            EntryKind::Plain | EntryKind::Session => self.recognise(db, raw, entry.value()),
            EntryKind::Hash => recognise_hash(entry, &self.key_rules(db, raw, &[])),
            EntryKind::Tombstone
            | EntryKind::Set
            | EntryKind::SortedSet
            | EntryKind::List
            | EntryKind::Stream => None,
        }
    }

    /// Whether a hash with these fields is a session. Their values only say whose.
    pub(crate) fn is_hash_session(
        &self,
        db: Database<'_>,
        raw: &[u8],
        has_field: impl Fn(&[u8]) -> bool,
    ) -> bool {
        find_hash_framework(has_field, &self.key_rules(db, raw, &[])).is_some()
    }

    /// Whether the string `value` is a session only by a guess: it is encrypted, and looks as a cached value may.
    pub fn is_guessed(&self, db: Database<'_>, raw: &[u8], value: &[u8]) -> bool {
        let key_rules = self.key_rules(db, raw, value);
        !key_rules.has_session_prefix
            && recognise(raw, value, &key_rules).is_some_and(|found| {
                !found.is_readable && found.framework.shares_prefix_with_cache()
            })
    }

    /// How many bytes judging the string `value` inflates. It does that to find out.
    pub(crate) fn count_inflated_bytes(&self, db: Database<'_>, raw: &[u8], value: &[u8]) -> usize {
        if !may_be_compressed(value) {
            return 0;
        }
        count_inflated_bytes(raw, value, &self.key_rules(db, raw, value))
    }

    /// Whether this session would have a user if its app had these paths.
    pub(crate) fn finds_user_at(
        &self,
        user_paths: &[String],
        db: Database<'_>,
        raw: &[u8],
        session: &Entry,
    ) -> bool {
        let rules_for = |value: &[u8]| KeyRules {
            user_paths,
            ..self.key_rules(db, raw, value)
        };
        let found = if session.kind() == EntryKind::Hash {
            recognise_hash(session, &rules_for(&[]))
        } else {
            recognise(raw, session.value(), &rules_for(session.value()))
        };
        found.is_some_and(|found| found.user.is_some())
    }

    fn key_rules(&self, db: Database<'_>, raw: &[u8], value: &[u8]) -> KeyRules<'_> {
        let (app, prefix_len) = self.find_holder(db, raw);
        let has_prefix = |prefix: &String| raw.starts_with(prefix.as_bytes());
        let has_session_prefix =
            self.session_prefixes_of(db, raw).any(has_prefix) && !is_beside_a_session(raw);
        // Sojourn itself reads any JSON object there as a session
        let is_shared = self.is_under_own_prefix(db, raw)
            && (value.starts_with(b"{") || claimed_user(value).is_some());
        let has_sojourn_users = app.is_some_and(|app| app.has_sojourn_users);
        KeyRules {
            prefix_len,
            has_session_prefix: has_session_prefix || is_shared,
            user_paths: app.map_or(&[], |app| &app.user_paths),
            has_sojourn_users,
            issuers: if has_sojourn_users {
                &self.issuers
            } else {
                &[]
            },
        }
    }

    /// The app that has this key, if that has rules of its own, and the length of its prefix.
    fn find_holder(&self, db: Database<'_>, raw: &[u8]) -> (Option<&AppSessionRules>, usize) {
        let holders = self
            .apps
            .iter()
            .filter_map(|app| Some((Some(app), app.keys.prefix_len_of(db, raw)?)));
        holders
            .max_by_key(|(_, prefix_len)| *prefix_len)
            .unwrap_or_default()
    }

    /// Several apps can have the same prefix, and the session prefixes of all of them apply.
    fn session_prefixes_of(&self, db: Database<'_>, raw: &[u8]) -> impl Iterator<Item = &String> {
        let holders = self.apps.iter().filter(move |app| app.keys.covers(db, raw));
        let of_setting = db.namespace.is_none().then_some(&self.session_prefixes);
        holders
            .map(|app| &app.session_prefixes)
            .chain(of_setting)
            .flatten()
    }

    fn is_under_own_prefix(&self, db: Database<'_>, raw: &[u8]) -> bool {
        db == Database::DEFAULT && raw.starts_with(self.own_prefix.as_bytes())
    }

    /// The paths that the operator has set for the users of the sessions at this key.
    pub fn user_paths_of(&self, db: Database<'_>, raw: &[u8]) -> &[String] {
        let (app, _) = self.find_holder(db, raw);
        app.map_or(&[], |app| &app.user_paths)
    }

    /// Whether the operator has said where the sessions with these keys have their user.
    pub(crate) fn has_user_paths(&self, keys: &AppKeys) -> bool {
        self.apps
            .iter()
            .any(|app| app.keys == *keys && !app.user_paths.is_empty())
    }

    /// Whether every entry has a verdict by these rules.
    pub fn are_applied(&self) -> bool {
        self.judged_revision >= self.revision
    }

    /// Whether every entry with one of these keys has a verdict by these rules.
    pub fn are_applied_to(&self, keys: &AppKeys) -> bool {
        !self.is_all_outdated() && !self.outdated_keys().any(|outdated| outdated.overlaps(keys))
    }

    /// Whether the verdict in the entry with this key may be outdated.
    pub fn may_be_outdated(&self, db: Database<'_>, raw: &[u8]) -> bool {
        self.is_all_outdated() || self.outdated_keys().any(|keys| keys.covers(db, raw))
    }

    /// Whether the verdict in this entry may be outdated. By an earlier table, no hash has been judged.
    pub(crate) fn may_misjudge(&self, db: Database<'_>, raw: &[u8], entry: &Entry) -> bool {
        self.may_be_outdated(db, raw)
            || entry.kind() == EntryKind::Hash && !self.has_present_table()
    }

    fn is_all_outdated(&self) -> bool {
        self.judged_revision < self.table_revision.max(1)
    }

    fn outdated_keys(&self) -> impl Iterator<Item = &AppKeys> {
        self.changed_keys.iter().filter(|_| !self.are_applied())
    }
}

/// Outside namespaces, an ID always means a user of Sojourn.
fn has_sojourn_users(db: Database<'_>, app: Option<&AppSessionRules>) -> bool {
    db.namespace.is_none() || app.is_some_and(|app| app.has_sojourn_users)
}

fn is_reserved(path: &str) -> bool {
    path.starts_with("passport") || USER_ID_MEMBERS.contains(&path)
}
