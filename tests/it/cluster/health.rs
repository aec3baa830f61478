//! Health and metrics: endpoints for load balancers and monitoring, which reveal nothing about
//! users.

use reqwest::{Method, StatusCode};

use crate::harness::{TestBrowser, TestNode};

#[tokio::test]
async fn leading_node_is_healthy_and_ready() {
    let node = TestNode::start().await;
    for path in ["/healthz", "/readyz"] {
        assert_eq!(
            node.visitor().get(path).await.status(),
            StatusCode::OK,
            "{path}"
        );
    }
}

#[tokio::test]
async fn metrics_have_own_port_and_name_no_user() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    ada.get("/home?next=secret-query").await;
    ada.get("/nothing/secret-path").await;
    let response = TestBrowser::at(&node.metrics_url())
        .request(Method::GET, "")
        .send()
        .await
        .expect("send the request");
    assert_eq!(response.status(), StatusCode::OK);
    let text = response.text().await.expect("read the text");
    assert!(text.contains("# TYPE") && text.contains("/home"), "{text}");
    for secret in ["ada@", "secret-query", "secret-path", ada.sid()] {
        assert!(!text.contains(secret), "the metrics contain {secret}");
    }
    assert_eq!(
        node.visitor().get("/metrics").await.status(),
        StatusCode::NOT_FOUND
    );
}
