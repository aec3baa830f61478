//! Answers that are legal, but not the usual ones.

use sojourn_base::error::Error;

use super::*;

const BOB: &str = "bob@example.com";

#[tokio::test]
async fn signed_user_info_must_be_for_this_site() {
    let site = site(|_| {}).await;
    site.provider.sign_userinfo();
    let mut info = claims("7", BOB);
    info["aud"] = json!("another");
    site.provider.set_userinfo(info.clone());
    site.offered_link(json!({"sub": "7"})).await;
    info["aud"] = json!("sojourn");
    site.provider.set_userinfo(info);
    assert_eq!(user_of(&site.visit(json!({"sub": "7"})).await).email, BOB);
}

#[tokio::test]
async fn microsoft_account_survives_new_registration() {
    let site = site(|config| config.kind = ProviderKind::Microsoft).await;
    let first = json!({"sub": "a", "email": BOB, "xms_edov": true, "groups": ["staff"]});
    let bob = user_of(&site.visit(first).await).id.clone();
    let with_object = |subject: &str, object: &str| {
        let id = format!("00000000-0000-0000-0000-00000000000{object}");
        json!({"sub": subject, "oid": id, "email": BOB, "hasgroups": true})
    };
    for subject in ["a", "b"] {
        let visitor = site.visit(with_object(subject, "1")).await;
        assert_eq!(user_of(&visitor).id, bob);
        assert_eq!(user_of(&visitor).groups, ["corp:staff"]);
        let accounts = site
            .identity
            .providers
            .list_provider_accounts(&visitor)
            .await;
        assert_eq!(accounts.expect("list the accounts").len(), 1);
    }
    site.offered_link(with_object("c", "2")).await;
}

#[tokio::test]
async fn long_stay_at_provider_renews_no_proof() {
    let site = site(|_| {}).await;
    let redirect = site.begin().await;
    site.log.advance(50 * 60_000);
    let mut claims = claims("7", BOB);
    claims["exp"] = json!(site.identity.now() / 1_000 + 60);
    let outcome = site.finish(&redirect, claims, &Visitor::default()).await;
    let Ok(ProviderOutcome::SignedIn(SignInStep::SignedIn(_, grant), _)) = outcome else {
        panic!("not signed in: {outcome:?}")
    };
    assert_eq!(
        grant.session.meta().authentication().at,
        site.identity.now() - 50 * 60_000
    );
}

#[tokio::test]
async fn token_without_lifetime_is_refreshed() {
    let site = site(|config| config.keep_tokens = true).await;
    site.provider.set_in_token_answer("expires_in", json!(null));
    site.provider
        .set_in_token_answer("scope", json!(["openid", "chat"]));
    let bob = site.visit(claims("7", BOB)).await;
    let read = async || {
        site.identity
            .provider_tokens
            .provider_token(&app(true), &bob)
            .await
    };
    let first = read().await.expect("read the token");
    assert_eq!(first.scope, "openid chat");
    site.log.advance(600_000);
    let second = read().await.expect("read the token again");
    assert_ne!(second.access_token, first.access_token);

    site.log.advance(600_000);
    site.provider
        .set_in_token_answer("error", json!("interaction_required"));
    let ended = read().await.err();
    assert!(matches!(ended, Some(Error::NotFound(_))), "{ended:?}");
}
