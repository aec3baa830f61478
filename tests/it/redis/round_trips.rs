//! Round trips: how many requests between nodes the commands of a session store cost.

use super::start_three_nodes;
use crate::fixtures::redis::connect;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::TestCluster;
use crate::harness::program::has_fresh_leases;

const SESSION: &str = "sess:0123456789abcdef0123456789abcdef";
const VALUE: &str = r#"{"cookie":{"originalMaxAge":86400000}}"#;
const ATTEMPTS: usize = 20;

pub fn requests_between_nodes(cluster: &TestCluster) -> u64 {
    let nodes = cluster.nodes.iter();
    nodes
        .map(|node| node.running().log().links().requests_received())
        .sum()
}

/// The fewest requests of several attempts, because nodes also send some by themselves.
async fn cost(cluster: &TestCluster, client: &mut RespClient, lines: &[&str]) -> u64 {
    let mut fewest = u64::MAX;
    for _ in 0..ATTEMPTS {
        let before = requests_between_nodes(cluster);
        for reply in client.pipeline(lines).await {
            assert!(reply.starts_with(['$', ':']), "{lines:?}: {reply}");
        }
        fewest = fewest.min(requests_between_nodes(cluster) - before);
    }
    fewest
}

/// Asserts that commands which need a read index cost at most so many requests. Only a lease makes them free.
async fn check_read_cost(
    cluster: &TestCluster,
    client: &mut RespClient,
    lines: &[&str],
    most: u64,
) {
    let least = u64::from(!has_fresh_leases());
    let requests = cost(cluster, client, lines).await;
    assert!((least..=most).contains(&requests), "{lines:?}: {requests}");
}

/// Three nodes with a session, and a client of a follower.
async fn start_with_session() -> (TestCluster, RespClient) {
    let cluster = start_three_nodes().await;
    let follower = (cluster.leader().await + 1) % 3;
    let mut client = connect(&cluster.nodes[follower]).await;
    let saved = client.run(&["SET", SESSION, VALUE, "EX", "86400"]).await;
    assert_eq!(saved, "+OK");
    (cluster, client)
}

#[tokio::test(flavor = "multi_thread")]
async fn read_costs_one_request_and_touch_none() {
    let (cluster, mut client) = start_with_session().await;
    let get = format!("GET {SESSION}");
    let touch = format!("EXPIRE {SESSION} 86400");
    check_read_cost(&cluster, &mut client, &[&get], 1).await;
    assert_eq!(cost(&cluster, &mut client, &[&touch]).await, 0);
    assert_eq!(cost(&cluster, &mut client, &[&touch, &touch]).await, 0);
    check_read_cost(&cluster, &mut client, &[&touch, &get], 1).await;

    let mut at_leader = connect(&cluster.nodes[cluster.leader().await]).await;
    assert_eq!(cost(&cluster, &mut at_leader, &[&touch]).await, 0);
    check_read_cost(&cluster, &mut at_leader, &[&get], 2).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn other_expiry_commands_ask_the_leader() {
    let (cluster, mut client) = start_with_session().await;
    assert_eq!(client.run_line("SET lock owner").await, "+OK");
    for line in [
        &format!("GETEX {SESSION} EX 86400"),
        &format!("EXPIRE {SESSION} 86400 NX"),
        &format!("EXPIRE {SESSION}-missing 86400"),
        &format!("EXPIRE {SESSION} 86400 XX"),
        "EXPIRE lock 86400",
    ] {
        check_read_cost(&cluster, &mut client, &[line], u64::MAX).await;
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn touch_needs_a_recently_confirmed_node() {
    let (mut cluster, mut client) = start_with_session().await;
    let touch = format!("EXPIRE {SESSION} 86400");
    assert_eq!(client.run_line(&touch).await, ":1");
    let leader = cluster.leader().await;
    cluster.nodes[(leader + 2) % 3].stop().await;
    cluster.nodes[leader].stop().await;
    cluster.nodes[(leader + 1) % 3].pass(10);
    let reply = client.run_line(&touch).await;
    assert!(reply.starts_with("-TRYAGAIN"), "{reply}");
}

#[tokio::test(flavor = "multi_thread")]
async fn miss_of_an_expired_key_writes_nothing() {
    let (cluster, mut client) = start_with_session().await;
    for secs in 1..=ATTEMPTS {
        let set = format!("SET page:{secs} html EX {}", 10 + secs);
        assert_eq!(client.run_line(&set).await, "+OK");
    }
    cluster.pass(10_000);
    let leader = cluster.nodes[cluster.leader().await].running().log();
    let before = leader.applied_index();
    for secs in 1..=ATTEMPTS {
        cluster.pass(1_000);
        assert_eq!(client.run_line(&format!("GET page:{secs}")).await, "_");
    }
    // the nodes also write some entries by themselves
    let written = leader.applied_index() - before;
    assert!(written < ATTEMPTS as u64 / 2, "{written}");
    check_read_cost(&cluster, &mut client, &["EXISTS page:1"], 1).await;
}
