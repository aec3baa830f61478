//! Automatic port: without `redis.listen`, a node listens only for apps with a namespace. A service
//! manager keeps that socket through a restart.

use std::net::{TcpListener, TcpStream};

use super::PASSWORD;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_at, connect_to, split_url};
use crate::harness::{TestNode, TestSocketStore, eventually, free_address};

fn is_open(node: &TestNode) -> bool {
    TcpStream::connect(node.automatic_redis()).is_ok()
}

#[tokio::test]
async fn port_is_open_while_an_app_has_a_namespace() {
    let mut node = TestNode::start().await;
    node.app("blog", "blog:").await;
    assert!(!is_open(&node));
    let url = add_namespace(&node, "shop").await;
    assert_eq!(split_url(&url).2, node.automatic_redis());
    assert_eq!(connect_to(&url).await.run_line("SET a 1").await, "+OK");

    node.restart().await;
    assert!(is_open(&node), "the port opens before the node is ready");
    assert_eq!(connect_to(&url).await.run_line("GET a").await, "$1");

    node.done(&["app", "remove", "shop"]).await;
    eventually("the port closes", async || !is_open(&node)).await;
    let url = add_namespace(&node, "wiki").await;
    assert_eq!(connect_to(&url).await.run_line("DBSIZE").await, ":0");
}

#[tokio::test]
async fn port_accepts_only_apps_with_a_namespace() {
    let node = TestNode::with(&[("redis.password", PASSWORD)]).await;
    let added = node
        .run_with(&["app", "add", "blog", "--prefix", "sess:"], "")
        .await;
    assert!(added.err.contains("the Redis port is off"), "{}", added.err);
    let same_address = format!("to \"{}\"", node.automatic_redis());
    assert!(added.err.contains(&same_address), "{}", added.err);
    assert!(node.done(&["status"]).await.contains("redis.listen"));
    let url = add_namespace(&node, "shop").await;
    let (_, password, address) = split_url(&url);

    let mut client = RespClient::connect(address).await;
    assert!(
        client
            .run(&["AUTH", PASSWORD])
            .await
            .starts_with("-WRONGPASS")
    );
    let refusal = client.run(&["AUTH", "blog", added.out.trim()]).await;
    assert!(refusal.contains("only apps with a namespace"), "{refusal}");
    assert!(client.run_line("KEYS *").await.starts_with("-NOAUTH"));
    assert_eq!(client.run(&["AUTH", password]).await, "+OK");

    // an app that exchanges its namespace for a prefix must not stay connected
    add_namespace(&node, "wiki").await;
    node.done(&["app", "set", "shop", "--redis=false", "--prefix", "sess:"])
        .await;
    assert_eq!(client.try_run(&["KEYS", "*"]).await, None);
}

#[tokio::test]
async fn node_runs_on_while_its_port_is_taken() {
    let node = TestNode::start().await;
    let other_program = TcpListener::bind(node.automatic_redis()).expect("take the port");
    let added = node.run_with(&["app", "add", "shop", "--redis"], "").await;
    assert!(added.err.contains("another program uses"), "{}", added.err);
    let status = node.run_with(&["status", "--json"], "").await.out;
    assert!(
        status.contains("redis_port_taken") && status.contains("redis.listen"),
        "{status}"
    );

    drop(other_program);
    eventually("the problem clears", async || {
        !node
            .run_with(&["status", "--json"], "")
            .await
            .out
            .contains("redis_port_taken")
    })
    .await;
    assert_eq!(
        connect_to(added.out.trim()).await.run_line("PING").await,
        "+PONG"
    );
}

#[tokio::test]
async fn empty_setting_keeps_the_port_off() {
    let node = TestNode::with_file("redis.listen = ''", &[]).await;
    let added = node.run_with(&["app", "add", "shop", "--redis"], "").await;
    assert!(added.err.contains("the Redis port is off"), "{}", added.err);
    assert!(!is_open(&node));
}

/// A node whose socket outlives it, the store that holds it, and the URL of an app.
pub async fn start_with_kept_socket() -> (TestNode, TestSocketStore, String) {
    let store = TestSocketStore::default();
    let mut node = TestNode::unopened("");
    node.token = None;
    node.socket_store = Some(store.clone());
    // so that a connector finds it after a restart
    node.set("cluster.listen", &free_address().to_string());
    node.open().await;
    assert!(store.is_empty(), "no app needs the port yet");
    let url = add_namespace(&node, "shop").await;
    (node, store, url)
}

#[tokio::test]
async fn client_of_kept_socket_waits_through_restarts() {
    let (mut node, _store, url) = start_with_kept_socket().await;
    let (_, password, address) = split_url(&url);
    for count in 1..=2 {
        node.stop().await;
        let mut client = RespClient::connect(address).await;
        let commands = format!("AUTH {password}\r\nINCR visits\r\n");
        client.send_bytes(commands.as_bytes()).await;
        node.open().await;
        assert_eq!(client.read_reply().await, "+OK");
        assert_eq!(client.read_reply().await, format!(":{count}"));
    }
}

#[tokio::test]
async fn kept_socket_is_released_when_the_port_closes() {
    let (mut node, store, _) = start_with_kept_socket().await;
    node.restart().await;
    node.done(&["app", "remove", "shop"]).await;
    eventually("the store is empty", async || store.is_empty()).await;
    assert!(!is_open(&node));

    add_namespace(&node, "wiki").await;
    node.stop().await;
    assert!(is_open(&node), "the new socket is kept");
}

#[tokio::test]
async fn socket_of_configured_port_is_not_kept() {
    let (mut node, store, url) = start_with_kept_socket().await;
    let same_address = node.automatic_redis().to_string();
    node.set("redis.listen", &same_address);
    node.restart().await;
    assert_eq!(connect_to(&url).await.run_line("PING").await, "+PONG");
    node.stop().await;
    assert!(store.is_empty() && !is_open(&node));
}

/// The message of the problem `redis_port_moved`, if `status` reports it.
async fn find_moved_port(node: &TestNode) -> Option<String> {
    let status = node.run_with(&["status"], "").await.out;
    let mut lines = status.lines();
    lines
        .find(|line| line.contains("no longer serves"))
        .map(str::to_owned)
}

#[tokio::test]
async fn status_names_apps_that_new_address_cuts_off() {
    let mut node = TestNode::start().await;
    let shop = add_namespace(&node, "shop").await;
    connect_to(&shop).await;
    connect_to(&add_namespace(&node, "blog").await).await;
    connect_to(&add_namespace(&node, "wiki").await).await;
    add_namespace(&node, "unused").await;
    assert_eq!(find_moved_port(&node).await, None);

    node.set("redis.listen", "127.0.0.1:0");
    node.restart().await;
    let message = find_moved_port(&node).await.expect("find the problem");
    let url = format!("redis://{}", node.automatic_redis());
    assert!(
        message.contains(&url) && message.ends_with(": blog, shop, wiki"),
        "{message}"
    );

    connect_at(node.redis(), &shop).await;
    node.done(&["app", "remove", "wiki"]).await;
    node.restart().await;
    let message = find_moved_port(&node).await.expect("find the problem");
    assert!(message.ends_with(": blog"), "{message}");

    node.pass(24 * 3_600);
    assert_eq!(find_moved_port(&node).await, None);
}

#[tokio::test]
async fn new_address_with_same_port_cuts_nobody_off() {
    let mut node = TestNode::start().await;
    connect_to(&add_namespace(&node, "shop").await).await;
    let same_address = node.automatic_redis().to_string();
    for (listen, is_cut_off) in [
        (&*same_address, false),
        ("127.0.0.1:0", true),
        ("auto", false),
    ] {
        node.set("redis.listen", listen);
        node.restart().await;
        assert_eq!(
            find_moved_port(&node).await.is_some(),
            is_cut_off,
            "{listen}"
        );
    }
}
