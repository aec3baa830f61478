//! Upstreams: who can reach a server through the built-in proxy.
//!
//! An app's first upstream publishes a server that nobody could reach through Sojourn. A further one is a deploy,
//! which changes nobody's access. If another app has the same upstream, the server may not tell their hosts
//! apart, so the wider rules of the two open both apps.
//! Each upstream is compared within the paths that reach it, so one that takes over a path gains its users.
//! With another `via`, the same URL is another server. Paths are compared as the server receives
//! them: with `strip_path`, `/users/admin` and `/people/admin` can be one page.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    AppConfig, Member, Origin, ProxyRoute, RuleScope, SettingValues, SettingsProblem, Target,
    is_at_or_below,
};
use sojourn_base::error::{Error, Result};

use super::Snapshot;
use super::comparison::{AccessChange, UPSTREAM_PREFIX};
use crate::stripped::below;
use crate::table::Table;
use crate::table::rows::with_conditions_of;
use crate::{AccessTarget, Audience, OTHER_METHOD, Routing, invalid_setting};

/// Who may send a method to a path at the host of an app, if that is more people than before.
struct Gain<'a> {
    /// As the upstream receives it.
    path: &'a str,
    method: &'a str,
    audience: Audience,
    /// Whether the path did not reach the upstream before, or did so below another prefix.
    is_new: bool,
}

/// The gains at new and changed upstreams, and at the apps that share an upstream with another one.
pub(super) fn compare<'a>(
    before: &'a Snapshot<'a>,
    after: &'a Snapshot<'a>,
    edge_sites: &BTreeSet<u64>,
) -> Vec<AccessChange> {
    let proxied = list_proxied(after);
    let mut changes: Vec<AccessChange> = Vec::new();
    for &(app, route) in &proxied {
        for upstream in &route.upstreams {
            let old_route = route_of(&app.name, before).filter(|old| old.has_same_site(route));
            let earlier = old_route.filter(|old| has_server(old, upstream));
            let find = |earlier: Option<&ProxyRoute>, beside: &ProxyRoute| {
                find_gains(&app.name, (earlier, before), (route, after), beside)
            };
            let mut own_gains = find(earlier, route);
            if own_gains.is_empty() {
                continue;
            }
            if earlier.is_none() && !is_in_use(upstream, route, before) {
                // a new instance stands for the app's earlier ones
                own_gains = find(old_route, route);
            }
            own_gains.retain(|gain| gain.is_new);
            let name = |gain: &Gain<'_>| {
                format!(
                    "{UPSTREAM_PREFIX}{}",
                    route.name_upstream(&gain.place_at(&upstream.to_string()))
                )
            };
            changes.extend(describe(&own_gains, name, |_| Audience::nobody()));
            for &(other, other_route) in &proxied {
                if other.name != app.name
                    && other_route.shares_node_with(route)
                    && has_server(other_route, upstream)
                    && !is_kept_apart(upstream, [route, other_route], edge_sites)
                {
                    // two apps that move to a new server together reach the same pages as before
                    let shared_route = old_route.filter(|old| {
                        route_of(&other.name, before).is_some_and(|other| share_server(old, other))
                    });
                    let gains = find(earlier.or(shared_route), other_route);
                    let mut shared = describe_shared(gains, &other.name, other_route, after);
                    shared.retain(|change| !changes.contains(change));
                    changes.extend(shared);
                }
            }
        }
    }
    changes
}

/// Whether a loopback upstream is an edge site's for one of the routes, and another machine's for the other.
///
/// A learner refuses its own apps' upstreams to apps without `via`, and cannot be promoted while it does so.
fn is_kept_apart(upstream: &Origin, routes: [&ProxyRoute; 2], edge_sites: &BTreeSet<u64>) -> bool {
    match routes.map(|route| route.via.as_ref()) {
        [Some(via), None] | [None, Some(via)] => {
            upstream.is_local() && via.node.is_some_and(|node| edge_sites.contains(&node))
        }
        [Some(_), Some(_)] | [None, None] => false,
    }
}

fn route_of<'a>(app: &str, snapshot: &Snapshot<'a>) -> Option<&'a ProxyRoute> {
    snapshot.app(app)?.route.as_ref()
}

pub(super) fn share_server(route: &ProxyRoute, other: &ProxyRoute) -> bool {
    let mut servers = route.upstreams.iter();
    other.shares_node_with(route) && servers.any(|server| has_server(other, server))
}

/// Whether any app already has this upstream of `route`.
fn is_in_use(upstream: &Origin, route: &ProxyRoute, snapshot: &Snapshot<'_>) -> bool {
    let mut routes = snapshot.apps.iter().filter_map(|app| app.route.as_ref());
    routes.any(|other| other.shares_node_with(route) && has_server(other, upstream))
}

/// Warns of new restrictions that a second app with the same upstream lacks, if either strips its path.
/// Nobody gains access by them, so they are not among the `reported` changes.
pub(super) fn warn_of_bypasses<'a>(
    before: &'a Snapshot<'a>,
    after: &'a Snapshot<'a>,
    reported: &[AccessChange],
) -> Vec<String> {
    let known = list_bypasses(before);
    let mut bypasses = list_bypasses(after);
    bypasses.retain(|bypass| !known.contains(bypass) && !reported.contains(&bypass.page));
    bypasses.iter().map(Bypass::to_warning).collect()
}

/// Warns if an app with `via` gives up a server, which a learner then no longer refuses to apps without `via`.
pub(super) fn warn_of_released(before: &Snapshot<'_>, after: &Snapshot<'_>) -> Vec<String> {
    let proxied = list_proxied(after);
    let mut warnings = Vec::new();
    for (owner, old) in list_proxied(before) {
        let Some(scope) = &old.via else { continue };
        for server in &old.upstreams {
            let is_still_owned = proxied
                .iter()
                .any(|(_, route)| route.has_same_site(old) && has_server(route, server));
            if is_still_owned {
                continue;
            }
            for (app, route) in &proxied {
                if app.name != owner.name && route.via.is_none() && may_reach(route, server) {
                    warnings.push(format!(
                        "at {scope}, users of the app {app} may now reach {server}, the former upstream of {owner}\n  \
                         hint: stop that service, set proxy.via_only on {scope}, or give {app} --via",
                        scope = scope.name,
                        app = app.name,
                        owner = owner.name,
                    ));
                }
            }
        }
    }
    warnings
}

/// Compares only ports, because only the site knows which names and addresses are one machine.
fn may_reach(route: &ProxyRoute, server: &Origin) -> bool {
    route
        .upstreams
        .iter()
        .any(|own| own.port() == server.port())
}

/// A page that more people can reach through another app than its own rule admits.
#[derive(PartialEq)]
struct Bypass {
    page: AccessChange,
    through: String,
}

impl Bypass {
    fn to_warning(&self) -> String {
        let Self { page, through } = self;
        format!(
            "other users can still reach {} through the app {through}, which has the same upstream\n  hint: give \
             that page of {through} the same rule, both with and without the stripped prefix",
            page.target
        )
    }
}

fn list_bypasses<'a>(snapshot: &'a Snapshot<'a>) -> Vec<Bypass> {
    let proxied = list_proxied(snapshot);
    let mut bypasses = Vec::new();
    for &(app, route) in &proxied {
        for &(other, other_route) in &proxied {
            let is_stripped = route.strips_path || other_route.strips_path;
            if is_stripped && other.name != app.name && share_server(route, other_route) {
                let reached =
                    find_gains(&app.name, (None, snapshot), (route, snapshot), other_route);
                for page in describe_shared(reached, &other.name, other_route, snapshot) {
                    let through = app.name.clone();
                    bypasses.push(Bypass { page, through });
                }
            }
        }
    }
    bypasses
}

fn list_proxied<'a>(snapshot: &Snapshot<'a>) -> Vec<(&'a AppConfig, &'a ProxyRoute)> {
    let with_route = |app: &'a AppConfig| Some((app, app.route.as_ref()?));
    snapshot.apps.iter().filter_map(with_route).collect()
}

/// The gains at the pages of an `app` whose server another app reaches, too.
fn describe_shared(
    mut gains: Vec<Gain<'_>>,
    app: &str,
    route: &ProxyRoute,
    after: &Snapshot<'_>,
) -> Vec<AccessChange> {
    let host = host_of(route);
    gains.retain(|gain| reaches(after, &host, &public_path(route, gain.path), app));
    let name = |gain: &Gain<'_>| {
        if public_path(route, gain.path) == route.path && gain.method == OTHER_METHOD {
            format!("app:{app}")
        } else {
            gain.place_at(&format!("{host}{}", route.stripped_path()))
        }
    };
    describe(&gains, name, |gain| {
        audience_at(after, &host, &public_path(route, gain.path), gain.method)
    })
}

/// The places that removed apps keep from the enclosing upstreams. They need not have a row.
pub(super) fn list_blocked(table: &Table) -> impl Iterator<Item = &Target> {
    let apps = table.hosts.values().flatten();
    apps.filter(|app| app.blocks_path()).map(|app| &app.url)
}

/// Refuses a second app with an upstream at one path. It comes first, because no access rule could resolve that.
pub(super) fn check_paths_are_free(
    earlier: &Table,
    values: &SettingValues,
    entered: &SettingValues,
) -> Result<()> {
    let mut members = entered.keys().filter_map(|key| key.member());
    if !members.any(|member| matches!(member, Member::AppUrl | Member::AppUpstream)) {
        return Ok(());
    }
    let mut apps = values.to_apps();
    // the apps that stay where they are come first
    apps.sort_by_cached_key(|app| earlier.app(&app.name).and_then(place_of) != place_of(app));
    let mut owners = BTreeMap::new();
    for app in &apps {
        if let Some(place) = place_of(app)
            && let Some(owner) = owners.insert(place.to_string().to_ascii_lowercase(), &app.name)
        {
            let problem = SettingsProblem::new(
                format!("{place} is taken by the app {owner}"),
                format!(
                    "give {} a host or a path of its own; another port is not enough",
                    app.name
                ),
            );
            return Err(invalid_setting("url", problem));
        }
    }
    Ok(())
}

fn place_of(app: &AppConfig) -> Option<Target> {
    app.route.as_ref()?.place()
}

/// Refuses a change after which an OIDC client's own rule would only seem to protect its upstream.
pub(super) fn check_own_rule(
    app: &AppConfig,
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
) -> Result<()> {
    let Some(place) = find_laxer_place(app, after) else {
        return Ok(());
    };
    let earlier = before.app(&app.name);
    if earlier
        .and_then(|old| find_laxer_place(old, before))
        .as_ref()
        == Some(&place)
    {
        return Ok(());
    }
    let name = &app.name;
    let message = format!(
        "the built-in proxy reads only the rule for {place}, which would admit more than the rule \
         app:{name}\nhint: give the rule for {place} the same groups and conditions, or make it public \
         if the app's own sign-in protects all its pages"
    );
    Err(Error::Invalid {
        field: "upstream",
        message: message.into(),
    })
}

/// The proxied place of an app, if its start page lacks a restriction of the app's own rule. A public one
/// leaves the sign-in to the app.
fn find_laxer_place(app: &AppConfig, snapshot: &Snapshot<'_>) -> Option<Target> {
    let place = place_of(app)?;
    let own = snapshot
        .values
        .policy_at(&RuleScope::of_app(&app.name)?.into())?;
    let admitted = audience_at(
        snapshot,
        &place.scope.to_string(),
        &place.path,
        OTHER_METHOD,
    );
    let options = admitted.options()?;
    let lacks_conditions = with_conditions_of(options.clone(), &own.options()) != options;
    let admits_others = admitted.people().exceeds(&Audience::from(&own.people()));
    let is_guarded = !admitted.to_view().public && admitted.people() != Audience::nobody();
    (is_guarded && (admits_others || lacks_conditions)).then_some(place)
}

/// Probes an app at each path and method that a rule or a route names, at its host or at that of `beside`.
fn find_gains<'a>(
    app: &str,
    (earlier, before): (Option<&ProxyRoute>, &'a Snapshot<'a>),
    (route, after): (&ProxyRoute, &'a Snapshot<'a>),
    beside: &ProxyRoute,
) -> Vec<Gain<'a>> {
    // the server may remove the prefix of `beside` itself; `holds_without_prefix` guards the route's own
    let other_prefix = Some(beside.stripped_path())
        .filter(|prefix| !prefix.is_empty() && *prefix != route.stripped_path());
    let mut paths = BTreeSet::new();
    let mut methods = BTreeSet::from([OTHER_METHOD]);
    for compared in [route, beside].into_iter().chain(earlier) {
        let host = host_of(compared);
        let mut named = BTreeSet::new();
        for snapshot in [before, after] {
            snapshot.rules.list_named(&host, &mut named, &mut methods);
            named.extend(
                snapshot
                    .routes
                    .apps_at(&host)
                    .iter()
                    .map(|app| app.url.path.as_str()),
            );
        }
        if let Some(prefix) = other_prefix {
            paths.extend(
                named
                    .iter()
                    .copied()
                    .filter(|path| is_at_or_below(path, prefix)),
            );
        }
        paths.extend(
            named
                .into_iter()
                .filter_map(|path| below(path, compared.stripped_path())),
        );
    }
    let host = host_of(route);
    paths.retain(|path| reaches(after, &host, &public_path(route, path), app));
    let mut gains = Vec::new();
    for path in paths {
        let earlier =
            earlier.filter(|old| reaches(before, &host_of(old), &public_path(old, path), app));
        for &method in &methods {
            let audience = audience_at(after, &host, &public_path(route, path), method);
            let admitted = earlier.map_or_else(Audience::nobody, |old| {
                audience_at(before, &host_of(old), &public_path(old, path), method)
            });
            if audience.exceeds(&admitted) {
                gains.push(Gain {
                    path,
                    method,
                    audience,
                    is_new: earlier.is_none_or(|old| old.stripped_path() != route.stripped_path()),
                });
            }
        }
    }
    if let Some(prefix) = other_prefix {
        let stripped: Vec<_> = gains
            .iter()
            .filter_map(|gain| gain.without_prefix(prefix))
            .collect();
        gains.extend(stripped);
    }
    gains
}

/// The path that clients ask for, so that the route's upstreams receive this one.
fn public_path(route: &ProxyRoute, received: &str) -> String {
    format!("{}{received}", route.stripped_path())
}

/// As rules name it.
fn host_of(route: &ProxyRoute) -> String {
    route
        .place()
        .map(|place| place.scope.to_string())
        .unwrap_or_default()
}

fn reaches(snapshot: &Snapshot<'_>, host: &str, path: &str, app: &str) -> bool {
    let probe = AccessTarget::probe(host, path, OTHER_METHOD);
    matches!(snapshot.routes.find(&probe), Routing::App(routed) if routed.name == app)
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
fn has_server(route: &ProxyRoute, server: &Origin) -> bool {
    let mut on_port = route
        .upstreams
        .iter()
        .filter(|other| other.port() == server.port());
    on_port.any(|other| other.host() == server.host() || other.is_local() && server.is_local())
}

impl Gain<'_> {
    /// The same gain at a server that removes this prefix from the paths that it receives.
    fn without_prefix(&self, prefix: &str) -> Option<Self> {
        Some(Self {
            path: below(self.path, prefix)?,
            method: self.method,
            audience: self.audience.clone(),
            is_new: self.is_new,
        })
    }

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
