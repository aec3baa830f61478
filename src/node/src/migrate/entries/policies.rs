//! Policies: intersects and compares who may pass.

use sojourn_access::{Audience, common_networks};
use sojourn_base::config::{Condition, Demand, Permit, Policy, RuleOptions, Who};

/// The people whom both name: `staff, ops` and `ops, sales` give `ops`.
pub fn common_people(one: &Policy, other: &Policy) -> Policy {
    if !one.restricts() {
        return other.clone();
    }
    let mut common = one.clone();
    common
        .permits
        .retain(|own| other.permits.iter().any(|permit| own.implies(permit)));
    common
}

/// Those whom all policies admit, as far as one rule can say that. It cannot require two memberships.
pub fn intersect(policies: &[Policy]) -> Policy {
    let restricting = policies.iter().filter(|policy| !policy.is_public());
    let common = restricting
        .cloned()
        .reduce(|one, other| intersect_two(&one, &other));
    match common {
        Some(common) => common,
        None if policies.is_empty() => Policy::clients_only(),
        None => Policy::public(),
    }
}

fn intersect_two(one: &Policy, other: &Policy) -> Policy {
    let people = common_people(&one.people(), &other.people());
    let [one, other] = [one, other].map(Policy::options);
    let networks = if one.networks.is_empty() || other.networks.is_empty() {
        [one.networks, other.networks].concat()
    } else {
        let common = common_networks(&one.networks, &other.networks);
        if common.is_empty() {
            return Policy::clients_only();
        }
        common
    };
    let mut clients = one.clients;
    clients.retain(|name| other.clients.contains(name));
    people.with_options(&RuleOptions {
        demand: one.demand.and(other.demand),
        networks,
        public_networks: common_networks(&one.public_networks, &other.public_networks),
        keys: one.keys && other.keys,
        passes: one.passes && other.passes,
        agents: one.agents && other.agents,
        device_tokens: one.device_tokens && other.device_tokens,
        clients,
    })
}

/// Whether an audience has somebody whom a policy refuses.
///
/// Unlike [`Audience::exceeds`], it sees that one entry may limit the people, and another one the credentials.
pub fn exceeds(audience: &Audience, policy: &Policy) -> bool {
    let Some(options) = audience.options() else {
        return false;
    };
    if !audience.exceeds(&Audience::from(policy)) {
        return false;
    }
    let with = |options: &RuleOptions| Audience::from(&Policy::everyone().with_options(options));
    audience.people().exceeds(&Audience::from(&policy.people()))
        || with(&options).exceeds(&with(&policy.options()))
}

/// The one condition that holds where all of these do. They are of one kind.
pub fn combine<'c>(conditions: impl Iterator<Item = &'c Condition>) -> Option<Condition> {
    conditions.cloned().reduce(|one, other| match (one, other) {
        (Condition::Network(one), Condition::Network(other)) => {
            Condition::Network(common_networks(&one, &other))
        }
        (one, other) => one.min(other),
    })
}

pub fn are_equivalent(one: Option<&Condition>, other: Option<&Condition>) -> bool {
    let [one, other] = [one, other].map(|condition| Permit {
        who: Who::ApprovedUser,
        conditions: Vec::from_iter(condition.cloned()),
    });
    one.implies(&other) && other.implies(&one)
}

/// The permits of a policy, with these conditions in the place of its own.
pub fn with_conditions(policy: &Policy, conditions: Vec<Condition>) -> Policy {
    let mut options = RuleOptions {
        demand: Demand::default(),
        networks: Vec::new(),
        ..policy.options()
    };
    for condition in conditions {
        options.demand = options.demand.and(Demand::of(&condition));
        if let Condition::Network(networks) = condition {
            options.networks = networks;
        }
    }
    policy.people().with_options(&options)
}
