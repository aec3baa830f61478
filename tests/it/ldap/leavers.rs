//! Leavers: after a complete read, their accounts are disabled, or `status` names them.

use serde_json::json;

use super::server::{dn_of, group_dn};
use super::*;
use crate::settings::status;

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
    node.refused(&["status"]).await;
    node.done(&["ldap", "sync", "--confirm"]).await;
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
