//! Limits: the audit log stays within its size and age, and admins cannot change them.

use reqwest::{Method, StatusCode};
use serde_json::json;
use sojourn_store::jobs::Job;

use super::{ADMIN, BEHIND_PROXY, BOB, actions, admin, events, wait_for_events};
use crate::fixtures::settings::may_enter;
use crate::harness::{PASSWORD, TestNode};

#[tokio::test]
async fn refusals_push_out_only_refusals() {
    let node = TestNode::with(&[BEHIND_PROXY, ("activity.size", "64KiB")]).await;
    let bob = node.approved(BOB).await;
    node.done(&["settings", "allow", "*.example.com", "--groups", "staff"])
        .await;
    let changes = events(&node, &["--action", "changes"]).await;
    for number in 0..150 {
        assert!(!may_enter(&bob, &node, &format!("{number}.example.com")).await);
    }
    wait_for_events(&node, &["--app", "149.example.com"], 1).await;
    node.run_job(Job::AuditTrim).await;
    let count = events(&node, &["--action", "refused"]).await.len();
    // an eighth of the size, at about 200 bytes each
    assert!((30..50).contains(&count), "{count}");
    assert_eq!(events(&node, &["--app", "148.example.com"]).await.len(), 1);
    assert_eq!(events(&node, &["--action", "changes"]).await, changes);
}

#[tokio::test]
async fn events_are_deleted_when_they_grow_old() {
    let node = TestNode::with(&[("activity.keep", "2d")]).await;
    node.add_account(BOB).await;
    for command in ["disable", "enable"] {
        node.pass(86_400 + 60);
        node.done(&["user", command, BOB]).await;
    }
    node.run_job(Job::AuditTrim).await;
    let left = wait_for_events(&node, &[], 2).await;
    assert_eq!(actions(&left), ["user.disabled", "user.enabled"]);
}

#[tokio::test]
async fn admins_cannot_change_the_limits_not_even_by_undo() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    let token = node
        .done(&["token", "add", ADMIN, "--name", "ci", "--scope", "settings"])
        .await;
    let change = json!({"values": {"activity.keep": "0s"}});
    let request = node.visitor().request(Method::PATCH, "/api/v1/settings");
    let response = request.bearer_auth(token.trim()).json(&change).send().await;
    assert_eq!(
        response.expect("send the change").status(),
        StatusCode::FORBIDDEN
    );
    node.done(&["settings", "set", "activity.keep=3650d"]).await;
    let last = events(&node, &[]).await.pop().expect("find the change");
    let revision = last["details"][0]["after"]
        .as_str()
        .expect("read the revision");
    let undo = ada
        .form("/admin/changes/undo", &[("change", revision)])
        .await;
    assert_eq!(undo.status(), StatusCode::FORBIDDEN);
    assert!(node.done(&["settings", "show"]).await.contains("3650d"));
}

#[tokio::test]
async fn turning_the_log_on_is_recorded() {
    let node = TestNode::with(&[("activity.keep", "0s")]).await;
    node.add_account(BOB).await;
    node.done(&["settings", "set", "activity.keep=30d"]).await;
    assert_eq!(actions(&events(&node, &[]).await), ["settings.changed"]);
}

#[tokio::test]
async fn expired_account_cannot_sign_in_and_gets_its_event() {
    let mut node = TestNode::start().await;
    node.add_account(BOB).await;
    let tomorrow = sojourn_base::clock::format_rfc3339(node.wall_ms() + 86_400_000);
    node.done(&["user", "set", BOB, "--until", &tomorrow]).await;
    node.pass(2 * 86_400);
    let refused = node.visitor().sign_in(BOB, PASSWORD).await;
    assert_eq!(refused.status(), StatusCode::UNAUTHORIZED);
    node.stop().await;
    // a new leader looks for expired accounts at once
    node.schedule_job(Job::AccountExpiry);
    node.restart().await;
    let disabled = wait_for_events(&node, &["--action", "user.disabled"], 1).await;
    assert_eq!(disabled[0]["way"], "system");
}
