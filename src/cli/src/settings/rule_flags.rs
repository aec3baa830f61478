//! The flags of `settings allow`, `app add` and `app set` for a rule's conditions, keys, guest links, agents,
//! device tokens, machines and signed identity.
//!
//! A member that no flag names keeps its value, so that a change of the groups never drops a condition.

use clap::Args;
use sojourn_control::protocol::OptionsEdit;

use crate::terminal::headings;

/// The ids of these flags in clap, which are also the keys of a rule.
pub(crate) const RULE_FLAGS: [&str; 11] = [
    "factor",
    "max_age",
    "networks",
    "public_networks",
    "keys",
    "passes",
    "agents",
    "device_tokens",
    "clients",
    "sign",
    "exempt",
];

#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(crate) struct RuleFlags {
    /// 2: require MFA, with a passkey or a TOTP code; 1: do not, even if the apps and rules around it do
    #[arg(long, value_name = "1|2", value_parser = clap::value_parser!(u8).range(1..=2), help_heading = headings::ACCESS)]
    factor: Option<u8>,
    /// Require an authentication within this time, such as 15m; '' for any time, whatever the apps and rules around it say
    #[arg(long, value_name = "DURATION", help_heading = headings::ACCESS)]
    max_age: Option<String>,
    /// Allow access only from these networks, separated by commas; '' for anywhere, whatever the apps and rules around it say
    #[arg(long, value_name = "NETWORKS", help_heading = headings::ACCESS)]
    networks: Option<String>,
    /// What not to take from the apps and rules around it, separated by commas: factor, max_age, networks, or paths for the rules of wildcards for paths; '' ends all exemptions
    #[arg(long, value_name = "NAMES", help_heading = headings::ACCESS)]
    exempt: Option<String>,
    /// Allow access from these networks without sign-in, separated by commas; '' removes them
    #[arg(long, value_name = "NETWORKS", help_heading = headings::ACCESS)]
    public_networks: Option<String>,
    /// Accept the keys of allowed users
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::CREDENTIALS)]
    keys: Option<bool>,
    /// Accept the guest links of allowed users
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::CREDENTIALS)]
    passes: Option<bool>,
    /// Accept the AI agents of allowed users, for an MCP server
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::CREDENTIALS)]
    agents: Option<bool>,
    /// Accept tokens from the device flow that allowed users have approved for this host
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::CREDENTIALS)]
    device_tokens: Option<bool>,
    /// Allow these service accounts, separated by commas; '' removes them
    #[arg(long, value_name = "APPS", help_heading = headings::CREDENTIALS)]
    clients: Option<String>,
    /// Send the service a signed identity in Remote-Jwt
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::CREDENTIALS)]
    sign: Option<bool>,
}

impl RuleFlags {
    pub(crate) fn to_edit(&self) -> OptionsEdit {
        OptionsEdit {
            second_factor: self.factor.map(|factors| factors == 2),
            max_age: self.max_age.clone(),
            networks: self.networks.as_deref().map(to_list),
            public_networks: self.public_networks.as_deref().map(to_list),
            keys: self.keys,
            passes: self.passes,
            agents: self.agents,
            device_tokens: self.device_tokens,
            clients: self.clients.as_deref().map(to_list),
            sign: self.sign,
            exempt: self.exempt.as_deref().map(to_list),
        }
    }
}

fn to_list(text: &str) -> Vec<String> {
    let items = text.split(',').filter(|_| !text.is_empty());
    items.map(|item| item.trim().to_owned()).collect()
}
