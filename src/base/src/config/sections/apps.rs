//! Apps: how people see an app, and how it is connected, in a table `[apps.NAME]`.
//!
//! An app with `callbacks` or `device` uses OpenID Connect, a `machine` calls services as itself, one with
//! `redis` or `prefixes` uses the Redis port, and any other is behind a proxy. `identity` checks these connections.
//! With an `upstream`, any of them is behind the built-in proxy.
//!
//! Its `own_access` says who may open it.

use hyper::Uri;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use super::branding::{self, LogoSource};
use super::proxy::{ProxyRoute, read_route};
use super::webhook::{WebhookConfig, read_webhook};
use crate::backend_rights::{BackendRights, UsersRight};
use crate::config::access::exemptions::Exemptions;
use crate::config::access::own_access::{OwnAccess, read_own_access};
use crate::config::access::policy::{Policy, group_name_error};
use crate::config::access::target::RuleScope;
use crate::config::kind::{Collection, is_app_name};
use crate::config::load::read::SettingsReader;
use crate::config::load::table_reader::TableReader;
use crate::config::parse::origin::{is_local_host, parse_redirect_host, web_origin};
use crate::config::parse::secret::{digest_secret, is_valid_app_secret};
use crate::config::parse::via::Via;
use crate::config::parse::via::ViaNodes;
use crate::config::problem::SettingsProblem;
use crate::config::schema::Member;
use crate::config::value::as_texts;
use crate::config::values::SettingValues;
use crate::{hex, limits};

/// An app from the settings.
#[derive(Debug, Clone)]
pub struct AppConfig {
    pub name: String,
    /// The name that people see; may be empty.
    pub title: String,
    pub description: String,
    /// Where people open it; may be empty.
    pub url: String,
    /// `None`: it has no `upstream`.
    pub route: Option<ProxyRoute>,
    pub logo: Option<LogoSource>,
    pub connection: AppConnection,
    pub webhook: Option<WebhookConfig>,
    /// What its `groups` say.
    pub wanted: Option<Policy>,
    pub access: OwnAccess,
    pub exempt: Exemptions,
    pub whole_host: WholeHost,
    /// Whether `sojourn app close` has closed it.
    pub is_closed: bool,
}

/// The setting `whole_host`: whether an app at `example.com/wiki` also has the pages outside `/wiki`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Option<bool>", into = "Option<bool>")]
pub enum WholeHost {
    /// Not set, so it does not have them.
    #[default]
    Auto,
    Yes,
    No,
}

impl WholeHost {
    pub fn is_auto(self) -> bool {
        self == Self::Auto
    }
}

impl From<Option<bool>> for WholeHost {
    fn from(flag: Option<bool>) -> Self {
        match flag {
            None => Self::Auto,
            Some(true) => Self::Yes,
            Some(false) => Self::No,
        }
    }
}

impl From<WholeHost> for Option<bool> {
    fn from(whole_host: WholeHost) -> Self {
        match whole_host {
            WholeHost::Auto => None,
            WholeHost::Yes => Some(true),
            WholeHost::No => Some(false),
        }
    }
}

/// `Auto` becomes null, which unsets the setting.
impl From<WholeHost> for Json {
    fn from(whole_host: WholeHost) -> Self {
        Option::<bool>::from(whole_host).into()
    }
}

/// How an app uses OpenID Connect or the Redis port.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppConnection {
    pub callbacks: Vec<String>,
    pub logout_url: String,
    /// `None`: the start pages of the callbacks.
    pub post_logout_urls: Option<Vec<String>>,
    pub public: bool,
    pub native: bool,
    /// Whether it gets tokens for itself (client credentials).
    pub machine: bool,
    /// Whether people can sign in to it by the device flow.
    pub device: bool,
    pub gets_usernames: bool,
    pub always_gets_groups: bool,
    pub may_read_tokens: bool,
    /// The setting `redis`.
    pub has_namespace: bool,
    pub prefixes: Vec<String>,
    pub may_sign_in: bool,
    pub share: u8,
    /// The setting `cache`.
    pub cache_prefixes: Vec<String>,
    /// The setting `cache_dbs`.
    pub cache_databases: Vec<u8>,
    pub session_prefixes: Vec<String>,
    /// The setting `session_user`.
    pub session_user_paths: Vec<String>,
    /// The setting `sojourn_users`.
    pub has_sojourn_users: bool,
    pub backend: BackendRights,
    /// SHA-256 of each valid secret, the newest first.
    pub secrets: Vec<[u8; 32]>,
}

impl AppConnection {
    /// Whether the app speaks to Sojourn itself. Otherwise a proxy does.
    pub fn is_direct(&self) -> bool {
        self.uses_oauth() || self.uses_redis()
    }

    pub fn has_cache(&self) -> bool {
        !self.cache_prefixes.is_empty() || !self.cache_databases.is_empty()
    }

    pub fn uses_redis(&self) -> bool {
        self.has_namespace || !self.prefixes.is_empty()
    }

    pub fn signs_people_in(&self) -> bool {
        !self.callbacks.is_empty() || self.device
    }

    /// Whether it gets tokens, for people or for itself.
    pub fn uses_oauth(&self) -> bool {
        self.signs_people_in() || self.machine
    }

    /// Whether it calls Sojourn under its own name. The backend of an app behind a proxy can do that too.
    pub fn has_record(&self) -> bool {
        self.is_direct() || !self.backend.is_empty()
    }

    /// Whether its secret is a password of the Redis port, and not a client secret. An OAuth client with
    /// a namespace uses its client secret there.
    pub fn has_password(&self) -> bool {
        !self.uses_oauth() && self.uses_redis()
    }

    pub fn needs_secret(&self) -> bool {
        self.has_record() && !self.public && !self.native
    }
}

impl AppConfig {
    /// The one node that connects to its upstreams.
    pub fn via(&self) -> Option<&Via> {
        self.route.as_ref()?.via.as_ref()
    }

    /// Adds the id of the node to its `via`, if it has one.
    pub fn bind_via(&mut self, nodes: &ViaNodes) {
        if let Some(via) = self.route.as_mut().and_then(|it| it.via.as_mut()) {
            via.node = nodes.get(&self.name).copied();
        }
    }

    /// Whether it signs people in through OpenID Connect.
    pub fn is_client(&self) -> bool {
        self.connection.signs_people_in()
    }

    /// Whether browsers sign in to it by OpenID Connect, so that it can guard its pages itself.
    pub fn has_callbacks(&self) -> bool {
        !self.connection.callbacks.is_empty()
    }

    /// Its [`hosts`](Self::hosts), as far as a rule can name them.
    pub fn scopes(&self) -> Vec<RuleScope> {
        let hosts = self.hosts();
        let scopes = hosts
            .iter()
            .map(|host| RuleScope::parse(host.trim_end_matches('.')));
        scopes
            .filter_map(Result::ok)
            .filter(|scope| matches!(scope, RuleScope::Host(_)))
            .collect()
    }

    /// Whether the built-in proxy serves the app at this host. The proxy reads only the rules of the host.
    pub fn is_proxied_at(&self, scope: &RuleScope) -> bool {
        let place = self.route.as_ref().and_then(ProxyRoute::place);
        place.is_some_and(|place| place.scope == *scope)
    }

    /// The hosts whose access rules decide who may enter. A callback on the user's own machine counts
    /// only if there is no other host.
    pub fn hosts(&self) -> Vec<String> {
        let urls = std::iter::once(&self.url).chain(&self.connection.callbacks);
        let mut hosts: Vec<String> = Vec::new();
        for uri in urls.filter_map(|url| url.parse::<Uri>().ok()) {
            let is_web = matches!(uri.scheme_str(), Some("http" | "https"));
            let host = uri.host().unwrap_or_default().to_ascii_lowercase();
            if is_web && !hosts.contains(&host) {
                hosts.push(host);
            }
        }
        if !hosts.iter().all(|host| is_local_host(host)) {
            let proxied = self.route.as_ref().map(|route| route.origin.host());
            hosts.retain(|host| !is_local_host(host) || proxied == Some(host.as_str()));
        }
        hosts
    }

    /// Host and port of `url`, as `web.redirect_domains` would name them.
    pub(crate) fn redirect_domain(&self) -> Option<String> {
        let uri: Uri = self.url.parse().ok()?;
        let host = uri.host()?;
        let usual = if uri.scheme_str() == Some("https") {
            443
        } else {
            80
        };
        let port = uri.port_u16().filter(|port| *port != usual);
        let domain = port.map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"));
        parse_redirect_host(&domain).ok()
    }
}

/// The start pages of the hosts that have these callbacks.
pub fn start_pages(callbacks: &[String]) -> Vec<String> {
    let origins = callbacks.iter().filter_map(|url| web_origin(url));
    let mut pages: Vec<String> = origins.map(|origin| format!("{origin}/")).collect();
    pages.dedup();
    pages
}

impl SettingValues {
    /// The app with this name, if there is one.
    ///
    /// # Errors
    /// The first problem of its table.
    pub fn read_app(&self, name: &str) -> Result<Option<AppConfig>, SettingsProblem> {
        if !self.contains(&Collection::Apps.of(name)) {
            return Ok(None);
        }
        let mut read = SettingsReader::of_cluster(self);
        let app = read_app(&mut read.table(Collection::Apps, name));
        read.problems.into_iter().next().map_or(Ok(Some(app)), Err)
    }

    /// All apps, sorted by name. An invalid member has its default.
    pub fn to_apps(&self) -> Vec<AppConfig> {
        SettingsReader::of_cluster(self).tables(Collection::Apps, read_app)
    }
}

pub(crate) fn read_app(table: &mut TableReader<'_, '_>) -> AppConfig {
    if !is_app_name(table.name) {
        let max = limits::APP_NAME_BYTES_MAX;
        table.refuse_name(format!(
            "use 1 to {max} letters, digits, dots, - and _; its title can be any"
        ));
    }
    let url = table.line(Member::AppUrl, limits::APP_URL_BYTES_MAX);
    if let (false, Err(hint)) = (url.is_empty(), branding::parse_url(&url)) {
        let hint = Some(hint).filter(|hint| !hint.is_empty());
        let hint = hint.unwrap_or_else(|| "write it as https://wiki.example.com".into());
        table.refuse(Member::AppUrl, "is not the address of a page", hint);
    }
    let logo = table.line(Member::AppLogo, limits::APP_URL_BYTES_MAX);
    let app = AppConfig {
        name: table.name.to_owned(),
        title: table.line(Member::AppTitle, limits::APP_TITLE_CHARS_MAX),
        description: table.line(Member::AppDescription, limits::DESCRIPTION_CHARS_MAX),
        route: read_route(table),
        url,
        logo: table.settings.find_logo(&logo),
        connection: read_connection(table),
        webhook: read_webhook(table),
        wanted: read_groups(table),
        access: read_own_access(table),
        exempt: read_exemptions(table),
        is_closed: table.flag(Member::AppClosed),
        whole_host: table
            .get(Member::AppWholeHost)
            .map(|_| table.flag(Member::AppWholeHost))
            .into(),
    };
    if let Some(value) = app.access.values().find(|value| !value.is_empty())
        && !app.is_client()
        && app.scopes().is_empty()
    {
        let hint = "set url: access rules apply to the host of the app";
        table.refuse(value.aspect().member(), "has no effect", hint);
    }
    app
}

fn read_exemptions(table: &mut TableReader<'_, '_>) -> Exemptions {
    let names = table.texts(Member::AppExempt);
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    Exemptions::parse(&names).unwrap_or_else(|problem| {
        table.refuse(Member::AppExempt, "names an unknown value", problem.hint);
        Exemptions::default()
    })
}

fn read_connection(table: &mut TableReader<'_, '_>) -> AppConnection {
    let has_post_logout_urls = table.get(Member::AppPostLogoutUrls).is_some();
    AppConnection {
        callbacks: table.texts(Member::AppCallbacks),
        logout_url: table.line(Member::AppLogoutUrl, limits::APP_URL_BYTES_MAX),
        post_logout_urls: has_post_logout_urls.then(|| table.texts(Member::AppPostLogoutUrls)),
        public: table.flag(Member::AppPublic),
        native: table.flag(Member::AppNative),
        machine: table.flag(Member::AppMachine),
        device: table.flag(Member::AppDevice),
        gets_usernames: table.choice(Member::AppPreferredUsername) == "username",
        always_gets_groups: table.choice(Member::AppGroupsClaim) == "always",
        may_read_tokens: table.flag(Member::AppMayReadTokens),
        has_namespace: table.flag(Member::AppRedis),
        prefixes: table.texts(Member::AppPrefixes),
        may_sign_in: table.flag(Member::AppMaySignIn),
        share: read_share(table),
        cache_prefixes: table.texts(Member::AppCache),
        cache_databases: read_cache_databases(table),
        session_prefixes: table.texts(Member::AppSessionPrefixes),
        session_user_paths: table.texts(Member::AppSessionUser),
        has_sojourn_users: table.flag(Member::AppSojournUsers),
        backend: read_backend(table),
        secrets: read_secrets(table),
    }
}

fn read_backend(table: &mut TableReader<'_, '_>) -> BackendRights {
    BackendRights {
        users: UsersRight::parse(table.choice(Member::AppUsers)).unwrap_or_default(),
        user_groups: read_group_names(table, Member::AppUserGroups),
        own_form: table.flag(Member::AppOwnForm),
    }
}

fn read_share(table: &mut TableReader<'_, '_>) -> u8 {
    let default = Member::AppShare.default_value();
    let share = table.get(Member::AppShare).unwrap_or(&default).as_u64();
    if let Some(Ok(share @ 1..=100)) = share.map(u8::try_from) {
        return share;
    }
    table.refuse(
        Member::AppShare,
        "is not a share",
        "write a number from 1 to 100",
    );
    1
}

fn read_cache_databases(table: &mut TableReader<'_, '_>) -> Vec<u8> {
    let Some(value) = table.get(Member::AppCacheDbs) else {
        return Vec::new();
    };
    let numbers = Vec::<u8>::deserialize(value).ok();
    let numbers = numbers.filter(|all| all.iter().all(|db| *db < limits::REDIS_DATABASES));
    if numbers.is_none() {
        let last = limits::REDIS_DATABASES - 1;
        let hint = format!("write numbers from 0 to {last}, as in cache_dbs = [1]");
        table.refuse(Member::AppCacheDbs, "is not a list of databases", hint);
    }
    numbers.unwrap_or_default()
}

/// A file contains the secret itself, the cluster a list of digests.
fn read_secrets(table: &mut TableReader<'_, '_>) -> Vec<[u8; 32]> {
    let secrets: Option<Vec<[u8; 32]>> = match table.get(Member::AppSecret) {
        None => Some(Vec::new()),
        Some(Json::String(secret)) if is_valid_app_secret(secret) => {
            hex::decode(&digest_secret(secret)).map(|digest| vec![digest])
        }
        Some(digests) => {
            as_texts(digests).and_then(|all| all.into_iter().map(hex::decode).collect())
        }
    };
    secrets.filter(|secrets| secrets.len() <= 2).unwrap_or_else(|| {
        let hint = format!(
            "use at least {} ASCII characters without blanks and %: `head -c 24 /dev/urandom | base64`",
            limits::CHOSEN_SECRET_BYTES_MIN
        );
        table.refuse(Member::AppSecret, "cannot be used", hint);
        Vec::new()
    })
}

fn read_groups(table: &mut TableReader<'_, '_>) -> Option<Policy> {
    table.get(Member::AppGroups)?;
    let groups = read_group_names(table, Member::AppGroups);
    Some(Policy::for_groups(groups))
}

fn read_group_names(table: &mut TableReader<'_, '_>, member: Member) -> Vec<String> {
    let groups = table.texts(member);
    if let Some(why) = groups.iter().find_map(|group| group_name_error(group)) {
        table.refuse(member, "names an invalid group", why.to_string());
    }
    groups
}
