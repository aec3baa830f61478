//! Systemd: tries the units, and what operators do with them, in a small Debian.
//!
//! `installed.sh`, `restarts.sh`, `order.sh` and `connector.sh` run in it.

use std::fs;
use std::path::Path;

use super::debian::BootedDebian;
use super::project;

/// The release of this machine, so that the binary of the tests runs there.
fn own_release() -> String {
    let text = fs::read_to_string("/etc/os-release").expect("read the release");
    let codename = text
        .lines()
        .find_map(|line| line.strip_prefix("VERSION_CODENAME="));
    codename.expect("find the codename").to_owned()
}

#[test]
#[ignore = "needs root to boot systemd (tests/all)"]
fn unit_works_as_its_comments_say() {
    run_in_booted_system("installed.sh");
}

#[test]
#[ignore = "needs root to boot systemd (tests/all)"]
fn restarts_and_crashes_refuse_no_redis_connection() {
    run_in_booted_system("restarts.sh");
}

#[test]
#[ignore = "needs root to boot systemd (tests/all)"]
fn connector_unit_works_as_its_comments_say() {
    run_in_booted_system("connector.sh");
}

#[test]
#[ignore = "needs root to boot systemd (tests/all)"]
fn port_is_open_while_the_web_server_runs() {
    run_in_booted_system("order.sh");
}

fn run_in_booted_system(script: &str) {
    let dir = tempfile::tempdir().expect("create a directory");
    let copy = |from: &Path, to: &str| {
        fs::copy(from, dir.path().join(to)).expect("copy a file");
    };
    copy(Path::new(env!("CARGO_BIN_EXE_sojourn")), "sojourn");
    for unit in ["sojourn.service", "sojourn-connect.service"] {
        copy(&project("cluster").join(unit), unit);
    }
    for name in [script, "checks.sh", "visitor.pl"] {
        copy(&project("tests/slow/process/service").join(name), name);
    }
    let system = BootedDebian::boot(&own_release(), dir.path(), None);
    let output = system.run(&format!("bash /test/{script}"));
    let results = fs::read_to_string(dir.path().join("results")).unwrap_or_default();
    println!("{results}");
    assert!(
        results.ends_with("done\n"),
        "{results}{}",
        String::from_utf8_lossy(&output.stderr)
    );
}
