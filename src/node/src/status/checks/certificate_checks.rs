//! Certificate checks: the hosts for which ACME has not delivered. `resource_checks` covers files.

use serde::{Deserialize, Serialize};
use sojourn_base::error::Hinted;
use sojourn_base::limits::certificates::WITHDRAWAL_FAILURES_REPORTED;
use sojourn_certificates::{CertificateHealth, CertificateView, Certificates, StolenKeyView};

use crate::status::ClusterFacts;
use crate::status::finding::{StatusFinding, describe_time};
use crate::status::problem::Subject;

/// Hosts that a node reports. Every answer about its status carries them.
const REPORTED_MAX: usize = 20;

const RETRY_HINT: &str = "fix the cause that `sojourn certificate list` shows; `sojourn certificate renew HOST` \
                          then tries at once";

/// What a node reports about the cluster's certificates.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificatesNote {
    troubled_certificates: Vec<CertificateView>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    stolen_keys: Vec<StolenKeyView>,
}

/// The check that reports a certificate, the most urgent first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Trouble {
    NotRenewed,
    Missing,
    RenewalFails,
    Pending,
}

impl CertificatesNote {
    /// A node without `web.acme` reports only while a stolen key cannot be withdrawn.
    pub fn read(service: &Certificates, uses_acme: bool) -> Option<Self> {
        let mut stolen_keys = service.list_stolen_keys().unwrap_or_default();
        stolen_keys.retain(|it| it.failures >= WITHDRAWAL_FAILURES_REPORTED);
        stolen_keys.truncate(REPORTED_MAX);
        if !uses_acme && stolen_keys.is_empty() {
            return None;
        }
        Some(Self {
            stolen_keys,
            ..Self::new(service.list().ok()?)
        })
    }

    pub fn new(mut certificates: Vec<CertificateView>) -> Self {
        certificates.retain(|it| Trouble::of(it).is_some());
        certificates.sort_by_key(Trouble::of);
        certificates.truncate(REPORTED_MAX);
        Self {
            troubled_certificates: certificates,
            stolen_keys: Vec::new(),
        }
    }
}

impl Trouble {
    fn of(certificate: &CertificateView) -> Option<Self> {
        match certificate.health {
            CertificateHealth::Valid | CertificateHealth::Unused => None,
            CertificateHealth::Expiring | CertificateHealth::Expired => Some(Self::NotRenewed),
            CertificateHealth::Missing => Some(Self::Missing),
            CertificateHealth::Failing => Some(Self::RenewalFails),
            CertificateHealth::Pending => Some(Self::Pending),
        }
    }
}

pub fn check_unrenewed_certificates(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find(facts, Trouble::NotRenewed)
}

pub fn check_missing_certificates(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find(facts, Trouble::Missing)
}

pub fn check_revocations(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "the CA still accepts the stolen key; fix the cause, and the leader tries again";
    let findings = facts.certificates.stolen_keys.iter().map(|key| {
        let reason = key.last_error.as_deref().unwrap_or("it was interrupted");
        StatusFinding::new(format!("the leader cannot {}: {reason}", key.task), hint).urgent()
    });
    findings.collect()
}

/// The certificate still has time, and the leader keeps trying, so it is no problem.
pub fn check_failing_renewals(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find(facts, Trouble::RenewalFails)
}

pub fn check_pending_certificates(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find(facts, Trouble::Pending)
}

fn find(facts: &ClusterFacts, trouble: Trouble) -> Vec<StatusFinding> {
    let all = facts.certificates.troubled_certificates.iter();
    let found = all.filter(|it| Trouble::of(it) == Some(trouble));
    found.filter_map(|it| describe(it, facts)).collect()
}

fn describe(certificate: &CertificateView, facts: &ClusterFacts) -> Option<StatusFinding> {
    let host = &certificate.host;
    let (mut message, hint) = match certificate.health {
        CertificateHealth::Valid | CertificateHealth::Unused => return None,
        CertificateHealth::Expired => (
            format!("the certificate of {host} has expired, so browsers refuse to connect"),
            RETRY_HINT,
        ),
        CertificateHealth::Expiring => {
            let left = (certificate.expires_at? - facts.date).max(0);
            let left = describe_time(left);
            let message =
                format!("the certificate of {host} was not renewed; it expires in {left}");
            (message, RETRY_HINT)
        }
        CertificateHealth::Missing => (format!("{host} has no certificate"), RETRY_HINT),
        CertificateHealth::Failing => (
            format!("renewing the certificate of {host} has been failing for over a day"),
            RETRY_HINT,
        ),
        CertificateHealth::Pending => (
            format!("the first certificate of {host} is being ordered"),
            "browsers warn until it is there; `sojourn certificate list` shows its state",
        ),
    };
    if let Some(error) = &certificate.last_error {
        message += &format!(": {}", Hinted::parse(error).without_label());
    }
    Some(
        StatusFinding::new(message, hint)
            .about(Subject::Host(host.clone()))
            .urgent(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::checks::run_all;
    use crate::status::checks::tests::facts;

    fn view(host: &str, health: CertificateHealth) -> CertificateView {
        CertificateView {
            host: host.to_owned(),
            health,
            begins_at: Some(0),
            expires_at: Some(5 * 86_400_000),
            next_attempt_at: None,
            is_ordering: false,
            failures: 1,
            failing_since: None,
            last_error: Some("no route\nhint: check DNS".to_owned()),
        }
    }

    /// The kinds of the problems and of the notes.
    fn kinds(certificates: Vec<CertificateView>) -> [Vec<String>; 2] {
        let mut facts = facts();
        facts.certificates = CertificatesNote::new(certificates);
        let (problems, mut notes) = run_all(&facts);
        notes.retain(|it| it.kind != "fault_tolerance");
        for finding in problems.iter().chain(&notes) {
            let message = &finding.message;
            assert!(message.ends_with(": no route; check DNS"), "{message}");
        }
        [problems, notes].map(|all| all.into_iter().map(|it| it.kind).collect())
    }

    #[test]
    fn only_urgent_certificates_are_problems() {
        use CertificateHealth::*;
        for (health, problem, note) in [
            (Valid, "", ""),
            (Unused, "", ""),
            (Pending, "", "certificate_pending"),
            (Failing, "", "certificate_renewal_fails"),
            (Expiring, "certificate_not_renewed", ""),
            (Expired, "certificate_not_renewed", ""),
            (Missing, "certificate_missing", ""),
        ] {
            let found = kinds(vec![view("a.example", health)]).map(|it| it.concat());
            assert_eq!(found, [problem, note], "{health:?}");
        }
    }

    #[test]
    fn pending_hosts_do_not_hide_an_expired_one() {
        let mut all = vec![view("a.example", CertificateHealth::Pending); REPORTED_MAX];
        all.push(view("z.example", CertificateHealth::Expired));
        assert_eq!(kinds(all)[0], ["certificate_not_renewed"]);
    }
}
