//! Check of hosts: which hosts a node serves itself, and what contradicts that.
//!
//! These are the host of `public_url` and those of apps with an upstream. With `web.acme`, each of them
//! needs a name that a certificate authority can validate.

use std::collections::{BTreeMap, BTreeSet};

use super::parse::origin::Origin;
use super::problem::SettingsProblem;
use super::schema::Member;
use super::sections::apps::AppConfig;
use super::sections::proxy::ProxyRoute;
use super::typed::Config;
use crate::limits::certificates::HOSTS_MAX;

impl Config {
    /// The apps behind the built-in proxy, sorted by name. None has the host of `public_url`.
    pub fn proxied_apps(&self) -> impl Iterator<Item = (&AppConfig, &ProxyRoute)> {
        let is_own = |route: &ProxyRoute| route.origin.host() == self.public_url.host();
        routes(self).filter(move |(_, route)| !is_own(route))
    }

    /// The names of the certificates that cover [`Self::certificate_hosts`], in the same order.
    pub fn certificate_names(&self) -> Vec<&str> {
        let hosts = self.certificate_hosts().into_iter();
        let names = hosts.map(|host| self.acme.certificate_name(host));
        let mut seen = BTreeSet::new();
        names.filter(|name| seen.insert(*name)).collect()
    }

    /// The hosts that need a certificate by ACME, that of `public_url` first.
    pub fn certificate_hosts(&self) -> Vec<&str> {
        let of_apps = self.proxied_apps().map(|(_, route)| &route.origin);
        let origins = std::iter::once(&self.public_url).chain(of_apps);
        let hosts = origins.filter(|it| it.has_dns_name()).map(Origin::host);
        let mut seen = BTreeSet::new();
        hosts.filter(|host| seen.insert(*host)).collect()
    }
}

fn routes(config: &Config) -> impl Iterator<Item = (&AppConfig, &ProxyRoute)> {
    let apps = config.apps.iter();
    apps.filter_map(|app| Some((app, app.route.as_ref()?)))
}

/// Each app with an upstream needs a host or a path of its own, and none may share the host of `public_url`.
pub(super) fn check_proxied_hosts(config: &Config) -> Vec<SettingsProblem> {
    let mut problems = Vec::new();
    let mut owners = BTreeMap::new();
    for (app, route) in routes(config) {
        let key = Member::AppUrl.of(&app.name);
        let host = route.origin.host();
        let path = &route.path;
        if host == config.public_url.host() {
            let hint = if route.origin.is_local() {
                "an app with an upstream needs another host, such as wiki.localhost; another port or path is not enough"
            } else {
                "an app with an upstream needs another host; another port or path is not enough"
            };
            let message = format!("{key} and public_url have the same host, {host}");
            problems.push(SettingsProblem::new(message, hint));
        } else if let Some(owner) = owners.insert((host, path.to_ascii_lowercase()), key.clone()) {
            problems.push(SettingsProblem::new(
                format!("{key} and {owner} have the same host and path, {host}{path}"),
                "an app with an upstream needs a host or a path of its own; another port is not enough",
            ));
        }
    }
    problems
}

/// What `web.acme` needs from the cluster-wide settings.
pub(super) fn check_acme(config: &Config) -> Vec<SettingsProblem> {
    let mut problems = Vec::new();
    if !config.web.acme {
        return problems;
    }
    let url = &config.public_url;
    if !url.has_dns_name() {
        problems.push(SettingsProblem::new(
            format!("public_url = \"{url}\" has no DNS name, but web.acme needs one"),
            "set public_url to a URL such as \"https://id.example.com\", or use web.tls_cert and web.tls_key",
        ));
    } else if !url.is_https() {
        problems.push(SettingsProblem::new(
            format!("public_url = \"{url}\" is http, but web.acme enables https"),
            "change public_url to https",
        ));
    }
    if !config.acme.accepts_terms {
        problems.push(SettingsProblem::new(
            "acme.accept_terms is not true, but web.acme needs it",
            "read the terms of service of the certificate authority, and set accept_terms = true in [acme]",
        ));
    }
    problems
}

/// What the listeners for HTTPS and for the redirect need from the settings of their node.
pub(super) fn check_https_listeners(config: &Config) -> Vec<SettingsProblem> {
    let mut problems = Vec::new();
    let web = &config.web;
    if web.acme && web.tls.is_some() {
        problems.push(SettingsProblem::new(
            "web.acme and web.tls_cert are both set",
            "remove web.tls_cert and web.tls_key to get certificates by ACME, or remove web.acme",
        ));
    }
    let Some(listen) = web.redirect_listen else {
        return problems;
    };
    if !web.has_tls() {
        problems.push(SettingsProblem::new(
            "web.redirect_listen is set, but this node does not serve HTTPS",
            "set web.acme, or web.tls_cert and web.tls_key",
        ));
    }
    for (name, other) in [
        ("web.listen", Some(web.listen)),
        ("cluster.listen", config.cluster.listen),
        ("metrics.listen", config.metrics.listen),
    ] {
        if other == Some(listen) && listen.port() != 0 {
            problems.push(SettingsProblem::new(
                format!("web.redirect_listen and {name} are both \"{listen}\""),
                "choose another address for web.redirect_listen, or \"\" for off",
            ));
        }
    }
    problems
}

/// Warns of apps that browsers cannot open at this node, or that logout tokens do not reach.
pub(super) fn warn_of_hosts(config: &Config) -> Vec<SettingsProblem> {
    let mut warnings = Vec::new();
    let networks = config.proxy.networks.iter();
    warnings.extend(networks.filter_map(|it| it.check_not_mapped("proxy.networks")));
    for (app, ProxyRoute { origin, .. }) in config.proxied_apps() {
        let key = Member::AppUrl.of(&app.name);
        let url = &app.url;
        if config.web.has_tls() && !origin.is_https() {
            warnings.push(SettingsProblem::new(
                format!("{key} = \"{url}\" is http, but this node serves only https"),
                "change it to https",
            ));
        } else if config.web.acme && !origin.has_dns_name() {
            warnings.push(SettingsProblem::new(
                format!("{key} = \"{url}\" has no DNS name, so it gets no certificate"),
                "give the app a host such as wiki.example.com",
            ));
        }
    }
    if config.web.acme {
        warnings.extend(warn_of_certificate_names(config));
    }
    warnings.extend(warn_of_logout_urls(config));
    warnings
}

/// Warns of apps at a site whose logout tokens go to the leader's own machine.
fn warn_of_logout_urls(config: &Config) -> Vec<SettingsProblem> {
    let mut warnings = Vec::new();
    for (app, route) in config.proxied_apps() {
        let name = &app.name;
        let url = &app.connection.logout_url;
        if route.is_loopback_outside_site(url) {
            let key = Member::AppLogoutUrl.of(name);
            warnings.push(SettingsProblem::new(
                format!(
                    "{key} = \"{url}\" is on none of the app's upstreams, so the leader sends logout tokens to its \
                     own machine instead of through the site"
                ),
                format!("run `sojourn app set {name} --logout-url URL` with the scheme, host and port of an upstream"),
            ));
        }
    }
    warnings
}

fn warn_of_certificate_names(config: &Config) -> Vec<SettingsProblem> {
    let mut warnings = Vec::new();
    let names = config.certificate_names();
    if names.len() > HOSTS_MAX {
        warnings.push(SettingsProblem::new(
            format!(
                "only {HOSTS_MAX} hosts get a certificate, but {} need one",
                names.len()
            ),
            "set acme.wildcard; `sojourn certificate list` shows the hosts without one",
        ));
    }
    let Some(wildcard) = config.acme.wildcard.as_deref() else {
        return warnings;
    };
    if config.acme.dns.is_none() {
        warnings.push(SettingsProblem::new(
            "acme.wildcard is set, but this node has no acme.dns_command",
            "set it in the configuration file of every voter",
        ));
    }
    if !names.contains(&wildcard) {
        warnings.push(SettingsProblem::new(
            format!("{wildcard} covers no host, so it is not ordered"),
            "a wildcard covers one level: for wiki.example.com, set acme.wildcard to example.com",
        ));
    }
    warnings
}
