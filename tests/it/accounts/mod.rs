//! Accounts: people look after their own accounts, and others try to take them over.
//!
//! - `signup`, `signin`, `own_account`, `one_time_links` and `tokens` test the endpoints. `throttle`,
//!   `device_cookies` and `enumeration` have their defences, and `mail_*` the mail server.
//! - `people` follows a person through a real browser, a real mail server and three nodes, one of
//!   which dies.
//! - `second_factors` and `mailed_links` contain what an attacker could try who knows a password,
//!   copies cookies or reads the log. `disasters` has wrong clocks, restored backups and new
//!   secrets.
//! - `policy` follows people of whom `users.mfa` demands a second factor, and people who wait for
//!   approval.
//! - `mailed_codes` has the rules for codes beside links. `return_url` follows people from a service
//!   through mails and back, and `cookies` those whose browser keeps none.
//! - `email_change` moves an account to another address, `invited` follows people who do not use the
//!   link of their invitation, and `notices` compares pages and emails with what has changed.
//! - `own_form` relays sign-ins as the backend of an app does.
//! - `pages` checks how each page looks in each theme and width.
//!
//! `devices` replaces a person's phone where no browser is needed.

mod cookies;
mod device_cookies;
pub mod devices;
mod disasters;
mod email_change;
mod enumeration;
mod invited;
pub mod mail_failures;
mod mail_tls;
mod mailed_codes;
pub mod mailed_links;
mod notices;
mod one_time_links;
mod own_account;
mod own_form;
pub mod pages;
mod people;
mod policy;
mod return_url;
mod second_factors;
mod signin;
mod signup;
mod throttle;
mod tokens;

use reqwest::StatusCode;
use serde_json::json;

use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestMailbox, TestNode, body};

const ADA: &str = "ada@example.com";
/// Where people reach the nodes. Passkeys are bound to it, so all nodes have the same.
pub const PUBLIC_URL: &str = "http://localhost:3000";

async fn node() -> TestNode {
    TestNode::with(&[("public_url", PUBLIC_URL)]).await
}

async fn three_nodes() -> TestCluster {
    TestCluster::with(3, &[("public_url", PUBLIC_URL)]).await
}

/// A node that sends mail, and what it sends.
async fn node_with_mail() -> (TestNode, TestMailbox) {
    let mailbox = TestMailbox::start().await;
    let mail = [
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ];
    (
        TestNode::with(&[&[("public_url", PUBLIC_URL)][..], &mail].concat()).await,
        mailbox,
    )
}

/// The same, with further settings, and so many nodes.
async fn nodes_with_mail(
    size: usize,
    settings: &[(&'static str, &str)],
) -> (TestCluster, TestMailbox) {
    let mailbox = TestMailbox::start().await;
    let mail = [
        ("public_url", PUBLIC_URL),
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ];
    let cluster = TestCluster::with(size, &[&mail[..], settings].concat()).await;
    (cluster, mailbox)
}

/// Where a response leads.
fn location(response: &reqwest::Response) -> String {
    let location = response.headers().get(reqwest::header::LOCATION);
    let location = location.unwrap_or_else(|| panic!("no redirect: {response:?}"));
    location.to_str().expect("read the location").to_owned()
}

/// The first step of Ada's sign-in. Returns the browser, which waits for the second.
async fn verify_password(mut visitor: TestBrowser) -> TestBrowser {
    let response = visitor.sign_in(ADA, PASSWORD).await;
    assert_eq!(response.status(), StatusCode::FORBIDDEN);
    assert_eq!(body(response).await["code"], "second_factor_required");
    visitor
}

/// The second step of a sign-in.
async fn verify_code(browser: &mut TestBrowser, code: &str) -> StatusCode {
    browser
        .post("/api/v1/signin/verify", &json!({"code": code}))
        .await
        .status()
}
