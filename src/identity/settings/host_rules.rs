//! Host rules: the access rules that apply to one host, and changes of them that open nothing by
//! accident.
//!
//! A rule for an exact host outranks all wildcard rules, and a host without rules is open to every
//! approved user. So a restriction can get lost when a rule is added, and when an app moves.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use crate::config::{AccessRule, AppConfig, HostPattern, SharedValues, ValueKey};

pub(super) fn covers(rule: &AccessRule, host: &str) -> bool {
    match &rule.host {
        HostPattern::Exact(named) => named == host,
        HostPattern::Subdomains(domain) => host.ends_with(domain),
    }
}

/// Higher for the host pattern that decides.
fn rank(rule: &AccessRule) -> usize {
    match &rule.host {
        HostPattern::Exact(_) => usize::MAX,
        HostPattern::Subdomains(domain) => domain.len(),
    }
}

/// Whether `outer` matches all paths and methods that `inner` does.
fn includes(outer: &AccessRule, inner: &AccessRule) -> bool {
    let folder = |rule: &AccessRule| format!("{}/", rule.path.to_ascii_lowercase());
    let has_methods = |methods: &[String]| methods.iter().all(|it| outer.methods.contains(it));
    folder(inner).starts_with(&folder(outer))
        && (outer.methods.is_empty() || !inner.methods.is_empty() && has_methods(&inner.methods))
}

/// The rules that decide some request to this host.
fn find_deciding<'a>(host: &str, rules: &'a [AccessRule]) -> Vec<&'a AccessRule> {
    let mut covering: Vec<_> = rules.iter().filter(|rule| covers(rule, host)).collect();
    covering.sort_by_key(|rule| Reverse(rank(rule)));
    let decides = |rule: &&AccessRule| {
        let mut higher = covering.iter().take_while(|it| rank(it) > rank(rule));
        !higher.any(|it| includes(it, rule))
    };
    covering.iter().copied().filter(decides).collect()
}

/// The groups that may open the start page of a host; empty: every approved user. `None` if it is
/// public, or if only some paths are open.
pub(super) fn find_groups(host: &str, rules: &[AccessRule]) -> Option<Vec<String>> {
    let mut covering = rules.iter().filter(|rule| covers(rule, host)).peekable();
    if covering.peek().is_none() {
        return Some(Vec::new());
    }
    let for_all = covering.filter(|it| it.path.is_empty() && it.methods.is_empty());
    let deciding = for_all.max_by_key(|rule| rank(rule))?;
    (!deciding.is_public).then(|| deciding.groups.clone())
}

/// Adds a rule to a change. What a wildcard rule restricts below its door stays restricted.
pub(super) fn insert_keeping_restrictions(
    rule: &AccessRule,
    before: &[AccessRule],
    change: &mut SharedValues,
) {
    if let HostPattern::Exact(host) = &rule.host {
        let is_hidden = |it: &&AccessRule| it.host != rule.host && includes(rule, it);
        let hidden = find_deciding(host, before).into_iter().filter(is_hidden);
        for restriction in hidden.filter(|it| !it.groups.is_empty() && !includes(it, rule)) {
            change.insert_rule(&at_host(restriction, host));
        }
    }
    change.insert_rule(rule);
}

fn at_host(rule: &AccessRule, host: &str) -> AccessRule {
    AccessRule {
        host: HostPattern::Exact(host.to_owned()),
        ..rule.clone()
    }
}

/// The rules that changed apps take along to their new hosts, unless a rule names these already.
pub(super) fn follow_apps(
    keys: &BTreeSet<ValueKey>,
    before: &SharedValues,
    after: &SharedValues,
) -> SharedValues {
    let names_host = |key: &&ValueKey| matches!(key.member, "url" | "callbacks");
    let names: BTreeSet<&String> = keys.iter().filter(names_host).map(|it| &it.name).collect();
    let mut change = SharedValues::default();
    if names.is_empty() {
        return change;
    }
    let rules: Vec<AccessRule> = after.rules().collect();
    for name in names {
        let old_hosts = hosts_of_app(before, name);
        let mut old_rules = old_hosts.iter().map(|host| find_deciding(host, &rules));
        let Some(old_rules) = old_rules.find(|rules| !rules.is_empty()) else {
            continue;
        };
        for host in hosts_of_app(after, name) {
            let present = find_deciding(&host, &rules);
            let is_named = present.iter().any(|rule| rank(rule) == usize::MAX);
            if is_named || present == old_rules || old_hosts.contains(&host) {
                continue;
            }
            for rule in old_rules.iter().filter(|rule| !rule.is_public) {
                insert_keeping_restrictions(&at_host(rule, &host), &rules, &mut change);
            }
        }
    }
    change
}

/// None if there is no such app, or if it is invalid.
pub(super) fn hosts_of_app(values: &SharedValues, name: &str) -> Vec<String> {
    let app = values.read_app(name).ok().flatten();
    app.as_ref().map(AppConfig::hosts).unwrap_or_default()
}
