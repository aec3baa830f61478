//! Health: `status` and `connect --check` fail for an app that has no failover.

use std::net::SocketAddr;

use super::faulty_link::FaultyLink;
use super::{TestConnector, print_token};
use crate::fixtures::redis::{add_namespace, split_url, start_open_node};
use crate::harness::{TestCluster, TestNode, eventually, free_address};

async fn has_problem(node: &TestNode, text: &str) -> bool {
    let status = node.run_with(&["status"], "").await;
    status.status != 0 && status.out.contains(text)
}

#[tokio::test]
async fn status_fails_while_a_connector_is_refused() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let forgotten = TestConnector::of(&node).await;
    forgotten.connect(&url).await;
    let token = print_token(&node, &["--new"]).await;
    let refusal = "the connector at 127.0.0.1 is refused";
    eventually("the status fails", async || {
        has_problem(&node, refusal).await
    })
    .await;
    drop(forgotten.stop);
    forgotten
        .task
        .await
        .expect("join the connector")
        .expect("run the connector");
    TestConnector::start(&token).connect(&url).await;
    assert!(!has_problem(&node, refusal).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn status_fails_while_a_connector_lacks_a_voter() {
    let mut cluster = TestCluster::start(2).await;
    let url = add_namespace(&cluster.nodes[0], "shop").await;
    let cluster_port = free_address();
    let link = FaultyLink::to(cluster_port).await;
    link.block_connectors(true);
    let settings = [
        ("cluster.name", "walled".to_owned()),
        ("cluster.listen", cluster_port.to_string()),
        ("cluster.advertise", link.address.to_string()),
    ];
    let token = cluster.nodes[0].token().await;
    let clock = cluster.nodes[0].clock.clone();
    cluster
        .nodes
        .push(TestNode::joining(&token, &settings, clock).await);
    let node = &cluster.nodes[0];
    let connector = TestConnector::of(node).await;
    connector.connect(&url).await;
    let problem = "has had no link to walled";
    assert!(!has_problem(node, problem).await);
    let fails = async || {
        cluster.pass(20_000);
        has_problem(node, problem).await
    };
    eventually("the status fails", fails).await;
    link.block_connectors(false);
    eventually("it passes", async || {
        !has_problem(node, "connector on").await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn status_notes_a_token_from_one_server() {
    let mut cluster = TestCluster::start(1).await;
    let token = print_token(&cluster.nodes[0], &[]).await;
    let _connector = TestConnector::start(&token);
    cluster.grow().await;
    cluster.grow().await;
    let is_noted = async || {
        cluster.nodes[0]
            .run_with(&["status"], "")
            .await
            .out
            .contains("names too few of the voters")
    };
    eventually("the status has a note", is_noted).await;
}

#[tokio::test]
async fn check_passes_only_through_a_connector() {
    let node = start_open_node().await;
    let check = async |address: SocketAddr| {
        let address = address.to_string();
        node.run_with(&["connect", "--check", "--listen", &address], "")
            .await
    };
    let without_password = check(node.redis()).await;
    let url = add_namespace(&node, "shop").await;
    for direct in [without_password, check(split_url(&url).2).await] {
        assert!(
            direct.status == 1 && direct.err.contains("redis.listen"),
            "{}",
            direct.err
        );
    }
    let connector = TestConnector::of(&node).await;
    eventually("the check passes", async || {
        check(connector.address).await.out == "ready\n"
    })
    .await;
    assert_eq!(check(connector.address).await.err, "");
}
