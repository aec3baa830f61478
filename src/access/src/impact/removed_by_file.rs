//! Removed by a file: deleting an app or a rule there has no effect that the file cannot show.
//!
//! A file knows neither that its app is closed, nor which rules commands have added to it. So no later version of the
//! file could bring these back. Nor does it show the entries of commands that would decide without one of its rules.

use sojourn_base::config::{
    Collection, Member, RuleScope, SettingValues, SettingsProblem, Target, Value, ValueKey,
};

use super::Change;
use super::comparison::Comparison;
use super::departures::{Departure, list_urls_only_in};
use super::following::is_free;
use super::named_paths::NamedPaths;
use crate::entries::{find_rule_at, fold_case};
use crate::{AccessEntries, EditKind, Entry, Intent, OTHER_METHOD};

/// Closes each app that takes the URL of a closed app which the file removes. Returns a warning for each.
pub(super) fn close_successors(
    old: &AccessEntries,
    values: &mut SettingValues,
    intent: &Intent,
) -> Vec<String> {
    let closed_apps = old.apps.iter().filter(|app| app.is_closed);
    let mut removed: Vec<&str> = closed_apps.map(|app| app.name.as_str()).collect();
    removed.retain(|name| !values.contains(&Collection::Apps.of(name)));
    if intent.kind != EditKind::File || removed.is_empty() {
        return Vec::new();
    }
    let asked = AccessEntries::of(values);
    let mut warnings = Vec::new();
    for app in asked.apps.iter().filter(|app| !app.is_closed) {
        let name = &app.name;
        let new_urls = list_urls_only_in(&asked, old, name);
        let new_urls: Vec<Target> = new_urls.iter().map(fold_case).collect();
        let predecessor = removed.iter().find(|removed| {
            let mut urls = old.targets_of(removed).iter();
            urls.any(|url| new_urls.contains(&fold_case(url)))
        });
        if let Some(predecessor) = predecessor {
            values.set(&Member::AppClosed.of(name), true);
            let message = format!(
                "the app {name} is closed, because it replaces the closed app {predecessor}"
            );
            let hint = format!("`sojourn app open {name}` opens it");
            warnings.push(SettingsProblem::new(message, hint).to_string());
        }
    }
    warnings
}

/// Leaves a closed rule for each rule that ends with a file's app, if the app would admit somebody new without it.
///
/// Adds them to `values` and to their `entries`, and returns their targets.
pub(super) fn close_ended_rules(
    change: &Change<'_>,
    departures: &[Departure],
    values: &mut SettingValues,
    entries: &mut AccessEntries,
) -> Vec<Target> {
    if change.intent.kind != EditKind::File {
        return Vec::new();
    }
    let mut ended: Vec<Target> = Vec::new();
    for Departure { name, .. } in departures {
        if entries.app(name).is_none() {
            let pages = change.before.pages_of(name).into_iter();
            let rules = pages.map(Entry::target);
            let own_urls = change.before.targets_of(name);
            ended.extend(rules.filter(|rule| !own_urls.contains(rule)).cloned());
        }
    }
    ended.retain(|rule| {
        matches!(rule.scope, RuleScope::Host(_))
            && is_free(change, rule)
            && entries.at(rule).is_empty()
    });
    if ended.is_empty() {
        return ended;
    }
    let mut without_rules = change.old_values.clone();
    for rule in &ended {
        without_rules.set(&ValueKey::Rule(rule.clone()), Value::UNSET);
    }
    let returned = AccessEntries::of_reopened(&without_rules);
    let mut closed = Vec::new();
    for rule in ended {
        if let Some(policy) = change.old_values.policy_at(&rule)
            && values.policy_at(&rule).is_none()
            && Comparison::at(&rule, change.before, &returned).opens()
        {
            values.insert_rule(rule.clone(), policy.to_closed());
            closed.push(rule);
        }
    }
    *entries = AccessEntries::of_reopened(values);
    closed
}

/// Closes each rule that a file deletes, if entries that the file does not show would admit somebody new there.
///
/// Adds the closed rules to `values` and to their `entries`, and returns their targets.
pub(super) fn close_deleted_rules(
    change: &Change<'_>,
    paths: &NamedPaths,
    values: &mut SettingValues,
    entries: &mut AccessEntries,
) -> Vec<Target> {
    if change.intent.kind != EditKind::File {
        return Vec::new();
    }
    let mut closed = Vec::new();
    for (rule, policy) in change.old_values.rules() {
        let is_deleted = change
            .intent
            .entered
            .contains(&ValueKey::Rule(rule.clone()))
            && values.policy_at(rule).is_none();
        if !is_deleted {
            continue;
        }
        if let Some(vacant) = find_vacant_part(rule, values)
            && list_requests(&vacant, paths)
                .iter()
                .any(|request| is_hidden_gain(change, request, values, entries))
        {
            values.insert_rule(vacant.clone(), policy.to_closed());
            closed.push(vacant);
        }
    }
    if !closed.is_empty() {
        *entries = AccessEntries::of_reopened(values);
    }
    closed
}

/// The target of a deleted rule, without the methods that other rules for its path have taken over.
fn find_vacant_part(rule: &Target, values: &SettingValues) -> Option<Target> {
    let mut vacant = rule.clone();
    while let Some(successor) = find_rule_at(values, &vacant) {
        let taken = &successor.target.methods;
        vacant.methods.retain(|method| !taken.contains(method));
        if vacant.methods.is_empty() {
            return None;
        }
    }
    Some(vacant)
}

/// One request for each set of those below a rule that the entries can tell apart.
fn list_requests(rule: &Target, paths: &NamedPaths) -> Vec<Target> {
    let is_covered = |scope: &&RuleScope| scope.with_wildcards().any(|outer| outer == rule.scope);
    let mut requests = Vec::new();
    for scope in paths.scopes().filter(is_covered) {
        let methods = paths.list_methods(scope);
        for path in paths.list_paths(scope, &rule.path) {
            for &method in &methods {
                let named = (method != OTHER_METHOD).then(|| method.to_owned());
                requests.push(Target {
                    scope: scope.clone(),
                    path: path.to_owned(),
                    methods: Vec::from_iter(named),
                });
            }
        }
    }
    requests.retain(|request| rule.includes(request));
    requests
}

/// Whether a request admits somebody new, although no entry of the file says who is allowed there.
fn is_hidden_gain(
    change: &Change<'_>,
    request: &Target,
    values: &SettingValues,
    entries: &AccessEntries,
) -> bool {
    let intent = change.intent;
    let is_in_file = |entry: &Entry| {
        let app = entry.app.as_deref().and_then(|name| entries.app(name));
        let of_app =
            app.is_some_and(|app| app.wanted.is_some() && intent.file_apps.contains(&app.name));
        let rule = find_rule_at(values, entry.target());
        of_app || rule.is_some_and(|rule| intent.file_rules.contains(&rule.target))
    };
    !entries.rule_on_target(request).entries().any(is_in_file)
        && Comparison::at(request, change.before, entries).opens()
}
