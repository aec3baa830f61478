//! Redis topology: which Redis port the Sentinel port of this node names.
//!
//! Each node has the addresses of its ports in its status. This node asks for them ahead of time, so
//! that it can name a new leader at once. If the leader has no Redis port, all nodes name that of
//! the node with the lowest id.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use sojourn_raft::{MemberStatus, RaftLog};
use sojourn_redis::resp::sentinel::{Endpoint, Topology};
use tokio::sync::watch;

use super::redis_endpoints::RedisEndpoints;
use super::status::StatusNote;

/// Pause before the other nodes are asked again.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A node with a Redis port, as it last reported.
struct KnownNode {
    endpoints: RedisEndpoints,
    /// Whether it answered the last question.
    answers: bool,
}

/// The nodes with a Redis port, by id.
#[derive(Default)]
struct KnownNodes(BTreeMap<u64, KnownNode>);

impl KnownNodes {
    /// A member that does not answer keeps its address: a leader that is only slow stays the master.
    fn update(&mut self, members: Vec<MemberStatus>) {
        let mut before = std::mem::take(&mut self.0);
        for member in members {
            let endpoints = match &member.status {
                Some(status) => StatusNote::find_redis_endpoints(&status.notes),
                None => before.remove(&member.id).map(|node| node.endpoints),
            };
            if let Some(endpoints) = endpoints {
                let answers = member.status.is_some();
                self.0.insert(member.id, KnownNode { endpoints, answers });
            }
        }
    }

    fn master(&self, leader: u64) -> Option<Endpoint> {
        let first_that_answers = || self.0.values().find(|node| node.answers);
        let node = self.0.get(&leader).or_else(first_that_answers)?;
        Some(node.endpoints.redis.clone())
    }

    fn sentinels_beside(&self, own_id: u64) -> Vec<Endpoint> {
        self.0
            .iter()
            .filter(|(id, node)| **id != own_id && node.answers)
            .filter_map(|(_, node)| node.endpoints.sentinel.clone())
            .collect()
    }

    /// During an election, the master stays.
    fn publish(&self, leader: Option<u64>, own_id: u64, topology: &watch::Sender<Topology>) {
        let master = leader.and_then(|leader| self.master(leader));
        let current = Topology {
            master: master.unwrap_or_else(|| topology.borrow().master.clone()),
            other_sentinels: self.sentinels_beside(own_id),
        };
        if *topology.borrow() != current {
            topology.send_replace(current);
        }
    }
}

/// Keeps `topology` up to date. Never returns.
pub async fn follow(log: Arc<RaftLog>, topology: watch::Sender<Topology>) {
    let mut nodes = KnownNodes::default();
    let mut pause = Duration::ZERO;
    loop {
        let leader = log.current_leader();
        nodes.publish(leader, log.node_id(), &topology);
        let statuses = async {
            tokio::time::sleep(pause).await;
            log.recent_member_statuses().await
        };
        tokio::select! {
            members = statuses => {
                nodes.update(members);
                pause = POLL_INTERVAL;
            }
            () = log.wait_for_other_leader(leader) => pause = Duration::ZERO,
        }
    }
}
