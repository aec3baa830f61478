//! Leases: with a read lease, a voter answers reads without asking the leader.
//!
//! Leases lapse on a busy machine, so the tests read until one holds. `history::leases` stops processes that hold one.

use std::cell::Cell;
use std::time::Duration;

use sojourn_control::ClusterRequest;
use sojourn_store::jobs::Job;

use super::round_trips::requests_between_nodes;
use super::start_three_nodes;
use crate::fixtures::redis::app_sessions::{save, session_of};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect, connect_at};
use crate::harness::program::has_fresh_leases;
use crate::harness::{TestCluster, TestNode, eventually};

const LISTEN: (&str, &str) = ("redis.listen", "127.0.0.1:0");
/// A read of a key that no test writes.
const READ: &str = "GET missing";
/// How often a test repeats what must hold each time.
const ROUNDS: usize = 12;

/// Three nodes with leased reads, the URL of an app, and its client of each node.
async fn start_leased() -> (TestCluster, String, Vec<RespClient>) {
    let cluster = TestCluster::with(3, &[LISTEN, ("redis.reads", "leased")]).await;
    let url = add_namespace(&cluster.nodes[0], "shop").await;
    let mut clients = Vec::new();
    for node in &cluster.nodes {
        clients.push(connect_at(node.redis(), &url).await);
    }
    (cluster, url, clients)
}

fn leased_reads(node: &TestNode) -> u64 {
    node.running().log().links().leased_reads()
}

/// Runs a read, and returns whether the node has answered it under its lease.
async fn is_leased(node: &TestNode, client: &mut RespClient, line: &str) -> bool {
    let before = leased_reads(node);
    let reply = client.run_line(line).await;
    assert!(!reply.starts_with('-'), "{line}: {reply}");
    leased_reads(node) > before
}

async fn wait_for_lease(node: &TestNode, client: &mut RespClient) {
    eventually("a read is leased", async || {
        is_leased(node, client, READ).await
    })
    .await;
}

async fn wait_for_all_leases(cluster: &TestCluster, clients: &mut [RespClient]) {
    for (node, client) in cluster.nodes.iter().zip(clients) {
        wait_for_lease(node, client).await;
    }
}

/// Waits until each of these nodes has answered another read under its lease. A client must keep reading there.
async fn wait_for_leased_reads(nodes: &[TestNode]) {
    for node in nodes {
        let before = leased_reads(node);
        eventually("a read is leased", async || leased_reads(node) > before).await;
    }
}

/// Writes this number through one of the clients, and asserts that all others read it.
async fn write_and_read(clients: &mut [RespClient], number: usize) {
    let count = clients.len();
    let set = format!("SET number {number}");
    assert_eq!(clients[number % count].run_line(&set).await, "+OK");
    for step in 1..count {
        let reply = clients[(number + step) % count]
            .run_line("GET number")
            .await;
        assert_eq!(reply, format!("${number}"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn leased_read_needs_no_request_between_nodes() {
    let (cluster, _, mut clients) = start_leased().await;
    save(&mut clients[0], "session", &session_of("17")).await;
    for (node, client) in cluster.nodes.iter().zip(&mut clients) {
        eventually("a read needs no request", async || {
            let before = requests_between_nodes(&cluster);
            let is_local = is_leased(node, client, "GET session").await;
            is_local && requests_between_nodes(&cluster) == before
        })
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn holders_see_latest_write_and_revocation() {
    let (cluster, _, mut clients) = start_leased().await;
    cluster.run_job(Job::SessionIndex).await;
    for number in 0..ROUNDS {
        wait_for_all_leases(&cluster, &mut clients).await;
        write_and_read(&mut clients, number).await;
    }
    for revoker in 0..3 {
        let key = format!("session{revoker}");
        save(&mut clients[revoker], &key, &session_of("17")).await;
        for client in &mut clients {
            assert_eq!(client.run(&["EXISTS", &key]).await, ":1");
        }
        wait_for_all_leases(&cluster, &mut clients).await;
        assert_eq!(clients[revoker].run_line("SOJOURN.REVOKE 17").await, ":1");
        for client in &mut clients {
            assert_eq!(client.run(&["EXISTS", &key]).await, ":0");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn key_near_its_deadline_is_not_leased() {
    let (cluster, _, mut clients) = start_leased().await;
    let follower = (cluster.leader().await + 1) % 3;
    let (node, client) = (&cluster.nodes[follower], &mut clients[follower]);
    // the clocks stand still, so these deadlines come no nearer
    assert_eq!(client.run_line("SET soon x PX 400").await, "+OK");
    assert_eq!(client.run_line("SET later x PX 5000").await, "+OK");
    eventually("only the later key is leased", async || {
        let had_lease = is_leased(node, client, "GET later").await;
        assert!(!is_leased(node, client, "GET soon").await);
        assert!(!is_leased(node, client, "MGET later soon").await);
        had_lease && is_leased(node, client, "GET later").await
    })
    .await;
    cluster.pass(410);
    assert_eq!(client.run_line("MGET later soon").await, "[$x, _]");
}

#[tokio::test(flavor = "multi_thread")]
async fn learner_gets_no_lease() {
    let (cluster, url, mut clients) = start_leased().await;
    let learner = cluster.nodes[0].add_learner(&[LISTEN]).await;
    let mut at_learner = connect_at(learner.redis(), &url).await;
    for _ in 0..ROUNDS {
        assert!(!is_leased(&learner, &mut at_learner, READ).await);
        wait_for_all_leases(&cluster, &mut clients).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn fresh_reads_are_leased_only_without_hypervisor() {
    let cluster = start_three_nodes().await;
    let leader = &cluster.nodes[cluster.leader().await];
    let mut client = connect(leader).await;
    if has_fresh_leases() {
        wait_for_lease(leader, &mut client).await;
    } else {
        for _ in 0..ROUNDS {
            assert!(!is_leased(leader, &mut client, READ).await);
        }
    }
    leader
        .done(&["settings", "set", "redis.reads=leased"])
        .await;
    wait_for_lease(leader, &mut client).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn node_whose_clock_stood_still_takes_no_lease() {
    let (cluster, _, mut clients) = start_leased().await;
    let leader = cluster.leader().await;
    let paused = (leader + 1) % 3;
    let node = &cluster.nodes[paused];
    wait_for_lease(node, &mut clients[paused]).await;
    for other in [(leader + 2) % 3, leader] {
        cluster.nodes[other].clock.advance(2_000);
    }
    // the stamp of this write may tell the node the time before an answer of the leader does
    write_and_read(&mut clients, leader).await;
    eventually("the status says why", async || {
        let status = node.run_with(&["status"], "").await;
        status.out.contains("no read leases") || status.err.contains("no read leases")
    })
    .await;
    for _ in 0..ROUNDS {
        assert!(!is_leased(node, &mut clients[paused], READ).await);
        wait_for_lease(&cluster.nodes[leader], &mut clients[leader]).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn idle_cluster_stops_renewing_leases() {
    const WINDOW: Duration = Duration::from_millis(500);
    /// What two of the three holders send in the window. Heartbeats and the regular read indexes are about half as many.
    const RENEWALS: u64 = 50;
    let (cluster, _, mut clients) = start_leased().await;
    wait_for_all_leases(&cluster, &mut clients).await;
    eventually("no node renews its lease", async || {
        let before = requests_between_nodes(&cluster);
        tokio::time::sleep(WINDOW).await;
        let requests = requests_between_nodes(&cluster) - before;
        println!("{requests} requests in {WINDOW:?}");
        // a process that stood still has sent few requests, too
        requests < RENEWALS && !is_leased(&cluster.nodes[1], &mut clients[1], READ).await
    })
    .await;
    wait_for_all_leases(&cluster, &mut clients).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn leader_and_members_change_under_leases() {
    let (mut cluster, _, mut clients) = start_leased().await;
    let is_done = Cell::new(false);
    let use_cluster = async {
        let mut number = 0;
        while !is_done.get() {
            number += 1;
            write_and_read(&mut clients, number).await;
            assert_eq!(clients[number % 3].run_line(READ).await, "_");
        }
    };
    let operate = async {
        let leader = cluster.leader().await;
        let successor = (leader + 1) % 3;
        let id = cluster.nodes[successor].id().await;
        wait_for_leased_reads(&cluster.nodes).await;
        let transfer = cluster.nodes[leader]
            .ask(ClusterRequest::Transfer { id })
            .await;
        assert!(transfer.is_ok(), "{transfer:?}");
        eventually("another node leads", async || {
            cluster.leader().await != leader
        })
        .await;

        wait_for_leased_reads(&cluster.nodes).await;
        cluster.grow().await;
        let id = cluster.nodes[3].id().await;

        wait_for_leased_reads(&cluster.nodes[..3]).await;
        let removal = cluster.nodes[0].ask(ClusterRequest::Remove { id }).await;
        assert!(removal.is_ok(), "{removal:?}");
        wait_for_leased_reads(&cluster.nodes[..3]).await;
        is_done.set(true);
    };
    tokio::join!(use_cluster, operate);
}
