//! Upgrade: the data of format 12 gets the features of format 13.

use sojourn_store::jobs::Job;

use crate::fixtures::redis::app_sessions::list;
use crate::fixtures::redis::{add_namespace, connect_to};
use crate::formats::GoldenData;

#[tokio::test]
async fn upgrade_frees_the_baskets_and_indexes_the_sessions() {
    let golden = GoldenData::read(12);
    let site = golden.format_12.as_ref().expect("find the app");
    let mut node = golden.unpack_directory();
    node.unschedule_job(Job::SessionIndex);
    node.open().await;
    node.upgrade().await;
    node.pass(301);
    site.check_values(&node, &golden.parts).await;
    site.check_blocked_keys_are_free(&node, &golden.parts).await;

    let sessions = list(&node, &["--app", "shop", "--user", "17"]).await.len();
    assert!(sessions > 0);
    let mut shop = site.connect(&node).await;
    assert_eq!(
        shop.run_line("SOJOURN.REVOKE 17").await,
        format!(":{sessions}")
    );
    let mut wiki = connect_to(&add_namespace(&node, "wiki2").await).await;
    assert_eq!(wiki.run_line("DBSIZE").await, ":0");
}
