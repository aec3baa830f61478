//! Audience: all who pass a ruling, in a form that can be compared with another one.
//!
//! It is about whoever could ask, not about today's accounts: a group that is empty now may not stay so.

use std::collections::BTreeSet;
use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_base::config::{Network, Permit, Policy, RuleOptions, Who};
use utoipa::ToSchema;

use super::options_view::OptionsView;

/// Those for whom one permit of each list holds. No list is implied by another one, so equal audiences
/// have the same form.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Audience(Vec<Vec<Permit>>);

/// Who may pass.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AudienceView {
    /// Whether requests pass without a sign-in.
    pub public: bool,
    /// An approved user needs one group of each list. `[]`: every approved user; `[[]]`: no person.
    pub groups: Vec<Vec<String>>,
    /// Missing if there are none.
    #[serde(default, skip_serializing_if = "OptionsView::is_empty")]
    pub options: OptionsView,
}

fn implies(narrower: &[Permit], wider: &[Permit]) -> bool {
    let is_included = |permit: &Permit| wider.iter().any(|other| permit.implies(other));
    narrower.iter().all(is_included)
}

/// The addresses that are in both lists.
pub fn common_networks(one: &[Network], other: &[Network]) -> Vec<Network> {
    let is_common = |network: &&Network| network.is_within(one) && network.is_within(other);
    let common: BTreeSet<Network> = one.iter().chain(other).filter(is_common).copied().collect();
    common.into_iter().collect()
}

impl Audience {
    pub fn nobody() -> Self {
        Self(vec![Vec::new()])
    }

    /// Nobody if there is no list.
    pub(super) fn of_all(lists: impl Iterator<Item = Vec<Permit>>) -> Self {
        let mut kept: Vec<Vec<Permit>> = Vec::new();
        for list in lists {
            if !kept.iter().any(|other| implies(other, &list)) {
                kept.retain(|other| !implies(&list, other));
                kept.push(list);
            }
        }
        kept.sort_unstable();
        if kept.is_empty() {
            Self::nobody()
        } else {
            Self(kept)
        }
    }

    /// Whether somebody is in this audience who is not in the other one.
    pub fn exceeds(&self, other: &Self) -> bool {
        let is_ensured = |wider: &Vec<Permit>| self.0.iter().any(|list| implies(list, wider));
        !other.0.iter().all(is_ensured)
    }

    /// The people in it, as if they met all conditions; without keys, guests, agents, machines and public networks.
    #[must_use]
    pub fn people(&self) -> Self {
        Self::of_all(self.policies().map(|policy| policy.people().permits))
    }

    fn policies(&self) -> impl Iterator<Item = Policy> {
        self.0.iter().cloned().map(Policy::of_permits)
    }

    /// The options of one rule that would be as strict as all lists together. `None` if their `networks` have
    /// no address in common.
    pub fn options(&self) -> Option<RuleOptions> {
        let restricting = self.policies().filter(|policy| !policy.is_public());
        let mut lists = restricting.map(|policy| policy.options());
        let first = lists.next().unwrap_or_default();
        lists.try_fold(first, |one, other| {
            let networks = if one.networks.is_empty() || other.networks.is_empty() {
                [one.networks, other.networks].concat()
            } else {
                Some(common_networks(&one.networks, &other.networks))
                    .filter(|common| !common.is_empty())?
            };
            Some(RuleOptions {
                demand: one.demand.and(other.demand),
                networks,
                public_networks: common_networks(&one.public_networks, &other.public_networks),
                keys: one.keys && other.keys,
                passes: one.passes && other.passes,
                agents: one.agents && other.agents,
                device_tokens: one.device_tokens && other.device_tokens,
                clients: one
                    .clients
                    .into_iter()
                    .filter(|name| other.clients.contains(name))
                    .collect(),
            })
        })
    }

    pub fn to_view(&self) -> AudienceView {
        let Some(options) = self.options() else {
            return Self::nobody().to_view();
        };
        let people = self.people();
        let groups_of = |permits: &Vec<Permit>| -> Option<Vec<String>> {
            let groups = permits.iter().map(Permit::group);
            groups.map(|group| group.map(str::to_owned)).collect()
        };
        AudienceView {
            public: self
                .0
                .iter()
                .all(|permits| permits.contains(&Permit::of(Who::Anyone))),
            groups: people.0.iter().filter_map(groups_of).collect(),
            options: OptionsView::from(&options),
        }
    }
}

impl From<&Policy> for Audience {
    fn from(policy: &Policy) -> Self {
        if policy.is_closed() {
            return Self::nobody();
        }
        Self(vec![policy.permits.clone()])
    }
}

impl AudienceView {
    /// Whether it includes an approved user in these groups who meets its conditions.
    pub fn admits(&self, groups: &[String]) -> bool {
        let has_one_of = |named: &Vec<String>| named.iter().any(|group| groups.contains(group));
        self.groups.iter().all(has_one_of)
    }

    /// Whether it includes no person.
    pub fn has_no_people(&self) -> bool {
        self.groups.iter().any(Vec::is_empty)
    }

    pub fn is_nobody(&self) -> bool {
        let options = &self.options;
        self.has_no_people() && options.clients.is_empty() && options.public_networks.is_empty()
    }
}

impl fmt::Display for AudienceView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let lists: Vec<String> = self.groups.iter().map(|list| list.join(" or ")).collect();
        let options = self.options.suffix();
        match lists.as_slice() {
            _ if self.public => f.write_str("everyone, without a sign-in"),
            _ if self.is_nobody() => f.write_str("nobody"),
            _ if self.has_no_people() => write!(f, "no person{options}"),
            [] => write!(f, "every approved user{options}"),
            lists => write!(f, "members of {}{options}", lists.join(" who are also in ")),
        }
    }
}
