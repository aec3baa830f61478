//! View: what operators and admins see of a certificate. It never contains a key.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_base::limits::certificates::{FAILURES_TOLERATED_FOR, URGENT_DIVISOR};
use sojourn_store::state::format;

use super::Certificates;
use super::record::HostRecord;
use super::schedule::millis;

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
    /// It is in the last sixth of its lifetime.
    Expiring,
    Expired,
    /// There is no certificate yet, and no attempt has failed.
    Pending,
    /// There is no certificate, and the last attempt has failed.
    Missing,
    /// Nothing is ordered until the cluster is upgraded.
    AwaitsUpgrade,
    /// The settings no longer have this host. Its certificate is kept until it expires.
    Unused,
}

impl Certificates {
    /// All hosts as this node knows them, that of `public_url` first. Empty if ACME was never used.
    ///
    /// # Errors
    /// `Internal` if a record cannot be read.
    pub fn list(&self) -> Result<Vec<CertificateView>> {
        let wanted = self.wanted_hosts();
        let mut unused = self.stored_hosts()?;
        unused.retain(|host| !wanted.contains(host));
        let directory = self.directory();
        let is_upgraded = self.log.format() >= format::CERTIFICATES;
        let mut views = Vec::new();
        for host in wanted.iter().chain(&unused) {
            let record = &self.load(host)?.record;
            let view = record.to_view(host, &directory, self.log.now(), self.log.unix_epoch());
            views.push(if unused.contains(host) {
                view.without_orders(CertificateHealth::Unused)
            } else if is_upgraded {
                view
            } else {
                view.without_orders(CertificateHealth::AwaitsUpgrade)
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
    pub(super) fn to_view(
        &self,
        host: &str,
        directory: &str,
        now: Millis,
        unix_epoch: Millis,
    ) -> CertificateView {
        let renewal = self.renewal_at(directory).cloned().unwrap_or_default();
        let due_at = self.due_at(directory, unix_epoch);
        let failing_since = renewal.failing_since.map(|at| at - unix_epoch);
        CertificateView {
            host: host.to_owned(),
            health: self.health(failing_since, now - unix_epoch),
            begins_at: self.issued.as_ref().map(|issued| issued.not_before),
            expires_at: self.issued.as_ref().map(|issued| issued.not_after),
            next_attempt_at: Some(due_at.max(now) - unix_epoch),
            is_ordering: renewal.is_running || due_at <= now,
            failures: renewal.attempts.saturating_sub(renewal.is_running.into()),
            failing_since,
            last_error: renewal.last_error,
        }
    }

    fn health(&self, failing_since: Option<Millis>, date: Millis) -> CertificateHealth {
        let Some(issued) = &self.issued else {
            return match failing_since {
                Some(_) => CertificateHealth::Missing,
                None => CertificateHealth::Pending,
            };
        };
        if date > issued.not_after {
            CertificateHealth::Expired
        } else if date >= issued.not_after - issued.part_of_lifetime(URGENT_DIVISOR) {
            CertificateHealth::Expiring
        } else if failing_since.is_some_and(|since| date - since >= millis(FAILURES_TOLERATED_FOR))
        {
            CertificateHealth::Failing
        } else {
            CertificateHealth::Valid
        }
    }
}
