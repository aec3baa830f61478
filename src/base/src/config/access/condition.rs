//! Condition: what an entry demands besides who asks. Conditions add up, from the outside in.

use serde::{Deserialize, Serialize};

use super::aspect::Aspect;
use crate::config::parse::network::Network;

/// What a permit demands besides who asks. A permit has at most one of each kind.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Condition {
    /// A passkey, or a code besides the first factor.
    SecondFactor,
    /// An authentication less than this many seconds ago.
    #[serde(rename = "ProofWithin")]
    AuthenticatedWithin(u32),
    /// A client address in one of these.
    Network(Vec<Network>),
}

impl Condition {
    /// The key that sets it.
    pub fn aspect(&self) -> Aspect {
        match self {
            Self::SecondFactor => Aspect::Factor,
            Self::AuthenticatedWithin(_) => Aspect::MaxAge,
            Self::Network(_) => Aspect::Networks,
        }
    }

    /// Whether `wider` holds whenever this one does.
    pub(super) fn implies(&self, wider: &Self) -> bool {
        match wider {
            Self::SecondFactor => *self == Self::SecondFactor,
            Self::AuthenticatedWithin(longer) => {
                matches!(self, Self::AuthenticatedWithin(secs) if secs <= longer)
            }
            Self::Network(larger) => {
                matches!(self, Self::Network(own) if own.iter().all(|it| it.is_within(larger)))
            }
        }
    }
}
