//! Path warnings: where rules for paths make a change do less, or more, than its author may think.

use std::collections::BTreeSet;

use sojourn_base::config::{AccessRule, AppConfig, RuleScope, SettingValues, Target};

use super::Snapshot;
use super::report::{find_restriction, list};
use super::upstreams::list_blocked;
use crate::Audience;
use crate::table::rows::policy_for;
use crate::table::{Table, describe_sources};

pub(super) fn list_all(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
    values: &SettingValues,
) -> Vec<String> {
    let table = after.table;
    let has_new_groups = |app: &&AppConfig| {
        before
            .app(&app.name)
            .is_none_or(|old| old.wanted != app.wanted)
    };
    let apps = after.apps.iter().filter(has_new_groups);
    let mut warnings: Vec<String> = apps
        .filter_map(|app| warn_of_wider_pages(app, table))
        .collect();
    warnings.extend(warn_of_missed_apps(before, after, changed, values));
    warnings.extend(warn_of_first_paths(before, after, changed));
    warnings.extend(warn_of_shared_origins(before, after));
    warnings.extend(warn_of_blocked_paths(before.table, table));
    warnings
}

/// The path that an app leaves does not return to the enclosing app by itself.
fn warn_of_blocked_paths(before: &Table, after: &Table) -> Vec<String> {
    list_blocked(after)
        .filter(|place| !list_blocked(before).any(|blocked| blocked == *place))
        .map(|place| {
            format!(
                "{place} now reaches no upstream\n  hint: `sojourn settings unset access.{place}` gives it to the \
                 enclosing app"
            )
        })
        .collect()
}

fn list_proxied(snapshot: &Snapshot<'_>, host: &str) -> BTreeSet<String> {
    let at_host = snapshot.routes.apps_at(host).iter();
    let apps = at_host.filter(|app| !app.is_removed);
    apps.map(|app| app.name.clone()).collect()
}

/// Browsers do not keep apps apart by their paths.
fn warn_of_shared_origins(before: &Snapshot<'_>, after: &Snapshot<'_>) -> Vec<String> {
    let mut warnings = Vec::new();
    for host in after.table.hosts.keys().map(RuleScope::to_string) {
        let earlier = list_proxied(before, &host);
        let apps = list_proxied(after, &host);
        if apps.len() > 1 && !apps.is_subset(&earlier) {
            warnings.push(format!(
                "the apps {} share the origin of {host}, its cookies and the audience of Remote-Jwt, so the scripts \
                 of one can call the others as the user\n  hint: give an app a host of its own if you trust it less, \
                 or if it needs paths with %2F or //",
                list(&apps)
            ));
        }
    }
    warnings
}

/// New groups for an app do not reach its paths and methods that have rules of their own.
fn warn_of_wider_pages(app: &AppConfig, table: &Table) -> Option<String> {
    let wanted = Audience::from(app.wanted.as_ref()?);
    let rows = app
        .scopes()
        .into_iter()
        .flat_map(|scope| table.rows.rules_at(scope));
    let wider: BTreeSet<String> = rows
        .filter(|(_, row)| Audience::from(&row.people()).exceeds(&wanted))
        .filter(|(page, _)| {
            table
                .owner(page)
                .is_some_and(|owner| owner.is_app(&app.name) && owner.url != **page)
        })
        .map(|(page, _)| page.to_string())
        .collect();
    (!wider.is_empty()).then(|| {
        format!(
            "other users can still open {}\n  hint: `sojourn app show {}` lists these rules",
            list(&wider),
            app.name
        )
    })
}

/// The rule for a host or a wildcard misses the apps at a path whose values come from elsewhere.
fn warn_of_missed_apps(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
    values: &SettingValues,
) -> Option<String> {
    let table = after.table;
    let mut missed = BTreeSet::new();
    let mut reasons = BTreeSet::new();
    for app in table
        .hosts
        .values()
        .flatten()
        .filter(|app| !app.is_removed && !app.access.is_client && !app.url.is_whole_scope())
    {
        let mut scopes = app.url.scope.with_wildcards().map(Target::from);
        if let Some(rule) = scopes.find(|scope| changed.contains(scope))
            && table.rows.policy_at(&rule).is_some()
            && after.app(&app.name).is_some_and(|app| app.wanted.is_none())
            && Audience::from(&policy_for(&app.url, &table.rows)).exceeds(&Audience::from(
                &find_restriction(before, &rule, &policy_for(&rule, &table.rows)),
            ))
        {
            missed.insert(app.name.clone());
            reasons.insert(explain_access(&app.name, &app.url, table, values));
        }
    }
    let name = missed.first()?;
    Some(format!(
        "this does not restrict {}: {}\n  hint: `sojourn app show {name}` lists its rules",
        list(&missed),
        list(&reasons)
    ))
}

/// Who can open an app, and the apps or rules that say so.
fn explain_access(name: &str, url: &Target, table: &Table, values: &SettingValues) -> String {
    let row = AccessRule {
        target: url.clone(),
        policy: policy_for(url, &table.rows),
    };
    let audience = Audience::from(&row.policy).to_view();
    let sources = describe_sources(&table.find_sources(&row, "", values));
    if sources.is_empty() {
        format!("{name} stays open to {audience}")
    } else {
        format!("{name} stays open to {audience} ({})", sources.join("; "))
    }
}

/// With its first rule for a path, a host refuses ambiguous paths for all its apps.
fn warn_of_first_paths(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
) -> Vec<String> {
    let has_paths = |moment: &Snapshot<'_>, scope: &RuleScope| {
        let rules = moment.values.rules_of(scope.with_wildcards());
        rules.iter().any(|rule| !rule.target.path.is_empty())
    };
    let with_paths = changed.iter().filter(|target| !target.path.is_empty());
    let scopes: BTreeSet<&RuleScope> = with_paths.map(|target| &target.scope).collect();
    scopes
        .into_iter()
        .filter(|scope| before.table.is_shared(scope))
        .filter(|scope| !has_paths(before, scope) && has_paths(after, scope))
        .map(|scope| {
            format!(
                "{scope} now has a rule for a path, so it refuses paths with %2F or // for all its apps\n  hint: GitLab, \
                 RabbitMQ and npm registries need such paths; give them a host of their own"
            )
        })
        .collect()
}
