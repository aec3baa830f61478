//! Versions: messages about upgrades name the version that introduced a format, so each needs its own.

use sojourn_store::state::format;

use super::GoldenData;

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
    for golden in GoldenData::all() {
        if golden.format() < format::NEWEST {
            assert!(
                parse_version(VERSION) > parse_version(&golden.version),
                "{} wrote format {}, so version {VERSION} cannot introduce format {}\n\
                 hint: raise the version in Cargo.toml",
                golden.version,
                golden.format(),
                format::NEWEST
            );
        }
    }
}

/// Otherwise the comparison of versions would miss the last release.
#[test]
fn previous_format_has_golden_data() {
    let previous = format::NEWEST - 1;
    assert!(
        GoldenData::all()
            .iter()
            .any(|golden| golden.format() == previous),
        "tests/data/formats lacks format {previous}\n\
         hint: if it is released, run tests/golden; otherwise add the new step to that format"
    );
}

#[tokio::test]
async fn upgrade_names_the_releases_that_can_return() {
    let golden = GoldenData::all()
        .into_iter()
        .find(|golden| golden.format() == 11);
    let node = golden.expect("find the data").open_directory(&[]).await;
    let before = node.done(&["cluster", "upgrade", "--check"]).await;
    let expected = "can still go back to the 0.2.0 release that reads format 11";
    assert!(before.contains(expected), "{before}");
    let after = node.done(&["cluster", "upgrade"]).await;
    let expected = format!("cannot go back to versions before {VERSION}");
    assert!(after.contains(&expected), "{after}");
}
