//! Upgrade: the pages that are decided differently once the cluster writes the newest format.

use sojourn_base::config::{SettingValues, SettingsProblem};
use sojourn_base::error::Result;
use sojourn_store::state::format;

use super::{AccessChange, Snapshot, list_rules, report};
use crate::invalid_setting;
use crate::table::Table;

/// Who gains and who loses access when the cluster is upgraded from the format of its `table` to the newest.
pub fn list_upgrade_changes(values: &SettingValues, table: &Table) -> Vec<AccessChange> {
    if table.format >= format::SHARED_HOSTS {
        return Vec::new();
    }
    let upgraded = Table::of(values);
    let keys = table.rows.differences(&upgraded.rows);
    let before = Snapshot::new(table, &table.apps);
    let after = Snapshot::new(&upgraded, &upgraded.apps);
    report::compare(&before, &after, &list_rules(&keys).collect()).changes
}

/// Refuses `changes` that open a page only because an older format ignores a rule or an app there.
pub(super) fn check_gains(
    changes: &[AccessChange],
    values: &SettingValues,
    table: &Table,
) -> Result<()> {
    // a new client is always a gain, and its sign-in also depends on earlier formats
    let is_client = |name| table.app(name).is_some_and(|app| app.is_client());
    let gains = changes
        .iter()
        .filter(|change| change.opens && !change.app().is_some_and(is_client));
    for later in list_upgrade_changes(values, table) {
        if later.closes && gains.clone().any(|gain| gain.target == later.target) {
            let problem = SettingsProblem::new(
                format!(
                    "until the upgrade is complete, this change would open {} to {}, instead of {}",
                    later.target, later.before, later.after
                ),
                "complete the upgrade first; `sojourn cluster upgrade --check` says what it waits for",
            );
            return Err(invalid_setting("", problem));
        }
    }
    Ok(())
}
