//! Linking: which existing accounts an entry gets, and what they keep.

use serde_json::json;

use super::*;
use crate::device_flow::restore;
use crate::fixtures::devices::Passkey;
use crate::fixtures::ldap::server::{BASE, TestDirectory, password_of};
use crate::fixtures::ldap::{
    ADA, SETTINGS, accepts, assert_has, connect, server, signed_in, site, sync, sync_changes, table,
};
use crate::fixtures::settings::status;
use crate::harness::PASSWORD;

#[tokio::test]
async fn imported_person_keeps_id_groups_and_passkey() {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&[]).await;
    let id = directory.data().add("ada");
    let export = format!(
        "dn: uid=ada,{BASE}\nobjectClass: inetOrgPerson\nuid: ada\nmail: {ADA}\nentryUUID: {id}\n\
         userPassword: {{CLEARTEXT}}{PASSWORD}\n"
    );
    node.import(export, &[]).await;
    node.done(&["user", "groups", ADA, "staff"]).await;
    let mut before = node.person_again(ADA).await;
    let (passkey, _) = Passkey::add(&mut before).await;

    let distrusting = table(&[&directory.url]).replace("trust_email = true", "");
    connect(&node, &distrusting).await;
    let ada = node.account(ADA).await;
    assert_eq!(
        (&ada["id"], &ada["groups"]),
        (&json!(id), &json!(["staff"]))
    );
    assert_eq!(events(&node).await, ["user.linked"]);
    assert!(!before.is_signed_in().await);
    assert!(!accepts(&node, ADA, PASSWORD).await);
    assert!(passkey.sign_in(&mut node.visitor()).await.is_redirection());
}

#[tokio::test]
async fn only_an_operator_links_an_admin() {
    let node = TestNode::with(&SETTINGS).await;
    node.add_account(ADA).await;
    node.done(&["user", "admin", ADA]).await;
    let directory = TestDirectory::with(&["ada", "eve"]).await;
    connect(&node, &table(&[&directory.url])).await;
    assert_has(
        &node.done(&["ldap", "sync"]).await,
        &["is an admin", "changed 0"],
    );
    assert_has(&status(&node).await, &["skipped because of conflicts: 1"]);
    assert!(!accepts(&node, ADA, &password_of("ada")).await);
    assert!(accepts(&node, ADA, PASSWORD).await);

    assert_has(
        &node.done(&["ldap", "link", ADA]).await,
        &["link", "changed 1"],
    );
    node.refused(&["ldap", "link", ADA]).await;
    let mut ada = signed_in(&node, "ada").await;
    assert_eq!(ada.page("/admin").await.0, StatusCode::OK);
    assert_has(&status(&node).await, &["no admin has a local account"]);
    directory.data().remove("ada");
    assert_eq!(sync_changes(&node).await, ["disable ada@example.com"]);
    assert!(!ada.is_signed_in().await);
}

#[tokio::test]
async fn namesake_inherits_no_account() {
    let (node, directory) = site(&["ada"]).await;
    let old = node.account(ADA).await["id"].clone();
    directory.data().remove("ada");
    directory.data().add("ada");
    assert_eq!(sync_changes(&node).await, ["disable ada@example.com"]);
    assert_has(&sync(&node).await.skipped[0].reason, &["former entry"]);
    assert!(!accepts(&node, "ada", &password_of("ada")).await);

    // the operator says that it is the same person
    node.done(&["ldap", "link", ADA]).await;
    signed_in(&node, "ada").await;
    assert_eq!(node.account(ADA).await["id"], old);

    let delete = ["user", "delete", ADA, "--yes"];
    assert_has(&node.refused(&delete).await, &["would add it again"]);
    directory.data().remove("ada");
    directory.data().add("ada");
    assert_eq!(sync_changes(&node).await, ["disable ada@example.com"]);
    node.done(&delete).await;
    let skipped = sync(&node).await.skipped;
    assert_has(&skipped[0].reason, &["user name"]);
    assert_has(&skipped[1].reason, &["address of a deleted account"]);
    assert_has(&status(&node).await, &["skipped because of conflicts: 1"]);
    let new = node.account(ADA).await;
    assert!(new["id"] != old && new["username"] == "", "{new}");
}

#[tokio::test]
async fn joiner_gets_the_same_id_after_a_restore() {
    let (node, directory) = site(&["bob"]).await;
    let restored = restore(&node, &SETTINGS).await;
    directory.data().add("ada");
    sync(&node).await;
    sync(&restored).await;
    assert_eq!(
        restored.account(ADA).await["id"],
        node.account(ADA).await["id"]
    );
    let file = node.write_file("joined.csv", format!("id,email\n42,{ADA}\n"));
    let output = restored.run_with(&["user", "import", &file], "").await;
    assert_has(
        &(output.out + &output.err),
        &["has another ID, and keeps it"],
    );
}

#[tokio::test]
async fn id_of_a_deleted_account_is_never_reused() {
    let (node, directory) = site(&["ada", "bob"]).await;
    let old = node.account(ADA).await["id"].clone();
    let entry = directory.data().remove("ada");
    sync(&node).await;
    node.done(&["user", "delete", ADA, "--yes"]).await;
    directory.data().entries.insert(server::dn_of("ada"), entry);
    sync(&node).await;
    assert_ne!(node.account(ADA).await["id"], old);
}

#[tokio::test]
async fn reused_uid_gets_another_id_after_a_restore() {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&["bob"]).await;
    let file = node.write_file(
        "new.toml",
        table(&[&directory.url]) + "id_attribute = 'uid'\n",
    );
    let applied = node.done(&["settings", "apply", &file]).await;
    assert_has(&applied, &[r#"kind: "ldap" (was none)"#]);
    sync(&node).await;
    let restored = restore(&node, &SETTINGS).await;
    directory.data().add("ada");
    sync(&node).await;
    let old = node.account(ADA).await["id"].clone();
    directory.data().remove("ada");
    directory.data().add("ada");
    sync(&restored).await;
    assert_ne!(restored.account(ADA).await["id"], old);
}

#[tokio::test]
async fn strangers_sign_up_leaves_no_passkey() {
    let (node, directory) = site(&["bob"]).await;
    let (passkey, _) = Passkey::add(&mut node.person(ADA).await).await;
    directory.data().add("ada");
    assert_has(&sync(&node).await.skipped[0].reason, &["unverified"]);
    node.done(&["ldap", "link", ADA]).await;
    assert_eq!(
        passkey.sign_in(&mut node.visitor()).await,
        StatusCode::UNAUTHORIZED
    );
    assert!(signed_in(&node, "ada").await.is_signed_in().await);
}

#[tokio::test]
async fn renamed_directory_keeps_its_accounts() {
    let (node, directory) = site(&["ada", "bob"]).await;
    node.done(&["user", "admin", ADA]).await;
    directory
        .data()
        .set_group("staff", vec![server::dn_of("ada")]);
    sync(&node).await;
    directory.data().remove("bob");
    let renamed = table(&[&directory.url]).replace(".corp]", ".office]");
    let file = node.write_file("renamed.toml", renamed);
    node.done(&["settings", "apply", &file, "--replace", "--yes"])
        .await;
    sync(&node).await;
    assert_eq!(node.account(ADA).await["groups"], json!(["office:staff"]));
    assert_eq!(node.account("bob").await["disabled"], true);
    assert!(sync_changes(&node).await.is_empty());
    signed_in(&node, "ada").await;
}

#[tokio::test]
async fn any_address_of_an_entry_links() {
    let (node, directory) = site(&["bob"]).await;
    node.add_account(ADA).await;
    directory.data().add("ada");
    let mut entry = directory.data().remove("ada");
    entry.insert("mail", vec!["a.stout@example.com".into(), ADA.into()]);
    directory.data().entries.insert(server::dn_of("ada"), entry);
    assert_eq!(sync_changes(&node).await, ["link ada@example.com"]);
    assert!(sync_changes(&node).await.is_empty());
}

#[tokio::test]
async fn users_swap_their_addresses() {
    let (node, directory) = site(&["ada", "bob"]).await;
    directory.data().set("ada", "mail", "bob@example.com");
    directory.data().set("bob", "mail", ADA);
    assert_eq!(sync(&node).await.postponed, 0);
    assert_eq!(node.account("ada").await["email"], "bob@example.com");
    assert_eq!(node.account("bob").await["email"], ADA);
    assert!(sync_changes(&node).await.is_empty());
}

#[tokio::test]
async fn new_account_gets_the_terms_of_its_invitation() {
    for (is_trusted, groups) in [(true, json!(["temps"])), (false, json!([]))] {
        let node = TestNode::with(&SETTINGS).await;
        let directory = TestDirectory::with(&["bob"]).await;
        let trust = format!("trust_email = {is_trusted}\n[groups.temps]");
        connect(
            &node,
            &table(&[&directory.url]).replace("trust_email = true", &trust),
        )
        .await;
        node.done(&[
            "user",
            "invite",
            ADA,
            "--group",
            "temps",
            "--until",
            "2099-01-31",
        ])
        .await;
        directory.data().add("ada");
        assert_eq!(sync(&node).await.skipped.is_empty(), is_trusted);
        let ada = node.account(ADA).await;
        assert!(!ada["expires_at"].is_null());
        assert_eq!(ada["groups"], groups);
    }
}

#[tokio::test]
async fn shared_address_goes_to_the_user_it_names() {
    let (node, directory) = site(&["bob"]).await;
    for name in ["adm-kim", "kim"] {
        directory.data().add(name);
        directory.data().set(name, "mail", "kim@example.com");
    }
    assert_eq!(sync_changes(&node).await, ["add kim@example.com"]);
    assert!(sync_changes(&node).await.is_empty());
    signed_in(&node, "kim").await;
    directory.data().remove("kim");
    assert_eq!(sync_changes(&node).await, ["disable kim@example.com"]);
}
