//! Admin page: admins change accounts, but neither their own access nor anything after they lost
//! the right.

mod duties;
mod roles;

use super::action::AdminAction::{Delete, Disable, EndSessions, RemoveAdmin, ResetFactors};
use super::*;
use crate::actor::Actor;
use crate::authentication::factors::test_device::TestDevice;
use crate::test_log::client;
use crate::visitor::Visitor;
use crate::wiring::Identity;
use crate::{Browser, Cookies, OperatorSignUp, PasswordSignIn, SignInStep, SignUp};

const ADA: &str = "ada@example.com";
const BOB: &str = "bob@example.com";
const PASSWORD: &str = "correct horse battery";

async fn sign_in(identity: &Identity, email: &str) -> SignInStep {
    let form = PasswordSignIn {
        email: email.to_owned(),
        password: PASSWORD.to_owned(),
    };
    identity
        .sign_in
        .with_password(form, &Visitor::default(), &client())
        .await
        .expect("sign in")
}

/// Creates an admin. Returns the account, and a browser in which it is signed in.
async fn admin(identity: &Identity, email: &str) -> (Arc<User>, Visitor) {
    let form = SignUp {
        email: email.to_owned(),
        password: PASSWORD.to_owned(),
        ..SignUp::default()
    };
    identity
        .administration
        .add_account(OperatorSignUp {
            form,
            admin: true,
            ..OperatorSignUp::default()
        })
        .await
        .expect("add the account");
    let SignInStep::SignedIn(user, grant) = sign_in(identity, email).await else {
        panic!("the account has a second factor")
    };
    let session = [grant.session_cookie.as_str()].into();
    let cookies = Cookies {
        session,
        account: [grant.account_cookie.as_str()].into(),
    };
    (
        user,
        identity
            .sessions
            .identify_visitor(&cookies)
            .await
            .expect("identify the visitor"),
    )
}

#[tokio::test]
async fn admins_cannot_remove_the_last_one() {
    let (identity, _) = Identity::with_in_memory_log();
    let (ada, ada_visitor) = admin(&identity, ADA).await;
    let (bob, bob_visitor) = admin(&identity, BOB).await;
    for what in [Disable, RemoveAdmin, ResetFactors, EndSessions, Delete] {
        for admin in [Actor::from(&ada_visitor), Actor::Token(&ada)] {
            let refused = identity
                .administration
                .change_account_as_admin(admin, &ada.id, what)
                .await;
            assert!(
                matches!(refused, Err(Error::Conflict(_))),
                "{what:?}: {refused:?}"
            );
        }
    }
    // requests of both admins are under way
    let disable = Disable.to_op(Actor::Operator, &ada);
    let late = identity
        .admins
        .only_while_admin(&bob, disable)
        .await
        .expect("check the right");
    identity
        .administration
        .change_account_as_admin(&ada_visitor, &bob.id, RemoveAdmin)
        .await
        .expect("remove Bob");
    assert!(matches!(
        identity
            .users
            .submit_user_change(late, Event::PasswordRehashed(""))
            .await,
        Err(Error::NotSignedIn)
    ));
    let refused = identity
        .administration
        .change_account_as_admin(&bob_visitor, &ada.id, RemoveAdmin)
        .await;
    assert!(matches!(refused, Err(Error::NotSignedIn)), "{refused:?}");
    let refused = identity
        .administration
        .change_account_as_admin(Actor::Token(&bob), &ada.id, Disable)
        .await;
    assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
}

#[tokio::test]
async fn admin_resets_lost_factors() {
    let (identity, _) = Identity::with_in_memory_log();
    let (ada, _) = admin(&identity, ADA).await;
    let (bob, bob_visitor) = admin(&identity, BOB).await;
    let challenge = identity
        .factors
        .begin_passkey(&bob_visitor)
        .await
        .expect("create a challenge");
    let (_, response) = TestDevice::create(
        &challenge.options,
        &identity.config.load().public_url.to_string(),
    );
    let browser = Browser {
        visitor: &bob_visitor,
        client: &client(),
    };
    let added = identity
        .factors
        .add_passkey(&bob_visitor, &challenge.state, &response, "phone", browser)
        .await;
    added.expect("add a passkey");
    let demand = sojourn_store::state::UserChange::DemandSecondStep {
        user: bob.id.clone(),
        is_demanded: true,
    };
    let demanded = identity
        .users
        .apply_user_change(demand, None, Event::PasswordRehashed(""))
        .await;
    demanded.expect("demand the second step");
    assert!(matches!(
        sign_in(&identity, BOB).await,
        SignInStep::SecondFactor(_)
    ));

    let admin = Actor::Token(&ada);
    let found = identity
        .administration
        .show_account(admin, &bob.id)
        .await
        .expect("show the account");
    let kinds: Vec<_> = found.factors.iter().map(|factor| factor.kind).collect();
    assert_eq!((kinds.len(), found.sessions.len()), (2, 1), "{kinds:?}");
    identity
        .administration
        .change_account_as_admin(admin, &bob.id, ResetFactors)
        .await
        .expect("reset the factors");
    let found = identity
        .administration
        .show_account(admin, &bob.id)
        .await
        .expect("show the account");
    assert!(found.factors.is_empty() && found.sessions.is_empty());
    assert!(matches!(
        sign_in(&identity, BOB).await,
        SignInStep::SignedIn(..)
    ));
}

#[tokio::test]
async fn recovery_link_is_returned_only_without_mail() {
    let (identity, _) = Identity::with_in_memory_log();
    let (_, ada) = admin(&identity, ADA).await;
    let (bob, _) = admin(&identity, BOB).await;
    let link = identity
        .administration
        .send_recovery_link(&ada, &bob.id)
        .await
        .expect("create a link");
    assert!(link.is_some_and(|link| link.url.contains("/link/")));
    identity.enable_mail();
    assert!(
        identity
            .administration
            .send_recovery_link(&ada, &bob.id)
            .await
            .expect("mail a link")
            .is_none()
    );
    let mails = identity.outbox.due_mails().await;
    assert!(
        matches!(&mails[..], [mail] if mail.kind == MailKind::Recover && mail.to == BOB),
        "{mails:?}"
    );
    identity
        .administration
        .change_account(BOB, Disable)
        .await
        .expect("disable the account");
    assert!(matches!(
        identity
            .administration
            .send_recovery_link(&ada, &bob.id)
            .await,
        Err(Error::Conflict(_))
    ));
}

#[tokio::test]
async fn account_is_found_by_id_or_address() {
    let (identity, _) = Identity::with_in_memory_log();
    let (ada, visitor) = admin(&identity, ADA).await;
    for name in [&*ada.id, "Ada@Example.com"] {
        assert_eq!(
            identity
                .administration
                .find_account_id(&visitor, name)
                .await
                .expect("find the account"),
            ada.id
        );
    }
    assert!(matches!(
        identity
            .administration
            .find_account_id(&visitor, "nobody")
            .await,
        Err(Error::NotFound(ObjectKind::User))
    ));
    identity.import_for_tests(ADA, BOB).await;
    assert!(matches!(
        identity.administration.find_account_id(&visitor, ADA).await,
        Err(Error::Conflict(_))
    ));
}
