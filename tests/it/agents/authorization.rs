//! Authorization: discovery, registration, and the user's answer.

use reqwest::header::{STRICT_TRANSPORT_SECURITY, WWW_AUTHENTICATE};

use super::*;
use crate::fixtures::agents::{answer, location, submit};
use crate::fixtures::chromium::Chromium;
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::{TestApp, VERIFIER, follow, hidden_fields, unescape};
use crate::fixtures::page_check::PageCheck;

const METADATA: &str = "/.well-known/oauth-protected-resource";
const DISCOVERY: &str = "/.well-known/oauth-authorization-server";

#[tokio::test]
async fn challenge_leads_to_the_metadata() {
    let (node, _) = site().await;
    let path = format!("{METADATA}/http/tools.example.com:81/mcp/");
    let challenge = format!("Bearer resource_metadata=\"http://localhost:3000{path}\"");
    let request = || check(&node, "tools.example.com:81/mcp/?a=b");
    let invalid = format!("{challenge}, error=\"invalid_token\"");
    for (request, expected) in [
        (request(), &challenge),
        (request().bearer_auth("sjg_wrong"), &invalid),
    ] {
        let response = send(request).await;
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED);
        let challenges = Vec::from_iter(response.headers().get_all(WWW_AUTHENTICATE));
        assert_eq!(challenges, [expected]);
    }
    let expected = json!({
        "resource": "http://tools.example.com:81/mcp/",
        "authorization_servers": ["http://localhost:3000"],
        "bearer_methods_supported": ["header"],
    });
    assert_eq!(body(node.visitor().get(&path).await).await, expected);
    for place in ["tools.example.com/", "tools.example.com/mcp/\"x"] {
        let response = send(check(&node, place)).await;
        assert!(!format!("{response:?}").contains("metadata"), "{place}");
    }
    for rest in [
        "",
        "/",
        "/http/www.example.com/",
        "/ftp/files.example.com/",
        "/http//%",
    ] {
        let response = node.visitor().get(&format!("{METADATA}{rest}")).await;
        assert_eq!(response.status(), StatusCode::NOT_FOUND, "{rest}");
    }
}

#[tokio::test]
async fn preflight_allows_the_protocol_version() {
    let (node, _) = site().await;
    let of_resource = format!("{METADATA}/http/{MCP}");
    for path in [METADATA, of_resource.as_str(), DISCOVERY, "/oauth/register"] {
        let response = send(node.visitor().request(Method::OPTIONS, path)).await;
        assert_eq!(response.status(), StatusCode::NO_CONTENT, "{path}");
        let allowed = response.headers()["access-control-allow-headers"].to_str();
        let allowed = allowed.expect("read the header");
        assert!(allowed.contains("MCP-Protocol-Version"), "{path}");
    }
}

#[tokio::test]
async fn only_trusted_proxy_names_the_host() {
    for (proxies, status) in [("127.0.0.0/8", 200), ("10.0.0.0/8", 404)] {
        let settings = [
            ("public_url", "https://id.example.com"),
            ("web.trusted_proxies", proxies),
        ];
        let node = TestNode::with_file(RULES, &settings).await;
        for (host, path) in [("tools.example.com", "/mcp"), ("files.example.com", "")] {
            let request = node
                .visitor()
                .request(Method::GET, &format!("{METADATA}{path}"));
            let response = send(request.header("x-forwarded-host", host)).await;
            assert_eq!(response.status(), status, "{host}");
            assert!(!response.headers().contains_key(STRICT_TRANSPORT_SECURITY));
            let is_named = body(response).await["resource"] == format!("https://{host}{path}");
            assert_eq!(is_named, status == 200);
        }
    }
}

#[tokio::test]
async fn nothing_is_offered_without_a_rule() {
    let node = TestNode::start().await;
    let mut agent = node.visitor();
    let registration = json!({"redirect_uris": [LOOPBACK]});
    assert_eq!(
        agent.post("/oauth/register", &registration).await.status(),
        404
    );
    let before = body(agent.get(DISCOVERY).await).await;
    assert!(before.get("registration_endpoint").is_none());
    node.done(&["settings", "allow", MCP, "--everyone", "--agents"])
        .await;
    for path in [DISCOVERY, "/.well-known/openid-configuration"] {
        let after = body(agent.get(path).await).await;
        assert!(text(&after["registration_endpoint"]).ends_with("/oauth/register"));
        assert_eq!(after["client_id_metadata_document_supported"], true);
    }
}

#[tokio::test]
async fn bad_registrations_are_refused() {
    let (node, _) = site().await;
    for (request, error) in [
        (json!({}), "invalid_redirect_uri"),
        (
            json!({"redirect_uris": vec![LOOPBACK; 9]}),
            "invalid_redirect_uri",
        ),
        (
            json!({"redirect_uris": vec![""; 257]}),
            "invalid_redirect_uri",
        ),
        (
            json!({"redirect_uris": LOOPBACK}),
            "invalid_client_metadata",
        ),
        (json!(null), "invalid_client_metadata"),
        (
            json!({"redirect_uris": [LOOPBACK], "x": "x".repeat(8_192)}),
            "invalid_client_metadata",
        ),
    ] {
        let response = node.visitor().post("/oauth/register", &request).await;
        assert_eq!(response.status(), StatusCode::BAD_REQUEST, "{request}");
        assert_eq!(body(response).await["error"], error, "{request}");
    }
}

#[tokio::test]
async fn anonymous_requests_write_nothing() {
    let node = TestNode::with_file(RULES, &SETTINGS).await;
    let first = TestAgent::register(&node, LOOPBACK).await;
    let before = node.status().await.applied;
    for number in 0..20 {
        let agent = TestAgent::register(&node, &format!("{LOOPBACK}/{number}")).await;
        assert!(location(&node.visitor().get(&agent.path(&[])).await).starts_with("/login?"));
        assert_eq!(agent.redeem("wrong").await.1["error"], "invalid_grant");
        assert_eq!(
            status_with(&node, &json!({"access_token": "sjg_x"}), MCP).await,
            401
        );
    }
    assert_eq!(node.status().await.applied, before);
    assert_eq!(TestAgent::register(&node, LOOPBACK).await.id, first.id);
}

#[tokio::test]
async fn request_survives_the_sign_in() {
    let (node, _) = site().await;
    let mut agent = TestAgent::register(&node, "http://127.0.0.1:1/callback").await;
    LOOPBACK.clone_into(&mut agent.callback);
    let mut browser = node.visitor();
    let nonce = "n".repeat(600);
    let response = browser
        .get(&agent.path(&[("scope", "openid email"), ("nonce", &nonce)]))
        .await;
    let (_, page) = browser.page(&location(&response)).await;
    assert!(
        page.contains(">tools.example.com<") || page.contains(" tools.example.com"),
        "{page}"
    );
    let arrival = follow(&mut browser, response).await;
    assert_eq!(arrival.forms, ["/login", "/consent"]);
    let (_, tokens) = agent.redeem(arrival.code()).await;
    assert!(text(&tokens["access_token"]).starts_with("sjg_"));
    assert!(tokens.get("id_token").is_none());
    assert_eq!(status_with(&node, &tokens, MCP).await, 200);
}

#[tokio::test]
async fn no_code_without_the_users_click() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, HOSTED).await;
    agent.connect(&mut ada).await;
    let (_, page) = ada.page(&agent.path(&[])).await;
    let order = [
        "use tools.example.com",
        "agent.example<",
        "Helper &lt;b&gt;",
    ];
    let order = order.map(|words| {
        page.find(words)
            .unwrap_or_else(|| panic!("{words}: {page}"))
    });
    assert!(order.is_sorted(), "{page}");
    let silent = location(&ada.get(&agent.path(&[("prompt", "none")])).await);
    assert_eq!(
        parameter(&silent, "error").as_deref(),
        Some("consent_required")
    );
    let denied = answer(&mut ada, &agent.path(&[]), "deny").await;
    assert_eq!(
        parameter(&denied, "error").as_deref(),
        Some("access_denied")
    );

    // the question is asked again
    let fields = hidden_fields(&page, "/consent");
    for change in [("consent", ""), ("resource", "http://files.example.com/")] {
        assert_eq!(
            submit(&mut ada, "/consent", &fields, &[change])
                .await
                .status(),
            200
        );
    }
    let mut other_session = node.person_again(ADA).await;
    assert_eq!(
        submit(&mut other_session, "/consent", &fields, &[])
            .await
            .status(),
        200
    );
    let cross_site = ada.request(Method::POST, "/consent").form(&fields);
    let cross_site = send(cross_site.header("sec-fetch-site", "cross-site")).await;
    assert_eq!(cross_site.status(), StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn wrong_requests_return_to_a_registered_agent() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    for (change, error) in [
        (("response_mode", "form_post"), "invalid_request"),
        (("code_challenge", ""), "invalid_request"),
        (("code_challenge_method", "plain"), "invalid_request"),
        (("resource", ""), "invalid_target"),
        (("resource", "http://tools.example.com/"), "invalid_target"),
        (("resource", "http://www.example.com/"), "invalid_target"),
        (
            ("resource", "http://tools.example.com/mcp/../x"),
            "invalid_target",
        ),
        (("resource", "http://localhost:3000/"), "invalid_target"),
    ] {
        let url = location(&ada.get(&agent.path(&[change])).await);
        assert!(
            url.starts_with(&format!("{LOOPBACK}?error={error}&")),
            "{change:?}: {url}"
        );
    }
}

#[tokio::test]
async fn repeated_resource_must_name_one_service() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let same = [
        ("resource", ""),
        ("resource", RESOURCE),
        ("resource", "http://TOOLS.example.com/mcp/"),
    ];
    let different = [same[1], ("resource", "http://files.example.com/")];
    let refused = location(&ada.get(&agent.path(&different)).await);
    assert_eq!(
        parameter(&refused, "error").as_deref(),
        Some("invalid_target")
    );
    let forwarded = ada.form("/oauth/authorize", &different).await;
    assert_eq!(location(&forwarded).matches("resource=").count(), 2);

    let url = answer(&mut ada, &agent.path(&same), "allow").await;
    let code = parameter(&url, "code").expect("find the code");
    let exchange = [
        ("grant_type", "authorization_code"),
        ("code", code.as_str()),
        ("code_verifier", VERIFIER),
        ("redirect_uri", LOOPBACK),
    ];
    for (more, error) in [
        (&different[..], json!("invalid_target")),
        (&exchange[..1], json!("invalid_request")),
        (&same[..], Value::Null),
    ] {
        let (_, tokens) = agent.post_token(&[&exchange[..], more].concat()).await;
        assert_eq!(tokens["error"], error, "{more:?}");
    }
}

#[tokio::test]
async fn browser_reaches_only_allowed_callbacks() {
    let (node, mut ada) = site().await;
    let unlisted = "ask an administrator to allow it";
    let command = "sojourn settings set 'agents.callbacks=…,cursor://app/cb'";
    for (callback, expected) in [
        ("https://evil.example/callback", unlisted),
        ("cursor://app/cb", command),
        (
            "http://localhost:3000/account/delete",
            "must not lead to this server",
        ),
        (
            "http://127.0.0.1:3000/account/delete",
            "must not lead to this server",
        ),
        ("http://localhost:03000/", "missing or invalid"),
        ("http://localhost:1@evil.example/", "missing or invalid"),
        ("http://localhost:1/\r\nx", "missing or invalid"),
        ("https://evil.example/';id;'", "missing or invalid"),
        ("javascript:alert(1)", "missing or invalid"),
        ("", "missing or invalid"),
    ] {
        let agent = TestAgent::register(&node, callback).await;
        let (status, page) = ada
            .page(&agent.path(&[("response_mode", "form_post")]))
            .await;
        assert!(status.is_client_error(), "{callback}: {status}");
        assert!(unescape(&page).contains(expected), "{callback}: {page}");
    }
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let (status, page) = ada.page(&agent.path(&[("redirect_uri", HOSTED)])).await;
    assert!(
        status == 400 && page.contains("has not registered"),
        "{page}"
    );
    node.done(&["user", "admin", super::ADA]).await;
    let agent = TestAgent::register(&node, "cursor://app/cb").await;
    let (_, page) = node
        .person_again(super::ADA)
        .await
        .page(&agent.path(&[]))
        .await;
    assert!(
        unescape(&page).contains(&command.replace('…', HOSTED)),
        "{page}"
    );
}

#[tokio::test]
async fn old_session_authenticates_again_before_it_allows() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    node.pass(540);
    let (_, page) = ada.page(&agent.path(&[])).await;
    let fields = crate::fixtures::openid::client::hidden_fields(&page, "/consent");
    node.pass(61);
    let answered =
        crate::fixtures::agents::submit(&mut ada, "/consent", &fields, &[("answer", "allow")])
            .await;
    for response in [answered, ada.get(&agent.path(&[])).await] {
        let next = crate::fixtures::agents::location(&response);
        assert!(next.starts_with("/account/confirm"), "{next}");
    }
}

#[tokio::test]
async fn user_must_pass_the_rule() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let at = |path: &str| agent.at(&format!("http://tools.example.com{path}"));
    for (path, expected) in [
        ("/mcp/admin", "has no access to tools.example.com"),
        ("/office", "network"),
        ("/pay", "An agent cannot do that"),
    ] {
        let (status, page) = ada.page(&at(path).path(&[])).await;
        assert!(status == 403 && page.contains(expected), "{path}: {page}");
    }
    let mut waiting = node.person("eve@example.com").await;
    assert_eq!(waiting.page(&at("/other").path(&[])).await.0, 403);

    let vault = at("/vault");
    assert!(location(&ada.get(&vault.path(&[])).await).starts_with("/enter?"));
    let with_one_factor = agent.connect(&mut ada).await;
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let tokens = vault.connect(&mut ada).await;
    assert_eq!(
        status_with(&node, &tokens, "tools.example.com/vault").await,
        200
    );
    // a new factor revokes what the old sign-in had allowed
    assert_eq!(status_with(&node, &with_one_factor, MCP).await, 401);
}

#[tokio::test]
async fn operators_app_ignores_the_resource() {
    let (node, mut ada) = site().await;
    let app = TestApp::add(&node, "wiki").await;
    let arrival = app.authorize(&mut ada, &[("resource", RESOURCE)]).await;
    let tokens = body(app.redeem(arrival.code(), &[("resource", "x")]).await).await;
    assert!(text(&tokens["access_token"]).starts_with("sja_"));
    assert_eq!(status_with(&node, &tokens, MCP).await, 401);
    let renamed =
        json!({"access_token": text(&tokens["access_token"]).replacen("sja_", "sjg_", 1)});
    assert_eq!(status_with(&node, &renamed, MCP).await, 401);
}

#[tokio::test]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn pages_about_agents_are_accessible() {
    let chromium = Chromium::start().await;
    let (node, mut ada) = site().await;
    let local = TestAgent::register(&node, LOOPBACK).await;
    let hosted = TestAgent::register(&node, HOSTED).await;
    let unlisted = TestAgent::register(&node, "https://claude.ai/api/mcp/auth_callback").await;
    local.connect(&mut ada).await;
    hosted.connect(&mut ada).await;
    let mut pages = PageCheck::start(&chromium, &node).await;
    pages.take_cookies(&ada).await;
    pages
        .open_all(&[
            ("agent-consent-device", &local.path(&[])),
            ("agent-consent-hosted", &hosted.path(&[])),
            ("agent-refused-callback", &unlisted.path(&[])),
            (
                "agent-refused-max-age",
                &local.at("http://tools.example.com/pay").path(&[]),
            ),
            ("agent-list", "/account/apps"),
        ])
        .await;
    node.done(&["user", "admin", ADA]).await;
    let person = format!("/admin/users?id={}", text(&node.account(ADA).await["id"]));
    pages
        .open_all(&[
            ("agent-admin", &person),
            ("agent-settings", "/admin/settings/agents"),
        ])
        .await;
    pages.finish().await;
}
