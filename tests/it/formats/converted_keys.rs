//! Converted keys: what the migrations make of the sessions and scripts of apps.

use sojourn_store::jobs::Job;

use super::GoldenData;
use crate::harness::eventually;

#[tokio::test]
async fn sessions_are_judged_without_the_job() {
    for format in [12, 13] {
        let mut node = GoldenData::read(format).unpack_directory();
        node.unschedule_job(Job::SessionIndex);
        node.try_open().await.expect("open the old data");
        node.done(&["cluster", "upgrade"]).await;
        eventually("all sessions are judged", async || {
            let generation = node.running().log().state().generation();
            let rules = generation.entries.sessions().rules;
            rules.is_some_and(|rules| rules.has_present_table() && rules.are_applied())
        })
        .await;
    }
}

/// `format_14` checks that clients still find the scripts.
#[tokio::test]
async fn script_bundles_are_removed() {
    let node = GoldenData::read(14).open_directory(&[]).await;
    node.done(&["cluster", "upgrade"]).await;
    eventually("no bundle is left", async || {
        let generation = node.running().log().state().generation();
        generation.entries.script_bundles().is_empty()
    })
    .await;
}
