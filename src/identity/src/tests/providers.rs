//! Accounts at providers: sign-in, connecting, and the answers that attackers send.

mod addresses;
mod answers;
mod authentications;
mod groups;
mod intruders;
mod kept_tokens;
mod recovery;

use serde_json::{Value, json};
use sojourn_base::config::{ProviderConfig, ProviderKind, SignupPolicy};
use sojourn_base::error::{Error, ObjectKind};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AppRecord, AuthMethods, OauthClient};

use super::*;
use crate::authentication::providers::test_provider::TestProvider;
use crate::test_server::TestServer;

/// A service with one account, and one provider.
struct Site {
    identity: Arc<Identity>,
    log: Arc<InMemoryLog>,
    provider: TestProvider,
}

/// A site with other settings of the provider.
async fn site(change: impl FnOnce(&mut ProviderConfig)) -> Site {
    let (identity, log) = with_ada().await;
    let provider = TestProvider::start(identity.now()).await;
    let mut config = provider.config();
    change(&mut config);
    identity.edit_config(|all| all.providers = vec![config]);
    Site {
        identity: Arc::new(identity),
        log,
        provider,
    }
}

/// Claims of a user with a proved address, who signs in at the provider when the test begins.
fn claims(subject: &str, email: &str) -> Value {
    json!({"sub": subject, "email": email, "email_verified": true, "groups": [], "auth_time": 1_790_000_000})
}

impl Site {
    async fn begin(&self) -> ProviderRedirect {
        self.identity
            .providers
            .begin_provider_sign_in("corp", "/next", None)
            .await
            .expect("begin a sign-in")
    }

    /// Signs in at the provider, and continues in the browser of `visitor`.
    async fn finish(
        &self,
        redirect: &ProviderRedirect,
        claims: Value,
        visitor: &Visitor,
    ) -> Result<ProviderOutcome> {
        let answer = self.provider.authorize(&redirect.url, claims);
        let state_cookie = &*redirect.state_cookie;
        let state = &*answer.state;
        let code = &*answer.code;
        let callback = ProviderCallback {
            state_cookie,
            state,
            code,
            error: "",
            iss: None,
            invitation: None,
        };
        let client = client();
        self.identity
            .providers
            .finish_provider_sign_in(
                "corp",
                callback,
                Browser {
                    visitor,
                    client: &client,
                },
            )
            .await
    }

    async fn sign_in(&self, claims: Value) -> Result<ProviderOutcome> {
        self.finish(&self.begin().await, claims, &Visitor::default())
            .await
    }

    /// Signs in, and returns the visitor.
    async fn visit(&self, claims: Value) -> Visitor {
        match self
            .sign_in(claims)
            .await
            .expect("sign in with the provider")
        {
            ProviderOutcome::SignedIn(SignInStep::SignedIn(_, grant), next) => {
                assert_eq!(next, "/next");
                identify(&self.identity, &grant.session_cookie, &grant.account_cookie).await
            }
            other => panic!("not signed in: {other:?}"),
        }
    }

    /// The token with which the user can connect the account after another sign-in.
    async fn offered_link(&self, claims: Value) -> String {
        match self.sign_in(claims).await.expect("sign in at the provider") {
            ProviderOutcome::LinkNeedsSignIn { token, .. } => token,
            other => panic!("expected a link: {other:?}"),
        }
    }
}

/// The state that comes back in the URL.
fn state_of(redirect: &ProviderRedirect) -> &str {
    let (_, rest) = redirect.url.split_once("&state=").expect("find the state");
    rest.split('&').next().unwrap_or(rest)
}

fn user_of(visitor: &Visitor) -> &User {
    visitor.user.as_ref().expect("get the user")
}

#[tokio::test]
async fn first_sign_in_creates_the_account() {
    let site = site(|_| {}).await;
    let mut claims = claims("7", "Bob@Example.com");
    claims["name"] = json!("Bob");
    claims["groups"] = json!(["staff", "admins"]);
    let first = site.visit(claims.clone()).await;
    let bob = user_of(&first);
    assert_eq!(
        (
            bob.email.as_str(),
            bob.profile.first_name.as_str(),
            bob.verified
        ),
        ("bob@example.com", "Bob", true)
    );
    assert!(
        !bob.admin && !bob.approved,
        "providers cannot approve accounts"
    );
    let session = first.session.as_ref().expect("get the session");
    assert_eq!(
        session.meta().authentication().methods,
        AuthMethods::PROVIDER
    );
    // the address may change
    claims["email"] = json!("bobby@example.com");
    claims["groups"] = json!(["staff"]);
    let second = site.visit(claims).await;
    assert!(user_of(&second).id == bob.id && user_of(&second).groups == ["corp:staff"]);
    let accounts = site
        .identity
        .providers
        .list_provider_accounts(&second)
        .await
        .expect("list the accounts");
    assert!(
        matches!(&accounts[..], [account] if account.label == "Corp" && account.account == "bobby@example.com")
    );
}

#[tokio::test]
async fn answer_is_bound_to_browser_and_sign_in() {
    let site = site(|_| {}).await;
    let visitor = Visitor::default();
    let redirect = site.begin().await;
    let other = site.begin().await;
    let answer = site
        .provider
        .authorize(&redirect.url, claims("7", "bob@example.com"));
    let client = client();
    let finish = async |state_cookie: &str, state: &str, iss: Option<&str>| {
        let callback = ProviderCallback {
            state_cookie,
            state,
            code: &answer.code,
            error: "",
            iss,
            invitation: None,
        };
        site.identity
            .providers
            .finish_provider_sign_in(
                "corp",
                callback,
                Browser {
                    visitor: &visitor,
                    client: &client,
                },
            )
            .await
    };
    for (cookie, state) in [
        ("", &*answer.state),
        (&*other.state_cookie, &*answer.state),
        (&*redirect.state_cookie, ""),
        ("x", ""),
    ] {
        let refused = finish(cookie, state, None).await;
        assert!(matches!(refused, Err(Error::BadRequest(_))), "{refused:?}");
    }
    let refused = finish(
        &redirect.state_cookie,
        &answer.state,
        Some("https://other.example"),
    )
    .await;
    assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
    let issuer = Some(site.provider.server.url.as_str());
    finish(&redirect.state_cookie, &answer.state, issuer)
        .await
        .expect("use the answer");
    let repeated = finish(&redirect.state_cookie, &answer.state, None).await;
    assert!(matches!(repeated, Err(Error::Forbidden(_))), "{repeated:?}");
}

#[tokio::test]
async fn invalid_id_tokens_are_refused() {
    let site = site(|_| {}).await;
    for (name, value) in [
        ("nonce", json!("another")),
        ("aud", json!("another")),
        ("azp", json!("another")),
        ("iss", json!("https://other.example")),
        ("exp", json!(1)),
        ("sub", json!("")),
    ] {
        let mut claims = claims("7", "bob@example.com");
        claims[name] = value;
        let refused = site.sign_in(claims).await;
        assert!(
            matches!(refused, Err(Error::Forbidden(_))),
            "{name}: {refused:?}"
        );
    }
    let redirect = site.begin().await;
    // an attacker removes or replaces the challenge
    let url = redirect.url.replace("code_challenge=", "code_challenge=x");
    let answer = site
        .provider
        .authorize(&url, claims("7", "bob@example.com"));
    let callback = ProviderCallback {
        state_cookie: &redirect.state_cookie,
        state: &answer.state,
        code: &answer.code,
        error: "",
        iss: None,
        invitation: None,
    };
    let browser = Browser {
        visitor: &Visitor::default(),
        client: &client(),
    };
    let refused = site
        .identity
        .providers
        .finish_provider_sign_in("corp", callback, browser)
        .await;
    assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
}

#[tokio::test]
async fn known_address_needs_one_other_sign_in() {
    let site = site(|_| {}).await;
    let identity = &site.identity;
    let client = client();
    identity
        .administration
        .change_account(ADA, AdminAction::Approve)
        .await
        .expect("approve the account");
    let token = site.offered_link(claims("7", ADA)).await;
    let ada = ada(identity).await;
    let link = identity
        .providers
        .read_provider_link(&token)
        .expect("read the link");
    assert_eq!(
        (link.provider.as_str(), link.account.as_str()),
        ("Corp", ADA)
    );
    let grant = identity
        .providers
        .confirm_provider_link(&ada, &token, &client)
        .await
        .expect("connect the account");
    let ada = visitor_of(identity, &grant).await;
    let repeated = identity
        .providers
        .confirm_provider_link(&ada, &token, &client)
        .await;
    assert!(matches!(repeated, Err(Error::Conflict(_))), "{repeated:?}");
    assert_eq!(
        user_of(&site.visit(claims("7", "new@example.com")).await).id,
        user_of(&ada).id
    );
}

#[tokio::test]
async fn same_subject_at_new_issuer_is_unknown() {
    let mut site = site(|_| {}).await;
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let other = TestProvider::start(site.identity.now()).await;
    let identity = Arc::get_mut(&mut site.identity).expect("change the settings");
    identity.edit_config(|config| config.providers = vec![other.config()]);
    site.provider = other;
    site.offered_link(claims("7", "bob@example.com")).await;
    let eve = site.visit(claims("7", "eve@example.com")).await;
    assert_ne!(user_of(&eve).id, user_of(&bob).id);
}

#[tokio::test]
async fn forged_address_reveals_no_account() {
    let site = site(|config| config.kind = ProviderKind::Microsoft).await;
    let mut results = Vec::new();
    for email in [ADA, "eve@example.com"] {
        let before = site.log.decided_count();
        let token = site.offered_link(claims("7", email)).await;
        results.push((token.len(), site.log.decided_count() - before));
    }
    assert_eq!(
        results[0], results[1],
        "both cause the same writes, and tokens of the same form"
    );
}

#[tokio::test]
async fn own_issuer_links_verified_users_but_no_admins() {
    let site = site(|config| config.trust_email = true).await;
    let identity = &site.identity;
    identity
        .administration
        .change_account(ADA, AdminAction::Approve)
        .await
        .expect("approve the account");
    // a stranger may have signed up with the address
    site.offered_link(claims("7", ADA)).await;
    identity
        .administration
        .change_account(ADA, AdminAction::ApproveAndVerify)
        .await
        .expect("verify the address");
    let ada = site.visit(claims("7", ADA)).await;
    assert_eq!(user_of(&ada).email, ADA);
    identity
        .accounts
        .add_user(
            NewUser {
                admin: true,
                ..bob(String::new())
            },
            &UserEdit::default(),
            Event::PasswordRehashed(""),
        )
        .await
        .expect("create an admin");
    site.offered_link(claims("8", "bob@example.com")).await;
}

#[tokio::test]
async fn provider_does_not_replace_second_factor() {
    let site = site(|_| {}).await;
    let visitor = site.visit(claims("7", "bob@example.com")).await;
    let (mut device, _) = add_second_step(&site.identity, &visitor).await;
    let step = site
        .sign_in(claims("7", "bob@example.com"))
        .await
        .expect("sign in with the provider");
    let ProviderOutcome::SignedIn(SignInStep::SecondFactor(pending), _) = step else {
        panic!("no second step")
    };
    let challenge = site.identity.factors.passkey_request();
    let origin = site.identity.config.load().public_url.to_string();
    let response = device.answer(&challenge.options, &origin);
    let authentication = FactorAuthentication::Passkey {
        state: &challenge.state,
        response: &response,
    };
    let browser = Browser {
        visitor: &Visitor::default(),
        client: &client(),
    };
    let (_, grant) = site
        .identity
        .sign_in
        .finish(&pending.token, authentication, browser)
        .await
        .expect("finish the sign-in");
    let methods = grant.session.meta().authentication().methods;
    assert_eq!(methods, AuthMethods::PROVIDER.with(AuthMethods::PASSKEY));
}

#[tokio::test]
async fn anonymous_requests_cost_one_discovery() {
    let site = site(|_| {}).await;
    let before = site.log.decided_count();
    let redirects = futures_util::future::join_all((0..1_000).map(|_| site.begin())).await;
    assert!(
        redirects
            .iter()
            .all(|redirect| redirect.state_cookie.len() <= limits::SEALED_TOKEN_BYTES_MAX)
    );
    assert_eq!(site.provider.server.take_requests().len(), 1);
    assert_eq!(site.log.decided_count(), before);
    let unknown = site
        .identity
        .providers
        .begin_provider_sign_in("other", "", None)
        .await;
    assert!(
        matches!(unknown, Err(Error::NotFound(ObjectKind::Provider))),
        "{unknown:?}"
    );
    // invented codes are limited, because each causes a request
    let mut requests = 0;
    for redirect in &redirects[..100] {
        let state_cookie = redirect.state_cookie.as_str();
        let state = state_of(redirect);
        let callback = ProviderCallback {
            state_cookie,
            state,
            code: "invented",
            error: "",
            iss: None,
            invitation: None,
        };
        let browser = Browser {
            visitor: &Visitor::default(),
            client: &client(),
        };
        let refused = site
            .identity
            .providers
            .finish_provider_sign_in("corp", callback, browser)
            .await;
        requests += usize::from(matches!(refused, Err(Error::Forbidden(_))));
    }
    assert_eq!(
        requests,
        limits::ADDRESS_PASSWORD_ATTEMPTS.free_attempts as usize
    );
    assert_eq!(site.provider.count_requests("/token"), requests);
}

#[tokio::test]
async fn new_key_is_fetched_at_once() {
    let site = site(|_| {}).await;
    site.visit(claims("7", "bob@example.com")).await;
    assert_eq!(site.provider.count_requests("/keys"), 1);
    site.provider.rotate_key();
    for _ in 0..3 {
        site.visit(claims("7", "bob@example.com")).await;
    }
    assert_eq!(site.provider.count_requests("/keys"), 1);
}

#[tokio::test]
async fn last_way_to_sign_in_stays() {
    let site = site(|_| {}).await;
    let identity = &site.identity;
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let id = identity
        .providers
        .list_provider_accounts(&bob)
        .await
        .expect("list the accounts")
        .remove(0)
        .id;
    let refused = identity
        .providers
        .unlink_provider(&bob, &id, &client())
        .await;
    assert!(matches!(refused, Err(Error::Conflict(_))), "{refused:?}");
    let bob = visitor_of(
        identity,
        &change_password(identity, &bob, "")
            .await
            .expect("set a password"),
    )
    .await;
    let grant = identity
        .providers
        .unlink_provider(&bob, &id, &client())
        .await
        .expect("disconnect the account");
    let bob = visitor_of(identity, &grant).await;
    let again = identity
        .providers
        .unlink_provider(&bob, &id, &client())
        .await;
    assert!(
        matches!(again, Err(Error::NotFound(ObjectKind::ConnectedAccount))),
        "{again:?}"
    );
    // the address is known, but the account is not connected any more
    site.offered_link(claims("7", "bob@example.com")).await;
}

#[tokio::test]
async fn only_the_own_account_is_connected_or_proves() {
    let site = site(|_| {}).await;
    let identity = &site.identity;
    let ada = ada(identity).await;
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let redirect = identity
        .providers
        .begin_provider_sign_in("corp", "", Some(&ada))
        .await
        .expect("begin to connect");
    // the answer arrives in a browser in which someone else is signed in
    let refused = site
        .finish(&redirect, claims("8", "eve@example.com"), &bob)
        .await;
    assert!(matches!(refused, Err(Error::BadRequest(_))), "{refused:?}");
    let outcome = site
        .finish(&redirect, claims("8", "eve@example.com"), &ada)
        .await
        .expect("finish at the provider");
    let ProviderOutcome::ConfirmLink {
        token,
        provider,
        account,
    } = outcome
    else {
        panic!("no confirmation")
    };
    assert_eq!(
        (provider.as_str(), account.as_str()),
        ("Corp", "eve@example.com")
    );
    let refused = identity
        .providers
        .confirm_provider_link(&bob, &token, &client())
        .await;
    assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");

    let prove = async |claims: Value| {
        let redirect = identity
            .providers
            .begin_provider_step_up("corp", "/next", &bob)
            .await
            .expect("begin a proof");
        assert!(redirect.url.contains("prompt=login"), "{}", redirect.url);
        site.finish(&redirect, claims, &bob).await
    };
    let with_time = |subject: &str, age_secs: i64| {
        let mut claims = claims(subject, "bob@example.com");
        claims["auth_time"] = json!(identity.now() / 1_000 - age_secs);
        claims
    };
    let mut without_time = claims("7", "bob@example.com");
    without_time["auth_time"] = json!(null);
    for refused in [with_time("8", 0), with_time("7", 3_600), without_time] {
        let refused = prove(refused).await;
        assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
    }
    prove(with_time("7", 10))
        .await
        .expect("prove again who the user is");
}

#[tokio::test]
async fn closed_sign_up_creates_no_account() {
    let (identity, log) = with_ada().await;
    identity.edit_config(|config| config.users.signup = SignupPolicy::Invite);
    let provider = TestProvider::start(identity.now()).await;
    identity.edit_config(|config| config.providers = vec![provider.config()]);
    let site = Site {
        identity: Arc::new(identity),
        log,
        provider,
    };
    let outcome = site
        .sign_in(claims("7", "bob@example.com"))
        .await
        .expect("sign in at the provider");
    assert!(
        matches!(outcome, ProviderOutcome::SignUpClosed),
        "{outcome:?}"
    );
    assert!(
        site.identity
            .users
            .find_by_email("bob@example.com".into())
            .await
            .expect("look for the user")
            .is_none()
    );
}

#[tokio::test]
async fn missing_claims_come_from_user_info() {
    let site = site(|_| {}).await;
    site.provider.set_userinfo(claims("7", "bob@example.com"));
    assert_eq!(
        user_of(&site.visit(json!({"sub": "7"})).await).email,
        "bob@example.com"
    );
    let refused = site.sign_in(json!({"sub": "8"})).await;
    assert!(matches!(refused, Err(Error::Forbidden(_))), "{refused:?}");
}

#[tokio::test]
async fn github_users_are_known_by_number() {
    let server = TestServer::start(|request| {
        let answer = match request.target.as_str() {
            "/login/oauth/access_token" => json!({"access_token": "t", "scope": "user:email"}),
            "/api/v3/user" => {
                json!({"id": 42, "login": "bob", "name": null, "email": "eve@example.com"})
            }
            "/api/v3/user/emails?per_page=100&page=1" => json!([
                {"email": "old@example.com", "primary": false, "verified": true},
                {"email": "bob@example.com", "primary": true, "verified": true},
            ]),
            _ => json!({}),
        };
        (200, answer.to_string())
    })
    .await;
    let site =
        site(|config| (config.kind, config.issuer) = (ProviderKind::Github, server.url.clone()))
            .await;
    let redirect = site.begin().await;
    assert!(
        redirect
            .url
            .starts_with(&format!("{}/login/oauth/authorize?", server.url))
    );
    let issuer = format!("{}/login/oauth", server.url);
    let state_cookie = redirect.state_cookie.as_str();
    let state = state_of(&redirect);
    let callback = ProviderCallback {
        state_cookie,
        state,
        code: "c",
        error: "",
        iss: Some(issuer.as_str()),
        invitation: None,
    };
    let browser = Browser {
        visitor: &Visitor::default(),
        client: &client(),
    };
    let outcome = site
        .identity
        .providers
        .finish_provider_sign_in("corp", callback, browser)
        .await
        .expect("sign in");
    let ProviderOutcome::SignedIn(SignInStep::SignedIn(bob, _), _) = outcome else {
        panic!("not signed in")
    };
    assert_eq!(bob.email, "bob@example.com");
    let find = site
        .identity
        .users
        .query(move |users| users.provider_account(&server.url, "42"));
    assert_eq!(
        find.await
            .expect("read the account")
            .expect("find the account")
            .user,
        bob.id
    );
}

/// An app that may read tokens, or not.
fn app(may_read_tokens: bool) -> AppRecord {
    let oauth = Some(Framed(OauthClient {
        may_read_tokens,
        ..OauthClient::default()
    }));
    let name = "calendar".to_owned();
    AppRecord {
        name,
        keys: "".into(),
        digest: [0; 32],
        may_sign_in: false,
        share: 0,
        created_at: 0,
        oauth,
        previous_digest: None,
    }
}

#[tokio::test]
async fn services_read_a_fresh_token_of_the_session() {
    let site = site(|config| config.keep_tokens = true).await;
    let identity = &site.identity;
    assert!(site.begin().await.url.contains("offline_access"));
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let read = async || {
        identity
            .provider_tokens
            .provider_token(&app(true), &bob)
            .await
            .map(|token| token.access_token)
    };
    let first = read().await.expect("read the token");
    assert_eq!(read().await.expect("read the token again"), first);
    assert!(matches!(
        identity
            .provider_tokens
            .provider_token(&app(false), &bob)
            .await,
        Err(Error::Forbidden(_))
    ));
    let ada = ada(identity).await;
    assert!(matches!(
        identity
            .provider_tokens
            .provider_token(&app(true), &ada)
            .await,
        Err(Error::NotFound(ObjectKind::ProviderToken))
    ));

    site.provider.set_token_lifetime(30);
    let bob = site.visit(claims("7", "bob@example.com")).await;
    site.provider.set_token_lifetime(3_600);
    site.provider.server.take_requests();
    // only one of them may use the refresh token
    let app = app(true);
    let tokens = futures_util::future::join_all(
        (0..5).map(|_| identity.provider_tokens.provider_token(&app, &bob)),
    )
    .await;
    let tokens: Vec<String> = tokens
        .into_iter()
        .map(|token| token.expect("read the token").access_token)
        .collect();
    assert!(
        tokens
            .iter()
            .all(|token| *token == tokens[0] && *token != first),
        "{tokens:?}"
    );
    assert_eq!(site.provider.count_requests("/token"), 1);
}

#[tokio::test]
async fn kept_tokens_end_with_session_or_consent() {
    let site = site(|config| config.keep_tokens = true).await;
    let identity = &site.identity;
    let count = || {
        identity
            .replica
            .state
            .generation()
            .entries
            .grants_with_prefix("token:")
            .len()
    };
    site.provider.set_token_lifetime(30);
    let bob = site.visit(claims("7", "bob@example.com")).await;
    assert_eq!(count(), 1);
    site.provider.withdraw_consent();
    let refused = identity
        .provider_tokens
        .provider_token(&app(true), &bob)
        .await
        .map(|_| ());
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::ProviderToken))),
        "{refused:?}"
    );
    assert_eq!(count(), 0);
    let bob = site.visit(claims("7", "bob@example.com")).await;
    identity
        .provider_tokens
        .remove_tokens_of_ended_sessions()
        .await
        .expect("remove the tokens");
    assert_eq!(count(), 1);
    identity.sessions.sign_out(&bob).await.expect("sign out");
    // a service may have asked just before
    let refused = identity
        .provider_tokens
        .provider_token(&app(true), &bob)
        .await
        .map(|_| ());
    assert!(
        matches!(refused, Err(Error::NotFound(ObjectKind::ProviderToken))),
        "{refused:?}"
    );
    site.log.advance(60_000);
    identity
        .provider_tokens
        .remove_tokens_of_ended_sessions()
        .await
        .expect("remove the tokens");
    assert_eq!(count(), 0);
}

#[tokio::test]
async fn leader_that_stood_still_removes_no_tokens() {
    let site = site(|config| config.keep_tokens = true).await;
    let bob = site.visit(claims("7", "bob@example.com")).await;
    let (_, session) = bob.require_signed_in().expect("get the session");
    // meanwhile, another node leads, and Bob goes on working
    site.log.advance(50 * 60_000);
    site.log.miss(&Op::TouchSessions(vec![session.key.clone()]));
    site.log.advance(20 * 60_000);
    site.identity
        .provider_tokens
        .remove_tokens_of_ended_sessions()
        .await
        .expect("remove the tokens");
    assert_eq!(
        site.identity
            .replica
            .state
            .generation()
            .entries
            .grants_with_prefix("token:")
            .len(),
        1
    );
}
