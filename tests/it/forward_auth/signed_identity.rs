//! Signed identity: services whose rule has `sign` can verify who asks.

use serde_json::{Value, json};

use super::{ask, caddy, person, set_groups};
use crate::fixtures::openid::client::TestApp;
use crate::harness::{TestBrowser, TestNode};

const RULES: &str = r#"
[[access]]
host = "app.example.com"
sign = true
send_groups = ["staff", "wiki-*"]
[[access]]
host = "app.example.com"
path = "/open"
public = true
[[access]]
host = "wiki.example.com"
sign = true

[[access]]
host = "other.example.com"
"#;

async fn token_at(browser: &TestBrowser, host: &str, path: &str) -> Value {
    let headers = caddy("GET", host, path);
    let response = ask(browser, "/api/authz/forward-auth", &headers).await;
    assert_eq!(response.status(), 200);
    let token = response.headers()["remote-jwt"].to_str();
    token.expect("read the header").into()
}

#[tokio::test]
async fn token_names_the_current_user_and_one_host() {
    let settings = [
        ("web.trusted_proxies", "127.0.0.0/8"),
        ("public_url", "https://login.example.com"),
    ];
    let node = TestNode::with_file(RULES, &settings).await;
    let app = TestApp::add(&node, "verifier").await;
    let mut ada = person(&node, "ada@example.com", &["staff", "brewers"]).await;
    let token = token_at(&ada, "App.example.com:8443", "/x").await;
    let (claims, header) = app.verify(&token).await;
    assert_eq!(header["typ"], "at+jwt");
    let issued_at = node.wall_ms() / 1_000;
    let expected = json!({
        "iss": "https://login.example.com",
        "aud": "https://app.example.com",
        "client_id": "sojourn",
        "sub": node.account("ada@example.com").await["id"],
        "email": "ada@example.com",
        "name": "Ädä Stout",
        "groups": ["staff"],
        "iat": issued_at,
        "exp": issued_at + 300,
        "jti": claims["jti"].as_str().expect("read the id"),
    });
    assert_eq!(claims, expected);

    assert_eq!(token_at(&ada, "app.example.com", "/y").await, token);
    assert_eq!(
        token_at(&node.visitor(), "app.example.com", "/open").await,
        ""
    );
    assert_eq!(token_at(&ada, "other.example.com", "/").await, "");
    let (claims, _) = app
        .verify(&token_at(&ada, "wiki.example.com", "/").await)
        .await;
    assert_eq!(claims["aud"], "https://wiki.example.com");

    set_groups(&node, "ada@example.com", &["wiki-admins"]).await;
    let changed = token_at(&ada, "app.example.com", "/x").await;
    assert_eq!(
        app.verify(&changed).await.0["groups"],
        json!(["wiki-admins"])
    );
    node.pass(60);
    assert_ne!(token_at(&ada, "app.example.com", "/x").await, changed);

    // a service cannot use what it receives
    let token = token.as_str().expect("read the token");
    for path in ["/profile", "/oauth/userinfo"] {
        let request = node.visitor().request(reqwest::Method::GET, path);
        let response = node.visitor().send(request.bearer_auth(token)).await;
        assert_eq!(response.status(), 401, "{path}");
    }
    ada.get(&format!("/oauth/logout?id_token_hint={token}"))
        .await;
    assert!(ada.is_signed_in().await);
}
