//! Removed by a file: deleting or renaming an app there does not lift what commands have restricted.
//!
//! A file knows neither that its app is closed, nor which rules commands have added to it. So no later version of the
//! file could bring these back.

use sojourn_base::config::{
    Collection, Member, RuleScope, SettingValues, SettingsProblem, Target, Value, ValueKey,
};

use super::Change;
use super::comparison::Comparison;
use super::departures::{Departure, list_urls_only_in};
use super::following::is_free;
use crate::entries::fold_case;
use crate::{AccessEntries, EditKind, Entry, Intent};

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
