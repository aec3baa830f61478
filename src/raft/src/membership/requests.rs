//! Membership requests: how the leader adds, updates, promotes and removes nodes. Other nodes send
//! it their requests.
//!
//! A new node starts as a learner. When it has caught up with the log, the leader makes it a voter,
//! unless it is a permanent learner or waits for the seat of a silent voter (`silence`).
//! openraft allows one change at a time and refuses a second one
//! until the first is committed. `quorum` refuses changes that would stop the cluster.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use openraft::errors::{ChangeMembershipError, ClientWriteError, RaftError};
use openraft::{ChangeMembers, Instant as _};
use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, ObjectKind, Result};
use tokio::sync::MutexGuard;
use tokio::time::{sleep, timeout};

use super::quorum;
use super::seats::list_predecessors;
use super::silence::answers;
use crate::abstention::Abstention;
use crate::context::{RaftContext, no_leader_error, not_leading_error};
use crate::node_names::{node_name, read_node_names};
use crate::propose::op_queues::OpQueues;
use crate::rpc::routes;
use crate::secret::rotation;
use crate::transport::connection::{CallError, PeerConnection};
use crate::transport::keys::Ed25519PublicKey;
use crate::transport::pool::Priority;
use crate::types::{Member, NodeId};
use crate::upgrade_trigger::UpgradeTrigger;

/// How far behind the leader a learner may be when it becomes a voter, in log entries.
const CAUGHT_UP_ENTRIES: u64 = 1_000;
/// How long the leader may take to answer a request.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);
/// For how long a request is retried while no leader accepts it, and how often.
const RETRY_TIMEOUT: Duration = Duration::from_secs(5);
const JOIN_RETRY_TIMEOUT: Duration = Duration::from_secs(10);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);
/// How long a handover of leadership may take. It contains several fsyncs.
pub const HANDOVER_TIMEOUT: Duration = Duration::from_secs(10);
/// How many checks, a second apart, may find a change unfinished before the leader finishes it.
const JOINT_CONFIG_CHECKS_MAX: u32 = 5;
/// How long a removed node may take to answer the notice of its removal, and how often that is
/// sent.
const REMOVAL_NOTICE_TIMEOUT: Duration = Duration::from_secs(1);
const REMOVAL_NOTICE_TRIES: usize = 5;

/// A request to change the membership, the leader or the cluster's format. New ones stand last.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MembershipRequest {
    /// Adds a node as a learner. `authority` follows from the cluster secret that the node got.
    Join {
        id: NodeId,
        member: Member,
        authority: Ed25519PublicKey,
    },
    /// Changes a member's address or key.
    Update { id: NodeId, member: Member },
    /// Makes a learner a voter.
    Promote { id: NodeId },
    /// Removes a member.
    Remove { id: NodeId },
    /// Hands leadership to a voter.
    TransferLeadership { id: NodeId },
    /// Has the cluster write the leader's newest format at once, unless a member blocks that.
    UpgradeFormat,
}

/// Sends membership requests to the leader, and executes them there.
#[derive(Clone)]
pub struct MembershipController {
    pub context: Arc<RaftContext>,
    pub op_queues: Arc<OpQueues>,
}

impl MembershipController {
    /// Has the leader execute a request, and retries while no leader accepts it. A leader that is
    /// to be removed hands leadership over first.
    ///
    /// # Errors
    /// Those of [`MembershipController::send_to_leader`].
    pub async fn request(&self, request: MembershipRequest) -> Result<()> {
        let is_join = matches!(request, MembershipRequest::Join { .. });
        let retry_timeout = if is_join {
            JOIN_RETRY_TIMEOUT
        } else {
            RETRY_TIMEOUT
        };
        let started = Instant::now();
        loop {
            let result = self.try_request(request.clone()).await;
            let may_retry = match &result {
                // a new leader may not know yet that it leads, and every request can safely be
                // repeated
                Err(Error::Unavailable(_)) => true,
                // an operator can look at the membership and decide; a node that joins cannot
                Err(Error::OutcomeUnknown) => is_join,
                _ => false,
            };
            if !may_retry || started.elapsed() >= retry_timeout {
                return result;
            }
            sleep(RETRY_INTERVAL).await;
        }
    }

    async fn try_request(&self, request: MembershipRequest) -> Result<()> {
        let mut leader = self.context.current_leader().ok_or_else(no_leader_error)?;
        let removes_leader = matches!(&request, MembershipRequest::Remove { id } if *id == leader);
        if removes_leader && self.context.members.voters().len() > 1 {
            let id = self.check_removal(leader).await?;
            self.send_to_leader(leader, MembershipRequest::TransferLeadership { id })
                .await?;
            leader = self.wait_for_next_leader(leader).await?;
        }
        self.send_to_leader(leader, request).await
    }

    /// Has the node `leader`, which may be this one, execute a request.
    ///
    /// # Errors
    /// `Conflict` and `NotFound` from the leader; `Unavailable`, if it was not reached or does not
    /// lead; `OutcomeUnknown`, if the answer was lost.
    pub async fn send_to_leader(&self, leader: NodeId, request: MembershipRequest) -> Result<()> {
        if leader == self.context.id {
            return self.execute(request).await;
        }
        let not_member =
            || Error::Unavailable("the leader is not in this node's list of members yet".into());
        let connection = self
            .context
            .connection_to(leader, Priority::Log)
            .ok_or_else(not_member)?;
        match timeout(
            RESPONSE_TIMEOUT,
            connection.call::<_, ()>(routes::MEMBERSHIP, &request),
        )
        .await
        {
            Ok(Ok(())) => Ok(()),
            Ok(Err(CallError::Refused { reason, .. })) => Err(Error::Conflict(reason.into())),
            Ok(Err(
                CallError::NotSent(reason)
                | CallError::Untrusted(reason)
                | CallError::Unavailable(reason),
            )) => Err(Error::Unavailable(reason)),
            Ok(Err(CallError::OutcomeUnknown(_))) | Err(_) => Err(Error::OutcomeUnknown),
        }
    }

    /// Checks that the cluster would work without this member. Returns who can lead then.
    ///
    /// # Errors
    /// `Conflict`, with the reason.
    pub async fn check_removal(&self, id: NodeId) -> Result<NodeId> {
        let leader = self.context.current_leader().ok_or_else(no_leader_error)?;
        let mut voters = self.latest_voters().await?;
        if !voters.contains(&id) {
            return Ok(leader);
        }
        voters.retain(|voter| *voter != id);
        if voters.is_empty() {
            return Err(Error::Conflict(
                "the last voter cannot be removed\nhint: to end the cluster, stop this node".into(),
            ));
        }
        quorum::check_majority(&self.context, &voters, leader).await
    }

    /// The voters once all changes in the log are complete. The next change starts from them.
    pub(super) async fn latest_voters(&self) -> Result<Vec<NodeId>> {
        let voters = self.context.read_raft_state(|state| {
            let membership = state.membership_state.effective().membership();
            let latest = membership.get_joint_config().last();
            latest.into_iter().flatten().copied().collect()
        });
        voters
            .await
            .ok_or_else(|| Error::internal("cannot read the membership", "Raft has stopped"))
    }

    /// Waits until a node other than `old` leads, and returns its id.
    async fn wait_for_next_leader(&self, old: NodeId) -> Result<NodeId> {
        let wait = self.context.raft.wait(Some(HANDOVER_TIMEOUT));
        let changed = wait
            .metrics(
                |m| m.current_leader.is_some_and(|id| id != old),
                "another leader",
            )
            .await;
        let leader = changed.ok().and_then(|metrics| metrics.current_leader);
        leader
            .ok_or_else(|| Error::Unavailable("no other voter took over leadership in time".into()))
    }

    /// Executes a request. Only the leader can.
    ///
    /// # Errors
    /// `Conflict` when the request contradicts the current membership; `NotFound` for an unknown
    /// node; `Unavailable` on a node that does not lead.
    pub async fn execute(&self, request: MembershipRequest) -> Result<()> {
        match request {
            MembershipRequest::Join {
                id,
                member,
                authority,
            } => self.add_learner(id, member, &authority).await,
            MembershipRequest::Update { id, member } => self.update_member(id, member, false).await,
            MembershipRequest::Promote { id } => self.promote(id).await,
            MembershipRequest::Remove { id } => {
                let guard = self.lock_changes().await?;
                self.remove_member(&guard, id, None).await
            }
            MembershipRequest::TransferLeadership { id } => self.transfer_leadership(id).await,
            MembershipRequest::UpgradeFormat => self.upgrade_format(UpgradeTrigger::Explicit).await,
        }
    }

    /// Adds a new node as a learner, if it has the cluster's current secret and that is not being
    /// rotated.
    async fn add_learner(
        &self,
        id: NodeId,
        member: Member,
        authority: &Ed25519PublicKey,
    ) -> Result<()> {
        let members = &self.context.members;
        if let Some(known) = members.get(id) {
            if known.public_key != member.public_key {
                return Err(Error::Conflict(
                    format!("node {id} is already a member, with another key").into(),
                ));
            }
            // a voter has a log and reports a new address by itself; a learner without one may have
            // moved
            return if members.voters().contains(&id) {
                Ok(())
            } else {
                self.update_member(id, member, true).await
            };
        }
        let _guard = members.change_lock.lock().await;
        if rotation::current_rotation(&self.context.state).is_some() {
            return Err(Error::Unavailable(
                "the cluster's secret is being rotated".into(),
            ));
        }
        if *authority != self.context.cluster_secret.authority() {
            let reason = "the cluster's secret was rotated while this node joined\nhint: start with an empty data \
                          directory and a new token";
            return Err(Error::Conflict(reason.into()));
        }
        self.check_key_is_unique(id, &member)?;
        self.propose_change(ChangeMembers::AddNodes(BTreeMap::from([(id, member)])))
            .await
    }

    /// Checks that the member's key is valid, and that no other member has it.
    fn check_key_is_unique(&self, id: NodeId, member: &Member) -> Result<()> {
        if Ed25519PublicKey::try_from(member.public_key.as_slice()).is_err() {
            return Err(Error::Conflict("the node's public key is not valid".into()));
        }
        let metrics = self.context.raft.metrics();
        let metrics = metrics.borrow_watched();
        let duplicate = metrics
            .membership_config
            .nodes()
            .find(|(other, known)| **other != id && known.public_key == member.public_key);
        match duplicate {
            Some((other, _)) => Err(Error::Conflict(
                format!("node {other} already has this public key").into(),
            )),
            None => Ok(()),
        }
    }

    /// Only a node that joins chooses its role: any other may have missed its promotion.
    async fn update_member(&self, id: NodeId, mut member: Member, is_joining: bool) -> Result<()> {
        self.check_key_is_unique(id, &member)?;
        self.context.members.note_address(id, &member.address);
        self.context.check_writable()?;
        let _guard = self.lock_changes().await?;
        if !is_joining {
            member.is_permanent_learner = self.context.members.is_permanent_learner(id);
        }
        match self.context.members.get(id) {
            Some(known) if known == member => Ok(()),
            Some(_) => {
                self.propose_change(ChangeMembers::SetNodes(BTreeMap::from([(id, member)])))
                    .await
            }
            None => Err(Error::NotFound(ObjectKind::Node)),
        }
    }

    /// Lets one change at a time be checked and made. Two that each keep a quorum may lose it together.
    pub(super) async fn lock_changes(&self) -> Result<MutexGuard<'_, ()>> {
        let locked = timeout(RETRY_TIMEOUT, self.context.members.change_lock.lock()).await;
        let guard = locked.map_err(|_| change_in_progress_error())?;
        let _read_index = self.context.confirm_leadership().await?;
        Ok(guard)
    }

    async fn promote(&self, id: NodeId) -> Result<()> {
        let _guard = self.lock_changes().await?;
        let member = self
            .context
            .members
            .get(id)
            .ok_or(Error::NotFound(ObjectKind::Node))?;
        let mut voters = self.latest_voters().await?;
        if voters.contains(&id) {
            return Ok(());
        }
        voters.push(id);
        quorum::check_majority(&self.context, &voters, self.context.id).await?;
        quorum::check_node(&self.context, id).await?;
        if member.is_permanent_learner {
            self.check_accepts_connections(id, &member).await?;
            let member = Member {
                is_permanent_learner: false,
                ..member
            };
            self.propose_change(ChangeMembers::SetNodes(BTreeMap::from([(id, member)])))
                .await?;
        }
        self.propose_change(ChangeMembers::AddVoterIds(BTreeSet::from([id])))
            .await
    }

    /// A learner answers over its own connections, but a voter is dialed.
    async fn check_accepts_connections(&self, id: NodeId, member: &Member) -> Result<()> {
        let key = self.context.connections.find_key_at(&member.address).await;
        if key.is_some_and(|key| member.public_key == key) {
            return Ok(());
        }
        let reason = format!(
            "node {id} cannot be a voter, because the leader does not reach it at \"{}\"\nhint: restart it with an \
             address in cluster.listen or cluster.advertise that all nodes reach",
            member.address
        );
        Err(Error::Conflict(reason.into()))
    }

    /// Removes a member. `new_voter` gets its vote in the same change.
    pub(super) async fn remove_member(
        &self,
        _changes: &MutexGuard<'_, ()>,
        id: NodeId,
        new_voter: Option<NodeId>,
    ) -> Result<()> {
        let member = self
            .context
            .members
            .get(id)
            .ok_or(Error::NotFound(ObjectKind::Node))?;
        let change = if let Some(new_voter) = new_voter {
            let mut voters = self.latest_voters().await?;
            voters.retain(|voter| *voter != id);
            voters.push(new_voter);
            quorum::check_majority(&self.context, &voters, self.context.id).await?;
            ChangeMembers::ReplaceAllVoters(voters.into_iter().collect())
        } else if self.context.members.voters().contains(&id) {
            self.check_removal(id).await?;
            ChangeMembers::RemoveVoters(BTreeSet::from([id]))
        } else {
            ChangeMembers::RemoveNodes(BTreeSet::from([id]))
        };
        if id == self.context.id {
            return Err(Error::Unavailable(
                "the leader must hand over leadership before it is removed".into(),
            ));
        }
        // a removed node gets no more log entries, so it needs a notice of its removal
        let connection = self
            .context
            .connections
            .connection_to(id, &member, Priority::Urgent);
        self.propose_change(change).await?;
        tracing::info!(
            node = id,
            name = node_name(&self.context, id),
            address = member.address,
            "a node was removed from the cluster"
        );
        tokio::spawn(notify_removed_node(connection));
        Ok(())
    }

    async fn transfer_leadership(&self, id: NodeId) -> Result<()> {
        if !self.context.members.voters().contains(&id) {
            return Err(Error::Conflict(
                format!(
                    "node {id} is not a voter\nhint: `sojourn cluster status` lists the voters"
                )
                .into(),
            ));
        }
        if id == self.context.id {
            return Ok(());
        }
        // the leader accepts no writes while it waits for its successor
        let _guard = self.lock_changes().await?;
        let mut voters = self.latest_voters().await?;
        if self.context.is_draining.load(Ordering::Relaxed) {
            // this node is about to leave
            voters.retain(|voter| *voter != self.context.id);
        }
        quorum::check_majority(&self.context, &voters, id).await?;
        let _drain = self.context.lease_records.drain().await;
        let _abstention = Abstention::begin(&self.context);
        self.start_handover(id).await?;
        let changed = self
            .context
            .raft
            .wait(Some(HANDOVER_TIMEOUT))
            .current_leader(id, "the new leader")
            .await;
        changed
            .map(|_| ())
            .map_err(|_| match self.context.current_leader() {
                Some(other) if other != self.context.id => Error::Conflict(
                    format!("node {id} did not take over leadership; node {other} leads now")
                        .into(),
                ),
                _ => Error::Unavailable(format!("node {id} did not take over leadership")),
            })
    }

    /// Hands leadership to the reachable voter with the longest log, if there is one.
    ///
    /// # Errors
    /// `Unavailable` when no other node takes over.
    pub async fn hand_over_leadership(&self) -> Result<()> {
        let Some(successor) = self.find_successor().await else {
            return Ok(());
        };
        self.start_handover(successor).await?;
        // any other leader will do: another voter may have been elected first
        self.wait_for_next_leader(self.context.id).await.map(|_| ())
    }

    async fn start_handover(&self, successor: NodeId) -> Result<()> {
        let term = self
            .context
            .raft
            .server_metrics()
            .borrow_watched()
            .vote
            .leader_id
            .term;
        // the successor may need this node's vote, and does not wait for the disk
        let expected = self.context.store.expect_term(term + 1).await;
        expected.map_err(|e| Error::internal("leadership could not be handed over", e))?;
        let started = self.context.raft.trigger().transfer_leader(successor).await;
        started.map_err(|e| Error::internal("leadership could not be handed over", e))
    }

    /// The first of the reachable voters that is not about to stop itself.
    pub(crate) async fn find_successor(&self) -> Option<NodeId> {
        for id in self.reachable_voters()? {
            if !quorum::is_draining(&self.context, id).await {
                return Some(id);
            }
        }
        None
    }

    /// The near voters that have just answered a heartbeat, longest log first. `None` on a follower.
    pub(crate) fn reachable_voters(&self) -> Option<Vec<NodeId>> {
        let metrics = self.context.raft.metrics();
        let metrics = metrics.borrow_watched();
        let matched = metrics.replication.as_ref()?;
        let heartbeats = metrics.heartbeat.as_ref()?;
        let timers = self.context.tuning.timers;
        let is_reachable = |id: &NodeId| {
            let answered_at = heartbeats.get(id).and_then(Option::as_ref);
            let round_trip = self.context.round_trips.to_peer(*id).unwrap_or_default();
            answered_at.is_some_and(|at| at.elapsed() < timers.heartbeat_age_max(round_trip))
                && !timers.is_too_far(round_trip)
                && !self.context.connections.is_unreachable(*id)
        };
        let mut voters = self.context.members.voters();
        voters.retain(|id| *id != self.context.id && is_reachable(id));
        voters.sort_by_key(|id| Reverse(matched.get(id).copied()));
        Some(voters)
    }

    /// Makes learners that have caught up voters, unless they are permanent learners. Only the
    /// leader finds any.
    pub async fn promote_caught_up_learners(&self) {
        self.finish_joint_config().await;
        for id in self.caught_up_learners() {
            if self.may_replace_silent_voter(id).await {
                continue;
            }
            match self.promote(id).await {
                Ok(()) => {
                    let name = node_name(&self.context, id);
                    tracing::info!(
                        node = id,
                        name,
                        "a node has caught up with the log and is a voter now"
                    );
                }
                Err(e) => {
                    tracing::debug!(node = id, error = %e, "a node could not be made a voter yet")
                }
            }
        }
    }

    /// Finishes a change of the membership that an earlier leader left in its joint phase, in which
    /// each entry needs two majorities.
    async fn finish_joint_config(&self) {
        let is_joint = {
            let metrics = self.context.raft.metrics();
            let metrics = metrics.borrow_watched();
            metrics
                .membership_config
                .membership()
                .get_joint_config()
                .len()
                > 1
        };
        if !is_joint {
            self.context
                .members
                .joint_config_checks
                .store(0, Ordering::Relaxed);
            return;
        }
        // the change may still be in progress
        if self
            .context
            .members
            .joint_config_checks
            .fetch_add(1, Ordering::Relaxed)
            < JOINT_CONFIG_CHECKS_MAX
        {
            return;
        }
        match self
            .propose_change(ChangeMembers::AddVoterIds(BTreeSet::new()))
            .await
        {
            Ok(()) => tracing::info!(
                "finished a change of the membership that an earlier leader had started"
            ),
            Err(e) => {
                tracing::debug!(error = %e, "an unfinished change of the membership could not be finished yet")
            }
        }
    }

    fn caught_up_learners(&self) -> Vec<NodeId> {
        let metrics = self.context.raft.metrics();
        let metrics = metrics.borrow_watched();
        let (Some(matched), Some(last)) = (metrics.replication.as_ref(), metrics.last_log_index)
        else {
            return Vec::new();
        };
        // A learner must have the entry that made it a member before it votes. Without it, the node
        // could not report a new address, and the cluster would wait for its vote in vain.
        let membership_index = metrics
            .membership_config
            .log_id()
            .as_ref()
            .map_or(0, |id| id.index);
        let has_caught_up = |id: NodeId| {
            let index = matched
                .get(&id)
                .and_then(|log_id| log_id.as_ref().map(|id| id.index));
            index.is_some_and(|index| index + CAUGHT_UP_ENTRIES > last && index >= membership_index)
        };
        let members = self.context.members.all().into_iter();
        let learners =
            members.filter(|(_, member, is_voter)| !is_voter && !member.is_permanent_learner);
        learners
            .map(|(id, ..)| id)
            .filter(|id| has_caught_up(*id))
            .collect()
    }

    /// Whether a new node waits for a seat, or has yet to say so. As a further voter beside its silent
    /// predecessor, its own failure could cost the quorum.
    async fn may_replace_silent_voter(&self, id: NodeId) -> bool {
        let context = &self.context;
        let mut voters = context.members.voters();
        voters.retain(|voter| *voter != context.id);
        if read_node_names(&context.state).1.contains_key(&id) {
            let predecessors = list_predecessors(context, id);
            voters.retain(|voter| predecessors.contains(voter));
        }
        // it asks, because the connection to a machine that has lost power stays open for seconds
        let checks = voters.into_iter().map(|voter| async move {
            context.connections.is_unreachable(voter) || !answers(context, voter).await
        });
        join_all(checks).await.contains(&true)
    }

    async fn propose_change(&self, change: ChangeMembers<NodeId, Member>) -> Result<()> {
        // other voters would know nothing of the promises that protect the leases
        let _drain = self.context.lease_records.drain().await;
        match self.context.raft.change_membership(change, false).await {
            Ok(_) => Ok(()),
            Err(RaftError::APIError(ClientWriteError::ForwardToLeader(_))) => {
                Err(not_leading_error())
            }
            Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(
                ChangeMembershipError::InProgress(_)
                | ChangeMembershipError::UncommittedLeaderLog(_),
            ))) => Err(change_in_progress_error()),
            Err(RaftError::APIError(ClientWriteError::ChangeMembershipError(e))) => {
                Err(Error::Conflict(
                    format!("{e}\nhint: try again when the change in progress is finished").into(),
                ))
            }
            Err(e) => {
                tracing::warn!(
                    error = %e,
                    "the outcome of a change of the membership is unknown; hint: see `sojourn cluster status`"
                );
                Err(Error::OutcomeUnknown)
            }
        }
    }
}

fn change_in_progress_error() -> Error {
    Error::Unavailable("another change of the membership is in progress".into())
}

/// Notifies a node of its removal. A node that misses the notice finds out when other nodes refuse
/// it.
async fn notify_removed_node(connection: Arc<PeerConnection>) {
    for _ in 0..REMOVAL_NOTICE_TRIES {
        match timeout(
            REMOVAL_NOTICE_TIMEOUT,
            connection.call::<_, ()>(routes::REMOVED, &()),
        )
        .await
        {
            Ok(Ok(()) | Err(CallError::Refused { .. })) => return,
            _ => sleep(REMOVAL_NOTICE_TIMEOUT).await,
        }
    }
}
