//! Sign-in: computes the row `app:NAME` for an OIDC client that sets groups or conditions.
//!
//! The row starts from the written rule `app:NAME`, or else from the rows for the client's callbacks.

use sojourn_base::config::{
    AccessRule, AppConfig, OwnAccess, Policy, RuleOptions, RuleScope, Target,
};

use super::Table;
use super::rows::{policy_for, with_conditions_of};
use crate::entries::{audiences, rule_on_app};
use crate::{Audience, is_on_device};

impl Table {
    /// The row for the sign-in to a client. `None` if the rows of its hosts already decide the same.
    pub(super) fn compute_sign_in(&self, app: &AppConfig) -> Option<AccessRule> {
        let target = Target::from(RuleScope::of_app(&app.name)?);
        let own = app.access.for_sign_in();
        if own.is_empty() {
            return None;
        }
        let policy = match self.rows.policy_at(&target) {
            Some(written) => own.apply_to(written),
            None => self.inherit_from_callbacks(app, &own)?,
        };
        Some(AccessRule { target, policy })
    }

    /// The sign-in policy of a client: the values that it sets (`own`), and the rest from the rows for its callbacks.
    ///
    /// `None` if these rows already enforce the client's values.
    fn inherit_from_callbacks(&self, app: &AppConfig, own: &OwnAccess) -> Option<Policy> {
        let rules = self.rules_for(app);
        let entries = audiences(&rules, app);
        let hosts_have_groups = own
            .people()
            .is_none_or(|people| self.is_identified_by_hosts(app, &people));
        let entries_have_values = entries
            .iter()
            .all(|entry| own.without(&entry.to_access()).is_empty());
        if hosts_have_groups && entries_have_values {
            return None;
        }
        let people = own
            .people()
            .or_else(|| people_at_all(&entries))
            .unwrap_or_else(Policy::clients_only);
        let mut conditions = RuleOptions::default();
        for rule in rule_on_app(&rules, app)?.rules() {
            conditions = with_conditions_of(conditions, &rule.policy.options());
        }
        Some(own.apply_to(&people.with_options(&conditions)))
    }

    /// Whether the rows for a client's hosts can enforce its groups (`people`), so that no row `app:NAME` is needed.
    ///
    /// They cannot if a callback is on the user's device, such as `http://localhost`.
    fn is_identified_by_hosts(&self, app: &AppConfig, people: &Policy) -> bool {
        let has_hosts = self.hosts_of(&app.name).iter().all(|at_host| {
            at_host.place.is_some() || self.is_dedicated_to(&at_host.url.scope, people)
        });
        let mut callbacks = app.connection.callbacks.iter();
        has_hosts && app.has_callbacks() && !callbacks.any(|callback| is_on_device(callback))
    }

    /// Whether a host has a single app, and admits exactly these people.
    fn is_dedicated_to(&self, scope: &RuleScope, people: &Policy) -> bool {
        !self.is_shared(scope) && policy_for(&scope.clone().into(), &self.rows).people() == *people
    }

    /// The groups and options in effect at the host or path that `app` covers, or at its sign-in if it covers no pages.
    pub fn access_at_place(&self, app: &AppConfig) -> OwnAccess {
        match self.places_of(&app.name).next() {
            Some(place) => OwnAccess::of(&policy_for(place, &self.rows)),
            None => self.access_of(app),
        }
    }

    /// The groups and options in effect at an app's URL, or at an OIDC client's sign-in. Empty if the app has neither.
    pub fn access_of(&self, app: &AppConfig) -> OwnAccess {
        let access =
            rule_on_app(&self.rules_for(app), app).map(|ruling| ruling.audience().to_access());
        let access = access.unwrap_or_default();
        if app.is_client() {
            access.for_sign_in()
        } else {
            access
        }
    }
}

/// The users that all of a client's callbacks admit. `None` if the callbacks differ, which one row cannot express.
fn people_at_all(entries: &[Audience]) -> Option<Policy> {
    let mut people = entries.iter().map(Audience::people);
    let first = people.next()?;
    if people.any(|other| other != first) {
        return None;
    }
    first.to_policy()
}
