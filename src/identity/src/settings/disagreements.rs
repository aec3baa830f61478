//! Disagreements: where a node's configuration and the cluster's settings differ, for `sojourn status`.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sojourn_base::config::{Member, OwnValues, SettingValues, ValueKey};

use super::Settings;
use super::file_entries::{FileEntries, list_keys};
use super::last_start::LastStart;
use super::merge::{Cluster, open_findings};
use crate::settings_store::StoredSettings;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Disagreements {
    /// Edits of single values that the cluster did not take.
    pub conflicts: Vec<Conflict>,
    /// Why the cluster refused the edits as a whole. Empty if it did not, as when it merely has newer
    /// values.
    pub refusal: String,
    /// Keys that were deleted from the file but are still in the cluster, such as `providers.google`.
    pub vanished: Vec<String>,
    /// Keys whose file, variable or flag is missing on this node. The cluster keeps their values.
    pub absent: Vec<String>,
    /// Values of the file that differ from the cluster's without a conflict, as after an admin's later
    /// change.
    pub drift: Vec<Conflict>,
    /// Cluster-wide values that do not suit this node, and secrets that it cannot decrypt.
    pub problems: Vec<String>,
    /// Why the apps and rules of the file are not in effect. Empty if they are, or if they only drift.
    pub obstacle: String,
    /// Where those apps and rules differ from the cluster's.
    pub waiting: Vec<Conflict>,
    /// The apps that `sojourn app close` has closed.
    pub closed_apps: Vec<String>,
    /// Whether the upgrade has yet to store the entries. Until then, even a dry run cannot change one.
    pub is_before_upgrade: bool,
}

impl Disagreements {
    /// What to do about the apps and rules that wait.
    pub fn hint_for_waiting(&self) -> &'static str {
        if self.is_before_upgrade {
            "first complete the upgrade with `sojourn cluster upgrade`; then `sojourn settings diff FILE` shows who \
             gains and who loses by the file, and `sojourn settings apply FILE` applies it"
        } else {
            "if the file is outdated, copy the current one to that node, and restart it; otherwise correct any error, and \
             then, on that node, `sojourn settings diff FILE` shows who gains and who loses by it, and `sojourn settings \
             apply FILE` applies it"
        }
    }

    /// What to do about values that only drift.
    pub fn hint_for_drift(&self) -> &'static str {
        if self.is_before_upgrade {
            "after `sojourn cluster upgrade`, `sojourn settings diff FILE` compares the cluster with a file"
        } else {
            "`sojourn settings diff FILE` compares the cluster with a file as it is now"
        }
    }
}

/// A key whose value in a node's file differs from the cluster's, with both values. Secrets are hidden.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Conflict {
    pub key: String,
    pub file: Json,
    pub cluster: Json,
}

impl Conflict {
    fn of(key: &ValueKey, own: &SettingValues, cluster: &SettingValues) -> Self {
        Self {
            key: key.to_string(),
            file: key.show(own.get(key)),
            cluster: key.show(cluster.get(key)),
        }
    }
}

impl Settings {
    /// Lists where this node's configuration and the cluster's settings disagree, for `sojourn status`.
    /// `start` is the result of [`Settings::offer_settings`]. While that is `None`, no values are compared.
    pub fn find_disagreements(&self, start: Option<&LastStart>) -> Disagreements {
        let stored = self.settings_store.stored_settings();
        let mut found = Disagreements::default();
        if let Some(start) = start {
            found = compare_singles(start, &self.own_values.values, (&*stored).into());
            compare_entries(start, &self.own_values, &stored, &mut found);
        }
        let unreadable = stored.unreadable.iter();
        let unreadable = unreadable.map(|key| format!("{key} cannot be decrypted; enter it again"));
        let active = self.config.load();
        let problems = active.problems.iter().map(|it| it.message.clone());
        found.problems = problems.chain(unreadable).collect();
        let closed = stored.values.names_with(Member::AppClosed);
        found.closed_apps = closed.map(str::to_owned).collect();
        found.is_before_upgrade = !stored.has_stored_entries();
        found
    }
}

fn compare_singles(start: &LastStart, own: &SettingValues, cluster: Cluster<'_>) -> Disagreements {
    let findings: BTreeSet<ValueKey> = open_findings(start, own, cluster).map(|it| it.0).collect();
    let absent = start.absent.iter().filter_map(|(name, since)| {
        let key: ValueKey = name.parse().ok()?;
        let is_implied =
            key.member().is_some() && start.absent.contains_key(&key.table().to_string());
        let variable = start.variable_of(name).filter(|it| !it.is_empty());
        let text = variable.map_or_else(|| name.clone(), |it| format!("{name} (from {it})"));
        (!is_implied && cluster.misses(&key, *since)).then_some(text)
    });
    // a table that the cluster lacks says it all
    let is_named =
        |key: &&ValueKey| key.member().is_none() || cluster.values.contains(&key.table());
    let differing = own
        .keys()
        .filter(is_named)
        .filter(|key| key.entry().is_none() && cluster.differs(own, key));
    let (conflicts, drift): (Vec<_>, Vec<_>) = differing.partition(|key| findings.contains(key));
    let describe = |key: &ValueKey| Conflict::of(key, own, cluster.values);
    let vanished = findings.iter().filter(|key| !own.contains(key));
    Disagreements {
        conflicts: conflicts.into_iter().map(describe).collect(),
        refusal: start.refusal.clone(),
        vanished: vanished.map(ValueKey::to_string).collect(),
        absent: absent.collect(),
        drift: drift.into_iter().map(describe).collect(),
        ..Disagreements::default()
    }
}

fn compare_entries(
    start: &LastStart,
    own: &OwnValues,
    stored: &StoredSettings,
    found: &mut Disagreements,
) {
    let Some(previous) = &start.previous else {
        return;
    };
    let obstacle = previous.standing.obstacle();
    if !own.entry_problems.is_empty() || !own.has_file() {
        obstacle.unwrap_or_default().clone_into(&mut found.obstacle);
        return;
    }
    let (file, cluster) = (&own.values, &stored.values);
    let mut differences = Vec::new();
    for entry in FileEntries::new(file, stored).list_differing(previous) {
        let is_in_both = file.contains(&entry) && cluster.contains(&entry);
        let keys = list_keys(&entry)
            .filter(|key| (is_in_both || *key == entry) && !file.agrees_with(cluster, key));
        differences.extend(keys.map(|key| Conflict::of(&key, file, cluster)));
    }
    match obstacle {
        Some(obstacle) if !differences.is_empty() => {
            obstacle.clone_into(&mut found.obstacle);
            found.waiting = differences;
        }
        // first, because `status` names only a few
        Some(_) | None => found.drift = [differences, std::mem::take(&mut found.drift)].concat(),
    }
}
