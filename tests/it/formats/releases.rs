//! Releases: opens the data of each release in every way in which an operator may come to use it.
//!
//! `cargo test` opens the directory of the last release, so that a new format does not make it longer. `.ci/run`
//! tries all ways for formats 14 and later, and opens the directories of the older ones. `tests/all` tries the rest.

use sojourn_control::{ClusterRequest, ControlResponse};

use super::{GoldenData, back_up, format_8, format_9};
use crate::harness::TestNode;

/// The formats in `tests/data/formats`. Each has a test below.
pub(super) const RELEASED: [u32; 10] = [1, 4, 8, 9, 10, 11, 12, 13, 14, 15];
const LAST_RELEASE: u32 = RELEASED[RELEASED.len() - 1];
/// `.ci/run` rebuilds, restores and upgrades the data from this format on.
const FIRST_REBUILT_IN_CI: u32 = 14;

async fn check_release(format: u32) {
    check_directory(format).await;
    check_rebuilds_and_backup(&GoldenData::read(format)).await;
    check_upgrade(&GoldenData::read_upgraded(format)).await;
    check_features(format).await;
}

async fn check_directory(format: u32) {
    let golden = GoldenData::read(format);
    golden.check(&golden.open_directory(&[]).await).await;
}

async fn check_rebuilds_and_backup(golden: &GoldenData) {
    println!("the snapshot and the log rebuild the accounts");
    let lost = ["CURRENT", "users-"];
    golden.check(&golden.open_directory(&lost).await).await;

    println!("the log alone rebuilds everything");
    let lost = ["CURRENT", "users-", "snapshots"];
    golden.check(&golden.open_directory(&lost).await).await;

    println!("the old backup is restored");
    let restored = golden.restore_old_backup().await;
    golden.check_data(&restored, true).await;
}

async fn check_upgrade(golden: &GoldenData) {
    println!("the cluster is upgraded");
    let mut node = open_upgraded(golden).await;
    // also writes a snapshot, which the restarted node reads
    let backup = back_up(&node).await;
    // compares the apps in its file with those of the cluster
    node.restart().await;
    if let Some(site) = &golden.format_10 {
        site.decisions.check(&node).await;
    }
    golden.check(&node).await;

    println!("the backup of the upgraded cluster is restored");
    golden.check_data(&golden.restore(backup).await, true).await;
}

async fn open_upgraded(golden: &GoldenData) -> TestNode {
    let node = golden.open_directory(&[]).await;
    let upgraded = node.ask(ClusterRequest::Upgrade { check: false }).await;
    let Ok(ControlResponse::Upgrade(report)) = upgraded else {
        panic!("upgrade the cluster: {upgraded:?}")
    };
    let status = &report.status;
    assert!(
        status.format == status.newest && status.blocked_by.is_empty(),
        "{report:?}"
    );
    node
}

/// These checks change the settings or the clock, or restart the node, so they have nodes of their own.
async fn check_features(format: u32) {
    let golden = GoldenData::read(format);
    format_8::check_edited_file_and_codes(&golden).await;
    format_9::check_deadlines(&golden).await;
    if let Some(site) = &golden.format_10 {
        println!("the features of format 10 work with the directory");
        let node = golden.open_directory(&[]).await;
        site.check(node, &golden.parts, false).await;
        println!("the features of format 10 work with the backup");
        let node = golden.restore_old_backup().await;
        site.check(node, &golden.parts, true).await;
    }
    if let Some(site) = &golden.format_11 {
        println!("the features of format 11 work with the directory");
        let node = golden.open_directory(&[]).await;
        site.check(node, &golden, false).await;
        println!("the features of format 11 work with the backup");
        let node = golden.restore_old_backup().await;
        site.check(node, &golden, true).await;
    }
    if let Some(site) = &golden.format_14 {
        println!("the tokens of format 14 work with the directory");
        let node = golden.open_directory(&[]).await;
        site.tokens.check(&node, &golden.parts).await;
    }
    let golden = GoldenData::read_upgraded(format);
    if let Some(site) = &golden.format_11 {
        println!("the features of format 11 work after the upgrade");
        let mut node = open_upgraded(&golden).await;
        node.restart().await;
        site.check(node, &golden, false).await;
    }
}

#[tokio::test]
async fn last_release_opens_without_loss() {
    check_directory(LAST_RELEASE).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn last_release_is_rebuilt_and_restored() {
    check_rebuilds_and_backup(&GoldenData::read(LAST_RELEASE)).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn upgrade_to_newest_format_loses_nothing() {
    check_upgrade(&GoldenData::read_upgraded(LAST_RELEASE)).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn features_work_with_the_last_release() {
    check_features(LAST_RELEASE).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn older_directories_open_without_loss() {
    for format in RELEASED {
        if format < FIRST_REBUILT_IN_CI {
            println!("the directory of format {format} is opened");
            check_directory(format).await;
        }
    }
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn format_1_loses_nothing() {
    check_release(1).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn format_4_loses_nothing() {
    check_release(4).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn format_8_loses_nothing() {
    check_release(8).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn format_9_loses_nothing() {
    check_release(9).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn format_10_loses_nothing() {
    check_release(10).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn format_11_loses_nothing() {
    check_release(11).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn format_12_loses_nothing() {
    check_release(12).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn format_13_loses_nothing() {
    check_release(13).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn format_14_loses_nothing() {
    check_release(14).await;
}

/// Its snapshot and most of its log are still those of format 10.
#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn directory_upgraded_from_format_10_loses_nothing() {
    let golden = GoldenData::read_upgraded_by(10, 15);
    let node = golden.open_directory(&[]).await;
    let status = node.done(&["cluster", "status"]).await;
    assert!(status.contains("writes format 15"), "{status}");
    let site = golden.format_10.as_ref().expect("find the site");
    site.decisions.check(&node).await;
    golden.check(&node).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn second_upgrade_from_format_10_loses_nothing() {
    let golden = GoldenData::read_upgraded_by(10, 15);
    check_rebuilds_and_backup(&golden).await;
    check_upgrade(&golden).await;
}
