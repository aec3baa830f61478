//! Envoy: requests as its filter `ext_authz` builds them in `ext_authz_http_impl.cc`.
//!
//! It keeps method, `Host` and headers, puts `path_prefix` before the path, and sends no body.

use reqwest::Response;

use super::{identity, location, node, person};
use crate::harness::{TestBrowser, TestNode};

const APP: &str = "app.example.com";

async fn check(
    browser: &TestBrowser,
    method: &str,
    (host, uri): (&str, &str),
    headers: &[(&str, &str)],
) -> Response {
    let own = [
        ("Host", host),
        ("Content-Length", "0"),
        ("X-Forwarded-For", "203.0.113.7"),
        ("X-Forwarded-Proto", "https"),
        ("X-Envoy-Internal", "true"),
    ];
    let method = method.parse().expect("parse the method");
    let endpoint = format!("/api/authz/ext-authz{uri}");
    super::ask_by(method, browser, &endpoint, &[&own, headers].concat()).await
}

#[tokio::test]
async fn rules_apply_to_the_repeated_request() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    let passed = check(&ada, "GET", (APP, "/"), &[]).await;
    assert_eq!(identity(&passed)[1], Some("ada@example.com"));
    for (method, uri, expected) in [
        ("HEAD", "/x/y?a=b", 200),
        ("OPTIONS", "/x", 200),
        ("PROPFIND", "/x/", 200),
        ("GET", "/posts", 200),
        ("POST", "/posts", 403),
        ("GET", "/posts?_method=POST", 403),
        ("GET", "/admin/x", 403),
        ("GET", "/%61dmin", 403),
        ("GET", "//admin", 403),
        ("GET", "/open%2f..%2fadmin", 403),
        ("GET", "/api/authz/ext-authz/admin", 200),
    ] {
        let status = check(&ada, method, (APP, uri), &[]).await.status();
        assert_eq!(status, expected, "{method} {uri}");
    }
}

#[tokio::test]
async fn headers_of_the_client_must_agree() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    for forged in [
        ("X-Forwarded-Host", "wiki.example.org"),
        ("X-Forwarded-Uri", "/open"),
        ("X-Forwarded-Method", "GET"),
        ("X-Original-URL", "https://app.example.com/open"),
        ("X-Original-URI", "/open"),
        ("X-Original-Method", "GET"),
        ("Destination", "/admin/x"),
    ] {
        let status = check(&ada, "MOVE", (APP, "/x"), &[forged]).await.status();
        assert_eq!(status, 403, "{forged:?}");
    }
    let agreeing = [("X-Forwarded-Host", APP), ("X-Original-URI", "/posts")];
    let response = check(&ada, "GET", (APP, "/posts"), &agreeing).await;
    assert_eq!(response.status(), 200);
}

#[tokio::test]
async fn browser_enters_another_domain() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let (host, page) = ("shop.example.org", [("Accept", "text/html")]);
    let mut shop = node.visitor();
    assert_eq!(check(&shop, "GET", (host, "/"), &[]).await.status(), 401);
    let refused = check(&shop, "GET", (host, "/x?a=b"), &page).await;
    shop.keep(refused.headers());
    let enter = location(&refused).replace("https://login.example.com", "");
    let ticket = location(&ada.get(&enter).await).replace("https://shop.example.org", "");
    let arrived = check(&shop, "GET", (host, &ticket), &page).await;
    shop.keep(arrived.headers());
    assert_eq!(location(&arrived), "https://shop.example.org/x?a=b");
    assert_eq!(check(&shop, "GET", (host, "/"), &[]).await.status(), 200);
}

#[tokio::test]
async fn envoy_is_told_to_remove_keys() {
    let rules = format!("[[access]]\nhost = '{APP}'\nkeys = true");
    let node = TestNode::with_file(&rules, &[("web.trusted_proxies", "127.0.0.0/8")]).await;
    node.add_account("ada@example.com").await;
    let add = [
        "token",
        "add",
        "ada@example.com",
        "--name",
        "phone",
        "--only",
        APP,
    ];
    let key = node.done(&add).await;
    let (key, own) = (key.trim(), ("Authorization", "Bearer for-the-service"));
    let bearer = format!("Bearer {key}");
    for (headers, removed) in [
        (
            &[("Authorization", bearer.as_str())][..],
            "sojourn-token, authorization",
        ),
        (&[("Sojourn-Token", key), own], "sojourn-token"),
    ] {
        let response = check(&node.visitor(), "PUT", (APP, "/x?a=b"), headers).await;
        assert_eq!(response.status(), 200);
        assert_eq!(
            response.headers()["x-envoy-auth-headers-to-remove"],
            removed
        );
    }
}
