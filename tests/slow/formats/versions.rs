//! Versions: messages about upgrades name the version that introduced a format, so each needs its own.

use std::fs;

use sojourn_store::state::format;

use super::releases::RELEASED;
use super::{FORMATS_FOLDER, GoldenData};

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The numbers of a version such as `sojourn 0.3.0-rc.1`, without the pre-release.
fn parse_version(text: &str) -> Vec<u32> {
    let parts = text.trim_start_matches("sojourn ").split(['.', '-', '+']);
    parts
        .take(3)
        .map(|part| part.parse().expect("parse the version"))
        .collect()
}

#[test]
fn new_format_has_a_new_version() {
    for released in RELEASED {
        if released < format::NEWEST {
            let golden = GoldenData::read(released);
            assert!(
                parse_version(VERSION) > parse_version(&golden.version),
                "{} wrote format {released}, so version {VERSION} cannot introduce format {}\n\
                 hint: raise the version in Cargo.toml",
                golden.version,
                format::NEWEST
            );
        }
    }
}

/// Otherwise the comparison of versions would miss the last release.
#[test]
fn previous_format_has_golden_data() {
    let previous = format::PREVIOUS;
    assert!(
        RELEASED.contains(&previous),
        "tests/data/formats lacks format {previous}\n\
         hint: if it is released, run tests/golden; otherwise add the new step to that format"
    );
}

#[test]
fn all_golden_data_is_tested() {
    for entry in fs::read_dir(FORMATS_FOLDER).expect("list the formats") {
        let name = entry.expect("list the formats").file_name();
        let is_release = RELEASED.iter().any(|format| name == *format.to_string());
        assert!(
            is_release || name == "15-from-10",
            "no test opens the data in {name:?}\n\
             hint: in formats/releases.rs, add it to RELEASED, and give the format before it a test of its own"
        );
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn upgrade_names_the_release_that_can_return() {
    let golden = GoldenData::read(format::PREVIOUS);
    let node = golden.serve_directory(&[]).await;
    let before = node.done(&["cluster", "upgrade", "--check"]).await;
    let release = golden.version.trim_start_matches("sojourn ");
    let expected = format!("can still go back to version {release}");
    assert!(before.contains(&expected), "{before}");
    let after = node.done(&["cluster", "upgrade"]).await;
    let expected = format!("cannot go back to versions before {VERSION}");
    assert!(after.contains(&expected), "{after}");
}
