//! User groups: the groups that an app may assign must open nothing but that app.
//!
//! Other apps may also act on the groups that they receive. No entry shows that, so the author of a change gets a
//! warning.

use std::collections::BTreeSet;

use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{AppConfig, RuleScope, SettingsProblem};
use sojourn_base::error::Result;
use sojourn_store::state::User;

use super::departures::is_inside;
use crate::entries::target_of_url;
use crate::{AccessEntries, Entry, invalid_setting};

/// Refuses a change after which an app could let people into anything else. Returns the new warnings.
pub(super) fn check(earlier: &AccessEntries, entries: &AccessEntries) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    for app in entries
        .apps
        .iter()
        .filter(|app| !assigned_by(app).is_empty())
    {
        let name = &app.name;
        let before = earlier.app(name);
        let known = before.map(assigned_by).unwrap_or_default();
        let accepted = before.map(|old| list_foreign_entries(old, earlier));
        let foreign = list_foreign_entries(app, entries);
        let found = foreign
            .difference(&accepted.unwrap_or_default())
            .next()
            .cloned();
        if let Some((group, place)) = found {
            let message = format!(
                "{name} could assign the group {group}, which would open more than this app through {place}"
            );
            let hint =
                format!("use another group there, or take {group} out of apps.{name}.user_groups");
            return Err(invalid_setting(
                "user_groups",
                SettingsProblem::new(message, hint),
            ));
        }
        let mut receivers = list_receivers(app, entries);
        if let Some(before) = before
            && assigned_by(app).iter().all(|group| known.contains(group))
        {
            let reported = BTreeSet::from_iter(list_receivers(before, earlier));
            receivers.retain(|receiver| !reported.contains(receiver));
        }
        if !receivers.is_empty() {
            let groups = assigned_by(app).join(", ");
            let receivers = receivers.join(", ");
            let message = format!(
                "{name} can assign {groups}, which these apps receive in a header or claim: {receivers}"
            );
            let hint = "check that they grant nothing for these groups";
            warnings.push(SettingsProblem::new(message, hint).to_string());
        }
    }
    Ok(warnings)
}

fn assigned_by(app: &AppConfig) -> &[String] {
    let rights = &app.connection.backend;
    match rights.users {
        UsersRight::Manage => &rights.user_groups,
        UsersRight::None | UsersRight::Read => &[],
    }
}

/// Each group that the app may assign, with each entry for something else that names it.
fn list_foreign_entries(app: &AppConfig, entries: &AccessEntries) -> BTreeSet<(String, String)> {
    let mut foreign = BTreeSet::new();
    for entry in entries.rules.entries() {
        for group in entry.policy().groups() {
            if assigned_by(app).iter().any(|own| own == group) && !is_confined(entry, app, entries)
            {
                let place = match &entry.target().scope {
                    RuleScope::App(name) => format!("the sign-in to {name}"),
                    RuleScope::Host(_) | RuleScope::Subdomains(_) => {
                        format!("the rule for {}", entry.target())
                    }
                };
                foreign.insert((group.to_owned(), place));
            }
        }
    }
    foreign
}

/// Whether an entry says who is allowed only in this app.
fn is_confined(entry: &Entry, app: &AppConfig, entries: &AccessEntries) -> bool {
    let target = entry.target();
    let is_own = match entries.owners(target).as_slice() {
        // an OIDC client has no entry on a shared host
        [] => target_of_url(app).is_some_and(|url| is_inside(target, &url)),
        owners => owners.iter().all(|owner| *owner == app.name),
    };
    if target.methods.is_empty() {
        return is_own;
    }
    // a rule for some methods overlaps with the apps below its path
    let mut path = target.clone();
    path.methods.clear();
    let others = entries.apps.iter().filter(|other| other.name != app.name);
    let mut urls = others.flat_map(|other| entries.targets_of(&other.name));
    is_own && !urls.any(|url| is_inside(url, &path))
}

/// The other apps, and the hosts with only a rule, that can learn who is in one of the app's groups.
fn list_receivers(app: &AppConfig, entries: &AccessEntries) -> Vec<String> {
    let rules = &entries.rules;
    let member = User {
        groups: assigned_by(app).to_vec(),
        ..User::default()
    };
    let gets_header = |host: &String| {
        let chosen = rules.choose_groups(host, &member);
        chosen.is_none_or(|groups| !groups.is_empty())
    };
    let others = entries.apps.iter().filter(|other| other.name != app.name);
    let receivers =
        others.filter(|other| other.is_client() || other.hosts().iter().any(gets_header));
    let with_apps: BTreeSet<RuleScope> = entries.apps.iter().flat_map(AppConfig::scopes).collect();
    let scopes = rules.entries().map(|entry| &entry.target().scope);
    let hosts: BTreeSet<&RuleScope> = scopes
        .filter(|scope| !matches!(scope, RuleScope::App(_)) && !with_apps.contains(*scope))
        .collect();
    let hosts = hosts
        .into_iter()
        .map(ToString::to_string)
        .filter(gets_header);
    let names = receivers.map(|receiver| receiver.name.clone());
    names.chain(hosts).collect()
}
