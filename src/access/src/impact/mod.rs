//! Impact: checks how a settings change affects access. Every change goes through it, whatever its
//! source.
//!
//! [`assess`] is a pure function of the settings before and after. `edit` completes the change, and the two tables
//! are then compared with the code that decides real requests: `apps` compares who may enter each app, and `report`
//! who may open each host and path. A move is refused if anybody new could enter the app, and `scope` refuses
//! any gain at an app or a host that the change does not name. `public_apps` refuses to make an app public unasked,
//! and `partial_edits` to open a page by the groups or conditions that a command leaves out.
//!
//! `agents` adds the callbacks of AI agents to the report, `upstreams` the servers behind the built-in proxy, and
//! `directory` the users from LDAP. `machines` checks whom rules name in `clients`, and reports the device flow.
//! `app_options` confirms that new values apply, and `path_warnings` says where a change has another reach than
//! it seems to have. `user_groups` keeps the groups that an app assigns within that app. `stripped_pages` finds the
//! rules that the built-in proxy cannot follow, `app_urls` the URLs that do not cover their app, and `copied_groups`
//! the rules that would outlast a revocation.

mod agents;
mod app_options;
mod app_urls;
mod apps;
mod comparison;
mod copied_groups;
mod directory;
mod machines;
mod partial_edits;
mod path_warnings;
mod public_apps;
mod report;
mod scope;
mod stripped_pages;
#[cfg(test)]
mod tests;
mod upstreams;
mod user_groups;

use std::cell::LazyCell;
use std::collections::BTreeSet;

pub use app_options::find_options;
pub use app_urls::list_url_problems;
pub use comparison::AccessChange;
pub use public_apps::{find_unasked_request, list_unasked_public_apps};
use sojourn_base::config::{
    AppConfig, Collection, Member, Policy, RuleScope, SettingValues, SettingsProblem, Target,
    Value, ValueKey,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use crate::edit::{self, EditKind, Intent};
use crate::entries::{audiences, rule_on_app};
use crate::table::{AppAtHost, Table};
use crate::{AccessRules, Audience, Routes, invalid_setting};

/// Closed pages that one report explains.
const CONFLICTS_MAX: usize = 10;

/// What a change does to access.
#[derive(Debug, Clone, Default)]
pub struct AccessReport {
    pub changes: Vec<AccessChange>,
    /// Where the change has less effect than its author may think.
    pub warnings: Vec<String>,
    /// The settings after it, as [`Table::rows`] has them.
    pub rows: SettingValues,
    /// The paths and the apps that somebody new can open, by any method.
    pub gains: BTreeSet<Target>,
}

impl AccessReport {
    /// Replaces what the report says about pages and apps with the difference between two tables. Refuses nothing.
    pub fn compare_again(&mut self, earlier: &Table, table: Table) {
        let before = Snapshot::new(earlier, &earlier.apps);
        let after = Snapshot::new(&table, &table.apps);
        let keys = earlier.rows.differences(&table.rows);
        let report = report::compare(&before, &after, &list_rules(&keys).collect());
        // who reaches an upstream also depends on the nodes that `via` means
        self.changes.retain(|change| {
            let is_of_no_table = change.directory().is_some() || change.agent_callback().is_some();
            is_of_no_table || change.upstream().is_some()
        });
        self.changes.extend(report.changes);
        let device_flows = machines::compare_device_flows(&before, &after);
        self.changes.extend(device_flows);
        self.changes.sort_by_key(|change| !change.opens);
        self.gains = report.gains;
        self.rows = table.rows;
    }
}

/// The rules and the apps at one moment.
struct Snapshot<'a> {
    table: &'a Table,
    values: &'a SettingValues,
    rules: AccessRules,
    routes: Routes,
    /// Sorted by name.
    apps: &'a [AppConfig],
}

impl<'a> Snapshot<'a> {
    fn new(table: &'a Table, apps: &'a [AppConfig]) -> Self {
        Self {
            table,
            routes: Routes::new(apps, &table.hosts),
            values: &table.rows,
            rules: table.rules(),
            apps,
        }
    }

    /// The app at a path to which a page belongs, unless that is the app `name`.
    fn find_other_owner(&self, name: &str, (host, path): (&str, &str)) -> Option<&'a AppAtHost> {
        let page = Target {
            path: path.to_owned(),
            ..RuleScope::Host(host.to_owned()).into()
        };
        let owner = self.table.owner(&page)?;
        let place = owner.place.as_ref()?;
        let is_own = self.table.places_of(name).any(|own| own == place);
        (!place.is_whole_scope() && !is_own).then_some(owner)
    }

    fn app(&self, name: &str) -> Option<&'a AppConfig> {
        let at = self
            .apps
            .binary_search_by(|app| app.name.as_str().cmp(name));
        self.apps.get(at.ok()?)
    }
}

/// Completes the values `after` a change, and reports who gains and who loses access.
///
/// # Errors
/// `Invalid` if the change would let people into an app for which it names none.
pub fn assess(
    old_values: &SettingValues,
    old_table: &Table,
    after: &mut SettingValues,
    intent: &Intent,
) -> Result<AccessReport> {
    check_entered(after, intent)?;
    let url_warnings = app_urls::check(old_table, after, intent)?;
    upstreams::check_paths_are_free(old_table, after, &intent.entered)?;
    check_keeps_sign_in(old_table, after, intent)?;
    let scope = scope::Scope::new(old_values, old_table, after, intent);
    let partial_edit = partial_edits::PartialEdit::find(old_values, after, intent);
    let notes = edit::complete(old_values, old_table, after, intent)?;
    let entered = intent
        .entered
        .rules()
        .filter(|(target, rule)| old_values.policy_at(target) != Some(*rule));
    let written: BTreeSet<&Target> = entered.map(|(target, _)| target).collect();
    let apps = after.to_apps();
    drop_rules_without_client(after, &apps, &written)?;
    let table = Table::of(after);
    if matches!(intent.kind, EditKind::File | EditKind::Replace) {
        check_apps_without_groups(old_table, &table, after, &intent.file)?;
    }
    if intent.kind == EditKind::Command {
        app_options::check_groups_apply(&intent.entered, after, &table)?;
    }
    copied_groups::check(old_table, &table, intent)?;
    let change = public_apps::Change {
        intent,
        old_values,
        values: after,
    };
    let mut report = assess_rules(old_table, &table, &change, &written)?;
    if !report.changes.is_empty() {
        scope.check(&report.gains, &table)?;
        if let Some(edit) = partial_edit {
            edit.check(&report.changes, [old_table, &table])?;
        }
    }
    if !report.changes.is_empty() || old_table.apps.len() < table.apps.len() {
        let conflicts = table.list_conflicts(after);
        report.warnings.extend(
            conflicts
                .iter()
                .take(CONFLICTS_MAX)
                .map(ToString::to_string),
        );
    }
    report.warnings.extend(url_warnings);
    report.warnings.extend(notes);
    report
        .warnings
        .extend(user_groups::check(old_table, &table)?);
    report
        .changes
        .extend(agents::compare_callbacks(old_values, after));
    report
        .changes
        .extend(directory::compare(old_values, &table.rows));
    report.changes.sort_by_key(|change| !change.opens);
    Ok(AccessReport {
        rows: table.rows,
        ..report
    })
}

/// The pages where `table` admits somebody whom `limit` refuses.
pub fn list_wider_pages(limit: &Table, table: &Table) -> Vec<Target> {
    let keys = limit.rows.differences(&table.rows);
    let before = Snapshot::new(limit, &[]);
    let after = Snapshot::new(table, &[]);
    let changes = report::compare(&before, &after, &list_rules(&keys).collect()).changes;
    let gains = changes.iter().filter(|change| change.opens);
    gains
        .filter_map(|gain| Target::parse(&gain.target).ok())
        .collect()
}

fn assess_rules(
    earlier: &Table,
    table: &Table,
    change: &public_apps::Change<'_>,
    written: &BTreeSet<&Target>,
) -> Result<AccessReport> {
    let intent = change.intent;
    let values = change.values;
    let keys = earlier.rows.differences(&table.rows);
    let [earlier_nodes, nodes] = &intent.via_nodes;
    if !keys.iter().any(affects_access)
        && earlier_nodes == nodes
        && !intent.entered.keys().any(ValueKey::is_own_access)
        && upstreams::list_blocked(earlier).eq(upstreams::list_blocked(table))
    {
        return Ok(AccessReport::default());
    }
    // only the groups that this change names are its author's consent
    let mut apps = table.apps.clone();
    for app in &mut apps {
        app.bind_via(nodes);
        app.wanted
            .take_if(|_| !intent.entered.sets(&Member::AppGroups.of(&app.name)));
    }
    machines::check_named(&table.rows, &apps)?;
    let mut earlier_apps = earlier.apps.clone();
    for app in &mut earlier_apps {
        app.bind_via(earlier_nodes);
    }
    let before = Snapshot::new(earlier, &earlier_apps);
    let after = Snapshot::new(table, &apps);
    for app in &apps {
        let is_newly_overridden = matches!(intent.kind, EditKind::Command | EditKind::File)
            && edit::is_overridden_at_its_url(&app.name, table)
            && !edit::is_overridden_at_its_url(&app.name, earlier);
        if is_newly_overridden || edit::has_conflicting_app(&app.name, table) {
            return Err(edit::neighbour_error(&app.name));
        }
        if let Some(options) = intent.options.get(&app.name) {
            app_options::check_holds(options, &after.rules, app)?;
        }
        if let Some(earlier) = apps::find_earlier(app, &before, &after)
            && apps::has_moved(earlier, app)
            && intent.kind != EditKind::UndoLast
        {
            // so are new options, for the app's own rows
            let own = Target::from(RuleScope::App(app.name.clone()));
            let places = table
                .hosts_of(&app.name)
                .into_iter()
                .filter_map(|app| app.place.as_ref());
            let places = places
                .chain([&own])
                .filter(|_| opens_by_options(earlier, app, intent));
            apps::check_move(
                (earlier, &before),
                (app, &after),
                &written.iter().copied().chain(places).collect(),
            )?;
        }
        upstreams::check_own_rule(app, &before, &after)?;
    }
    public_apps::check(&before, &after, change)?;
    let changed = list_rules(&keys).collect();
    let mut report = report::compare(&before, &after, &changed);
    // such as an app that loses its own public rule, and stays public by that of the site
    let known = list_unasked_public_apps(earlier, change.old_values);
    let mut unasked = list_unasked_public_apps(table, values);
    unasked.retain(|problem| !known.contains(problem));
    report
        .warnings
        .extend(unasked.iter().map(ToString::to_string));
    let is_command = intent.kind == EditKind::Command;
    let wider_apps = report::warn_of_wider_apps(&before, &after, is_command);
    report.warnings.extend(wider_apps);
    // a file must go on applying, so it gets only a warning
    let typed = written.iter().copied().filter(|_| is_command).collect();
    let refused_pages = stripped_pages::check(&before, &after, &typed)?;
    report.warnings.extend(refused_pages);
    report
        .warnings
        .extend(path_warnings::list_all(&before, &after, &changed, values));
    report
        .warnings
        .extend(machines::warn_of_second_hosts(&before, &after, &changed));
    report
        .changes
        .extend(upstreams::compare(&before, &after, &intent.edge_sites));
    let bypasses = upstreams::warn_of_bypasses(&before, &after, &report.changes);
    report.warnings.extend(bypasses);
    report
        .warnings
        .extend(upstreams::warn_of_released(&before, &after));
    report
        .changes
        .extend(machines::compare_device_flows(&before, &after));
    Ok(report)
}

/// Refuses a file in which the groups of one app would open a neighbour that has none: further than the rules do, or
/// at all, unless the `file` itself leaves that app without groups.
fn check_apps_without_groups(
    earlier: &Table,
    table: &Table,
    values: &SettingValues,
    file: &SettingValues,
) -> Result<()> {
    let covered_hosts = table.hosts.values().filter(|at_host| {
        at_host
            .iter()
            .any(|app| app.covers_rest_of_host && !app.is_removed)
    });
    let apps = covered_hosts
        .flatten()
        .filter(|app| !app.is_removed)
        .filter_map(|app| table.app(&app.name));
    let rules = LazyCell::new(|| {
        let written = Table::of(&values.select(|key| !key.is_own_access()));
        [earlier, table, &written].map(Table::rules)
    });
    for app in apps.filter(|app| app.wanted.is_none() && !table.inherits_groups(&app.name)) {
        let [then, now, written] = rules.each_ref().map(|rules| audiences(rules, app));
        let exceeds = |one: &[Audience], other: &[Audience]| {
            let mut pairs = one.iter().zip(other);
            pairs.any(|(one, other)| one.people().exceeds(&other.people()))
        };
        let is_new = earlier.app(&app.name).is_none();
        let has_no_groups_in_file = file.contains(&Collection::Apps.of(&app.name))
            && !file.contains(&Member::AppGroups.of(&app.name));
        let may_inherit = is_new || has_no_groups_in_file;
        let has_own_rule = rule_on_app(&rules[2], app).is_some_and(|ruling| {
            let mut targets = ruling.rules().map(|rule| &rule.target);
            targets
                .any(|target| !target.is_whole_scope() || matches!(target.scope, RuleScope::App(_)))
        });
        let inherits_unasked = !may_inherit && !has_own_rule;
        let is_unintended = exceeds(&now, &written) || inherits_unasked;
        let opens = is_new || exceeds(&now, &then);
        if is_unintended && opens {
            return Err(edit::neighbour_error(&app.name));
        }
    }
    Ok(())
}

fn opens_by_options(earlier: &AppConfig, app: &AppConfig, intent: &Intent) -> bool {
    intent.options.get(&app.name).is_some_and(|edit| {
        let was = earlier.access.apply_to(&Policy::everyone());
        Audience::from(&edit.to_access().apply_to(&was)).exceeds(&Audience::from(&was))
    })
}

fn affects_access(key: &ValueKey) -> bool {
    let of_app = matches!(
        key.member(),
        Some(
            Member::AppUrl
                | Member::AppUpstream
                | Member::AppVia
                | Member::AppStripPath
                | Member::AppCallbacks
                | Member::AppMachine
                | Member::AppDevice
        )
    );
    of_app || matches!(key, ValueKey::Rule(_))
}

fn list_rules(keys: &[ValueKey]) -> impl Iterator<Item = &Target> {
    keys.iter().filter_map(|key| match key {
        ValueKey::Rule(target) => Some(target),
        ValueKey::Setting(_)
        | ValueKey::Table(..)
        | ValueKey::RemovedApp(_)
        | ValueKey::Member(..) => None,
    })
}

/// Refuses invalid values of apps.
fn check_entered(values: &SettingValues, intent: &Intent) -> Result<()> {
    let keys = intent
        .entered
        .keys()
        .filter(|key| key.is_own_access() && intent.entered.sets(key));
    for key in keys {
        if let Err(problem) = values.read_app(key.name()) {
            let mut members = Collection::Apps.members();
            let named = members.find(|member| {
                problem
                    .message
                    .starts_with(&format!("{} ", member.of(key.name())))
            });
            return Err(invalid_setting(named.map_or("", Member::name), problem));
        }
    }
    Ok(())
}

/// Refuses to turn off the last way to sign in to a device app or a machine that has its own rule. That would
/// drop the rule, and the app would be open to everyone once sign-in is turned on again.
fn check_keeps_sign_in(before: &Table, values: &SettingValues, intent: &Intent) -> Result<()> {
    for app in values.to_apps().iter().filter(|app| !app.is_client()) {
        let name = &app.name;
        // a machine keeps its record, so the grants of its users would return, too
        let is_guarded = |client: &AppConfig| client.connection.device || app.connection.machine;
        let client = before.app(name).filter(|client| client.is_client());
        let own = ValueKey::Rule(RuleScope::App(name.clone()).into());
        let loses_values = !app.access.is_empty()
            && app.url.is_empty()
            && before.rows.contains(&own)
            && !intent.entered.contains(&own);
        if client.is_some_and(is_guarded) && (values.contains(&own) || loses_values) {
            let message =
                format!("without callbacks or device, {name} would lose its rule app:{name}");
            let hint = format!(
                "remove the app with `sojourn app remove {name}`, or first remove the rule with `sojourn settings \
                 unset access.app:{name}`"
            );
            return Err(invalid_setting("", SettingsProblem::new(message, hint)));
        }
    }
    Ok(())
}

/// The rule of a client goes with it. For any other app, it would look closed and protect nothing.
fn drop_rules_without_client(
    values: &mut SettingValues,
    apps: &[AppConfig],
    written: &BTreeSet<&Target>,
) -> Result<()> {
    let clients = apps.iter().filter(|app| app.is_client());
    let clients: BTreeSet<&String> = clients.map(|app| &app.name).collect();
    let is_orphan =
        |target: &&Target| matches!(&target.scope, RuleScope::App(name) if !clients.contains(name));
    let orphans: Vec<Target> = values
        .rules()
        .map(|(target, _)| target)
        .filter(is_orphan)
        .cloned()
        .collect();
    for target in orphans {
        if written.contains(&target) {
            return Err(Error::Invalid {
                field: "place",
                message: text!("refusal-rule-no-client", target = target.to_string()),
            });
        }
        values.set(&ValueKey::Rule(target), Value::UNSET);
    }
    Ok(())
}
