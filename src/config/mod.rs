//! Configuration: reads, checks and prints the settings of a node.
//!
//! # Path of a setting
//!
//! 1. `layers` merges the sources, in rising priority: defaults, `sojourn.toml`, environment
//!    variables (`SOJOURN_*`), flags. Unknown keys and variables are errors, so that a typo never
//!    keeps a default in place. `settings_file` and `environment` read them, each as a `layer`.
//! 2. `read` converts each value to its type. `units`, `origin`, `secret` and `access` parse
//!    durations and sizes, URLs and hosts, secrets, and the access rules for forward-auth;
//!    `providers` the accounts elsewhere with which people sign in; `mail`, `branding` and `color`
//!    what people see; `groups` and `apps` their tables (`table_reader`); `backup` when the cluster saves itself.
//! 3. `check` finds settings that contradict each other, and warns of unsafe ones.
//! 4. The result is a [`Config`]. A node keeps what belongs to its machine, and offers the rest to its
//!    cluster (`own_values`), as `shared_values` that each have a `value_key`.
//! 5. The cluster's values take steps 2 and 3 again after each change ([`Config::with_shared`]).
//!
//! `schema` is the table of all settings, `member` that of the settings within tables, and `kind` the
//! values that they allow. `problem` formats
//! errors. `value` converts values from and to text, and `print` writes the output of `sojourn
//! config print`. `text_file`, `pem` and `certificate` read the files that operators write, in all
//! encodings of common editors.
//!
//! # Decisions
//!
//! - **Files and variables are read once, at start,** also those of secrets (`secret_files`). No other
//!   module reads the environment. The cost: a setting of one machine needs a restart.
//! - **One parser.** Pages, commands and the JSON API change values in the shape of the file, and get
//!   its checks and its messages.
//! - **All problems at once.** A run reports every invalid setting with its source and a hint, not
//!   only the first.
//! - **Secrets never appear** in messages, printed settings or debug output.
//! - **Unsafe values are errors** where they would break security without a sign of it: weak cookie
//!   secrets for signing, or trust in the headers of all clients. Unencrypted ports only cause a
//!   warning, because a private network may protect them.

mod access;
mod advertised_host;
mod apps;
mod attributes;
mod backup;
mod branding;
mod certificate;
mod check;
mod color;
mod environment;
mod groups;
mod kind;
mod layer;
mod layers;
mod listen_address;
mod mail;
mod member;
mod node_name;
mod origin;
mod own_values;
mod pem;
mod print;
mod problem;
mod providers;
mod read;
mod schema;
mod secret;
mod secret_files;
mod settings_file;
mod shared;
mod shared_values;
mod table_reader;
#[cfg(test)]
mod tests;
mod text_file;
mod units;
mod value;
mod value_key;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;

pub use access::{AccessRule, group_name_error, split_groups};
pub use apps::{AppConfig, AppConnection, is_valid_app_secret, start_pages, web_origin};
pub use attributes::AttributeConfig;
pub use backup::{BackupConfig, BackupRecipient, BackupSchedule};
pub use branding::{BrandingConfig, Logo, LogoSource};
pub use certificate::read_validity;
pub use color::{AccentShades, Color, Theme};
pub use layers::SettingsSources;
pub use listen_address::ListenAddress;
pub use mail::{MailConfig, SmtpOauth, SmtpOptions, StartTls};
pub use member::ValueKind;
pub use origin::{HostPattern, Origin};
pub use own_values::OwnValues;
pub use pem::{read_certificates, read_private_key};
pub use print::PrintedSetting;
pub use problem::{SettingsProblem, SettingsProblems, hide_url_credentials, is_plausible_name};
pub use providers::{ProviderConfig, ProviderKind, is_local_url, parse_server_url};
pub use secret::{Secret, hide_secrets};
pub use settings_file::SettingsFile;
pub use shared::SettingDigest;
pub use shared_values::SharedValues;
pub use text_file::{decode_text, read_secret_file};
pub use units::parse_duration_flag;
pub use value_key::{HIDDEN_VALUE, ValueKey};

/// All settings of a node, typed and checked.
#[derive(Debug, Clone)]
pub struct Config {
    pub data: PathBuf,
    /// Secret of the cluster; `None`: generated at the first start.
    pub secret: Option<Secret>,
    pub public_url: Origin,
    pub access: Vec<AccessRule>,
    pub providers: Vec<ProviderConfig>,
    /// Sorted by name.
    pub apps: Vec<AppConfig>,
    pub web: WebConfig,
    pub cluster: ClusterConfig,
    pub redis: RedisConfig,
    pub sessions: SessionConfig,
    pub users: AccountConfig,
    /// `None`: no mails.
    pub mail: Option<MailConfig>,
    /// PEM file with certificate authorities that count for outgoing connections, besides the
    /// public ones.
    pub outbound_ca: Option<PathBuf>,
    pub branding: BrandingConfig,
    pub backup: BackupConfig,
    pub metrics: MetricsConfig,
    is_public_url_derived: bool,
    /// The file, variables and flags of this node.
    sources: Arc<layers::MergedSettings>,
}

#[derive(Debug, Clone)]
pub struct WebConfig {
    /// Address to listen on; port 0 selects a free one.
    pub listen: SocketAddr,
    /// Networks of proxies whose `X-Forwarded-*` headers are trusted. Never all addresses.
    pub trusted_proxies: Vec<IpNet>,
    /// Hosts to which `rd` and `next` may redirect besides `public_url`: `host`, `host:port`, or
    /// `.domain` for all hosts below it. In lower case. Those of apps are among them.
    pub redirect_domains: Vec<String>,
    /// `None`: plain HTTP.
    pub tls: Option<TlsFiles>,
    pub demo: DemoPolicy,
    pub remote_user: RemoteUser,
}

/// How the header `Remote-User` names a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RemoteUser {
    Id,
    /// By the user name; by the id if there is none.
    Username,
}

/// Whether `/demo` shows a session that people can try.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DemoPolicy {
    /// Only if `public_url` is on this machine.
    Auto,
    Always,
    Never,
}

/// PEM files for the TLS of a port.
#[derive(Debug, Clone)]
pub struct TlsFiles {
    pub cert: PathBuf,
    pub key: PathBuf,
}

#[derive(Debug, Clone)]
pub struct ClusterConfig {
    /// Address for other nodes; `None`: off.
    pub listen: Option<SocketAddr>,
    /// `host:port` at which other nodes reach this one; `None`: the address of `listen`.
    pub advertise: Option<String>,
    /// How operators call this node. Never a number.
    pub name: String,
    /// How long a node may still accept a revoked session.
    pub max_staleness: Duration,
    /// How much longer a node accepts sessions while no leader answers.
    pub stale_reads: Duration,
}

#[derive(Debug, Clone)]
pub struct RedisConfig {
    /// Address to listen on; `None`: off.
    pub listen: Option<ListenAddress>,
    /// Address of the Sentinel port; `None`: off.
    pub sentinel_listen: Option<ListenAddress>,
    /// `host:port` at which apps reach the Redis port; see [`Config::host_for_apps`].
    pub advertise: Option<String>,
    /// Balancers, which carry the connections of many apps.
    pub trusted_proxies: Vec<IpNet>,
    /// Password of the user `default`, who can access all keys. `None`: if only this machine can
    /// connect, clients need no password until the first app is added.
    pub password: Option<Secret>,
    /// How long a late write cannot restore a session that an app deleted.
    pub delete_guard: Duration,
    pub reads: RedisReadMode,
    pub tls: Option<TlsFiles>,
}

/// Consistency of reads at the Redis port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RedisReadMode {
    /// A read sees every write that was acknowledged before.
    Fresh,
    /// A read uses the data of this node, which is at most `max_staleness` old.
    LocalReplica,
}

#[derive(Debug, Clone)]
pub struct SessionConfig {
    /// `auto` or a name; see [`SessionConfig::cookie_name`].
    pub cookie: String,
    /// Domain of the cookie, without a leading dot.
    pub domain: Option<String>,
    /// The first signs, all verify; empty: one is generated at the first start.
    pub secrets: Vec<Secret>,
    pub idle: Duration,
    /// Absolute lifetime.
    pub lifetime: Duration,
    /// Absolute lifetime with "remember me".
    pub remember: Duration,
    pub prefix: String,
    pub per_user_max: u32,
    /// Maximum bytes of all entries.
    pub memory_max: u64,
}

impl SessionConfig {
    /// The name of the session cookie. The prefixes `__Host-` and `__Secure-` make browsers reject
    /// insecure cookies.
    pub fn cookie_name(&self, public_url: &Origin) -> &str {
        match (self.cookie.as_str(), public_url.is_https(), &self.domain) {
            ("auto", true, None) => "__Host-sojourn",
            ("auto", true, Some(_)) => "__Secure-sojourn",
            ("auto", false, _) => "sojourn",
            (name, ..) => name,
        }
    }
}

/// Who can create an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SignupPolicy {
    /// Everyone.
    Open,
    /// People with an invitation.
    Invite,
    /// People with an invitation, but errors do not mention invitations.
    Closed,
}

/// Who must have a second factor. Until they add one, they count as signed in only on the pages
/// that do so.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MfaPolicy {
    /// Users may add one, but need none.
    Optional,
    Admins,
    /// All users.
    Required,
}

/// Whether people choose a user name when they create their account.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub enum UsernamePolicy {
    #[default]
    Off,
    Optional,
    Required,
}

#[derive(Debug, Clone)]
pub struct AccountConfig {
    pub signup: SignupPolicy,
    /// Minimum length of a password, in code points.
    pub password_min: usize,
    /// Whether users who sign up are approved immediately.
    pub auto_approve: bool,
    pub mfa: MfaPolicy,
    pub signup_username: UsernamePolicy,
    /// Sorted by name.
    pub attributes: Vec<AttributeConfig>,
}

#[derive(Debug, Clone)]
pub struct MetricsConfig {
    /// Address to listen on; `None`: off.
    pub listen: Option<SocketAddr>,
}

impl Config {
    /// Reads and checks all settings.
    ///
    /// # Errors
    /// All problems of the settings.
    pub fn load(sources: &SettingsSources) -> Result<Self, SettingsProblems> {
        Settings::merge(sources)?.validate()
    }

    /// Converts the values to their types. An invalid one is a problem, and has its default.
    fn read(sources: Arc<layers::MergedSettings>) -> (Self, Vec<SettingsProblem>) {
        let mut read = read::SettingsReader::new(&sources);
        let (apps, rules_of_apps) = apps::read_apps(&sources, &mut read.problems);
        groups::check_groups(&sources, &mut read.problems);
        let mut config = Self {
            data: read.path("data"),
            secret: read.optional_secret("secret"),
            public_url: read.origin("public_url"),
            access: access::read_rules(&sources, rules_of_apps, &mut read.problems),
            providers: read.providers("providers"),
            web: read_web(&mut read, &apps),
            apps,
            cluster: read_cluster(&mut read),
            redis: read_redis(&mut read),
            sessions: read_sessions(&mut read),
            users: read_users(&mut read),
            mail: read_mail(&mut read),
            outbound_ca: read.optional_path("outbound.ca_file"),
            branding: read_branding(&mut read),
            backup: read_backup(&mut read),
            metrics: MetricsConfig {
                listen: read.optional_address("metrics.listen"),
            },
            is_public_url_derived: read.source_of("public_url") == layers::DEFAULTS,
            sources: sources.clone(),
        };
        config.derive_public_url(config.web.listen);
        (config, read.problems)
    }

    pub fn cookie_name(&self) -> &str {
        self.sessions.cookie_name(&self.public_url)
    }

    /// Derives `public_url` from the actual address of the HTTP port, unless the operator set it.
    pub fn derive_public_url(&mut self, address: SocketAddr) {
        self.web.listen = address;
        if self.is_public_url_derived {
            let scheme = if self.web.tls.is_some() {
                "https"
            } else {
                "http"
            };
            self.public_url = Origin::from_listen_address(scheme, address);
        }
    }
}

/// Merged values of all sources, before they are checked.
pub struct Settings(Arc<layers::MergedSettings>);

impl Settings {
    /// Merges all sources.
    ///
    /// # Errors
    /// All unreadable files, unknown keys and unknown variables.
    pub fn merge(sources: &SettingsSources) -> Result<Self, SettingsProblems> {
        sources.merge().map(|merged| Self(Arc::new(merged)))
    }

    /// Converts the settings to their types and checks them.
    ///
    /// # Errors
    /// All invalid values.
    pub fn validate(&self) -> Result<Config, SettingsProblems> {
        let (config, mut problems) = Config::read(self.0.clone());
        if problems.is_empty() {
            problems = check::check_settings(&config);
        }
        if problems.is_empty() {
            Ok(config)
        } else {
            Err(SettingsProblems(problems))
        }
    }

    /// All settings as TOML with comments, without secrets.
    ///
    /// # Errors
    /// All invalid values.
    pub fn to_toml(&self) -> Result<String, SettingsProblems> {
        Ok(print::settings_to_toml(&self.0, &self.validate()?))
    }

    /// A settings file to start from: every setting with its default, as a comment.
    pub fn defaults_to_toml() -> String {
        print::defaults_to_toml()
    }

    /// All settings as rows for JSON, without secrets.
    ///
    /// # Errors
    /// All invalid values.
    pub fn to_rows(&self) -> Result<Vec<PrintedSetting>, SettingsProblems> {
        Ok(print::settings_to_rows(&self.0, &self.validate()?))
    }
}

fn read_tls(read: &mut read::SettingsReader<'_>, names: [&'static str; 2]) -> Option<TlsFiles> {
    let problems_before = read.problems.len();
    let [cert, key] = names.map(|name| read.optional_path(name));
    if cert.is_some() != key.is_some() && read.problems.len() == problems_before {
        let (set, missing) = if cert.is_some() {
            (names[0], names[1])
        } else {
            (names[1], names[0])
        };
        let message = format!(
            "{set} (from {}) is set, but {missing} is not",
            read.source_of(set)
        );
        read.problems
            .push(SettingsProblem::new(message, "TLS needs both files"));
    }
    cert.zip(key).map(|(cert, key)| TlsFiles { cert, key })
}

fn read_redis(read: &mut read::SettingsReader<'_>) -> RedisConfig {
    RedisConfig {
        listen: read.optional_parsed("redis.listen", ListenAddress::parse),
        sentinel_listen: read.optional_parsed("redis.sentinel_listen", ListenAddress::parse_tcp),
        advertise: read.optional_host_port("redis.advertise"),
        trusted_proxies: read.networks("redis.trusted_proxies"),
        password: read.optional_password("redis.password"),
        delete_guard: read.duration("redis.delete_guard"),
        reads: if read.text("redis.reads") == "local" {
            RedisReadMode::LocalReplica
        } else {
            RedisReadMode::Fresh
        },
        tls: read_tls(read, ["redis.tls_cert", "redis.tls_key"]),
    }
}

fn read_web(read: &mut read::SettingsReader<'_>, apps: &[AppConfig]) -> WebConfig {
    let mut redirect_domains = read.host_patterns("web.redirect_domains");
    // an app with a callback returns through OpenID Connect
    let behind_proxy = apps
        .iter()
        .filter(|app| app.connection.callbacks.is_empty());
    redirect_domains.extend(behind_proxy.filter_map(AppConfig::redirect_domain));
    let tls = read_tls(read, ["web.tls_cert", "web.tls_key"]);
    WebConfig {
        listen: read.address("web.listen"),
        trusted_proxies: read.networks("web.trusted_proxies"),
        redirect_domains,
        tls,
        demo: match read.flag_or_auto("web.demo") {
            None => DemoPolicy::Auto,
            Some(true) => DemoPolicy::Always,
            Some(false) => DemoPolicy::Never,
        },
        remote_user: if read.text("web.remote_user") == "username" {
            RemoteUser::Username
        } else {
            RemoteUser::Id
        },
    }
}

fn read_cluster(read: &mut read::SettingsReader<'_>) -> ClusterConfig {
    let advertise = read.optional_host_port("cluster.advertise");
    let name = read.optional_parsed("cluster.name", node_name::parse_node_name);
    ClusterConfig {
        listen: read.optional_address("cluster.listen"),
        name: name.unwrap_or_else(|| node_name::default_node_name(advertise.as_deref())),
        advertise,
        max_staleness: read.duration("cluster.max_staleness"),
        stale_reads: read.duration("cluster.stale_reads"),
    }
}

fn read_sessions(read: &mut read::SettingsReader<'_>) -> SessionConfig {
    SessionConfig {
        cookie: read.text("sessions.cookie"),
        domain: read.optional_domain("sessions.domain"),
        secrets: read.secrets("sessions.secrets"),
        idle: read.duration("sessions.idle"),
        lifetime: read.duration("sessions.lifetime"),
        remember: read.duration("sessions.remember"),
        prefix: read.text("sessions.prefix"),
        per_user_max: u32::try_from(read.number("sessions.per_user_max")).unwrap_or(u32::MAX),
        memory_max: read.size("sessions.memory_max"),
    }
}

fn read_users(read: &mut read::SettingsReader<'_>) -> AccountConfig {
    let signup = match read.text("users.signup").as_str() {
        "open" => SignupPolicy::Open,
        "invite" => SignupPolicy::Invite,
        _ => SignupPolicy::Closed,
    };
    let mfa = match read.text("users.mfa").as_str() {
        "optional" => MfaPolicy::Optional,
        "admins" => MfaPolicy::Admins,
        _ => MfaPolicy::Required,
    };
    let signup_username = match read.text("users.signup_username").as_str() {
        "optional" => UsernamePolicy::Optional,
        "required" => UsernamePolicy::Required,
        _ => UsernamePolicy::Off,
    };
    let password_min = usize::try_from(read.number("users.password_min")).unwrap_or(usize::MAX);
    AccountConfig {
        signup,
        password_min,
        auto_approve: read.flag("users.auto_approve"),
        mfa,
        signup_username,
        attributes: read.attributes("attributes"),
    }
}

fn read_mail(read: &mut read::SettingsReader<'_>) -> Option<MailConfig> {
    let problems_before = read.problems.len();
    let smtp = read.optional_parsed("mail.smtp", mail::parse_smtp_url);
    let from = read.optional_parsed("mail.from", mail::parse_sender);
    if smtp.is_some() && from.is_none() && read.problems.len() == problems_before {
        let message = format!(
            "mail.smtp (from {}) is set, but mail.from is not",
            read.source_of("mail.smtp")
        );
        read.problems.push(SettingsProblem::new(
            message,
            "set the sender: from = \"Example <id@example.com>\"",
        ));
    }
    smtp.zip(from).map(|(smtp, from)| MailConfig { smtp, from })
}

fn read_branding(read: &mut read::SettingsReader<'_>) -> BrandingConfig {
    BrandingConfig {
        name: read.parsed("branding.name", branding::parse_name),
        logo: read.logo("branding.logo"),
        logo_dark: read.logo("branding.logo_dark"),
        accent: read.optional_parsed("branding.accent", color::parse_color),
        support: read.optional_parsed("branding.support", branding::parse_contact),
        privacy: read.optional_parsed("branding.privacy", branding::parse_url),
        terms: read.optional_parsed("branding.terms", branding::parse_url),
    }
}

fn read_backup(read: &mut read::SettingsReader<'_>) -> BackupConfig {
    BackupConfig {
        folder: read.optional_path("backup.folder"),
        schedule: read.backup_schedule("backup.at"),
        keep: usize::try_from(read.number("backup.keep")).unwrap_or(usize::MAX),
        recipients: read.backup_recipients("backup.recipients"),
        command: Some(read.text("backup.command")).filter(|command| !command.trim().is_empty()),
    }
}
