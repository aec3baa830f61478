//! Sending: which events an app gets, and what happens while it fails.

use serde_json::json;
use sojourn_store::jobs::Job;

use super::{assert_has, queue, retry};
use crate::fixtures::settings::status;
use crate::fixtures::webhooks::receiver::TestReceiver;
use crate::fixtures::webhooks::{LOOPBACK, add_app, run};
use crate::harness::{TestCluster, TestNode, eventually};

const ADA: &str = "ada@example.com";

#[tokio::test]
async fn changes_arrive_without_the_audit_log() {
    let node = TestNode::with(&[LOOPBACK, ("activity.keep", "0s")]).await;
    let shop = TestReceiver::start(Some(200)).await;
    let secret = add_app(&node, "shop", &shop).await;
    node.import("email\nada@example.com\n", &[]).await;
    let data = json!({"id": node.account(ADA).await["id"]});
    run(&node, "user groups ada@example.com pro").await;
    run(&node, "user disable ada@example.com").await;
    run(&node, "user delete ada@example.com --yes").await;
    node.run_job(Job::Webhooks).await;
    let types = ["user.created", "user.updated", "user.deleted"];
    for (request, expected) in shop.take(3).iter().zip(types) {
        assert_eq!(request.json()["type"], expected);
        assert_eq!(request.json()["data"], data);
        assert!(request.is_signed_by(&secret));
    }
    assert_eq!(queue(&node).await.waiting, 0);
}

#[tokio::test]
async fn event_is_retried_until_reported_as_dropped() {
    let node = TestNode::with(&[LOOPBACK]).await;
    let shop = TestReceiver::start(Some(307)).await;
    add_app(&node, "shop", &shop).await;
    node.add_account(ADA).await;
    node.run_job(Job::Webhooks).await;
    // neither the redirect nor a run during the pause causes a request
    node.run_job(Job::Webhooks).await;
    let first = shop.take(1).remove(0).headers;
    shop.answer(410);
    retry(&node).await;
    let second = shop.take(1).remove(0).headers;
    assert_eq!(first["webhook-id"], second["webhook-id"]);
    assert_ne!(first["webhook-timestamp"], second["webhook-timestamp"]);
    assert_eq!(
        queue(&node).await.last_error,
        "the app answers with status 410"
    );
    assert_has(&run(&node, "status --json").await, "webhook_backlog");

    // a new event does not wait for the pause of a refused one
    run(&node, "user disable ada@example.com").await;
    node.run_job(Job::Webhooks).await;
    assert_eq!(shop.take(1)[0].json()["type"], "user.updated");

    node.pass(3_601);
    assert_has(
        &node.run_with(&["status", "--json"], "").await.out,
        "webhook_fails",
    );
    node.pass(30 * 86_400);
    retry(&node).await;
    assert_eq!(queue(&node).await.waiting, 0);
    assert_has(
        &status(&node).await,
        "the app shop has missed 2 webhook events",
    );
}

#[tokio::test]
async fn silent_receiver_delays_no_write_or_app() {
    let mut node = TestNode::with(&[LOOPBACK]).await;
    let shop = TestReceiver::start(None).await;
    let wiki = TestReceiver::start(Some(200)).await;
    add_app(&node, "shop", &shop).await;
    add_app(&node, "wiki", &wiki).await;
    node.schedule_job(Job::Webhooks);
    node.add_account(ADA).await;
    eventually("the request hangs", async || shop.count() == 1).await;
    node.add_account("bob@example.com").await;
    eventually("the other app has both", async || wiki.count() == 2).await;
    assert_eq!(queue(&node).await.last_error, "", "the request still hangs");
    shop.answer(200);
    eventually("the app has both", async || shop.count() == 2).await;
}

#[tokio::test]
async fn new_leader_and_restored_node_continue() {
    let mut cluster = TestCluster::with(3, &[LOOPBACK]).await;
    let shop = TestReceiver::start(Some(503)).await;
    let leader = cluster.leader().await;
    let node = &mut cluster.nodes[leader];
    let secret = add_app(node, "shop", &shop).await;
    node.add_account(ADA).await;
    node.run_job(Job::Webhooks).await;
    let id = shop.take(1)[0].headers["webhook-id"].clone();
    let dir = tempfile::tempdir().expect("create a directory");
    let backup = dir.path().join("backup").display().to_string();
    node.done(&["backup", &backup]).await;
    node.stop().await;
    shop.answer(200);
    cluster.run_job(Job::Webhooks).await;

    let mut restored = TestNode::unopened("");
    restored.token = None;
    let report = restored.done(&["restore", &backup]).await;
    assert_has(&report, "let the app shop list its users again");
    restored.set(LOOPBACK.0, LOOPBACK.1);
    restored.restart().await;
    restored.run_job(Job::Webhooks).await;
    for request in shop.take(2) {
        assert_eq!(request.headers["webhook-id"], id);
        assert!(request.is_signed_by(&secret));
    }
}
