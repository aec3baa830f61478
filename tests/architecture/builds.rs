//! Builds: the program and the tests share their libraries, and no test code reaches a package.

use std::collections::BTreeSet;
use std::process::Command;

use super::{assert_none, find_outside, read_page};

/// The packages that Cargo would compile with these options, each with its features.
fn packages(options: &[&str]) -> BTreeSet<String> {
    let output = Command::new(env!("CARGO"))
        .current_dir(env!("CARGO_MANIFEST_DIR"))
        .args([
            "tree",
            "--frozen",
            "--color=never",
            "--prefix=none",
            "--format={p} [{f}]",
        ])
        .args(options)
        .output()
        .expect("run Cargo");
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8_lossy(&output.stdout);
    let lines = text.lines().map(|line| line.trim_end_matches(" (*)"));
    let packages: BTreeSet<String> = lines.map(str::to_owned).collect();
    assert!(packages.len() > 100, "{text}");
    packages
}

#[test]
fn tests_reuse_the_build_of_the_program() {
    let program = packages(&["--edges=no-dev"]);
    let tests = packages(&[]);
    let compiled_twice: Vec<_> = program.difference(&tests).collect();
    assert!(
        compiled_twice.is_empty(),
        "the tests need more features of {compiled_twice:#?}\nhint: add them to `test-helpers` in Cargo.toml"
    );
}

#[test]
fn packages_contain_no_test_code() {
    let mut found = packages(&["--edges=no-dev", "--no-default-features"]);
    found.retain(|package| package.contains("test-helpers") || package.contains("test-util"));
    assert!(found.is_empty(), "{found:#?}");

    for script in [
        ".github/workflows/release.yml",
        "cluster/packages/all",
        "cluster/packages/profile/renew",
    ] {
        let text = read_page(script);
        let builds: Vec<&str> = text
            .lines()
            .filter(|line| line.contains("--bin sojourn"))
            .collect();
        assert!(!builds.is_empty(), "{script} builds nothing");
        for build in builds {
            assert!(build.contains("--no-default-features"), "{script}: {build}");
        }
    }
}

/// The helpers are compiled by default, so only a build of the packages would notice a call.
#[test]
fn program_cannot_select_cheap_cryptography() {
    let helpers = ["identity/src/test_", "passwords/src/test_", "web/src/test_"];
    for name in [
        "insecure_for_tests",
        "cached_for_tests",
        "Identity::with_",
        "test_browser::",
    ] {
        assert_none(&find_outside(&helpers, name));
    }
    assert_none(&find_outside(&["node/src/lib"], "start_tuned"));
}
