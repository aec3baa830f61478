//! Accounts: people look after their own accounts, and others try to take them over.
//!
//! - `signup`, `signin`, `own_account`, `one_time_links` and `tokens` test the endpoints. `throttle`,
//!   `device_cookies` and `enumeration` have their defences, and `mail_*` the mail server.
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

mod cookies;
mod device_cookies;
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
mod policy;
mod return_url;
mod second_factors;
mod signin;
mod signup;
mod throttle;
mod tokens;

use reqwest::StatusCode;
use serde_json::json;

use crate::fixtures::accounts::PUBLIC_URL;
use crate::harness::{TestBrowser, TestCluster, TestMailbox, TestNode};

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

/// The second step of a sign-in.
async fn verify_code(browser: &mut TestBrowser, code: &str) -> StatusCode {
    browser
        .post("/api/v1/signin/verify", &json!({"code": code}))
        .await
        .status()
}
