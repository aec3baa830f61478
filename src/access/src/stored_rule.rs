//! Stored rule: a policy as the cluster keeps it, in frames that can grow.
//!
//! The permits are those by which requests are decided, so nothing is lost on the way. A rule is saved
//! only once all nodes understand it. So no node meets a condition that it would have to ignore.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sojourn_base::config::{Aspect, Permit, Policy};
use sojourn_store::state::codec::Framed;

/// It is a frame: add new fields at the end.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredRule {
    permits: Vec<Framed<Permit>>,
    send_groups: Option<Vec<String>>,
    signs: bool,
    inherits: bool,
    exempt: BTreeSet<Aspect>,
    exempts_paths: bool,
}

impl From<Policy> for StoredRule {
    fn from(
        Policy {
            permits,
            send_groups,
            signs,
            inherits,
            exempt,
            exempts_paths,
        }: Policy,
    ) -> Self {
        let permits = permits.into_iter().map(Framed).collect();
        Self {
            permits,
            send_groups,
            signs,
            inherits,
            exempt,
            exempts_paths,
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
            exempts_paths,
        }: StoredRule,
    ) -> Self {
        let permits = permits.into_iter().map(|Framed(permit)| permit).collect();
        Self {
            permits,
            send_groups,
            signs,
            inherits,
            exempt,
            exempts_paths,
        }
    }
}
