//! Upstreams: who can reach a server through the built-in proxy.
//!
//! A new upstream publishes a server that nobody could reach through Sojourn. If another app has the same
//! upstream, the server may not tell their hosts apart, so the wider rules of the two open both apps.

use std::collections::BTreeSet;

use sojourn_base::config::{AppConfig, Origin, ProxyRoute, Site, is_at_or_below};
use sojourn_base::error::{Error, Result};

use super::Snapshot;
use super::comparison::{AccessChange, UPSTREAM_PREFIX};
use crate::access::table::rows::with_conditions_of;
use crate::access::{AccessTarget, Audience, OTHER_METHOD};

/// Who may send a method to a path at the host of an app, if that is more people than before.
struct Gain<'a> {
    path: &'a str,
    method: &'a str,
    audience: Audience,
}

/// The gains at new and changed upstreams, and at the apps that share an upstream with another one.
pub(super) fn compare<'a>(before: &'a Snapshot<'a>, after: &'a Snapshot<'a>) -> Vec<AccessChange> {
    let with_route = |app: &'a AppConfig| Some((app, app.route.as_ref()?));
    let proxied: Vec<_> = after.apps.iter().filter_map(with_route).collect();
    let mut changes = Vec::new();
    for (app, route) in &proxied {
        let earlier = before.app(&app.name).and_then(|it| it.route.as_ref());
        let earlier = earlier.filter(|it| is_same_server(&it.upstream, &route.upstream));
        let find = |hosts: &[&str]| find_gains((earlier, before), (route, after), hosts);
        let own_gains = find(&[route.origin.host()]);
        if own_gains.is_empty() {
            continue;
        }
        if earlier.is_none() {
            let name = |gain: &Gain<'_>| {
                let place = gain.place_at(&route.upstream.to_string());
                format!("{UPSTREAM_PREFIX}{place}")
            };
            changes.extend(describe(&own_gains, name, |_| Audience::nobody()));
        }
        for (other, other_route) in &proxied {
            if other.name == app.name || !is_same_server(&other_route.upstream, &route.upstream) {
                continue;
            }
            let host = other_route.origin.host();
            let gains = find(&[route.origin.host(), host]);
            let name = |gain: &Gain<'_>| match (gain.path, gain.method) {
                ("", OTHER_METHOD) => format!("app:{}", other.name),
                _ => gain.place_at(host),
            };
            let admitted = |gain: &Gain<'_>| audience_at(after, host, gain.path, gain.method);
            changes.extend(describe(&gains, name, admitted));
        }
    }
    changes
}

/// Refuses a change after which an OIDC client's own rule would only seem to protect its upstream.
pub(super) fn check_own_rule(
    app: &AppConfig,
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
) -> Result<()> {
    let Some(host) = find_laxer_host(app, after) else {
        return Ok(());
    };
    let earlier = before.app(&app.name);
    if earlier.and_then(|it| find_laxer_host(it, before)) == Some(host) {
        return Ok(());
    }
    let name = &app.name;
    let message = format!(
        "the built-in proxy reads only the rule for {host}, which would admit more than the rule \
         app:{name}\nhint: give the rule for {host} the same groups and conditions, or make it public \
         if the app's own sign-in protects all its pages"
    );
    Err(Error::Invalid {
        field: "upstream",
        message: message.into(),
    })
}

/// The proxied host of an app, if its start page lacks a restriction of the app's own rule. A public one
/// leaves the sign-in to the app.
fn find_laxer_host<'a>(app: &'a AppConfig, snapshot: &Snapshot<'_>) -> Option<&'a str> {
    let host = app.route.as_ref()?.origin.host();
    let own = snapshot
        .values
        .policy_at(&Site::of_app(&app.name)?.into())?;
    let admitted = audience_at(snapshot, host, "", OTHER_METHOD);
    let options = admitted.options()?;
    let lacks_conditions = with_conditions_of(options.clone(), &own.options()) != options;
    let admits_others = admitted.people().exceeds(&Audience::from(&own.people()));
    let is_guarded = !admitted.to_view().public && admitted.people() != Audience::nobody();
    (is_guarded && (admits_others || lacks_conditions)).then_some(host)
}

/// Probes the host of `route` at each path and method that a rule for one of the `hosts` names.
fn find_gains<'a>(
    (earlier, before): (Option<&ProxyRoute>, &'a Snapshot<'a>),
    (route, after): (&ProxyRoute, &'a Snapshot<'a>),
    hosts: &[&str],
) -> Vec<Gain<'a>> {
    let (mut paths, mut methods) = (BTreeSet::from([""]), BTreeSet::from([OTHER_METHOD]));
    for host in hosts {
        before.rules.list_named(host, &mut paths, &mut methods);
        after.rules.list_named(host, &mut paths, &mut methods);
    }
    let mut gains = Vec::new();
    for path in paths {
        for &method in &methods {
            let audience = audience_at(after, route.origin.host(), path, method);
            let admitted = earlier.map_or_else(Audience::nobody, |earlier| {
                audience_at(before, earlier.origin.host(), path, method)
            });
            if audience.exceeds(&admitted) {
                gains.push(Gain {
                    path,
                    method,
                    audience,
                });
            }
        }
    }
    gains
}

fn audience_at(snapshot: &Snapshot<'_>, host: &str, path: &str, method: &str) -> Audience {
    let probe = AccessTarget::probe(host, path, method);
    snapshot.rules.rule_on(&probe).audience()
}

/// The gains that exceed those who are `admitted` there anyway, without those that a wider place implies.
fn describe(
    gains: &[Gain<'_>],
    name: impl Fn(&Gain<'_>) -> String,
    admitted: impl Fn(&Gain<'_>) -> Audience,
) -> Vec<AccessChange> {
    let mut listed: Vec<(&Gain<'_>, Audience)> = Vec::new();
    for gain in gains {
        let before = admitted(gain);
        let is_implied = listed
            .iter()
            .any(|(wider, audience)| wider.implies(gain) && *audience == before);
        if gain.audience.exceeds(&before) && !is_implied {
            listed.push((gain, before));
        }
    }
    let to_change = |(gain, before): (&Gain<'_>, Audience)| AccessChange {
        target: name(gain),
        opens: true,
        closes: false,
        before: before.to_view(),
        after: gain.audience.to_view(),
    };
    listed.into_iter().map(to_change).collect()
}

/// `localhost` and `127.0.0.1` are one server. Other names would need DNS, which differs between nodes.
fn is_same_server(one: &Origin, other: &Origin) -> bool {
    one.port() == other.port() && (one.host() == other.host() || one.is_local() && other.is_local())
}

impl Gain<'_> {
    /// As the key of a rule names it.
    fn place_at(&self, host: &str) -> String {
        let place = format!("{} {host}{}", self.method, self.path);
        place.trim_start().to_owned()
    }

    fn implies(&self, narrower: &Gain<'_>) -> bool {
        is_at_or_below(narrower.path, self.path)
            && [OTHER_METHOD, narrower.method].contains(&self.method)
            && !narrower.audience.exceeds(&self.audience)
    }
}
