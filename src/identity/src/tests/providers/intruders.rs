//! Intruders: a connected account must neither lock the owner out nor let an attacker in.

use sojourn_base::error::Error;

use super::*;
use crate::authentication::factors::test_device::show_code;

/// Connects an account at the provider with that of the visitor.
async fn connect(site: &Site, claims: Value, visitor: &Visitor) {
    let redirect = site
        .identity
        .providers
        .begin_provider_sign_in("corp", "", Some(visitor))
        .await
        .expect("begin to connect");
    let outcome = site
        .finish(&redirect, claims, visitor)
        .await
        .expect("finish at the provider");
    let ProviderOutcome::ConfirmLink { token, .. } = outcome else {
        panic!("no confirmation: {outcome:?}")
    };
    site.identity
        .providers
        .confirm_provider_link(visitor, &token, &client())
        .await
        .expect("connect the account");
}

#[tokio::test]
async fn new_password_disconnects_all_accounts() {
    let site = site(|_| {}).await;
    let identity = &site.identity;
    for changed_by in ["link", "operator", "owner"] {
        let intruder = ada(identity).await;
        let is_connected = async || {
            let found = identity
                .factors
                .can_sign_in_with_provider(&user_of(&intruder).id)
                .await;
            found.expect("look for connected accounts")
        };
        connect(&site, claims("7", "eve@example.com"), &intruder).await;
        assert!(is_connected().await);
        match changed_by {
            "link" => {
                let link = identity
                    .accounts
                    .create_password_link(ADA)
                    .await
                    .expect("create a link")
                    .url;
                let token = link.rsplit('/').next().expect("get the token");
                let browser = Browser {
                    visitor: &Visitor::default(),
                    client: &client(),
                };
                identity
                    .accounts
                    .redeem_password_link(token, PASSWORD, browser)
                    .await
                    .expect("use the link");
            }
            "operator" => {
                identity
                    .administration
                    .set_account_password(ADA, PASSWORD)
                    .await
                    .expect("set a password");
            }
            _ => {
                change_password(identity, &ada(identity).await, PASSWORD)
                    .await
                    .expect("change the password");
            }
        }
        assert!(!is_connected().await, "{changed_by}");
    }
}

#[tokio::test]
async fn provider_proves_nothing_beside_other_credentials() {
    let site = site(|_| {}).await;
    let identity = &site.identity;
    let begin = async |visitor: &Visitor| {
        identity
            .providers
            .begin_provider_step_up("corp", "", visitor)
            .await
            .map(|_| ())
    };
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let eve = site.visit(claims("8", "eve@example.com")).await;
    assert!(begin(&bob).await.is_ok() && begin(&eve).await.is_ok());
    change_password(identity, &bob, "")
        .await
        .expect("set a password");
    let setup = identity
        .factors
        .begin_totp(&eve)
        .await
        .expect("create a seed");
    let browser = Browser {
        visitor: &eve,
        client: &client(),
    };
    let code = show_code(&setup, identity.now());
    identity
        .factors
        .add_totp(&eve, &setup.setup, &code, "", browser)
        .await
        .expect("add an authenticator app");
    for visitor in [&bob, &eve] {
        let refused = begin(visitor).await;
        assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
    }
}

#[tokio::test]
async fn first_password_keeps_connected_accounts() {
    let site = site(|_| {}).await;
    let identity = &site.identity;
    let bob = site.visit(claims("7", "bob@example.com")).await;
    change_password(identity, &bob, "")
        .await
        .expect("set a password");
    assert_eq!(
        user_of(&site.visit(claims("7", "bob@example.com")).await).id,
        user_of(&bob).id
    );
}

/// SQLite answers only after the other sessions have ended.
#[tokio::test]
async fn refused_connection_ends_no_session() {
    let site = site(|_| {}).await;
    let identity = &site.identity;
    let owner = ada(identity).await;
    let phone = ada_grant(identity).await;
    let redirect = identity
        .providers
        .begin_provider_sign_in("corp", "", Some(&owner))
        .await
        .expect("begin to connect");
    let outcome = site
        .finish(&redirect, claims("7", "bob@example.com"), &owner)
        .await
        .expect("finish");
    let ProviderOutcome::ConfirmLink { token, .. } = outcome else {
        panic!("no confirmation: {outcome:?}")
    };
    // another user signs in with the account before it is connected
    site.visit(claims("7", "bob@example.com")).await;
    let refused = identity
        .providers
        .confirm_provider_link(&owner, &token, &client())
        .await;
    assert!(matches!(refused, Err(Error::Conflict(_))), "{refused:?}");
    assert!(
        visitor_of(identity, &phone).await.user.is_some(),
        "the refused change has ended a session"
    );
}

#[tokio::test]
async fn new_owner_of_address_enters_no_account() {
    let site = site(|config| config.trust_email = true).await;
    site.identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("verify the address");
    let ada = site.visit(claims("7", ADA)).await;
    site.offered_link(claims("8", ADA)).await;
    assert_eq!(
        user_of(&site.visit(claims("7", ADA)).await).id,
        user_of(&ada).id
    );
}
