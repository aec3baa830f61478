//! Test clusters: several nodes in this process, each with its own clock and a fixed cluster port.

use std::sync::Arc;
use std::time::{Duration, Instant};

use sojourn_base::clock::{Clock as _, ManualClock};
use sojourn_control::protocol::{ClusterNodeDetails, Password, Role};
use sojourn_node::Tuning;
use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;

use super::{START, TestNode, eventually, free_address, tuning};

/// How long a handover or a candidate gets before the next node stands for election.
const ELECTION_INTERVAL: Duration = Duration::from_millis(250);

/// Several nodes of one cluster.
pub struct TestCluster {
    pub nodes: Vec<TestNode>,
    settings: Vec<(&'static str, String)>,
}

impl TestCluster {
    /// Starts a cluster of `size` voters with the default settings.
    pub async fn start(size: usize) -> Self {
        Self::with(size, &[]).await
    }

    /// Starts a cluster of `size` voters with these settings on each.
    pub async fn with(size: usize, settings: &[(&'static str, &str)]) -> Self {
        Self::tuned(size, tuning::usual(), settings).await
    }

    /// Starts a cluster with other timers or costs.
    pub async fn tuned(size: usize, tuning: Tuning, settings: &[(&'static str, &str)]) -> Self {
        let settings: Vec<_> = settings
            .iter()
            .map(|(key, value)| (*key, (*value).to_owned()))
            .collect();
        let with_port = with_cluster_port(&settings);
        let with_port: Vec<(&'static str, &str)> = with_port
            .iter()
            .map(|(key, value)| (*key, value.as_str()))
            .collect();
        let mut cluster = Self {
            nodes: vec![TestNode::tuned(tuning, &with_port).await],
            settings,
        };
        while cluster.nodes.len() < size {
            cluster.grow().await;
        }
        cluster
    }

    /// Adds a node and waits until it is a voter.
    pub async fn grow(&mut self) {
        let inviter = self
            .nodes
            .last()
            .expect("find a node that issues the token");
        let token = inviter.token().await;
        let clock = Arc::new(ManualClock::at(START));
        clock.advance(inviter.clock.boot_us() / 1_000 - clock.boot_us() / 1_000);
        let mut node = TestNode {
            settings: with_cluster_port(&self.settings),
            clock,
            tuning: inviter.tuning.clone(),
            ..TestNode::unopened(&token)
        };
        node.open().await;
        let id = node.id().await;
        self.nodes.push(node);
        let node = self.nodes.last().expect("find the new node");
        // it promotes the node, and would do so within a second
        self.run_job(Job::LogMaintenance).await;
        let is_voter = async || {
            node.peers()
                .await
                .iter()
                .any(|peer| peer.id == id && peer.role != Role::Learner)
        };
        eventually("the new node is a voter", is_voter).await;
    }

    /// Advances the clocks of all nodes.
    pub fn pass(&self, ms: i64) {
        self.nodes.iter().for_each(|node| node.clock.advance(ms));
    }

    /// The index of the leader in `nodes`. If there is none, the nodes elect one.
    pub async fn leader(&self) -> usize {
        let mut leader = None;
        let mut candidates = self.running_nodes().cycle();
        let mut next_election = Instant::now() + ELECTION_INTERVAL;
        eventually("a node leads", async || {
            leader = self.find_leader().await;
            if leader.is_none()
                && Instant::now() >= next_election
                && let Some((_, node)) = candidates.next()
                && !node.tuning.log.timers.elects_by_timeout
            {
                let started = node.log().start_election().await;
                started.expect("start an election");
                next_election = Instant::now() + ELECTION_INTERVAL;
            }
            leader.is_some()
        })
        .await;
        leader.expect("find the leader")
    }

    /// The node that decides writes, if a quorum confirms it.
    async fn find_leader(&self) -> Option<usize> {
        for (at, node) in self.running_nodes() {
            let log = node.log();
            if log.is_leader() && log.refresh().await.is_ok() && log.is_leader() {
                return Some(at);
            }
        }
        None
    }

    fn running_nodes(&self) -> impl Iterator<Item = (usize, &TestNode)> + Clone {
        let nodes = self.nodes.iter().enumerate();
        nodes.filter(|(_, node)| node.running.is_some() || node.is_waiting())
    }

    /// Runs a background job once on the leader, and asserts that it succeeds.
    pub async fn run_job(&self, job: Job) {
        self.nodes[self.leader().await].run_job(job).await;
    }

    /// Lets a job run by itself on every node, as in production.
    pub fn schedule_job(&mut self, job: Job) {
        for node in &mut self.nodes {
            node.schedule_job(job);
        }
    }
}

impl TestNode {
    /// Issues a join token for one node.
    pub async fn token(&self) -> String {
        match self
            .ask(sojourn_control::ClusterRequest::Token {
                uses: 1,
                ttl_ms: 60_000,
            })
            .await
        {
            Ok(sojourn_control::ControlResponse::Token(Password(token))) => token,
            other => panic!("the node did not issue a token: {other:?}"),
        }
    }

    /// Joins a learner with these settings and this node's clock.
    pub async fn add_learner(&self, settings: &[(&'static str, &str)]) -> Self {
        let mut learner = Self::unopened(&self.token().await);
        learner.is_learner = true;
        learner.clock = self.clock.clone();
        for (key, value) in settings {
            learner.set(key, value);
        }
        learner.open().await;
        learner
    }

    /// The members of its cluster, as this node sees them.
    pub async fn peers(&self) -> Vec<ClusterNodeDetails> {
        match self.ask(sojourn_control::ClusterRequest::Status).await {
            Ok(sojourn_control::ControlResponse::Cluster(nodes)) => nodes,
            other => panic!("the node did not send the cluster's status: {other:?}"),
        }
    }

    /// Its id in the cluster.
    pub async fn id(&self) -> u64 {
        self.status()
            .await
            .node
            .parse()
            .expect("parse the node's id")
    }
}

/// Adds a cluster port that stays the same when the node restarts.
fn with_cluster_port(settings: &[(&'static str, String)]) -> Vec<(&'static str, String)> {
    settings
        .iter()
        .cloned()
        .chain([("cluster.listen", free_address().to_string())])
        .collect()
}
