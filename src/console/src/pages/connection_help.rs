//! Connection help: what to paste where so that an app is connected, and whether it has worked.

use std::net::{Ipv4Addr, SocketAddr};

use hyper::Uri;
use serde::Serialize;
use sojourn_base::backend_rights::BackendRights;
use sojourn_base::config::{Config, Member, web_origin};
use sojourn_base::error::Result;
use sojourn_control::protocol::UpstreamOnNode;
use sojourn_control::recipes::{
    ClientLibrary, ClientSettings, EXAMPLE_SERVICE, ProxiedApp, Proxy, Recipe, RedisClient,
    SECRET_PLACEHOLDER,
};
use sojourn_identity::apps::{OauthDetails, TryOutcome};
use sojourn_identity::settings::AppView;
use sojourn_identity::{AppDetails, User};
use sojourn_web::layout::time_format::DisplayTime;
use sojourn_web::{WebContext, WebSettings};

use super::app_try;
use super::system::OverviewFinding;
use crate::admin::Admin;
use crate::cluster_overview::{check_upstream, describe_cluster};

/// It may contain a secret, so it has no `Debug`.
#[derive(Clone, Default, Serialize)]
pub(super) struct ConnectionHelp {
    /// Labels and values to copy.
    credentials: Vec<(&'static str, String)>,
    has_new_secret: bool,
    recipes: Vec<RecipeTab>,
    /// What the app learns about the viewer.
    learns: Vec<(&'static str, String)>,
    groups: Vec<String>,
    last_try: Option<TryResult>,
    /// OpenID Connect.
    callbacks: Vec<String>,
    /// Proxy: the networks that this node trusts, and whether browsers send the cookie to the app.
    trusted_proxies: Vec<String>,
    gets_cookie: bool,
    example_service: &'static str,
    /// Whether it gets no recipes, because they would send all paths of a shared origin to this app.
    shares_origin: bool,
    /// Only behind the built-in proxy.
    built_in: Option<BuiltInProxy>,
    /// For an app that has Redis settings in `recipes`, and also a URL.
    proxy_recipes: Vec<RecipeTab>,
    /// What `sojourn status` says if no node and no connector can accept the app.
    closed_port: Option<OverviewFinding>,
    /// Whether the Redis port is the automatic one, which other machines cannot reach.
    is_port_local: bool,
    used_bytes: u64,
    /// Whether it shares Sojourn's sessions, and whether their secret is one that an app can know.
    sees_sessions: bool,
    has_session_secret: bool,
    backend: Option<BackendHelp>,
}

#[derive(Clone, Serialize)]
struct BackendHelp {
    rights: BackendRights,
    users_url: String,
    new_secret: Option<String>,
}

#[derive(Clone, Serialize)]
struct BuiltInProxy {
    /// What keeps nodes from reaching the upstream.
    failures: Vec<OverviewFinding>,
    states: Vec<UpstreamOnNode>,
    /// Whether the app's host needs DNS records.
    has_dns_name: bool,
    public_host: String,
    /// Whether this node serves certificates that the cluster obtains.
    has_acme: bool,
}

impl BuiltInProxy {
    async fn load(context: &WebContext, config: &Config, app: &AppView) -> Result<Option<Self>> {
        let Some(route) = app.route() else {
            return Ok(None);
        };
        let report = check_upstream(context, &app.name).await?;
        Ok(Some(Self {
            failures: report
                .findings
                .iter()
                .map(OverviewFinding::of_problem)
                .collect(),
            states: report.states,
            has_dns_name: route.origin.has_dns_name(),
            public_host: config.public_url.host().to_owned(),
            has_acme: config.web.acme,
        }))
    }
}

#[derive(Clone, Serialize)]
struct RecipeTab {
    label: &'static str,
    /// Where it goes.
    caption: &'static str,
    parts: Recipe,
}

#[derive(Clone, Serialize)]
struct TryResult {
    at: DisplayTime,
    outcome: TryOutcome,
    detail: String,
}

impl RecipeTab {
    fn new((label, caption): (&'static str, &'static str), parts: Recipe) -> Self {
        Self {
            label,
            caption,
            parts,
        }
    }
}

impl ConnectionHelp {
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        app: &AppView,
        new_secret: Option<&str>,
    ) -> Result<Self> {
        let identity = &context.identity;
        let config = identity.config.snapshot();
        let host = app.hosts.first().map_or("", String::as_str);
        let mut connected = identity.apps.list_apps().await?.into_iter();
        let details = connected.find(|it| it.name == app.name);
        let client = details.as_ref().and_then(|details| details.oauth.as_ref());
        let mut help = match (&details, client.filter(|client| client.gets_tokens())) {
            (_, Some(client)) => {
                Self::of_client(&config, &app.name, client, new_secret, &admin.user)
            }
            (Some(details), None) if details.uses_redis() => {
                let is_behind_own_proxy = app.route().is_none();
                let mut proxy = Self::of_proxy(&config, &context.settings, app, &admin.user);
                proxy.recipes.retain(|_| is_behind_own_proxy);
                Self {
                    proxy_recipes: proxy.recipes,
                    trusted_proxies: proxy.trusted_proxies,
                    example_service: proxy.example_service,
                    closed_port: find_closed_port(context, &app.name).await?,
                    ..Self::of_redis_app(&config, details, new_secret)
                }
            }
            (_, None) => Self::of_proxy(&config, &context.settings, app, &admin.user),
        };
        if let Some(details) = details.as_ref().filter(|details| details.has_namespace)
            && client.is_some_and(OauthDetails::gets_tokens)
        {
            let recipe = RedisClient::Shell.recipe(
                &config,
                details,
                new_secret.unwrap_or(SECRET_PLACEHOLDER),
            );
            let words = (
                "Redis",
                "The client secret is also its password at the Redis port",
            );
            help.recipes.push(RecipeTab::new(words, recipe));
        }
        let rights = client.map(|it| &it.backend).filter(|it| !it.is_empty());
        let last_try = app_try::find_last(context, admin, &app.name).await?;
        let chosen_groups = identity.access.choose_groups(host, &admin.user);
        Ok(Self {
            built_in: BuiltInProxy::load(context, &config, app).await?,
            has_new_secret: new_secret.is_some(),
            backend: rights.map(|rights| BackendHelp {
                rights: rights.clone(),
                users_url: format!("{}/api/v1/users", config.public_url),
                new_secret: new_secret.map(str::to_owned),
            }),
            groups: chosen_groups.unwrap_or_else(|| admin.user.groups.clone()),
            last_try: last_try.map(|it| TryResult {
                at: DisplayTime::date_and_time(it.started_at),
                outcome: it.outcome,
                detail: it.detail,
            }),
            ..help
        })
    }

    fn of_client(
        config: &Config,
        name: &str,
        oauth: &OauthDetails,
        secret: Option<&str>,
        user: &User,
    ) -> Self {
        let issuer = config.public_url.to_string();
        let settings = ClientSettings {
            issuer: &issuer,
            client_id: name,
            client_secret: secret.unwrap_or(SECRET_PLACEHOLDER),
            oauth,
        };
        let mut libraries = ClientLibrary::suitable(oauth);
        if libraries.contains(&ClientLibrary::Grafana) {
            libraries.push(ClientLibrary::GrafanaEnv);
        }
        let is_known_program = libraries.contains(&ClientLibrary::Grafana)
            || libraries.contains(&ClientLibrary::Spring);
        let tab = |library| RecipeTab::new(describe_library(library), settings.recipe(library));
        let mut recipes: Vec<RecipeTab> = libraries.into_iter().map(tab).collect();
        let endpoints = RecipeTab::new(("URLs", "For any app"), settings.endpoints());
        if !oauth.callbacks.is_empty() {
            recipes.insert(if is_known_program { recipes.len() } else { 0 }, endpoints);
        }
        let further = [
            (
                ("Device flow", "For any program without a browser"),
                settings.device_recipe(),
            ),
            (
                (
                    "Service account",
                    "Replace HOST by the service that it calls",
                ),
                settings.machine_recipe(),
            ),
        ];
        recipes.extend(
            further
                .into_iter()
                .filter_map(|(words, recipe)| Some(RecipeTab::new(words, recipe?))),
        );
        let mut credentials = vec![("Issuer", issuer.clone()), ("Client ID", name.to_owned())];
        credentials.extend(secret.map(|secret| ("Client secret", secret.to_owned())));
        let has_username = oauth.gets_usernames && !user.username.is_empty();
        let username = if has_username {
            &user.username
        } else {
            verified_email(user)
        };
        Self {
            credentials,
            recipes,
            learns: if oauth.signs_people_in() {
                describe_user(user, ("username", username))
            } else {
                Vec::new()
            },
            callbacks: oauth.callbacks.clone(),
            ..Self::default()
        }
    }

    fn of_proxy(config: &Config, settings: &WebSettings, app: &AppView, user: &User) -> Self {
        let host = app.hosts.first().map_or("", String::as_str);
        let node = match config.web.listen {
            // the port was chosen at the start
            listen if listen.port() == 0 => {
                reachable(SocketAddr::new(listen.ip(), config.public_url.port()))
            }
            listen => reachable(listen),
        };
        let url = app.text(Member::AppUrl);
        let url = url.split_once('#').map_or(url, |(url, _)| url);
        let proxied = ProxiedApp {
            name: &app.name,
            host,
            origin: web_origin(url).unwrap_or(host),
            sojourn: &node,
        };
        let proxies = [
            (
                Proxy::Nginx,
                (
                    "nginx",
                    "Within the http block of nginx.conf. Set your port and certificate at “listen”.",
                ),
            ),
            (Proxy::Caddy, ("Caddy", "At the end of the Caddyfile")),
            (
                Proxy::Traefik,
                (
                    "Traefik",
                    "A new file in the directory of the file provider. Replace “web” by your entry point.",
                ),
            ),
        ];
        let shares_origin = is_origin_shared(config, &app.name, url);
        let tab = |(proxy, words): (Proxy, _)| RecipeTab::new(words, proxy.recipe(&proxied));
        Self {
            recipes: proxies
                .into_iter()
                .filter(|_| !host.is_empty() && !shares_origin)
                .map(tab)
                .collect(),
            learns: describe_user(user, ("user", settings.identity_headers.remote_user(user))),
            trusted_proxies: settings
                .trusted_proxies
                .iter()
                .map(ToString::to_string)
                .collect(),
            gets_cookie: settings.shares_session_cookie(host),
            example_service: EXAMPLE_SERVICE,
            shares_origin,
            ..Self::default()
        }
    }

    fn of_redis_app(config: &Config, app: &AppDetails, password: Option<&str>) -> Self {
        let redis = &config.redis;
        let mut credentials = vec![
            ("Address", redis.address_for_apps()),
            ("User", app.name.clone()),
        ];
        if let Some(password) = password {
            credentials.extend(
                app.has_namespace
                    .then(|| ("URL", redis.url(&app.name, password))),
            );
            credentials.push(("Password", password.to_owned()));
        }
        let tab = |client: &RedisClient| {
            let recipe = client.recipe(config, app, password.unwrap_or(SECRET_PLACEHOLDER));
            RecipeTab::new(describe_redis_client(*client), recipe)
        };
        let opens_by_itself = app.has_namespace && redis.automatic.is_some();
        Self {
            credentials,
            recipes: RedisClient::suitable(app).iter().map(tab).collect(),
            is_port_local: opens_by_itself,
            used_bytes: app.used_bytes,
            sees_sessions: app.sees_sessions,
            has_session_secret: !config.sessions.secrets.is_empty(),
            ..Self::default()
        }
    }
}

async fn find_closed_port(context: &WebContext, app: &str) -> Result<Option<OverviewFinding>> {
    let notes = describe_cluster(context).await?.notes;
    let closed = notes
        .iter()
        .find(|note| note.kind == "redis_port_off" && note.app.as_deref() == Some(app));
    Ok(closed.map(OverviewFinding::of_problem))
}

/// Whether Sojourn itself, or another app behind a proxy, has the host and port of this app's URL.
fn is_origin_shared(config: &Config, name: &str, url: &str) -> bool {
    let Some(own) = read_host_and_port(url) else {
        return false;
    };
    let public_url = config.public_url.to_string();
    config
        .apps
        .iter()
        .filter(|app| app.name != name && !app.connection.is_direct())
        .map(|app| app.url.as_str())
        .chain([public_url.as_str()])
        .filter_map(read_host_and_port)
        .any(|other| other == own)
}

fn read_host_and_port(url: &str) -> Option<(String, u16)> {
    let url: Uri = url.parse().ok()?;
    let is_https = url.scheme_str() == Some("https");
    let port = url.port_u16().unwrap_or(if is_https { 443 } else { 80 });
    Some((url.host()?.to_ascii_lowercase(), port))
}

/// The label of a tab, and the caption of its recipe.
fn describe_library(library: ClientLibrary) -> (&'static str, &'static str) {
    match library {
        ClientLibrary::PassportOpenidconnect => ("Passport", "Node, with passport-openidconnect"),
        ClientLibrary::OpenidClient => ("openid-client", "Node, with openid-client and Passport"),
        ClientLibrary::ExpressOpenidConnect => ("Express", "Node, with express-openid-connect"),
        ClientLibrary::Authlib => ("Python", "Flask, Django or Starlette, with Authlib"),
        ClientLibrary::Apache => (
            "Apache",
            "Within the app’s VirtualHost, with mod_auth_openidc",
        ),
        ClientLibrary::Spring => ("Spring", "application.yml"),
        ClientLibrary::Grafana => ("File", "grafana.ini"),
        ClientLibrary::GrafanaEnv => ("Variables", "grafana.env"),
        ClientLibrary::OidcClientTs => ("JavaScript", "In the browser, with oidc-client-ts"),
        ClientLibrary::Shell => ("Shell", "Environment variables"),
    }
}

fn describe_redis_client(client: RedisClient) -> (&'static str, &'static str) {
    match client {
        RedisClient::Shell => ("URL", "For any Redis client"),
        RedisClient::Express => ("Express", "With connect-redis"),
        RedisClient::Django => ("Django", "settings.py"),
        RedisClient::Flask => ("Flask", "With Flask-Session"),
        RedisClient::Php => ("PHP", "php.ini, with phpredis"),
    }
}

fn describe_user(user: &User, (label, login): (&'static str, &str)) -> Vec<(&'static str, String)> {
    vec![
        ("name", user.profile.name_for_apps()),
        ("email", verified_email(user).to_owned()),
        (label, login.to_owned()),
    ]
}

/// Apps get no other email address.
fn verified_email(user: &User) -> &str {
    if user.verified { &user.email } else { "" }
}

/// The address at which a program on the same machine reaches a listener.
fn reachable(mut listen: SocketAddr) -> String {
    if listen.ip().is_unspecified() {
        listen.set_ip(Ipv4Addr::LOCALHOST.into());
    }
    listen.to_string()
}
