//! Certificates: the leader's job that orders them by ACME. `sojourn-certificates` has the steps.
//!
//! The leader need not serve HTTPS itself, so every node has the job. It orders only while some
//! node has `web.acme`, because no other presents the certificates.

use std::sync::Arc;

use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_base::listen::{AcmeAcceptor, CertificateSource as _};
use sojourn_certificates::{Certificates, temporary_certificate};
use sojourn_raft::RaftLog;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog as _};

use super::status::StatusNote;

/// The acceptor of a node with `web.acme`. It presents a temporary certificate until it has a source.
pub fn new_acceptor(config: &Config) -> Result<Option<AcmeAcceptor>> {
    if !config.web.acme {
        return Ok(None);
    }
    AcmeAcceptor::new(temporary_certificate(config.public_url.host())?).map(Some)
}

/// Says why browsers warn, if `public_url` has no certificate yet.
pub fn log_missing(certificates: &Certificates, config: &Config, has_first_admin_link: bool) {
    let host = config.public_url.host();
    if certificates.find(Some(host)).is_some() {
        return;
    }
    if has_first_admin_link {
        tracing::warn!(
            host,
            "there is no certificate yet, so the link for the first admin must wait; hint: `sojourn certificate list` \
             shows when it is ready"
        );
    } else {
        tracing::warn!(
            host,
            "there is no certificate yet, so browsers get a self-signed one; hint: `sojourn certificate list` says why"
        );
    }
}

/// Withdraws one stolen key and does one task for a host in each run, if they are due.
#[derive(Clone)]
pub struct CertificateWorker {
    pub certificates: Arc<Certificates>,
    pub log: Arc<RaftLog>,
}

impl Worker for CertificateWorker {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(do_what_is_due(&self.certificates, &self.log))
    }
}

async fn do_what_is_due(certificates: &Certificates, log: &RaftLog) -> Result<()> {
    certificates.remove_unused().await?;
    // found first, so that an order after a theft cannot overtake the account's new key
    let due = certificates.find_due_task()?;
    certificates.withdraw_stolen_key().await?;
    let Some(task) = due else {
        return Ok(());
    };
    let leader = log.current_leader();
    if !does_any_node_use_acme(log).await || !log.is_leader() {
        return Ok(());
    }
    tokio::select! {
        biased;
        // it continues the order, and the CA lets only one node finalize it
        () = log.wait_for_other_leader(leader) => Ok(()),
        result = certificates.attempt(&task) => result,
    }
}

async fn does_any_node_use_acme(log: &RaftLog) -> bool {
    let members = log.member_statuses().await;
    members
        .iter()
        .filter_map(|member| StatusNote::find_self_report(&member.status.as_ref()?.notes))
        .any(|report| report.resources.uses_acme)
}
