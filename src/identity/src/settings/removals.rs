//! Removals: what `settings apply --replace` removes from the cluster, and what it keeps although the file lacks it.
//!
//! It keeps the apps whose secret a command has made, because no file could restore that. What stays at the URL of a
//! dropped app is the job of `vacated`.

use std::collections::BTreeSet;
use std::iter::zip;

use sojourn_access::entries::{audiences, find_groups, rule_on_app};
use sojourn_access::table::Table;
use sojourn_base::config::{
    AccessRule, AppConfig, AppRole, Aspect, Collection, Member, Policy, RuleScope, SettingValues,
    Target, Value, ValueKey,
};

use super::last_start::LastStart;
use super::merge::Cluster;
use crate::settings_store::{FindingKind, SettingsFinding, is_in_app_record, secrets_of_files};

/// Builds the removals of `settings apply --replace`: unsets the values that the file (`named`) lacks.
///
/// Apps whose secret came from a command stay, because no file could restore the secret. So do the
/// groups and rules that protect them. Keys that the file sets are unset here too, and the caller sets
/// them again.
pub(super) fn plan_removals(
    Cluster {
        values: cluster,
        table,
        record,
        ..
    }: Cluster<'_>,
    named: &SettingValues,
    last: &LastStart,
) -> SettingValues {
    let mut of_files = secrets_of_files::list(record);
    // a file may name an app or its webhook, and leave the secret to another file
    of_files.retain(|secret| match secret.member() {
        Some(Member::AppWebhookSecret) => !named.contains(&Member::AppWebhook.of(secret.name())),
        _ => !named.contains(&secret.table()),
    });
    // `sojourn app` has added these, and no file could bring their secrets back
    let is_own_secret = |secret: ValueKey| {
        cluster.contains(&secret)
            && !named.contains(&secret)
            && !of_files.contains(&secret)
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
    let mut values = cluster.clone();
    values.apply(&change);
    values.apply(named);
    let after = Table::of(&values);
    for app in kept_apps().filter(|app| app.wanted.is_none()) {
        if let Some(groups) = find_lost_groups(app, [table, &after], cluster, named) {
            change.insert(Member::AppGroups.of(&app.name), groups);
        }
    }
    change
}

/// The groups that a kept `app` inherits, if the file (`named`) would otherwise let somebody new into it.
///
/// It goes on inheriting if nobody is new, so that revocations reach it. It also follows the grants of a rule, or of an
/// app at a path around it.
fn find_lost_groups(
    app: &AppConfig,
    [before, after]: [&Table; 2],
    cluster: &SettingValues,
    named: &SettingValues,
) -> Option<Vec<String>> {
    let rules = before.rules_for(app);
    let mut entries = zip(
        audiences(&after.rules_for(app), app),
        audiences(&rules, app),
    );
    let opens = entries.any(|(now, earlier)| now.people().exceeds(&earlier.people()));
    let [old_source, source] = [before, after].map(|table| {
        let mut around = table.enclosing_apps(&app.name);
        let outer = around.find(|outer| outer.access.own.has(Aspect::Groups));
        outer
            .filter(|outer| !outer.is_removed)
            .map(|outer| &outer.name)
    });
    let ruling = rule_on_app(&rules, app)?;
    let is_named = |rule: &AccessRule| named.policy_at(&rule.target).is_some();
    let is_dropped =
        |rule: &AccessRule| cluster.policy_at(&rule.target).is_some() && !is_named(rule);
    let follows_app = source.is_some() && source == old_source && !ruling.rules().any(is_dropped);
    let follows = follows_app || ruling.rules().all(is_named);
    find_groups(&rules, app).filter(|groups| opens && !follows && !groups.is_empty())
}

/// Names the OIDC clients that a `change` leaves although the file (`named`) lacks them, and those that stop inheriting.
pub(super) fn describe_kept_clients(
    before: &Table,
    change: &SettingValues,
    named: &SettingValues,
) -> Vec<SettingsFinding> {
    let mut findings = Vec::new();
    let mut names = Vec::new();
    for app in before.apps.iter().filter(|app| app.is_client()) {
        let table = Collection::Apps.of(&app.name);
        if named.contains(&table) || change.contains(&table) {
            continue;
        }
        names.push(app.name.as_str());
        let groups = Member::AppGroups.of(&app.name);
        if change.sets(&groups) {
            findings.push(SettingsFinding::new(
                FindingKind::RuleEffect,
                format!(
                    "the app {} keeps the groups that it has inherited as its own",
                    app.name
                ),
                format!("`sojourn settings unset {groups}` lets it inherit again"),
            ));
        }
    }
    if !names.is_empty() {
        findings.push(SettingsFinding::new(
            FindingKind::RuleEffect,
            format!(
                "these OIDC clients are not in the file, but stay with their secrets: {}",
                names.join(", ")
            ),
            "`sojourn app remove NAME` removes one",
        ));
    }
    findings
}
