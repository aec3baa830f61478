//! Area: the part of a host that belongs to one app.
//!
//! An app has the whole host if it is alone there. Behind a proxy on a shared host, it has the path of its URL,
//! without the paths of other apps below that. An OIDC client has nothing of a shared host.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use sojourn_base::config::{
    AppConfig, Policy, SettingValues, SettingsProblem, Site, Target, is_at_or_below,
};
use sojourn_base::error::Result;

use super::apps::rule_on_app;
use super::site_rules::{find_deciding, is_named};
use super::{Snapshot, invalid_setting, list_rules, report};
use crate::access::{AccessRules, AccessTarget};

pub(super) struct Area<'a> {
    /// Has no methods.
    pub target: Target,
    /// The URLs of other apps below it.
    inner: Vec<Target>,
    apps: &'a [AppConfig],
}

impl<'a> Area<'a> {
    /// The area of an app at one of its hosts, if it has one there.
    pub fn find(app: &AppConfig, site: Site, apps: &'a [AppConfig]) -> Option<Self> {
        let neighbours = list_neighbours(app, &site, apps);
        let is_alone = neighbours.is_empty() && !(app.is_client() && site.is_loopback());
        // the built-in proxy sends all paths to one upstream
        if is_alone || app.is_proxied_at(&site) {
            return Some(Self {
                target: site.into(),
                inner: Vec::new(),
                apps,
            });
        }
        let target = target_of_url(app).filter(|_| !app.is_client())?;
        let inner = neighbours
            .into_iter()
            .filter_map(target_of_url)
            .filter(|it| it.site == site && target.includes(it) && !it.includes(&target))
            .collect();
        Some(Self {
            target,
            inner,
            apps,
        })
    }

    /// Whether this is the target of the rule for the whole area.
    pub fn is_named_by(&self, target: &Target) -> bool {
        target.includes(&self.target) && self.target.includes(target)
    }

    /// The rules for it, and for its parts.
    pub fn rules<'v>(
        &self,
        values: &'v SettingValues,
    ) -> impl Iterator<Item = (&'v Target, &'v Policy)> {
        let rules = values.rules_at(self.target.site.clone());
        rules.filter(|(target, _)| {
            self.target.includes(target) && !self.inner.iter().any(|it| it.includes(target))
        })
    }

    /// These values, with copies of the rules that the area shares with other hosts and other apps.
    ///
    /// # Errors
    /// `Invalid` if the copies would decide any request differently.
    pub fn with_own_rules(&self, values: &SettingValues) -> Result<SettingValues> {
        let mut separate = values.clone();
        if !is_named(&self.target.site, values) {
            // the first rule for a path would close the rest of the host
            separate.insert_rule(self.target.site.clone().into(), Policy::everyone());
        }
        for target in self.inner.iter().chain([&self.target]) {
            copy_deciding(target, &mut separate);
        }
        let copies = values.differences(&separate);
        let report = report::compare(
            &Snapshot::new(values, self.apps),
            &Snapshot::new(&separate, self.apps),
            &list_rules(&copies).collect::<BTreeSet<_>>(),
        );
        let Some(change) = report.changes.first() else {
            return Ok(separate);
        };
        let message = format!(
            "rules of its own for {} would also change who may open {}",
            self.target, change.target
        );
        let hint = "edit the rules for this host one by one";
        Err(invalid_setting("", SettingsProblem::new(message, hint)))
    }
}

/// The rule for exactly the path in the URL of an app behind a proxy, unless it is public or decides for another
/// app, too. The rule for the host then has no effect on that app.
pub fn find_path_rule(app: &AppConfig, values: &SettingValues) -> Option<Target> {
    let url = target_of_url(app).filter(|it| !app.is_client() && !it.is_whole_site())?;
    values
        .policy_at(&url)
        .filter(|it| !it.is_public() && !it.is_clients_only())?;
    let rules = AccessRules::new(&values.to_rules());
    let apps = values.to_apps();
    let neighbours = list_neighbours(app, &url.site, &apps).into_iter();
    let mut rulings = neighbours.filter_map(|other| rule_on_app(&rules, other));
    let is_shared = rulings.any(|ruling| ruling.rules().any(|rule| rule.target == url));
    (!is_shared).then_some(url)
}

/// The other apps at a site.
pub fn list_neighbours<'a>(
    app: &AppConfig,
    site: &Site,
    apps: &'a [AppConfig],
) -> Vec<&'a AppConfig> {
    let is_neighbour = |other: &&AppConfig| other.name != app.name && other.sites().contains(site);
    apps.iter().filter(is_neighbour).collect()
}

/// The host and the path in the URL of an app.
pub fn target_of_url(app: &AppConfig) -> Option<Target> {
    let url = AccessTarget::of_url(&app.url).ok()?;
    Target::parse(&format!("{}{}", url.host(), url.path()?)).ok()
}

/// Copies the rules for wildcards and shorter paths that decide at or below this target.
fn copy_deciding(area: &Target, values: &mut SettingValues) {
    let sites: Vec<Site> = area.site.with_wildcards().collect();
    let mut rules = find_deciding(&area.site, values);
    rules.sort_by_key(|rule| {
        let distance = sites.iter().position(|site| *site == rule.target.site);
        let path = Reverse(rule.target.path.len());
        (distance, path, rule.target.methods.is_empty())
    });
    let mut decided: Vec<Target> = Vec::new();
    for rule in rules {
        let within = restrict_to(area, &rule.target);
        let Some(target) = within.and_then(|it| without_decided(it, &decided)) else {
            continue;
        };
        if values.policy_at(&target).is_none() {
            values.insert_rule(target.clone(), Policy::of_permits(rule.policy.permits));
        }
        decided.push(target);
    }
}

/// The part of a rule's target that is in an area.
fn restrict_to(area: &Target, target: &Target) -> Option<Target> {
    let path = if is_at_or_below(&target.path, &area.path) {
        &target.path
    } else {
        is_at_or_below(&area.path, &target.path).then_some(&area.path)?
    };
    Some(Target {
        site: area.site.clone(),
        path: path.clone(),
        methods: target.methods.clone(),
    })
}

/// A target without the methods that these others decide. `None` if nothing is left of it.
fn without_decided(target: Target, decided: &[Target]) -> Option<Target> {
    let mut covering = decided
        .iter()
        .filter(|it| is_at_or_below(&target.path, &it.path));
    let mut methods = target.methods.clone();
    let covers_all = covering.any(|other| {
        methods.retain(|method| !other.methods.contains(method));
        other.methods.is_empty()
    });
    let is_left = !covers_all && (target.methods.is_empty() || !methods.is_empty());
    is_left.then_some(Target { methods, ..target })
}
