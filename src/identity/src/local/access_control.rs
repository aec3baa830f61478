//! Access control: applies the rules in effect to a request. `access` has the decision itself.

use std::sync::Arc;

use sojourn_access::{AccessDecision, AccessTarget, Caller, ServiceRequest, Subject};
use sojourn_base::config::Demand;
use sojourn_store::state::User;

use crate::local::live_config::LiveConfig;

/// Decides who may reach a service.
pub struct AccessControl {
    pub(crate) config: Arc<LiveConfig>,
}

impl AccessControl {
    /// Whether a request may reach a service.
    pub fn decide(&self, request: &ServiceRequest<'_>, caller: &Caller<'_>) -> AccessDecision {
        self.config.load().access_rules.decide(request, caller)
    }

    /// How a person must have authenticated for a request.
    pub fn demand(&self, request: &ServiceRequest<'_>) -> Demand {
        let rules = &self.config.load().access_rules;
        rules.rule_on_request(request).demand()
    }

    /// How a user must have authenticated to open a URL. Nothing, if no authentication would let them in.
    pub fn demand_at(&self, url: &str, user: &User) -> Demand {
        let caller = Subject::assumed(Some(user)).into();
        let request = AccessTarget::of_url(url).ok().map(ServiceRequest::from);
        let request = request.filter(|it| self.decide(it, &caller) == AccessDecision::Pass);
        request.map_or_else(Demand::default, |request| self.demand(&request))
    }

    /// Whether the rules for a target have `keys`.
    pub fn accepts_keys(&self, target: &AccessTarget<'_>) -> bool {
        self.config
            .load()
            .access_rules
            .rule_on(target)
            .accepts_keys()
    }

    /// Whether the rules for a target let somebody pass whom the service does not know.
    pub fn admits_strangers(&self, target: &AccessTarget<'_>) -> bool {
        let rules = &self.config.load().access_rules;
        rules.rule_on(target).admits_strangers()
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
