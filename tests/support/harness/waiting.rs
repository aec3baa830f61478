//! Waiting: test nodes on data that is too old to serve.
//!
//! [`TestNode::open`] returns when such a node says that it waits. Its `url`, commands, `log` and `stop` work then,
//! and so does [`TestCluster::leader`]. Everything else needs [`TestNode::upgrade`] first.

use bytes::Bytes;
use futures_util::future::{BoxFuture, join_all};
use sojourn_base::error::Result;
use sojourn_node::{RunningNode, WaitingNode};
use sojourn_raft::RaftLog;
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::format::ClusterFormat;
use sojourn_store::state::{Key, codec};
use tokio::task::JoinHandle;

use super::{TestCluster, TestNode, eventually};

/// A start that goes on in the background.
pub(super) struct WaitingStart {
    node: WaitingNode,
    start: JoinHandle<Result<RunningNode>>,
}

impl WaitingStart {
    pub(super) fn new(node: WaitingNode, start: BoxFuture<'static, Result<RunningNode>>) -> Self {
        let start = tokio::spawn(start);
        Self { node, start }
    }

    /// Ends the start. Returns the node if that has become ready meanwhile.
    pub(super) async fn cancel(self) -> Option<RunningNode> {
        if !self.start.is_finished() {
            self.node.log.shutdown().await;
        }
        self.start.await.expect("join the start").ok()
    }
}

impl TestNode {
    /// Whether its start has waited for an upgrade, and [`Self::wait_until_ready`] has not been called since.
    pub fn is_waiting(&self) -> bool {
        self.waiting.is_some()
    }

    /// Its replicated log, also while it waits.
    pub fn log(&self) -> &RaftLog {
        match &self.waiting {
            Some(waiting) => &waiting.node.log,
            None => self.running().log(),
        }
    }

    /// Runs `sojourn cluster upgrade` here, and waits until this node serves. Returns what the command has printed.
    pub async fn upgrade(&mut self) -> String {
        let output = self.done(&["cluster", "upgrade"]).await;
        self.wait_until_ready().await;
        output
    }

    /// Waits until its start has ended, as after an upgrade on another node. Does nothing if it has not waited.
    pub async fn wait_until_ready(&mut self) {
        let Some(WaitingStart { start, .. }) = self.waiting.take() else {
            return;
        };
        eventually("the node is ready", async || start.is_finished()).await;
        let started = start.await.expect("join the start");
        self.finish_start(started).expect("start the node");
    }
}

impl TestCluster {
    /// Stops all nodes, and leaves their data as if it were in an older format. Only the number differs.
    pub async fn stop_with_format(&mut self, number: u32) {
        let log = self.nodes[self.leader().await].log();
        let encode = |format: &ClusterFormat| Some(Bytes::from(codec::encode(format)));
        let version = "0.5.0".to_owned();
        let relabel = Op::CompareAndSet(CompareAndSet {
            key: Key::setting("format"),
            expected: encode(&log.state().format()),
            value: encode(&ClusterFormat { number, version }),
        });
        let relabelled = log.submit(relabel).await;
        assert_eq!(relabelled.expect("lower the format"), Outcome::Done);
        for node in &self.nodes {
            node.log().refresh().await.expect("refresh the node");
            // so that no start replays the higher format
            node.log().take_snapshot().await.expect("write a snapshot");
        }
        join_all(self.nodes.iter_mut().map(TestNode::stop)).await;
        for node in &self.nodes {
            // a node that has applied both formats at once has noted neither
            let noted = node.data().join("format");
            if noted.exists() {
                std::fs::remove_file(noted).expect("remove the noted format");
            }
        }
    }
}
