//! Webhook checks: events that wait for an app, and those that it will never get.

use sojourn_base::limits::webhooks::{BATCH_MAX, KEEP_MS};
use sojourn_store::state::State;
use sojourn_store::state::sqlite::deliveries::Backlog;

use crate::status::ClusterFacts;
use crate::status::finding::{HOUR_MS, StatusFinding, describe_time};
use crate::status::problem::Subject;

pub async fn collect_backlogs(state: &State) -> Vec<Backlog> {
    let generation = state.generation();
    let read = tokio::task::spawn_blocking(move || generation.users.backlogs()).await;
    read.ok().and_then(Result::ok).unwrap_or_default()
}

pub fn check_failing_webhooks(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "fix the app or its webhook URL; events are retried for 30 days";
    let failing = facts
        .webhooks
        .iter()
        .filter(|webhook| fails_for_long(facts, webhook));
    failing
        .map(|webhook| {
            let app = Subject::App(webhook.receiver.app.clone());
            StatusFinding::new(describe(webhook), hint).about(app)
        })
        .collect()
}

pub fn check_webhook_backlogs(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "the leader keeps sending them; `sojourn app show NAME` shows the progress";
    let all = facts.webhooks.iter();
    all.filter(|webhook| {
        webhook.receiver.failing_since.is_some() || webhook.waiting > u64::from(BATCH_MAX)
    })
    .filter(|webhook| !fails_for_long(facts, webhook))
    .map(|webhook| StatusFinding::new(describe(webhook), hint))
    .collect()
}

pub fn check_dropped_webhooks(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "the app must list its users again, because it has missed changes";
    let findings = facts
        .webhooks
        .iter()
        .filter_map(|Backlog { receiver, .. }| {
            let age = (facts.now - receiver.dropped_at?).max(0);
            let message = format!(
                "the app {} has missed {}, most recently {} ago",
                receiver.app,
                describe_events(receiver.dropped),
                describe_time(age)
            );
            (age < KEEP_MS).then_some(StatusFinding::new(message, hint))
        });
    findings.collect()
}

/// A deploy of the app needs no operator.
fn fails_for_long(facts: &ClusterFacts, backlog: &Backlog) -> bool {
    let since = backlog.receiver.failing_since;
    since.is_some_and(|at| facts.now - at >= HOUR_MS)
}

fn describe_events(count: u64) -> String {
    let noun = if count == 1 { "event" } else { "events" };
    format!("{count} webhook {noun}")
}

fn describe(Backlog { receiver, waiting }: &Backlog) -> String {
    let backlog = format!(
        "the app {} has not yet received {}",
        receiver.app,
        describe_events(*waiting)
    );
    match receiver.last_error.as_str() {
        "" => backlog,
        error => format!("{backlog}; last error: {error}"),
    }
}
