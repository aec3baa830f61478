//! Rule options: the members of an access rule that add conditions, or further ways to pass.
//!
//! Operators write them once for a rule. `policy` spreads them over its permits, and collects them again.

use std::collections::BTreeSet;

use serde_json::{Map, Value as Json};

use super::condition::Condition;
use crate::config::kind::is_app_name;
use crate::config::parse::network::Network;
use crate::config::parse::units::{format_duration, parse_duration_flag};
use crate::config::problem::SettingsProblem;

/// Networks in one list. Forward auth compares them one by one.
const NETWORKS_MAX: usize = 256;

type Table = Map<String, Json>;

/// How a person must have authenticated.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Demand {
    pub second_factor: bool,
    pub max_age_secs: Option<u32>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RuleOptions {
    pub demand: Demand,
    /// People, keys, guests, agents and machines pass only from these. Sorted; empty: from anywhere.
    pub networks: Vec<Network>,
    /// Requests from these pass without a sign-in. Sorted.
    pub public_networks: Vec<Network>,
    pub keys: bool,
    pub passes: bool,
    pub agents: bool,
    pub device_tokens: bool,
    /// The names of the machines that pass. Sorted.
    pub clients: Vec<String>,
}

impl Demand {
    /// With less, people would be asked again before they have filled in a form.
    pub const MAX_AGE_SECS_MIN: u32 = 300;

    /// What a condition asks of the authentication.
    pub fn of(condition: &Condition) -> Self {
        Self {
            second_factor: *condition == Condition::SecondFactor,
            max_age_secs: match condition {
                Condition::AuthenticatedWithin(secs) => Some(*secs),
                Condition::SecondFactor | Condition::Network(_) => None,
            },
        }
    }

    pub fn conditions(self) -> Vec<Condition> {
        let factor = self.second_factor.then_some(Condition::SecondFactor);
        let age = self.max_age_secs.map(Condition::AuthenticatedWithin);
        factor.into_iter().chain(age).collect()
    }

    /// The demand that satisfies both.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        let ages = self.max_age_secs.into_iter().chain(other.max_age_secs);
        Self {
            second_factor: self.second_factor || other.second_factor,
            max_age_secs: ages.min(),
        }
    }

    /// `max_age` as a rule writes it, such as `15m`.
    pub fn max_age_text(self) -> Option<String> {
        self.max_age_secs.map(format_max_age)
    }
}

impl RuleOptions {
    /// Whether people need more than the right group.
    pub fn has_conditions(&self) -> bool {
        self.demand != Demand::default() || !self.networks.is_empty()
    }

    /// Its `factor`, `max_age` and `networks`.
    pub fn conditions(&self) -> Vec<Condition> {
        let mut conditions = self.demand.conditions();
        if !self.networks.is_empty() {
            conditions.push(Condition::Network(self.networks.clone()));
        }
        conditions
    }

    /// Whether a list is longer than a rule may write. The intersection of two valid lists can be.
    pub(super) fn has_too_many_networks(&self) -> bool {
        self.networks.len().max(self.public_networks.len()) > NETWORKS_MAX
    }

    /// The members of a rule's table that differ from their defaults.
    pub fn to_table(&self) -> Table {
        let list = |networks: &[Network]| {
            let texts = networks.iter().map(Network::to_string);
            (!networks.is_empty()).then(|| texts.collect::<Json>())
        };
        let members = [
            ("factor", self.demand.second_factor.then(|| 2.into())),
            ("max_age", self.demand.max_age_text().map(Json::from)),
            ("networks", list(&self.networks)),
            ("public_networks", list(&self.public_networks)),
            ("keys", self.keys.then(|| true.into())),
            ("passes", self.passes.then(|| true.into())),
            ("agents", self.agents.then(|| true.into())),
            ("device_tokens", self.device_tokens.then(|| true.into())),
            (
                "clients",
                (!self.clients.is_empty()).then(|| self.clients.clone().into()),
            ),
        ];
        let present = |(key, value): (&str, Option<Json>)| Some((key.to_owned(), value?));
        members.into_iter().filter_map(present).collect()
    }

    /// Reverses [`to_table`](Self::to_table), and ignores other members.
    ///
    /// # Errors
    /// The first problem.
    pub fn read(table: &Table) -> Result<Self, SettingsProblem> {
        let options = Self {
            demand: Demand {
                second_factor: read_factor(table)?,
                max_age_secs: table.get("max_age").map(parse_max_age).transpose()?,
            },
            networks: read_networks(table, "networks")?,
            public_networks: read_networks(table, "public_networks")?,
            keys: read_flag(table, "keys")?,
            passes: read_flag(table, "passes")?,
            agents: read_flag(table, "agents")?,
            device_tokens: read_flag(table, "device_tokens")?,
            clients: read_clients(table)?,
        };
        if options.public_networks.iter().any(|it| it.is_everything()) {
            let hint = "to let all requests pass without sign-in, write public = true";
            return Err(SettingsProblem::new(
                "public_networks includes every address",
                hint,
            ));
        }
        Ok(options)
    }
}

pub(super) fn read_flag(table: &Table, key: &str) -> Result<bool, SettingsProblem> {
    let flag = table.get(key).map_or(Some(false), Json::as_bool);
    let message = || format!("{key} is not true or false");
    flag.ok_or_else(|| SettingsProblem::new(message(), "write it without quotes"))
}

fn read_clients(table: &Table) -> Result<Vec<String>, SettingsProblem> {
    let Some(value) = table.get("clients") else {
        return Ok(Vec::new());
    };
    let items = value.as_array().map(|items| items.iter().map(Json::as_str));
    let names: Option<BTreeSet<&str>> = items.and_then(Iterator::collect);
    let Some(names) = names.filter(|names| names.iter().all(|name| is_app_name(name))) else {
        let hint = "write clients = [\"billing\"], with the names that `sojourn app list` shows";
        return Err(SettingsProblem::new(
            "clients is not a list of names of apps",
            hint,
        ));
    };
    Ok(names.into_iter().map(str::to_owned).collect())
}

fn read_factor(table: &Table) -> Result<bool, SettingsProblem> {
    match table.get("factor").map_or(Some(1), Json::as_u64) {
        Some(1) => Ok(false),
        Some(2) => Ok(true),
        _ => {
            let hint = "factor = 2, without quotes, asks for a passkey or a TOTP code";
            Err(SettingsProblem::new("factor is not 1 or 2", hint))
        }
    }
}

pub(super) fn format_max_age(secs: u32) -> String {
    format_duration(u64::from(secs) * 1_000)
}

fn parse_max_age(value: &Json) -> Result<u32, SettingsProblem> {
    let millis = parse_duration_flag(value.as_str().unwrap_or_default())
        .map_err(|hint| SettingsProblem::new("max_age is not a duration", hint))?;
    match u32::try_from(millis / 1_000) {
        Ok(secs) if secs >= Demand::MAX_AGE_SECS_MIN => Ok(secs),
        Ok(_) => Err(SettingsProblem::new(
            "max_age is too short",
            "write at least 5m",
        )),
        Err(_) => Err(SettingsProblem::new("max_age is too long", "leave it out")),
    }
}

fn read_networks(table: &Table, key: &str) -> Result<Vec<Network>, SettingsProblem> {
    let Some(value) = table.get(key) else {
        return Ok(Vec::new());
    };
    let items = value.as_array().map(|items| items.iter().map(Json::as_str));
    let texts: Option<Vec<&str>> = items.and_then(Iterator::collect);
    // an empty list could mean "from nowhere" as well as "from anywhere"
    let Some(texts) = texts.filter(|it| (1..=NETWORKS_MAX).contains(&it.len())) else {
        let message = format!("{key} is not a list of 1 to {NETWORKS_MAX} networks");
        let hint = format!("write {key} = [\"10.0.0.0/8\"], or leave it out");
        return Err(SettingsProblem::new(message, hint));
    };
    let parse = |text: &str| {
        let message = || format!("{text:?} in {key} is not a network");
        Network::parse(text.trim()).map_err(|hint| SettingsProblem::new(message(), hint))
    };
    let networks: Result<BTreeSet<_>, _> = texts.into_iter().map(parse).collect();
    networks.map(Vec::from_iter)
}
