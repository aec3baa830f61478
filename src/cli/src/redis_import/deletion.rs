//! Deletion: removes the imported keys that the server no longer has.
//!
//! A server that lacks a key has usually deleted it. But if it has no keys at all, or the key came from
//! another server, the likelier cause is a wrong URL or lost data. Then the operator has to confirm. So they have
//! if the import cannot know these things, unless it has seen the key there itself.

use std::collections::BTreeSet;
use std::io::{self, IsTerminal as _};

use sojourn_control::protocol::{EarlierImports, ImportSource, ImportSourcesChange, KeyRole};

use super::client::RedisError;
use super::import_error::ImportError;
use super::importer::Importer;
use super::known_keys::{KnownKey, Owner};
use super::origins;
use crate::terminal::confirmation::confirm;
use crate::terminal::output::{count_keys, replace_control_chars};

/// Imported keys that show whether a server has kept its data through a restart.
const SAMPLE_KEYS: usize = 1_000;

/// Whether the missing keys with one prefix may be deleted.
#[derive(Clone, PartialEq, Eq)]
enum Verdict {
    /// Nothing is missing so far.
    Open,
    Delete,
    /// With the reason, and the number of keys.
    Doubt(String, u64),
}

impl Importer<'_> {
    /// Records this server as a source, before anything is copied from it. Returns the state afterwards.
    pub(super) fn register_source(&mut self) -> Result<EarlierImports, ImportError> {
        let mut earlier = self.target.describe_earlier()?;
        let mut change = ImportSourcesChange::default();
        for db in self.source.databases() {
            for own in self.source.describe(db) {
                if !earlier.databases.contains(&db) {
                    change
                        .removed
                        .extend(origins::find_replaced(&earlier.sources, &own));
                } else {
                    for run in origins::find_earlier_runs(&earlier.sources, &own) {
                        if self.has_most_imported_keys(&run)? {
                            let run_id = own.run_id.clone();
                            change.added.push(ImportSource {
                                run_id,
                                ..run.clone()
                            });
                            change.removed.push(run);
                        }
                    }
                }
                if !earlier.sources.contains(&own) && !change.added.contains(&own) {
                    change.added.push(own);
                }
            }
        }
        self.target.change_sources(&change)?;
        earlier
            .sources
            .retain(|source| !change.removed.contains(source));
        Ok(earlier)
    }

    /// Replaces the run ID after a lost connection. Otherwise `--follow` would miss the sign-outs meanwhile.
    pub(super) fn has_kept_its_keys(&mut self) -> bool {
        let databases = self.source.databases();
        let sources: Vec<ImportSource> =
            databases.flat_map(|db| self.source.describe(db)).collect();
        sources
            .iter()
            .all(|own| self.has_most_imported_keys(own).unwrap_or(false))
    }

    /// Whether the server has at least half of a sample of the keys that were imported from `run`.
    fn has_most_imported_keys(&mut self, run: &ImportSource) -> Result<bool, ImportError> {
        let mut sample = Vec::new();
        let mut cursor = 0;
        loop {
            let page = self.target.list_imported(run.db, cursor)?;
            let keys = page.keys.into_iter().map(|key| key.0);
            sample.extend(keys.filter(|key| key.starts_with(run.prefix.as_bytes())));
            cursor = page.next_cursor;
            if cursor == 0 || sample.len() >= SAMPLE_KEYS {
                break;
            }
        }
        let total = sample.len();
        match self.source.find_missing(run.db, sample) {
            // the earlier import may have had a user who could read more keys
            Err(RedisError::Refused(text)) if text.starts_with("NOPERM") => Ok(false),
            missing => Ok(missing?.len() * 2 <= total),
        }
    }

    /// Follows up on the keys that this command has seen on the server, and that the last pass has not found.
    pub(super) fn delete_unseen(&mut self) -> Result<(), ImportError> {
        // nothing but a cached value is deleted for these, and no doubt justifies keeping an old one
        let needs_no_verdict = |known: &KnownKey| {
            !known.is_seen && (known.role == KeyRole::Cache || known.owner != Owner::Import)
        };
        for db in self.source.databases() {
            self.copy_keys(db, &self.known.list(db, needs_no_verdict))?;
        }
        self.delete_missing(None)?;
        // what is left is in doubt, or the app has changed it here
        let is_left = |known: &KnownKey| !known.is_seen && known.role == KeyRole::Other;
        for db in self.source.databases() {
            let left = self.known.list(db, is_left);
            if !left.is_empty() && self.target.describe_move()?.has_app_written {
                for name in left {
                    self.observations
                        .note_late_change(db, &name, KeyRole::Other);
                }
            }
        }
        Ok(())
    }

    /// Deletes what the server lacks, after a pass over its keys. With `earlier`, that concerns the keys of earlier
    /// imports, and otherwise those that this command has seen on the server.
    pub(super) fn delete_missing(
        &mut self,
        earlier: Option<&EarlierImports>,
    ) -> Result<(), ImportError> {
        let databases: BTreeSet<u8> = match earlier {
            Some(earlier) => earlier.databases.clone(),
            None => self
                .source
                .databases()
                .filter(|db| !self.known.list(*db, |known| !known.is_seen).is_empty())
                .collect(),
        };
        let is_confirmed = self.args.yes && !self.is_following;
        for db in self.source.databases().filter(|db| databases.contains(db)) {
            let sources = self.source.describe(db);
            let start = if is_confirmed {
                Verdict::Delete
            } else {
                Verdict::Open
            };
            let mut verdicts = vec![start; sources.len()];
            self.delete_in_database(&sources, &mut verdicts, earlier)?;
            if self.ask_about_doubts(&sources, &mut verdicts)? {
                self.delete_in_database(&sources, &mut verdicts, earlier)?;
            }
            let Some(earlier) = earlier.filter(|_| !self.must_stop()) else {
                continue;
            };
            let mut change = ImportSourcesChange::default();
            for (own, verdict) in sources.iter().zip(&verdicts) {
                if !matches!(verdict, Verdict::Doubt(..)) {
                    change
                        .removed
                        .extend(origins::find_replaced(&earlier.sources, own));
                }
            }
            self.target.change_sources(&change)?;
        }
        Ok(())
    }

    /// `sources` has one for each prefix in one database, and `verdicts` one for each of them.
    fn delete_in_database(
        &mut self,
        sources: &[ImportSource],
        verdicts: &mut [Verdict],
        earlier: Option<&EarlierImports>,
    ) -> Result<(), ImportError> {
        let db = sources[0].db;
        let mut cursor = 0;
        while !self.must_stop() {
            let page = self.target.list_imported(db, cursor)?;
            let mut keys: Vec<Vec<u8>> = page.keys.into_iter().map(|key| key.0).collect();
            keys.retain(|key| match self.known.get(db, key) {
                Some(known) => earlier.is_none() && !known.is_seen,
                None => earlier.is_some(),
            });
            for (own, verdict) in sources.iter().zip(&mut *verdicts) {
                let with_prefix = keys.extract_if(.., |key| key.starts_with(own.prefix.as_bytes()));
                let missing = self.source.find_missing(db, with_prefix.collect())?;
                if *verdict == Verdict::Open && !missing.is_empty() {
                    *verdict = self.judge(own, earlier)?;
                }
                match verdict {
                    Verdict::Delete => self.copy_keys(db, &missing)?,
                    Verdict::Doubt(_, count) => *count += missing.len() as u64,
                    Verdict::Open => {}
                }
            }
            cursor = page.next_cursor;
            if cursor == 0 {
                break;
            }
        }
        Ok(())
    }

    fn judge(
        &mut self,
        own: &ImportSource,
        earlier: Option<&EarlierImports>,
    ) -> Result<Verdict, ImportError> {
        // a worker that takes the last job empties a database, too
        if earlier.is_none() && !self.source.may_be_flushed_since(&self.first_stats)? {
            return Ok(Verdict::Delete);
        }
        let recorded = earlier.map_or(&[][..], |earlier| &earlier.sources);
        let is_blind = own.run_id.is_empty() || !self.source.blind_spots().is_empty();
        let why = match origins::find_others(recorded, own).next() {
            _ if self.source.is_empty(own.db, &own.prefix)? => "it has no keys there".to_owned(),
            _ if is_blind && earlier.is_some() => {
                "the import cannot know that it is the same server, with all its current keys"
                    .to_owned()
            }
            Some(other) if other.address == own.address => {
                "it has restarted without most of them".to_owned()
            }
            Some(other) => format!("an earlier import read {}", other.address),
            None => return Ok(Verdict::Delete),
        };
        Ok(Verdict::Doubt(why, 0))
    }

    /// Tells the operator of each doubt. Returns whether they have confirmed any deletion.
    fn ask_about_doubts(
        &mut self,
        sources: &[ImportSource],
        verdicts: &mut [Verdict],
    ) -> Result<bool, ImportError> {
        let may_ask = io::stdin().is_terminal() && !self.is_following && !self.must_stop();
        let mut is_any_confirmed = false;
        for (own, verdict) in sources.iter().zip(verdicts) {
            let Verdict::Doubt(why, count) = verdict else {
                continue;
            };
            let place = match own.prefix.as_str() {
                "" => format!("database {}", own.db),
                prefix => format!("database {} with the prefix {prefix}", own.db),
            };
            let doubt = format!(
                "warning: the server lacks {} that an import wrote to {place}, but {why}",
                count_keys(*count)
            );
            if may_ask {
                self.report.end_progress();
            }
            self.report.tell(&replace_control_chars(&doubt));
            if may_ask && confirm("Delete them here, too?")? {
                *verdict = Verdict::Delete;
                is_any_confirmed = true;
            } else {
                self.report.summary.unconfirmed += *count;
                self.report.tell("  hint: none of them was deleted, so users who have signed out there stay signed in, old values stay, and jobs run again; if this is the right server, run the command with --yes");
            }
        }
        Ok(is_any_confirmed)
    }
}
