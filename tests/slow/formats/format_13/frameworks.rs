//! Frameworks: what the table of format 14 makes of the sessions that format 13 has stored.

use super::data_of;
use crate::fixtures::redis::app_sessions::list;
use crate::formats::GoldenData;

#[tokio::test]
async fn upgrade_finds_the_users_and_keeps_every_revocation() {
    let golden = GoldenData::read(13);
    let site = golden.format_13.as_ref().expect("find the apps");
    let node = golden.serve_directory(&[]).await;
    for app in ["laravel", "laravel-prefixed", "rails"] {
        let listed = list(&node, &["--app", app, "--user", "17"]).await;
        assert_eq!(listed.len(), golden.parts.len(), "{app}: {listed:?}");
    }
    for tombstone in data_of(&golden.parts).flat_map(|data| &data.tombstones) {
        site.check_is_blocked(&node, &tombstone.session).await;
    }
}
