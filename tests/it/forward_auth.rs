//! Forward-auth: proxies ask a node whether a request may reach a service, each in its own dialect.
//!
//! `bypass` tries to get past the access rules with requests that a service could read differently.
//! `return_url` follows people to the sign-in page and back, and `other_domains` to hosts without the
//! session cookie. `table` pins all answers, and `agreement` compares them with `settings check`.

mod agreement;
mod bypass;
mod conditions;
mod envoy;
mod journeys;
mod other_domains;
mod return_url;
mod signed_identity;
mod surfer;
mod table;

use reqwest::header::{ACCEPT, HOST, LOCATION, SET_COOKIE, STRICT_TRANSPORT_SECURITY};
use reqwest::{Method, Response, StatusCode};
use sojourn_control::protocol::{Password, Profile, UserAddRequest};
use sojourn_control::{ControlResponse, UserRequest};

use crate::harness::{PASSWORD, TestBrowser, TestNode, body};

const RULES: &str = r#"
[[access]]
host = "app.example.com"
groups = ["staff"]
[[access]]
host = "app.example.com"
path = "/admin"
groups = ["admins"]
[[access]]
host = "app.example.com"
path = "/open"
public = true
[[access]]
host = "app.example.com"
path = "/posts"
methods = ["POST"]
groups = ["writers"]
[[access]]
host = "app.example.com"
path = "/files"
methods = ["DELETE", "PURGE"]
groups = ["admins"]
[[access]]
host = "app.example.com"
path = "/drafts"
methods = ["PUT"]
groups = ["admins"]
[[access]]
host = "*.example.org"

[[access]]
host = "*.example.net"
send_groups = ["staff", "wiki-*"]
[[access]]
host = "api.example.net"
methods = ["OPTIONS"]
public = true
"#;

const IDENTITY: [&str; 4] = [
    "remote-user",
    "remote-email",
    "remote-name",
    "remote-groups",
];
const ENDPOINTS: [&str; 4] = [
    "/api/authz/auth-request",
    "/api/authz/forward-auth",
    "/api/verify",
    "/oauth2/auth",
];

async fn node() -> TestNode {
    let settings = [
        ("web.trusted_proxies", "127.0.0.0/8"),
        ("public_url", "https://login.example.com"),
        ("sessions.domain", "example.com"),
        ("web.redirect_domains", "app.example.com,.example.org"),
    ];
    TestNode::with_file(RULES, &settings).await
}

/// Adds an approved account in these groups; returns a browser that is signed in to it.
async fn person(node: &TestNode, email: &str, groups: &[&str]) -> TestBrowser {
    let account = UserAddRequest {
        email: email.to_owned(),
        profile: Profile::with_names("Ädä", "Stout"),
        admin: false,
        password: Some(Password(PASSWORD.to_owned())),
        ..UserAddRequest::default()
    };
    assert!(matches!(
        node.ask(UserRequest::Add(account)).await,
        Ok(ControlResponse::UserAdded(_))
    ));
    set_groups(node, email, groups).await;
    node.person_again(email).await
}

async fn set_groups(node: &TestNode, email: &str, groups: &[&str]) {
    let groups = groups.iter().map(|group| (*group).to_owned()).collect();
    assert!(matches!(
        node.ask(UserRequest::Groups {
            email: email.to_owned(),
            groups
        })
        .await,
        Ok(ControlResponse::User(_))
    ));
}

/// Sends a proxy's check with the cookies of `browser` and these headers.
async fn ask(browser: &TestBrowser, endpoint: &str, headers: &[(&str, &str)]) -> Response {
    ask_by(Method::GET, browser, endpoint, headers).await
}

async fn ask_by(
    method: Method,
    browser: &TestBrowser,
    endpoint: &str,
    headers: &[(&str, &str)],
) -> Response {
    let request = browser.request(method, endpoint);
    // in this dialect nginx forwards the host of the original request
    let request = if endpoint == "/oauth2/auth" {
        request.header(HOST, "app.example.com")
    } else {
        request
    };
    headers
        .iter()
        .fold(request, |request, (name, value)| {
            request.header(*name, *value)
        })
        .send()
        .await
        .expect("send the request")
}

fn caddy<'a>(method: &'a str, host: &'a str, uri: &'a str) -> [(&'a str, &'a str); 4] {
    let proto = ("X-Forwarded-Proto", "https");
    [
        ("X-Forwarded-Method", method),
        proto,
        ("X-Forwarded-Host", host),
        ("X-Forwarded-Uri", uri),
    ]
}

/// The status of the check for a request to the app, in Caddy's dialect.
async fn status(browser: &TestBrowser, method: &str, uri: &str) -> u16 {
    ask(
        browser,
        "/api/authz/forward-auth",
        &caddy(method, "app.example.com", uri),
    )
    .await
    .status()
    .as_u16()
}

fn identity(response: &Response) -> [Option<&str>; 4] {
    IDENTITY.map(|name| {
        assert!(response.headers().get_all(name).iter().count() <= 1);
        response
            .headers()
            .get(name)
            .map(|value| value.to_str().expect("read the header"))
    })
}

fn location(response: &Response) -> &str {
    response
        .headers()
        .get(LOCATION)
        .map_or("", |value| value.to_str().expect("read the header"))
}

#[tokio::test]
async fn allowed_user_is_named_in_every_dialect() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff", "brewers"]).await;
    let id = body(ada.clone().get("/profile").await).await["id"]
        .as_str()
        .expect("read the account's id")
        .to_owned();
    let expected_identity = [
        Some(id.as_str()),
        Some("ada@example.com"),
        Some("%C3%84d%C3%A4 Stout"),
        Some("brewers,staff"),
    ];
    for endpoint in ENDPOINTS {
        let expected = if endpoint == "/oauth2/auth" { 202 } else { 200 };
        for headers in [
            &caddy("GET", "app.example.com", "/x?y=../z")[..],
            &[
                ("X-Original-URL", "https://app.example.com/x"),
                ("X-Original-Method", "GET"),
            ],
            &[
                ("X-Original-URI", "/x"),
                ("X-Forwarded-Host", "app.example.com"),
                ("X-Original-Method", "GET"),
            ],
        ] {
            let response = ask(&ada, endpoint, headers).await;
            assert_eq!(
                (response.status().as_u16(), identity(&response)),
                (expected, expected_identity),
                "{endpoint} {headers:?}"
            );
            assert!(
                !response.headers().contains_key(SET_COOKIE)
                    && !response.headers().contains_key(STRICT_TRANSPORT_SECURITY)
            );
            assert_eq!(response.text().await.expect("read the body"), "");
        }
    }
    let response = ask(&ada, "/oauth2/auth", &caddy("GET", "app.example.com", "/x")).await;
    assert_eq!(
        response.headers()["x-auth-request-email"],
        "ada@example.com"
    );
}

#[tokio::test]
async fn public_paths_pass_without_identity() {
    let node = node().await;
    let mut waiting = node.person("eve@example.com").await;
    for endpoint in ENDPOINTS {
        for browser in [&node.visitor(), &waiting] {
            let response = ask(
                browser,
                endpoint,
                &caddy("GET", "app.example.com", "/open/x"),
            )
            .await;
            assert!(response.status().is_success(), "{endpoint}");
            assert_eq!(
                identity(&response),
                [Some(""); 4],
                "{endpoint}: the headers are present and empty"
            );
        }
    }
    assert!(waiting.is_signed_in().await);
}

#[tokio::test]
async fn rules_decide_by_path_method_and_group() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    assert_eq!(
        (
            status(&ada, "GET", "/").await,
            status(&ada, "GET", "/admin/x").await
        ),
        (200, 403)
    );
    assert_eq!(
        (
            status(&ada, "GET", "/posts").await,
            status(&ada, "POST", "/posts").await
        ),
        (200, 403)
    );
    set_groups(&node, "ada@example.com", &["admins", "writers"]).await;
    assert_eq!(
        (
            status(&ada, "GET", "/").await,
            status(&ada, "GET", "/admin/x").await
        ),
        (403, 200)
    );
    assert_eq!(
        (
            status(&ada, "GET", "/posts").await,
            status(&ada, "POST", "/posts").await
        ),
        (403, 200)
    );
    set_groups(&node, "ada@example.com", &[]).await;
    assert_eq!(
        (
            status(&ada, "GET", "/").await,
            status(&ada, "GET", "/admin/x").await
        ),
        (403, 403)
    );
    // a rule without groups admits every approved user
    let other = ask(
        &ada,
        "/api/authz/forward-auth",
        &caddy("GET", "wiki.example.org", "/admin"),
    )
    .await;
    assert_eq!(identity(&other)[3], Some(""));
    let account = node
        .ask(UserRequest::Disable {
            email: "ada@example.com".into(),
        })
        .await;
    assert!(matches!(account, Ok(ControlResponse::User(user)) if user.disabled));
    assert_eq!(status(&ada, "GET", "/").await, 401);
}

#[tokio::test]
async fn unknown_host_is_denied_in_every_dialect() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff", "admins"]).await;
    let headers = [
        &caddy("GET", "new.example.com", "/x")[..],
        &[("Accept", "text/html")],
    ]
    .concat();
    let check = async |browser: &TestBrowser, endpoint: &str| {
        let mut request = browser
            .request(Method::GET, endpoint)
            .header(HOST, "new.example.com");
        for (name, value) in &headers {
            request = request.header(*name, *value);
        }
        request.send().await.expect("send the request")
    };
    for endpoint in ENDPOINTS {
        // a sign-in would be in vain
        for browser in [&ada, &node.visitor()] {
            let response = check(browser, endpoint).await;
            assert_eq!(
                (response.status().as_u16(), identity(&response)),
                (403, [None; 4]),
                "{endpoint}"
            );
        }
    }
    node.allow_everyone("new.example.com").await;
    for endpoint in ENDPOINTS {
        let response = check(&ada, endpoint).await;
        assert!(response.status().is_success(), "{endpoint}");
    }
}

#[tokio::test]
async fn oauth2_proxy_parameters_only_narrow_access() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    let visitor = node.visitor();
    for (browser, path, query, expected) in [
        (&ada, "/x", "allowed_groups=admins,staff", 202),
        (&ada, "/x", "allowed_groups=admins", 403),
        (&ada, "/x", "allowed_emails=bob@example.com", 403),
        (&ada, "/x", "allowed_email_domains=example.org", 403),
        (&ada, "/admin", "allowed_groups=staff", 403),
        (&visitor, "/x", "allowed_groups=staff", 401),
        (&visitor, "/open", "allowed_groups=staff", 202),
    ] {
        let headers = [
            ("Host", "app.example.com"),
            ("X-Original-URI", path),
            ("X-Original-Method", "GET"),
        ];
        let response = ask(browser, &format!("/oauth2/auth?{query}"), &headers).await;
        assert_eq!(response.status(), expected, "{path} {query}");
    }
}

#[tokio::test]
async fn service_gets_the_groups_chosen_for_it() {
    let node = node().await;
    let ada = person(
        &node,
        "ada@example.com",
        &["brewers", "staff", "wiki-admins"],
    )
    .await;
    for (host, expected) in [
        ("api.example.net", "staff,wiki-admins"),
        ("app.example.com", "brewers,staff,wiki-admins"),
    ] {
        let request = ada.request(Method::GET, "/oauth2/auth").header(HOST, host);
        let request = request
            .header("X-Original-URI", "/x")
            .header("X-Original-Method", "GET");
        let response = request.send().await.expect("send the request");
        assert_eq!(response.headers()["remote-groups"], expected);
        assert_eq!(response.headers()["x-auth-request-groups"], expected);
        let user = body(ask(&ada, "/oauth2/userinfo", &[("Host", host)]).await).await;
        assert_eq!(user["email"], "ada@example.com");
        assert_eq!(
            user["groups"],
            serde_json::json!(expected.split(',').collect::<Vec<_>>())
        );
    }
    let anonymous = ask(&node.visitor(), "/oauth2/userinfo", &[]).await;
    assert_eq!(anonymous.status(), StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn rule_for_preflights_opens_no_other_method() {
    let node = node().await;
    for (method, uri, expected) in [
        ("OPTIONS", "/x", 200),
        ("GET", "/x", 401),
        ("OPTIONS", "/x?_method=GET", 401),
    ] {
        let headers = caddy(method, "api.example.net", uri);
        let response = ask(&node.visitor(), "/api/authz/forward-auth", &headers).await;
        assert_eq!(response.status().as_u16(), expected, "{method} {uri}");
    }
}

#[tokio::test]
async fn check_accepts_every_method() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    let headers = caddy("DELETE", "app.example.com", "/x");
    let foreign = [
        ("Sec-Fetch-Site", "cross-site"),
        ("Origin", "https://evil.example"),
        ("Content-Type", "text/plain"),
    ];
    for method in [
        "GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS", "PROPFIND",
    ] {
        let method = Method::from_bytes(method.as_bytes()).expect("parse the method");
        let all = [&headers[..], &foreign[..]].concat();
        let response = ask_by(method.clone(), &ada, "/api/authz/forward-auth", &all).await;
        assert_eq!(
            (response.status().as_u16(), identity(&response)[1]),
            (200, Some("ada@example.com")),
            "{method}"
        );
        assert!(!response.headers().contains_key(SET_COOKIE), "{method}");
    }
    let posted = ada
        .request(Method::POST, "/api/authz/forward-auth")
        .body("x".repeat(100_000));
    let posted = headers
        .iter()
        .fold(posted, |request, (name, value)| {
            request.header(*name, *value)
        })
        .send()
        .await;
    // the node does not read the body, so the client sees the response or a closed connection
    assert!(posted.map_or(true, |response| response.status() == StatusCode::OK));
}

#[tokio::test]
async fn only_browsers_are_redirected_to_sign_in() {
    let node = node().await;
    let anonymous = node.visitor();
    let browser = (ACCEPT.as_str(), "text/html,*/*;q=0.8");
    let request = caddy("GET", "app.example.com", "/x?a=b&c");
    let page =
        "https://login.example.com/login?next=https%3A%2F%2Fapp%2Eexample%2Ecom%2Fx%3Fa%3Db%26c";
    let check = async |endpoint: &str, more: &[(&str, &str)]| {
        let response = ask(&anonymous, endpoint, &[&request[..], more].concat()).await;
        assert_eq!(identity(&response), [None; 4]);
        (response.status().as_u16(), location(&response).to_owned())
    };
    assert_eq!(
        check("/api/authz/forward-auth", &[browser]).await,
        (302, page.to_owned())
    );
    assert_eq!(
        check("/api/authz/forward-auth", &[]).await,
        (401, String::new())
    );
    assert_eq!(
        check(
            "/api/authz/forward-auth",
            &[browser, ("X-Requested-With", "XMLHttpRequest")]
        )
        .await
        .0,
        401
    );
    for endpoint in ["/api/authz/auth-request", "/oauth2/auth"] {
        assert_eq!(
            check(endpoint, &[browser]).await,
            (401, page.to_owned()),
            "{endpoint}"
        );
        assert_eq!(
            check(endpoint, &[]).await,
            (401, page.to_owned()),
            "{endpoint}"
        );
    }
    assert_eq!(check("/api/verify", &[browser]).await.0, 401);
    assert_eq!(
        check("/api/verify?rd=https://login.example.com/", &[browser]).await,
        (302, page.to_owned())
    );
    assert_eq!(
        check("/api/verify?rd=https://login.example.com/", &[])
            .await
            .0,
        401
    );
    let elsewhere =
        "https://sso.example.org/in?rd=https%3A%2F%2Fapp%2Eexample%2Ecom%2Fx%3Fa%3Db%26c";
    assert_eq!(
        check("/api/verify?rd=https://sso.example.org/in", &[browser]).await,
        (302, elsewhere.to_owned())
    );
    for evil in [
        "https://evil.example/",
        "//evil.example",
        "javascript:alert(1)",
        "https://login.example.com@evil.example/",
    ] {
        assert_eq!(
            check(&format!("/api/verify?rd={evil}"), &[browser]).await,
            (302, page.to_owned()),
            "{evil}"
        );
    }
    let post = [&caddy("POST", "app.example.com", "/x")[..], &[browser]].concat();
    assert_eq!(
        ask(&anonymous, "/api/authz/forward-auth", &post)
            .await
            .status(),
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test]
async fn next_leads_only_to_allowed_hosts() {
    let node = node().await;
    let anonymous = node.visitor();
    for (host, uri, is_allowed) in [
        ("app.example.com", "/x", true),
        ("wiki.example.org", "/x", true),
        ("api.example.net", "/x", false),
        ("app.example.com.example.net", "/x", false),
        ("app.example.com:8443", "/x", false),
    ] {
        let headers = [&caddy("GET", host, uri)[..], &[("Accept", "text/html")]].concat();
        let response = ask(&anonymous, "/api/authz/forward-auth", &headers).await;
        let page = location(&response);
        assert!(
            page.starts_with("https://login.example.com/") && page.contains("next=") == is_allowed,
            "{host}: {page}"
        );
    }
    // the sign-in page accepts both names of the parameter
    let mut ada = person(&node, "ada@example.com", &[]).await;
    for name in ["next", "rd"] {
        let response = ada
            .get(&format!("/login?{name}=https%3A%2F%2Fapp.example.com%2Fx"))
            .await;
        assert_eq!(location(&response), "https://app.example.com/x");
        assert_eq!(
            location(
                &ada.get(&format!("/login?{name}=https%3A%2F%2Fevil.example%2Fx"))
                    .await
            ),
            "/"
        );
    }
}

#[tokio::test]
async fn untrusted_proxy_is_refused_with_hint() {
    let settings = [("web.trusted_proxies", "10.0.0.0/8")];
    let node = TestNode::with_file(RULES, &settings).await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    for endpoint in ENDPOINTS {
        for uri in ["/x", "/open"] {
            let mut headers = caddy("GET", "app.example.com", uri).to_vec();
            headers.push(("X-Forwarded-For", "10.0.0.1"));
            let response = ask(&ada, endpoint, &headers).await;
            assert_eq!(
                (response.status().as_u16(), identity(&response)),
                (403, [None; 4]),
                "{endpoint} {uri}"
            );
            assert!(
                response
                    .text()
                    .await
                    .expect("read the body")
                    .contains("web.trusted_proxies")
            );
        }
    }
}

#[tokio::test]
async fn new_user_waits_until_approved() {
    let node = node().await;
    let mut eve = node.person("eve@example.com").await;
    set_groups(&node, "eve@example.com", &["staff"]).await;
    let headers = caddy("GET", "app.example.com", "/x");
    let waiting = ask(&eve, "/api/authz/forward-auth", &headers).await;
    assert_eq!(waiting.status(), StatusCode::FORBIDDEN);
    assert!(
        body(waiting).await["detail"]
            .as_str()
            .is_some_and(|detail| detail.contains("waiting for approval"))
    );
    let page = ask(
        &eve,
        "/api/authz/forward-auth",
        &[&headers[..], &[("Accept", "text/html")]].concat(),
    )
    .await;
    let policy = page.headers()["content-security-policy"]
        .to_str()
        .expect("read the header")
        .to_owned();
    assert!(
        page.status() == StatusCode::FORBIDDEN
            && policy.contains("style-src 'sha256-")
            && !policy.contains("unsafe")
    );
    let page = page.text().await.expect("read the page");
    assert!(
        page.contains("Waiting for approval")
            && page.contains("eve@example.com")
            && page.len() < 8 << 10,
        "{page}"
    );
    assert!(page.contains("href=\"https://login.example.com/account\""));
    for path in ["/", "/account"] {
        let (_, page) = eve.page(path).await;
        assert!(page.contains("waiting for approval"), "{path}");
    }
    assert!(matches!(
        node.ask(UserRequest::Approve {
            email: "eve@example.com".into(),
            email_verified: false
        })
        .await,
        Ok(ControlResponse::User(_))
    ));
    let passed = ask(&eve, "/api/authz/forward-auth", &headers).await;
    assert_eq!(passed.status(), StatusCode::OK);
    assert_eq!(
        identity(&passed)[1],
        Some(""),
        "the address is not verified"
    );
    assert!(!eve.page("/").await.1.contains("waiting for approval"));
}

#[tokio::test]
async fn auto_approved_user_passes_at_once() {
    let settings = [
        ("web.trusted_proxies", "127.0.0.0/8"),
        ("users.auto_approve", "true"),
    ];
    let node = TestNode::with_file(RULES, &settings).await;
    let mut eve = node.person("eve@example.com").await;
    let response = ask(
        &eve,
        "/api/authz/forward-auth",
        &caddy("GET", "wiki.example.org", "/x"),
    )
    .await;
    assert_eq!(response.status(), StatusCode::OK);
    assert!(!eve.page("/account").await.1.contains("waiting"));
}

#[tokio::test]
async fn denied_page_contains_no_injected_markup() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &[]).await;
    let headers = [
        &caddy("GET", "app.example.com", "/x")[..],
        &[("Accept", "text/html")],
    ]
    .concat();
    let page = ask(&ada, "/api/authz/forward-auth", &headers)
        .await
        .text()
        .await
        .expect("read the page");
    assert!(page.contains("Not allowed") && page.contains("ada@example.com"));
    let injected = [
        &caddy("GET", "app.example.com", "/%3Cscript%3E/../x")[..],
        &[("Accept", "text/html")],
    ]
    .concat();
    let page = ask(&ada, "/api/authz/forward-auth", &injected)
        .await
        .text()
        .await
        .expect("read the page");
    assert!(page.contains("is ambiguous") && !page.contains("<script"));
}
