//! Replaced clients: `--replace` leaves no OIDC client more open than the file, or says so.

use super::restored::{app, start};
use super::*;

const CALLBACK: &str = "https://a.org/chat/cb";
const SECRET: &str = "secret = '0123456789abcdefghijklmn'";

fn chat(more: &str) -> String {
    format!("[apps.chat]\ncallbacks = ['{CALLBACK}']\n{more}\n")
}

/// Deploys from a checkout, so that the node's own file never has these values.
async fn deploy(node: &TestNode, file: &str) -> String {
    node.write_file("checkout.toml", file);
    warnings_of(node, "settings apply checkout.toml --replace").await
}

async fn groups_of_chat(node: &TestNode) -> serde_json::Value {
    json_of(node, &["app", "show", "chat"]).await["groups"].clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn kept_client_follows_the_app_around_it() {
    // the grants of an app with a whole host do not reach its neighbours
    for (place, after_grant) in [("a.org/chat", &["hr", "ops"][..]), ("a.org", &["hr"])] {
        let tools = |groups| app("tools", place, groups);
        let node = start(&tools(&["hr", "staff"])).await;
        run(&node, &format!("app add chat --callback {CALLBACK}")).await;
        for groups in [&["hr", "staff"][..], &["hr"]] {
            let said = deploy(&node, &tools(groups)).await;
            assert_has(&said, &["but stay with their secrets: chat"]);
            assert_eq!(groups_of_chat(&node).await, json!(groups), "{place}");
        }
        let said = deploy(&node, &tools(&["hr", "ops"])).await;
        assert_eq!(groups_of_chat(&node).await, json!(after_grant), "{place}");
        assert_eq!(said.contains("as its own"), place == "a.org", "{said}");
        deploy(&node, &app("wiki", "wiki.org", &["hr"])).await;
        assert_eq!(groups_of_chat(&node).await, json!(after_grant), "{place}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn client_of_any_file_goes_with_its_table() {
    let wiki = app("wiki", "wiki.org", &["hr"]);
    let node = start(&wiki).await;
    let has_chat = async || run(&node, "app list").await.contains("chat");
    deploy(&node, &(wiki.clone() + &chat(SECRET))).await;
    assert!(has_chat().await);
    deploy(&node, &wiki).await;
    assert!(!has_chat().await);

    run(&node, "settings undo").await;
    assert!(has_chat().await);
    deploy(&node, &wiki).await;
    assert!(!has_chat().await);

    // no file could restore this secret
    run(&node, &format!("app add chat --callback {CALLBACK}")).await;
    deploy(&node, &wiki).await;
    assert!(has_chat().await);
    deploy(&node, &(wiki.clone() + &chat(SECRET))).await;
    run(&node, "settings undo").await;
    deploy(&node, &wiki).await;
    assert!(has_chat().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn secret_may_come_from_another_file() {
    let node = start("").await;
    deploy(&node, &chat(SECRET)).await;
    deploy(&node, &chat("groups = ['hr']")).await;
    assert_eq!(groups_of_chat(&node).await, json!(["hr"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn dropped_rule_opens_no_kept_client() {
    let tools = app("tools", "a.org/chat", &["hr", "staff"]);
    let rule = "[[access]]\nhost = 'a.org'\npath = '/chat/cb'\ngroups = ['hr']\n";
    let node = start(&(tools.clone() + rule)).await;
    run(&node, &format!("app add chat --callback {CALLBACK}")).await;
    deploy(&node, &tools).await;
    assert_eq!(groups_of_chat(&node).await, json!(["hr"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn dropped_app_opens_no_client_inside_it() {
    let client = chat("native = true");
    let node = start(&(app("tools", "a.org", &["hr"]) + &client)).await;
    for _ in 0..2 {
        deploy(&node, &client).await;
        assert_eq!(groups_of_chat(&node).await, json!(["hr"]));
    }
    deploy(&node, &(app("tools", "a.org", &["ops"]) + &client)).await;
    assert_eq!(groups_of_chat(&node).await, json!(["ops"]));
    deploy(&node, &chat("native = true\ngroups = ['staff']")).await;
    assert_eq!(groups_of_chat(&node).await, json!(["staff"]));
}
