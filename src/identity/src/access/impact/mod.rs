//! Impact: checks how a settings change affects access. Every change goes through it, whatever its
//! source.
//!
//! [`assess`] is a pure function of the settings before and after. It tells three kinds of change apart:
//!
//! | the change | result |
//! |---|---|
//! | writes or removes a rule | allowed as it is |
//! | gives an app `groups` | becomes rules (`shorthand`). Refused if that changes who may enter another app |
//! | moves an app | its rules follow (`shorthand`). Refused if anybody new could enter it, or if another app is affected |
//!
//! `shorthand` only proposes rules. What they do is checked afterwards, with the code that decides real
//! requests: `apps` compares who may enter each app, and `report` who may open each host and path. So a
//! rule that is proposed wrongly causes a refusal, not an open service. `agents` adds the callbacks of AI
//! agents to the report, `upstreams` the servers behind the built-in proxy, and `directory` the users from LDAP.
//! `machines` checks whom rules name in `clients`, and reports the device flow.
//!
//! `app_options` prepares a change of one app's conditions, as rules for its `area`. That change is then assessed
//! like any other. `narrowing` lets the rule for an app's path follow its `groups`. `path_warnings` says where rules
//! for paths give a change another reach than it seems to have.

mod agents;
mod app_options;
mod apps;
mod area;
mod comparison;
mod conditions;
mod directory;
mod machines;
mod narrowing;
mod path_warnings;
mod report;
mod shorthand;
mod site_rules;
#[cfg(test)]
mod tests;
mod upstreams;

use std::collections::BTreeSet;

pub use app_options::{edit_options, find_options};
pub use apps::{find_groups, rule_on_app};
pub use area::{find_path_rule, list_neighbours, target_of_url};
pub use comparison::AccessChange;
pub use conditions::copy_restriction;
pub use narrowing::narrow_path_rule;
use shorthand::Expansion;
pub use shorthand::insert_keeping_restrictions;
pub use site_rules::stated_policy;
use sojourn_base::config::{
    AppConfig, Collection, Member, SettingValues, SettingsProblem, Site, Target, Value, ValueKey,
    find_contradictions,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use crate::access::AccessRules;

/// What a change does to access.
#[derive(Debug, Clone, Default)]
pub struct AccessReport {
    pub changes: Vec<AccessChange>,
    /// Where the change has less effect than its author may think.
    pub warnings: Vec<String>,
}

/// The rules and the apps at one moment.
struct Snapshot<'a> {
    values: &'a SettingValues,
    rules: AccessRules,
    /// Sorted by name.
    apps: &'a [AppConfig],
}

impl<'a> Snapshot<'a> {
    fn new(values: &'a SettingValues, apps: &'a [AppConfig]) -> Self {
        let rules = AccessRules::new(&values.to_rules());
        Self {
            values,
            rules,
            apps,
        }
    }

    fn app(&self, name: &str) -> Option<&'a AppConfig> {
        let at = self
            .apps
            .binary_search_by(|app| app.name.as_str().cmp(name));
        self.apps.get(at.ok()?)
    }
}

/// A problem of a value, for the form field or the member that has this name.
pub fn invalid_setting(field: &'static str, problem: SettingsProblem) -> Error {
    let SettingsProblem { message, hint } = problem;
    let message = format!("{message}\nhint: {hint}").into();
    Error::Invalid { field, message }
}

/// Completes `after` with the rules that it needs, and reports who gains and who loses access.
/// `has_app_rules` is whether the cluster can store the rule of an OIDC client.
///
/// It adds the `derived` rules too. Unlike a rule that the author wrote, they are no consent to what a move opens.
///
/// # Errors
/// `Invalid` if the change would let people into an app for which it names none.
pub fn assess(
    before: &SettingValues,
    after: &mut SettingValues,
    derived: &SettingValues,
    has_app_rules: bool,
) -> Result<AccessReport> {
    let mut report = assess_rules(before, after, derived, has_app_rules)?;
    report
        .changes
        .extend(agents::compare_callbacks(before, after));
    report.changes.extend(directory::compare(before, after));
    report.changes.sort_by_key(|change| !change.opens);
    Ok(report)
}

fn assess_rules(
    before: &SettingValues,
    after: &mut SettingValues,
    derived: &SettingValues,
    has_app_rules: bool,
) -> Result<AccessReport> {
    let entered = before.differences(after);
    let written: BTreeSet<&Target> = list_rules(&entered)
        .filter(|it| after.policy_at(it).is_some())
        .collect();
    after.apply(derived);
    let keys = before.differences(after);
    if !keys.iter().any(affects_access) {
        return Ok(AccessReport::default());
    }
    let (earlier_apps, apps) = (before.to_apps(), take_apps(after)?);
    let before = Snapshot::new(before, &earlier_apps);
    check_keeps_sign_in(&before, after, &apps)?;
    drop_rules_without_client(after, &apps, &written)?;
    machines::check_named(after, &apps)?;
    let literal = after.clone();
    let mut expansion = Expansion::new(&before, &apps, &written, after, has_app_rules);
    expansion.expand()?;
    let added = literal.differences(after);
    check_is_consistent(after, &added)?;

    let after = Snapshot::new(after, &apps);
    let literal = (!added.is_empty()).then(|| Snapshot::new(&literal, &apps));
    for app in &apps {
        match (before.app(&app.name), &literal) {
            (Some(earlier), _) if apps::has_moved(earlier, app) => {
                apps::check_move((earlier, &before), (app, &after), &written)?;
            }
            (earlier, Some(literal)) if app.wanted.is_none() => {
                apps::check_bystander(app, literal, &after, earlier.is_none())?;
            }
            _ => {}
        }
        upstreams::check_own_rule(app, &before, &after)?;
    }
    let changed = list_rules(&keys).chain(list_rules(&added)).collect();
    let mut report = report::compare(&before, &after, &changed);
    report
        .warnings
        .extend(path_warnings::list_all(&before, &after, &changed));
    report.changes.extend(upstreams::compare(&before, &after));
    report
        .changes
        .extend(machines::compare_device_flows(&before, &after));
    Ok(report)
}

fn affects_access(key: &ValueKey) -> bool {
    let of_app = matches!(
        key.member(),
        Some(
            Member::AppUrl
                | Member::AppUpstream
                | Member::AppCallbacks
                | Member::AppGroups
                | Member::AppMachine
                | Member::AppDevice
        )
    );
    of_app || matches!(key, ValueKey::Rule(_))
}

fn list_rules(keys: &[ValueKey]) -> impl Iterator<Item = &Target> {
    keys.iter().filter_map(|key| match key {
        ValueKey::Rule(target) => Some(target),
        ValueKey::Setting(_) | ValueKey::Table(..) | ValueKey::Member(..) => None,
    })
}

/// Reads the apps, and takes their `groups` out of the values.
fn take_apps(values: &mut SettingValues) -> Result<Vec<AppConfig>> {
    let apps = values.to_apps();
    for app in apps.iter().filter(|app| app.wanted.is_some()) {
        // an invalid list would be read as an empty one, which means everybody
        if let Err(problem) = values.read_app(&app.name) {
            let mut members = Collection::Apps.members();
            let named = members.find(|it| {
                problem
                    .message
                    .starts_with(&format!("{} ", it.of(&app.name)))
            });
            return Err(invalid_setting(named.map_or("", Member::name), problem));
        }
        values.set(&Member::AppGroups.of(&app.name), Value::UNSET);
    }
    Ok(apps)
}

/// Refuses to turn off the last way to sign in to a device app or a machine that has its own rule. That would
/// drop the rule, and the app would be open to everyone once sign-in is turned on again.
fn check_keeps_sign_in(
    before: &Snapshot<'_>,
    values: &SettingValues,
    apps: &[AppConfig],
) -> Result<()> {
    for app in apps.iter().filter(|app| !app.is_client()) {
        let name = &app.name;
        // a machine keeps its record, so the grants of its users would return, too
        let is_guarded = |it: &AppConfig| it.connection.device || app.connection.machine;
        let client = before.app(name).filter(|it| it.is_client());
        if client.is_some_and(is_guarded)
            && values.policy_at(&Site::App(name.clone()).into()).is_some()
        {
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
        |target: &&Target| matches!(&target.site, Site::App(name) if !clients.contains(name));
    let orphans: Vec<Target> = values
        .rules()
        .map(|it| it.0)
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

fn check_is_consistent(values: &SettingValues, added: &[ValueKey]) -> Result<()> {
    let sites: BTreeSet<&Site> = list_rules(added).map(|target| &target.site).collect();
    let rules = values.rules_of(sites.into_iter().cloned());
    let problem = find_contradictions(&rules).into_iter().next();
    problem.map_or(Ok(()), |problem| Err(invalid_setting("", problem)))
}
