//! Ceiling: the most that a page of a proxied app at a path may admit, if the app has groups.
//!
//! Others pass only by a rule that names them at or below the app's path, and the rule that would decide a page
//! without the app keeps its conditions. Computed rows do not tell what an admin wrote from what they inherited, so
//! each page and method is checked against the written rules, after all rules have become rows.

use std::collections::BTreeSet;

use sojourn_base::config::{Aspect, OwnAccess, Policy, SettingValues, Target, Value, ValueKey};

use super::enclosing::{binding_people, common_people};
use super::rows::{list_covering, people_of, policy_for, tighten};
use crate::Audience;

type Rule<'a> = (&'a Target, &'a Policy);

pub(super) struct Ceiling<'a> {
    pub route: &'a Target,
    /// The app's groups.
    pub people: &'a Policy,
    /// The app's other values.
    pub options: &'a OwnAccess,
    /// The settings as admins wrote them.
    pub written: &'a SettingValues,
}

impl Ceiling<'_> {
    /// Replaces the rows of the `view` that admit too much. It has a row for the whole host.
    pub fn enforce(&self, view: &mut SettingValues) {
        let pages = self.list_pages();
        let rows: Vec<Policy> = pages
            .iter()
            .map(|page| self.limit(page, policy_for(page, view)))
            .collect();
        for (page, row) in pages.into_iter().zip(rows) {
            if policy_for(&page, view) != row {
                replace_row(page, row, view);
            }
        }
    }

    /// One target for each set of requests that the rules can tell apart, the less specific ones first.
    fn list_pages(&self) -> Vec<Target> {
        let mut paths = vec![&self.route.path];
        let mut methods = BTreeSet::from([Vec::new()]);
        for site in self.route.site.with_wildcards() {
            for (target, _) in self.written.rules_at(site) {
                methods.extend(target.methods.iter().map(|it| vec![it.clone()]));
                if self.route.includes(target) {
                    paths.push(&target.path);
                }
            }
        }
        paths.sort_by_key(|it| it.len());
        let mut pages = Vec::new();
        for path in paths {
            pages.extend(methods.iter().map(|it| Target {
                site: self.route.site.clone(),
                path: path.clone(),
                methods: it.clone(),
            }));
        }
        pages
    }

    fn limit(&self, page: &Target, row: Policy) -> Policy {
        let mut rules = list_covering(page, self.written);
        rules.retain(|it| !it.1.is_public() || it.0.is_whole_site() || self.is_own(it.0));
        let naming = list_deciding(&rules, |it| people_of(it).is_some());
        let mut people = self.find_people(&naming);
        if !Audience::from(&row.people()).exceeds(&Audience::from(&people)) {
            people = row.people();
        }

        let mut sources = vec![self.options.apply_to(&Policy::everyone()).options()];
        // a wildcard's page never lifts a rule for a method
        let mut outer = naming.iter().rev().skip(1);
        if !outer.any(|it| !it.0.methods.is_empty() && it.1.restricts()) {
            let inside = rules.iter().filter(|it| self.route.includes(it.0));
            sources.extend(inside.map(|it| it.1.options()));
        }
        let mut options = row.options();
        options
            .clients
            .retain(|name| sources.iter().any(|it| it.clients.contains(name)));
        options.public_networks.retain(|network| {
            sources
                .iter()
                .any(|it| it.public_networks.contains(network))
        });

        let mut limited = people.with_options(&options);
        for aspect in Aspect::ALL.into_iter().filter(|it| it.is_condition()) {
            let deciding = list_deciding(&rules, |it| {
                !it.inherits || OwnAccess::named_by(it).has(aspect)
            });
            // the conditions of a whole site are defaults, which the app can replace
            for (_, rule) in deciding.into_iter().filter(|it| !it.0.is_whole_site()) {
                limited = tighten(&limited, &OwnAccess::of(rule).select(|it, _| it == aspect));
            }
        }
        row.with_permits_of(limited)
    }

    /// The people of the innermost rule if it may open the app, or else the app's, limited by each of the rules.
    fn find_people(&self, deciding: &[Rule<'_>]) -> Policy {
        let opening = deciding.last().filter(|it| {
            self.is_own(it.0) || self.route.includes(it.0) && it.1.people().restricts()
        });
        let people = opening.map_or_else(|| self.people.clone(), |it| it.1.people());
        deciding
            .iter()
            .map(|it| binding_people(it.0, it.1))
            .filter(Policy::restricts)
            .fold(people, |people, limit| common_people(&people, &limit))
    }

    /// Whether a rule names the app's host, and its path or a longer one.
    fn is_own(&self, rule: &Target) -> bool {
        rule.site == self.route.site && self.route.includes(rule)
    }
}

/// The first of the `covering` rules that sets a value, and the narrower rules of wildcards that apply beside it.
fn list_deciding<'a>(covering: &[Rule<'a>], sets_value: impl Fn(&Policy) -> bool) -> Vec<Rule<'a>> {
    let mut deciding: Vec<Rule<'a>> = Vec::new();
    for &(target, rule) in covering.iter().filter(|it| sets_value(it.1)) {
        if deciding
            .last()
            .is_none_or(|it| rule.restricts() && specificity(target) > specificity(it.0))
        {
            deciding.push((target, rule));
        }
        if !rule.inherits && target.methods.is_empty() {
            break;
        }
    }
    deciding
}

fn specificity(target: &Target) -> (usize, bool) {
    (target.path.len(), !target.methods.is_empty())
}

/// Gives a page a row. Two rows for one path must not share a method, so the present one loses that of the page.
fn replace_row(page: Target, row: Policy, view: &mut SettingValues) {
    let rival = list_covering(&page, view)
        .into_iter()
        .find(|it| it.0.competes_with(&page))
        .map(|it| (it.0.clone(), it.1.clone()));
    if let Some((mut rest, earlier)) = rival {
        view.set(&ValueKey::Rule(rest.clone()), Value::UNSET);
        rest.methods.retain(|it| !page.methods.contains(it));
        if !rest.methods.is_empty() {
            view.insert_rule(rest, earlier);
        }
    }
    view.insert_rule(page, row);
}
