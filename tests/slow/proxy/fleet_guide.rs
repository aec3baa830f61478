//! Fleet guide: `docs/integrate/fleet.md` works as written, on three nodes and under load.
//!
//! The scripts in `tests/support/clients/fleet` run its commands, because they need Socket.IO's client.
//! Two more scripts there test what the manual says about DNS names and about frameworks.

use std::process::Command;

use crate::clients::command;
use crate::fixtures::clients::{installed, scripts};
use crate::harness::free_address;

/// Two for each node, one for Redis, and eight for the instances.
const PORTS: usize = 15;

#[test]
#[ignore = "needs real clients (tests/all)"]
fn fleet_is_deployed_without_a_failed_request() {
    run(command("fleet/main.cjs"));
}

#[test]
#[ignore = "needs user namespaces and real clients (tests/all)"]
fn service_scales_and_moves_in_dns() {
    run(command("fleet/names.cjs"));
}

#[test]
#[ignore = "needs real clients (tests/all)"]
fn frameworks_are_probed_and_served_below_paths() {
    let mut script = command("fleet/frameworks.cjs");
    script.env("PYTHON", installed().join("venv/bin/python"));
    run(script);
}

fn run(mut script: Command) {
    let folder = tempfile::tempdir().expect("create a directory");
    let output = script
        .arg(env!("CARGO_BIN_EXE_sojourn"))
        .arg(folder.path())
        .args((0..PORTS).map(|_| free_address().port().to_string()))
        .current_dir(scripts())
        .output()
        .expect("run Node.js");
    let out = String::from_utf8_lossy(&output.stdout);
    let err = String::from_utf8_lossy(&output.stderr);
    println!("{out}");
    assert!(output.status.success() && out.ends_with("ok\n"), "{err}");
}
