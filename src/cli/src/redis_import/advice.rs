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
        let of_cache = summary.cached + summary.evicted;
        let missing = summary.skipped + of_cache + summary.kept;
        let shows_all_keys = self.source.shows_all_keys();
        let result = match missing {
            0 if summary.unconfirmed > 0 => {
                "copied the server's keys, but kept some that it lacks".to_owned()
            }
            0 if shows_all_keys => "all keys are copied".to_owned(),
            0 => "copied what this command can read, but the server may have more".to_owned(),
            _ => format!(
                "copied all but {} ({} skipped, {} of the cache, {} kept as they are here)",
                count_keys(missing),
                summary.skipped,
                of_cache,
                summary.kept
            ),
        };
        let condition = if self.source.stats().find_lacking().is_empty() {
            ""
        } else {
            "go on only if the app needs none of the commands that Sojourn lacks; "
        };
        let is_certain = shows_all_keys && summary.unconfirmed == 0;
        let may_have_more = !is_certain || state.has_cache || self.source.stats().shows_a_queue();
        let step = self.observations.choose_next_step(may_have_more);
        self.report.tell(&format!(
            "{result}; following changes until Ctrl-C\n  next: {condition}{step}"
        ));
        Ok(())
    }

    /// Says how many keys of the cache are left out.
    pub(super) fn tell_of_missing_cache(&mut self, state: MoveState) -> Result<(), Failure> {
        let withheld = self.report.summary.cached;
        if withheld > 0 {
            let why =
                "the app may have written here already, and an old value could replace a newer one";
            self.report.tell(&format!(
                "warning: left out {} of the app's cache, because {why}\n  hint: if sessions are among them, name \
                 these with `sojourn app set NAME --session-prefix PREFIX`, and import again. A cache is copied only \
                 into a new app",
                count_keys(withheld)
            ));
        }
        // once the app runs here, its own keys push the copies out
        if state.has_evicted && !state.has_app_written {
            self.report.summary.evicted = self.count_evicted()?;
        }
        if self.report.summary.evicted > 0 {
            self.report.tell(&format!(
                "warning: left out {} of the app's cache, because it does not fit\n  hint: if sessions or locks are \
                 among them, raise the app's memory limit with `sojourn app set NAME --share PERCENT`, or raise \
                 sessions.memory_max; then import again",
                count_keys(self.report.summary.evicted)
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
