//! Settings: one truth for all nodes, however and wherever it is changed.
//!
//! `files` edits files and restarts nodes, `pages` and `api` change settings as admins do, `live` checks
//! that running nodes follow, and `things` has groups and apps. `accidents` has changes that could open
//! a service by accident, `reports` what operators and admins are told about access, and `versioned` a file
//! that is kept in version control. `console` and `connecting` check what the admin pages answer.
//! `upstreams` sets up apps behind the built-in proxy. `app_options` requires MFA and the like for one app, and
//! `hints` follows the advice that commands print. `answers` compares what admins are told with real requests, and
//! `findings` what the command, the API and the console say about a change. `restored` starts a backup with a file that has changed since, and
//! `former_urls` drops and moves apps. `entries` has the commands on apps and rules.

mod accidents;
mod answers;
mod api;
mod app_options;
mod conditions;
mod connecting;
mod console;
mod console_access;
mod entries;
mod file_histories;
mod files;
mod findings;
mod former_urls;
mod hints;
mod live;
mod ownership;
mod pages;
mod reports;
mod restored;
mod things;
mod true_history;
mod upstreams;
mod versioned;

use reqwest::header::LOCATION;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use crate::fixtures::settings::{WIKI, json_of, may_enter, status};
use crate::harness::{TestBrowser, TestCluster, TestNode, eventually};

const ADMIN: &str = "root@example.com";
const PROXY: (&str, &str) = ("web.trusted_proxies", "127.0.0.0/8");
const SVG: &str = "<svg xmlns='http://www.w3.org/2000/svg'/>";

/// Runs a command whose words have no blanks.
async fn run(node: &TestNode, command: &str) -> String {
    node.done(&command.split(' ').collect::<Vec<_>>()).await
}

/// The same, and returns its standard error.
async fn warnings_of(node: &TestNode, command: &str) -> String {
    let output = node
        .run_with(&command.split(' ').collect::<Vec<_>>(), "")
        .await;
    assert_eq!(output.status, 0, "{command}: {}", output.err);
    output.err
}

async fn three_nodes() -> TestCluster {
    TestCluster::with(3, &[PROXY]).await
}

async fn restart_with(node: &mut TestNode, toml: &str) {
    node.write_file("sojourn.toml", toml);
    node.restart().await;
}

async fn admin(node: &TestNode) -> TestBrowser {
    node.add_account(ADMIN).await;
    node.done(&["user", "admin", ADMIN]).await;
    node.person_again(ADMIN).await
}

/// A signed-in person whose only group is the first part of their address.
async fn member(node: &TestNode, group: &str) -> TestBrowser {
    let email = format!("{group}@example.com");
    node.add_account(&email).await;
    node.done(&["user", "groups", &email, group]).await;
    node.person_again(&email).await
}

/// Waits until all nodes let the first person into the wiki, and not the second.
async fn all_admit(cluster: &TestCluster, admitted: &TestBrowser, refused: &TestBrowser) {
    for node in &cluster.nodes {
        eventually("the node decides by the rule", async || {
            may_enter(admitted, node, WIKI).await && !may_enter(refused, node, WIKI).await
        })
        .await;
    }
}

/// The `reason` that `settings check` gives for this user at each URL or app.
async fn reasons<const N: usize>(node: &TestNode, user: &str, places: [&str; N]) -> [String; N] {
    let mut reasons = places.map(str::to_owned);
    for reason in &mut reasons {
        let check = json_of(node, &["settings", "check", reason, "--user", user]).await;
        *reason = check["reason"].as_str().expect("find the reason").into();
    }
    reasons
}

async fn wait_for_status(node: &TestNode, part: &str) -> String {
    let mut text = String::new();
    eventually(&format!("the status says: {part}"), async || {
        text = status(node).await;
        text.contains(part)
    })
    .await;
    text
}

/// The value with which a page that asks for consent sends the form again.
pub fn find_consent(page: &str) -> Option<&str> {
    page.split_once(r#"name="consent" value=""#)?
        .1
        .split('"')
        .next()
}

/// Sends a form, and again with consent if the page asks for it.
async fn send_with_consent(
    admin: &mut TestBrowser,
    path: &str,
    fields: &[(&str, &str)],
) -> reqwest::Response {
    let mut response = admin.form(path, fields).await;
    if response.status() == StatusCode::OK {
        let page = response.text().await.expect("read the page");
        let consent = find_consent(&page).unwrap_or_else(|| panic!("{path}: {page}"));
        response = admin
            .form(path, &[fields, &[("consent", consent)]].concat())
            .await;
    }
    response
}

/// Sends a form that must be accepted, with consent. Returns the page that follows.
async fn save(admin: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    let response = send_with_consent(admin, path, fields).await;
    let next = response.headers().get(LOCATION).cloned();
    let Some(next) = next else {
        panic!("{path}: {:?}", response.text().await);
    };
    let next = next.to_str().expect("read the location");
    admin.page(next).await.1.replace("&#x2f;", "/")
}

/// What a person reads on a page.
fn words(page: &str) -> String {
    let mut parts = page.split('<');
    let first = parts.next().into_iter();
    let texts = first.chain(parts.filter_map(|part| Some(part.split_once('>')?.1)));
    texts
        .collect::<String>()
        .replace("&#x2f;", "/")
        .replace("&amp;", "&")
}

async fn read(browser: &mut TestBrowser, path: &str) -> String {
    words(&browser.page(path).await.1)
}

#[track_caller]
fn assert_has(page: &str, parts: &[&str]) {
    for part in parts {
        assert!(page.contains(part), "{part:?} is not in {page}");
    }
}

/// Sends a form that must be refused. Returns its page.
async fn refused(admin: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    let response = admin.form(path, fields).await;
    assert!(response.status().is_client_error(), "{path}: {response:?}");
    let page = response.text().await.expect("read the page");
    page.replace("&#x2f;", "/")
}

/// Lets only this group into the wiki, on the page of its rule.
async fn set_rule_on_page(admin: &mut TestBrowser, group: &str) {
    let fields = [("door", WIKI), ("place", WIKI), ("groups", group)];
    save(admin, "/admin/access/rule", &fields).await;
}
