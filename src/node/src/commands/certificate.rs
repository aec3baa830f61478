//! Executes `sojourn certificate` by calling `certificates`.

use sojourn_base::error::{Error, Result};
use sojourn_certificates::Certificates;
use sojourn_control::{CertificateRequest, ControlResponse};
use sojourn_identity::Actor;
use sojourn_raft::RaftLog;
use sojourn_store::jobs::hold;

use crate::status;

/// Executes a request. The list is that of this node, so that it also works without a quorum.
///
/// # Errors
/// Those of `certificates`; `Conflict` if no node would answer the challenge.
pub async fn execute(
    certificates: &Certificates,
    log: &RaftLog,
    request: CertificateRequest,
) -> Result<ControlResponse> {
    match request {
        CertificateRequest::List => certificates.list().map(ControlResponse::Certificates),
        CertificateRequest::Renew { host } => {
            // no change of the configuration would help a restored copy
            hold::check_is_released(log.state())?;
            let nodes = status::list_nodes(log).await;
            if !nodes.iter().any(|node| node.resources.uses_acme) {
                let why = "no running node has web.acme, so nothing would be ordered\nhint: set it in the \
                           configuration file, and restart the node";
                return Err(Error::Conflict(why.into()));
            }
            certificates.renew(Actor::Operator, &host).await?;
            Ok(ControlResponse::Done)
        }
    }
}
