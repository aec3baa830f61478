//! The built-in reverse proxy, between clients and services whose bytes the tests write themselves.
//!
//! `access` has the decision, `messages` what passes, `odd_requests` a property test of that, `streams`
//! long responses and WebSockets, and `failures` the limits. `tests/slow/process/proxies` runs programs.

mod access;
mod connections;
mod deploys;
mod differential;
mod failures;
mod instances;
mod last_requests;
mod long_exchanges;
mod messages;
mod odd_requests;
mod outage;
mod paths;
mod pinning;
mod sites;
mod streams;
mod stripped;

use std::time::Duration;

use reqwest::{Method, RequestBuilder, Response};

use crate::fixtures::http_wire::Wire;
use crate::harness::{TestBrowser, TestNode};

const ADA: &str = "ada@example.com";
const WIKI: &str = "wiki.example.com";
const SETTINGS: [(&str, &str); 2] = [
    ("public_url", "http://localhost:3000"),
    ("proxy.networks", "127.0.0.1"),
];
const RULES: &str = r#"
access = [
    { host = "wiki.example.com", groups = ["staff"], keys = true, passes = true, sign = true },
    { host = "wiki.example.com", path = "/open", public = true },
    { host = "wiki.example.com", path = "/admin", groups = ["admins"] },
    { host = "wiki.example.com", path = "/mcp", groups = ["staff"], agents = true },
    { host = "wiki.example.com", path = "/pay", max_age = "5m" },
    { host = "wiki.example.com", path = "/vault", factor = 2 },
    { host = "wiki.example.com", path = "/office", networks = ["127.0.0.2"] },
]
"#;

fn settings_file(upstream: &str) -> String {
    let app = format!("url = \"http://{WIKI}\"\ntitle = \"Team wiki\"\nupstream = \"{upstream}\"");
    format!("{RULES}[apps.wiki]\n{app}\n")
}

/// A node with the wiki, and the browser of Ada, who is in the group `staff`.
async fn site(upstream: &str) -> (TestNode, TestBrowser) {
    site_with(upstream, &[]).await
}

async fn site_with(upstream: &str, settings: &[(&'static str, &str)]) -> (TestNode, TestBrowser) {
    let is_kept = |(name, _): &(&str, &str)| settings.iter().all(|(other, _)| other != name);
    let mut all = Vec::from_iter(SETTINGS.into_iter().filter(is_kept));
    all.extend(settings);
    let node = TestNode::with_file(&settings_file(upstream), &all).await;
    node.add_account(ADA).await;
    node.done(&["user", "groups", ADA, "staff"]).await;
    let ada = node.person_again(ADA).await;
    (node, ada)
}

fn get(browser: &TestBrowser, path: &str) -> RequestBuilder {
    browser.request(Method::GET, path).header("host", WIKI)
}

async fn send(request: RequestBuilder) -> Response {
    request.send().await.expect("send the request")
}

async fn status(request: RequestBuilder) -> u16 {
    send(request).await.status().as_u16()
}

/// Sends a head such as `GET /a` to the wiki on a new connection. `more` are whole header lines.
async fn begin(node: &TestNode, browser: &TestBrowser, request: &str, more: &str) -> Wire {
    let mut client = Wire::connect(&node.url).await;
    let cookies = browser.cookie_header();
    let head = format!("{request} HTTP/1.1\r\nHost: {WIKI}\r\nCookie: {cookies}\r\n{more}\r\n");
    client.write(head).await;
    client
}

/// Makes the timers of this runtime fire as if the time had passed. The node's clock stays.
async fn skip_timers(secs: u64) {
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(secs)).await;
    tokio::time::resume();
}
