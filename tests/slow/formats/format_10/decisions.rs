//! Decisions: access is what the old program said, wherever apps have copied or inherited rules.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;
use serde_json::{Value, json};
use sojourn_control::protocol::SettingsRequest;
use sojourn_control::{ControlClient, ControlResponse};

use crate::harness::TestNode;

/// Stands for the answers at a page that refuses all askers.
pub(in crate::formats) const CLOSED: &str = "closed";

/// What `sojourn settings check` has printed.
#[derive(Clone, Deserialize)]
pub(in crate::formats) struct Decisions {
    /// The flags `user`, `from` and `with`.
    askers: Vec<Value>,
    /// By method and URL or app: a word for each asker, such as `+member` or `-not_member`.
    answers: BTreeMap<String, String>,
}

impl Decisions {
    pub(in crate::formats) async fn check(&self, node: &TestNode) {
        let decisions = self.clone();
        let data = node.data();
        let checked = tokio::task::spawn_blocking(move || decisions.check_at(&data));
        checked.await.expect("check the decisions");
    }

    /// Asks the node with this data directory. It blocks.
    pub(in crate::formats) fn check_at(&self, data: &Path) {
        for (request, expected) in &self.answers {
            let mut answers = Vec::new();
            // nobody signs in to an OIDC client with a key
            let is_url = request.contains('/');
            for asker in self
                .askers
                .iter()
                .filter(|it| is_url || it["with"].is_null())
            {
                answers.push(ask(data, request, asker.clone()));
            }
            if expected == CLOSED {
                let is_closed = answers.iter().all(|answer| answer.starts_with('-'));
                assert!(is_closed, "{request}: {answers:?}");
            } else {
                assert_eq!(answers.join(" "), *expected, "{request}");
            }
        }
    }
}

fn ask(data: &Path, request: &str, mut question: Value) -> String {
    let (method, url) = request.split_once(' ').expect("split the request");
    question["method"] = json!(method);
    question["url"] = json!(url);
    let question = serde_json::from_value(question).expect("read the question");
    let mut client = ControlClient::connect(data).expect("connect to the node");
    let response = client.call::<ControlResponse>(SettingsRequest::Check(question));
    let Ok(ControlResponse::AccessCheck(check)) = response else {
        panic!("check {request}: {response:?}")
    };
    let sign = if check.allowed { '+' } else { '-' };
    let reason = json!(check.reason);
    format!("{sign}{}", reason.as_str().expect("read the reason"))
}
