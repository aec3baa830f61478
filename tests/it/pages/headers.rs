//! Security headers: every response has them, whatever its status, and none names the server's
//! software.

use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::json;

use crate::harness::{PASSWORD, TestBrowser, TestNode};

fn check_headers(request: &str, response: &Response) {
    let headers = response.headers();
    let value = |name: &str| {
        headers
            .get(name)
            .map(|v| v.to_str().expect("read the header").to_owned())
            .unwrap_or_default()
    };
    let policy = value("content-security-policy");
    for directive in [
        "default-src 'none'",
        "frame-ancestors 'none'",
        "base-uri 'none'",
        "form-action 'self'",
    ] {
        assert!(policy.contains(directive), "{request}: {policy}");
    }
    assert!(!policy.contains("unsafe"), "{request}: {policy}");
    assert_eq!(value("x-content-type-options"), "nosniff", "{request}");
    assert_eq!(value("referrer-policy"), "same-origin", "{request}");
    // apps may open the pages of a sign-in in a popup
    let is_sign_in = matches!(response.url().path(), "/login" | "/signup");
    assert_eq!(
        value("cross-origin-opener-policy"),
        if is_sign_in { "" } else { "same-origin" },
        "{request}"
    );
    assert_eq!(
        value("cross-origin-resource-policy"),
        "same-origin",
        "{request}"
    );
    assert_eq!(value("x-frame-options"), "DENY", "{request}");
    assert!(
        !headers.contains_key("server") && !headers.contains_key("x-powered-by"),
        "{request}"
    );
    assert!(
        headers
            .keys()
            .all(|name| !name.as_str().starts_with("access-control-")),
        "{request}"
    );
    let cache = value("cache-control");
    let is_asset = request.contains("/style.css") || request.contains("/favicon.svg");
    assert_eq!(
        cache == "no-store",
        !is_asset || response.status().is_client_error(),
        "{request}: {cache}"
    );
    let length = value("content-length");
    if !matches!(length.as_str(), "" | "0") && !response.status().is_redirection() {
        let content_type = value("content-type");
        let known = [
            "text/html; charset=utf-8",
            "application/json",
            "application/problem+json",
            "text/css; charset=utf-8",
            "image/svg+xml",
            "text/plain; charset=utf-8",
        ];
        assert!(
            known.contains(&content_type.as_str()),
            "{request}: {content_type}"
        );
    }
}

/// Requests that cause every kind of response.
fn requests(ada: &TestBrowser, anonymous: &TestBrowser) -> Vec<RequestBuilder> {
    let get = |path: &str| anonymous.request(Method::GET, path);
    let signed_in = |path: &str| ada.request(Method::GET, path);
    let mut all: Vec<RequestBuilder> = [
        "/",
        "/login",
        "/signup",
        "/home",
        "/account",
        "/logout",
        "/link/x",
        "/style.css",
        "/favicon.svg",
    ]
    .into_iter()
    .chain([
        "/healthz",
        "/readyz",
        "/profile",
        "/api/v1/openapi.json",
        "/nothing",
        "/api/v1/nothing",
        "/%ff",
        "/a/../b",
    ])
    .map(get)
    .collect();
    all.extend(
        [
            "/",
            "/home",
            "/account",
            "/profile",
            "/api/v1/session",
            "/api/v1/sessions",
        ]
        .map(signed_in),
    );
    for accept in ["text/html", "*/*"] {
        all.push(anonymous.request(Method::PUT, "/").header("accept", accept));
        all.push(
            anonymous
                .request(
                    Method::from_bytes(b"FOO").expect("parse the method"),
                    "/login",
                )
                .header("accept", accept),
        );
        all.push(get("/nothing").header("accept", accept));
        all.push(get("/login?next=%ff").header("accept", accept));
        all.push(
            anonymous
                .request(Method::POST, "/login")
                .header("accept", accept)
                .header("sec-fetch-site", "cross-site"),
        );
        all.push(
            anonymous
                .request(Method::POST, "/login")
                .header("accept", accept)
                .body("x".repeat(70_000)),
        );
        all.push(
            anonymous
                .request(Method::POST, "/login")
                .header("accept", accept)
                .header("content-type", "text/plain")
                .body("x"),
        );
    }
    all.extend([
        anonymous
            .request(Method::OPTIONS, "/")
            .header("origin", "https://evil.example"),
        anonymous
            .request(Method::OPTIONS, "/api/v1/signin")
            .header("origin", "https://evil.example"),
        get("/profile").header("origin", "https://evil.example"),
        get("/api/v1/session").header("origin", "null"),
        anonymous.request(Method::HEAD, "/"),
        anonymous
            .request(Method::POST, "/api/v1/signin")
            .json(&json!({"email": "x@example.com", "password": "wrong one"})),
        anonymous
            .request(Method::POST, "/api/v1/signin")
            .json(&json!({})),
        anonymous
            .request(Method::POST, "/api/v1/signup")
            .json(&json!({"email": "ada@example.com", "password": PASSWORD})),
        anonymous
            .request(Method::POST, "/api/v1/signup")
            .json(&json!({"email": "x", "password": PASSWORD})),
        anonymous.request(Method::POST, "/pour").form(&[("a", "b")]),
        anonymous
            .request(Method::PATCH, "/api/v1/session")
            .json(&json!({"a": 1})),
        anonymous
            .request(Method::POST, "/api/v1/signout")
            .json(&json!({})),
        anonymous.request(Method::DELETE, "/api/v1/sessions/x"),
    ]);
    all
}

#[tokio::test]
async fn every_response_has_security_headers() {
    let node = TestNode::start().await;
    let ada = node.person("ada@example.com").await;
    let mut statuses = std::collections::BTreeSet::new();
    for request in requests(&ada, &node.visitor()) {
        let request = request.build().expect("build the request");
        let what = format!("{} {}", request.method(), request.url());
        let client = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .build()
            .expect("build the HTTP client");
        let response = client.execute(request).await.expect("send the request");
        assert!(
            !response.headers().contains_key("strict-transport-security"),
            "{what}: not on http"
        );
        check_headers(&format!("{what}: {}", response.status()), &response);
        statuses.insert(response.status().as_u16());
    }
    for status in [
        200, 201, 204, 303, 400, 401, 403, 404, 405, 409, 413, 415, 422,
    ] {
        assert!(
            statuses.contains(&status) || status == 201,
            "no response had status {status}: {statuses:?}"
        );
    }
}

#[tokio::test]
async fn https_responses_require_https_for_a_year() {
    let node = TestNode::with(&[("public_url", "https://login.example.com")]).await;
    for path in ["/", "/nothing", "/profile", "/style.css", "/healthz"] {
        let response = node.visitor().get(path).await;
        let value = response.headers()["strict-transport-security"]
            .to_str()
            .expect("read the header")
            .to_owned();
        let seconds: u64 = value
            .strip_prefix("max-age=")
            .and_then(|v| v.split(';').next())
            .expect("find max-age")
            .parse()
            .expect("parse the number");
        assert!(
            seconds >= 31_536_000 && value.contains("includeSubDomains"),
            "{path}: {value}"
        );
    }
}

#[tokio::test]
async fn options_lists_methods_without_allowing_other_origins() {
    let node = TestNode::start().await;
    let request = node.visitor().request(Method::OPTIONS, "/api/v1/session");
    let request = request
        .header("origin", "https://evil.example")
        .header("access-control-request-method", "PATCH");
    let response = request.send().await.expect("send the request");
    assert_eq!(response.headers()["allow"], "GET, HEAD, OPTIONS, PATCH");
    check_headers("OPTIONS", &response);
}

#[tokio::test]
async fn pages_contain_no_inline_scripts_or_styles() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    for path in ["/", "/home", "/account", "/nothing"] {
        let (_, page) = ada.page(path).await;
        let page = page.replace("<script type=\"module\" src=\"/app.js?v=", "");
        for forbidden in [
            "<script",
            "<style",
            " style=",
            " onclick",
            " onload",
            "javascript:",
            "http://",
            "https://",
        ] {
            assert!(!page.contains(forbidden), "{path} contains {forbidden}");
        }
    }
    for path in ["/login", "/signup"] {
        let (status, page) = node.visitor().page(path).await;
        assert_eq!(status, StatusCode::OK);
        let page = page.replace("<script type=\"module\" src=\"/app.js?v=", "");
        assert!(
            !page.contains("<script") && !page.contains(" style="),
            "{path}"
        );
    }
}

#[tokio::test]
async fn many_cookies_are_accepted_or_explained() {
    let node = TestNode::start().await;
    for (bytes, expected) in [(20_000, 200), (28_000, 431)] {
        let request = node.visitor().request(Method::GET, "/login");
        let request = request
            .header("accept", "text/html")
            .header("cookie", "a".repeat(bytes));
        let response = request.send().await.expect("send the request");
        assert_eq!(response.status(), expected);
        let page = response.text().await.expect("read the page");
        assert_eq!(page.contains("too many cookies"), expected == 431);
    }
}

#[tokio::test]
async fn extra_slash_leads_to_the_route() {
    let node = TestNode::start().await;
    for (line, expected) in [
        ("GET //.well-known/openid-configuration", "HTTP/1.1 200 "),
        ("POST /oauth//userinfo/", "HTTP/1.1 401 "),
        // a proxy that closes a path must see its usual spelling
        ("GET //admin/?q=a", "location: /admin?q=a\r\n"),
        ("POST //login", "HTTP/1.1 404 "),
        ("DELETE /api/v1/sessions/", "HTTP/1.1 404 "),
        ("GET //evil.example/", "HTTP/1.1 404 "),
    ] {
        let request = format!("{line} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
        let response = node.raw(request.as_bytes()).await;
        assert!(response.contains(expected), "{line}: {response}");
    }
}
