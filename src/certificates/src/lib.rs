//! Certificates: those that the cluster obtains by ACME (RFC 8555), one for each host.
//!
//! Each host has a `record` in the log; a wildcard such as `*.example.com` is treated as one host. The
//! leader follows the `schedule` and the `advice` of the certificate `authority` (CA), places an `order`
//! with its `account`, and passes the `validation`. Every node presents what the records contain
//! (`serving`), and operators see a `view` of them. The keys of a `stolen` node wait for their
//! `revocation`.
//!
//! # Decisions
//! - **Every write has the condition that the record is unchanged,** and a leader writes before it
//!   contacts the CA. So it displaces a former leader that still works on the same order.
//! - **The wait after a failure is stored before the attempt.** Crashes and elections therefore cannot
//!   exhaust the CA's rate limits. A crash before the order is stored costs that wait.
//! - **Only a checked chain replaces a certificate.** Nothing else removes one before it expires.

mod account;
mod advice;
mod authority;
mod order;
mod record;
mod revocation;
mod schedule;
mod serving;
mod stolen;
#[cfg(test)]
mod tests;
mod validation;
mod view;
mod x509;

use std::sync::Arc;

use sojourn_base::error::{Error, Result};
use sojourn_base::limits::certificates::HOSTS_MAX;
use sojourn_identity::{
    Actor, Admins, Event, HttpClient, Identity, LiveConfig, Permission, Recorder,
};
use sojourn_store::decide::Outcome;
use sojourn_store::jobs::hold;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;

use self::record::RecordCache;
use self::schedule::{AT_ONCE, Situation};
pub use self::stolen::StolenKeyView;
pub use self::view::{CertificateHealth, CertificateView};
pub use self::x509::temporary_certificate;

/// How often a request for a renewal is repeated if the leader writes the same record.
const RENEWAL_TRIES: usize = 4;

/// Orders, stores and presents the certificates of the cluster's hosts.
pub struct Certificates {
    state: Arc<State>,
    log: Arc<dyn ReplicatedLog>,
    http_client: HttpClient,
    config: Arc<LiveConfig>,
    recorder: Arc<Recorder>,
    admins: Arc<Admins>,
    cache: RecordCache,
}

impl Certificates {
    /// Creates the service over `state` and the log that feeds it. It shares the settings and the
    /// audit log of `identity`.
    pub fn new(state: Arc<State>, log: Arc<dyn ReplicatedLog>, identity: &Identity) -> Self {
        Self {
            state,
            log,
            http_client: identity.http_client.clone(),
            config: identity.config.clone(),
            recorder: identity.recorder.clone(),
            admins: identity.admins.clone(),
            cache: RecordCache::default(),
        }
    }

    /// Has the leader order a certificate with a new key at once, and repeat that until it succeeds.
    ///
    /// It does not wait for the result, which [`Self::list`] shows once `is_ordering` is false.
    ///
    /// # Errors
    /// Those of [`Actor::require`]. `Invalid` if the cluster orders no certificate for this host,
    /// `Conflict` on a restored copy, and those of the log.
    pub async fn renew(&self, actor: Actor<'_>, host: &str) -> Result<()> {
        actor.require(Permission::Manage, self.log.now())?;
        hold::check_is_released(&self.state)?;
        let host = host.to_ascii_lowercase();
        for _ in 0..RENEWAL_TRIES {
            self.log.refresh().await?;
            self.check_wanted(&host)?;
            // without it, the record would be read and written without its certificate
            self.log.data_key().await?;
            let stored = self.load(&host)?;
            let event = Event::CertificateRequested(actor, &host);
            let requested = stored.record.requested();
            let op = self.replacement(&host, &stored, Some(requested))?;
            let op = self.admins.guard_op(actor, op).await?;
            if self.log.submit(self.recorder.with_event(op, event)).await? == Outcome::Done {
                event.log();
                return Ok(());
            }
        }
        Err(Error::Unavailable(
            "the certificate or your access has just changed".into(),
        ))
    }

    fn check_wanted(&self, host: &str) -> Result<()> {
        let wanted = self.wanted_hosts()?;
        if wanted.iter().any(|known| known == host) {
            return Ok(());
        }
        let config = self.config.snapshot();
        let name = config.acme.certificate_name(host);
        let message = if wanted.is_empty() {
            "The cluster orders no certificates.\nhint: set web.acme and acme.accept_terms"
                .to_owned()
        } else if wanted.iter().any(|known| known == name) {
            format!(
                "This host shares the certificate {name}.\nhint: run `sojourn certificate renew '{name}'`"
            )
        } else {
            "The cluster orders no certificate for this host.\nhint: `sojourn certificate list` shows the hosts".to_owned()
        };
        Err(Error::Invalid {
            field: "host",
            message: message.into(),
        })
    }

    /// The hosts for which the leader orders. At the limit, those with a record keep their place.
    fn wanted_hosts(&self) -> Result<Vec<String>> {
        let stored = self.stored_hosts()?;
        let mut hosts = self.configured_hosts();
        let others = hosts.iter().skip(1);
        let new: Vec<String> = others.filter(|it| !stored.contains(it)).cloned().collect();
        let excess = hosts.len().saturating_sub(HOSTS_MAX);
        let left_out = &new[new.len().saturating_sub(excess)..];
        hosts.retain(|host| !left_out.contains(host));
        Ok(hosts)
    }

    /// The hosts that need a certificate, that of `public_url` first.
    fn configured_hosts(&self) -> Vec<String> {
        let config = self.config.snapshot();
        if !config.acme.accepts_terms {
            return Vec::new();
        }
        let hosts = config.certificate_names().into_iter();
        hosts.map(str::to_owned).collect()
    }

    fn situation(&self, directory: String) -> Result<Situation> {
        let mut paused_until = AT_ONCE;
        for host in self.stored_hosts()? {
            let stored = self.load(&host)?;
            let renewal = stored.record.renewal_at(&directory);
            let until = renewal.and_then(|it| it.ca_paused_until);
            paused_until = paused_until.max(until.unwrap_or(AT_ONCE));
        }
        Ok(Situation {
            directory,
            paused_until,
            now: self.log.now(),
            unix_epoch: self.log.unix_epoch(),
        })
    }

    fn directory(&self) -> String {
        self.config.snapshot().acme.directory.to_string()
    }
}
