//! Invitations that users accept through an identity provider, by their link or their email address.

use reqwest::header::LOCATION;
use reqwest::{Method, Response, StatusCode};
use serde_json::json;

use super::provider_attacks::connect;
use crate::fixtures::openid::client::unescape;
use crate::fixtures::openid::provider::TestProvider;
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode};

const ZOE: &str = "zoe@example.com";
const TRUSTED: &str = "trust_email = true";
const SETTINGS: [(&str, &str); 2] = [("public_url", PUBLIC_URL), ("users.signup", "invite")];
const TERMS: [&str; 6] = [
    "--group",
    "staff",
    "--until",
    "2099-01-31",
    "--language",
    "de",
];

/// Zoe's provider with further settings, and a node at which sign-up is by invitation.
async fn site(more: &str) -> (TestProvider, TestNode) {
    let provider = TestProvider::start("7", ZOE).await;
    let node = TestNode::with_file(&(provider.settings("oidc") + more), &SETTINGS).await;
    node.done(&["group", "add", "staff"]).await;
    (provider, node)
}

/// The first path in `text` that begins with `start`.
fn find_path(text: &str, start: &str) -> String {
    let text = unescape(text);
    let rest = &text[text.find(start).expect("find the path")..];
    let path = rest.split([' ', '\n', '"', '<']).next();
    path.expect("read the path").to_owned()
}

async fn invite(node: &TestNode, flags: &[&str]) -> String {
    let args = [&["user", "invite", ZOE][..], flags].concat();
    find_path(&node.done(&args).await, "/verify/")
}

/// Chooses the provider on this page, and returns the path of the callback.
async fn begin(provider: &TestProvider, browser: &mut TestBrowser, path: &str) -> String {
    let (_, page) = browser.page(path).await;
    provider.authorize(&browser.get(&find_path(&page, "/auth/corp")).await)
}

/// Signs in through the provider from this page, in a new browser.
async fn join(provider: &TestProvider, node: &TestNode, path: &str) -> Response {
    let mut browser = node.visitor();
    let callback = begin(provider, &mut browser, path).await;
    let response = browser.get(&callback).await;
    assert_eq!(browser.is_signed_in().await, response.status() == 303);
    response
}

async fn assert_refused(node: &TestNode, response: Response, status: u16, reason: &str) {
    assert_eq!(response.status(), status, "{reason}");
    let page = response.text().await.expect("read the page");
    assert!(page.contains(reason), "{page}");
    assert!(!node.done(&["user", "list"]).await.contains(ZOE));
}

#[tokio::test]
async fn provider_accepts_invitation_once_with_its_terms() {
    for settings in ["", TRUSTED] {
        let (provider, node) = site(settings).await;
        invite(&node, &["--admin"]).await;
        let link = invite(&node, &TERMS).await;
        let page = if settings == TRUSTED {
            "/login"
        } else {
            link.as_str()
        };
        let joined = join(&provider, &node, page).await;
        let target = joined.headers()[LOCATION].to_str().expect("read the URL");
        assert!(!target.contains("verify"), "{target}");
        let zoe = node.account(ZOE).await;
        assert!(zoe["approved"] == true && zoe["verified"] == true, "{zoe}");
        assert!(zoe["admin"] == false && zoe["language"] == "de", "{zoe}");
        assert_eq!(zoe["groups"], json!(["staff"]));
        assert!(zoe["expires_at"].to_string().contains("2099-"), "{zoe}");
        assert_eq!(node.visitor().page(&link).await.0, StatusCode::NOT_FOUND);
        assert_eq!(join(&provider, &node, "/login").await.status(), 303);

        node.done(&["user", "delete", ZOE, "--yes"]).await;
        assert_eq!(join(&provider, &node, "/login").await.status(), 403);
    }
}

#[tokio::test]
async fn admins_and_untrusted_addresses_need_the_link() {
    let reason = "You have an invitation";
    for (settings, is_admin, is_verified) in [
        (TRUSTED, true, true),
        ("", false, true),
        (TRUSTED, false, false),
    ] {
        let (provider, node) = site(settings).await;
        provider.lie(&json!({"email_verified": is_verified}));
        let link = invite(&node, is_admin.then_some("--admin").as_slice()).await;
        assert_refused(&node, join(&provider, &node, "/login").await, 403, reason).await;
        assert_eq!(join(&provider, &node, &link).await.status(), 303);
        let zoe = node.account(ZOE).await;
        assert!(zoe["admin"] == is_admin && zoe["verified"] == true, "{zoe}");
    }
}

#[tokio::test]
async fn open_sign_up_does_not_displace_an_invitation() {
    let provider = TestProvider::start("7", ZOE).await;
    let settings = [("public_url", PUBLIC_URL), ("users.signup", "open")];
    let node = TestNode::with_file(&(provider.settings("oidc") + TRUSTED), &settings).await;
    provider.lie(&json!({"email_verified": false}));
    invite(&node, &["--until", "2099-01-31"]).await;
    let refused = join(&provider, &node, "/login").await;
    assert_refused(&node, refused, 403, "You have an invitation").await;
    node.done(&["user", "invite", ZOE, "--withdraw"]).await;
    assert_eq!(join(&provider, &node, "/login").await.status(), 303);
}

#[tokio::test]
async fn invitation_can_end_during_the_sign_in() {
    let (provider, node) = site(TRUSTED).await;
    for is_withdrawn in [true, false] {
        let link = invite(&node, &[]).await;
        let mut zoe = node.visitor();
        let callback = begin(&provider, &mut zoe, &link).await;
        let flag = if is_withdrawn {
            "--withdraw"
        } else {
            "--admin"
        };
        node.done(&["user", "invite", ZOE, flag]).await;
        assert_refused(&node, zoe.get(&callback).await, 404, "does not work").await;
        assert_eq!(join(&provider, &node, "/login").await.status(), 403);
    }
}

#[tokio::test]
async fn expired_and_orphaned_invitations_admit_nobody() {
    let (provider, node) = site(TRUSTED).await;
    for admin in [ADA, "root@example.com"] {
        node.add_account(admin).await;
        node.done(&["user", "admin", admin]).await;
    }
    let mut ada = node.person_again(ADA).await;
    ada.form("/admin/invite", &[("email", ZOE)]).await;
    assert!(node.done(&["user", "invitations"]).await.contains(ZOE));
    node.done(&["user", "disable", ADA]).await;
    let refused = join(&provider, &node, "/login").await;
    assert_refused(&node, refused, 403, "Sign-up is closed").await;

    invite(&node, &[]).await;
    node.pass(7 * 86_400 + 1);
    let now = node.wall_ms() / 1_000;
    provider.lie(&json!({"iat": now, "exp": now + 3_600}));
    let refused = join(&provider, &node, "/login").await;
    assert_refused(&node, refused, 403, "Sign-up is closed").await;
}

#[tokio::test]
async fn refused_provider_account_leaves_invitation_open() {
    let (provider, node) = site("allowed_domains = ['example.com']").await;
    connect(&provider, &mut node.approved(ADA).await).await;
    let link = invite(&node, &[]).await;
    for (claims, status, reason) in [
        (
            json!({"sub": "8", "email": "eve@example.com"}),
            403,
            "eve@example.com",
        ),
        (
            json!({"sub": "8", "email_verified": false}),
            403,
            "may sign in here",
        ),
        (json!({}), 409, "already connected"),
    ] {
        provider.lie(&claims);
        assert_refused(&node, join(&provider, &node, &link).await, status, reason).await;
    }
    provider.lie(&json!({"sub": "8"}));
    assert_eq!(join(&provider, &node, &link).await.status(), 303);
}

#[tokio::test]
async fn other_sites_and_browsers_accept_no_invitation() {
    let (provider, node) = site("").await;
    let link = invite(&node, &[]).await;
    let mut other = node.visitor();
    let request = other.request(Method::GET, &format!("/auth/corp?next={link}"));
    let sent = other
        .send(request.header("sec-fetch-site", "cross-site"))
        .await;
    assert!(sent.headers()[LOCATION].as_bytes().starts_with(b"/login"));
    let callback = begin(&provider, &mut node.visitor(), &link).await;
    assert_refused(&node, other.get(&callback).await, 400, "another browser").await;
}

#[tokio::test]
async fn imported_user_accepts_through_a_provider() {
    let (provider, node) = site("").await;
    let report = node
        .import(format!("{ZOE}\n"), &["--invite", "--link"])
        .await;
    let link = find_path(&report.to_string(), "/verify/");
    let imported = node.account(ZOE).await;
    provider.lie(&json!({"email": ADA}));
    assert_eq!(join(&provider, &node, &link).await.status(), 403);
    provider.lie(&json!({}));
    assert_eq!(join(&provider, &node, &link).await.status(), 303);
    assert_eq!(node.account(ZOE).await["id"], imported["id"]);
    let events = node.done(&["activity", "--user", ZOE, "--json"]).await;
    assert!(events.contains("account.provider_linked"), "{events}");
    assert_eq!(node.visitor().page(&link).await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn two_nodes_accept_an_invitation_once() {
    let provider = TestProvider::start("7", ZOE).await;
    let cluster = TestCluster::with(2, &SETTINGS).await;
    let node = &cluster.nodes[0];
    let file = node.write_file("provider.toml", provider.settings("oidc") + TRUSTED);
    node.done(&["settings", "apply", &file, "--yes"]).await;
    let link = invite(node, &[]).await;
    let mut first = node.visitor();
    let mut second = cluster.nodes[1].visitor();
    let callback = provider.begin_sign_in(&mut first).await;
    let fields = [("first_name", "Zoe"), ("password", PASSWORD)];
    tokio::join!(first.get(&callback), second.form(&link, &fields));
    // the provider may also sign in to the account that the form has just created
    assert!(first.is_signed_in().await || second.is_signed_in().await);
    assert_eq!(node.done(&["user", "list"]).await.matches(ZOE).count(), 1);
    assert_eq!(node.visitor().page(&link).await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn later_proof_of_the_address_accepts_the_invitation() {
    let provider = TestProvider::start("7", ZOE).await;
    let settings = [("public_url", PUBLIC_URL), ("users.signup", "open")];
    let node = TestNode::with_file(&(provider.settings("oidc") + TRUSTED), &settings).await;
    node.done(&["group", "add", "staff"]).await;
    provider.lie(&json!({"email_verified": false}));
    join(&provider, &node, "/login").await;
    invite(&node, &TERMS).await;
    join(&provider, &node, "/login").await;
    assert_eq!(node.account(ZOE).await["approved"], false);
    provider.lie(&json!({}));
    join(&provider, &node, "/login").await;
    let zoe = node.account(ZOE).await;
    assert!(zoe["approved"] == true && zoe["verified"] == true, "{zoe}");
    assert_eq!(zoe["groups"], json!(["staff"]));
}
