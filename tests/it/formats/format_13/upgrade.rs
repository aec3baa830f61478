//! Upgrade: what a cluster with the data of format 12 does before and after it gets the features of format 13.

use sojourn_store::jobs::Job;

use crate::formats::GoldenData;
use crate::kit::redis_server::RedisServer;
use crate::redis::app_sessions::list;
use crate::redis::{add_namespace, connect_to};

#[tokio::test]
async fn namespaces_wait_for_the_upgrade() {
    let node = GoldenData::read(12).open_directory(&[]).await;
    let refusal = node.refused(&["app", "add", "wiki2", "--redis"]).await;
    assert!(refusal.contains("sojourn cluster upgrade"), "{refusal}");
    node.done(&["cluster", "upgrade"]).await;
    let mut wiki = connect_to(&add_namespace(&node, "wiki2").await).await;
    assert_eq!(wiki.run_line("DBSIZE").await, ":0");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn import_says_what_it_misses_until_the_upgrade() {
    let redis = RedisServer::start(&[]);
    let node = GoldenData::read(12).open_directory(&[]).await;
    let import = async || node.run_with(&["import", &redis.url(9)], "").await;
    redis.run(&["SELECT 9", "SET a 1"]);
    assert!(import().await.err.contains("may stay signed in"));
    redis.run(&["SELECT 9", "SET a 2"]);
    assert!(
        import()
            .await
            .out
            .starts_with("copied 0, unchanged 0, kept 1")
    );

    node.done(&["cluster", "upgrade"]).await;
    redis.run(&["SELECT 9", "SET b 1"]);
    let warnings = import().await.err;
    assert!(!warnings.contains("may stay signed in"), "{warnings}");
    redis.run(&["SELECT 9", "SET b 2"]);
    assert!(
        import()
            .await
            .out
            .starts_with("copied 1, unchanged 0, kept 1")
    );
}

#[tokio::test]
async fn upgrade_frees_the_baskets_and_indexes_the_sessions() {
    for is_indexed in [false, true] {
        let golden = GoldenData::read_upgraded(12);
        let site = golden.format_12.as_ref().expect("find the app");
        let mut node = golden.open_directory(&[]).await;
        if !is_indexed {
            node.unschedule_job(Job::SessionIndex);
            node.restart().await;
        }
        let mut shop = site.connect(&node).await;
        assert!(
            shop.run_line("SOJOURN.REVOKE 17")
                .await
                .contains("cluster upgrade")
        );
        node.done(&["cluster", "upgrade"]).await;
        if is_indexed {
            node.run_job(Job::SessionIndex).await;
        }
        node.pass(301);
        site.check_values(&node, &golden.parts).await;
        site.check_blocked_keys_are_free(&node, &golden.parts).await;

        node.run_job(Job::SessionIndex).await;
        let sessions = list(&node, &["--app", "shop", "--user", "17"]).await.len();
        assert!(sessions > 0);
        assert_eq!(
            shop.run_line("SOJOURN.REVOKE 17").await,
            format!(":{sessions}")
        );
    }
}

#[tokio::test]
async fn upgrade_waits_until_no_revocation_is_lost_unnoticed() {
    let node = GoldenData::read(12).open_directory(&[]).await;
    let check = async || node.done(&["cluster", "upgrade", "--check"]).await;
    let report = check().await;
    assert!(
        report.contains("waits for `sojourn cluster upgrade`"),
        "{report}"
    );
    assert!(
        report.contains("sojourn app set shop --session-prefix"),
        "{report}"
    );
    assert!(!node.running().log().allows_automatic_upgrade());
    assert!(
        node.run_with(&["status"], "")
            .await
            .out
            .contains("no longer revoke")
    );

    node.done(&["app", "set", "shop", "--session-prefix", "shop:basket:"])
        .await;
    let report = check().await;
    assert!(report.contains("within an hour"), "{report}");
    assert!(node.running().log().allows_automatic_upgrade());
}
