//! Passwords: a new one in the directory signs its user out, or `status` says that it cannot.

use serde_json::json;

use super::*;
use crate::device_flow::restore;
use crate::fixtures::ldap::programs::{RealDirectory, person_ldif};
use crate::fixtures::ldap::server::{TestDirectory, dn_of, password_of};
use crate::fixtures::ldap::{
    ADA, SETTINGS, accepts, assert_has, connect, node_for, signed_in, site, sync, sync_changes,
    table,
};

const NEW_PASSWORD: &str = "a new long password";
const ACCEPTING: &str = "allow_unseen_password_changes = true\n";
/// The rules of Debian's package.
const DEBIAN_RIGHTS: &str = "access to attrs=userPassword by self write by anonymous auth by * none\n\
                             access to * by * read\n";

async fn openldap(more: &str) -> (TestNode, RealDirectory) {
    let people = ["ada", "bob"].map(person_ldif).concat();
    let server = RealDirectory::openldap_with(&people, "unlimited", true, more).await;
    (node_for(&server).await, server)
}

/// The problems that `status` finds; empty if it succeeds.
async fn problems(node: &TestNode) -> String {
    let output = node.run_with(&["status"], "").await;
    if output.status == 0 {
        return String::new();
    }
    output.out
}

#[tokio::test]
#[ignore = "needs OpenLDAP (.ci/run)"]
async fn openldap_without_policy_shows_new_passwords_by_value() {
    let (node, server) = openldap("").await;
    connect(&node, &table(&[&server.url])).await;
    let (mut ada, mut bob) = (signed_in(&node, "ada").await, signed_in(&node, "bob").await);
    server.replace(&dn_of("bob"), "description", "moves entryCSN");
    server.replace(&dn_of("ada"), "userPassword", NEW_PASSWORD);
    assert_eq!(sync_changes(&node).await, ["sign out ada@example.com"]);
    assert!(!ada.is_signed_in().await && bob.is_signed_in().await);

    let dn = dn_of("bob");
    server.change(&format!(
        "dn: {dn}\nchangetype: modify\ndelete: userPassword\n"
    ));
    assert_eq!(sync_changes(&node).await, ["sign out bob@example.com"]);
    assert!(!bob.is_signed_in().await);
    assert_eq!(problems(&node).await, "");
}

#[tokio::test]
#[ignore = "needs OpenLDAP (.ci/run)"]
async fn openldap_of_debian_fails_until_accepted() {
    let (node, server) = openldap(DEBIAN_RIGHTS).await;
    let toml = table(&[&server.url]);
    let file = node.write_file("new.toml", &toml);
    let dry_run = ["ldap", "sync", "--dry-run", "--file", &file];
    node.refused(&dry_run).await;
    connect(&node, &toml).await;
    assert_has(
        &problems(&node).await,
        &["ppolicy", "session revoke --user", ADA],
    );

    connect(&node, &(toml + ACCEPTING)).await;
    node.done(&["ldap", "sync", "--dry-run"]).await;
    assert_eq!(problems(&node).await, "");
}

#[tokio::test]
#[ignore = "needs OpenLDAP (.ci/run)"]
async fn first_change_under_ppolicy_repairs_status() {
    let (node, server) = openldap(&format!("{DEBIAN_RIGHTS}overlay ppolicy\n")).await;
    connect(&node, &table(&[&server.url])).await;
    assert_has(&problems(&node).await, &["change one password"]);
    let mut bob = signed_in(&node, "bob").await;
    server.replace(&dn_of("ada"), "userPassword", NEW_PASSWORD);
    assert_eq!(sync_changes(&node).await, ["sign out ada@example.com"]);
    assert!(bob.is_signed_in().await);
    assert_eq!(problems(&node).await, "");
}

#[tokio::test]
#[ignore = "needs OpenLDAP (.ci/run)"]
async fn one_hidden_password_is_named() {
    let dn = dn_of("bob");
    let hiding =
        format!("access to dn.exact={dn} attrs=userPassword by * auth\naccess to * by * read\n");
    let (node, server) = openldap(&hiding).await;
    connect(&node, &table(&[&server.url])).await;
    assert_has(
        &problems(&node).await,
        &["sign them out: bob@example.com\n"],
    );
}

#[tokio::test]
async fn showing_or_hiding_signs_nobody_out() {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&["ada"]).await;
    directory
        .data()
        .set("ada", "pwdchangedtime", "20200101000000Z");
    directory.data().hidden = &["userpassword", "pwdchangedtime"];
    connect(&node, &table(&[&directory.url])).await;
    let mut ada = signed_in(&node, "ada").await;
    for hidden in [
        &["userpassword"][..],
        &[],
        &["pwdchangedtime"],
        &["userpassword", "pwdchangedtime"],
    ] {
        directory.data().hidden = hidden;
        signed_in(&node, "ada").await;
        sync(&node).await;
        assert!(ada.is_signed_in().await, "{hidden:?}");
        assert_eq!(
            problems(&node).await.contains("ppolicy"),
            hidden.contains(&"userpassword")
        );
    }

    directory.data().set("ada", "userpassword", NEW_PASSWORD);
    directory.data().hidden = &["pwdchangedtime"];
    assert_eq!(sync_changes(&node).await, ["sign out ada@example.com"]);
}

#[tokio::test]
async fn only_a_new_time_shows_that_the_server_writes_them() {
    const OLD: &str = "20200101000000Z";
    const NEW: &str = "20990101000000Z";
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&["ada", "bob", "eve"]).await;
    directory.data().hidden = &["userpassword"];
    directory.data().set("bob", "pwdchangedtime", OLD);
    directory.data().set("eve", "krblastpwdchange", NEW);
    connect(&node, &table(&[&directory.url])).await;
    let found = problems(&node).await;
    assert_has(&found, &["change one password", ADA, "bob@example.com"]);
    assert!(!found.contains("eve@example.com"), "{found}");

    directory.data().set("ada", "pwdchangedtime", NEW);
    sync(&node).await;
    assert_eq!(problems(&node).await, "");

    // the only new time goes, and what it has shown stays
    directory.data().remove("ada");
    sync(&node).await;
    assert_eq!(problems(&node).await, "");
}

#[tokio::test]
async fn digest_survives_a_rotation_and_a_restore() {
    let (node, directory) = site(&["ada", "bob"]).await;
    let (ada, bob) = (signed_in(&node, "ada").await, signed_in(&node, "bob").await);
    node.done(&["cluster", "rotate-secret"]).await;
    assert!(sync_changes(&node).await.is_empty());

    directory.data().set("ada", "userpassword", NEW_PASSWORD);
    let restored = restore(&node, &SETTINGS).await;
    assert_eq!(sync_changes(&restored).await, ["sign out ada@example.com"]);
    assert!(!ada.moved_to(&restored).is_signed_in().await);
    assert!(bob.moved_to(&restored).is_signed_in().await);
}

#[tokio::test]
async fn lagging_server_refuses_a_replaced_password() {
    let first = TestDirectory::with(&["ada", "bob"]).await;
    let second = TestDirectory::with(&["ada", "bob"]).await;
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&first.url, &second.url])).await;
    first.data().set("ada", "userpassword", NEW_PASSWORD);
    let mut ada = node.visitor();
    ada.sign_in("ada", NEW_PASSWORD).await;

    first.data().is_down = true;
    assert!(sync_changes(&node).await.is_empty());
    assert!(!accepts(&node, "ada", &password_of("ada")).await);
    assert!(ada.is_signed_in().await);
    signed_in(&node, "bob").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn sign_in_at_a_learner_notices_a_new_password() {
    let (core, directory) = site(&["ada"]).await;
    let shop = core.add_learner(&SETTINGS).await;
    let mut thief = signed_in(&core, "ada").await;
    directory.data().set("ada", "userpassword", NEW_PASSWORD);
    let mut ada = shop.visitor();
    ada.sign_in("ada", NEW_PASSWORD).await;
    assert!(!thief.is_signed_in().await);
    assert!(sync_changes(&core).await.is_empty());
    assert!(ada.is_signed_in().await);
}

#[tokio::test]
async fn password_in_another_system_is_named() {
    let (node, directory) = site(&["ada", "bob"]).await;
    directory
        .data()
        .set("ada", "userpassword", "{SASL}ada@EXAMPLE.COM");
    assert_eq!(sync_changes(&node).await, ["sign out ada@example.com"]);
    assert_has(
        &problems(&node).await,
        &["sign them out: ada@example.com\n"],
    );
    assert_eq!(node.account(ADA).await["disabled"], json!(false));
}
