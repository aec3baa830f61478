//! Ceiling: limits who may open the pages of an app that has groups and a path, such as `/api/users` for `support`.
//!
//! Other users are admitted only by a rule that names them at or below `/api/users`. The conditions of the rule that
//! would decide a page without the app still apply. A computed row does not show what an admin wrote and what was
//! inherited, so each page and method is checked against the written rules, after all rules have become rows.

use std::collections::BTreeSet;

use sojourn_access::Audience;
use sojourn_base::config::{
    AccessRule, Aspect, OwnAccess, Policy, RuleOptions, SettingValues, Target, Value, ValueKey,
};

use super::enclosing::binding_people;
use super::rows::{Rule, list_covering, people_of, policy_for, tighten};
use crate::migrate::entries::policies::common_people;

pub(super) struct Ceiling<'a> {
    /// The app's URL.
    pub url: &'a Target,
    /// The app's groups.
    pub people: &'a Policy,
    /// The app's options, such as `factor` and `clients`.
    pub options: &'a OwnAccess,
    /// The settings as admins wrote them.
    pub written: &'a SettingValues,
}

impl Ceiling<'_> {
    /// Tightens the rows in `view` that admit more at the app's pages than the app and the written rules allow.
    ///
    /// `view` must have a row for the whole host.
    pub fn enforce(&self, view: &mut SettingValues) {
        limit_pages(self.url, self.written, view, |page, row| {
            self.limit(page, row)
        });
    }

    /// Restricts the computed `row` for a page to the access that the app or a written rule grants at that page.
    ///
    /// If the app at `/api/users` is for `support`, a row that inherited `staff` from `/api` admits `support` instead.
    fn limit(&self, page: &Target, row: Policy) -> Policy {
        let mut covering = list_covering(page, self.written);
        covering.retain(|rule| !self.is_foreign_public_page(*rule));
        let naming_people = list_deciding(&covering, |policy| people_of(policy).is_some());
        let most = self.find_people(&naming_people);
        let admits_more = Audience::from(&row.people()).exceeds(&Audience::from(&most));
        let people = if admits_more { most } else { row.people() };
        let options = self.limit_openings(row.options(), &covering, &naming_people);
        row.with_permits_of(add_conditions(people.with_options(&options), &covering))
    }

    /// Drops from `options` the `clients` and `public_networks` that only a rule above the app's path grants.
    fn limit_openings(
        &self,
        mut options: RuleOptions,
        covering: &[Rule<'_>],
        naming_people: &[Rule<'_>],
    ) -> RuleOptions {
        let mut allowed = self.options.apply_to(&Policy::everyone()).options();
        // a wildcard's page never lifts a rule for a method
        let mut outer = naming_people.iter().rev().skip(1);
        let is_method_restricted =
            outer.any(|rule| !rule.target.methods.is_empty() && rule.policy.restricts());
        if !is_method_restricted {
            for rule in covering
                .iter()
                .filter(|rule| self.url.includes(rule.target))
            {
                let named = rule.policy.options();
                allowed.clients.extend(named.clients);
                allowed.public_networks.extend(named.public_networks);
            }
        }
        options
            .clients
            .retain(|name| allowed.clients.contains(name));
        options
            .public_networks
            .retain(|network| allowed.public_networks.contains(network));
        options
    }

    /// The most users that a page may admit, given the written rules that name its users (`deciding`).
    ///
    /// Starts from the app's groups, or from those of the innermost rule if that rule may replace them. Rules such as
    /// `DELETE example.com/api` then narrow the result to the groups that they name too.
    fn find_people(&self, deciding: &[Rule<'_>]) -> Policy {
        let innermost = deciding.last().filter(|rule| self.may_open(**rule));
        // a wildcard's rule that only adds conditions leaves the people to the page around it
        let opening = innermost.or(deciding
            .first()
            .filter(|rule| self.is_own(rule.target) && rule.target.methods.is_empty()));
        let people = opening.map_or_else(|| self.people.clone(), |rule| rule.policy.people());
        deciding
            .iter()
            .map(|rule| binding_people(rule.target, rule.policy))
            .filter(Policy::restricts)
            .fold(people, |people, limit| common_people(&people, &limit))
    }

    /// Whether the groups of `rule` replace the app's groups, which needs a rule at or below the app's path.
    ///
    /// A wildcard's rule must also restrict who is admitted: one for every approved user replaces nothing.
    fn may_open(&self, rule: Rule<'_>) -> bool {
        let restricts_page = self.url.includes(rule.target) && rule.policy.people().restricts();
        self.is_own(rule.target) || restricts_page
    }

    /// Whether `rule` is a public rule for a page outside the app, such as `/api` above the app at `/api/users`.
    ///
    /// A wildcard's page is outside too. Always false for the rule of a whole host or wildcard.
    fn is_foreign_public_page(&self, rule: Rule<'_>) -> bool {
        rule.policy.is_public() && !rule.target.is_whole_scope() && !self.is_own(rule.target)
    }

    /// Whether a rule is for the app's exact host, at or below the app's path.
    fn is_own(&self, rule: &Target) -> bool {
        rule.scope == self.url.scope && self.url.includes(rule)
    }
}

/// Passes the row of each page at or below `place` through `limit`, and stores the changed rows in `view`.
pub(super) fn limit_pages(
    place: &Target,
    written: &SettingValues,
    view: &mut SettingValues,
    limit: impl Fn(&Target, Policy) -> Policy,
) {
    let pages = list_pages(place, written);
    let rows: Vec<Policy> = pages
        .iter()
        .map(|page| limit(page, policy_for(page, view)))
        .collect();
    for (page, row) in pages.into_iter().zip(rows) {
        if policy_for(&page, view) != row {
            replace_row(page, row, view);
        }
    }
}

/// One target for each set of requests that the rules can tell apart, the less specific ones first.
fn list_pages(place: &Target, written: &SettingValues) -> Vec<Target> {
    let mut paths = vec![&place.path];
    let mut methods = BTreeSet::from([Vec::new()]);
    for scope in place.scope.with_wildcards() {
        for (target, _) in written.rules_at(scope) {
            methods.extend(target.methods.iter().map(|method| vec![method.clone()]));
            if place.includes(target) {
                paths.push(&target.path);
            }
        }
    }
    paths.sort_by_key(|path| path.len());
    let mut pages = Vec::new();
    for path in paths {
        pages.extend(methods.iter().map(|method| Target {
            scope: place.scope.clone(),
            path: path.clone(),
            methods: method.clone(),
        }));
    }
    pages
}

/// Adds to `row` the conditions, such as MFA, that the written rules for paths and methods in `covering` require.
pub(super) fn add_conditions(mut row: Policy, covering: &[Rule<'_>]) -> Policy {
    for aspect in Aspect::ALL
        .into_iter()
        .filter(|aspect| aspect.is_condition())
    {
        let deciding = list_deciding(covering, |policy| {
            !policy.inherits || OwnAccess::named_by(policy).has(aspect)
        });
        // the conditions of a whole scope are defaults, which the app can replace
        for rule in deciding.iter().filter(|rule| !rule.target.is_whole_scope()) {
            row = tighten(&row, &OwnAccess::of(rule.policy).only(aspect));
        }
    }
    row
}

/// The rules that decide one value, such as the groups, among the `covering` rules of a page.
///
/// These are the first rule that sets the value, and any more specific wildcard rule that restricts the page too.
fn list_deciding<'a>(covering: &[Rule<'a>], sets_value: impl Fn(&Policy) -> bool) -> Vec<Rule<'a>> {
    let mut deciding: Vec<Rule<'a>> = Vec::new();
    for rule in covering.iter().filter(|rule| sets_value(rule.policy)) {
        let applies = deciding
            .last()
            .is_none_or(|last| rule.policy.restricts() && rule.specificity() > last.specificity());
        if applies {
            deciding.push(*rule);
        }
        let hides_the_rest = !rule.policy.inherits && rule.target.methods.is_empty();
        if hides_the_rest {
            break;
        }
    }
    deciding
}

/// Stores `row` for a page. Two rows for one path must not share a method, so an existing row loses the page's methods.
fn replace_row(page: Target, row: Policy, view: &mut SettingValues) {
    let competing = list_covering(&page, view)
        .into_iter()
        .find(|rule| rule.target.competes_with(&page));
    if let Some(AccessRule { mut target, policy }) = competing.map(Rule::cloned) {
        view.set(&ValueKey::Rule(target.clone()), Value::UNSET);
        target
            .methods
            .retain(|method| !page.methods.contains(method));
        if !target.methods.is_empty() {
            view.insert_rule(target, policy);
        }
    }
    view.insert_rule(page, row);
}
