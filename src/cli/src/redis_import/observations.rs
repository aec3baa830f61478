//! Observations: which kinds of keys the import has seen, and which have changed after an app's first write here.
//!
//! An app may use both servers at once only if it stores nothing but sessions. Otherwise one side misses the other's
//! invalidations, locks and jobs, so the usual move has a stop.

use std::collections::BTreeSet;

use sojourn_control::protocol::{KeyRole, MoveState, find_prefix_len};

use crate::terminal::output::join_first;

/// Further prefixes are not remembered.
const PREFIXES_MAX: usize = 1_000;

const WITH_A_STOP: &str = "stop all instances and workers of the app, and press Ctrl-C. Once this command has \
    succeeded, start them with the new URL";
const WITHOUT_A_PAUSE: &str = "every key is a session, so the app needs no pause: restart its instances with the new \
    URL, and then press Ctrl-C";
const REMEDY: &str = "its cache may have old values, a lock may have had two holders, and a job may be lost or run \
    twice. Once nothing uses Redis, clear the cache with the app's own command, and check its queues. On a \
    database with sessions, FLUSHDB and Django's cache.clear() sign everybody out";
const ENDLESS_SESSIONS: &str = "note: the server has sessions without a lifetime. Redis may have evicted the old ones; \
    here they fill the app's memory limit, and then nobody can sign in\n  hint: give them a lifetime, such as \
    `expire_after` in Rails. In a cache that `sojourn app set NAME --cache PREFIX` names, those of visitors are evicted";

#[derive(Default)]
pub(super) struct Observations {
    session_prefixes: BTreeSet<Vec<u8>>,
    has_other_key: bool,
    has_endless_session: bool,
    /// Whether the operator has been told that the app needs no pause.
    has_waived_stop: bool,
    /// Of the keys other than sessions that have changed after an app's first write here.
    late_prefixes: BTreeSet<String>,
}

impl Observations {
    /// Call for each key that the server has. Returns a message if it makes the earlier advice wrong.
    pub fn note_key(&mut self, name: &[u8], role: KeyRole) -> Option<String> {
        if role == KeyRole::Session && self.session_prefixes.len() < PREFIXES_MAX {
            self.session_prefixes
                .insert(name[..find_prefix_len(name)].to_vec());
        }
        self.has_other_key |= role != KeyRole::Session;
        (self.has_other_key && std::mem::take(&mut self.has_waived_stop)).then(|| {
            format!("warning: the server now has keys that are no sessions\n  next: {WITH_A_STOP}")
        })
    }

    /// Call for each session without a lifetime. Returns a note for the first one.
    pub fn note_endless_session(&mut self) -> Option<&'static str> {
        (!std::mem::replace(&mut self.has_endless_session, true)).then_some(ENDLESS_SESSIONS)
    }

    /// For a key that was deleted before the import could read it.
    pub fn has_prefix_of_sessions(&self, name: &[u8]) -> bool {
        self.session_prefixes
            .contains(&name[..find_prefix_len(name)])
    }

    /// What the operator should do after the first pass.
    pub fn choose_next_step(&mut self, may_have_more: bool) -> &'static str {
        self.has_waived_stop =
            !may_have_more && !self.session_prefixes.is_empty() && !self.has_other_key;
        if self.has_waived_stop {
            WITHOUT_A_PAUSE
        } else {
            WITH_A_STOP
        }
    }

    /// Call for a key that has changed on the server after an app's first write here.
    pub fn note_late_change(&mut self, db: u8, name: &[u8], role: KeyRole) {
        if role == KeyRole::Session || self.late_prefixes.len() >= PREFIXES_MAX {
            return;
        }
        // the whole name of a queue such as `celery` is a plain word, too
        let is_word = find_prefix_len(&[name, b":"].concat()) > name.len();
        let prefix = match find_prefix_len(name) {
            0 if is_word => name.escape_ascii().to_string(),
            0 => "keys without a prefix".to_owned(),
            length => format!("{}*", name[..length].escape_ascii()),
        };
        self.late_prefixes
            .insert(format!("{prefix} (database {db})"));
    }

    /// `None` unless the import has seen such a change.
    pub fn warn_of_late_changes(&self) -> Option<String> {
        (!self.late_prefixes.is_empty()).then(|| format!(
            "warning: the app seems to have used both servers at once; after its first write here, these keys still \
             changed on Redis: {}\n  hint: {REMEDY}",
            join_first(self.late_prefixes.iter().cloned().collect())
        ))
    }

    /// The import sees neither the deletion of a key that Redis lacks, nor what has happened before it started.
    pub fn warn_of_unseen_changes(&self, state: MoveState) -> Option<String> {
        if !state.has_app_written {
            return None;
        }
        let why = "the app may have written here already";
        let has_only_sessions = !self.has_other_key && !state.has_cache;
        (!has_only_sessions && self.late_prefixes.is_empty()).then(|| format!(
            "warning: {why}, so the import cannot know all that it has invalidated on Redis\n  hint: if it has used \
             both servers at once, {REMEDY}"
        ))
    }
}
