//! Return URL: people return to the service that sent them, after mails, approvals and expired links.

use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::StatusCode;

use super::{location, nodes_with_mail};
use crate::fixtures::accounts::ADA;
use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestMailbox};

const PAGE: &str = "https://wiki.example.com/page?id=7";
const CALLBACK: &str = "https://app.example.org/callback";
const ACCOUNT: [(&str, &str); 2] = [("first_name", "Ada"), ("password", PASSWORD)];

async fn start(auto_approve: &str) -> (TestCluster, TestMailbox) {
    let settings = [
        ("web.redirect_domains", "wiki.example.com"),
        ("users.auto_approve", auto_approve),
    ];
    nodes_with_mail(1, &settings).await
}

/// Follows redirects until they leave this site, or a page is shown.
async fn follow(browser: &mut TestBrowser, mut at: String) -> String {
    while at.starts_with('/') {
        let response = browser.get(&at).await;
        if !response.status().is_redirection() {
            break;
        }
        at = location(&response);
    }
    at
}

/// Sends the form behind a link, and returns where the person ends.
async fn finish(browser: &mut TestBrowser, link: &str) -> String {
    let next = location(&browser.form(link, &ACCOUNT).await);
    follow(browser, next).await
}

fn next_query(next: &str) -> String {
    format!("?next={}", utf8_percent_encode(next, NON_ALPHANUMERIC))
}

#[tokio::test]
async fn mails_lead_back_in_another_browser() {
    let (cluster, mailbox) = start("true").await;
    let node = &cluster.nodes[0];
    let (_, sign_in) = node
        .visitor()
        .page(&format!("/login{}", next_query(PAGE)))
        .await;
    for (path, subject) in [("/signup", "Create"), ("/recover", "Choose")] {
        assert!(
            sign_in.contains(&format!("{}{}", &path[1..], next_query(PAGE))),
            "{sign_in}"
        );
        node.visitor()
            .form(path, &[("email", ADA), ("next", PAGE)])
            .await;
        let mail = mailbox.receive(ADA, subject).await;
        assert_eq!(
            finish(&mut node.visitor(), mail.path()).await,
            PAGE,
            "{path}"
        );
    }
    node.visitor()
        .form("/signup", &[("email", ADA), ("next", PAGE)])
        .await;
    let taken = mailbox.receive(ADA, "You already have an account").await;
    assert_eq!(taken.path(), format!("/login{}", next_query(PAGE)));
}

#[tokio::test]
async fn request_of_app_stays_in_its_browser() {
    let (cluster, mailbox) = start("true").await;
    let node = &cluster.nodes[0];
    node.done(&["app", "add", "notes", "--callback", CALLBACK])
        .await;
    let state = "s".repeat(600);
    let request = format!(
        "/oauth/authorize?client_id=notes&response_type=code&scope=openid&state={state}&redirect_uri={CALLBACK}"
    );
    let mut first = node.visitor();
    first
        .form("/signup", &[("email", ADA), ("next", &request)])
        .await;
    let mail = mailbox.receive(ADA, "Create").await;
    let end = finish(&mut first, mail.path()).await;
    assert!(
        end.starts_with(CALLBACK) && end.contains(&state) && end.contains("code="),
        "{end}"
    );

    node.visitor()
        .form("/recover", &[("email", ADA), ("next", &request)])
        .await;
    let mail = mailbox.receive(ADA, "Choose").await;
    assert_eq!(
        finish(&mut node.visitor(), mail.path()).await,
        "https://app.example.org/"
    );
    for (query, end) in [
        (
            "client_id=notes&at=https://evil.example",
            "https://app.example.org/",
        ),
        ("client_id=unknown&at=https://evil.example", "/"),
    ] {
        assert_eq!(
            location(&first.get(&format!("/oauth/restart?{query}")).await),
            end
        );
    }
}

#[tokio::test]
async fn long_page_is_shortened_only_in_the_mail() {
    let (cluster, mailbox) = start("true").await;
    let node = &cluster.nodes[0];
    node.add_account(ADA).await;
    let long = format!("{PAGE}&text={}", "x".repeat(1_000));
    for (is_same_browser, end) in [(true, &*long), (false, "https://wiki.example.com/page")] {
        let mut first = node.visitor();
        first
            .form("/recover", &[("email", ADA), ("next", &long)])
            .await;
        let mail = mailbox.receive(ADA, "Choose").await;
        let mut browser = if is_same_browser {
            first
        } else {
            node.visitor()
        };
        assert_eq!(finish(&mut browser, mail.path()).await, end);
    }
}

#[tokio::test]
async fn way_in_mail_is_checked_when_used() {
    let (mut cluster, mailbox) = start("true").await;
    let node = &mut cluster.nodes[0];
    node.add_account(ADA).await;
    node.visitor()
        .form("/recover", &[("email", ADA), ("next", PAGE)])
        .await;
    let mail = mailbox.receive(ADA, "Choose").await;
    node.set("web.redirect_domains", "other.example.com");
    node.restart().await;
    assert_eq!(finish(&mut node.visitor(), mail.path()).await, "/home");
}

#[tokio::test]
async fn expired_link_leads_to_a_new_one() {
    let (cluster, mailbox) = start("true").await;
    let node = &cluster.nodes[0];
    node.visitor()
        .form("/signup", &[("email", ADA), ("next", PAGE)])
        .await;
    let mail = mailbox.receive(ADA, "Create").await;
    node.pass(2 * 86_400);
    let (status, page) = node.visitor().page(mail.path()).await;
    assert_eq!(status, StatusCode::NOT_FOUND);
    assert!(
        page.contains(&format!("signup{}", next_query(PAGE))),
        "{page}"
    );
}

#[tokio::test]
async fn mail_about_approval_leads_back() {
    let (cluster, mailbox) = start("false").await;
    let node = &cluster.nodes[0];
    let mut ada = node.visitor();
    let (_, form) = ada.page("/signup").await;
    assert!(
        form.contains("must approve"),
        "people learn it before they begin"
    );
    ada.form("/signup", &[("email", ADA), ("next", PAGE)]).await;
    let mail = mailbox.receive(ADA, "Create").await;
    let waiting = finish(&mut ada, mail.path()).await;
    assert_eq!(waiting, format!("/waiting{}", next_query(PAGE)));
    node.done(&["user", "approve", ADA]).await;
    assert_eq!(follow(&mut ada, waiting).await, PAGE);
    let mail = mailbox.receive(ADA, "").await;
    assert_eq!(mail.path(), format!("/login{}", next_query(PAGE)));
}

#[tokio::test]
async fn account_pages_link_back_only_to_apps() {
    let node = super::node().await;
    let add = "app add shop --url https://shop.example.com --callback https://shop.example.com/cb";
    node.done(&add.split(' ').collect::<Vec<_>>()).await;
    let mut ada = node.approved(crate::fixtures::accounts::ADA).await;
    for (next, is_linked) in [
        ("https://shop.example.com/cart", true),
        ("https://shop.example.com.example.net/", false),
        ("https://shop.example.com@example.net/", false),
        ("javascript://shop.example.com/", false),
        ("//example.net", false),
        ("https://shop.example.com", true),
        ("", false),
    ] {
        let first = format!("/account?next={next}");
        for path in [first.as_str(), "/account/sessions", "/account?did=names"] {
            let (status, page) = ada.page(path).await;
            assert_eq!(status, StatusCode::OK);
            assert_eq!(page.contains("back-to-app"), is_linked, "{next} at {path}");
        }
    }
}
