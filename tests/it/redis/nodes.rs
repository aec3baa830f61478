//! Nodes: clients see the same data on every node.

use super::start_three_nodes;
use crate::fixtures::redis::connect;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{TestCluster, eventually, tuning};

#[tokio::test]
async fn writes_are_visible_immediately_on_every_node() {
    let cluster = start_three_nodes().await;
    let mut clients = Vec::new();
    for node in &cluster.nodes {
        clients.push(connect(node).await);
    }
    for n in 0..60_usize {
        let value = format!("v{n}");
        assert_eq!(
            clients[n % 3].run(&["SET", "k", &value, "EX", "100"]).await,
            "+OK"
        );
        assert_eq!(
            clients[(n + 1) % 3].run_line("GET k").await,
            format!("${value}")
        );
        assert_eq!(clients[(n + 2) % 3].run_line("EXISTS k").await, ":1");
    }
}

#[tokio::test]
async fn lock_has_one_owner_across_leader_changes() {
    let cluster = start_three_nodes().await;
    let mut owners = 0;
    let mut clients = Vec::new();
    for node in &cluster.nodes {
        clients.push(connect(node).await);
    }
    for (n, client) in clients.iter_mut().enumerate() {
        owners += usize::from(
            client
                .run(&["SET", "lock", &format!("owner-{n}"), "NX", "PX", "60000"])
                .await
                == "+OK",
        );
    }
    assert_eq!(owners, 1);
    let leader = cluster.leader().await;
    let next = &cluster.nodes[(leader + 1) % 3];
    let id = next.id().await;
    let transfer = cluster.nodes[leader]
        .ask(sojourn_control::ClusterRequest::Transfer { id })
        .await;
    assert!(transfer.is_ok(), "{transfer:?}");
    eventually("another node leads", async || {
        cluster.leader().await != leader
    })
    .await;
    for client in &mut clients {
        assert_eq!(client.run_line("SET lock intruder NX PX 60000").await, "_");
    }
    assert_eq!(clients[2].run_line("GET lock").await, "$owner-0");
    cluster.pass(60_000);
    let mut owners = 0;
    for client in &mut clients {
        owners += usize::from(client.run_line("SET lock next NX PX 60000").await == "+OK");
    }
    assert_eq!(owners, 1);
}

/// The keys that a scan finds if each page is read from the next node.
async fn scan_across_nodes(clients: &mut [RespClient], count: &str) -> Vec<String> {
    let mut cursor = "0".to_owned();
    let mut found = Vec::new();
    let mut page = 0;
    loop {
        let at = page % clients.len();
        let reply = clients[at].run(&["SCAN", &cursor, "COUNT", count]).await;
        let inner = reply
            .strip_circumfix("[$", "]]")
            .expect("split the SCAN reply");
        let (next, names) = inner.split_once(", [").expect("split the SCAN reply");
        found.extend(
            names
                .split(", ")
                .filter(|name| !name.is_empty())
                .map(|name| name[1..].to_owned()),
        );
        if next == "0" {
            return found;
        }
        cursor = next.to_owned();
        page += 1;
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn scan_across_nodes_finds_all_earlier_keys() {
    let cluster = start_three_nodes().await;
    let mut clients = vec![
        connect(&cluster.nodes[0]).await,
        connect(&cluster.nodes[1]).await,
    ];
    assert_eq!(clients[1].run_line("SCAN 0").await, "[$0, []]");
    for n in 0..40 {
        clients[0].run_line(&format!("SET k{n} x")).await;
    }
    let mut found = scan_across_nodes(&mut clients, "7").await;
    found.sort();
    found.dedup();
    assert_eq!(found.len(), 40);
    // an earlier scan at the other node does not hide the new key
    for n in 0..12 {
        clients[1].run_line("SCAN 0 COUNT 7").await;
        clients[0].run_line(&format!("SET late{n} x")).await;
        let found = scan_across_nodes(&mut clients, "7").await;
        assert!(found.contains(&format!("late{n}")), "late{n}");
    }
    assert_eq!(scan_across_nodes(&mut clients, "7").await.len(), 52);
    let reply = clients[0]
        .run(&["EVAL", "return redis.call('scan', 0, 'count', 10)", "0"])
        .await;
    assert!(reply.starts_with("[$"), "{reply}");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn scan_begun_in_script_continues_outside() {
    let cluster = start_three_nodes().await;
    let mut one = connect(&cluster.nodes[0]).await;
    let mut other = connect(&cluster.nodes[1]).await;
    assert_eq!(other.run_line("SCAN 0").await, "[$0, []]");
    for n in 0..40 {
        one.run_line(&format!("SET k{n} x")).await;
    }
    let reply = one
        .run(&["EVAL", "return redis.call('scan', 0, 'count', 10)[1]", "0"])
        .await;
    let mut cursor = reply[1..].to_owned();
    let mut found = 0;
    while cursor != "0" {
        let reply = other.run(&["SCAN", &cursor, "COUNT", "10"]).await;
        let (next, names) = reply[2..].split_once(", [").expect("split the SCAN reply");
        found += names.split(", ").count();
        cursor = next.to_owned();
    }
    assert_eq!(found, 30);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn large_replies_do_not_block_other_clients() {
    let settings = [("redis.listen", "127.0.0.1:0")];
    let cluster = TestCluster::tuned(3, tuning::patient_writes(), &settings).await;
    let follower = &cluster.nodes[(cluster.leader().await + 1) % 3];
    let mut large = connect(follower).await;
    let mut small = connect(follower).await;
    let value = "x".repeat(1_000_000);
    assert_eq!(large.run(&["SET", "big", &value]).await, "+OK");
    // the leader runs reads between writes
    let mut lines = vec!["SET n 1"];
    lines.extend(["GET big"; 100]);
    lines.extend(["SET n 2", "SETRANGE big 0 y"]);
    let others = async {
        for n in 0..100 {
            assert_eq!(small.run_line(&format!("SET mine {n}")).await, "+OK");
        }
    };
    let (replies, ()) = tokio::join!(large.pipeline(&lines), others);
    assert_eq!(
        (
            replies.len(),
            replies[0].as_str(),
            replies[101].as_str(),
            replies[102].as_str()
        ),
        (103, "+OK", "+OK", ":1000000")
    );
    for reply in &replies[1..101] {
        assert_eq!(reply.len(), value.len() + 1, "{reply:.80}");
    }
    // a pipeline larger than a log entry is written as several
    let lines: Vec<String> = (0..60).map(|n| format!("SETRANGE k{n} 999999 x")).collect();
    let replies = large
        .pipeline(&lines.iter().map(String::as_str).collect::<Vec<_>>())
        .await;
    assert!(
        replies.iter().all(|reply| reply == ":1000000"),
        "{replies:?}"
    );
}

#[tokio::test]
async fn local_reads_return_replicated_values() {
    let cluster = TestCluster::with(
        3,
        &[("redis.listen", "127.0.0.1:0"), ("redis.reads", "local")],
    )
    .await;
    let mut one = connect(&cluster.nodes[0]).await;
    let mut other = connect(&cluster.nodes[1]).await;
    assert_eq!(one.run_line("SET k v").await, "+OK");
    assert_eq!(one.run_line("GET k").await, "$v");
    eventually("the value is replicated", async || {
        other.run_line("GET k").await == "$v"
    })
    .await;
}
