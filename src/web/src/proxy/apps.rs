//! Apps: those behind the built-in proxy by their hosts, each with its connections and its limit.
//!
//! The table is built again after each change of the settings. Requests that are open then keep
//! counting against the limits.

use std::borrow::Cow;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use hyper::http::uri::Authority;
use hyper::{StatusCode, header};
use metrics::Counter;
use sojourn_base::config::{Config, ProxyRoute};
use sojourn_base::limits::proxy::{
    ANONYMOUS_REQUESTS_PER_ADDRESS_MAX, CONNECTIONS_SHARE_PERCENT, REQUESTS_PER_APP_MAX,
};
use sojourn_base::listen::{AddressPermit, PerAddressLimit};
use sojourn_base::logging::LogLimit;
use sojourn_http::HttpLimits;
use sojourn_http::upstream::{Connector, Upstream};
use sojourn_identity::access::parse_host;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use crate::WebContext;
use crate::server::metrics::{PROXY_REQUESTS, STATUS_CLASSES, install_recorder, status_class};

/// How often the failures of one app are logged.
const FAILURE_LOG_INTERVAL: Duration = Duration::from_secs(10);

/// What the settings say about an app with an upstream.
#[derive(Debug, Clone)]
pub(crate) struct ProxiedAppSettings {
    pub name: String,
    /// Its title, or else its name.
    pub title: String,
    /// As access rules name it.
    pub host: String,
    route: ProxyRoute,
    connector: Connector,
}

impl ProxiedAppSettings {
    pub fn list(config: &Config) -> Vec<Self> {
        let apps = config.proxied_apps().filter_map(|(app, route)| {
            let title = Some(&app.title).filter(|title| !title.is_empty());
            Some(Self {
                name: app.name.clone(),
                title: title.unwrap_or(&app.name).clone(),
                host: parse_host(route.origin.host())?.into_owned(),
                route: route.clone(),
                connector: Connector::new(config, &route.upstream),
            })
        });
        apps.collect()
    }
}

pub(crate) struct ProxiedApp {
    pub(super) settings: ProxiedAppSettings,
    pub(super) upstream: Upstream,
    pub(super) failure_log_limit: LogLimit,
    limits: AppLimits,
    /// Shared by all apps.
    node_permits: Arc<Semaphore>,
    responses_by_class: [OnceLock<Counter>; STATUS_CLASSES.len()],
}

#[derive(Clone)]
struct AppLimits {
    requests: Arc<Semaphore>,
    anonymous_requests: Arc<PerAddressLimit>,
}

impl Default for AppLimits {
    fn default() -> Self {
        let hint = "if it is a proxy, add it to web.trusted_proxies";
        Self {
            requests: Arc::new(Semaphore::new(REQUESTS_PER_APP_MAX)),
            anonymous_requests: PerAddressLimit::new(
                ANONYMOUS_REQUESTS_PER_ADDRESS_MAX,
                Vec::new(),
                hint,
            ),
        }
    }
}

/// An open request holds these against the limits.
pub(super) struct RequestPermits {
    _of_address: Option<AddressPermit>,
    _of_app: OwnedSemaphorePermit,
    _of_node: OwnedSemaphorePermit,
}

impl ProxiedApp {
    /// `None` if the app or the node has too many open requests, or the `stranger` at this IP address.
    pub(super) fn reserve(&self, stranger: Option<IpAddr>) -> Option<RequestPermits> {
        let of_address = match stranger {
            Some(address) => Some(self.limits.anonymous_requests.acquire(address)?),
            None => None,
        };
        Some(RequestPermits {
            _of_address: of_address,
            _of_app: self.limits.requests.clone().try_acquire_owned().ok()?,
            _of_node: self.node_permits.clone().try_acquire_owned().ok()?,
        })
    }

    /// Whether the app still has this host and upstream. Ask after an access check: a host that has lost
    /// its app may have lost its rules too, and be open to every user.
    pub(super) fn is_current(&self, context: &WebContext) -> bool {
        // the table of apps is replaced later than the rules
        let config = &context.identity.config;
        config.has_route(&self.settings.name, &self.settings.route)
    }

    pub(super) fn count_response(&self, status: StatusCode) {
        let Some(class) = status_class(status) else {
            return;
        };
        let counter = self.responses_by_class[class].get_or_init(|| {
            install_recorder();
            let app = self.settings.name.clone();
            metrics::counter!(PROXY_REQUESTS, "app" => app, "status" => STATUS_CLASSES[class])
        });
        counter.increment(1);
    }
}

pub(crate) struct ProxiedApps {
    by_host: HashMap<String, Arc<ProxiedApp>>,
    node_permits: Arc<Semaphore>,
}

impl Default for ProxiedApps {
    fn default() -> Self {
        let connections_max = HttpLimits::default().connections_max;
        Self::limited_to((connections_max * CONNECTIONS_SHARE_PERCENT).div_ceil(100))
    }
}

impl ProxiedApps {
    fn limited_to(requests_max: usize) -> Self {
        Self {
            by_host: HashMap::new(),
            node_permits: Arc::new(Semaphore::new(requests_max)),
        }
    }

    /// The table of these apps, with the limits of this one.
    pub fn with_settings(&self, apps: &[ProxiedAppSettings]) -> Self {
        let by_host = apps.iter().map(|settings| {
            let earlier = self.by_host.get(&settings.host);
            let app = ProxiedApp {
                settings: settings.clone(),
                upstream: Upstream::new(settings.connector.clone()),
                failure_log_limit: LogLimit::new(FAILURE_LOG_INTERVAL),
                limits: earlier.map(|it| it.limits.clone()).unwrap_or_default(),
                node_permits: self.node_permits.clone(),
                responses_by_class: Default::default(),
            };
            (settings.host.clone(), Arc::new(app))
        });
        Self {
            by_host: by_host.collect(),
            node_permits: self.node_permits.clone(),
        }
    }

    /// The app whose host the request names anywhere.
    pub fn find<B>(&self, request: &hyper::Request<B>) -> Option<&Arc<ProxiedApp>> {
        if self.by_host.is_empty() {
            return None;
        }
        requested_hosts(request).find_map(|host| self.by_host.get(&*host))
    }
}

/// The hosts in a request's target and in its `Host` headers, as access rules name them. What follows
/// a host is ignored, even if it is no port.
pub(crate) fn requested_hosts<B>(
    request: &hyper::Request<B>,
) -> impl Iterator<Item = Cow<'_, str>> {
    let in_headers = request.headers().get_all(header::HOST).iter();
    let in_headers = in_headers.filter_map(|value| {
        let text = value.to_str().ok()?;
        let end = text.find(']').map(|at| at + 1).or_else(|| text.find(':'));
        Some(&text[..end.unwrap_or(text.len())])
    });
    let in_target = request.uri().authority().map(Authority::host);
    in_target
        .into_iter()
        .chain(in_headers)
        .filter_map(parse_host)
}
