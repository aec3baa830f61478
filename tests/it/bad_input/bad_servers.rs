//! Bad servers: a deeply nested, oversized or endless response fails one exchange, and nothing else.
//!
//! The tests for ACME, upstreams, logout URLs and metadata documents are beside the others of
//! these subjects.

use crate::fixtures::accounts::fail_to_mail;
use crate::harness::TestNode;
use crate::harness::flood::{Flood, FloodServer, HTTP_OK, json_nested_in_strings};

const ADA: &str = "ada@example.com";

#[tokio::test]
async fn flooding_provider_fails_only_its_sign_in() {
    let hidden = Flood::once(HTTP_OK, &format!("{{\"a\":{}}}", json_nested_in_strings()));
    let endless_head = Flood::endless("HTTP/1.1 200 OK\r\nServer: ", "x");
    for flood in Flood::http().into_iter().chain([hidden, endless_head]) {
        let server = FloodServer::start("http", flood).await;
        let settings = format!(
            "[providers.corp]\nkind = 'oidc'\nissuer = '{}'\nclient_id = 'id'\nclient_secret = 'secret'\n",
            server.url
        );
        let node = TestNode::with_file(&settings, &[("public_url", "http://localhost:3000")]).await;
        let mut ada = node.approved(ADA).await;
        assert_eq!(node.visitor().get("/auth/corp").await.status(), 503);
        server.expect_left_within(1 << 20).await;
        assert!(ada.is_signed_in().await);
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn flooding_smtp_server_fails_only_the_email() {
    let too_much = "replies exceed 64 KiB or 200 lines";
    let greeting = "220 test\r\n";
    for (scheme, flood, cause) in [
        ("smtp", Flood::endless("220 ", "x"), too_much),
        ("smtps", Flood::endless("220 ", "x"), too_much),
        // continuation lines are all the nesting that SMTP has
        ("smtp", Flood::endless(greeting, "250-\r\n"), too_much),
        (
            "smtp",
            Flood::once("220 test\r\n250 test\r\n250 ", &"x".repeat(100_000)),
            too_much,
        ),
        (
            "smtp",
            Flood::once(greeting, "250-test\r\n250  \r\n"),
            "incomplete response",
        ),
    ] {
        let server = FloodServer::start(scheme, flood).await;
        let settings = [
            ("mail.smtp", &*server.url),
            ("mail.from", "id@example.com"),
            ("outbound.ca_file", server.tls.ca_file()),
        ];
        let node = TestNode::with(&settings).await;
        let error = fail_to_mail(&node, "bob@example.com").await;
        assert!(error.contains(cause), "{cause}: {error}");
        server.expect_left_within(64 << 10).await;
        assert!(node.approved(ADA).await.is_signed_in().await);
    }
}

#[tokio::test]
async fn flooding_redis_server_fails_only_the_import() {
    let node = TestNode::start().await;
    let mut ada = node.approved(ADA).await;
    let too_large = "the response is larger than 64 MiB";
    let element = format!("$8000\r\n{}\r\n", "x".repeat(8_000));
    for (flood, cause) in [
        (
            Flood::endless("*1\r\n", "*1\r\n"),
            "not that of a Redis server",
        ),
        (Flood::endless("$9000000000000\r\n", "x"), too_large),
        (
            Flood::endless("+PONG\r\n*9000000000000\r\n", &element),
            too_large,
        ),
    ] {
        let server = FloodServer::start("redis", flood).await;
        let error = node.refused(&["import", &server.url]).await;
        assert!(error.contains(cause), "{cause}: {error}");
        server.expect_left_within(64 << 20).await;
        assert!(ada.is_signed_in().await);
    }
}
