//! Executes `sojourn cluster`, and lists the nodes for the admin page.

use std::sync::Arc;
use std::time::Duration;

use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_certificates::Certificates;
use sojourn_control::protocol::{
    ClusterFinding, ClusterReport, ClusterRequest, ControlResponse, Password,
    UnauthenticatedRedisClient, UpstreamReport,
};
use sojourn_http::upstream::UpstreamGroups;
use sojourn_identity::Identity;
use sojourn_raft::{MembershipRequest, RaftLog};
use sojourn_redis::resp;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog as _};

use super::stolen;
use crate::backups::duty;
use crate::connectors::tokens;
use crate::drain::Drain;
use crate::migrate;
use crate::status::{self, StatusNote};
use crate::upstreams::promotion::check_promotion;

/// Most clients of one node in the warning of the first `app add`.
const UNAUTHENTICATED_CLIENTS_MAX: usize = 100;

/// Executes a request.
///
/// # Errors
/// Those of `raft` and `identity`.
pub async fn execute(
    identity: &Identity,
    certificates: &Certificates,
    log: &RaftLog,
    drain: &Arc<Drain>,
    upstreams: &Arc<UpstreamGroups>,
    request: ClusterRequest,
) -> Result<ControlResponse> {
    match request {
        ClusterRequest::Status => Ok(ControlResponse::Cluster(status::list_nodes(log).await)),
        ClusterRequest::Report => Ok(ControlResponse::ClusterReport(status::report(log).await)),
        ClusterRequest::StaleNodes => Ok(ControlResponse::StaleNodes(log.find_stale_nodes().await)),
        ClusterRequest::Activate => {
            identity.settings.activate_copy().await?;
            Ok(ControlResponse::Done)
        }
        ClusterRequest::AcknowledgeBackups => {
            duty::acknowledge(log, &status::list_nodes(log).await).await?;
            Ok(ControlResponse::Done)
        }
        ClusterRequest::RotateSecret => log.rotate_secret().await.map(ControlResponse::Rotated),
        ClusterRequest::RotateSigningKeys => {
            identity.signing_keys.replace_signing_keys().await?;
            Ok(ControlResponse::Done)
        }
        ClusterRequest::Upgrade { check: true } => {
            let report = migrate::check(Some(identity), log).await;
            Ok(ControlResponse::Upgrade(report))
        }
        ClusterRequest::Upgrade { check: false } => {
            let report = migrate::upgrade(identity, log).await?;
            Ok(ControlResponse::Upgrade(report))
        }
        ClusterRequest::Token { uses, ttl_ms } => {
            let ttl = Duration::from_millis(ttl_ms);
            if uses == 0
                || uses > limits::JOIN_USES_MAX
                || ttl.is_zero()
                || ttl > limits::JOIN_TTL_MAX
            {
                let uses_max = limits::JOIN_USES_MAX;
                let hours_max = limits::JOIN_TTL_MAX.as_secs() / 3_600;
                return Err(Error::BadRequest(format!(
                    "a join token admits 1 to {uses_max} nodes and is valid for at most {hours_max} hours"
                ).into()));
            }
            let token = log.create_join_token(uses, ttl).await?;
            // a founder has not needed its name yet, and may be gone before the job `status` stores it
            let own = &identity.config.snapshot().cluster;
            log.publish_name(&own.name, own.is_name_explicit).await?;
            Ok(ControlResponse::Token(Password(token.encode())))
        }
        ClusterRequest::ConnectorToken { step } => {
            let token = tokens::take_step(log, step).await?;
            Ok(ControlResponse::Token(Password(token)))
        }
        ClusterRequest::Promote { id } => {
            check_promotion(log, id).await?;
            log.change_membership(MembershipRequest::Promote { id })
                .await?;
            Ok(ControlResponse::Done)
        }
        ClusterRequest::Remove { id } if id == log.node_id() => leave(drain, upstreams).await,
        ClusterRequest::Remove { id } => log
            .change_membership(MembershipRequest::Remove { id })
            .await
            .map(|()| ControlResponse::Done),
        ClusterRequest::RemoveStolen { node, is_unlisted } => {
            let report = stolen::remove(identity, certificates, log, &node, is_unlisted).await?;
            Ok(ControlResponse::Stolen(report))
        }
        ClusterRequest::Transfer { id } => log
            .change_membership(MembershipRequest::TransferLeadership { id })
            .await
            .map(|()| ControlResponse::Done),
        ClusterRequest::Leave => leave(drain, upstreams).await,
    }
}

/// Leaves in a separate task: if the command disconnects, the node does not stay drained.
async fn leave(drain: &Arc<Drain>, upstreams: &Arc<UpstreamGroups>) -> Result<ControlResponse> {
    let left = tokio::spawn(drain.clone().leave(upstreams.clone())).await;
    left.map_err(|e| Error::internal("leaving the cluster", e))??;
    Ok(ControlResponse::Done)
}

/// Gives the admin page the report of `sojourn status`.
pub struct StatusForPages(pub Arc<RaftLog>);

impl sojourn_console::ClusterOverview for StatusForPages {
    fn describe(&self) -> BoxFuture<'_, ClusterReport> {
        Box::pin(async move {
            let mut report = status::report(&self.0).await;
            report.problems.iter_mut().for_each(begin_sentences);
            report
        })
    }

    fn check_upstream<'a>(
        &'a self,
        config: &'a Config,
        app: &'a str,
    ) -> BoxFuture<'a, UpstreamReport> {
        Box::pin(status::report_upstreams(&self.0, config, app, 0))
    }
}

fn begin_sentences(problem: &mut ClusterFinding) {
    problem.message = begin_sentence(&problem.message);
    problem.hint = begin_sentence(&problem.hint);
}

/// Pages show whole sentences, commands begin lines with a small letter.
fn begin_sentence(text: &str) -> String {
    let mut letters = text.chars();
    letters
        .next()
        .map(|first| first.to_uppercase().chain(letters).collect())
        .unwrap_or_default()
}

/// The clients of this node that connect without credentials, for the other nodes.
///
/// These clients are refused as soon as there is an app.
pub fn note_unauthenticated_clients(
    node: u64,
    context: Option<Arc<resp::RedisContext>>,
) -> Vec<StatusNote> {
    let clients = context.map_or_else(Vec::new, |context| {
        context.unauthenticated_clients(UNAUTHENTICATED_CLIENTS_MAX)
    });
    let details = clients
        .into_iter()
        .map(|client| UnauthenticatedRedisClient {
            node,
            id: client.id,
            address: client.address.to_string(),
            name: client.name,
            command: client.last_command.to_owned(),
        });
    details.map(StatusNote::UnauthenticatedClient).collect()
}

/// The clients that connect without credentials, on all nodes that answer.
pub async fn list_unauthenticated_clients(log: &RaftLog) -> Vec<UnauthenticatedRedisClient> {
    let statuses = log
        .member_statuses()
        .await
        .into_iter()
        .filter_map(|member| member.status);
    let notes = statuses.flat_map(|status| StatusNote::decode_all(&status.notes));
    notes
        .filter_map(StatusNote::into_unauthenticated_client)
        .collect()
}
