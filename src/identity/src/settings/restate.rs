//! Restate: stores the converted apps and rules of an earlier release, which are in effect already.

use std::sync::Arc;

use sojourn_access::EditKind;
use sojourn_access::impact::AccessReport;
use sojourn_base::config::ValueKey;
use sojourn_base::error::Result;

use super::Settings;
use super::file_checks::check_is_readable;
use crate::actor::Actor;
use crate::settings_store::conversion;
use crate::settings_store::old_settings::OldSettings;

impl Settings {
    /// The settings that wait for their conversion, if there are any.
    pub fn old_settings(&self) -> Option<Arc<OldSettings>> {
        self.settings_store.stored_settings().old.clone()
    }

    /// Stores the converted entries, unless that was done.
    ///
    /// # Errors
    /// Those of the log; `Unavailable` until the format was raised.
    pub async fn store_converted(&self) -> Result<()> {
        self.log.refresh().await?;
        self.log.check_upgraded()?;
        // without settings, any write would become the first ones
        if self.settings_store.stored_settings().has_stored_entries() {
            return Ok(());
        }
        let written = self
            .settings_store
            .write_settings(Actor::File, |before, draft| {
                draft.access = Some(AccessReport::default());
                if before.has_stored_entries() {
                    return Ok(());
                }
                if let Some(old) = &before.old {
                    self.settings_store
                        .note_copies(old, &before.values, &mut draft.record);
                }
                conversion::store(before, &mut draft.record)
            });
        written.await.map(drop)
    }

    /// Gives an old cluster its first settings: this node's file and the records of apps, as their release meant them.
    ///
    /// Does nothing if the cluster has settings. A dry run also works before the format was raised.
    ///
    /// # Errors
    /// `Invalid` or `Conflict` if the configuration does not fit the cluster's apps; those of the log.
    pub async fn found_converted(&self, is_dry_run: bool) -> Result<()> {
        self.log.refresh().await?;
        if self.settings_store.stored_settings().is_in_cluster() {
            return Ok(());
        }
        check_is_readable(&self.own_config)?;
        let founded = self.submit_settings(Actor::File, is_dry_run, |before, draft| {
            draft.intent.kind = EditKind::File;
            let own = &self.own_values.values;
            let old = OldSettings::of_file(own, &before.values);
            let values = self.settings_store.convert(&old);
            if !before.is_in_cluster() {
                self.settings_store
                    .note_copies(&old, &values, &mut draft.record);
            }
            let is_new =
                |key: &ValueKey| own.contains(key) || !values.agrees_with(&before.values, key);
            Ok(values.select(|key| !before.is_in_cluster() && is_new(key)))
        });
        founded.await.map(drop)
    }
}
