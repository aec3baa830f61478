//! Admin: what operators do to the cluster, from any of its nodes.
//!
//! A change of the membership is sent to the leader, which executes it (`membership::requests`).

use std::sync::atomic::Ordering;
use std::time::Duration;

use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, State};

use super::RaftLog;
use super::context::no_leader_error;
use super::membership::addresses::locate_leader;
use super::membership::members::OperatorNotes;
use super::membership::requests::MembershipRequest;
use super::read_index::ReadHealth;
use super::secret::rotation;
use super::transport::join_token::{JoinToken, token_digest};
use super::types::NodeId;

impl RaftLog {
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
    /// rotated; errors of [`submit`](sojourn_store::replicated_log::ReplicatedLog::submit).
    pub async fn create_join_token(&self, uses: u32, ttl: Duration) -> Result<JoinToken> {
        let address = self.address_for_joining()?;
        if address.is_empty() {
            return Err(Error::Conflict(
                "this node has no cluster port\nhint: set cluster.listen".into(),
            ));
        }
        if rotation::current_rotation(&self.context.state).is_some() {
            let reason = "the cluster's secret is being rotated\nhint: `sojourn cluster status` shows which node it waits for";
            return Err(Error::Conflict(reason.into()));
        }
        let authority = self.context.cluster_secret.authority();
        let removed = list_removed_nodes(self).await?;
        let mut others = self.links().voter_addresses();
        others.retain(|other| *other != address);
        let mut addresses = vec![address];
        addresses.extend(others);
        let token = JoinToken::generate(addresses, authority, &removed);
        let ttl_ms = i64::try_from(ttl.as_millis()).unwrap_or(i64::MAX);
        let key = Key::join_token(&token_digest(&authority, &token.private_key().public_key()));
        match self.submit(Op::GrantUses { key, uses, ttl_ms }).await? {
            Outcome::Done => Ok(token),
            other => Err(Error::Internal(format!(
                "unexpected outcome of creating a join token: {other:?}"
            ))),
        }
    }

    /// A learner names the leader, because it may accept no connections itself.
    fn address_for_joining(&self) -> Result<String> {
        if !self.context.members.is_permanent_learner(self.node_id()) {
            return Ok(self.membership.own_member.address.clone());
        }
        let (_, leader) = locate_leader(&self.context).ok_or_else(no_leader_error)?;
        Ok(leader.address)
    }

    pub fn member_count(&self) -> usize {
        self.context.members.count()
    }

    pub fn is_voter(&self) -> bool {
        self.context.members.voters().contains(&self.node_id())
    }

    /// Sets whether this node is about to stop or leave. No change of the membership relies on it then.
    pub fn set_draining(&self, is_draining: bool) {
        self.context
            .is_draining
            .store(is_draining, Ordering::Relaxed);
    }

    pub fn is_draining(&self) -> bool {
        self.context.is_draining.load(Ordering::Relaxed)
    }

    /// How long the log's present write has waited for the disk; zero if there is none.
    pub fn disk_wait(&self) -> Duration {
        self.context.store.disk_wait()
    }

    pub fn read_health(&self) -> ReadHealth {
        self.freshness.health()
    }

    /// Checks that the cluster would let this node leave, and returns who can lead then.
    ///
    /// # Errors
    /// `Conflict` if the cluster needs this node; `Unavailable` without a leader.
    pub async fn check_leave(&self) -> Result<u64> {
        self.refresh().await?;
        self.membership
            .controller
            .check_removal(self.node_id())
            .await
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
        self.membership.controller.revoke_join(removed_member).await;
        Ok(())
    }
}

/// The former members that the cluster still knows by name.
async fn list_removed_nodes(log: &RaftLog) -> Result<Vec<NodeId>> {
    log.refresh().await?;
    // the names first: a node is a member before it has one
    let mut names = log.node_names();
    for (id, _) in log.context.members_in_log().await? {
        names.remove(&id);
    }
    Ok(names.into_keys().collect())
}
