//! Restate: stores the same access by other values, as when a host's rule becomes the groups of its app.
//!
//! The values keep the revisions of those that they replace. So a node's file conflicts with them only where it would
//! have conflicted before.

use std::collections::BTreeSet;

use sojourn_access::impact::AccessReport;
use sojourn_access::table::Table;
use sojourn_base::config::{SettingValues, Target};
use sojourn_base::error::Result;

use super::Settings;
use super::merge::Cluster;
use crate::actor::Actor;

/// The settings before they are restated.
pub struct StoredAccess<'a> {
    pub values: &'a SettingValues,
    pub table: &'a Table,
    /// The rules for apps and their hosts that were stored before apps had groups of their own.
    pub old_rules: BTreeSet<Target>,
    /// This node's configuration.
    pub file: &'a SettingValues,
}

impl Settings {
    /// Stores the values that `restate` returns, unless they give another access table.
    ///
    /// # Errors
    /// `Invalid` if the settings get too large; those of the log.
    pub async fn restate_access(
        &self,
        restate: fn(&StoredAccess<'_>) -> SettingValues,
    ) -> Result<()> {
        self.log.refresh().await?;
        if !self.settings_store.stored_settings().is_in_cluster() {
            // any write would become the cluster's first settings
            return Ok(());
        }
        let written = self
            .settings_store
            .write_settings(Actor::File, |before, draft| {
                let table = before.table();
                let values = restate(&StoredAccess {
                    values: &before.values,
                    table,
                    old_rules: before.list_old_rules(),
                    file: &self.own_values.values,
                });
                if Table::of(&values).rows.differences(&table.rows).is_empty() {
                    for key in before.values.differences(&values) {
                        let revision = Cluster::from(before).changed_at(&key);
                        draft.restated.insert(key, revision);
                    }
                    draft.values = values;
                }
                // no edit is left to complete
                draft.access = Some(AccessReport {
                    rows: table.rows.clone(),
                    ..AccessReport::default()
                });
                Ok(())
            });
        written.await.map(drop)
    }
}
