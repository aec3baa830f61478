//! Cache rule: which entries of an app the leader may evict.
//!
//! The rules of all apps follow from the settings, and change in the same log entry. They are one setting,
//! which exists only while an app has a cache.

use serde::{Deserialize, Serialize};

use super::codec::{self, Framed};
use super::key::split_database;
use super::{AppKeys, Database, Entry, EntryKind, NEVER};
use crate::session_formats::{find_likely_users, is_spring_timer};

/// Where queues keep strings and hashes by default. They often share a database with the cache, and nothing would
/// report an evicted job.
const JOB_PREFIXES: [&str; 13] = [
    // Celery, and its scheduler RedBeat
    "unacked",
    "celery-task",
    "chord-unlock-",
    "redbeat:",
    // Sidekiq's counters and metrics
    "stat:processed",
    "stat:failed",
    "j|",
    // Bull, Bee-Queue, RQ, Dramatiq, arq and Huey
    "bull:",
    "bq:",
    "rq:",
    "dramatiq:",
    "arq:",
    "huey.",
];

/// It is stored as a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CacheRule {
    pub app: String,
    /// All keys of the app.
    pub keys: AppKeys,
    /// Percent of `memory_max` that these may use.
    pub share: u8,
    /// The setting `cache`. It applies to every database.
    pub prefixes: Vec<String>,
    /// The setting `cache_dbs`.
    pub databases: Vec<u8>,
    /// Those of sessions and job queues. No key with one of these is in the cache, not even a hash.
    pub kept_prefixes: Vec<String>,
}

impl CacheRule {
    /// The value of `Key::cache_rules`; `None` without rules.
    pub fn encode_all(rules: Vec<Self>) -> Option<Vec<u8>> {
        let frames: Vec<_> = rules.into_iter().map(Framed).collect();
        (!frames.is_empty()).then(|| codec::encode(&frames))
    }

    /// If the value is damaged, no app has a cache. The program that has stored it may have known fewer queues.
    pub(super) fn decode_all(stored: &[u8]) -> Vec<Self> {
        let frames: Vec<Framed<Self>> = codec::decode(stored).unwrap_or_default();
        let rules = frames.into_iter().map(|Framed(rule)| rule);
        rules.map(Self::without_queues).collect()
    }

    /// Keeps the keys of job queues, unless a prefix of the cache names some of them.
    #[must_use]
    fn without_queues(mut self) -> Self {
        for of_jobs in JOB_PREFIXES {
            let mut named = self.prefixes.iter();
            let is_named = named.any(|prefix| prefix.starts_with(of_jobs));
            if !is_named && !self.kept_prefixes.iter().any(|kept| kept == of_jobs) {
                self.kept_prefixes.push(of_jobs.to_owned());
            }
        }
        self
    }

    /// Whether a string or a hash at this key is in the cache, unless it is a session.
    ///
    /// Spring Session's timers are not. Its other keys beside a session are sets and sorted sets, which no cache has.
    pub fn covers_key(&self, db: Database<'_>, raw: &[u8]) -> bool {
        if !self.keys.covers(db, raw) {
            return false;
        }
        let has_prefix = |prefix: &String| raw.starts_with(prefix.as_bytes());
        let is_named = self.databases.contains(&db.number) || self.prefixes.iter().any(has_prefix);
        is_named
            && !self.kept_prefixes.iter().any(has_prefix)
            && !is_sidekiq_iteration(raw)
            && !is_spring_timer(raw)
    }

    /// Whether only the share may differ.
    pub(super) fn has_same_keys(&self, other: &Self) -> bool {
        let share = other.share;
        *other
            == Self {
                share,
                ..self.clone()
            }
    }
}

/// Whether this key has the progress of an iterable job. Its prefix alone is also that of Italian pages.
fn is_sidekiq_iteration(raw: &[u8]) -> bool {
    raw.strip_prefix(b"it-")
        .is_some_and(|id| id.len() == 24 && id.iter().all(u8::is_ascii_hexdigit))
}

/// The database and the name of an applied entry, if a cache can have such an entry. Its verdict as a session may
/// be outdated.
pub(super) fn split_if_evictable(entry: &Entry) -> Option<(Database<'_>, &[u8])> {
    match entry.kind() {
        EntryKind::Plain if entry.is_marked_as_session() && !is_endless_visit(entry) => None,
        EntryKind::Hash if entry.is_marked_as_session() => None,
        EntryKind::Plain | EntryKind::Hash => split_database(entry.key()),
        EntryKind::Session
        | EntryKind::Tombstone
        | EntryKind::Set
        | EntryKind::SortedSet
        | EntryKind::List
        | EntryKind::Stream => None,
    }
}

/// Whether this is a visitor's session without a lifetime. Its app relies on an eviction, as Rails' `cache_store` does.
///
/// A member that suggests a user protects it, because nobody may have told Sojourn where the app keeps its users.
/// A hash is never such a session: it has no lifetime until the command after its first save.
pub(super) fn is_endless_visit(entry: &Entry) -> bool {
    entry.deadline() == NEVER
        && entry.is_string()
        && entry.reading().is_some_and(|reading| reading.is_readable)
        && entry.session_user().is_none()
        && find_likely_users(entry.value()).is_empty()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stored_rule_spares_queues_that_it_lacks() {
        let rule = CacheRule {
            app: "shop".into(),
            keys: AppKeys::Namespace("shop".into()),
            share: 50,
            prefixes: Vec::new(),
            databases: vec![0],
            kept_prefixes: vec!["bull:".into()],
        };
        let stored = CacheRule::encode_all(vec![rule]).unwrap();
        let rule = &CacheRule::decode_all(&stored)[0];
        let db = Database {
            namespace: Some("shop"),
            number: 0,
        };
        assert!(rule.covers_key(db, b"page:1") && !rule.covers_key(db, b"bq:mail:jobs"));
        assert!(rule.covers_key(db, b"it-IT:home"));
        assert!(!rule.covers_key(db, b"it-5f0c1d2e3a4b5c6d7e8f9a0b"));
    }
}
