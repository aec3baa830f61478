//! Converted keys: what the migrations make of the sessions and scripts of apps, before a node serves them.

use sojourn_store::jobs::Job;

use super::GoldenData;

#[tokio::test]
async fn sessions_are_judged_without_the_job() {
    for format in [12, 13] {
        let mut node = GoldenData::read(format).unpack_directory();
        node.unschedule_job(Job::SessionIndex);
        node.open().await;
        node.upgrade().await;
        let generation = node.log().state().generation();
        let rules = generation.entries.sessions().rules;
        let are_judged =
            rules.is_some_and(|rules| rules.has_present_table() && rules.are_applied());
        assert!(are_judged, "format {format}");
    }
}

/// `format_14` checks that clients still find the scripts.
#[tokio::test]
async fn script_bundles_are_removed() {
    let node = GoldenData::read(14).serve_directory(&[]).await;
    let generation = node.log().state().generation();
    assert!(generation.entries.script_bundles().is_empty());
}
