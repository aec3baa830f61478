//! Policy: what people can do of whom `users.mfa` demands a second factor, and who wait for
//! approval. Their browsers, tokens and apps all follow the same rules.

use reqwest::header::LOCATION;
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};
use sojourn_control::UserRequest;
use sojourn_control::protocol::{Password, Profile, UserAddRequest};

use crate::fixtures::accounts::{ADA, PUBLIC_URL};
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode, body, eventually};

/// A node whose apps and proxies are on the same machine.
async fn node(more: &[(&'static str, &str)]) -> TestNode {
    let settings = [
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.0/8"),
        ("redis.listen", "127.0.0.1:0"),
    ];
    TestNode::with(&[&settings[..], more].concat()).await
}

/// Whether an app that reads this browser's session from Redis finds a user.
async fn does_app_see_user(node: &TestNode, browser: &TestBrowser) -> bool {
    let mut client = RespClient::connect(node.redis()).await;
    let value = client
        .run(&["GET", &format!("sess:{}", browser.sid())])
        .await;
    assert!(value.contains("cookie"), "there is no session: {value}");
    value.contains("passport")
}

/// The page to which a response leads; empty if it leads nowhere.
fn location(response: &Response) -> &str {
    response
        .headers()
        .get(LOCATION)
        .map_or("", |target| target.to_str().expect("read the address"))
}

/// What each way to use a token answers.
async fn use_token(node: &TestNode, app_password: &str, token: &str) -> [Value; 4] {
    let visitor = node.visitor();
    let send = async |path: &str| {
        let request = visitor.request(Method::GET, path).bearer_auth(token);
        let request = request
            .header("X-Forwarded-Host", "app.example.com")
            .header("X-Forwarded-Uri", "/");
        json!(
            request
                .send()
                .await
                .expect("send the request")
                .status()
                .as_u16()
        )
    };
    let request = visitor
        .request(Method::POST, "/oauth/introspect")
        .basic_auth("shop", Some(app_password));
    let introspected = request
        .form(&[("token", token)])
        .send()
        .await
        .expect("send the request");
    [
        send("/profile").await,
        send("/api/v1/users").await,
        send("/api/authz/forward-auth").await,
        body(introspected).await["active"].clone(),
    ]
}

#[tokio::test]
async fn tokens_wait_for_demanded_factor() {
    let mut node = node(&[]).await;
    node.allow_everyone("app.example.com").await;
    let app_password = node.app("shop", "shop:").await;
    let password = Some(Password(PASSWORD.to_owned()));
    let account = UserAddRequest {
        email: ADA.to_owned(),
        profile: Profile::with_names("Ada", "Stout"),
        admin: true,
        password,
        ..UserAddRequest::default()
    };
    node.ask(UserRequest::Add(account))
        .await
        .expect("add the account");
    let mut ada = node.person_again(ADA).await;
    let token = body(
        ada.post(
            "/api/v1/tokens",
            &json!({"name": "script", "scopes": ["admin", "profile"]}),
        )
        .await,
    )
    .await;
    let token = token["token"].as_str().expect("read the token");
    let works = [json!(200), json!(200), json!(200), json!(true)];
    assert_eq!(use_token(&node, &app_password, token).await, works);

    node.set("users.mfa", "admins");
    node.restart().await;
    let refused = [json!(401), json!(401), json!(401), json!(false)];
    assert_eq!(use_token(&node, &app_password, token).await, refused);
    let request = node.visitor().request(Method::GET, "/api/v1/users");
    let problem = body(node.visitor().send(request.bearer_auth(token)).await).await;
    assert!(
        problem.to_string().contains("no second factor"),
        "{problem}"
    );
    AuthenticatorApp::add(&mut ada.moved_to(&node), node.wall_ms()).await;
    assert_eq!(use_token(&node, &app_password, token).await, works);
}

#[tokio::test]
async fn password_alone_can_only_add_a_factor() {
    let node = node(&[("users.mfa", "required")]).await;
    let mut ada = node.approved(ADA).await;
    for (method, path, fields) in [
        (Method::GET, "/api/v1/account", json!({})),
        (Method::DELETE, "/api/v1/account", json!({})),
        (
            Method::POST,
            "/api/v1/email",
            json!({"email": "eve@example.com"}),
        ),
        (
            Method::POST,
            "/api/v1/password",
            json!({"current_password": PASSWORD, "new_password": "another battery"}),
        ),
        (Method::POST, "/api/v1/recovery-codes", json!({})),
        (Method::GET, "/api/v1/sessions", json!({})),
        (Method::GET, "/api/v1/tokens", json!({})),
        (
            Method::POST,
            "/api/v1/tokens",
            json!({"name": "x", "scopes": ["profile"]}),
        ),
        (Method::GET, "/api/v1/users", json!({})),
    ] {
        let request = ada.request(method.clone(), path);
        let request = if method == Method::POST {
            request.json(&fields)
        } else {
            request
        };
        assert_eq!(
            ada.send(request).await.status(),
            StatusCode::UNAUTHORIZED,
            "{method} {path}"
        );
    }
    for path in [
        "/account/profile",
        "/account/email",
        "/account/password",
        "/account/delete",
        "/account/security/codes",
        "/account/security/providers/x/remove",
        "/account/sessions/end-others",
        "/account/tokens",
        "/auth/link",
    ] {
        let response = ada
            .form(path, &[("email", "eve@example.com"), ("token", "x")])
            .await;
        assert!(
            location(&response).starts_with("/login?next="),
            "{path}: {response:?}"
        );
    }
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    assert_eq!(ada.get("/api/v1/account").await.status(), StatusCode::OK);
}

/// A thief with the password may have asked for the link before a second factor was demanded.
#[tokio::test]
async fn old_link_moves_no_account_without_factor() {
    let mut node = node(&[]).await;
    let mailbox = TestMailbox::start().await;
    let ada = node.person(ADA).await;
    node.set("mail.smtp", &mailbox.url);
    node.set("mail.from", "id@example.com");
    node.restart().await;
    let mut ada = ada.moved_to(&node);
    let asked = ada
        .post("/api/v1/email", &json!({"email": "eve@example.com"}))
        .await;
    assert_eq!(asked.status(), StatusCode::ACCEPTED);
    let link = mailbox.receive("eve@example.com", "").await;
    node.set("users.mfa", "required");
    node.restart().await;
    let mut ada = ada.moved_to(&node);
    let response = ada.form(link.path(), &[]).await;
    assert!(
        location(&response).starts_with("/login?next="),
        "{response:?}"
    );
    assert_eq!(
        node.visitor()
            .sign_in("eve@example.com", PASSWORD)
            .await
            .status(),
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test]
async fn openid_apps_wait_for_demanded_factor() {
    let mut node = node(&[]).await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.approved(ADA).await;
    let tokens = app.sign_in(&mut ada).await;
    assert_eq!(app.userinfo(&tokens).await.status(), StatusCode::OK);
    node.set("users.mfa", "required");
    node.restart().await;
    let app = app.at_url(&node.url);
    let mut ada = ada.moved_to(&node);
    assert_eq!(
        app.userinfo(&tokens).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(app.refresh(&tokens).await.status(), StatusCode::BAD_REQUEST);
    assert_eq!(
        app.authorize(&mut ada, &[("prompt", "none")]).await.error(),
        "login_required"
    );
    // the person is led to the page that adds a factor, and from there to the app
    let sign_in = ada.get(&app.request_path(&[])).await;
    let security = ada.get(location(&sign_in)).await;
    let (page, next) = location(&security)
        .split_once("?next=")
        .expect("find the page afterwards");
    assert!(
        page == "/account/security" && next.starts_with("%2Foauth%2Fauthorize"),
        "{security:?}"
    );
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let tokens = app.sign_in(&mut ada).await;
    assert_eq!(app.userinfo(&tokens).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn apps_see_approved_people_only() {
    let node = node(&[]).await;
    let mut stranger = node.person(ADA).await;
    stranger.patch(&json!({"cart": [1]})).await;
    assert!(!does_app_see_user(&node, &stranger).await);
    let mut app = RespClient::connect(node.redis()).await;
    let key = format!("sess:{}", stranger.sid());
    let read_before = app.run(&["GET", &key]).await;
    node.ask(UserRequest::Approve {
        email: ADA.into(),
        email_verified: false,
    })
    .await
    .expect("approve Ada");
    assert!(
        does_app_see_user(&node, &stranger).await,
        "a new sign-in is needed"
    );
    assert!(stranger.is_signed_in().await);
    assert_eq!(
        stranger.session().await.expect("read the session")["data"],
        json!({"client": {"cart": [1]}})
    );
    // a request that began before the approval saves the session at its end
    assert_eq!(
        app.run(&["SET", &key, read_before.trim_start_matches('$')])
            .await,
        "+OK"
    );
    assert!(stranger.is_signed_in().await, "the approval signs her out");
}

#[tokio::test]
async fn apps_see_nobody_without_demanded_factor() {
    let mut node = node(&[]).await;
    let ada = node.approved(ADA).await;
    assert!(does_app_see_user(&node, &ada).await);
    node.set("users.mfa", "required");
    node.restart().await;
    let mut ada = ada.moved_to(&node);
    eventually("the old session names nobody", async || {
        !does_app_see_user(&node, &ada).await
    })
    .await;
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    assert!(does_app_see_user(&node, &ada).await);
}
