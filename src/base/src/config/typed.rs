//! Typed: the settings of a node as the rest of the program uses them.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::access::AccessRule;
use super::dev_options::DevOptions;
use super::load::written::WrittenSettings;
use super::parse::listen_address::ListenAddress;
use super::parse::origin::Origin;
use super::parse::outbound_proxy::OutboundProxy;
use super::parse::secret::Secret;
use super::sections::acme::AcmeConfig;
use super::sections::activity::ActivityConfig;
use super::sections::agents::AgentsConfig;
use super::sections::alerts::AlertsConfig;
use super::sections::apps::AppConfig;
use super::sections::attributes::AttributeConfig;
use super::sections::backup::BackupConfig;
use super::sections::branding::BrandingConfig;
use super::sections::languages::LanguageConfig;
use super::sections::ldap::LdapConfig;
use super::sections::mail::MailConfig;
use super::sections::providers::ProviderConfig;
use super::sections::proxy::ProxyConfig;

/// All settings of a node, typed and checked.
#[derive(Debug, Clone)]
pub struct Config {
    pub data: PathBuf,
    /// Secret of the cluster; `None`: generated at the first start.
    pub secret: Option<Secret>,
    pub public_url: Origin,
    /// The written rules. In the settings that a node uses, the entries of apps are among them.
    pub access: Vec<AccessRule>,
    pub providers: Vec<ProviderConfig>,
    /// The directory, which is not among the `providers`.
    pub ldap: Option<LdapConfig>,
    /// Sorted by name.
    pub apps: Vec<AppConfig>,
    pub web: WebConfig,
    pub acme: AcmeConfig,
    pub proxy: ProxyConfig,
    pub cluster: ClusterConfig,
    pub redis: RedisConfig,
    pub sessions: SessionConfig,
    pub users: AccountConfig,
    /// `None`: no mails.
    pub mail: Option<MailConfig>,
    pub alerts: AlertsConfig,
    pub agents: AgentsConfig,
    pub activity: ActivityConfig,
    /// PEM file with certificate authorities that count for outgoing connections, besides the
    /// public ones.
    pub outbound_ca: Option<PathBuf>,
    pub outbound_proxy: Option<OutboundProxy>,
    /// Whether webhooks go only to this machine. No setting turns it on; `sojourn dev` does.
    pub calls_only_loopback: bool,
    pub branding: BrandingConfig,
    pub languages: LanguageConfig,
    pub backup: BackupConfig,
    pub metrics: MetricsConfig,
    /// Whether only commands and files can change shared settings.
    pub is_locked: bool,
    /// `None` on every node but that of `sojourn dev`.
    pub development: Option<DevOptions>,
    pub(super) is_public_url_derived: bool,
    /// The file, variables and flags of this node.
    pub(super) sources: Arc<WrittenSettings>,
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
    pub tls: Option<TlsFiles>,
    /// Whether this node serves the cluster's ACME certificates. Never together with `tls`.
    pub acme: bool,
    /// Address that redirects plain HTTP to HTTPS; `None`: off.
    pub redirect_listen: Option<SocketAddr>,
    pub demo: DemoPolicy,
    pub remote_user: RemoteUser,
}

impl WebConfig {
    /// Whether the HTTP port uses TLS, with files or by ACME.
    pub fn has_tls(&self) -> bool {
        self.acme || self.tls.is_some()
    }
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
    /// Whether the operator has chosen `name`.
    pub is_name_explicit: bool,
    /// Further addresses at which members may be.
    pub peers: Vec<String>,
    /// Whether the HTTPS port passes the connections of nodes to the cluster port.
    pub accepts_on_https: bool,
    pub uses_outbound_proxy: bool,
    /// The longest round trip between two voters.
    pub round_trip: Duration,
    /// How long a node may still accept a revoked session.
    pub max_staleness: Duration,
    /// How much longer a node accepts sessions while no leader answers.
    pub stale_reads: Duration,
    /// The same on a permanent learner, if it is longer.
    pub edge_stale_reads: Duration,
    /// After which silence the leader removes a member; zero: never.
    pub remove_after: Duration,
}

#[derive(Debug, Clone)]
pub struct RedisConfig {
    /// Address to listen on; `None`: off, or `auto`.
    pub listen: Option<ListenAddress>,
    /// With `auto`: where the node listens for apps with a namespace, while there are any.
    pub automatic: Option<ListenAddress>,
    /// Address of the Sentinel port; `None`: off.
    pub sentinel_listen: Option<ListenAddress>,
    /// `host:port` at which apps reach the Redis port; see [`Config::host_for_apps`].
    pub advertise: Option<String>,
    /// Balancers, which carry the connections of many apps.
    pub trusted_proxies: Vec<IpNet>,
    /// Password of the user `default`, who can access all keys outside namespaces. `None`: if only this
    /// machine can connect, clients need no password until the first app is added.
    pub password: Option<Secret>,
    /// How long a late write cannot restore a session that an app deleted.
    pub delete_guard: Duration,
    /// Prefixes of sessions among the keys that no app has.
    pub session_prefixes: Vec<String>,
    pub reads: RedisReadMode,
    pub tls: Option<TlsFiles>,
}

impl RedisConfig {
    /// Where an app on this machine connects: a host and a port, or a path. If the port is off, it is the
    /// address of a connector.
    pub fn address_for_apps(&self) -> String {
        if let Some(automatic) = &self.automatic {
            return automatic.to_string();
        }
        match (&self.advertise, &self.listen) {
            (_, Some(socket @ ListenAddress::Unix(_))) => socket.to_string(),
            (Some(advertised), _) => advertised.clone(),
            (None, Some(ListenAddress::Tcp(address))) if address.ip().is_unspecified() => {
                format!("127.0.0.1:{}", address.port())
            }
            (None, Some(address)) => address.to_string(),
            (None, None) => ListenAddress::AUTOMATIC_REDIS.to_string(),
        }
    }

    /// Whether apps use TLS at that address. A connector has none.
    fn has_tls_for_apps(&self) -> bool {
        let has_port =
            self.listen.is_some() || self.automatic.is_some() || self.advertise.is_some();
        self.tls.is_some() && has_port
    }

    /// Names of apps and generated passwords need no escapes, but a chosen password may.
    pub fn url(&self, app: &str, password: &str) -> String {
        const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
        let password = utf8_percent_encode(password, ESCAPED);
        let scheme = match (&self.listen, &self.tls) {
            (Some(ListenAddress::Unix(_)), _) => "unix",
            _ if self.has_tls_for_apps() => "rediss",
            _ => "redis",
        };
        format!("{scheme}://{app}:{password}@{}", self.address_for_apps())
    }
}

/// Consistency of reads at the Redis port.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RedisReadMode {
    /// A read sees every write that was acknowledged before.
    Fresh,
    /// The same, with read leases even on a virtual machine.
    Leased,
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
    pub remember_by_default: bool,
    /// Whether sign-ins at this node must outlast an outage. Unlike the rest, it is not cluster-wide.
    pub remember_here: bool,
    pub prefix: String,
    pub per_user_max: u32,
    /// Maximum bytes of all entries.
    pub memory_max: u64,
}

impl SessionConfig {
    /// Whether "Stay signed in" is selected at this node until the user turns it off.
    pub fn preselects_remember(&self) -> bool {
        self.remember_by_default || self.remember_here
    }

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
    pub stranger_emails_per_hour: u32,
    /// Sorted by name.
    pub attributes: Vec<AttributeConfig>,
}

#[derive(Debug, Clone)]
pub struct MetricsConfig {
    /// Address to listen on; `None`: off.
    pub listen: Option<SocketAddr>,
}

impl Config {
    /// The HTTP proxy through which this node connects to other nodes.
    pub fn proxy_to_nodes(&self) -> Option<Arc<OutboundProxy>> {
        let proxy = self.outbound_proxy.clone()?;
        self.cluster.uses_outbound_proxy.then(|| Arc::new(proxy))
    }

    pub fn cookie_name(&self) -> &str {
        self.sessions.cookie_name(&self.public_url)
    }

    /// Derives `public_url` from the actual address of the HTTP port, unless the operator set it.
    pub fn derive_public_url(&mut self, address: SocketAddr) {
        self.web.listen = address;
        if self.is_public_url_derived {
            let scheme = if self.web.has_tls() { "https" } else { "http" };
            self.public_url = Origin::from_listen_address(scheme, address);
            if let Some(options) = &self.development {
                self.public_url.set_host(options.host_of_pages());
            }
        }
    }
}
