//! App attacks: what thieves of codes, tokens and cookies try, and apps that want more than they
//! may have.

use futures_util::future::join_all;
use reqwest::{Method, StatusCode};
use serde_json::json;
use sojourn_control::UserRequest;
use sojourn_control::protocol::OauthDetails;

use super::node;
use crate::fixtures::openid::client::{CALLBACK, CHALLENGE, TestApp, VERIFIER};
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::fixtures::processes::signed_up;
use crate::harness::program::NodeSetup;
use crate::harness::{TestBrowser, TestCluster, TestNode, body, eventually};
use crate::sessions::clocks::compare_clocks;

const BOB: &str = "bob@example.com";
const HOUR_MS: i64 = 3_600_000;

/// An app without a secret, such as a program in the browser.
async fn public_app(node: &TestNode) -> TestApp {
    TestApp::with(
        node,
        "notes",
        OauthDetails {
            public: true,
            ..OauthDetails::default()
        },
    )
    .await
}

async fn check_access(browser: &TestBrowser, token: &str) -> StatusCode {
    let request = browser
        .request(Method::GET, "/api/authz/forward-auth")
        .bearer_auth(token);
    let request = request
        .header("x-forwarded-method", "GET")
        .header("x-forwarded-proto", "https");
    let request = request
        .header("x-forwarded-host", "wiki.example.com")
        .header("x-forwarded-uri", "/");
    request.send().await.expect("send the request").status()
}

/// Apps on the same domain receive the session cookie.
#[tokio::test]
async fn shared_cookie_opens_no_other_app() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut thief = node.person_again(ADA).await;
    thief.cookies.retain(|(name, _)| name == "sojourn");
    assert!(thief.is_signed_in().await);
    let response = thief.get(&app.request_path(&[])).await;
    let page = response.headers()["location"]
        .to_str()
        .expect("read the address");
    assert!(page.starts_with("/login?"), "{page}");
    assert_eq!(
        app.authorize(&mut thief, &[("prompt", "none")])
            .await
            .error(),
        "login_required"
    );
}

#[tokio::test]
async fn code_is_redeemed_once_on_three_nodes() {
    let cluster = TestCluster::with(3, &[("public_url", PUBLIC_URL)]).await;
    cluster.nodes[0].add_account(ADA).await;
    let app = TestApp::add(&cluster.nodes[0], "wiki").await;
    let mut ada = cluster.nodes[1].visitor();
    for _ in 0..5 {
        let arrival = app.authorize(&mut ada, &[]).await;
        let redemptions = cluster.nodes.iter().map(|node| {
            let app = app.at_url(&node.url);
            let code = arrival.code();
            async move { app.redeem(code, &[]).await }
        });
        let mut tokens = Vec::new();
        for response in join_all(redemptions).await {
            match response.status() {
                StatusCode::OK => tokens.push(body(response).await),
                status => assert_eq!(status, StatusCode::BAD_REQUEST),
            }
        }
        assert_eq!(tokens.len(), 1, "how many nodes have accepted the code");
        // one of the two others may be a thief
        let is_ended = async || app.userinfo(&tokens[0]).await.status() == StatusCode::UNAUTHORIZED;
        eventually("the tokens are invalid", is_ended).await;
    }
}

#[tokio::test]
async fn app_token_opens_nothing_else() {
    let node = TestNode::with(&[
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.0/8"),
    ])
    .await;
    node.add_account(ADA).await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    for name in ["access_token", "refresh_token", "id_token"] {
        let token = tokens[name].as_str().expect("read a token");
        let stranger = node.visitor();
        assert_eq!(
            check_access(&stranger, token).await,
            StatusCode::UNAUTHORIZED,
            "{name}"
        );
        for path in [
            "/profile",
            "/api/v1/account",
            "/api/v1/sessions",
            "/api/v1/tokens",
        ] {
            let response = stranger
                .request(Method::GET, path)
                .bearer_auth(token)
                .send()
                .await;
            assert_eq!(
                response.expect("send the request").status(),
                StatusCode::UNAUTHORIZED,
                "{name} {path}"
            );
        }
        if name != "access_token" {
            let response = app.userinfo(&json!({"access_token": token})).await;
            assert_eq!(response.status(), StatusCode::UNAUTHORIZED, "{name}");
        }
    }
    let token = tokens["access_token"].as_str().expect("read a token");
    let described = body(app.send("/oauth/introspect", &[("token", token)]).await).await;
    assert_eq!(
        (&described["active"], &described["client_id"]),
        (&json!(true), &json!("wiki"))
    );
    for name in ["email", "username"] {
        assert!(described[name].is_null(), "the scope openid reveals {name}");
    }
    // a personal token of Ada is no access token of an app
    let created = body(ada.post("/api/v1/tokens", &json!({"name": "x"})).await).await;
    let response = app
        .userinfo(&json!({"access_token": created["token"]}))
        .await;
    assert_eq!(response.status(), StatusCode::UNAUTHORIZED);
}

/// An app may pass an access token with fewer scopes on to another service.
#[tokio::test]
async fn refreshed_token_reveals_only_its_scopes() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let arrival = app
        .authorize(&mut node.visitor(), &[("scope", "openid email")])
        .await;
    let tokens = body(app.redeem(arrival.code(), &[]).await).await;
    let info = body(app.userinfo(&tokens).await).await;
    assert_eq!(info["email"], ADA);
    let token = tokens["refresh_token"]
        .as_str()
        .expect("read the refresh token");
    let refresh_with_scope = async |scope: &str| {
        let fields = [
            ("grant_type", "refresh_token"),
            ("refresh_token", token),
            ("scope", scope),
        ];
        body(app.send("/oauth/token", &fields).await).await
    };
    let narrow = refresh_with_scope("openid").await;
    assert_eq!(
        body(app.userinfo(&narrow).await).await,
        json!({"sub": info["sub"]})
    );
    let refused = app.userinfo(&refresh_with_scope("email").await).await;
    assert_eq!(refused.status(), StatusCode::FORBIDDEN);
    assert_eq!(body(refused).await["error"], "insufficient_scope");
}

#[tokio::test]
async fn access_rules_hold_for_apps() {
    let node = TestNode::with(&[("public_url", PUBLIC_URL)]).await;
    let app =
        TestApp::by_command(&node, "wiki", &["--callback", CALLBACK, "--allow", "staff"]).await;
    let mut bob = node.person(BOB).await;
    let ask = async |request| node.ask(request).await.expect("change the account");
    let groups = |names: &[&str]| {
        let groups = names.iter().map(|name| (*name).to_owned()).collect();
        UserRequest::Groups {
            email: BOB.into(),
            groups,
        }
    };
    for approve in [false, true] {
        if approve {
            ask(UserRequest::Approve {
                email: BOB.into(),
                email_verified: false,
            })
            .await;
        }
        let arrival = app.authorize(&mut bob, &[]).await;
        assert_eq!(
            (arrival.status, arrival.answer.len()),
            (StatusCode::FORBIDDEN, 0)
        );
        assert_eq!(
            app.authorize(&mut bob, &[("prompt", "none")]).await.error(),
            "access_denied"
        );
        let (_, page) = bob.page(&app.request_path(&[])).await;
        assert!(
            page.contains("id=\"sign-out\""),
            "he may use another account"
        );
    }
    ask(groups(&["staff"])).await;
    let tokens = app.sign_in(&mut bob).await;
    assert_eq!(app.userinfo(&tokens).await.status(), StatusCode::OK);
    // he leaves the group, and the app loses its access
    ask(groups(&[])).await;
    assert_eq!(
        app.userinfo(&tokens).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(app.refresh(&tokens).await.status(), StatusCode::BAD_REQUEST);
}

/// An attacker removes the challenge from the request, so that a stolen code is enough.
#[tokio::test]
async fn removed_challenge_is_noticed() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let public = public_app(&node).await;
    let mut ada = node.visitor();
    let verifier = [("code_verifier", VERIFIER)];
    let arrival = app.authorize(&mut ada, &[]).await;
    assert_eq!(
        app.redeem(arrival.code(), &verifier).await.status(),
        StatusCode::BAD_REQUEST
    );
    assert_eq!(
        public.authorize(&mut ada, &[]).await.error(),
        "invalid_request"
    );
    let plain = [
        ("code_challenge", VERIFIER),
        ("code_challenge_method", "plain"),
    ];
    assert_eq!(
        public.authorize(&mut ada, &plain).await.error(),
        "invalid_request"
    );
    for wrong in [
        &[][..],
        &[("code_verifier", "")],
        &[("code_verifier", &VERIFIER[1..])],
    ] {
        let arrival = public.authorize(&mut ada, &CHALLENGE).await;
        assert_eq!(
            public.redeem(arrival.code(), wrong).await.status(),
            StatusCode::BAD_REQUEST,
            "{wrong:?}"
        );
        assert_eq!(
            public.redeem(arrival.code(), &verifier).await.status(),
            StatusCode::OK
        );
    }
}

#[tokio::test]
async fn code_is_bound_to_app_and_callback() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let other = TestApp::add(&node, "shop").await;
    let mut ada = node.visitor();
    let arrival = app.authorize(&mut ada, &[]).await;
    let code = arrival.code();
    assert_eq!(
        other.redeem(code, &[]).await.status(),
        StatusCode::BAD_REQUEST
    );
    let guessed = TestApp {
        secret: "guessed".into(),
        ..app.clone()
    };
    assert_eq!(
        guessed.redeem(code, &[]).await.status(),
        StatusCode::UNAUTHORIZED
    );
    let without_secret = TestApp {
        secret: String::new(),
        ..app.clone()
    };
    assert_eq!(
        without_secret.redeem(code, &[]).await.status(),
        StatusCode::UNAUTHORIZED
    );
    let other_callback = "https://wiki.example.com/other";
    let fields = [
        ("grant_type", "authorization_code"),
        ("code", code),
        ("redirect_uri", other_callback),
    ];
    assert_eq!(
        app.send("/oauth/token", &fields).await.status(),
        StatusCode::BAD_REQUEST
    );
    assert_eq!(
        app.redeem(code, &[]).await.status(),
        StatusCode::OK,
        "the attempts used the code up"
    );
    let late = app.authorize(&mut ada, &[]).await;
    node.pass(61);
    assert_eq!(
        app.redeem(late.code(), &[]).await.status(),
        StatusCode::BAD_REQUEST,
        "the code is too old"
    );
}

#[tokio::test]
async fn browser_returns_to_registered_urls_only() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.person_again(ADA).await;
    for url in [
        "https://wiki.example.com/callback/",
        "https://wiki.example.com/callback?x=1",
        "https://wiki.example.com/callback#x",
        "https://wiki.example.com/callback/../other",
        "https://wiki.example.com:443/callback",
        "https://WIKI.example.com/callback",
        "http://wiki.example.com/callback",
        "https://wiki.example.com.evil.example/callback",
        "https://wiki.example.com@evil.example/callback",
        "//wiki.example.com/callback",
        "javascript:alert(1)",
    ] {
        let arrival = app.authorize(&mut ada, &[("redirect_uri", url)]).await;
        assert_eq!(
            (arrival.status, arrival.answer.len()),
            (StatusCode::BAD_REQUEST, 0),
            "{url}"
        );
    }
    let missing = app.request_path(&[]).replace("redirect_uri", "other");
    assert_eq!(ada.get(&missing).await.status(), StatusCode::BAD_REQUEST);
    // two values could be understood in two ways
    let twice = format!(
        "{}&redirect_uri=https://evil.example/",
        app.request_path(&[])
    );
    assert_eq!(ada.get(&twice).await.status(), StatusCode::BAD_REQUEST);
    assert!(
        app.authorize(&mut ada, &[("redirect_uri", CALLBACK)])
            .await
            .answer
            .contains_key("code")
    );
}

#[tokio::test]
async fn repeated_refresh_gets_the_same_token() {
    let cluster = TestCluster::with(3, &[("public_url", PUBLIC_URL)]).await;
    cluster.nodes[0].add_account(ADA).await;
    let app = public_app(&cluster.nodes[0]).await;
    let first = app.sign_in(&mut cluster.nodes[0].visitor()).await;
    let refreshes = cluster.nodes.iter().map(|node| {
        let app = app.at_url(&node.url);
        let first = &first;
        async move { app.refresh(first).await }
    });
    let mut second = Vec::new();
    for response in join_all(refreshes).await {
        assert_eq!(response.status(), StatusCode::OK);
        second.push(body(response).await);
    }
    // the answer was lost, and the app tries again a moment later
    cluster.pass(50_000);
    second.push(body(app.refresh(&first).await).await);
    for tokens in &second {
        assert_ne!(tokens["refresh_token"], first["refresh_token"]);
        assert_eq!(tokens["refresh_token"], second[0]["refresh_token"]);
    }
    // later, only a thief still has the first token
    cluster.pass(20_000);
    assert_eq!(app.refresh(&first).await.status(), StatusCode::BAD_REQUEST);
    assert_eq!(
        app.refresh(&second[0]).await.status(),
        StatusCode::BAD_REQUEST
    );
    assert_eq!(
        app.userinfo(&second[0]).await.status(),
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test]
async fn app_revokes_only_its_own_tokens() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let other = TestApp::add(&node, "shop").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    let others = other.sign_in(&mut ada).await;
    let token = tokens["refresh_token"]
        .as_str()
        .expect("read the refresh token");
    assert_eq!(
        other
            .send("/oauth/revoke", &[("token", token)])
            .await
            .status(),
        StatusCode::BAD_REQUEST
    );
    assert_eq!(app.userinfo(&tokens).await.status(), StatusCode::OK);
    for token in [token, "unknown"] {
        assert_eq!(
            app.send("/oauth/revoke", &[("token", token)])
                .await
                .status(),
            StatusCode::OK,
            "{token}"
        );
    }
    assert_eq!(
        app.userinfo(&tokens).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(other.userinfo(&others).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn native_app_always_asks() {
    let node = node().await;
    let native = OauthDetails {
        public: true,
        native: true,
        ..OauthDetails::default()
    };
    let app = TestApp::with(&node, "notes", native).await;
    let mut ada = node.person_again(ADA).await;
    for _ in 0..2 {
        assert_eq!(
            app.authorize(&mut ada, &CHALLENGE).await.forms,
            ["/consent"]
        );
    }
    let silent = [&CHALLENGE[..], &[("prompt", "none")]].concat();
    assert_eq!(
        app.authorize(&mut ada, &silent).await.error(),
        "consent_required"
    );
    // a page that knows the fields cannot press the button
    let fields = [
        ("client_id", "notes"),
        ("redirect_uri", CALLBACK),
        ("response_type", "code"),
        ("answer", "allow"),
    ];
    let forced = ada
        .form("/consent", &[&fields[..], &CHALLENGE].concat())
        .await;
    assert_eq!(
        forced.status(),
        StatusCode::OK,
        "the answer was accepted without a question"
    );
}

#[tokio::test]
async fn public_app_needs_consent_for_offline_access() {
    let node = node().await;
    let app = public_app(&node).await;
    let mut ada = node.person_again(ADA).await;
    for (scope, is_asked) in [("openid", false), ("openid offline_access", true)] {
        let arrival = app
            .authorize(&mut ada, &[&CHALLENGE[..], &[("scope", scope)]].concat())
            .await;
        assert_eq!(arrival.forms.contains(&"/consent"), is_asked, "{scope}");
    }
}

#[tokio::test]
async fn tokens_have_the_right_time_while_one_clock_is_wrong() {
    let cluster = TestCluster::with(3, &[("public_url", PUBLIC_URL)]).await;
    let right = &cluster.nodes[0];
    let wrong = &cluster.nodes[2];
    right.add_account(ADA).await;
    wrong.clock.jump_wall(HOUR_MS);
    compare_clocks(&cluster.nodes).await;
    let app = TestApp::add(right, "wiki").await.at_url(&wrong.url);
    let tokens = app.sign_in(&mut wrong.visitor()).await;
    let (claims, _) = app.verify(&tokens["id_token"]).await;
    let difference = claims["iat"].as_i64().expect("read the time") - right.wall_ms() / 1_000;
    assert!(difference.abs() <= 1, "{difference} s");
}

/// Apps keep their access when the operator replaces the cluster secret, and on a node with a
/// restored backup.
#[tokio::test(flavor = "multi_thread")]
async fn refresh_tokens_survive_secret_and_restore() {
    let original = NodeSetup::new()
        .with("SOJOURN_PUBLIC_URL", PUBLIC_URL)
        .with("SOJOURN_USERS_AUTO_APPROVE", "true");
    let node = original.start();
    let added = original.json(&["app", "add", "wiki", "--callback", CALLBACK]);
    let secret = added["client_secret"]
        .as_str()
        .expect("read the client secret")
        .to_owned();
    let app = TestApp {
        id: "wiki".into(),
        secret,
        url: node.url.clone(),
    };
    let tokens = app.sign_in(&mut signed_up(&node).await).await;
    let file = original.file("backup").display().to_string();
    original.done(&["backup", &file]);
    let copy = NodeSetup::new().with("SOJOURN_PUBLIC_URL", PUBLIC_URL);
    copy.done(&["restore", &file, "--keep-sessions"]);
    let restored = copy.start();
    original.done(&["cluster", "rotate-secret"]);
    for app in [app.clone(), app.at_url(&restored.url)] {
        let refreshed = app.refresh(&tokens).await;
        assert_eq!(refreshed.status(), StatusCode::OK);
        app.verify(&body(refreshed).await["id_token"]).await;
    }
    // only the restore replaces the signing keys
    app.verify(&tokens["id_token"]).await;
}
