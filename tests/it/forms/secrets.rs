//! Secrets: the page that shows a new secret can be loaded again for five minutes, and its form makes no second one.

use std::path::Path;

use regex_lite::Regex;
use serde_json::Value;

use super::{ADA, FilledForm, ROOT, admin, location, text};
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::hidden_fields;
use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode};

const TOKENS: &str = "/account/tokens";
const GONE: &str = "shown for five minutes only";

fn find_secrets(page: &str) -> Vec<String> {
    let pattern = r#"id="(?:new-token|new-secret|new-link[-0-9]*)">([^<]+)"#;
    let pattern = Regex::new(pattern).expect("compile the pattern");
    let found = pattern.captures_iter(page);
    found.map(|groups| groups[1].to_owned()).collect()
}

async fn token_form(browser: &mut TestBrowser) -> FilledForm {
    let form = FilledForm::open(browser, TOKENS, TOKENS).await;
    form.with("name", "ci").with("scope_profile", "yes")
}

async fn count_tokens(node: &TestNode) -> usize {
    let printed = node.done(&["token", "list", ADA, "--json"]).await;
    let tokens: Vec<Value> = serde_json::from_str(&printed).expect("parse the tokens");
    tokens.len()
}

/// Sends a form to one node, and checks who sees its secrets at the others, and for how long. Returns the secrets.
async fn check_reloads(
    cluster: &TestCluster,
    browser: &mut TestBrowser,
    email: &str,
    form: &FilledForm,
) -> Vec<String> {
    let url = location(&form.send(browser).await);
    let mut browser = browser.moved_to(&cluster.nodes[1]);
    let secrets = find_secrets(&browser.page(&url).await.1);
    assert!(!secrets.is_empty(), "{url}");
    assert!(secrets.iter().all(|secret| !url.contains(secret)));

    let mut browser = browser.moved_to(&cluster.nodes[2]);
    assert_eq!(location(&form.send(&mut browser).await), url);
    assert_eq!(find_secrets(&browser.page(&url).await.1), secrets);

    let other_session = cluster.nodes[1].person_again(email).await;
    let mut app = browser.clone();
    app.cookies.retain(|(name, _)| name != "sojourn-own");
    for mut stranger in [other_session, app, cluster.nodes[1].visitor()] {
        assert!(find_secrets(&stranger.page(&url).await.1).is_empty());
    }

    cluster.pass(290_000);
    assert_eq!(find_secrets(&browser.page(&url).await.1), secrets);
    cluster.pass(20_000);
    assert_eq!(location(&form.send(&mut browser).await), url);
    let (_, page) = browser.page(&url).await;
    assert!(page.contains(GONE), "{page}");
    assert!(find_secrets(&page).is_empty());
    secrets
}

#[tokio::test]
async fn reload_makes_no_second_token() {
    let cluster = TestCluster::start(3).await;
    let mut ada = cluster.nodes[0].approved(ADA).await;
    let form = token_form(&mut ada).await;
    check_reloads(&cluster, &mut ada, ADA, &form).await;
    assert_eq!(count_tokens(&cluster.nodes[0]).await, 1);
}

#[tokio::test]
async fn reload_keeps_a_hundred_invitation_links() {
    let cluster = TestCluster::start(3).await;
    let node = &cluster.nodes[0];
    let mut root = admin(node).await;
    let emails: Vec<String> = (0..100)
        .map(|number| format!("guest{number}@example.com"))
        .collect();
    let form = FilledForm::open(&mut root, "/admin/invite", "/admin/invite").await;
    let form = form.with("email", &emails.join("\n"));
    let links = check_reloads(&cluster, &mut root, ROOT, &form).await;
    assert_eq!(links.len(), emails.len());

    let path = links[0].replace("&#x2f;", "/");
    let path = &path[path.find("/verify/").expect("find the path")..];
    assert_eq!(node.visitor().page(path).await.0, 200);
}

#[tokio::test]
async fn reload_keeps_the_password_of_an_app() {
    let cluster = TestCluster::start(3).await;
    let mut root = admin(&cluster.nodes[0]).await;
    let form = FilledForm::open(&mut root, "/admin/apps/new", "/admin/apps/new").await;
    let form = form.with("kind", "redis").with("title", "Shop");
    check_reloads(&cluster, &mut root, ROOT, &form).await;
}

#[tokio::test]
async fn reload_keeps_a_password_link() {
    let cluster = TestCluster::start(3).await;
    let node = &cluster.nodes[0];
    let mut root = admin(node).await;
    node.add_account(ADA).await;
    let account = node.account(ADA).await;
    let id = account["id"].as_str().expect("read the id");
    let page = format!("/admin/users?id={id}");
    let form = FilledForm::open(&mut root, &page, "/admin/users/recover").await;
    check_reloads(&cluster, &mut root, ROOT, &form).await;
}

#[tokio::test]
async fn new_page_or_other_values_make_another_token() {
    let node = TestNode::start().await;
    let mut ada = node.approved(ADA).await;
    let form = token_form(&mut ada).await;
    form.send(&mut ada).await;
    form.with("expires", "30").send(&mut ada).await;
    token_form(&mut ada).await.send(&mut ada).await;
    assert_eq!(count_tokens(&node).await, 3);
}

#[tokio::test]
async fn form_works_again_after_its_token_was_revoked() {
    let node = TestNode::start().await;
    let mut ada = node.approved(ADA).await;
    let form = token_form(&mut ada).await;
    let url = location(&form.send(&mut ada).await);
    let (_, page) = ada.page(&url).await;
    let pattern = Regex::new(r#"/account/tokens/[^/"]+/end"#).expect("compile the pattern");
    let unescaped = page.replace("&#x2f;", "/");
    let action = pattern.find(&unescaped).expect("find the form").as_str();
    let stamp = &hidden_fields(&unescaped, action)["sojourn_stamp"];
    ada.form(action, &[("sojourn_stamp", stamp.as_str())]).await;
    assert_eq!(count_tokens(&node).await, 0);

    let url = location(&form.send(&mut ada).await);
    let secrets = find_secrets(&ada.page(&url).await.1);
    assert_eq!(secrets.len(), 1);
    assert_ne!(secrets, find_secrets(&page));
    assert_eq!(count_tokens(&node).await, 1);
}

#[tokio::test]
async fn form_before_a_step_up_is_not_repeated() {
    let node = TestNode::start().await;
    let mut ada = node.approved(ADA).await;
    let form = token_form(&mut ada).await;
    node.pass(601);
    let question = text(form.send(&mut ada).await).await;
    let answer = FilledForm::find(&question, "/account/confirm").with("password", PASSWORD);
    let url = location(&answer.send(&mut ada).await);
    assert_eq!(find_secrets(&ada.page(&url).await.1).len(), 1);

    assert_eq!(location(&form.send(&mut ada).await), url);
    assert_eq!(count_tokens(&node).await, 1);
}

#[tokio::test]
async fn recovery_codes_follow_their_renewed_session() {
    let node = TestNode::start().await;
    let mut ada = node.approved(ADA).await;
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let form = FilledForm::open(&mut ada, "/account/security", "/account/security/codes").await;
    let url = location(&form.send(&mut ada).await);
    let (_, page) = ada.page(&url).await;
    assert!(page.contains("id=\"recovery-codes\""), "{page}");
    assert_eq!(ada.page(&url).await.1, page);

    node.pass(301);
    let (_, page) = ada.page(&url).await;
    assert!(page.contains("Create new ones if you did not"), "{page}");
}

/// Whether any file below this folder contains the text.
fn is_in_files(folder: &Path, text: &str) -> bool {
    let mut entries = std::fs::read_dir(folder).expect("list the folder");
    entries.any(|entry| {
        let path = entry.expect("read an entry").path();
        if path.is_dir() {
            return is_in_files(&path, text);
        }
        // the control socket cannot be read
        let bytes = std::fs::read(path).unwrap_or_default();
        memchr::memmem::find(&bytes, text.as_bytes()).is_some()
    })
}

#[tokio::test]
async fn kept_page_is_stored_encrypted() {
    let node = TestNode::start().await;
    let mut ada = node.approved(ADA).await;
    let url = location(&token_form(&mut ada).await.send(&mut ada).await);
    let token = find_secrets(&ada.page(&url).await.1).remove(0);
    assert!(is_in_files(&node.data(), &url), "the log has the entries");
    assert!(!is_in_files(&node.data(), &token));
}
