//! Files: what an edited, an old and a tidied file change when their node starts.

use serde_json::json;

use super::*;
use crate::fixtures::settings::{WIKI, json_of, may_enter, status, value, wiki_rule};

/// Three nodes whose files let `staff` into the wiki.
async fn three_with_rule() -> TestCluster {
    let mut cluster = three_nodes().await;
    for at in 0..3 {
        restart_with(&mut cluster.nodes[at], &wiki_rule("staff")).await;
        cluster.leader().await;
    }
    cluster
}

/// The same, after the rule was handed to commands and pages.
async fn three_with_released_rule() -> TestCluster {
    let cluster = three_with_rule().await;
    run(
        &cluster.nodes[0],
        &format!("settings release access.{WIKI}"),
    )
    .await;
    cluster
}

async fn node_with(toml: &str) -> TestNode {
    TestNode::with_file(toml, &[PROXY]).await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn rule_changes_by_file_page_and_command() {
    let mut cluster = three_with_rule().await;
    let staff = member(&cluster.nodes[0], "staff").await;
    let guests = member(&cluster.nodes[0], "guests").await;
    all_admit(&cluster, &staff, &guests).await;

    restart_with(&mut cluster.nodes[2], &wiki_rule("guests")).await;
    all_admit(&cluster, &guests, &staff).await;
    run(
        &cluster.nodes[0],
        &format!("settings release access.{WIKI}"),
    )
    .await;
    let mut admin = admin(&cluster.nodes[1]).await;
    set_rule_on_page(&mut admin, "staff").await;
    all_admit(&cluster, &staff, &guests).await;
    let allow = ["settings", "allow", WIKI, "--groups", "guests"];
    cluster.nodes[0].done(&allow).await;
    all_admit(&cluster, &guests, &staff).await;
    let history = json_of(&cluster.nodes[2], &["settings", "history"]).await;
    let ways = [0, 1, 2].map(|at| history[at]["way"].clone());
    assert_eq!(ways, ["command", "page", "file"]);
    assert_eq!(history[1]["by"], ADMIN);
    wait_for_status(&cluster.nodes[0], "all is well").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn simultaneous_changes_lose_nothing() {
    let cluster = three_with_released_rule().await;
    let [one, two, three] = &cluster.nodes[..] else {
        unreachable!("there are three nodes");
    };
    let staff = member(one, "staff").await;
    let guests = member(one, "guests").await;
    let mut admin = admin(two).await;
    for round in 0..4 {
        let doors = [
            format!("a{round}.example.com"),
            format!("b{round}.example.com"),
        ];
        let allow = ["settings", "allow", WIKI, "--groups", "guests"];
        let first = ["settings", "allow", &doors[0], "--public"];
        let second = ["settings", "allow", &doors[1], "--public"];
        tokio::join!(
            set_rule_on_page(&mut admin, "staff"),
            one.done(&allow),
            one.done(&first),
            three.done(&second),
        );
        for door in doors {
            assert_eq!(
                value(two, &format!("access.{door}")).await,
                json!({"public": true})
            );
        }
        let rule = value(three, &format!("access.{WIKI}")).await;
        if rule["groups"][0] == "staff" {
            all_admit(&cluster, &staff, &guests).await;
        } else {
            all_admit(&cluster, &guests, &staff).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn node_with_old_file_changes_nothing() {
    let mut cluster = three_with_rule().await;
    cluster.nodes[2].stop().await;
    cluster.leader().await;
    cluster.nodes[0].write_file("sojourn.toml", wiki_rule("guests"));
    run(&cluster.nodes[0], "settings apply sojourn.toml").await;
    cluster.pass(7 * 86_400_000);
    cluster.nodes[2].restart().await;
    cluster.leader().await;
    wait_for_status(&cluster.nodes[2], "all is well").await;
    let staff = member(&cluster.nodes[0], "staff").await;
    let guests = member(&cluster.nodes[0], "guests").await;
    // from its first answer on
    assert!(!may_enter(&staff, &cluster.nodes[2], WIKI).await);
    all_admit(&cluster, &guests, &staff).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn rolling_restart_keeps_a_later_change() {
    let mut cluster = three_with_rule().await;
    let staff = member(&cluster.nodes[0], "staff").await;
    let guests = member(&cluster.nodes[0], "guests").await;
    restart_with(&mut cluster.nodes[0], &wiki_rule("guests")).await;
    // back to the value with which the other nodes have started
    cluster.nodes[0].write_file("other.toml", wiki_rule("staff"));
    run(&cluster.nodes[0], "settings apply other.toml").await;
    for node in &mut cluster.nodes[1..] {
        restart_with(node, &wiki_rule("guests")).await;
    }
    let both = r#"access."wiki.example.com" is {"groups":["guests"]} there, and {"groups":["staff"]} in the cluster"#;
    let text = wait_for_status(&cluster.nodes[0], both).await;
    assert!(
        text.starts_with("not well") && text.contains("`sojourn settings apply FILE"),
        "{text}"
    );
    all_admit(&cluster, &staff, &guests).await;

    // the conflict outlasts a restart, which does not decide it
    cluster.nodes[1].restart().await;
    cluster.nodes[2].restart().await;
    cluster.leader().await;
    wait_for_status(&cluster.nodes[0], both).await;
    cluster.nodes[1]
        .done(&["settings", "apply", "sojourn.toml"])
        .await;
    all_admit(&cluster, &guests, &staff).await;
    wait_for_status(&cluster.nodes[0], "all is well").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn edit_waits_for_a_leader() {
    let mut cluster = three_with_rule().await;
    let staff = member(&cluster.nodes[0], "staff").await;
    let guests = member(&cluster.nodes[0], "guests").await;
    for node in &mut cluster.nodes {
        node.stop().await;
    }
    restart_with(&mut cluster.nodes[0], &wiki_rule("guests")).await;
    cluster.nodes[1].restart().await;
    cluster.nodes[2].restart().await;
    cluster.leader().await;
    wait_for_status(&cluster.nodes[0], "all is well").await;
    all_admit(&cluster, &guests, &staff).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn edit_counts_value_by_value() {
    let app = |title, url| format!("[apps.wiki]\ntitle = '{title}'\nurl = '{url}'\ngroups = []\n");
    let mut node = node_with(&app("Wiki", "https://a.example.com")).await;
    node.done(&["app", "set", "wiki", "--title", "Notes"]).await;
    restart_with(&mut node, &app("Pages", "https://b.example.com")).await;
    assert_eq!(value(&node, "apps.wiki.title").await, "Notes");
    assert_eq!(value(&node, "apps.wiki.url").await, "https://b.example.com");
    wait_for_status(&node, r#"apps.wiki.title is "Pages" there"#).await;
    node.done(&["settings", "keep"]).await;
    wait_for_status(&node, "all is well").await;
    // the newest change wins again
    restart_with(&mut node, &app("Books", "https://b.example.com")).await;
    assert_eq!(value(&node, "apps.wiki.title").await, "Books");
}

#[tokio::test(flavor = "multi_thread")]
async fn tidied_file_opens_no_service() {
    let toml = format!(
        "sessions.idle = '5m'\nbranding.name = 'Old'\n{}[attributes.phone]\n[groups.staff]\n\
         [apps.wiki]\nurl = 'https://{WIKI}'\n[providers.google]\nkind = 'google'\nclient_id = 'i'\n\
         client_secret = 's'\nallowed_domains = ['example.com']\n",
        wiki_rule("staff")
    );
    let mut node = node_with(&toml).await;
    node.done(&["settings", "set", "branding.name=New"]).await;
    restart_with(&mut node, "users.signup = 'closed'").await;
    assert_eq!(value(&node, "sessions.idle").await, "1h");
    assert_eq!(value(&node, "attributes.phone").await, json!(null));
    assert_eq!(value(&node, "branding.name").await, "New");
    assert_eq!(
        value(&node, "providers.google.allowed_domains").await,
        json!(["example.com"])
    );
    let guests = member(&node, "guests").await;
    assert!(!may_enter(&guests, &node, WIKI).await);
    node.restart().await;
    let text = wait_for_status(&node, "still in effect").await;
    let keys = "groups.staff; providers.google";
    assert!(
        text.starts_with("not well") && text.contains(keys),
        "{text}"
    );

    assert_eq!(json_of(&node, &["app", "list"]).await, json!([]));
    node.done(&["settings", "keep"]).await;
    assert!(!status(&node).await.contains("still in effect"));
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_with_other_methods_replaces_its_former_self() {
    let rule = |methods, group| format!("{}methods = {methods}\n", wiki_rule(group));
    let mut node = node_with(&rule("['GET']", "staff")).await;
    restart_with(&mut node, &rule("['POST', 'GET']", "guests")).await;
    let rules = node.done(&["settings", "show", "access"]).await;
    assert_eq!(
        rules,
        "access.\"GET,POST wiki.example.com\" = {\"groups\":[\"guests\"]}\n"
    );
    let status = status(&node).await;
    assert!(
        status.starts_with("all is well") && !status.contains("settings"),
        "{status}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn offer_is_refused_as_a_whole() {
    let mut node = node_with("").await;
    node.done(&["settings", "set", "sessions.lifetime=2h"])
        .await;
    restart_with(&mut node, "sessions.idle = '3h'\nbranding.name = 'New'").await;
    assert_eq!(value(&node, "branding.name").await, "Sojourn");
    wait_for_status(&node, "is longer than sessions.lifetime").await;
    restart_with(&mut node, "sessions.idle = '90m'\nbranding.name = 'New'").await;
    assert_eq!(value(&node, "branding.name").await, "New");
    wait_for_status(&node, "all is well").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn secret_of_file_never_goes_to_another_server() {
    let provider = |secret| {
        format!(
            "[providers.corp]\nissuer = 'https://id.example.com'\nclient_id = 'i'\nclient_secret = '{secret}'\n"
        )
    };
    let mut node = node_with(&provider("first")).await;
    let other = format!("providers.corp.issuer={}/other", node.url);
    let set = ["settings", "set", &other];
    assert!(node.refused(&set).await.contains("needs the secret again"));
    let set = [&set[..], &["--stdin", "providers.corp.client_secret"]].concat();
    assert_eq!(node.run_with(&set, "known to the admin").await.status, 0);
    node.restart().await;
    restart_with(&mut node, &provider("second")).await;
    assert_eq!(
        value(&node, "providers.corp.issuer").await,
        "https://id.example.com"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn new_node_offers_nothing() {
    let cluster = TestCluster::with(1, &[PROXY]).await;
    let founder = &cluster.nodes[0];
    let mut joiner = TestNode::unopened(&founder.token().await);
    joiner.write_file(
        "sojourn.toml",
        "branding.name = 'Other'\nredis.password = 'a secret of the joiner'",
    );
    joiner.try_open().await.expect("join the cluster");
    assert_eq!(value(&joiner, "branding.name").await, "Sojourn");
    assert!(
        joiner
            .visitor()
            .page("/login")
            .await
            .1
            .contains("· Sojourn</title>")
    );
    let text = wait_for_status(founder, r#"branding.name is "Other" there"#).await;
    assert!(
        text.contains(r#"redis.password is "(hidden)" there"#),
        "{text}"
    );
    joiner.done(&["settings", "apply"]).await;
    assert_eq!(value(founder, "branding.name").await, "Other");
}

#[tokio::test(flavor = "multi_thread")]
async fn settings_of_backup_count_after_restore() {
    let node = TestNode::with(&[("redis.password", "the password of the backup")]).await;
    node.write_file("logo.svg", SVG);
    node.done(&[
        "settings",
        "set",
        "branding.name=Saved",
        "branding.logo=logo.svg",
    ])
    .await;
    let backup = node.data().with_file_name("backup").display().to_string();
    node.done(&["backup", &backup]).await;

    let mut restored = TestNode::unopened("");
    restored.token = None;
    restored.done(&["restore", &backup]).await;
    restored.set("redis.listen", "127.0.0.1:0");
    restart_with(&mut restored, "branding.name = 'File'").await;
    assert_eq!(value(&restored, "branding.name").await, "Saved");
    assert_eq!(restored.visitor().page("/assets/logo").await.1, SVG);
    let mut redis = crate::fixtures::redis::wire::RespClient::connect(restored.redis()).await;
    assert_eq!(
        redis.run(&["AUTH", "the password of the backup"]).await,
        "+OK"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn unreadable_logo_has_not_left_the_file() {
    let mut node = node_with("").await;
    let path = node.write_file("logo.svg", SVG);
    restart_with(&mut node, &format!("branding.logo = '{path}'")).await;
    std::fs::remove_file(&path).expect("remove the logo");
    node.restart().await;
    assert_eq!(node.visitor().page("/assets/logo").await.1, SVG);
    // its content counts, not its path
    node.write_file("logo.svg", format!("{SVG}\n"));
    node.restart().await;
    assert_eq!(
        node.visitor().page("/assets/logo").await.1,
        format!("{SVG}\n")
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn apply_replaces_only_if_asked() {
    let node = node_with(&wiki_rule("staff")).await;
    node.app("shop", "shop:").await;
    node.write_file(
        "new.toml",
        "web.listen = '127.0.0.1:1'\nbranding.name = 'New'",
    );
    let tried = node
        .run_with(
            &["settings", "apply", "new.toml", "--replace", "--dry-run"],
            "",
        )
        .await;
    assert!(
        tried.out.contains("access.\"wiki.example.com\": none"),
        "{}",
        tried.out
    );
    assert!(
        tried
            .err
            .contains("only when its node restarts: web.listen"),
        "{}",
        tried.err
    );
    node.done(&["settings", "apply", "new.toml"]).await;
    assert_eq!(value(&node, "branding.name").await, "New");
    let rule = format!("access.{WIKI}");
    assert_ne!(value(&node, &rule).await, json!(null));
    node.done(&["settings", "apply", "new.toml", "--replace"])
        .await;
    assert_eq!(value(&node, &rule).await, json!(null));
    assert_eq!(value(&node, "apps.shop.prefixes").await, json!(["shop:"]));
    node.done(&["settings", "undo"]).await;
    assert_eq!(value(&node, &rule).await, json!({"groups": ["staff"]}));
}
