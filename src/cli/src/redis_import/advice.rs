//! Advice: tells the operator whether all keys have arrived and what to do next, from what the import has seen.
//!
//! An app may use both servers at once only if it stores nothing but sessions. Otherwise one side misses the other's
//! invalidations, locks and jobs, so the usual move has a stop.

use std::collections::{BTreeSet, HashSet};

use sojourn_control::protocol::{KeyRole, MoveState, find_prefix_len};

use super::importer::Importer;
use super::known_keys::{KnownKey, Owner};
use super::queues::join_first;
use crate::Failure;
use crate::terminal::output::count_keys;

/// Further prefixes are not remembered.
const LATE_PREFIXES_MAX: usize = 1_000;

const WITH_A_STOP: &str = "stop all instances and workers of the app, and press Ctrl-C. Once this command has \
    succeeded, start them with the new URL";
const WITHOUT_A_PAUSE: &str = "every key is a session, so the app needs no pause: restart its instances with the new \
    URL, and then press Ctrl-C";

#[derive(Default)]
pub(super) struct Observations {
    has_session: bool,
    has_other_key: bool,
    /// Whether the operator has been told that the app needs no pause.
    has_waived_stop: bool,
    /// Of the keys other than sessions that have changed after an app's first write here.
    late_prefixes: BTreeSet<String>,
    /// The last numbers that the operator was told: of cached keys that the node has withheld, and has evicted.
    told_withheld: u64,
    told_evicted: u64,
}

impl Observations {
    /// Call for each key that the server has. Returns a message if it makes the earlier advice wrong.
    pub fn note_key(&mut self, role: KeyRole) -> Option<String> {
        self.has_session |= role == KeyRole::Session;
        self.has_other_key |= role != KeyRole::Session;
        (self.has_other_key && std::mem::take(&mut self.has_waived_stop)).then(|| {
            format!("warning: the server now has keys that are no sessions\n  next: {WITH_A_STOP}")
        })
    }

    /// Call for a key that has changed on the server after an app's first write here.
    pub fn note_late_change(&mut self, db: u8, name: &[u8], role: KeyRole) {
        if role == KeyRole::Session || self.late_prefixes.len() >= LATE_PREFIXES_MAX {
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

    /// `None` unless the app has run on both servers.
    pub fn warn_of_late_changes(&self) -> Option<String> {
        (!self.late_prefixes.is_empty()).then(|| format!(
            "warning: the app has used both servers at once; after its first write here, these keys still changed on \
             Redis: {}\n  hint: its cache may have old values, a lock may have had two holders, and jobs may run \
             twice. Once nothing uses Redis, clear the cache with the app's own command, and check its queues. Do \
             not use FLUSHDB on a database with sessions",
            join_first(self.late_prefixes.iter().cloned().collect())
        ))
    }
}

impl Importer<'_> {
    /// The signal after the first pass of `--follow`.
    pub(super) fn tell_next_step(&mut self) -> Result<(), Failure> {
        let state = self.target.describe_move()?;
        self.tell_of_missing_cache(state)?;
        let summary = &self.report.summary;
        let missing = summary.skipped + summary.cached + summary.kept;
        let shows_all_keys = self.source.shows_all_keys();
        let result = match missing {
            0 if shows_all_keys => "all keys are copied".to_owned(),
            0 => "copied what this command can read, but the server may have more".to_owned(),
            _ => format!(
                "copied all but {} ({} skipped, {} of the cache, {} kept as they are here)",
                count_keys(missing),
                summary.skipped,
                summary.cached,
                summary.kept
            ),
        };
        let condition = if self.source.stats().find_lacking().is_empty() {
            ""
        } else {
            "go on only if the app needs none of the commands that Sojourn lacks; "
        };
        let seen = &mut self.observations;
        seen.has_waived_stop = shows_all_keys && seen.has_session && !seen.has_other_key;
        let step = if seen.has_waived_stop {
            WITHOUT_A_PAUSE
        } else {
            WITH_A_STOP
        };
        self.report.tell(&format!(
            "{result}; following changes until Ctrl-C\n  next: {condition}{step}"
        ));
        Ok(())
    }

    /// Says how many keys of the cache are left out, if these are more than the operator knows of.
    pub(super) fn tell_of_missing_cache(&mut self, state: MoveState) -> Result<(), Failure> {
        let withheld = self.report.summary.cached - self.observations.told_evicted;
        if withheld > std::mem::replace(&mut self.observations.told_withheld, withheld) {
            let (why, remedy) = match state.has_app_written {
                Some(_) => (
                    "the app has already written here, and an old value could replace a newer one",
                    "",
                ),
                None => (
                    "the cluster is not upgraded yet",
                    "run `sojourn cluster upgrade` first, or ",
                ),
            };
            self.report.tell(&format!(
                "warning: left out {} of the app's cache, because {why}\n  hint: if sessions are among them, \
                 {remedy}name these with `sojourn app set NAME --session-prefix PREFIX`, and import again",
                count_keys(withheld)
            ));
        }
        // once the app runs here, its own keys push the copies out
        let is_in_use = state.has_app_written != Some(false);
        if is_in_use || !state.has_evicted {
            return Ok(());
        }
        let evicted = self.count_evicted()?;
        if evicted > self.observations.told_evicted {
            self.observations.told_evicted = evicted;
            self.report.summary.cached = withheld + evicted;
            self.report.tell(&format!(
                "warning: left out {} of the app's cache, because it does not fit\n  hint: if sessions or locks are \
                 among them, raise the app's share with `sojourn app set NAME --share PERCENT`, or raise \
                 sessions.memory_max; then import again",
                count_keys(evicted)
            ));
        }
        Ok(())
    }

    /// The keys that this command has copied, and that the node no longer has. An operator may have revoked sessions.
    fn count_evicted(&mut self) -> Result<u64, Failure> {
        let is_copied =
            |known: &KnownKey| known.role != KeyRole::Session && known.owner == Owner::Import;
        let mut count = 0;
        for db in self.source.databases() {
            let mut present = HashSet::new();
            let has_copies = !self.known.list(db, is_copied).is_empty();
            let mut cursor = has_copies.then_some(0);
            while let Some(position) = cursor {
                let page = self.target.list_imported(db, position)?;
                present.extend(page.keys.into_iter().map(|key| key.0));
                cursor = (page.next_cursor != 0).then_some(page.next_cursor);
            }
            // listed again, because some have expired meanwhile
            let copied = self.known.list(db, is_copied).into_iter();
            count += copied.filter(|name| !present.contains(name)).count() as u64;
        }
        Ok(count)
    }
}
