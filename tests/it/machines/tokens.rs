//! Tokens: which ones a machine gets, what they open, and when they are revoked.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;

use super::*;
use crate::fixtures::openid::client::{CHALLENGE, TestApp, VERIFIER};
use crate::harness::{TestCluster, eventually};

fn header(response: &Response, name: &str) -> String {
    let value = response.headers()[name].to_str();
    value.expect("read the header").to_owned()
}

/// The token with one claim replaced, and its signature as it was.
fn with_claim(token: &str, name: &str, value: Value) -> String {
    let mut parts: Vec<String> = token.split('.').map(str::to_owned).collect();
    let claims = BASE64_URL_SAFE_NO_PAD
        .decode(&parts[1])
        .expect("decode the claims");
    let mut claims: Value = serde_json::from_slice(&claims).expect("parse the claims");
    claims[name] = value;
    parts[1] = BASE64_URL_SAFE_NO_PAD.encode(claims.to_string());
    parts.join(".")
}

#[tokio::test]
async fn service_checks_a_token_in_three_ways() {
    let (node, billing) = site().await;
    let (_, answer) = billing.ask(&node, &[("scope", "openid invoices")]).await;
    let token = answer["access_token"].as_str().expect("read the token");
    assert_eq!(
        answer,
        json!({"access_token": token, "token_type": "Bearer", "expires_in": 300})
    );

    let (claims, head) = billing.0.verify(&token.into()).await;
    let now = node.wall_ms() / 1_000;
    let mut expected = json!({
        "iss": "http://localhost:3000",
        "aud": "https://api.example.com",
        "sub": "client:billing",
        "client_id": "billing",
        "iat": now,
        "exp": now + 300,
    });
    let with_id = |expected: &Value, claims: &Value| {
        let mut expected = expected.clone();
        expected["jti"] = claims["jti"].clone();
        expected
    };
    assert_eq!(claims, with_id(&expected, &claims));
    assert_eq!(head["typ"], "at+jwt");

    let passed = check(&node, token, API).await;
    assert_eq!(header(&passed, "remote-user"), "client:billing");
    for name in [
        "remote-email",
        "remote-name",
        "remote-groups",
        "authorization",
    ] {
        assert_eq!(header(&passed, name), "", "{name}");
    }
    let (signed, _) = billing
        .0
        .verify(&header(&passed, "remote-jwt").into())
        .await;
    assert_eq!(signed, with_id(&expected, &signed));

    expected["active"] = true.into();
    expected["token_type"] = "Bearer".into();
    assert_eq!(billing.introspect(&node, token).await, expected);
}

#[tokio::test]
async fn token_opens_only_what_names_its_machine() {
    let (node, billing) = site().await;
    let shop = Machine::add(&node, "shop").await;
    for rule in [
        "api.example.com/admin --everyone",
        "api.example.com/orders --clients-only --clients shop",
        "api.example.com/vault --everyone --factor 2 --max-age 5m --clients billing",
        "api.example.com/office --clients-only --clients billing --networks 10.0.0.0/8",
        "api.example.com/open --public",
        "other.example.com --clients-only --clients billing",
    ] {
        run(&node, &format!("settings allow {rule}")).await;
    }
    let token = billing.token(&node, API).await;
    for (place, expected) in [
        ("api.example.com/invoices", 200),
        ("API.example.com:8443/vault", 200),
        ("api.example.com/open", 200),
        ("api.example.com/admin", 403),
        ("api.example.com/admin.json", 403),
        ("api.example.com/orders", 403),
        ("api.example.com/office", 403),
        ("other.example.com/", 401),
        ("unnamed.example.com/", 401),
    ] {
        assert_eq!(status(&node, &token, place).await, expected, "{place}");
    }
    let of_shop = shop.token(&node, API).await;
    assert_eq!(status(&node, &of_shop, "api.example.com/orders").await, 200);
    assert_eq!(
        status(&node, &of_shop, "api.example.com/invoices").await,
        403
    );
    for path in [
        "/profile",
        "/oauth/userinfo",
        "/api/v1/settings",
        "/api/v1/tokens",
    ] {
        let request = node
            .visitor()
            .request(Method::GET, path)
            .bearer_auth(&token);
        assert_eq!(request.send().await.expect("ask").status(), 401, "{path}");
    }
    run(
        &node,
        "settings allow api.example.com --groups staff --clients=",
    )
    .await;
    assert_eq!(status(&node, &token, API).await, 403);
    run(
        &node,
        "settings unset access.api.example.com/vault access.api.example.com/office",
    )
    .await;
    assert_eq!(
        billing.introspect(&node, &token).await,
        json!({"active": false})
    );
}

#[tokio::test]
async fn refused_request_says_what_to_do() {
    let (node, billing) = site().await;
    for rule in [
        "*.example.org --everyone --clients billing",
        "vault.example.org --everyone",
    ] {
        run(&node, &format!("settings allow {rule}")).await;
    }
    for (fields, expected) in [
        (
            &[][..],
            "api.example.com, *.example.org. Send resource=https://HOST",
        ),
        (
            &[("resource", "https://unnamed.example.com")],
            "can add billing to the service accounts of that rule",
        ),
        (
            &[("resource", "https://vault.example.org")],
            "No access rule for vault.example.org",
        ),
        (
            &[
                ("resource", "https://api.example.com"),
                ("audience", "a.example.org"),
            ],
            "for one host",
        ),
        (
            &[("resource", "https://ada@api.example.com")],
            "not the URL of a service",
        ),
        (&[("audience", "urn:\"api\"")], "not the URL of a service"),
    ] {
        let (status, error) = billing.ask(&node, fields).await;
        assert_eq!(
            (status.as_u16(), &error["error"]),
            (400, &json!("invalid_target")),
            "{fields:?}"
        );
        assert!(
            error["error_description"].to_string().contains(expected),
            "{error}"
        );
    }
    let token = billing.token(&node, API).await;
    for field in [
        ("audience", API),
        ("resource", "http://API.example.com:8080/v1?x=1"),
    ] {
        assert_eq!(
            billing.ask(&node, &[field]).await.1["access_token"],
            token,
            "{field:?}"
        );
    }
    let grant = [("grant_type", "client_credentials")];
    let in_url = billing
        .0
        .send("/oauth/token?resource=https://a.example.org", &grant)
        .await;
    let in_url = body(in_url).await["access_token"].take();
    assert_eq!(
        billing.0.verify(&in_url).await.0["aud"],
        "https://a.example.org"
    );

    let wiki = Machine(TestApp::add(&node, "wiki").await);
    assert_eq!(wiki.ask(&node, &[]).await.1["error"], "unauthorized_client");
    for secret in ["", "wrong"] {
        let impostor = Machine(TestApp {
            secret: secret.to_owned(),
            ..billing.0.clone()
        });
        assert_eq!(impostor.ask(&node, &[]).await.1["error"], "invalid_client");
    }
    let revoked = billing.0.send("/oauth/revoke", &[("token", &token)]).await;
    assert_eq!(body(revoked).await["error"], "unsupported_token_type");
}

#[tokio::test]
async fn no_other_jwt_passes_as_a_machine() {
    let (node, billing) = site().await;
    let mut ada = node.approved("ada@example.com").await;
    run(&node, "user groups ada@example.com staff").await;
    let token = billing.token(&node, API).await;
    let id_token = TestApp::add(&node, "wiki").await.sign_in(&mut ada).await["id_token"].take();
    let personal = run(&node, "token add ada@example.com --name test").await;
    let of_user = header(&check(&node, personal.trim(), API).await, "remote-jwt");
    let of_machine = header(&check(&node, &token, API).await, "remote-jwt");
    let foreign = with_claim(&token, "iss", json!("https://other.example"));
    let of_imported_user = with_claim(&of_user, "sub", json!("client:billing"));
    let others = [
        id_token.as_str().expect("read the token").to_owned(),
        with_claim(&of_imported_user, "client_id", json!("billing")),
        of_imported_user.clone(),
        of_user.clone(),
        of_machine,
        // the MAC does not cover this claim, but the signature does
        with_claim(&token, "iat", json!(1)),
        with_claim(&token, "exp", json!(i64::MAX)),
        token[..=token.rfind('.').expect("find the signature")].to_owned(),
        foreign.clone(),
    ];
    for other in others {
        assert_eq!(status(&node, &other, API).await, 401, "{other}");
        assert_eq!(
            billing.introspect(&node, &other).await,
            json!({"active": false}),
            "{other}"
        );
    }
    run(&node, "settings allow api.example.com/open --public").await;
    for own_token in [foreign, of_user, of_imported_user] {
        let passed = check(&node, &own_token, "api.example.com/open").await;
        assert_eq!(
            header(&passed, "authorization"),
            format!("Bearer {own_token}"),
            "it belongs to the service"
        );
    }
}

#[tokio::test]
async fn token_is_reused_and_then_expires() {
    let (node, billing) = site().await;
    let token = billing.token(&node, API).await;
    node.pass(59);
    let (_, again) = billing.ask(&node, &[]).await;
    assert_eq!(
        (&again["access_token"], &again["expires_in"]),
        (&json!(token), &json!(241))
    );
    node.pass(240);
    assert_ne!(billing.token(&node, API).await, token);
    assert_eq!(status(&node, &token, API).await, 200);
    node.pass(2);
    let expired = check(&node, &token, API).await;
    assert!(header(&expired, "www-authenticate").contains("invalid_token"));
    assert_eq!(billing.introspect(&node, &token).await["active"], false);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn finished_rotation_revokes_tokens_on_all_nodes() {
    let cluster = TestCluster::with(3, &SETTINGS).await;
    let first = &cluster.nodes[0];
    let old = Machine::add(first, "billing").await;
    run(
        first,
        "settings allow api.example.com --clients-only --clients billing",
    )
    .await;
    let old_token = old.token(first, API).await;
    let secret = run(first, "app rotate billing").await.trim().to_owned();
    let new_token = Machine(TestApp {
        secret,
        ..old.0.clone()
    })
    .token(first, API)
    .await;
    let expect = async |token: &str, expected| {
        for node in &cluster.nodes {
            eventually("the node answers so", async || {
                status(node, token, API).await == expected
            })
            .await;
        }
    };
    expect(&old_token, 200).await;
    run(first, "app rotate billing --finish").await;
    expect(&old_token, 401).await;
    expect(&new_token, 200).await;
    run(first, "cluster rotate-secret").await;
    expect(&new_token, 401).await;
}

#[tokio::test]
async fn restore_revokes_tokens_but_keeps_machines() {
    let (node, billing) = site().await;
    let token = billing.token(&node, API).await;
    let restored = crate::device_flow::restore(&node, &SETTINGS).await;
    assert_eq!(status(&restored, &token, API).await, 401);
    let token = billing.token(&restored, API).await;
    assert_eq!(status(&restored, &token, API).await, 200);
}

#[tokio::test]
async fn machine_without_callbacks_loses_the_tokens_of_users() {
    let node = TestNode::with(&SETTINGS).await;
    let callback = ("redirect_uri", "http://localhost:8000/back");
    let wiki = TestApp::by_command(&node, "wiki", &["--machine", "--callback", callback.1]).await;
    let mut ada = node.approved("ada@example.com").await;
    let arrival = wiki
        .authorize(&mut ada, &[callback, CHALLENGE[0], CHALLENGE[1]])
        .await;
    let fields = [
        ("grant_type", "authorization_code"),
        ("code", arrival.code()),
        ("code_verifier", VERIFIER),
        callback,
    ];
    let tokens = body(wiki.send("/oauth/token", &fields).await).await;
    assert_eq!(wiki.userinfo(&tokens).await.status(), 200);
    run(&node, "settings unset apps.wiki.callbacks").await;
    assert_eq!(wiki.userinfo(&tokens).await.status(), 401);
    assert_eq!(wiki.refresh(&tokens).await.status(), 400);
}

#[tokio::test]
async fn introspection_accepts_a_token_only_for_its_host() {
    let (node, billing) = site().await;
    let token = billing.token(&node, API).await;
    let api = TestApp::by_command(
        &node,
        "api",
        &[
            "--callback",
            "https://api.example.com/back",
            "--allow",
            "staff",
        ],
    )
    .await;
    let wiki = TestApp::add(&node, "wiki").await;
    for (app, resource, is_active) in [
        (&api, "", true),
        (&api, "https://wiki.example.com", false),
        (&wiki, "", false),
        (&wiki, "https://API.example.com:8443/v1", true),
        (&wiki, "https://ada@api.example.com", false),
        (&billing.0, "", false),
    ] {
        let fields = [("token", token.as_str()), ("resource", resource)];
        let answer = body(app.send("/oauth/introspect", &fields).await).await;
        assert_eq!(answer["active"], is_active, "{} {resource}", app.id);
    }
}
