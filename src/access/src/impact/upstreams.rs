//! Upstreams: who can reach a server through the built-in proxy.
//!
//! An app's first upstream publishes a server that nobody could reach through Sojourn. A further one is a deploy,
//! which changes nobody's access. If another app has the same upstream, the server may not tell their hosts
//! apart, so the wider rules of the two open both apps.
//! Each upstream is compared within the paths that reach it, so one that takes over a path gains its users.
//! With another `via`, the same URL is another server. Paths are compared as the server receives
//! them: with `strip_path`, `/users/admin` and `/people/admin` can be one page.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{AppConfig, Origin, ProxyRoute, RuleScope, Target, is_at_or_below};
use sojourn_base::error::{Error, Result};

use super::comparison::{AccessChange, UPSTREAM_PREFIX};
use super::snapshot::Snapshot;
use crate::stripped::below;
use crate::{AccessTarget, Audience, OTHER_METHOD, Routing};

/// What a change does to the servers behind the built-in proxy.
pub(super) struct UpstreamReport {
    pub changes: Vec<AccessChange>,
    /// The first one, if there are several.
    pub exposure: Option<Exposure>,
}

/// A gain at an existing app, because another one begins to use its upstream, or moves.
pub(super) struct Exposure {
    pub through: String,
    pub change: AccessChange,
}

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
) -> UpstreamReport {
    let proxied = list_proxied(after);
    let mut changes: Vec<AccessChange> = Vec::new();
    let mut exposure = None;
    let mut described = BTreeSet::new();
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
                    let has_moved = earlier.is_none_or(|old| old.place() != route.place());
                    let had_server =
                        route_of(&other.name, before).is_some_and(|old| has_server(old, upstream));
                    if exposure.is_none() && has_moved && had_server {
                        exposure = shared.first().cloned().map(|change| Exposure {
                            through: app.name.clone(),
                            change,
                        });
                    }
                    shared.retain(|change| described.insert(change.to_string()));
                    changes.extend(shared);
                }
            }
        }
    }
    UpstreamReport { changes, exposure }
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

fn route_of<'a>(app: &str, snapshot: &'a Snapshot<'_>) -> Option<&'a ProxyRoute> {
    snapshot.app(app)?.route.as_ref()
}

fn share_server(route: &ProxyRoute, other: &ProxyRoute) -> bool {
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
    let known: BTreeSet<String> = list_bypasses(before).iter().map(Bypass::to_key).collect();
    let mut bypasses = list_bypasses(after);
    bypasses.retain(|bypass| !known.contains(&bypass.to_key()));
    if !bypasses.is_empty() {
        let reported: BTreeSet<String> = reported.iter().map(ToString::to_string).collect();
        bypasses.retain(|bypass| !reported.contains(&bypass.page.to_string()));
    }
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
struct Bypass {
    page: AccessChange,
    through: String,
}

impl Bypass {
    fn to_key(&self) -> String {
        format!("{} {}", self.through, self.page)
    }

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

fn list_proxied<'a>(snapshot: &'a Snapshot<'_>) -> Vec<(&'a AppConfig, &'a ProxyRoute)> {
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

/// Refuses a change after which the rule for an OIDC client's sign-in would only seem to protect its upstream.
pub(super) fn check_sign_in_rules(before: &Snapshot<'_>, after: &Snapshot<'_>) -> Result<()> {
    for app in &after.apps {
        let name = &app.name;
        let Some(place) = find_laxer_place(app, after) else {
            continue;
        };
        let known = before
            .app(name)
            .and_then(|old| find_laxer_place(old, before));
        if known.as_ref() != Some(&place) {
            let message = format!(
                "the built-in proxy reads only the rule for {place}, which would admit more than the rule \
                 app:{name}\nhint: give the rule for {place} the same groups and conditions, or make it public \
                 if the app's own sign-in protects all its pages"
            );
            return Err(Error::Invalid {
                field: "upstream",
                message: message.into(),
            });
        }
    }
    Ok(())
}

/// The proxied place of an app, if its start page lacks a restriction of the rule for its sign-in. A public one
/// leaves the sign-in to the app.
fn find_laxer_place(app: &AppConfig, snapshot: &Snapshot<'_>) -> Option<Target> {
    let place = app.route.as_ref()?.place()?;
    let sign_in = Target::from(RuleScope::of_app(&app.name)?);
    let own = Audience::from(snapshot.values.policy_at(&sign_in)?);
    let admitted = snapshot
        .entries
        .rule_on_target(&place)
        .for_people()
        .audience();
    (admitted.exceeds(&own) && !admitted.to_view().public).then_some(place)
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
    let received_root = below(&route.path, route.stripped_path()).unwrap_or_default();
    let mut paths = BTreeSet::new();
    let mut methods = BTreeSet::new();
    for compared in [route, beside].into_iter().chain(earlier) {
        let Some(Target { scope, .. }) = compared.place() else {
            continue;
        };
        methods.extend(after.paths.list_methods(&scope));
        if let Some(prefix) = other_prefix {
            paths.extend(after.paths.list_paths(&scope, prefix));
        }
        let root = public_path(compared, received_root);
        let named = after.paths.list_paths(&scope, &root).into_iter();
        paths.extend(named.filter_map(|path| below(path, compared.stripped_path())));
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
    let mut listed: BTreeMap<&str, Vec<(&Gain<'_>, Audience)>> = BTreeMap::new();
    let mut changes = Vec::new();
    for gain in gains {
        let before = admitted(gain);
        let slashes = gain.path.match_indices('/').map(|(at, _)| &gain.path[..at]);
        let above = slashes
            .chain([gain.path])
            .filter_map(|path| listed.get(path));
        let is_implied = above
            .flatten()
            .any(|(wider, audience)| wider.implies(gain) && *audience == before);
        if gain.audience.exceeds(&before) && !is_implied {
            changes.push(AccessChange {
                target: name(gain),
                opens: true,
                closes: false,
                before: before.to_view(),
                after: gain.audience.to_view(),
            });
            listed.entry(gain.path).or_default().push((gain, before));
        }
    }
    changes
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
