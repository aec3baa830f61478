//! People: accounts from the files of other programs, their user names and their attributes.
//!
//! The tests give real commands to nodes in this process.

mod attributes;
mod expiry;
pub mod groups;
mod import;
mod invitations;
mod kept_out;
mod other_programs;
mod unsafe_passwords;
mod usernames;

use reqwest::header::HeaderMap;
use reqwest::{Method, StatusCode};
use serde_json::Value;

use crate::fixtures::openid::client::TestApp;
use crate::harness::{PASSWORD, TestBrowser, TestNode, body};

const ADA: &str = "ada@example.com";
const BOB: &str = "bob@example.com";

const FILE: &str = r#"
[[access]]
host = "git.example.com"

[attributes.department]
claim = "department"
header = "Remote-Department"

[attributes.employee_number]

[attributes.phone]
label = "Phone at work"
editable = true
"#;

/// A node with attributes, behind a proxy.
async fn node_with(settings: &[(&'static str, &str)]) -> TestNode {
    let common = [
        ("public_url", "http://localhost:3000"),
        ("web.trusted_proxies", "127.0.0.0/8"),
    ];
    TestNode::with_file(FILE, &[&common, settings].concat()).await
}

async fn node() -> TestNode {
    node_with(&[]).await
}

/// A browser of a new admin.
async fn admin(node: &TestNode) -> TestBrowser {
    let add = [
        "user",
        "add",
        "root@example.com",
        "--admin",
        "--password-stdin",
    ];
    assert_eq!(node.run_with(&add, PASSWORD).await.status, 0);
    node.person_again("root@example.com").await
}

async fn can_sign_in(node: &TestNode, login: &str, password: &str) -> bool {
    match node.visitor().sign_in(login, password).await.status() {
        StatusCode::OK => true,
        StatusCode::UNAUTHORIZED => false,
        other => panic!("the sign-in of {login} returned {other}"),
    }
}

/// The headers with which a proxy learns who this is.
async fn proxy_headers(browser: &TestBrowser, endpoint: &str) -> HeaderMap {
    let request = browser
        .request(Method::GET, endpoint)
        .header("Host", "git.example.com")
        .header("X-Original-URL", "https://git.example.com/");
    let response = request.send().await.expect("ask as a proxy");
    assert!(response.status().is_success(), "{response:?}");
    response.headers().clone()
}

/// What an app learns about Ada with these scopes. The ID token, userinfo and introspection must
/// agree.
async fn claims(app: &TestApp, browser: &mut TestBrowser, scope: &str) -> Value {
    let arrival = app.authorize(browser, &[("scope", scope)]).await;
    let tokens = body(app.redeem(arrival.code(), &[]).await).await;
    let userinfo = body(app.userinfo(&tokens).await).await;
    let (id_token, _) = app.verify(&tokens["id_token"]).await;
    let token = tokens["access_token"].as_str().expect("read the token");
    let described = body(app.send("/oauth/introspect", &[("token", token)]).await).await;
    for (name, value) in userinfo.as_object().expect("read the claims") {
        assert_eq!(&id_token[name], value, "{name}");
        assert_eq!(&described[name], value, "{name}");
    }
    if let Some(username) = userinfo.get("preferred_username") {
        assert_eq!(&described["username"], username);
    }
    userinfo
}

/// The lines and reasons of the rows that an import has refused.
fn refusals(report: &Value) -> Vec<(u64, &str)> {
    fn read(row: &Value) -> Option<(u64, &str)> {
        row["line"].as_u64().zip(row["why"].as_str())
    }
    let rows = report["refused"].as_array().expect("list the refused rows");
    rows.iter()
        .map(|row| read(row).expect("read a row"))
        .collect()
}
