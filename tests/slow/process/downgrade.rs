//! Downgrade: until the cluster is upgraded, the previous program opens what this one wrote.
//!
//! The tests start both programs, which `tests/mixed` builds.

use std::collections::BTreeSet;

use sojourn_store::state::format;

use super::mixed::binaries;
use super::mixed::operators::run_all_commands;
use super::old_data::{OLD_FORMAT, UPGRADE_HINT, start_waiting, unpack};
use crate::formats::GoldenData;
use crate::harness::PASSWORD;
use crate::harness::program::NodeSetup;
use crate::kit::cluster::nodes;
use crate::kit::node::ready;

/// A node of the old program with some accounts.
fn old_node(old: &std::path::Path) -> NodeSetup {
    let mut setup = NodeSetup::new();
    setup.set_binary(old);
    let node = setup.start();
    let add = [
        "user",
        "add",
        "ada@example.com",
        "--admin",
        "--password-stdin",
    ];
    assert_eq!(setup.run_with(&add, PASSWORD.as_bytes()).status, 0);
    assert_eq!(node.stop(), Some(0));
    setup
}

/// The ids in the audit log.
fn event_ids(setup: &NodeSetup) -> BTreeSet<u64> {
    let listed = setup.json(&["activity"]);
    let events = listed.as_array().expect("list the events");
    let ids = events.iter().map(|event| event["id"].as_u64());
    ids.map(|id| id.expect("read the id")).collect()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn old_program_opens_data_after_all_commands() {
    let (old, new) = binaries();
    let mut setup = old_node(&old);
    setup.set_binary(&new);
    let node = setup.start();
    run_all_commands(&setup, "all");
    let mut ada = node.visitor();
    assert!(
        ada.sign_in("ada@example.com", PASSWORD)
            .await
            .status()
            .is_success()
    );
    let events = event_ids(&setup);
    assert_eq!(node.stop(), Some(0));

    setup.set_binary(&old);
    let node = setup.start();
    assert!(
        event_ids(&setup).is_superset(&events),
        "the old program misses events of the new one"
    );
    assert!(
        ada.at_url(&node.url).is_signed_in().await,
        "the old program refuses a session of the new one"
    );
    assert_eq!(node.stop(), Some(0));
}

#[test]
#[ignore = "needs the program of a release (tests/mixed)"]
fn old_program_restores_backup_before_upgrade() {
    let (old, new) = binaries();
    let mut setup = old_node(&old);
    setup.set_binary(&new);
    let node = setup.start();
    let backup = setup.file("backup").display().to_string();
    setup.done(&["backup", &backup]);
    // the data directory cannot go back after this
    setup.done(&["cluster", "upgrade"]);
    assert_eq!(node.stop(), Some(0));

    let mut restored = NodeSetup::new();
    restored.set_binary(&old);
    restored.done(&["restore", &backup]);
    let node = restored.start();
    assert_eq!(
        restored.json(&["user", "list"])[0]["email"],
        "ada@example.com"
    );
    assert_eq!(node.stop(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn old_program_opens_old_data_until_the_upgrade() {
    let (old, new) = binaries();
    let golden = GoldenData::read(OLD_FORMAT);
    let mut setup = unpack(&golden);
    setup.set_binary(&new);
    assert_eq!(start_waiting(&setup, UPGRADE_HINT).stop(), Some(0));

    setup.set_binary(&old);
    let node = setup.start();
    assert_eq!(nodes(&setup)[0]["format"], OLD_FORMAT);
    golden.check_lasting_content(&setup).await;
    assert_eq!(node.stop(), Some(0));

    setup.set_binary(&new);
    let starting = start_waiting(&setup, UPGRADE_HINT);
    setup.done(&["cluster", "upgrade"]);
    let node = ready(starting);
    golden.check_lasting_content(&setup).await;
    assert_eq!(node.stop(), Some(0));

    setup.set_binary(&old);
    let refusal = setup.refused().log;
    let reason = format!("the cluster writes format {}", format::NEWEST);
    assert!(refusal.contains(&reason), "{refusal}");
}
