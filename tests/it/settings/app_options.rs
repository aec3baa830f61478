//! App options: MFA, networks and keys for one app reach its pages, and leave its neighbours alone.

use super::*;
use crate::fixtures::settings::{WIKI, json_of, value};

const STAFF: &str = "staff@example.com";
const MEMBER: &str = "member";
const NEEDS_FACTOR: &str = "rule_needs_second_factor";

async fn node_with(commands: &[&str]) -> TestNode {
    let node = TestNode::with(&[PROXY]).await;
    node.add_account(STAFF).await;
    run(&node, "user groups staff@example.com staff").await;
    for command in commands {
        run(&node, command).await;
    }
    node
}

async fn rules(node: &TestNode) -> String {
    run(node, "settings show access").await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn factor_reaches_the_named_app_and_inner_ones() {
    let node = node_with(&[
        "settings allow *.example.com --groups staff",
        "app add wiki --url https://wiki.example.com --allow staff",
        "app add grafana --callback https://grafana.example.com/callback --allow staff",
        "app add home --url https://tools.example.com --allow staff",
        "app add files --url https://tools.example.com/files --allow staff",
        "app add git --callback https://tools.example.com/git/callback --allow staff",
        "app add deploy --native --device --allow staff",
    ])
    .await;
    let apps = ["wiki", "grafana", "home", "files", "git", "deploy"];
    let first = rules(&node).await;
    for app in apps {
        let is_reached =
            |other| other == app || (app == "home" && ["files", "git"].contains(&other));
        let expected = apps.map(|other| {
            if is_reached(other) {
                NEEDS_FACTOR
            } else {
                MEMBER
            }
        });
        run(&node, &format!("app set {app} --factor 2")).await;
        assert_eq!(reasons(&node, STAFF, apps).await, expected, "{app}");
        assert_has(
            &run(&node, "app list").await,
            &["staff (with a second factor)"],
        );
        run(&node, "settings undo").await;
        assert_eq!(rules(&node).await, first, "{app}");
    }
    for app in apps {
        run(&node, &format!("app set {app} --factor 2")).await;
        run(&node, &format!("app set {app} --factor 1")).await;
        assert_eq!(reasons(&node, STAFF, apps).await, [MEMBER; 6], "{app}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn name_of_app_takes_conditions_in_settings_allow() {
    let node = node_with(&[
        "app add files --url https://tools.example.com/files",
        "app add git --callback https://tools.example.com/git/callback --allow staff",
    ])
    .await;
    let apps = ["git", "files"];
    run(
        &node,
        "settings allow git --groups staff --factor 2 --dry-run",
    )
    .await;
    assert_eq!(reasons(&node, STAFF, apps).await, [MEMBER, "approved_user"]);
    run(&node, "settings allow git --groups staff --factor 2").await;
    assert_eq!(
        reasons(&node, STAFF, apps).await,
        [NEEDS_FACTOR, "approved_user"]
    );
    run(&node, "settings allow git --groups staff,ops").await;
    assert_eq!(
        reasons(&node, STAFF, apps).await,
        [NEEDS_FACTOR, "approved_user"]
    );
    run(&node, "settings allow git --groups staff --factor 1").await;
    assert_eq!(reasons(&node, STAFF, apps).await, [MEMBER, "approved_user"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_change_the_rule_for_the_path() {
    let node = node_with(&[
        "app add files --url https://tools.example.com/files",
        "app add notes --url https://tools.example.com/notes",
        "app set files --factor 2",
    ])
    .await;
    for (command, groups) in [
        ("app set files --allow ops", json!(["ops"])),
        ("group allow hr files", json!(["hr", "ops"])),
        ("settings allow files --groups dev", json!(["dev"])),
    ] {
        run(&node, command).await;
        let rule = value(&node, "access.tools.example.com/files").await;
        assert_eq!(rule, json!({"groups": groups, "factor": 2}), "{command}");
        assert_eq!(reasons(&node, STAFF, ["notes"]).await, ["approved_user"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn new_app_never_exists_without_its_conditions() {
    let node = node_with(&[
        "app add git --callback https://git.example.com/callback --allow staff --factor 2",
        "app add cli --native --callback http://localhost/callback --factor 2",
        "app set git --callback https://code.example.com/callback --max-age 1h",
    ])
    .await;
    assert_eq!(
        reasons(&node, STAFF, ["git", "cli"]).await,
        [NEEDS_FACTOR; 2]
    );
    let git = json_of(&node, &["app", "show", "git"]).await;
    assert_eq!(git["options"]["max_age"], "1h");
    assert_eq!(value(&node, "access.localhost").await, json!(null));
}

#[tokio::test(flavor = "multi_thread")]
async fn proxied_client_gets_conditions_in_both_entries() {
    let node = node_with(&[
        "app add git --callback https://git.example.com/callback --url https://git.example.com \
         --upstream http://127.0.0.1:9 --allow staff",
        "settings allow app:git --groups staff",
        "app set git --factor 2",
    ])
    .await;
    let places = ["git", "git.example.com/settings"];
    assert_eq!(reasons(&node, STAFF, places).await, [NEEDS_FACTOR; 2]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn option_without_effect_is_refused_and_changes_nothing() {
    let node = node_with(&[
        "app add shop --prefix shop:",
        "app add deploy --native --device",
        "app add blog --url https://blog.example.com",
        "settings allow blog.example.com --public",
    ])
    .await;
    let first = run(&node, "settings show").await;
    for (arguments, expected) in [
        ("set shop --factor 2", "Enter its URL first"),
        ("set deploy --factor 2 --keys", "apply to forward auth"),
        ("set deploy --sign", "apply to forward auth"),
        ("set blog --factor 2", "disagree"),
        (
            "set blog --allow staff --networks office",
            "is not a network",
        ),
        (
            "set blog --allow staff --networks ::ffff:10.0.0.0/104",
            "write 10.0.0.0/8",
        ),
        (
            "set blog --allow staff --clients nobody",
            "no such service account",
        ),
        ("set blog --allow staff --exempt keys", "unknown value"),
    ] {
        let command = format!("app {arguments}");
        let message = node.refused(&command.split(' ').collect::<Vec<_>>()).await;
        assert!(message.contains(expected), "{arguments}: {message}");
        assert_eq!(run(&node, "settings show").await, first, "{arguments}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_for_another_port_does_not_open_the_app() {
    let node = node_with(&[
        "app add git --url https://git.example.com --allow staff",
        "app add grafana --callback https://grafana.example.com:8443/callback --allow staff",
    ])
    .await;
    let first = run(&node, "settings show").await;
    for target in [
        "git.example.com:9100",
        "GET http://git.example.com:9100/metrics",
        "grafana.example.com:443",
        "git:9100",
    ] {
        let command = ["settings", "allow", target, "--public"];
        assert_has(&node.refused(&command).await, &["rules ignore ports"]);
    }
    for command in [
        "group allow hr git.example.com:9100",
        "group disallow staff git.example.com:9100",
        r#"settings set access.git.example.com:9100={"public":true}"#,
        r#"settings set access."git.example.com:9100"={"public":true}"#,
        "settings unset access.git.example.com:9100/admin",
    ] {
        let command: Vec<&str> = command.split(' ').collect();
        assert_has(&node.refused(&command).await, &["rules ignore ports"]);
    }
    assert_eq!(run(&node, "settings show").await, first);
    node.allow_everyone("git.example.com:443/help").await;
    node.allow_everyone("https://grafana.example.com:8443/help")
        .await;
    node.allow_everyone("other.example.com:9100").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn page_of_app_requires_mfa_in_one_save() {
    let node = node_with(&["app add wiki --url https://wiki.example.com --allow staff"]).await;
    let mut admin = admin(&node).await;
    let path = "/admin/app/access";
    let shown = [
        ("name", "wiki"),
        ("options", "yes"),
        ("who", "only"),
        ("group[]", "staff"),
    ];
    let ticked = [&shown[..], &[("factor", "yes")]].concat();
    save(&mut admin, path, &ticked).await;
    assert_eq!(reasons(&node, STAFF, ["wiki"]).await, [NEEDS_FACTOR]);
    let page = admin.page("/admin/app?name=wiki&tab=access").await.1;
    assert_has(
        &page,
        &[r#"name="factor" type="checkbox" value="yes" checked"#],
    );
    for path in ["/admin/apps", "/admin/groups", "/admin/group?name=staff"] {
        assert_has(&read(&mut admin, path).await, &["(with a second factor)"]);
    }
    let id = node.account(STAFF).await["id"].clone();
    let person = format!("/admin/users?id={}", id.as_str().expect("find the id"));
    assert_has(
        &read(&mut admin, &person).await,
        &["No access", "Needs a second factor"],
    );

    let wrong = [&ticked[..], &[("networks", "office"), ("keys", "yes")]].concat();
    let page = refused(&mut admin, path, &wrong).await;
    assert_has(&page, &["access-networks-error", r#"value="office""#]);
    // a form without the boxes keeps the conditions
    save(
        &mut admin,
        path,
        &[("name", "wiki"), ("groups", "staff, ops")],
    )
    .await;
    let rule = json!({"groups": ["ops", "staff"], "factor": 2});
    assert_eq!(value(&node, "access.wiki.example.com").await, rule);

    let question = admin
        .form(path, &shown)
        .await
        .text()
        .await
        .expect("read the page");
    assert!(find_consent(&question).is_some(), "{question}");
    assert_eq!(value(&node, "access.wiki.example.com").await, rule);
    save(&mut admin, path, &shown).await;
    assert_has(&read(&mut admin, &person).await, &["As a member of staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn stale_page_takes_no_condition_away() {
    let node = node_with(&["app add wiki --url https://wiki.example.com"]).await;
    let mut admin = admin(&node).await;
    let revision = json_of(&node, &["settings", "show"]).await["revision"].to_string();
    run(&node, "app set wiki --factor 2").await;
    let fields = [
        ("name", "wiki"),
        ("options", "yes"),
        ("who", "everyone"),
        ("revision", &revision),
    ];
    refused(&mut admin, "/admin/app/access", &fields).await;
    assert_eq!(reasons(&node, STAFF, ["wiki"]).await, [NEEDS_FACTOR]);
}

#[tokio::test(flavor = "multi_thread")]
async fn client_with_url_gets_conditions_at_that_host() {
    let node = node_with(&[
        "app add api --url https://api.example.com --device --allow staff --factor 2",
        "app add tools --url https://tools.example.com --allow staff,ops",
        "app add git --callback https://tools.example.com/callback --allow staff --factor 2",
    ])
    .await;
    let places = [
        "api",
        "api.example.com/orders",
        "git",
        "tools.example.com/other",
    ];
    let expected = [NEEDS_FACTOR, NEEDS_FACTOR, NEEDS_FACTOR, MEMBER];
    assert_eq!(reasons(&node, STAFF, places).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn groups_leave_rules_of_other_paths_alone() {
    let node = node_with(&[
        "settings allow a.example.com --groups admins",
        "settings allow a.example.com/home --groups staff",
        "app add home --url https://a.example.com/home",
        "group allow guests home",
        "settings allow b.example.com --groups staff",
        "settings allow b.example.com/internal --groups admins",
        "app add wiki --url https://b.example.com/internal/wiki --allow admins",
        "app set wiki --allow staff",
    ])
    .await;
    for (rule, groups) in [
        ("a.example.com", json!(["admins"])),
        ("a.example.com/home", json!(["guests", "staff"])),
        ("b.example.com/internal", json!(["admins"])),
    ] {
        assert_eq!(
            value(&node, &format!("access.{rule}")).await["groups"],
            groups
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn app_leaves_shared_host_with_its_conditions() {
    let node = node_with(&[
        "app add gitlab --url https://tools.example.com",
        "app add wiki --url https://tools.example.com/wiki --allow-everyone --factor 2",
    ])
    .await;
    run(
        &node,
        "app set wiki --url https://wiki.example.com --allow staff",
    )
    .await;
    let expected = [NEEDS_FACTOR, "approved_user"];
    assert_eq!(reasons(&node, STAFF, ["wiki", "gitlab"]).await, expected);
}

#[tokio::test(flavor = "multi_thread")]
async fn app_shows_mfa_only_if_every_method_has_it() {
    let node = node_with(&["app add wiki --url https://wiki.example.com --allow staff"]).await;
    node.done(&[
        "settings",
        "allow",
        "GET wiki.example.com",
        "--groups",
        "staff",
        "--factor",
        "2",
    ])
    .await;
    node.done(&["settings", "allow", "OPTIONS wiki.example.com", "--public"])
        .await;
    let shown =
        async || json_of(&node, &["app", "show", "wiki"]).await["options"]["second_factor"].clone();
    assert_eq!(shown().await, json!(null));
    run(&node, "app set wiki --factor 2").await;
    assert_eq!(shown().await, true);
}

#[tokio::test(flavor = "multi_thread")]
async fn answers_name_where_mfa_comes_from() {
    let node = node_with(&[
        "app add wiki --url https://wiki.example.com --allow staff",
        "settings allow *.example.com --everyone --factor 2",
    ])
    .await;
    let sources = ["MFA, from *.example.com", "groups, from the app wiki"];
    assert_has(&run(&node, "app show wiki").await, &sources);
    assert_has(
        &node.run_with(&["settings", "check", WIKI], "").await.out,
        &sources,
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn networks_without_common_address_admit_nobody() {
    let node = node_with(&[
        "app add wiki --url https://wiki.example.com --allow staff",
        "settings allow wiki.example.com/admin --groups ops --networks 192.168.0.0/16",
    ])
    .await;
    let warning = warnings_of(&node, "app set wiki --networks 10.0.0.0/8").await;
    assert_has(
        &warning,
        &["wiki.example.com/admin is now closed to everyone"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn undo_takes_no_later_restriction_away() {
    let add = "app add wiki --url https://a.example.com";
    for commands in [
        &[add][..],
        &[add, "app set wiki --url https://b.example.com"],
    ] {
        let node = node_with(commands).await;
        let revision = json_of(&node, &["settings", "show"]).await["revision"].to_string();
        run(&node, "app set wiki --allow ops").await;
        let message = node.refused(&["settings", "undo", &revision]).await;
        assert_has(&message, &["apps.wiki.groups"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn group_commands_edit_groups_that_a_rule_hides() {
    let node = node_with(&[
        "settings allow *.example.com/api --groups ops",
        "app add home --url https://tools.example.com --allow ops",
        "app add users --url https://tools.example.com/api/users --upstream http://127.0.0.1:9 --allow ops,staff,temps",
        "group disallow temps users",
        "group allow dev users",
        "settings unset access.*.example.com/api",
    ])
    .await;
    let app = json_of(&node, &["app", "show", "users"]).await;
    assert_eq!(app["groups"], json!(["dev", "ops", "staff"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn inner_app_gets_conditions_but_no_keys() {
    let node = node_with(&[
        "app add home --url https://tools.example.com --allow staff",
        "app add files --url https://tools.example.com/files --allow ops",
        "app set home --keys --factor 2",
    ])
    .await;
    let options = &json_of(&node, &["app", "show", "files"]).await["options"];
    assert_eq!(options["second_factor"], true);
    assert_eq!(options["keys"], false);
    assert_has(
        &run(&node, "app show files").await,
        &["groups, from the app files", "MFA, from the app home"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn denial_names_only_the_condition_that_fails() {
    let node = node_with(&[
        "settings allow *.example.com --everyone --networks 10.0.0.0/8 --max-age 1h",
        "app add wiki --url https://wiki.example.com --allow staff",
    ])
    .await;
    let command = [
        "settings",
        "check",
        WIKI,
        "--user",
        STAFF,
        "--from",
        "192.0.2.1",
    ];
    let check = json_of(&node, &command).await;
    let message = check["message"].as_str().expect("find the message");
    assert_has(message, &["the condition networks comes from"]);
    assert!(!message.contains("the condition max_age"), "{message}");
}
