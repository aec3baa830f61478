//! Startup file: a starting node submits the `offer` that it finds in its configuration, and records the outcome.

use sojourn_access::EditKind;
use sojourn_base::config::{OwnValues, SettingValues};
use sojourn_base::error::{Error, Hinted, Result};

use super::Settings;
use super::file_entries::FileEntries;
use super::last_start::LastStart;
use super::merge::{Merge, merge, open_findings};
use super::offer::{Offer, Start, refused};
use super::previous_file::{PreviousFile, Standing};
use super::views::SettingsChange;
use crate::actor::Actor;
use crate::settings_store::SettingsRecord;

impl Settings {
    /// Submits to the cluster what the operator edited in this node's configuration since its `last` start.
    ///
    /// Returns the record to save for the next start, and the stored change, which is `None` if the cluster refused all
    /// edits.
    ///
    /// # Errors
    /// `Conflict` while the nodes use their own files; those of the log.
    pub async fn offer_settings(
        &self,
        last: Option<&LastStart>,
    ) -> Result<(LastStart, Option<SettingsChange>)> {
        let own = &*self.own_values;
        let planned = parking_lot::Mutex::new(None);
        let offered = self.submit_settings(Actor::File, false, |before, draft| {
            before.check_is_in_cluster()?;
            let check = |record: &SettingsRecord, values: &SettingValues| {
                let mut draft = before.draft();
                draft.record.clone_from(record);
                draft.intent.kind = EditKind::File;
                self.apply_and_check(Actor::File, before, &mut draft, values)
            };
            let start = Start {
                own,
                last,
                before,
                check: &check,
            };
            let offer = start.plan(draft);
            draft.intent.kind = EditKind::File;
            let mut change = offer.singles.clone();
            change.extend(&offer.entries);
            *planned.lock() = Some(offer);
            Ok(change)
        });
        let offered = offered.await;
        let Some(mut offer) = planned.into_inner() else {
            return Err(offered
                .err()
                .unwrap_or(Error::Internal("no offer was made".into())));
        };
        let stored = self.settings_store.stored_settings();
        let previous = choose_previous(&mut offer, &offered);
        let Merge {
            change: edits,
            mut held,
            mut start,
        } = offer.merged;
        let earlier = last.cloned().unwrap_or_default();
        let (mut change, refusal) = match offered {
            Ok(change) => (Some(change), offer.refusal),
            Err(refusal) => (None, Some(refusal)),
        };
        start.revision = change
            .as_ref()
            .map_or(stored.record.revision, |change| change.revision);
        match refusal {
            None => {}
            Some(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
                let mut base = earlier.in_view_of(stored.record.decided_at).clone();
                change.take_if(|_| offer.singles.is_empty() && offer.entries.is_empty());
                if change.is_some() {
                    // the next start must take neither these edits for an admin's, nor a conflict for a new edit
                    base.revision = start.revision;
                    let submitted = offer.singles.keys().chain(offer.entries.keys());
                    for key in submitted.chain(&held) {
                        base.copy_digest(key, Some(&start));
                    }
                }
                let is_taken = |key| change.is_some() && offer.singles.contains(key);
                held.extend(edits.keys().filter(|key| !is_taken(*key)).cloned());
                start = LastStart {
                    refusal: Hinted::parse(refusal).without_label(),
                    absent: start.absent.clone(),
                    configuration: start.configuration.clone(),
                    once_decided: Some(Box::new(start)),
                    ..base
                };
            }
            Some(error) => return Err(error),
        }
        let open = open_findings(&earlier, &own.values, (&*stored).into());
        let new = held.into_iter().map(|key| (key, stored.record.revision));
        start.findings = open
            .chain(new)
            .map(|(key, at)| (key.to_string(), at))
            .collect();
        start.previous = previous;
        Ok((start, change))
    }

    /// Whether this node's configuration has edits since its `last` start, including conflicting ones.
    /// Compares with the node's copy of the cluster's settings, and does not ask the leader.
    pub fn has_edited_settings(&self, last: &LastStart) -> bool {
        let own = &self.own_values;
        let stored = self.settings_store.stored_settings();
        let merged = merge(own, Some(last), (&*stored).into());
        let file = FileEntries::new(&own.values, &stored);
        let has_edited_entries = last.previous.as_ref().is_some_and(|previous| {
            let differing = file.list_differing(previous);
            own.has_file() && differing.iter().any(|key| file.is_edited(key, previous))
        });
        has_edited_entries || !merged.change.is_empty() || !merged.held.is_empty()
    }

    /// Reads this node's file again. Returns `start` without its obstacle if another node has applied the same entries.
    pub async fn find_corrected_file(&self, start: &LastStart) -> Option<LastStart> {
        let config = self.own_config.clone();
        let read = tokio::task::spawn_blocking(move || config.read_file_again());
        let own = read.await.ok()?.filter(OwnValues::has_file)?;
        let stored = self.settings_store.stored_settings();
        let file = FileEntries::new(&own.values, &stored);
        let is_applied = file.list_differing(start.previous.as_ref()?).is_empty()
            && file.named().all(|entry| file.owners.get(entry).is_some());
        (is_applied && stored.has_stored_entries()).then(|| LastStart {
            previous: Some(file.to_previous(stored.record.revision)),
            ..start.clone()
        })
    }

    /// Whether the offer of a `start` with unsettled entries is worth repeating, because the upgrade has stored the
    /// entries since, or the cluster has caught up with the file.
    pub fn has_caught_up(&self, start: &LastStart) -> bool {
        let own = &self.own_values;
        let stored = self.settings_store.stored_settings();
        let Some(previous) = &start.previous else {
            return false;
        };
        if !stored.has_stored_entries() || !own.entry_problems.is_empty() {
            return false;
        }
        let file = FileEntries::new(&own.values, &stored);
        let differing = file.list_differing(previous);
        let was_stricter = matches!(previous.standing, Standing::Stricter(_));
        previous.is_before_upgrade
            || differing.is_empty()
            || was_stricter && !file.would_close(&differing)
    }
}

/// The previous file after an offer with this outcome.
fn choose_previous(offer: &mut Offer, outcome: &Result<SettingsChange>) -> Option<PreviousFile> {
    let mut previous = offer.previous.take()?;
    match (offer.next.take(), outcome) {
        (Some(next), Ok(change)) => {
            previous = next;
            previous.revision = change.revision;
        }
        (Some(_), Err(error)) => previous.standing = refused(error),
        (None, _) => {}
    }
    Some(previous)
}
