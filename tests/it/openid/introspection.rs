//! Introspection (RFC 7662): apps learn to whom a token or session cookie belongs. All other
//! callers are refused.

use reqwest::header::{RETRY_AFTER, WWW_AUTHENTICATE};
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};
use sojourn_control::{AppRequest, UserRequest};

use crate::harness::{START, TestCluster, TestNode, body, eventually};

const ADA: &str = "ada@example.com";

async fn send_introspection(node: &TestNode, app: (&str, &str), token: &str) -> Response {
    let request = node.visitor().request(Method::POST, "/oauth/introspect");
    let request = request
        .basic_auth(app.0, Some(app.1))
        .form(&[("token", token), ("token_type_hint", "access_token")]);
    request.send().await.expect("send the request")
}

async fn introspect(node: &TestNode, password: &str, token: &str) -> Value {
    let response = send_introspection(node, ("shop", password), token).await;
    assert_eq!(response.status(), StatusCode::OK);
    body(response).await
}

#[tokio::test]
async fn app_learns_owner_of_token() {
    let node = TestNode::start().await;
    let password = node.app("shop", "shop:").await;
    let mut ada = node.person(ADA).await;
    let id = body(ada.get("/profile").await).await["id"].clone();
    let request = json!({"name": "x", "scopes": ["sessions", "profile"], "expires_in": 60});
    let created = body(ada.post("/api/v1/tokens", &request).await).await;
    let token = created["token"].as_str().expect("read the token");
    let iat = START / 1_000;
    let exp = START / 1_000 + 60;
    let mut expected = json!({"active": true, "sub": id, "unverified_email": ADA, "email_verified": false,
        "approved": false, "scope": "profile sessions", "iat": iat, "exp": exp, "token_type": "Bearer"});
    assert_eq!(introspect(&node, &password, token).await, expected);
    node.ask(UserRequest::Approve {
        email: ADA.into(),
        email_verified: true,
    })
    .await
    .expect("approve the account");
    let members = expected.as_object_mut().expect("read the JSON object");
    members.remove("unverified_email");
    for (name, value) in [
        ("username", json!(ADA)),
        ("email", json!(ADA)),
        ("email_verified", json!(true)),
        ("approved", json!(true)),
    ] {
        members.insert(name.into(), value);
    }
    assert_eq!(introspect(&node, &password, token).await, expected);
    node.pass(60);
    assert_eq!(
        introspect(&node, &password, token).await,
        json!({"active": false})
    );
}

#[tokio::test]
async fn session_cookie_works_as_token() {
    let node = TestNode::start().await;
    let password = node.app("shop", "shop:").await;
    let mut ada = node.person(ADA).await;
    let id = body(ada.get("/profile").await).await["id"].clone();
    let cookie = ada.session_cookie().to_owned();
    let decoded = cookie
        .replace("%3A", ":")
        .replace("%2B", "+")
        .replace("%2F", "/")
        .replace("%3D", "=");
    let iat = START / 1_000;
    let exp = START / 1_000 + 3_600;
    let expected = json!({"active": true, "sub": id, "unverified_email": ADA, "email_verified": false,
        "approved": false, "iat": iat, "exp": exp, "token_type": "session"});
    for value in [&cookie, &decoded] {
        assert_eq!(
            introspect(&node, &password, value).await,
            expected,
            "{value}"
        );
    }
    let mut anonymous = node.visitor();
    anonymous.patch(&json!({"cart": 1})).await;
    assert_eq!(
        introspect(&node, &password, anonymous.session_cookie()).await,
        json!({"active": false}),
        "the session has no user"
    );
    ada.post("/api/v1/signout", &json!({})).await;
    for invalid in [&cookie, session_id(&cookie), "x", "s%3A", "sjt_x"] {
        assert_eq!(
            introspect(&node, &password, invalid).await,
            json!({"active": false}),
            "{invalid}"
        );
    }
}

fn session_id(cookie: &str) -> &str {
    cookie
        .strip_prefix("s%3A")
        .and_then(|rest| rest.split('.').next())
        .expect("read the session id")
}

#[tokio::test]
async fn caller_without_app_password_is_refused() {
    let node = TestNode::start().await;
    let password = node.app("shop", "shop:").await;
    let mut ada = node.person(ADA).await;
    let created = body(ada.post("/api/v1/tokens", &json!({"name": "x"})).await).await;
    let token = created["token"].as_str().expect("read the token");
    for (name, wrong) in [
        ("shop", "wrong"),
        ("other", &*password),
        ("shop", ""),
        ("", &*password),
        (ADA, "x"),
    ] {
        let response = send_introspection(&node, (name, wrong), token).await;
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED, "{name}");
        assert!(
            response.headers()[WWW_AUTHENTICATE]
                .to_str()
                .expect("read the text")
                .starts_with("Basic ")
        );
    }
    let with_cookies = ada
        .request(Method::POST, "/oauth/introspect")
        .form(&[("token", token)]);
    assert_eq!(
        with_cookies
            .send()
            .await
            .expect("send the request")
            .status(),
        StatusCode::UNAUTHORIZED,
        "cookies are no credentials here"
    );
    let response = send_introspection(&node, ("shop", &password), "").await;
    assert_eq!(response.status(), StatusCode::BAD_REQUEST);
    let json = node
        .visitor()
        .request(Method::POST, "/oauth/introspect")
        .basic_auth("shop", Some(&password));
    let json = json
        .json(&json!({"token": token}))
        .send()
        .await
        .expect("send the request");
    assert_eq!(json.status(), StatusCode::UNSUPPORTED_MEDIA_TYPE);
}

#[tokio::test]
async fn only_wrong_app_passwords_are_throttled() {
    let node = TestNode::start().await;
    let password = node.app("shop", "shop:").await;
    let mut statuses = Vec::new();
    for _ in 0..40 {
        let response = send_introspection(&node, ("shop", "wrong"), "x").await;
        assert!(
            response.status() != StatusCode::TOO_MANY_REQUESTS
                || response.headers().contains_key(RETRY_AFTER)
        );
        statuses.push(response.status());
    }
    assert_eq!(statuses[..29], vec![StatusCode::UNAUTHORIZED; 29]);
    assert_eq!(statuses[39], StatusCode::TOO_MANY_REQUESTS);
    assert_eq!(
        introspect(&node, &password, "x").await,
        json!({"active": false})
    );
    let before = node.status().await.applied;
    for _ in 0..50 {
        introspect(&node, &password, "x").await;
    }
    assert_eq!(
        node.status().await.applied,
        before,
        "a correct password causes no write"
    );
}

#[tokio::test]
async fn added_and_removed_app_applies_on_every_node() {
    let cluster = TestCluster::start(3).await;
    let password = cluster.nodes[0].app("shop", "shop:").await;
    for node in &cluster.nodes {
        assert_eq!(
            introspect(node, &password, "x").await,
            json!({"active": false})
        );
    }
    cluster.nodes[1]
        .ask(AppRequest::Remove {
            name: "shop".into(),
        })
        .await
        .expect("remove the app");
    for node in &cluster.nodes {
        let is_refused = async || {
            send_introspection(node, ("shop", &password), "x")
                .await
                .status()
                == StatusCode::UNAUTHORIZED
        };
        eventually("the node refuses the removed app", is_refused).await;
    }
}
