//! Rows: finds the rule for a target, and adds rows to the table without lifting the restrictions that they outrank.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use sojourn_access::path_variants::framework_pages;
use sojourn_access::{OTHER_METHOD, common_networks};
use sojourn_base::config::{
    AccessRule, OwnAccess, Policy, RuleOptions, RuleScope, SettingValues, Target, is_at_or_below,
};

use super::matching::{Match, Matcher};

/// A written rule or a row of the table, borrowed from the settings.
#[derive(Debug, Clone, Copy)]
pub struct Rule<'a> {
    pub target: &'a Target,
    pub policy: &'a Policy,
}

impl<'a> From<(&'a Target, &'a Policy)> for Rule<'a> {
    fn from((target, policy): (&'a Target, &'a Policy)) -> Self {
        Self { target, policy }
    }
}

/// Orders the rules of one scope: the longer path wins, and then the rule that names methods.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Specificity {
    path_length: usize,
    names_methods: bool,
}

impl Rule<'_> {
    pub(super) fn specificity(self) -> Specificity {
        Specificity {
            path_length: self.target.path.len(),
            names_methods: !self.target.methods.is_empty(),
        }
    }

    pub(super) fn cloned(self) -> AccessRule {
        AccessRule {
            target: self.target.clone(),
            policy: self.policy.clone(),
        }
    }
}

/// A policy without `inherit` and `exempt`.
pub fn plain(policy: &Policy) -> Policy {
    Policy {
        inherits: false,
        exempt: BTreeSet::new(),
        ..policy.clone()
    }
}

/// The request with which a browser opens a URL.
pub fn start_page(url: &Target) -> Target {
    Target {
        methods: vec!["GET".into()],
        ..url.clone()
    }
}

/// Whether a scope, or a wildcard that covers the scope, has any rule.
pub fn is_named(scope: &RuleScope, values: &SettingValues) -> bool {
    scope
        .with_wildcards()
        .any(|scope| values.rules_at(scope).next().is_some())
}

/// The rules that match all requests of a target, in order of precedence: the first one decides.
pub fn list_covering<'a>(target: &Target, rows: &'a SettingValues) -> Vec<Rule<'a>> {
    let mut covering = Vec::new();
    for scope in target.scope.with_wildcards() {
        let first = covering.len();
        let above = rows
            .rules_above(&scope, &target.path)
            .into_iter()
            .map(Rule::from);
        covering.extend(above.filter(|rule| rule.target.includes(target)));
        covering[first..].sort_by_key(|rule| Reverse(rule.specificity()));
    }
    covering
}

/// The rule that decides at a target.
pub fn find_rule<'a>(target: &Target, rows: &'a SettingValues) -> Option<Rule<'a>> {
    list_covering(target, rows).first().copied()
}

/// The policy in effect at a target. If no rule matches: nobody on a host with rules, or else every approved user.
pub fn policy_for(target: &Target, rows: &SettingValues) -> Policy {
    match find_rule(target, rows) {
        Some(rule) => rule.policy.clone(),
        None if is_named(&target.scope, rows) => Policy::clients_only(),
        None => Policy::everyone(),
    }
}

/// The rules of a scope and its wildcards, without those that a nearer scope's rule overrides completely.
fn find_deciding(scope: &RuleScope, values: &SettingValues) -> Vec<AccessRule> {
    let mut deciding: Vec<AccessRule> = Vec::new();
    for scope in scope.with_wildcards() {
        let mut rules = values.rules_of(std::iter::once(scope));
        rules.retain(|rule| {
            !deciding
                .iter()
                .any(|nearer| nearer.target.includes(&rule.target))
        });
        deciding.extend(rules);
    }
    deciding
}

/// Makes the row for `target` admit `people`, and adds that row if there is none.
///
/// A new row inherits its options from the rules that it outranks. Wildcard rules that restrict pages below the target,
/// such as `*.example.com/admin`, are copied to the host.
pub fn admit(target: &Target, people: &Policy, rows: &mut SettingValues) {
    if let Some(row) = rows.policy_at(target).cloned() {
        let permits = people.clone().with_options(&row.options());
        rows.insert_rule(target.clone(), row.with_permits_of(permits));
        return;
    }
    let row = people
        .clone()
        .with_options(&inherited_options(target, rows));
    copy_wildcard_restrictions(target, people, rows);
    rows.insert_rule(target.clone(), row);
}

/// Copies to a host the wildcard rules that restrict pages below `target`.
///
/// A new row for `wiki.example.com` outranks `*.example.com/admin`, so `wiki.example.com/admin` needs a row too. So
/// does `/admin/keys`, if the wildcard has a rule for that path.
fn copy_wildcard_restrictions(target: &Target, people: &Policy, rows: &mut SettingValues) {
    let Some(wildcard) = target.scope.wildcards().next() else {
        return;
    };
    let inherited = find_deciding(&wildcard, rows);
    // by page: the rule that its row was copied from
    let mut copied: BTreeMap<Target, &Target> = BTreeMap::new();
    for rule in &inherited {
        if !reaches_groups(Rule::from((&rule.target, &rule.policy)), rows) {
            continue;
        }
        let Some(page) = find_overlap(&rule.target, target) else {
            continue;
        };
        let yields_to_rule = |outer: &Target| {
            let source = copied.get(outer);
            source.is_some_and(|source| source.scope == rule.target.scope)
        };
        let mut above = rows.rules_above(&page.scope, &page.path).into_iter();
        if above.any(|(outer, _)| outer.includes(&page) && !yields_to_rule(outer)) {
            continue;
        }
        copied.insert(page.clone(), &rule.target);
        let named = rule.policy.people();
        let admitted = if named.restricts() || people.is_public() {
            named
        } else {
            people.clone()
        };
        let row = Policy {
            exempt: rule.policy.exempt.clone(),
            ..admitted.with_options(&rule.policy.options())
        };
        rows.insert_rule(page, row);
    }
}

/// Whether a wildcard's rule for a path still applies on a host whose app or rule names groups.
///
/// The rule must restrict the page, or be an exception from a rule that does, as `/admin/help` is from `/admin`.
pub(super) fn reaches_groups(rule: Rule<'_>, rows: &SettingValues) -> bool {
    if rule.policy.restricts() {
        return true;
    }
    !rule.policy.is_public() && is_in_restricted_page(rule.target, rows)
}

/// Whether a rule for a path or method restricts `target`, as one for `/admin` does `/admin/help`.
///
/// A rule that a nearer wildcard overrides restricts nothing.
fn is_in_restricted_page(target: &Target, rows: &SettingValues) -> bool {
    let covering = list_covering(target, rows);
    covering.iter().enumerate().any(|(at, outer)| {
        let is_replaced = covering[..at]
            .iter()
            .any(|nearer| nearer.target.includes(outer.target));
        !is_replaced && !outer.target.is_whole_scope() && outer.policy.restricts()
    })
}

/// Gives `target` a row with these options. The pages below the target keep their access.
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

/// The users that a rule admits, without its options. `None` for a rule with `inherit` that names no users.
pub fn people_of(rule: &Policy) -> Option<Policy> {
    let people = rule.people();
    let is_named = !rule.inherits
        || people != Policy::everyone()
        || OwnAccess::named_by(rule).people().is_some();
    is_named.then_some(people)
}

/// Adds the row for a rule with `inherit`. Without `people`, the row admits the users already allowed at the target.
pub fn resolve(rule: Rule<'_>, people: Option<Policy>, rows: &mut SettingValues) {
    let Rule { target, policy } = rule;
    match people {
        Some(people) => admit(target, &people, rows),
        None => set_options(target, &OwnAccess::default(), rows),
    }
    let options = OwnAccess::named_by(policy).options();
    let row = Policy {
        send_groups: policy.send_groups.clone(),
        exempt: policy.exempt.clone(),
        ..options.apply_to(&policy_for(target, rows))
    };
    rows.insert_rule(target.clone(), row);
}

/// The rules in effect at and below `place`, rewritten as rows for that host and path.
///
/// For `example.com/wiki`, a rule for all of `example.com` appears as a row for `example.com/wiki`.
pub fn list_within(place: &Target, rows: &SettingValues) -> BTreeMap<Target, Policy> {
    if !is_named(&place.scope, rows) {
        return [(place.clone(), Policy::everyone())].into();
    }
    let mut within = BTreeMap::new();
    let mut decided = Vec::new();
    for scope in place.scope.with_wildcards() {
        let mut rules: Vec<_> = rows.rules_at(scope).map(Rule::from).collect();
        rules.retain(|rule| restrict_to(place, rule.target).is_some());
        rules.sort_by_key(|rule| Reverse(rule.specificity()));
        for Rule { target, policy } in rules {
            let mut part = restrict_to(place, target);
            // a rule from further out gets only what the more specific ones have left
            if part.as_ref() != Some(target) {
                part = part.and_then(|part| without_decided(part, &decided));
            }
            if let Some(part) = part {
                let row = Policy {
                    send_groups: None,
                    signs: false,
                    ..policy.clone()
                };
                within.insert(part.clone(), row);
                decided.push(part);
            }
        }
    }
    within
}

/// Adds an app's conditions, such as MFA, to the `row` for one of its pages, except those that the row is exempt from.
///
/// The result admits nobody if the two lists of networks do not overlap, or if a stored condition is invalid.
pub fn tighten(row: &Policy, app: &OwnAccess) -> Policy {
    let conditions = app
        .conditions()
        .select(|aspect| !row.exempt.contains(&aspect));
    let added = conditions.apply_to(&Policy::everyone());
    if added.is_clients_only() {
        return added;
    }
    let added = added.options();
    let options = with_conditions_of(row.options(), &added);
    let mut networks = options.networks.iter();
    if added.networks.is_empty() || networks.all(|network| network.is_within(&added.networks)) {
        row.clone().with_options(&options)
    } else {
        Policy::clients_only()
    }
}

/// The options that a new row for this target inherits: the strictest of the rules that it outranks.
///
/// Like a public rule, `public_networks` and `clients` never spread to a new row.
pub fn inherited_options(target: &Target, values: &SettingValues) -> RuleOptions {
    let relevant = list_relevant(target, values);
    let mut methods: BTreeSet<&str> = target.methods.iter().map(String::as_str).collect();
    if methods.is_empty() {
        let named = relevant.iter().flat_map(|rule| &rule.target.methods);
        methods.extend(named.map(String::as_str));
        methods.insert(OTHER_METHOD);
    }
    let matcher = Matcher::new(relevant.clone());
    let deciding = methods.into_iter().filter_map(|method| {
        let matches = matcher.match_request(&target.scope, &target.path, method);
        matches.into_iter().rev().find_map(Match::rule)
    });
    let options = deciding
        .filter(|rule| !keeps_its_methods(rule, target) && !rule.policy.is_public())
        .map(|rule| rule.policy.options());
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

/// The rules that may decide at a target. A host can have thousands of others.
fn list_relevant(target: &Target, values: &SettingValues) -> Vec<AccessRule> {
    let scopes = target.scope.with_wildcards();
    let path = &target.path;
    // a framework may serve the page `/admin` for `/admin.json`
    let may_serve_other_page =
        path.contains(['.', ':']) || !path.is_ascii() || !framework_pages(path).is_empty();
    if may_serve_other_page {
        return values.rules_of(scopes);
    }
    let above = scopes.flat_map(|scope| values.rules_above(&scope, path));
    above.map(Rule::from).map(Rule::cloned).collect()
}

/// Whether a rule such as `POST /api` goes on deciding its methods beside a new row for `/api`.
fn keeps_its_methods(rule: &AccessRule, new_row: &Target) -> bool {
    let is_narrower = rule.target.path == new_row.path
        && !rule.target.methods.is_empty()
        && new_row.methods.is_empty();
    // a wildcard's rule is copied to the host only if it restricts
    let has_row_at_host = rule.target.scope == new_row.scope || rule.policy.restricts();
    is_narrower && has_row_at_host
}

/// Adds the conditions of `others` to `options`, so that a request must meet both.
///
/// No rule can say "from nowhere". If the networks do not overlap, those of `options` stay.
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

/// The part of `target` that a `restriction` matches, such as `/admin` of a host. `None` if that is all or nothing.
fn find_overlap(restriction: &Target, target: &Target) -> Option<Target> {
    let mut overlap = Target {
        scope: target.scope.clone(),
        ..restriction.clone()
    };
    if overlap.methods.is_empty() {
        overlap.methods.clone_from(&target.methods);
    } else if !target.methods.is_empty() {
        overlap
            .methods
            .retain(|method| target.methods.contains(method));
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
        scope: area.scope.clone(),
        path: path.clone(),
        methods: target.methods.clone(),
    })
}

/// `target` without the methods that the `decided` targets already cover at its path. `None` if no method is left.
fn without_decided(target: Target, decided: &[Target]) -> Option<Target> {
    let mut methods = target.methods.clone();
    for other in decided {
        if !is_at_or_below(&target.path, &other.path) {
            continue;
        }
        if other.methods.is_empty() {
            return None;
        }
        methods.retain(|method| !other.methods.contains(method));
    }
    let is_left = target.methods.is_empty() || !methods.is_empty();
    is_left.then_some(Target { methods, ..target })
}
