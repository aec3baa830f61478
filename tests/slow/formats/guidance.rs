//! Guidance: what a node tells an operator whose upgrade waits for `sojourn cluster upgrade`.

use std::fs;
use std::sync::Arc;

use serde_json::Value;
use sojourn_raft::{RaftLog, RaftSettings};
use sojourn_store::state::State;
use sojourn_store::state::format::PREVIOUS;

use super::{GoldenData, run_json};
use crate::harness::{TestNode, tuning};

/// Raises the format of a stopped node as the last release would, and stores no settings.
async fn upgrade_as_last_release(node: &TestNode) {
    let data = node.data();
    let secret = fs::read_to_string(data.join("secret")).expect("read the secret");
    let settings = RaftSettings {
        newest_format: PREVIOUS,
        tuning: tuning::automatic_elections().log,
        ..RaftSettings::single_node(secret.trim())
    };
    let state = Arc::new(State::open(&data).expect("open the state"));
    let opened = RaftLog::open(&data, state, node.clock.clone(), settings).await;
    let log = opened.expect("open the log");
    let raised = log.format_upgrade().raise_format().await;
    raised.expect("raise the format");
    log.shutdown().await;
}

/// This data also has a directory whose sync fails, and a node that waits refuses `ldap sync`.
#[tokio::test]
async fn waiting_node_leads_with_its_remedy() {
    let node = GoldenData::read(10).open_directory(&[]).await;
    let status = node.run_with(&["status", "--json"], "").await.out;
    let status: Value = serde_json::from_str(&status).expect("parse the status");
    assert_eq!(status["problems"][0]["kind"], "starting", "{status}");

    for command in [&["healthcheck"][..], &["user", "list"]] {
        let error = node.run_with(command, "").await.err;
        assert!(error.contains("hint: start the new version"), "{error}");
        assert!(!error.contains("try again"), "{error}");
    }
}

#[tokio::test]
async fn check_promises_no_unchanged_access_without_settings() {
    let mut node = GoldenData::read(4).unpack_directory();
    upgrade_as_last_release(&node).await;
    node.open().await;

    let report = run_json(&node, "cluster upgrade --check").await;
    assert_eq!(report["format"], PREVIOUS);
    assert_eq!(report["access"], Value::Null);
    let cause = report["waits_for"][0].as_str().expect("read the cause");
    assert!(cause.contains("compare the files first"), "{cause}");
}
