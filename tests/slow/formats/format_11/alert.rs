//! Alert: the old program could not email that its certificate had expired. This node has no such problem.
//!
//! A node takes alerts that it cannot decode to be empty, so only the emails show that it has read them.

use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::Key;

use crate::formats::format_8::connect_mailbox;
use crate::harness::{TestNode, eventually};

/// The stored value of `alerts.recipients`.
const RECIPIENT: &str = "ops@example.com";
const PROBLEM: &str = "has expired, so browsers and apps refuse to connect";

/// Must run last, because it advances the clock.
pub(super) async fn check(node: &TestNode, is_restored: bool) {
    if is_restored {
        // they were about the nodes of the old cluster
        let generation = node.running().log().state().generation();
        assert!(generation.entries.get(&Key::alerts()).is_none());
        return;
    }
    let mailbox = connect_mailbox(node).await;
    report_problems(node).await;
    let waiting = mailbox.receive(RECIPIENT, "Problem").await;
    assert!(
        waiting.text.replace('\n', " ").contains(PROBLEM),
        "{waiting:?}"
    );

    // a problem must be gone for five minutes
    node.pass(301);
    report_problems(node).await;
    // the subject may name a new problem, such as the missing LDAP server
    let all_clear = mailbox.receive(RECIPIENT, "").await;
    let text = all_clear.text.replace('\n', " ");
    let resolved = text.split_once("Resolved: ");
    assert!(
        resolved.is_some_and(|(_, rest)| rest.contains("has expired")),
        "{text}"
    );
}

async fn report_problems(node: &TestNode) {
    let log = node.running().log();
    eventually("the leader answers", async || log.refresh().await.is_ok()).await;
    node.run_job(Job::Status).await;
    node.run_job(Job::Alerts).await;
}
