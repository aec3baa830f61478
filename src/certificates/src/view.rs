//! View: what operators and admins see of a certificate. It never contains a key.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::{DAY_MS, Millis};
use sojourn_base::error::Result;
use sojourn_base::limits::certificates::{
    FAILURES_TOLERATED_FOR, HOSTS_MAX, LAST_DAY_FAILURES_TOLERATED_FOR, URGENT_DIVISOR,
};

use super::Certificates;
use super::record::HostRecord;
use super::schedule::{Situation, millis};

/// The certificate of one host. Times are milliseconds since the Unix epoch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateView {
    pub host: String,
    pub health: CertificateHealth,
    /// `None` while the host has no certificate.
    pub begins_at: Option<Millis>,
    pub expires_at: Option<Millis>,
    /// `None` if nothing will be ordered. Never in the past.
    pub next_attempt_at: Option<Millis>,
    /// Whether an attempt is due or under way.
    pub is_ordering: bool,
    /// Attempts that have failed since the last success.
    pub failures: u32,
    pub failing_since: Option<Millis>,
    /// Why the last of them failed. A line with `hint:` may follow.
    pub last_error: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum CertificateHealth {
    /// Renewals may have failed, but not for long.
    Valid,
    /// The certificate is valid, but renewals have failed for a day.
    Failing,
    /// It is in the last sixth of its lifetime, or its renewal fails on its last day or after a recall.
    Expiring,
    Expired,
    /// There is no certificate yet, and no attempt has failed.
    Pending,
    /// There is no certificate, and the last attempt has failed.
    Missing,
    /// The settings no longer have this host. Its certificate is kept until it expires.
    Unused,
}

impl Certificates {
    /// All hosts as this node knows them, that of `public_url` first. Empty if ACME was never used.
    ///
    /// # Errors
    /// `Internal` if a record cannot be read.
    pub fn list(&self) -> Result<Vec<CertificateView>> {
        let wanted = self.wanted_hosts()?;
        let configured = self.configured_hosts();
        let mut unused = self.stored_hosts()?;
        unused.retain(|host| !wanted.contains(host));
        let situation = self.situation(self.directory())?;
        let mut views = Vec::new();
        for host in configured.iter().chain(&unused) {
            let record = &self.load(host)?.record;
            let mut view = record.to_view(host, &situation);
            views.push(if unused.contains(host) {
                view.without_orders(CertificateHealth::Unused)
            } else if !wanted.contains(host) {
                view.last_error = Some(format!(
                    "only {HOSTS_MAX} hosts get a certificate\nhint: set acme.wildcard"
                ));
                view.without_orders(CertificateHealth::Missing)
            } else {
                view
            });
        }
        Ok(views)
    }
}

impl CertificateView {
    fn without_orders(self, health: CertificateHealth) -> Self {
        Self {
            health,
            next_attempt_at: None,
            is_ordering: false,
            ..self
        }
    }
}

impl HostRecord {
    pub(super) fn to_view(&self, host: &str, situation: &Situation) -> CertificateView {
        let Situation {
            now, unix_epoch, ..
        } = *situation;
        let mut renewal = self
            .renewal_at(&situation.directory)
            .cloned()
            .unwrap_or_default();
        let due_at = self.due_at(situation);
        if (self.planned_at(situation)..due_at).contains(&now) && renewal.last_error.is_none() {
            renewal.failing_since = Some(now);
            renewal.last_error = Some("the CA has asked all hosts to wait".to_owned());
        }
        if let Some(error) = &mut renewal.last_error
            && self.is_recalled(situation.date())
        {
            error.insert_str(0, "the CA wants it replaced early and may revoke it, but ");
        }
        let failing_since = renewal.failing_since.map(|at| at - unix_epoch);
        CertificateView {
            host: host.to_owned(),
            health: self.health(failing_since, now - unix_epoch),
            begins_at: self.issued.as_ref().map(|issued| issued.not_before),
            expires_at: self.issued.as_ref().map(|issued| issued.not_after),
            next_attempt_at: Some(due_at.max(now) - unix_epoch),
            is_ordering: renewal.is_running || due_at <= now,
            failures: renewal.failures(),
            failing_since,
            last_error: renewal.last_error,
        }
    }

    /// Whether the CA's window is over, and was earlier than the usual renewal.
    fn is_recalled(&self, date: Millis) -> bool {
        let advised = self.issued.as_ref().zip(self.window());
        advised.is_some_and(|(issued, (_, end))| end < date.min(issued.usual_renewal()))
    }

    fn health(&self, failing_since: Option<Millis>, date: Millis) -> CertificateHealth {
        let Some(issued) = &self.issued else {
            return match failing_since {
                Some(_) => CertificateHealth::Missing,
                None => CertificateHealth::Pending,
            };
        };
        let fails_on_last_day = issued.not_after - date <= DAY_MS
            && failing_since
                .is_some_and(|since| date - since >= millis(LAST_DAY_FAILURES_TOLERATED_FOR));
        if date > issued.not_after {
            CertificateHealth::Expired
        } else if date >= issued.not_after - issued.part_of_lifetime(URGENT_DIVISOR)
            || fails_on_last_day
            || (failing_since.is_some() && self.is_recalled(date))
        {
            CertificateHealth::Expiring
        } else if failing_since.is_some_and(|since| date - since >= millis(FAILURES_TOLERATED_FOR))
        {
            CertificateHealth::Failing
        } else {
            CertificateHealth::Valid
        }
    }
}
