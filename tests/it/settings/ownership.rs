//! Ownership: a file owns the apps and rules that it names, and a start applies all of its edits to them or none.

use super::restored::{admitted, app, start};
use super::*;
use crate::fixtures::settings::{json_of, status, value};

pub(super) const WAITS: &str = "are not in effect";
const NOBODY: [&str; 0] = [];

pub(super) fn rule(place: &str, groups: &[&str]) -> String {
    let (host, path) = place.split_once('/').unwrap_or((place, ""));
    format!("[[access]]\nhost = '{host}'\npath = '/{path}'\ngroups = {groups:?}\n")
}

fn wiki(groups: &[&str]) -> String {
    app("wiki", "wiki.org", groups)
}

async fn refusal_of(node: &TestNode, command: &str) -> String {
    node.refused(&command.split(' ').collect::<Vec<_>>()).await
}

/// Applies a file that is not the node's own, as another node would.
async fn apply_other(node: &TestNode, toml: &str) {
    node.write_file("other.toml", toml);
    run(node, "settings apply other.toml --replace").await;
}

async fn wait_until_in_effect(node: &TestNode) {
    eventually("the file is in effect", async || {
        !status(node).await.contains(WAITS)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn commands_change_no_entry_of_the_file() {
    let mut node = start(&(wiki(&["hr", "staff"]) + &rule("b.org", &["hr"]))).await;
    for command in [
        "group allow ops wiki",
        "app set wiki --factor 2",
        "app set wiki --url https://new.org",
        "app remove wiki",
        "settings allow wiki.org --public",
        "settings allow b.org --everyone",
        "settings unset access.b.org",
        "app add blog --url https://b.org --keys",
    ] {
        let refusal = refusal_of(&node, command).await;
        assert_has(&refusal, &["edit the file", "settings release"]);
    }
    run(&node, "app add blog --url https://b.org").await;
    run(&node, "app set wiki --title Notes").await;
    run(&node, "settings allow wiki.org/pay --groups hr").await;

    restart_with(&mut node, &(wiki(&["staff"]) + &rule("b.org", &["hr"]))).await;
    assert_eq!(admitted(&node, "wiki.org").await, ["staff"]);
    assert_has(
        &refusal_of(&node, "settings undo").await,
        &["edit the file"],
    );
    assert_eq!(admitted(&node, "wiki.org/pay").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn replace_keeps_what_commands_have_added() {
    let node = start(&(wiki(&["staff"]) + &rule("b.org", &["hr"]))).await;
    run(&node, "settings allow wiki.org/pay --groups hr").await;
    run(&node, "app add blog --url https://blog.org --allow hr").await;
    let said = warnings_of(&node, "settings diff sojourn.toml").await;
    assert_has(&said, &["no file owns them", "wiki.org/pay", "apps.blog"]);
    apply_other(&node, &wiki(&["staff"])).await;
    assert_eq!(admitted(&node, "wiki.org/pay").await, ["hr"]);
    assert_eq!(admitted(&node, "blog.org").await, ["hr"]);
    assert_eq!(admitted(&node, "b.org").await, NOBODY);
}

#[tokio::test(flavor = "multi_thread")]
async fn start_removes_what_has_left_the_file() {
    let site = app("site", "a.org", &["staff"]);
    let inner = app("pay", "a.org/pay", &["hr"]) + &rule("b.org", &["hr"]);
    let mut node = start(&format!("{site}{inner}")).await;
    restart_with(&mut node, "# a failed template").await;
    assert_eq!(admitted(&node, "a.org/pay").await, ["hr"]);
    restart_with(&mut node, &site).await;
    assert_eq!(value(&node, "apps.pay.url").await, json!(null));
    for url in ["a.org/pay", "b.org"] {
        assert_eq!(admitted(&node, url).await, NOBODY, "{url}");
    }
    // the closed rule belongs to no file, and makes way for the next entry
    restart_with(&mut node, &(site + &app("slips", "a.org/pay", &["hr"]))).await;
    assert_eq!(admitted(&node, "a.org/pay").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn edit_of_an_outdated_file_waits() {
    let site = app("site", "a.org", &["staff"]);
    let outdated = format!("{site}{}", wiki(&["hr", "staff"]));
    let mut node = start(&outdated).await;
    apply_other(&node, &format!("{site}{}", wiki(&["hr"]))).await;
    node.restart().await;
    let said = wait_for_status(&node, "apps.wiki.groups is").await;
    assert!(said.starts_with("all is well"), "{said}");

    let pay = app("pay", "a.org/pay", &["hr"]);
    let edited = format!("branding.name = 'New'\n{outdated}title = 'Notes'\n{pay}");
    restart_with(&mut node, &edited).await;
    let said = wait_for_status(&node, WAITS).await;
    assert_has(&said, &["not well", "settings diff", "settings apply"]);
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
    assert_eq!(admitted(&node, "a.org/pay").await, NOBODY);
    assert_eq!(value(&node, "apps.wiki.title").await, json!(null));
    assert_eq!(value(&node, "branding.name").await, "New");

    let corrected = format!("{site}{}title = 'Notes'\n{pay}", wiki(&["hr"]));
    restart_with(&mut node, &corrected).await;
    assert_eq!(admitted(&node, "a.org/pay").await, ["hr"]);
    assert_eq!(value(&node, "apps.wiki.title").await, "Notes");
    wait_for_status(&node, "all is well").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn late_copy_does_not_repeat_a_revoked_grant() {
    let mut node = start(&wiki(&["hr"])).await;
    apply_other(&node, &wiki(&["hr", "staff"])).await;
    apply_other(&node, &wiki(&["hr"])).await;
    restart_with(&mut node, &wiki(&["hr", "staff"])).await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
    wait_for_status(&node, WAITS).await;
    assert_has(
        &refusal_of(&node, "settings apply --conflicts").await,
        &["apps.wiki.groups", "`sojourn settings apply FILE`"],
    );
    run(&node, "settings apply sojourn.toml").await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr", "staff"]);
    wait_until_in_effect(&node).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn other_spelling_is_no_edit() {
    let one = wiki(&["hr", "staff"]) + "max_age = '60m'\nfactor = 1\nkeys = false\n";
    let other = wiki(&["staff", "hr"]) + "max_age = '1h'\nexempt = ['factor']\n";
    let mut node = start(&one).await;
    let revision = json_of(&node, &["settings", "show"]).await["revision"].clone();
    restart_with(&mut node, &other).await;
    run(&node, "settings diff sojourn.toml").await;
    assert_eq!(
        json_of(&node, &["settings", "show"]).await["revision"],
        revision
    );
    assert!(!status(&node).await.contains("apps.wiki"));
}

#[tokio::test(flavor = "multi_thread")]
async fn released_app_follows_commands_until_it_is_applied() {
    let page = rule("wiki.org/pay", &["hr"]);
    let mut node = start(&(wiki(&["staff"]) + &page)).await;
    let refusal = refusal_of(&node, "settings release apps.wiki.groups").await;
    assert_has(&refusal, &["no app or rule"]);
    run(&node, "settings release apps.wiki").await;
    run(&node, "app set wiki --allow hr").await;
    run(&node, "settings allow wiki.org/pay --groups staff").await;
    let edited = wiki(&["hr", "staff"]) + &page + &rule("b.org", &["hr"]);
    restart_with(&mut node, &edited).await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
    assert_eq!(admitted(&node, "wiki.org/pay").await, ["staff"]);
    assert_eq!(admitted(&node, "b.org").await, ["hr"]);

    assert_has(
        &refusal_of(&node, "settings apply sojourn.toml").await,
        &["[apps.wiki]", r#"groups = ["hr"]"#],
    );
    run(&node, "settings apply sojourn.toml --accept-gains").await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr", "staff"]);
    assert_has(
        &refusal_of(&node, "app set wiki --allow hr").await,
        &["edit the file"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn file_lifts_no_restriction_of_an_entry_that_it_takes_over() {
    let node = start(&rule("b.org", &["hr"])).await;
    run(
        &node,
        "app add wiki --url https://wiki.org --allow hr --factor 2",
    )
    .await;
    run(
        &node,
        "settings allow c.org --groups hr --networks 10.0.0.0/8",
    )
    .await;
    node.write_file(
        "other.toml",
        wiki(&["hr", "staff"]) + &rule("c.org", &["hr"]),
    );
    assert_has(
        &refusal_of(&node, "settings apply other.toml").await,
        &[
            "factor = 2",
            r#"groups = ["hr"]"#,
            r#"networks = ["10.0.0.0/8"]"#,
            "--accept-gains",
        ],
    );
    assert_eq!(value(&node, "apps.wiki.factor").await, 2);

    node.write_file("other.toml", wiki(&["hr"]) + "factor = 2\n");
    run(&node, "settings apply other.toml").await;
    // the file has shown the restriction now
    node.write_file("other.toml", wiki(&["hr"]));
    run(&node, "settings apply other.toml").await;
    assert_eq!(value(&node, "apps.wiki.factor").await, json!(null));
}

#[tokio::test(flavor = "multi_thread")]
async fn takeover_keeps_the_conditions_that_inner_rules_inherit() {
    let node = start(&rule("b.org", &["hr"])).await;
    for command in [
        "settings allow wiki.org --groups hr",
        "app add wiki --url https://wiki.org --factor 2",
        // leaves the app without groups
        "settings unset access.wiki.org",
        "settings allow wiki.org/admin --groups hr",
        "settings allow c.org --groups hr --networks 10.0.0.0/8",
        "settings allow c.org/admin --groups hr",
        "settings allow d.org --groups hr --factor 2",
    ] {
        run(&node, command).await;
    }
    let wiki = "[apps.wiki]\nurl = 'https://wiki.org'\n";
    let closed = |host: &str| format!("[[access]]\nhost = '{host}'\nclosed = true\n");
    let networks = r#"networks = ["10.0.0.0/8"]"#;

    node.write_file("other.toml", format!("{wiki}{}", closed("c.org")));
    assert_has(
        &refusal_of(&node, "settings apply other.toml").await,
        &["[apps.wiki]", "factor = 2", networks, "--accept-gains"],
    );

    let complete = format!("{wiki}factor = 2\n{}{networks}\n", closed("c.org"));
    // no rule inherits the MFA of d.org
    node.write_file("other.toml", complete + &closed("d.org"));
    run(&node, "settings apply other.toml").await;
    assert_eq!(admitted(&node, "wiki.org/admin").await, NOBODY);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_file_opens_a_closed_app() {
    let mut node = start(&wiki(&["staff"])).await;
    run(&node, "app close wiki").await;
    restart_with(&mut node, &wiki(&["hr"])).await;
    run(&node, "settings apply sojourn.toml --replace").await;
    assert_eq!(admitted(&node, "wiki.org").await, NOBODY);
    let said = wait_for_status(&node, "closed to everyone: wiki").await;
    assert!(said.starts_with("all is well"), "{said}");
    node.write_file("open.toml", wiki(&["hr"]) + "closed = false\n");
    let refusal = refusal_of(&node, "settings apply open.toml").await;
    assert_has(&refusal, &["cannot be set in a file"]);
    run(&node, "app open wiki").await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn move_that_admits_somebody_new_needs_consent() {
    let pay = app("pay", "a.org/pay", &["hr"]);
    let mut node = start(&(app("site", "a.org", &["staff"]) + &pay)).await;
    restart_with(&mut node, &(app("site", "b.org", &["staff"]) + &pay)).await;
    assert_has(&wait_for_status(&node, WAITS).await, &["--accept-gains"]);
    assert_eq!(admitted(&node, "b.org/pay").await, NOBODY);
    let refusal = refusal_of(&node, "settings apply sojourn.toml").await;
    assert_has(&refusal, &["--accept-gains"]);
    let diff = node
        .run_with(&["settings", "diff", "sojourn.toml"], "")
        .await;
    assert_has(&diff.out, &["apps.site.url"]);
    assert_has(&diff.err, &["--replace --accept-gains"]);
    run(&node, "settings apply sojourn.toml --accept-gains").await;
    assert_eq!(admitted(&node, "b.org/pay").await, ["staff"]);
    wait_until_in_effect(&node).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn file_owns_the_access_of_an_oidc_client_but_not_its_secret() {
    let chat = |host: &str, groups: &[&str]| {
        format!(
            "[apps.chat]\ncallbacks = ['https://{host}/cb']\ngroups = {groups:?}\nsecret = 'Vq3kT9xLm2Rw7ZpB5nYc'\n"
        )
    };
    let mut node = start(&chat("chat.org", &["hr", "staff"])).await;
    let refusal = refusal_of(
        &node,
        "settings set apps.chat.callbacks=https://other.org/cb",
    )
    .await;
    assert_has(&refusal, &["edit the file"]);
    run(&node, "app rotate chat").await;
    restart_with(&mut node, &chat("talk.org", &["hr"])).await;
    assert_eq!(admitted(&node, "chat").await, ["hr"]);
    assert_eq!(admitted(&node, "chat.org").await, NOBODY);
    assert_eq!(
        value(&node, "apps.chat.callbacks").await,
        json!(["https://talk.org/cb"])
    );
    let last = json_of(&node, &["settings", "history"]).await[0].to_string();
    assert!(
        last.contains("apps.chat.groups") && !last.contains("apps.chat.secret"),
        "{last}"
    );

    restart_with(&mut node, "branding.name = 'Acme'").await;
    assert_eq!(json_of(&node, &["app", "list"]).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_entry_keeps_all_entries_waiting() {
    let mut node = start(&(wiki(&["hr"]) + "title = 'Wiki'\n")).await;
    run(&node, "app set wiki --title Notes").await;
    let edited = format!(
        "branding.name = 'New'\n{}title = 'Wiki'\n",
        wiki(&["hr", "staff"])
    );
    for (invalid, named) in [
        (
            "[[access]]\nhost = 'wiki.org'\npath = '/pay'\ninherit = true\n",
            "unknown key inherit",
        ),
        (
            "[apps.pay]\nurl = 'https://pay.org'\ngruops = ['hr']\n",
            "apps.pay.gruops",
        ),
        ("[apps.pay]\nurl = 'https://pay.org'\n", "pay"),
    ] {
        restart_with(&mut node, &format!("{edited}{invalid}")).await;
        assert_has(&wait_for_status(&node, WAITS).await, &["not well", named]);
        assert_eq!(admitted(&node, "wiki.org").await, ["hr"], "{invalid}");
        assert_eq!(value(&node, "branding.name").await, "New");
    }
    restart_with(&mut node, &edited).await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr", "staff"]);
    assert_eq!(value(&node, "apps.wiki.title").await, "Notes");
}

#[tokio::test(flavor = "multi_thread")]
async fn applying_the_corrected_file_needs_no_restart() {
    let mut node = start(&wiki(&["hr"])).await;
    restart_with(&mut node, &(wiki(&["staff"]) + "inherit = true\n")).await;
    wait_for_status(&node, WAITS).await;
    assert_has(&refusal_of(&node, "settings apply").await, &["inherit"]);
    node.write_file("sojourn.toml", wiki(&["staff"]));
    run(&node, "settings apply sojourn.toml").await;
    assert_eq!(admitted(&node, "wiki.org").await, ["staff"]);
    wait_until_in_effect(&node).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn status_follows_a_corrected_file_that_another_node_has_applied() {
    let mut node = start(&wiki(&["hr"])).await;
    let inheriting = "[[access]]\nhost = 'wiki.org'\npath = '/pay'\ninherit = true\n";
    restart_with(&mut node, &(wiki(&["staff"]) + inheriting)).await;
    assert_has(
        &wait_for_status(&node, WAITS).await,
        &["name them in its place", "on that node"],
    );
    node.write_file("sojourn.toml", wiki(&["staff"]));
    apply_other(&node, &wiki(&["staff"])).await;
    wait_until_in_effect(&node).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn apply_offers_only_an_undo_that_works() {
    let node = start(&wiki(&["hr"])).await;
    node.write_file("sojourn.toml", wiki(&["staff"]));
    let said = warnings_of(&node, "settings apply sojourn.toml").await;
    assert!(!said.contains("settings undo"), "{said}");
    node.write_file("sojourn.toml", wiki(&["staff"]) + "title = 'Notes'\n");
    assert_has(
        &warnings_of(&node, "settings apply sojourn.toml").await,
        &["settings undo"],
    );
    run(&node, "settings undo").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn deleted_rule_opens_nothing_through_an_entry_outside_the_file() {
    let rules = rule("pay.a.org", &["hr"])
        + &rule("blog.org/drafts", &["hr"])
        + &rule("wiki.org/pay", &["hr"]);
    let mut node = start(&(wiki(&["staff"]) + &rules)).await;
    run(&node, "settings allow *.a.org --everyone").await;
    run(&node, "app add blog --url https://blog.org --allow staff").await;
    restart_with(&mut node, &wiki(&["staff"])).await;
    assert_eq!(admitted(&node, "pay.a.org").await, NOBODY);
    assert_eq!(admitted(&node, "blog.org/drafts").await, NOBODY);
    // the file shows who is allowed here
    assert_eq!(admitted(&node, "wiki.org/pay").await, ["staff"]);

    restart_with(&mut node, &(wiki(&["staff"]) + &rule("pay.a.org", &["hr"]))).await;
    assert_eq!(admitted(&node, "pay.a.org").await, ["hr"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn method_that_leaves_a_rule_opens_nothing_through_an_entry_outside_the_file() {
    let file = |methods: &str| rule("a.org/pay", &["hr"]) + &format!("methods = {methods}\n");
    let mut node = start(&file("['GET', 'POST']")).await;
    run(&node, "settings allow a.org --everyone").await;
    restart_with(&mut node, &file("['POST']")).await;
    assert_eq!(admitted(&node, "a.org/pay").await, NOBODY);
    assert_eq!(
        value(&node, "access.POST a.org/pay").await["groups"],
        json!(["hr"])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn replace_keeps_what_commands_have_said_about_sessions() {
    let shop = "[apps.shop]\nredis = true\nsecret = '0123456789abcdef0123456789'\n";
    let node = start(&format!("{shop}session_prefixes = ['login:']\n")).await;
    run(&node, "app set shop --session-user acct/no").await;
    apply_other(&node, shop).await;
    assert_eq!(
        value(&node, "apps.shop.session_user").await,
        json!(["acct/no"])
    );
    assert_eq!(
        value(&node, "apps.shop.session_prefixes").await,
        json!(null)
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_entry_stops_a_founder_but_no_joiner() {
    let invalid = wiki(&["staff"]) + "inherit = true\n";
    let mut founder = TestNode::unopened("");
    founder.token = None;
    founder.write_file("sojourn.toml", &invalid);
    let error = founder.try_open().await.expect_err("found a cluster");
    assert_has(&error.to_string(), &["apps.wiki.inherit"]);
    assert!(!founder.data().join("log.redb").exists());

    let founder = start(&wiki(&["hr"])).await;
    let mut joiner = TestNode::unopened(&founder.token().await);
    joiner.write_file("sojourn.toml", &invalid);
    joiner.open().await;
    assert_eq!(admitted(&joiner, "wiki.org").await, ["hr"]);
    wait_for_status(&founder, "apps.wiki.inherit").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn joiner_applies_nothing_and_names_a_lost_revocation() {
    let founder = start(&wiki(&["hr", "staff"])).await;
    let mut joiner = TestNode::unopened(&founder.token().await);
    joiner.write_file("sojourn.toml", wiki(&["hr"]));
    joiner.open().await;
    assert_eq!(admitted(&joiner, "wiki.org").await, ["hr", "staff"]);
    wait_for_status(&founder, "admits fewer people").await;
    apply_other(&founder, &wiki(&["hr"])).await;
    wait_until_in_effect(&founder).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn first_file_of_a_joiner_brings_back_no_removed_app() {
    let kept = rule("b.org", &["hr"]);
    let outdated = wiki(&["hr"]) + &kept;
    let founder = start(&outdated).await;
    apply_other(&founder, &kept).await;
    let mut joiner = TestNode::unopened(&founder.token().await);
    joiner.write_file("sojourn.toml", "");
    joiner.open().await;

    restart_with(&mut joiner, &outdated).await;
    assert_has(&wait_for_status(&joiner, WAITS).await, &["apps.wiki"]);
    assert_eq!(admitted(&joiner, "wiki.org").await, NOBODY);

    restart_with(&mut joiner, &(kept + &rule("c.org", &["staff"]))).await;
    assert_eq!(admitted(&joiner, "c.org").await, ["staff"]);
}

/// Makes the record of a stopped node's last start look like that of the last release.
fn forget_previous_file(node: &TestNode) {
    let path = node.data().join("last-start.json");
    let text = std::fs::read(&path).expect("read the last start");
    let mut record: serde_json::Map<String, Value> =
        serde_json::from_slice(&text).expect("parse the last start");
    record.remove("previous").expect("find the previous file");
    std::fs::write(path, Value::from(record).to_string()).expect("write the last start");
}

#[tokio::test(flavor = "multi_thread")]
async fn first_start_after_an_upgrade_names_a_deleted_rule() {
    let public = "[[access]]\nhost = 'wiki.org'\npath = '/export'\npublic = true\n";
    let mut node = start(&(wiki(&["hr"]) + public)).await;
    node.stop().await;
    forget_previous_file(&node);
    for _ in 0..2 {
        restart_with(&mut node, &wiki(&["hr"])).await;
        assert_has(&wait_for_status(&node, WAITS).await, &["wiki.org/export"]);
    }
    run(&node, "settings apply sojourn.toml --replace").await;
    assert_eq!(admitted(&node, "wiki.org/export").await, ["hr"]);
    wait_until_in_effect(&node).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn oversized_file_is_refused_in_few_words() {
    let node = TestNode::start().await;
    for (mebibytes, expected) in [(17, "at most 16 MiB"), (1, "branding.name")] {
        let name = "x".repeat(mebibytes << 20);
        node.write_file("large.toml", format!("branding.name = '{name}'"));
        let refusal = refusal_of(&node, "settings apply large.toml").await;
        assert!(refusal.len() < 2_000, "{} bytes", refusal.len());
        assert_has(&refusal, &[expected]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn diff_does_not_say_that_a_moving_rule_stays() {
    let node = start(&wiki(&["staff"])).await;
    run(&node, "settings allow wiki.org/pay --groups hr").await;
    node.write_file("moved.toml", app("wiki", "new.org", &["staff"]));
    let diff = node.run_with(&["settings", "diff", "moved.toml"], "").await;
    assert_has(&diff.out, &["new.org/pay"]);
    assert!(!diff.err.contains("no file owns them"), "{}", diff.err);
    assert_has(&diff.err, &["FILE --replace` makes"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn change_of_a_closed_app_says_that_it_stays_closed() {
    let node = start(&wiki(&["staff"])).await;
    run(&node, "app close wiki").await;
    let said = warnings_of(&node, "settings allow wiki/help --public").await;
    assert_has(&said, &["wiki.org/help", "stays closed", "app open wiki"]);
    for command in ["settings allow other.org --public", "app open wiki"] {
        let said = warnings_of(&node, command).await;
        assert!(!said.contains("stays closed"), "{command}: {said}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn service_account_is_neither_closed_nor_opened() {
    let node = TestNode::start().await;
    run(&node, "app add robot --machine").await;
    for command in ["app close robot", "app open robot"] {
        let refusal = refusal_of(&node, command).await;
        assert_has(&refusal, &["no URL and no sign-in", "app rotate robot"]);
    }
}
