//! Restored start: what a node that starts from a backup does with its configuration file.
//!
//! Nothing says whether the file is older than the backup, or newer. So the node takes the file's apps and rules by
//! itself only if nobody gains access by them, and no app is removed. Otherwise an operator chooses. Single values stay
//! as in the backup, and `status` names those that the file has edited since.

use std::collections::BTreeSet;

use sojourn_access::entries::target_of_url;
use sojourn_access::impact::{ACCEPT_GAINS_FIELD, AccessChange};
use sojourn_access::{AccessEntries, EditKind};
use sojourn_base::config::{SettingValues, Target, ValueKey};
use sojourn_base::error::{Error, Result};

use super::Settings;
use super::apply::list_replaced;
use super::file_checks::check_is_readable;
use super::file_entries::FileEntries;
use super::last_start::LastStart;
use super::merge::{Cluster, merge, open_findings};
use super::previous_file::{PreviousFile, choose_revision};
use super::views::SettingsChange;
use crate::actor::Actor;

/// What the apps and rules of a node's file change in a backup.
#[derive(Debug, Clone, Default)]
pub struct FileEffects {
    pub access: Vec<AccessChange>,
    pub removed_apps: Vec<String>,
    /// Whether anybody gains access. An app that only moves admits nobody new.
    pub has_gains: bool,
}

impl FileEffects {
    /// Whether only an operator can choose between the file and the backup.
    pub fn needs_choice(&self) -> bool {
        self.has_gains || !self.removed_apps.is_empty()
    }
}

impl Settings {
    /// Replaces the apps and rules that files own by those of this node's file, and reports the effects.
    /// `backup` is the start that the backup remembers. Released entries stay as they are.
    ///
    /// # Errors
    /// `Invalid` or `Conflict` if the cluster refuses them; those of the log.
    pub async fn take_file_entries(
        &self,
        backup: Option<&LastStart>,
        is_dry_run: bool,
    ) -> Result<FileEffects> {
        check_is_readable(&self.own_config)?;
        let own = &self.own_values.values;
        let submit = |is_dry_run: bool, accepts_gains: bool| {
            self.submit_settings(Actor::File, is_dry_run, move |before, draft| {
                before.check_is_in_cluster()?;
                draft.intent.kind = EditKind::File;
                draft.intent.accepts_gains = accepts_gains;
                // if anybody gains access, the operator has to choose the file anyway
                draft.intent.accepts_lifted_restrictions = true;
                let file = FileEntries::new(own, before);
                let mut entries = list_replaced(&file, own, backup);
                let named = file.named().filter(|entry| !file.is_released(entry));
                entries.extend(named.filter(|entry| file.differs(entry)).cloned());
                if before.has_stored_entries() {
                    file.claim(&mut draft.record);
                }
                Ok(file.to_change(&entries))
            })
        };
        let tried = submit(true, false).await;
        let has_unsafe_move =
            matches!(tried, Err(Error::Invalid { field, .. }) if field == ACCEPT_GAINS_FIELD);
        let stored = self.settings_store.stored_settings();
        let change = submit(is_dry_run, true).await?;
        Ok(FileEffects {
            has_gains: has_unsafe_move || has_gains(&change, stored.entries(), own),
            removed_apps: list_removed_apps(&change),
            access: change.access,
        })
    }

    /// Closes the URLs that this node's file gives to apps, if the restored cluster has no entry there.
    ///
    /// A proxy may already serve the app at such a URL, where a wildcard or an outer app would decide about it.
    /// Returns the closed URLs.
    ///
    /// # Errors
    /// `Invalid` or `Conflict` if the cluster refuses the rules, as before its upgrade; those of the log.
    pub async fn close_urls_of_file(&self) -> Result<Vec<Target>> {
        let stored = self.settings_store.stored_settings();
        if !stored.is_in_cluster() {
            return Ok(Vec::new());
        }
        let file = FileEntries::new(&self.own_values.values, &stored);
        let no_file = PreviousFile::default();
        let rules = file.close_new_urls(&file.list_differing(&no_file), &no_file);
        if !rules.is_empty() {
            let closed = self.submit_settings(Actor::File, false, |_, draft| {
                draft.intent.kind = EditKind::File;
                Ok(rules.clone())
            });
            closed.await?;
        }
        Ok(rules.rules().map(|(url, _)| url.clone()).collect())
    }

    /// The record of a restored node's first start. It has the present configuration, so the node submits no edit.
    ///
    /// Unless the choice between the file and the backup `is_decided`, `status` fails if the file admits fewer people.
    pub fn record_restored_start(&self, backup: Option<&LastStart>, is_decided: bool) -> LastStart {
        let own = &self.own_values;
        let stored = self.settings_store.stored_settings();
        let revision = stored.record.revision;
        let cluster = Cluster::from(&*stored);
        let edited = backup.and_then(|backup| backup.list_edited(own));
        let known = backup.filter(|_| edited.is_some());
        let merged = merge(own, known, cluster);
        let open = known.map(|backup| open_findings(backup, &own.values, cluster));
        let new = edited.unwrap_or(merged.held).into_iter();
        let findings = open
            .into_iter()
            .flatten()
            .chain(new.map(|key| (key, revision)));
        let file = FileEntries::new(&own.values, &stored);
        let mut previous = file.to_previous(choose_revision(own, revision));
        previous.is_assumed = !is_decided;
        if !is_decided {
            previous.add_unknown(list_replaced(&file, &own.values, backup));
        }
        // a missing file must not become the previous one, or its return would look like an edit of every entry
        let is_missing = !own.has_file() && merged.start.has_entries();
        LastStart {
            revision,
            findings: findings.map(|(key, at)| (key.to_string(), at)).collect(),
            previous: (!is_missing).then_some(previous),
            ..merged.start
        }
    }
}

/// Whether a change opens anything but the new URLs of the apps that the `file` has moved.
fn has_gains(change: &SettingsChange, backup: &AccessEntries, file: &SettingValues) -> bool {
    let file = AccessEntries::of(file);
    let moved = file.apps.iter().filter(|app| {
        let earlier = backup.app(&app.name).and_then(target_of_url);
        earlier.is_some_and(|earlier| Some(earlier) != target_of_url(app))
    });
    let moved: BTreeSet<&str> = moved.map(|app| app.name.as_str()).collect();
    let is_of_moved_app = |gain: &AccessChange| {
        let owners = Target::parse(&gain.target).map(|target| file.owners(&target));
        gain.app().is_none()
            && owners.is_ok_and(|owners| owners.iter().any(|name| moved.contains(name)))
    };
    let mut gains = change.access.iter().filter(|access| access.opens);
    gains.any(|gain| !is_of_moved_app(gain))
}

fn list_removed_apps(change: &SettingsChange) -> Vec<String> {
    let removed = change.values.iter().filter(|value| value.after.is_null());
    let keys = removed.filter_map(|value| value.key.parse::<ValueKey>().ok());
    keys.filter(|key| matches!(key, ValueKey::Table(..)))
        .map(|key| key.name().to_owned())
        .collect()
}
