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

use serde_json::Value;
use sojourn_store::jobs::Job;

use super::wire::RespClient;
use super::{add_namespace, connect_to, start_open_node};
use crate::harness::TestNode;

/// The value of an Express session in which Passport has signed this user in.
pub fn session_of(user: &str) -> String {
    let user = Value::from(user);
    format!(r#"{{"cookie":{{"originalMaxAge":null,"path":"/"}},"passport":{{"user":{user}}}}}"#)
}

pub async fn save(client: &mut RespClient, key: &str, value: &str) {
    assert_eq!(client.run(&["SET", key, value, "EX", "86400"]).await, "+OK");
}

/// The rows of `sojourn session list`.
pub async fn list(node: &TestNode, flags: &[&str]) -> Vec<Value> {
    let printed = node
        .done(&[&["session", "list", "--json"], flags].concat())
        .await;
    serde_json::from_str(&printed).expect("parse the list")
}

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
