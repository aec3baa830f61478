//! Narrowing: limits each of the `leftovers` to those whom the other settings admit too.
//!
//! The result is stored with the change that causes it. So nodes of all versions decide alike, an undo takes both
//! back, and a group that a leftover has lost does not return with a later grant.

use std::collections::BTreeSet;

use serde_json::json;
use sojourn_access::impact::list_wider_pages;
use sojourn_access::table::rows::{Rule, find_rule, policy_for};
use sojourn_access::table::{AppAtHost, Table};
use sojourn_access::{Audience, CLOSED_BY_RESTORE, common_policy};
use sojourn_base::config::{
    AccessValue, Aspect, Member, OwnAccess, Policy, RuleScope, SettingValues, Target, Value,
    ValueKey,
};

use super::finding::{FindingKind, SettingsFinding};
use super::leftovers::Leftovers;

/// Stands for the groups of a record that admits nobody. It is no list, so no user has it, and no app can take it over.
pub(super) const NO_GROUPS: &str = "nobody";

/// A round narrows each leftover by one of its pages, and never widens one. The second rarely finds anything.
const ROUNDS_MAX: usize = 64;

impl Leftovers {
    /// Narrows the leftovers among `values`. Returns whether any has changed.
    pub(super) fn narrow(&self, values: &mut SettingValues, format: u32) -> bool {
        let unapplied = self
            .unapplied_apps
            .select(|key| !values.contains(&key.table()) || key.member() == Some(Member::AppUrl));
        let mut has_changed = false;
        for (keys, more) in [
            (&self.of_dropped_apps, &SettingValues::default()),
            (&self.of_restore, &unapplied),
        ] {
            if !keys.iter().any(|key| values.contains(key)) {
                continue;
            }
            let mut others = values.select(|key| !keys.contains(key));
            others.apply(more);
            let limit = Table::compute(&others, format);
            for _ in 0..ROUNDS_MAX {
                if !narrow_once(keys, &limit, values) {
                    break;
                }
                has_changed = true;
            }
        }
        has_changed
    }

    /// Describes the records of the apps that `--replace` has dropped or moved.
    pub fn describe_dropped_apps(&self, table: &Table) -> Vec<SettingsFinding> {
        let apps = table.hosts.values().flatten();
        apps.filter(|app| app.is_removed && self.of_dropped_apps.contains(&app.removed_key()))
            .map(|app| describe_record(app, &policy_for(&app.url, &table.rows)))
            .collect()
    }
}

/// Narrows the leftover that decides at each page or sign-in that exceeds `limit`. Returns whether any has changed.
fn narrow_once(keys: &BTreeSet<ValueKey>, limit: &Table, values: &mut SettingValues) -> bool {
    let table = Table::compute(values, limit.format);
    let mut targets = list_wider_pages(limit, &table);
    let clients = table.apps.iter().filter(|app| app.is_client());
    targets.extend(clients.filter_map(|app| RuleScope::of_app(&app.name).map(Target::from)));
    let mut change = SettingValues::default();
    for target in targets {
        let allowed = find_policy(&target, limit);
        if !Audience::from(&find_policy(&target, &table)).exceeds(&Audience::from(&allowed)) {
            continue;
        }
        let app = find_source_app(&target, &table).filter(|app| keys.contains(&app.groups_key()));
        let rule = find_rule(&target, values).filter(|rule| {
            let is_inside = app.is_none_or(|app| rule.target.path.len() >= app.url.path.len());
            is_inside && keys.contains(&ValueKey::Rule(rule.target.clone()))
        });
        if let Some(rule) = rule {
            let narrowed = narrow_rule(rule, &table, &allowed);
            if narrowed != *rule.policy {
                change.insert_rule(rule.target.clone(), narrowed);
                continue;
            }
        }
        if let Some(app) = app {
            let narrowed = narrow_app(app, &allowed);
            if values.get(&app.groups_key()) != Some(&narrowed) {
                change.insert(app.groups_key(), narrowed);
            }
        }
    }
    values.apply(&change);
    !change.is_empty()
}

/// The nearest app or record whose groups apply at a page or a sign-in.
fn find_source_app<'t>(target: &Target, table: &'t Table) -> Option<&'t AppAtHost> {
    let mut apps = table.apps_around(target);
    if let RuleScope::App(name) = &target.scope {
        apps = table.hosts_of(name);
        apps.extend(table.enclosing_apps(name));
    }
    apps.into_iter()
        .find(|app| app.access.own.has(Aspect::Groups))
}

fn narrow_rule(Rule { target, policy }: Rule<'_>, table: &Table, allowed: &Policy) -> Policy {
    // with `inherit`, a rule may admit fewer people than it names
    let current = common_policy(policy, &find_policy(target, table));
    let mut narrowed = common_policy(&current, allowed);
    let is_sign_in = matches!(target.scope, RuleScope::App(_));
    if is_sign_in && narrowed.is_clients_only() {
        narrowed = Policy::for_groups([CLOSED_BY_RESTORE]);
    }
    policy.clone().with_permits_of(narrowed)
}

/// The new value for the key of the app's groups.
fn narrow_app(app: &AppAtHost, allowed: &Policy) -> Value {
    let narrowed = common_policy(&app.access.own.apply_to(&Policy::everyone()), allowed);
    let is_closed = narrowed.is_clients_only();
    if !app.is_removed {
        let mut groups: Vec<&str> = narrowed.groups().collect();
        groups.extend(is_closed.then_some(CLOSED_BY_RESTORE));
        return groups.into();
    }
    let mut access = app.access.clone();
    if is_closed {
        let groups = AccessValue::from_json(Aspect::Groups, &json!(NO_GROUPS));
        access.own.merge(OwnAccess::from_iter([groups]));
    } else {
        let in_effect = OwnAccess::of(&narrowed);
        access.own.merge(in_effect.only(Aspect::Groups));
        access.own.merge(in_effect.conditions().non_empty());
    }
    json!(access).into()
}

/// The policy in effect at a page, or at the sign-in to an OIDC client.
pub(crate) fn find_policy(target: &Target, table: &Table) -> Policy {
    let policy = match &target.scope {
        RuleScope::App(name) => match table.app(name).filter(|app| app.is_client()) {
            Some(client) => table.access_of(client).apply_to(&Policy::clients_only()),
            None => Policy::clients_only(),
        },
        RuleScope::Host(_) | RuleScope::Subdomains(_) => policy_for(target, &table.rows),
    };
    if policy.groups().eq([CLOSED_BY_RESTORE]) {
        Policy::clients_only().with_options(&policy.options())
    } else {
        policy
    }
}

/// Says that the former URL of `app` keeps this `policy`.
pub(crate) fn describe_record(app: &AppAtHost, policy: &Policy) -> SettingsFinding {
    let AppAtHost { name, url, .. } = app;
    let audience = Audience::from(&policy.people()).to_view();
    let state = if audience.has_no_people() {
        "closed to everyone".to_owned()
    } else {
        format!("limited to {audience}")
    };
    SettingsFinding::new(
        FindingKind::RuleEffect,
        format!("{url} stays {state}, because the service of the app {name} may still be running"),
        format!("once it is gone, run `sojourn settings unset 'access.{url}'`"),
    )
}
