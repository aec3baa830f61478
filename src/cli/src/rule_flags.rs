//! The flags of `sojourn settings allow` for a rule's conditions, keys, guest links, agents, machines and signed
//! identity.
//!
//! A member that no flag names keeps its value, so that a change of the groups never drops a condition.

use clap::Args;
use serde_json::{Map, Value as Json};
use sojourn_base::config::Policy;

#[derive(Debug, Args)]
pub(super) struct RuleFlags {
    /// 2: require a passkey or a TOTP code; 1: do not
    #[arg(long, value_name = "1|2", value_parser = clap::value_parser!(u8).range(1..=2))]
    factor: Option<u8>,
    /// Require an authentication within this time, such as 15m; '' removes the condition
    #[arg(long, value_name = "DURATION")]
    max_age: Option<String>,
    /// Allow access only from these networks, separated by commas; '' removes the condition
    #[arg(long, value_name = "NETWORKS")]
    networks: Option<String>,
    /// Allow access from these networks without sign-in, separated by commas; '' removes them
    #[arg(long, value_name = "NETWORKS")]
    public_networks: Option<String>,
    /// Accept the keys of allowed users
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    keys: Option<bool>,
    /// Accept the guest links of allowed users
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    passes: Option<bool>,
    /// Accept the AI agents of allowed users, for an MCP server
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    agents: Option<bool>,
    /// Allow these machines, separated by commas; '' removes them
    #[arg(long, value_name = "APPS")]
    clients: Option<String>,
    /// Send the service a signed identity in Remote-Jwt
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    sign: Option<bool>,
}

impl RuleFlags {
    /// The members of the rule's table. `present` is the table of the rule that it replaces, or null. A public
    /// rule keeps only `sign`, and one without people also `clients` and their `networks`.
    pub(super) fn to_members(&self, present: &Json, people: &Policy) -> Map<String, Json> {
        let flags = [
            ("factor", self.factor.map(Json::from)),
            ("max_age", self.max_age.as_deref().map(to_text)),
            ("networks", self.networks.as_deref().map(to_list)),
            (
                "public_networks",
                self.public_networks.as_deref().map(to_list),
            ),
            ("keys", self.keys.map(Json::from)),
            ("passes", self.passes.map(Json::from)),
            ("agents", self.agents.map(Json::from)),
            ("clients", self.clients.as_deref().map(to_list)),
            ("sign", self.sign.map(Json::from)),
        ];
        let is_kept = |key: &str| match key {
            "sign" => true,
            "clients" => !people.is_public(),
            "networks" if people.is_clients_only() => self.clients.as_deref() != Some(""),
            _ => !people.is_public() && !people.is_clients_only(),
        };
        let mut members = Map::new();
        for (key, flag) in flags {
            let kept = present.get(key).filter(|_| is_kept(key));
            if let Some(value) = flag.or(kept.cloned()).filter(|it| !it.is_null()) {
                members.insert(key.to_owned(), value);
            }
        }
        members
    }
}

fn to_text(text: &str) -> Json {
    Some(text).filter(|it| !it.is_empty()).into()
}

fn to_list(text: &str) -> Json {
    let items = || text.split(',').map(str::trim).collect::<Vec<_>>();
    (!text.is_empty()).then(items).into()
}
