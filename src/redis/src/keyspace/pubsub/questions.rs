//! Questions: what nodes ask each other about their subscribers, and how this node answers.
//!
//! An app is named by its name, and `""` stands for clients with access to all keys. The types are
//! encoded by `state::codec`, so a new question is the last variant. A node that cannot read it
//! gives no answer.

use std::collections::HashMap;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_store::replicated_log::{BoxFuture, QuestionHandler};
use sojourn_store::state::codec;

use super::{Broker, TopicKind};
use crate::keyspace::Glob;

#[derive(Serialize, Deserialize)]
pub enum Question {
    /// How many subscribers has each of these channels? The answer is a `Vec<usize>`.
    Counts {
        app: String,
        kind: TopicKind,
        channels: Vec<Bytes>,
    },
    /// Which topics have subscribers and match the pattern? The answer is a `Vec<Bytes>`.
    Names {
        app: String,
        kind: TopicKind,
        pattern: Option<Bytes>,
    },
    /// Which subscriptions have all apps? The answer is a `Vec<AppReport>`.
    Report {
        /// The version of each app's subscriptions that the asking node has.
        known_versions: HashMap<String, u64>,
    },
    /// The subscriptions on the asking node have changed, so its report is outdated. The answer is `()`.
    Changed,
}

/// The subscriptions of one app on one node.
#[derive(Serialize, Deserialize)]
pub struct AppReport {
    pub app: String,
    pub version: u64,
    /// `None` if the asking node has this version.
    pub topics: Option<Vec<ReportedTopic>>,
}

#[derive(Serialize, Deserialize)]
pub struct ReportedTopic {
    pub kind: TopicKind,
    pub name: Bytes,
    pub subscribers: usize,
}

impl Question {
    pub fn encode(&self) -> Bytes {
        codec::encode(self).into()
    }
}

impl QuestionHandler for Broker {
    fn answer(&self, question: Bytes) -> BoxFuture<'_, Option<Bytes>> {
        Box::pin(async move {
            let answer = match codec::decode(&question).ok()? {
                Question::Counts {
                    app,
                    kind,
                    channels,
                } => codec::encode(&self.subscriber_counts(&app, kind, &channels)),
                Question::Names { app, kind, pattern } => {
                    let pattern = pattern.as_deref().map(Glob::new).transpose().ok()?;
                    codec::encode(&self.topic_names(&app, kind, pattern.as_ref()).await)
                }
                Question::Report { known_versions } => {
                    codec::encode(&self.report(&known_versions).await)
                }
                Question::Changed => {
                    self.are_reports_outdated.store(true, Ordering::Relaxed);
                    codec::encode(&())
                }
            };
            Some(answer.into())
        })
    }
}

impl Broker {
    /// The version of each app's subscriptions.
    pub(super) fn versions(&self) -> HashMap<String, u64> {
        let all = self.all_subscribers().into_iter();
        all.map(|it| (it.app_name().to_owned(), it.version()))
            .collect()
    }

    async fn report(&self, known_versions: &HashMap<String, u64>) -> Vec<AppReport> {
        let mut reports = Vec::new();
        for subscribers in self.all_subscribers() {
            let app = subscribers.app_name().to_owned();
            let version = subscribers.version();
            let has_changed = known_versions.get(&app) != Some(&version);
            reports.push(AppReport {
                app,
                version,
                topics: has_changed.then(|| subscribers.reported_topics()),
            });
            if has_changed {
                // other clients share the thread
                tokio::task::yield_now().await;
            }
        }
        reports
    }
}
