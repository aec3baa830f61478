//! Closed rules: a URL that an app leaves gets one, if it would admit somebody new.
//!
//! Such a rule keeps the conditions of the entry that was there, because the apps inside may rely on them. The
//! outermost URL is closed first, and the pages inside it only if that is not enough.

use std::collections::BTreeSet;

use sojourn_base::config::{
    Policy, RuleOptions, RuleScope, SettingValues, SettingsProblem, Target,
};
use sojourn_base::error::Result;

use super::comparison::Comparison;
use super::departures::Departure;
use super::named_paths::NamedPaths;
use crate::{AccessEntries, Entry, OTHER_METHOD, common_networks, invalid_setting};

/// Adds closed rules to `values` and to their `entries`, and returns their targets.
///
/// `old` are the entries that were in effect, and `reopened` the same as if no app had been closed.
pub(super) fn close_left_urls(
    reopened: &AccessEntries,
    old: &AccessEntries,
    departures: &[Departure],
    paths: &NamedPaths,
    values: &mut SettingValues,
    entries: &mut AccessEntries,
) -> Vec<Target> {
    if departures.is_empty() {
        return Vec::new();
    }
    let names = departures.iter().map(|departure| departure.name.as_str());
    let left = departures.iter().flat_map(|departure| &departure.left);
    let mut search = Search {
        before: reopened,
        apps: names.collect(),
        hosts: left.map(|url| &url.scope).collect(),
        paths,
    };
    let mut closed = search.close_all(values, entries, AccessEntries::of_reopened);
    if old.apps.iter().any(|app| app.is_closed) {
        search.before = old;
        let mut in_effect = AccessEntries::of(values);
        closed.extend(search.close_all(values, &mut in_effect, AccessEntries::of));
        *entries = AccessEntries::of_reopened(values);
    }
    closed
}

/// Refuses a change after which a rule of a closed app would take effect again, because the app no longer covers it.
///
/// `old` are the entries that were in effect.
pub(super) fn check_closed_apps(
    old: &AccessEntries,
    departures: &[Departure],
    values: &SettingValues,
) -> Result<()> {
    let mut names: Vec<&str> = departures
        .iter()
        .map(|departure| departure.name.as_str())
        .collect();
    names.retain(|name| old.app(name).is_some_and(|app| app.is_closed));
    if names.is_empty() {
        return Ok(());
    }
    let after = AccessEntries::of(values);
    for name in names {
        for page in old.pages_of(name).into_iter().map(Entry::target) {
            let was_outer_app = |app: &str| {
                !old.owners(page).contains(&app)
                    && old.around(page).iter().any(|entry| entry.is_of_app(app))
            };
            if matches!(page.scope, RuleScope::Host(_))
                && values.policy_at(page).is_some()
                && after.owners(page).into_iter().all(was_outer_app)
                && Comparison::at(page, old, &after).opens()
            {
                let message = format!(
                    "the closed app {name} would no longer cover {page}, so that rule would open it"
                );
                let hint = format!("first remove the rule, or run `sojourn app open {name}`");
                return Err(invalid_setting("url", SettingsProblem::new(message, hint)));
            }
        }
    }
    Ok(())
}

/// The policy with the conditions of another one, too. If no address is in both `networks`, it keeps its own.
pub(super) fn with_conditions_of(policy: Policy, other: &Policy) -> Policy {
    let [own, other] = [&policy, other].map(Policy::options);
    let common = common_networks(&own.networks, &other.networks);
    let lists = [common, own.networks.clone(), other.networks];
    let networks = lists.into_iter().find(|networks| !networks.is_empty());
    policy.with_options(&RuleOptions {
        demand: own.demand.and(other.demand),
        networks: networks.unwrap_or_default(),
        ..own
    })
}

struct Search<'a> {
    before: &'a AccessEntries,
    /// The apps that leave a URL.
    apps: BTreeSet<&'a str>,
    /// The hosts of these URLs.
    hosts: BTreeSet<&'a RuleScope>,
    paths: &'a NamedPaths,
}

impl Search<'_> {
    /// Each round closes one more level of paths, so there are few.
    fn close_all(
        &self,
        values: &mut SettingValues,
        after: &mut AccessEntries,
        read_entries: fn(&SettingValues) -> AccessEntries,
    ) -> Vec<Target> {
        let mut closed = Vec::new();
        loop {
            let gains = self.list_gains(after).into_iter();
            let mut targets: BTreeSet<Target> = gains
                .filter_map(|request| self.find_url_to_close(&request, after))
                .collect();
            targets.retain(|target| values.policy_at(target).is_none());
            if targets.is_empty() {
                return closed;
            }
            for target in targets {
                let earlier = self.before.at(&target).into_iter().map(Entry::policy);
                let policy = earlier.fold(Policy::closed(), with_conditions_of);
                values.insert_rule(target.clone(), policy);
                closed.push(target);
            }
            *after = read_entries(values);
        }
    }

    /// The requests to the hosts that admit somebody new. A callback stands for the sign-in to its client.
    fn list_gains(&self, after: &AccessEntries) -> Vec<Target> {
        let mut gains = Vec::new();
        for &scope in &self.hosts {
            let methods = self.paths.list_methods(scope);
            let mut paths = self.paths.list_paths(scope, "");
            paths.insert("");
            for path in paths {
                for &method in &methods {
                    let named = (method != OTHER_METHOD).then(|| method.to_owned());
                    gains.push(Target {
                        scope: scope.clone(),
                        path: path.to_owned(),
                        methods: Vec::from_iter(named),
                    });
                }
            }
        }
        gains.retain(|request| Comparison::at(request, self.before, after).opens());
        for entry in after.rules.entries() {
            let sign_in = entry.target();
            if !entry.callbacks.is_empty()
                && self.before.at(sign_in).contains(&entry)
                && Comparison::at(sign_in, self.before, after).opens()
            {
                let callbacks = entry.callbacks.iter().cloned();
                gains.extend(callbacks.filter(|page| self.hosts.contains(&page.scope)));
            }
        }
        gains
    }

    /// The outermost URL around a request that has lost its entry. Or else the host, if a wildcard now decides there.
    fn find_url_to_close(&self, request: &Target, after: &AccessEntries) -> Option<Target> {
        let arrival = self.find_arrival(request, after);
        let mut left = self.before.around(request);
        left.retain(|entry| {
            let target = entry.target();
            let is_above_arrival = arrival.is_some_and(|path| target.path.len() < path);
            !is_above_arrival && self.is_of_leaving_app(target) && after.at(target).is_empty()
        });
        let targets = left.into_iter().map(Entry::target);
        let outermost =
            targets.min_by_key(|target| (target.path.len(), !target.methods.is_empty()));
        if let Some(target) = outermost {
            return Some(target.clone());
        }
        let around = after.around(request);
        let is_wildcard = |entry: &&Entry| entry.target().scope != request.scope;
        let falls_to_wildcard = !around.is_empty() && around.iter().all(is_wildcard);
        falls_to_wildcard.then(|| request.scope.clone().into())
    }

    fn is_of_leaving_app(&self, page: &Target) -> bool {
        let mut owners = self.before.owners(page).into_iter();
        owners.any(|owner| self.apps.contains(owner))
    }

    /// The length of the path of the request's app, if that is new there. Its own groups admit people then.
    fn find_arrival(&self, request: &Target, after: &AccessEntries) -> Option<usize> {
        let around = after.around(request).into_iter();
        let apps = around.filter(|entry| entry.app.is_some());
        let innermost = apps.max_by_key(|entry| entry.target().path.len())?;
        let earlier = self.before.targets_of(innermost.app.as_deref()?);
        let url = innermost.target();
        (!earlier.contains(url)).then_some(url.path.len())
    }
}
