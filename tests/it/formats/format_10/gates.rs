//! Gates: what nodes of format 10 would handle differently is refused until the cluster is upgraded.

use serde_json::Value;
use sojourn_store::decide::redis::sha1_hex;
use sojourn_store::jobs::Job;

use crate::formats::GoldenData;
use crate::harness::TestNode;
use crate::harness::flood::json_nested_in_strings;
use crate::ldap::server::{READER_PASSWORD, TestDirectory, password_of};
use crate::redis::{connect, connect_new_app};

async fn open_format_10() -> TestNode {
    GoldenData::read(10).open_directory(&[]).await
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn patch_that_crashes_old_nodes_waits_for_the_upgrade() {
    let node = open_format_10().await;
    let patch: Value = serde_json::from_str(&json_nested_in_strings()).expect("parse the patch");
    assert_eq!(node.visitor().patch(&patch).await.status(), 422);
    node.done(&["cluster", "upgrade"]).await;
    assert_eq!(node.visitor().patch(&patch).await.status(), 200);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn alerts_and_wildcards_wait_for_the_upgrade() {
    let node = open_format_10().await;
    let jobs = node.running().log().jobs();
    jobs.run_now(Job::Alerts).await.expect_err("refuse to run");
    let changes = ["alerts.enabled=false", "acme.wildcard=example.com"];
    for change in changes {
        node.refused(&["settings", "set", change]).await;
    }
    node.done(&["cluster", "upgrade"]).await;
    for change in changes {
        node.done(&["settings", "set", change]).await;
    }
    node.run_job(Job::Alerts).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn logon_names_wait_for_the_upgrade() {
    let node = open_format_10().await;
    let directory = TestDirectory::with(&["u1"]).await;
    directory.data().make_windows_user("u1");
    let urls = format!("providers.office.urls={}", directory.url);
    let kind = "providers.office.kind=active-directory";
    let set = [
        "settings",
        "set",
        &urls,
        kind,
        "--stdin",
        "providers.office.bind_password",
    ];
    let output = node.run_with(&set, READER_PASSWORD).await;
    assert_eq!(output.status, 0, "{}", output.err);
    node.done(&["ldap", "sync", "--confirm"]).await;
    let password = password_of("u1");
    let before = node.visitor().sign_in(r"CORP\u1", &password).await;
    assert_eq!(before.status(), 401);
    assert!(directory.user_binds().is_empty());
    node.done(&["cluster", "upgrade"]).await;
    let after = node.visitor().sign_in(r"CORP\u1", &password).await;
    assert_eq!(after.status(), 200);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn scripts_from_before_the_upgrade_stay_known() {
    let mut node = open_format_10().await;
    let (password, mut client) = connect_new_app(&node, "scripted").await;
    let [loaded, used, unused] =
        ["return(1)", "return(2)", "return(3)"].map(|text| sha1_hex(text.as_bytes()));
    client
        .pipeline(&[
            "SCRIPT LOAD return(1)",
            "EVAL return(2) 0",
            "EVAL return(3) 0",
        ])
        .await;
    assert_eq!(client.run(&["EVALSHA", &unused, "0"]).await, ":3");
    node.done(&["cluster", "upgrade"]).await;
    assert_eq!(client.run(&["EVALSHA", &used, "0"]).await, ":2");
    node.restart().await;
    let mut client = connect(&node).await;
    client.run(&["AUTH", &password]).await;
    let exists = format!("SCRIPT EXISTS {loaded} {used} {unused}");
    let replies = client.pipeline(&[&exists, "SCRIPT FLUSH", &exists]).await;
    assert_eq!(replies, ["[:1, :1, :0]", "+OK", "[:0, :0, :0]"]);
}
