//! Redis: the Redis server as its clients see it.

mod addresses;
pub mod app_sessions;
mod apps;
mod automatic_port;
mod blocking;
mod bounds;
pub mod bulk;
mod caches;
mod channels;
mod compatibility;
mod concurrency;
mod connector;
mod dialogue;
mod handshake;
mod isolation;
mod keys;
mod large_collections;
mod large_values;
mod leases;
mod listings;
mod namespaces;
mod nodes;
mod operators;
mod passwords;
mod planned_stop;
mod prefixes;
mod random_commands;
mod refusals;
mod round_trips;
mod scripts;
mod sentinel;
mod streams;
mod subscribers;
mod tls;
mod tracking;
mod transaction_limits;
mod transactions;
pub mod wire;

use std::net::SocketAddr;

use crate::harness::{TestCluster, TestNode};
use wire::RespClient;

/// A node that accepts Redis clients of this machine without a password.
pub async fn start_open_node() -> TestNode {
    TestNode::with(&[("redis.listen", "127.0.0.1:0")]).await
}

/// The password with access to all keys.
pub const PASSWORD: &str = "a password for everything";

/// A node that requires [`PASSWORD`] of Redis clients.
pub async fn start_node_with_password() -> TestNode {
    TestNode::with(&[
        ("redis.listen", "127.0.0.1:0"),
        ("redis.password", PASSWORD),
    ])
    .await
}

/// Three nodes that accept Redis clients without a password.
pub async fn start_three_nodes() -> TestCluster {
    TestCluster::with(3, &[("redis.listen", "127.0.0.1:0")]).await
}

/// A new Redis client of a node.
pub async fn connect(node: &TestNode) -> RespClient {
    RespClient::connect(node.redis()).await
}

/// Adds an app with its name as key prefix. Returns its password and an authenticated client.
pub async fn connect_new_app(node: &TestNode, name: &str) -> (String, RespClient) {
    let password = node.app(name, &format!("{name}:")).await;
    let mut client = connect(node).await;
    assert_eq!(client.run(&["AUTH", name, &password]).await, "+OK");
    (password, client)
}

/// Adds an app with a namespace. Returns its URL.
pub async fn add_namespace(node: &TestNode, name: &str) -> String {
    let printed = node.done(&["app", "add", name, "--redis", "--yes"]).await;
    printed.trim_end().to_owned()
}

/// The user, the password and the address in a URL that `sojourn app add` has printed.
pub fn split_url(url: &str) -> (&str, &str, SocketAddr) {
    let rest = url.strip_prefix("redis://").expect("find the scheme");
    let (credentials, address) = rest.split_once('@').expect("find the address");
    let (user, password) = credentials.split_once(':').expect("find the password");
    (user, password, address.parse().expect("parse the address"))
}

/// An authenticated client for an app's URL.
pub async fn connect_to(url: &str) -> RespClient {
    connect_at(split_url(url).2, url).await
}

/// The same at another address.
pub async fn connect_at(address: SocketAddr, url: &str) -> RespClient {
    let (user, password, _) = split_url(url);
    let mut client = RespClient::connect(address).await;
    assert_eq!(client.run(&["AUTH", user, password]).await, "+OK");
    client
}
