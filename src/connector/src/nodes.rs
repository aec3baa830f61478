//! Nodes: the links of a connector, and which of them new clients use.
//!
//! A node on this machine comes first, and then the leader. A node that has just come back must serve
//! for a while before it takes over from one that works.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::channel::Channel;
use crate::frames::{Frame, Open, Pong};
use crate::link::Link;

/// How long a better node must have served before it takes over.
const PROBATION: Duration = Duration::from_secs(3);
/// Nodes that began to serve within this time have come up together, as when the connector starts.
const SAME_START: Duration = Duration::from_millis(500);
/// After an election, a follower serves a heartbeat or two later than the new leader.
const FOLLOWER_DELAY: Duration = Duration::from_millis(250);

/// The link to a node, with what the node has said.
pub struct NodeLink {
    pub link: Arc<Link>,
    pub address: String,
    is_local: bool,
    last_channel: AtomicU64,
    health: Mutex<Health>,
}

#[derive(Clone, Default)]
struct Health {
    name: String,
    pong: Pong,
    /// `None` while the node is silent, or says that it does not serve.
    serving_since: Option<Instant>,
    is_silent: bool,
}

/// What decides between two nodes that serve. The greater one is better.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    is_staying: bool,
    is_local: bool,
    is_leader: bool,
}

#[derive(Clone, Copy)]
struct Candidate {
    rank: Rank,
    served_for: Duration,
}

impl NodeLink {
    pub fn new(link: Arc<Link>, address: String, is_local: bool) -> Arc<Self> {
        Arc::new(Self {
            link,
            address,
            is_local,
            last_channel: AtomicU64::new(0),
            health: Mutex::default(),
        })
    }

    pub fn open_channel(&self, open: Open) -> Channel {
        let id = self.last_channel.fetch_add(1, Ordering::Relaxed) + 1;
        let channel = Channel::new(&self.link, id, open.checkpoint.answered);
        let channel = channel.expect("the ID of a channel is new");
        channel.send(&Frame::Open(open));
        channel
    }

    /// The last heartbeat. Its time is the last one that the node has told while it served.
    pub fn pong(&self) -> Pong {
        self.health.lock().pong
    }

    pub fn is_serving(&self) -> bool {
        self.health.lock().serving_since.is_some()
    }

    pub fn set_name(&self, name: String) {
        self.health.lock().name = name;
    }

    pub fn set_pong(&self, pong: Pong) {
        let mut health = self.health.lock();
        health.is_silent = false;
        if pong.is_serving {
            health.serving_since.get_or_insert_with(Instant::now);
            health.pong = pong;
        } else {
            health.serving_since = None;
        }
    }

    pub fn set_silent(&self) {
        let mut health = self.health.lock();
        health.serving_since = None;
        health.is_silent = true;
    }

    /// Whether it is a follower on this machine that has lost its leader, and may be about to find the next.
    fn awaits_leader(&self) -> bool {
        let health = self.health.lock();
        let was_follower =
            health.pong.is_serving && !health.pong.is_leader && !health.pong.is_draining;
        self.is_local && was_follower && !health.is_silent && health.serving_since.is_none()
    }

    fn candidate(&self) -> Option<Candidate> {
        let health = self.health.lock();
        Some(Candidate {
            rank: Rank {
                is_staying: !health.pong.is_draining,
                is_local: self.is_local,
                is_leader: health.pong.is_leader,
            },
            served_for: health.serving_since?.elapsed(),
        })
    }
}

impl Candidate {
    fn takes_over_from(self, present: Self) -> bool {
        let is_proven = self.served_for >= PROBATION
            || self.served_for + SAME_START >= present.served_for
            || !present.rank.is_staying;
        self.rank > present.rank && is_proven
    }
}

#[derive(Default)]
pub struct Nodes {
    links: Mutex<Vec<Arc<NodeLink>>>,
    /// `None` while no node serves.
    chosen: watch::Sender<Option<Arc<NodeLink>>>,
    /// The address of the node that was chosen last.
    last_address: Mutex<Option<String>>,
}

impl Nodes {
    pub fn add(&self, node: &Arc<NodeLink>) {
        self.links.lock().push(node.clone());
    }

    pub fn remove(&self, node: &Arc<NodeLink>) {
        self.links.lock().retain(|other| !Arc::ptr_eq(other, node));
        node.set_silent();
        self.choose();
    }

    pub fn chosen(&self) -> Option<Arc<NodeLink>> {
        self.chosen.borrow().clone()
    }

    pub fn is_chosen(&self, node: &Arc<NodeLink>) -> bool {
        let chosen = self.chosen.borrow();
        chosen
            .as_ref()
            .is_some_and(|chosen| Arc::ptr_eq(chosen, node))
    }

    pub async fn wait_until_any_serves(&self) {
        // the sender is a field of `self`, so it cannot be dropped
        let _ = self.chosen.subscribe().wait_for(Option::is_some).await;
    }

    /// Call when the health of a node may have changed.
    pub fn choose(&self) {
        let links = self.links.lock();
        let present = self.chosen().and_then(|node| node.candidate());
        let is_local_due = links.iter().any(|node| node.awaits_leader());
        let may_take_over = |candidate: &Candidate| match present {
            Some(present) => candidate.takes_over_from(present),
            None => {
                !is_local_due || candidate.rank.is_local || candidate.served_for >= FOLLOWER_DELAY
            }
        };
        let best = links
            .iter()
            .filter_map(|node| Some((node, node.candidate().filter(may_take_over)?)))
            .max_by_key(|(_, candidate)| candidate.rank);
        if let Some((node, _)) = best {
            self.log_choice(node);
            self.chosen.send_replace(Some(node.clone()));
        } else if present.is_none()
            && self
                .chosen
                .send_if_modified(|chosen| chosen.take().is_some())
        {
            tracing::warn!("no node serves, so commands wait");
        }
    }

    fn log_choice(&self, node: &NodeLink) {
        let name = node.health.lock().name.clone();
        let address = &node.address;
        match self.last_address.lock().replace(address.clone()) {
            Some(from) if from != *address => {
                tracing::info!(node = name, address, from, "moved to another node");
            }
            _ => tracing::info!(node = name, address, "using a node"),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;
    use crate::link::Side;

    const FOLLOWER: Pong = Pong {
        time: 1,
        is_serving: true,
        is_leader: false,
        is_draining: false,
        has_records: true,
        takes_subscribers: true,
    };
    const LEADER: Pong = Pong {
        is_leader: true,
        ..FOLLOWER
    };

    fn add(nodes: &Nodes, is_local: bool, pong: Pong) -> Arc<NodeLink> {
        let node = NodeLink::new(Link::new(Side::Connector), String::new(), is_local);
        nodes.add(&node);
        node.set_pong(pong);
        nodes.choose();
        node
    }

    #[tokio::test(start_paused = true)]
    async fn local_node_comes_before_leader_and_followers() {
        let nodes = Nodes::default();
        let follower = add(&nodes, false, FOLLOWER);
        let leader = add(&nodes, false, LEADER);
        let local = add(&nodes, true, FOLLOWER);
        for node in [local, leader, follower] {
            assert!(nodes.is_chosen(&node));
            nodes.remove(&node);
        }
        assert!(nodes.chosen().is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn local_follower_gets_a_moment_after_an_election() {
        let nodes = Nodes::default();
        let local = add(&nodes, true, FOLLOWER);
        local.set_pong(Pong::default());
        let leader = add(&nodes, false, LEADER);
        assert!(nodes.chosen().is_none());
        advance(FOLLOWER_DELAY).await;
        nodes.choose();
        assert!(nodes.is_chosen(&leader));
    }

    #[tokio::test(start_paused = true)]
    async fn returning_node_waits_unless_the_other_drains() {
        let nodes = Nodes::default();
        let leader = add(&nodes, false, LEADER);
        advance(Duration::from_secs(60)).await;
        let local = add(&nodes, true, FOLLOWER);
        assert!(nodes.is_chosen(&leader));
        advance(PROBATION).await;
        nodes.choose();
        assert!(nodes.is_chosen(&local));

        nodes.remove(&leader);
        local.set_pong(Pong {
            is_draining: true,
            ..FOLLOWER
        });
        let fresh = add(&nodes, false, FOLLOWER);
        assert!(nodes.is_chosen(&fresh));
    }
}
