//! Report: who gains and who loses access by a change, and where.
//!
//! It sends probes through the rules before and after, only where a changed rule can have an effect: to
//! its hosts, for each path and method that a rule there names, and for one that none names. A path stands
//! for all below it that have no rule of their own.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{Policy, RuleOptions, RuleScope, Target};

use super::comparison::Comparison;
use super::{AccessReport, Snapshot, apps};
use crate::entries::audiences;
use crate::{AccessTarget, Audience, OTHER_METHOD};

/// Hosts or apps that one warning names.
const NAMED_MAX: usize = 10;

/// The report of a change of these rules, and of any apps.
pub(super) fn compare(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
) -> AccessReport {
    let mut changes = Vec::new();
    let mut gains = BTreeSet::new();
    for (scope, changed_paths) in list_affected(after, changed) {
        let host = scope.to_string();
        let (mut paths, mut methods) = (BTreeSet::new(), BTreeSet::new());
        before.rules.list_named(&host, &mut paths, &mut methods);
        after.rules.list_named(&host, &mut paths, &mut methods);
        paths.retain(|path| is_below_any(path, &changed_paths));
        // the first rule for a host closes its other paths, and the last one opens them
        paths.insert("");
        for path in paths {
            let probes =
                Comparison::of_methods([(&host, path); 2], &methods, &before.rules, &after.rules);
            if probes.iter().any(Comparison::opens) {
                gains.insert(Target {
                    path: path.to_owned(),
                    ..scope.clone().into()
                });
            }
            changes.extend(probes.into_iter().filter_map(Comparison::into_change));
        }
    }
    for app in after.apps {
        let earlier = before.app(&app.name);
        let mut probes = apps::compare_entries((earlier, &before.rules), (app, &after.rules));
        if let Some(earlier) = earlier.filter(|old| apps::has_moved(old, app)) {
            let pages = apps::compare_pages((earlier, before), (app, after));
            let pages = pages.into_iter().map(|page| page.comparison);
            probes.extend(pages.filter(Comparison::opens));
        }
        if probes.iter().any(Comparison::opens) {
            gains.insert(Target::from(RuleScope::App(app.name.clone())));
        }
        changes.extend(probes.into_iter().filter_map(Comparison::into_change));
    }
    changes.dedup();
    let mut warnings = warn_of_outranking_hosts(before, after, changed);
    warnings.extend(warn_of_unaffected_clients(before, after, changed));
    AccessReport {
        changes,
        warnings,
        gains,
        ..AccessReport::default()
    }
}

/// The hosts and wildcards on which these rules can have an effect, each with their paths in lower case.
fn list_affected(
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
) -> BTreeMap<RuleScope, BTreeSet<String>> {
    let mut paths: BTreeMap<RuleScope, BTreeSet<String>> = BTreeMap::new();
    for target in changed
        .iter()
        .filter(|target| !matches!(target.scope, RuleScope::App(_)))
    {
        let of_scope = paths.entry(target.scope.clone()).or_default();
        of_scope.insert(target.path.to_ascii_lowercase());
    }
    if !paths
        .keys()
        .any(|scope| matches!(scope, RuleScope::Subdomains(_)))
    {
        return paths;
    }
    let named = after.values.rules().map(|(target, _)| &target.scope);
    let scopes: BTreeSet<&RuleScope> = named.chain(paths.keys()).collect();
    let with_paths = scopes.into_iter().map(|scope| {
        let inherited = scope.with_wildcards().filter_map(|scope| paths.get(&scope));
        (
            scope.clone(),
            inherited.flatten().cloned().collect::<BTreeSet<_>>(),
        )
    });
    with_paths.filter(|(_, paths)| !paths.is_empty()).collect()
}

fn is_below_any(path: &str, prefixes: &BTreeSet<String>) -> bool {
    let path = path.to_ascii_lowercase();
    let mut ends = path
        .match_indices('/')
        .map(|(at, _)| at)
        .chain([path.len()]);
    ends.any(|end| prefixes.contains(&path[..end]))
}

pub(super) fn list(names: &BTreeSet<String>) -> String {
    let named: Vec<&str> = names.iter().take(NAMED_MAX).map(String::as_str).collect();
    match names.len() - named.len() {
        0 => named.join(", "),
        more => format!("{} and {more} more", named.join(", ")),
    }
}

/// What a changed rule is meant to restrict: only its conditions, if it has some and its groups stay the same.
pub(super) fn find_restriction(before: &Snapshot<'_>, target: &Target, rule: &Policy) -> Policy {
    let options = rule.options();
    let earlier = before.values.policy_at(target);
    if options.has_conditions()
        && !rule.is_clients_only()
        && earlier.is_some_and(|old| old.people() == rule.people())
    {
        Policy::everyone().with_options(&options)
    } else {
        rule.clone()
    }
}

/// A restriction for a wildcard misses the hosts whose own rules outrank it.
fn warn_of_outranking_hosts(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
) -> Vec<String> {
    let mut restrictions: BTreeMap<&RuleScope, Vec<(&Target, Policy)>> = BTreeMap::new();
    for target in changed
        .iter()
        .filter(|target| matches!(target.scope, RuleScope::Subdomains(_)))
    {
        let policy = after.values.policy_at(target);
        let policy = policy.filter(|policy| policy.restricts());
        restrictions
            .entry(&target.scope)
            .or_default()
            .extend(policy.map(|policy| (*target, find_restriction(before, target, policy))));
    }
    if restrictions.is_empty() {
        return Vec::new();
    }
    let mut missed: BTreeMap<&Target, BTreeSet<String>> = BTreeMap::new();
    let scopes: BTreeSet<&RuleScope> = after
        .values
        .rules()
        .map(|(target, _)| &target.scope)
        .collect();
    for scope in scopes {
        let host = scope.to_string();
        for (target, policy) in scope
            .wildcards()
            .filter_map(|scope| restrictions.get(&scope))
            .flatten()
        {
            let is_wider = |method: &str| {
                let ruling = after
                    .rules
                    .rule_on(&AccessTarget::probe(&host, &target.path, method));
                // only groups and conditions restrict
                let lenient = RuleOptions {
                    keys: true,
                    passes: true,
                    agents: true,
                    device_tokens: true,
                    ..policy.options()
                };
                ruling
                    .audience()
                    .exceeds(&Audience::from(&policy.people().with_options(&lenient)))
            };
            let all = target.methods.is_empty().then_some([OTHER_METHOD, "GET"]);
            let mut methods = target
                .methods
                .iter()
                .map(String::as_str)
                .chain(all.into_iter().flatten());
            if methods.any(is_wider) {
                missed.entry(target).or_default().insert(host.clone());
            }
        }
    }
    let describe = |(target, hosts): (&Target, BTreeSet<String>)| {
        format!(
            "the rule for {target} does not restrict {}, because more specific rules decide there\n  hint: to restrict \
             these, give each the same rule, or change what its app sets",
            list(&hosts)
        )
    };
    missed.into_iter().map(describe).collect()
}

/// A rule for a host says nothing about the clients there that have their own.
fn warn_of_unaffected_clients(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
) -> Option<String> {
    let scopes: BTreeSet<&RuleScope> = changed.iter().map(|target| &target.scope).collect();
    let mut names = BTreeSet::new();
    for app in after.apps {
        // the rows of its hosts move with it, and nobody means to change its sign-in
        if before
            .app(&app.name)
            .is_some_and(|old| apps::has_moved(old, app))
        {
            continue;
        }
        let own = RuleScope::App(app.name.clone());
        let has_own = !scopes.contains(&own) && after.values.policy_at(&own.into()).is_some();
        let is_changed =
            |scope: &RuleScope| scope.with_wildcards().any(|scope| scopes.contains(&scope));
        if has_own && app.wanted.is_none() && app.scopes().iter().any(is_changed) {
            names.insert(app.name.clone());
        }
    }
    let name = names.first()?;
    Some(format!(
        "this does not change who may sign in to {}: a client with a rule of its own is judged by that alone\n  \
         hint: to change that too, name the app, as in `sojourn app set {name} --allow GROUPS` or `sojourn app set {name} --factor 2`",
        list(&names)
    ))
}

/// A more specific rule can outrank the one that `groups` stands for.
///
/// A file repeats the groups of its apps at each deploy, so only a command warns of an app that stays as it was.
pub(super) fn warn_of_wider_apps(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    is_command: bool,
) -> Vec<String> {
    let mut warnings = Vec::new();
    for app in after.apps {
        let Some(wanted) = app.wanted.as_ref().map(Audience::from) else {
            continue;
        };
        let admitted = audiences(&after.rules, app);
        let is_wider = |audience: &&Audience| audience.people().exceeds(&wanted);
        let Some(wider) = admitted.iter().find(is_wider) else {
            continue;
        };
        let is_unchanged = before.app(&app.name).is_some_and(|old| {
            old.wanted == app.wanted && audiences(&before.rules, old) == admitted
        });
        if is_command || !is_unchanged {
            warnings.push(format!(
                "the app {0} stays open to {1}, because a more specific rule decides\n  hint: `sojourn app show {0}` names it",
                app.name,
                wider.to_view()
            ));
        }
    }
    warnings
}
