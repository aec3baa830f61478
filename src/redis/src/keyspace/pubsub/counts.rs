//! Counts: the subscribers of an app on all nodes, for `PUBSUB` and the replies of `PUBLISH`.
//!
//! `PUBSUB` asks every node, because Socket.IO waits for as many answers as it counts. A node that
//! is down has no subscribers. For a node that is only slow, its last report counts.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::join_all;
use serde::de::DeserializeOwned;
use sojourn_base::limits::{REDIS_PEER_ANSWER_TIMEOUT, REDIS_SILENT_PEER_ANSWER_TIMEOUT};
use sojourn_store::decide::redis::ReceiverCounter;
use sojourn_store::state::codec;
use tokio::time::timeout;

use super::app_subscribers::yield_after;
use super::questions::Question;
use super::reports::{ReportedSubscriptions, Reports};
use super::{Broker, CHANNEL_STEPS, TopicKind, matching_names};
use crate::keyspace::{Call, Glob, Keyspace, Reply, Scope};

/// Bytes from which on a question counts as an expensive read.
const LARGE_QUESTION_BYTES: usize = 4 << 10;

/// A `PUBLISH` or `SPUBLISH` among several commands.
pub struct Published {
    position: usize,
    kind: TopicKind,
    channel: Bytes,
}

/// What this node knows about the subscribers of another one.
enum Answer<T> {
    Given(T),
    /// The node did not answer in time; this is its last report.
    Late(Arc<ReportedSubscriptions>),
}

/// The subscribers on this node, and those that the others last reported.
pub struct KnownSubscribers {
    pub broker: Arc<Broker>,
    pub reports: Arc<Reports>,
}

impl ReceiverCounter for KnownSubscribers {
    fn count_receivers(&self, app: &str, channel: &[u8], is_sharded: bool) -> (usize, usize) {
        let kind = if is_sharded {
            TopicKind::ShardChannel
        } else {
            TopicKind::Channel
        };
        let (mut sum, mut work) = self.broker.receiver_count(app, kind, channel);
        for report in self.reports.of_app(app) {
            let (count, steps) = report.receiver_count(kind, channel);
            sum += count;
            work += CHANNEL_STEPS + steps;
        }
        (sum, work)
    }
}

impl Keyspace {
    /// Number of the app's subscribers of each channel on all nodes, without patterns.
    pub async fn subscriber_counts(
        &self,
        scope: &Scope,
        kind: TopicKind,
        channels: &[Bytes],
    ) -> Vec<usize> {
        let app = scope.app_name();
        let question = Question::Counts {
            app: app.to_owned(),
            kind,
            channels: channels.to_vec(),
        };
        let bytes: usize = channels.iter().map(|name| name.len() + 1).sum();
        let _lock = if bytes >= LARGE_QUESTION_BYTES {
            Some(self.slow_read_locks.lock(scope).await)
        } else {
            None
        };
        let answers = self.ask_other_nodes::<Vec<usize>>(app, &question).await;
        let mut sums = self.broker.subscriber_counts(app, kind, channels);
        for answer in answers {
            let counts = match answer {
                Answer::Given(counts) => counts,
                Answer::Late(report) => {
                    let count = |channel: &Bytes| report.subscriber_count(kind, channel);
                    channels.iter().map(count).collect()
                }
            };
            for (sum, count) in sums.iter_mut().zip(counts) {
                *sum += count;
            }
        }
        sums
    }

    /// The app's topics with subscribers on any node whose names match `pattern`. An app runs one
    /// such query at a time.
    ///
    /// # Errors
    /// If the pattern is too long.
    pub async fn topic_names(
        &self,
        scope: &Scope,
        kind: TopicKind,
        pattern: Option<&Bytes>,
    ) -> Result<BTreeSet<Bytes>, Reply> {
        let glob = pattern.map(|pattern| Glob::new(pattern)).transpose()?;
        let app = scope.app_name();
        let question = Question::Names {
            app: app.to_owned(),
            kind,
            pattern: pattern.cloned(),
        };
        let _lock = self.slow_read_locks.lock(scope).await;
        let mut lists = vec![self.broker.topic_names(app, kind, glob.as_ref()).await];
        for answer in self.ask_other_nodes(app, &question).await {
            lists.push(match answer {
                Answer::Given(names) => names,
                Answer::Late(report) => matching_names(report.names(kind), glob.as_ref()).await,
            });
        }
        let mut all = BTreeSet::new();
        let mut steps = 0;
        for name in lists.into_iter().flatten() {
            steps += 4 * CHANNEL_STEPS + name.len() / 4;
            all.insert(name);
            yield_after(&mut steps).await;
        }
        Ok(all)
    }

    /// Asks all other nodes at once. Nodes of which nothing is known are left out.
    async fn ask_other_nodes<T: DeserializeOwned>(
        &self,
        app: &str,
        question: &Question,
    ) -> Vec<Answer<T>> {
        let nodes = self.log.other_nodes();
        if nodes.is_empty() {
            return Vec::new();
        }
        let question = question.encode();
        let asked = nodes
            .into_iter()
            .map(|node| self.ask(node, app, question.clone()));
        join_all(asked).await.into_iter().flatten().collect()
    }

    async fn ask<T: DeserializeOwned>(
        &self,
        node: u64,
        app: &str,
        question: Bytes,
    ) -> Option<Answer<T>> {
        let limit = if self.reports.is_silent(node) {
            REDIS_SILENT_PEER_ANSWER_TIMEOUT
        } else {
            REDIS_PEER_ANSWER_TIMEOUT
        };
        match timeout(limit, self.log.ask_node(node, question)).await {
            Ok(answer) => codec::decode(&answer.ok()?).ok().map(Answer::Given),
            Err(_) => self.reports.of_node(node, app).map(Answer::Late),
        }
    }

    /// The commands among `calls` that publish a message.
    pub(in crate::keyspace) fn find_published(&self, calls: &[Call]) -> Vec<Published> {
        let published = |(position, call): (usize, &Call)| {
            let kind = match call.spec()?.name {
                "publish" => TopicKind::Channel,
                "spublish" => TopicKind::ShardChannel,
                _ => return None,
            };
            let channel = call.0.get(1)?.clone();
            Some(Published {
                position,
                kind,
                channel,
            })
        };
        calls.iter().enumerate().filter_map(published).collect()
    }

    /// Sets the replies of these commands to the number of receivers: those on this node, and those
    /// that the others last reported.
    pub(in crate::keyspace) async fn count_receivers(
        &self,
        scope: &Scope,
        published: Vec<Published>,
        replies: &mut [Reply],
    ) {
        if published.is_empty() {
            return;
        }
        let app = scope.app_name();
        let reports = self.reports.of_app(app);
        let mut work = 0;
        for Published {
            position,
            kind,
            channel,
        } in published
        {
            let Some(reply @ Reply::Int(_)) = replies.get_mut(position) else {
                continue;
            };
            let (mut sum, steps) = self.broker.receiver_count(app, kind, &channel);
            work += CHANNEL_STEPS + steps;
            yield_after(&mut work).await;
            for report in &reports {
                let (count, steps) = report.receiver_count(kind, &channel);
                sum += count;
                work += CHANNEL_STEPS + steps;
                yield_after(&mut work).await;
            }
            *reply = Reply::count(sum);
        }
    }
}
