//! Routes: the app to which the built-in proxy sends a request.
//!
//! That is the innermost app that covers the page, among those with an upstream. An app at `/wiki` gets only the paths
//! below `/wiki`, even with `whole_host = true`.

use std::cmp::Reverse;
use std::collections::HashMap;
use std::sync::Arc;

use sojourn_base::config::{AppConfig, ProxyRoute, is_at_or_below};

use crate::AccessTarget;

/// An app behind the built-in proxy.
#[derive(Debug)]
pub struct RoutedApp {
    pub name: String,
    pub route: ProxyRoute,
}

/// Where a request goes if it is allowed.
#[derive(Debug, Clone)]
pub enum Routing {
    App(Arc<RoutedApp>),
    NotFound,
    /// The app depends on the path, which services may read in different ways.
    Ambiguous,
}

/// The routes of one revision of the settings.
#[derive(Debug, Default)]
pub struct Routes {
    by_host: HashMap<String, Vec<Arc<RoutedApp>>>,
}

impl Routes {
    pub fn new(apps: &[AppConfig]) -> Self {
        let mut routes = Self::default();
        for app in apps {
            if let Some(route) = app.route.clone()
                && let Some(place) = route.place()
            {
                let name = app.name.clone();
                let at_host = routes.by_host.entry(place.scope.to_string()).or_default();
                at_host.push(Arc::new(RoutedApp { name, route }));
            }
        }
        for at_host in routes.by_host.values_mut() {
            at_host.sort_by_key(|app| Reverse(app.route.path.len()));
        }
        routes
    }

    pub fn find(&self, target: &AccessTarget<'_>) -> Routing {
        let at_host = self.apps_at(target.host());
        let path = match target.path() {
            Some(path) => path,
            None if at_host.iter().all(|app| app.route.path.is_empty()) => "/",
            None => return Routing::Ambiguous,
        };
        let mut apps = at_host.iter();
        let app = apps.find(|app| is_at_or_below(path, &app.route.path));
        app.cloned().map_or(Routing::NotFound, Routing::App)
    }

    /// The apps with an upstream at a host, the longest path first.
    pub fn apps_at(&self, host: &str) -> &[Arc<RoutedApp>] {
        self.by_host.get(host).map_or(&[], Vec::as_slice)
    }
}
