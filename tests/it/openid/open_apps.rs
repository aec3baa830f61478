//! Open apps: pages, commands and the API name the apps that are not told of a sign-out.

use reqwest::Method;
use reqwest::header::LOCATION;
use serde_json::json;
use sojourn_control::protocol::OauthDetails;
use sojourn_store::jobs::Job;

use super::node;
use crate::fixtures::openid::ADA;
use crate::fixtures::openid::client::{CALLBACK, TestApp};
use crate::fixtures::openid::server::start_server;
use crate::harness::{TestBrowser, TestNode, body};

const ROOT: &str = "root@example.com";
const WARNING: &str = "may still be signed in to";

/// Ada has opened `ledger`, and `chat`, which has a logout URL. Only the admin has opened `shop`.
/// Returns the node, the admin and Ada's id.
async fn site() -> (TestNode, TestBrowser, String) {
    let node = node().await;
    node.add_account(ROOT).await;
    node.done(&["user", "admin", ROOT]).await;
    let mut root = node.person_again(ROOT).await;
    let server = start_server(|_| (200, json!({}))).await;
    let notified = OauthDetails {
        logout_url: format!("{server}/logout"),
        ..OauthDetails::default()
    };
    let mut ada = node.visitor();
    TestApp::with(&node, "chat", notified)
        .await
        .sign_in(&mut ada)
        .await;
    TestApp::add(&node, "ledger").await.sign_in(&mut ada).await;
    TestApp::add(&node, "shop").await.sign_in(&mut root).await;
    node.run_job(Job::AuditWrites).await;
    let account = node.account(ADA).await;
    let id = account["id"].as_str().expect("read the id").to_owned();
    (node, root, id)
}

/// The page at which the browser ends.
async fn submit(root: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    let response = root.form(path, fields).await;
    if let Some(target) = response.headers().get(LOCATION) {
        return root.page(target.to_str().expect("read the header")).await.1;
    }
    assert!(response.status().is_success());
    response.text().await.expect("read the page")
}

#[track_caller]
fn assert_warns(page: &str) {
    assert!(page.contains(&format!("{WARNING} ledger. ")), "{page}");
    assert!(!page.contains("everywhere"), "{page}");
}

#[tokio::test]
async fn questions_and_results_name_open_apps() {
    let (node, mut root, id) = site().await;
    for action in ["end-sessions", "disable", "delete"] {
        let path = format!("/admin/users/{action}");
        assert_warns(&root.page(&format!("{path}?id={id}")).await.1);
        let fields = [("id", id.as_str()), ("from", "account")];
        assert_warns(&submit(&mut root, &path, &fields).await);
        // removes the grants, which the app's session outlives
        node.run_job(Job::Logouts).await;
    }
    let (_, list) = root.page("/admin/people?open=unknown,chat").await;
    assert!(!list.contains(WARNING));
}

#[tokio::test]
async fn changes_of_several_people_name_open_apps() {
    let (_node, mut root, id) = site().await;
    for action in ["end-sessions", "disable"] {
        let mut fields = vec![("do", action), ("id[]", id.as_str())];
        assert_warns(&submit(&mut root, "/admin/people/ask", &fields).await);
        assert_warns(&submit(&mut root, "/admin/people/change", &fields).await);
        // after a refusal, the result has a page of its own
        fields.push(("id[]", "gone"));
        assert_warns(&submit(&mut root, "/admin/people/change", &fields).await);
    }
}

#[tokio::test]
async fn page_of_disabled_account_names_open_apps() {
    let (node, mut root, id) = site().await;
    let path = format!("/admin/users?id={id}");
    let (_, page) = root.page(&path).await;
    assert!(!page.contains(WARNING));
    assert_eq!(page.matches("/admin/users/end-sessions").count(), 1);
    node.done(&["user", "disable", ADA]).await;
    node.run_job(Job::Logouts).await;
    assert_warns(&root.page(&path).await.1);
    assert_eq!(node.account(ADA).await["open_apps"], json!(["ledger"]));
}

#[tokio::test]
async fn commands_name_open_apps() {
    let (node, ..) = site().await;
    assert!(node.account(ADA).await["open_apps"].is_null());
    for command in [
        &["session", "revoke", "--user", ADA][..],
        &["user", "reset-factors", ADA],
        &["user", "set", ADA, "--until", "2099-01-01"],
        &["user", "disable", ADA],
        &["user", "show", ADA],
        &["user", "delete", ADA, "--yes"],
    ] {
        let output = node.done(command).await;
        assert!(output.contains(&format!("{WARNING} ledger\n")), "{output}");
        node.run_job(Job::Logouts).await;
    }
}

#[tokio::test]
async fn api_names_open_apps() {
    let (node, _, id) = site().await;
    let token = node
        .done(&["token", "add", ROOT, "--name", "hr", "--scope", "admin"])
        .await;
    for (method, action, apps) in [
        (Method::GET, "", json!(null)),
        (Method::POST, "/end-sessions", json!(["ledger"])),
        (Method::POST, "/disable", json!(["ledger"])),
        (Method::GET, "", json!(["ledger"])),
        (Method::POST, "/enable", json!(null)),
    ] {
        let request = node
            .visitor()
            .request(method, &format!("/api/v1/users/{id}{action}"));
        let response = request
            .bearer_auth(token.trim())
            .send()
            .await
            .expect("send the request");
        assert!(response.status().is_success(), "{action}");
        assert_eq!(body(response).await["open_apps"], apps, "{action}");
    }
    let send = async |method, fields| {
        let request = node
            .visitor()
            .request(method, &format!("/api/v1/users/{id}"));
        let request = request.bearer_auth(token.trim()).json(&fields);
        request.send().await.expect("send the request")
    };
    let expiring = send(Method::PATCH, json!({"expires_at": "2099-01-01"})).await;
    assert_eq!(body(expiring).await["open_apps"], json!(["ledger"]));
    let deleted = send(Method::DELETE, json!({})).await;
    assert_eq!(deleted.headers()["sojourn-open-apps"], "ledger");
}

#[tokio::test]
async fn sync_names_open_apps() {
    let (node, directory) = crate::fixtures::ldap::site(&["ada", "bob", "cy"]).await;
    // without an audit log, no app can be ruled out
    node.done(&["settings", "set", "activity.keep=1d"]).await;
    TestApp::add(&node, "ledger").await;
    assert!(!node.done(&["ldap", "sync"]).await.contains(WARNING));
    directory.data().remove("ada");
    let said = node.done(&["ldap", "sync"]).await;
    assert!(said.contains(&format!("{WARNING} ledger\n")), "{said}");
}

#[tokio::test]
async fn sync_in_the_console_names_open_apps() {
    let (node, directory) = crate::fixtures::ldap::site(&["ada", "bob", "cy"]).await;
    node.done(&["settings", "set", "activity.keep=1d"]).await;
    TestApp::add(&node, "ledger").await;
    node.add_account(ROOT).await;
    node.done(&["user", "admin", ROOT]).await;
    let mut root = node.person_again(ROOT).await;
    node.done(&["ldap", "sync"]).await;
    directory.data().remove("ada");
    assert_warns(&submit(&mut root, "/admin/directory/sync", &[]).await);
}

#[tokio::test]
async fn import_names_open_apps() {
    let (node, ..) = site().await;
    let file = format!("email,active\n{ADA},no\n");
    for is_named in [true, false] {
        let said = node.run_with(&["user", "import", "-"], &file).await.out;
        let warning = format!("{WARNING} ledger\n");
        assert_eq!(said.contains(&warning), is_named, "{said}");
    }
}

#[tokio::test]
async fn devices_and_closed_proxied_apps_are_not_named() {
    let node = TestNode::with(&[
        ("public_url", crate::fixtures::openid::PUBLIC_URL),
        ("activity.keep", "1d"),
    ])
    .await;
    node.add_account(ADA).await;
    node.done(&["app", "add", "deploy", "--native", "--device"])
        .await;
    let proxied =
        "app add wiki --url https://wiki.example.com --upstream http://127.0.0.1:1 --callback";
    let command: Vec<&str> = proxied.split(' ').chain([CALLBACK]).collect();
    node.done(&command).await;
    node.done(&["user", "disable", ADA]).await;
    assert!(node.account(ADA).await["open_apps"].is_null());
    node.done(&["settings", "allow", "wiki.example.com/pages", "--public"])
        .await;
    assert_eq!(node.account(ADA).await["open_apps"], json!(["wiki"]));
}

#[tokio::test]
async fn hints_quote_what_the_shell_would_read() {
    const OWEN: &str = "o'wen@example.com";
    let node = node().await;
    let command = ["app", "add", "a", "--for", "apache", "--callback", CALLBACK];
    let said = node.run_with(&command, "").await.err;
    let expected = format!("--logout-url '{CALLBACK}?logout=backchannel'");
    assert!(said.contains(&expected), "{said}");

    node.done(&["user", "add", OWEN]).await;
    let mut hints = vec![
        node.done(&["user", "reset-factors", OWEN]).await,
        node.refused(&["user", "add", OWEN]).await,
        node.refused(&["user", "add", OWEN, "--admin"]).await,
    ];
    node.done(&["user", "disable", OWEN]).await;
    hints.push(node.refused(&["user", "add", OWEN]).await);
    for hint in hints {
        assert!(hint.contains(r" 'o'\''wen@example.com'"), "{hint}");
    }
}

#[tokio::test]
async fn short_audit_log_rules_no_app_out() {
    for keep in ["0s", "1d"] {
        let node = TestNode::with(&[
            ("public_url", crate::fixtures::openid::PUBLIC_URL),
            ("activity.keep", keep),
        ])
        .await;
        node.add_account(ADA).await;
        TestApp::add(&node, "shop").await;
        node.done(&["user", "disable", ADA]).await;
        assert_eq!(node.account(ADA).await["open_apps"], json!(["shop"]));
    }
}

#[tokio::test]
async fn new_app_is_asked_for_its_logout_url() {
    const URL: &str = "http://127.0.0.1:1/logout";
    let (node, mut root, _) = site().await;
    let (_, page) = root.page("/admin/apps/new?kind=openid").await;
    assert!(page.contains("name=\"logout_url\""));
    for (kind, is_saved) in [("openid", true), ("machine", false)] {
        let fields = [
            ("kind", kind),
            ("title", kind),
            ("callbacks", CALLBACK),
            ("logout_url", URL),
        ];
        submit(&mut root, "/admin/apps/new", &fields).await;
        assert_eq!(
            node.done(&["app", "show", kind]).await.contains(URL),
            is_saved
        );
    }
    for (more, has_hint) in [(&["a"][..], true), (&["b", "--logout-url", URL], false)] {
        let command = [&["app", "add", "--callback", CALLBACK], more].concat();
        let output = node.run_with(&command, "").await;
        assert_eq!(output.err.contains("--logout-url"), has_hint);
    }
}
