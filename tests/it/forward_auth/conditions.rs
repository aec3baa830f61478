//! Conditions: rules that ask for a second factor, a recent authentication or a network.

use serde_json::json;

use super::*;
use crate::fixtures::devices::{AuthenticatorApp, Passkey};
use crate::harness::eventually;

const ADA: &str = "ada@example.com";
const PUBLIC_URL: &str = "http://localhost:3000";
const CHECK: &str = "/api/authz/forward-auth";
const RULES: &str = r#"access = [
  { host = "app.example.com", groups = ["staff"] },
  { host = "app.example.com", path = "/admin", groups = ["staff"], factor = 2 },
  { host = "app.example.com", path = "/pay", groups = ["staff"], factor = 2, max_age = "15m" },
  { host = "app.example.com", path = "/mail", groups = ["staff"], max_age = "5m" },
  { host = "app.example.com", path = "/vpn", networks = ["10.0.0.0/8", "127.0.0.0/8", "2001:db8::/32"] },
  { host = "app.example.com", path = "/board", groups = ["staff"], factor = 2, public_networks = ["10.1.0.0/16", "127.0.0.0/8"] },
]"#;

async fn node() -> TestNode {
    let settings = [
        ("web.trusted_proxies", "127.0.0.0/8"),
        ("public_url", PUBLIC_URL),
        ("web.redirect_domains", "app.example.com"),
    ];
    TestNode::with_file(RULES, &settings).await
}

/// What the proxy hears when the browser follows a link to this path.
async fn open(browser: &TestBrowser, path: &str, more: &[(&str, &str)]) -> Response {
    let link = caddy("GET", "app.example.com", path);
    let headers = [&link[..], &[("Accept", "text/html")], more].concat();
    ask(browser, CHECK, &headers).await
}

/// Follows the refusal of this path to the page on which it ends. Returns that page's path and HTML.
async fn follow_refusal(browser: &mut TestBrowser, path: &str) -> (String, String) {
    let mut response = open(browser, path, &[]).await;
    for _ in 0..4 {
        let path = location(&response).replace(PUBLIC_URL, "");
        assert!(path.starts_with('/'), "{response:?}");
        response = browser.get(&path).await;
        if response.status() == StatusCode::OK {
            return (path, response.text().await.expect("read the page"));
        }
    }
    panic!("the redirects do not end: {response:?}");
}

/// Ada, signed in by her password alone, and the passkey that she could use.
async fn ada_with_passkey(node: &TestNode) -> (TestBrowser, Passkey) {
    let mut ada = person(node, ADA, &["staff"]).await;
    let (passkey, _) = Passkey::add(&mut ada).await;
    ada.form("/account/security/second-step", &[]).await;
    (node.person_again(ADA).await, passkey)
}

async fn confirm_by_passkey(node: &TestNode, ada: &mut TestBrowser, passkey: &Passkey) {
    let [state, response] = passkey.answer_sign_in_page(&mut node.visitor()).await;
    let next = "https://app.example.com/admin";
    let fields = [
        (state.0, &*state.1),
        (response.0, &*response.1),
        ("next", next),
    ];
    assert_eq!(location(&ada.form("/account/confirm", &fields).await), next);
}

async fn confirm_by_password(ada: &mut TestBrowser) {
    let confirmed = ada
        .form("/account/confirm", &[("password", PASSWORD)])
        .await;
    assert_eq!(confirmed.status(), StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn only_admin_area_asks_for_the_passkey() {
    let node = node().await;
    let (mut ada, passkey) = ada_with_passkey(&node).await;
    assert_eq!(status(&ada, "GET", "/").await, 200);
    for path in ["/admin", "/ADMIN/x", "/admin.json", "/index.php/admin"] {
        assert_eq!(status(&ada, "GET", path).await, 401, "{path}");
    }
    let (_, page) = follow_refusal(&mut ada, "/admin").await;
    assert!(
        page.contains("data-passkey") && !page.contains("type=\"password\""),
        "{page}"
    );
    // a proxy that ignores `Location` sends everybody to the sign-in page
    let login = ada.get("/login?next=https://app.example.com/admin").await;
    assert!(location(&login).starts_with("/enter?"), "{login:?}");
    let login = ada.get("/login?next=https://app.example.com/").await;
    assert_eq!(location(&login), "https://app.example.com/");
    // the link cannot ask for less than the rule
    let lax = ada
        .get("/enter?next=https://app.example.com/admin&factor=1")
        .await;
    assert!(location(&lax).starts_with("/account/confirm"), "{lax:?}");

    confirm_by_password(&mut ada).await;
    assert_eq!(status(&ada, "GET", "/admin").await, 401);
    let copy = ada.clone();
    confirm_by_passkey(&node, &mut ada, &passkey).await;
    assert_eq!(status(&ada, "GET", "/admin").await, 200);
    assert_ne!(status(&copy, "GET", "/admin").await, 200);
}

#[tokio::test]
async fn every_dialect_leads_to_the_missing_step() {
    let node = node().await;
    let ada = person(&node, ADA, &["staff"]).await;
    let expected = format!(
        "{PUBLIC_URL}/enter?next=https%3A%2F%2Fapp%2Eexample%2Ecom%2Fpay&factor=2&max_age=900"
    );
    let url = [
        ("X-Original-URL", "https://app.example.com/pay"),
        ("Accept", "text/html"),
    ];
    let link = [&caddy("GET", "app.example.com", "/pay")[..], &url[1..]].concat();
    for (endpoint, headers, status) in [
        ("/api/authz/auth-request", &url[..], 401),
        ("/oauth2/auth", &link, 401),
        (CHECK, &link, 302),
        ("/api/verify?rd=http://localhost:3000", &link, 302),
    ] {
        let response = ask(&ada, endpoint, headers).await;
        assert_eq!(response.status(), status, "{endpoint}");
        assert!(location(&response).starts_with(&expected), "{response:?}");
    }
    let form = [&caddy("POST", "app.example.com", "/pay")[..], &url[1..]].concat();
    let page = ask(&ada, CHECK, &form)
        .await
        .text()
        .await
        .expect("read the page");
    assert!(
        page.contains("was not saved") && page.contains("factor=2"),
        "{page}"
    );
}

#[tokio::test]
async fn new_password_makes_no_old_passkey_recent() {
    let node = node().await;
    let (mut ada, passkey) = ada_with_passkey(&node).await;
    confirm_by_passkey(&node, &mut ada, &passkey).await;
    assert_eq!(status(&ada, "GET", "/pay").await, 200);
    node.pass(901);
    let statuses = async |ada: &TestBrowser| {
        [
            status(ada, "GET", "/admin").await,
            status(ada, "GET", "/mail").await,
            status(ada, "GET", "/pay").await,
        ]
    };
    assert_eq!(statuses(&ada).await, [200, 401, 401]);
    let (_, page) = follow_refusal(&mut ada, "/mail").await;
    assert!(page.contains("type=\"password\""), "{page}");
    confirm_by_password(&mut ada).await;
    assert_eq!(statuses(&ada).await, [200, 200, 401]);
    // new cookies keep the mark
    ada.form("/account/sessions/end-others", &[]).await;
    assert_eq!(statuses(&ada).await, [200, 200, 401]);
    confirm_by_passkey(&node, &mut ada, &passkey).await;
    assert_eq!(statuses(&ada).await, [200, 200, 200]);
}

#[tokio::test]
async fn person_without_factor_is_offered_one() {
    let node = node().await;
    let mut ada = person(&node, ADA, &["staff"]).await;
    let (path, page) = follow_refusal(&mut ada, "/pay").await;
    assert!(
        path.starts_with("/enter") && page.contains("id=\"add-app\""),
        "{page}"
    );
    let (app, _) = AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    assert_eq!(status(&ada, "GET", "/pay").await, 200);

    node.pass(901);
    let (_, page) = follow_refusal(&mut ada, "/pay").await;
    assert!(page.contains("name=\"code\""), "{page}");
    ada.form("/account/confirm", &[("code", &app.code(node.wall_ms()))])
        .await;
    assert_eq!(status(&ada, "GET", "/pay").await, 200);
}

#[tokio::test]
async fn enter_asks_nobody_in_vain() {
    let node = node().await;
    let mut bob = person(&node, "bob@example.com", &[]).await;
    assert_eq!(status(&bob, "GET", "/admin").await, 403);
    for (query, expected) in [
        (
            "next=https://app.example.com/admin",
            "https://app.example.com/admin",
        ),
        (
            "next=https://app.example.com/&max_age=0",
            "https://app.example.com/",
        ),
        ("next=https://elsewhere.example.org/", "/home"),
    ] {
        assert_eq!(
            location(&bob.get(&format!("/enter?{query}")).await),
            expected
        );
    }
    for query in ["factor=3", "max_age=-1", "max_age=99999999999"] {
        assert_eq!(bob.get(&format!("/enter?{query}")).await.status(), 400);
    }
    let anonymous = node.visitor().get("/enter?next=/account&factor=2").await;
    assert!(location(&anonymous).starts_with("/login?next=%2Fenter"));
}

#[tokio::test]
async fn personal_token_meets_only_networks() {
    let node = node().await;
    let mut ada = person(&node, ADA, &["staff"]).await;
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let token = json!({"name": "script", "scopes": ["profile"]});
    let token = body(ada.post("/api/v1/tokens", &token).await).await;
    let bearer = format!(
        "Bearer {}",
        token["token"].as_str().expect("read the token")
    );
    for (path, from, expected) in [
        ("/", "192.0.2.1", 200),
        ("/admin", "10.0.0.1", 403),
        ("/mail", "10.0.0.1", 403),
        ("/vpn", "10.0.0.1", 200),
        ("/vpn", "192.0.2.1", 403),
    ] {
        let headers = [("Authorization", &*bearer), ("X-Forwarded-For", from)];
        assert_eq!(
            open(&node.visitor(), path, &headers).await.status(),
            expected,
            "{path} {from}"
        );
    }
}

#[tokio::test]
async fn office_passes_and_forged_address_does_not() {
    let node = node().await;
    let from = async |browser: &TestBrowser, path: &str, hops: &str| {
        let header = [("X-Forwarded-For", hops)];
        open(browser, path, &header[..usize::from(!hops.is_empty())]).await
    };
    let visitor = node.visitor();
    for (path, hops, expected) in [
        ("/board", "10.1.2.3", 200),
        ("/board/x", "192.0.2.1, 10.1.2.3, 127.0.0.2", 200),
        ("/board", "::ffff:10.1.2.3", 200),
        // the client has sent the first entry, and the proxy has added the second
        ("/board", "10.1.2.3, 192.0.2.1", 302),
        ("/board", "10.1.2.3, unknown", 302),
        // the proxy itself is in one of the networks
        ("/board", "", 302),
        ("/board", "127.0.0.2", 302),
        // only this spelling is open
        ("/BOARD", "10.1.2.3", 302),
        ("/board.json", "10.1.2.3", 302),
        ("/", "10.1.2.3", 302),
    ] {
        assert_eq!(
            from(&visitor, path, hops).await.status(),
            expected,
            "{path} from {hops}"
        );
    }
    // the service must not take her for somebody who has used a second factor
    let ada = person(&node, ADA, &["staff"]).await;
    let passed = from(&ada, "/board", "10.1.2.3").await;
    assert_eq!(
        (passed.status().as_u16(), identity(&passed)[1]),
        (200, Some(""))
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn other_networks_are_refused_and_recorded() {
    let node = node().await;
    let ada = person(&node, ADA, &["staff"]).await;
    for (browser, from, expected) in [
        (&ada, "192.0.2.1", 403),
        (&ada, "10.9.9.9", 200),
        (&ada, "2001:db8::1", 200),
        (&node.visitor(), "10.9.9.9", 302),
        (&node.visitor(), "192.0.2.1", 403),
    ] {
        let response = open(browser, "/vpn", &[("X-Forwarded-For", from)]).await;
        assert_eq!(response.status(), expected, "{from}");
    }
    // without an address, the rule for `/` does not step in
    let page = open(&ada, "/vpn", &[])
        .await
        .text()
        .await
        .expect("read the page");
    assert!(
        page.contains("from the network that you are using"),
        "{page}"
    );
    eventually("the audit log has the refusal", async || {
        let log = node.done(&["activity", "--csv"]).await;
        log.lines()
            .any(|it| it.contains("does not allow this IP address") && it.contains("192.0.2.1"))
    })
    .await;
}

#[tokio::test]
async fn password_alone_adds_no_further_factor() {
    const NEW_PASSKEY: &str = "/account/security/passkey";
    let node = node().await;
    let (mut ada, passkey) = ada_with_passkey(&node).await;
    // a recovery at another address would replace the passkey
    ada.form("/account/email", &[("email", "eve@example.com")])
        .await;
    assert_eq!(node.account(ADA).await["email"], ADA);
    let confirm = location(&ada.get(NEW_PASSKEY).await).to_owned();
    assert!(confirm.starts_with("/account/confirm"), "{confirm}");
    let (_, page) = ada.page(&confirm).await;
    assert!(!page.contains("type=\"password\""), "{page}");
    confirm_by_passkey(&node, &mut ada, &passkey).await;
    assert_eq!(ada.get(NEW_PASSKEY).await.status(), StatusCode::OK);
    node.pass(901);
    confirm_by_password(&mut ada).await;
    assert_eq!(ada.get(NEW_PASSKEY).await.status(), StatusCode::SEE_OTHER);
}
