//! Hints: the commands that messages about access suggest change the intended app, and no other.

use super::*;
use crate::machines::Machine;

const STAFF: &str = "staff@example.com";
const APPS: [&str; 3] = ["git", "files", "wiki"];

/// `git` has a rule of its own, and shares its host with `files`.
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

#[tokio::test(flavor = "multi_thread")]
async fn hints_for_client_with_own_rule_reach_it() {
    let node = node_with_apps().await;
    let warning = warnings_of(&node, "settings allow tools.example.com --groups staff").await;
    let [groups, factor] = suggested(&warning)[..] else {
        panic!("{warning}");
    };
    run(&node, factor).await;
    let expected = ["rule_needs_second_factor", "member", "no_rule"];
    assert_eq!(reasons(&node, STAFF, APPS).await, expected);
    run(&node, &groups.replace("GROUPS", "ops")).await;
    let expected = ["not_member", "member", "no_rule"];
    assert_eq!(reasons(&node, STAFF, APPS).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn refusal_of_app_name_leads_to_deciding_rule() {
    let node = node_with_apps().await;
    let refusal = node
        .refused(&["settings", "allow", "git/admin", "--everyone"])
        .await;
    let [show] = suggested(&refusal)[..] else {
        panic!("{refusal}");
    };
    let shown = run(&node, show).await;
    let rule = shown
        .lines()
        .find_map(|line| line.strip_prefix("decided by"));
    let rule = rule.expect("find the rule").trim();
    run(&node, &format!("settings allow {rule} --groups ops")).await;
    let expected = ["not_member", "no_rule", "no_rule"];
    assert_eq!(reasons(&node, STAFF, APPS).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn hint_opens_closed_host_no_further_than_before() {
    let node = node_with_apps().await;
    let warning = warnings_of(
        &node,
        "settings allow wiki.example.com/admin --groups staff",
    )
    .await;
    let [reopen] = suggested(&warning)[..] else {
        panic!("{warning}");
    };
    run(&node, reopen).await;
    let expected = ["member", "no_rule", "approved_user"];
    assert_eq!(reasons(&node, STAFF, APPS).await, expected);

    for restriction in ["--factor 2", "--allow staff"] {
        run(&node, &format!("app set wiki {restriction}")).await;
        let warning = warnings_of(&node, "settings unset access.wiki.example.com").await;
        assert_has(&warning, &["requests that match no rule are denied"]);
        assert_eq!(suggested(&warning), [""; 0], "{restriction}");
        run(&node, reopen).await;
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
