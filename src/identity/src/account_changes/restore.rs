//! Restore: decides what of a backup stays valid, and reports everything that does not.
//!
//! By default, everything that signs somebody in is revoked, also the sessions of apps: it may have been revoked
//! after the backup, and the file contains the session ids. The other keys of the Redis port stay.
//!
//! It changes a state that no log feeds yet. Whatever it removes must appear in [`RestoreReport`].

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::LazyLock;

use sojourn_base::clock::Millis;
use sojourn_store::decide::bar_restored_session;
use sojourn_store::session_formats::is_cached_from_sql;
use sojourn_store::state::key::split_database;
use sojourn_store::state::{Entries, Entry, Key, SessionRules, State, TokenKind};

pub use crate::account_changes::invitations::open::RestoredInvitations;
use crate::account_changes::invitations::open::restore_invitations;
use crate::email::outbox::remove_waiting_invitations;
use crate::local::sealed::replace_token_salt;
use crate::oidc::signing_keys::remove_signing_keys;
use crate::oidc::{end_restored_grants, mark_as_restored, remove_device_requests};
use crate::session_directory::holders::Holders;
use crate::sessions::own_sessions::is_own_session;
use crate::settings_store::stored::list_stale_read_settings;

/// The longest prefix that the report names. A longer one may be a session id.
const SHOWN_PREFIX_BYTES_MAX: usize = 48;

/// What the operator wants of a restore.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RestoreOptions {
    /// Whether sessions and tokens stay valid, also the sessions of all apps.
    pub keeps_sessions: bool,
    /// Keys of the Redis port that begin with one of these are deleted, in all databases.
    pub dropped_prefixes: Vec<String>,
    /// The sessions of these apps stay valid. The empty name stands for all apps.
    pub kept_apps: Vec<String>,
    /// The sessions of these apps are deleted, even guessed or kept ones. The empty name stands for all apps.
    pub dropped_apps: Vec<String>,
}

/// What a backup contained, at the time of its newest change.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RestoreReport {
    /// Cluster time of the newest change.
    pub saved_at: Millis,
    pub accounts: u64,
    pub user_sessions: u64,
    /// Sessions in which nobody is signed in.
    pub visitor_sessions: u64,
    /// The owner's email address and the name of each personal access token and key.
    pub tokens: Vec<(String, String)>,
    /// They admit nobody after a restore.
    pub guest_links: usize,
    pub invitations: RestoredInvitations,
    /// The number of keys of the Redis port for each prefix; `""` for those without one.
    pub kept_keys: BTreeMap<String, u64>,
    pub dropped_keys: BTreeMap<String, u64>,
    /// Keys in the caches of apps. They are always dropped, because an app would trust them over its database.
    pub cached_keys: u64,
    /// The number of sessions of each app; `""` for clients without one. They are not among the keys above,
    /// unless only a prefix has dropped them.
    pub kept_sessions: BTreeMap<String, u64>,
    pub dropped_sessions: BTreeMap<String, u64>,
    /// The number of keys of each app that stay because they are only guessed to be sessions.
    pub guessed_sessions: BTreeMap<String, u64>,
    /// The apps with sessions that only a prefix has dropped.
    pub signed_out_apps: BTreeSet<String>,
    /// The apps whose dropped sessions are also in SQL, beside those since the backup.
    pub apps_with_sql: BTreeSet<String>,
    /// The apps with a webhook. No event tells them which changes the restore has undone.
    pub webhook_apps: Vec<String>,
    /// The learners of the old cluster, which learn nothing of the restore.
    pub sites: Vec<String>,
    /// The settings that let them serve on, such as `cluster.edge_stale_reads = "24h"`.
    pub stale_read_settings: Vec<String>,
}

/// How certain it is that a key is the session of an app.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Recognition {
    Certain,
    /// See [`SessionRules::is_guessed`]. To delete it may lose data.
    Guessed,
}

/// What becomes of the session of an app, unless a prefix drops it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Dropped,
    Kept,
    KeptAsGuess,
}

impl RestoreOptions {
    /// Removes from the state of a backup what must not come back. Blocks.
    ///
    /// # Errors
    /// If the users' database fails, or the backup has no app with one of the names.
    pub fn apply_to(&self, state: &State) -> io::Result<RestoreReport> {
        let generation = state.generation();
        let saved_at = state.stamp();
        self.check_apps(&generation.entries)?;
        let tokens = generation.users.list_tokens("", u32::MAX, saved_at)?;
        let (guest_links, tokens): (Vec<_>, Vec<_>) = tokens
            .into_iter()
            .partition(|(_, token)| token.kind() == TokenKind::GuestLink);
        // the backup does not know which uses were taken after it
        for (_, link) in &guest_links {
            generation.entries.remove(&Key::used(&link.digest));
        }
        let tokens = tokens.into_iter().map(|(email, token)| (email, token.name));
        // a prefix that matches nothing is reported, because it may be a typo
        let named = self.dropped_prefixes.iter().filter(|it| !it.is_empty());
        let backlogs = generation.users.backlogs()?.into_iter();
        let mut report = RestoreReport {
            saved_at,
            accounts: generation.users.count()?,
            tokens: tokens.collect(),
            guest_links: guest_links.len(),
            dropped_keys: named.map(|prefix| (prefix.clone(), 0)).collect(),
            webhook_apps: backlogs.map(|it| it.receiver.app).collect(),
            stale_read_settings: list_stale_read_settings(state),
            ..RestoreReport::default()
        };
        let holders = Holders::of(&generation.entries);
        for entry in generation.entries.iter_entries() {
            if !self.count_and_keep(&entry, holders.find(&entry), state, &mut report) {
                generation.entries.remove(&Key::new(entry.key()));
            }
        }
        // links work once, and the backup does not know which were used after it
        report.invitations = restore_invitations(state)?;
        remove_waiting_invitations(state);
        remove_device_requests(state);
        remove_signing_keys(state);
        generation.users.remove_links()?;
        replace_token_salt(state);
        if !self.keeps_sessions {
            generation.users.remove_tokens()?;
            end_restored_grants(state);
        }
        mark_as_restored(state);
        Ok(report)
    }

    /// A misspelt name must neither leave sessions valid, nor sign users out.
    fn check_apps(&self, entries: &Entries) -> io::Result<()> {
        let apps = entries.apps();
        let is_known = |name: &String| {
            apps.iter()
                .any(|app| app.name == *name && app.has_redis_access())
        };
        let mut names = self.kept_apps.iter().chain(&self.dropped_apps);
        match names.find(|name| !name.is_empty() && !is_known(name)) {
            Some(name) => Err(io::Error::other(format!(
                "the backup has no app {name} at the Redis port\nhint: `sojourn restore FILE --dry-run` lists the apps with sessions"
            ))),
            None => Ok(()),
        }
    }

    /// Decides on a session of these apps.
    fn choose_fate(&self, apps: &[String], recognition: Recognition) -> Fate {
        let is_named = |name: &String| name.is_empty() || apps.contains(name);
        if self.dropped_apps.iter().any(is_named) {
            return Fate::Dropped;
        }
        if self.keeps_sessions || self.kept_apps.iter().any(is_named) {
            return Fate::Kept;
        }
        match recognition {
            Recognition::Certain => Fate::Dropped,
            Recognition::Guessed => Fate::KeptAsGuess,
        }
    }

    /// Counts a session or a key of these apps in the report. Returns whether the entry stays.
    fn count_and_keep(
        &self,
        entry: &Entry,
        apps: &[String],
        state: &State,
        report: &mut RestoreReport,
    ) -> bool {
        let Some((_, name)) = split_database(entry.key()).filter(|_| !entry.is_tombstone()) else {
            return true;
        };
        let now = report.saved_at;
        let meta = entry.session_meta_ref();
        let holder = meta.and_then(|meta| meta.user().zip(meta.epoch()));
        let is_valid = state.generation().entries.sessions().is_live(entry, now);
        if meta.is_some_and(|meta| is_own_session(&meta)) {
            match holder {
                Some(_) => report.user_sessions += u64::from(is_valid),
                None => report.visitor_sessions += u64::from(is_valid),
            }
            return self.keeps_sessions;
        }
        let mut prefixes = self.dropped_prefixes.iter();
        let dropped = prefixes.find(|prefix| name.starts_with(prefix.as_bytes()));
        let fate = recognise_session(state, entry).map(|found| self.choose_fate(apps, found));
        let is_dropped = fate == Some(Fate::Dropped);
        if let Some(fate) = fate.filter(|_| is_dropped || dropped.is_none()) {
            let counts = match fate {
                Fate::Dropped => &mut report.dropped_sessions,
                Fate::Kept => &mut report.kept_sessions,
                Fate::KeptAsGuess => &mut report.guessed_sessions,
            };
            if is_valid {
                *counts.entry(apps.join(",")).or_default() += 1;
            }
            if is_valid && is_dropped && is_cached_from_sql(entry.key()) {
                bar_restored_session(state, entry);
                report.apps_with_sql.extend(apps.iter().cloned());
            }
            // one with an old epoch is a bar
            return !is_dropped || !is_valid;
        }
        if dropped.is_none() && state.generation().entries.is_cached(entry) {
            report.cached_keys += u64::from(is_valid);
            return false;
        }
        if is_valid && fate.is_some() {
            report.signed_out_apps.extend(apps.iter().cloned());
        }
        if is_valid {
            let (counts, prefix) = match dropped {
                Some(prefix) if !prefix.is_empty() => (&mut report.dropped_keys, prefix.clone()),
                Some(_) => (&mut report.dropped_keys, shown_prefix(name)),
                None => (&mut report.kept_keys, shown_prefix(name)),
            };
            *counts.entry(prefix).or_default() += 1;
        }
        dropped.is_none()
    }
}

/// `None` unless the entry is the session of an app.
///
/// An older backup has no verdicts of the present table of frameworks, so that judges its keys here.
fn recognise_session(state: &State, entry: &Entry) -> Option<Recognition> {
    static DEFAULT_RULES: LazyLock<SessionRules> =
        LazyLock::new(|| SessionRules::new("sess:", &[], Vec::new()));
    let generation = state.generation();
    let stored = generation.entries.sessions();
    let (db, raw) = split_database(entry.key()).filter(|_| entry.has_type_of_session())?;
    let has_table = stored
        .rules
        .as_ref()
        .is_some_and(|rules| rules.has_present_table());
    let is_marked = stored.rules.is_some() && stored.is_session(entry);
    let is_recognised = || !has_table && DEFAULT_RULES.judge_entry(db, raw, entry).is_some();
    if !is_marked && !is_recognised() {
        return None;
    }
    let rules = stored.rules.as_deref().unwrap_or(&DEFAULT_RULES);
    if entry.is_string() && rules.is_guessed(db, raw, entry.value()) {
        Some(Recognition::Guessed)
    } else {
        Some(Recognition::Certain)
    }
}

/// The beginning of a key, up to its first colon; empty if it has none. Django's keys begin with
/// `:1:`, so a leading colon is skipped.
fn shown_prefix(name: &[u8]) -> String {
    let start = &name[..name.len().min(SHOWN_PREFIX_BYTES_MAX)];
    let colon = start.iter().skip(1).position(|byte| *byte == b':');
    let length = colon.map_or(0, |at| at + 2);
    String::from_utf8_lossy(&name[..length]).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shown_prefix_contains_no_session_id() {
        let long = format!("{}:cart", "x".repeat(64));
        for (name, prefix) in [
            ("spring:session:sessions:5e0c", "spring:"),
            (":1:django.contrib.sessions.cache5e0c", ":1:"),
            ("5e0c91d2", ""),
            (long.as_str(), ""),
            ("", ""),
        ] {
            assert_eq!(shown_prefix(name.as_bytes()), prefix);
        }
    }
}
