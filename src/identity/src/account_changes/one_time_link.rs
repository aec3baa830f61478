//! One-time link: a new password link, first admin's link or invitation, as the person who hands it over gets it.

use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

/// A new one-time link. Anyone who has it can use it once.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OneTimeLink {
    /// The full URL.
    pub url: String,
    /// The date on which it expires ([`crate::Identity::to_date`]).
    #[serde(rename = "expires")]
    pub expires_at: Millis,
    #[serde(default)]
    pub purpose: OneTimeLinkPurpose,
}

/// What a new one-time link is for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OneTimeLinkPurpose {
    #[default]
    SetPassword,
    FirstAdmin,
    Invitation,
}

/// Hides the URL, which is a secret until it is used.
impl fmt::Debug for OneTimeLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Link(until {})", self.expires_at)
    }
}
