//! Conditions: what a rule takes over when a shorthand writes it.
//!
//! `group allow` and the `groups` of an app say only which people pass. An existing rule keeps its options.
//! A new rule outranks others, so it starts with theirs: otherwise, a rule for one host would silently drop
//! the `factor` of `*.example.com`.

use std::collections::BTreeSet;

use sojourn_base::config::{AccessRule, Policy, RuleOptions, SettingValues, Target};

use crate::access::{AccessRules, AccessTarget, OTHER_METHOD, common_networks};

/// The options with which a shorthand writes the rule for this target. Like a public rule,
/// `public_networks` and `clients` never spread to a new one.
pub(super) fn options_to_keep(target: &Target, values: &SettingValues) -> RuleOptions {
    if let Some(existing) = values.policy_at(target) {
        return existing.options();
    }
    let rules = AccessRules::new(&values.rules_of(target.site.with_wildcards()));
    let host = target.site.to_string();
    let mut methods: BTreeSet<&str> = target.methods.iter().map(String::as_str).collect();
    if methods.is_empty() {
        methods.insert(OTHER_METHOD);
        rules.list_named(&host, &mut BTreeSet::new(), &mut methods);
    }
    let deciding = methods.into_iter().filter_map(|method| {
        let ruling = rules.rule_on(&AccessTarget::probe(&host, &target.path, method));
        ruling.rules().last()
    });
    // a rule for some methods goes on deciding them: as it is, or as a copy if it is a wildcard's
    let goes_on = |rule: &&AccessRule| {
        let is_copied = rule.target.site != target.site && rule.policy.restricts();
        let is_narrower = !rule.target.methods.is_empty() && target.methods.is_empty();
        rule.target.path == target.path
            && is_narrower
            && (is_copied || rule.target.site == target.site)
    };
    let outranked = deciding.filter(|rule| !goes_on(rule));
    let options = outranked
        .filter(|it| !it.policy.is_public())
        .map(|it| it.policy.options());
    let strictest = options.reduce(|one, other| RuleOptions {
        keys: one.keys && other.keys,
        passes: one.passes && other.passes,
        agents: one.agents && other.agents,
        ..with_conditions_of(one, &other)
    });
    RuleOptions {
        public_networks: Vec::new(),
        clients: Vec::new(),
        ..strictest.unwrap_or_default()
    }
}

/// These options, with the conditions of the others besides their own.
///
/// No rule can say "from nowhere". If the networks have no address in common, the first ones stay, and the
/// assessment reports whoever gains by that.
pub(super) fn with_conditions_of(options: RuleOptions, others: &RuleOptions) -> RuleOptions {
    let common = common_networks(&options.networks, &others.networks);
    let networks = match common {
        _ if options.networks.is_empty() => others.networks.clone(),
        common if common.is_empty() => options.networks.clone(),
        common => common,
    };
    RuleOptions {
        demand: options.demand.and(others.demand),
        networks,
        ..options
    }
}

/// The copy of a wildcard's restriction below a rule for `people`. If it is for all users, it is only about
/// its conditions, and must not open the path to everybody else.
pub fn copy_restriction(restriction: &Policy, people: &Policy) -> Policy {
    let limits_people = restriction.groups().next().is_some() || restriction.is_clients_only();
    let named = if limits_people { restriction } else { people };
    named.people().with_options(&restriction.options())
}
