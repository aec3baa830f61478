//! Invited people who sign up or ask for help instead of opening their link, and strangers who claim
//! their address.

use reqwest::StatusCode;
use serde_json::json;

use super::{node, node_with_mail};
use crate::fixtures::accounts::PUBLIC_URL;
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode};

const IVY: &str = "ivy@example.com";
const OWN_PASSWORD: &str = "another horse battery";
const ACCOUNT: [(&str, &str); 2] = [("first_name", "Ivy"), ("password", OWN_PASSWORD)];

/// Invites Ivy to a group and until a date.
async fn invite(node: &TestNode) -> String {
    node.done(&["group", "add", "staff"]).await;
    let terms = ["--group", "staff", "--until", "2099-01-31"];
    node.done(&[&["user", "invite", IVY][..], &terms].concat())
        .await
}

/// Likewise on a node that sends no email. Returns the path of the link.
async fn print_invitation(node: &TestNode) -> String {
    let printed = invite(node).await;
    let (_, rest) = printed.split_once(PUBLIC_URL).expect("find the link");
    let path = rest.split_whitespace().next();
    path.expect("read the path").to_owned()
}

async fn assert_accepted(node: &TestNode) {
    let ivy = node.account(IVY).await;
    assert!(ivy["approved"] == true && ivy["verified"] == true, "{ivy}");
    assert_eq!(ivy["groups"], json!(["staff"]));
    assert!(ivy["expires_at"].to_string().contains("2099-"), "{ivy}");
    assert!(!node.done(&["user", "invitations"]).await.contains(IVY));
}

/// A node at which someone has signed up with Ivy's address before email was set up.
async fn with_unconfirmed_account() -> (TestNode, TestMailbox, TestBrowser) {
    let mailbox = TestMailbox::start().await;
    let mut node = node().await;
    let browser = node.person(IVY).await;
    node.set("mail.smtp", &mailbox.url);
    node.set("mail.from", "id@example.com");
    node.restart().await;
    invite(&node).await;
    let browser = browser.moved_to(&node);
    (node, mailbox, browser)
}

#[tokio::test]
async fn confirmed_sign_up_accepts_the_invitation() {
    let (node, mailbox) = node_with_mail().await;
    invite(&node).await;
    let invitation = mailbox.receive(IVY, "Your invitation").await;
    node.visitor().sign_up_by_mail(&mailbox, IVY).await;
    assert_accepted(&node).await;
    assert_eq!(node.visitor().page(invitation.path()).await.0, 404);
}

#[tokio::test]
async fn recovery_sends_the_invitation_again() {
    let (node, mailbox) = node_with_mail().await;
    invite(&node).await;
    mailbox.receive(IVY, "Your invitation").await;
    node.pass(3 * 86_400);
    let mut ivy = node.visitor();
    ivy.form("/recover", &[("email", IVY)]).await;
    let again = mailbox.receive(IVY, "Your invitation").await;
    assert!(!again.text.contains("7 days"), "{}", again.text);
    assert_eq!(again.code(), None);
    assert_eq!(ivy.form(again.path(), &ACCOUNT).await.status(), 303);
    assert_accepted(&node).await;
}

#[tokio::test]
async fn admins_invitation_needs_its_own_link() {
    let (node, mailbox) = node_with_mail().await;
    let mut ivy = node.visitor();
    ivy.form("/signup", &[("email", IVY)]).await;
    let earlier = mailbox.receive(IVY, "Create your account").await;
    node.done(&["user", "invite", IVY, "--admin"]).await;
    let invitation = mailbox.receive(IVY, "Your invitation").await;
    for form in ["/signup", "/recover"] {
        ivy.form(form, &[("email", IVY)]).await;
        let answer = mailbox.receive(IVY, "You are invited").await;
        assert_eq!((answer.path(), answer.code()), ("/login", None));
    }
    assert_eq!(ivy.form(earlier.path(), &ACCOUNT).await.status(), 403);
    assert_eq!(ivy.form(invitation.path(), &ACCOUNT).await.status(), 303);
    assert_eq!(node.account(IVY).await["admin"], true);
}

#[tokio::test]
async fn owners_confirmation_gives_a_stranger_nothing() {
    for (form, subject) in [("/signup", "Create"), ("/recover", "Choose")] {
        let (node, mailbox, mut stranger) = with_unconfirmed_account().await;
        let mut ivy = node.visitor();
        stranger.form("/verify-email", &[]).await;
        let bait = mailbox.receive(IVY, "Confirm your email").await;
        ivy.form(bait.path(), &[]).await;
        assert_eq!(node.account(IVY).await["approved"], false);

        ivy.form(form, &[("email", IVY)]).await;
        let mail = mailbox.receive(IVY, subject).await;
        assert_eq!(ivy.form(mail.path(), &ACCOUNT).await.status(), 303);
        assert_accepted(&node).await;
        assert!(!stranger.is_signed_in().await);
        assert_eq!(stranger.sign_in(IVY, PASSWORD).await.status(), 401);
    }
}

#[tokio::test]
async fn later_verification_accepts_the_invitation() {
    let (node, mailbox, mut ivy) = with_unconfirmed_account().await;
    ivy.form("/verify-email", &[]).await;
    let mail = mailbox.receive(IVY, "Confirm your email").await;
    ivy.form(mail.path(), &[]).await;
    assert_accepted(&node).await;
}

#[tokio::test]
async fn new_address_accepts_its_invitation() {
    let (node, mailbox) = node_with_mail().await;
    let mut ivy = node.visitor();
    ivy.sign_up_by_mail(&mailbox, "ivy@example.org").await;
    invite(&node).await;
    ivy.form("/account/email", &[("email", IVY)]).await;
    let mail = mailbox.receive(IVY, "Confirm your new").await;
    ivy.form(mail.path(), &[]).await;
    assert_accepted(&node).await;
}

#[tokio::test]
async fn unconfirmed_account_cannot_revoke_the_invitation() {
    let node = node().await;
    let link = print_invitation(&node).await;
    for form in ["/account/delete", "/account/email"] {
        let mut stranger = node.person(IVY).await;
        assert_eq!(node.account(IVY).await["groups"], json!([]));
        let left = stranger.form(form, &[("email", "eve@example.com")]).await;
        assert!(!left.status().is_client_error(), "{form}: {left:?}");
    }
    assert_eq!(node.visitor().form(&link, &ACCOUNT).await.status(), 303);
    assert_accepted(&node).await;
}

#[tokio::test]
async fn auto_approved_sign_up_cannot_displace_the_invitation() {
    let settings = [("public_url", PUBLIC_URL), ("users.auto_approve", "true")];
    let node = TestNode::with(&settings).await;
    let link = print_invitation(&node).await;
    let account = json!({"email": IVY, "password": PASSWORD});
    let refused = node.visitor().post("/api/v1/signup", &account).await;
    assert_eq!(refused.status(), StatusCode::CONFLICT);
    assert_eq!(node.visitor().page(&link).await.0, StatusCode::OK);
}

#[tokio::test]
async fn dead_invitation_refuses_before_it_asks() {
    let node = node().await;
    let link = print_invitation(&node).await;
    node.visitor().sign_up(IVY).await;
    node.done(&["user", "approve", IVY]).await;
    assert_eq!(node.visitor().page(&link).await.0, StatusCode::NOT_FOUND);
}
