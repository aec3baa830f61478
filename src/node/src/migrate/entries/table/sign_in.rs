//! Sign-in: whom 0.6.0 lets sign in to an OIDC client.
//!
//! A client with a row `app:NAME` is judged by it alone. Otherwise the rows for its callback apply. For a callback on
//! the user's device, and for the device flow, those for all its URLs do.

use sojourn_access::{AccessTarget, is_on_device, split_web_uri};
use sojourn_base::config::{
    AppConfig, OwnAccess, Policy, RuleOptions, RuleScope, SettingValues, Target,
};

use super::app_at_host::AppAtHost;
use super::matching::{Match, Matcher};
use super::rows::{policy_for, with_conditions_of};
use crate::migrate::entries::policies::intersect;

/// For each way to sign in to a client without a row of its own, the policies that must all allow it.
pub fn list_ways(app: &AppConfig, matcher: &Matcher) -> Vec<Vec<Policy>> {
    let callbacks = &app.connection.callbacks;
    let all_urls = callbacks.iter().chain([&app.url]);
    let mut on_device: Vec<Policy> = all_urls
        .flat_map(|url| match_callback(url, matcher))
        .collect();
    on_device.dedup();
    let at_callback = |url: &String| {
        if is_on_device(url) {
            on_device.clone()
        } else {
            match_callback(url, matcher)
        }
    };
    let device_flow = app.connection.device.then(|| on_device.clone());
    callbacks
        .iter()
        .map(at_callback)
        .chain(device_flow)
        .collect()
}

/// A public row says nothing about who may sign in, so the next one that covers the callback decides in its place.
fn match_callback(url: &str, matcher: &Matcher) -> Vec<Policy> {
    if split_web_uri(url).is_none() {
        return vec![Policy::everyone()];
    }
    let Ok(request) = AccessTarget::of_url(url) else {
        return vec![Policy::clients_only()];
    };
    let scope = RuleScope::Host(request.host().to_owned());
    let mut matches = match request.path() {
        Some(path) => matcher.match_request(&scope, path, "GET"),
        None => matcher.match_any_path(&scope, "GET"),
    };
    if matches.iter().any(|found| found.is_public()) {
        matches.retain(|found| !found.is_public());
        matches.extend(matcher.match_without_public(&scope, request.path().unwrap_or("/")));
    }
    let for_people = matches.into_iter().map(Match::for_people);
    for_people.map(Match::to_policy).collect()
}

/// The row for the sign-in to a client that sets groups or conditions. `None` if those of its hosts decide the same.
///
/// `at_hosts` has the client at each of its hosts, and whether it shares that host.
pub(super) fn compute_row(
    app: &AppConfig,
    target: &Target,
    at_hosts: &[(&AppAtHost, bool)],
    rows: &SettingValues,
) -> Option<Policy> {
    let own = app.access.for_sign_in();
    if own.is_empty() {
        return None;
    }
    if let Some(written) = rows.policy_at(target) {
        return Some(own.apply_to(written));
    }
    let ways = list_ways(app, &match_urls(app, rows));
    let admitted: Vec<Policy> = ways.iter().map(|way| to_one_row(way)).collect();
    let hosts_have_groups = own
        .people()
        .is_none_or(|people| is_identified_by_hosts(app, at_hosts, &people, rows));
    let ways_have_values = admitted
        .iter()
        .all(|policy| own.without(&OwnAccess::of(policy)).is_empty());
    if hosts_have_groups && ways_have_values {
        return None;
    }
    let mut people = admitted.iter().map(Policy::people);
    let first = people.next();
    let at_all = first.filter(|first| people.all(|other| other == *first));
    let people = own.people().or(at_all).unwrap_or_else(Policy::clients_only);
    let mut conditions = RuleOptions::default();
    for policy in ways.iter().flatten() {
        conditions = with_conditions_of(conditions, &policy.options());
    }
    Some(own.apply_to(&people.with_options(&conditions)))
}

/// Only the rows that can apply to an app, because there may be thousands of both.
fn match_urls(app: &AppConfig, rows: &SettingValues) -> Matcher {
    let mut scopes = Vec::new();
    for url in app.connection.callbacks.iter().chain([&app.url]) {
        if let Ok(request) = AccessTarget::of_url(url) {
            scopes.extend(RuleScope::Host(request.host().to_owned()).with_wildcards());
        }
    }
    scopes.sort_unstable();
    scopes.dedup();
    Matcher::new(rows.rules_of(scopes.into_iter()))
}

/// Those whom all policies admit, or nobody if that takes two memberships.
fn to_one_row(policies: &[Policy]) -> Policy {
    let common = intersect(policies);
    let people = common.people();
    if policies.iter().any(|policy| policy.people() == people) {
        common
    } else {
        Policy::clients_only()
    }
}

/// Whether the rows for a client's hosts can enforce its groups. They cannot if a callback is on the user's device.
fn is_identified_by_hosts(
    app: &AppConfig,
    at_hosts: &[(&AppAtHost, bool)],
    people: &Policy,
    rows: &SettingValues,
) -> bool {
    let has_hosts = at_hosts.iter().all(|(at_host, is_shared)| {
        let host = Target::from(at_host.url.scope.clone());
        let is_dedicated = !is_shared && policy_for(&host, rows).people() == *people;
        at_host.place.is_some() || is_dedicated
    });
    let mut callbacks = app.connection.callbacks.iter();
    has_hosts && app.has_callbacks() && !callbacks.any(|callback| is_on_device(callback))
}
