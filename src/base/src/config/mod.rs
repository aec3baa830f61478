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
//!    for the built-in `proxy` and for `acme`. `downgrade` lists what older releases would refuse.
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
//! - **Files and variables are read once, at start,** also those of secrets (`secret_files`). No other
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
mod access_value;
mod acme;
mod activity;
mod advertised_host;
mod agents;
mod alerts;
mod apps;
mod aspect;
mod assemble;
mod attributes;
mod backup;
mod branding;
mod certificate;
mod check;
mod check_hosts;
mod client_urls;
mod color;
mod coverage;
mod dev_options;
mod development;
mod digests;
mod downgrade;
mod environment;
mod fingerprint;
mod groups;
mod kind;
mod languages;
mod ldap;
mod listen_address;
mod load;
mod mail;
mod nesting;
mod network;
mod node_name;
mod origin;
mod outbound_proxy;
mod own_access;
mod own_values;
mod pem;
mod policy;
mod print;
mod problem;
mod providers;
mod proxy;
mod read;
mod rule_options;
mod schema;
mod secret;
mod settings_file;
mod sources;
mod spelling;
mod table_reader;
mod target;
#[cfg(test)]
mod tests;
mod text_file;
mod typed;
mod units;
mod value;
mod value_key;
mod values;
mod via;
mod webhook;
mod written;

pub use access::{AccessRule, find_contradictions};
pub use access_value::AccessValue;
pub use acme::{AcmeConfig, DnsCommand};
pub use activity::ActivityConfig;
pub use agents::{
    AgentCallbacks, AgentsConfig, check_agent_callback, is_own_callback, split_loopback,
};
pub use alerts::AlertsConfig;
pub use apps::{AppConfig, AppConnection, WholeHost, start_pages};
pub use aspect::Aspect;
pub use attributes::{AttributeConfig, ClaimType};
pub use backup::{BackupConfig, BackupRecipient, BackupSchedule};
pub use branding::{BrandingConfig, Logo, LogoSource};
pub use certificate::{read_authority_and_serial, read_validity};
pub use client_urls::{check_redirect_uri, has_own_scheme};
pub use color::{AccentShades, Color, Theme};
pub use dev_options::{DEV_APP, DevOptions};
pub use digests::SettingDigest;
pub use fingerprint::Fingerprint;
pub use kind::{Collection, ValueKind};
pub use languages::{LanguageConfig, ReplacedText};
pub use ldap::{LdapConfig, LdapKind};
pub use listen_address::ListenAddress;
pub use load::Settings;
pub use mail::{MailConfig, SmtpOauth, SmtpOptions, StartTls};
pub use network::Network;
pub use origin::{Origin, is_local_url, parse_server_url, web_origin};
pub use outbound_proxy::OutboundProxy;
pub use own_access::OwnAccess;
pub use own_values::OwnValues;
pub use pem::{read_certificates, read_private_key};
pub use policy::{
    Condition, PUNYCODE_PREFIX, Permit, Policy, Who, encode_group_name, group_name_error,
    split_groups,
};
pub use print::PrintedSetting;
pub use problem::{
    HIDDEN_VALUE, SettingsProblem, SettingsProblems, hide_url_credentials, is_plausible_name,
};
pub use providers::{ProviderConfig, ProviderKind};
pub use proxy::{ProxyConfig, ProxyRoute};
pub use rule_options::{Demand, RuleOptions};
pub use schema::{AppRole, Member, RULE_OPTIONS, Setting};
pub use secret::{Secret, hide_secrets, is_valid_app_secret};
pub use settings_file::SettingsFile;
pub use sources::SettingsSources;
pub use target::{Site, Target, is_at_or_below};
pub use text_file::{decode_text, read_secret_file};
pub use typed::{
    AccountConfig, ClusterConfig, Config, DemoPolicy, MetricsConfig, MfaPolicy, RedisConfig,
    RedisReadMode, RemoteUser, SessionConfig, SignupPolicy, TlsFiles, UsernamePolicy, WebConfig,
};
pub use units::parse_duration_flag;
pub use value::Value;
pub use value_key::ValueKey;
pub use values::SettingValues;
pub use via::{Via, ViaNodes};
pub use webhook::WebhookConfig;
