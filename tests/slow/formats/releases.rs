//! Releases: opens the data of each release in every way in which an operator may come to use it.
//!
//! The data of the last release is checked before and after its upgrade. Older data is served only after it.
//!
//! `.ci/run` opens the directories of the first release and of the last two, and upgrades the last one. `tests/all` tries the rest.

use super::{GoldenData, back_up, format_8, format_9};
use crate::harness::TestNode;

/// The formats in `tests/data/formats`. Each has a test below.
pub(super) const RELEASED: [u32; 10] = [1, 4, 8, 9, 10, 11, 12, 13, 14, 15];
const LAST_RELEASE: u32 = RELEASED[RELEASED.len() - 1];

async fn check_release(format: u32) {
    let golden = GoldenData::read(format);
    check_directory(&golden).await;
    check_rebuilds_and_backup(&golden).await;
    check_upgrade(&golden).await;
    check_features(&golden).await;
}

/// Also asks for the old program's decisions about access.
async fn check_with_decisions(golden: &GoldenData, node: &TestNode) {
    if let Some(site) = &golden.format_10 {
        site.decisions.check(node).await;
    }
    if let Some(site) = &golden.format_11 {
        site.decisions.check(node).await;
    }
    golden.check(node).await;
}

async fn check_directory(golden: &GoldenData) {
    check_with_decisions(golden, &golden.serve_directory(&[]).await).await;
}

async fn check_rebuilds_and_backup(golden: &GoldenData) {
    println!("the snapshot and the log rebuild the accounts");
    let lost = ["CURRENT", "users-"];
    golden.check(&golden.serve_directory(&lost).await).await;

    println!("the log alone rebuilds everything");
    let lost = ["CURRENT", "users-", "snapshots"];
    golden.check(&golden.serve_directory(&lost).await).await;

    println!("the old backup is restored");
    let restored = golden.serve_old_backup().await;
    golden.check_data(&restored, true).await;
}

async fn check_upgrade(golden: &GoldenData) {
    println!("the cluster is upgraded");
    let mut node = golden.open_directory(&[]).await;
    node.upgrade().await;
    // also writes a snapshot, which the restarted node reads
    let backup = back_up(&node).await;
    // compares the apps in its file with those of the cluster
    node.restart().await;
    check_with_decisions(golden, &node).await;

    println!("the backup of the upgraded cluster is restored");
    golden.check_data(&golden.restore(backup).await, true).await;
}

/// These checks change the settings or the clock, or restart the node, so they have nodes of their own.
async fn check_features(golden: &GoldenData) {
    format_8::check_edited_file_and_codes(golden).await;
    format_9::check_deadlines(golden).await;
    if let Some(site) = &golden.format_10 {
        println!("the features of format 10 work with the directory");
        let node = golden.serve_directory(&[]).await;
        site.check(node, &golden.parts, false).await;
        println!("the features of format 10 work with the backup");
        let node = golden.serve_old_backup().await;
        site.check(node, &golden.parts, true).await;
    }
    if let Some(site) = &golden.format_11 {
        println!("the features of format 11 work with the directory");
        let node = golden.serve_directory(&[]).await;
        site.check(node, golden, false).await;
        println!("the features of format 11 work with the backup");
        let node = golden.serve_old_backup().await;
        site.check(node, golden, true).await;
    }
    if let Some(site) = &golden.format_14 {
        println!("the tokens of format 14 work with the directory");
        let node = golden.serve_directory(&[]).await;
        site.tokens.check(&node, &golden.parts).await;
    }
}

#[tokio::test]
async fn last_release_opens_without_loss() {
    check_directory(&GoldenData::read(LAST_RELEASE)).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn last_release_is_rebuilt_and_restored() {
    check_rebuilds_and_backup(&GoldenData::read(LAST_RELEASE)).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn upgrade_to_newest_format_loses_nothing() {
    check_upgrade(&GoldenData::read(LAST_RELEASE)).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn features_work_with_the_last_release() {
    check_features(&GoldenData::read(LAST_RELEASE)).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn features_work_after_the_upgrade() {
    check_features(&GoldenData::read(LAST_RELEASE).always_upgraded()).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn last_release_is_upgraded_after_rebuild_and_restore() {
    check_rebuilds_and_backup(&GoldenData::read(LAST_RELEASE).always_upgraded()).await;
}

/// The first format needs every conversion. The other one has the most data that needs any.
#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn older_directories_open_without_loss() {
    for format in [RELEASED[0], RELEASED[RELEASED.len() - 2]] {
        println!("the directory of format {format} is opened");
        check_directory(&GoldenData::read(format)).await;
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
#[ignore = "is slow (tests/all)"]
async fn format_14_loses_nothing() {
    check_release(14).await;
}

/// Its snapshot and most of its log are still those of format 10.
#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn directory_upgraded_from_format_10_loses_nothing() {
    let golden = GoldenData::read_upgraded_by(10, 15);
    let node = golden.serve_directory(&[]).await;
    let status = node.done(&["cluster", "status"]).await;
    assert!(status.contains("writes format 15"), "{status}");
    check_with_decisions(&golden, &node).await;
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn second_upgrade_from_format_10_loses_nothing() {
    let golden = GoldenData::read_upgraded_by(10, 15);
    check_rebuilds_and_backup(&golden).await;
    check_upgrade(&golden).await;
    check_rebuilds_and_backup(&golden.always_upgraded()).await;
}
