//! Consent: the gains and losses of access, and the warnings, that an admin on a page has accepted.

use std::sync::OnceLock;

use sha2::{Digest as _, Sha256};
use sojourn_access::impact::AccessChange;
use sojourn_base::error::{Error, Result};
use sojourn_base::hex;
use sojourn_base::text::text;

use super::finding::{FindingKind, SettingsFinding};

/// What an admin must see before a change is saved.
#[derive(Debug, Default)]
pub struct Consequences {
    pub access: Vec<AccessChange>,
    pub findings: Vec<SettingsFinding>,
}

impl Consequences {
    /// Whether anybody gains or loses access, or a finding is a warning.
    pub fn need_consent(&self) -> bool {
        !self.access.is_empty() || self.findings.iter().any(SettingsFinding::is_warning)
    }

    /// Identifies the gains, the losses and the warnings.
    pub fn digest(&self) -> String {
        let mut text = serde_json::to_string(&self.access).unwrap_or_default();
        for finding in self.findings.iter().filter(|finding| finding.is_warning()) {
            // a server may fail in another way at each attempt
            text += if finding.kind == FindingKind::ProviderFails {
                &finding.hint
            } else {
                &finding.message
            };
        }
        hex::encode(&Sha256::digest(text)[..16])
    }
}

/// The consequences that an admin has seen and accepted. If a change has others, it is not made, and
/// leaves them here for the page to show.
#[derive(Debug, Default)]
pub struct Consent {
    accepted: String,
    /// The app that the admin is adding: the form itself says who may enter it.
    new_app: Option<String>,
    /// The targets of that app that no entry has covered so far.
    pub new_pages: Vec<String>,
    /// What the page itself has found, by trying a server.
    pub tried: Vec<SettingsFinding>,
    missing: OnceLock<Consequences>,
}

impl Consent {
    /// `accepted` is empty, or the [`digest`](Consequences::digest) of what a page has shown.
    pub fn new(accepted: &str, new_app: Option<&str>) -> Self {
        Self {
            accepted: accepted.to_owned(),
            new_app: new_app.map(str::to_owned),
            new_pages: Vec::new(),
            tried: Vec::new(),
            missing: OnceLock::new(),
        }
    }

    /// The consequences for which a change was held back.
    pub fn missing(&self) -> Option<&Consequences> {
        self.missing.get()
    }

    /// Whether one of the `changes` is only what the form for a new app has shown: who may enter it and its upstream.
    fn is_of_form(&self, change: &AccessChange, changes: &[AccessChange]) -> bool {
        let Some(new_app) = self.new_app.as_deref() else {
            return false;
        };
        if change.upstream().is_none() {
            return change.app() == Some(new_app) || self.new_pages.contains(&change.target);
        }
        // the first is about the start page; other pages have rules that the form does not show
        let start = changes.iter().find(|other| other.upstream().is_some());
        let audience = &change.after;
        let needs_sign_in = !audience.public && audience.options.public_networks.is_empty();
        needs_sign_in && start.is_some_and(|start| start.after == *audience)
    }

    /// # Errors
    /// `Conflict` if the admin has not accepted these changes and findings.
    pub(super) fn check(
        &self,
        changes: &[AccessChange],
        findings: &[SettingsFinding],
    ) -> Result<()> {
        let unseen = changes
            .iter()
            .filter(|change| !self.is_of_form(change, changes));
        let consequences = Consequences {
            access: unseen.cloned().collect(),
            findings: [findings, &self.tried].concat(),
        };
        if !consequences.need_consent() || consequences.digest() == self.accepted {
            return Ok(());
        }
        self.missing.get_or_init(|| consequences);
        Err(Error::Conflict(text!("refusal-settings-opens")))
    }
}
