//! Side effects: a change of one app or one host opens no other.

use super::*;

const STAFF: &str = "staff@example.com";
const WILDCARD: &str = "settings allow *.x.org --groups admins";
const ADD_WIKI: &str = "app add wiki --url https://t.x.org/wiki";
const ADD_GIT: &str = "app add git --callback https://t.x.org/git/callback --allow staff";
const APPLY: &str = "settings apply new.toml";
const REPLACE: &str = "settings apply new.toml --replace";

/// A node on which `new.toml` has this text.
async fn node_with(file: &str, commands: &[&str]) -> TestNode {
    let node = TestNode::with(&[PROXY]).await;
    node.add_account(STAFF).await;
    node.write_file("new.toml", file);
    run(&node, "user groups staff@example.com staff").await;
    for command in commands {
        run(&node, command).await;
    }
    node
}

async fn is_closed(node: &TestNode, target: &str) -> bool {
    let check = ["settings", "check", target, "--user", STAFF];
    node.run_with(&check, "").await.out.starts_with("denied")
}

#[tokio::test(flavor = "multi_thread")]
async fn replace_restricts_the_host_of_a_kept_client() {
    let file = "access = [{ host = 't.x.org', groups = ['admins'] }]";
    let node = node_with(file, &[ADD_GIT, REPLACE]).await;
    assert!(is_closed(&node, "git").await && is_closed(&node, "t.x.org").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn replace_gives_a_kept_client_a_neighbour() {
    let add = ADD_GIT.replace("staff", "admins");
    let node = node_with("apps.wiki.url = 'https://t.x.org/wiki'", &[&add]).await;
    for _ in 0..2 {
        run(&node, REPLACE).await;
        assert!(is_closed(&node, "t.x.org").await && is_closed(&node, "wiki").await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn client_that_is_left_alone_opens_no_host() {
    let file = "access = [{ host = '*.x.org', groups = ['admins'] }]";
    let unset = ["app remove wiki", "settings unset access.t.x.org/wiki"];
    for commands in [&[REPLACE][..], &["settings undo ADDED"], &unset] {
        let node = node_with(file, &[WILDCARD, ADD_WIKI]).await;
        let added = json_of(&node, &["settings", "show"]).await["revision"].to_string();
        run(&node, ADD_GIT).await;
        for command in commands {
            run(&node, &command.replace("ADDED", &added)).await;
        }
        assert!(is_closed(&node, "t.x.org/wiki").await, "{commands:?}");
        assert!(!is_closed(&node, "git").await, "{commands:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_for_one_host_opens_nothing_else_of_a_client() {
    let add = "app add chat --callback https://a.x.org/cb --callback https://b.x.org/cb --device --allow admins";
    let node = node_with("access = [{ host = 'a.x.org' }]", &[add]).await;
    for command in [
        APPLY,
        "settings unset access.a.x.org",
        "settings allow a.x.org --public",
        "group allow staff a.x.org",
    ] {
        run(&node, command).await;
        assert!(!is_closed(&node, "a.x.org").await, "{command}");
        assert!(is_closed(&node, "b.x.org").await, "{command}");
        assert!(is_closed(&node, "chat").await, "{command}");
        run(&node, "settings undo").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn file_opens_no_app_that_it_does_not_know() {
    let file = "[apps.ci]\nurl = 'https://t.x.org/ci'\ngroups = ['admins']\n";
    let node = node_with(file, &[APPLY, ADD_WIKI]).await;
    node.write_file("new.toml", file.replace("admins", "staff"));
    let message = node.refused(&["settings", "apply", "new.toml"]).await;
    assert_has(&message, &["who may enter the app wiki"]);
    run(&node, "app set wiki --allow admins").await;
    run(&node, APPLY).await;
    assert!(is_closed(&node, "wiki").await && !is_closed(&node, "ci").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn file_takes_no_mfa_from_a_client_that_it_does_not_know() {
    let file = "[apps.site]\nurl = 'https://t.x.org'\nfactor = 2\n";
    let node = node_with(file, &[APPLY, ADD_GIT]).await;
    node.write_file("new.toml", file.replace('2', "1"));
    for command in [APPLY, REPLACE] {
        let message = node.refused(&command.split(' ').collect::<Vec<_>>()).await;
        assert_has(&message, &["would also open app:git"]);
    }
    run(&node, "app set git --factor 2").await;
    run(&node, APPLY).await;
    assert!(is_closed(&node, "git").await && !is_closed(&node, "site").await);
}

const NESTED: &str = "access = [
    { host = '*.x.org' },
    { host = '*.x.org', path = '/admin', groups = ['staff'] },
    { host = '*.x.org', path = '/admin/keys', groups = ['root'] },
]
apps.wiki.url = 'https://w.x.org'
";
const KEYS: &str = "w.x.org/admin/keys";

#[tokio::test(flavor = "multi_thread")]
async fn longer_wildcard_rule_reaches_app_with_groups() {
    let by_command = node_with(NESTED, &[APPLY, "app set wiki --allow staff"]).await;
    let by_file = node_with(&format!("{NESTED}apps.wiki.groups = ['staff']"), &[APPLY]).await;
    for node in [by_command, by_file] {
        assert!(is_closed(&node, KEYS).await && !is_closed(&node, "w.x.org/admin").await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn client_follows_restrictions_of_app_around_it() {
    for (command, groups) in [
        ("group disallow temps portal", &["hr", "staff"][..]),
        ("app set portal --allow staff", &["staff"]),
        ("app set portal --allow ops,staff", &["staff"]),
        ("group allow ops portal", &["hr", "staff", "temps"]),
    ] {
        let node = TestNode::with(&[]).await;
        run(
            &node,
            "app add portal --url https://a.org --allow hr,staff,temps",
        )
        .await;
        run(&node, "app add rota --callback https://a.org/rota/cb").await;
        run(&node, command).await;
        let rota = json_of(&node, &["app", "show", "rota"]).await;
        assert_eq!(rota["groups"], json!(groups), "{command}");
        let said = warnings_of(&node, "app set portal --factor 2").await;
        assert!(!said.contains("keeps factor"), "{command}: {said}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_condition_admits_nobody_new() {
    for admitted in ["public = true", "groups = ['admins']"] {
        let file = format!(
            "[apps.wiki]\nurl = 'https://t.x.org/wiki'\n\
             [[access]]\nhost = '*.x.org'\npath = '/admin'\n{admitted}\n\
             [[access]]\nhost = 't.x.org'\nmethods = ['GET', 'POST']\ngroups = ['staff']\n"
        );
        let node = TestNode::with_file(&file, &[]).await;
        let command = ["app", "set", "wiki", "--factor", "2"];
        assert_has(
            &node.refused(&command).await,
            &["would also open", "t.x.org/admin"],
        );
        run(&node, "settings allow t.x.org --groups staff").await;
        node.done(&command).await;
        let check = json_of(&node, &["settings", "check", "t.x.org/admin"]).await;
        assert_eq!(check["allowed"], false);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_condition_may_relax_an_inherited_one() {
    let file = "[apps.wiki]\nurl = 'https://t.x.org'\n\
                [[access]]\nhost = '*.x.org'\nmax_age = '15m'\nnetworks = ['10.1.0.0/16']\n";
    let node = TestNode::with_file(file, &[]).await;
    run(&node, "app set wiki --max-age 1h").await;
    run(&node, "app set wiki --networks 10.0.0.0/8").await;
    let rules = run(&node, "settings show").await;
    assert_has(&rules, &["1h", "10.0.0.0/8"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn new_group_lifts_no_condition() {
    let node = TestNode::with_file("", &[]).await;
    run(
        &node,
        "app add wiki --url https://t.x.org/wiki --allow-everyone",
    )
    .await;
    run(&node, "settings allow t.x.org --everyone --factor 2").await;
    let command = ["group", "allow", "admins", "*.x.org/admin"];
    assert_has(
        &node.refused(&command).await,
        &["would also open t.x.org/admin", "a rule of its own"],
    );
    run(
        &node,
        "settings allow t.x.org/admin --groups admins --factor 2",
    )
    .await;
    node.done(&command).await;
    let check = json_of(&node, &["settings", "check", "t.x.org/admin"]).await;
    assert_eq!(
        check["rules"][0]["options"]["second_factor"], true,
        "{check}"
    );
}
