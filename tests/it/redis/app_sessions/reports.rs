//! Reports: what `status` says about sessions that a revocation missed, and about dropped sign-ins.

use super::frameworks::{has, save_sample, set};
use super::{add_user_17, start_shop};
use crate::fixtures::redis::app_sessions::{list, save, session_of};
use crate::redis::refusals::{assert_one_finding, list_findings};

const INCOMPLETE: &str =
    "problem revocation_incomplete: a revocation could not read all sessions of the app shop";

#[tokio::test]
async fn unreadable_session_is_reported_until_it_ends() {
    let (mut node, mut shop) = start_shop().await;
    save(&mut shop, "PHPREDIS_SESSION:odd", "encrypted").await;
    save(&mut shop, "other", &session_of("18")).await;
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);

    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":0");
    node.pass(1);
    // it began after the revocation
    save(&mut shop, "PHPREDIS_SESSION:new", "encrypted").await;
    node.restart().await;
    assert_one_finding(&node, INCOMPLETE).await;

    let sessions = list(&node, &["--app", "shop"]).await;
    let unreadable = sessions
        .iter()
        .filter(|session| session["unreadable"] == true);
    let oldest = unreadable.min_by_key(|session| session["begun"].as_i64());
    let handle = oldest.and_then(|session| session["handle"].as_str());
    node.done(&["session", "revoke", handle.expect("find the handle")])
        .await;
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
}

#[tokio::test]
async fn disabling_an_account_warns_of_unreadable_sessions() {
    let (node, mut shop) = start_shop().await;
    set(&node, &["--sojourn-users"]).await;
    let email = add_user_17(&node).await;
    save(&mut shop, "PHPREDIS_SESSION:odd", "encrypted").await;
    let rails_key = format!("_session_id:2::{}", "a".repeat(64));
    assert!(save_sample(&mut shop, &rails_key, "rails/signed-in-compressed-7-1").await);

    let printed = node.done(&["user", "disable", email]).await;
    assert!(
        printed.contains("may still be signed in to shop"),
        "{printed}"
    );
    assert!(!has(&mut shop, &rails_key).await);
    assert_one_finding(&node, INCOMPLETE).await;
    node.pass(86_400);
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
}

#[tokio::test]
async fn repeated_sign_in_under_a_revoked_id_is_a_problem() {
    let (node, mut shop) = start_shop().await;
    save_sample(&mut shop, "a", "php/signed-in").await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
    for _ in 0..3 {
        assert!(!save_sample(&mut shop, "a", "php/signed-in").await);
    }
    assert_eq!(
        list_findings(&node, "shop").await,
        [""; 0],
        "late saves are normal"
    );

    for finding in ["note sign_ins_dropped", "problem browser_locked_out"] {
        assert!(save_sample(&mut shop, "a", "php/visitor").await);
        assert!(!save_sample(&mut shop, "a", "php/signed-in").await);
        assert_one_finding(&node, finding).await;
    }
    let shown = node.done(&["app", "show", "shop"]).await;
    assert!(
        shown.contains("dropped sign-ins: 2") && shown.contains("session_regenerate_id()"),
        "{shown}"
    );
    node.pass(301);
    assert_one_finding(&node, "note sign_ins_dropped").await;
    node.pass(86_400);
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
}

#[tokio::test]
async fn late_saves_are_no_dropped_sign_ins() {
    let (node, mut shop) = start_shop().await;
    save_sample(&mut shop, "laravel", "laravel/signed-in").await;
    let express = format!("sess:{}", "e".repeat(32));
    save(&mut shop, &express, &session_of("17")).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":2");
    for _ in 0..2 {
        assert!(save_sample(&mut shop, "laravel", "laravel/visitor").await);
        assert!(!save_sample(&mut shop, "laravel", "laravel/signed-in").await);
    }
    for _ in 0..2 {
        // a WebSocket can keep its session for long
        node.pass(60);
        save(&mut shop, &express, &session_of("17")).await;
    }
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
}

#[tokio::test]
async fn express_with_a_fixed_id_is_reported() {
    let (node, mut shop) = start_shop().await;
    save(&mut shop, "sess:user-17", &session_of("17")).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
    node.pass(60);
    for _ in 0..2 {
        save(&mut shop, "sess:user-17", &session_of("17")).await;
    }
    assert_one_finding(&node, "problem browser_locked_out").await;
}
