//! Gates: what nodes of format 10 would handle differently is refused until the cluster is upgraded.

use serde_json::Value;

use crate::formats::GoldenData;
use crate::harness::TestNode;
use crate::harness::flood::json_nested_in_strings;

async fn open_format_10() -> TestNode {
    let golden = GoldenData::all().into_iter().find(|it| it.format() == 10);
    golden.expect("find the data").open_directory(&[]).await
}

#[tokio::test]
async fn patch_that_crashes_old_nodes_waits_for_the_upgrade() {
    let node = open_format_10().await;
    let patch: Value = serde_json::from_str(&json_nested_in_strings()).expect("parse the patch");
    assert_eq!(node.visitor().patch(&patch).await.status(), 422);
    node.done(&["cluster", "upgrade"]).await;
    assert_eq!(node.visitor().patch(&patch).await.status(), 200);
}
