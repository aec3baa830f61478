//! Options view: the conditions of a rule, and its further ways to pass, as the API and the pages show them.

use serde::{Deserialize, Serialize};
use sojourn_base::config::{Network, RuleOptions};
use utoipa::ToSchema;

/// The conditions of a rule, and who passes besides its people.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OptionsView {
    /// Whether people need a passkey or a TOTP code: `factor = 2`.
    pub second_factor: bool,
    /// How recently people must have authenticated.
    #[schema(example = "15m", required = true)]
    pub max_age: Option<String>,
    /// People, keys, guests and service accounts pass only from these; empty: from anywhere.
    pub networks: Vec<String>,
    /// Requests from these pass without a sign-in.
    pub public_networks: Vec<String>,
    /// Whether the keys of these people pass.
    pub keys: bool,
    /// Whether their guest links pass.
    pub passes: bool,
    /// Whether the AI agents that they have allowed pass.
    #[serde(default)]
    #[schema(required = true)]
    pub agents: bool,
    /// Whether the tokens pass that they have approved for this host in the device flow. Missing if not.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub device_tokens: bool,
    /// The service accounts that pass. Missing if there are none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub clients: Vec<String>,
}

impl From<&RuleOptions> for OptionsView {
    fn from(options: &RuleOptions) -> Self {
        let texts = |networks: &[Network]| networks.iter().map(Network::to_string).collect();
        Self {
            second_factor: options.demand.second_factor,
            max_age: options.demand.max_age_text(),
            networks: texts(&options.networks),
            public_networks: texts(&options.public_networks),
            keys: options.keys,
            passes: options.passes,
            agents: options.agents,
            device_tokens: options.device_tokens,
            clients: options.clients.clone(),
        }
    }
}

impl OptionsView {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Only its conditions.
    #[must_use]
    pub fn conditions(&self) -> Self {
        Self {
            second_factor: self.second_factor,
            max_age: self.max_age.clone(),
            networks: self.networks.clone(),
            ..Self::default()
        }
    }

    /// Each option in a few words, the conditions first.
    pub fn phrases(&self) -> Vec<String> {
        let any_of = |networks: &[String]| (!networks.is_empty()).then(|| networks.join(" or "));
        let phrases = [
            self.second_factor
                .then(|| "with a second factor".to_owned()),
            self.max_age
                .as_ref()
                .map(|age| format!("authenticated within {age}")),
            any_of(&self.networks).map(|networks| format!("only from {networks}")),
            self.keys.then(|| "also with keys".to_owned()),
            self.passes.then(|| "also with guest links".to_owned()),
            self.agents.then(|| "also with AI agents".to_owned()),
            self.device_tokens
                .then(|| "also with device tokens".to_owned()),
            any_of(&self.public_networks)
                .map(|networks| format!("without a sign-in from {networks}")),
            (!self.clients.is_empty()).then(|| format!("machines: {}", self.clients.join(" and "))),
        ];
        phrases.into_iter().flatten().collect()
    }

    /// The phrases in parentheses, to follow the people whom a rule lets in; empty without options.
    pub fn suffix(&self) -> String {
        match self.phrases().as_slice() {
            [] => String::new(),
            phrases => format!(" ({})", phrases.join(", ")),
        }
    }
}
