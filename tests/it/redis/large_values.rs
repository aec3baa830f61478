//! Large values: a string and a hash's value of 8 MiB reach every node, and survive a snapshot and a backup.

use sojourn_base::limits::REDIS_LARGE_VALUE_BYTES_MAX;

use crate::fixtures::redis::app_sessions::session_of;
use crate::fixtures::redis::{connect, start_open_node};
use crate::harness::{TestCluster, TestNode, tuning};

async fn assert_kept(node: &TestNode, value: &str) {
    let mut client = connect(node).await;
    for read in ["GET page", "HGET pages home"] {
        let reply = client.run_line(read).await;
        assert!(
            reply.strip_prefix('$') == Some(value),
            "{read}: {reply:.100}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn largest_values_survive_snapshots_and_backups() {
    let settings = [("redis.listen", "127.0.0.1:0")];
    let mut cluster = TestCluster::tuned(3, tuning::patient_writes(), &settings).await;
    let at = (cluster.leader().await + 1) % 3;
    let follower = &cluster.nodes[at];
    let value = "01234567".repeat(REDIS_LARGE_VALUE_BYTES_MAX / 8);
    let mut client = connect(follower).await;
    assert_eq!(client.run(&["SET", "page", &value]).await, "+OK");
    let save = format!("HSET pages home {value}");
    let transaction = ["MULTI", &save, "EXPIRE pages 600", "EXEC"];
    assert_eq!(client.pipeline(&transaction).await[3], "[:1, :1]");
    for node in &cluster.nodes {
        assert_kept(node, &value).await;
    }

    // a backup is made from a snapshot, which the next start reads
    let file = follower.write_file("backup", "");
    std::fs::remove_file(&file).expect("remove the file");
    follower.done(&["backup", &file]).await;
    let mut restored = TestNode::unopened("");
    restored.token = None;
    restored.done(&["restore", &file]).await;
    restored.set("redis.listen", "127.0.0.1:0");
    restored.restart().await;
    assert_kept(&restored, &value).await;
    cluster.nodes[at].restart().await;
    assert_kept(&cluster.nodes[at], &value).await;
}

#[tokio::test]
async fn large_session_is_refused_on_a_new_node() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let page = "x".repeat(2 << 20);
    assert_eq!(client.run(&["SET", "page", &page]).await, "+OK");
    let reply = client.run(&["SET", "visit", &session_of(&page)]).await;
    assert!(reply.contains("a session has at most 1 MiB"), "{reply}");
    assert_eq!(client.run_line("EXISTS visit").await, ":0");
}
