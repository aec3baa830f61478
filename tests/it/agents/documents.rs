//! Documents: agents whose client ID is the URL of a metadata document on a server of the test.

use super::*;
use crate::fixtures::agents::documents::DocumentServer;
use crate::fixtures::agents::location;
use crate::harness::flood::{Flood, FloodServer};

async fn site_with_document() -> (TestNode, TestBrowser, DocumentServer, TestAgent) {
    let server = DocumentServer::start().await;
    let (node, ada) = site_with(&[("outbound.ca_file", server.ca_file())]).await;
    let agent = TestAgent::with_id(&node, &server.url, LOOPBACK);
    (node, ada, server, agent)
}

#[tokio::test]
async fn document_is_fetched_only_for_the_question() {
    let (node, mut ada, server, agent) = site_with_document().await;
    let methods = json!({
        "token_endpoint_auth_method": "private_key_jwt",
        "token_endpoint_auth_methods_supported": ["private_key_jwt", "none"],
    });
    server.serve("200 OK", &methods);
    let tokens = agent.connect(&mut ada).await;
    let (_, tokens) = agent.refresh(&tokens).await;
    assert_eq!(status_with(&node, &tokens, MCP).await, 200);
    assert!(ada.page("/account/apps").await.1.contains("Documented"));
    assert_eq!(server.fetches(), 1);
}

#[tokio::test]
async fn only_user_who_may_pass_causes_a_fetch() {
    let (node, mut ada, server, agent) = site_with_document().await;
    assert!(location(&node.visitor().get(&agent.path(&[])).await).starts_with("/login?"));
    assert_eq!(agent.redeem("wrong").await.1["error"], "invalid_grant");
    let mut outsider = node.approved("eve@example.com").await;
    assert_eq!(
        outsider.page(&agent.path(&[])).await.0,
        StatusCode::FORBIDDEN
    );
    for change in [
        ("redirect_uri", "https://evil.example/callback"),
        ("resource", "http://www.example.com/"),
        ("response_mode", "form_post"),
        ("prompt", "none"),
    ] {
        let (status, _) = ada.page(&agent.path(&[change])).await;
        assert!(status.is_client_error(), "{change:?} is redirected");
    }
    node.done(&["settings", "set", "agents.documents=false"])
        .await;
    assert_eq!(ada.page(&agent.path(&[])).await.0, StatusCode::BAD_REQUEST);
    let metadata = body(ada.get("/.well-known/openid-configuration").await).await;
    assert_eq!(metadata["client_id_metadata_document_supported"], false);
    assert_eq!(server.fetches(), 0);
}

#[tokio::test]
async fn bad_documents_are_refused_and_not_shown() {
    let (_node, mut ada, server, agent) = site_with_document().await;
    let answers = [
        ("302 Found", json!({})),
        ("201 Created", json!({})),
        (
            "200 OK",
            json!({"client_id": "https://Documented.example/x"}),
        ),
        (
            "200 OK",
            json!({"redirect_uris": ["http://127.0.0.1/other"]}),
        ),
        ("200 OK", json!({"redirect_uris": "Documented"})),
        (
            "200 OK",
            json!({"token_endpoint_auth_method": "client_secret_basic"}),
        ),
        ("200 OK", json!({"padding": "x".repeat(5 << 10)})),
    ];
    for (status, changes) in &answers {
        server.serve(status, changes);
        let (shown, page) = ada.page(&agent.path(&[])).await;
        assert_eq!(shown, StatusCode::BAD_REQUEST, "{status} {changes}");
        assert!(!page.contains("Documented"), "{page}");
    }
    assert_eq!(server.fetches(), answers.len());
}

#[tokio::test]
async fn user_causes_ten_fetches_a_minute() {
    let (node, mut ada, server, agent) = site_with_document().await;
    for _ in 0..10 {
        assert_eq!(ada.page(&agent.path(&[])).await.0, StatusCode::OK);
    }
    assert_eq!(
        ada.page(&agent.path(&[])).await.0,
        StatusCode::TOO_MANY_REQUESTS
    );
    assert_eq!(server.fetches(), 10);
    node.pass(61);
    agent.connect(&mut ada).await;
}

#[tokio::test]
async fn public_site_fetches_nothing_from_loopback() {
    let (node, mut ada, server, agent) = site_with_document().await;
    node.done(&["settings", "set", "public_url=http://id.example.com"])
        .await;
    let (status, page) = ada.page(&agent.path(&[])).await;
    assert!(
        status == 400 && page.contains("cannot be fetched"),
        "{page}"
    );
    assert_eq!(server.fetches(), 0);
}

#[tokio::test]
async fn flooding_document_server_fails_only_its_agent() {
    for flood in Flood::http() {
        let server = FloodServer::start("https", flood).await;
        let (node, mut ada) = site_with(&[("outbound.ca_file", server.tls.ca_file())]).await;
        let agent = TestAgent::with_id(&node, &format!("{}/client.json", server.url), LOOPBACK);
        let (status, page) = ada.page(&agent.path(&[])).await;
        assert!(
            status == 400 && page.contains("cannot be fetched"),
            "{page}"
        );
        server.expect_left_within(5 << 10).await;
        assert!(ada.is_signed_in().await);
    }
}
