//! Own access: the groups and options that an app sets.
//!
//! An empty condition, such as `factor = 1`, drops that condition of the entries around the app.

use std::collections::BTreeMap;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value as Json;

use super::access_value::AccessValue;
use super::aspect::Aspect;
use super::policy::Policy;
use crate::config::load::table_reader::TableReader;
use crate::config::problem::SettingsProblem;

/// At most one value for each aspect. It is stored as `{"groups": ["staff"], "factor": 2}`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct OwnAccess {
    values: BTreeMap<Aspect, AccessValue>,
}

impl OwnAccess {
    /// All values of a policy. One that is public or closed to people has no groups.
    pub fn of(policy: &Policy) -> Self {
        let options = policy.options();
        let has_groups = !policy.is_public() && !policy.is_clients_only();
        Aspect::ALL
            .into_iter()
            .filter(|aspect| has_groups || *aspect != Aspect::Groups)
            .map(|aspect| AccessValue::of(aspect, policy, &options))
            .collect()
    }

    /// The values that a rule names, also in `exempt`.
    pub fn named_by(policy: &Policy) -> Self {
        Self::of(policy)
            .filter(|value| !value.is_empty() || policy.exempt.contains(&value.aspect()))
    }

    pub fn is_empty(&self) -> bool {
        self.values.is_empty()
    }

    pub fn len(&self) -> usize {
        self.values.len()
    }

    pub fn has(&self, aspect: Aspect) -> bool {
        self.values.contains_key(&aspect)
    }

    pub fn get(&self, aspect: Aspect) -> Option<&AccessValue> {
        self.values.get(&aspect)
    }

    pub fn values(&self) -> impl Iterator<Item = &AccessValue> {
        self.values.values()
    }

    pub fn aspects(&self) -> impl Iterator<Item = Aspect> {
        self.values.keys().copied()
    }

    /// Adds the values of `other`, which win where both have one.
    pub fn merge(&mut self, other: Self) {
        self.values.extend(other.values);
    }

    fn filter(&self, is_wanted: impl Fn(&AccessValue) -> bool) -> Self {
        self.values()
            .filter(|value| is_wanted(value))
            .cloned()
            .collect()
    }

    /// The values of the wanted aspects.
    #[must_use]
    pub fn select(&self, is_wanted: impl Fn(Aspect) -> bool) -> Self {
        self.filter(|value| is_wanted(value.aspect()))
    }

    #[must_use]
    pub fn only(&self, aspect: Aspect) -> Self {
        self.select(|other| other == aspect)
    }

    #[must_use]
    pub fn except(&self, aspect: Aspect) -> Self {
        self.select(|other| other != aspect)
    }

    /// The values that `other` lacks, or has differently.
    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        self.filter(|value| other.get(value.aspect()) != Some(value))
    }

    /// The values of the aspects that `other` does not set.
    #[must_use]
    pub fn missing_from(&self, other: &Self) -> Self {
        self.select(|aspect| !other.has(aspect))
    }

    /// The values of the aspects that `other` sets too, but differently.
    #[must_use]
    pub fn conflicting_with(&self, other: &Self) -> Self {
        self.without(other).select(|aspect| other.has(aspect))
    }

    /// The values that can keep somebody out, such as `factor = 2` or `keys = false`.
    #[must_use]
    pub fn restricting(&self) -> Self {
        self.filter(AccessValue::restricts)
    }

    /// The values that only switch off what would be inherited, such as `factor = 1`.
    #[must_use]
    pub fn emptied(&self) -> Self {
        self.filter(AccessValue::is_empty)
    }

    /// All but the [`emptied`](Self::emptied) values.
    #[must_use]
    pub fn non_empty(&self) -> Self {
        self.filter(|value| !value.is_empty())
    }

    /// All but the groups.
    #[must_use]
    pub fn options(&self) -> Self {
        self.except(Aspect::Groups)
    }

    /// `factor`, `max_age` and `networks`.
    #[must_use]
    pub fn conditions(&self) -> Self {
        self.select(Aspect::is_condition)
    }

    /// The groups and the conditions.
    #[must_use]
    pub fn for_sign_in(&self) -> Self {
        self.select(|aspect| aspect == Aspect::Groups || aspect.is_condition())
    }

    /// Whom its groups admit, if it has any. Invalid groups admit nobody.
    pub fn people(&self) -> Option<Policy> {
        if let AccessValue::Groups(names) = self.get(Aspect::Groups)? {
            Some(Policy::for_groups(names))
        } else {
            Some(Policy::clients_only())
        }
    }

    /// The policy with these values in the place of its own. An invalid value closes it.
    pub fn apply_to(&self, policy: &Policy) -> Policy {
        let people = self.people().unwrap_or_else(|| policy.people());
        let mut options = policy.options();
        let mut signs = policy.signs;
        for value in self.values() {
            match value {
                AccessValue::Groups(_) | AccessValue::Invalid(Aspect::Groups, _) => {}
                AccessValue::SecondFactor(is_on) => options.demand.second_factor = *is_on,
                AccessValue::MaxAgeSecs(secs) => options.demand.max_age_secs = *secs,
                AccessValue::Networks(networks) => options.networks.clone_from(networks),
                AccessValue::PublicNetworks(networks) => {
                    options.public_networks.clone_from(networks);
                }
                AccessValue::Keys(is_on) => options.keys = *is_on,
                AccessValue::Passes(is_on) => options.passes = *is_on,
                AccessValue::Agents(is_on) => options.agents = *is_on,
                AccessValue::DeviceTokens(is_on) => options.device_tokens = *is_on,
                AccessValue::Clients(names) => options.clients.clone_from(names),
                AccessValue::Sign(is_on) => signs = *is_on,
                AccessValue::Invalid(..) => return Policy::clients_only(),
            }
        }
        if options.has_too_many_networks() {
            return Policy::clients_only();
        }
        Policy {
            permits: people.with_options(&options).permits,
            signs,
            ..policy.clone()
        }
    }
}

/// Of two values for one aspect, the later one wins.
impl FromIterator<AccessValue> for OwnAccess {
    fn from_iter<Values: IntoIterator<Item = AccessValue>>(values: Values) -> Self {
        let values = values.into_iter().map(|value| (value.aspect(), value));
        Self {
            values: values.collect(),
        }
    }
}

impl Serialize for OwnAccess {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(self.values().map(|value| (value.aspect(), value.to_json())))
    }
}

impl<'de> Deserialize<'de> for OwnAccess {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let stored = BTreeMap::<Aspect, Json>::deserialize(deserializer)?;
        let values = stored
            .iter()
            .map(|(aspect, json)| AccessValue::from_json(*aspect, json));
        Ok(values.collect())
    }
}

/// Reads the values of an app, and reports its invalid options.
pub(crate) fn read_own_access(table: &mut TableReader<'_, '_>) -> OwnAccess {
    Aspect::ALL
        .into_iter()
        .filter_map(|aspect| read_value(table, aspect))
        .collect()
}

fn read_value(table: &mut TableReader<'_, '_>, aspect: Aspect) -> Option<AccessValue> {
    let json = table.get(aspect.member())?;
    match AccessValue::parse(aspect, json) {
        Ok(value) => Some(value),
        Err(SettingsProblem { message, hint }) => {
            table.refuse(aspect.member(), &format!("is invalid: {message}"), hint);
            Some(AccessValue::Invalid(aspect, json.clone()))
        }
    }
}
