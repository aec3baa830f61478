//! Kept tokens of a session that continues under a new id, or whose provider changes.

use sojourn_base::error::Error;

use super::*;

#[tokio::test]
async fn tokens_are_there_when_session_continues() {
    let site = site(|config| config.keep_tokens = true).await;
    let identity = &site.identity;
    let client = client();
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let before = identity
        .provider_tokens
        .provider_token(&app(true), &bob)
        .await
        .expect("read the token")
        .access_token;
    site.log.advance(60_000);
    // the leader removes the tokens of ended sessions at this moment, and the node does nothing
    // more afterwards
    let held = site
        .log
        .hold_op(|op| matches!(op, Op::IfSessionLive { .. }));
    let event = held.interrupt(async {
        identity
            .provider_tokens
            .remove_tokens_of_ended_sessions()
            .await
            .expect("remove the tokens");
        site.log.refuse_ops(|op| matches!(op, Op::PutGrant { .. }));
    });
    let (changed, ()) = tokio::join!(identity.renewal.end_other_sessions(&bob, &client), event);
    let (_, grant) = changed.expect("end the other sessions");
    site.log.refuse_ops(|_| false);
    let bob = visitor_of(identity, &grant).await;
    let after = identity
        .provider_tokens
        .provider_token(&app(true), &bob)
        .await
        .expect("read the token again")
        .access_token;
    assert_eq!(after, before);
    site.log.advance(60_000);
    identity
        .provider_tokens
        .remove_tokens_of_ended_sessions()
        .await
        .expect("remove the tokens");
    assert_eq!(
        identity
            .replica
            .state
            .generation()
            .entries
            .grants_with_prefix("token:")
            .len(),
        1
    );
}

#[tokio::test]
async fn second_sign_in_brings_new_tokens() {
    let site = site(|config| config.keep_tokens = true).await;
    let read_token = async |visitor: &Visitor| {
        let token = site
            .identity
            .provider_tokens
            .provider_token(&app(true), visitor)
            .await;
        token.expect("read the token").access_token
    };
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let first = read_token(&bob).await;
    let redirect = site.begin().await;
    let again = site.finish(&redirect, claims("7", "bob@example.com"), &bob);
    let Ok(ProviderOutcome::SignedIn(SignInStep::SignedIn(_, grant), _)) = again.await else {
        panic!("not signed in again");
    };
    let bob = visitor_of(&site.identity, &grant).await;
    assert_ne!(read_token(&bob).await, first);
}

#[tokio::test]
async fn refresh_token_never_reaches_another_issuer() {
    let site = site(|config| config.keep_tokens = true).await;
    let identity = &site.identity;
    // so short that each read refreshes it
    site.provider.set_token_lifetime(30);
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let refreshed = identity
        .provider_tokens
        .provider_token(&app(true), &bob)
        .await;
    refreshed.expect("refresh the token at its own issuer");

    let other = TestProvider::start(identity.now()).await;
    identity.edit_config(|config| config.providers[0].issuer = other.config().issuer);
    let refused = identity
        .provider_tokens
        .provider_token(&app(true), &bob)
        .await;
    assert!(matches!(refused, Err(Error::NotFound(_))));
    assert_eq!(other.count_requests("/token"), 0);
}

#[tokio::test]
async fn access_token_is_revoked_with_its_settings() {
    let changes: [fn(&mut Vec<ProviderConfig>); 3] = [
        Vec::clear,
        |providers| providers[0].keep_tokens = false,
        |providers| providers[0].issuer.push_str("/other"),
    ];
    for change in changes {
        let site = site(|config| config.keep_tokens = true).await;
        let identity = &site.identity;
        let bob = site.visit(claims("7", "bob@example.com")).await;
        identity.edit_config(|config| change(&mut config.providers));
        let refused = identity
            .provider_tokens
            .provider_token(&app(true), &bob)
            .await;
        assert!(matches!(refused, Err(Error::NotFound(_))));
    }
}

#[tokio::test]
async fn restore_keeps_tokens_only_with_sessions() {
    for keeps_sessions in [false, true] {
        let site = site(|config| config.keep_tokens = true).await;
        site.visit(claims("7", "bob@example.com")).await;
        let options = crate::account_changes::restore::RestoreOptions {
            keeps_sessions,
            ..Default::default()
        };
        let state = &site.identity.replica.state;
        options.apply_to(state).expect("restore the state");
        let tokens = state.generation().entries.grants_with_prefix("token:");
        assert_eq!(tokens.len(), usize::from(keeps_sessions));
    }
}
