//! Shorthand: the rules that the `groups` of an app stand for, and those that it takes along when it moves.
//!
//! A rule for an exact host outranks all wildcard rules, and a host without rules is open to every
//! approved user. So a restriction can get lost when a rule is added, and when an app moves. Where a host
//! does not identify an OIDC client, the client gets a rule of its own. `conditions` says which options these rules get.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    AccessRule, AppConfig, Policy, RuleOptions, SettingValues, Site, Target,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::Snapshot;
use super::apps::{audiences, compare_entries, has_moved, rule_on_app};
use super::area::target_of_url;
use super::conditions::{copy_restriction, options_to_keep, with_conditions_of};
use super::narrowing::remove_lost_groups;
use super::site_rules::{find_deciding, is_named, policy_of_site, stated_policy};
use crate::access::{AccessRules, AccessTarget, Audience, is_on_device};

/// Adds rules to the settings after a change.
pub(super) struct Expansion<'a> {
    before: &'a Snapshot<'a>,
    apps: &'a [AppConfig],
    /// The rules that the change itself writes.
    written: &'a BTreeSet<&'a Target>,
    values: &'a mut SettingValues,
    has_app_rules: bool,
    /// How many apps each host has.
    tenants: BTreeMap<Site, usize>,
    /// The hosts whose rules have followed an app.
    followed: BTreeSet<Site>,
    /// The hosts whose rule the `groups` of an app have set.
    claimed: BTreeSet<Site>,
}

impl<'a> Expansion<'a> {
    pub fn new(
        before: &'a Snapshot<'a>,
        apps: &'a [AppConfig],
        written: &'a BTreeSet<&'a Target>,
        values: &'a mut SettingValues,
        has_app_rules: bool,
    ) -> Self {
        let mut tenants = BTreeMap::new();
        for site in apps.iter().flat_map(AppConfig::sites) {
            *tenants.entry(site).or_default() += 1;
        }
        Self {
            before,
            apps,
            written,
            values,
            has_app_rules,
            tenants,
            followed: BTreeSet::new(),
            claimed: BTreeSet::new(),
        }
    }

    /// The rules of hosts come first, because they decide whether a client needs its own.
    pub fn expand(&mut self) -> Result<()> {
        let (before, apps) = (self.before, self.apps);
        let earlier_of = |app: &AppConfig| before.app(&app.name).filter(|it| has_moved(it, app));
        let mut displaced = BTreeSet::new();
        for app in apps {
            if let Some(earlier) = earlier_of(app) {
                self.take_rules_along(earlier, app);
            }
            if let Some(wanted) = &app.wanted
                && !self.admit_at_hosts(app, wanted)?
            {
                displaced.insert(&app.name);
            }
        }
        for app in apps {
            let Some(own) = self.own_target(app) else {
                continue;
            };
            let policy = match (&app.wanted, earlier_of(app)) {
                (Some(wanted), earlier) => {
                    let is_needed = displaced.contains(&app.name)
                        || self.needs_own_rule(app, &own, wanted)
                        || self.conditions_of_client(app, earlier)
                            != self.conditions_of_client(app, None);
                    is_needed.then(|| wanted.clone())
                }
                (None, Some(earlier)) => self.find_lost_policy(earlier, app),
                (None, None) => None,
            };
            if let Some(policy) = policy {
                let options = self.conditions_of_client(app, earlier_of(app));
                replace_permits(self.values, own, policy.with_options(&options));
            }
        }
        Ok(())
    }

    /// The conditions for signing in to a client at any of its callbacks, and at those before it moved. A
    /// rule of its own already has them all.
    fn conditions_of_client(&self, app: &AppConfig, earlier: Option<&AppConfig>) -> RuleOptions {
        if let Some(own) = self.values.policy_at(&Site::App(app.name.clone()).into()) {
            return own.options();
        }
        let rules = self.rules_for(app);
        let before = earlier.and_then(|it| rule_on_app(&self.before.rules, it));
        let rulings = rule_on_app(&rules, app).into_iter().chain(before);
        let options =
            rulings.flat_map(|ruling| Vec::from_iter(ruling.rules().map(|it| it.policy.options())));
        options.fold(RuleOptions::default(), |all, it| {
            with_conditions_of(all, &it)
        })
    }

    /// The conditions for entering an app at the place that it had before this change.
    fn conditions_before_move(&self, app: &AppConfig) -> RuleOptions {
        let earlier = self.before.app(&app.name);
        let ruling = earlier.and_then(|it| rule_on_app(&self.before.rules, it));
        let rules = ruling.iter().flat_map(|ruling| ruling.rules());
        rules.fold(RuleOptions::default(), |all, it| {
            with_conditions_of(all, &it.policy.options())
        })
    }

    /// `None` if the app cannot have a rule of its own.
    fn own_target(&self, app: &AppConfig) -> Option<Target> {
        let site = Site::of_app(&app.name).filter(|_| self.has_app_rules && app.is_client());
        site.map(Target::from)
    }

    /// Whether a rule of the app's own can replace that for this host.
    fn can_do_without(&self, app: &AppConfig, site: &Site) -> bool {
        self.own_target(app).is_some() && app.has_callbacks() && !app.is_proxied_at(site)
    }

    /// Whether the rule for this host is about this app only.
    fn is_identified_by(&self, app: &AppConfig, site: &Site) -> bool {
        self.tenants.get(site) == Some(&1)
            && !(site.is_loopback() && self.can_do_without(app, site))
    }

    /// Copies the rules of an app's old host to each new one that has none. Public rules and
    /// `public_networks` stay behind.
    fn take_rules_along(&mut self, earlier: &AppConfig, app: &AppConfig) {
        let (mut old_sites, sites) = (earlier.sites(), app.sites());
        old_sites.sort_by_key(|site| sites.contains(site));
        let of_hosts = old_sites
            .iter()
            .map(|it| find_deciding(it, self.before.values));
        let own_rule = self
            .before
            .values
            .rules_of(Site::of_app(&app.name).into_iter());
        let mut old_rules = of_hosts.chain([own_rule]);
        let Some(old_rules) = old_rules.find(|rules| !rules.is_empty()) else {
            return;
        };
        for site in sites.iter().filter(|site| !old_sites.contains(site)) {
            let present = find_deciding(site, self.values);
            let is_settled =
                |it: &AccessRule| it.target.site == *site || self.written.contains(&it.target);
            if !self.is_identified_by(app, site)
                || present == old_rules
                || present.iter().any(is_settled)
            {
                continue;
            }
            // a client can get a rule of its own instead, and the rest of the host stays closed
            let limit =
                policy_of_site(site, self.values).filter(|_| self.can_do_without(app, site));
            let opens_host = |rule: &AccessRule| {
                let is_wider = |limit: &Policy| {
                    Audience::from(&rule.policy.people()).exceeds(&(&limit.people()).into())
                };
                rule.target.path.is_empty() && limit.as_ref().is_some_and(is_wider)
            };
            // all are prepared first, or the copy for a path would inherit from that for its host
            let mut copies = Vec::new();
            for rule in old_rules
                .iter()
                .filter(|it| !it.policy.is_public() && !opens_host(it))
            {
                let target = Target {
                    site: site.clone(),
                    ..rule.target.clone()
                };
                let own = RuleOptions {
                    public_networks: Vec::new(),
                    ..rule.policy.options()
                };
                let options = with_conditions_of(own, &options_to_keep(&target, self.values));
                let narrower = self.narrow_copy(rule, earlier, app);
                let policy = narrower.unwrap_or_else(|| rule.policy.clone());
                copies.push((target, policy.with_options(&options)));
            }
            for (target, policy) in copies {
                insert_with_copies(target, policy, self.values);
            }
            self.followed.insert(site.clone());
        }
    }

    /// If this is the rule for the app's earlier path: its policy without the groups that the app loses as it moves.
    fn narrow_copy(
        &self,
        rule: &AccessRule,
        earlier: &AppConfig,
        app: &AppConfig,
    ) -> Option<Policy> {
        let wanted = app.wanted.as_ref()?;
        target_of_url(earlier).filter(|it| *it == rule.target && !it.is_whole_site())?;
        let stated = stated_policy(earlier, self.before.values)?;
        remove_lost_groups(&rule.policy, &stated, wanted)
    }

    /// Writes the rule for each host of an app. Returns false if the app is new at a host whose rule it had
    /// to leave alone, has a callback on the user's device, or has only the device flow.
    fn admit_at_hosts(&mut self, app: &AppConfig, wanted: &Policy) -> Result<bool> {
        let can_have_own = self.own_target(app).is_some();
        let sites = app.sites();
        if sites.is_empty() && !can_have_own && *wanted != Policy::everyone() {
            let message = text!("refusal-app-no-host");
            return Err(Error::Invalid {
                field: "url",
                message,
            });
        }
        let old_sites = self
            .before
            .app(&app.name)
            .map(AppConfig::sites)
            .unwrap_or_default();
        let callbacks = &app.connection.callbacks;
        let has_only_device_flow = app.connection.device && callbacks.is_empty();
        let mut is_complete = !has_only_device_flow && !callbacks.iter().any(|it| is_on_device(it));
        for site in sites {
            let target = Target::from(site.clone());
            let is_newcomer = !old_sites.contains(&site) && !self.followed.contains(&site);
            // that rule may protect another service
            let is_taken =
                (is_newcomer || self.claimed.contains(&site) || self.written.contains(&target))
                    && self
                        .values
                        .policy_at(&target)
                        .is_some_and(|it| it.people() != *wanted);
            let is_alone = self.is_identified_by(app, &site);
            if self.can_do_without(app, &site) && (is_taken || !is_alone) {
                is_complete &= !is_newcomer;
            } else if is_taken {
                let message = text!("refusal-app-shared-host", host = site.to_string());
                return Err(Error::Invalid {
                    field: "groups",
                    message,
                });
            } else {
                let is_so =
                    policy_of_site(&site, self.values).is_some_and(|it| it.people() == *wanted);
                let brought = self.conditions_before_move(app);
                let is_first_rule = is_newcomer && self.values.policy_at(&target).is_none();
                // at a shared host, the conditions were in the rule for its path
                let has_followed = self.followed.contains(&site) && !app.is_client();
                if brought.has_conditions() && (is_first_rule || has_followed) {
                    let options =
                        with_conditions_of(options_to_keep(&target, self.values), &brought);
                    insert_with_copies(target, wanted.clone().with_options(&options), self.values);
                // a rule that only repeats a wildcard still keeps the app closed when that one opens
                } else if !is_so || is_alone && is_named(&site, self.values) {
                    insert_keeping_restrictions(target, wanted.clone(), self.values);
                }
                self.claimed.insert(site);
            }
        }
        Ok(is_complete)
    }

    fn needs_own_rule(&self, app: &AppConfig, own: &Target, wanted: &Policy) -> bool {
        let differs = |audience: &Audience| audience.people() != wanted.into();
        self.values.policy_at(own).is_some()
            || audiences(&self.rules_for(app), app).iter().any(differs)
    }

    /// Who could enter a client before it moved, if the rules at its new place say something else.
    fn find_lost_policy(&self, earlier: &AppConfig, app: &AppConfig) -> Option<Policy> {
        let rules = self.rules_for(app);
        let comparisons = compare_entries((Some(earlier), &self.before.rules), (app, &rules));
        let ruling = rule_on_app(&self.before.rules, earlier)?;
        // an app that no rule was about takes on the restrictions of its new place
        let had_rules = ruling.rules().next().is_some();
        let mut unintended = comparisons
            .iter()
            .filter(|it| !it.is_decided_by(self.written));
        let is_lost = unintended.any(|it| it.opens() || had_rules && it.closes());
        let policy = ruling.audience().to_policy();
        // the rule of an app cannot be for machines only
        policy.filter(|it| is_lost && !it.is_clients_only())
    }

    /// Only the rules that can apply to an app, because there may be thousands of both.
    fn rules_for(&self, app: &AppConfig) -> AccessRules {
        let urls = app.connection.callbacks.iter().chain([&app.url]);
        let targets = urls.filter_map(|url| AccessTarget::of_url(url).ok());
        let mut sites = BTreeSet::from([Site::App(app.name.clone())]);
        for target in targets {
            sites.extend(Site::Host(target.host().to_owned()).with_wildcards());
        }
        AccessRules::new(&self.values.rules_of(sites.into_iter()))
    }
}

/// Lets the people of `policy` pass a target. What the service learns of their groups stays.
fn replace_permits(values: &mut SettingValues, target: Target, policy: Policy) {
    let existing = values.policy_at(&target).cloned();
    let policy = existing.unwrap_or(policy.clone()).with_permits_of(policy);
    values.insert_rule(target, policy);
}

/// Lets these people pass a target, and drops no condition and no restriction of another rule by that.
pub fn insert_keeping_restrictions(target: Target, people: Policy, values: &mut SettingValues) {
    let policy = people.with_options(&options_to_keep(&target, values));
    insert_with_copies(target, policy, values);
}

/// Writes a rule. If it is new, what a wildcard rule restricts below its target stays restricted, by a copy.
/// An existing rule outranks the wildcard already, and a copy could open a path that it has closed.
fn insert_with_copies(target: Target, policy: Policy, values: &mut SettingValues) {
    let wildcard = target
        .site
        .wildcards()
        .next()
        .filter(|_| values.policy_at(&target).is_none());
    let inherited = wildcard.map_or_else(Vec::new, |it| find_deciding(&it, values));
    for rule in inherited.into_iter().filter(|it| it.policy.restricts()) {
        let Some(copy) = find_overlap(&rule.target, &target) else {
            continue;
        };
        let is_decided = values
            .rules_at(copy.site.clone())
            .any(|(it, _)| it.includes(&copy));
        if !is_decided {
            values.insert_rule(copy, copy_restriction(&rule.policy, &policy));
        }
    }
    replace_permits(values, target, policy);
}

/// The part of `target` that a restriction is about, if that is less than all of it.
fn find_overlap(restriction: &Target, target: &Target) -> Option<Target> {
    let mut overlap = Target {
        site: target.site.clone(),
        ..restriction.clone()
    };
    if overlap.methods.is_empty() {
        overlap.methods.clone_from(&target.methods);
    } else if !target.methods.is_empty() {
        overlap.methods.retain(|it| target.methods.contains(it));
    }
    let is_disjoint = overlap.methods.is_empty() && !restriction.methods.is_empty();
    (!is_disjoint && target.includes(&overlap) && !overlap.includes(target)).then_some(overlap)
}
