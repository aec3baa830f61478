//! Apps: how people see an app, and how it is connected, in a table `[apps.NAME]`.
//!
//! An app with `callbacks` uses OpenID Connect, one with `prefixes` the Redis port, and one with
//! neither stands behind a proxy. `identity` checks these connections.
//!
//! Who may enter is no member of an app. In a file, `groups` is short for an access rule on each
//! host of the app.

use figment::value::Value;
use hyper::Uri;
use sha2::{Digest as _, Sha256};

use super::access::{AccessRule, group_name_error};
use super::branding::{self, LogoSource};
use super::layers::MergedSettings;
use super::member::{Member, ValueKind};
use super::origin::is_local_host;
use super::problem::SettingsProblem;
use super::table_reader::{TableReader, read_tables};
use crate::{hex, limits};

/// The key in a file that stands for access rules.
pub(super) const GROUPS_KEY: &str = "groups";

const SHARE_DEFAULT: u8 = 50;
const USERNAME_CHOICES: [&str; 2] = ["username", "email"];
const GROUPS_CHOICES: [&str; 2] = ["asked", "always"];

pub(super) const MEMBERS: [Member; 16] = [
    Member::new("title", ValueKind::Text, "the name that people see"),
    Member::new("description", ValueKind::Text, "one line below that name"),
    Member::new("url", ValueKind::Text, "where people open the app"),
    Member::new("logo", ValueKind::Logo, "an SVG, PNG, WebP or JPEG file"),
    Member::new(
        "callbacks",
        ValueKind::Lines,
        "where browsers return to the app after they signed in with OpenID Connect",
    ),
    Member::new(
        "logout_url",
        ValueKind::Text,
        "where Sojourn tells the app that a session has ended",
    ),
    Member::new(
        "post_logout_urls",
        ValueKind::Lines,
        "where browsers return after the app signed them out; by default, its start page",
    )
    .with_default(""),
    Member::new(
        "public",
        ValueKind::Flag,
        "whether the app cannot keep a secret, because it runs in the browser",
    ),
    Member::new(
        "native",
        ValueKind::Flag,
        "whether the app runs on the device of its user, and has no secret",
    ),
    Member::new(
        "preferred_username",
        ValueKind::Choice(&USERNAME_CHOICES),
        "what the app receives as preferred_username",
    )
    .with_default(r#""username""#),
    Member::new(
        "groups_claim",
        ValueKind::Choice(&GROUPS_CHOICES),
        "when the app receives the user's groups: if it asks for them, or always",
    )
    .with_default(r#""asked""#),
    Member::new(
        "may_read_tokens",
        ValueKind::Flag,
        "whether the app may read the access token that the user's provider issued",
    ),
    Member::new(
        "prefixes",
        ValueKind::Lines,
        "prefixes of the keys that the app may use at the Redis port",
    ),
    Member::new(
        "may_sign_in",
        ValueKind::Flag,
        "whether a user that the app writes into a session counts as signed in",
    ),
    Member::new(
        "share",
        ValueKind::Number,
        "share of sessions.memory_max that its keys may use, in percent",
    )
    .with_default("50"),
    Member::new(
        "secret",
        ValueKind::AppSecret,
        "its client secret, or its password at the Redis port",
    ),
];

/// An app from the settings.
#[derive(Debug, Clone)]
pub struct AppConfig {
    pub name: String,
    /// The name that people see; may be empty.
    pub title: String,
    pub description: String,
    /// Where people open it; may be empty.
    pub url: String,
    pub logo: Option<LogoSource>,
    pub connection: AppConnection,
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
    pub gets_usernames: bool,
    pub always_gets_groups: bool,
    pub may_read_tokens: bool,
    pub prefixes: Vec<String>,
    pub may_sign_in: bool,
    pub share: u8,
    /// SHA-256 of each valid secret, the newest first.
    pub secrets: Vec<[u8; 32]>,
}

impl AppConnection {
    /// Whether the app speaks to Sojourn itself. Otherwise a proxy does.
    pub fn is_direct(&self) -> bool {
        !self.callbacks.is_empty() || !self.prefixes.is_empty()
    }

    pub fn needs_secret(&self) -> bool {
        self.is_direct() && !self.public && !self.native
    }
}

impl AppConfig {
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
            hosts.retain(|host| !is_local_host(host));
        }
        hosts
    }

    /// Host and port of `url`, as `web.redirect_domains` would name them.
    pub(super) fn redirect_domain(&self) -> Option<String> {
        let uri: Uri = self.url.parse().ok()?;
        let host = uri.host()?;
        let usual = if uri.scheme_str() == Some("https") {
            443
        } else {
            80
        };
        let port = uri.port_u16().filter(|port| *port != usual);
        let domain = port.map_or_else(|| host.to_owned(), |port| format!("{host}:{port}"));
        super::origin::parse_redirect_host(&domain).ok()
    }
}

/// Scheme, host and port of an http or https URL.
pub fn web_origin(url: &str) -> Option<&str> {
    let rest = url
        .strip_prefix("https://")
        .or_else(|| url.strip_prefix("http://"))?;
    let path = rest.find(['/', '?']).map_or("", |at| &rest[at..]);
    url.strip_suffix(path)
}

/// The start pages of the sites that have these callbacks.
pub fn start_pages(callbacks: &[String]) -> Vec<String> {
    let origins = callbacks.iter().filter_map(|url| web_origin(url));
    let mut pages: Vec<String> = origins.map(|origin| format!("{origin}/")).collect();
    pages.dedup();
    pages
}

/// Whether an operator may choose this secret for an app. Some apps encode their secret in the header
/// and others do not, so one with `%` or a blank would arrive in two forms.
pub fn is_valid_app_secret(secret: &str) -> bool {
    let lengths = limits::CHOSEN_SECRET_BYTES_MIN..=limits::PASSWORD_BYTES_MAX;
    lengths.contains(&secret.len()) && secret.bytes().all(|c| c.is_ascii_graphic() && c != b'%')
}

/// What the settings keep of an app's secret.
pub(super) fn digest_secret(secret: &str) -> String {
    hex::encode(&Sha256::digest(secret))
}

/// Reads all apps, and the access rules that their `groups` stand for.
pub(super) fn read_apps(
    merged: &MergedSettings,
    problems: &mut Vec<SettingsProblem>,
) -> (Vec<AppConfig>, Vec<AccessRule>) {
    let read = read_tables(merged, "apps", &[GROUPS_KEY], problems, |table| {
        let app = read_app(table);
        let rules = read_rules(table, &app);
        (app, rules)
    });
    let (apps, rules): (Vec<_>, Vec<_>) = read.into_iter().unzip();
    (apps, rules.concat())
}

fn read_app(table: &mut TableReader<'_>) -> AppConfig {
    let name = table.key.name.clone();
    let is_allowed = |c: u8| c.is_ascii_alphanumeric() || b"._-".contains(&c);
    let max = limits::APP_NAME_BYTES_MAX;
    if !(1..=max).contains(&name.len()) || !name.bytes().all(is_allowed) {
        let hint = format!("use 1 to {max} letters, digits, dots, - and _; its title can be any");
        table.refuse("", "has a name that cannot be used", hint);
    }
    let url = table.text("url", limits::APP_URL_BYTES_MAX);
    if let (false, Err(hint)) = (url.is_empty(), branding::parse_url(&url)) {
        let hint = Some(hint).filter(|hint| !hint.is_empty());
        let hint = hint.unwrap_or_else(|| "write it as https://wiki.example.com".into());
        table.refuse("url", "is not the address of a page", hint);
    }
    let logo = table.text("logo", limits::APP_URL_BYTES_MAX);
    AppConfig {
        name,
        title: table.text("title", limits::APP_TITLE_CHARS_MAX),
        description: table.text("description", limits::DESCRIPTION_CHARS_MAX),
        url,
        logo: table.merged.find_logo(logo.into()),
        connection: read_connection(table),
    }
}

fn read_connection(table: &mut TableReader<'_>) -> AppConnection {
    let has_post_logout_urls = table.get("post_logout_urls").is_some();
    AppConnection {
        callbacks: table.texts("callbacks"),
        logout_url: table.text("logout_url", limits::APP_URL_BYTES_MAX),
        post_logout_urls: has_post_logout_urls.then(|| table.texts("post_logout_urls")),
        public: table.flag("public"),
        native: table.flag("native"),
        gets_usernames: !table.is_second_choice("preferred_username", USERNAME_CHOICES),
        always_gets_groups: table.is_second_choice("groups_claim", GROUPS_CHOICES),
        may_read_tokens: table.flag("may_read_tokens"),
        prefixes: table.texts("prefixes"),
        may_sign_in: table.flag("may_sign_in"),
        share: read_share(table),
        secrets: read_secrets(table),
    }
}

fn read_share(table: &mut TableReader<'_>) -> u8 {
    let share = table.get("share").map(Value::deserialize::<u8>);
    match share {
        None => SHARE_DEFAULT,
        Some(Ok(share @ 1..=100)) => share,
        Some(_) => {
            table.refuse("share", "is not a share", "write a number from 1 to 100");
            SHARE_DEFAULT
        }
    }
}

/// A file contains the secret itself, the cluster a list of digests.
fn read_secrets(table: &mut TableReader<'_>) -> Vec<[u8; 32]> {
    let digests = match table.get("secret") {
        None => Some(Vec::new()),
        Some(Value::String(_, secret)) => {
            is_valid_app_secret(secret).then(|| vec![digest_secret(secret)])
        }
        Some(digests) => digests.deserialize::<Vec<String>>().ok(),
    };
    let digests = digests.filter(|digests| digests.len() <= 2);
    let secrets = digests.and_then(|all| all.iter().map(|it| hex::decode(it)).collect());
    secrets.unwrap_or_else(|| {
        let hint = format!(
            "use at least {} ASCII characters without blanks and %: `head -c 24 /dev/urandom | base64`",
            limits::CHOSEN_SECRET_BYTES_MIN
        );
        table.refuse("secret", "cannot be used", hint);
        Vec::new()
    })
}

fn read_rules(table: &mut TableReader<'_>, app: &AppConfig) -> Vec<AccessRule> {
    if table.get(GROUPS_KEY).is_none() {
        return Vec::new();
    }
    let groups = table.texts(GROUPS_KEY);
    if let Some(why) = groups.iter().find_map(|group| group_name_error(group)) {
        table.refuse(GROUPS_KEY, "names an invalid group", why.to_string());
    }
    let rule_at = |host: &String| {
        let rule = AccessRule::at_door(host).ok()?;
        Some(AccessRule {
            groups: groups.clone(),
            ..rule
        })
    };
    let rules: Option<Vec<AccessRule>> = app.hosts().iter().map(rule_at).collect();
    rules.filter(|rules| !rules.is_empty()).unwrap_or_else(|| {
        let hint = "set url: access rules apply to the host of the app";
        table.refuse(GROUPS_KEY, "has no effect", hint);
        Vec::new()
    })
}
