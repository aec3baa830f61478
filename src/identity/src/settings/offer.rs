//! Offer: plans the one change that a starting node submits, from its file's entries and its single values.
//!
//! The two fail apart, so that an error in one cannot hold up a revocation in the other. Only the single values of an
//! app wait with its entry, because a new upstream may be meant for the new groups.

use std::collections::BTreeSet;

use sojourn_base::config::{OwnValues, SettingValues, ValueKey};
use sojourn_base::error::{Error, Hinted, Result};

use super::closing_edits::select_closing;
use super::file_entries::FileEntries;
use super::last_start::LastStart;
use super::merge::{Merge, merge};
use super::previous_file::{PreviousFile, Standing, choose_revision};
use crate::settings_store::{Draft, SettingsRecord, StoredSettings};

const BEFORE_UPGRADE: &str = "apps and rules cannot change before `sojourn cluster upgrade`";
const OUTDATED: &str = "the cluster has changed since it last agreed with that file";
const STRICTER: &str = "the file admits fewer people than the cluster";
const STRICTER_AND_LAXER: &str = "the file admits people whom the cluster refuses, although it also admits fewer people somewhere";

/// Checks whether the cluster would accept these values from a file, with the owners in this record.
pub(super) type Check<'a> = &'a dyn Fn(&SettingsRecord, &SettingValues) -> Result<()>;

/// What a starting node has found in its configuration, and what of that it submits.
pub(super) struct Offer {
    pub merged: Merge,
    /// The single values that it submits.
    pub singles: SettingValues,
    /// Why those are only the ones that close.
    pub refusal: Option<Error>,
    /// The edits of entries that it submits, or the closed rules for those that wait.
    pub entries: SettingValues,
    /// The previous file before this start. `None` while a file that an earlier version has read is missing.
    pub previous: Option<PreviousFile>,
    /// What replaces it once the change is stored, if the cluster then has all entries of the file.
    pub next: Option<PreviousFile>,
}

/// The inputs of an offer.
pub(super) struct Start<'a> {
    pub own: &'a OwnValues,
    pub last: Option<&'a LastStart>,
    pub before: &'a StoredSettings,
    pub check: Check<'a>,
}

impl Start<'_> {
    /// Plans the offer, and notes in `draft` who owns the entries after it.
    pub fn plan(&self, draft: &mut Draft) -> Offer {
        let mut offer = Offer {
            merged: merge(self.own, self.last, self.before.into()),
            singles: SettingValues::default(),
            refusal: None,
            entries: SettingValues::default(),
            previous: None,
            next: None,
        };
        self.plan_entries(draft, &mut offer);
        self.plan_singles(draft, &mut offer);
        offer
    }

    fn plan_entries(&self, draft: &mut Draft, offer: &mut Offer) {
        let Self { own, last, .. } = *self;
        let file = FileEntries::new(&own.values, self.before);
        let Some(mut previous) = self.find_previous(&file) else {
            return;
        };
        previous.is_before_upgrade = !self.before.has_stored_entries();
        let mut differing = BTreeSet::new();
        if let Some(problem) = own.entry_problems.first() {
            let problem = Hinted::parse(problem).without_label();
            previous.standing = Standing::Waits(format!("they are invalid: {problem}"));
        } else if own.has_file() {
            differing = file.list_differing(&previous);
            previous.standing = self.judge(&file, &differing, &previous);
        } else {
            previous.standing = Standing::Applied;
        }
        if previous.standing == Standing::Applied && own.has_file() {
            match self.apply_entries(&file, &differing, draft, offer) {
                Ok(()) => offer.next = Some(file.to_previous(0)),
                Err(error) => previous.standing = refused(&error),
            }
        }
        if offer.next.is_none() {
            hold_apps(&differing, last, &mut offer.merged);
        }
        if matches!(previous.standing, Standing::Waits(_)) {
            let rules = file.close_new_urls(&differing, &previous);
            if !rules.is_empty() && (self.check)(&draft.record, &rules).is_ok() {
                // the corrected file must not find that the cluster has changed
                for key in rules.keys() {
                    let revision = self.before.record.changed_at(key);
                    draft.restated.insert(key.clone(), revision);
                }
                offer.entries = rules;
            }
        }
        offer.previous = Some(previous);
    }

    /// A node without a previous file takes the present one for it, and so applies nothing.
    fn find_previous(&self, file: &FileEntries<'_>) -> Option<PreviousFile> {
        if let Some(previous) = self.last.and_then(|last| last.previous.clone()) {
            return Some(previous);
        }
        let is_missing = !self.own.has_file() && self.own.entry_problems.is_empty();
        if is_missing && self.last.is_some_and(LastStart::has_entries) {
            return None;
        }
        let mut previous = file.to_previous(choose_revision(self.own, self.before.record.revision));
        previous.is_assumed = true;
        if let Some(last) = self.last {
            previous.add_unknown(last.list_deleted_entries(&self.own.values));
            // a node that has just joined has never served by its file
            previous.add_unknown(self.own.invalid_entries.clone());
        }
        Some(previous)
    }

    /// The rule for a start. `Applied` if it may apply the `differing` entries.
    fn judge(
        &self,
        file: &FileEntries<'_>,
        differing: &BTreeSet<ValueKey>,
        previous: &PreviousFile,
    ) -> Standing {
        let explain = |why: &str| match file.find_problem(differing) {
            Some(problem) => format!("{why}, and {problem}"),
            None => why.to_owned(),
        };
        let is_edited = |entry: &ValueKey| file.is_edited(entry, previous);
        let is_current = |entry: &ValueKey| file.is_current(entry, previous);
        if differing.is_empty() {
            Standing::Applied
        } else if !differing.iter().any(is_edited) {
            if previous.is_assumed && file.would_close(differing) {
                Standing::Stricter(describe_stricter(file, differing))
            } else {
                Standing::Differs
            }
        } else if !self.before.has_stored_entries() {
            Standing::Waits(BEFORE_UPGRADE.to_owned())
        } else if differing.iter().all(is_current) {
            Standing::Applied
        } else {
            Standing::Waits(explain(OUTDATED))
        }
    }

    /// Adds the `edited` entries to the offer, with the single values of their apps, unless the cluster refuses them.
    fn apply_entries(
        &self,
        file: &FileEntries<'_>,
        edited: &BTreeSet<ValueKey>,
        draft: &mut Draft,
        offer: &mut Offer,
    ) -> Result<()> {
        let mut record = draft.record.clone();
        if self.before.has_stored_entries() {
            file.claim(&mut record);
        }
        if !edited.is_empty() {
            let singles = &offer.merged.change;
            let mut change = singles.select(|key| edited.contains(&key.table()));
            change.extend(&file.to_change(edited));
            if let Err(error) = (self.check)(&record, &change) {
                // they may need a single value, such as a new group
                change.extend(singles);
                (self.check)(&record, &change).map_err(|_| error)?;
            }
            offer.entries = change;
        }
        draft.record = record;
        Ok(())
    }

    fn plan_singles(&self, draft: &Draft, offer: &mut Offer) {
        let entries = &offer.entries;
        let check = |singles: &SettingValues| {
            let mut change = singles.clone();
            change.extend(entries);
            (self.check)(&draft.record, &change)
        };
        let edits = &offer.merged.change;
        let (own, cluster) = (&self.own.values, &self.before.values);
        // naming a value confirms its trial
        let is_on_trial = |key: &ValueKey| {
            let trial = self.before.record.trial.as_ref();
            trial.is_some_and(|trial| trial.before.contains_key(&key.to_string()))
        };
        let mut singles = own.select(|key| is_on_trial(key) && own.agrees_with(cluster, key));
        singles.extend(edits);
        if !edits.is_empty()
            && let Err(error) = check(&singles)
        {
            offer.refusal = Some(error);
            singles = select_closing(cluster, edits, |closing| check(closing).is_ok());
            singles.extend(&edits.select(|key| entries.contains(key)));
        }
        offer.singles = singles;
    }
}

/// Says how a file differs that refuses somebody whom the cluster admits. An invalid entry refuses everybody.
fn describe_stricter(file: &FileEntries<'_>, differing: &BTreeSet<ValueKey>) -> String {
    match file.find_problem(differing) {
        Some(problem) => format!("they are invalid: {problem}"),
        None if file.would_open(differing) => STRICTER_AND_LAXER.to_owned(),
        None => STRICTER.to_owned(),
    }
}

pub(super) fn refused(error: &Error) -> Standing {
    let why = Hinted::parse(error).without_label();
    Standing::Waits(format!("the cluster has refused them: {why}"))
}

/// Takes the single values of the `waiting` apps out of a merge, so that the next start finds the same edits.
fn hold_apps(waiting: &BTreeSet<ValueKey>, last: Option<&LastStart>, merged: &mut Merge) {
    let Some(last) = last else {
        return;
    };
    for entry in waiting {
        for key in entry.members().chain([entry.clone()]) {
            // a conflict stays one
            if !merged.held.contains(&key) {
                merged.start.copy_digest(&key, Some(last));
            }
        }
    }
    let is_waiting = |key: &ValueKey| waiting.contains(&key.table());
    let held = merged.change.keys().filter(|key| is_waiting(key));
    merged.held.extend(held.cloned());
    merged.change = merged.change.select(|key| !is_waiting(key));
}
