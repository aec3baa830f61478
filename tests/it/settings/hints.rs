//! Hints: the commands that messages about access suggest change the intended app, and no other.

use super::*;
use crate::fixtures::settings::{WIKI, json_of};
use crate::machines::Machine;

const STAFF: &str = "staff@example.com";
const APPS: [&str; 3] = ["git", "files", "wiki"];

/// `git` shares its host with `files`.
async fn node_with_apps() -> TestNode {
    let node = TestNode::with(&[PROXY]).await;
    node.add_account(STAFF).await;
    for command in [
        "user groups staff@example.com staff",
        "app add files --url https://tools.example.com/files",
        "app add git --callback https://tools.example.com/git/callback --allow staff",
        "app add wiki --url https://wiki.example.com",
    ] {
        run(&node, command).await;
    }
    node
}

/// The arguments of each command in a message, except for an undo.
fn suggested(message: &str) -> Vec<&str> {
    let quoted = message.split('`').skip(1).step_by(2);
    let commands = quoted.filter_map(|it| it.strip_prefix("sojourn "));
    commands
        .filter(|it| !it.starts_with("settings undo"))
        .collect()
}

/// The message of `settings check` for the member of `staff`.
async fn explain(node: &TestNode, page: &str) -> String {
    let check = json_of(node, &["settings", "check", page, "--user", STAFF]).await;
    check["message"].as_str().expect("find the message").into()
}

#[tokio::test(flavor = "multi_thread")]
async fn first_command_of_each_denial_ends_it() {
    let node = node_with_apps().await;
    for command in [
        "app add pay --url https://wiki.example.com/pay --allow hr",
        "app remove pay",
        "app close git",
    ] {
        run(&node, command).await;
    }
    for (page, reason, cause) in [
        (
            "other.example.com:8443/a",
            "no_rule_for_host",
            "--url https://other.example.com:8443 ",
        ),
        ("tools.example.com/static", "no_rule_for_path", "whole_host"),
        (
            "wiki/pay",
            "closed",
            "the rule for wiki.example.com/pay is closed",
        ),
        ("git", "closed", "the app git is closed"),
    ] {
        assert_eq!(reasons(&node, STAFF, [page]).await, [reason]);
        let message = explain(&node, page).await;
        assert_has(&message, &[cause]);
        run(&node, suggested(&message)[0]).await;
        run(&node, &format!("settings check {page} --user {STAFF}")).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn check_names_the_source_of_a_condition() {
    let node = node_with_apps().await;
    run(&node, "settings allow *.example.com --everyone --factor 2").await;
    let source = "the condition factor comes from *.example.com";
    for place in APPS {
        assert_has(&explain(&node, place).await, &[source]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn check_says_that_no_app_is_at_a_host() {
    const HOST: &str = "wiki.exmaple.com";
    let node = node_with_apps().await;
    run(&node, &format!("settings allow {HOST} --groups staff")).await;
    let message = explain(&node, HOST).await;
    assert_has(
        &message,
        &["no app is at wiki.exmaple.com", "cannot return"],
    );
    run(&node, suggested(&message)[0]).await;
    assert!(!explain(&node, HOST).await.contains("no app"));
    assert_eq!(reasons(&node, STAFF, [HOST]).await, ["member"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn check_says_where_users_cannot_return() {
    let node = node_with_apps().await;
    run(&node, "settings allow *.example.net --everyone").await;
    let client = "app add chat --callback https://chat.example.net/back --allow staff";
    run(&node, client).await;
    let pages = ["https://ci.example.net/", "https://chat.example.net/"];
    for page in pages {
        let message = explain(&node, page).await;
        assert_has(&message, &["cannot return", "web.redirect_domains"]);
    }
    run(&node, "settings set web.redirect_domains=.example.net").await;
    for page in pages {
        assert!(!explain(&node, page).await.contains("cannot return"));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn hint_for_machine_keeps_users_and_conditions() {
    let node = node_with_apps().await;
    run(
        &node,
        "settings allow *.example.com --groups staff --factor 2",
    )
    .await;
    let billing = Machine::add(&node, "billing").await;
    let before = reasons(&node, STAFF, APPS).await;
    let (_, refusal) = billing.ask(&node, &[("audience", WIKI)]).await;
    let description = refusal["error_description"].as_str().unwrap_or_default();
    let [command] = suggested(description)[..] else {
        panic!("{refusal}");
    };
    run(
        &node,
        &command
            .replace("APP", "wiki")
            .replace("MACHINES", "billing"),
    )
    .await;
    assert_eq!(reasons(&node, STAFF, APPS).await, before);
    run(&node, "settings check wiki.example.com --client billing").await;
    let other = [
        "settings",
        "check",
        "tools.example.com/files",
        "--client",
        "billing",
    ];
    assert_eq!(json_of(&node, &other).await["allowed"], false);
}
