//! Read-only root: the node and the commands need to write nothing but the data directory.
//!
//! `tests/support/shell/read_only_root` runs the program as `cluster/kubernetes.yaml` does: without
//! `/tmp`, and with a current directory that it cannot write. The data directory is `/data` there.

use std::fs;

use reqwest::{Method, StatusCode};
use sojourn_control::protocol::{IssuedToken, TokenAddRequest};
use sojourn_control::{ControlClient, TokenRequest};

use crate::harness::body;
use crate::harness::program::{NodeProcess, NodeSetup};

const ADMIN: &str = "admin@example.com";
const USERS: u64 = 20_000;
/// Together, these users have 500 tokens.
const LEAVERS: u64 = 10;
const TOKENS_PER_LEAVER: u64 = 50;
/// From `docs/operate/sizing.md`: the smallest node in its table, and 400 bytes for each account.
const MEMORY_BYTES_MAX: u64 = (51 << 20) + USERS * 400;

fn read_only_setup() -> NodeSetup {
    let script = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/tests/support/shell/read_only_root"
    );
    let mut setup = NodeSetup::new()
        .with("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
        .with("TEST_PROGRAM", env!("CARGO_BIN_EXE_sojourn"));
    setup.set_binary(script.as_ref());
    let version = setup.run(&["version"]);
    assert_eq!(
        version.status, 0,
        "this test must be allowed to create user namespaces and mounts: {}",
        version.err
    );
    setup
}

fn done_with_input(setup: &NodeSetup, args: &[&str], input: &[u8]) -> String {
    let output = setup.run_with(args, input);
    assert_eq!(output.status, 0, "{args:?}: {}{}", output.out, output.err);
    output.out
}

/// Imports the first `count` users, as `active` or `disabled`.
fn import_users(setup: &NodeSetup, count: u64, status: &str) {
    let mut table = "email,username,status\n".to_owned();
    for number in 0..count {
        table += &format!("user{number}@example.com,person{number},{status}\n");
    }
    fs::write(setup.data().join("users.csv"), table).expect("write the table");
    setup.done(&["user", "import", "/data/users.csv"]);
}

/// Uses the control socket, because 500 commands would take most of the test's time.
fn add_tokens_of_leavers(setup: &NodeSetup) {
    let mut client = ControlClient::connect(&setup.data()).expect("connect to the node");
    for number in 0..LEAVERS * TOKENS_PER_LEAVER {
        let request = TokenRequest::Add(TokenAddRequest {
            email: format!("user{}@example.com", number % LEAVERS),
            name: "job".into(),
            scopes: vec!["profile".into()],
            lifetime_ms: None,
        });
        let _: IssuedToken = client.call(request).expect("add a token");
    }
}

fn count_listed(setup: &NodeSetup, command: &str) -> u64 {
    let list = setup.json(&[command, "list"]);
    list.as_array().expect("get a list").len() as u64
}

/// Searches in SQLite, and with a filter in the node's index of all accounts.
async fn assert_users_are_found(setup: &NodeSetup, node: &NodeProcess) {
    let token = setup.done(&[
        "token", "add", ADMIN, "--name", "search", "--scope", "admin",
    ]);
    for (query, first) in [
        // every username matches
        ("q=person", "user0@example.com"),
        ("q=person19999", "user19999@example.com"),
        ("q=person19999&view=cannot-sign-in", "user19999@example.com"),
    ] {
        let request = node
            .visitor()
            .request(Method::GET, &format!("/api/v1/users?{query}"));
        let response = request.bearer_auth(token.trim()).send().await;
        let response = response.expect("search the users");
        assert_eq!(response.status(), StatusCode::OK, "{query}");
        assert_eq!(body(response).await["users"][0]["email"], first, "{query}");
    }
}

/// Checks the node's memory without the pages of its code, of which a debug build has several times as
/// many as a package. At its peak, the guide allows a node twice its usual memory.
fn assert_memory_is_within_guide(node: &NodeProcess) {
    let status = fs::read_to_string(format!("/proc/{}/status", node.id()));
    let status = status.expect("read the status of the process");
    let peak_bytes = read_bytes(&status, "VmHWM:") - read_bytes(&status, "RssFile:");
    let bytes = read_bytes(&status, "RssAnon:");
    println!(
        "memory: {} MiB, at its peak {}",
        bytes >> 20,
        peak_bytes >> 20
    );
    assert!(bytes <= MEMORY_BYTES_MAX, "{status}");
    assert!(peak_bytes <= 2 * MEMORY_BYTES_MAX, "{status}");
}

fn read_bytes(status: &str, field: &str) -> u64 {
    let line = status.lines().find_map(|line| line.strip_prefix(field));
    let kib = line.expect("find the field").trim_end_matches("kB").trim();
    kib.parse::<u64>().expect("read the number") << 10
}

#[tokio::test]
#[ignore = "is slow and needs user namespaces (tests/all)"]
async fn large_changes_need_only_the_data_directory() {
    let setup = read_only_setup();
    let node = setup.start();
    setup.done(&["user", "add", ADMIN, "--admin"]);
    import_users(&setup, USERS, "active");
    add_tokens_of_leavers(&setup);
    assert_eq!(count_listed(&setup, "token"), 500);

    // one command revokes them all, with a log entry for each user
    import_users(&setup, LEAVERS, "disabled");
    assert_eq!(count_listed(&setup, "token"), 0);

    assert_users_are_found(&setup, &node).await;
    setup.done(&["backup", "/data/all.backup"]);
    assert_memory_is_within_guide(&node);
    assert_eq!(node.stop(), Some(0));

    let restored = read_only_setup();
    let backup = fs::read(setup.data().join("all.backup")).expect("read the backup");
    done_with_input(&restored, &["restore", "-"], &backup);
    let node = restored.start();
    assert_eq!(count_listed(&restored, "user"), USERS + 1);
    assert_users_are_found(&restored, &node).await;
    assert_memory_is_within_guide(&node);
}

#[test]
#[ignore = "needs user namespaces (.ci/run)"]
fn commands_need_only_the_data_directory() {
    let setup = read_only_setup();
    setup.done(&["config", "check"]);
    let _node = setup.start();
    setup.done(&["healthcheck"]);
    let table = b"email\nada@example.com\n";
    done_with_input(&setup, &["user", "import", "-"], table);
    setup.done(&["backup", "/data/all.backup"]);
    let checked = setup.done(&["backup", "--check", "/data/all.backup"]);
    assert!(checked.contains("can be restored: 1 account"), "{checked}");

    let empty = read_only_setup();
    let backup = fs::read(setup.data().join("all.backup")).expect("read the backup");
    done_with_input(&empty, &["restore", "--dry-run", "-"], &backup);
    let left = fs::read_dir(empty.data()).expect("read the data directory");
    assert_eq!(left.count(), 0, "the dry run has left files");

    // the operator may have chosen another disk because that of the node is too small
    let mistyped = empty.with("TMPDIR", "/scratch");
    let refused = mistyped.run_with(&["restore", "--dry-run", "-"], &backup);
    assert_eq!(refused.status, 1);
    let why = "cannot create temporary files in /scratch";
    assert!(refused.err.contains(why), "{}", refused.err);
}
