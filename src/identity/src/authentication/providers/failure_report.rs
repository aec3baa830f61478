//! Tells the operator why an identity provider has failed, and the user what they may know.

use sojourn_base::config::{ProviderConfig, ProviderKind};
use sojourn_base::error::Error;
use sojourn_base::text::{Text, text};

use super::ProviderFailure;
use super::provider::Provider;
use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::Event;
use crate::local::metrics::Refusal;

impl Provider {
    /// Logs a failure, and returns what the user may know.
    pub(super) fn report_failure(&self, failure: ProviderFailure, log: &SecurityLog) -> Error {
        let ProviderConfig {
            name,
            label,
            allowed_domains,
            ..
        } = &self.config;
        match failure {
            ProviderFailure::Unavailable(reason) => {
                if let Some(left_out) = log.allow("provider") {
                    tracing::warn!(
                        provider = name,
                        reason,
                        left_out,
                        "a provider cannot be used"
                    );
                }
                Error::Unavailable(format!("{label} does not answer as expected"))
            }
            ProviderFailure::Refused(reason) => {
                self.log_refused_answer(reason, log);
                Error::Forbidden(text!("refusal-provider-unverified", label = label))
            }
            ProviderFailure::NotAllowed => {
                let domains = list_alternatives(allowed_domains);
                Error::Forbidden(text!(
                    "refusal-provider-domain",
                    label = label,
                    domains = domains
                ))
            }
            ProviderFailure::AddressNotProved => {
                self.log_unproved_address(log);
                let domains = list_alternatives(allowed_domains);
                Error::Forbidden(text!(
                    "refusal-provider-address",
                    label = label,
                    domains = domains
                ))
            }
            ProviderFailure::UnknownAlgorithm(reason) => {
                self.log_refused_answer(&reason, log);
                Error::Forbidden(text!("refusal-provider-algorithm", label = label))
            }
        }
    }

    fn log_refused_answer(&self, reason: &str, log: &SecurityLog) {
        Refusal::Provider.count();
        Event::ProviderAnswerRefused {
            provider: &self.config.name,
            reason,
        }
        .log_limited(log.allow("answer of a provider"));
    }

    /// Tells the operator which claim is missing, and what to do.
    pub(super) fn log_unproved_address(&self, log: &SecurityLog) {
        let config = &self.config;
        let hint = match config.kind {
            ProviderKind::Google => "Google proves only addresses of Gmail and of Google Workspace",
            ProviderKind::Github => {
                "the user must verify the address there, and a GitHub App needs the permission to read addresses"
            }
            ProviderKind::Microsoft => {
                "add the claims email and xms_edov to the ID token; for the company's own tenant, email and \
                 trust_email are enough"
            }
            ProviderKind::Oidc | ProviderKind::Keycloak | ProviderKind::Gitlab => {
                "let it send email and email_verified: true; for the company's own issuer, email and trust_email \
                 are enough"
            }
        };
        if let Some(left_out) = log.allow("address at a provider") {
            let provider = &config.name;
            tracing::warn!(
                provider,
                left_out,
                "a provider does not prove a user's address; hint: {hint}"
            );
        }
    }
}

/// "a or b or c"
fn list_alternatives(names: &[String]) -> Text {
    let names = names.iter().cloned().map(Text::from);
    let list = names.reduce(|first, second| text!("common-or", first = first, second = second));
    list.unwrap_or_default()
}
