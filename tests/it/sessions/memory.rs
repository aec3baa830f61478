//! Memory limits: one address, account or app cannot fill the session store, and reserved shares
//! stay free.

use std::net::Ipv4Addr;

use reqwest::header::{RETRY_AFTER, SET_COOKIE};
use reqwest::{Response, StatusCode};
use serde_json::{Value, json};

use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser, TestNode, body, eventually};

/// The memory limit: one client may store three large sessions, and all clients together fewer than
/// a hundred.
const SMALL: &str = "8MiB";

async fn start_small_node() -> TestNode {
    TestNode::with(&[
        ("sessions.memory_max", SMALL),
        ("redis.listen", "127.0.0.1:0"),
    ])
    .await
}

fn large() -> Value {
    json!({"large": "x".repeat(60_000)})
}

/// A new visitor from 127.0.1.`n`.
fn visitor_from(node: &TestNode, n: u8) -> TestBrowser {
    node.visitor().from(Ipv4Addr::new(127, 0, 1, n))
}

/// Creates large sessions until one is rejected. Returns their visitors and the rejection.
async fn fill(mut visitor: impl AsyncFnMut(u8) -> TestBrowser) -> (Vec<TestBrowser>, Response) {
    let mut visitors = Vec::new();
    for n in 1..=200 {
        let mut visitor = visitor(n).await;
        let response = visitor.patch(&large()).await;
        if response.status() != StatusCode::OK {
            return (visitors, response);
        }
        visitors.push(visitor);
    }
    panic!("200 values did not fill the store");
}

async fn connect_app(node: &TestNode, name: &str) -> RespClient {
    let password = node.app(name, &format!("{name}:")).await;
    let mut app = RespClient::connect(node.redis()).await;
    assert_eq!(app.run(&["AUTH", name, &password]).await, "+OK");
    app
}

/// Writes large values until one is rejected. Returns how many were stored.
async fn fill_as(app: &mut RespClient, name: &str) -> usize {
    for n in 0..200 {
        let answer = app
            .run(&["SET", &format!("{name}:{n}"), &"x".repeat(60_000)])
            .await;
        if answer != "+OK" {
            assert!(answer.starts_with("-OOM"), "{answer}");
            return n;
        }
    }
    panic!("200 values did not fill the store");
}

#[tokio::test]
async fn address_cannot_exceed_its_memory_share() {
    let node = start_small_node().await;
    let mut shop = connect_app(&node, "shop").await;
    let (mut visitors, refused) = fill(async |_| node.visitor()).await;
    assert_eq!(
        (visitors.len(), refused.status()),
        (3, StatusCode::TOO_MANY_REQUESTS)
    );
    assert!(
        refused.headers().contains_key(RETRY_AFTER) && !refused.headers().contains_key(SET_COOKIE)
    );
    let detail = body(refused).await["detail"]
        .as_str()
        .expect("read the detail")
        .to_owned();
    assert!(
        detail.contains("as much memory as one IP address or account may"),
        "{detail}"
    );

    assert_eq!(
        visitors[0].patch(&json!({"more": 1})).await.status(),
        StatusCode::TOO_MANY_REQUESTS
    );
    assert_eq!(
        visitors[0].patch(&json!({"large": 1})).await.status(),
        StatusCode::OK,
        "smaller data is accepted"
    );
    assert_eq!(
        visitor_from(&node, 1).patch(&large()).await.status(),
        StatusCode::OK,
        "other addresses have their own share"
    );
    assert_eq!(shop.run(&["SET", "shop:a", "1"]).await, "+OK");
    node.approved("ada@example.com").await;
}

#[tokio::test]
async fn unapproved_accounts_share_memory_of_their_address() {
    let node = start_small_node().await;
    let mut stored = 0;
    for n in 0..8 {
        let email = format!("fresh{n}@example.com");
        let mut visitor = node.visitor();
        visitor.sign_up(&email).await;
        if visitor.sign_in(&email, PASSWORD).await.status() == StatusCode::OK {
            stored += usize::from(visitor.patch(&large()).await.status() == StatusCode::OK);
        }
    }
    assert_eq!(stored, 3, "the same limit as for anonymous visitors");
    assert_eq!(
        visitor_from(&node, 1).patch(&large()).await.status(),
        StatusCode::OK
    );
    let mut ada = node.approved("ada@example.com").await;
    assert_eq!(
        ada.patch(&large()).await.status(),
        StatusCode::OK,
        "an approved account has its own share"
    );
}

#[tokio::test]
async fn account_over_its_share_loses_oldest_sessions() {
    let node = start_small_node().await;
    let mut first = node.approved("ada@example.com").await;
    assert_eq!(first.patch(&large()).await.status(), StatusCode::OK);
    let mut last = node.visitor();
    for _ in 0..5 {
        node.pass(1);
        last = node.visitor();
        assert_eq!(
            last.sign_in("ada@example.com", PASSWORD).await.status(),
            StatusCode::OK
        );
        assert_eq!(last.patch(&large()).await.status(), StatusCode::OK);
    }
    assert!(last.is_signed_in().await && !first.is_signed_in().await);
    assert_eq!(
        last.patch(&json!({"more": 1})).await.status(),
        StatusCode::TOO_MANY_REQUESTS
    );
}

#[tokio::test]
async fn anonymous_sessions_leave_memory_for_apps_and_users() {
    let mut node = start_small_node().await;
    let mut shop = connect_app(&node, "shop").await;
    node.approved("ada@example.com").await;
    let (mut visitors, refused) = fill(async |n| visitor_from(&node, n)).await;
    assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
    assert!(
        refused.headers().contains_key(RETRY_AFTER) && !refused.headers().contains_key(SET_COOKIE)
    );
    assert_eq!(
        body(refused).await["detail"],
        "The session store is full. Nothing was changed."
    );
    // apps have a reserve of one tenth of 8 MiB
    assert!(fill_as(&mut shop, "shop").await >= 13);
    let mut ada = node.visitor();
    assert_eq!(
        ada.sign_in("ada@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    assert_eq!(ada.patch(&large()).await.status(), StatusCode::OK);
    for visitor in &mut visitors {
        assert!(
            visitor
                .session()
                .await
                .is_some_and(|s| s["data"]["client"]["large"].is_string()),
            "no session was evicted"
        );
    }
    assert_eq!(
        visitors[0]
            .post("/api/v1/signout", &json!({}))
            .await
            .status(),
        StatusCode::NO_CONTENT
    );
    node.restart().await;
    for visitor in &visitors[1..] {
        assert!(
            visitor.moved_to(&node).session().await.is_some(),
            "no session was lost at the restart"
        );
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn accounts_leave_apps_their_reserved_memory() {
    let node = start_small_node().await;
    let mut shop = connect_app(&node, "shop").await;
    fill(async |n| visitor_from(&node, n)).await;
    for n in 0.. {
        let email = format!("ada{n}@example.com");
        let mut ada = node.visitor();
        node.add_account(&email).await;
        let signed_in = ada.sign_in(&email, PASSWORD).await;
        if signed_in.status() != StatusCode::OK {
            assert_eq!(signed_in.status(), StatusCode::SERVICE_UNAVAILABLE);
            break;
        }
        ada.patch(&large()).await;
    }
    assert!(fill_as(&mut shop, "shop").await >= 13);
}

#[tokio::test]
async fn ended_sessions_free_memory() {
    let node = start_small_node().await;
    let (visitors, _) = fill(async |_| node.visitor()).await;
    for mut visitor in visitors {
        visitor.post("/api/v1/signout", &json!({})).await;
    }
    // the cache frees memory in the background
    let mut visitor = node.visitor();
    eventually("memory is free", async || {
        visitor.patch(&large()).await.status() == StatusCode::OK
    })
    .await;
}
