//! Book: builds the manual as HTML, and checks its links, diagrams and search in a browser.

use std::path::Path;
use std::process::Command;

use crate::tools::{node_modules, target_directory};

fn assert_succeeds(command: &mut Command) {
    let output = command.output().expect("start the program");
    assert!(
        output.status.success(),
        "{command:?}\n{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    );
}

#[test]
#[ignore = "is slow and needs mdBook and Chromium (tests/all)"]
fn links_diagrams_and_search_work_offline() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let book = tempfile::tempdir().expect("create a directory");
    assert_succeeds(
        Command::new(root.join("cluster/packages/manual/build"))
            .arg(book.path())
            .env("CARGO_TARGET_DIR", target_directory()),
    );
    assert_succeeds(
        Command::new("node")
            .arg(root.join("tests/support/clients/manual.cjs"))
            .arg(book.path())
            .env("NODE_PATH", node_modules()),
    );
}
