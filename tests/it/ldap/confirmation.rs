//! Confirmation: after an upgrade, what a sync may newly find changes nobody's access until it is confirmed.

use serde::Serialize;
use serde_json::json;
use sha2::{Digest as _, Sha256};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, codec};

use super::*;
use crate::fixtures::ldap::server::{TestDirectory, dn_of, group_dn, password_of};
use crate::fixtures::ldap::{accepts, assert_has, signed_in, site, sync, sync_changes};
use crate::fixtures::settings::status;

/// The first variants of the findings that the last release stores.
#[derive(Serialize)]
enum Finding {
    User([u8; 8]),
    Mark([u8; 8]),
}

fn fingerprint(directory: &TestDirectory, name: &str) -> [u8; 8] {
    let id = directory.data().entries[&dn_of(name)]["entryuuid"][0].clone();
    let digest = Sha256::digest(id);
    digest[..8].try_into().expect("take eight bytes")
}

/// Replaces the empty record of a new directory. `None` removes it.
async fn store_findings(node: &TestNode, findings: Option<Vec<Finding>>) {
    let swap = CompareAndSet {
        key: Key::setting("ldap_upgrade"),
        expected: Some(codec::encode(&Vec::<Finding>::new()).into()),
        value: findings.map(|findings| codec::encode(&findings).into()),
    };
    let outcome = node.running().log().submit(Op::CompareAndSet(swap)).await;
    assert!(matches!(outcome, Ok(Outcome::Done)), "{outcome:?}");
}

fn add_posix_group(directory: &TestDirectory, name: &str, member: &str) {
    let attributes = [
        ("objectclass", "posixGroup"),
        ("cn", name),
        ("memberuid", member),
    ];
    let entry = attributes.map(|(attribute, value)| (attribute, vec![value.to_owned()]));
    let dn = group_dn(&format!("{name},ou=unix"));
    directory.data().entries.insert(dn, entry.into());
}

#[tokio::test]
async fn directory_without_record_waits_for_one_confirmation() {
    let (node, directory) = site(&["ada", "bob", "cy", "di"]).await;
    directory.data().set_group("ops", vec![dn_of("di")]);
    sync(&node).await;
    store_findings(&node, None).await;
    directory.data().set("ada", "nsaccountlock", "true");
    add_posix_group(&directory, "unix", "bob");
    directory.data().remove("cy");
    directory.data().set_group("ops", Vec::new());
    directory.data().add("ed");
    signed_in(&node, "ada").await;
    assert_eq!(
        sync_changes(&node).await,
        ["disable cy@example.com", "update di@example.com"]
    );
    assert_has(
        &status(&node).await,
        &["is held", "disable ada@", "add ed@", "corp:unix"],
    );
    signed_in(&node, "ada").await;

    node.done(&["ldap", "sync", "--confirm"]).await;
    assert_eq!(node.account("ada").await["disabled"], true);
    assert_eq!(node.account("bob").await["groups"], json!(["corp:unix"]));
    directory.data().add("flo");
    assert_eq!(sync_changes(&node).await, ["add flo@example.com"]);
}

#[tokio::test]
async fn held_findings_do_not_shield_a_later_mark() {
    let (node, directory) = site(&["ada", "bob", "cy"]).await;
    directory.data().add("di");
    let findings = vec![
        Finding::User(fingerprint(&directory, "di")),
        Finding::Mark(fingerprint(&directory, "ada")),
    ];
    store_findings(&node, Some(findings)).await;
    for name in ["ada", "bob"] {
        directory.data().set(name, "nsaccountlock", "true");
    }
    assert!(!accepts(&node, "bob", &password_of("bob")).await);
    assert_eq!(sync_changes(&node).await, ["disable bob@example.com"]);
    assert_has(&status(&node).await, &["disable ada@", "add di@"]);
    signed_in(&node, "ada").await;
}

#[tokio::test]
async fn posix_copy_does_not_freeze_a_synced_group() {
    let (node, directory) = site(&["ada", "bob"]).await;
    directory.data().set_group("ops", vec![dn_of("ada")]);
    sync(&node).await;
    store_findings(&node, None).await;
    add_posix_group(&directory, "ops", "ada");
    // nothing is held, so nothing is left to confirm
    assert!(sync(&node).await.is_applied);
    directory.data().set_group("ops", vec![dn_of("bob")]);
    assert_eq!(sync_changes(&node).await.len(), 2);

    directory.data().entries.remove(&group_dn("ops"));
    assert_eq!(sync_changes(&node).await, ["update bob@example.com"]);
    node.done(&["ldap", "sync", "--confirm"]).await;
    assert_eq!(node.account("ada").await["groups"], json!(["corp:ops"]));
}
