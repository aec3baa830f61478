//! Floods: an actor who repeats a request loses only their own events, and the audit log says so.

use reqwest::Method;
use serde_json::Value;
use sojourn_store::jobs::Job;

use super::{BEHIND_PROXY, BOB, admin, events, id_of, support, wait_for_events};
use crate::fixtures::seeded_rng::SeededRng;
use crate::fixtures::settings::may_enter;
use crate::harness::{TestBrowser, TestNode, body};

const EVE: &str = "eve@example.com";

async fn small_log() -> TestNode {
    TestNode::with(&[BEHIND_PROXY, ("activity.size", "64KiB")]).await
}

/// Changes the name to one that makes a large event.
async fn rename(browser: &mut TestBrowser, number: u32) {
    let letter = char::from_u32(0x2_0000 + number).expect("choose a letter");
    let name = letter.to_string().repeat(100);
    let fields = [("first_name", &*name), ("last_name", &*name)];
    let response = browser.form("/account/profile", &fields).await;
    assert!(response.status().is_redirection());
}

/// Lets the leader trim, and checks that the events from `before` are all still there.
async fn assert_kept(node: &TestNode, before: &[Value]) {
    let list_ids = async || -> Vec<Value> {
        let events = events(node, &[]).await;
        events.iter().map(|it| it["id"].clone()).collect()
    };
    let untrimmed = list_ids().await;
    node.run_job(Job::AuditTrim).await;
    let left = list_ids().await;
    assert!(untrimmed.iter().any(|id| !left.contains(id)));
    let left = list_ids().await;
    for event in before {
        assert!(left.contains(&event["id"]), "{event} is gone");
    }
}

#[tokio::test]
async fn stranger_displaces_only_their_own_events() {
    let node = small_log().await;
    let mut ada = admin(&node).await;
    let token = ["token", "add", super::ADMIN, "--name", "ci"];
    let token = node
        .done(&[&token[..], &["--scope", "activity"]].concat())
        .await;
    let before = events(&node, &[]).await;
    let mut eve = node.person(EVE).await;
    let reports = async |ada: &mut TestBrowser| {
        let request = node.visitor().request(Method::GET, "/api/v1/activity");
        let response = request.bearer_auth(token.trim()).send().await;
        let found = body(response.expect("read the audit log")).await;
        let status = node.run_with(&["status", "--json"], "").await;
        let (_, page) = ada.page("/admin/activity").await;
        [
            found["dropped"][0]["kind"] == "accounts",
            status.out.contains("activity_dropped"),
            page.contains("had no room"),
        ]
    };
    assert_eq!(reports(&mut ada).await, [false; 3]);
    for number in 0..30 {
        rename(&mut eve, number).await;
    }
    assert_kept(&node, &before).await;
    assert_eq!(reports(&mut ada).await, [true; 3]);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn support_cannot_hide_one_change_behind_others() {
    let node = small_log().await;
    let mut sam = support(&node).await;
    for email in [BOB, EVE] {
        node.add_account(email).await;
    }
    let [bob, eve] = [id_of(&node, BOB).await, id_of(&node, EVE).await];
    for action in ["reset-factors", "end-sessions"] {
        let path = format!("/admin/users/{action}");
        sam.form(&path, &[("id", &bob)]).await;
    }
    let before = events(&node, &[]).await;
    assert_eq!(events(&node, &["--actor", super::SUPPORT]).await.len(), 2);
    for _ in 0..100 {
        sam.form("/admin/users/end-sessions", &[("id", &eve)]).await;
    }
    assert_kept(&node, &before).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn random_requests_displace_no_events_of_others() {
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    let node = small_log().await;
    node.done(&["settings", "allow", "*.example.com", "--groups", "staff"])
        .await;
    let bob = node.approved(BOB).await;
    let target = id_of(&node, BOB).await;
    let mut actors = [
        node.person(EVE).await,
        node.approved("mallory@example.com").await,
        support(&node).await,
        admin(&node).await,
    ];
    node.visitor().sign_in(BOB, "a wrong password").await;
    assert!(!may_enter(&bob, &node, "wiki.example.com").await);
    wait_for_events(&node, &["--action", "refused"], 2).await;
    let mut before = events(&node, &["--user", BOB]).await;
    before.extend(events(&node, &["--action", "changes"]).await);
    // everybody tries everything, also what their role does not allow
    for number in 0..400 {
        let actor = &mut actors[usize::try_from(rng.below(4)).expect("choose an actor")];
        let text = number.to_string();
        let (path, fields) = match rng.below(8) {
            0 => {
                rename(actor, number).await;
                continue;
            }
            1 | 2 => {
                may_enter(actor, &node, &format!("{number}.example.com")).await;
                continue;
            }
            3 => (
                "/language",
                vec![("language", ["de", "fr"][usize::from(number % 2 == 0)])],
            ),
            4 => (
                "/account/tokens",
                vec![("name", &*text), ("scope_profile", "on"), ("expires", "30")],
            ),
            5 => ("/account/sessions/end-others", vec![]),
            6 => ("/admin/users/end-sessions", vec![("id", &*target)]),
            _ => (
                "/admin/users/groups",
                vec![("id", &*target), ("groups", &*text)],
            ),
        };
        actor.form(path, &fields).await;
    }
    assert_kept(&node, &before).await;
}
