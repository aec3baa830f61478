//! Tokens: what an agent's token opens, and how it is refreshed.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use reqwest::header::AUTHORIZATION;

use super::*;
use crate::fixtures::agents::{location, revocation_paths, submit};
use crate::fixtures::openid::client::{TestApp, hidden_fields, unescape};

#[tokio::test]
async fn service_gets_the_user_but_no_token() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let tokens = agent.connect(&mut ada).await;
    let response = send(check(&node, MCP).bearer_auth(text(&tokens["access_token"]))).await;
    let headers = response.headers();
    assert_eq!(headers["remote-email"], ADA);
    assert_eq!(headers["remote-groups"], "staff");
    assert_eq!(headers[AUTHORIZATION], "");
    let jwt = headers["remote-jwt"].to_str().expect("read the token");
    let claims = BASE64_URL_SAFE_NO_PAD.decode(jwt.split('.').nth(1).expect("find the claims"));
    let claims: Value =
        serde_json::from_slice(&claims.expect("decode the claims")).expect("parse the claims");
    assert_eq!(claims["client_id"], agent.id);
}

#[tokio::test]
async fn token_opens_only_its_resource() {
    let (node, mut ada) = site().await;
    let tokens = TestAgent::register(&node, LOOPBACK)
        .await
        .connect(&mut ada)
        .await;
    for (place, status) in [
        ("TOOLS.example.com:8443/mcp/", 200),
        ("tools.example.com/mcp/messages?id=1", 200),
        ("tools.example.com/mcp/admin", 401),
        ("tools.example.com/mcp/people", 403),
        ("tools.example.com/mcp/../other", 403),
        ("tools.example.com/mcp/..;/other", 401),
        ("tools.example.com/mcp%2Fx", 401),
        ("tools.example.com/mcp2", 401),
        ("tools.example.com/MCP", 401),
        ("tools.example.com/other", 401),
        ("tools.example.com/open", 401),
        ("files.example.com/mcp", 401),
        ("www.example.com/mcp", 401),
        ("unruled.example.com/mcp", 401),
    ] {
        assert_eq!(status_with(&node, &tokens, place).await, status, "{place}");
    }
    let moved = check(&node, MCP).header("destination", "/other");
    assert_eq!(
        send(moved.bearer_auth(text(&tokens["access_token"])))
            .await
            .status(),
        401
    );
}

#[tokio::test]
async fn token_opens_the_server_of_its_rule() {
    let (node, mut ada) = site().await;
    for (place, flag) in [("wiki", "--agents"), ("people", "--agents=false")] {
        let target = format!("files.example.com/{place}");
        node.done(&["settings", "allow", &target, "--everyone", flag])
            .await;
    }
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let stream = agent.at("http://files.example.com/sse");
    let (_, page) = ada.page(&stream.path(&[])).await;
    assert!(
        unescape(&page).contains("<bdi>http://files.example.com</bdi>"),
        "{page}"
    );
    let tokens = stream.connect(&mut ada).await;
    let (_, list) = ada.page("/account/apps").await;
    assert!(!unescape(&list).contains("files.example.com/sse"), "{list}");
    let action = "account.agent_allowed";
    let event = node.done(&["activity", "--json", "--action", action]).await;
    assert!(event.contains("\"http://files.example.com\""), "{event}");
    for (place, status) in [
        ("files.example.com/sse", 200),
        ("files.example.com/messages/?session_id=1", 200),
        ("files.example.com/wiki", 401),
        ("files.example.com/wiki.json", 401),
        ("files.example.com/people", 401),
        ("tools.example.com/mcp", 401),
    ] {
        assert_eq!(status_with(&node, &tokens, place).await, status, "{place}");
    }
    let whole = agent
        .at("http://files.example.com/")
        .connect(&mut ada)
        .await;
    assert_eq!(
        status_with(&node, &whole, "files.example.com/sse").await,
        200
    );
    assert_eq!(
        status_with(&node, &whole, "files.example.com/wiki").await,
        401
    );
}

#[tokio::test]
async fn grant_covers_only_what_the_user_saw() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let agent = agent.at("http://wiki.example.com/a/sse");
    let allow = async |target: &str| {
        node.done(&["settings", "allow", target, "--everyone", "--agents"])
            .await;
    };
    allow("wiki.example.com").await;
    let (_, wide_page) = ada.page(&agent.path(&[])).await;
    allow("wiki.example.com/a/sse").await;
    let narrow = agent.connect(&mut ada).await;
    let fields = hidden_fields(&wide_page, "/consent");
    let url = location(&submit(&mut ada, "/consent", &fields, &[("answer", "allow")]).await);
    let code = parameter(&url, "code").expect("find the code");
    let (_, wide) = agent.redeem(&code).await;
    let messages = "wiki.example.com/a/messages";
    assert_eq!(status_with(&node, &wide, messages).await, 401);

    node.done(&["settings", "unset", "access.wiki.example.com/a/sse"])
        .await;
    assert_eq!(status_with(&node, &wide, messages).await, 200);
    // this grant has no server, like those of older releases
    assert_eq!(status_with(&node, &narrow, messages).await, 401);
    assert_eq!(
        status_with(&node, &narrow, "wiki.example.com/a/sse/x").await,
        200
    );
}

#[tokio::test]
async fn token_in_another_form_is_refused() {
    let (node, mut ada) = site().await;
    let tokens = TestAgent::register(&node, LOOPBACK)
        .await
        .connect(&mut ada)
        .await;
    let token = text(&tokens["access_token"]);
    for place in [MCP, "www.example.com/", "files.example.com/"] {
        // Ada's cookie would pass
        let request = || check(&node, place).header("cookie", ada.cookie_header());
        for (request, status) in [
            (request().basic_auth("ada", Some(token)), 401),
            (request().basic_auth(token, None::<&str>), 401),
            (request().header("sojourn-token", token), 401),
            (
                request().header(AUTHORIZATION, format!("token {token}")),
                401,
            ),
            (
                request().bearer_auth("of the service").bearer_auth(token),
                403,
            ),
            (
                request()
                    .bearer_auth(token)
                    .header("sojourn-token", "sjk_x"),
                403,
            ),
        ] {
            assert_eq!(send(request).await.status(), status, "{place}");
        }
    }
}

#[tokio::test]
async fn token_does_not_open_sojourn() {
    let (node, mut ada) = site().await;
    node.done(&["user", "admin", ADA]).await;
    let app = TestApp::add(&node, "wiki").await;
    let tokens = TestAgent::register(&node, LOOPBACK)
        .await
        .connect(&mut ada)
        .await;
    let token = text(&tokens["access_token"]);
    for token in [token.to_owned(), token.replacen("sjg_", "sja_", 1)] {
        for path in ["/oauth/userinfo", "/profile", "/api/v1/users", "/account"] {
            let response = send(
                node.visitor()
                    .request(Method::GET, path)
                    .bearer_auth(&token),
            )
            .await;
            assert!(
                matches!(response.status().as_u16(), 303 | 401),
                "{path}: {response:?}"
            );
        }
        let answer = body(app.send("/oauth/introspect", &[("token", &token)]).await).await;
        assert_eq!(answer, json!({"active": false}));
    }
}

#[tokio::test]
async fn agent_does_only_what_its_user_may_now() {
    let (node, mut ada) = site().await;
    node.release(&format!("access.{MCP}")).await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let tokens = agent.connect(&mut ada).await;
    for (flags, status) in [
        ("--groups ops", 403),
        ("--groups staff --agents=false", 403),
        ("--groups staff --agents --max-age 1h", 403),
        ("--groups staff --max-age= --factor 2", 403),
        ("--groups staff --factor 1", 200),
    ] {
        let command = format!("settings allow {MCP} {flags}");
        node.done(&Vec::from_iter(command.split(' '))).await;
        assert_eq!(status_with(&node, &tokens, MCP).await, status, "{flags}");
        let is_refreshed = agent.refresh(&tokens).await.0.is_success();
        assert_eq!(is_refreshed, status == 200, "{flags}");
        assert_eq!(revocation_paths(&mut ada).await.len(), 1, "{flags}");
    }
    node.done(&[
        "settings",
        "allow",
        MCP,
        "--everyone",
        "--networks",
        "10.0.0.0/8",
    ])
    .await;
    for (address, status) in [("10.1.2.3", 200), ("203.0.113.7", 403)] {
        let request = check(&node, MCP).header("x-forwarded-for", address);
        let response = send(request.bearer_auth(text(&tokens["access_token"]))).await;
        assert_eq!(response.status(), status, "{address}");
    }
}

#[tokio::test]
async fn tokens_are_bound_to_agent_and_resource() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let elsewhere = agent.at("http://files.example.com/mcp");
    let stranger = TestAgent {
        id: TestAgent::register(&node, HOSTED).await.id,
        ..agent.clone()
    };
    let code = agent.ask_for_code(&mut ada).await;
    assert_eq!(elsewhere.redeem(&code).await.1["error"], "invalid_target");
    assert_eq!(stranger.redeem(&code).await.1["error"], "invalid_grant");
    let (_, tokens) = agent
        .at("http://TOOLS.example.com/mcp/")
        .redeem(&code)
        .await;
    assert_eq!(
        elsewhere.refresh(&tokens).await.1["error"],
        "invalid_target"
    );
    assert_eq!(stranger.refresh(&tokens).await.1["error"], "invalid_grant");
    assert_eq!(agent.at("").refresh(&tokens).await.0, StatusCode::OK);
    assert_eq!(agent.redeem(&code).await.1["error"], "invalid_grant");
    assert_eq!(status_with(&node, &tokens, MCP).await, 401);
}

#[tokio::test]
async fn replaced_refresh_token_revokes_the_agent() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let first = agent.connect(&mut ada).await;
    let (_, second) = agent.refresh(&first).await;
    assert_ne!(first["refresh_token"], second["refresh_token"]);
    node.pass(61);
    assert_eq!(status_with(&node, &second, MCP).await, 200);
    assert_eq!(agent.refresh(&first).await.1["error"], "invalid_grant");
    assert_eq!(status_with(&node, &second, MCP).await, 401);
}

#[tokio::test]
async fn each_replaced_token_has_its_own_minute() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let first = agent.connect(&mut ada).await;
    let (_, second) = agent.refresh(&first).await;
    node.pass(31);
    let (_, third) = agent.refresh(&second).await;
    let (_, late) = agent.refresh(&first).await;
    assert_eq!(late["refresh_token"], third["refresh_token"]);
    node.pass(31);
    let (_, fourth) = agent.refresh(&third).await;
    let (_, late) = agent.refresh(&second).await;
    assert_eq!(late["refresh_token"], fourth["refresh_token"]);
    assert_eq!(status_with(&node, &fourth, MCP).await, 200);
    assert_eq!(agent.refresh(&first).await.1["error"], "invalid_grant");
    assert_eq!(status_with(&node, &fourth, MCP).await, 401);
}

#[tokio::test]
async fn agent_outlives_the_session_until_it_idles() {
    let (node, mut ada) = site().await;
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let mut tokens = agent.connect(&mut ada).await;
    node.pass(3_000);
    assert_eq!(status_with(&node, &tokens, MCP).await, 200);
    tokens = agent.refresh(&tokens).await.1;
    node.pass(1_000);
    assert!(!ada.is_signed_in().await);
    for _ in 0..2 {
        node.pass(89 * 86_400);
        assert_eq!(status_with(&node, &tokens, MCP).await, 401);
        tokens = agent.refresh(&tokens).await.1;
        assert_eq!(status_with(&node, &tokens, MCP).await, 200);
    }
    node.pass(91 * 86_400);
    assert_eq!(agent.refresh(&tokens).await.1["error"], "invalid_grant");
}

#[tokio::test]
async fn token_opens_no_other_upstream_on_its_host() {
    let (node, mut ada) = site().await;
    for (name, port) in [("one", 1), ("two", 2)] {
        let url = format!("http://files.example.com/{name}");
        let upstream = format!("http://127.0.0.1:{port}");
        let add = ["app", "add", name, "--url", &url, "--upstream", &upstream];
        node.done(&[&add[..], &["--allow-everyone", "--agents"]].concat())
            .await;
    }
    let agent = TestAgent::register(&node, LOOPBACK).await;
    let agent = agent.at("http://files.example.com/one/sse");
    let tokens = agent.connect(&mut ada).await;
    for (place, status) in [
        ("files.example.com/one/messages", 200),
        ("files.example.com/two", 401),
    ] {
        assert_eq!(status_with(&node, &tokens, place).await, status, "{place}");
    }
}
