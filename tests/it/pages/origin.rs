//! Origins: other sites cannot change state with a user's cookies, and redirects lead only to
//! allowed addresses.

use reqwest::header::{ACCEPT, LOCATION, ORIGIN};
use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::json;

use crate::harness::{PASSWORD, TestBrowser, TestNode};

const ADA: &str = "ada@example.com";
const SITE: &str = "sec-fetch-site";

/// Every request that changes state, as a page of another site could send it with the cookies of
/// its reader.
fn state_changes(visitor: &TestBrowser) -> Vec<RequestBuilder> {
    let form =
        |path: &str, fields: &[(&str, &str)]| visitor.request(Method::POST, path).form(fields);
    let names = [("first_name", "Eve"), ("last_name", "Porter")];
    let eve = [
        ("email", "eve@example.com"),
        ("password", PASSWORD),
        ("first_name", "E"),
        ("last_name", "P"),
    ];
    vec![
        form("/login", &[("email", ADA), ("password", PASSWORD)]),
        form("/signup", &eve),
        form("/register", &eve),
        form("/logout", &[]),
        form("/pour", &[]),
        form("/account/profile", &names),
        form(
            "/account/password",
            &[("current", PASSWORD), ("new", "another horse battery")],
        ),
        form("/account/sessions/end-others", &[]),
        form("/account/sessions/x/end", &[]),
        form("/account/email", &[("email", "eve@example.com")]),
        form("/account/delete", &[]),
        form(
            "/account/security/app",
            &[("setup", "x"), ("code", "000000")],
        ),
        form(
            "/account/security/passkey",
            &[("state", "x"), ("response", "{}")],
        ),
        form("/account/security/codes", &[]),
        form("/account/security/offer", &[("state", "x")]),
        form("/account/security/second-step", &[]),
        form("/account/security/lost", &[]),
        form("/account/security/factors/x/remove", &[]),
        form(
            "/account/confirm",
            &[("action", "/account/delete"), ("password", PASSWORD)],
        ),
        form("/login/passkey", &[("state", "x"), ("response", "{}")]),
        form("/login/verify", &[("code", "000000")]),
        form("/recover", &[("email", ADA)]),
        form("/verify-email", &[("email", ADA)]),
        form("/verify/x", &[]),
        form("/api/v1/signin", &[("email", ADA), ("password", PASSWORD)]),
        form("/api/v1/signup", &eve),
        visitor
            .request(Method::POST, "/api/v1/signout")
            .json(&json!({})),
        visitor
            .request(Method::PATCH, "/api/v1/session")
            .json(&json!({"evil": true})),
        visitor.request(Method::DELETE, "/api/v1/sessions?others=true"),
        visitor.request(Method::DELETE, "/api/v1/sessions/x"),
        visitor
            .request(Method::POST, "/api/v1/signin/verify")
            .json(&json!({"code": "000000"})),
        visitor
            .request(Method::POST, "/api/v1/factors/begin")
            .json(&json!({"kind": "totp"})),
        visitor
            .request(Method::POST, "/api/v1/confirm")
            .json(&json!({"password": PASSWORD})),
        visitor
            .request(Method::POST, "/api/v1/email")
            .json(&json!({"email": "eve@example.com"})),
        visitor
            .request(Method::POST, "/api/v1/recovery-codes")
            .json(&json!({})),
        visitor
            .request(Method::POST, "/api/v1/second-step")
            .json(&json!({"demanded": false})),
        visitor.request(Method::DELETE, "/api/v1/account"),
        visitor.request(Method::DELETE, "/api/v1/factors/x"),
        visitor
            .request(Method::POST, "/api/v1/password")
            .json(&json!({"current_password": PASSWORD, "new_password": "another horse battery"})),
    ]
}

#[tokio::test]
async fn cross_site_changes_are_rejected() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut other = node.visitor();
    other.sign_in(ADA, PASSWORD).await;
    let before = node.status().await.applied;
    let port = node.url.rsplit(':').next().expect("find the port");
    let foreign = [
        vec![(SITE, "cross-site")],
        vec![(SITE, "same-site")],
        vec![(SITE, "cross-site"), (ORIGIN.as_str(), node.url.as_str())],
        vec![(ORIGIN.as_str(), "https://evil.example")],
        vec![(ORIGIN.as_str(), "null")],
        vec![(SITE, "same-site"), (ORIGIN.as_str(), "null")],
    ];
    let lookalikes = [
        format!("http://localhost:{port}.evil.example"),
        format!("http://evil.example:{port}"),
        format!("https://localhost:{port}"),
        format!("http://127.0.0.1:{port}@evil.example"),
        "http://localhost:1".to_owned(),
    ];
    let lookalikes = lookalikes
        .iter()
        .map(|origin| vec![(ORIGIN.as_str(), origin.as_str())]);
    for headers in foreign.into_iter().chain(lookalikes) {
        for request in state_changes(&ada) {
            let request = headers
                .iter()
                .fold(request, |r, (name, value)| r.header(*name, *value))
                .build()
                .expect("build the request");
            let label = format!(
                "{} {} with {headers:?}",
                request.method(),
                request.url().path()
            );
            let response = reqwest::Client::new()
                .execute(request)
                .await
                .expect("send the request");
            assert_eq!(response.status(), StatusCode::FORBIDDEN, "{label}");
            assert!(!response.headers().contains_key("set-cookie"), "{label}");
        }
    }
    assert_eq!(node.status().await.applied, before, "nothing was written");
    assert!(ada.is_signed_in().await && other.is_signed_in().await);
}

#[tokio::test]
async fn own_pages_and_programs_may_change_state() {
    let node = TestNode::start().await;
    let port = node.url.rsplit(':').next().expect("find the port");
    let public = format!("http://localhost:{port}");
    let allowed: [&[(&str, &str)]; 6] = [
        &[],
        &[(SITE, "same-origin"), ("origin", "null")],
        &[(SITE, "same-origin"), ("origin", &node.url)],
        &[(SITE, "same-origin"), ("origin", &public)],
        &[("origin", &node.url)],
        &[(SITE, "none")],
    ];
    for headers in allowed {
        let visitor = node.visitor();
        let request = visitor.request(Method::POST, "/pour").form(&[("a", "b")]);
        let request = headers
            .iter()
            .fold(request, |r, (name, value)| r.header(*name, *value));
        assert_eq!(
            request.send().await.expect("send the request").status(),
            StatusCode::SEE_OTHER,
            "{headers:?}"
        );
    }
}

#[tokio::test]
async fn csrf_rejection_is_page_or_problem_document() {
    let node = TestNode::start().await;
    for (accept, kind) in [
        ("text/html,*/*;q=0.8", "text/html; charset=utf-8"),
        ("*/*", "application/problem+json"),
    ] {
        let request = node
            .visitor()
            .request(Method::POST, "/pour")
            .form(&[("a", "b")]);
        let response = request
            .header(SITE, "cross-site")
            .header(ACCEPT, accept)
            .send()
            .await
            .expect("send the request");
        assert_eq!(response.status(), StatusCode::FORBIDDEN);
        assert_eq!(response.headers()["content-type"], kind);
    }
}

#[tokio::test]
async fn old_cookie_is_invalid_after_signout() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    for uses_page in [true, false] {
        let mut ada = node.visitor();
        ada.sign_in(ADA, PASSWORD).await;
        let before = ada.clone();
        if uses_page {
            ada.form("/logout", &[]).await
        } else {
            ada.post("/api/v1/signout", &json!({})).await
        };
        assert!(
            !before.clone().is_signed_in().await && before.clone().session().await.is_none(),
            "uses_page: {uses_page}"
        );
    }
}

/// Addresses that browsers or other parsers read as another site.
const FOREIGN_URLS: &[&str] = &[
    "https://evil.example",
    "https://evil.example/",
    "HTTPS://evil.example",
    "http://evil.example",
    "//evil.example",
    "///evil.example",
    "////evil.example",
    "/\\evil.example",
    "\\\\evil.example",
    "\\/evil.example",
    "/\t/evil.example",
    "/\n/evil.example",
    "/\r\n/evil.example",
    "/ /evil.example",
    "\t//evil.example",
    " //evil.example",
    "/%09/evil.example",
    "/%5cevil.example",
    "/%5c%5cevil.example",
    "/%2f/evil.example",
    "/%2fevil.example",
    "%2f%2fevil.example",
    "/%252f/evil.example",
    "https:evil.example",
    "https:/evil.example",
    "https:///evil.example",
    "https:\\\\evil.example",
    "https://login.example.com@evil.example",
    "https://login.example.com.evil.example",
    "https://evil.example#login.example.com",
    "https://evil.example?login.example.com",
    "https://evil.example/login.example.com",
    "https://login.example.com:443@evil.example",
    "https://login.example.com\\@evil.example",
    "https://login.example.com%2eevil.example",
    "https://login.example.com%00.evil.example",
    "https://evil.example\u{ff0f}login.example.com",
    "https://login\u{3002}example\u{3002}com.evil.example",
    "https://xlogin.example.com",
    "https://app.example.org.evil.example",
    "https://evilapp.example.org",
    "http://app.example.org",
    "https://app.example.org:8443",
    "https://.below.example.net",
    "https://below.example.net",
    "https://[::1]",
    "javascript:alert(1)",
    "JaVaScRiPt:alert(1)",
    "java\nscript:alert(1)",
    "data:text/html,<script>alert(1)</script>",
    "vbscript:x",
    "blob:https://login.example.com/x",
    "mailto:x@evil.example",
    "evil.example",
    "home",
    "?next=//evil.example",
    "#",
    "/home\u{0}",
    "/\u{200b}/evil.example",
    "/\u{202e}evil",
    "/home\r\nset-cookie: a=b",
];

/// Allowed addresses, with the redirect that each leads to.
const ALLOWED_URLS: &[(&str, &str)] = &[
    ("/home", "/home"),
    ("/account?did=names", "/account?did=names"),
    ("/a/b?x=//y#z", "/a/b?x=//y#z"),
    ("https://login.example.com/x", "https://login.example.com/x"),
    (
        "https://app.example.org/path?q=1",
        "https://app.example.org/path?q=1",
    ),
    ("https://APP.example.org/", "https://APP.example.org/"),
    (
        "https://one.below.example.net/",
        "https://one.below.example.net/",
    ),
];

const REDIRECT_SETTINGS: [(&str, &str); 2] = [
    ("public_url", "https://login.example.com"),
    ("web.redirect_domains", "app.example.org,.below.example.net"),
];

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn next_redirects_only_to_allowed_addresses() {
    let node = TestNode::with(&REDIRECT_SETTINGS).await;
    node.visitor().sign_up(ADA).await;
    let sign_in = async |next: &str| {
        let fields = [("email", ADA), ("password", PASSWORD), ("next", next)];
        let response = node.visitor().form("/login", &fields).await;
        (
            response.status().as_u16(),
            response
                .headers()
                .get(LOCATION)
                .map(|v| v.to_str().expect("read the header as text").to_owned()),
        )
    };
    for next in FOREIGN_URLS {
        let result = sign_in(next).await;
        let is_rejected = result == (400, None);
        assert!(
            is_rejected || result == (303, Some("/".to_owned())),
            "{next:?}: {result:?}"
        );
    }
    for (next, location) in ALLOWED_URLS {
        assert_eq!(
            sign_in(next).await,
            (303, Some((*location).to_owned())),
            "{next}"
        );
    }
    assert_eq!(
        sign_in(&format!(
            "/{}",
            "x".repeat(sojourn_base::limits::LINK_BYTES_MAX)
        ))
        .await,
        (303, Some("/".to_owned()))
    );
}

#[tokio::test]
async fn next_is_checked_before_form_includes_it() {
    let node = TestNode::with(&REDIRECT_SETTINGS).await;
    let mut ada = node.visitor();
    ada.sign_up(ADA).await;
    ada.sign_in(ADA, PASSWORD).await;
    for next in FOREIGN_URLS {
        let encoded: String =
            percent_encoding::utf8_percent_encode(next, percent_encoding::NON_ALPHANUMERIC)
                .collect();
        for path in ["/login", "/signup"] {
            let (status, page) = node.visitor().page(&format!("{path}?next={encoded}")).await;
            assert!(
                status == StatusCode::OK || status == StatusCode::BAD_REQUEST,
                "{next:?}: {status}"
            );
            assert!(
                !page.contains("name=\"next\"") && !page.contains("evil"),
                "{path} {next:?}"
            );
            let response = ada.get(&format!("{path}?next={encoded}")).await;
            let location = response
                .headers()
                .get(LOCATION)
                .map(|v| v.to_str().expect("read the header as text"));
            assert!(
                matches!(location, None | Some("/")),
                "{path} {next:?}: {location:?}"
            );
        }
    }
    let (_, page) = node.visitor().page("/login?next=/account").await;
    let page = page.replace("&#x2f;", "/");
    assert!(page.contains("name=\"next\" value=\"/account\""), "{page}");
}
