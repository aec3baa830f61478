//! Apply: `sojourn settings apply` stores the values of a file, even over newer changes in the cluster.

use std::collections::BTreeSet;
use std::path::Path;

use serde::{Deserialize, Serialize};
use sojourn_access::edit::EditKind;
use sojourn_base::config::{Member, OwnValues, RuleScope, SettingValues, Value, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::Settings;
use super::applied::note_applied;
use super::digests::{digest_all, digest_named};
use super::last_start::LastStart;
use super::merge::{Cluster, find_replaced_rules};
use super::removals::{describe_kept_clients, plan_removals};
use super::vacated::keep_closed;
use super::views::SettingsChange;
use crate::actor::Actor;

/// The file that an operator passes to `sojourn settings apply`, with the command's options.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChosenFile {
    /// The cluster-wide values in the file; `None` applies those with which this node started.
    pub values: Option<SettingValues>,
    /// The canonical path of the file; empty if unknown.
    pub path: String,
    /// Whether to remove the cluster's values that the file does not name (`--replace`).
    pub replaces_all: bool,
    pub is_dry_run: bool,
}

impl Settings {
    /// Runs `sojourn settings apply`: stores the file's values in the cluster, even over newer changes.
    /// If the cluster has no settings yet, these become its first. `last` is the record of this node's
    /// last start.
    ///
    /// # Errors
    /// `Invalid`, also if an empty file would replace everything; those of [`Settings::change_settings`].
    pub async fn apply_settings_file(
        &self,
        file: &ChosenFile,
        last: &LastStart,
    ) -> Result<SettingsChange> {
        let own = &self.own_values;
        let named = file.values.as_ref().unwrap_or(&own.values);
        if file.replaces_all && (named.is_empty() || file.values.is_none() && !own.has_file()) {
            let message = text!("refusal-settings-empty-file");
            return Err(Error::Invalid { field: "", message });
        }
        self.submit_settings(Actor::Operator, file.is_dry_run, |before, draft| {
            draft.record.decided_at = before.record.revision + 1;
            let mut change = SettingValues::default();
            if file.replaces_all {
                change = plan_removals(before.into(), named, last);
                // `keep_closed` decides each leftover again, also the rule for a sign-in
                for key in self.settings_store.read_leftovers(before).of_dropped_apps {
                    let is_sign_in = matches!(&key, ValueKey::Rule(target) if matches!(target.scope, RuleScope::App(_)));
                    if is_sign_in && before.values.contains(&key) {
                        change.insert(key, Value::UNSET);
                    }
                }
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
            change.extend(named);
            // variables override the file, as at a start
            let is_overridden =
                |key: &ValueKey| own.outside_file.contains_key(key) && change.contains(key);
            let variables = own.values.select(is_overridden);
            change.extend(&variables);
            replace_rivals(&before.values, &mut change);
            let missing = list_missing_variables(last, before.into());
            let mut change = change.select(|key| !missing.contains(key));
            if file.replaces_all {
                draft.vacated = keep_closed(before, &mut change).keys;
                let kept = describe_kept_clients(before.table(), &change, named);
                draft.findings.extend(kept);
            }
            draft.intent.kind = if file.replaces_all || !before.is_in_cluster() {
                EditKind::Replace
            } else {
                EditKind::File
            };
            draft.intent.file.clone_from(named);
            draft.intent.offered = last.digests.keys().chain(&last.former).cloned().collect();
            note_applied(before, &own.values, draft, &change);
            Ok(change)
        })
        .await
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
        let is_own = !file.is_dry_run && self.own_config.is_read_from(Path::new(&file.path));
        let values = file.values.as_ref().filter(|_| is_own)?;
        let stored = self.settings_store.stored_settings();
        let missing = list_missing_variables(last, (&*stored).into());
        let values = values.select(|key| {
            !self.own_values.outside_file.contains_key(key) && !missing.contains(key)
        });
        let mut start = last.in_view_of(stored.record.decided_at).clone();
        start.revision = revision;
        let own = &self.own_values;
        let mut configuration = own.values.select(|key| own.outside_file.contains_key(key));
        configuration.extend(&values);
        start.configuration = Some(digest_named(&configuration));
        for (key, digest) in digest_all(&values) {
            start.sources.get_or_insert_default().remove(&key);
            start.absent.remove(&key);
            start.digests.insert(key, digest);
        }
        Some(start)
    }
}

/// Extends `change` to remove the cluster's rules that compete with its rules for the same path.
/// Other methods keep their policy: a new `POST /a` narrows an old rule for `GET` and `POST` to `GET /a`.
pub(super) fn replace_rivals(cluster: &SettingValues, change: &mut SettingValues) {
    for (old, rest) in find_replaced_rules(cluster, change) {
        let key = ValueKey::Rule(old);
        if let (Some(rest), Some(policy), false) = (rest, cluster.get(&key), change.contains(&key))
        {
            change.insert(ValueKey::Rule(rest), policy.clone());
        }
        change.insert(key, Value::UNSET);
    }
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
