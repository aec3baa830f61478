//! The way back: until the cluster is upgraded, the previous program opens what this one wrote.
//!
//! The tests start both programs, which `tests/mixed` builds. `state::format` pins what the first
//! format may contain, and `tests/data/formats` has data of each older program, so that the usual
//! tests need none.

use super::mixed::binaries;
use super::mixed::operators::run_all_commands;
use crate::harness::PASSWORD;
use crate::program::NodeSetup;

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

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn old_program_opens_data_after_all_commands() {
    let (old, new) = binaries();
    let mut setup = old_node(&old);
    setup.set_binary(&new);
    let node = setup.start();
    run_all_commands(&setup, "all", false);
    let mut ada = node.visitor();
    assert!(
        ada.sign_in("ada@example.com", PASSWORD)
            .await
            .status()
            .is_success()
    );
    assert_eq!(node.stop(), Some(0));

    setup.set_binary(&old);
    let node = setup.start();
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
    // now the data directory cannot go back any more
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
