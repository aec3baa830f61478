//! Tokens: what an app gets for a code, how long that is valid, and what a thief can do with it.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use sojourn_base::limits;
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::state::Key;

use super::*;

impl Site {
    /// Sends a request of `wiki` to the token endpoint. Returns the code of a refusal.
    pub async fn exchange(&self, fields: &[(&str, &str)]) -> Result<TokenResponse, &'static str> {
        let basic = (!self.secret.is_empty()).then_some(("wiki", self.secret.as_str()));
        let fields = to_fields(&[fields, &[("client_id", "wiki")]].concat());
        let request = ClientRequest {
            basic,
            fields: &fields,
            client: &client(),
        };
        self.identity
            .oauth
            .exchange_token(request)
            .await
            .map_err(|error| match error {
                OauthError::Refused { code, .. } => code,
                OauthError::Failed(error) => panic!("{error}"),
            })
    }

    pub async fn redeem(&self, code: &str) -> Result<TokenResponse, &'static str> {
        self.exchange(&[
            ("grant_type", "authorization_code"),
            ("code", code),
            ("redirect_uri", CALLBACK),
        ])
        .await
    }

    async fn redeem_with_verifier(
        &self,
        code: &str,
        verifier: &str,
    ) -> Result<TokenResponse, &'static str> {
        let grant_type = ("grant_type", "authorization_code");
        self.exchange(&[
            grant_type,
            ("code", code),
            ("redirect_uri", CALLBACK),
            ("code_verifier", verifier),
        ])
        .await
    }

    pub async fn refresh(&self, token: &str) -> Result<TokenResponse, &'static str> {
        self.exchange(&[("grant_type", "refresh_token"), ("refresh_token", token)])
            .await
    }

    /// Whether an access token still reveals who the user is.
    pub async fn is_valid(&self, tokens: &TokenResponse) -> bool {
        self.identity
            .oauth
            .userinfo(&tokens.access_token)
            .await
            .is_ok()
    }
}

fn read_claims(id_token: &str) -> Value {
    let claims = id_token.split('.').nth(1).expect("find the claims");
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims).expect("decode the claims"))
        .expect("parse the claims")
}

#[tokio::test]
async fn code_becomes_tokens_for_the_user() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let (user, session) = ada.require_account_cookie().expect("get the user");
    let tokens = site
        .redeem(&site.code(&[("nonce", "n1")], &ada).await)
        .await
        .expect("redeem the code");
    assert_eq!(
        (tokens.token_type, tokens.scope.as_str()),
        ("Bearer", "openid profile email")
    );
    let claims = read_claims(tokens.id_token.as_ref().expect("get an ID token"));
    let now = site.identity.now() / 1_000;
    for (name, expected) in [
        ("iss", json!(site.identity.oauth.issuer())),
        ("aud", json!("wiki")),
        ("sub", json!(user.id)),
        ("nonce", json!("n1")),
        ("sid", json!(session.handle())),
        ("iat", json!(now)),
        ("exp", json!(now + 3_600)),
        ("auth_time", json!(now)),
        ("acr", json!("1")),
        ("amr", json!(["pwd"])),
        ("name", json!("Ada Stout")),
    ] {
        assert_eq!(claims[name], expected, "{name}");
    }
    let userinfo = site
        .identity
        .oauth
        .userinfo(&tokens.access_token)
        .await
        .expect("read the claims");
    assert_eq!(
        (&userinfo["sub"], &userinfo["email"]),
        (&json!(user.id), &json!(ADA))
    );
}

#[tokio::test]
async fn second_use_of_a_code_ends_its_tokens() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let code = site.code(&[], &ada).await;
    let other = site.code(&[], &ada).await;
    let others = site.redeem(&other).await.expect("redeem another code");
    let tokens = site.redeem(&code).await.expect("redeem the code");
    assert!(site.is_valid(&tokens).await);
    assert_eq!(site.redeem(&code).await.map(|_| ()), Err("invalid_grant"));
    assert!(!site.is_valid(&tokens).await);
    assert_eq!(
        site.refresh(&tokens.refresh_token).await.map(|_| ()),
        Err("invalid_grant")
    );
    assert!(
        site.is_valid(&others).await,
        "another sign-in to the app remains"
    );
}

/// The session keeps its id here.
#[tokio::test]
async fn code_ends_when_other_sessions_end() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let (user, session) = ada.require_account_cookie().expect("get the session");
    let code = site.code(&[], &ada).await;
    site.log.advance(1);
    site.identity
        .sessions
        .end_sessions_of(user, Some(session))
        .await
        .expect("end the other sessions");
    assert_eq!(site.redeem(&code).await.map(|_| ()), Err("invalid_grant"));
    site.redeem(&site.code(&[], &ada).await)
        .await
        .expect("redeem a code from directly afterwards");
}

#[tokio::test]
async fn tokens_outlive_a_deadline_during_the_renewal_of_their_session() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let session = ada.session.as_ref().expect("get the session");
    site.log
        .advance(session.entry.deadline() - site.identity.now() - 1);
    let code = site.code(&[], &ada).await;
    let tokens = site.redeem(&code).await.expect("redeem the code");
    let renewal = sojourn_store::decide::Op::TouchSessions(vec![session.key.clone()]);
    site.log.commit_late(&renewal);
    site.log.advance(2);
    assert!(site.is_valid(&tokens).await);
}

#[tokio::test]
async fn code_is_valid_for_its_own_request_only() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let plain = site.code(&[], &ada).await;
    let protected = site.code(&PKCE, &ada).await;
    let grant_type = ("grant_type", "authorization_code");
    let other_uri = ("redirect_uri", "https://wiki.example.com/other");
    assert_eq!(
        site.exchange(&[grant_type, ("code", &plain), other_uri])
            .await
            .map(|_| ()),
        Err("invalid_grant")
    );
    // a verifier without a challenge: an attacker has removed it from the request
    assert_eq!(
        site.redeem_with_verifier(&plain, VERIFIER)
            .await
            .map(|_| ()),
        Err("invalid_grant")
    );
    assert_eq!(
        site.redeem(&protected).await.map(|_| ()),
        Err("invalid_grant")
    );
    assert_eq!(
        site.redeem_with_verifier(&protected, &VERIFIER[1..])
            .await
            .map(|_| ()),
        Err("invalid_grant")
    );
    assert!(
        site.redeem_with_verifier(&protected, VERIFIER)
            .await
            .is_ok()
    );
    site.log.advance(60_000);
    assert_eq!(
        site.redeem(&plain).await.map(|_| ()),
        Err("invalid_grant"),
        "the code has expired"
    );
    let unknown = site.exchange(&[("grant_type", "password")]).await;
    assert_eq!(unknown.map(|_| ()), Err("unsupported_grant_type"));
}

#[tokio::test]
async fn apps_cannot_use_codes_of_others() {
    let site = Site::new(registration()).await;
    let app = AppRegistration {
        name: "blog".into(),
        prefix: String::new(),
        may_sign_in: false,
        share: 50,
        oauth: None,
    };
    let (_, secret) = site
        .identity
        .apps
        .add_app(AppRegistration {
            oauth: Some(registration()),
            ..app
        })
        .await
        .expect("add another app");
    site.identity.allow_everyone_at("blog");
    let code = site.code(&[], &site.sign_in(ADA).await).await;
    let fields = to_fields(&[
        ("grant_type", "authorization_code"),
        ("code", &code),
        ("redirect_uri", CALLBACK),
    ]);
    let request = ClientRequest {
        basic: Some(("blog", &secret)),
        fields: &fields,
        client: &client(),
    };
    let refused = site.identity.oauth.exchange_token(request).await;
    assert!(
        matches!(
            refused,
            Err(OauthError::Refused {
                code: "invalid_grant",
                ..
            })
        ),
        "{refused:?}"
    );
    assert!(
        site.redeem(&code).await.is_ok(),
        "the code remains valid for its own app"
    );
}

#[tokio::test]
async fn refresh_token_of_public_app_rotates() {
    let site = Site::new(OauthDetails {
        public: true,
        ..registration()
    })
    .await;
    let ada = site.sign_in(ADA).await;
    let code = site.code(&PKCE, &ada).await;
    let first = site
        .redeem_with_verifier(&code, VERIFIER)
        .await
        .expect("redeem the code")
        .refresh_token;
    let second = site
        .refresh(&first)
        .await
        .expect("refresh the tokens")
        .refresh_token;
    assert_ne!(first, second);
    let repeated = site
        .refresh(&first)
        .await
        .expect("repeat the refresh after a lost answer");
    assert_eq!(repeated.refresh_token, second);
    let third = site
        .refresh(&second)
        .await
        .expect("refresh the tokens again");
    site.log.advance(60_000);
    assert_eq!(
        site.refresh(&second).await.map(|_| ()),
        Err("invalid_grant"),
        "a replaced token was used"
    );
    assert!(
        !site.is_valid(&third).await,
        "the server cannot distinguish the app from a thief"
    );
    assert_eq!(
        site.refresh(&third.refresh_token).await.map(|_| ()),
        Err("invalid_grant")
    );
}

#[tokio::test]
async fn long_chain_keeps_its_grace() {
    let site = Site::new(OauthDetails {
        public: true,
        ..registration()
    })
    .await;
    let code = site.code(&PKCE, &site.sign_in(ADA).await).await;
    let tokens = site.redeem_with_verifier(&code, VERIFIER).await;
    let first = tokens.expect("redeem the code").refresh_token;
    let mut newest = first.clone();
    for _ in 0..2 * limits::openid::REFRESH_ROTATIONS_MAX {
        let tokens = site.refresh(&newest).await;
        newest = tokens.expect("refresh the tokens").refresh_token;
    }
    let late = site.refresh(&first).await.map(|it| it.refresh_token);
    assert_eq!(late.ok(), Some(newest));
}

#[tokio::test]
async fn refused_refresh_replaces_no_token() {
    let site = Site::new(OauthDetails {
        public: true,
        ..registration()
    })
    .await;
    let code = site.code(&PKCE, &site.sign_in(ADA).await).await;
    let first = site
        .redeem_with_verifier(&code, VERIFIER)
        .await
        .expect("redeem the code")
        .refresh_token;
    let refresh = [
        ("grant_type", "refresh_token"),
        ("refresh_token", first.as_str()),
    ];
    let refused = site
        .exchange(&[refresh[0], refresh[1], ("scope", "openid groups")])
        .await;
    assert_eq!(refused.map(|_| ()), Err("invalid_scope"));
    site.log.advance(60_000);
    site.refresh(&first)
        .await
        .expect("use the same token later");
}

#[tokio::test]
async fn parallel_refreshes_get_the_same_token() {
    let site = Site::new(OauthDetails {
        public: true,
        ..registration()
    })
    .await;
    let code = site.code(&PKCE, &site.sign_in(ADA).await).await;
    let first = site
        .redeem_with_verifier(&code, VERIFIER)
        .await
        .expect("redeem the code")
        .refresh_token;
    let (a, b) = tokio::join!(site.refresh(&first), site.refresh(&first));
    let a = a.expect("refresh the tokens");
    let b = b.expect("refresh the tokens");
    assert_eq!(a.refresh_token, b.refresh_token);
    assert!(site.is_valid(&a).await && site.is_valid(&b).await);
}

#[tokio::test]
async fn app_with_a_secret_keeps_its_refresh_token() {
    let site = Site::new(registration()).await;
    let tokens = site
        .redeem(&site.code(&[], &site.sign_in(ADA).await).await)
        .await
        .expect("redeem the code");
    let decided = site.log.decided_count();
    let refreshed = site
        .refresh(&tokens.refresh_token)
        .await
        .expect("refresh the tokens");
    assert_eq!(
        (refreshed.refresh_token.as_str(), refreshed.scope),
        (tokens.refresh_token.as_str(), tokens.scope)
    );
    assert_eq!(
        site.log.decided_count(),
        decided,
        "a refresh writes nothing"
    );
    let refresh = ("refresh_token", tokens.refresh_token.as_str());
    let less = site
        .exchange(&[
            ("grant_type", "refresh_token"),
            refresh,
            ("scope", "openid"),
        ])
        .await;
    assert_eq!(less.expect("ask for fewer scopes").scope, "openid");
    let more = site
        .exchange(&[
            ("grant_type", "refresh_token"),
            refresh,
            ("scope", "openid groups"),
        ])
        .await;
    assert_eq!(more.map(|_| ()), Err("invalid_scope"));
}

#[tokio::test]
async fn tokens_end_with_the_session_unless_offline() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let plain = site
        .redeem(&site.code(&[], &ada).await)
        .await
        .expect("redeem the code");
    let offline = site.code(&[("scope", "openid offline_access")], &ada).await;
    let offline = site.redeem(&offline).await.expect("redeem the code");
    site.identity
        .sessions
        .sign_out(&ada)
        .await
        .expect("sign out");
    assert!(!site.is_valid(&plain).await && site.is_valid(&offline).await);
    assert_eq!(
        site.refresh(&plain.refresh_token).await.map(|_| ()),
        Err("invalid_grant")
    );
    site.log.advance(80 * 86_400_000);
    let refreshed = site
        .refresh(&offline.refresh_token)
        .await
        .expect("refresh without a session");
    site.log.advance(80 * 86_400_000);
    site.refresh(&refreshed.refresh_token)
        .await
        .expect("refresh what was renewed");
    let (user, _) = ada.require_account_cookie().expect("get the user");
    site.identity
        .sessions
        .end_sessions_of(user, None)
        .await
        .expect("raise the epoch");
    assert_eq!(
        site.refresh(&offline.refresh_token).await.map(|_| ()),
        Err("invalid_grant")
    );
}

#[tokio::test]
async fn unused_offline_access_ends_after_90_days() {
    let site = Site::new(registration()).await;
    let code = site
        .code(
            &[("scope", "openid offline_access")],
            &site.sign_in(ADA).await,
        )
        .await;
    let tokens = site.redeem(&code).await.expect("redeem the code");
    for (days, expected) in [(89, Ok(())), (91, Err("invalid_grant"))] {
        site.log.advance(days * 86_400_000);
        assert_eq!(
            site.refresh(&tokens.refresh_token).await.map(|_| ()),
            expected,
            "{days} days"
        );
    }
}

#[tokio::test]
async fn access_tokens_work_for_userinfo_only() {
    let site = Site::new(registration()).await;
    let tokens = site
        .redeem(&site.code(&[], &site.sign_in(ADA).await).await)
        .await
        .expect("redeem the code");
    for token in [
        &tokens.access_token,
        &tokens.refresh_token,
        tokens.id_token.as_ref().expect("get an ID token"),
    ] {
        let found = site
            .identity
            .tokens
            .authenticate_token(token)
            .await
            .expect("look the token up");
        assert!(found.is_none(), "no service behind a proxy accepts it");
    }
    let introspect = async |token: &str| {
        let found = site
            .identity
            .oauth
            .introspect("wiki", &site.secret, token, "", &client())
            .await;
        found
            .expect("introspect the token")
            .and_then(|holder| match holder {
                crate::TokenHolder::User(result) => result.app,
                crate::TokenHolder::Machine(_) => panic!("the token is a user's"),
            })
    };
    let info = introspect(&tokens.access_token)
        .await
        .expect("find the token");
    assert_eq!(
        (info.client_id.as_str(), info.scopes),
        ("wiki", vec!["openid", "profile", "email"])
    );
    assert!(introspect(&tokens.refresh_token).await.is_none());
    site.log.advance(3_600_000);
    assert!(
        !site.is_valid(&tokens).await,
        "the access token has expired"
    );
}

#[tokio::test]
async fn new_app_gets_no_grants_of_its_namesake() {
    let site = Site::new(registration()).await;
    let tokens = site
        .redeem(&site.code(&[], &site.sign_in(ADA).await).await)
        .await
        .expect("redeem the code");
    site.identity
        .apps
        .remove_app("wiki")
        .await
        .expect("remove the app");
    assert!(!site.is_valid(&tokens).await);
    site.log.advance(1);
    let app = AppRegistration {
        name: "wiki".into(),
        prefix: String::new(),
        may_sign_in: false,
        share: 50,
        oauth: None,
    };
    let (_, secret) = site
        .identity
        .apps
        .add_app(AppRegistration {
            oauth: Some(registration()),
            ..app
        })
        .await
        .expect("add another app");
    assert!(!site.is_valid(&tokens).await);
    let site = Site { secret, ..site };
    assert_eq!(
        site.refresh(&tokens.refresh_token).await.map(|_| ()),
        Err("invalid_grant")
    );
}

#[tokio::test]
async fn revoked_token_ends_its_grant() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    for is_refresh in [true, false] {
        let tokens = site
            .redeem(&site.code(&[], &ada).await)
            .await
            .expect("redeem the code");
        let revoke = async |token: &str| {
            let fields = to_fields(&[("token", token)]);
            let basic = Some(("wiki", site.secret.as_str()));
            site.identity
                .oauth
                .revoke_app_token(ClientRequest {
                    basic,
                    fields: &fields,
                    client: &client(),
                })
                .await
        };
        revoke("unknown").await.expect("ignore an unknown token");
        assert!(site.is_valid(&tokens).await);
        revoke(if is_refresh {
            &tokens.refresh_token
        } else {
            &tokens.access_token
        })
        .await
        .expect("revoke the token");
        assert!(!site.is_valid(&tokens).await);
    }
}

#[tokio::test]
async fn users_with_similar_ids_share_no_grants() {
    let site = Site::new(registration()).await;
    let mut signed_in = Vec::new();
    for (id, email) in [("7", "bob@example.com"), ("7:1", "eve@example.com")] {
        site.identity.import_for_tests(id, email).await;
        site.identity
            .administration
            .set_account_password(email, PASSWORD)
            .await
            .expect("set the password");
        let visitor = site.sign_in(email).await;
        let tokens = site
            .redeem(&site.code(&[], &visitor).await)
            .await
            .expect("redeem the code");
        signed_in.push((visitor, tokens));
    }
    let [(bob, _), (_, tokens_of_eve)] = &signed_in[..] else {
        panic!("two users are signed in")
    };
    site.identity
        .oauth
        .disconnect_app(bob, "wiki")
        .await
        .expect("disconnect the app");
    assert!(site.is_valid(tokens_of_eve).await);
}

#[tokio::test]
async fn repeated_sign_ins_replace_old_grants() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let mut all = Vec::new();
    for _ in 0..limits::openid::GRANTS_PER_SESSION_MAX + 2 {
        site.log.advance(1);
        all.push(
            site.redeem(&site.code(&[], &ada).await)
                .await
                .expect("redeem the code"),
        );
    }
    let (user, _) = ada.require_account_cookie().expect("get the user");
    assert_eq!(
        site.identity.oauth.grants_of(&user.id).len(),
        limits::openid::GRANTS_PER_SESSION_MAX
    );
    assert!(!site.is_valid(&all[1]).await && site.is_valid(&all[2]).await);
}

#[tokio::test]
async fn token_of_key_replaced_meanwhile_is_refused() {
    let site = Site::new(registration()).await;
    let ada = site.sign_in(ADA).await;
    let code = site.code(&[], &ada).await;
    let tokens = site.redeem(&code).await.expect("redeem the code");
    let salt_of_keys = Key::epoch("invitation:");
    for (key, is_valid) in [(Key::setting("greeting"), true), (salt_of_keys, false)] {
        site.log.miss(&Op::CompareAndSet(CompareAndSet {
            key,
            expected: None,
            value: Some(vec![7; 8].into()),
        }));
        assert_eq!(site.is_valid(&tokens).await, is_valid);
    }
}
