//! Reloads: each page that shows a new secret shows the same one again, and "back" makes no second one.

use super::{ADA, sign_in};
use crate::fixtures::chromium::{BrowserWindow, Chromium, JavaScript};
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::page_check::SUBMIT;
use crate::harness::{PASSWORD, TestNode};

const RULES: &str = "access = [{ host = 'photos.example.com', keys = true, passes = true }]";
const CREATE_TOKEN: &str = "form[action='/account/tokens'] button[type=submit]";

/// A node, and the browser of its admin.
async fn open_site(chromium: &Chromium, scripts: JavaScript) -> (TestNode, BrowserWindow) {
    let settings = [
        ("public_url", "http://localhost:3000"),
        ("web.redirect_domains", "photos.example.com"),
    ];
    let node = TestNode::with_file(RULES, &settings).await;
    node.add_account(ADA).await;
    node.done(&["user", "admin", ADA]).await;
    let ada = chromium.browser(&node, scripts).await;
    ada.open("/login").await;
    sign_in(&ada, PASSWORD).await;
    (node, ada)
}

/// Returns the secret in this element.
async fn assert_survives_reload(ada: &BrowserWindow, css: &str) -> String {
    let secret = ada.text(css).await;
    assert!(secret.len() > 20, "{css}: {secret}");
    ada.reload().await;
    assert_eq!(ada.text(css).await, secret);
    assert!(!ada.path().await.contains(&secret));
    secret
}

/// Answers the question that guards the form with this action.
async fn confirm(ada: &BrowserWindow, action: &str) {
    ada.tick(&format!("details:has([action='{action}']) summary"))
        .await;
    ada.press(&format!("[action='{action}'] button.sure")).await;
}

async fn reload_tokens(ada: &BrowserWindow) {
    ada.open("/account/tokens").await;
    ada.fill("#token-name", "ci").await;
    ada.press(CREATE_TOKEN).await;
    assert_survives_reload(ada, "#new-token").await;

    ada.open("/account/tokens/key").await;
    ada.fill("#key-only", "photos.example.com").await;
    ada.fill("#key-name", "phone").await;
    ada.press(SUBMIT).await;
    assert_survives_reload(ada, "#new-token").await;

    ada.open("/account/tokens/guest-link").await;
    ada.fill("#link-url", "https://photos.example.com/2026")
        .await;
    ada.press(SUBMIT).await;
    assert_survives_reload(ada, "#new-token").await;
    assert_eq!(ada.count("[data-token]").await, 3);
}

async fn reload_links(ada: &BrowserWindow, node: &TestNode) {
    ada.open("/admin/invite").await;
    ada.fill("textarea[name=email]", "ivy@example.com, joe@example.com")
        .await;
    ada.press(SUBMIT).await;
    assert_survives_reload(ada, "#new-link-2").await;

    node.add_account("bob@example.com").await;
    let bob = node.account("bob@example.com").await;
    let id = bob["id"].as_str().expect("read the id");
    ada.open(&format!("/admin/users?id={id}")).await;
    ada.press("[action='/admin/users/recover'] button").await;
    assert_survives_reload(ada, "#new-link").await;
}

async fn reload_app_secrets(ada: &BrowserWindow, node: &TestNode) {
    ada.open("/admin/apps/new").await;
    ada.fill("input[name=title]", "Shop").await;
    ada.press(SUBMIT).await;
    assert_survives_reload(ada, "#new-secret").await;
    ada.open("/admin/app?name=shop&tab=connection").await;
    confirm(ada, "/admin/app/rotate").await;
    assert_survives_reload(ada, "#new-secret").await;

    let webhook = format!("{}/hook", node.url);
    node.done(&[
        "app",
        "add",
        "crm",
        "--users",
        "read",
        "--webhook",
        &webhook,
    ])
    .await;
    ada.open("/admin/app?name=crm&tab=connection").await;
    confirm(ada, "/admin/app/rotate-webhook").await;
    assert_survives_reload(ada, "#webhook-secret").await;
}

async fn reload_recovery_codes(ada: &BrowserWindow, node: &TestNode) {
    ada.open("/account/security/app").await;
    let app = AuthenticatorApp::new(&ada.text("#app-secret").await);
    ada.fill("#app-code", &app.code(node.wall_ms())).await;
    ada.press(SUBMIT).await;
    assert_survives_reload(ada, "#recovery-codes").await;

    ada.open("/account/security").await;
    confirm(ada, "/account/security/codes").await;
    assert_survives_reload(ada, "#recovery-codes").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn every_secret_survives_a_reload_without_scripts() {
    let chromium = Chromium::start().await;
    let (node, ada) = open_site(&chromium, JavaScript::Off).await;
    reload_tokens(&ada).await;
    reload_links(&ada, &node).await;
    reload_app_secrets(&ada, &node).await;
    reload_recovery_codes(&ada, &node).await;

    node.pass(301);
    ada.reload().await;
    assert_eq!(ada.count("#recovery-codes").await, 0);
    assert!(ada.text("main").await.contains("Create new ones"));
    ada.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn back_and_second_submit_show_the_first_token() {
    let chromium = Chromium::start().await;
    let (_node, ada) = open_site(&chromium, JavaScript::On).await;
    ada.open("/account/tokens").await;
    ada.fill("#token-name", "ci").await;
    ada.press(CREATE_TOKEN).await;
    let token = assert_survives_reload(&ada, "#new-token").await;

    ada.back().await;
    ada.fill("#token-name", "ci").await;
    ada.press(CREATE_TOKEN).await;
    assert_eq!(ada.text("#new-token").await, token);
    ada.open("/account/tokens").await;
    assert_eq!(ada.count("[data-token]").await, 1);
    ada.close().await;
}
