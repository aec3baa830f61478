//! Apply: `sojourn settings apply` stores the values of a file, even over newer changes in the cluster.

use std::collections::BTreeSet;
use std::path::Path;

use serde::{Deserialize, Serialize};
use sojourn_access::edit::EditKind;
use sojourn_access::entries::{find_groups, rule_on_app};
use sojourn_base::config::{
    AccessRule, AppConfig, AppRole, Collection, Member, OwnValues, Policy, RuleScope,
    SettingValues, Target, Value, ValueKey,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::Settings;
use super::applied::note_applied;
use super::last_start::{LastStart, digest_all, digest_named};
use super::merge::{Cluster, find_replaced_rules};
use super::vacated::keep_closed;
use super::views::SettingsChange;
use crate::actor::Actor;
use crate::settings_store::is_in_app_record;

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
    /// `Invalid`, also if an empty file would replace everything; `Unavailable` until the cluster was
    /// upgraded.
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

/// Builds the removals of `settings apply --replace`: unsets the values that the file (`named`) lacks.
///
/// Apps whose secret came from a command stay, because no file could restore the secret. So do the
/// groups and rules that protect them. Keys that the file sets are unset here too, and the caller sets
/// them again.
fn plan_removals(
    Cluster {
        values: cluster,
        table,
        ..
    }: Cluster<'_>,
    named: &SettingValues,
    last: &LastStart,
) -> SettingValues {
    // `sojourn app` has added these, and no file could bring their secrets back
    let is_own_secret = |secret: ValueKey| {
        cluster.contains(&secret)
            && !named.contains(&secret)
            && !last.has_offered(&secret.to_string())
    };
    let has_own_secret = |name: &str| is_own_secret(Member::AppSecret.of(name));
    let has_backend = |app: &&AppConfig| !app.connection.backend.is_empty();
    let is_kept = |app: &&AppConfig| {
        (app.is_client() || has_backend(app))
            && has_own_secret(&app.name)
            && !named.contains(&Collection::Apps.of(&app.name))
    };
    let kept_apps = || table.apps.iter().filter(is_kept);
    let kept_clients = kept_apps().filter(|app| app.is_client());
    let closed_hosts: BTreeSet<RuleScope> = kept_clients.flat_map(AppConfig::scopes).collect();
    // a proxy may be all that guards these apps, so they keep their URL and the rules for their pages
    let kept_backends: Vec<&AppConfig> = kept_apps().filter(has_backend).collect();
    let is_of_backend = |key: &ValueKey| {
        let mut tables = kept_backends
            .iter()
            .map(|app| Collection::Apps.of(&app.name));
        tables.any(|it| it == key.table())
    };
    let guards_backend = |target: &Target| {
        cluster.policy_at(target).is_some_and(|it| !it.is_public())
            && kept_backends.iter().any(|app| {
                app.scopes().contains(&target.scope)
                    && table.owner(target).is_none_or(|it| it.is_app(&app.name))
            })
    };
    // the groups that a command gave to the sign-in of a client stay, like a written rule for it
    let guards_sign_in = |name: &str| {
        let row = ValueKey::Rule(RuleScope::App(name.to_owned()).into());
        table.rows.contains(&row)
            && !named.contains(&row)
            && !last.has_offered(&Member::AppGroups.of(name).to_string())
            && cluster
                .texts(&Member::AppGroups.of(name))
                .is_some_and(|it| !it.is_empty())
            && matches!(named.read_app(name), Ok(Some(app)) if app.is_client())
    };
    let stays = |key: &ValueKey| match key {
        ValueKey::Member(Member::AppGroups, name) if guards_sign_in(name) => true,
        // `impact` removes the rule of a client together with it
        ValueKey::Rule(target) if matches!(target.scope, RuleScope::App(_)) => true,
        ValueKey::Rule(target) if guards_backend(target) && !last.has_offered(&key.to_string()) => {
            true
        }
        ValueKey::Rule(target) => target.is_whole_scope() && closed_hosts.contains(&target.scope),
        ValueKey::Table(Collection::Apps, name) => has_own_secret(name),
        _ if key.has_role(AppRole::Webhook) => {
            is_own_secret(Member::AppWebhookSecret.of(key.name()))
        }
        // a file that names an app decides its backend rights, wherever its secret came from
        _ if key.has_role(AppRole::Backend) && named.contains(&key.table()) => false,
        _ if is_of_backend(key) => true,
        _ if key.is_own_access() => table.app(key.name()).filter(is_kept).is_some(),
        _ if is_in_app_record(key) || key.has_role(AppRole::Sessions) => has_own_secret(key.name()),
        _ => false,
    };
    let removed = cluster.keys().filter(|key| !stays(key));
    let mut change: SettingValues = removed.map(|key| (key.clone(), Value::UNSET)).collect();
    // an app loses its whole host beside an app of the file, so a rule keeps that host closed
    let joined: BTreeSet<RuleScope> = named.to_apps().iter().flat_map(AppConfig::scopes).collect();
    for app in kept_apps().flat_map(|app| table.hosts_of(&app.name)) {
        if let Some(host) = app.place.as_ref().filter(|place| place.is_whole_scope())
            && joined.contains(&host.scope)
            && cluster.policy_at(host).is_none()
            && !app.access.own.is_empty()
        {
            let mut rule = app.access.own.for_sign_in().apply_to(&Policy::everyone());
            rule.inherits = true;
            change.insert_rule(host.clone(), rule);
        }
    }
    for app in kept_apps().filter(|app| app.wanted.is_none()) {
        let rules = table.rules_for(app);
        let goes = |rule: &AccessRule| {
            (change.contains(&ValueKey::Rule(rule.target.clone()))
                || cluster.policy_at(&rule.target).is_none())
                && named.policy_at(&rule.target).is_none()
        };
        let loses_rule = rule_on_app(&rules, app).is_some_and(|ruling| ruling.rules().any(goes));
        if let Some(groups) = find_groups(&rules, app).filter(|it| loses_rule && !it.is_empty()) {
            change.insert(Member::AppGroups.of(&app.name), groups);
        }
    }
    change
}
