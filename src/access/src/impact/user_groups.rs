//! User groups: the groups that an app may assign must open nothing but that app.
//!
//! The check reads the computed table, so it covers written rules, the groups of other apps, and what an
//! app inherits. Other apps may also act on the groups that they receive. No rule shows that,
//! so the author of a change gets a warning.

use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{AppConfig, Policy, RuleScope, SettingsProblem, Target, is_at_or_below};
use sojourn_base::error::Result;
use sojourn_store::state::User;

use crate::entries::rule_on_app;
use crate::invalid_setting;
use crate::table::{AppAtHost, Table};

/// Refuses a table in which an app could let people into anything else. Returns the new warnings.
pub(super) fn check(earlier: &Table, table: &Table) -> Result<Vec<String>> {
    let mut warnings = Vec::new();
    for app in table.apps.iter().filter(|app| !assigned_by(app).is_empty()) {
        let name = &app.name;
        let before = earlier.app(name);
        let known = before.map(assigned_by).unwrap_or_default();
        let found =
            find_foreign_row(app, known, table).or_else(|| find_foreign_sign_in(app, table));
        if let Some((group, place)) = found {
            let message = format!(
                "{name} could assign the group {group}, which would open more than this app through {place}"
            );
            let hint = format!(
                "use another group there, or take {group} out of apps.{name}.user_groups; on a shared host, give \
                 each app its own groups, and the host a rule"
            );
            return Err(invalid_setting(
                "user_groups",
                SettingsProblem::new(message, hint),
            ));
        }
        let mut receivers = list_receivers(app, table);
        if let Some(before) = before
            && assigned_by(app).iter().all(|group| known.contains(group))
        {
            let reported = list_receivers(before, earlier);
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

/// The groups in a row that the app may assign.
fn list_named<'a>(app: &'a AppConfig, row: &Policy) -> impl Iterator<Item = &'a String> {
    let groups = assigned_by(app).iter();
    groups.filter(move |group| row.groups().any(|named| named == group.as_str()))
}

/// One of the app's groups, and a row for something else that names it. The app could already assign the
/// `known` groups.
fn find_foreign_row<'a>(
    app: &'a AppConfig,
    known: &[String],
    table: &Table,
) -> Option<(&'a String, String)> {
    for (target, row) in table.rows.rules() {
        for group in list_named(app, row) {
            // an app may move, but not claim what an earlier app with its name has left
            let is_own = |other: &AppAtHost| {
                other.name == app.name && (!other.is_removed || known.contains(group))
            };
            let is_confined = match &target.scope {
                RuleScope::App(name) => *name == app.name,
                RuleScope::Host(_) => covers_only_own_pages(target, table, is_own),
                RuleScope::Subdomains(_) => false,
            };
            if !is_confined {
                return Some((group, format!("the rule for {target}")));
            }
        }
    }
    None
}

fn covers_only_own_pages(row: &Target, table: &Table, is_own: impl Fn(&AppAtHost) -> bool) -> bool {
    let at_host = table.apps_at(&row.scope);
    let start = match table.owner(row) {
        Some(owner) => owner.place.as_ref().filter(|_| is_own(owner)),
        // an OIDC client has no place on a host with a rule
        None => {
            let mut urls = at_host.iter().filter(|app| is_own(app)).map(|app| &app.url);
            urls.find(|url| is_at_or_below(&row.path, &url.path))
        }
    };
    let Some(start) = start else {
        return false;
    };
    let others = at_host.iter().filter(|app| !is_own(app));
    others.filter_map(|app| app.place.as_ref()).all(|place| {
        let mut rows = table.rows.rules_at(row.scope.clone());
        let has_closer_row =
            rows.any(|(inner, _)| inner.path.len() > row.path.len() && inner.includes(place));
        let is_covered = is_at_or_below(&place.path, &row.path) && !has_closer_row;
        !is_covered && !place.path.eq_ignore_ascii_case(&start.path)
    })
}

/// One of the app's groups, and another OIDC client that admits it. Its callback may be among the app's pages.
fn find_foreign_sign_in<'a>(app: &'a AppConfig, table: &Table) -> Option<(&'a String, String)> {
    let rules = table.rules();
    let others = table.apps.iter().filter(|other| other.name != app.name);
    others.filter(|other| other.is_client()).find_map(|other| {
        let ruling = rule_on_app(&rules, other)?;
        let group = ruling
            .rules()
            .find_map(|rule| list_named(app, &rule.policy).next())?;
        Some((group, format!("the sign-in to {}", other.name)))
    })
}

/// The other apps, and the hosts with only a rule, that can learn who is in one of the app's groups.
fn list_receivers(app: &AppConfig, table: &Table) -> Vec<String> {
    let rules = table.rules();
    let member = User {
        groups: assigned_by(app).to_vec(),
        ..User::default()
    };
    let gets_header = |host: &String| {
        let chosen = rules.choose_groups(host, &member);
        chosen.is_none_or(|groups| !groups.is_empty())
    };
    let others = table.apps.iter().filter(|other| other.name != app.name);
    let receivers =
        others.filter(|other| other.is_client() || other.hosts().iter().any(gets_header));
    let scopes = table.rows.rules().map(|(target, _)| &target.scope);
    let hosts = scopes
        .filter(|scope| !matches!(scope, RuleScope::App(_)) && table.apps_at(scope).is_empty());
    let hosts = hosts.map(ToString::to_string).filter(gets_header);
    let mut names: Vec<String> = receivers
        .map(|receiver| receiver.name.clone())
        .chain(hosts)
        .collect();
    names.dedup();
    names
}
