//! Links: what this node can tell operators about its connections to the others.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::WatchReceiver as _;
use sojourn_base::error::{Error, Result};
use tokio::time::timeout;

use super::RaftLog;
use super::context::RaftContext;
use super::transport::connectors::ConnectorGate;
use super::transport::failure::LinkFailure;
use super::tuning::RaftTimers;
use super::types::NodeId;

/// Longer than the interval of heartbeats, and shorter than the timeout of a readiness probe.
const FIRST_CONTACT_TIMEOUT: Duration = Duration::from_millis(700);

pub struct Links<'a> {
    context: &'a RaftContext,
}

impl RaftLog {
    pub fn links(&self) -> Links<'_> {
        Links {
            context: &self.context,
        }
    }
}

impl Links<'_> {
    /// The round trips that this node has measured: a voter's to the other voters, and the leader's
    /// to all members.
    pub fn round_trips(&self) -> BTreeMap<NodeId, Duration> {
        self.context.round_trips.confirmed()
    }

    /// How many requests other nodes have sent this one since its start.
    pub fn requests_received(&self) -> u64 {
        self.context.requests_received.load(Ordering::Relaxed)
    }

    /// How many batches of reads this node has answered under a lease since its start.
    pub fn leased_reads(&self) -> u64 {
        self.context.lease.leased_reads()
    }

    /// For how long this node's clocks have stood still, if it takes no read leases for that reason.
    pub fn clock_pause(&self) -> Option<Duration> {
        self.context.lease.disqualifying_pause()
    }

    /// Why this node cannot work with another, if it has tried and failed.
    pub fn failure_of(&self, node: u64) -> Option<LinkFailure> {
        self.context.connections.failure_of(node)
    }

    /// The members that this leader has failed to send a snapshot that they still need, each with the last reason.
    pub fn snapshot_failures(&self) -> Vec<(NodeId, String)> {
        let metrics = self.context.raft.metrics();
        let replication = metrics.borrow_watched().replication.clone();
        let replication = replication.unwrap_or_default();
        self.context.snapshot_failures.list(|member, index| {
            let stored = replication.get(&member);
            stored.is_some_and(|last| last.is_none_or(|id| id.index < index))
        })
    }

    /// Whether this is a voter that no other has reached since its start, although it reaches them.
    pub fn is_unreached_voter(&self) -> bool {
        self.context.is_unreached_voter()
    }

    pub(crate) async fn check_reached(&self) -> Result<()> {
        if !self.is_unreached_voter() {
            return Ok(());
        }
        let mut was_reached = self.context.was_reached.subscribe();
        let reached = timeout(
            FIRST_CONTACT_TIMEOUT,
            was_reached.wait_for(|reached| *reached),
        );
        reached.await.map(drop).map_err(|_| {
            Error::Unavailable("the other voters have not reached this node since its start".into())
        })
    }

    /// Whether the other voters that this node reaches are no quorum without it.
    pub fn is_needed_for_quorum(&self) -> bool {
        let RaftContext {
            id,
            members,
            connections,
            ..
        } = self.context;
        let voters = members.voters();
        let others = voters
            .iter()
            .filter(|voter| *voter != id && !connections.is_unreachable(**voter));
        voters.contains(id) && others.count() == voters.len() / 2
    }

    /// Whether callers keep looking for a node at the cluster port. Anybody may be calling.
    pub fn has_persistent_callers(&self) -> bool {
        self.context
            .cluster_secret
            .certificates
            .calls
            .are_persistent()
    }

    /// The addresses of the voters' cluster ports, in the order of their ids.
    pub fn voter_addresses(&self) -> Vec<String> {
        let members = self.context.members.all().into_iter();
        let voters =
            members.filter(|(_, member, is_voter)| *is_voter && !member.address.is_empty());
        voters.map(|(_, member, _)| member.address).collect()
    }

    /// Lets `gate` admit connectors at the cluster port. Only the first call takes effect.
    pub fn admit_connectors(&self, gate: ConnectorGate) {
        self.context.connector_gate.get_or_init(|| gate);
    }

    pub fn timers(&self) -> RaftTimers {
        self.context.tuning.timers
    }
}
