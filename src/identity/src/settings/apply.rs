//! Apply: `sojourn settings apply` stores the values of a file, even over newer changes in the cluster.

use std::collections::BTreeSet;
use std::path::Path;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sojourn_access::EditKind;
use sojourn_base::config::{AppRole, Member, OwnValues, Setting, SettingValues, Value, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::Settings;
use super::digests::digest_all;
use super::disagreements::Disagreements;
use super::file_checks::check_is_readable;
use super::file_entries::FileEntries;
use super::last_start::LastStart;
use super::merge::{Cluster, open_findings, select_or_unset, unit_of};
use super::views::SettingsChange;
use crate::actor::Actor;
use crate::settings_store::owners::{Owner, Owners};
use crate::settings_store::{
    Draft, FindingKind, SettingsFinding, StoredSettings, is_in_app_record,
};

/// How many apps and rules a finding names.
const NAMED_MAX: usize = 50;

/// The file that an operator passes to `sojourn settings apply`, with the command's options.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChosenFile {
    /// The cluster-wide values in the file; `None` applies those with which this node started.
    pub values: Option<SettingValues>,
    /// The canonical path of the file; empty if unknown.
    pub path: String,
    /// Whether to remove the cluster's values that the file does not name (`--replace`).
    pub replaces_all: bool,
    /// Whether to do that for apps and rules even without `replaces_all`, as `sojourn dev` does.
    #[serde(skip)]
    pub replaces_entries: bool,
    /// Whether an app may move, or the file take over an entry, although that admits somebody new (`--accept-gains`).
    #[serde(default)]
    pub accepts_gains: bool,
    pub is_dry_run: bool,
}

/// The entries of the cluster that stay although the applied file lacks them.
#[derive(Default)]
struct Kept {
    /// With `--replace`: those that no file owns.
    unowned: Vec<ValueKey>,
    /// Without it: those that have left this node's file.
    deleted: Vec<ValueKey>,
}

impl Settings {
    /// Runs `sojourn settings apply`: stores the file's values in the cluster, even over newer changes, and makes the
    /// file the owner of its apps and rules. If the cluster has no settings yet, these become its first. `last` is the
    /// record of this node's last start.
    ///
    /// # Errors
    /// `Invalid`, also if an empty file would replace everything; those of [`Settings::change_settings`].
    pub async fn apply_settings_file(
        &self,
        file: &ChosenFile,
        last: &LastStart,
    ) -> Result<SettingsChange> {
        let own = &self.own_values;
        if file.values.is_none() {
            check_is_readable(&self.own_config)?;
        }
        let named = file.values.as_ref().unwrap_or(&own.values);
        let named = &named.select(|key| key.member() != Some(Member::AppClosed));
        if file.replaces_all && (named.is_empty() || file.values.is_none() && !own.has_file()) {
            let message = text!("refusal-settings-empty-file");
            return Err(Error::Invalid { field: "", message });
        }
        let kept = Mutex::new(Kept::default());
        let applied = self.submit_settings(Actor::Operator, file.is_dry_run, |before, draft| {
            draft.record.decided_at = before.record.revision + 1;
            let mut change = SettingValues::default();
            if file.replaces_all {
                change = unset_singles(&before.values, named, last);
            }
            // the file's secret is meant for the file's server, also if that is a default
            for secret in named
                .keys()
                .filter(|key| key.kind().is_secret() && named.sets(key))
            {
                let server = secret.server_with_secret();
                server
                    .into_iter()
                    .flatten()
                    .for_each(|key| change.insert(key, Value::UNSET));
            }
            if file.replaces_all || !before.is_in_cluster() {
                change.extend(&select_variables(own, named));
            }
            change.extend(&named.select(|key| key.entry().is_none()));
            // variables override the file, as at a start
            let is_overridden =
                |key: &ValueKey| own.outside_file.contains_key(key) && change.contains(key);
            let variables = own.values.select(is_overridden);
            change.extend(&variables);
            let missing = list_missing_variables(last, before.into());
            let mut change = change.select(|key| !missing.contains(key));
            let (entries, staying) =
                take_over_entries(file, self.is_own(file), named, last, before, draft);
            change.extend(&entries);
            *kept.lock() = staying;
            draft.intent.kind = EditKind::File;
            draft.intent.accepts_gains = file.accepts_gains;
            draft.intent.accepts_lifted_restrictions = file.accepts_gains;
            Ok(change)
        });
        let mut change = applied.await?;
        let kept = kept.into_inner();
        change.add_findings(describe_kept(&kept.unowned, &change));
        change.add_findings(describe_deleted(&kept.deleted));
        Ok(change)
    }

    /// Runs `sojourn settings apply --conflicts`: this node's file wins the conflicts of single values found at its
    /// `start`. Other values that differ from the file stay as they are.
    ///
    /// # Errors
    /// `Conflict` if nothing changes although apps or rules of the file wait; those of [`Settings::change_settings`].
    pub async fn apply_conflicts(
        &self,
        start: &LastStart,
        is_dry_run: bool,
    ) -> Result<SettingsChange> {
        let own = &self.own_values.values;
        let applied = self.submit_settings(Actor::Operator, is_dry_run, |before, draft| {
            before.check_is_in_cluster()?;
            let findings = open_findings(start, own, before.into());
            let conflicts = findings.filter(|(key, _)| own.contains(key));
            let keys = conflicts.flat_map(|(key, _)| unit_of(&key, own, &before.values));
            draft.intent.kind = EditKind::File;
            Ok(select_or_unset(own, &keys.collect()))
        });
        let mut change = applied.await?;
        let waiting = describe_waiting(&self.find_disagreements(Some(start)));
        if let Some(SettingsFinding { message, hint, .. }) = &waiting
            && change.values.is_empty()
        {
            return Err(Error::Conflict(format!("{message}\nhint: {hint}").into()));
        }
        change.add_findings(waiting);
        Ok(change)
    }

    /// Returns `last` as if the node had started with the file that `settings apply` stored at `revision`.
    ///
    /// The next restart then sees each later edit of the file, even one that restores the old value.
    /// `None` for a dry run, and if the file is not this node's configuration file.
    pub fn record_applied_file(
        &self,
        last: &LastStart,
        file: &ChosenFile,
        revision: u64,
    ) -> Option<LastStart> {
        if file.is_dry_run || !self.is_own(file) {
            return None;
        }
        let stored = self.settings_store.stored_settings();
        let values = file.values.as_ref().unwrap_or(&self.own_values.values);
        let entries = FileEntries::new(values, &stored);
        let mut previous = entries.to_previous(revision);
        // the node repeats its offer after the upgrade, which must not bring the values of its start back
        let edited = values.differences(&self.own_values.values);
        let is_variable = |key: &ValueKey| self.own_values.outside_file.contains_key(key);
        previous.is_before_upgrade &= edited.iter().all(is_variable);
        // without `--replace`, the deletions are left to the next start
        if let Some(earlier) = &last.previous {
            entries.keep_deletions(earlier, &mut previous);
        }
        if file.values.is_none() {
            return Some(LastStart {
                previous: Some(previous),
                ..last.clone()
            });
        }
        let missing = list_missing_variables(last, (&*stored).into());
        let values = values.select(|key| {
            !self.own_values.outside_file.contains_key(key) && !missing.contains(key)
        });
        let mut start = last.in_view_of(stored.record.decided_at).clone();
        start.revision = revision;
        start.previous = Some(previous);
        let own = &self.own_values;
        let mut configuration = own.values.select(|key| own.outside_file.contains_key(key));
        configuration.extend(&values);
        start.configuration = Some(digest_all(&configuration));
        for (key, digest) in digest_all(&values) {
            start.sources.get_or_insert_default().remove(&key);
            start.absent.remove(&key);
            start.digests.insert(key, digest);
        }
        Some(start)
    }

    fn is_own(&self, file: &ChosenFile) -> bool {
        file.values.is_none() || self.own_config.is_read_from(Path::new(&file.path))
    }
}

/// The change that stores the entries of a file (`named`). Notes in `draft` that the file owns them.
///
/// Also returns the entries that it leaves alone.
fn take_over_entries(
    file: &ChosenFile,
    is_own: bool,
    named: &SettingValues,
    last: &LastStart,
    before: &StoredSettings,
    draft: &mut Draft,
) -> (SettingValues, Kept) {
    let entries = FileEntries::new(named, before);
    let mut changed = BTreeSet::new();
    let mut kept = Kept::default();
    if file.replaces_all || file.replaces_entries {
        changed = list_replaced(&entries, named, Some(last));
        let unowned = entries.unnamed().filter(|entry| !changed.contains(entry));
        kept.unowned.extend(unowned.cloned());
    } else if is_own {
        kept.deleted
            .extend(list_replaced(&entries, named, Some(last)));
    }
    let mut owners = Owners::read(&draft.record);
    for entry in entries.named() {
        owners.set(entry, Owner::File);
        changed.extend(entries.differs(entry).then(|| entry.clone()));
    }
    if before.has_stored_entries() {
        owners.write(&mut draft.record);
    }
    (entries.to_change(&changed), kept)
}

/// The entries that `--replace` removes: those of files that `named` lacks.
pub(super) fn list_replaced(
    entries: &FileEntries<'_>,
    named: &SettingValues,
    last: Option<&LastStart>,
) -> BTreeSet<ValueKey> {
    let deleted = last.map(|last| last.list_deleted_entries(named));
    let deleted = deleted.unwrap_or_default();
    let is_of_file = |entry: &&ValueKey| match entries.owners.get(entry) {
        Some(Owner::File) => true,
        Some(Owner::Released) => false,
        None => deleted.contains(entry),
    };
    entries.unnamed().filter(is_of_file).cloned().collect()
}

fn join_keys(mut keys: Vec<String>) -> String {
    let count = keys.len();
    keys.truncate(NAMED_MAX);
    keys.extend((count > NAMED_MAX).then(|| format!("and {} more", count - NAMED_MAX)));
    keys.join(", ")
}

/// Says which apps and rules of the node's file are not in effect, because `--conflicts` does not apply them.
fn describe_waiting(found: &Disagreements) -> Option<SettingsFinding> {
    if found.obstacle.is_empty() {
        return None;
    }
    let mut message = format!(
        "--conflicts applies no apps and rules, and those of this node's file are not in effect: {}",
        found.obstacle
    );
    if !found.waiting.is_empty() {
        let keys = found.waiting.iter().map(|conflict| conflict.key.clone());
        message = format!("{message}; these wait: {}", join_keys(keys.collect()));
    }
    let hint = found.hint_for_waiting();
    Some(SettingsFinding::new(FindingKind::RuleEffect, message, hint))
}

/// Names the `entries` that no file owns, except for the rules that move or end with their app in this `change`.
fn describe_kept(entries: &[ValueKey], change: &SettingsChange) -> Option<SettingsFinding> {
    let changed: BTreeSet<&String> = change.values.iter().map(|value| &value.key).collect();
    let mut keys: Vec<String> = entries.iter().map(ValueKey::to_string).collect();
    keys.retain(|key| !changed.contains(key));
    if keys.is_empty() {
        return None;
    }
    let message = format!(
        "these apps and rules are not in the file, and stay because no file owns them: {}",
        join_keys(keys)
    );
    let hint = "`sojourn settings unset KEY` removes one";
    Some(SettingsFinding::new(FindingKind::RuleEffect, message, hint))
}

fn describe_deleted(entries: &[ValueKey]) -> Option<SettingsFinding> {
    if entries.is_empty() {
        return None;
    }
    let keys = join_keys(entries.iter().map(ValueKey::to_string).collect());
    let message =
        format!("these apps and rules are no longer in the file, but still in effect: {keys}");
    let hint = "restart this node to remove them, or add --replace";
    Some(SettingsFinding::new(FindingKind::RuleEffect, message, hint))
}

/// Unsets the single values that `--replace` removes. The caller sets those of the file (`named`) again.
///
/// An app that the file lacks goes or stays as a whole. One that it names keeps a secret that a command has made, with
/// the connection that uses it, because no file could restore the secret. It also keeps what commands have said about its
/// sessions, because revocations would miss them otherwise.
fn unset_singles(
    cluster: &SettingValues,
    named: &SettingValues,
    last: &LastStart,
) -> SettingValues {
    let is_of_command = |key: ValueKey| {
        cluster.contains(&key) && !named.contains(&key) && !last.has_offered(&key.to_string())
    };
    let stays = |key: &ValueKey| {
        let is_of_other_app = key.setting() == Setting::Apps && !named.contains(&key.table());
        let is_connection = is_in_app_record(key) || key.has_role(AppRole::Sessions);
        let finds_sessions = key.has_role(AppRole::Sessions) && is_of_command(key.clone());
        let is_access = key.entry().is_some() || key.member() == Some(Member::AppClosed);
        if is_access || is_of_other_app || finds_sessions {
            true
        } else if key.has_role(AppRole::Webhook) {
            is_of_command(Member::AppWebhookSecret.of(key.name()))
        } else {
            is_connection
                && !key.has_role(AppRole::Backend)
                && is_of_command(Member::AppSecret.of(key.name()))
        }
    };
    let removed = cluster.keys().filter(|key| !stays(key));
    removed.map(|key| (key.clone(), Value::UNSET)).collect()
}

/// The values of this node's variables and flags, which `settings apply` adds to the file's values
/// (`named`).
/// A variable for a table that is no longer defined, such as a deleted provider's secret, is left out.
fn select_variables(own: &OwnValues, named: &SettingValues) -> SettingValues {
    let is_variable = |key: &ValueKey| own.outside_file.contains_key(key);
    own.values.select(|key| {
        let has_table = key.member().is_none()
            || named.contains(&key.table())
            || is_variable(&key.table())
            || key.server_with_secret().is_some()
                && [Member::ProviderClientId, Member::LdapUrls]
                    .iter()
                    .any(|it| is_variable(&it.of(key.name())));
        is_variable(key) && has_table
    })
}

/// The keys whose variable was missing at this node's start, which `settings apply` must leave unchanged.
/// A missing secret also protects its server's keys, and vice versa. `settings keep` ends the protection.
fn list_missing_variables(last: &LastStart, cluster: Cluster<'_>) -> BTreeSet<ValueKey> {
    let missing = last.absent.iter().filter_map(|(name, since)| {
        last.variable_of(name).filter(|it| !it.is_empty())?;
        name.parse().ok().filter(|key| cluster.misses(key, *since))
    });
    let with_unit = |key: ValueKey| {
        key.server_with_secret()
            .map_or_else(|| vec![key.clone()], Vec::from)
    };
    missing.flat_map(with_unit).collect()
}
