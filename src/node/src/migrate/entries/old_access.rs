//! Old access: whom 0.6.0 admits at a page or a sign-in, and which requests its rules can tell apart.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_access::OTHER_METHOD;
use sojourn_base::config::{
    AccessRule, AppConfig, Policy, ProxyRoute, RuleScope, SettingValues, Target, ValueKey,
};
use sojourn_identity::OldSettings;

use super::table::Table;
use super::table::matching::{Match, Matcher};
use super::table::rows::{Rule, list_covering};
use super::table::sign_in::list_ways;

/// A group that admitted nobody, not even its members.
const CLOSED_BY_RESTORE: &str = "closed-by-restore";

pub struct OldAccess {
    /// The settings as admins wrote them.
    pub written: SettingValues,
    pub table: Table,
    matcher: Matcher,
}

impl OldAccess {
    pub fn of(old: &OldSettings) -> Self {
        let mut written = old.values.clone();
        if let Some(file) = &old.local_file {
            use_local_rules(file, &mut written);
        }
        let table = Table::of(&written, &old.removed_apps);
        Self {
            written,
            matcher: Matcher::new(table.rows.to_rules()),
            table,
        }
    }

    /// The policies that had to allow a request for exactly this target. It has at most one method.
    pub fn list_policies(&self, target: &Target) -> Vec<Policy> {
        let policies: Vec<Policy> = match &target.scope {
            RuleScope::App(name) => match (self.table.rows.policy_at(target), self.table.app(name))
            {
                (Some(row), _) => vec![Policy::of_permits(row.permits.clone())],
                (None, Some(app)) => list_ways(app, &self.matcher).concat(),
                (None, None) => vec![Policy::clients_only()],
            },
            RuleScope::Host(_) | RuleScope::Subdomains(_) => {
                let method = target.methods.first().map_or(OTHER_METHOD, String::as_str);
                let matches = self
                    .matcher
                    .match_request(&target.scope, &target.path, method);
                matches.into_iter().map(Match::to_policy).collect()
            }
        };
        policies.into_iter().map(drop_closed_group).collect()
    }
}

/// The rule for exactly this path and method, in any letter case.
pub fn find_at<'a>(target: &Target, rules: &'a SettingValues) -> Option<Rule<'a>> {
    let mut covering = list_covering(target, rules).into_iter();
    covering.find(|rule| rule.target.competes_with(target))
}

/// The methods that rules name for a path or above it.
pub fn list_methods(page: &Target, all_rules: &[&SettingValues]) -> BTreeSet<String> {
    let mut methods = BTreeSet::new();
    for scope in page.scope.with_wildcards() {
        for rules in all_rules {
            for (target, _) in rules.rules_above(&scope, &page.path) {
                methods.extend(target.methods.iter().cloned());
            }
        }
    }
    methods
}

fn drop_closed_group(mut policy: Policy) -> Policy {
    if !policy.groups().any(|group| group == CLOSED_BY_RESTORE) {
        return policy;
    }
    let options = policy.options();
    policy
        .permits
        .retain(|permit| permit.group() != Some(CLOSED_BY_RESTORE));
    if policy.is_clients_only() && options.clients.is_empty() {
        return Policy::closed().with_options(&options);
    }
    policy.with_options(&options)
}

/// Replaces the access in `values` by the rules of a node that serves by its `file`.
///
/// Such a node computes no table. An app's groups are a rule for its hosts, and a host that needs more is closed.
fn use_local_rules(file: &SettingValues, values: &mut SettingValues) {
    let apps = file.to_apps();
    let mut counts: BTreeMap<RuleScope, usize> = BTreeMap::new();
    for scope in apps.iter().flat_map(AppConfig::scopes) {
        *counts.entry(scope).or_default() += 1;
    }
    let is_shared = |scope: &RuleScope| counts.get(scope).is_some_and(|count| *count > 1);
    let mut rules = file.to_rules();
    let mut closed = BTreeSet::new();
    for app in &apps {
        for scope in app.scopes() {
            let has_rule = !app.has_callbacks() || !is_shared(&scope) || app.is_proxied_at(&scope);
            if let Some(policy) = app.wanted.clone().filter(|_| has_rule) {
                let target = scope.into();
                rules.push(AccessRule { target, policy });
            }
        }
        if !app.access.options().is_empty() || !app.whole_host.is_auto() {
            closed.extend(app.scopes().into_iter().chain(RuleScope::of_app(&app.name)));
        }
        let routed = app.route.as_ref().and_then(ProxyRoute::place);
        let at_path = routed.filter(|place| !place.is_whole_scope());
        closed.extend(at_path.map(|place| place.scope).filter(is_shared));
    }
    let mut firsts = BTreeMap::new();
    for AccessRule { target, policy } in &rules {
        if *firsts.entry(target).or_insert(policy) != policy {
            closed.insert(target.scope.clone());
        }
    }
    *values = values.select(|key| !matches!(key, ValueKey::Rule(_)) && !key.is_own_access());
    for rule in rules {
        if !closed.contains(&rule.target.scope) {
            values.insert_rule(rule.target, rule.policy);
        }
    }
    for scope in closed {
        values.insert_rule(scope.into(), Policy::clients_only());
    }
}
