//! Kept tokens of a session that continues under a new id.

use super::*;

#[tokio::test]
async fn tokens_are_there_when_session_continues() {
    let site = site(|config| config.keep_tokens = true).await;
    let identity = &site.identity;
    let client = client();
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let before = identity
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
        identity.remove_tokens_of_ended_sessions().await;
        site.log.refuse_ops(|op| matches!(op, Op::PutGrant { .. }));
    });
    let (changed, ()) = tokio::join!(identity.end_other_sessions(&bob, &client), event);
    let (_, grant) = changed.expect("end the other sessions");
    site.log.refuse_ops(|_| false);
    let bob = visitor_of(identity, &grant).await;
    let after = identity
        .provider_token(&app(true), &bob)
        .await
        .expect("read the token again")
        .access_token;
    assert_eq!(after, before);
    site.log.advance(60_000);
    identity.remove_tokens_of_ended_sessions().await;
    assert_eq!(
        identity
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
        let token = site.identity.provider_token(&app(true), visitor).await;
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
