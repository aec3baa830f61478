//! Rows: adds a row to the table, without losing what the rows that it outranks restrict.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    AccessRule, OwnAccess, Policy, RuleOptions, SettingValues, Site, Target, is_at_or_below,
};

use crate::path_variants::framework_pages;
use crate::{AccessRules, AccessTarget, OTHER_METHOD, common_networks};

/// Whether any rule applies to a site.
pub fn is_named(site: &Site, values: &SettingValues) -> bool {
    site.with_wildcards()
        .any(|it| values.rules_at(it).next().is_some())
}

/// The rules that include a target, the one that decides first.
pub fn list_covering<'a>(
    target: &Target,
    rows: &'a SettingValues,
) -> Vec<(&'a Target, &'a Policy)> {
    let mut covering = Vec::new();
    for site in target.site.with_wildcards() {
        let first = covering.len();
        let above = rows.rules_above(&site, &target.path).into_iter();
        covering.extend(above.filter(|it| it.0.includes(target)));
        covering[first..].sort_by_key(|(it, _)| (Reverse(it.path.len()), it.methods.is_empty()));
    }
    covering
}

/// The policy that decides at a target, also if no rule does.
pub fn policy_for(target: &Target, rows: &SettingValues) -> Policy {
    match list_covering(target, rows).first() {
        Some((_, policy)) => (*policy).clone(),
        None if is_named(&target.site, rows) => Policy::clients_only(),
        None => Policy::everyone(),
    }
}

/// The rules that decide some request to a site.
fn find_deciding(site: &Site, values: &SettingValues) -> Vec<AccessRule> {
    let mut deciding: Vec<AccessRule> = Vec::new();
    for site in site.with_wildcards() {
        let mut rules = values.rules_of(std::iter::once(site));
        rules.retain(|rule| !deciding.iter().any(|it| it.target.includes(&rule.target)));
        deciding.extend(rules);
    }
    deciding
}

/// Lets these people pass a target. A new row inherits its options, and what wildcards restrict below it.
pub fn admit(target: &Target, people: &Policy, rows: &mut SettingValues) {
    if let Some(row) = rows.policy_at(target).cloned() {
        let permits = people.clone().with_options(&row.options());
        rows.insert_rule(target.clone(), row.with_permits_of(permits));
        return;
    }
    let row = people
        .clone()
        .with_options(&inherited_options(target, rows));
    let wildcard = target.site.wildcards().next();
    let inherited = wildcard.map_or_else(Vec::new, |it| find_deciding(&it, rows));
    for rule in inherited.iter().filter(|it| it.policy.restricts()) {
        // of two nested restrictions only the outer one applies, and existing files rely on that
        if let Some(page) = find_overlap(&rule.target, target)
            && !rows
                .rules_above(&page.site, &page.path)
                .iter()
                .any(|it| it.0.includes(&page))
        {
            let named = rule.policy.people();
            let who = if named.restricts() || people.is_public() {
                named
            } else {
                people.clone()
            };
            let exempt = rule.policy.exempt.clone();
            rows.insert_rule(
                page,
                Policy {
                    exempt,
                    ..who.with_options(&rule.policy.options())
                },
            );
        }
    }
    rows.insert_rule(target.clone(), row);
}

/// Gives a target a row with these options. Everything below it is decided as before.
pub fn set_options(target: &Target, options: &OwnAccess, rows: &mut SettingValues) {
    for (page, policy) in list_within(target, rows) {
        if rows.policy_at(&page).is_none() && target.includes(&page) {
            rows.insert_rule(page, policy);
        }
    }
    if let Some(row) = rows.policy_at(target) {
        rows.insert_rule(target.clone(), options.apply_to(row));
    }
}

/// The people whom a rule names, unless it inherits them.
pub fn people_of(rule: &Policy) -> Option<Policy> {
    let people = rule.people();
    let is_named = !rule.inherits
        || people != Policy::everyone()
        || OwnAccess::named_by(rule).people().is_some();
    is_named.then_some(people)
}

/// Adds the row for a rule with `inherit`.
pub fn resolve(target: &Target, rule: &Policy, people: Option<Policy>, rows: &mut SettingValues) {
    match people {
        Some(people) => admit(target, &people, rows),
        None => set_options(target, &OwnAccess::default(), rows),
    }
    let options = OwnAccess::named_by(rule).options();
    let row = Policy {
        send_groups: rule.send_groups.clone(),
        exempt: rule.exempt.clone(),
        ..options.apply_to(&policy_for(target, rows))
    };
    rows.insert_rule(target.clone(), row);
}

/// Rows at and below a place that would decide there as these do.
pub fn list_within(place: &Target, rows: &SettingValues) -> BTreeMap<Target, Policy> {
    if !is_named(&place.site, rows) {
        return [(place.clone(), Policy::everyone())].into();
    }
    let mut within = BTreeMap::new();
    let mut decided = Vec::new();
    for site in place.site.with_wildcards() {
        let mut rules: Vec<_> = rows.rules_at(site).collect();
        rules.retain(|it| restrict_to(place, it.0).is_some());
        rules.sort_by_key(|(it, _)| (Reverse(it.path.len()), it.methods.is_empty()));
        for (target, policy) in rules {
            let part = restrict_to(place, target);
            let part = if part.as_ref() == Some(target) {
                part
            } else {
                part.and_then(|it| without_decided(it, &decided))
            };
            if let Some(part) = part {
                within.insert(
                    part.clone(),
                    Policy {
                        send_groups: None,
                        signs: false,
                        ..policy.clone()
                    },
                );
                decided.push(part);
            }
        }
    }
    within
}

/// The row of a page, with the conditions of its app besides its own.
pub fn tighten(row: &Policy, app: &OwnAccess) -> Policy {
    let conditions = app.conditions().select(|it, _| !row.exempt.contains(&it));
    let added = conditions.apply_to(&Policy::everyone()).options();
    let options = with_conditions_of(row.options(), &added);
    if added.networks.is_empty()
        || options
            .networks
            .iter()
            .all(|it| it.is_within(&added.networks))
    {
        row.clone().with_options(&options)
    } else {
        Policy::clients_only()
    }
}

/// The options that a new row for this target inherits. Like a public rule,
/// `public_networks` and `clients` never spread to a new one.
pub fn inherited_options(target: &Target, values: &SettingValues) -> RuleOptions {
    let sites = target.site.with_wildcards();
    let path = &target.path;
    // only under such a path does a framework serve the pages of other rules
    let rules =
        if path.contains(['.', ':']) || !path.is_ascii() || !framework_pages(path).is_empty() {
            values.rules_of(sites)
        } else {
            let above = sites.flat_map(|site| values.rules_above(&site, path));
            above
                .map(|(target, policy)| AccessRule {
                    target: target.clone(),
                    policy: policy.clone(),
                })
                .collect()
        };
    let rules = AccessRules::new(&rules);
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
    // a rule for some methods goes on deciding them: as it is, or by a row if it is a wildcard's
    let goes_on = |rule: &&AccessRule| {
        let is_inherited = rule.target.site != target.site && rule.policy.restricts();
        let is_narrower = !rule.target.methods.is_empty() && target.methods.is_empty();
        rule.target.path == target.path
            && is_narrower
            && (is_inherited || rule.target.site == target.site)
    };
    let outranked = deciding.filter(|rule| !goes_on(rule));
    let options = outranked
        .filter(|it| !it.policy.is_public())
        .map(|it| it.policy.options());
    let strictest = options.reduce(|one, other| RuleOptions {
        keys: one.keys && other.keys,
        passes: one.passes && other.passes,
        agents: one.agents && other.agents,
        device_tokens: one.device_tokens && other.device_tokens,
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
/// assessment reports who gains by that.
pub fn with_conditions_of(options: RuleOptions, others: &RuleOptions) -> RuleOptions {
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

/// The part of `target` that a restriction is about, if that is less than all of it.
fn find_overlap(restriction: &Target, target: &Target) -> Option<Target> {
    let mut overlap = Target {
        site: target.site.clone(),
        ..restriction.clone()
    };
    if overlap.methods.is_empty() {
        overlap.methods.clone_from(&target.methods);
    } else if !target.methods.is_empty() {
        overlap.methods.retain(|it| target.methods.contains(it));
    }
    let is_disjoint = overlap.methods.is_empty() && !restriction.methods.is_empty();
    (!is_disjoint && target.includes(&overlap) && !overlap.includes(target)).then_some(overlap)
}

/// The part of a rule's target that is in an area.
fn restrict_to(area: &Target, target: &Target) -> Option<Target> {
    let path = if is_at_or_below(&target.path, &area.path) {
        &target.path
    } else {
        is_at_or_below(&area.path, &target.path).then_some(&area.path)?
    };
    Some(Target {
        site: area.site.clone(),
        path: path.clone(),
        methods: target.methods.clone(),
    })
}

/// A target without the methods that these others decide. `None` if nothing is left of it.
fn without_decided(target: Target, decided: &[Target]) -> Option<Target> {
    let mut covering = decided
        .iter()
        .filter(|it| is_at_or_below(&target.path, &it.path));
    let mut methods = target.methods.clone();
    let covers_all = covering.any(|other| {
        methods.retain(|method| !other.methods.contains(method));
        other.methods.is_empty()
    });
    let is_left = !covers_all && (target.methods.is_empty() || !methods.is_empty());
    is_left.then_some(Target { methods, ..target })
}
