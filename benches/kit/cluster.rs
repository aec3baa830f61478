//! Cluster: several nodes as processes on this machine. A node keeps its data directory and ports
//! when it restarts.

use std::path::Path;
use std::time::{Duration, Instant};

use super::node::Node;
use super::shared::cluster::{join_token, leads, nodes, votes};
use super::shared::node::NodeSetup;
use super::shared::wait::{POLL_INTERVAL, poll};

/// How long [`wait_until`] waits at most.
const WAIT_TIMEOUT: Duration = Duration::from_secs(120);

/// Waits for a condition. Panics with its description after [`WAIT_TIMEOUT`].
pub fn wait_until(description: &str, is_met: impl FnMut() -> bool) {
    let is_in_time = poll(WAIT_TIMEOUT, POLL_INTERVAL, is_met);
    assert!(is_in_time, "timed out: {description}");
}

/// Starts a node with a join token of `member`.
pub fn join(setup: &NodeSetup, member: &NodeSetup) -> Node {
    Node::of(setup, &["--join", &join_token(member)])
}

/// Whether this node reports a leader and exactly `count` voters that answer.
pub fn sees(setup: &NodeSetup, count: usize) -> bool {
    votes(setup, count) && nodes(setup).iter().any(|node| node["role"] == "leader")
}

/// A cluster of several nodes.
pub struct Cluster {
    pub setups: Vec<NodeSetup>,
    /// The running nodes; `None` after a kill.
    pub nodes: Vec<Option<Node>>,
}

impl Cluster {
    /// Starts a new cluster of three nodes with its data directories in `dir`.
    pub fn start(dir: &Path) -> Self {
        std::fs::create_dir_all(dir).expect("create a directory");
        Self::from_setups([1, 2, 3].map(|n| NodeSetup::measured(&dir.join(format!("node-{n}")))))
    }

    /// Starts the first node, which may already have data, and lets the others join it.
    pub fn from_setups(setups: impl IntoIterator<Item = NodeSetup>) -> Self {
        let mut cluster = Self {
            setups: Vec::new(),
            nodes: Vec::new(),
        };
        setups.into_iter().for_each(|setup| cluster.add(setup));
        cluster
    }

    /// Starts a node, and waits until it is a voter. It joins the first node unless it is the first
    /// itself.
    pub fn add(&mut self, setup: NodeSetup) {
        let node = self
            .setups
            .first()
            .map_or_else(|| Node::of(&setup, &[]), |first| join(&setup, first));
        self.nodes.push(Some(node));
        self.setups.push(setup);
        wait_until("the new node is a voter", || {
            sees(&self.setups[0], self.setups.len())
        });
    }

    /// The process ids of the running nodes.
    pub fn pids(&self) -> Vec<u32> {
        self.nodes.iter().flatten().map(Node::pid).collect()
    }

    /// The index of the leader; waits for an election if necessary.
    pub fn leader(&self) -> usize {
        let start = Instant::now();
        loop {
            let running = (0..self.nodes.len()).filter(|at| self.nodes[*at].is_some());
            if let Some(leader) = running.into_iter().find(|at| leads(&self.setups[*at])) {
                return leader;
            }
            assert!(
                start.elapsed() < WAIT_TIMEOUT,
                "timed out: a node is the leader"
            );
        }
    }

    /// Restarts a killed node and waits until all nodes vote and answer.
    pub fn heal(&mut self, at: usize) {
        self.nodes[at] = Some(Node::of(&self.setups[at], &[]));
        let count = self.setups.len();
        wait_until("all nodes vote and answer", || {
            self.setups.iter().all(|setup| sees(setup, count))
        });
    }
}
