//! Request checks: failures that only a real request reveals.
//!
//! What a visitor can provoke at will is a note, so that no stranger can cause an alert.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::Hinted;
use sojourn_identity::ProviderHealth;

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

pub const PROVIDER_FAILS: &str = "provider_fails";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestsNote {
    pub recent_requests: RecentRequests,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RecentRequests {
    pub providers: Vec<ProviderResult>,
    pub is_directory_down: bool,
    pub refused_origin: Option<String>,
    pub untrusted_proxy: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderResult {
    pub name: String,
    pub health: ProviderHealth,
    /// In cluster time.
    pub at: Millis,
}

fn of_all_nodes(facts: &ClusterFacts) -> impl Iterator<Item = &RecentRequests> {
    facts
        .request_notes
        .iter()
        .map(|(_, note)| &note.recent_requests)
}

pub fn check_failing_providers(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find_providers(facts, |health| match health {
        ProviderHealth::Undiscovered(reason) | ProviderHealth::Fails(reason) => Some(reason),
        ProviderHealth::Works | ProviderHealth::Suspected(_) => None,
    })
}

pub fn check_suspected_providers(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find_providers(facts, |health| match health {
        ProviderHealth::Suspected(reason) => Some(reason),
        ProviderHealth::Works | ProviderHealth::Undiscovered(_) | ProviderHealth::Fails(_) => None,
    })
}

/// A later success on any node ends a failure, because nobody can choose the node of a sign-in.
fn find_providers(
    facts: &ClusterFacts,
    select_reason: fn(&ProviderHealth) -> Option<&String>,
) -> Vec<StatusFinding> {
    let mut results: Vec<&ProviderResult> = of_all_nodes(facts)
        .flat_map(|requests| &requests.providers)
        .collect();
    results.sort_by_key(|result| result.at);
    let mut reasons = BTreeMap::new();
    for ProviderResult { name, health, .. } in results {
        if *health == ProviderHealth::Works {
            reasons.remove(name);
        } else if let Some(reason) = select_reason(health) {
            reasons.insert(name, reason);
        }
    }
    let hint = "correct the provider's settings, or sign in through it once it works again";
    let findings = reasons.into_iter().map(|(name, reason)| {
        let reason = Hinted::parse(reason).without_label();
        let message =
            format!("a sign-in through the identity provider {name} has failed: {reason}");
        StatusFinding::new(message, hint).about(Subject::Provider(name.clone()))
    });
    findings.collect()
}

/// A note, because the next sync decides whether it is a problem.
pub fn check_directory_contact(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let is_reported = facts.ldap.as_ref().is_some_and(|ldap| ldap.has_failed());
    let hint = "`sojourn ldap sync` on that node tries again, and shows the cause";
    let failed = facts
        .request_notes
        .iter()
        .filter(|(_, note)| note.recent_requests.is_directory_down && !is_reported);
    let findings = failed.map(|(id, _)| {
        let message = format!(
            "a sign-in at {} got no answer from the directory",
            facts.call(*id)
        );
        StatusFinding::new(message, hint)
    });
    findings.collect()
}

/// A note, because it is a problem only if no email leaves for an hour.
pub fn check_delayed_mails(facts: &ClusterFacts) -> Vec<StatusFinding> {
    if facts.mails.failing_since.is_none() || facts.mails.outage.is_some() {
        return Vec::new();
    }
    let message = "an email could not be sent, and waits for another attempt";
    let hint = "/admin shows the mail server's reply; check mail.smtp";
    vec![StatusFinding::new(message.to_owned(), hint)]
}

pub fn check_public_url(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let Some(origin) = of_all_nodes(facts).find_map(|requests| requests.refused_origin.as_ref())
    else {
        return Vec::new();
    };
    let message =
        format!("a form was refused because the browser was at {origin}, and not at public_url");
    let hint = "only if that URL is yours, run `sojourn settings set public_url=URL`";
    vec![StatusFinding::new(message, hint)]
}

pub fn check_untrusted_proxies(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "only if that proxy is yours, add it to web.trusted_proxies, and restart the node";
    let findings = facts.request_notes.iter().filter_map(|(id, note)| {
        let address = note.recent_requests.untrusted_proxy.as_ref()?;
        let message = format!(
            "{} gets requests from an untrusted proxy at {address}",
            facts.call(*id)
        );
        Some(StatusFinding::new(message, hint))
    });
    findings.collect()
}
