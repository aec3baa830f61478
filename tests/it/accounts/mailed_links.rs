//! Mailed links: who can get one, what it permits, and who else could find or replace it. And the
//! mail about new tokens.

use std::path::Path;

use memchr::memmem;
use reqwest::StatusCode;
use reqwest::header::LOCATION;
use serde_json::json;
use sojourn_control::protocol::{Invitation, TokenAddRequest};
use sojourn_control::{ControlResponse, TokenRequest, UserRequest};

use super::node_with_mail;
use crate::fixtures::accounts::{ADA, PUBLIC_URL};
use crate::fixtures::devices::{AuthenticatorApp, Passkey};
use crate::harness::{PASSWORD, TestMailbox, TestNode, body};

const BOB: &str = "bob@example.com";
const NEW: &str = "another horse battery";

/// Someone signs up with the address of another person while the node sends no mail, and adds a
/// passkey.
#[tokio::test]
async fn squatter_loses_account_to_owner_of_address() {
    let mailbox = TestMailbox::start().await;
    let mut node = TestNode::with(&[("public_url", PUBLIC_URL)]).await;
    let mut squatters = Vec::new();
    for email in [ADA, BOB] {
        let mut squatter = node.person(email).await;
        let (passkey, _) = Passkey::add(&mut squatter).await;
        squatters.push((email, squatter, passkey));
    }
    node.set("mail.smtp", &mailbox.url);
    node.set("mail.from", "id@example.com");
    node.restart().await;
    for (email, squatter, passkey) in squatters {
        let mut squatter = squatter.moved_to(&node);
        let mut owner = node.visitor();
        assert!(squatter.is_signed_in().await);
        // one owner signs up, the other one believes that the account is theirs
        let (form, subject) = if email == ADA {
            ("/signup", "Create your account")
        } else {
            ("/recover", "Choose")
        };
        owner.form(form, &[("email", email)]).await;
        let mail = mailbox.receive(email, subject).await;
        let done = owner
            .form(mail.path(), &[("first_name", "Ada"), ("password", NEW)])
            .await;
        assert_eq!(done.status(), StatusCode::SEE_OTHER, "{email}");
        assert!(owner.is_signed_in().await);
        assert!(
            !squatter.is_signed_in().await,
            "{email}: the squatter is signed in to the owner's account"
        );
        assert_eq!(
            passkey.sign_in(&mut node.visitor()).await,
            StatusCode::UNAUTHORIZED,
            "{email}"
        );
        assert_eq!(
            node.visitor().sign_in(email, PASSWORD).await.status(),
            StatusCode::UNAUTHORIZED,
            "{email}"
        );
        assert_eq!(body(owner.get("/api/v1/factors").await).await, json!([]));
    }
}

#[tokio::test]
async fn recovery_needs_second_factor_and_ends_the_rest() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.visitor();
    ada.sign_up_by_mail(&mailbox, ADA).await;
    // the link has proved the address, so that the factors count at once
    let (_, added) = AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let (passkey, _) = Passkey::add(&mut ada).await;
    let mut links = Vec::new();
    for _ in 0..2 {
        node.visitor().form("/recover", &[("email", ADA)]).await;
        links.push(mailbox.receive(ADA, "Choose a new password").await);
    }
    let mut browser = node.visitor();
    let link = links[0].path();
    let code = added["recovery_codes"][0]
        .as_str()
        .expect("read a recovery code");
    for (code, status) in [("", 422), ("000000", 401), (code, 303)] {
        assert!(
            ada.is_signed_in().await,
            "the account changed before the second factor was right"
        );
        let response = browser
            .form(link, &[("password", NEW), ("code", code)])
            .await;
        assert_eq!(response.status(), status, "{code}");
    }
    assert!(browser.is_signed_in().await && !ada.is_signed_in().await);
    assert_eq!(
        passkey.sign_in(&mut node.visitor()).await,
        StatusCode::UNAUTHORIZED,
        "an intruder may have added it"
    );
    assert_eq!(body(browser.get("/api/v1/factors").await).await, json!([]));
    for link in &links {
        let status = node.visitor().get(link.path()).await.status();
        assert_eq!(
            status,
            StatusCode::NOT_FOUND,
            "a link from before the recovery is valid"
        );
    }
    for notice in ["Your password at", "A recovery code was used"] {
        mailbox.receive(ADA, notice).await;
    }
}

/// Whether a file below this directory contains these bytes.
pub fn contains(directory: &Path, text: &[u8]) -> bool {
    std::fs::read_dir(directory)
        .expect("list the directory")
        .any(|item| {
            let path = item.expect("read a directory entry").path();
            if path.is_dir() {
                return contains(&path, text);
            }
            // sockets cannot be read
            std::fs::read(path).is_ok_and(|content| memmem::find(&content, text).is_some())
        })
}

#[tokio::test]
async fn data_directory_contains_no_mailed_links() {
    let (mut node, mailbox) = node_with_mail().await;
    node.visitor().form("/signup", &[("email", ADA)]).await;
    let mail = mailbox.receive(ADA, "Create your account").await;
    node.stop().await;
    let token = mail.path().rsplit('/').next().expect("read the token");
    assert!(
        contains(&node.data(), ADA.as_bytes()),
        "the search finds nothing"
    );
    assert!(
        !contains(&node.data(), &token.as_bytes()[..40]),
        "the log contains the link"
    );
}

#[tokio::test]
async fn address_is_confirmed_by_its_user_only() {
    let (node, mailbox) = node_with_mail().await;
    let mut eve = node.visitor();
    let mut bob = node.visitor();
    eve.sign_up_by_mail(&mailbox, "eve@example.com").await;
    bob.sign_up_by_mail(&mailbox, "bob@example.org").await;
    // Eve wants an address of Bob for her account, and hopes that he opens the link
    let asked = eve.post("/api/v1/email", &json!({"email": BOB})).await;
    assert_eq!(asked.status(), StatusCode::ACCEPTED);
    let mail = mailbox.receive(BOB, "Confirm your new email address").await;
    let mut stranger = node.visitor();
    for response in [
        stranger.get(mail.path()).await,
        stranger.form(mail.path(), &[]).await,
    ] {
        let target = response.headers()[LOCATION]
            .to_str()
            .expect("read the header");
        assert!(target.starts_with("/login?next="), "{target}");
    }
    assert_eq!(
        bob.form(mail.path(), &[]).await.status(),
        StatusCode::FORBIDDEN
    );
    assert_eq!(
        body(eve.get("/api/v1/account").await).await["email"],
        "eve@example.com"
    );
    assert_eq!(
        eve.form(mail.path(), &[]).await.status(),
        StatusCode::SEE_OTHER
    );
    assert_eq!(body(eve.get("/api/v1/account").await).await["email"], BOB);
}

#[tokio::test]
async fn only_the_newest_invitation_works_once() {
    let node = TestNode::with(&[("public_url", PUBLIC_URL), ("users.signup", "closed")]).await;
    let mut links = Vec::new();
    for _ in 0..2 {
        match node.ask(UserRequest::invite(BOB.into(), false)).await {
            Ok(ControlResponse::Invited(Invitation { link, .. })) => {
                links.push(link.url.replace(PUBLIC_URL, ""))
            }
            other => panic!("the user was not invited: {other:?}"),
        }
    }
    let fields = [("first_name", "Bob"), ("password", PASSWORD)];
    let mut bob = node.visitor();
    assert_eq!(
        bob.form(&links[0], &fields).await.status(),
        StatusCode::NOT_FOUND,
        "it was replaced"
    );
    assert_eq!(
        bob.form(&links[1], &fields).await.status(),
        StatusCode::SEE_OTHER
    );
    assert_eq!(
        body(bob.get("/profile").await).await["email"],
        BOB,
        "the address is verified"
    );
    assert_eq!(
        node.visitor().form(&links[1], &fields).await.status(),
        StatusCode::NOT_FOUND,
        "it was used"
    );
}

#[tokio::test]
async fn each_new_token_is_announced() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.visitor();
    ada.sign_up_by_mail(&mailbox, ADA).await;
    let token = json!({"name": "laptop", "scopes": ["profile"]});
    assert_eq!(
        ada.post("/api/v1/tokens", &token).await.status(),
        StatusCode::CREATED
    );
    assert_eq!(
        mailbox
            .receive(ADA, "A new token for your account")
            .await
            .path(),
        "/account/tokens"
    );
    // an operator makes one for her
    let scopes = vec!["profile".to_owned()];
    let request = TokenAddRequest {
        email: ADA.into(),
        name: "ci".into(),
        scopes,
        lifetime_ms: None,
    };
    node.ask(TokenRequest::Add(request))
        .await
        .expect("add a token");
    mailbox.receive(ADA, "A new token for your account").await;
}
