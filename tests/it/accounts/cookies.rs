//! Cookies: people whose browser does not keep the cookie of a sign-in read why.

use reqwest::Method;

use super::{location, node};
use crate::fixtures::accounts::ADA;
use crate::harness::{PASSWORD, TestBrowser, TestNode};

/// Sends the form as a browser does, and returns where it leads.
async fn sign_in(browser: &mut TestBrowser) -> String {
    let fields = [("email", ADA), ("password", PASSWORD), ("next", "/account")];
    let request = browser.request(Method::POST, "/login").form(&fields);
    location(
        &browser
            .send(request.header("sec-fetch-dest", "document"))
            .await,
    )
}

#[tokio::test]
async fn browser_without_cookies_reads_why() {
    let node = node().await;
    node.add_account(ADA).await;
    let mut ada = node.visitor();
    let check = sign_in(&mut ada).await;
    assert_eq!(location(&ada.get(&check).await), "/account");
    ada.cookies.clear();
    let (_, page) = ada.page(&check).await;
    assert!(page.contains("did not keep the cookie"), "{page}");
}

#[tokio::test]
async fn refused_cookie_domain_is_named() {
    let settings = [
        ("public_url", "http://id.example.com"),
        ("sessions.domain", "example.com"),
    ];
    let node = TestNode::with(&settings).await;
    let mut ada = node.approved(ADA).await;
    assert_eq!(sign_in(&mut ada).await, "/account");
    ada.cookies.retain(|(name, _)| name != "sojourn");
    let again = location(&ada.get("/account").await);
    let (_, page) = ada.page(&again).await;
    assert!(
        page.contains("refused the cookie for example.com"),
        "{page}"
    );
}

#[tokio::test]
async fn sign_out_is_no_lost_cookie() {
    let node = node().await;
    node.add_account(ADA).await;
    let mut ada = node.visitor();
    sign_in(&mut ada).await;
    ada.form("/logout", &[]).await;
    let (_, page) = ada.page("/login").await;
    assert!(!page.contains("cookie"), "{page}");
}
