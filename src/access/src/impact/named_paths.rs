//! Named paths: the paths and methods that entries can tell apart.
//!
//! A path stands for all below it that no entry names, and [`OTHER_METHOD`] for the methods that none names. So one
//! probe for each is enough to compare all requests.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::RuleScope;

use crate::{AccessEntries, OTHER_METHOD};

pub(super) struct NamedPaths(BTreeMap<RuleScope, Named>);

#[derive(Default)]
struct Named {
    /// The spellings of each path, by its [`sort_key`].
    paths: BTreeMap<String, BTreeSet<String>>,
    methods: BTreeSet<String>,
}

/// The keys of all paths at or below this one begin with it.
fn sort_key(path: &str) -> String {
    path.to_ascii_lowercase() + "/"
}

impl NamedPaths {
    pub fn of(moments: [&AccessEntries; 2]) -> Self {
        let mut by_scope: BTreeMap<RuleScope, Named> = BTreeMap::new();
        for entry in moments.iter().flat_map(|entries| entries.rules.entries()) {
            let target = entry.target();
            let named = by_scope.entry(target.scope.clone()).or_default();
            let spellings = named.paths.entry(sort_key(&target.path)).or_default();
            spellings.insert(target.path.clone());
            named.methods.extend(target.methods.iter().cloned());
        }
        by_scope.retain(|scope, _| !matches!(scope, RuleScope::App(_)));
        Self(by_scope)
    }

    /// The hosts and wildcards that have entries.
    pub fn scopes(&self) -> impl Iterator<Item = &RuleScope> {
        self.0.keys()
    }

    /// The paths at or below `prefix` that the entries of a host and of its wildcards name.
    pub fn list_paths(&self, scope: &RuleScope, prefix: &str) -> BTreeSet<&str> {
        let first = sort_key(prefix);
        let mut paths = BTreeSet::new();
        for named in self.list_covering(scope) {
            let from_first = named.paths.range(first.clone()..);
            for (_, spellings) in from_first.take_while(|(key, _)| key.starts_with(&first)) {
                paths.extend(spellings.iter().map(String::as_str));
            }
        }
        paths
    }

    /// [`OTHER_METHOD`], and the methods that the entries of a host and of its wildcards name.
    pub fn list_methods(&self, scope: &RuleScope) -> BTreeSet<&str> {
        let mut methods = BTreeSet::from([OTHER_METHOD]);
        for named in self.list_covering(scope) {
            methods.extend(named.methods.iter().map(String::as_str));
        }
        methods
    }

    fn list_covering(&self, scope: &RuleScope) -> Vec<&Named> {
        let scopes = scope.with_wildcards();
        scopes.filter_map(|scope| self.0.get(&scope)).collect()
    }
}
