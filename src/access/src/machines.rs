//! Machines: the hosts for which a machine or a device gets tokens.
//!
//! A service that verifies tokens itself sees no rules. So a machine gets a token only for a host where it
//! can pass, and not for one whose own entries replace the wildcard that names it.

use std::collections::BTreeSet;

use sojourn_base::config::{AccessRule, RuleScope, Who};

use super::ruling::Ruling;
use super::{AccessRules, AccessTarget, OTHER_METHOD};

impl AccessRules {
    /// Whether a rule that names the machine decides any request to `host`, which is as
    /// [`AccessTarget::host`] returns it.
    pub fn admits_machine_at(&self, name: &str, host: &str) -> bool {
        let who = Who::Client(name.to_owned());
        !self.list_accepting(&who, host).is_empty()
    }

    /// The rulings for the parts of `host` that a device's token can open. No token meets `max_age`.
    pub fn list_open_to_devices(&self, host: &str) -> Vec<Ruling<'_>> {
        let mut rulings = self.list_accepting(&Who::Device, host);
        rulings.retain(|ruling| ruling.demand().max_age_secs.is_none());
        rulings
    }

    fn list_accepting(&self, who: &Who, host: &str) -> Vec<Ruling<'_>> {
        let mut rulings = Vec::new();
        let rules = self.entries_for(host).map(|entry| &entry.rule);
        for rule in rules.filter(|rule| rule.policy.admits(who)) {
            let methods = rule.target.methods.iter().map(String::as_str);
            for method in methods.chain([OTHER_METHOD]) {
                rulings.push(self.rule_on(&AccessTarget::probe(host, &rule.target.path, method)));
            }
        }
        rulings.retain(|ruling| ruling.accepts(who));
        rulings
    }

    /// The host for a machine that names none: the only one whose rules name it.
    pub fn find_only_host_of(&self, name: &str) -> Option<&str> {
        let mut scopes = self.list_scopes_of_machine(name);
        match scopes.pop_first()? {
            RuleScope::Host(host) => scopes.is_empty().then_some(host.as_str()),
            RuleScope::Subdomains(_) | RuleScope::App(_) => None,
        }
    }

    /// The hosts and wildcards whose rules name the machine.
    pub fn list_scopes_of_machine(&self, name: &str) -> BTreeSet<&RuleScope> {
        let rules = self.entries().map(|entry| &entry.rule);
        let naming = rules.filter(|rule| names(rule, name));
        naming.map(|rule| &rule.target.scope).collect()
    }
}

fn names(rule: &AccessRule, machine: &str) -> bool {
    rule.policy.clients().any(|name| name == machine)
}
