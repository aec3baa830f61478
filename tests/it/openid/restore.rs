//! Restore: apps keep their own sessions, so the restored cluster signs their users out.

use std::sync::atomic::Ordering;

use serde_json::{Value, json};
use sojourn_store::jobs::Job;

use super::logout::{DAY_SECS, GOODBYE, LogoutEndpoint, assert_signed_out};
use super::node;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::harness::{TestNode, body};

async fn back_up(node: &TestNode) -> String {
    let file = node.data().with_file_name("backup").display().to_string();
    node.done(&["backup", &file]).await;
    file
}

async fn restore(file: &str, options: &[&str]) -> TestNode {
    let mut restored = TestNode::unopened("");
    restored.token = None;
    restored.done(&[&["restore", file], options].concat()).await;
    restored.set("public_url", PUBLIC_URL);
    restored.restart().await;
    restored
}

/// The claims of the logout tokens that the next run of the job delivers.
async fn deliver(node: &TestNode, endpoint: &LogoutEndpoint, app: &TestApp) -> Vec<Value> {
    node.run_job(Job::Logouts).await;
    let tokens = std::mem::take(&mut *endpoint.tokens.lock());
    let mut claims = Vec::new();
    for token in tokens {
        claims.push(app.at_url(&node.url).verify(&token).await.0);
    }
    claims
}

#[tokio::test]
async fn restore_retries_its_logout_tokens_for_a_day() {
    let old = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&old, "wiki").await;
    let scope = [("scope", "openid offline_access")];
    let arrival = app.authorize(&mut old.visitor(), &scope).await;
    let tokens = body(app.redeem(arrival.code(), &[]).await).await;
    let (signed_in, _) = app.verify(&tokens["id_token"]).await;
    let file = back_up(&old).await;

    for (outage_secs, expected) in [(DAY_SECS - 600, 1), (DAY_SECS, 0)] {
        let node = restore(&file, &[]).await;
        assert_signed_out(&app.at_url(&node.url), &tokens, "a restore").await;
        // the backup may be older than any session
        node.pass(100 * DAY_SECS);
        endpoint.is_down.store(true, Ordering::SeqCst);
        node.run_job(Job::Logouts).await;
        node.pass(outage_secs);
        endpoint.is_down.store(false, Ordering::SeqCst);
        let claims = deliver(&node, &endpoint, &app).await;
        assert_eq!(claims.len(), expected);
        assert!(claims.iter().all(|token| token["sid"] == signed_in["sid"]));
    }
}

#[tokio::test]
async fn lockout_after_a_restore_reaches_unknown_sessions() {
    let old = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&old, "wiki").await;
    TestApp::add(&old, "ledger").await;
    let id = old.account(ADA).await["id"].clone();
    let file = back_up(&old).await;

    for (options, last) in [
        (&[][..], &["user", "delete", ADA, "--yes"][..]),
        (&["--keep-sessions"], &["user", "disable", ADA]),
    ] {
        let node = restore(&file, options).await;
        assert!(deliver(&node, &endpoint, &app).await.is_empty());
        node.pass(29 * DAY_SECS);
        for command in [&["session", "revoke", "--user", ADA][..], last] {
            let said = node.done(command).await;
            assert!(said.contains("signed in to ledger, wiki\n"), "{said}");
            let claims = deliver(&node, &endpoint, &app).await;
            assert_eq!(claims.len(), 1, "{command:?}");
            assert_eq!([&claims[0]["sub"], &claims[0]["sid"]], [&id, &json!(null)]);
            assert!(deliver(&node, &endpoint, &app).await.is_empty());
        }
    }

    let node = restore(&file, &[]).await;
    node.run_job(Job::Logouts).await;
    node.pass(30 * DAY_SECS);
    let said = node.done(&["user", "disable", ADA]).await;
    assert!(!said.contains("may still be signed in"), "{said}");
    assert!(deliver(&node, &endpoint, &app).await.is_empty());
}

#[tokio::test]
async fn id_token_from_before_a_restore_only_names_its_app() {
    let old = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&old, "wiki").await;
    let mut ada = old.visitor();
    let tokens = app.sign_in(&mut ada).await;
    let node = restore(&back_up(&old).await, &["--keep-sessions"]).await;
    let hint = tokens["id_token"].as_str().expect("read the token");
    let path = format!("/oauth/logout?id_token_hint={hint}");

    let (_, page) = node.visitor().page(&path).await;
    assert!(!page.contains("in the apps"), "{page}");
    for (url, is_registered) in [(GOODBYE, true), ("https://other.example.com/", false)] {
        let with_url = format!("{path}&post_logout_redirect_uri={url}");
        let response = node.visitor().get(&with_url).await;
        let page = response.text().await.expect("read the page");
        assert_eq!(page.contains("You can close"), !is_registered, "{page}");
    }
    let mut ada = ada.moved_to(&node);
    assert!(ada.page(&path).await.1.contains("Sign out?"));
    assert!(ada.is_signed_in().await);
}

/// Ada may open `crm` as a member of `staff`. Bob never could.
async fn add_app_for_staff(node: &TestNode, endpoint: &LogoutEndpoint) -> TestApp {
    node.add_account("bob@example.com").await;
    node.done(&["group", "add", "staff"]).await;
    node.done(&["group", "join", "staff", ADA]).await;
    let app = endpoint.add_app(node, "crm").await;
    node.done(&["app", "set", "crm", "--allow", "staff"]).await;
    app
}

#[tokio::test]
async fn lost_group_after_a_restore_names_the_app() {
    let old = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = add_app_for_staff(&old, &endpoint).await;
    let id = old.account(ADA).await["id"].clone();
    let node = restore(&back_up(&old).await, &[]).await;

    let leave = ["user", "groups", ADA, "--remove", "staff"];
    let said = node.run_with(&leave, "").await.err;
    assert!(said.contains("may still be signed in to crm"), "{said}");
    // as the hint says
    node.done(&["session", "revoke", "--user", ADA]).await;
    let claims = deliver(&node, &endpoint, &app).await;
    let users: Vec<Value> = claims.iter().map(|token| token["sub"].clone()).collect();
    assert_eq!(users, [id]);

    let said = node.run_with(&["app", "sign-out", "crm"], "").await;
    assert!(said.err.contains("signed in to crm"), "{}", said.err);
    assert!(!said.out.contains("nobody who has"), "{}", said.out);
}

#[tokio::test]
async fn restored_copy_claims_no_sign_out() {
    let old = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = add_app_for_staff(&old, &endpoint).await;
    app.sign_in(&mut old.visitor()).await;
    let mut copy = TestNode::unopened("");
    copy.token = None;
    let file = back_up(&old).await;
    copy.done(&["restore", &file, "--keep-sessions"]).await;
    copy.set("public_url", "http://localhost:4000");
    copy.restart().await;
    let leave = ["user", "groups", ADA, "--remove", "staff"];
    let said = copy.run_with(&leave, "").await.err;
    assert!(said.contains("cluster activate"), "{said}");
    assert!(!said.contains("signing"), "{said}");
}
