//! Services: a command line calls the one host that its user has approved.

use super::*;
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::TestApp;
use crate::machines::{check, run, status};

const API: &str = "api.example.com";
const OTHER: &str = "other.example.com";

/// The tokens of a device that the user has allowed to call `resource`.
pub async fn sign_in_for(app: &TestApp, user: &mut TestBrowser, resource: &str) -> Value {
    let device = Device::begin_with(app, &[("scope", "openid"), ("resource", resource)]).await;
    device.answer(user, "allow").await;
    device.poll().await
}

pub fn access_token(tokens: &Value) -> &str {
    let token = tokens["access_token"].as_str();
    token.unwrap_or_else(|| panic!("no token: {tokens}"))
}

async fn accept_devices(node: &TestNode) {
    run(
        node,
        "app add api --url https://api.example.com --allow staff --device-tokens",
    )
    .await;
    run(
        node,
        "settings allow other.example.com --everyone --device-tokens --agents --keys",
    )
    .await;
}

#[tokio::test]
async fn token_opens_only_the_approved_host() {
    let (node, app, mut ada) = site().await;
    let earlier = sign_in_for(&app, &mut ada, API).await;
    accept_devices(&node).await;
    let fields = [
        ("scope", "openid"),
        ("resource", "https://API.example.com/v1"),
    ];
    let device = Device::begin_with(&app, &fields).await;
    let path = device.enter(&mut ada).await;
    assert!(ada.page(&path).await.1.contains(API));
    device.answer(&mut ada, "allow").await;
    let poll = [
        ("grant_type", GRANT_TYPE),
        ("device_code", device.code("device_code")),
        ("resource", OTHER),
    ];
    assert_eq!(
        body(app.send("/oauth/token", &poll).await).await["error"],
        "invalid_target"
    );
    let tokens = device.poll().await;
    let token = access_token(&tokens);
    let passed = check(&node, token, API).await;
    let userinfo = body(app.userinfo(&tokens).await).await;
    assert_eq!(
        passed.headers()["remote-user"],
        userinfo["sub"].as_str().expect("read the ID")
    );
    assert_eq!(passed.headers()["authorization"], "");
    assert_eq!(status(&node, token, OTHER).await, 401);
    assert!(ada.page("/account/apps").await.1.contains(API));

    let asker = TestApp::add(&node, "wiki").await;
    for (resource, is_active) in [(API, true), (OTHER, false), ("", false)] {
        let fields = [("token", token), ("resource", resource)];
        let answer = body(asker.send("/oauth/introspect", &fields).await).await;
        assert_eq!(answer["active"], is_active, "{resource}");
    }

    let refresh_for = async |tokens: &Value, resource: &str| {
        let token = tokens["refresh_token"].as_str().expect("read the token");
        let fields = [
            ("grant_type", "refresh_token"),
            ("refresh_token", token),
            ("resource", resource),
        ];
        body(app.send("/oauth/token", &fields).await).await
    };
    assert_eq!(refresh_for(&tokens, OTHER).await["error"], "invalid_target");
    let refreshed = refresh_for(&tokens, API).await;
    assert_eq!(status(&node, access_token(&refreshed), API).await, 200);
    let without_host = refresh_for(&earlier, API).await;
    let renamed = access_token(&earlier).replacen("sja_", "sjd_", 1);
    for token in [
        access_token(&earlier),
        access_token(&without_host),
        &renamed,
    ] {
        assert_eq!(status(&node, token, API).await, 401);
    }
}

#[tokio::test]
async fn rules_of_the_host_decide() {
    let (node, app, mut ada) = site().await;
    accept_devices(&node).await;
    for rule in [
        "agents.example.com --everyone --agents --keys",
        "recent.example.com --everyone --device-tokens --max-age 5m",
        "office.example.com --everyone --device-tokens --networks 10.0.0.0/8",
        "ops.example.com --groups ops --device-tokens",
        "mfa.example.com/api --everyone --device-tokens --factor 2",
        "api.example.com/admin --groups staff --device-tokens --factor 2",
    ] {
        run(&node, &format!("settings allow {rule}")).await;
    }
    for resources in [
        &["agents.example.com"][..],
        &["recent.example.com"],
        &["urn:example:api"],
        &[API, OTHER],
    ] {
        let fields = Vec::from_iter(resources.iter().map(|it| ("resource", *it)));
        let device = Device::begin_with(&app, &fields).await;
        device.answer(&mut ada, "allow").await;
        let tokens = device.poll().await;
        assert!(access_token(&tokens).starts_with("sja_"), "{resources:?}");
    }
    let outside = app
        .send("/oauth/device", &[("resource", "office.example.com")])
        .await;
    assert_eq!(body(outside).await["error"], "access_denied");
    for (host, expected) in [("ops.example.com", 403), ("mfa.example.com", 303)] {
        let device = Device::begin_with(&app, &[("resource", host)]).await;
        assert_eq!(device.force(&mut ada).await.status().as_u16(), expected);
        assert_eq!(device.poll().await["error"], "authorization_pending");
    }
    let admin = "api.example.com/admin";
    let weak = sign_in_for(&app, &mut ada, API).await;
    assert_eq!(status(&node, access_token(&weak), admin).await, 403);
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let strong = sign_in_for(&app, &mut ada, API).await;
    assert_eq!(status(&node, access_token(&strong), admin).await, 200);
    assert_ne!(status(&node, access_token(&weak), admin).await, 200);
}

#[tokio::test]
async fn revocation_applies_at_the_next_request() {
    let (node, app, mut ada) = site().await;
    accept_devices(&node).await;
    let tokens = sign_in_for(&app, &mut ada, API).await;
    let token = access_token(&tokens);
    for (change, expected) in [
        ("app set api --device-tokens=false", 403),
        ("app set api --device-tokens", 200),
        ("user groups ada@example.com guests", 401),
        ("user groups ada@example.com staff", 200),
    ] {
        run(&node, change).await;
        assert_eq!(status(&node, token, API).await, expected, "{change}");
    }
    app.send("/oauth/revoke", &[("token", token)]).await;
    assert_eq!(status(&node, token, API).await, 401);
    for form in ["/account/apps/deploy/end", "/logout"] {
        let tokens = sign_in_for(&app, &mut ada, API).await;
        assert_eq!(status(&node, access_token(&tokens), API).await, 200);
        ada.form(form, &[]).await;
        assert_eq!(
            status(&node, access_token(&tokens), API).await,
            401,
            "{form}"
        );
    }
}
