//! Upstream note: what a node tells the others about the upstreams of all apps.
//!
//! It lists only those that are down, draining, have several addresses or a failing lookup, because every answer
//! about the node's status carries it. An upstream is up while any address of its name is.

use std::net::IpAddr;

use ring::digest;
use serde::{Deserialize, Serialize};
use sojourn_base::config::ProxyRoute;
use sojourn_base::hex;
use sojourn_http::upstream::{GroupsSnapshot, Health, Instance, UpstreamError, UpstreamGroup};

/// Most failures in a note.
const REPORTED_MAX: usize = 100;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpstreamsNote {
    /// The node's [`digest_routes`]; empty until it has probed each upstream.
    pub probed_upstreams: String,
    pub failures: Vec<UpstreamFailure>,
    #[serde(default)]
    pub has_more_failures: bool,
    pub draining: Vec<DrainingUpstream>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub scaled: Vec<ScaledUpstream>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub failed_lookups: Vec<FailedLookup>,
    /// Whether the node leaves the apps without `via` to others.
    #[serde(default)]
    pub is_via_only: bool,
}

/// An upstream whose name does not resolve, while the node still uses its last addresses.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FailedLookup {
    pub app: String,
    pub upstream: String,
    pub cause: String,
}

/// An upstream whose name has several addresses.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScaledUpstream {
    pub app: String,
    pub upstream: String,
    pub addresses: usize,
    pub up: usize,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainingUpstream {
    pub app: String,
    pub upstream: String,
    pub open: usize,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<IpAddr>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct UpstreamFailure {
    pub app: String,
    pub upstream: String,
    pub cause: FailureCause,
    /// Whether its certificate makes it `Unreachable`.
    #[serde(default)]
    pub is_untrusted: bool,
    /// Whether another upstream of the app is up.
    #[serde(default)]
    pub has_substitute: bool,
    /// Whether it is `NeverAllowed` because an app with `via` has that service.
    #[serde(default)]
    pub is_of_other_app: bool,
}

/// Each text has the details.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailureCause {
    /// The node has no `proxy.networks`.
    ProxyOff,
    OutsideNetworks(String),
    /// No setting allows the address.
    NeverAllowed(String),
    Unreachable(String),
    /// Only for an app with `health`.
    Unhealthy(String),
    /// This and the following are only for an app with `via`.
    NoSite(String),
    NoLink(String),
    /// The site's own note has the cause, too.
    AtSite(String),
}

impl From<UpstreamError> for FailureCause {
    fn from(error: UpstreamError) -> Self {
        match error {
            UpstreamError::ProxyOff | UpstreamError::ViaOnly => Self::ProxyOff,
            UpstreamError::OutsideNetworks(_) => Self::OutsideNetworks(error.to_string()),
            UpstreamError::ReservedAddress(_)
            | UpstreamError::OwnPort(_)
            | UpstreamError::OwnedBy(_) => Self::NeverAllowed(error.to_string()),
            UpstreamError::Unreachable(why) | UpstreamError::Untrusted(why) => {
                Self::Unreachable(why)
            }
            UpstreamError::Unhealthy(why) => Self::Unhealthy(why),
            UpstreamError::NoSite(why) => Self::NoSite(why),
            UpstreamError::NoLink(why) => Self::NoLink(why),
            UpstreamError::AtSite { .. } | UpstreamError::OtherSite => {
                Self::AtSite(error.to_string())
            }
        }
    }
}

impl FailureCause {
    fn of(error: UpstreamError, route: &ProxyRoute) -> Self {
        if error == UpstreamError::ProxyOff && route.via.is_some() {
            // no other node can serve the app in the place of its site
            return Self::OutsideNetworks(error.to_string());
        }
        error.into()
    }

    pub fn detail(&self) -> &str {
        match self {
            Self::ProxyOff => "the built-in proxy is off",
            Self::OutsideNetworks(why)
            | Self::NeverAllowed(why)
            | Self::Unreachable(why)
            | Self::Unhealthy(why)
            | Self::NoSite(why)
            | Self::NoLink(why)
            | Self::AtSite(why) => why,
        }
    }
}

impl UpstreamsNote {
    pub fn of(groups: &GroupsSnapshot) -> Self {
        let routes = groups.by_app.iter();
        let mut probed_upstreams =
            digest_routes(routes.map(|(app, it)| (app.as_str(), &it.settings.route)));
        let mut failures = Vec::new();
        let mut scaled = Vec::new();
        let mut failed_addresses = Vec::new();
        let mut failed_lookups = Vec::new();
        for group in groups.by_app.values() {
            if group
                .instances()
                .iter()
                .any(|instance| instance.health() == Health::Unprobed)
            {
                probed_upstreams.clear();
            }
            failures.extend(list_failed_upstreams(group));
            failed_addresses.extend(list_failed_addresses(group));
            scaled.extend(list_scaled(group));
            failed_lookups.extend(list_failed_lookups(group));
        }
        scaled.truncate(REPORTED_MAX);
        failed_lookups.truncate(REPORTED_MAX);
        let has_more_failures = failures.len() > REPORTED_MAX;
        failures.sort_by_key(|it| it.has_substitute);
        failures.extend(failed_addresses);
        failures.truncate(REPORTED_MAX);
        let draining = groups.draining.iter().map(|instance| DrainingUpstream {
            app: instance.app.clone(),
            upstream: instance.origin.clone(),
            open: instance.open_exchanges(),
            address: instance.address(),
        });
        Self {
            probed_upstreams,
            failures,
            has_more_failures,
            draining: draining.collect(),
            scaled,
            failed_lookups,
            is_via_only: groups
                .by_app
                .values()
                .any(|group| group.settings.is_left_to_others()),
        }
    }

    pub fn is_proxy_off(&self) -> bool {
        self.failures
            .iter()
            .any(|it| it.cause == FailureCause::ProxyOff)
    }
}

/// The upstreams without any instance that is up.
pub fn list_failed_upstreams(group: &UpstreamGroup) -> Vec<UpstreamFailure> {
    let mut failures = Vec::new();
    for connector in &group.settings.connectors {
        let instances = group.instances_of(connector);
        if !instances.iter().any(|instance| instance.is_up()) {
            failures.extend(
                instances
                    .iter()
                    .find_map(|instance| find_failure(group, instance)),
            );
        }
    }
    failures
}

/// The addresses that are down beside one of the same name and IP version that is up. Many services listen
/// only on IPv4, although their name has both.
pub fn list_failed_addresses(group: &UpstreamGroup) -> Vec<UpstreamFailure> {
    let is_ipv6 = |instance: &Instance| instance.address().is_some_and(|ip| ip.is_ipv6());
    let instances = group.instances();
    let mut failures = Vec::new();
    for instance in instances.iter() {
        let mut of_name = instances
            .iter()
            .filter(|other| other.origin == instance.origin);
        if let Some(mut failure) = find_failure(group, instance)
            && of_name.any(|other| other.is_up() && is_ipv6(other) == is_ipv6(instance))
        {
            failure.upstream = instance.describe();
            failures.push(failure);
        }
    }
    failures
}

fn find_failure(group: &UpstreamGroup, instance: &Instance) -> Option<UpstreamFailure> {
    match instance.health() {
        Health::Up | Health::Suspect | Health::Unprobed => None,
        health if health.is_at_other_site() => None,
        Health::Down { cause, .. } => Some(UpstreamFailure {
            app: instance.app.clone(),
            upstream: instance.origin.clone(),
            is_untrusted: matches!(cause, UpstreamError::Untrusted(_)),
            is_of_other_app: matches!(cause, UpstreamError::OwnedBy(_)),
            has_substitute: group.is_any_up(),
            cause: FailureCause::of(cause, &group.settings.route),
        }),
    }
}

fn list_scaled(group: &UpstreamGroup) -> impl Iterator<Item = ScaledUpstream> {
    group.settings.connectors.iter().filter_map(|connector| {
        let instances = group.instances_of(connector);
        (instances.len() > 1).then(|| ScaledUpstream {
            app: group.settings.app.clone(),
            upstream: group.settings.route.name_upstream(connector.origin()),
            addresses: instances.len(),
            up: instances.iter().filter(|instance| instance.is_up()).count(),
        })
    })
}

fn list_failed_lookups(group: &UpstreamGroup) -> impl Iterator<Item = FailedLookup> {
    group.settings.connectors.iter().filter_map(|connector| {
        let instances = group.instances_of(connector);
        let failure = instances
            .iter()
            .find_map(|instance| instance.lookup_failure())?;
        Some(FailedLookup {
            app: group.settings.app.clone(),
            upstream: group.settings.route.name_upstream(connector.origin()),
            cause: failure.to_string(),
        })
    })
}

/// Equal on all nodes that probe the same upstreams in the same way. Takes the apps in order of name.
pub fn digest_routes<'a>(routes: impl Iterator<Item = (&'a str, &'a ProxyRoute)>) -> String {
    let mut hash = digest::Context::new(&digest::SHA256);
    for (app, route) in routes {
        let upstreams = route.name_upstreams().into_iter();
        let node = route
            .via
            .iter()
            .filter_map(|it| it.node)
            .map(|id| id.to_string());
        let health = route.health.iter().map(ToString::to_string);
        let fingerprints = route.fingerprints.iter().map(ToString::to_string);
        let options = health.chain(fingerprints).chain(node);
        for value in upstreams.chain(options).chain(route.forwarded_prefix()) {
            hash.update(format!("{app} {value}\n").as_bytes());
        }
    }
    hex::encode(&hash.finish().as_ref()[..8])
}
