//! Basic plan: the 38 tests that the OpenID Foundation demands of a provider, by their names in its
//! conformance suite.
//!
//! The suite itself needs Java, MongoDB and a person at a browser. The tables here send the same
//! requests and check the same answers. A test that the suite skips for a provider without some
//! feature checks here that Sojourn says so.

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use super::node;
use crate::fixtures::openid::PUBLIC_URL;
use crate::fixtures::openid::client::{CALLBACK, CHALLENGE, TestApp, VERIFIER, follow};
use crate::harness::{TestNode, body};

type Parameters = &'static [(&'static str, &'static str)];

const NAMES: &[&str] = &["name", "given_name", "family_name", "preferred_username"];
const EMAIL: &[&str] = &["email", "email_verified"];

/// Requests that must succeed: the test, its parameters, and the claims that the app must receive.
const ACCEPTED: [(&str, Parameters, &[&[&str]]); 18] = [
    ("oidcc-server", &[], &[]),
    ("oidcc-idtoken-signature", &[], &[]),
    (
        "oidcc-ensure-request-without-nonce-succeeds-for-code-flow",
        &[("nonce", "")],
        &[],
    ),
    (
        "oidcc-scope-profile",
        &[("scope", "openid profile")],
        &[NAMES],
    ),
    ("oidcc-scope-email", &[("scope", "openid email")], &[EMAIL]),
    ("oidcc-scope-address", &[("scope", "openid address")], &[]),
    ("oidcc-scope-phone", &[("scope", "openid phone")], &[]),
    (
        "oidcc-scope-all",
        &[("scope", "openid profile email address phone")],
        &[NAMES, EMAIL],
    ),
    (
        "oidcc-alternate-happy-flow",
        &[("scope", "phone address email profile openid")],
        &[NAMES, EMAIL],
    ),
    ("oidcc-display-page", &[("display", "page")], &[]),
    ("oidcc-display-popup", &[("display", "popup")], &[]),
    (
        "oidcc-ensure-request-with-unknown-parameter-succeeds",
        &[("extra", "foobar")],
        &[],
    ),
    (
        "oidcc-login-hint",
        &[("login_hint", "buffy@example.com")],
        &[],
    ),
    ("oidcc-ui-locales", &[("ui_locales", "se")], &[]),
    ("oidcc-claims-locales", &[("claims_locales", "se")], &[]),
    (
        "oidcc-ensure-request-with-acr-values-succeeds",
        &[("acr_values", "1 2")],
        &[],
    ),
    (
        "oidcc-claims-essential",
        &[("claims", r#"{"userinfo":{"name":{"essential":true}}}"#)],
        &[],
    ),
    (
        "oidcc-ensure-request-with-valid-pkce-succeeds",
        &CHALLENGE,
        &[],
    ),
];

/// Two requests, two seconds apart: the test, the parameters of each, and the form that the second
/// one needs.
const REPEATED: [(&str, Parameters, Parameters, &[&str]); 5] = [
    (
        "oidcc-prompt-login",
        &[],
        &[("prompt", "login")],
        &["/account/confirm"],
    ),
    (
        "oidcc-prompt-none-logged-in",
        &[],
        &[("prompt", "none")],
        &[],
    ),
    (
        "oidcc-max-age-1",
        &[],
        &[("max_age", "1")],
        &["/account/confirm"],
    ),
    (
        "oidcc-max-age-10000",
        &[("max_age", "15000")],
        &[("max_age", "10000")],
        &[],
    ),
    (
        "oidcc-id-token-hint",
        &[],
        &[("prompt", "none"), ("id_token_hint", "THE ID TOKEN")],
        &[],
    ),
];

/// Requests that must fail: the test, its parameters, and the error that the app receives. Without
/// an error, Ada stays on a page of Sojourn.
const REFUSED: [(&str, Parameters, &str); 6] = [
    (
        "oidcc-response-type-missing",
        &[("response_type", "")],
        "invalid_request",
    ),
    (
        "oidcc-prompt-none-not-logged-in",
        &[("prompt", "none")],
        "login_required",
    ),
    (
        "oidcc-ensure-registered-redirect-uri",
        &[("redirect_uri", "https://wiki.example.com/other")],
        "",
    ),
    (
        "oidcc-request-uri-unsigned-supported-correctly-or-rejected-as-unsupported",
        &[("request_uri", "https://wiki.example.com/request.jwt")],
        "request_uri_not_supported",
    ),
    (
        "oidcc-unsigned-request-object-supported-correctly-or-rejected-as-unsupported",
        &[("request", "eyJhbGciOiJub25lIn0.e30.")],
        "request_not_supported",
    ),
    (
        "oidcc-ensure-request-object-with-redirect-uri",
        &[
            ("request", "eyJhbGciOiJub25lIn0.e30."),
            ("redirect_uri", "https://wiki.example.com/other"),
        ],
        "",
    ),
];

/// Exchanges a code, and checks what every app checks. Returns the tokens and the claims.
async fn check_code(
    node: &TestNode,
    app: &TestApp,
    test: &str,
    code: &str,
    changes: Parameters,
) -> (Value, Value) {
    let verifier = [("code_verifier", VERIFIER)];
    let response = app
        .redeem(code, if changes == CHALLENGE { &verifier } else { &[] })
        .await;
    assert_eq!(response.status(), StatusCode::OK, "{test}");
    assert_eq!(response.headers()["cache-control"], "no-store", "{test}");
    let tokens = body(response).await;
    assert_eq!(
        (&tokens["token_type"], &tokens["expires_in"]),
        (&json!("Bearer"), &json!(1_200)),
        "{test}"
    );
    let (claims, _) = app.verify(&tokens["id_token"]).await;
    assert_eq!(
        (&claims["iss"], &claims["aud"]),
        (&json!(PUBLIC_URL), &json!(app.id)),
        "{test}"
    );
    let nonce = if changes.contains(&("nonce", "")) {
        Value::Null
    } else {
        json!("a nonce")
    };
    assert_eq!(
        (&claims["nonce"], &claims["acr"]),
        (&nonce, &json!("1")),
        "{test}"
    );
    let seconds = |name: &str| {
        claims[name]
            .as_i64()
            .unwrap_or_else(|| panic!("{test}: {name} is missing"))
    };
    assert_eq!(seconds("iat"), node.wall_ms() / 1_000, "{test}");
    assert!(
        seconds("auth_time") <= seconds("iat") && seconds("iat") < seconds("exp"),
        "{test}"
    );
    (tokens, claims)
}

#[tokio::test]
async fn valid_requests_succeed() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    for (test, changes, expected) in ACCEPTED {
        let arrival = app.authorize(&mut node.visitor(), changes).await;
        assert_eq!(arrival.forms, ["/login"], "{test}");
        assert_eq!(
            (&*arrival.answer["state"], &*arrival.answer["iss"]),
            ("a state", PUBLIC_URL),
            "{test}"
        );
        let (tokens, claims) = check_code(&node, &app, test, arrival.code(), changes).await;
        let info = body(app.userinfo(&tokens).await).await;
        let mut names: Vec<_> = info
            .as_object()
            .expect("read the claims")
            .keys()
            .map(String::as_str)
            .collect();
        let mut expected = [expected.concat(), vec!["sub"]].concat();
        names.sort_unstable();
        expected.sort_unstable();
        assert_eq!(names, expected, "{test}");
        assert!(
            names.iter().all(|name| info[name] == claims[name]),
            "{test}: {info} {claims}"
        );
    }
}

#[tokio::test]
async fn second_request_asks_only_if_it_must() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    for (test, first, second, forms) in REPEATED {
        let mut ada = node.visitor();
        let arrival = app.authorize(&mut ada, first).await;
        let (tokens, before) = check_code(&node, &app, test, arrival.code(), first).await;
        node.pass(2);
        let hint = tokens["id_token"].as_str().expect("read the ID token");
        let mut changes = second.to_vec();
        changes
            .iter_mut()
            .filter(|(_, value)| *value == "THE ID TOKEN")
            .for_each(|(_, value)| *value = hint);
        let arrival = app.authorize(&mut ada, &changes).await;
        assert_eq!(arrival.forms, forms, "{test}");
        let (_, after) = check_code(&node, &app, test, arrival.code(), second).await;
        assert_eq!(
            (&after["sub"], &after["sid"]),
            (&before["sub"], &before["sid"]),
            "{test}"
        );
        let proved_at =
            [before, after].map(|claims| claims["auth_time"].as_i64().expect("read the time"));
        assert_eq!(
            proved_at[1] - proved_at[0],
            if forms.is_empty() { 0 } else { 2 },
            "{test}"
        );
    }
}

#[tokio::test]
async fn invalid_requests_are_refused() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    for (test, changes, error) in REFUSED {
        let arrival = app.authorize(&mut node.visitor(), changes).await;
        assert_eq!(
            (arrival.error(), &*arrival.forms),
            (error, &[][..]),
            "{test}"
        );
        let status = if error.is_empty() {
            StatusCode::BAD_REQUEST
        } else {
            StatusCode::SEE_OTHER
        };
        assert_eq!(arrival.status, status, "{test}");
        assert_eq!(
            arrival.answer.get("state").map(String::as_str),
            (!error.is_empty()).then_some("a state"),
            "{test}"
        );
    }
}

/// `oidcc-idtoken-unsigned`, and what makes the suite skip other tests.
#[tokio::test]
async fn configuration_names_what_is_missing() {
    let node = node().await;
    let configuration = body(
        node.visitor()
            .get("/.well-known/openid-configuration")
            .await,
    )
    .await;
    for (name, value) in [
        ("issuer", json!(PUBLIC_URL)),
        ("id_token_signing_alg_values_supported", json!(["RS256"])),
        ("request_parameter_supported", json!(false)),
        ("request_uri_parameter_supported", json!(false)),
        ("response_types_supported", json!(["code"])),
        ("code_challenge_methods_supported", json!(["S256"])),
        (
            "authorization_response_iss_parameter_supported",
            json!(true),
        ),
        ("backchannel_logout_supported", json!(true)),
        ("backchannel_logout_session_supported", json!(true)),
    ] {
        assert_eq!(configuration[name], value, "{name}");
    }
    let names = |name: &str| configuration[name].as_array().expect("read a list").clone();
    assert!(!names("scopes_supported").contains(&json!("address")));
    for endpoint in [
        "authorization",
        "token",
        "userinfo",
        "end_session",
        "revocation",
        "introspection",
    ] {
        let url = configuration[format!("{endpoint}_endpoint")]
            .as_str()
            .expect("read the URL of an endpoint");
        let path = url.strip_prefix(PUBLIC_URL).expect("find the path");
        assert_ne!(
            node.visitor().get(path).await.status(),
            StatusCode::NOT_FOUND,
            "{url}"
        );
    }
}

/// `oidcc-userinfo-get`, `oidcc-userinfo-post-header` and `oidcc-userinfo-post-body`.
#[tokio::test]
async fn userinfo_accepts_three_ways() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let tokens = app.sign_in(&mut node.visitor()).await;
    let token = tokens["access_token"]
        .as_str()
        .expect("read the access token");
    let request = |method| node.visitor().request(method, "/oauth/userinfo");
    for request in [
        request(Method::GET).bearer_auth(token),
        request(Method::POST).bearer_auth(token),
        request(Method::POST).form(&[("access_token", token)]),
    ] {
        let response = request.send().await.expect("send the request");
        assert_eq!(response.status(), StatusCode::OK);
        assert_eq!(
            body(response).await["sub"],
            app.verify(&tokens["id_token"]).await.0["sub"]
        );
    }
}

/// `oidcc-ensure-post-request-succeeds` and `oidcc-server-client-secret-post`.
#[tokio::test]
async fn request_and_secret_may_be_forms() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    let request = [
        ("client_id", "wiki"),
        ("redirect_uri", CALLBACK),
        ("response_type", "code"),
        ("scope", "openid"),
    ];
    let response = ada.form("/oauth/authorize", &request).await;
    let arrival = follow(&mut ada, response).await;
    let fields = [
        ("grant_type", "authorization_code"),
        ("code", arrival.code()),
        ("redirect_uri", CALLBACK),
        ("client_id", "wiki"),
        ("client_secret", app.secret.as_str()),
    ];
    let response = node.visitor().form("/oauth/token", &fields).await;
    assert_eq!(response.status(), StatusCode::OK);
}

/// `oidcc-codereuse` and `oidcc-codereuse-30seconds`.
#[tokio::test]
async fn second_use_of_code_ends_its_tokens() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    for wait_secs in [0, 30] {
        let arrival = app.authorize(&mut ada, &[]).await;
        let tokens = body(app.redeem(arrival.code(), &[]).await).await;
        assert_eq!(app.userinfo(&tokens).await.status(), StatusCode::OK);
        node.pass(wait_secs);
        let again = app.redeem(arrival.code(), &[]).await;
        assert_eq!(again.status(), StatusCode::BAD_REQUEST);
        assert_eq!(body(again).await["error"], "invalid_grant");
        assert_eq!(
            app.userinfo(&tokens).await.status(),
            StatusCode::UNAUTHORIZED
        );
        assert_eq!(app.refresh(&tokens).await.status(), StatusCode::BAD_REQUEST);
    }
}

/// `oidcc-refresh-token`
#[tokio::test]
async fn refresh_token_belongs_to_its_app() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let other = TestApp::add(&node, "shop").await;
    let mut ada = node.visitor();
    let arrival = app
        .authorize(
            &mut ada,
            &[("scope", "openid offline_access"), ("prompt", "consent")],
        )
        .await;
    assert_eq!(arrival.forms, ["/login", "/consent"]);
    let (tokens, before) =
        check_code(&node, &app, "oidcc-refresh-token", arrival.code(), &[]).await;
    node.pass(5);
    let refreshed = app.refresh(&tokens).await;
    assert_eq!(refreshed.status(), StatusCode::OK);
    let refreshed = body(refreshed).await;
    let (after, _) = app.verify(&refreshed["id_token"]).await;
    for name in ["iss", "sub", "aud", "auth_time", "sid"] {
        assert_eq!(after[name], before[name], "{name}");
    }
    assert_eq!(
        after["iat"].as_i64(),
        before["iat"].as_i64().map(|secs| secs + 5)
    );
    let info = body(app.userinfo(&refreshed).await).await;
    assert_eq!(info["sub"], before["sub"]);
    let stolen = other.refresh(&refreshed).await;
    assert_eq!(stolen.status(), StatusCode::BAD_REQUEST);
    assert_eq!(body(stolen).await["error"], "invalid_grant");
    assert_eq!(app.refresh(&refreshed).await.status(), StatusCode::OK);
}
