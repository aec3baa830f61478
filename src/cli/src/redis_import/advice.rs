//! Advice: tells the operator whether all keys have arrived, and what to do next.

use std::collections::HashSet;

use sojourn_control::protocol::{KeyRole, MoveState};

use super::importer::Importer;
use super::known_keys::{KnownKey, Owner};
use crate::Failure;
use crate::terminal::output::count_keys;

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
        let step = self.observations.choose_next_step(shows_all_keys);
        self.report.tell(&format!(
            "{result}; following changes until Ctrl-C\n  next: {condition}{step}"
        ));
        Ok(())
    }

    /// Says how many keys of the cache are left out, if these are more than the operator knows of.
    pub(super) fn tell_of_missing_cache(&mut self, state: MoveState) -> Result<(), Failure> {
        let withheld = self.report.summary.cached - self.observations.told_evicted;
        if withheld > std::mem::replace(&mut self.observations.told_withheld, withheld) {
            let why = match state.has_app_written {
                Some(_) => {
                    "the app has already written here, and an old value could replace a newer one"
                }
                None => "the cluster is not upgraded yet",
            };
            self.report.tell(&format!(
                "warning: left out {} of the app's cache, because {why}\n  hint: if sessions are among them, name \
                 these with `sojourn app set NAME --session-prefix PREFIX`, and import again. A cache is copied only \
                 in a move that begins without keys here",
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
