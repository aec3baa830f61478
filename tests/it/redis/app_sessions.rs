//! App sessions: which keys are sessions, and how apps, operators and admins list and revoke them.

mod console;
mod doubts;
mod frameworks;
pub mod pages;
mod real_values;
mod reports;
mod revoke;
mod rules;
mod spring;

use sojourn_store::jobs::Job;

use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_to, start_open_node};
use crate::harness::TestNode;

/// A node with the namespace `shop`, and a client of that.
async fn start_shop() -> (TestNode, RespClient) {
    let node = start_open_node().await;
    let shop = connect_to(&add_namespace(&node, "shop").await).await;
    node.run_job(Job::SessionIndex).await;
    (node, shop)
}

/// Adds the account with the ID 17.
async fn add_user_17(node: &TestNode) -> &'static str {
    node.import("id,email\n17,ada@example.com\n", &[]).await;
    "ada@example.com"
}

async fn reset_password(node: &TestNode, email: &str) {
    let reset = ["user", "set-password", email, "--password-stdin"];
    let output = node.run_with(&reset, "another horse battery").await;
    assert_eq!(output.status, 0, "{}", output.err);
}
