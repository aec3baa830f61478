//! Tests of cluster time and of the median wall clock when the wall clock of one node is wrong.

use std::time::Duration;

use sojourn_base::clock::Clock as _;
use sojourn_store::replicated_log::ReplicatedLog as _;
use tokio::net::TcpListener;

use super::super::{MembershipRequest, RaftSettings};
use super::cluster::{SECRET, three_nodes};
use super::{NOW, RunningLog, begin};

const YEARS_10_MS: i64 = 3_652 * 86_400_000;
const HOUR_MS: i64 = 3_600_000;
/// How often the node with the wrong clock may fail to become the leader.
const ROUNDS: usize = 20;

/// Stops a cluster of three nodes with the live session "a". Returns the directory and the address
/// of each node.
async fn three_stopped_nodes() -> Vec<(tempfile::TempDir, String)> {
    let mut stopped_nodes = Vec::new();
    let nodes = three_nodes().await;
    nodes[0]
        .log
        .submit(begin("a", "ada", 0))
        .await
        .expect("begin a session");
    for node in nodes {
        let address = node
            .log
            .context
            .members
            .get(node.log.node_id())
            .expect("find the member")
            .address;
        node.log.shutdown().await;
        stopped_nodes.push((node.dir, address));
    }
    stopped_nodes
}

async fn open(dir: &tempfile::TempDir, address: &str, wall_ms: i64) -> RunningLog {
    let listener = TcpListener::bind(address)
        .await
        .expect("bind the cluster port again");
    let listener = Some((listener, address.to_owned()));
    let settings = RaftSettings {
        listener,
        ..RaftSettings::single_node(SECRET)
    };
    RunningLog::open_with(settings, wall_ms, dir.path()).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn leader_with_wrong_clock_learns_time_before_deciding() {
    let stopped_nodes = three_stopped_nodes().await;
    // the third node accepts connections and never answers, so the others wait for its clock
    let _silent = TcpListener::bind(&stopped_nodes[2].1)
        .await
        .expect("bind the cluster port again");
    for _ in 0..ROUNDS {
        let wrong = open(&stopped_nodes[0].0, &stopped_nodes[0].1, NOW + YEARS_10_MS).await;
        let right = open(&stopped_nodes[1].0, &stopped_nodes[1].1, NOW).await;
        wrong
            .log
            .context
            .raft
            .trigger()
            .elect(false)
            .await
            .expect("start an election");
        while wrong.log.refresh().await.is_err() {}
        assert!(
            wrong.is_live("a"),
            "the node with the wrong clock is at {}",
            wrong.log.now()
        );
        if wrong.log.op_queues.may_propose() {
            return;
        }
        // a node that lacks the newest entries would lose every election
        stop_as_leader(wrong, &right).await;
        right.log.shutdown().await;
    }
    panic!("the node with the wrong clock never led");
}

/// Makes a node the leader, so that its log is complete, and stops it before it can hand leadership
/// over.
async fn stop_as_leader(node: RunningLog, other: &RunningLog) {
    if !node.log.op_queues.may_propose() {
        let request = MembershipRequest::TransferLeadership {
            id: node.log.node_id(),
        };
        other
            .log
            .change_membership(request)
            .await
            .expect("transfer leadership");
    }
    node.log.context.raft.shutdown().await.expect("stop Raft");
    node.log.shutdown().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn new_leader_adopts_cluster_time_of_voter() {
    let stopped_nodes = three_stopped_nodes().await;
    let _silent = TcpListener::bind(&stopped_nodes[2].1)
        .await
        .expect("bind the cluster port again");
    let running = open(&stopped_nodes[1].0, &stopped_nodes[1].1, NOW).await;
    let first = open(&stopped_nodes[0].0, &stopped_nodes[0].1, NOW).await;
    while running.log.refresh().await.is_err() {}
    stop_as_leader(first, &running).await;
    assert!(running.log.context.clock.is_synced());
    // every wall clock is wrong now, and the new leader still learns the right time
    running.clock.jump_wall(YEARS_10_MS);
    for _ in 0..ROUNDS {
        let restarted = open(&stopped_nodes[0].0, &stopped_nodes[0].1, NOW + YEARS_10_MS).await;
        restarted
            .log
            .context
            .raft
            .trigger()
            .elect(false)
            .await
            .expect("start an election");
        while restarted.log.refresh().await.is_err() {}
        let off_ms = restarted.log.now() - NOW;
        assert!(off_ms < 60_000, "cluster time is {off_ms} ms ahead");
        if restarted.log.op_queues.may_propose() {
            return;
        }
        stop_as_leader(restarted, &running).await;
    }
    panic!("the node with the wrong clock never led");
}

/// Waits until all nodes know the wall clock of `right`, while the time passes ten times as fast as
/// usual.
async fn wait_for_wall_clock(nodes: &[RunningLog], right: &RunningLog) {
    for _ in 0..500 {
        tokio::time::sleep(Duration::from_millis(20)).await;
        nodes.iter().for_each(|node| node.clock.advance(200));
        if nodes
            .iter()
            .all(|node| (node.log.wall_clock() - right.clock.wall_ms()).abs() < 1_000)
        {
            return;
        }
    }
    let off_ms: Vec<_> = nodes
        .iter()
        .map(|node| node.log.wall_clock() - right.clock.wall_ms())
        .collect();
    panic!("the median wall clocks are {off_ms:?} ms off");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn all_nodes_agree_on_median_wall_clock() {
    let mut nodes = Vec::new();
    let stopped_nodes = three_stopped_nodes().await;
    for ((dir, address), off_ms) in stopped_nodes.iter().zip([HOUR_MS, 0, 0]) {
        nodes.push(open(dir, address, NOW + off_ms).await);
    }
    for leader in &nodes[..2] {
        while nodes[2].log.refresh().await.is_err() {}
        let request = MembershipRequest::TransferLeadership {
            id: leader.log.node_id(),
        };
        nodes[2]
            .log
            .change_membership(request)
            .await
            .expect("transfer leadership");
        while !leader.log.is_leader() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        // so that the median changes under this leader
        nodes.iter().for_each(|node| node.clock.jump_wall(HOUR_MS));
        wait_for_wall_clock(&nodes, &nodes[2]).await;
    }
}
