//! Sign-in: the row `app:NAME` of an OIDC client that has groups or conditions of its own.
//!
//! It starts from the written rule with that name, or else from the rows for the callbacks.

use sojourn_base::config::{AppConfig, OwnAccess, Policy, RuleOptions, Site, Target};

use super::Table;
use super::rows::{policy_for, with_conditions_of};
use crate::entries::{audiences, rule_on_app};
use crate::{Audience, is_on_device};

impl Table {
    /// `None` if the rows of its hosts say it all.
    pub(super) fn compute_sign_in(&self, app: &AppConfig) -> Option<(Target, Policy)> {
        let target = Target::from(Site::of_app(&app.name)?);
        let own = app.access.for_sign_in();
        if own.is_empty() {
            return None;
        }
        if let Some(rule) = self.rows.policy_at(&target) {
            return Some((target, own.apply_to(rule)));
        }
        let rules = self.rules_for(app);
        let entries = audiences(&rules, app);
        let is_displaced = own
            .people()
            .is_some_and(|it| !self.is_identified_by_hosts(app, &it));
        if !is_displaced
            && entries
                .iter()
                .all(|it| own.without(&it.to_access()).is_empty())
        {
            return None;
        }
        let mut people: Vec<Audience> = entries.iter().map(Audience::people).collect();
        people.dedup();
        // one row cannot give the callbacks different groups
        let inherited = people
            .first()
            .filter(|_| people.len() == 1)
            .and_then(Audience::to_policy);
        let people = own
            .people()
            .or(inherited)
            .unwrap_or_else(Policy::clients_only);
        let conditions = rule_on_app(&rules, app)?
            .rules()
            .fold(RuleOptions::default(), |all, it| {
                with_conditions_of(all, &it.policy.options())
            });
        Some((target, own.apply_to(&people.with_options(&conditions))))
    }

    fn is_identified_by_hosts(&self, app: &AppConfig, people: &Policy) -> bool {
        let has_hosts = self.tenancies(&app.name).iter().all(|it| {
            let site = &it.url.site;
            it.place.is_some()
                || !self.is_shared(site)
                    && policy_for(&site.clone().into(), &self.rows).people() == *people
        });
        has_hosts
            && app.has_callbacks()
            && !app.connection.callbacks.iter().any(|it| is_on_device(it))
    }

    /// The values in effect where the pages of an app begin, or if it has none, at its sign-in.
    pub fn access_at_place(&self, app: &AppConfig) -> OwnAccess {
        let mut tenants = self.tenancies(&app.name).into_iter();
        match tenants.find_map(|it| it.place.as_ref()) {
            Some(place) => OwnAccess::of(&policy_for(place, &self.rows)),
            None => self.access_of(app),
        }
    }

    /// The values in effect for who enters an app. Empty if it has no entry.
    pub fn access_of(&self, app: &AppConfig) -> OwnAccess {
        let access = rule_on_app(&self.rules_for(app), app).map(|it| it.audience().to_access());
        let access = access.unwrap_or_default();
        if app.is_client() {
            access.for_sign_in()
        } else {
            access
        }
    }
}
