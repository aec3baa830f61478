//! Access control: applies the rules in effect to a request. `access` has the decision itself.

use std::sync::Arc;

use sojourn_base::config::Demand;
use sojourn_store::state::User;

use crate::access;
use crate::access::request::AccessRequest;
use crate::access::{AccessDecision, AccessTarget, Subject};
use crate::local::live_config::LiveConfig;

/// Decides who may reach a service.
pub struct AccessControl {
    pub(crate) config: Arc<LiveConfig>,
}

impl AccessControl {
    /// Whether a request may pass. Forward auth and OIDC both ask here.
    pub fn decide(&self, request: &AccessRequest<'_>) -> AccessDecision {
        access::decide_access(&self.config.load().access_rules, request)
    }

    /// How a person must have authenticated for a request to this target.
    pub fn demand(&self, target: &AccessTarget<'_>) -> Demand {
        self.config.load().access_rules.rule_on(target).demand()
    }

    /// How a user must have authenticated to open a URL. Nothing, if no authentication would let them in.
    pub fn demand_at(&self, url: &str, user: &User) -> Demand {
        let could_pass = |target: &AccessTarget<'_>| {
            self.decide(&Subject::assumed(Some(user)).opening(target)) == AccessDecision::Pass
        };
        let target = AccessTarget::of_url(url).ok().filter(could_pass);
        target.map_or_else(Demand::default, |target| self.demand(&target))
    }

    /// Whether the rules for a target have `keys`.
    pub fn accepts_keys(&self, target: &AccessTarget<'_>) -> bool {
        self.config
            .load()
            .access_rules
            .rule_on(target)
            .accepts_keys()
    }

    /// Whether the rules for a target have `passes`.
    pub fn accepts_passes(&self, target: &AccessTarget<'_>) -> bool {
        self.config
            .load()
            .access_rules
            .rule_on(target)
            .accepts_passes()
    }

    /// Whether the service at a host gets a signed identity. `host` is as [`AccessTarget::host`] returns it.
    pub fn signs(&self, host: &str) -> bool {
        self.config.load().access_rules.signs(host)
    }

    /// The groups of a user that were chosen for the service at `host`; `None` if it gets all.
    pub fn choose_groups(&self, host: &str, user: &User) -> Option<Vec<String>> {
        self.config.load().access_rules.choose_groups(host, user)
    }
}
