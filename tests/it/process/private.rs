//! Private: only the owner can read the files of a node, also those that libraries create.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use crate::fixtures::observer::Observer;
use crate::harness::program::NodeSetup;

/// Returns the files below `dir` that the group or others can access, with their modes, and the
/// number of all files.
fn open_to_others(dir: &Path) -> (Vec<String>, usize) {
    let mut open = Vec::new();
    let mut count = 0;
    for item in fs::read_dir(dir).expect("read the directory") {
        let item = item.expect("read the directory");
        let mode = item.metadata().expect("read the mode").permissions().mode() & 0o777;
        count += 1;
        if mode & 0o077 != 0 {
            open.push(format!("{}: {mode:o}", item.path().display()));
        }
        if item.file_type().expect("read the file type").is_dir() {
            let (below, more) = open_to_others(&item.path());
            open.extend(below);
            count += more;
        }
    }
    (open, count)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_the_owner_can_read_node_files() {
    let setup = NodeSetup::new();
    // the directory exists before the start, and all users can read it
    fs::create_dir(setup.data()).expect("create the data directory");
    fs::set_permissions(setup.data(), fs::Permissions::from_mode(0o755)).expect("set the mode");
    let node = setup.start();
    Observer::of_some_life(&node).await;
    let backup = setup.file("backup").display().to_string();
    setup.done(&["backup", &backup]);
    let snapshots = fs::read_dir(setup.data().join("snapshots"))
        .expect("read the directory")
        .count();
    assert!(snapshots > 0, "the backup made no snapshot");
    let (open, count) = open_to_others(&setup.data());
    assert_eq!(open, [""; 0], "others can access files of a running node");
    assert!(
        count >= 7,
        "secret, socket, link, log, users, CURRENT, snapshot: {count}"
    );
    assert_eq!(node.stop(), Some(0));
    assert_eq!(
        open_to_others(&setup.data()).0,
        [""; 0],
        "others can access files of a stopped node"
    );

    let new = NodeSetup::new();
    new.done(&["restore", &backup]);
    assert_eq!(
        open_to_others(&new.data()).0,
        [""; 0],
        "others can access restored files"
    );
}
