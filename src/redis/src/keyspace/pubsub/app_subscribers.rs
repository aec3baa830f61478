//! App subscribers: the subscriptions of one app on this node, and the task that delivers its
//! messages.

use std::collections::{BTreeMap, HashMap};
use std::ops::Bound;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::RwLock;
use sojourn_base::limits::{
    READ_YIELD_WORK, REDIS_APP_PATTERNS_MAX, REDIS_APP_REPORT_BYTES_MAX,
    REDIS_APP_SUBSCRIPTION_BYTES_MAX,
};
use sojourn_base::logging::LogLimit;
use sojourn_base::random;
use sojourn_store::decide::notify;
use sojourn_store::state::Database;
use tokio::sync::watch;

use super::message_queue::{AppQueuedBytes, MessageQueue, MessageReader, Overflow, message_queue};
use super::questions::ReportedTopic;
use super::{Message, TopicKind};
use crate::keyspace::{AppScope, Glob, Reply, Scope};

/// Approximate memory of a subscription, without its name.
const SUBSCRIPTION_BYTES: usize = 128;
/// Approximate memory of a topic in a report, without its name.
const REPORTED_TOPIC_BYTES: usize = 48;
/// Work to deliver a message to a subscriber, in steps of
/// [`WorkLimit`](sojourn_store::decide::redis::WorkLimit).
const DELIVERY_STEPS: usize = 32;

/// Logs that slow subscribers were disconnected, at most once a minute: clients can cause it at
/// will.
pub fn warn_slow_subscribers() {
    static LIMIT: LogLimit = LogLimit::new(Duration::from_secs(60));
    if let Some(left_out) = LIMIT.allow() {
        tracing::warn!(
            left_out,
            "Redis subscribers were disconnected: they read messages too slowly"
        );
    }
}

/// The subscribers of one app. `app` is `None` for clients with access to all keys.
pub struct AppSubscribers {
    app: Option<AppScope>,
    /// Messages to match with the subscriptions.
    inbox: MessageQueue,
    /// Messages received so far: a subscription gets only later ones.
    received_count: AtomicU64,
    /// How many of them are in the queues of their subscribers; `u64::MAX` once the task has ended.
    delivered_count: watch::Sender<u64>,
    subscriptions: RwLock<Subscriptions>,
    /// Changes with the subscriptions. It begins at a random number, so that other nodes do not
    /// mistake it for that of an earlier set.
    version: AtomicU64,
    queued_bytes: AppQueuedBytes,
    /// The scope of the first subscriber that may move to another node.
    pub movable_scope: OnceLock<Scope>,
}

#[derive(Default)]
struct Subscriptions {
    channels: BTreeMap<Bytes, Topic>,
    patterns: BTreeMap<Bytes, Topic>,
    shard_channels: BTreeMap<Bytes, Topic>,
    /// Steps to match all patterns with one byte of a channel's name.
    pattern_words: usize,
    /// Approximate memory of all subscriptions.
    bytes: usize,
}

/// A channel or a pattern with subscribers.
struct Topic {
    /// The compiled pattern; `None` for a channel.
    glob: Option<Glob>,
    /// Subscriptions by the subscriber's id.
    subscriptions: HashMap<u64, TopicSubscription>,
}

struct TopicSubscription {
    queue: Arc<MessageQueue>,
    /// Messages that the app had received before the subscription.
    after_message: u64,
}

impl AppSubscribers {
    /// Creates the set for an app and starts its task, which ends after `close`.
    pub fn new(app: Option<AppScope>) -> Arc<Self> {
        let queued_bytes = AppQueuedBytes::default();
        let (inbox, messages) = message_queue(&queued_bytes);
        let app_subscribers = Arc::new(Self {
            app,
            inbox,
            received_count: AtomicU64::new(0),
            delivered_count: watch::Sender::new(0),
            subscriptions: RwLock::default(),
            version: AtomicU64::new(u64::from_le_bytes(random::bytes())),
            queued_bytes,
            movable_scope: OnceLock::new(),
        });
        tokio::spawn(app_subscribers.clone().deliver_messages(messages));
        app_subscribers
    }

    /// Whether this set takes subscribers of `app`. A set that was disconnected takes no new ones.
    pub fn is_for_app(&self, app: Option<&AppScope>) -> bool {
        let identity = |app: &AppScope| (app.name.clone(), app.keys.clone());
        self.inbox.is_open() && self.app.as_ref().map(identity) == app.map(identity)
    }

    /// The name of the app; `""` for clients with access to all keys.
    pub fn app_name(&self) -> &str {
        self.app.as_ref().map_or("", |app| &app.name)
    }

    /// Whether the subscribers still get messages.
    pub fn is_open(&self) -> bool {
        self.inbox.is_open()
    }

    /// Whether the app may receive a message that `owner` published.
    pub fn may_receive(&self, owner: Option<&[u8]>, message: &Message) -> bool {
        match (
            &self.app,
            owner,
            notify::event_key(&message.channel, &message.payload),
        ) {
            // an event without an owner is about the unnamed keyspace
            (Some(app), None, Some(key)) => app.keys.covers(Database::DEFAULT, key),
            (app, owner, _) => app.as_ref().map(|app| app.name.as_bytes()) == owner,
        }
    }

    pub fn new_queue(&self) -> (MessageQueue, MessageReader) {
        message_queue(&self.queued_bytes)
    }

    /// Queues a message for the subscribers, without waiting.
    ///
    /// # Errors
    /// `Overflow` if the queue is full. Then all subscribers of the app are disconnected.
    pub fn enqueue(&self, message: &Message) -> Result<(), Overflow> {
        self.received_count.fetch_add(1, Ordering::SeqCst);
        self.inbox.push(message)
    }

    /// Waits until the messages that were received so far are in the queues of their subscribers.
    pub async fn wait_for_delivery(&self) {
        let received = self.received_count.load(Ordering::SeqCst);
        let mut delivered = self.delivered_count.subscribe();
        // never fails: `self` has the sender
        let _ = delivered.wait_for(|count| *count >= received).await;
    }

    /// Ends the task after it has delivered the queued messages.
    pub fn close(&self) {
        self.inbox.close();
    }

    async fn deliver_messages(self: Arc<Self>, mut messages: MessageReader) {
        let mut number = 0;
        let mut work = 0;
        while let Some(message) = messages.next().await {
            number += 1;
            let recipients = self.subscriptions.read().recipients(&message, number);
            work += self.subscriptions.read().match_steps(&message.channel);
            for (queue, pattern) in recipients {
                if queue
                    .push(&Message {
                        pattern,
                        ..message.clone()
                    })
                    .is_err()
                {
                    warn_slow_subscribers();
                }
                work += DELIVERY_STEPS;
                yield_after(&mut work).await;
            }
            self.delivered_count.send_replace(number);
            yield_after(&mut work).await;
        }
        let Subscriptions {
            channels,
            patterns,
            shard_channels,
            ..
        } = std::mem::take(&mut *self.subscriptions.write());
        let all_subscriptions = channels
            .into_values()
            .chain(patterns.into_values())
            .chain(shard_channels.into_values())
            .flat_map(|topic| topic.subscriptions);
        all_subscriptions.for_each(|(_, subscription)| subscription.queue.close());
        self.delivered_count.send_replace(u64::MAX);
    }

    /// Adds a subscription to a channel or a pattern.
    ///
    /// # Errors
    /// If the pattern is too long, or the app has too many subscriptions.
    pub fn subscribe(
        &self,
        by: TopicKind,
        name: &Bytes,
        id: u64,
        queue: &Arc<MessageQueue>,
    ) -> Result<(), Reply> {
        let glob = if by == TopicKind::Pattern {
            Some(Glob::new(name)?)
        } else {
            None
        };
        let pattern_words = glob.as_ref().map_or(0, |glob| glob.steps(0));
        let mut all = self.subscriptions.write();
        if !self.is_open() {
            // the task may have closed the other queues already
            queue.close();
        }
        let pattern_words = if all.topics_mut(by).contains_key(name) {
            0
        } else {
            pattern_words
        };
        if all.bytes > REDIS_APP_SUBSCRIPTION_BYTES_MAX
            || all.pattern_words + pattern_words > REDIS_APP_PATTERNS_MAX
        {
            return Err(Reply::err(
                "ERR the clients of this app have too many subscriptions",
            ));
        }
        all.pattern_words += pattern_words;
        all.bytes += name.len() + SUBSCRIPTION_BYTES;
        let subscription = TopicSubscription {
            queue: queue.clone(),
            after_message: self.received_count.load(Ordering::SeqCst),
        };
        let topic = all
            .topics_mut(by)
            .entry(name.clone())
            .or_insert_with(|| Topic {
                glob,
                subscriptions: HashMap::new(),
            });
        topic.subscriptions.insert(id, subscription);
        self.version.fetch_add(1, Ordering::SeqCst);
        Ok(())
    }

    pub fn unsubscribe(&self, by: TopicKind, name: &Bytes, id: u64) {
        let mut subscriptions = self.subscriptions.write();
        let Some(topic) = subscriptions.topics_mut(by).get_mut(name) else {
            return;
        };
        if topic.subscriptions.remove(&id).is_none() {
            return;
        }
        self.version.fetch_add(1, Ordering::SeqCst);
        let is_unused = topic.subscriptions.is_empty();
        subscriptions.bytes -= name.len() + SUBSCRIPTION_BYTES;
        if is_unused
            && let Some(Topic {
                glob: Some(glob), ..
            }) = subscriptions.topics_mut(by).remove(name)
        {
            subscriptions.pattern_words -= glob.steps(0);
        }
    }

    /// Number of subscriptions that receive messages of a channel, and the steps to count them.
    pub fn receiver_count(&self, by: TopicKind, channel: &[u8]) -> (usize, usize) {
        let subscriptions = self.subscriptions.read();
        let by_pattern: usize = subscriptions
            .matching_patterns(by, channel)
            .map(|(_, topic)| topic.subscriptions.len())
            .sum();
        let count = by_pattern + subscriptions.subscriber_count(by, channel);
        (count, subscriptions.match_steps(channel))
    }

    /// Whether a pattern that has subscribers matches a channel.
    pub fn pattern_matches(&self, pattern: &Bytes, channel: &[u8]) -> bool {
        let subscriptions = self.subscriptions.read();
        let topic = subscriptions.patterns.get(pattern);
        let glob = topic.and_then(|topic| topic.glob.as_ref());
        glob.is_some_and(|glob| glob.matches(channel))
    }

    /// Number of subscribers of each channel, without patterns.
    pub fn subscriber_counts(&self, by: TopicKind, channels: &[Bytes]) -> Vec<usize> {
        let subscriptions = self.subscriptions.read();
        channels
            .iter()
            .map(|channel| subscriptions.subscriber_count(by, channel))
            .collect()
    }

    /// The names of the next topics after `last`, in order, at most `max`.
    pub fn names_after(&self, by: TopicKind, last: Option<&Bytes>, max: usize) -> Vec<Bytes> {
        let from = last.map_or(Bound::Unbounded, Bound::Excluded);
        let subscriptions = self.subscriptions.read();
        subscriptions
            .topics(by)
            .range::<Bytes, _>((from, Bound::Unbounded))
            .take(max)
            .map(|(name, _)| name.clone())
            .collect()
    }

    /// Number of topics of this kind with subscribers.
    pub fn topic_count(&self, by: TopicKind) -> usize {
        self.subscriptions.read().topics(by).len()
    }

    /// A number that changes with the subscriptions. Read it before them.
    pub fn version(&self) -> u64 {
        self.version.load(Ordering::SeqCst)
    }

    /// The topics with their numbers of subscribers, as many as fit into a report; patterns first.
    pub fn reported_topics(&self) -> Vec<ReportedTopic> {
        let subscriptions = self.subscriptions.read();
        let all = TopicKind::ALL.into_iter().flat_map(|kind| {
            let topics = subscriptions.topics(kind).iter();
            topics.map(move |(name, topic)| ReportedTopic {
                kind,
                name: name.clone(),
                subscribers: topic.subscriptions.len(),
            })
        });
        let mut bytes = 0;
        let fits = |topic: &ReportedTopic| {
            bytes += topic.name.len() + REPORTED_TOPIC_BYTES;
            bytes <= REDIS_APP_REPORT_BYTES_MAX
        };
        all.take_while(fits).collect()
    }
}

impl Subscriptions {
    fn topics_mut(&mut self, by: TopicKind) -> &mut BTreeMap<Bytes, Topic> {
        match by {
            TopicKind::Channel => &mut self.channels,
            TopicKind::Pattern => &mut self.patterns,
            TopicKind::ShardChannel => &mut self.shard_channels,
        }
    }

    fn topics(&self, by: TopicKind) -> &BTreeMap<Bytes, Topic> {
        match by {
            TopicKind::Channel => &self.channels,
            TopicKind::Pattern => &self.patterns,
            TopicKind::ShardChannel => &self.shard_channels,
        }
    }

    /// The patterns that match a channel of this kind.
    fn matching_patterns(
        &self,
        by: TopicKind,
        channel: &[u8],
    ) -> impl Iterator<Item = (&Bytes, &Topic)> {
        let patterns = (by == TopicKind::Channel).then_some(&self.patterns);
        patterns.into_iter().flatten().filter(|(_, topic)| {
            topic
                .glob
                .as_ref()
                .is_some_and(|glob| glob.matches(channel))
        })
    }

    fn subscriber_count(&self, by: TopicKind, channel: &[u8]) -> usize {
        self.topics(by)
            .get(channel)
            .map_or(0, |topic| topic.subscriptions.len())
    }

    /// Steps to match a channel with all patterns.
    fn match_steps(&self, channel: &[u8]) -> usize {
        self.pattern_words * channel.len() / 4
    }

    /// The queues that get the message with this number, each with the pattern that matched.
    fn recipients(
        &self,
        message: &Message,
        number: u64,
    ) -> Vec<(Arc<MessageQueue>, Option<Bytes>)> {
        let by = message.kind();
        let channel = &message.channel;
        let by_name = self.topics(by).get(channel).map(|topic| (None, topic));
        let by_pattern = self
            .matching_patterns(by, channel)
            .map(|(pattern, topic)| (Some(pattern), topic));
        let recipients = by_name
            .into_iter()
            .chain(by_pattern)
            .flat_map(|(pattern, topic)| {
                let new_enough = topic
                    .subscriptions
                    .values()
                    .filter(move |subscription| subscription.after_message < number);
                new_enough.map(move |subscription| (subscription.queue.clone(), pattern.cloned()))
            });
        recipients.collect()
    }
}

/// Yields to other clients after a certain amount of work.
pub async fn yield_after(work: &mut usize) {
    if *work > READ_YIELD_WORK {
        *work = 0;
        tokio::task::yield_now().await;
    }
}
