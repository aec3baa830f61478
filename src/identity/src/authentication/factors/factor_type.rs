//! Factor type: the kind of a factor, as pages, commands and the security log name it.

use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_store::state::{Factor, FactorKind};

/// The kind of a factor.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FactorType {
    /// An authenticator app.
    Totp,
    Passkey,
    RecoveryCodes,
    /// An account at a provider. Also a kind that only newer nodes know: in both cases, the name
    /// alone describes the factor.
    #[serde(other)]
    Provider,
}

impl FactorType {
    pub(crate) fn of(factor: &Factor) -> Self {
        match factor.kind {
            FactorKind::Totp { .. } => Self::Totp,
            FactorKind::Passkey { .. } => Self::Passkey,
            FactorKind::RecoveryCodes { .. } => Self::RecoveryCodes,
        }
    }
}

/// The name in JSON.
impl fmt::Display for FactorType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
