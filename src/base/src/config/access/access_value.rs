//! Access value: the typed value of one aspect, such as `factor = 2`, and its JSON form.

use std::collections::BTreeSet;

use serde_json::{Map, Value as Json, json};

use super::aspect::Aspect;
use super::policy::Policy;
use super::rule_options::{RuleOptions, format_max_age, read_flag};
use crate::config::parse::network::Network;
use crate::config::problem::SettingsProblem;
use crate::config::value::as_texts;

/// What an app or a rule sets for one [`Aspect`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AccessValue {
    /// Sorted. Without any, every approved user passes.
    Groups(Vec<String>),
    SecondFactor(bool),
    MaxAgeSecs(Option<u32>),
    Networks(Vec<Network>),
    PublicNetworks(Vec<Network>),
    Keys(bool),
    Passes(bool),
    Agents(bool),
    DeviceTokens(bool),
    Clients(Vec<String>),
    Sign(bool),
    /// A stored value such as `factor = 3`. It may be meant as a restriction, so it closes the app.
    Invalid(Aspect, Json),
}

impl AccessValue {
    /// The value in a policy with these options.
    pub(crate) fn of(aspect: Aspect, policy: &Policy, options: &RuleOptions) -> Self {
        match aspect {
            Aspect::Groups => Self::Groups(policy.groups().map(str::to_owned).collect()),
            Aspect::Factor => Self::SecondFactor(options.demand.second_factor),
            Aspect::MaxAge => Self::MaxAgeSecs(options.demand.max_age_secs),
            Aspect::Networks => Self::Networks(options.networks.clone()),
            Aspect::PublicNetworks => Self::PublicNetworks(options.public_networks.clone()),
            Aspect::Keys => Self::Keys(options.keys),
            Aspect::Passes => Self::Passes(options.passes),
            Aspect::Agents => Self::Agents(options.agents),
            Aspect::DeviceTokens => Self::DeviceTokens(options.device_tokens),
            Aspect::Clients => Self::Clients(options.clients.clone()),
            Aspect::Sign => Self::Sign(policy.signs),
        }
    }

    /// Reads a value as the settings write it. Its spelling is lost: `60m` equals `1h`.
    pub fn from_json(aspect: Aspect, json: &Json) -> Self {
        Self::parse(aspect, json).unwrap_or_else(|_| Self::Invalid(aspect, json.clone()))
    }

    /// # Errors
    /// What is wrong with an option. Invalid groups are no error here, because the app's reader reports them.
    pub(crate) fn parse(aspect: Aspect, json: &Json) -> Result<Self, SettingsProblem> {
        if aspect == Aspect::Groups {
            let Some(names) = as_texts(json) else {
                return Ok(Self::Invalid(aspect, json.clone()));
            };
            let sorted = BTreeSet::from_iter(names).into_iter();
            return Ok(Self::Groups(sorted.map(str::to_owned).collect()));
        }
        // an app may write `networks = []`, which a rule expresses by leaving it out
        let mut rule = Map::new();
        if *json != aspect.empty() {
            rule.insert(aspect.name().to_owned(), json.clone());
        }
        let policy = Policy {
            signs: read_flag(&rule, Aspect::Sign.name())?,
            ..Policy::everyone()
        };
        Ok(Self::of(aspect, &policy, &RuleOptions::read(&rule)?))
    }

    pub fn to_json(&self) -> Json {
        match self {
            Self::Groups(names) | Self::Clients(names) => json!(names),
            Self::SecondFactor(false) => json!(1),
            Self::SecondFactor(true) => json!(2),
            Self::MaxAgeSecs(secs) => secs.map(format_max_age).unwrap_or_default().into(),
            Self::Networks(networks) | Self::PublicNetworks(networks) => {
                networks.iter().map(Network::to_string).collect()
            }
            Self::Keys(is_on)
            | Self::Passes(is_on)
            | Self::Agents(is_on)
            | Self::DeviceTokens(is_on)
            | Self::Sign(is_on) => json!(is_on),
            Self::Invalid(_, json) => json.clone(),
        }
    }

    pub fn aspect(&self) -> Aspect {
        match self {
            Self::Groups(_) => Aspect::Groups,
            Self::SecondFactor(_) => Aspect::Factor,
            Self::MaxAgeSecs(_) => Aspect::MaxAge,
            Self::Networks(_) => Aspect::Networks,
            Self::PublicNetworks(_) => Aspect::PublicNetworks,
            Self::Keys(_) => Aspect::Keys,
            Self::Passes(_) => Aspect::Passes,
            Self::Agents(_) => Aspect::Agents,
            Self::DeviceTokens(_) => Aspect::DeviceTokens,
            Self::Clients(_) => Aspect::Clients,
            Self::Sign(_) => Aspect::Sign,
            Self::Invalid(aspect, _) => *aspect,
        }
    }

    /// Whether a complete rule has this value without naming it, such as `factor = 1` or `groups = []`.
    pub fn is_empty(&self) -> bool {
        match self {
            Self::Groups(names) | Self::Clients(names) => names.is_empty(),
            Self::MaxAgeSecs(secs) => secs.is_none(),
            Self::Networks(networks) | Self::PublicNetworks(networks) => networks.is_empty(),
            Self::SecondFactor(is_on)
            | Self::Keys(is_on)
            | Self::Passes(is_on)
            | Self::Agents(is_on)
            | Self::DeviceTokens(is_on)
            | Self::Sign(is_on) => !is_on,
            Self::Invalid(..) => false,
        }
    }

    /// Whether fewer requests may pass than with an inherited value, as with `factor = 2` or `keys = false`.
    pub fn restricts(&self) -> bool {
        match self.aspect() {
            Aspect::Groups | Aspect::Factor | Aspect::MaxAge | Aspect::Networks => !self.is_empty(),
            Aspect::PublicNetworks
            | Aspect::Keys
            | Aspect::Passes
            | Aspect::Agents
            | Aspect::DeviceTokens
            | Aspect::Clients => self.is_empty(),
            Aspect::Sign => false,
        }
    }
}
