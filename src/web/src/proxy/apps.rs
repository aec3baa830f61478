//! Apps: those behind the built-in proxy, each with its upstreams and its limits.
//!
//! The table is built again after each change of the settings. Requests that are open then keep
//! counting against the limits.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use hyper::http::uri::Authority;
use hyper::{StatusCode, header};
use metrics::Counter;
use sojourn_access::{RoutedApp, parse_host};
use sojourn_base::config::Config;
use sojourn_base::logging::LogLimit;
use sojourn_http::HttpLimits;
use sojourn_http::upstream::{GroupSettings, UpstreamGroup, UpstreamGroups};

use super::permits::{AppLimits, NodeLimits};
use crate::server::metrics::{PROXY_REQUESTS, STATUS_CLASSES, install_recorder, status_class};

/// How long a request waits before it looks for its app again; see [`ProxiedApps::find_current`].
pub(super) const TABLE_LAG: Duration = Duration::from_millis(1);
/// How often the failures of one app are logged.
const FAILURE_LOG_INTERVAL: Duration = Duration::from_secs(10);

/// What the settings say about an app with an upstream.
#[derive(Debug, Clone)]
pub(crate) struct ProxiedAppSettings {
    /// Its title, or else its name.
    pub title: String,
    /// As access rules name it.
    pub host: String,
    pub logs_requests: bool,
    upstreams: GroupSettings,
}

impl ProxiedAppSettings {
    pub fn list(config: &Config) -> Vec<Self> {
        let apps = config.proxied_apps().filter_map(|(app, route)| {
            let title = Some(&app.title).filter(|title| !title.is_empty());
            Some(Self {
                title: title.unwrap_or(&app.name).clone(),
                host: parse_host(route.origin.host())?.into_owned(),
                logs_requests: config.proxy.logs_requests,
                upstreams: GroupSettings::new(config, &app.name, route),
            })
        });
        apps.collect()
    }
}

pub(crate) struct ProxiedApp {
    pub(super) settings: ProxiedAppSettings,
    pub(super) upstreams: Arc<UpstreamGroup>,
    pub(super) failure_log_limit: LogLimit,
    pub(super) limits: Arc<AppLimits>,
    responses_by_class: [OnceLock<Counter>; STATUS_CLASSES.len()],
}

impl ProxiedApp {
    pub(super) fn name(&self) -> &str {
        &self.settings.upstreams.app
    }

    pub(super) fn count_response(&self, status: StatusCode) {
        let Some(class) = status_class(status) else {
            return;
        };
        let counter = self.responses_by_class[class].get_or_init(|| {
            install_recorder();
            let app = self.name().to_owned();
            metrics::counter!(PROXY_REQUESTS, "app" => app, "status" => STATUS_CLASSES[class])
        });
        counter.increment(1);
    }
}

pub(crate) struct ProxiedApps {
    pub groups: Arc<UpstreamGroups>,
    by_name: HashMap<String, Arc<ProxiedApp>>,
    /// The app with the shortest path.
    by_host: HashMap<String, Arc<ProxiedApp>>,
    limits: Arc<NodeLimits>,
}

impl Default for ProxiedApps {
    fn default() -> Self {
        Self {
            groups: Arc::default(),
            by_name: HashMap::new(),
            by_host: HashMap::new(),
            limits: NodeLimits::new(HttpLimits::default().connections_max),
        }
    }
}

impl ProxiedApps {
    /// The table that must replace this one. It takes over the limits and the upstreams.
    pub fn with_settings(&self, apps: &[ProxiedAppSettings]) -> Self {
        let upstreams: Vec<&GroupSettings> = apps.iter().map(|it| &it.upstreams).collect();
        let groups = self.groups.update(&upstreams);
        let apps = apps.iter().zip(groups).map(|(settings, upstreams)| {
            let earlier = self.by_name.get(&settings.upstreams.app);
            Arc::new(ProxiedApp {
                settings: settings.clone(),
                upstreams,
                failure_log_limit: LogLimit::new(FAILURE_LOG_INTERVAL),
                limits: earlier
                    .map_or_else(|| AppLimits::new(&self.limits), |it| it.limits.clone()),
                responses_by_class: Default::default(),
            })
        });
        let mut apps: Vec<Arc<ProxiedApp>> = apps.collect();
        apps.sort_by_key(|it| Reverse(it.settings.upstreams.route.path.len()));
        let by_name = apps.iter().map(|it| (it.name().to_owned(), it.clone()));
        let by_host = apps.iter().map(|it| (it.settings.host.clone(), it.clone()));
        Self {
            groups: self.groups.clone(),
            by_name: by_name.collect(),
            by_host: by_host.collect(),
            limits: self.limits.clone(),
        }
    }

    /// The app with the upstreams that belong to the rules. `None` for a moment after a change, because
    /// this table is replaced later than they are.
    pub(super) fn find_current(&self, routed: &RoutedApp) -> Option<Arc<ProxiedApp>> {
        let app = self.by_name.get(&routed.name)?;
        let is_current =
            app.settings.upstreams.route == routed.route && !app.upstreams.is_replaced();
        is_current.then(|| app.clone())
    }

    /// The outermost app of a host that the request names anywhere.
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
