//! True history: the history, its undo and the forms for rules say what happens.

use serde_json::json;

use super::{PROXY, admin, assert_has, find_consent, member, read, refused, run, save, words};
use crate::fixtures::settings::{json_of, value};
use crate::harness::TestNode;

const RULE: &str = "/admin/access/rule";
const UNDO: &str = "/admin/changes/undo";
const HR: &str = "wiki.example.com/hr";

async fn last_revision(node: &TestNode) -> String {
    json_of(node, &["settings", "history"]).await[0]["revision"].to_string()
}

#[tokio::test(flavor = "multi_thread")]
async fn undo_warns_before_it_cuts_off_an_app() {
    let node = TestNode::with(&[("redis.listen", "127.0.0.1:0")]).await;
    let mut admin = admin(&node).await;
    run(&node, "app add shop --redis").await;
    let revision = last_revision(&node).await;
    let (_, page) = admin.page(&format!("{UNDO}?change={revision}")).await;
    assert_has(&page, &["shop is cut off", "its secret stops working"]);
    let change = ("change", revision.as_str());
    assert_eq!(admin.form(UNDO, &[change]).await.status(), 200);
    let consent = ("consent", find_consent(&page).expect("find the consent"));
    assert_eq!(admin.form(UNDO, &[change, consent]).await.status(), 303);
}

#[tokio::test(flavor = "multi_thread")]
async fn group_in_use_cannot_be_undone() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    run(&node, "group add staff").await;
    let revision = last_revision(&node).await;
    let undo = ["settings", "undo", &revision];
    member(&node, "staff").await;
    let page = refused(&mut admin, UNDO, &[("change", &revision)]).await;
    assert_has(&page, &["still has a member"]);
    run(&node, "group leave staff staff@example.com").await;
    run(&node, "settings allow a.example.com --groups staff").await;
    assert_has(&node.refused(&undo).await, &["names this group"]);
    run(&node, "settings undo").await;
    node.done(&undo).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn group_of_an_app_is_not_added_again() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    member(&node, "staff").await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com --allow staff",
    )
    .await;
    let revision = last_revision(&node).await;
    let name = ("name", "staff");
    let person = ("person", "staff@example.com");
    save(&mut admin, "/admin/groups/leave", &[name, person]).await;
    save(&mut admin, "/admin/groups/describe", &[name]).await;
    assert_eq!(last_revision(&node).await, revision);
    let description = ("description", "All of us");
    save(&mut admin, "/admin/groups/describe", &[name, description]).await;
    let history = read(&mut admin, "/admin/changes").await;
    assert_has(&history, &["The group staff was saved with a description"]);
    assert_has(
        &read(&mut admin, "/admin/activity").await,
        &["saved the group staff"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn saving_a_rule_pins_no_condition_of_its_app() {
    let node = TestNode::with(&[PROXY]).await;
    let mut admin = admin(&node).await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com --allow staff --factor 2",
    )
    .await;
    save(&mut admin, RULE, &[("place", HR), ("groups", "hr")]).await;
    let revision = last_revision(&node).await;
    let shown = |groups| [("door", HR), ("place", HR), ("groups", groups)];
    let page = save(&mut admin, RULE, &shown("hr")).await;
    assert_has(&page, &["Nothing has changed"]);
    assert_eq!(last_revision(&node).await, revision);

    save(&mut admin, RULE, &shown("board")).await;
    let key = format!("access.{HR}");
    assert_eq!(value(&node, &key).await, json!({"groups": ["board"]}));
}

#[tokio::test(flavor = "multi_thread")]
async fn smaller_group_does_not_ask_to_let_more_people_in() {
    let node = TestNode::with(&[PROXY]).await;
    let mut admin = admin(&node).await;
    for group in ["staff", "hr", "guests"] {
        member(&node, group).await;
    }
    run(&node, "group join staff hr@example.com").await;
    run(&node, &format!("settings allow {HR} --groups staff")).await;
    for (group, question) in [
        ("hr", "Save this change?"),
        ("guests", "Let more people in?"),
    ] {
        let fields = [("door", HR), ("place", HR), ("groups", group)];
        let page = admin.form(RULE, &fields).await.text().await;
        assert_has(&page.expect("read the page"), &[question]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn forms_use_their_own_words_and_take_pasted_urls() {
    let node = TestNode::with(&[PROXY]).await;
    let mut admin = admin(&node).await;
    run(&node, "group add staff").await;
    for (place, message) in [
        ("Team Wiki", "“Team Wiki” is not a host"),
        ("/hr", "Begin with a host"),
        ("a.example.com/*", "The path (/*) is not"),
        ("a.example.com/a%2Fb", "No rule can name this path"),
    ] {
        let page = refused(&mut admin, RULE, &[("place", place)]).await;
        assert_has(&page, &[message]);
        let allow = [("name", "staff"), ("door", place)];
        let page = refused(&mut admin, "/admin/groups/allow", &allow).await;
        assert_has(&page, &[message]);
    }
    let public = [("place", HR), ("who", "public"), ("factor", "yes")];
    let page = words(&refused(&mut admin, RULE, &public).await);
    assert_has(&page, &["“Require a second factor” contradict"]);
    assert!(!page.contains("public_networks"), "{page}");
    let pasted = [
        ("place", "https://a.example.com/Team%20Wiki"),
        ("groups", "staff"),
    ];
    assert_has(
        &save(&mut admin, RULE, &pasted).await,
        &["a.example.com/Team Wiki"],
    );
}
