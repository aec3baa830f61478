//! Recipes: what a developer pastes into an app or its reverse proxy to connect it. `sojourn app add`
//! prints them, and the admin page of the app shows them.
//!
//! Each text in `templates/apps` is complete: it works without a look into the manual of the
//! library. Values need no escapes, because names and URLs of apps contain no quotes, backslashes,
//! braces or spaces. The recipes for proxies are parts of the tested files in `cluster/examples`.

use std::fmt;

use serde::Serialize;
use sojourn_base::config::Config;
use sojourn_base::random;

use crate::protocol::{AppDetails, OauthDetails};

macro_rules! template {
    ($name:literal) => {
        include_str!(concat!("../../../templates/apps/", $name))
    };
}

macro_rules! example {
    ($name:literal) => {
        include_str!(concat!("../../../cluster/examples/", $name))
    };
}

/// What recipes contain instead of a secret that was shown earlier.
pub const SECRET_PLACEHOLDER: &str = "THE_SECRET";
/// Where the examples for proxies expect the service.
pub const EXAMPLE_SERVICE: &str = "127.0.0.1:9000";
/// Grafana receives codes only at this path.
const GRAFANA_CALLBACK: &str = "/login/generic_oauth";
/// Spring receives codes only below this path. The name of its registration follows.
const SPRING_CALLBACK: &str = "/login/oauth2/code/";

/// The texts with which an Express app ends its sessions when Sojourn tells it (`--logout-url`).
const EXPRESS_ENDED_SESSIONS: &str = "
const ended = new Set(); // sessions that have ended at Sojourn; several processes need a shared store";
const EXPRESS_LOGOUT: &str = "
  backchannelLogout: {
    onLogin: false,
    onLogoutToken: (token) => { ended.add(token.sid); },
    isLoggedOut: (req) => ended.has(req.oidc.idTokenClaims.sid),
  },";

/// Settings to paste, in parts.
#[derive(Clone, Default, Serialize)]
pub struct Recipe(Vec<RecipePart>);

#[derive(Clone, Serialize)]
struct RecipePart {
    text: String,
    /// Whether it was filled in for this app.
    is_value: bool,
}

/// A library or program with OpenID Connect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClientLibrary {
    PassportOpenidconnect,
    OpenidClient,
    ExpressOpenidConnect,
    Authlib,
    Apache,
    Spring,
    Grafana,
    GrafanaEnv,
    OidcClientTs,
    Shell,
}

/// A reverse proxy with forward auth.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Proxy {
    Nginx,
    Caddy,
    Traefik,
}

/// An app behind a reverse proxy.
pub struct ProxiedApp<'a> {
    pub name: &'a str,
    pub host: &'a str,
    /// Scheme, host and port of its URL.
    pub origin: &'a str,
    /// Where the proxy reaches a node.
    pub sojourn: &'a str,
}

/// A client of the Redis port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RedisClient {
    Shell,
    Express,
    Django,
    Flask,
    Php,
}

/// What an app must know to sign people in.
#[derive(Serialize)]
pub struct ClientSettings<'a> {
    pub issuer: &'a str,
    pub client_id: &'a str,
    /// Empty for public apps.
    #[serde(skip_serializing_if = "str::is_empty")]
    pub client_secret: &'a str,
    #[serde(skip)]
    pub oauth: &'a OauthDetails,
}

impl Recipe {
    /// Replaces each placeholder by its value. Values are not searched for further placeholders.
    fn fill(mut template: &str, values: &[(impl AsRef<str>, &str)]) -> Self {
        let mut parts = Vec::new();
        let mut push = |text: &str, is_value| {
            let text = text.to_owned();
            parts.push(RecipePart { text, is_value });
        };
        loop {
            let found = values.iter().filter_map(|(placeholder, value)| {
                let placeholder = placeholder.as_ref();
                Some((template.find(placeholder)?, placeholder.len(), *value))
            });
            let Some((start, length, value)) = found.min() else {
                push(template, false);
                return Self(parts);
            };
            push(&template[..start], false);
            push(value, !value.contains('\n'));
            template = &template[start + length..];
        }
    }

    /// Fills a text of `templates/apps`, whose placeholders are `{{name}}`.
    fn of_template<const N: usize>(template: &str, values: [(&str, &str); N]) -> Self {
        let values = values.map(|(name, value)| (format!("{{{{{name}}}}}"), value));
        Self::fill(template, &values)
    }
}

impl fmt::Display for Recipe {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|part| f.write_str(&part.text))
    }
}

impl Proxy {
    /// The configuration that protects an app. It has no global settings, and the names that it
    /// defines contain the app's, so it fits beside other sites and other apps.
    pub fn recipe(self, app: &ProxiedApp<'_>) -> Recipe {
        let names = self
            .names()
            .iter()
            .map(|(placeholder, text)| (*placeholder, text.replace("NAME", app.name)));
        let names: Vec<(&str, String)> = names.collect();
        let site = match self {
            Self::Caddy => app.origin,
            Self::Nginx | Self::Traefik => app.host,
        };
        let mut values = vec![("app.example.com", site), ("127.0.0.1:3000", app.sojourn)];
        // filled in with themselves, so that pages highlight what is left to change
        values.extend([EXAMPLE_SERVICE, "127.0.0.1:8081", "[web]"].map(|it| (it, it)));
        values.extend(names.iter().map(|(old, new)| (*old, new.as_str())));
        Recipe::fill(self.part_for_one_app(), &values)
    }

    fn part_for_one_app(self) -> &'static str {
        let (example, first_line) = match self {
            Self::Nginx => (example!("nginx-auth.conf"), "\n    upstream sojourn {"),
            Self::Caddy => (example!("Caddyfile"), "\napp.example.com {"),
            Self::Traefik => (example!("traefik-dynamic.yml"), "\nhttp:"),
        };
        let part = &example[example.find(first_line).map_or(0, |at| at + 1)..];
        match self {
            // the last line closes the http block
            Self::Nginx => part.trim_suffix("}\n"),
            Self::Caddy | Self::Traefik => part,
        }
    }

    /// Where the example defines or uses a name that must be unique, and what an app gets instead.
    fn names(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Nginx => &[
                ("upstream sojourn", "upstream sojourn-node-NAME"),
                ("http://sojourn", "http://sojourn-node-NAME"),
                ("upstream service", "upstream sojourn-app-NAME"),
                ("http://service", "http://sojourn-app-NAME"),
            ],
            Self::Caddy => &[],
            Self::Traefik => &[
                ("app:", "sojourn-app-NAME:"),
                ("service: app", "service: sojourn-app-NAME"),
                ("sojourn:", "sojourn-node-NAME:"),
                ("service: sojourn", "service: sojourn-node-NAME"),
                ("agents:", "sojourn-agents-NAME:"),
                ("no-forgeries", "sojourn-no-forgeries-NAME"),
                ("signed-in", "sojourn-signed-in-NAME"),
            ],
        }
    }
}

impl RedisClient {
    /// The clients that have a recipe for this app.
    pub fn suitable(app: &AppDetails) -> &'static [Self] {
        if app.has_namespace {
            &[
                Self::Shell,
                Self::Express,
                Self::Django,
                Self::Flask,
                Self::Php,
            ]
        } else {
            &[Self::Shell, Self::Express]
        }
    }

    /// An app that shares Sojourn's sign-in gets its prefix and its cookie.
    pub fn recipe(self, config: &Config, app: &AppDetails, password: &str) -> Recipe {
        let template = match self {
            Self::Shell if app.has_namespace => template!("redis.sh"),
            Self::Shell => template!("redis-prefix.sh"),
            Self::Express => template!("redis-express.js"),
            Self::Django => template!("redis-django.py"),
            Self::Flask => template!("redis-flask.py"),
            Self::Php => template!("redis-php.ini"),
        };
        let (prefix, cookie) = if app.sees_sessions {
            (&*config.sessions.prefix, describe_shared_cookie(config))
        } else if app.has_namespace {
            // the default of connect-redis
            ("sess:", String::new())
        } else {
            (&*app.prefix, String::new())
        };
        let url = config.redis.url(&app.name, password);
        let transport = match url.split_once(':') {
            Some(("rediss", _)) => "tls",
            Some(("unix", _)) => "unix",
            _ => "tcp",
        };
        let server = format!("{transport}://{}", config.redis.address_for_apps());
        let values = [
            ("url", &*url),
            ("prefix", prefix),
            ("cookie", &cookie),
            ("server", &server),
            ("name", &app.name),
            ("password", password),
        ];
        Recipe::of_template(template, values)
    }
}

/// Options of express-session, as whole lines before its `secret`.
fn describe_shared_cookie(config: &Config) -> String {
    let mut attributes = format!("secure: {}, sameSite: 'lax'", config.public_url.is_https());
    if let Some(domain) = &config.sessions.domain {
        attributes += &format!(", domain: '{domain}'");
    }
    let name = config.cookie_name();
    format!(
        "  name: '{name}',\n  cookie: {{ {attributes} }},\n  // the same as the first of Sojourn's sessions.secrets\n"
    )
}

impl ClientLibrary {
    pub const ALL: [Self; 10] = [
        Self::PassportOpenidconnect,
        Self::OpenidClient,
        Self::ExpressOpenidConnect,
        Self::Authlib,
        Self::Apache,
        Self::Spring,
        Self::Grafana,
        Self::GrafanaEnv,
        Self::OidcClientTs,
        Self::Shell,
    ];

    /// As `sojourn app add --for` takes it.
    pub fn name(self) -> &'static str {
        match self {
            Self::PassportOpenidconnect => "passport-openidconnect",
            Self::OpenidClient => "openid-client",
            Self::ExpressOpenidConnect => "express-openid-connect",
            Self::Authlib => "authlib",
            Self::Apache => "apache",
            Self::Spring => "spring",
            Self::Grafana => "grafana",
            Self::GrafanaEnv => "grafana-env",
            Self::OidcClientTs => "oidc-client-ts",
            Self::Shell => "shell",
        }
    }

    pub fn description(self) -> &'static str {
        match self {
            Self::PassportOpenidconnect => "Node: a strategy for Passport",
            Self::OpenidClient => "Node: another strategy for Passport",
            Self::ExpressOpenidConnect => "Node: a middleware for Express",
            Self::Authlib => "Python: for Flask, Django and Starlette",
            Self::Apache => "Apache with mod_auth_openidc",
            Self::Spring => "Java: application.yml. The callback ends with /login/oauth2/code/NAME",
            Self::Grafana => "grafana.ini. The callback ends with /login/generic_oauth",
            Self::GrafanaEnv => "The same as environment variables",
            Self::OidcClientTs => "JavaScript in the browser, with --public",
            Self::Shell => "Variables for a program that reads its settings from the environment",
        }
    }

    /// The libraries whose settings are shown if the operator names none: all that work with one
    /// of the callbacks. If a callback belongs to a certain program, only this one.
    pub fn suitable(oauth: &OauthDetails) -> Vec<Self> {
        let all = Self::ALL.into_iter();
        let (programs, libraries): (Vec<Self>, Vec<Self>) = all
            .filter(|library| !matches!(library, Self::Shell | Self::GrafanaEnv))
            .filter(|library| library.find_callback(oauth).is_some())
            .partition(|library| matches!(library, Self::Grafana | Self::Spring));
        if programs.is_empty() {
            libraries
        } else {
            programs
        }
    }

    /// The first of the app's callbacks that works with this library.
    pub fn find_callback(self, oauth: &OauthDetails) -> Option<&str> {
        if oauth.native || oauth.public != (self == Self::OidcClientTs) {
            return None;
        }
        oauth
            .callbacks
            .iter()
            .map(String::as_str)
            .find(|callback| match self {
                Self::Grafana | Self::GrafanaEnv => callback.ends_with(GRAFANA_CALLBACK),
                Self::Spring => spring_registration(callback).is_some(),
                Self::ExpressOpenidConnect => !callback.contains('?'),
                _ => true,
            })
    }

    /// What to do if no callback works with this library.
    pub fn callback_hint(self) -> &'static str {
        match self {
            Self::Grafana | Self::GrafanaEnv => {
                "use the callback https://HOST/login/generic_oauth, without --public and --native"
            }
            Self::Spring => {
                "use the callback https://HOST/login/oauth2/code/sojourn, without --public and --native"
            }
            Self::OidcClientTs => {
                "add --public, because a program in the browser cannot keep a secret"
            }
            Self::ExpressOpenidConnect => {
                "use a callback without a query, and without --public and --native"
            }
            _ => "remove --public and --native, because this library uses a client secret",
        }
    }

    fn template(self) -> &'static str {
        match self {
            Self::PassportOpenidconnect => template!("passport-openidconnect.js"),
            Self::OpenidClient => template!("openid-client.js"),
            Self::ExpressOpenidConnect => template!("express-openid-connect.js"),
            Self::Authlib => template!("authlib.py"),
            Self::Apache => template!("apache.conf"),
            Self::Spring => template!("spring.yml"),
            Self::Grafana => template!("grafana.ini"),
            Self::GrafanaEnv => template!("grafana.env"),
            Self::OidcClientTs => template!("oidc-client-ts.js"),
            Self::Shell => template!("shell.sh"),
        }
    }
}

impl ClientSettings<'_> {
    /// The URLs that any app may ask for.
    pub fn endpoints(&self) -> Recipe {
        let callback = self.oauth.callbacks.first().map_or("", String::as_str);
        let values = [("issuer", self.issuer), ("callback", callback)];
        Recipe::of_template(template!("endpoints.list"), values)
    }

    /// The request with which the app gets a token for itself, if it is a machine.
    pub fn machine_recipe(&self) -> Option<Recipe> {
        let values = [
            ("issuer", self.issuer),
            ("client_id", self.client_id),
            ("client_secret", self.client_secret),
        ];
        self.oauth
            .machine
            .then(|| Recipe::of_template(template!("machine.sh"), values))
    }

    /// The URLs of the device flow, if the app may use it.
    pub fn device_recipe(&self) -> Option<Recipe> {
        let values = [("issuer", self.issuer)];
        self.oauth
            .device
            .then(|| Recipe::of_template(template!("device.list"), values))
    }

    /// The settings for a library; empty if none of the callbacks works with it.
    pub fn recipe(&self, library: ClientLibrary) -> Recipe {
        let Some(callback) = library.find_callback(self.oauth) else {
            return Recipe::default();
        };
        let (origin, path) = split_origin(callback);
        // openid-client refuses an issuer without TLS unless an option allows it
        let is_http = self.issuer.starts_with("http://");
        let random = random::token::<32>();
        let http_options = ", undefined, {\n  execute: [client.allowInsecureRequests],\n}";
        let (express_ended, express_logout, express_route) =
            match express_logout_path(&self.oauth.logout_url) {
                Some(path) => (
                    EXPRESS_ENDED_SESSIONS,
                    EXPRESS_LOGOUT,
                    format!(", backchannelLogout: '{path}'"),
                ),
                None => ("", "", String::new()),
            };
        let values: [(&str, &str); 14] = [
            ("issuer", self.issuer),
            ("client_id", self.client_id),
            ("client_secret", self.client_secret),
            ("callback", callback),
            ("origin", origin),
            ("path", path),
            (
                "after_logout",
                self.oauth
                    .post_logout_urls
                    .first()
                    .map_or(origin, String::as_str),
            ),
            ("http_options", if is_http { http_options } else { "" }),
            (
                "registration",
                spring_registration(callback).unwrap_or_default(),
            ),
            (
                "grafana_root",
                callback
                    .strip_suffix("login/generic_oauth")
                    .unwrap_or_default(),
            ),
            ("random", &random),
            ("express_ended", express_ended),
            ("express_logout", express_logout),
            ("express_route", &express_route),
        ];
        Recipe::of_template(library.template(), values)
    }
}

/// Splits a URL behind its host and port.
fn split_origin(url: &str) -> (&str, &str) {
    let host = url.find("://").map_or(0, |scheme| scheme + 3);
    url[host..]
        .find('/')
        .map_or((url, "/"), |path| url.split_at(host + path))
}

/// The path at which an Express app hears of ended sessions; `None` without a logout URL. Routes
/// have no query.
fn express_logout_path(logout_url: &str) -> Option<&str> {
    let (_, path) = split_origin(logout_url);
    path.split('?').next().filter(|_| !logout_url.is_empty())
}

/// The name of the registration in a callback of Spring; `None` in other callbacks.
fn spring_registration(callback: &str) -> Option<&str> {
    let (_, name) = callback.split_once(SPRING_CALLBACK)?;
    let is_name = !name.is_empty()
        && name
            .bytes()
            .all(|c| c.is_ascii_alphanumeric() || b"-_".contains(&c));
    is_name.then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn oauth(callback: &str) -> OauthDetails {
        let post_logout_urls = vec!["https://wiki.example.com/".into()];
        OauthDetails {
            callbacks: vec![callback.into()],
            post_logout_urls,
            ..OauthDetails::default()
        }
    }

    fn text(library: ClientLibrary, oauth: &OauthDetails) -> String {
        let issuer = "https://id.example.com";
        let client_id = "wiki";
        let client_secret = "TheSecret";
        ClientSettings {
            issuer,
            client_id,
            client_secret,
            oauth,
        }
        .recipe(library)
        .to_string()
    }

    #[test]
    fn every_template_is_filled_completely() {
        for library in &ClientLibrary::ALL {
            let callback = match library {
                ClientLibrary::Grafana | ClientLibrary::GrafanaEnv => {
                    "https://wiki.example.com/login/generic_oauth"
                }
                ClientLibrary::Spring => "https://wiki.example.com/login/oauth2/code/sojourn",
                _ => "https://wiki.example.com/callback",
            };
            let public = *library == ClientLibrary::OidcClientTs;
            let text = text(
                *library,
                &OauthDetails {
                    public,
                    ..oauth(callback)
                },
            );
            assert!(
                text.contains("https://id.example.com") && text.contains("wiki.example.com/"),
                "{text}"
            );
            assert!(
                text.contains("TheSecret") != public
                    && !text.contains("{{")
                    && !text.contains("}}"),
                "{text}"
            );
        }
    }

    fn proxy_text(proxy: Proxy) -> String {
        let app = ProxiedApp {
            name: "wiki",
            host: "wiki.example.org",
            origin: "https://wiki.example.org:8443",
            sojourn: "10.0.0.7:80",
        };
        proxy.recipe(&app).to_string()
    }

    #[test]
    fn proxy_recipes_define_only_their_own_names() {
        let blocks = |proxy, indent: &str| -> Vec<String> {
            let text = proxy_text(proxy);
            let lines = text.lines().filter_map(|line| line.strip_prefix(indent));
            let lines = lines.filter(|line| line.starts_with(|c: char| c.is_ascii_graphic()));
            let lines = lines.filter(|line| !line.starts_with(['#', '}']));
            lines.map(str::to_owned).collect()
        };
        assert_eq!(
            blocks(Proxy::Nginx, "    "),
            [
                "upstream sojourn-node-wiki {",
                "upstream sojourn-app-wiki {",
                "server {"
            ]
        );
        assert_eq!(
            blocks(Proxy::Caddy, ""),
            ["https://wiki.example.org:8443 {"]
        );
        let roles = ["app", "agents", "no-forgeries", "signed-in", "app", "node"];
        assert_eq!(
            blocks(Proxy::Traefik, "    "),
            roles.map(|role| format!("sojourn-{role}-wiki:"))
        );
        let traefik = proxy_text(Proxy::Traefik);
        for reference in [
            "middlewares: [sojourn-no-forgeries-wiki, sojourn-signed-in-wiki]\n",
            "service: sojourn-app-wiki\n",
            "service: sojourn-node-wiki\n",
        ] {
            assert!(traefik.contains(reference), "{traefik}");
        }
    }

    #[test]
    fn proxy_recipes_name_host_and_node() {
        for proxy in [Proxy::Nginx, Proxy::Caddy, Proxy::Traefik] {
            let text = proxy_text(proxy);
            for part in ["wiki.example.org", "10.0.0.7:80", "/api/authz/"] {
                assert!(text.contains(part), "{part}: {text}");
            }
            assert!(
                !text.contains("example.com") && !text.contains("/tmp/"),
                "{text}"
            );
            assert_eq!(text.matches('{').count(), text.matches('}').count());
        }
    }

    #[test]
    fn callback_selects_the_suitable_libraries() {
        let suitable = |callback: &str| ClientLibrary::suitable(&oauth(callback));
        let general = suitable("https://wiki.example.com/callback");
        assert!(general.len() == 5 && !general.contains(&ClientLibrary::Grafana));
        assert_eq!(
            suitable("https://wiki.example.com/grafana/login/generic_oauth"),
            [ClientLibrary::Grafana]
        );
        assert_eq!(
            suitable("https://wiki.example.com/login/oauth2/code/sojourn"),
            [ClientLibrary::Spring]
        );
        assert_eq!(
            suitable("https://wiki.example.com/index.php?title=Login").len(),
            4
        );
        let public = OauthDetails {
            public: true,
            ..oauth("https://wiki.example.com/callback")
        };
        assert_eq!(
            ClientLibrary::suitable(&public),
            [ClientLibrary::OidcClientTs]
        );
        assert_eq!(
            ClientLibrary::suitable(&OauthDetails {
                native: true,
                ..public
            }),
            []
        );
    }

    #[test]
    fn settings_follow_callback_and_issuer() {
        let grafana = text(
            ClientLibrary::Grafana,
            &oauth("https://example.com/grafana/login/generic_oauth"),
        );
        assert!(
            grafana.contains("root_url = https://example.com/grafana/\n"),
            "{grafana}"
        );
        let express = text(
            ClientLibrary::ExpressOpenidConnect,
            &oauth("http://localhost:4000/auth/callback"),
        );
        assert!(
            express.contains("baseURL: 'http://localhost:4000',"),
            "{express}"
        );
        assert!(
            express.contains("callback: '/auth/callback', postLogoutRedirect: 'https://wiki"),
            "{express}"
        );
        assert!(
            !express.contains("new Set") && !express.contains("backchannelLogout"),
            "{express}"
        );
        let logout_url = "https://wiki.example.com/auth/ended?from=sojourn".into();
        let with_logout = OauthDetails {
            logout_url,
            ..oauth("https://wiki.example.com/callback")
        };
        let express = text(ClientLibrary::ExpressOpenidConnect, &with_logout);
        assert!(
            express.contains("\nconst ended = new Set();")
                && express.contains("\n  backchannelLogout: {\n")
        );
        assert!(
            express.contains(", backchannelLogout: '/auth/ended' },\n"),
            "{express}"
        );
        let oauth = oauth("http://localhost:4000/callback");
        let at = |issuer| ClientSettings {
            issuer,
            client_id: "wiki",
            client_secret: "TheSecret",
            oauth: &oauth,
        };
        assert!(
            at("http://localhost:3000")
                .recipe(ClientLibrary::OpenidClient)
                .to_string()
                .contains("allowInsecureRequests")
        );
        assert!(
            !at("https://id.example.com")
                .recipe(ClientLibrary::OpenidClient)
                .to_string()
                .contains("allowInsecureRequests")
        );
    }
}
