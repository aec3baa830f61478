//! Certificates: the leader's task that orders them by ACME. `identity::Certificates` has the steps.
//!
//! The leader need not serve HTTPS itself, so the task runs on every node. It orders only while some
//! node has `web.acme`, because no other answers the challenge.

use std::sync::Arc;
use std::time::Duration;

use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::{AcmeAcceptor, CertificateSource as _};
use sojourn_identity::{Certificates, temporary_certificate};
use sojourn_store::raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;
use tokio::time::sleep;

use super::status::StatusNote;

/// How often the leader looks for a host that is due.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The pause after an error that does not pass by itself, so that it does not fill the log.
const INTERNAL_ERROR_PAUSE: Duration = Duration::from_secs(60);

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

/// Orders certificates whenever this node leads. Never returns.
pub async fn run(certificates: Arc<Certificates>, log: Arc<RaftLog>) {
    loop {
        if log.is_leader() {
            match do_what_is_due(&certificates, &log).await {
                Ok(()) => {}
                Err(error @ Error::Internal(_)) => {
                    tracing::error!(%error, "certificates cannot be ordered");
                    sleep(INTERNAL_ERROR_PAUSE).await;
                }
                Err(error) => tracing::debug!(%error, "certificates cannot be ordered now"),
            }
        }
        sleep(CHECK_INTERVAL).await;
    }
}

async fn do_what_is_due(certificates: &Certificates, log: &RaftLog) -> Result<()> {
    certificates.remove_unused().await?;
    let Some(host) = certificates.find_due_host()? else {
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
        result = certificates.attempt(&host) => result,
    }
}

async fn does_any_node_use_acme(log: &RaftLog) -> bool {
    let members = log.member_statuses().await;
    members
        .iter()
        .filter_map(|member| StatusNote::find_self_report(&member.status.as_ref()?.notes))
        .any(|report| report.resources.uses_acme)
}
