//! File entries: compares the apps and rules of a file with those of the cluster, and has the rule for a start.
//!
//! A start finds each entry of the file, or of the node's previous file, that differs from the cluster. It applies them
//! all, including deletions, if the cluster has each as the previous file had it, unchanged since. Otherwise it applies
//! none, so an edit of an outdated file cannot bring back what another node has revoked.
//!
//! Entries are compared by what they mean: `max_age = "60m"` equals `"1h"`, and `factor = 1` equals its `exempt`.

use std::collections::BTreeSet;

use serde_json::json;
use sojourn_access::entries::{is_behind_proxy, target_of_url};
use sojourn_access::impact;
use sojourn_base::config::{
    AppConfig, Aspect, Collection, Member, Policy, SettingValues, Value, ValueKey, WholeHost,
};
use sojourn_base::error::Hinted;

use super::digests::{digest, digest_all};
use super::previous_file::PreviousFile;
use crate::settings_store::owners::{Owner, Owners};
use crate::settings_store::{SettingsRecord, StoredSettings};

/// The entries of a file beside those of the cluster.
pub(super) struct FileEntries<'a> {
    file: &'a SettingValues,
    stored: &'a StoredSettings,
    pub owners: Owners,
    /// One value for each entry, which says what it means.
    in_file: SettingValues,
    /// The same, without the closed rules that the cluster has left at URLs. Any entry may take their place.
    in_cluster: SettingValues,
}

impl<'a> FileEntries<'a> {
    pub fn new(file: &'a SettingValues, stored: &'a StoredSettings) -> Self {
        let owners = Owners::read(&stored.record);
        let in_file = describe_entries(file, &file.to_apps());
        let is_left = |entry: &ValueKey| {
            matches!(stored.values.get(entry), Some(Value::Rule(rule)) if rule.is_closed())
                && !owners.is_file(entry)
                && !stored.values.agrees_with(file, entry)
        };
        let in_cluster = describe_entries(&stored.values, &stored.entries().apps);
        let in_cluster = in_cluster.select(|entry| !is_left(entry));
        Self {
            file,
            stored,
            owners,
            in_file,
            in_cluster,
        }
    }

    /// The entries that the file names.
    pub fn named(&self) -> impl Iterator<Item = &ValueKey> {
        self.in_file.keys()
    }

    /// The entries of the cluster that the file lacks.
    pub fn unnamed(&self) -> impl Iterator<Item = &ValueKey> {
        let entries = self.in_cluster.keys();
        entries.filter(|entry| !self.in_file.contains(entry))
    }

    pub fn differs(&self, entry: &ValueKey) -> bool {
        self.in_file.get(entry) != self.in_cluster.get(entry)
    }

    pub fn is_released(&self, entry: &ValueKey) -> bool {
        self.owners.get(entry) == Some(Owner::Released)
    }

    /// The entries of the file or of the `previous` one that differ from the cluster, and are not released.
    pub fn list_differing(&self, previous: &PreviousFile) -> BTreeSet<ValueKey> {
        let entries = self.named().cloned().chain(previous.entries());
        entries
            .filter(|entry| self.differs(entry) && !self.is_released(entry))
            .collect()
    }

    /// Whether the file has added, changed or deleted an entry since the `previous` one.
    pub fn is_edited(&self, entry: &ValueKey, previous: &PreviousFile) -> bool {
        digest_entry(&self.in_file, entry).as_ref() != previous.digest_of(entry)
    }

    /// Whether the cluster has an entry as the `previous` file had it, unchanged since.
    pub fn is_current(&self, entry: &ValueKey, previous: &PreviousFile) -> bool {
        let is_unchanged = |key: ValueKey| self.stored.record.changed_at(&key) <= previous.revision;
        digest_entry(&self.in_cluster, entry).as_ref() == previous.digest_of(entry)
            && list_keys(entry).all(is_unchanged)
    }

    /// The change after which the cluster has these `entries` as the file has them, or lacks them as it does.
    /// A new app comes with its single values.
    pub fn to_change(&self, entries: &BTreeSet<ValueKey>) -> SettingValues {
        let cluster = &self.stored.values;
        let is_wanted = |key: &ValueKey| {
            let table = key.table();
            if entries.contains(&table) {
                return key.entry().is_some() || !cluster.contains(&table);
            }
            // `whole_host = false` changes nothing, but the edits may be ambiguous without it
            key.member() == Some(Member::AppWholeHost)
                && !entries.is_empty()
                && !cluster.contains(key)
                && !self.differs(&table)
                && !self.is_released(&table)
        };
        let mut change = self.file.select(is_wanted);
        for key in entries.iter().flat_map(list_keys) {
            if cluster.contains(&key) && !self.file.contains(&key) {
                change.insert(key, Value::UNSET);
            }
        }
        change
    }

    /// Closed rules for the URLs that these `waiting` apps have got since the `previous` file, unless they have an entry.
    pub fn close_new_urls(
        &self,
        waiting: &BTreeSet<ValueKey>,
        previous: &PreviousFile,
    ) -> SettingValues {
        let mut rules = SettingValues::default();
        for app in self.file.to_apps() {
            if waiting.contains(&Collection::Apps.of(&app.name))
                && is_behind_proxy(&app)
                && !previous.urls.contains(&digest_url(&app.name, &app.url))
                && let Some(target) = target_of_url(&app)
                && self.stored.entries().at(&target).is_empty()
            {
                rules.insert_rule(target, Policy::closed());
            }
        }
        rules
    }

    /// Whether somebody would lose access if the cluster had these `entries` as the file has them.
    pub fn would_close(&self, entries: &BTreeSet<ValueKey>) -> bool {
        let report = impact::compare(&self.stored.values, &self.with_file(entries));
        report.changes.iter().any(|change| change.closes)
    }

    /// Whether somebody would gain access if the cluster had these `entries` as the file has them.
    pub fn would_open(&self, entries: &BTreeSet<ValueKey>) -> bool {
        let report = impact::compare(&self.stored.values, &self.with_file(entries));
        report.changes.iter().any(|change| change.opens)
    }

    /// The first reason for which these `entries` of the file would be invalid in the cluster.
    pub fn find_problem(&self, entries: &BTreeSet<ValueKey>) -> Option<String> {
        let known = impact::list_problems(&self.stored.values);
        let mut problems = impact::list_problems(&self.with_file(entries)).into_iter();
        let problem = problems.find(|problem| !known.contains(problem))?;
        Some(Hinted::parse(problem).without_label())
    }

    fn with_file(&self, entries: &BTreeSet<ValueKey>) -> SettingValues {
        let mut values = self.stored.values.clone();
        values.apply(&self.to_change(entries));
        values
    }

    /// Adds the entries that have left the file since the `earlier` one to the `previous` one, so that a start removes them.
    pub fn keep_deletions(&self, earlier: &PreviousFile, previous: &mut PreviousFile) {
        // the cluster has these as the file had them, even if a conversion has spelled them differently
        let agreed_at = earlier.revision.max(self.stored.entries_since());
        for entry in self.unnamed().filter(|entry| !self.is_released(entry)) {
            let Some(remembered) = earlier.digest_of(entry) else {
                continue;
            };
            let is_unchanged =
                list_keys(entry).all(|key| self.stored.record.changed_at(&key) <= agreed_at);
            let stored = digest_entry(&self.in_cluster, entry).filter(|_| is_unchanged);
            let digest = stored.unwrap_or_else(|| remembered.clone());
            previous.digests.insert(entry.to_string(), digest);
        }
    }

    /// Makes the file the owner of its entries, except for released ones.
    pub fn claim(&self, record: &mut SettingsRecord) {
        let mut owners = Owners::read(record);
        for entry in self.named() {
            if owners.get(entry).is_none() {
                owners.set(entry, Owner::File);
            }
        }
        owners.write(record);
    }

    /// The file as the previous one, at this revision.
    pub fn to_previous(&self, revision: u64) -> PreviousFile {
        let apps = self.file.names_with(Member::AppUrl);
        let urls = apps.map(|name| digest_url(name, self.file.text(&Member::AppUrl.of(name))));
        PreviousFile {
            digests: digest_all(&self.in_file),
            urls: urls.collect(),
            revision,
            is_before_upgrade: !self.stored.has_stored_entries(),
            ..PreviousFile::default()
        }
    }
}

/// The keys of all values that are part of an entry.
pub(super) fn list_keys(entry: &ValueKey) -> impl Iterator<Item = ValueKey> {
    let members = entry.members().filter(|key| key.entry().is_some());
    members.chain([entry.clone()])
}

fn digest_entry(entries: &SettingValues, entry: &ValueKey) -> Option<String> {
    entries.get(entry).map(|meaning| digest(entry, meaning))
}

fn digest_url(app: &str, url: &str) -> String {
    digest(&Member::AppUrl.of(app), &url.into())
}

/// One value for each rule and each of the `apps`, without their spelling.
fn describe_entries(values: &SettingValues, apps: &[AppConfig]) -> SettingValues {
    let mut entries = values.select(|key| matches!(key, ValueKey::Rule(_)));
    for app in apps {
        let mut exempt = app.exempt.conditions.clone();
        exempt.extend(app.access.conditions().emptied().aspects());
        let meaning = json!({
            "url": app.url,
            "callbacks": app.connection.callbacks,
            "whole_host": app.whole_host == WholeHost::Yes,
            "groups": app.access.only(Aspect::Groups),
            "options": app.access.options().non_empty(),
            "exempt": exempt,
            "exempts_paths": app.exempt.paths,
        });
        entries.insert(Collection::Apps.of(&app.name), meaning);
    }
    entries
}
