//! Edits: what a restored node's file has changed since the backup.
//!
//! A backup has the last start of the node that made it. Whatever else differs from the file is the work of admins, and
//! stays. A backup of an earlier version has no last start, so there the whole file is taken to be new.

use std::collections::BTreeSet;

use sojourn_access::entries::target_of_url;
use sojourn_base::config::{Member, RuleScope, SettingValues, Target, Value, ValueKey};

use crate::settings::apply::replace_rivals;
use crate::settings::merge::{Cluster, merge, select_or_unset, unit_of};
use crate::settings::startup_file::open_findings;
use crate::settings::{LastStart, Settings};
use crate::settings_store::StoredSettings;

/// The settings of the `backup`, with the `edited` keys as the `file` has them.
pub(super) fn apply_edits(
    backup: &StoredSettings,
    file: &SettingValues,
    edited: &BTreeSet<ValueKey>,
) -> SettingValues {
    let mut keys = edited.clone();
    for key in edited {
        keys.extend(list_outranking(key, backup));
        if file.contains(key) {
            keys.extend(unit_of(key, file, &backup.values));
        }
    }
    let mut change = select_or_unset(file, &keys);
    replace_rivals(&backup.values, &mut change);
    let mut values = backup.values.clone();
    values.apply(&change);
    // a new app takes the place of a removed one
    let apps = change.to_apps();
    let urls: Vec<Target> = apps.iter().filter_map(target_of_url).collect();
    for app in backup.table().hosts.values().flatten() {
        if app.is_removed && urls.contains(&app.url) {
            values.set(&app.removed_key(), Value::UNSET);
        }
    }
    values
}

/// The keys with which an admin may have hidden an edit of `key`: the rule for an app's URL or sign-in outranks the app's
/// groups, and these outrank the rule for its host.
fn list_outranking(key: &ValueKey, backup: &StoredSettings) -> Vec<ValueKey> {
    let table = backup.table();
    if let ValueKey::Rule(target) = key {
        if let RuleScope::App(name) = &target.scope {
            return vec![Member::AppGroups.of(name)];
        }
        let apps = table.source_apps(target).into_iter();
        return apps.map(|app| app.groups_key()).collect();
    }
    let is_restriction = key
        .member()
        .and_then(Member::aspect)
        .is_some_and(|aspect| aspect.is_condition() || aspect.member() == Member::AppGroups);
    let Some(app) = table.app(key.name()).filter(|_| is_restriction) else {
        return Vec::new();
    };
    let sign_in = RuleScope::of_app(&app.name).map(Target::from);
    let entries = target_of_url(app).into_iter().chain(sign_in);
    let mut keys: Vec<ValueKey> = entries.map(ValueKey::Rule).collect();
    // a new condition leaves an admin's groups alone, but a public rule would hide it
    if key.member() != Some(Member::AppGroups) {
        keys.retain(
            |key| matches!(backup.values.get(key), Some(Value::Rule(rule)) if rule.is_public()),
        );
    }
    keys
}

impl Settings {
    /// The record of a restored node's first start, after [`Settings::close_after_restore`].
    ///
    /// It has the present configuration, so the node submits no edit. `status` reports those that are not in effect.
    /// `None` for the backup of an earlier version.
    pub fn record_restored_start(&self, backup: &LastStart) -> Option<LastStart> {
        let own = &self.own_values;
        let stored = self.settings_store.stored_settings();
        let edited = backup.list_unseen(own, &stored.record)?;
        let cluster = Cluster::from(&*stored);
        let mut start = merge(own, Some(backup), cluster).start;
        start.revision = stored.record.revision;
        let new = edited.into_iter().map(|key| (key, stored.record.revision));
        start.findings = open_findings(backup, &own.values, cluster)
            .chain(new)
            .map(|(key, at)| (key.to_string(), at))
            .collect();
        Some(start)
    }
}
