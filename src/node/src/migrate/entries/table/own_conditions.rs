//! Own conditions: no rule above an app lifts the conditions that the app sets, even if it has no groups.
//!
//! If `example.com` is public, an app at `/admin` with only `factor = 2` still requires a sign-in with MFA.

use sojourn_base::config::{Aspect, OwnAccess, Policy, SettingValues, Target};

use super::ceiling::{add_conditions, limit_pages};
use super::layers::Layer;
use super::rows::{Rule, list_covering, people_of, plain, tighten};

pub(super) struct OwnConditions<'a> {
    pub app: &'a Layer<'a>,
    /// The options of all layers together.
    pub options: &'a OwnAccess,
    /// The settings as admins wrote them.
    pub written: &'a SettingValues,
}

impl OwnConditions<'_> {
    /// Replaces the rows of the `view` that admit somebody whom the app's options refuse.
    pub fn enforce(&self, view: &mut SettingValues) {
        // with groups, `enclosing` and `ceiling` have protected the conditions already
        let has_bare_conditions = self.app.has_conditions() && !self.app.has_groups();
        let closes_openings = !self.app.values.restricting().emptied().is_empty();
        if has_bare_conditions || closes_openings {
            limit_pages(self.app.place, self.written, view, |page, row| {
                self.limit(page, row)
            });
        }
    }

    fn limit(&self, page: &Target, mut row: Policy) -> Policy {
        let covering = list_covering(page, self.written);
        let inside: Vec<Rule<'_>> = covering
            .iter()
            .copied()
            .filter(|rule| self.is_inside(rule.target))
            .collect();
        let naming_people = covering
            .iter()
            .find(|rule| people_of(rule.policy).is_some());
        let is_public_from_above =
            row.is_public() && naming_people.is_some_and(|rule| !self.is_inside(rule.target));
        let exempt = row.exempt.clone();
        let is_exempt = |aspect| {
            let mut for_pages = inside.iter().filter(|rule| !rule.target.is_whole_scope());
            exempt.contains(&aspect) && for_pages.any(|rule| rule.policy.exempt.contains(&aspect))
        };
        if is_public_from_above && self.app.has_conditions() {
            let options = self.options.select(|aspect| !is_exempt(aspect));
            let signed_in = options.apply_to(&Policy::everyone());
            row = row.with_permits_of(add_conditions(signed_in, &covering));
        }
        if self.app.place.is_whole_scope() {
            return row;
        }
        let binding = self.app.values.select(|aspect| !is_exempt(aspect));
        let limited = tighten(&plain(&row), &binding);
        row.with_permits_of(self.list_closed_openings(&inside).apply_to(&limited))
    }

    /// The options that the app turns off, such as `keys = false`, except those that a rule `inside` the app names.
    fn list_closed_openings(&self, inside: &[Rule<'_>]) -> OwnAccess {
        let mut closed = self.app.values.restricting().emptied();
        if self.app.has_conditions() && !self.options.has(Aspect::PublicNetworks) {
            closed.merge(OwnAccess::of(&Policy::everyone()).only(Aspect::PublicNetworks));
        }
        for rule in inside {
            closed = closed.missing_from(&OwnAccess::named_by(rule.policy));
        }
        closed
    }

    /// Whether a rule is for the app's URL or a page below that URL. A rule for a whole wildcard is above every app.
    fn is_inside(&self, rule: &Target) -> bool {
        let place = self.app.place;
        let is_whole_wildcard = rule.is_whole_scope() && rule.scope != place.scope;
        place.includes(rule) && !is_whole_wildcard
    }
}
