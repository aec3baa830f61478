//! Gains: finds the requests for which converted entries admit somebody whom 0.6.0 refused.
//!
//! The plan compares only the paths that are named. This also asks for other spellings, such as `/admin.json` and
//! `/one.json/admin`, and it asks the real entries.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_access::AccessEntries;
use sojourn_base::config::{RuleScope, SettingValues, Target};

use super::old_access::{OldAccess, list_methods};
use super::policies::exceeds;
use super::table::matching::stem;

/// `entries` were made from the `planned` ones.
pub fn list_gains(
    old: &OldAccess,
    planned: &SettingValues,
    entries: &AccessEntries,
) -> Vec<Target> {
    let all_rules = [&old.table.rows, planned];
    let targets = all_rules.iter().flat_map(|rules| rules.rules());
    let scopes: BTreeSet<&RuleScope> = targets.map(|(target, _)| &target.scope).collect();
    let mut gains = Vec::new();
    for scope in scopes {
        let mut paths = BTreeSet::from([""]);
        for outer in scope.with_wildcards() {
            for rules in all_rules {
                paths.extend(
                    rules
                        .rules_at(outer.clone())
                        .map(|(target, _)| target.path.as_str()),
                );
            }
        }
        for request in list_requests(scope, &paths, &all_rules) {
            let audience = entries.rule_on_target(&request).audience();
            let policies = old.list_policies(&request);
            if policies.iter().any(|policy| exceeds(&audience, policy)) {
                gains.push(request);
            }
        }
    }
    gains
}

fn list_requests(
    scope: &RuleScope,
    paths: &BTreeSet<&str>,
    all_rules: &[&SettingValues],
) -> BTreeSet<Target> {
    let mut by_stem: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for &path in paths {
        by_stem.entry(stem(path)).or_default().push(path);
    }
    let mut requests = BTreeSet::new();
    for &path in paths {
        let page = Target {
            path: path.to_owned(),
            ..scope.clone().into()
        };
        let methods = list_methods(&page, all_rules);
        for path in list_spellings(path, &by_stem) {
            let single = methods.iter().map(|method| vec![method.clone()]);
            requests.extend(single.chain([Vec::new()]).map(|methods| Target {
                scope: scope.clone(),
                path: path.clone(),
                methods,
            }));
        }
    }
    requests
}

/// A path, and that path with an extension at one segment: `.json`, and those that other paths name.
fn list_spellings(path: &str, by_stem: &BTreeMap<String, Vec<&str>>) -> BTreeSet<String> {
    let mut spellings = BTreeSet::from([path.to_owned()]);
    let ends = path
        .match_indices('/')
        .map(|(at, _)| at)
        .chain([path.len()]);
    for (start, rest) in ends.filter(|end| *end > 0).map(|end| path.split_at(end)) {
        // otherwise each plan would name further spellings
        if !path.contains(".json") {
            spellings.insert(format!("{start}.json{rest}"));
        }
        if !rest.is_empty() {
            let named = by_stem.get(&stem(start)).into_iter().flatten();
            spellings.extend(named.map(|other| format!("{other}{rest}")));
        }
    }
    spellings
}
