//! Start: the page at `/`. Guests go to the sign-in page, and users see the services that they can
//! open.
//!
//! The services are the apps with a URL or a callback, and the other hosts that access rules
//! name. Hosts that only a wildcard covers are unknown here.

pub(crate) mod titles;

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use hyper::Uri;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use sojourn_access::{AccessDecision, AccessEntries, AccessTarget, Subject};
use sojourn_base::config::{AccessRule, AppConfig, Config, RuleScope, Target, web_origin};
use sojourn_base::error::Result;
use sojourn_identity::User;

use super::layout::assets::Asset;
use super::layout::templates_in;
use super::server::response;
use super::server::route::pages;
use super::{HttpResponse, Page, Route, Viewer, WebContext, demo};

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

/// An app that the settings describe for people.
#[derive(Debug, Clone)]
pub struct AppTile {
    pub name: String,
    /// Its title, or else its name.
    pub title: String,
    description: String,
    url: String,
    /// The origins of its callbacks.
    origins: Vec<String>,
    pub logo: Option<Arc<Asset>>,
}

impl AppTile {
    /// `None` if the settings say only how the app is connected.
    pub fn new(app: &AppConfig) -> Option<Self> {
        let callbacks = app.connection.callbacks.iter();
        let origins = callbacks.filter_map(|url| web_origin(url));
        let title = Some(&app.title).filter(|title| !title.is_empty());
        let tile = Self {
            name: app.name.clone(),
            title: title.unwrap_or(&app.name).clone(),
            description: app.description.clone(),
            url: app.url.clone(),
            origins: origins
                .filter(|_| !app.connection.native)
                .map(str::to_owned)
                .collect(),
            logo: app.logo.as_ref().and_then(Asset::of_logo).map(Arc::new),
        };
        let texts = [&app.title, &app.description, &app.url];
        (tile.logo.is_some() || texts.iter().any(|text| !text.is_empty())).then_some(tile)
    }

    /// The link to the app, if the user may open it. `open_origins` are those of the apps that they may
    /// sign in to.
    fn open(
        &self,
        context: &WebContext,
        user: &User,
        open_origins: &[String],
    ) -> Option<ServiceLink> {
        let href = match self.origins.iter().find(|it| open_origins.contains(it)) {
            Some(origin) if self.url.is_empty() => format!("{origin}/"),
            Some(_) => self.url.clone(),
            None if self.origins.is_empty() => {
                let uri: Uri = self.url.parse().ok()?;
                may_open(context, user, uri.host()?, uri.path()).then(|| self.url.clone())?
            }
            None => return None,
        };
        web_origin(&href)?;
        Some(ServiceLink {
            description: self.description.clone(),
            logo: self.logo.as_deref().map(Asset::app_logo_href),
            ..ServiceLink::new(&self.title, &href)
        })
    }
}

/// Whether there is an app that people open, unlike one that only uses the Redis port.
pub fn has_app_for_people(config: &Config) -> bool {
    let mut apps = config.apps.iter();
    apps.any(|app| !app.url.is_empty() || !app.connection.callbacks.is_empty())
}

/// The hosts that access rules name, in the order of their first rules.
///
/// An app's own entry is no such rule: the app is listed by its URL or its callbacks, and a native one is not listed.
pub fn list_services(config: &Config) -> Vec<Service> {
    let mut services: Vec<Service> = Vec::new();
    let mut by_host: HashMap<&str, usize> = HashMap::new();
    let apps_alone = AccessEntries::new(&[], config.apps.clone());
    let is_from_app = |rule: &AccessRule| {
        let entries = apps_alone.at(&rule.target);
        entries.iter().any(|entry| *entry.policy() == rule.policy)
    };
    for rule in &config.access {
        let RuleScope::Host(host) = &rule.target.scope else {
            continue;
        };
        if host == config.public_url.host() || is_from_app(rule) {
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
    let Target { path, methods, .. } = &rule.target;
    let is_readable = methods.is_empty() || methods.iter().any(|method| method == "GET");
    let is_entry = is_readable && !rule.policy.is_public() && !path.is_empty();
    is_entry.then(|| utf8_percent_encode(path, PATH).to_string())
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

/// `GET /`. Query: `rd`, the return URL that proxy configurations for Authelia send here.
pub async fn show_start(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    if let Ok(query) = viewer.request.parse_query()
        && !query.raw("rd").is_empty()
    {
        // the sign-in page validates it
        let target = utf8_percent_encode(query.raw("rd"), NON_ALPHANUMERIC);
        return response::redirect(&format!("/login?rd={target}"));
    }
    if context.settings.has_demo_at_start {
        return demo::show_demo(context, viewer).await;
    }
    let Some(user) = &viewer.user else {
        return response::redirect("/login");
    };
    let open_origins = context.identity.oauth.list_app_origins(user);
    let apps = context.settings.apps.iter();
    let mut services: Vec<ServiceLink> = apps
        .filter_map(|app| app.open(context, user, &open_origins))
        .collect();
    services.sort_by_cached_key(|link| link.title.to_lowercase());
    let mut listed: HashSet<String> = services.iter().filter_map(ServiceLink::host).collect();
    for service in &context.settings.services {
        if !listed.contains(&service.host) {
            services.extend(open_service(context, service, user));
        }
    }
    listed.extend(services.iter().filter_map(ServiceLink::authority));
    listed.extend(services.iter().filter_map(ServiceLink::host));
    let described = context.settings.apps.iter().flat_map(|app| &app.origins);
    let described: HashSet<&String> = described.collect();
    let config = context.identity.config.snapshot();
    for origin in open_origins.iter().filter(|it| !described.contains(it)) {
        let (_, host) = origin.split_once("://").unwrap_or_default();
        if listed.insert(host.to_owned()) {
            let title = find_client_name(&config, origin).unwrap_or(host);
            services.push(ServiceLink::new(title, &format!("{origin}/")));
        }
    }
    viewer.show(&StartPage { services })
}

/// The name of the only web app with a callback at this origin.
fn find_client_name<'a>(config: &'a Config, origin: &str) -> Option<&'a str> {
    let mut clients = config.apps.iter().filter(|app| {
        let mut callbacks = app.connection.callbacks.iter();
        !app.connection.native && callbacks.any(|url| web_origin(url) == Some(origin))
    });
    let first = clients.next()?;
    clients.next().is_none().then_some(&first.name)
}

fn may_open(context: &WebContext, user: &User, host: &str, path: &str) -> bool {
    let target = AccessTarget::parse(host, path, Some("GET"));
    let caller = Subject::assumed(Some(user)).into();
    let decision = target.map(|target| context.identity.access.decide(&target.into(), &caller));
    matches!(
        decision,
        Ok(AccessDecision::Pass | AccessDecision::PassAnonymous)
    )
}

/// The link to a service, if the user may open it.
fn open_service(context: &WebContext, service: &Service, user: &User) -> Option<ServiceLink> {
    let mut paths = service.paths.iter();
    let path = paths.find(|path| may_open(context, user, &service.host, path))?;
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
    title: String,
    description: String,
    /// The address of the logo.
    logo: Option<String>,
    /// The first letter of the title, which stands in for a logo.
    initial: String,
}

impl ServiceLink {
    pub fn new(title: &str, href: &str) -> Self {
        Self {
            href: href.to_owned(),
            title: title.to_owned(),
            description: String::new(),
            logo: None,
            initial: title.trim_start_matches("www.").chars().take(1).collect(),
        }
    }

    fn host(&self) -> Option<String> {
        Some(self.href.parse::<Uri>().ok()?.host()?.to_ascii_lowercase())
    }

    /// Host and port.
    fn authority(&self) -> Option<String> {
        Some(web_origin(&self.href)?.split_once("://")?.1.to_owned())
    }
}

impl Page for StartPage {
    const TEMPLATE: &'static str = "start.html";
}

#[cfg(test)]
mod tests {
    use sojourn_base::config::{SettingsFile, SettingsSources};

    use super::*;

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
