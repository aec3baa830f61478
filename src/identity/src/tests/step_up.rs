//! Re-authentication of signed-in users, and the policy that demands a second factor.

use sojourn_base::config::MfaPolicy;
use sojourn_base::error::Error;

use super::*;

const TEN_MINUTES_MS: i64 = 600_000;

#[tokio::test]
async fn changes_need_proof_of_last_ten_minutes() {
    let (identity, _) = with_ada().await;
    let visitor = ada(&identity).await;
    let now = identity.now();
    visitor
        .require_recent_authentication(now + TEN_MINUTES_MS - 1)
        .expect("accept the sign-in as proof");
    assert!(matches!(
        visitor.require_recent_authentication(now + TEN_MINUTES_MS),
        Err(Error::StepUpRequired)
    ));
    let app = Visitor {
        has_account_cookie: false,
        ..visitor
    };
    assert!(matches!(
        app.require_recent_authentication(now),
        Err(Error::Forbidden(_))
    ));
    let refused = identity
        .sign_in
        .prove_again(&app, Reauthentication::Password(PASSWORD), &client())
        .await;
    assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
}

#[tokio::test]
async fn new_proof_invalidates_copies_of_account_cookie() {
    let (identity, _) = with_ada().await;
    let old = ada_grant(&identity).await;
    let visitor = identify(&identity, &old.session_cookie, &old.account_cookie).await;
    for (password, is_empty) in [("wrong horse battery", false), ("", true)] {
        let refused = identity
            .sign_in
            .prove_again(&visitor, Reauthentication::Password(password), &client())
            .await;
        let is_expected = match refused {
            Err(Error::BadRequest(_)) => is_empty,
            Err(Error::InvalidCredentials) => !is_empty,
            _ => false,
        };
        assert!(is_expected, "{password:?}");
    }
    let renewed = identity
        .sign_in
        .prove_again(&visitor, Reauthentication::Password(PASSWORD), &client())
        .await;
    let renewed = renewed.expect("prove it again");
    assert!(renewed.session_cookie.is_empty(), "apps notice nothing");
    assert!(
        identify(&identity, &old.session_cookie, &renewed.account_cookie)
            .await
            .has_account_cookie
    );
    let thief = identify(&identity, &old.session_cookie, &old.account_cookie).await;
    assert!(thief.user.is_some() && !thief.has_account_cookie);
}

#[tokio::test]
async fn ended_session_gains_no_proof() {
    let (identity, _) = with_ada().await;
    let visitor = ada(&identity).await;
    identity
        .sessions
        .sign_out(&visitor)
        .await
        .expect("sign out");
    let refused = identity
        .sign_in
        .prove_again(&visitor, Reauthentication::Password(PASSWORD), &client())
        .await;
    assert!(matches!(refused, Err(Error::NotSignedIn)), "{refused:?}");
}

#[tokio::test]
async fn session_gets_new_id_with_second_factor() {
    let (identity, _) = with_ada().await;
    let old = ada_grant(&identity).await;
    let visitor = identify(&identity, &old.session_cookie, &old.account_cookie).await;
    identity
        .sessions
        .pour_beer(&visitor, &client())
        .await
        .expect("store something in the session");
    let (_, added) = add_passkey(&identity, &visitor).await;
    let renewed = added.grant;
    assert!(renewed.session.meta().authentication().has_two_factors());
    assert_eq!(renewed.session.data()["beers"], 1);
    let thief = identify(&identity, &old.session_cookie, &old.account_cookie).await;
    assert!(
        thief.session.is_none(),
        "a copy of the session cookie rose to the new level"
    );
    assert!(
        identify(&identity, &renewed.session_cookie, &renewed.account_cookie)
            .await
            .has_account_cookie
    );
}

#[tokio::test]
async fn policy_withholds_user_without_second_factor() {
    let (identity, _) = with_ada().await;
    identity.edit_config(|config| config.users.mfa = MfaPolicy::Admins);
    identity
        .administration
        .change_account(ADA, AdminAction::Approve)
        .await
        .expect("approve the account");
    // apps read the value
    let names_user = |visitor: &Visitor| {
        let session = visitor.session.as_ref().expect("have a session");
        String::from_utf8_lossy(session.entry.value()).contains("passport")
    };
    let visitor = ada(&identity).await;
    assert!(
        visitor.user.is_some() && names_user(&visitor),
        "the policy concerns admins only"
    );
    identity
        .administration
        .change_account(ADA, AdminAction::MakeAdmin)
        .await
        .expect("make the user an admin");
    let visitor = ada(&identity).await;
    assert!(visitor.must_add_factor && visitor.effective_user().is_none() && !names_user(&visitor));
    assert!(matches!(
        visitor.require_account_cookie(),
        Err(Error::NotSignedIn)
    ));

    let (_, added) = add_passkey(&identity, &visitor.for_adding_factor()).await;
    let grant = added.grant;
    let visitor = identify(&identity, &grant.session_cookie, &grant.account_cookie).await;
    assert!(visitor.user.is_some() && !visitor.must_add_factor && names_user(&visitor));
}
