//! Routes: the app to which the built-in proxy sends a request.
//!
//! That is the page's owner among the apps with an upstream, so an app gets only requests that its own rules have
//! decided. Even with a whole host, it gets only the paths below its URL. The remnant of such an app keeps its
//! path from the enclosing upstream. An app without an upstream takes no requests.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use sojourn_base::config::{AppConfig, ProxyRoute, SettingValues, Site, is_at_or_below};

use super::tenants::{Tenant, find_owner, list_tenants};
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
    by_host: HashMap<String, Vec<Tenant>>,
    by_name: BTreeMap<String, Arc<RoutedApp>>,
}

impl Routes {
    pub fn new(apps: &[AppConfig], hosts: &BTreeMap<Site, Vec<Tenant>>) -> Self {
        let mut routes = Self::default();
        for app in apps {
            if let Some(route) = app.route.clone()
                && let Some(place) = route.place()
                && let Some(tenants) = hosts.get(&place.site)
            {
                let remnants = tenants.iter().filter(|it| it.blocks_path());
                let routed = routes.by_host.entry(place.site.to_string());
                let routed = routed.or_insert_with(|| remnants.cloned().collect());
                routed.retain(|it| !it.url.competes_with(&place));
                routed.extend(tenants.iter().find(|it| it.is_app(&app.name)).cloned());
                let name = app.name.clone();
                routes
                    .by_name
                    .insert(name.clone(), Arc::new(RoutedApp { name, route }));
            }
        }
        routes
    }

    /// The routes of a node that uses its local configuration, which has no remnants.
    pub fn local(apps: &[AppConfig]) -> Self {
        Self::new(apps, &list_tenants(&SettingValues::default(), apps, true))
    }

    pub fn find(&self, target: &AccessTarget<'_>) -> Routing {
        let tenants = self.tenants(target.host());
        let path = match target.path() {
            Some(path) => path,
            None if tenants.iter().all(|it| it.url.is_whole_site()) => "/",
            None => return Routing::Ambiguous,
        };
        let enclosing = tenants
            .iter()
            .filter(|it| is_at_or_below(path, &it.url.path));
        let owner = find_owner(enclosing, path).filter(|it| !it.is_remnant);
        let app = owner.and_then(|it| self.by_name.get(&it.name));
        app.cloned().map_or(Routing::NotFound, Routing::App)
    }

    /// The apps with an upstream at a host, and the remnants that block a path there.
    pub fn tenants(&self, host: &str) -> &[Tenant] {
        self.by_host.get(host).map_or(&[], Vec::as_slice)
    }
}
