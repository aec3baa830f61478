//! Owners: which apps and rules belong to a configuration file, and the check that nothing else changes them.
//!
//! A file owns the rules that it names, and the access of its apps (see [`ValueKey::entry`]). The cluster does not know
//! which file that is, because all nodes are meant to have the same one.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_access::{AccessEntries, EditKind};
use sojourn_base::config::{Collection, Policy, Target, Value, ValueKey};
use sojourn_base::error::{Error, Result};

use super::record::SettingsRecord;
use super::stored::{Draft, StoredSettings};

const NOTE: &str = "owners";

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Owner {
    File,
    /// `sojourn settings release` has handed it to the cluster, so starts ignore it.
    Released,
}

/// The owners of entries, by their keys. What a command has added has none.
#[derive(Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Owners(BTreeMap<String, Owner>);

impl Owners {
    /// Parses the owners of all entries, so call it outside of loops.
    pub fn read(record: &SettingsRecord) -> Self {
        record.read_note(NOTE)
    }

    pub fn write(&self, record: &mut SettingsRecord) {
        if *self != Self::read(record) {
            record.write_note(NOTE, self);
        }
    }

    pub fn get(&self, entry: &ValueKey) -> Option<Owner> {
        self.0.get(&entry.to_string()).copied()
    }

    pub fn set(&mut self, entry: &ValueKey, owner: Owner) {
        self.0.insert(entry.to_string(), owner);
    }

    pub fn is_file(&self, entry: &ValueKey) -> bool {
        self.get(entry) == Some(Owner::File)
    }

    /// Whether `key` is part of an entry that a file owns.
    pub fn is_owned_by_file(&self, key: &ValueKey) -> bool {
        key.entry().is_some_and(|entry| self.is_file(&entry))
    }

    /// The entries that files own.
    pub fn of_files(&self) -> impl Iterator<Item = ValueKey> {
        let owned = self.0.iter().filter(|(_, owner)| **owner == Owner::File);
        owned.filter_map(|(key, _)| key.parse().ok())
    }
}

pub(crate) fn list_file_rules(record: &SettingsRecord) -> BTreeSet<Target> {
    let mut targets = BTreeSet::new();
    for entry in Owners::read(record).of_files() {
        if let ValueKey::Rule(target) = entry {
            targets.insert(target);
        }
    }
    targets
}

pub(crate) fn list_file_apps(record: &SettingsRecord) -> BTreeSet<String> {
    let owners = Owners::read(record);
    let apps = owners
        .of_files()
        .filter(|entry| matches!(entry, ValueKey::Table(..)));
    apps.map(|app| app.name().to_owned()).collect()
}

/// # Errors
/// `Conflict` if a command or an undo changes an entry that a file owns.
pub(crate) fn check_entered(before: &StoredSettings, draft: &Draft) -> Result<()> {
    if draft.intent.kind == EditKind::File {
        return Ok(());
    }
    let keys = before.values.differences(&draft.values);
    let entries: BTreeSet<ValueKey> = keys.iter().filter_map(ValueKey::entry).collect();
    if entries.is_empty() {
        return Ok(());
    }
    let owners = Owners::read(&before.record);
    for entry in &entries {
        if owners.is_file(entry) {
            return Err(owned_error(entry));
        }
        if let ValueKey::Rule(target) = entry
            && draft.intent.entered.sets(entry)
            && let Some(app) = find_joined_app(before.entries(), target, &owners)
        {
            return Err(owned_error(&app));
        }
    }
    Ok(())
}

/// Checks a draft after its assessment, and forgets the owners of the entries that it removes.
///
/// # Errors
/// Those of [`check_entered`]; `Conflict` if an app would change a file's rule for exactly its URL.
pub(crate) fn follow(before: &StoredSettings, draft: &mut Draft) -> Result<()> {
    check_entered(before, draft)?;
    let keys = before.values.differences(&draft.values);
    let entered = &draft.intent.entered;
    let entries: BTreeSet<ValueKey> = keys.iter().filter_map(ValueKey::entry).collect();
    if entries.is_empty() {
        return Ok(());
    }
    let is_of_file = draft.intent.kind == EditKind::File;
    if !is_of_file {
        check_joined_rules(before, draft, &entries)?;
    }
    // the first settings of an older cluster also have what its commands and its migration have added
    let is_new_cluster = !before.is_in_cluster() && !before.has_old_data;
    let mut owners = Owners::read(&draft.record);
    for entry in &entries {
        // a closed rule may take the place of a removed one
        if !draft.values.contains(entry) || entered.get(entry).is_some_and(Value::is_unset) {
            owners.0.remove(&entry.to_string());
        } else if is_of_file && is_new_cluster && entered.contains(entry) {
            owners.set(entry, Owner::File);
        }
    }
    owners.write(&mut draft.record);
    Ok(())
}

/// The file's app that a rule for `target` would be one entry with. An app without groups is meant to use such a rule.
fn find_joined_app(entries: &AccessEntries, target: &Target, owners: &Owners) -> Option<ValueKey> {
    let at_target = entries.at(target).into_iter();
    at_target
        .filter_map(|entry| entries.app(entry.app.as_deref()?))
        .filter(|app| app.wanted.is_some())
        .map(|app| Collection::Apps.of(&app.name))
        .find(|app| owners.is_file(app))
}

/// Refuses `changed` apps that add something to a file's rule for exactly their URL.
fn check_joined_rules(
    before: &StoredSettings,
    draft: &Draft,
    changed: &BTreeSet<ValueKey>,
) -> Result<()> {
    let file_rules = &draft.intent.file_rules;
    let is_app = |entry: &ValueKey| matches!(entry, ValueKey::Table(..));
    if file_rules.is_empty() || !changed.iter().any(is_app) {
        return Ok(());
    }
    let [old, new] = [&before.values, &draft.values].map(AccessEntries::of_reopened);
    for app in changed.iter().filter(|entry| is_app(entry)) {
        for target in new.targets_of(app.name()) {
            let is_same_place = |rule: &&Target| rule.competes_with(target);
            let Some(rule) = file_rules.iter().find(is_same_place) else {
                continue;
            };
            let mut known = list_policies(&old, target);
            known.extend(draft.values.policy_at(rule));
            let policies = list_policies(&new, target);
            if !policies.iter().any(|policy| known.contains(policy)) {
                return Err(owned_error(&ValueKey::Rule(rule.clone())));
            }
        }
    }
    Ok(())
}

fn list_policies<'a>(entries: &'a AccessEntries, target: &Target) -> Vec<&'a Policy> {
    let at_target = entries.at(target).into_iter();
    at_target.map(|entry| entry.policy()).collect()
}

fn owned_error(entry: &ValueKey) -> Error {
    let message = if let ValueKey::Rule(target) = entry {
        format!(
            "the rule for {target} belongs to the configuration file\nhint: edit the file, or hand the rule to the \
             cluster with `sojourn settings release 'access.{target}'`"
        )
    } else {
        let name = entry.name();
        format!(
            "the access of the app {name} belongs to the configuration file\nhint: edit the file, or hand the app to \
             the cluster with `sojourn settings release '{entry}'`; `sojourn app close {name}` closes it at once"
        )
    };
    Error::Conflict(message.into())
}
