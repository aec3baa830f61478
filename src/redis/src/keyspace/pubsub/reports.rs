//! Reports: the subscriptions that the other nodes last reported.
//!
//! `PUBLISH` counts receivers without waiting for another node. So this node asks the others four
//! times a second, and they send the subscriptions of those apps in which something has changed.
//! A node that does not answer has no subscribers.
//!
//! A learner's link may be metered. So a node also says when its subscriptions have changed, and
//! over such a link it is otherwise asked rarely.

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::{join, join_all};
use parking_lot::RwLock;
use sojourn_base::limits::REDIS_PEER_ANSWER_TIMEOUT;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec;
use tokio::time::{Instant, sleep, timeout};

use super::questions::{AppReport, Question, ReportedTopic};
use super::{Broker, TopicKind};
use crate::keyspace::Glob;

/// The pause between two requests for reports.
const REPORT_INTERVAL: Duration = Duration::from_millis(250);
/// The same over a learner's link, in case a notice was missed.
const LEARNER_REPORT_INTERVAL: Duration = Duration::from_secs(60);

/// The subscriptions of one node by app name.
type NodeReport = HashMap<String, Arc<ReportedSubscriptions>>;

/// The last report of each other node; `None` if the node has let the time for it pass.
#[derive(Default)]
pub struct Reports(RwLock<HashMap<u64, Option<NodeReport>>>);

/// The subscriptions of one app on another node.
pub(super) struct ReportedSubscriptions {
    version: u64,
    /// Numbers of subscribers.
    topics: HashMap<TopicKind, HashMap<Bytes, usize>>,
    /// The compiled patterns, with their numbers of subscribers.
    patterns: Vec<(Glob, usize)>,
}

impl Reports {
    /// Keeps the reports up to date while they are needed. Never returns.
    pub async fn collect(
        &self,
        log: &dyn ReplicatedLog,
        broker: &Broker,
        is_needed: impl Fn() -> bool,
    ) {
        // the version of this node's subscriptions that each learner's link was told of
        let mut announced = HashMap::new();
        let mut all_asked_at = Instant::now();
        loop {
            let nodes = if is_needed() {
                log.other_nodes()
            } else {
                Vec::new()
            };
            self.0.write().retain(|node, _| nodes.contains(node));
            let are_all_due = broker.are_reports_outdated.swap(false, Ordering::Relaxed)
                || all_asked_at.elapsed() >= LEARNER_REPORT_INTERVAL;
            if are_all_due {
                all_asked_at = Instant::now();
            }
            announced.retain(|node, _| nodes.contains(node) && log.is_steady_learner_link(*node));
            // a node that has accepted a notice also sends them
            let due = nodes
                .iter()
                .filter(|node| are_all_due || !announced.contains_key(*node));
            let renewals = join_all(due.map(|node| self.renew(log, *node)));
            let versions = broker.versions();
            let untold = nodes.iter().filter(|node| {
                log.is_steady_learner_link(**node) && announced.get(*node) != Some(&versions)
            });
            let notices = join_all(untold.map(|node| announce_change(log, *node)));
            let (failed, told) = join(renewals, notices).await;
            announced.extend(
                told.into_iter()
                    .flatten()
                    .map(|node| (node, versions.clone())),
            );
            announced.retain(|node, _| !failed.contains(&Some(*node)));
            sleep(REPORT_INTERVAL).await;
        }
    }

    /// Returns the node if it has sent no report.
    async fn renew(&self, log: &dyn ReplicatedLog, node: u64) -> Option<u64> {
        let known = self.0.read().get(&node).cloned().flatten();
        let requested = request_report(log, node, known.unwrap_or_default());
        let report = timeout(REDIS_PEER_ANSWER_TIMEOUT, requested).await.ok();
        let has_failed = !matches!(report, Some(Some(_)));
        // a node that refuses has no subscribers, but asking it costs no time
        let report = report.map(Option::unwrap_or_default);
        // the old report is freed after the lock is released
        let _old = self.0.write().insert(node, report);
        has_failed.then_some(node)
    }

    /// Whether the node has let the time for its last report pass.
    pub(super) fn is_silent(&self, node: u64) -> bool {
        self.0.read().get(&node).is_some_and(Option::is_none)
    }

    /// The subscriptions of an app on one node.
    pub(super) fn of_node(&self, node: u64, app: &str) -> Option<Arc<ReportedSubscriptions>> {
        self.0.read().get(&node)?.as_ref()?.get(app).cloned()
    }

    /// The subscriptions of an app on each node that has any.
    pub(super) fn of_app(&self, app: &str) -> Vec<Arc<ReportedSubscriptions>> {
        let nodes = self.0.read();
        let reports = nodes.values().flatten();
        reports
            .filter_map(|report| report.get(app))
            .cloned()
            .collect()
    }
}

/// Returns the node if it has accepted the notice.
async fn announce_change(log: &dyn ReplicatedLog, node: u64) -> Option<u64> {
    let notice = log.ask_node(node, Question::Changed.encode());
    timeout(REDIS_PEER_ANSWER_TIMEOUT, notice)
        .await
        .ok()?
        .ok()?;
    Some(node)
}

/// Asks a node for its report. What has not changed is taken from `known`.
async fn request_report(
    log: &dyn ReplicatedLog,
    node: u64,
    mut known: NodeReport,
) -> Option<NodeReport> {
    let versions = known
        .iter()
        .map(|(app, known)| (app.clone(), known.version));
    let question = Question::Report {
        known_versions: versions.collect(),
    };
    let answer = log.ask_node(node, question.encode()).await.ok()?;
    let mut report = NodeReport::new();
    for AppReport {
        app,
        version,
        topics,
    } in codec::decode::<Vec<AppReport>>(&answer).ok()?
    {
        let subscriptions = match topics {
            Some(topics) => {
                // other clients share the thread
                tokio::task::yield_now().await;
                Some(Arc::new(ReportedSubscriptions::new(version, topics)))
            }
            None => known.remove(&app),
        };
        report.extend(subscriptions.map(|subscriptions| (app, subscriptions)));
    }
    Some(report)
}

impl ReportedSubscriptions {
    fn new(version: u64, reported: Vec<ReportedTopic>) -> Self {
        let mut topics: HashMap<TopicKind, HashMap<Bytes, usize>> = HashMap::new();
        let mut patterns = Vec::new();
        for topic in reported {
            if topic.kind == TopicKind::Pattern
                && let Ok(glob) = Glob::new(&topic.name)
            {
                patterns.push((glob, topic.subscribers));
            }
            let of_kind = topics.entry(topic.kind).or_default();
            of_kind.insert(topic.name, topic.subscribers);
        }
        Self {
            version,
            topics,
            patterns,
        }
    }

    /// Number of subscribers of a channel, without patterns.
    pub fn subscriber_count(&self, by: TopicKind, channel: &[u8]) -> usize {
        let count = self.topics.get(&by).and_then(|topics| topics.get(channel));
        count.copied().unwrap_or(0)
    }

    /// Number of subscriptions that receive messages of a channel, and the steps to count them.
    pub fn receiver_count(&self, by: TopicKind, channel: &[u8]) -> (usize, usize) {
        let mut count = self.subscriber_count(by, channel);
        let mut steps = 0;
        if by == TopicKind::Channel {
            for (pattern, subscribers) in &self.patterns {
                steps += pattern.steps(channel.len()) / 4;
                if pattern.matches(channel) {
                    count += subscribers;
                }
            }
        }
        (count, steps)
    }

    /// The names of all topics of this kind.
    pub fn names(&self, by: TopicKind) -> Vec<Bytes> {
        let topics = self.topics.get(&by).into_iter().flatten();
        topics.map(|(name, _)| name.clone()).collect()
    }
}
