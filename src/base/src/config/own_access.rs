//! Own access: the groups and options that an app, or a rule with `inherit`, sets itself.
//!
//! A missing value is inherited. An empty one, such as `factor = 1`, replaces what would be inherited.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value as Json, json};

use super::aspect::Aspect;
use super::policy::Policy;
use super::problem::SettingsProblem;
use super::rule_options::{RuleOptions, read_flag};
use super::table_reader::TableReader;
use super::value::as_texts;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnAccess(pub BTreeMap<Aspect, Json>);

impl OwnAccess {
    /// All values of a policy. One that is public or closed to people has no groups.
    pub fn of(policy: &Policy) -> Self {
        let table = policy.to_json();
        let value = |it: Aspect| table.get(it.name()).cloned().unwrap_or_else(|| it.empty());
        let all = Self(Aspect::ALL.map(|it| (it, value(it))).into());
        all.select(|it, _| it != Aspect::Groups || !policy.is_public() && !policy.is_clients_only())
    }

    /// The values that a rule names, also in `exempt`.
    pub fn named_by(policy: &Policy) -> Self {
        Self::of(policy).select(|it, value| *value != it.empty() || policy.exempt.contains(&it))
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn has(&self, aspect: Aspect) -> bool {
        self.0.contains_key(&aspect)
    }

    #[must_use]
    pub fn select(&self, is_wanted: impl Fn(Aspect, &Json) -> bool) -> Self {
        let mut selected = self.clone();
        selected.0.retain(|aspect, value| is_wanted(*aspect, value));
        selected
    }

    /// The values that `other` lacks, or has differently.
    #[must_use]
    pub fn without(&self, other: &Self) -> Self {
        self.select(|it, value| other.0.get(&it) != Some(value))
    }

    /// All but the groups.
    #[must_use]
    pub fn options(&self) -> Self {
        self.select(|it, _| it != Aspect::Groups)
    }

    #[must_use]
    pub fn conditions(&self) -> Self {
        self.select(|it, _| it.is_condition())
    }

    /// The groups and the conditions.
    #[must_use]
    pub fn for_sign_in(&self) -> Self {
        self.select(|it, _| it == Aspect::Groups || it.is_condition())
    }

    /// Whom its groups admit, if it has any.
    pub fn people(&self) -> Option<Policy> {
        let groups = as_texts(self.0.get(&Aspect::Groups)?);
        Some(groups.map_or_else(Policy::clients_only, Policy::for_groups))
    }

    /// The policy with these values in the place of its own. An invalid value closes it.
    pub fn apply_to(&self, policy: &Policy) -> Policy {
        self.try_apply_to(policy)
            .unwrap_or_else(|_| Policy::clients_only())
    }

    fn try_apply_to(&self, policy: &Policy) -> Result<Policy, SettingsProblem> {
        let mut table: Map<String, Json> = policy.options().to_table();
        table.insert(Aspect::Sign.name().into(), json!(policy.signs));
        for (aspect, value) in &self.0 {
            if *value == aspect.empty() {
                table.remove(aspect.name());
            } else {
                table.insert(aspect.name().into(), value.clone());
            }
        }
        let people = self.people().unwrap_or_else(|| policy.people());
        Ok(Policy {
            permits: people.with_options(&RuleOptions::read(&table)?).permits,
            signs: read_flag(&table, Aspect::Sign.name())?,
            ..policy.clone()
        })
    }
}

/// Reads the values of an app, each as a rule would print it.
pub(super) fn read_own_access(table: &mut TableReader<'_, '_>) -> OwnAccess {
    let mut access = OwnAccess::default();
    for aspect in Aspect::ALL {
        let Some(value) = table.get(aspect.member()) else {
            continue;
        };
        let mut single = OwnAccess([(aspect, value.clone())].into());
        match single.try_apply_to(&Policy::everyone()) {
            Ok(policy) => single
                .0
                .extend(OwnAccess::of(&policy).0.remove_entry(&aspect)),
            Err(SettingsProblem { message, hint }) => {
                table.refuse(aspect.member(), &format!("is invalid: {message}"), hint);
            }
        }
        access.0.extend(single.0);
    }
    access
}
