//! Undo checks: what an undo may not take back.
//!
//! An undo that removes an app or a group also gets the warning or the refusal of that removal.

use sojourn_base::config::{AppConfig, Collection, Member, SettingValues, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::app_access::closed_error;
use super::{Settings, plan_undo};
use crate::settings_store::{FindingKind, SettingsFinding, SettingsRevision, StoredSettings};

impl Settings {
    /// Refuses to undo the addition of a group that would stay, because accounts, rules or invitations name it.
    ///
    /// An undo that also takes back other values has an effect, and is not refused.
    pub(super) async fn check_undo_takes_effect(&self, revision: Option<u64>) -> Result<()> {
        self.log.refresh().await?;
        let before = self.settings_store.stored_settings();
        // the undo itself reports this error, after it has checked the permission
        let Ok(undo) = plan_undo(&before, &mut before.draft(), revision) else {
            return Ok(());
        };
        let Some(name) = find_removed_group(&undo) else {
            return Ok(());
        };
        let group = self.show_group(name).await?;
        if group.members > 0 {
            let message = text!("refusal-group-members", count = group.members);
            return Err(Error::Conflict(message));
        }
        if let Some(rule) = group.rules.first() {
            let message = text!("refusal-group-in-rule", target = rule.door.clone());
            return Err(Error::Conflict(message));
        }
        self.check_nobody_is_invited(name).await
    }
}

/// Refuses to undo a change of entries from before the upgrade, or the upgrade itself. Those values meant something else.
pub(super) fn check_is_after_migration(
    before: &StoredSettings,
    change: &SettingsRevision,
) -> Result<()> {
    let is_after = before.has_stored_entries() && change.revision > before.entries_since();
    let is_single_value = |key: &str| {
        key.parse::<ValueKey>()
            .is_ok_and(|key| key.entry().is_none())
    };
    if is_after
        || change
            .values
            .iter()
            .all(|value| is_single_value(&value.key))
    {
        return Ok(());
    }
    let why = "this change of apps or rules cannot be undone, because the upgrade has converted them\n\
               hint: set the values again; `sojourn settings history` shows them, and `sojourn cluster upgrade` \
               completes an upgrade";
    Err(Error::Conflict(why.into()))
}

/// Refuses an undo that would close or open an app. A removed app comes back as it was when it was last removed.
pub(super) fn check_keeps_closed(
    before: &StoredSettings,
    undo: &SettingValues,
    revision: u64,
) -> Result<()> {
    for key in undo.keys() {
        let table = key.table();
        let closed = Member::AppClosed.of(key.name());
        if *key == closed && !undo.contains(&table) {
            return Err(closed_error(key.name()));
        }
        let is_app = matches!(table, ValueKey::Table(Collection::Apps, _));
        let comes_back = is_app && undo.sets(&table) && !before.values.contains(&table);
        if comes_back && before.record.changed_at(&closed) > revision {
            let message = text!("refusal-settings-changed-again", key = closed.to_string());
            return Err(Error::Conflict(message));
        }
    }
    Ok(())
}

/// The name of the group whose removal is all that `undo` does.
fn find_removed_group(undo: &SettingValues) -> Option<&str> {
    let name = undo.keys().next()?.name();
    let table = Collection::Groups.of(name);
    let description = Member::GroupDescription.of(name);
    let is_of_group = |key: &ValueKey| *key == table || *key == description;
    let is_removed = undo.contains(&table) && !undo.sets(&table);
    (is_removed && undo.keys().all(is_of_group)).then_some(name)
}

/// Warns of each app that loses its connection to Sojourn by `undo`.
pub(super) fn warn_of_cut_off_apps(
    before: &StoredSettings,
    undo: &SettingValues,
) -> Vec<SettingsFinding> {
    let mut values = before.values.clone();
    values.apply(undo);
    let remaining = values.to_apps();
    let mut findings = Vec::new();
    for app in &before.entries().apps {
        let mut losses = list_possible_losses(app);
        if let Some(after) = remaining.iter().find(|other| other.name == app.name) {
            let kept = list_possible_losses(after);
            losses.retain(|loss| !kept.contains(loss));
        }
        if !losses.is_empty() {
            findings.push(SettingsFinding::new(
                FindingKind::UnsafeValue,
                format!("the app {} is cut off: {}", app.name, losses.join("; ")),
                "you can undo the undo, which connects it again",
            ));
        }
    }
    findings
}

/// What happens if the app loses each of the connections that it has.
fn list_possible_losses(app: &AppConfig) -> Vec<&'static str> {
    let connection = &app.connection;
    let losses = [
        (connection.needs_secret(), "its secret stops working"),
        (
            connection.uses_redis(),
            "it can no longer use its sessions and other keys, which stay until they expire",
        ),
        (connection.signs_people_in(), "nobody can sign in to it"),
        (connection.machine, "it gets no more tokens"),
        (app.route.is_some(), "the built-in proxy stops serving it"),
    ];
    losses
        .into_iter()
        .filter_map(|(is_connected, loss)| is_connected.then_some(loss))
        .collect()
}
