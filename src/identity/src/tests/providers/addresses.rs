//! Addresses that a provider does not prove, or that are not the first one there.

use sojourn_base::error::Error;

use super::*;

const BOB: &str = "bob@example.com";

fn unverified(subject: &str, email: &str) -> Value {
    let mut claims = claims(subject, email);
    claims["email_verified"] = json!(false);
    claims
}

#[tokio::test]
async fn unverified_address_opens_only_a_new_account() {
    let site = site(|config| {
        config.trust_email = true;
        config.allowed_domains = vec!["example.com".into()];
    })
    .await;
    // neither an account that the owner of the address could replace, nor a verified one
    site.offered_link(unverified("8", ADA)).await;
    site.identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("verify the address");
    let token = site.offered_link(unverified("8", ADA)).await;
    let link = site
        .identity
        .providers
        .read_provider_link(&token)
        .expect("read the link");
    assert!(link.is_address_unproved);

    let bob = site.visit(unverified("7", BOB)).await;
    assert!(!user_of(&bob).verified);
    let bob = site.visit(claims("7", "bobby@example.com")).await;
    assert!(!user_of(&bob).verified, "another address was proved");
    let bob = site.visit(claims("7", BOB)).await;
    assert!(user_of(&bob).verified);
}

#[tokio::test]
async fn refusal_names_the_missing_proof() {
    let site = site(|config| config.allowed_domains = vec!["example.com".into()]).await;
    let refused = site.sign_in(unverified("7", BOB)).await;
    assert!(
        matches!(&refused, Err(Error::Forbidden(why)) if why.to_string().contains("does not confirm your email address")),
        "{refused:?}"
    );
}

#[tokio::test]
async fn user_info_proves_only_its_own_address() {
    let site = site(|_| {}).await;
    site.provider.set_userinfo(claims("7", BOB));
    let token_for = |email: &str| json!({"sub": "7", "email": email, "groups": []});
    site.offered_link(token_for("eve@example.com")).await;
    assert!(user_of(&site.visit(token_for(BOB)).await).verified);
}

#[tokio::test]
async fn failed_user_info_connects_no_account() {
    let site = site(|config| config.trust_email = true).await;
    site.identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("verify the address");
    site.offered_link(json!({"sub": "7", "email": ADA})).await;
}

#[tokio::test]
async fn user_info_denies_address_despite_trust() {
    let site = site(|config| config.trust_email = true).await;
    site.identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("verify the address");
    let token_for =
        |subject: &str, email: &str| json!({"sub": subject, "email": email, "groups": []});
    site.provider.set_userinfo(unverified("7", ADA));
    site.offered_link(token_for("7", ADA)).await;
    site.offered_link(json!({"sub": "7", "email_verified": true, "groups": []}))
        .await;

    site.provider.set_userinfo(unverified("8", BOB));
    for _first_and_later_sign_in in 0..2 {
        assert!(!user_of(&site.visit(token_for("8", BOB)).await).verified);
    }

    // a provider that sends the claim nowhere
    site.provider.set_userinfo(token_for("7", ADA));
    assert_eq!(user_of(&site.visit(token_for("7", ADA)).await).email, ADA);
}

/// Signs in at a GitHub that answers so to the request for addresses.
async fn sign_in_at_github(status: u16, addresses: Value) -> Result<ProviderOutcome> {
    let server = TestServer::start(move |request| match request.target.as_str() {
        "/api/v3/user" => (200, json!({"id": 42, "login": "bob"}).to_string()),
        target
            if let Some(page) = target.strip_prefix("/api/v3/user/emails?per_page=100&page=") =>
        {
            let number: usize = page.parse().expect("read the number of the page");
            let all = addresses.as_array().map_or(&[][..], Vec::as_slice);
            let page = all.chunks(100).nth(number - 1).unwrap_or_default();
            (status, json!(page).to_string())
        }
        _ => (200, json!({"access_token": "t"}).to_string()),
    })
    .await;
    let site = site(|config| {
        config.kind = ProviderKind::Github;
        config.issuer.clone_from(&server.url);
        config.allowed_domains = vec!["example.com".into()];
    })
    .await;
    site.sign_in(json!({})).await
}

#[tokio::test]
async fn second_address_at_github_counts_if_verified() {
    let addresses = |is_verified: bool| {
        json!([
            {"email": "bob@example.org", "primary": true, "verified": true},
            {"email": BOB, "primary": false, "verified": is_verified},
        ])
    };
    let outcome = sign_in_at_github(200, addresses(true)).await;
    assert!(
        matches!(&outcome, Ok(ProviderOutcome::SignedIn(SignInStep::SignedIn(bob, _), _)) if bob.email == BOB),
        "{outcome:?}"
    );
    for (status, answer) in [(200, addresses(false)), (403, json!({}))] {
        let refused = sign_in_at_github(status, answer).await;
        assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
    }
}

#[tokio::test]
async fn address_on_a_later_page_at_github_counts() {
    let address = |email: &str| json!({"email": email, "primary": false, "verified": true});
    let mut addresses = vec![address("bob@example.org"); 130];
    addresses.push(address(BOB));
    let outcome = sign_in_at_github(200, addresses.into()).await;
    assert!(
        matches!(&outcome, Ok(ProviderOutcome::SignedIn(SignInStep::SignedIn(bob, _), _)) if bob.email == BOB),
        "{outcome:?}"
    );
}

#[tokio::test]
async fn address_that_entra_denies_is_not_connected() {
    let site = site(|config| {
        config.kind = ProviderKind::Microsoft;
        config.trust_email = true;
    })
    .await;
    site.identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("verify the address");
    let claims = |is_owned: bool| json!({"sub": "7", "email": ADA, "xms_edov": is_owned});
    site.offered_link(claims(false)).await;
    assert_eq!(user_of(&site.visit(claims(true)).await).email, ADA);
}
