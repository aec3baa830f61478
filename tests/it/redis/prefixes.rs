//! Prefixes: an app with several of them, and a change of them.

use serde_json::{Value, json};

use super::{PASSWORD, start_node_with_password};
use crate::fixtures::redis::connect;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::TestNode;

/// Adds the app `shop` with the prefixes `shop:` and `rl:`. Returns its password.
async fn add_shop(node: &TestNode) -> String {
    let add = ["app", "add", "shop", "--prefix", "shop:", "--prefix", "rl:"];
    node.done(&add).await.trim().to_owned()
}

async fn log_in(node: &TestNode, password: &str) -> RespClient {
    let mut client = connect(node).await;
    assert_eq!(client.run(&["AUTH", password]).await, "+OK");
    client
}

async fn first_app(node: &TestNode) -> Value {
    let apps = node.done(&["app", "list", "--json"]).await;
    serde_json::from_str::<Value>(&apps).unwrap()[0].take()
}

#[tokio::test]
async fn app_uses_all_its_prefixes_and_no_others() {
    let node = start_node_with_password().await;
    let password = add_shop(&node).await;
    let mut all = log_in(&node, PASSWORD).await;
    let mut app = log_in(&node, &password).await;
    let mut listener = log_in(&node, &password).await;
    app.run_line("CONFIG SET notify-keyspace-events E$").await;
    listener.run_line("SUBSCRIBE __keyevent@0__:set").await;
    all.run_line("CONFIG SET notify-keyspace-events E$").await;
    assert_eq!(all.run_line("SET other x").await, "+OK");
    all.run(&["CONFIG", "SET", "notify-keyspace-events", ""])
        .await;
    for key in ["rl:1", "shop:1"] {
        assert_eq!(app.run(&["SET", key, "x"]).await, "+OK");
        let event = format!("[$message, $__keyevent@0__:set, ${key}]");
        assert_eq!(listener.read_reply().await, event);
    }
    assert_eq!(app.run_line("DBSIZE").await, ":2");
    assert_eq!(
        app.run(&["MGET", "rl:1", "shop\r\n"]).await,
        "-NOPERM this user has no permissions to access one of the keys used as arguments: 'shop\\r\\n' does not begin \
         with 'shop:' or 'rl:'"
    );
    let refusal = app.run(&["GET", &"x".repeat(10_000)]).await;
    assert!(refusal.starts_with("-NOPERM") && refusal.len() < 300);
    assert_eq!(app.run_line("FLUSHDB").await, "+OK");
    assert_eq!(all.run_line("KEYS *").await, "[$other]");
    let listed = first_app(&node).await;
    assert_eq!(listed["prefix"], "shop:");
    assert_eq!(listed["prefixes"], json!(["shop:", "rl:"]));
    assert!(node.done(&["app", "list"]).await.contains("shop: rl:"));
}

#[tokio::test]
async fn changed_prefixes_apply_to_access_and_memory() {
    let mut node = start_node_with_password().await;
    let password = add_shop(&node).await;
    let mut all = log_in(&node, PASSWORD).await;
    all.run_line("SETRANGE shop:1 1000 x").await;
    all.run_line("SETRANGE rl:1 10000 x").await;
    all.run_line("SETRANGE lock:1 100000 x").await;
    let used_kb =
        async |node: &TestNode| first_app(node).await["used_bytes"].as_u64().unwrap() / 1_000;
    assert!((11..20).contains(&used_kb(&node).await));
    let mut before = log_in(&node, &password).await;
    let set = [
        "app", "set", "shop", "--prefix", "shop:", "--prefix", "lock:",
    ];
    assert_eq!(
        node.done(&set).await,
        "apps.shop.prefixes: [\"shop:\",\"lock:\"] (was [\"shop:\",\"rl:\"])\n"
    );
    assert_eq!(before.read_until_closed().await, "");
    assert!((101..110).contains(&used_kb(&node).await));
    node.restart().await;
    let mut after = log_in(&node, &password).await;
    assert_eq!(after.run_line("EXISTS shop:1 lock:1").await, ":2");
    assert!(after.run_line("EXISTS rl:1").await.starts_with("-NOPERM"));
}

#[tokio::test]
async fn overlapping_prefixes_cannot_be_set() {
    let node = start_node_with_password().await;
    add_shop(&node).await;
    node.app("tasks", "tasks:").await;
    let wiki = [
        "app",
        "add",
        "wiki",
        "--callback",
        "https://wiki.example.com/a",
    ];
    node.done(&wiki).await;
    for (app, prefix, reason) in [
        ("tasks", "rl:tasks:", "partly overlaps that of the app shop"),
        ("tasks", "tasks:done:", "one of them is enough"),
        ("tasks", "ä:", "printable"),
        ("wiki", "wiki:", "no access to the Redis port by a prefix"),
    ] {
        let set = ["app", "set", app, "--prefix", "tasks:", "--prefix", prefix];
        let refusal = node.refused(&set).await;
        assert!(refusal.contains(reason), "{refusal}");
    }
    node.done(&["app", "set", "tasks", "--prefix", "rl:"]).await;
}
