//! Consent: the gains of access that an admin on a page has agreed to.

use std::sync::OnceLock;

use sha2::{Digest as _, Sha256};
use sojourn_access::impact::AccessChange;
use sojourn_base::error::{Error, Result};
use sojourn_base::hex;
use sojourn_base::text::text;

/// The gains of access that an admin has seen and accepted. If a change has others, it is not made, and
/// leaves them here for the page to show.
#[derive(Debug, Default)]
pub struct Consent {
    accepted: String,
    /// The app that the admin is adding: the form itself says who may enter it.
    new_app: Option<String>,
    missing: OnceLock<Vec<AccessChange>>,
}

impl Consent {
    /// `accepted` is empty, or the [`digest`](Self::digest) of what a page has shown.
    pub fn new(accepted: &str, new_app: Option<&str>) -> Self {
        Self {
            accepted: accepted.to_owned(),
            new_app: new_app.map(str::to_owned),
            missing: OnceLock::new(),
        }
    }

    /// The gains for which a change was held back.
    pub fn missing(&self) -> Option<&[AccessChange]> {
        self.missing.get().map(Vec::as_slice)
    }

    pub fn digest(gains: &[AccessChange]) -> String {
        let text = serde_json::to_string(gains).unwrap_or_default();
        hex::encode(&Sha256::digest(text)[..16])
    }

    /// # Errors
    /// `Conflict` if these changes would let in people whom the admin has not accepted.
    pub(super) fn check(&self, changes: &[AccessChange]) -> Result<()> {
        let is_of_form = |change: &AccessChange| {
            change.app().is_some() && change.app() == self.new_app.as_deref()
        };
        let gains = changes.iter().filter(|it| it.opens && !is_of_form(it));
        let gains: Vec<AccessChange> = gains.cloned().collect();
        if gains.is_empty() || Self::digest(&gains) == self.accepted {
            return Ok(());
        }
        self.missing.get_or_init(|| gains);
        Err(Error::Conflict(text!("refusal-settings-opens")))
    }
}
