//! Machines: the hosts for which a machine gets tokens.
//!
//! A service that verifies tokens itself sees no rules. So a machine gets a token only for a host where it
//! can pass, and not for one whose own rules outrank the wildcard that names it.

use std::collections::BTreeSet;

use sojourn_base::config::{AccessRule, Site};

use super::site_rules::SiteRules;
use super::{AccessRules, AccessTarget, OTHER_METHOD};

impl AccessRules {
    /// Whether a rule that names the machine decides any request to `host`, which is as
    /// [`AccessTarget::host`] returns it.
    pub(crate) fn admits_machine_at(&self, name: &str, host: &str) -> bool {
        let rules = self.lists_for(host).flat_map(SiteRules::all);
        rules.filter(|rule| names(rule, name)).any(|rule| {
            let methods = rule.target.methods.iter().map(String::as_str);
            methods.chain([OTHER_METHOD]).any(|method| {
                let probe = AccessTarget::probe(host, &rule.target.path, method);
                self.rule_on(&probe).accepts_client(name)
            })
        })
    }

    /// The hosts and wildcards whose rules name the machine.
    pub(crate) fn list_sites_of_machine(&self, name: &str) -> BTreeSet<&Site> {
        let lists = self.by_host.values().chain(self.by_domain.values());
        let naming = lists.flat_map(SiteRules::all).filter(|it| names(it, name));
        naming.map(|rule| &rule.target.site).collect()
    }
}

fn names(rule: &AccessRule, machine: &str) -> bool {
    rule.policy.clients().any(|it| it == machine)
}
