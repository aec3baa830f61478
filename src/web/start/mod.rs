//! Start: the page at `/`. Guests go to the sign-in page, and users see the services that they can
//! open.
//!
//! The services are the hosts that the access rules name, and the apps that sign people in through
//! OpenID Connect. Other hosts are unknown here, even if people may open them.

use std::collections::HashMap;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;

use super::layout::templates_in;
use super::server::response;
use super::server::route::pages;
use super::{HttpResponse, Page, Route, Viewer, WebContext, demo};
use crate::config::{AccessRule, Config, HostPattern};
use crate::error::Result;
use crate::identity::User;
use crate::identity::access::{AccessDecision, AccessTarget};

/// Characters of a path that need no encoding.
const PATH: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// The route of the start page.
pub(super) fn routes() -> Vec<Route> {
    pages! {
        GET "/" => show_start(anyone);
    }
}

pub(super) const TEMPLATES: &[(&str, &str)] = templates_in!["start": "start.html"];

/// A service that the access rules name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Service {
    host: String,
    /// Scheme, host and port.
    origin: String,
    /// Where people may enter, encoded, the shortest path first.
    paths: Vec<String>,
}

/// The hosts that access rules name, in the order of the rules.
pub fn list_services(config: &Config) -> Vec<Service> {
    let mut services: Vec<Service> = Vec::new();
    let mut by_host: HashMap<&str, usize> = HashMap::new();
    for rule in &config.access {
        let HostPattern::Exact(host) = &rule.host else {
            continue;
        };
        if host == config.public_url.host() {
            continue;
        }
        let at = *by_host.entry(host).or_insert(services.len());
        if at == services.len() {
            services.push(Service {
                host: host.clone(),
                origin: find_origin(config, host),
                paths: vec!["/".to_owned()],
            });
        }
        services[at].paths.extend(entry_path(rule));
    }
    for service in &mut services {
        service.paths.sort_by_key(|path| (path.len(), path.clone()));
        service.paths.dedup();
    }
    services
}

/// The path of a rule, if people may enter a service there. Public paths below `/` are usually for
/// programs.
fn entry_path(rule: &AccessRule) -> Option<String> {
    let is_readable = rule.methods.is_empty() || rule.methods.iter().any(|method| method == "GET");
    let is_entry = is_readable && !rule.is_public && !rule.path.is_empty();
    is_entry.then(|| utf8_percent_encode(&rule.path, PATH).to_string())
}

/// The origin of a service. Rules have no ports, but `web.redirect_domains` has those to which
/// people return.
fn find_origin(config: &Config, host: &str) -> String {
    let scheme = if config.public_url.is_https() {
        "https"
    } else {
        "http"
    };
    let port = config.web.redirect_domains.iter().find_map(|domain| {
        let (name, port) = domain.split_at(domain.find(':').unwrap_or(domain.len()));
        (name == host || name.starts_with('.') && host.ends_with(name)).then_some(port)
    });
    format!("{scheme}://{host}{}", port.unwrap_or_default())
}

/// `GET /`
pub async fn show_start(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    if context.settings.has_demo_at_start {
        return demo::show_demo(context, viewer).await;
    }
    let Some(user) = &viewer.user else {
        return response::redirect("/login");
    };
    let services = context.settings.services.iter();
    let mut services: Vec<ServiceLink> = services
        .filter_map(|service| open_service(context, service, user))
        .collect();
    for origin in context.identity.list_app_origins(user) {
        let (_, host) = origin.split_once("://").unwrap_or_default();
        let href = format!("{origin}/");
        let is_listed = |link: &ServiceLink| link.host == host || link.href.starts_with(&href);
        if !services.iter().any(is_listed) {
            services.push(ServiceLink::new(host, &href));
        }
    }
    viewer.show(&StartPage { services })
}

/// The link to a service, if the user may open it.
fn open_service(context: &WebContext, service: &Service, user: &User) -> Option<ServiceLink> {
    let is_open = |path: &&String| {
        let target = AccessTarget::parse(&service.host, path, Some("GET"));
        let decision = target.map(|target| context.identity.decide_access(&target, Some(user)));
        matches!(
            decision,
            Ok(AccessDecision::Pass | AccessDecision::PassAnonymous)
        )
    };
    let path = service.paths.iter().find(is_open)?;
    Some(ServiceLink::new(
        &service.host,
        &format!("{}{path}", service.origin),
    ))
}

/// What the start page shows besides the viewer.
#[derive(Debug, Clone, Serialize)]
pub struct StartPage {
    pub services: Vec<ServiceLink>,
}

/// A service as the start page shows it.
#[derive(Debug, Clone, Serialize)]
pub struct ServiceLink {
    href: String,
    host: String,
    /// The first letter of the host.
    initial: String,
}

impl ServiceLink {
    pub fn new(host: &str, href: &str) -> Self {
        let initial = host.trim_start_matches("www.").chars().take(1).collect();
        Self {
            href: href.to_owned(),
            host: host.to_owned(),
            initial,
        }
    }
}

impl Page for StartPage {
    const TEMPLATE: &'static str = "start.html";
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{SettingsFile, SettingsSources};

    fn services(toml: &str) -> Vec<String> {
        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join("sojourn.toml");
        std::fs::write(&path, toml).expect("write the settings");
        let file = SettingsFile::Required(path);
        let sources = SettingsSources {
            file,
            environment: Vec::new(),
            flags: Vec::new(),
        };
        let services = list_services(&Config::load(&sources).expect("load the settings"));
        services
            .into_iter()
            .map(|service| format!("{} {}", service.origin, service.paths.join(" ")))
            .collect()
    }

    #[test]
    fn services_are_the_hosts_of_rules() {
        let toml = "public_url = 'https://id.example.com'\nweb.redirect_domains = ['wiki.example.com:8443']\n\
                    access = [{ host = 'wiki.example.com', path = '/admin area', groups = ['admins'] },\n\
                    { host = 'wiki.example.com' }, { host = '*.example.com', public = true },\n\
                    { host = 'shop.example.com', path = '/health', public = true },\n\
                    { host = 'shop.example.com', path = '/orders', methods = ['POST'] }, { host = 'id.example.com' }]";
        assert_eq!(
            services(toml),
            [
                "https://wiki.example.com:8443 / /admin%20area",
                "https://shop.example.com /"
            ]
        );
        assert_eq!(services(""), [""; 0]);
    }
}
