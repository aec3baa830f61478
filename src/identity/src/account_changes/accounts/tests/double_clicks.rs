//! Double clicks: two equal requests with one link, of which the browser shows only the second
//! answer. And changes that arrive while a link is used.

use super::*;
use crate::actor::Actor;
use crate::email::mail_links::LinkContent;

/// Whether the browser that got this answer is signed in.
async fn is_signed_in(identity: &Identity, answer: Result<Option<SessionGrant>>) -> bool {
    let grant = answer.expect("use the link").expect("get a session");
    identify(identity, &grant).await.user.is_some()
}

#[tokio::test]
async fn double_click_on_password_link_signs_in_twice() {
    let identity = with_ada().await.0.with_slow_hashes();
    let link = token(
        &identity
            .accounts
            .create_password_link(ADA)
            .await
            .expect("create a link")
            .url,
    );
    let anonymous = Visitor::default();
    let client = client();
    let browser = Browser {
        visitor: &anonymous,
        client: &client,
    };
    let redeem = || {
        identity
            .accounts
            .redeem_password_link(&link, NEW_PASSWORD, browser)
    };
    let (first, second) = tokio::join!(redeem(), redeem());
    assert!(is_signed_in(&identity, first).await && is_signed_in(&identity, second).await);
    let owner = visitor_with(&identity, NEW_PASSWORD).await;
    let refused = redeem().await;
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
        "{refused:?}"
    );
    identity
        .accounts
        .set_profile(&owner, &Profile::with_names("Ada", ""))
        .await
        .expect("stay signed in after a refused link");
}

/// Signs Ada in with this password.
async fn visitor_with(identity: &Identity, password: &str) -> Visitor {
    match sign_in(identity, ADA, password).await.expect("sign in") {
        SignInStep::SignedIn(_, grant) => identify(identity, &grant).await,
        SignInStep::SecondFactor(_) => panic!("the account has a second factor"),
    }
}

#[tokio::test]
async fn double_click_with_two_passwords_sets_one() {
    let identity = with_ada().await.0.with_slow_hashes();
    let link = token(
        &identity
            .accounts
            .create_password_link(ADA)
            .await
            .expect("create a link")
            .url,
    );
    let anonymous = Visitor::default();
    let client = client();
    let browser = Browser {
        visitor: &anonymous,
        client: &client,
    };
    let (first, second) = tokio::join!(
        identity
            .accounts
            .redeem_password_link(&link, NEW_PASSWORD, browser),
        identity
            .accounts
            .redeem_password_link(&link, "a third horse battery", browser),
    );
    let (done, refused) = if first.is_ok() {
        (first, second)
    } else {
        (second, first)
    };
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::Link))),
        "{refused:?}"
    );
    assert!(
        is_signed_in(&identity, done).await,
        "the refused request has ended the session"
    );
}

#[tokio::test]
async fn double_click_on_mailed_link_signs_in_twice() {
    let identity = with_ada().await.0.with_slow_hashes();
    identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("approve the account");
    take_mails(&identity).await;
    identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await
        .expect("ask to recover");
    let link = take_link(&identity, MailKind::Recover).await;
    let (first, second) = tokio::join!(
        recover(&identity, &link, None),
        recover(&identity, &link, None)
    );
    assert!(is_signed_in(&identity, first).await && is_signed_in(&identity, second).await);

    let link = token(
        &identity
            .invitations
            .invite(Actor::Operator, BOB, false)
            .await
            .expect("invite Bob")
            .link
            .url,
    );
    let (first, second) = tokio::join!(
        complete_sign_up(&identity, &link),
        complete_sign_up(&identity, &link)
    );
    assert!(is_signed_in(&identity, first).await && is_signed_in(&identity, second).await);
}

#[tokio::test]
async fn approval_during_recovery_is_kept() {
    let identity = with_ada().await.0.with_slow_hashes();
    let id = user(&identity, ADA).await.id.clone();
    identity
        .accounts
        .request_recovery(ADA, &client(), None)
        .await
        .expect("ask to recover");
    let link = take_link(&identity, MailKind::Recover).await;
    // the password is hashed meanwhile
    let (recovered, approved) = tokio::join!(
        recover(&identity, &link, None),
        identity
            .administration
            .change_account(ADA, AdminAction::Approve)
    );
    approved.expect("approve the account");
    assert!(is_signed_in(&identity, recovered).await);
    let ada = user(&identity, ADA).await;
    assert!(
        ada.approved && ada.id == id,
        "the approved account was replaced"
    );
}

/// The leader has made the link for the old address while the account got a new one, and with it a
/// new epoch.
#[tokio::test]
async fn recovery_link_works_for_its_address_only() {
    let (identity, _) = with_ada().await;
    let id = user(&identity, ADA).await.id.clone();
    let epoch = identity.replica.state.epoch(&id, identity.now());
    for (email, works) in [(ADA, true), ("old@example.com", false)] {
        let content = LinkContent {
            email: email.into(),
            user: id.clone(),
            epoch,
            ..LinkContent::default()
        };
        let purpose = MailLinkPurpose::Recover;
        let link = token(&identity.mail_links.seal_mail_link(
            purpose,
            purpose.lifetime(),
            &content,
        ));
        assert_eq!(
            identity.accounts.read_mail_link(&link).await.is_ok(),
            works,
            "{email}"
        );
    }
}
