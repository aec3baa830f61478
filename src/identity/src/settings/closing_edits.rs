//! Closing edits: what a starting node still applies if the cluster refuses the edits of its file as a whole.
//!
//! The node serves in any case, so a mistake in one line must not keep a revocation in another from taking effect.
//! All other edits wait until the file is corrected, because they may depend on the refused one.

use std::collections::BTreeMap;

use sojourn_access::edit::EditKind;
use sojourn_base::config::{AppRole, Member, Setting, SettingValues, Target, ValueKey};
use sojourn_base::error::Result;

use super::Settings;
use crate::actor::Actor;
use crate::settings_store::{Draft, StoredSettings};

impl Settings {
    /// The draft in which a starting node would change `values`. Stores nothing.
    ///
    /// # Errors
    /// `Invalid` or `Conflict` if the cluster would refuse them.
    pub(super) fn plan_at_start(
        &self,
        before: &StoredSettings,
        kind: EditKind,
        values: &SettingValues,
    ) -> Result<Draft> {
        let mut draft = before.draft();
        draft.intent.kind = kind;
        draft.intent.is_startup = true;
        draft.intent.file.clone_from(&self.own_values.values);
        draft.intent.keeps_conditions = kind == EditKind::Command;
        self.apply_and_check(Actor::File, before, &mut draft, values)?;
        Ok(draft)
    }

    /// Those of the `edits` that the cluster accepts together, and that let nobody new in.
    pub(super) fn select_closing(
        &self,
        before: &StoredSettings,
        edits: &SettingValues,
    ) -> SettingValues {
        let mut units: BTreeMap<ValueKey, SettingValues> = BTreeMap::new();
        for (key, value) in edits.iter() {
            let unit = units.entry(name_unit(key, &before.values)).or_default();
            unit.insert(key.clone(), value.clone());
        }
        let mut units: Vec<SettingValues> = units.into_values().collect();
        units.retain(|unit| unit.keys().all(|key| may_close(key, &before.values, edits)));
        let mut accepted = SettingValues::default();
        // an edit may need one that comes after it
        loop {
            let count = units.len();
            self.accept_closing(before, &units, &mut accepted);
            units.retain(|unit| !unit.keys().any(|key| accepted.contains(key)));
            if units.len() == count {
                return accepted;
            }
        }
    }

    /// Adds all `units` if they open nothing, or else tries each half, because a file can have thousands of edits.
    fn accept_closing(
        &self,
        before: &StoredSettings,
        units: &[SettingValues],
        accepted: &mut SettingValues,
    ) {
        let mut values = accepted.clone();
        for unit in units {
            values.extend(unit);
        }
        let draft = self.plan_at_start(before, EditKind::File, &values);
        let report = draft.ok().and_then(|draft| draft.access);
        if report.is_some_and(|report| !report.changes.iter().any(|change| change.opens)) {
            *accepted = values;
        } else if units.len() > 1 {
            let (first, second) = units.split_at(units.len() / 2);
            self.accept_closing(before, first, accepted);
            self.accept_closing(before, second, accepted);
        }
    }
}

/// The same key for all edits that apply together: those of a new table, or the rules for one path.
fn name_unit(key: &ValueKey, cluster: &SettingValues) -> ValueKey {
    if let ValueKey::Rule(target) = key {
        ValueKey::Rule(Target {
            path: target.path.to_ascii_lowercase(),
            ..target.scope.clone().into()
        })
    } else if cluster.contains(&key.table()) {
        key.clone()
    } else {
        key.table()
    }
}

/// Whether the edit of `key` only restricts, or the report of access would show if it does not.
fn may_close(key: &ValueKey, cluster: &SettingValues, edits: &SettingValues) -> bool {
    let is_new_app = key.setting() == Setting::Apps && !cluster.contains(&key.table());
    let is_plain_app = key.member().is_none() || key.has_role(AppRole::Profile);
    if matches!(key, ValueKey::Rule(_)) || key.is_own_access() || (is_new_app && is_plain_app) {
        return true;
    }
    if key.member() == Some(Member::GroupMembers) {
        let [old, new] = [cluster, edits].map(|values| values.texts(key).unwrap_or_default());
        return new.iter().all(|address| old.contains(address));
    }
    // from the laxest choice to the strictest, without the default
    let choices = if *key == ValueKey::Setting(Setting::UsersSignup) {
        ["invite", "closed"]
    } else if *key == ValueKey::Setting(Setting::UsersMfa) {
        ["admins", "required"]
    } else {
        return false;
    };
    let [old, new] = [cluster, edits].map(|values| {
        choices
            .iter()
            .position(|choice| *choice == values.text(key))
    });
    new > old
}
