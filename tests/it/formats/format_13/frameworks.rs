//! Frameworks: what the table of format 14 makes of the sessions that format 13 has stored.

use sojourn_store::jobs::Job;

use super::data_of;
use crate::formats::GoldenData;
use crate::redis::app_sessions::list;

#[tokio::test]
async fn upgrade_finds_the_users_and_keeps_every_revocation() {
    let golden = GoldenData::read(13);
    let site = golden.format_13.as_ref().expect("find the apps");
    let node = golden.open_directory(&[]).await;
    let user_17 = ["--app", "laravel", "--user", "17"];
    assert!(list(&node, &user_17).await.is_empty());

    node.done(&["cluster", "upgrade"]).await;
    node.run_job(Job::SessionIndex).await;
    for app in ["laravel", "laravel-prefixed", "rails"] {
        let listed = list(&node, &["--app", app, "--user", "17"]).await;
        assert_eq!(listed.len(), golden.parts.len(), "{app}: {listed:?}");
    }
    for tombstone in data_of(&golden.parts).flat_map(|data| &data.tombstones) {
        site.check_is_blocked(&node, &tombstone.session).await;
    }
}

#[tokio::test]
async fn upgrade_waits_for_sessions_that_would_lose_their_user() {
    let golden = GoldenData::read(13);
    let site = golden.format_13.as_ref().expect("find the apps");
    let node = golden.open_directory(&[]).await;
    let mut blog = site.connect(&node, "blog", 0).await;
    // format 13 finds the first by searching its bytes, and knows the second by its empty cookie
    blog.run(&["SET", "a", r#"auth|a:1:{s:7:"user_id";s:2:"99";}"#])
        .await;
    blog.run(&["SET", "login:b", r#"{"cookie":{}}"#]).await;
    let check = async || node.done(&["cluster", "upgrade", "--check"]).await;
    let report = check().await;
    for remedy in [
        "app set blog --session-user",
        "app set blog --session-prefix",
    ] {
        assert!(report.contains(remedy), "{report}");
    }
    assert!(!node.running().log().allows_automatic_upgrade());

    let paths = [
        "--session-user",
        "auth/user_id",
        "--session-user",
        "passport/user",
    ];
    node.done(
        &[
            &["app", "set", "blog", "--session-prefix", "login:"][..],
            &paths,
        ]
        .concat(),
    )
    .await;
    let report = check().await;
    assert!(!report.contains("app blog"), "{report}");
}
