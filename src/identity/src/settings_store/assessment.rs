//! Assessment: completes a draft, finds its impact on access, and narrows its leftovers.

use sojourn_access::edit::{EditKind, Intent};
use sojourn_access::impact::{self, AccessReport};
use sojourn_access::invalid_setting;
use sojourn_access::table::Table;
use sojourn_base::config::{Member, SettingValues, SettingsProblem};
use sojourn_base::error::Result;

use super::leftovers::Leftovers;
use super::narrowing::NO_GROUPS;
use super::{Draft, SettingsStore, StoredSettings, secrets_of_files};
use crate::actor::Actor;

impl SettingsStore {
    /// Completes a draft and finds its impact, unless that was done.
    ///
    /// # Errors
    /// Those of [`impact::assess`], and `Invalid` for a `via` without a node.
    pub(crate) fn assess_impact(&self, before: &StoredSettings, draft: &mut Draft) -> Result<()> {
        if draft.access.is_some() {
            return Ok(());
        }
        self.bind_via(before, draft)?;
        let intent = &mut draft.intent;
        intent.is_first = !before.is_in_cluster();
        intent.old_rules = before.list_old_rules();
        if intent.kind == EditKind::Command && !before.table().apps.is_empty() {
            intent.file.clone_from(&self.own_values.values);
        }
        let earlier = self.read_leftovers(before);
        draft.access = Some(assess(before, &earlier, &mut draft.values, intent)?);
        check_takes_over_groups(draft)?;
        secrets_of_files::follow(before, draft);
        let mut leftovers = earlier.clone();
        leftovers.follow(before, draft);
        if narrow_draft(&mut leftovers, before, draft) || leftovers != earlier {
            leftovers.write(&mut draft.record);
        }
        Ok(())
    }

    /// Narrows the leftovers that changes by an earlier version have missed.
    ///
    /// # Errors
    /// Those of the log.
    pub async fn narrow_leftovers(&self) -> Result<()> {
        self.log.refresh().await?;
        let stored = self.stored_settings();
        let mut leftovers = self.read_leftovers(&stored);
        if leftovers.narrow(&mut stored.values.clone()) {
            // every write narrows them
            self.write_settings(Actor::File, |_, _| Ok(())).await?;
        }
        Ok(())
    }

    pub(crate) fn read_leftovers(&self, stored: &StoredSettings) -> Leftovers {
        Leftovers::read(stored, &self.own_values.values)
    }
}

/// Completes `values`. What a restore has closed does not refuse a `--replace` that the backup itself accepts.
fn assess(
    before: &StoredSettings,
    leftovers: &Leftovers,
    values: &mut SettingValues,
    intent: &Intent,
) -> Result<AccessReport> {
    let replaces_restore = intent.kind == EditKind::Replace && !leftovers.undecided.is_empty();
    let asked = replaces_restore.then(|| values.clone());
    let assessed = impact::assess(&before.values, before.table(), values, intent);
    let (Err(_), Some(asked)) = (&assessed, asked) else {
        return assessed;
    };
    let mut backup = before.values.clone();
    backup.apply(&leftovers.list_backup_values(before));
    *values = asked;
    let mut report = impact::assess(&backup, &Table::of(&backup), values, intent)?;
    report.compare_again(before.table(), Table::of(values));
    Ok(report)
}

/// Refuses an app that would take its groups from the record of a dropped app that admits nobody.
fn check_takes_over_groups(draft: &Draft) -> Result<()> {
    let mut names = draft.values.names_with(Member::AppGroups);
    let Some(name) = names.find(|name| {
        let key = Member::AppGroups.of(name);
        draft.values.text(&key) == NO_GROUPS && !draft.intent.entered.sets(&key)
    }) else {
        return Ok(());
    };
    let problem = SettingsProblem::new(
        format!(
            "the app {name} needs groups, because the record of a dropped app closes its URL to everyone"
        ),
        "name them with --allow, or with groups in the file; `sojourn app list` shows the record",
    );
    Err(invalid_setting("groups", problem))
}

/// Narrows the leftovers in an assessed draft, and adds that to its report. Returns whether any has changed.
fn narrow_draft(leftovers: &mut Leftovers, before: &StoredSettings, draft: &mut Draft) -> bool {
    let intent = &draft.intent;
    let has_narrowed = leftovers.narrow(&mut draft.values);
    let has_records = intent.kind == EditKind::Replace && !draft.vacated.is_empty();
    let Some(report) = draft
        .access
        .as_mut()
        .filter(|_| has_narrowed || has_records)
    else {
        return false;
    };
    let table = Table::of(&draft.values);
    draft
        .findings
        .extend(leftovers.describe_dropped_apps(&table));
    if has_narrowed {
        report.compare_again(before.table(), table);
    }
    has_narrowed
}
