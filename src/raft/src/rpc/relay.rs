//! Relay: a learner asks another learner through the leader, because neither needs an open port.
//!
//! So an operator's command gives the same result on every node. Only reports are relayed: the node
//! that is asked takes the leader for the caller.

use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use sojourn_store::state::codec;

use super::messages::{FormatReport, PeerStatus, TrustStatus};
use super::routes;
use crate::context::RaftContext;
use crate::transport::connection::CallError;
use crate::transport::pool::Priority;
use crate::transport::refusal::{RpcRefusal, RpcResult};
use crate::types::{Member, NodeId};

/// What a node tells about itself. New ones come last.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub enum Report {
    Status,
    Format,
    Trust,
}

impl Report {
    fn route(self) -> &'static str {
        match self {
            Self::Status => routes::STATUS,
            Self::Format => routes::FORMAT,
            Self::Trust => routes::TRUST_STATUS,
        }
    }
}

/// Asks another member for a report.
///
/// # Errors
/// Why there is no answer.
pub async fn ask<A: DeserializeOwned>(
    context: &RaftContext,
    id: NodeId,
    member: &Member,
    report: Report,
) -> Result<A, CallError> {
    if context.members.are_separate_sites(context.id, id)
        && let Some(leader) = context.current_leader()
        && let Some(leader) = context.connection_to(leader, Priority::Urgent)
    {
        return leader.ask(routes::RELAY, &(id, report)).await;
    }
    // a member that was added just now is only in the log
    let connection = context
        .connection_to(id, Priority::Urgent)
        .unwrap_or_else(|| {
            context
                .connections
                .connection_to(id, member, Priority::Urgent)
        });
    connection.ask(report.route(), &()).await
}

/// Asks a member on behalf of a learner.
pub async fn answer(context: &RaftContext, id: NodeId, report: Report) -> RpcResult {
    let route = report.route();
    match report {
        Report::Status => encode::<PeerStatus>(context.ask(id, route, &()).await),
        Report::Format => encode::<FormatReport>(context.ask(id, route, &()).await),
        Report::Trust => encode::<TrustStatus>(context.ask(id, route, &()).await),
    }
}

fn encode<A: Serialize>(answer: Option<A>) -> RpcResult {
    let answer = answer.ok_or_else(|| RpcRefusal::unavailable(&"it does not answer the leader"))?;
    Ok(Bytes::from(codec::encode(&answer)))
}
