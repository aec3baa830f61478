//! Enclosing rules: a rule for `/api` can restrict the app at `/api/users`, but never opens it.
//!
//! For each method, the app's pages get the rule that would apply without the app, limited to the app's groups.
//! A row cannot require two memberships, so only the groups that both the rule and the app name are admitted.

use sojourn_base::config::{
    OwnAccess, Policy, RuleOptions, RuleScope, SettingValues, Target, Value, ValueKey,
};

use super::rows::{Rule, find_rule, list_within, people_of, plain, policy_for, resolve};
use crate::migrate::entries::policies::common_people;

/// The rules above the path of an app.
pub(super) struct Enclosing<'a> {
    url: &'a Target,
    /// These rules as rows. None is public, and a rule whose groups the app overrides admits every approved user.
    rows: SettingValues,
}

impl<'a> Enclosing<'a> {
    /// Collects the rules above the app at `url`. The app's `conditions` replace those of the rules for whole scopes.
    pub fn new(
        url: &'a Target,
        complete: &SettingValues,
        inheriting: &[Rule<'_>],
        conditions: &OwnAccess,
    ) -> Self {
        let mut rows = SettingValues::default();
        // pages inherit from this row if no rule covers them
        if let Some(widest) = url.scope.with_wildcards().last() {
            rows.insert_rule(widest.into(), Policy::everyone());
        }
        let complete = complete.rules().map(Rule::from);
        for Rule { target, policy } in complete.filter(|rule| may_restrict(*rule, url)) {
            let permits = binding_people(target, policy).with_options(&policy.options());
            rows.insert_rule(target.clone(), policy.clone().with_permits_of(permits));
            replace_defaults(target, conditions, &mut rows);
        }
        for rule in inheriting.iter().filter(|rule| may_restrict(**rule, url)) {
            let people = people_of(rule.policy).map(|people| binding_people(rule.target, &people));
            resolve(*rule, people, &mut rows);
            replace_defaults(rule.target, conditions, &mut rows);
        }
        Self { url, rows }
    }

    /// Replaces all rows above the app's path with rows that admit at most `people`, the app's groups.
    ///
    /// The `view` has a row for the whole host, so no row of a wildcard applies.
    pub fn confine(&self, people: &Policy, view: &mut SettingValues) {
        let whole = Target::from(self.url.scope.clone());
        let fallback = admit_only(people.clone(), &policy_for(&whole, view));
        for row in view.rules_of(std::iter::once(whole.scope.clone())) {
            if row.target.path.len() < self.url.path.len() {
                view.set(&ValueKey::Rule(row.target), Value::UNSET);
            }
        }
        let (path, _) = self.url.path.rsplit_once('/').unwrap_or_default();
        let parent = Target {
            path: path.to_owned(),
            ..whole.clone()
        };
        view.insert_rule(whole, fallback);
        for (page, row) in list_within(&parent, &self.rows) {
            let reaches_app = find_rule(&page, &self.rows).is_some_and(|rule| {
                let is_open_wildcard = rule.target.scope != page.scope && !row.restricts();
                !rule.target.is_whole_scope() && !is_open_wildcard
            });
            if reaches_app {
                view.insert_rule(page, admit_only(common_people(people, &row.people()), &row));
            }
        }
    }
}

fn replace_defaults(target: &Target, conditions: &OwnAccess, rows: &mut SettingValues) {
    if let Some(row) = rows.policy_at(target).filter(|_| target.is_whole_scope()) {
        rows.insert_rule(target.clone(), conditions.apply_to(row));
    }
}

/// Whether a rule lies above the app at `url`, and may restrict the app. Public rules for pages are skipped.
fn may_restrict(rule: Rule<'_>, url: &Target) -> bool {
    let is_public_page = rule.policy.is_public() && !rule.target.is_whole_scope();
    rule.target.path.len() < url.path.len() && !is_public_page
}

/// The users to whom the `rule` for `page` limits the apps below that page, as `DELETE example.com/api` does.
///
/// Two kinds of rule set no limit. The groups of a whole host or wildcard are only a default. Those of a host's rule
/// for a path, without methods, are meant for another service, unless that rule admits no users at all.
pub(super) fn binding_people(page: &Target, rule: &Policy) -> Policy {
    let is_service = matches!(page.scope, RuleScope::Host(_)) && page.methods.is_empty();
    let is_open_service = is_service && !rule.is_clients_only();
    if page.is_whole_scope() || is_open_service {
        Policy::everyone()
    } else {
        rule.people()
    }
}

/// A copy of `row` that admits `people`, and has no `clients`, `public_networks` or exemptions.
fn admit_only(people: Policy, row: &Policy) -> Policy {
    let options = RuleOptions {
        public_networks: Vec::new(),
        clients: Vec::new(),
        ..row.options()
    };
    plain(row).with_permits_of(people.with_options(&options))
}
