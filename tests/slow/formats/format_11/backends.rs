//! Backends: the old program's apps keep their rights, and get the webhooks that have waited for them.

use reqwest::{Method, StatusCode};
use serde::Deserialize;
use serde_json::{Value, json};
use sojourn_store::jobs::Job;

use super::WORKER;
use crate::fixtures::webhooks::receiver::{Received, TestReceiver};
use crate::formats::run_json;
use crate::harness::TestNode;

/// An app with `users = "manage"`, `own_form`, and a webhook that has never succeeded.
#[derive(Deserialize)]
pub(super) struct Backend {
    app: String,
    secret: String,
    /// A rotation is under way, so both sign.
    webhook_secrets: [String; 2],
    /// The ID of an account that the app has created in one of its `user_groups`, and then disabled.
    disabled: String,
    /// The ID of an account that no longer exists.
    deleted: String,
}

impl Backend {
    /// Must run before `check_rights`, which causes another event for the disabled account.
    pub(super) async fn check_webhooks(&self, node: &TestNode) {
        let waiting = self.count_waiting(node).await;
        let receiver = TestReceiver::start(Some(200)).await;
        node.done(&["app", "set", &self.app, "--webhook", &receiver.url])
            .await;
        node.run_job(Job::Webhooks).await;
        let requests = receiver.take(waiting);
        for secret in &self.webhook_secrets {
            let is_signed = requests.iter().all(|request| request.is_signed_by(secret));
            assert!(is_signed, "{}", self.app);
        }
        let events: Vec<Value> = requests.iter().map(Received::json).collect();
        for (kind, id) in [
            ("user.created", &self.disabled),
            ("user.updated", &self.disabled),
            ("user.deleted", &self.deleted),
        ] {
            let has_arrived = events
                .iter()
                .any(|event| event["type"] == kind && event["data"]["id"] == *id);
            assert!(has_arrived, "{kind} of {id} is missing in {events:?}");
        }
        assert_eq!(self.count_waiting(node).await, 0, "{}", self.app);
        // the port of the receiver may soon belong to another test
        node.done(&["app", "set", &self.app, "--webhook="]).await;
    }

    pub(super) async fn check_rights(&self, node: &TestNode, password: &str) {
        // only the app that has disabled an account may enable it
        let enable = format!("/api/v1/users/{}/enable", self.disabled);
        let status = self.post(node, &enable, &json!({})).await;
        assert!(status.is_success(), "{}: {status}", self.app);

        // the worker is in a group outside the app's `user_groups`
        let disable = format!("/api/v1/users/{WORKER}/disable");
        let status = self.post(node, &disable, &json!({})).await;
        assert_eq!(status, StatusCode::FORBIDDEN, "{}", self.app);

        let form = json!({"email": WORKER, "password": password});
        let status = self.post(node, "/api/v1/signin", &form).await;
        assert_eq!(status, StatusCode::OK, "{}", self.app);
    }

    async fn count_waiting(&self, node: &TestNode) -> usize {
        let shown = run_json(node, &format!("app show {}", self.app)).await;
        serde_json::from_value(shown["webhook"]["waiting"].clone()).expect("read the number")
    }

    async fn post(&self, node: &TestNode, path: &str, body: &Value) -> StatusCode {
        let request = node.visitor().request(Method::POST, path);
        let request = request
            .basic_auth(&self.app, Some(&self.secret))
            .header("sojourn-client-address", "192.0.2.7")
            .json(body);
        request.send().await.expect("send the request").status()
    }
}
