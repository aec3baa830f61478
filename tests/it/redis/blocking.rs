//! Blocking: clients wait on any node for elements of lists and sorted sets.

use super::{start_node_with_password, start_three_nodes};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect, connect_new_app, start_open_node};
use crate::harness::{TestNode, eventually};

/// Waits until this many clients of the node wait.
async fn until_blocked(observer: &mut RespClient, count: usize) {
    let line = format!("blocked_clients:{count}\r");
    eventually("the clients wait", async || {
        observer.run_line("INFO clients").await.contains(&line)
    })
    .await;
}

/// A new client that has sent `lines` and waits, as the node's waiter with this number.
pub(super) async fn start_waiter(node: &TestNode, lines: &str, number: usize) -> RespClient {
    let mut waiter = connect(node).await;
    waiter.send_bytes(format!("{lines}\r\n").as_bytes()).await;
    until_blocked(&mut connect(node).await, number).await;
    waiter
}

#[tokio::test]
async fn each_element_reaches_one_waiter_of_any_node() {
    let cluster = start_three_nodes().await;
    let mut waiters = Vec::new();
    for node in &cluster.nodes {
        for number in 1..=2 {
            waiters.push(start_waiter(node, "BLPOP other queue 0", number).await);
        }
    }
    let mut sender = connect(&cluster.nodes[1]).await;
    assert_eq!(sender.run_line("RPUSH queue 1 2").await, ":2");
    assert!(
        sender
            .run_line("RPUSH queue 3 4 5 6 7")
            .await
            .starts_with(':')
    );
    let mut received = Vec::new();
    for waiter in &mut waiters {
        received.push(waiter.read_reply().await);
    }
    assert!(
        received.chunks(2).all(<[String]>::is_sorted),
        "{received:?}"
    );
    received.sort();
    let expected: Vec<String> = (1..=6).map(|n| format!("[$queue, ${n}]")).collect();
    assert_eq!(received, expected);
    assert_eq!(sender.run_line("LRANGE queue 0 -1").await, "[$7]");
}

#[tokio::test]
async fn waiter_gets_only_the_type_that_it_needs() {
    let node = start_open_node().await;
    let mut for_list = start_waiter(&node, "BRPOP k 0", 1).await;
    let mut for_member = start_waiter(&node, "BZPOPMIN k 600", 2).await;
    let mut sender = connect(&node).await;
    assert_eq!(sender.run_line("ZADD k 1.5 hello").await, ":1");
    assert_eq!(for_member.read_reply().await, "[$k, $hello, $1.5]");
    sender.pipeline(&["RPUSH new a b", "RENAME new k"]).await;
    assert_eq!(for_list.read_reply().await, "[$k, $b]");
    assert!(
        sender
            .run_line("BZPOPMAX k 0")
            .await
            .starts_with("-WRONGTYPE")
    );
}

#[tokio::test]
async fn commands_around_a_waiting_one_keep_their_order() {
    let node = start_open_node().await;
    let mut waiter =
        start_waiter(&node, "ECHO before\r\nBLMOVE a b LEFT LEFT 0\r\nLLEN b", 1).await;
    assert_eq!(waiter.read_reply().await, "$before");
    waiter
        .send_bytes(b"BLPOP none 0.01\r\nECHO after\r\n")
        .await;
    connect(&node).await.run_line("RPUSH a x").await;
    for expected in ["$x", ":1", "_", "$after"] {
        assert_eq!(waiter.read_reply().await, expected);
    }
    let replies = waiter.pipeline(&["MULTI", "BLPOP none 0", "EXEC"]).await;
    assert_eq!(replies[2], "[_]", "a transaction does not wait");
}

#[tokio::test]
async fn client_that_has_gone_takes_no_element() {
    let node = start_open_node().await;
    let gone = start_waiter(&node, "BLPOP queue 0", 1).await;
    let mut next = start_waiter(&node, "BLPOP queue 0", 2).await;
    let mut sender = connect(&node).await;
    drop(gone);
    assert_eq!(sender.run_line("RPUSH queue x").await, ":1");
    assert_eq!(next.read_reply().await, "[$queue, $x]");
    until_blocked(&mut sender, 0).await;
}

#[tokio::test]
async fn killed_waiter_is_closed() {
    let node = start_open_node().await;
    let mut waiter = start_waiter(&node, "CLIENT ID\r\nBLPOP queue 0", 1).await;
    let id = waiter.read_reply().await;
    let kill = format!("CLIENT KILL ID {}", &id[1..]);
    assert_eq!(connect(&node).await.run_line(&kill).await, ":1");
    assert_eq!(waiter.read_until_closed().await, "");
}

#[tokio::test]
async fn app_cannot_wait_for_keys_of_others() {
    let node = start_node_with_password().await;
    let mut blog = connect_new_app(&node, "blog").await.1;
    for line in ["BLPOP blog:a shop:a 0", "BRPOPLPUSH blog:a shop:a 0"] {
        assert!(blog.run_line(line).await.starts_with("-NOPERM"), "{line}");
    }
    let many = format!("BLPOP {}0", "blog:a ".repeat(257));
    assert!(blog.run_line(&many).await.contains("at most 256 keys"));
}

#[tokio::test]
async fn stopping_node_answers_waiters_and_keeps_lists() {
    let mut node = start_open_node().await;
    connect(&node).await.run_line("RPUSH kept a b").await;
    let mut limited = start_waiter(&node, "BZPOPMIN k 600", 1).await;
    let mut unlimited = start_waiter(&node, "BLPOP k 0", 2).await;
    node.restart().await;
    assert!(limited.read_until_closed().await.starts_with("-LOADING"));
    assert!(unlimited.read_until_closed().await.starts_with("-LOADING"));
    let mut client = connect(&node).await;
    assert_eq!(client.run_line("LRANGE kept 0 -1").await, "[$a, $b]");
}
