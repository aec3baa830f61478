//! Restored: a restore takes the apps and rules of the node's file if nobody gains by them, and otherwise asks.

use super::ownership::{WAITS, rule};
use super::*;
use crate::fixtures::settings::{json_of, status, value};

pub(super) const SITE: &str =
    "[[access]]\nhost = 'a.org'\npublic = true\n[apps.site]\nurl = 'https://a.org'\n";

pub(super) fn app(name: &str, place: &str, groups: &[&str]) -> String {
    format!("[apps.{name}]\nurl = 'https://{place}'\ngroups = {groups:?}\n")
}

/// A new node with `file`, and beside it a backup of `old` in `monday.backup`.
pub(super) async fn prepare_restore(old: &TestNode, file: &str) -> TestNode {
    let mut node = TestNode::unopened("");
    node.token = None;
    node.write_file("sojourn.toml", file);
    let backup = node.data().with_file_name("monday.backup");
    old.done(&["backup", &backup.display().to_string()]).await;
    node
}

/// Restores a backup of `old` on a new node with `file`, and starts that.
async fn restore(old: &TestNode, file: &str, flags: &[&str]) -> TestNode {
    let mut node = prepare_restore(old, file).await;
    node.done(&[&["restore", "monday.backup"], flags].concat())
        .await;
    node.open().await;
    node
}

pub(super) async fn start(file: &str) -> TestNode {
    let node = TestNode::with_file(file, &[]).await;
    for group in ["hr", "staff"] {
        run(
            &node,
            &format!("user add {group}@example.com --group {group}"),
        )
        .await;
    }
    node
}

/// Which of a visitor and the members of `hr` and `staff` may open a URL.
pub(super) async fn admitted(node: &TestNode, url: &str) -> Vec<&'static str> {
    let mut names = Vec::new();
    for (name, flags) in [
        ("visitor", &[][..]),
        ("hr", &["--user", "hr@example.com"]),
        ("staff", &["--user", "staff@example.com"]),
    ] {
        let check = [&["settings", "check", url], flags].concat();
        if json_of(node, &check).await["allowed"] == true {
            names.push(name);
        }
    }
    names
}

#[tokio::test(flavor = "multi_thread")]
async fn file_that_only_revokes_is_taken() {
    let monday = app("wiki", "wiki.org", &["hr", "staff"]) + "title = 'Wiki'\n";
    let old = start(&(monday + &rule("b.org", &["hr"]))).await;
    run(&old, "settings allow wiki.org/menu --groups staff").await;
    let file = |groups| app("wiki", "wiki.org", groups) + "title = 'Notes'\n";
    let mut node = restore(&old, &file(&["hr"]), &[]).await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
    assert_eq!(admitted(&node, "wiki.org/menu").await, ["staff"]);
    assert!(admitted(&node, "b.org").await.is_empty());
    assert_eq!(value(&node, "apps.wiki.title").await, "Wiki");
    wait_for_status(&node, "apps.wiki.title").await;

    // the file is the previous one, so its next edit applies
    restart_with(&mut node, &file(&["staff"])).await;
    assert_eq!(admitted(&node, "wiki.org").await, ["staff"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn gain_needs_a_choice() {
    let old = start(&app("wiki", "wiki.org", &["staff"])).await;
    let mut node = prepare_restore(&old, &app("wiki", "wiki.org", &["hr"])).await;
    let said = run(&node, "restore monday.backup --dry-run").await;
    assert_has(&said, &["members of hr", "--access file"]);
    let refusal = node.refused(&["restore", "monday.backup"]).await;
    assert_has(
        &refusal,
        &["members of hr", "--access file", "--access backup"],
    );
    run(&node, "restore monday.backup --access file").await;
    node.open().await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
    assert!(!status(&node).await.contains("apps.wiki"));
}

#[tokio::test(flavor = "multi_thread")]
async fn backup_stays_if_it_is_chosen() {
    let old = start(&app("wiki", "wiki.org", &["staff"])).await;
    let file = app("wiki", "wiki.org", &["hr"]);
    let mut node = restore(&old, &file, &["--access", "backup"]).await;
    node.restart().await;
    assert_eq!(admitted(&node, "wiki.org").await, ["staff"]);
    let said = wait_for_status(&node, "apps.wiki.groups is").await;
    assert!(!said.contains(WAITS), "{said}");
}

#[tokio::test(flavor = "multi_thread")]
async fn removal_of_an_app_needs_a_choice() {
    let wiki = app("wiki", "wiki.org", &["hr"]);
    let apps = app("pay", "pay.org", &["hr"]) + &app("blog", "blog.org", &["hr"]);
    let old = start(&format!("{wiki}{apps}")).await;
    run(&old, "settings release apps.blog").await;
    run(&old, "settings release apps.wiki").await;
    let mut node = prepare_restore(&old, &app("wiki", "wiki.org", &["staff"])).await;
    let refusal = node.refused(&["restore", "monday.backup"]).await;
    assert_has(&refusal, &["the app pay is removed"]);
    run(&node, "restore monday.backup --access file").await;
    node.open().await;
    assert!(admitted(&node, "pay.org").await.is_empty());
    for released in ["blog.org", "wiki.org"] {
        assert_eq!(admitted(&node, released).await, ["hr"], "{released}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn invalid_file_is_refused_unless_the_backup_is_chosen() {
    let wiki = app("wiki", "wiki.org", &["hr"]);
    let old = start(&wiki).await;
    run(&old, "app add shop --url https://shop.org --allow hr").await;
    let mut node = prepare_restore(&old, "").await;
    let taken = app("store", "shop.org", &["staff"]);
    for (invalid, named) in [(taken.as_str(), "shop"), ("inherit = true", "inherit")] {
        node.write_file("sojourn.toml", format!("{wiki}{invalid}"));
        let refusal = node
            .refused(&["restore", "monday.backup", "--access=file"])
            .await;
        assert_has(&refusal, &["are refused", named]);
    }
    run(&node, "restore monday.backup --access backup").await;
    node.open().await;
    assert_eq!(admitted(&node, "wiki.org").await, ["hr"]);
    wait_for_status(&node, "inherit").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn moved_app_needs_no_choice_and_takes_its_rules_along() {
    let wildcard = "[[access]]\nhost = '*.x.org'\nmethods = ['GET']\ngroups = ['staff']\n";
    let file = |host| format!("{wildcard}{}keys = true\n", app("wiki", host, &["staff"]));
    let old = start(&file("wiki.x.org")).await;
    run(&old, "settings allow wiki.x.org/pay --groups hr").await;
    let node = restore(&old, &file("new.x.org"), &[]).await;
    assert_eq!(admitted(&node, "new.x.org").await, ["staff"]);
    assert_eq!(
        value(&node, "access.new.x.org/pay").await["groups"],
        json!(["hr"])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn file_without_entries_leaves_the_backup_as_it_is() {
    let old = start(&format!("{SITE}{}", app("pay", "a.org/pay", &["hr"]))).await;
    for file in ["", "branding.name = 'Acme'"] {
        let node = restore(&old, file, &["--access", "file"]).await;
        assert_eq!(admitted(&node, "a.org").await.len(), 3);
        assert_eq!(admitted(&node, "a.org/pay").await, ["hr"]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn file_that_the_restore_has_not_seen_loses_no_revocation() {
    let old = start(&app("wiki", "wiki.org", &["hr", "staff"])).await;
    for (groups, expected) in [
        (&["hr"][..], &["hr"][..]),
        (&["hr", "ops"], &["hr", "staff"]),
    ] {
        let mut node = prepare_restore(&old, "").await;
        run(&node, "restore monday.backup").await;
        restart_with(&mut node, &app("wiki", "wiki.org", groups)).await;
        assert_eq!(admitted(&node, "wiki.org").await, expected);
        // nobody has chosen to admit `ops`
        if groups.contains(&"ops") {
            wait_for_status(&node, "admits people whom the cluster refuses").await;
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dry_run_of_an_unchanged_file_changes_nothing() {
    let node = start(&app("pay", "pay.org", &["staff"])).await;
    run(&node, "backup monday.backup").await;
    // the flag takes the file for an app
    let said = run(&node, "restore --dry-run --drop-sessions monday.backup").await;
    assert_has(&said, &["changes nobody's access", "with their old IDs"]);
    let unknown = [
        "restore",
        "monday.backup",
        "--dry-run",
        "--drop-sessions",
        "shop,blog",
    ];
    assert_has(&node.refused(&unknown).await, &["no app shop at"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn backup_closes_the_url_that_only_the_file_has() {
    let file = |host| rule("*.x.org", &["staff"]) + &app("wiki", host, &["hr"]);
    let old = start(&file("wiki.x.org")).await;
    let node = restore(&old, &file("new.x.org"), &["--access", "backup"]).await;
    assert_eq!(admitted(&node, "wiki.x.org").await, ["hr"]);
    assert_eq!(admitted(&node, "other.x.org").await, ["staff"]);
    assert!(admitted(&node, "new.x.org").await.is_empty());
    run(&node, "settings apply sojourn.toml --replace").await;
    assert_eq!(admitted(&node, "new.x.org").await, ["hr"]);
}
