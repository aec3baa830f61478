//! Configuration: reads, checks and prints the settings of a node.
//!
//! # Path of a setting
//!
//! 1. `sources` reads the `settings_file`, the `environment` (`SOJOURN_*`) and flags; later sources
//!    win. Unknown keys and misspelled variables are errors, so that no typo keeps a default in place.
//!    The result is `written`: `values`, each with a `value_key`, and where each came from.
//! 2. `assemble` converts them to a `typed` [`Config`]. `read` does that for single settings, and
//!    `table_reader` for `providers`, `attributes`, `groups`, `apps` and the texts of `languages`. An `access`
//!    rule is a `target` with a `policy`.
//! 3. `check` finds settings that contradict each other, and warns of unsafe ones. `check_hosts` does that
//!    for the built-in `proxy` and for `acme`.
//! 4. A node keeps its per-node settings, and submits the cluster-wide ones to the cluster
//!    (`own_values`).
//! 5. The cluster's values take steps 2 and 3 again after each change ([`Config::with_shared`]).
//!
//! `schema` lists all keys, and `kind` the values that they allow. `problem` formats errors, and `print`
//! writes the output of `sojourn config print`. `text_file`, `pem` and `certificate` read the files that
//! operators write, in all encodings of common editors. No file here imports one that imports it;
//! `tests/architecture.rs` checks that.
//!
//! # Decisions
//!
//! - **Files and variables are read once, at start,** also those of secrets. No other
//!   module reads the environment. The cost: changing a per-node setting needs a restart.
//! - **One parser.** Pages, commands and the JSON API change values in the shape of the file, and get
//!   its checks and its messages.
//! - **All problems at once.** A run reports every invalid setting with its source and a hint, not
//!   only the first.
//! - **Secrets never appear** in messages, printed settings or debug output.
//! - **Unsafe values are errors** where they would silently break security: weak cookie
//!   secrets for signing, or trust in the headers of all clients. Unencrypted ports only cause a
//!   warning, because a private network may protect them.

mod access;
mod check;
mod check_hosts;
mod coverage;
mod dev_options;
mod development;
mod digests;
mod kind;
mod load;
mod parse;
mod print;
mod problem;
mod schema;
mod sections;
#[cfg(test)]
mod tests;
mod typed;
mod value;
mod value_key;
mod values;

pub use access::access_value::AccessValue;
pub use access::aspect::Aspect;
pub use access::condition::Condition;
pub use access::exemptions::Exemptions;
pub use access::own_access::OwnAccess;
pub use access::policy::{
    EXEMPT_PATHS, PUNYCODE_PREFIX, Permit, Policy, Who, encode_group_name, group_name_error,
    split_groups,
};
pub use access::rule_options::{Demand, RuleOptions};
pub use access::target::{RuleScope, Target, is_at_or_below};
pub use access::{AccessRule, find_contradictions};
pub use dev_options::{DEV_APP, DevOptions};
pub use digests::SettingDigest;
pub use kind::{Collection, ValueKind};
pub use load::Settings;
pub use load::own_values::OwnValues;
pub use load::settings_file::SettingsFile;
pub use load::sources::SettingsSources;
pub use parse::certificate::{read_authority_and_serial, read_validity};
pub use parse::client_urls::{check_redirect_uri, has_own_scheme};
pub use parse::color::{AccentShades, Color, Theme};
pub use parse::fingerprint::Fingerprint;
pub use parse::listen_address::ListenAddress;
pub use parse::network::Network;
pub use parse::origin::{Origin, is_local_url, parse_origin, parse_server_url, web_origin};
pub use parse::outbound_proxy::OutboundProxy;
pub use parse::pem::{read_certificates, read_private_key};
pub use parse::secret::{Secret, hide_secrets, is_valid_app_secret};
pub use parse::text_file::{decode_text, read_secret_file};
pub use parse::units::parse_duration_flag;
pub use parse::via::{Via, ViaNodes};
pub use print::PrintedSetting;
pub use problem::{
    HIDDEN_VALUE, SettingsProblem, SettingsProblems, hide_url_credentials, is_plausible_name,
};
pub use schema::{AppRole, Member, Setting};
pub use sections::acme::{AcmeConfig, DnsCommand};
pub use sections::activity::ActivityConfig;
pub use sections::agents::{
    AgentCallbacks, AgentsConfig, check_agent_callback, is_own_callback, split_loopback,
};
pub use sections::alerts::AlertsConfig;
pub use sections::apps::{AppConfig, AppConnection, WholeHost, start_pages};
pub use sections::attributes::{AttributeConfig, ClaimType};
pub use sections::backup::{BackupConfig, BackupRecipient, BackupSchedule};
pub use sections::branding::{BrandingConfig, Logo, LogoSource};
pub use sections::languages::{LanguageConfig, ReplacedText};
pub use sections::ldap::{LdapConfig, LdapKind};
pub use sections::mail::{MailConfig, SmtpOauth, SmtpOptions, StartTls};
pub use sections::providers::{ProviderConfig, ProviderKind};
pub use sections::proxy::{ProxyConfig, ProxyRoute};
pub use sections::webhook::WebhookConfig;
pub use typed::{
    AccountConfig, ClusterConfig, Config, DemoPolicy, MetricsConfig, MfaPolicy, RedisConfig,
    RedisReadMode, RemoteUser, SessionConfig, SignupPolicy, TlsFiles, UsernamePolicy, WebConfig,
};
pub use value::Value;
pub use value_key::ValueKey;
pub use values::SettingValues;
