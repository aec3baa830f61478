//! Impact: checks how a settings change affects access. Every change goes through it, whatever its source.
//!
//! [`assess`] is a pure function of the settings before and after. Two rules hold for commands, files and undo:
//!
//! 1. A URL that an app leaves gets a closed rule, if it would admit somebody new. `departures` finds these URLs,
//!    `following` moves or ends the app's rules, and `closed_rules` closes what is left. `removed_by_file` keeps
//!    closed what a file cannot bring back, or would open without showing it.
//! 2. A move that admits somebody new is refused without `--accept-gains`. That is in `moves`.
//!
//! A revocation also reaches the `copies` that an upgrade has made of its entry. `takeovers` keeps a file from
//! lifting the restrictions of an entry that no file has owned.
//!
//! `validity` refuses entries that contradict each other, and `app_urls` URLs that do not cover their app. `machines`
//! checks whom entries name in `clients`, `user_groups` keeps the groups that an app assigns within that app, and
//! `stripped_pages` finds the rules that the built-in proxy cannot follow.
//!
//! `report` finds who gains and who loses access, with the code that decides real requests. It probes the
//! `named_paths`. `agents` adds the callbacks of AI agents to it, `upstreams` the servers behind the built-in proxy,
//! and `directory` the users from LDAP. `warnings` says where a change does less than its author may think.

mod agents;
mod app_urls;
mod closed_rules;
mod comparison;
mod copies;
mod departures;
mod directory;
mod following;
mod machines;
mod moves;
mod named_paths;
mod removed_by_file;
mod report;
mod snapshot;
mod stripped_pages;
mod takeovers;
mod upstreams;
mod user_groups;
mod validity;
mod warnings;

use std::collections::BTreeSet;

pub use app_urls::list_url_problems;
pub use comparison::AccessChange;
pub use copies::find_own_policy;
use departures::Departure;
pub use moves::ACCEPT_GAINS_FIELD;
use named_paths::NamedPaths;
use snapshot::Snapshot;
use sojourn_base::config::{Member, SettingValues, SettingsProblem, Target, ValueKey, ViaNodes};
use sojourn_base::error::Result;
pub use validity::list_problems;

use crate::{AccessEntries, CopiedPermit, EditKind, Intent};

/// What a change does to access.
#[derive(Debug, Clone, Default)]
pub struct AccessReport {
    pub changes: Vec<AccessChange>,
    /// Where the change has another effect than its author may think.
    pub warnings: Vec<String>,
    /// The paths and the apps that somebody new can open, by any method.
    pub gains: BTreeSet<Target>,
    /// What replaces [`Intent::copies`], if the change affects them.
    pub copies: Option<BTreeSet<CopiedPermit>>,
}

/// A change, as its author has asked for it.
struct Change<'a> {
    old_values: &'a SettingValues,
    /// The entries before it, as if no app were closed.
    before: &'a AccessEntries,
    intent: &'a Intent,
    /// The rules and the tables of the apps whose access it changes.
    touched: BTreeSet<ValueKey>,
}

/// Completes the `values` after a change, and reports who gains and who loses access.
///
/// # Errors
/// `Invalid` if an entry would become invalid. With [`ACCEPT_GAINS_FIELD`], if a move or a takeover by a file would
/// admit somebody new.
pub fn assess(
    old_values: &SettingValues,
    old: &AccessEntries,
    values: &mut SettingValues,
    intent: &Intent,
) -> Result<AccessReport> {
    validity::check_entered(values, intent)?;
    let mut warnings = keep_apps_closed(old, values, intent);
    warnings.extend(removed_by_file::close_successors(old, values, intent));
    let changed = old_values.differences(values);
    let affecting = changed.iter().filter(|key| affects_access(key));
    let touched: BTreeSet<ValueKey> = affecting.map(ValueKey::table).collect();
    let [earlier_nodes, nodes] = &intent.via_nodes;
    let mut report = AccessReport::default();
    if !touched.is_empty() || earlier_nodes != nodes {
        // a closed app is opened again some day, with the entries that it has then
        let has_closed_app = old.apps.iter().any(|app| app.is_closed);
        let reopened = has_closed_app.then(|| AccessEntries::of_reopened(old_values));
        let change = Change {
            old_values,
            before: reopened.as_ref().unwrap_or(old),
            intent,
            touched,
        };
        report = assess_entries(&change, old, values)?;
    }
    report.warnings.extend(warnings);
    Ok(finish(report, old_values, values))
}

/// Who gains and who loses access between two states of the settings. Refuses nothing.
pub fn compare(old_values: &SettingValues, values: &SettingValues) -> AccessReport {
    let [earlier, entries] = [old_values, values].map(AccessEntries::of_reopened);
    let paths = NamedPaths::of([&earlier, &entries]);
    let before = Snapshot::new(old_values, &earlier, &paths, &ViaNodes::default());
    let after = Snapshot::new(values, &entries, &paths, &ViaNodes::default());
    let mut report = report::compare(&before, &after);
    let upstreams = upstreams::compare(&before, &after, &BTreeSet::new());
    report.changes.extend(upstreams.changes);
    finish(report, old_values, values)
}

/// `old` are the entries in effect before the change, with its closed apps.
fn assess_entries(
    change: &Change<'_>,
    old: &AccessEntries,
    values: &mut SettingValues,
) -> Result<AccessReport> {
    let intent = change.intent;
    let mut entries = AccessEntries::of_reopened(values);
    let mut warnings = app_urls::check(change, &entries)?;
    let departures = Departure::list(change.before, &entries);
    if following::complete(change, &departures, &entries, values)? {
        entries = AccessEntries::of_reopened(values);
    }
    validity::check(change, values, &entries)?;
    machines::check_named(&entries)?;

    let paths = NamedPaths::of([change.before, &entries]);
    let mut closed = closed_rules::close_left_urls(
        change.before,
        old,
        &departures,
        &paths,
        values,
        &mut entries,
    );
    closed.extend(removed_by_file::close_ended_rules(
        change,
        &departures,
        values,
        &mut entries,
    ));
    let deleted = removed_by_file::close_deleted_rules(change, &paths, values, &mut entries);
    closed_rules::check_closed_apps(old, &departures, values)?;
    warnings.extend(warnings::describe_closed_rules(&closed, "without its app"));
    warnings.extend(warnings::describe_closed_rules(
        &deleted,
        "through an app or a rule that is not in the file",
    ));

    let (copies, narrowed) = copies::follow_sources(change, &departures, values, &mut entries);
    warnings.extend(warnings::limit(narrowed));
    takeovers::check(change, values, &entries)?;

    let [earlier_nodes, nodes] = &intent.via_nodes;
    let before = Snapshot::new(change.old_values, change.before, &paths, earlier_nodes);
    let after = Snapshot::new(values, &entries, &paths, nodes);
    let upstreams = upstreams::compare(&before, &after, &intent.edge_sites);
    if !intent.accepts_gains {
        moves::check(&departures, &before, &after, upstreams.exposure.as_ref())?;
    }
    upstreams::check_sign_in_rules(&before, &after)?;
    warnings.extend(user_groups::check(change.before, &entries)?);
    warnings.extend(stripped_pages::check(&before, &after, intent)?);

    let mut report = report::compare(&before, &after);
    report.changes.extend(upstreams.changes);
    warnings.extend(warnings::list_all(change, &departures, &after));
    warnings.extend(warnings::warn_of_closed_apps(
        change,
        &after,
        &report.changes,
    ));
    warnings.extend(machines::warn_of_second_hosts(&before, &after));
    warnings.extend(upstreams::warn_of_bypasses(
        &before,
        &after,
        &report.changes,
    ));
    warnings.extend(upstreams::warn_of_released(&before, &after));
    let copies = (copies != intent.copies).then_some(copies);
    Ok(AccessReport {
        warnings,
        copies,
        ..report
    })
}

/// Adds what does not follow from the entries alone, and puts the gains first.
fn finish(
    mut report: AccessReport,
    old_values: &SettingValues,
    values: &SettingValues,
) -> AccessReport {
    let closed_apps = values.names_with(Member::AppClosed);
    if !closed_apps.eq(old_values.names_with(Member::AppClosed)) {
        let [earlier, entries] = [old_values, values].map(AccessEntries::of);
        let paths = NamedPaths::of([&earlier, &entries]);
        let before = Snapshot::new(old_values, &earlier, &paths, &ViaNodes::default());
        let after = Snapshot::new(values, &entries, &paths, &ViaNodes::default());
        let mut in_effect = report::compare(&before, &after);
        let targets = report.changes.iter().map(|change| change.target.clone());
        let targets: BTreeSet<String> = targets.collect();
        in_effect
            .changes
            .retain(|change| !targets.contains(&change.target));
        report.changes.extend(in_effect.changes);
        report.gains.extend(in_effect.gains);
    }
    let changes = &mut report.changes;
    changes.extend(agents::compare_callbacks(old_values, values));
    changes.extend(directory::compare(old_values, values));
    changes.sort_by_key(|change| !change.opens);
    report
}

/// No file or undo reopens a closed app. Returns a warning for each attempt.
fn keep_apps_closed(
    old: &AccessEntries,
    values: &mut SettingValues,
    intent: &Intent,
) -> Vec<String> {
    let mut warnings = Vec::new();
    for app in old.apps.iter().filter(|app| app.is_closed) {
        let name = &app.name;
        let key = Member::AppClosed.of(name);
        let is_reopened = values.contains(&key.table()) && !values.contains(&key);
        if is_reopened && intent.kind != EditKind::Command {
            values.set(&key, true);
            let message = format!("the app {name} stays closed");
            let hint = format!("only `sojourn app open {name}` opens it");
            warnings.push(SettingsProblem::new(message, hint).to_string());
        }
    }
    warnings
}

fn affects_access(key: &ValueKey) -> bool {
    let is_way_in = matches!(
        key.member(),
        Some(
            Member::AppClosed
                | Member::AppUpstream
                | Member::AppVia
                | Member::AppStripPath
                | Member::AppMachine
                | Member::AppDevice
                | Member::AppUsers
                | Member::AppUserGroups
        )
    );
    is_way_in || key.entry().is_some()
}
