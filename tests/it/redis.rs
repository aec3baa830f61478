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

use crate::harness::{TestCluster, TestNode};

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
