//! Admin: what operators do to the cluster, from any of its nodes.
//!
//! A change of the membership is sent to the leader, which executes it (`membership::requests`).

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use sojourn_base::error::{Error, Result};
use tokio::time::timeout;

use super::RaftLog;
use super::context::no_leader_error;
use super::membership::members::OperatorNotes;
use super::membership::requests::MembershipRequest;
use super::rpc::messages::PeerStatus;
use super::rpc::routes;
use super::rpc::status::node_status;
use super::secret::rotation;
use super::transport::join_token::{JoinToken, node_digest, token_digest};
use super::transport::keys::Ed25519PublicKey;
use super::transport::pool::Priority;
use super::types::{Member, NodeId};
use crate::decide::{Op, Outcome};
use crate::replicated_log::ReplicatedLog as _;
use crate::state::{Key, State};

/// How long another node may take to report its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(1);

/// A member, as this node sees it.
#[derive(Debug, Clone)]
pub struct MemberStatus {
    pub id: NodeId,
    /// The address of its cluster port.
    pub address: String,
    pub is_voter: bool,
    /// Whether it is to become a voter, but cannot replace a failed one yet.
    pub is_joining: bool,
    /// Its own report; `None` when it does not answer.
    pub status: Option<PeerStatus>,
    /// How long the request for its status took.
    pub response_time: Duration,
}

impl RaftLog {
    /// Asks every member for its status.
    pub async fn member_statuses(&self) -> Vec<MemberStatus> {
        let requests =
            self.context
                .members
                .all()
                .into_iter()
                .map(|(id, member, is_voter)| async move {
                    let started = Instant::now();
                    let status = if id == self.node_id() {
                        Some(node_status(&self.context))
                    } else {
                        self.request_status(id, &member).await
                    };
                    MemberStatus {
                        id,
                        address: member.address,
                        is_voter,
                        is_joining: self.context.members.is_joining(id),
                        status,
                        response_time: started.elapsed(),
                    }
                });
        join_all(requests).await
    }

    /// The state that this log feeds.
    pub fn state(&self) -> &State {
        &self.context.state
    }

    /// Adds a source of notes for the status that this node reports to others.
    pub fn add_operator_notes(&self, notes: OperatorNotes) {
        self.context.members.add_operator_notes(notes);
    }

    /// How far this node's wall clock is ahead of cluster time, milliseconds.
    pub fn clock_offset_ms(&self) -> i64 {
        self.context.clock.wall_offset_ms()
    }

    /// How long this node has run, by the boot clock.
    pub fn uptime(&self) -> Duration {
        self.context.clock.uptime()
    }

    /// Creates a token with which `uses` nodes can join within `ttl`.
    ///
    /// # Errors
    /// `Conflict` when this node has no cluster port, or while the cluster's secret is being
    /// rotated; errors of [`submit`](crate::replicated_log::ReplicatedLog::submit).
    pub async fn create_join_token(&self, uses: u32, ttl: Duration) -> Result<JoinToken> {
        if self.membership.own_member.address.is_empty() {
            return Err(Error::Conflict(
                "this node has no cluster port\nhint: set cluster.listen".into(),
            ));
        }
        if rotation::current_rotation(&self.context.state).is_some() {
            let reason = "the cluster's secret is being rotated\nhint: `sojourn cluster status` shows which node it waits for";
            return Err(Error::Conflict(reason.into()));
        }
        let authority = self.context.cluster_secret.authority();
        let token = JoinToken::generate(self.membership.own_member.address.clone(), authority);
        let ttl_ms = i64::try_from(ttl.as_millis()).unwrap_or(i64::MAX);
        let key = Key::join_token(&token_digest(&authority, &token.private_key().public_key()));
        match self.submit(Op::GrantUses { key, uses, ttl_ms }).await? {
            Outcome::Done => Ok(token),
            other => Err(Error::Internal(format!(
                "unexpected outcome of creating a join token: {other:?}"
            ))),
        }
    }

    /// The last log index that this node has applied, and the last that the leader has applied, if
    /// it answers.
    pub async fn replication_progress(&self) -> (u64, Option<u64>) {
        let leader = self.context.current_leader();
        let leader_status = match leader.and_then(|id| Some((id, self.context.members.get(id)?))) {
            Some((id, member)) => self.request_status(id, &member).await,
            None => None,
        };
        (
            self.applied_index(),
            leader_status.map(|status| status.applied),
        )
    }

    async fn request_status(&self, id: NodeId, member: &Member) -> Option<PeerStatus> {
        let connection = self
            .context
            .connections
            .connection_to(id, member, Priority::Urgent);
        timeout(STATUS_TIMEOUT, connection.call(routes::STATUS, &()))
            .await
            .ok()?
            .ok()
    }

    /// Removes this node from its cluster.
    ///
    /// # Errors
    /// Those of [`RaftLog::change_membership`]. The node is then still a member, unless the error
    /// is `OutcomeUnknown`.
    pub async fn leave(&self) -> Result<()> {
        let removal_notice = &self.membership.removal_notice;
        removal_notice.set_leaving(true);
        match self
            .change_membership(MembershipRequest::Remove { id: self.node_id() })
            .await
        {
            Ok(()) | Err(Error::NotFound(_)) => {}
            Err(e) => {
                removal_notice.set_leaving(matches!(e, Error::OutcomeUnknown));
                return Err(e);
            }
        }
        removal_notice.record().await;
        Ok(())
    }

    /// Corrects this node's address or key in the membership, if they have changed.
    pub(super) async fn update_own_member(&self) -> Result<()> {
        let id = self.node_id();
        let own = &self.membership.own_member;
        let Some(known) = self.context.members.get(id) else {
            return Ok(());
        };
        let member = Member {
            is_permanent_learner: known.is_permanent_learner,
            ..own.clone()
        };
        if known == member || own.address.is_empty() {
            return Ok(());
        }
        let leader = match self.context.current_leader() {
            // the leader still contacts the old address, so this node has to ask other members who
            // leads
            None => self
                .member_statuses()
                .await
                .into_iter()
                .find_map(|member| member.status?.leader),
            leader => leader,
        };
        let leader = leader.ok_or_else(no_leader_error)?;
        self.membership
            .controller
            .send_to_leader(leader, MembershipRequest::Update { id, member })
            .await?;
        tracing::info!(
            address = own.address,
            "this node's new address or key is in the membership"
        );
        Ok(())
    }

    /// Has the leader execute a request. A leader that is to be removed hands leadership over
    /// first.
    ///
    /// # Errors
    /// `Conflict` and `NotFound` from the leader; `Unavailable` without a leader.
    pub async fn change_membership(&self, request: MembershipRequest) -> Result<()> {
        let removed_member = match &request {
            MembershipRequest::Remove { id } => self.context.members.get(*id),
            _ => None,
        };
        self.membership.controller.request(request).await?;
        if let Some(key) = removed_member
            .and_then(|member| Ed25519PublicKey::try_from(member.public_key.as_slice()).ok())
        {
            // the removed node must not join again with its old token, even if the token was never
            // marked as used
            let token =
                Key::join_token(&node_digest(&self.context.cluster_secret.authority(), &key));
            if let Err(e) = self.submit(Op::ConsumeUse(token)).await {
                tracing::debug!(error = %e, "the join token of a removed node was not invalidated");
            }
        }
        Ok(())
    }
}
