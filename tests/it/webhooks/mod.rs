//! Webhooks: an app hears of every change of an account, or operators are told that it has not.
//!
//! `sending` and `settings` use the `receiver` in this process. `outages` kills real processes.

mod outages;
mod sending;
mod settings;

use serde_json::Value;
use sojourn_identity::settings::WebhookView;
use sojourn_store::jobs::Job;

use crate::fixtures::webhooks::run;
use crate::harness::TestNode;

/// The webhook of the app `shop`.
async fn queue(node: &TestNode) -> WebhookView {
    let app: Value =
        serde_json::from_str(&run(node, "app show shop --json").await).expect("parse the app");
    serde_json::from_value(app["webhook"].clone()).expect("parse the webhook")
}

/// Runs the job after the longest pause.
async fn retry(node: &TestNode) {
    node.pass(121);
    node.run_job(Job::Webhooks).await;
}

#[track_caller]
fn assert_has(text: &str, part: &str) {
    assert!(text.contains(part), "{part:?} is not in {text}");
}
