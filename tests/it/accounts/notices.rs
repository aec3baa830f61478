//! Notices: pages and emails say what has really changed, and what a password reset keeps.

use reqwest::StatusCode;
use serde_json::json;

use super::{location, node, node_with_mail};
use crate::fixtures::accounts::ADA;
use crate::fixtures::devices::{AuthenticatorApp, Passkey, STEP_MS};
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode};

const NEW: &str = "another horse battery";

/// Signs Ada up with an authenticator app. Also returns one of her recovery codes.
async fn ada_with_app(
    node: &TestNode,
    mailbox: &TestMailbox,
) -> (TestBrowser, AuthenticatorApp, String) {
    let mut ada = node.visitor();
    ada.sign_up_by_mail(mailbox, ADA).await;
    let (app, added) = AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    mailbox.receive(ADA, "A new way to sign in").await;
    let code = added["recovery_codes"][0]
        .as_str()
        .expect("read a recovery code");
    (ada, app, code.to_owned())
}

/// The path of a link that resets Ada's password.
async fn ask_for_reset(node: &TestNode, mailbox: &TestMailbox) -> String {
    node.visitor().form("/recover", &[("email", ADA)]).await;
    let mail = mailbox.receive(ADA, "Choose a new password").await;
    mail.path().to_owned()
}

/// The text of Ada's next email with this subject, on one line.
async fn read(mailbox: &TestMailbox, subject: &str) -> String {
    let text = mailbox.receive(ADA, subject).await.text;
    Vec::from_iter(text.split_whitespace()).join(" ")
}

#[tokio::test]
async fn reset_with_the_app_keeps_recovery_codes() {
    let (node, mailbox) = node_with_mail().await;
    let (mut ada, app, recovery_code) = ada_with_app(&node, &mailbox).await;
    Passkey::add(&mut ada).await;
    let link = ask_for_reset(&node, &mailbox).await;
    let (_, page) = node.visitor().page(&link).await;
    assert!(page.contains("recovery codes stay valid"), "{page}");
    assert!(page.contains("with=passkey"), "{page}");
    let code = app.code(node.wall_ms() + STEP_MS);
    let fields = [("password", NEW), ("code", &code)];
    assert_eq!(node.visitor().form(&link, &fields).await.status(), 303);
    let mail = read(&mailbox, "Your password at").await;
    assert!(
        mail.contains("Passkeys removed from your account: 1"),
        "{mail}"
    );
    assert!(
        !mail.contains("recovery codes") && !mail.contains("turned off"),
        "{mail}"
    );

    let mut later = node.visitor();
    assert_eq!(
        later.sign_in(ADA, NEW).await.status(),
        StatusCode::FORBIDDEN
    );
    assert_eq!(
        super::verify_code(&mut later, &recovery_code).await,
        StatusCode::OK
    );
}

#[tokio::test]
async fn reset_removes_codes_that_an_intruder_may_have_made() {
    let (node, mailbox) = node_with_mail().await;
    let (mut intruder, app, _) = ada_with_app(&node, &mailbox).await;
    node.pass(120);
    let made = intruder.form("/account/security/codes", &[]).await;
    assert_eq!(made.status(), StatusCode::CREATED);
    let link = ask_for_reset(&node, &mailbox).await;
    let (_, page) = node.visitor().page(&link).await;
    assert!(page.contains("also removes your recovery codes"), "{page}");
    let code = app.code(node.wall_ms());
    let fields = [("password", NEW), ("code", &code)];
    assert_eq!(node.visitor().form(&link, &fields).await.status(), 303);
    let mail = read(&mailbox, "Your password at").await;
    assert!(mail.contains("codes were removed"), "{mail}");
    assert!(!mail.contains("turned off"), "{mail}");
}

#[tokio::test]
async fn reset_with_recovery_code_names_the_losses() {
    let (node, mailbox) = node_with_mail().await;
    let (_, _, recovery_code) = ada_with_app(&node, &mailbox).await;
    let link = ask_for_reset(&node, &mailbox).await;
    let mut ada = node.visitor();
    let (_, page) = ada.page(&link).await;
    assert!(!page.contains("with=passkey"), "she has none: {page}");
    let fields = [("password", NEW), ("code", &recovery_code)];
    let next = location(&ada.form(&link, &fields).await);
    let (_, page) = ada.page(&next).await;
    assert!(page.contains("two-step verification is off"), "{page}");
    let mail = read(&mailbox, "Your password at").await;
    for loss in ["app was removed", "codes were removed", "was turned off"] {
        assert!(mail.contains(loss), "{loss}: {mail}");
    }
}

#[tokio::test]
async fn new_recovery_codes_have_their_own_email() {
    let (node, mailbox) = node_with_mail().await;
    let (mut ada, _, _) = ada_with_app(&node, &mailbox).await;
    ada.form("/account/security/codes", &[]).await;
    let mail = read(&mailbox, "New recovery codes").await;
    assert!(!mail.contains("passkey"), "{mail}");
}

#[tokio::test]
async fn email_names_only_what_an_operator_removed() {
    let (node, mailbox) = node_with_mail().await;
    ada_with_app(&node, &mailbox).await;
    node.done(&["user", "reset-factors", ADA]).await;
    let mail = read(&mailbox, "A way to sign in").await;
    assert!(mail.contains("An authenticator app was removed"), "{mail}");
    assert!(!mail.to_lowercase().contains("passkey"), "{mail}");
}

#[tokio::test]
async fn blank_name_and_same_password_are_refused() {
    let node = node().await;
    let mut ada = node.approved(ADA).await;
    let blank = ada.form("/account/profile", &[("first_name", "  ")]).await;
    assert_eq!(blank.status(), StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(node.account(ADA).await["first_name"], "Ada");
    let same = [("current", PASSWORD), ("new", PASSWORD)];
    let refused = ada.form("/account/password", &same).await;
    assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn api_takes_the_same_password_and_reports_no_change() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.visitor();
    ada.sign_up_by_mail(&mailbox, ADA).await;
    let mut other = node.person_again(ADA).await;
    let wrong = json!({"current_password": NEW, "new_password": NEW});
    assert_eq!(ada.post("/api/v1/password", &wrong).await.status(), 403);
    let token = [("name", "ci"), ("scope_profile", "yes")];
    assert_eq!(ada.form("/account/tokens", &token).await.status(), 201);

    let same = json!({"current_password": PASSWORD, "new_password": PASSWORD, "end_tokens": true});
    assert_eq!(ada.post("/api/v1/password", &same).await.status(), 204);
    assert!(ada.is_signed_in().await && !other.is_signed_in().await);
    let mail = read(&mailbox, "A way to sign in").await;
    assert!(mail.contains("guest links were revoked"), "{mail}");
    let activity = node.done(&["activity", "--json"]).await;
    assert!(activity.contains("account.sessions_revoked"), "{activity}");
    assert!(!activity.contains("account.password_set"), "{activity}");
}
