//! Guidance: what a node tells an operator whose upgrade waits for `sojourn cluster upgrade`.

use serde_json::Value;

use super::GoldenData;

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
