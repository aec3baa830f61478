//! Rules: session prefixes and `--sojourn-users`, also for keys that exist before them.

use sojourn_store::jobs::Job;

use super::{add_user_17, reset_password, start_shop};
use crate::fixtures::redis::app_sessions::{list, save, session_of};
use crate::fixtures::redis::{add_namespace, connect, connect_to, start_open_node};
use crate::harness::{TestNode, tuning};

#[tokio::test]
async fn new_session_prefix_indexes_the_existing_keys() {
    let mut tuning = tuning::usual();
    tuning.log.unscheduled_jobs.push(Job::SessionIndex);
    let node = TestNode::tuned(tuning, &[("redis.listen", "127.0.0.1:0")]).await;
    let mut shop = connect_to(&add_namespace(&node, "shop").await).await;
    let mut blog = connect_to(&add_namespace(&node, "blog").await).await;
    node.run_job(Job::SessionIndex).await;
    for key in ["login:a", "basket:a"] {
        save(&mut shop, key, r#"{"user_id":17}"#).await;
    }
    assert_eq!(shop.run_line("SOJOURN.SESSIONS 17").await, "[]");

    node.done(&["app", "set", "shop", "--session-prefix", "login:"])
        .await;
    assert!(
        shop.run_line("SOJOURN.REVOKE 17")
            .await
            .starts_with("-TRYAGAIN")
    );
    assert_eq!(blog.run_line("SOJOURN.REVOKE 17").await, ":0");
    assert_eq!(list(&node, &[]).await.len(), 1);
    let expiry = shop.run_line("PEXPIRETIME login:a").await;
    node.run_job(Job::SessionIndex).await;
    let replies = shop
        .pipeline(&["SOJOURN.SESSIONS 17", "PEXPIRETIME login:a"])
        .await;
    assert_eq!(replies, ["[$login:a]", &expiry]);

    node.done(&["settings", "undo", "--yes"]).await;
    node.run_job(Job::SessionIndex).await;
    assert_eq!(
        shop.pipeline(&["SOJOURN.REVOKE 17", "DBSIZE"]).await,
        [":0", ":2"]
    );
}

#[tokio::test]
async fn reset_reaches_a_namespace_only_with_sojourn_users() {
    let (mut node, mut shop) = start_shop().await;
    let email = add_user_17(&node).await;
    save(&mut shop, "a", &session_of("17")).await;
    save(
        &mut shop,
        "own",
        r#"{"cookie":{"originalMaxAge":null},"userId":17}"#,
    )
    .await;
    reset_password(&node, email).await;
    assert_eq!(list(&node, &["--user", email]).await.len(), 0);

    node.done(&["app", "set", "shop", "--sojourn-users"]).await;
    node.run_job(Job::SessionIndex).await;
    save(&mut shop, "c", &session_of("17")).await;
    assert_eq!(list(&node, &["--user", email]).await.len(), 1);
    reset_password(&node, email).await;
    save(&mut shop, "b", &session_of("17")).await;
    assert_eq!(shop.run_line("SOJOURN.SESSIONS 17").await, "[$b]");

    node.done(&["app", "set", "shop", "--sojourn-users=false"])
        .await;
    node.run_job(Job::SessionIndex).await;
    reset_password(&node, email).await;
    node.restart().await;
    assert_eq!(
        list(&node, &["--app", "shop", "--user", "17"]).await.len(),
        1
    );
}

#[tokio::test]
async fn reset_applies_to_sessions_that_are_linked_to_the_user_later() {
    let mut tuning = tuning::usual();
    tuning.log.unscheduled_jobs.push(Job::SessionIndex);
    let node = TestNode::tuned(tuning, &[("redis.listen", "127.0.0.1:0")]).await;
    let mut shop = connect_to(&add_namespace(&node, "shop").await).await;
    node.run_job(Job::SessionIndex).await;
    let email = add_user_17(&node).await;
    for key in ["idle", "busy"] {
        save(&mut shop, key, &session_of("17")).await;
    }
    save(&mut shop, "login:unmarked", r#"{"user_id":17}"#).await;
    reset_password(&node, email).await;
    node.pass(1);
    assert_eq!(shop.run_line("EXPIRE login:unmarked 9000").await, ":1");
    let link = [
        "app",
        "set",
        "shop",
        "--sojourn-users",
        "--session-prefix=login:",
    ];
    node.done(&link).await;
    for key in ["busy", "new"] {
        save(&mut shop, key, &session_of("17")).await;
    }
    node.run_job(Job::SessionIndex).await;
    assert_eq!(shop.run_line("KEYS *").await, "[$new]");

    let revoke = ["session", "revoke", "--app", "shop", "--user", email];
    assert_eq!(list(&node, &revoke[2..]).await.len(), 1);
    assert!(node.done(&revoke).await.contains("ended 1 session"));
}

#[tokio::test]
async fn sessions_belong_to_the_app_that_gets_their_prefix() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    node.done(&["settings", "set", "redis.session_prefixes=laravel:"])
        .await;
    save(&mut client, "laravel:a", "opaque").await;
    save(&mut client, "shop:a", &session_of("17")).await;
    let printed = node.done(&["session", "list"]).await;
    assert_eq!(printed.matches("(no app)").count(), 2, "{printed}");
    node.app("shop", "shop:").await;
    assert_eq!(
        list(&node, &["--app", "shop", "--user", "17"]).await.len(),
        1
    );
    node.app("blog", "laravel:").await;
    assert_eq!(list(&node, &["--app", "blog"]).await.len(), 1);
}

#[tokio::test]
async fn rules_without_effect_are_refused() {
    let node = start_open_node().await;
    node.app("shop", "shop:").await;
    for (flag, cause) in [
        (
            "--session-prefix=sess:",
            "begin it with one of the app's prefixes",
        ),
        ("--sojourn-users", "needs a namespace"),
    ] {
        let refusal = node.refused(&["app", "set", "shop", flag]).await;
        assert!(refusal.contains(cause), "{refusal}");
    }
}
