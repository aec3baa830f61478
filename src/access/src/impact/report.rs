//! Report: who gains and who loses access by a change, and where.
//!
//! It sends probes through the entries before and after, only where a changed entry can have an effect. The pages of a
//! moved app are compared with those at its old URL, so a move alone is no gain.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{RuleScope, Target};

use super::comparison::Comparison;
use super::departures::{Departure, is_inside};
use super::snapshot::Snapshot;
use super::{AccessReport, machines, moves};
use crate::{AccessEntries, Audience, Entry};

pub(super) fn compare(before: &Snapshot<'_>, after: &Snapshot<'_>) -> AccessReport {
    let departures = Departure::list(before.entries, after.entries);
    let mut report = AccessReport::default();
    compare_pages(before, after, &departures, &mut report);
    let gains = report.changes.iter().filter(|change| change.opens);
    let opened: BTreeSet<String> = gains.map(|change| change.target.clone()).collect();
    for departure in &departures {
        for gain in moves::list_gains(departure, before, after) {
            if !opened.contains(&gain.comparison.target) {
                add(&mut report, &gain.page, gain.comparison);
            }
        }
    }
    for app in &after.apps {
        let name = &app.name;
        let earlier = before.entries.rule_on_app(name);
        // the page at its URL stands for a new app behind a proxy
        if let Some(ruling) = after.entries.rule_on_app(name)
            && (earlier.is_some() || app.is_client())
        {
            let entrance = Target::from(RuleScope::App(name.clone()));
            let comparison = Comparison {
                target: entrance.to_string(),
                before: earlier.map_or_else(Audience::nobody, |ruling| ruling.audience()),
                after: ruling.audience(),
            };
            add(&mut report, &entrance, comparison);
        }
    }
    let device_flows = machines::compare_device_flows(before, after);
    report.changes.extend(device_flows);
    report
}

fn add(report: &mut AccessReport, page: &Target, comparison: Comparison) {
    if comparison.opens() {
        report.gains.insert(page.clone());
    }
    report.changes.extend(comparison.into_change());
}

fn compare_pages(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    departures: &[Departure],
    report: &mut AccessReport,
) {
    let departures: BTreeMap<&str, &Departure> = departures
        .iter()
        .map(|departure| (departure.name.as_str(), departure))
        .collect();
    let has_moved_here = |page: &Target| {
        let owners = after.entries.owners(page).into_iter();
        let moved = owners.filter_map(|owner| departures.get(owner));
        let mut shifts = moved.flat_map(|departure| &departure.shifts);
        shifts.any(|shift| is_inside(page, &shift.to))
    };
    let changed = list_changed_paths(before.entries, after.entries);
    for scope in after.paths.scopes() {
        let mut paths = BTreeSet::new();
        let covering = scope.with_wildcards();
        for &prefix in covering.filter_map(|scope| changed.get(&scope)).flatten() {
            paths.insert(prefix);
            paths.extend(after.paths.list_paths(scope, prefix));
        }
        let methods = after.paths.list_methods(scope);
        for path in paths {
            let page = Target {
                path: path.to_owned(),
                ..scope.clone().into()
            };
            for comparison in
                Comparison::of_methods([&page; 2], &methods, before.rules, after.rules)
            {
                if comparison.before != Audience::nobody() || !has_moved_here(&page) {
                    add(report, &page, comparison);
                }
            }
        }
    }
}

/// The paths below which requests may be decided differently, for each host and wildcard.
fn list_changed_paths<'a>(
    before: &'a AccessEntries,
    after: &'a AccessEntries,
) -> BTreeMap<&'a RuleScope, BTreeSet<&'a str>> {
    let [old, new] = [before, after].map(index_entries);
    let mut changed: BTreeMap<&RuleScope, BTreeSet<&str>> = BTreeMap::new();
    for (key, &entry) in old.iter().chain(&new) {
        if old.get(key) != new.get(key) {
            let target = entry.target();
            changed
                .entry(&target.scope)
                .or_default()
                .insert(&target.path);
        }
    }
    // the first app on a host takes all of it from the wildcards
    let [old_hosts, new_hosts] = [before, after].map(list_hosts_with_apps);
    for &host in old_hosts.symmetric_difference(&new_hosts) {
        changed.entry(host).or_default().insert("");
    }
    changed
}

fn index_entries(entries: &AccessEntries) -> BTreeMap<(&Target, Option<&str>), &Entry> {
    let all = entries.rules.entries();
    all.map(|entry| ((entry.target(), entry.app.as_deref()), entry))
        .collect()
}

fn list_hosts_with_apps(entries: &AccessEntries) -> BTreeSet<&RuleScope> {
    let apps = entries.rules.entries().filter(|entry| entry.app.is_some());
    apps.map(|entry| &entry.target().scope).collect()
}
