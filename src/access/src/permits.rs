//! Permits: what the permits of one rule decide about a subject.
//!
//! A person passes by a permit for people whose conditions hold. A key, a guest pass, an agent or a device needs such a
//! permit for its user, and the permit for its kind. Whoever passes only by `public_networks` stays anonymous, so
//! a service never learns of a user who has not met the rule.
//! A machine passes only by the permit with its name.

use sojourn_base::config::{Condition, Demand, Network, Permit, Policy, Who};

use super::AccessDecision;
use super::subject::{Credential, Subject};

/// The decision by the permits for people, keys, guests, agents and machines.
pub(super) fn decide_by_identity(policy: &Policy, subject: &Subject<'_>) -> AccessDecision {
    if policy.is_closed() {
        return AccessDecision::Forbidden;
    }
    if let Credential::Client(name) = subject.credential {
        let own = policy
            .permits
            .iter()
            .find(|permit| permit.client() == Some(name));
        return own.map_or(AccessDecision::Forbidden, |permit| {
            decide_conditions(permit, subject)
        });
    }
    let for_people = policy
        .permits
        .iter()
        .filter(|permit| permit.is_for_people());
    let Some(user) = subject.user else {
        // a sign-in would be in vain
        let is_outside = for_people.map(|permit| is_outside(permit, subject)).min();
        return match is_outside {
            Some(true) => AccessDecision::OutsideNetworks,
            Some(false) | None => AccessDecision::SignInRequired,
        };
    };
    if !user.approved || user.disabled {
        return AccessDecision::Waits;
    }
    let own = for_people.filter(|permit| permit.names(&user.groups));
    let decision = own.map(|permit| decide_conditions(permit, subject)).min();
    let decision = decision.unwrap_or(AccessDecision::Forbidden);
    match subject.credential {
        Credential::Key { .. } if policy.admits(&Who::KeyHolder) => decision,
        Credential::GuestPass { .. } if policy.admits(&Who::Guest) => {
            decision.max(AccessDecision::PassAnonymous)
        }
        Credential::Agent { .. } if policy.admits(&Who::Agent) => decision,
        Credential::Device { .. } if policy.admits(&Who::Device) => decision,
        Credential::Key { .. }
        | Credential::GuestPass { .. }
        | Credential::Agent { .. }
        | Credential::Device { .. }
        | Credential::Client(_) => AccessDecision::Forbidden,
        Credential::None
        | Credential::Assumed
        | Credential::Session
        | Credential::AppSession
        | Credential::AccessToken
        | Credential::Grant => decision,
    }
}

/// Whether the rule is public, or the request comes from one of its `public_networks`.
pub(super) fn admits_anonymously(policy: &Policy, subject: &Subject<'_>) -> bool {
    let mut for_anyone = policy
        .permits
        .iter()
        .filter(|permit| permit.who == Who::Anyone);
    for_anyone.any(|permit| {
        permit
            .networks()
            .is_none_or(|networks| subject.is_in(networks))
    })
}

/// The decision by the conditions of several entries, whose `demand` is their sum.
///
/// The demand is met as a whole: with MFA from one entry and `max_age` from another, the second factor must be recent.
pub(super) fn decide_sum<'c>(
    mut conditions: impl Iterator<Item = &'c Condition>,
    demand: Demand,
    subject: &Subject<'_>,
) -> AccessDecision {
    let excludes = |condition: &Condition| match condition {
        Condition::Network(networks) => is_outside_of(networks, subject),
        Condition::SecondFactor | Condition::AuthenticatedWithin(_) => false,
    };
    let by_demand = match subject.user {
        Some(_) => decide_demand(demand, subject),
        // a machine has no factors, and anybody else has to sign in anyway
        None => AccessDecision::Pass,
    };
    if conditions.any(excludes) {
        return by_demand.max(AccessDecision::OutsideNetworks);
    }
    by_demand
}

fn is_outside(permit: &Permit, subject: &Subject<'_>) -> bool {
    permit
        .networks()
        .is_some_and(|networks| is_outside_of(networks, subject))
}

fn is_outside_of(networks: &[Network], subject: &Subject<'_>) -> bool {
    let is_checked = !matches!(subject.credential, Credential::Assumed | Credential::Grant);
    is_checked && !subject.is_in(networks)
}

fn decide_conditions(permit: &Permit, subject: &Subject<'_>) -> AccessDecision {
    if permit.conditions.is_empty() {
        return AccessDecision::Pass;
    }
    if is_outside(permit, subject) {
        return AccessDecision::OutsideNetworks;
    }
    decide_demand(permit.demand(), subject)
}

fn decide_demand(demand: Demand, subject: &Subject<'_>) -> AccessDecision {
    if subject.meets(demand) {
        return AccessDecision::Pass;
    }
    match subject.credential {
        Credential::Session => AccessDecision::StepUpRequired,
        // the person has never authenticated here
        Credential::None | Credential::AppSession => AccessDecision::SignInRequired,
        // nobody is there who could be asked
        Credential::Assumed
        | Credential::AccessToken
        | Credential::Grant
        | Credential::Key { .. }
        | Credential::GuestPass { .. }
        | Credential::Agent { .. }
        | Credential::Device { .. }
        | Credential::Client(_) => AccessDecision::Forbidden,
    }
}
