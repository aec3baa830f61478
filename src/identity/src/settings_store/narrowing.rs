//! Narrowing: limits each of the `leftovers` to those whom the other settings admit too.
//!
//! The result is stored with the change that causes it. So nodes of all versions decide alike, an undo takes both
//! back, and a group that a leftover has lost does not return with a later grant.

use std::collections::BTreeSet;

use serde_json::json;
use sojourn_access::impact::list_wider_pages;
use sojourn_access::table::rows::{Rule, find_rule, list_covering, policy_for, with_conditions_of};
use sojourn_access::table::{AppAtHost, Table};
use sojourn_access::{Audience, CLOSED_BY_RESTORE, common_policy};
use sojourn_base::config::{
    AccessRule, AccessValue, Aspect, Member, OwnAccess, Policy, RuleScope, SettingValues, Target,
    Value, ValueKey,
};

use super::finding::{FindingKind, SettingsFinding};
use super::leftovers::Leftovers;

/// Stands for the groups of a record that admits nobody. It is no list, so no user has it, and no app can take it over.
pub(super) const NO_GROUPS: &str = "nobody";

/// A round narrows each leftover by one of its pages, and never widens one. The second rarely finds anything.
const ROUNDS_MAX: usize = 64;

impl Leftovers {
    /// Narrows the leftovers among `values`. Returns whether any has changed.
    pub(super) fn narrow(&mut self, values: &mut SettingValues) -> bool {
        let mut has_changed = false;
        if let Some(limit) = find_limit(&self.of_dropped_apps, values, None) {
            let keys = &mut self.of_dropped_apps;
            for _ in 0..ROUNDS_MAX {
                if !narrow_once(keys, &limit, values) && !add_leftovers(keys, &limit, values) {
                    break;
                }
                has_changed = true;
            }
        }
        let unapplied = self
            .unapplied_apps
            .select(|key| !values.contains(&key.table()) || key.member() == Some(Member::AppUrl));
        if let Some(limit) = find_limit(&self.of_restore, values, Some(&unapplied)) {
            for _ in 0..ROUNDS_MAX {
                if !narrow_once(&self.of_restore, &limit, values) {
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

/// The access that `values` give without the leftovers at `keys`, and with `more`. `None` if they have no such leftover.
fn find_limit(
    keys: &BTreeSet<ValueKey>,
    values: &SettingValues,
    more: Option<&SettingValues>,
) -> Option<Table> {
    keys.iter().find(|key| values.contains(key))?;
    let mut others = values.select(|key| !keys.contains(key));
    if let Some(more) = more {
        others.apply(more);
    }
    Some(Table::of(&others))
}

/// Gives a rule to each page that still exceeds `limit`, and adds it to `keys`. Returns whether there was any.
///
/// A leftover can open a page that it does not decide. A closed rule for a host hides its wildcard's rules from all its apps.
fn add_leftovers(keys: &mut BTreeSet<ValueKey>, limit: &Table, values: &mut SettingValues) -> bool {
    let table = Table::of(values);
    let mut rules = SettingValues::default();
    for page in list_wider_pages(limit, &table) {
        let policy = common_policy(&find_policy(&page, &table), &find_policy(&page, limit));
        add_rule(page, policy, &table, &mut rules);
    }
    let is_free = |key: &ValueKey| {
        let mut written = values.rules();
        matches!(key, ValueKey::Rule(page) if !written.any(|(rule, _)| rule.competes_with(page)))
    };
    let rules = rules.select(is_free);
    keys.extend(rules.keys().cloned());
    values.apply(&rules);
    !rules.is_empty()
}

/// Narrows the leftover that decides at each page or sign-in that exceeds `limit`. Returns whether any has changed.
fn narrow_once(keys: &BTreeSet<ValueKey>, limit: &Table, values: &mut SettingValues) -> bool {
    let table = Table::of(values);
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
        let rule = find_rule(&target, values)
            .filter(|rule| keys.contains(&ValueKey::Rule(rule.target.clone())));
        let of_rule = rule.map(|rule| {
            let narrowed = narrow_rule(rule, &table, &allowed);
            (ValueKey::Rule(rule.target.clone()), Value::Rule(narrowed))
        });
        let of_app = app.map(|app| (app.groups_key(), narrow_app(app, &allowed)));
        let is_above_app = rule
            .zip(app)
            .is_some_and(|(rule, app)| rule.target.path.len() < app.url.path.len());
        let inner_first = if is_above_app {
            [of_app, of_rule]
        } else {
            [of_rule, of_app]
        };
        let mut narrowed = inner_first.into_iter().flatten();
        if let Some((key, value)) = narrowed.find(|(key, value)| values.get(key) != Some(value)) {
            change.insert(key, value);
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
    // other rules may inherit its conditions, and a rule without groups has none
    let has_conditions = !OwnAccess::of(policy).conditions().restricting().is_empty();
    if narrowed.is_clients_only() && (is_sign_in || has_conditions) {
        let options = with_conditions_of(narrowed.options(), &policy.options());
        narrowed = Policy::for_groups([CLOSED_BY_RESTORE]).with_options(&options);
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

/// Adds a rule to narrower `rules`, in a form that the cluster accepts.
///
/// The `table` copies a rule for `GET` and `POST` to the pages below it, where one for only `GET` would contradict the
/// copy. So the new rule is for both, and admits only those whom both methods admit.
pub(crate) fn add_rule(target: Target, policy: Policy, table: &Table, rules: &mut SettingValues) {
    let covering = list_covering(&target, &table.rows);
    let methods = covering.iter().flat_map(|rule| &rule.target.methods);
    let AccessRule { target, mut policy } =
        add_methods(AccessRule { target, policy }, methods, table);
    if let Some(earlier) = rules.policy_at(&target) {
        let common = common_policy(&policy, earlier);
        policy = policy.with_permits_of(common);
    }
    if matches!(target.scope, RuleScope::App(_)) && policy.is_clients_only() {
        policy = Policy::for_groups([CLOSED_BY_RESTORE]);
    }
    rules.insert_rule(target, policy);
}

/// Extends a `rule` to more `methods`. It then admits only those whom the `table` admits for each of them too.
pub(crate) fn add_methods<'a>(
    mut rule: AccessRule,
    methods: impl Iterator<Item = &'a String>,
    table: &Table,
) -> AccessRule {
    let mut all: BTreeSet<String> = rule.target.methods.iter().cloned().collect();
    for method in methods {
        if all.insert(method.clone()) {
            let page = Target {
                methods: vec![method.clone()],
                ..rule.target.clone()
            };
            let common = common_policy(&rule.policy, &find_policy(&page, table));
            rule.policy = rule.policy.with_permits_of(common);
        }
    }
    rule.target.methods = all.into_iter().collect();
    rule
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
