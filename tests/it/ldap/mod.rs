//! LDAP: people from a directory sign in, and lose access when it disables them.
//!
//! Most tests use the `server` in this process. `real` and `dialects` use real ones (`programs`).

mod confirmation;
mod console;
mod dialects;
mod entries;
mod leavers;
mod linking;
mod passwords;
pub mod programs;
mod random;
mod real;
pub mod responses;
pub mod server;
mod sign_in;
mod sites;
mod sync;

use reqwest::StatusCode;
use serde_json::Value;
use sojourn_control::protocol::LdapReport;
use sojourn_control::{ControlResponse, LdapRequest};
use sojourn_store::jobs::Job;

use crate::harness::{TestBrowser, TestNode, eventually};
use server::{BASE, READER, READER_PASSWORD, TestDirectory, password_of};

const ADA: &str = "ada@example.com";
const SETTINGS: [(&str, &str); 2] = [
    ("public_url", "http://localhost:3000"),
    ("web.trusted_proxies", "127.0.0.0/8"),
];

/// The table of the directory `corp`. More lines may follow.
pub fn table(urls: &[&str]) -> String {
    format!(
        "[providers.corp]\nkind = 'ldap'\nurls = {urls:?}\nallow_plaintext = true\nbind_dn = '{READER}'\n\
         bind_password = \"{READER_PASSWORD}\"\nbase_dn = '{BASE}'\ntrust_email = true\n"
    )
}

/// Applies settings with a directory on the leader, and runs its sync.
pub async fn connect(node: &TestNode, toml: &str) {
    let file = node.write_file("directory.toml", toml);
    node.done(&["settings", "apply", &file]).await;
    node.run_job(Job::LdapSync).await;
}

/// A node that has synced a directory with these people.
pub async fn site(names: &[&str]) -> (TestNode, TestDirectory) {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(names).await;
    connect(&node, &table(&[&directory.url])).await;
    (node, directory)
}

async fn try_sync(node: &TestNode, is_confirmed: bool) -> Result<LdapReport, String> {
    match node.ask(LdapRequest::Sync { is_confirmed }).await? {
        ControlResponse::Ldap(report) => Ok(report),
        other => panic!("the node sent no report: {other:?}"),
    }
}

async fn sync(node: &TestNode) -> LdapReport {
    try_sync(node, false).await.expect("sync")
}

/// What a sync changes, such as `disable ada@example.com`.
pub async fn sync_changes(node: &TestNode) -> Vec<String> {
    let changes = sync(node).await.changes.into_iter();
    changes
        .filter(|it| !it.is_held)
        .map(|it| format!("{} {}", it.action.name(), it.email))
        .collect()
}

/// The actions of the directory in the audit log, the oldest first.
async fn events(node: &TestNode) -> Vec<String> {
    let printed = node.done(&["activity", "--after", "0", "--json"]).await;
    let values = serde_json::Deserializer::from_str(&printed).into_iter::<Value>();
    let events = values.flat_map(|value| match value.expect("parse an event") {
        Value::Array(events) => events,
        event => vec![event],
    });
    let own = events.filter(|event| event["way"] == "directory");
    own.filter_map(|event| Some(event["action"].as_str()?.to_owned()))
        .collect()
}

async fn accepts(node: &TestNode, login: &str, password: &str) -> bool {
    let status = node.visitor().sign_in(login, password).await.status();
    assert!(matches!(status.as_u16(), 200 | 401), "{status}");
    status == StatusCode::OK
}

/// Signs in with the user name and the password from the directory.
async fn signed_in(node: &TestNode, name: &str) -> TestBrowser {
    let mut browser = node.visitor();
    let response = browser.sign_in(name, &password_of(name)).await;
    assert_eq!(response.status(), StatusCode::OK, "{name}");
    browser
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in {text}");
    }
}
