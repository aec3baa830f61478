//! Apps at a host: the apps and removed apps at each host, and which pages each of them has.

use std::collections::BTreeMap;

use serde::Deserialize;
use sojourn_access::AccessTarget;
use sojourn_base::config::{
    AppConfig, Aspect, OwnAccess, ProxyRoute, RuleScope, SettingValues, Target, WholeHost,
    is_at_or_below,
};
use sojourn_identity::RemovedApp;

use super::rows::people_of;

/// An app at one of its hosts. An OIDC client with callbacks on two hosts appears at both.
#[derive(Debug, Clone)]
pub struct AppAtHost {
    pub name: String,
    /// Whether the app was removed, or has moved away. It still protects its pages, because its service may run on.
    pub is_removed: bool,
    /// Whether `settings apply --replace` may have removed it, and then has written the rules for its pages.
    pub is_dropped: bool,
    /// The app's URL, or only the host if that URL is elsewhere.
    pub url: Target,
    pub access: HostAccess,
    /// The target that the app covers: its URL, or the whole host. `None` for an OIDC client that covers no pages here.
    pub place: Option<Target>,
    /// Whether the app's groups are the host's default: for pages outside all apps, and for apps without groups.
    pub covers_rest_of_host: bool,
}

/// The settings of an app that decide access at one host. For a removed app, the cluster stores them as JSON.
#[derive(Debug, Clone, Deserialize)]
pub struct HostAccess {
    #[serde(rename = "access")]
    pub own: OwnAccess,
    #[serde(default)]
    pub whole_host: WholeHost,
    /// Whether the app is protected at this host by its OIDC sign-in, and not by a proxy.
    pub is_client: bool,
    /// Whether this removed app has left the rest of the host to another app, which had the same groups.
    #[serde(rename = "has_ceded")]
    pub is_replaced: bool,
    /// Whether the built-in proxy serves the app below a path, such as `example.com/wiki`.
    #[serde(default)]
    pub is_routed_by_path: bool,
}

impl AppAtHost {
    fn of_app(app: &AppConfig, scope: &RuleScope) -> Self {
        let has_sign_in = app.has_callbacks() && RuleScope::of_app(&app.name).is_some();
        let routed = app.route.as_ref().and_then(ProxyRoute::place);
        let url = routed
            .or_else(|| target_of_url(app))
            .filter(|url| url.scope == *scope)
            .unwrap_or_else(|| scope.clone().into());
        let access = HostAccess {
            own: app.access.clone(),
            whole_host: app.whole_host,
            is_client: has_sign_in && !app.is_proxied_at(scope),
            is_replaced: false,
            is_routed_by_path: !url.is_whole_scope() && app.route.is_some(),
        };
        Self {
            name: app.name.clone(),
            is_removed: false,
            is_dropped: false,
            url,
            access,
            place: None,
            covers_rest_of_host: false,
        }
    }

    /// A record that cannot be read closes its URL.
    fn of_removed_app(removed: &RemovedApp) -> Option<Self> {
        let (name, url) = removed.name.split_once('@')?;
        let url = Target::parse(url).ok()?;
        let access = HostAccess::deserialize(&removed.record).unwrap_or_else(|_| HostAccess {
            own: OwnAccess::default(),
            whole_host: WholeHost::No,
            is_client: false,
            is_replaced: true,
            is_routed_by_path: true,
        });
        let has_shape_of_dropped =
            !access.whole_host.is_auto() && access.own == access.own.for_sign_in();
        Some(Self {
            name: name.to_owned(),
            is_removed: true,
            is_dropped: removed.precedes_apply && has_shape_of_dropped,
            url,
            access,
            place: None,
            covers_rest_of_host: false,
        })
    }

    /// Whether this is the current app called `name`, and not a removed app that had the name.
    pub fn is_app(&self, name: &str) -> bool {
        !self.is_removed && self.name == name
    }

    pub fn has_whole_host(&self) -> bool {
        self.place.as_ref().is_some_and(Target::is_whole_scope)
    }

    /// Whether the app serves pages below a path, such as `/wiki`. No rule above that path opens these pages.
    pub fn is_at_path(&self) -> bool {
        !self.access.is_client && !self.url.is_whole_scope()
    }

    /// Whether an app at `url` is nested in this app. `/wiki` does not enclose `/ci`, even with `whole_host = true`.
    pub fn encloses(&self, url: &Target) -> bool {
        self.place.is_some() && self.url.path.len() < url.path.len() && self.url.includes(url)
    }

    /// Whether this is a removed app for whose path the built-in proxy answers 404.
    pub fn blocks_path(&self) -> bool {
        self.is_removed && self.access.is_routed_by_path
    }
}

fn target_of_url(app: &AppConfig) -> Option<Target> {
    let url = AccessTarget::of_url(&app.url).ok()?;
    Target::parse(&format!("{}{}", url.host(), url.path()?)).ok()
}

/// The app among `apps` that covers the page at `path`.
///
/// The app with the longest matching URL wins, then the one with the longest `place`, then the one that sets most.
pub(super) fn find_owner<'t>(
    apps: impl Iterator<Item = &'t AppAtHost>,
    path: &str,
) -> Option<&'t AppAtHost> {
    apps.filter_map(|app| Some((app.place.as_ref()?, app)))
        .filter(|(place, _)| is_at_or_below(path, &place.path))
        .max_by_key(|(place, app)| {
            let is_below_url = app.is_at_path() && is_at_or_below(path, &app.url.path);
            let depth = if is_below_url { app.url.path.len() } else { 0 };
            (depth, place.path.len(), app.access.own.len())
        })
        .map(|(_, app)| app)
}

/// The apps at each host, the removed ones first.
pub(super) fn list_by_host(
    values: &SettingValues,
    apps: &[AppConfig],
    removed_apps: &[RemovedApp],
) -> BTreeMap<RuleScope, Vec<AppAtHost>> {
    let mut hosts: BTreeMap<RuleScope, Vec<AppAtHost>> = BTreeMap::new();
    for app in removed_apps.iter().filter_map(AppAtHost::of_removed_app) {
        hosts.entry(app.url.scope.clone()).or_default().push(app);
    }
    for app in apps {
        for scope in app.scopes() {
            let at_host = AppAtHost::of_app(app, &scope);
            hosts.entry(scope).or_default().push(at_host);
        }
    }
    for (scope, apps) in &mut hosts {
        assign_places(&scope.clone().into(), apps, values);
    }
    hosts
}

fn assign_places(host: &Target, apps: &mut [AppAtHost], values: &SettingValues) {
    let has_rule = values.policy_at(host).and_then(people_of).is_some();
    let places: Vec<_> = apps
        .iter()
        .map(|app| choose_place(app, apps, host, has_rule))
        .collect();
    for (app, place) in apps.iter_mut().zip(places) {
        app.covers_rest_of_host = !has_rule
            && place.is_some()
            && !app.access.is_replaced
            && app.access.whole_host != WholeHost::No
            && app.access.own.has(Aspect::Groups);
        app.place = place;
    }
}

/// The target that `app` covers among a host's `apps`: the whole host, its URL, or nothing for an OIDC client.
///
/// `has_rule` says whether a rule for the whole host names who is allowed.
fn choose_place(
    app: &AppAtHost,
    apps: &[AppAtHost],
    host: &Target,
    has_rule: bool,
) -> Option<Target> {
    let wants_host = match app.access.whole_host {
        WholeHost::Auto => apps.len() == 1 && !has_rule,
        WholeHost::Yes => true,
        WholeHost::No => false,
    };
    if wants_host && may_have_host(app, apps, host) {
        Some(host.clone())
    } else if app.access.is_client {
        None
    } else {
        Some(app.url.clone())
    }
}

fn may_have_host(app: &AppAtHost, apps: &[AppAtHost], host: &Target) -> bool {
    let with_pages = apps.iter().filter(|other| !other.access.is_client);
    let is_taken = with_pages.clone().any(|other| other.url == *host);
    // if it took the host, the enclosing app would decide about the requests for its upstream
    let is_nested = app.access.is_routed_by_path
        && with_pages
            .filter(|other| other.url.includes(&app.url))
            .count()
            > 1;
    if is_taken || is_nested {
        return false;
    }
    if !app.access.is_client {
        return true;
    }
    // a removed app with a client's name records that the host is not the client's
    let has_left_host = if app.is_removed {
        app.access.own.is_empty()
    } else {
        apps.iter()
            .any(|other| other.is_removed && other.name == app.name)
    };
    !has_left_host && !host.scope.is_loopback()
}
