//! Email change: a user who has only a password also needs an email to her current address.

use reqwest::StatusCode;
use serde_json::json;

use super::{location, node_with_mail, nodes_with_mail};
use crate::fixtures::accounts::ADA;
use crate::harness::{PASSWORD, TestBrowser};

const NEW: &str = "ada@example.org";
const ALLOW: &str = "Allow a new email address";
const CONFIRM: &str = "Confirm your new email address";

/// The hidden fields with which the page for re-authentication carries the form.
const STEP: [(&str, &str); 2] = [
    ("action", "/account/email"),
    ("fields", "email=ada%40example%2Eorg"),
];

async fn ask(browser: &mut TestBrowser) -> reqwest::Response {
    browser.form("/account/email", &[("email", NEW)]).await
}

async fn enter(browser: &mut TestBrowser, code: &str) -> reqwest::Response {
    let fields = [STEP, [("mail", "yes"), ("code", code)]].concat();
    browser.form("/account/confirm", &fields).await
}

#[tokio::test]
async fn code_to_current_address_allows_the_change() {
    let (cluster, mailbox) = nodes_with_mail(2, &[]).await;
    let node = &cluster.nodes[0];
    let mut ada = node.approved(ADA).await;
    let asked = ask(&mut ada).await;
    assert_eq!(asked.status(), StatusCode::OK);
    let page = asked.text().await.expect("read the page");
    assert!(page.contains(STEP[1].1), "{page}");
    assert!(!page.contains("type=\"password\""), "{page}");
    let allow = mailbox.receive(ADA, ALLOW).await;
    let code = allow.code().expect("find the code");
    let wrong = if code == "000000" { "111111" } else { "000000" };
    assert_eq!(enter(&mut ada, wrong).await.status(), 422);
    assert_eq!(mailbox.count(), 0, "the new address gets nothing yet");

    let mut ada = ada.moved_to(&cluster.nodes[1]);
    assert_eq!(location(&enter(&mut ada, code).await), "/code");
    let confirm = mailbox.receive(NEW, CONFIRM).await;
    let code = confirm.code().expect("find the code");
    ada.form("/code", &[("code", code)]).await;
    assert_eq!(cluster.nodes[1].account(NEW).await["verified"], true);
}

#[tokio::test]
async fn old_session_needs_password_and_then_email() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.approved(ADA).await;
    node.pass(601);
    assert_eq!(ask(&mut ada).await.status(), StatusCode::FORBIDDEN);
    let fields = [STEP[0], STEP[1], ("password", PASSWORD)];
    let confirmed = ada.form("/account/confirm", &fields).await;
    assert_eq!(confirmed.status(), StatusCode::OK);
    let allow = mailbox.receive(ADA, ALLOW).await;
    let opened = ada.form(allow.path(), &[]).await;
    assert_eq!(location(&opened), "/account?did=proved");
    assert_eq!(location(&ask(&mut ada).await), "/code");
}

#[tokio::test]
async fn owners_click_gives_a_thief_nothing() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.approved(ADA).await;
    let mut thief = node.person_again(ADA).await;
    ask(&mut thief).await;
    let allow = mailbox.receive(ADA, ALLOW).await;
    ada.form(allow.path(), &[]).await;
    let refused = thief.post("/api/v1/email", &json!({"email": NEW})).await;
    assert_eq!(refused.status(), StatusCode::CONFLICT);
    assert_eq!(ask(&mut thief).await.status(), StatusCode::OK);
    mailbox.receive(ADA, ALLOW).await;
    assert_eq!(mailbox.count(), 0);
}

#[tokio::test]
async fn other_device_is_told_which_address_signs_in() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.visitor();
    ada.sign_up_by_mail(&mailbox, ADA).await;
    ask(&mut ada).await;
    let confirm = mailbox.receive(NEW, CONFIRM).await;
    let mut phone = node.visitor();
    let sign_in = location(&phone.get(confirm.path()).await);
    let (_, form) = phone.page(&sign_in).await;
    let fields = [
        ("email", NEW),
        ("password", PASSWORD),
        ("next", confirm.path()),
    ];
    let refusal = phone.form("/login", &fields).await;
    for page in [form, refusal.text().await.expect("read the page")] {
        assert!(page.contains("sign in with the old one"), "{page}");
    }
}
