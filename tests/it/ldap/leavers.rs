//! Leavers: after a complete read, their accounts are disabled, or `status` names them.

use serde_json::json;

use super::*;
use crate::fixtures::ldap::server::{TestDirectory, dn_of, group_dn, password_of};
use crate::fixtures::ldap::{
    ADA, SETTINGS, accepts, assert_has, connect, signed_in, site, sync, sync_changes, table,
};
use crate::fixtures::settings::status;

const BOB: &str = "bob@example.com";
const SIX: [&str; 6] = ["u0", "u1", "u2", "u3", "u4", "u5"];

#[tokio::test]
async fn held_group_delays_no_other_change() {
    let (node, directory) = site(&[&SIX[..], &["ada"]].concat()).await;
    directory.data().set_group("party", SIX.map(dn_of).into());
    directory.data().set_group("ops", vec![dn_of("u0")]);
    sync(&node).await;
    directory.data().entries.remove(&group_dn("party"));
    directory.data().set_group("ops", Vec::new());
    directory.data().remove("ada");
    directory.data().add("bob");
    assert_eq!(
        sync_changes(&node).await,
        [
            "disable ada@example.com",
            "update u0@example.com",
            "add bob@example.com"
        ]
    );
    assert_eq!(node.account("u0").await["groups"], json!(["corp:party"]));
    assert_has(
        &status(&node).await,
        &["is held", "u5@example.com", "corp:party"],
    );
    node.done(&["ldap", "sync", "--confirm"]).await;
    assert_eq!(node.account("u0").await["groups"], json!([]));
}

#[tokio::test]
async fn held_leavers_do_not_shield_a_later_one() {
    let others = ["ada", "bob", "cy", "di", "ed", "flo", "gus", "hal"];
    let (mut node, directory) = site(&[&SIX[..], &others].concat()).await;
    for name in SIX {
        directory.data().remove(name);
    }
    assert!(sync_changes(&node).await.is_empty());
    node.restart().await;
    directory.data().remove("ada");
    assert_eq!(sync_changes(&node).await, ["disable ada@example.com"]);
    assert_has(&status(&node).await, &["disable u0@example.com"]);
}

#[tokio::test]
async fn partial_read_of_small_team_applies_only_marks() {
    let (node, directory) = site(&["ada", "bob", "cy", "di"]).await;
    let hidden = ["bob", "cy", "di"].map(|it| (dn_of(it), directory.data().remove(it)));
    directory.data().add("stranger");
    assert!(sync_changes(&node).await.is_empty());
    assert_has(&status(&node).await, &["3 of 4 accounts", BOB]);
    directory.data().set("ada", "nsaccountlock", "true");
    assert_eq!(sync_changes(&node).await, ["disable ada@example.com"]);
    directory.data().entries.extend(hidden);
    assert_eq!(sync_changes(&node).await, ["add stranger@example.com"]);
    node.done(&["status"]).await;
}

#[tokio::test]
async fn marks_of_all_users_need_no_confirmation() {
    let (node, directory) = site(&SIX).await;
    for name in SIX {
        directory.data().set(name, "nsaccountlock", "true");
    }
    assert_has(&node.done(&["ldap", "sync"]).await, &["changed 6"]);
}

#[tokio::test]
async fn status_names_unlinked_leavers() {
    let (mut node, directory) = site(&["cy"]).await;
    for email in [ADA, BOB, "root@example.com"] {
        node.add_account(email).await;
    }
    node.done(&["user", "admin", ADA]).await;
    directory.data().add("ada");
    let preview = node.done(&["ldap", "sync", "--dry-run"]).await;
    assert_has(
        &preview,
        &["is not linked", "root@example.com", "has no entry"],
    );
    sync(&node).await;
    assert_has(&node.done(&["status"]).await, &[ADA]);

    // she leaves while the settings name no directory, and a colleague inherits her address
    node.done(&["settings", "unset", "providers.corp", "--yes"])
        .await;
    node.run_job(Job::LdapSync).await;
    node.restart().await;
    directory.data().remove("ada");
    directory.data().set("cy", "mail", ADA);
    directory.data().add("bob");
    directory.data().set("bob", "nsaccountlock", "true");
    connect(
        &node,
        &table(&[&directory.url]).replace(".corp]", ".office]"),
    )
    .await;
    assert_has(&status(&node).await, &["disabled or gone", ADA, BOB]);

    node.done(&["user", "disable", BOB]).await;
    assert!(!status(&node).await.contains(BOB));
    node.done(&["ldap", "sync", "--confirm"]).await;
    node.refused(&["ldap", "keep", ADA, "root@example.com"])
        .await;
    node.refused(&["status"]).await;
    node.done(&["ldap", "keep", ADA]).await;
    sync(&node).await;
    assert_has(&node.done(&["status"]).await, &[ADA]);
}

#[tokio::test]
async fn disabled_leaver_can_be_deleted() {
    let (node, directory) = site(&["ada", "bob"]).await;
    let delete = ["user", "delete", ADA, "--yes"];
    node.done(&["user", "disable", ADA]).await;
    assert_has(&node.refused(&delete).await, &["would add it again"]);
    directory.data().remove("ada");
    directory.data().is_down = true;
    node.refused(&delete).await;
    directory.data().is_down = false;
    sync(&node).await;
    node.done(&delete).await;
}

#[tokio::test]
async fn lagging_server_lets_no_leaver_back_in() {
    let first = TestDirectory::with(&["ada", "bob", "cy"]).await;
    let second = TestDirectory::with(&["ada", "bob", "cy"]).await;
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&first.url, &second.url])).await;
    first.data().set("bob", "nsaccountlock", "true");
    sync(&node).await;
    first.data().is_down = true;
    assert!(sync_changes(&node).await.is_empty());
    assert_has(
        &status(&node).await,
        &["enable bob@example.com", "used another one"],
    );
    node.done(&["user", "delete", BOB, "--yes"]).await;
    assert!(sync_changes(&node).await.is_empty());

    first.data().is_down = false;
    first.data().set("ada", "pwdstarttime", "20900101000000Z");
    first.data().set("cy", "pwdstarttime", "20010101000000Z");
    assert_eq!(sync_changes(&node).await, ["disable ada@example.com"]);
    node.done(&["status"]).await;
    eventually("each sync unbinds", async || second.data().unbinds == 2).await;
}

#[tokio::test]
async fn filter_does_not_hide_marks() {
    let (node, directory) = site(&SIX).await;
    let filter = "providers.corp.user_filter=(!(nsAccountLock=true))";
    node.done(&["settings", "set", filter]).await;
    for name in SIX {
        directory.data().set(name, "nsaccountlock", "true");
    }
    assert_has(&node.done(&["ldap", "sync"]).await, &["changed 6"]);
}

#[tokio::test]
async fn confirmed_fallback_only_takes_access_away() {
    let first = TestDirectory::with(&["ada", "bob"]).await;
    let second = TestDirectory::with(&["ada", "bob"]).await;
    first.data().set_group("staff", vec![dn_of("ada")]);
    second.data().set_group("ops", vec![dn_of("ada")]);
    second.data().set("ada", "mail", "boss@example.com");
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&first.url, &second.url])).await;
    first.data().set("bob", "nsaccountlock", "true");
    first.data().set("ada", "pwdchangedtime", "20260901000000Z");
    sync(&node).await;
    first.data().is_down = true;

    let output = node.run_with(&["ldap", "sync", "--confirm"], "").await;
    assert_has(&output.err, &["order of urls"]);
    assert!(!output.err.contains("--confirm"), "{}", output.err);
    assert!(!status(&node).await.contains("--confirm"));
    assert_eq!(node.account(ADA).await["groups"], json!([]));
    assert_eq!(node.account(BOB).await["disabled"], json!(true));
    assert!(!accepts(&node, "ada", &password_of("ada")).await);
}

#[tokio::test]
async fn lagging_server_disables_newcomers_only_when_confirmed() {
    let first = TestDirectory::with(&["ada", "bob"]).await;
    let second = TestDirectory::with(&["ada"]).await;
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&first.url, &second.url])).await;
    first.data().is_down = true;
    assert!(sync_changes(&node).await.is_empty());
    assert_has(&status(&node).await, &["disable bob@example.com"]);

    node.done(&["ldap", "sync", "--confirm"]).await;
    assert_eq!(node.account(BOB).await["disabled"], json!(true));
    assert_ne!(node.run_with(&["status"], "").await.status, 0);
}

/// A node that has synced with the first of two servers, which both have Ada, Bob and Cy.
async fn site_with_replica() -> (TestNode, TestDirectory, TestDirectory) {
    let first = TestDirectory::with(&["ada", "bob", "cy"]).await;
    let second = TestDirectory::with(&["ada", "bob", "cy"]).await;
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&first.url, &second.url])).await;
    (node, first, second)
}

#[tokio::test]
async fn new_first_server_grants_only_when_confirmed() {
    let (mut node, first, second) = site_with_replica().await;
    second.data().set_group("ops", vec![dn_of("ada")]);
    first.data().set("bob", "nsaccountlock", "true");
    sync(&node).await;
    first.data().is_down = true;
    connect(&node, &table(&[&second.url, &first.url])).await;
    let parts = ["urls has changed", "enable bob@", "corp:ops", "--confirm"];
    assert_has(&status(&node).await, &parts);

    node.done(&["settings", "unset", "providers.corp", "--yes"])
        .await;
    node.run_job(Job::LdapSync).await;
    node.restart().await;
    connect(&node, &table(&[&second.url]).replace(".corp]", ".office]")).await;
    let output = node.run_with(&["ldap", "sync"], "").await;
    assert_has(&output.out, &["HELD CHANGE", BOB]);
    assert_has(&output.err, &["urls has changed", "--confirm"]);
    assert_eq!(node.account(ADA).await["groups"], json!([]));
    assert!(!accepts(&node, "bob", &password_of("bob")).await);
    signed_in(&node, "ada").await;

    node.done(&["ldap", "sync", "--confirm"]).await;
    signed_in(&node, "bob").await;
    second.data().add("di");
    assert_eq!(sync_changes(&node).await, ["add di@example.com"]);
}

#[tokio::test]
async fn new_first_server_is_trusted_once_current() {
    let (node, first, second) = site_with_replica().await;
    first.data().set("ada", "pwdchangedtime", "20260901000000Z");
    sync(&node).await;
    connect(&node, &table(&[&second.url])).await;
    assert_has(&status(&node).await, &["last password change", ADA]);
    assert!(!accepts(&node, "ada", &password_of("ada")).await);

    second
        .data()
        .set("ada", "pwdchangedtime", "20260901000000Z");
    node.done(&["ldap", "sync"]).await;
    signed_in(&node, "ada").await;
    second.data().add("di");
    assert_eq!(sync_changes(&node).await, ["add di@example.com"]);
    node.done(&["status"]).await;
}

#[tokio::test]
async fn partial_read_earns_no_trust() {
    let (node, first, second) = site_with_replica().await;
    first.data().set("bob", "nsaccountlock", "true");
    sync(&node).await;
    let hidden = ["ada", "bob", "cy"].map(|name| (dn_of(name), second.data().remove(name)));
    connect(&node, &table(&[&second.url])).await;
    second.data().entries.extend(hidden);
    sync(&node).await;
    assert_eq!(node.account(BOB).await["disabled"], json!(true));
}

#[tokio::test]
async fn undone_reordering_lets_no_leaver_back_in() {
    let (node, first, second) = site_with_replica().await;
    second.data().set("bob", "nsaccountlock", "true");
    second.data().add("di");
    let reordered = format!("providers.corp.urls={},{}", second.url, first.url);
    node.done(&["settings", "set", &reordered]).await;
    assert_eq!(sync(&node).await.server, second.url);
    node.done(&["settings", "undo"]).await;
    assert_eq!(sync(&node).await.server, first.url);
    assert_has(&status(&node).await, &["urls has changed", "enable bob@"]);
}

#[tokio::test]
async fn lagging_server_permits_no_deletion() {
    let (node, first, second) = site_with_replica().await;
    node.done(&["user", "disable", BOB]).await;
    second.data().remove("bob");
    first.data().is_down = true;
    let refusal = node.refused(&["user", "delete", BOB, "--yes"]).await;
    assert_has(&refusal, &["may lag"]);
}
