//! Known apps: the requests of programs whose operators cannot change them, and the well-known
//! addresses that programs look for.

use std::sync::Arc;

use parking_lot::Mutex;
use reqwest::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE, LOCATION};
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use super::node;
use crate::fixtures::chromium::{Chromium, JavaScript};
use crate::fixtures::openid::client::{
    CALLBACK, CHALLENGE, TestApp, VERIFIER, follow, hidden_fields,
};
use crate::fixtures::openid::server::{Fields, start_server};
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::fixtures::page_check::SUBMIT;
use crate::harness::{PASSWORD, TestBrowser, TestNode, body, eventually};

/// Sends a form to the token endpoint, and returns the tokens.
async fn redeem(app: &TestApp, has_header: bool, fields: &[(&str, &str)]) -> Value {
    let mut request = TestBrowser::at(&app.url).request(Method::POST, "/oauth/token");
    if has_header {
        request = request.basic_auth(&app.id, Some(&app.secret));
    }
    let fields = [&[("grant_type", "authorization_code")], fields].concat();
    let response = request.form(&fields).send().await;
    let tokens = body(response.expect("send the request")).await;
    assert!(tokens["id_token"].is_string(), "{tokens}");
    tokens
}

/// Where a signed-in browser is sent at once.
async fn redirect_of(browser: &mut TestBrowser, path: &str) -> String {
    let response = browser.get(path).await;
    let target = response.headers().get(LOCATION).expect("find the redirect");
    target.to_str().expect("read the address").to_owned()
}

#[tokio::test]
async fn proxmox_returns_to_its_origin() {
    const ORIGIN: &str = "https://pve.example.com:8006";
    const SLASH: &str = "https://pve.example.com:8006/";
    let node = node().await;
    let mut ada = node.person_again(ADA).await;
    for (id, registered, sent, redeemed) in [
        ("pve", ORIGIN, ORIGIN, ORIGIN),
        ("pve2", SLASH, ORIGIN, SLASH),
        ("pve3", ORIGIN, SLASH, ORIGIN),
    ] {
        let app =
            TestApp::by_command(&node, id, &["--callback", registered, "--allow-everyone"]).await;
        let request = [
            ("redirect_uri", sent),
            ("scope", "openid email profile"),
            ("state", r#"{"realm":"sojourn","state":"x1"}"#),
        ];
        let arrival = app
            .authorize(&mut ada, &[&request[..], &CHALLENGE].concat())
            .await;
        assert_eq!(arrival.answer["state"], request[2].1);
        let fields = [
            ("code", arrival.code()),
            ("code_verifier", VERIFIER),
            ("redirect_uri", redeemed),
        ];
        redeem(&app, true, &fields).await;
    }
}

#[tokio::test]
async fn kubectl_listens_on_a_free_port() {
    let node = node().await;
    let mut ada = node.person_again(ADA).await;
    for (id, options) in [
        (
            "public",
            &["--callback", "http://localhost:8000", "--native"][..],
        ),
        ("with-secret", &["--callback", "http://localhost"]),
    ] {
        let app = TestApp::by_command(&node, id, options).await;
        let back = ("redirect_uri", "http://localhost:18000");
        let request = [back, ("access_type", "offline"), CHALLENGE[0], CHALLENGE[1]];
        let arrival = app.authorize(&mut ada, &request).await;
        // any program on this machine can listen there
        assert_eq!(arrival.forms, ["/consent"], "{id}");
        let fields = [("code", arrival.code()), ("code_verifier", VERIFIER), back];
        redeem(&app, true, &fields).await;
    }
}

#[tokio::test]
async fn asp_net_core_gets_a_form() {
    const BACK: &str = "https://dns.example.com/signin-oidc";
    let node = node().await;
    let app = TestApp::by_command(&node, "dns", &["--callback", BACK]).await;
    let request = [
        ("redirect_uri", BACK),
        ("scope", "openid profile"),
        ("response_mode", "form_post"),
        ("state", "CfDJ8\"><b>"),
        ("x-client-SKU", "ID_NET8_0"),
        ("x-client-ver", "7.1.2.0"),
        CHALLENGE[0],
        CHALLENGE[1],
    ];
    let action = BACK.replace('/', "&#x2f;");
    let silent = app.request_path(&[&request[..], &[("prompt", "none")]].concat());
    let (_, page) = node.visitor().page(&silent).await;
    assert_eq!(hidden_fields(&page, &action)["error"], "login_required");

    let mut ada = node.person_again(ADA).await;
    let response = ada.get(&app.request_path(&request)).await;
    let policy = response.headers()[CONTENT_SECURITY_POLICY].to_str();
    let policy = policy.expect("read the policy");
    assert!(policy.contains("frame-ancestors 'none'") && !policy.contains("form-action"));
    assert_eq!(response.headers()["cache-control"], "no-store");
    let answer = hidden_fields(&response.text().await.expect("read the page"), &action);
    assert_eq!(answer["state"], request[3].1);
    assert_eq!(answer["iss"], PUBLIC_URL);
    let fields = [
        ("client_id", "dns"),
        ("client_secret", &app.secret),
        ("code", &answer["code"]),
        ("redirect_uri", BACK),
        ("code_verifier", VERIFIER),
    ];
    redeem(&app, false, &fields).await;
}

#[tokio::test]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn browser_posts_the_form_to_the_app() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    node.add_account(ADA).await;
    let posted = Arc::<Mutex<Vec<Fields>>>::default();
    let received = posted.clone();
    let server = start_server(move |request| {
        if request.path == "/signin-oidc" {
            received.lock().push(request.fields);
        }
        (200, Value::Null)
    });
    let back = format!("{}/signin-oidc", server.await);
    let app = TestApp::by_command(&node, "dns", &["--callback", &back]).await;
    let request = app.request_path(&[("redirect_uri", &back), ("response_mode", "form_post")]);
    for scripts in [JavaScript::On, JavaScript::Off] {
        let needs_click = matches!(scripts, JavaScript::Off);
        let browser = chromium.browser(&node, scripts).await;
        browser.open(&request).await;
        browser.fill("#signin-email", ADA).await;
        browser.fill("#signin-password", PASSWORD).await;
        browser.press(SUBMIT).await;
        if needs_click {
            browser.press("#continue").await;
        }
        eventually("the app gets the form", async || !posted.lock().is_empty()).await;
        let answer = posted.lock().remove(0);
        redeem(
            &app,
            true,
            &[("code", &answer["code"]), ("redirect_uri", &back)],
        )
        .await;
        browser.close().await;
    }
}

#[tokio::test]
async fn nextcloud_signs_in_and_out() {
    const BACK: &str = "https://cloud.example.com/index.php/apps/user_oidc/code";
    let node = node().await;
    node.done(&["user", "groups", ADA, "staff"]).await;
    let app = TestApp::by_command(&node, "cloud", &["--callback", BACK]).await;
    let mut ada = node.visitor();
    let claims = r#"{"id_token":{"email":null,"name":null,"quota":null,"groups":null},"userinfo":{"email":null}}"#;
    let request = [("redirect_uri", BACK), ("claims", claims)];
    let arrival = app.authorize(&mut ada, &request).await;
    let fields = [("code", arrival.code()), ("redirect_uri", BACK)];
    let tokens = redeem(&app, true, &fields).await;
    let (claims, _) = app.verify(&tokens["id_token"]).await;
    assert_eq!(claims["groups"], json!(["staff"]));
    let hint = tokens["id_token"].as_str().expect("read the ID token");
    let path = format!(
        "/oauth/logout?post_logout_redirect_uri=https://cloud.example.com&client_id=cloud&id_token_hint={hint}"
    );
    assert_eq!(
        redirect_of(&mut ada, &path).await,
        "https://cloud.example.com"
    );
    assert!(!ada.is_signed_in().await);
}

#[tokio::test]
async fn desktop_app_sends_its_fixed_secret_twice() {
    const BACK: (&str, &str) = ("redirect_uri", "oc://ios.owncloud.com");
    let node = node().await;
    let options = ["--native", "--callback", BACK.1];
    let mut app = TestApp::by_command(&node, "OpenCloudIOS", &options).await;
    app.secret = "in every copy of the app".into();
    let mut ada = node.visitor();
    assert_eq!(
        app.authorize(&mut ada, &[BACK]).await.error(),
        "invalid_request"
    );
    let arrival = app
        .authorize(&mut ada, &[BACK, CHALLENGE[0], CHALLENGE[1]])
        .await;
    let fields = [
        ("code", arrival.code()),
        ("client_secret", &app.secret),
        BACK,
        ("code_verifier", VERIFIER),
    ];
    let without_pkce = [&[("grant_type", "authorization_code")], &fields[..3]].concat();
    let refused = app.send("/oauth/token", &without_pkce).await;
    assert_eq!(refused.status(), StatusCode::BAD_REQUEST);
    redeem(&app, true, &fields).await;
}

#[tokio::test]
async fn phone_app_of_a_server_needs_consent() {
    const PHONE: &str = "app.immich:///oauth-callback";
    let node = node().await;
    let options = ["--callback", CALLBACK, "--callback", PHONE];
    let app = TestApp::by_command(&node, "photos", &options).await;
    let mut ada = node.person_again(ADA).await;
    assert!(app.authorize(&mut ada, &[]).await.forms.is_empty());
    let arrival = app.authorize(&mut ada, &[("redirect_uri", PHONE)]).await;
    assert_eq!(arrival.forms, ["/consent"]);
    redeem(
        &app,
        true,
        &[("code", arrival.code()), ("redirect_uri", PHONE)],
    )
    .await;
    for url in [
        "javascript:alert(1)",
        "data:text/html,x",
        "file:///x",
        "blob:x",
    ] {
        let add = ["app", "add", "bad", "--native", "--callback", url];
        assert!(node.refused(&add).await.contains(url));
    }
}

#[tokio::test]
async fn page_left_open_asks_only_once() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    let path = app.request_path(&[("prompt", "login consent")]);
    let sign_in = redirect_of(&mut ada, &path).await;
    let (_, page) = ada.page(&sign_in).await;
    node.pass(8 * 3_600);
    let next = &hidden_fields(&page, "/login")["next"];
    let form = [("email", ADA), ("password", PASSWORD), ("next", next)];
    ada.form("/login", &form).await;
    let (_, page) = ada.page(next).await;
    let consent = hidden_fields(&page, "/consent");
    node.pass(1_800);
    let form: Vec<_> = consent
        .iter()
        .map(|(name, value)| (&**name, &**value))
        .collect();
    let response = ada.form("/consent", &form).await;
    let arrival = follow(&mut ada, response).await;
    assert!(arrival.forms.is_empty() && !arrival.code().is_empty());
}

#[tokio::test]
async fn programs_find_the_well_known_addresses() {
    let node = node().await;
    let mut guest = node.visitor();
    let openid = body(guest.get("/.well-known/openid-configuration").await).await;
    let oauth = body(guest.get("/.well-known/oauth-authorization-server").await).await;
    assert_eq!(oauth, openid);
    for subject in ["acct:ada@example.com", "acct:nobody@example.com"] {
        let response = guest
            .get(&format!("/.well-known/webfinger?resource={subject}"))
            .await;
        assert_eq!(response.headers()[CONTENT_TYPE], "application/jrd+json");
        let link = json!({"rel": "http://openid.net/specs/connect/1.0/issuer", "href": PUBLIC_URL});
        assert_eq!(
            body(response).await,
            json!({"subject": subject, "links": [link]})
        );
    }
    let filtered = "/.well-known/webfinger?resource=acct:ada@example.com&rel=a&rel=b";
    assert_eq!(guest.get(filtered).await.status(), StatusCode::OK);
    let response = guest.get("/.well-known/webfinger").await;
    assert_eq!(response.status(), StatusCode::BAD_REQUEST);
    let mut ada = node.person_again(ADA).await;
    let target = redirect_of(&mut ada, "/.well-known/change-password").await;
    assert!(
        ada.page(&target)
            .await
            .1
            .contains("action=\"/account/password\"")
    );
}
