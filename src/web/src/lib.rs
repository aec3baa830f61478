//! Web: the HTTP server: pages for people, a JSON API for programs, and forward auth for reverse
//! proxies.
//!
//! It reaches the store only through `sojourn-identity`. The admin console and the API for admins are in
//! `sojourn-console`, which the node attaches to the [`WebContext`].
//!
//! The path of a request:
//!
//! 1. `sojourn-http` accepts the connection; it bounds how many there are, how long they idle, and
//!    how they end.
//! 2. The warp filter of `server/listener`, which session checks bypass, passes the request to
//!    `server/mod`. That finds its endpoint in the table of `server/route`.
//! 3. It refuses cross-site requests that change state (CSRF); `server/body` then reads the body
//!    within limits.
//! 4. It catches up with the leader if this node may lack what the client has just written
//!    (`read_your_writes`).
//! 5. The handler runs:
//!    `async fn name(context: &WebContext, request: &Request) -> Result<HttpResponse>`. Handlers of
//!    pages get a `Viewer` or an `Owner` instead of the request. All translate between HTTP and
//!    `identity`, which holds the rules about accounts and sessions.
//! 6. `server/problem` turns an error into a status, shown as a page or as
//!    `application/problem+json`.
//! 7. `server/response` adds the security headers, and `server/route` counts the response.
//!
//! The handlers, by client:
//!
//! - browsers: `start`, `signin`, `account` and `demo`, rendered by `layout` from
//!   `templates/` in the reader's `language`;
//! - programs: `api`;
//! - OIDC clients: `oauth`, the OpenID Connect endpoints;
//! - reverse proxies: `authz`, the forward auth endpoints;
//! - every client of an app with an upstream: `proxy`, which takes over after step 1;
//! - monitoring: `api/health`, and `server/metrics_listener`.
//!
//! The sender of a request has several types, each for one purpose:
//!
//! - `HttpPeer`: the other end of the connection, which may be a proxy;
//! - `Client`: the sender's IP address, user agent and device cookie, for rate limits and session
//!   lists;
//! - `Visitor`: the session and the user that the cookies identify;
//! - `Browser`: a `Visitor` and a `Client`, for a session that is about to begin;
//! - `Viewer`: all of these and the request, for a page; an `Owner` is signed in to their account;
//! - `Requester`: the account and IP address for which a password is hashed, so that hashing is
//!   shared fairly between them.
//!
//! Decisions and their cost:
//!
//! - Pages work without scripts, so every action is a form. Only passkeys need the one script that
//!   the content security policy allows. It also shows times in the reader's time zone.
//! - Forms carry no CSRF tokens. Browsers state in `Sec-Fetch-Site` and `Origin` where a request
//!   comes from. The cost: `public_url` must be the URL that people see, or their forms are
//!   refused.
//! - Each form has a stamp of the account that its page showed, and acts as no other
//!   (`server/submission`). The cost: one more lookup of the session for each form.
//! - On our own pages only the session metadata determines who is signed in, not what an app wrote
//!   into the session. `/account` and `/admin` also require the account cookie, which is host-only:
//!   apps on the same domain never get it.
//! - Browsers apply CSP `form-action` to every redirect after a form is submitted, including the
//!   app's own redirects. So our forms reach other origins through a page that continues
//!   automatically (`oauth/departure`).
//! - `X-Forwarded-*` is trusted only from `web.trusted_proxies`; all clients behind any other proxy
//!   share the limits of one IP address.
//! - warp provides no limits, so connections, heads, bodies and handlers are bounded in `server`.

pub(crate) mod account;
pub mod api;
pub mod app_try;
pub mod authz;
pub(crate) mod demo;
pub mod dev;
mod language;
pub mod layout;
pub mod oauth;
mod proxy;
mod readiness_probes;
mod rendered_user;
pub mod server;
mod sighting;
pub(crate) mod signin;
pub(crate) mod start;
#[cfg(any(test, feature = "test-helpers"))]
pub mod test_browser;
#[cfg(feature = "test-helpers")]
pub mod test_pages;
mod url_origin;

use std::sync::{Arc, Once};
use std::time::Duration;

pub use account::apps::AgentRow;
pub use account::paths::CONFIRM_PATH;
pub use account::provider_row::ProviderRow;
pub use account::tokens::TokenRow;
pub use authz::DoctorLog;
use authz::identity_headers::IdentityHeaders;
use hyper::header::HeaderValue;
use hyper::http::Extensions;
use ipnet::IpNet;
pub use layout::Page;
use layout::branding::Branding;
pub use layout::viewer::{Owner, Viewer};
use proxy::{ProxiedAppSettings, ProxiedApps};
pub use readiness_probes::ReadinessProbes;
use rendered_user::SettingsVersion;
pub use server::WebServer;
pub use server::listener::serve;
pub use server::problem::ProblemDetails;
pub use server::request::Request;
pub use server::response::HttpResponse;
pub use server::route::{BodyType, Route};
use sighting::Sighting;
pub use signin::redirect::next_query;
use sojourn_base::backend_rights::UsersRight;
use sojourn_base::config::{AttributeConfig, Config, DemoPolicy, SignupPolicy};
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_base::logging::LogLimit;
pub use sojourn_http::upstream::UpstreamError;
use sojourn_http::upstream::UpstreamGroups;
use sojourn_identity::{Cookies, Event, Identity, Visitor};
use sojourn_languages::Languages;
use start::{AppTile, Service};

/// What every handler receives besides the request.
pub struct WebContext {
    pub identity: Arc<Identity>,
    pub settings: WebSettings,
    /// The routes of `sojourn-console` and `sojourn dev`. Forms continue after a re-authentication, like ours.
    pub console_routes: Vec<Route>,
    /// What the handlers of these routes need, by its type.
    pub extensions: Extensions,
    /// Probes of `sojourn doctor` that reached the access check.
    pub doctor_log: Arc<DoctorLog>,
    pub readiness_probes: Arc<ReadinessProbes>,
    proxied_apps: ProxiedApps,
    /// Warns once about access checks from an address that is not a trusted proxy.
    untrusted_proxy_warning: Once,
    /// New settings may have removed the cause of these two, so they begin without any.
    untrusted_proxy: Sighting,
    refused_origin: Sighting,
    forged_cookie_log_limit: LogLimit,
    ambiguous_request_log_limit: LogLimit,
    uncovered_request_log_limit: LogLimit,
}

/// How often forged cookies and ambiguous requests are logged: any client can send millions.
const ATTACK_LOG_INTERVAL: Duration = Duration::from_secs(10);
/// How often a request that no app or rule covers is logged. Scanners send them all day.
const UNCOVERED_LOG_INTERVAL: Duration = Duration::from_secs(60);

impl WebContext {
    pub fn new(identity: Arc<Identity>, settings: WebSettings) -> Self {
        Self {
            identity,
            proxied_apps: ProxiedApps::default().with_settings(&settings.proxied_apps),
            settings,
            console_routes: Vec::new(),
            extensions: Extensions::new(),
            doctor_log: Arc::default(),
            readiness_probes: Arc::default(),
            untrusted_proxy_warning: Once::new(),
            untrusted_proxy: Sighting::default(),
            refused_origin: Sighting::default(),
            forged_cookie_log_limit: LogLimit::new(ATTACK_LOG_INTERVAL),
            ambiguous_request_log_limit: LogLimit::new(ATTACK_LOG_INTERVAL),
            uncovered_request_log_limit: LogLimit::new(UNCOVERED_LOG_INTERVAL),
        }
    }

    /// This context after a change of the settings.
    fn with_settings(&self, settings: WebSettings) -> Self {
        Self {
            console_routes: self.console_routes.clone(),
            extensions: self.extensions.clone(),
            doctor_log: self.doctor_log.clone(),
            readiness_probes: self.readiness_probes.clone(),
            proxied_apps: self.proxied_apps.with_settings(&settings.proxied_apps),
            ..Self::new(self.identity.clone(), settings)
        }
    }

    /// The upstreams of the built-in proxy. They follow the settings of the server with this context.
    pub fn upstream_groups(&self) -> Arc<UpstreamGroups> {
        self.proxied_apps.groups.clone()
    }

    /// Every route of the web listener.
    fn routes(&self) -> Vec<Route> {
        [routes(), self.console_routes.clone()].concat()
    }

    /// The visitor that the request's cookies identify. Creates no session.
    ///
    /// # Errors
    /// Those of [`sojourn_identity::Sessions::identify_visitor`].
    pub fn identify_visitor<'a>(
        &'a self,
        request: &'a Request,
    ) -> impl Future<Output = Result<Visitor>> {
        self.identify_by(request, request.cookies(&self.settings))
    }

    /// Like [`identify_visitor`](Self::identify_visitor), for a service that asks who is signed in.
    ///
    /// The account cookie then only chooses among several sessions, so its digest is rarely needed.
    pub(crate) fn identify_for_service<'a>(
        &'a self,
        request: &'a Request,
    ) -> impl Future<Output = Result<Visitor>> {
        let mut cookies = request.cookies(&self.settings);
        if cookies.session.len() == 1 {
            cookies.account.clear();
        }
        self.identify_by(request, cookies)
    }

    async fn identify_by(&self, request: &Request, cookies: Cookies<'_>) -> Result<Visitor> {
        let mut visitor = self.identity.sessions.identify_visitor(&cookies).await?;
        visitor.address = Some(request.client_address);
        visitor.address_for_rules = request.address_for_rules(&self.settings.trusted_proxies);
        if visitor.has_forged_cookie
            && let Some(left_out) = self.forged_cookie_log_limit.allow()
        {
            let address = request.client_address;
            Event::ForgedCookie(address).log_limited(Some(left_out));
        }
        if visitor.must_add_factor && leads_to_second_factor(&request.path) {
            return Ok(visitor.for_adding_factor());
        }
        Ok(visitor)
    }
}

/// Whether a path helps users to add or prove a second factor, or to sign out. If `users.mfa`
/// demands a factor that the session has not proved, they count as signed in only there.
///
/// Whoever knows only the password is such a user, too. So nothing else below `/account/security`
/// belongs to these paths: neither the accounts at providers nor new recovery codes, which come
/// with the first factor.
fn leads_to_second_factor(path: &str) -> bool {
    const PATHS: [&str; 9] = [
        "/account/security/app",
        "/account/security/factors",
        "/account/security/mail",
        "/account/security/passkey",
        "/account/confirm",
        "/logout",
        "/verify",
        "/api/v1/factors",
        "/api/v1/confirm",
    ];
    let is_below = |parent: &&str| {
        path.strip_prefix(*parent)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    path == "/account/security" || PATHS.iter().any(is_below)
}

/// The routes of this crate.
pub fn routes() -> Vec<Route> {
    let areas = [
        api::routes(),
        authz::routes(),
        authz::guests::routes(),
        oauth::routes(),
        layout::routes(),
        language::routes(),
        signin::routes(),
        account::routes(),
        start::routes(),
        demo::routes(),
    ];
    areas.into_iter().flatten().collect()
}

/// The templates of this crate's pages: names and sources.
fn templates() -> impl Iterator<Item = (&'static str, &'static str)> {
    let areas = [
        layout::TEMPLATES,
        signin::TEMPLATES,
        account::TEMPLATES,
        authz::TEMPLATES,
        oauth::TEMPLATES,
        start::TEMPLATES,
        demo::TEMPLATES,
    ];
    areas.into_iter().flatten().copied()
}

/// What the HTTP server derives from the settings, at the start and after each change.
///
/// Cookie names follow from the public address: `__Host-` requires https and no domain, `__Secure-`
/// goes with a domain, and http gets plain names (draft-ietf-httpbis-rfc6265bis, section 4.1.3;
/// ASVS 3.3.1).
#[derive(Debug, Clone)]
pub struct WebSettings {
    /// The address that people see: scheme, host and port without a trailing slash, as browsers
    /// write an origin.
    pub public_url: String,
    /// Whether `public_url` is https. If so, cookies are `Secure`, and HSTS is sent.
    pub is_https: bool,
    /// Name of the session cookie.
    pub session_cookie: String,
    /// Name of the account cookie: host-only, and required by the account pages.
    pub account_cookie: &'static str,
    /// Name of the host-only cookie that identifies a browser that signed in before.
    pub device_cookie: &'static str,
    /// Name of the host-only cookie of a sign-in that waits for its second factor.
    pub pending_cookie: &'static str,
    /// Name of the host-only cookie of a browser that was offered a passkey.
    pub offer_cookie: &'static str,
    /// Name of the host-only cookie of a sign-in at a provider, and then of the account there that
    /// is to be connected.
    pub provider_cookie: &'static str,
    /// Name of the host-only cookie with the page to continue at after that sign-in.
    pub next_cookie: &'static str,
    /// Name of the host-only cookie with the ticket for the mail that this browser asked for.
    pub mail_cookie: &'static str,
    /// Name of the host-only cookie that says that this browser has just signed in.
    pub new_session_cookie: &'static str,
    /// Name of the host-only cookie with the language that was chosen in this browser.
    pub language_cookie: &'static str,
    /// Name of the host-only cookie with the language that an app wants for its sign-in.
    pub app_language_cookie: &'static str,
    /// What the names of the cookies that mark recent writes begin with. They have the scope of the
    /// session cookie.
    pub recent_write_cookie: &'static str,
    /// Lifetime of these cookies in seconds: until every node that may answer has applied the
    /// write. A node that keeps to its file may have any `cluster.stale_reads`.
    pub recent_write_cookie_secs: i64,
    /// The same for a cookie without a log index. It is shorter, because every node asks the leader
    /// for each request with such a cookie.
    pub unknown_write_cookie_secs: i64,
    /// Domain of the session cookie; without one, the cookie is host-only.
    pub cookie_domain: Option<String>,
    /// The `Content-Security-Policy` of every response.
    pub content_security_policy: HeaderValue,
    /// The `Strict-Transport-Security` of every response, if `public_url` is https.
    pub strict_transport_security: HeaderValue,
    /// Domains besides `public_url` to which `next` may redirect.
    pub redirect_domains: Vec<String>,
    /// Proxies whose `X-Forwarded-*` headers count.
    pub trusted_proxies: Vec<IpNet>,
    /// Whether "Stay signed in" is checked at first.
    remembers_by_default: bool,
    /// Whether an app manages users or has its own sign-in form.
    has_own_app: bool,
    /// Who may sign up.
    pub signup_policy: SignupPolicy,
    /// Minimum length of a password in characters.
    pub password_chars_min: usize,
    /// The attributes that the operator has defined.
    pub attributes: Vec<AttributeConfig>,
    /// How proxies learn who a user is.
    pub identity_headers: IdentityHeaders,
    /// What pages show of the operator.
    pub branding: Arc<Branding>,
    pub languages: Languages,
    /// Services that the start page lists.
    pub services: Vec<Service>,
    /// Apps that it lists with a name, a logo or an address of their own.
    pub apps: Vec<AppTile>,
    /// Apps behind the built-in proxy.
    proxied_apps: Vec<ProxiedAppSettings>,
    /// Whether there is a demo, at `/demo`.
    pub has_demo: bool,
    /// Whether `/` shows the demo too. Otherwise it is the start page, with the apps.
    pub has_demo_at_start: bool,
    /// Whether this is the node of `sojourn dev`.
    is_development: bool,
    /// Ties cached responses to these settings.
    version: SettingsVersion,
}

impl WebSettings {
    /// Derives the settings from the configuration.
    pub fn new(config: &Config) -> Self {
        sojourn_languages::install();
        let is_https = config.public_url.is_https();
        let is_local = config.public_url.is_local();
        let policy = server::response::content_security_policy(
            if is_https { "https" } else { "http" },
            &config.web.redirect_domains,
        );
        Self {
            public_url: config.public_url.to_string(),
            is_https,
            session_cookie: config.cookie_name().to_owned(),
            account_cookie: if is_https {
                "__Host-sojourn-own"
            } else {
                "sojourn-own"
            },
            device_cookie: if is_https {
                "__Host-sojourn-device"
            } else {
                "sojourn-device"
            },
            offer_cookie: if is_https {
                "__Host-sojourn-offered"
            } else {
                "sojourn-offered"
            },
            pending_cookie: if is_https {
                "__Host-sojourn-pending"
            } else {
                "sojourn-pending"
            },
            provider_cookie: if is_https {
                "__Host-sojourn-provider"
            } else {
                "sojourn-provider"
            },
            next_cookie: if is_https {
                "__Host-sojourn-next"
            } else {
                "sojourn-next"
            },
            mail_cookie: if is_https {
                "__Host-sojourn-mail"
            } else {
                "sojourn-mail"
            },
            new_session_cookie: if is_https {
                "__Host-sojourn-new"
            } else {
                "sojourn-new"
            },
            language_cookie: if is_https {
                "__Host-sojourn-language"
            } else {
                "sojourn-language"
            },
            app_language_cookie: if is_https {
                "__Host-sojourn-app-language"
            } else {
                "sojourn-app-language"
            },
            recent_write_cookie: match (is_https, &config.sessions.domain) {
                (true, None) => "__Host-sojourn-fresh",
                (true, Some(_)) => "__Secure-sojourn-fresh",
                (false, _) => "sojourn-fresh",
            },
            recent_write_cookie_secs: recent_write_lifetime_secs(
                config.cluster.max_staleness + limits::STALE_READS_MAX,
            ),
            unknown_write_cookie_secs: recent_write_lifetime_secs(
                config.cluster.max_staleness + config.cluster.stale_reads,
            ),
            cookie_domain: config.sessions.domain.clone(),
            content_security_policy: policy.clone(),
            strict_transport_security: server::response::strict_transport_security(
                &config.public_url.to_string(),
                config.sessions.domain.as_deref(),
            ),
            redirect_domains: config.web.redirect_domains.clone(),
            trusted_proxies: config.web.trusted_proxies.clone(),
            remembers_by_default: config.sessions.preselects_remember(),
            has_own_app: config.apps.iter().any(|app| {
                let rights = &app.connection.backend;
                rights.own_form || rights.users == UsersRight::Manage
            }),
            signup_policy: config.users.signup,
            password_chars_min: config.users.password_min,
            attributes: config.users.attributes.clone(),
            identity_headers: IdentityHeaders::new(
                config.web.remote_user,
                &config.users.attributes,
                &policy,
            ),
            branding: Arc::new(Branding::new(&config.branding)),
            languages: Languages::new(&config.languages),
            services: start::list_services(config),
            apps: config.apps.iter().filter_map(AppTile::new).collect(),
            proxied_apps: ProxiedAppSettings::list(config),
            has_demo: config.web.demo == DemoPolicy::Always
                || is_local && config.web.demo == DemoPolicy::Auto,
            has_demo_at_start: is_local
                && config.web.demo != DemoPolicy::Never
                && !start::has_app_for_people(config),
            is_development: config.development.is_some(),
            version: SettingsVersion::unique(),
        }
    }

    /// The origin that browsers name when one of our pages sends a request.
    pub fn origin(&self) -> &str {
        &self.public_url
    }

    /// The host of `public_url`, with its port if it names one.
    pub fn host(&self) -> &str {
        let url = &self.public_url;
        // every access check asks, and searching for a string is slow
        let colon = url.bytes().position(|byte| byte == b':');
        colon
            .and_then(|at| url.get(at + "://".len()..))
            .unwrap_or_default()
    }

    /// Whether browsers send the session cookie to a host, which is in lower case and has no port.
    pub fn shares_session_cookie(&self, host: &str) -> bool {
        let domain = self.cookie_domain.as_deref();
        let subdomain = domain.and_then(|domain| host.strip_suffix(domain));
        let own_port = || self.host().strip_prefix(host);
        subdomain.is_some_and(|rest| rest.is_empty() || rest.ends_with('.'))
            || own_port().is_some_and(|port| port.is_empty() || port.starts_with(':'))
    }

    /// These settings with the session cookie shared by `domain` and its subdomains.
    #[cfg(test)]
    fn with_domain(self, domain: &str) -> Self {
        let cookie = if self.is_https {
            "__Secure-sojourn"
        } else {
            "sojourn"
        };
        Self {
            cookie_domain: Some(domain.to_owned()),
            session_cookie: cookie.to_owned(),
            ..self
        }
    }
}

/// One second more than a node may lag, since cookies count whole seconds.
fn recent_write_lifetime_secs(staleness_max: Duration) -> i64 {
    i64::try_from(staleness_max.as_millis().div_ceil(1_000))
        .unwrap_or(i64::MAX)
        .saturating_add(1)
}

#[cfg(test)]
mod tests;
