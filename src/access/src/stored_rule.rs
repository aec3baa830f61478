//! Stored rule: a policy as the cluster keeps it, in frames that can grow.
//!
//! The permits are those by which requests are decided, so nothing is lost on the way. A rule is saved
//! only if the cluster writes a format in which all nodes understand it. So no node meets a condition
//! that it would have to ignore.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sojourn_base::config::{Aspect, Condition, Permit, Policy, Site, Target, Who};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::format;

/// It is a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredRule {
    permits: Vec<Framed<Permit>>,
    send_groups: Option<Vec<String>>,
    signs: bool,
    inherits: bool,
    exempt: BTreeSet<Aspect>,
}

impl From<Policy> for StoredRule {
    fn from(
        Policy {
            permits,
            send_groups,
            signs,
            inherits,
            exempt,
        }: Policy,
    ) -> Self {
        let permits = permits.into_iter().map(Framed).collect();
        Self {
            permits,
            send_groups,
            signs,
            inherits,
            exempt,
        }
    }
}

impl From<StoredRule> for Policy {
    fn from(
        StoredRule {
            permits,
            send_groups,
            signs,
            inherits,
            exempt,
        }: StoredRule,
    ) -> Self {
        let permits = permits.into_iter().map(|Framed(permit)| permit).collect();
        Self {
            permits,
            send_groups,
            signs,
            inherits,
            exempt,
        }
    }
}

/// The first format whose programs understand all of a rule.
pub fn since_format(target: &Target, policy: &Policy) -> u32 {
    let of_site = match target.site {
        Site::Host(_) | Site::Subdomains(_) => format::SETTINGS,
        Site::App(_) => format::APP_RULES,
    };
    let of_signing = if policy.signs {
        format::CONDITIONS
    } else {
        format::SETTINGS
    };
    let of_closing = policy.is_clients_only().then_some(format::MACHINES);
    let of_permits = policy.permits.iter().map(format_of_permit);
    of_permits
        .chain(of_closing)
        .chain((!policy.is_plain()).then_some(format::OWN_ACCESS))
        .fold(of_site.max(of_signing), u32::max)
}

fn format_of_permit(permit: &Permit) -> u32 {
    let of_who = match permit.who {
        Who::Anyone | Who::ApprovedUser | Who::Member(_) => format::SETTINGS,
        Who::KeyHolder | Who::Guest => format::CONDITIONS,
        Who::Agent => format::AGENTS,
        Who::Client(_) => format::MACHINES,
        Who::Device => format::OWN_APP,
    };
    let of_condition = |condition: &Condition| match condition {
        Condition::SecondFactor | Condition::ProofWithin(_) | Condition::Network(_) => {
            format::CONDITIONS
        }
    };
    let conditions = permit.conditions.iter().map(of_condition);
    conditions.fold(of_who, u32::max)
}
