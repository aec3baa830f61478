//! Routes: the app to which the built-in proxy sends a request.
//!
//! That is the app that covers the page, among those with an upstream, so a request reaches only the app whose rules
//! allowed it. An app at `/wiki` gets only the paths below `/wiki`, even with `whole_host = true`. After the app is
//! removed, `/wiki` answers 404 instead of reaching the enclosing app's upstream.

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use sojourn_base::config::{AppConfig, ProxyRoute, RuleScope, SettingValues, is_at_or_below};

use super::app_at_host::{AppAtHost, find_owner, list_by_host};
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
    by_host: HashMap<String, Vec<AppAtHost>>,
    by_name: BTreeMap<String, Arc<RoutedApp>>,
}

impl Routes {
    pub fn new(apps: &[AppConfig], hosts: &BTreeMap<RuleScope, Vec<AppAtHost>>) -> Self {
        let mut routes = Self::default();
        for app in apps {
            if let Some(route) = app.route.clone()
                && let Some(place) = route.place()
                && let Some(at_host) = hosts.get(&place.scope)
            {
                let blocking = at_host.iter().filter(|other| other.blocks_path());
                let routed = routes.by_host.entry(place.scope.to_string());
                let routed = routed.or_insert_with(|| blocking.cloned().collect());
                routed.retain(|other| !other.url.competes_with(&place));
                routed.extend(
                    at_host
                        .iter()
                        .find(|other| other.is_app(&app.name))
                        .cloned(),
                );
                let name = app.name.clone();
                routes
                    .by_name
                    .insert(name.clone(), Arc::new(RoutedApp { name, route }));
            }
        }
        routes
    }

    /// The routes of a node that uses its local configuration, which has no removed apps.
    pub fn local(apps: &[AppConfig]) -> Self {
        Self::new(apps, &list_by_host(&SettingValues::default(), apps))
    }

    pub fn find(&self, target: &AccessTarget<'_>) -> Routing {
        let at_host = self.apps_at(target.host());
        let path = match target.path() {
            Some(path) => path,
            None if at_host.iter().all(|app| app.url.is_whole_scope()) => "/",
            None => return Routing::Ambiguous,
        };
        let enclosing = at_host
            .iter()
            .filter(|app| is_at_or_below(path, &app.url.path));
        let owner = find_owner(enclosing, path).filter(|app| !app.is_removed);
        let app = owner.and_then(|app| self.by_name.get(&app.name));
        app.cloned().map_or(Routing::NotFound, Routing::App)
    }

    /// The apps with an upstream at a host, and the removed apps that block a path there.
    pub fn apps_at(&self, host: &str) -> &[AppAtHost] {
        self.by_host.get(host).map_or(&[], Vec::as_slice)
    }
}
