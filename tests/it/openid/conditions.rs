//! Conditions: a sign-in to an OIDC client meets those of its rule, and its tokens keep meeting `factor`.

use reqwest::StatusCode;

use super::node;
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::{TestApp, follow};
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::harness::{TestBrowser, TestNode};

async fn allow(node: &TestNode, target: &str, flags: &[&str]) {
    node.done(&[&["settings", "allow", target, "--everyone"], flags].concat())
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn factor_applies_to_sign_in_and_tokens() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    allow(&node, "wiki.example.com", &["--factor", "2"]).await;
    assert_eq!(
        app.userinfo(&tokens).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(app.refresh(&tokens).await.status(), StatusCode::BAD_REQUEST);
    let silent = app.authorize(&mut ada, &[("prompt", "none")]).await;
    assert_eq!(silent.error(), "login_required");
    let offered = app.authorize(&mut ada, &[]).await;
    assert!(
        offered.answer.is_empty() && offered.status == StatusCode::OK,
        "{offered:?}"
    );

    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let tokens = app.sign_in(&mut ada).await;
    assert_eq!(app.userinfo(&tokens).await.status(), StatusCode::OK);
}

#[tokio::test(flavor = "multi_thread")]
async fn wildcard_adds_conditions_but_names_nobody() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    let allow_staff = ["settings", "allow", "*.example.com", "--groups", "staff"];
    node.done(&allow_staff).await;
    let tokens = app.sign_in(&mut ada).await;
    node.done(&[&allow_staff[..], &["--factor", "2"]].concat())
        .await;
    assert_eq!(app.refresh(&tokens).await.status(), StatusCode::BAD_REQUEST);
    let silent = app.authorize(&mut ada, &[("prompt", "none")]).await;
    assert_eq!(silent.error(), "login_required");
}

#[tokio::test(flavor = "multi_thread")]
async fn max_age_applies_only_to_the_sign_in() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    allow(&node, "app:wiki", &["--max-age", "5m"]).await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    node.pass(301);
    assert_eq!(app.refresh(&tokens).await.status(), StatusCode::OK);
    let again = app.authorize(&mut ada, &[]).await;
    assert!(
        again.forms == ["/account/confirm"] && !again.code().is_empty(),
        "{again:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn networks_apply_and_public_networks_do_not() {
    let settings = [
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.1"),
    ];
    let node = TestNode::with(&settings).await;
    let mut ada = node.approved(ADA).await;
    let app = TestApp::add(&node, "wiki").await;
    let flags = [
        "--networks",
        "10.0.0.0/8,127.0.0.0/8",
        "--public-networks",
        "192.0.2.0/24",
    ];
    allow(&node, "wiki.example.com", &flags).await;
    let from = async |browser: &mut TestBrowser, address: &str| {
        let request = browser.request(reqwest::Method::GET, &app.request_path(&[]));
        let response = browser
            .send(request.header("x-forwarded-for", address))
            .await;
        follow(browser, response).await
    };
    assert_eq!(
        from(&mut ada, "192.0.2.1").await.status,
        StatusCode::FORBIDDEN
    );
    assert_eq!(
        app.authorize(&mut ada, &[]).await.status,
        StatusCode::FORBIDDEN
    );
    // a proxy that is not trusted hides where its clients are
    let mut hidden = ada.clone().from([127, 0, 0, 2]);
    assert_eq!(
        from(&mut hidden, "10.0.0.1").await.status,
        StatusCode::FORBIDDEN
    );
    // the app's server redeems the code, from anywhere
    let arrival = from(&mut ada, "10.0.0.1").await;
    assert_eq!(
        app.redeem(arrival.code(), &[]).await.status(),
        StatusCode::OK
    );
}
