//! Pub/sub: delivers messages from the log to the subscribers on this node, whichever node they
//! were published on.
//!
//! A message arrives when its record is applied, so all nodes deliver all messages in the same
//! order. The thread that applies records only passes a message to the apps that may receive it:
//! keyspace events to the apps that may access the key, other messages to one app. Each app has a
//! task that matches messages with its subscriptions (`app_subscribers`), so its patterns delay
//! neither the log nor other apps. Every queue is limited; subscribers that do not keep up are
//! disconnected, as in Redis.
//!
//! A subscription begins and ends after all messages that were acknowledged before, because the node first
//! catches up with the leader. A node that installs a snapshot has missed messages, and disconnects its
//! subscribers.
//!
//! A subscriber behind a connector may move to another node, which sends it what it has missed from its `history`.
//! `retention` tells all nodes which apps need one.
//!
//! Subscriptions are not in the log: they end with their node. `counts` adds up those of all nodes.
//! For `PUBSUB`, it asks the others (`questions`); for `PUBLISH`, it uses their last `reports`.

pub(crate) mod app_subscribers;
pub(super) mod counts;
mod history;
pub(crate) mod message_queue;
mod questions;
pub(super) mod reports;
pub(crate) mod retention;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::{Mutex, RwLock};
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::limits::READ_YIELD_WORK;
use sojourn_connector::frames::MessagePosition;
use sojourn_store::decide::notify;
use sojourn_store::state::{Entries, Notification, NotificationReceiver, Record, State};

use super::{AppScope, Glob, Reply, Scope};
use app_subscribers::{AppSubscribers, warn_slow_subscribers, yield_after};
use history::History;
use message_queue::{MessageQueue, MessageReader};

/// Work to list a channel, in steps of [`WorkLimit`](sojourn_store::decide::redis::WorkLimit), and channels
/// that are read under one lock.
const CHANNEL_STEPS: usize = 16;
const CHANNELS_PER_PAGE: usize = READ_YIELD_WORK / CHANNEL_STEPS;
/// Messages of the history that are compared with a subscriber's topics at once.
const MISSED_MESSAGES_PER_PAGE: usize = 64;
/// Bytes that a subscription adds to its name in a command.
const TOPIC_FRAMING_BYTES: usize = 9;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    /// The pattern that matched, if the subscription is a pattern.
    pub pattern: Option<Bytes>,
    /// Whether it was published by `SPUBLISH`.
    pub is_sharded: bool,
    pub channel: Bytes,
    pub payload: Bytes,
    /// A subscriber gets one copy for each subscription that matches, all with the same position.
    pub position: MessagePosition,
}

impl Message {
    /// The kind of its channel.
    fn kind(&self) -> TopicKind {
        if self.is_sharded {
            TopicKind::ShardChannel
        } else {
            TopicKind::Channel
        }
    }
}

#[derive(Default)]
pub struct Broker {
    /// Whether another node has said that its subscriptions have changed.
    are_reports_outdated: AtomicBool,
    /// The subscribers of each app, and their number.
    apps: RwLock<Vec<(Arc<AppSubscribers>, usize)>>,
    next_id: AtomicU64,
    /// Locked while a message is passed on, so the apps have got all messages up to its end.
    history: Mutex<History>,
}

/// A client's subscriptions; dropping it ends them.
pub struct Subscriber {
    broker: Arc<Broker>,
    id: u64,
    app_subscribers: Arc<AppSubscribers>,
    queue: Arc<MessageQueue>,
    messages: MessageReader,
    /// Messages that come before those of the queue.
    first_messages: VecDeque<Message>,
    channels: BTreeSet<Bytes>,
    patterns: BTreeSet<Bytes>,
    shard_channels: BTreeSet<Bytes>,
    topic_bytes: usize,
}

/// What a subscription is for. Nodes send it to each other: add new kinds at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum TopicKind {
    Channel,
    Pattern,
    /// A channel of `SSUBSCRIBE` and `SPUBLISH`. These have names of their own, and no patterns.
    ShardChannel,
}

impl TopicKind {
    pub const ALL: [Self; 3] = [Self::Pattern, Self::Channel, Self::ShardChannel];
}

impl Broker {
    /// Call before the log is replayed, so that a node that restarts has the recent messages again.
    pub fn follow(state: &State) -> Arc<Self> {
        let broker = Arc::new(Self::default());
        state.subscribe(broker.clone());
        broker
    }

    /// Adds a subscriber without subscriptions. `app` is `None` for clients with access to all
    /// keys.
    pub fn add_subscriber(self: &Arc<Self>, app: Option<AppScope>) -> Subscriber {
        let subscribers = {
            let mut all = self.apps.write();
            match all
                .iter_mut()
                .find(|(subscribers, _)| subscribers.is_for_app(app.as_ref()))
            {
                Some((subscribers, count)) => {
                    *count += 1;
                    subscribers.clone()
                }
                None => {
                    let subscribers = AppSubscribers::new(app);
                    all.push((subscribers.clone(), 1));
                    subscribers
                }
            }
        };
        let (queue, messages) = subscribers.new_queue();
        Subscriber {
            broker: self.clone(),
            id: self.next_id.fetch_add(1, Ordering::Relaxed),
            app_subscribers: subscribers,
            queue: Arc::new(queue),
            messages,
            first_messages: VecDeque::new(),
            channels: BTreeSet::new(),
            patterns: BTreeSet::new(),
            shard_channels: BTreeSet::new(),
            topic_bytes: 0,
        }
    }

    /// The subscribers of the app with this name; `""` for clients with access to all keys.
    fn subscribers_of(&self, app: &str) -> Option<Arc<AppSubscribers>> {
        self.all_subscribers()
            .into_iter()
            .rfind(|subscribers| subscribers.app_name() == app)
    }

    /// The subscribers of each app, without those that were disconnected.
    fn all_subscribers(&self) -> Vec<Arc<AppSubscribers>> {
        let apps = self.apps.read();
        let all = apps.iter().map(|(subscribers, _)| subscribers);
        all.filter(|subscribers| subscribers.is_open())
            .cloned()
            .collect()
    }

    /// Number of subscriptions on this node that receive what the app publishes in a channel, and
    /// the steps that it took to count them.
    fn receiver_count(&self, app: &str, by: TopicKind, channel: &[u8]) -> (usize, usize) {
        self.subscribers_of(app).map_or((0, 0), |subscribers| {
            subscribers.receiver_count(by, channel)
        })
    }

    /// Number of subscribers of each channel on this node, without patterns.
    fn subscriber_counts(&self, app: &str, by: TopicKind, channels: &[Bytes]) -> Vec<usize> {
        self.subscribers_of(app).map_or_else(
            || vec![0; channels.len()],
            |subscribers| subscribers.subscriber_counts(by, channels),
        )
    }

    /// The app's topics with subscribers on this node whose names match `pattern`.
    async fn topic_names(&self, app: &str, by: TopicKind, pattern: Option<&Glob>) -> Vec<Bytes> {
        let Some(subscribers) = self.subscribers_of(app) else {
            return Vec::new();
        };
        let mut names = Vec::new();
        let mut last_name = None;
        loop {
            let page = subscribers.names_after(by, last_name.as_ref(), CHANNELS_PER_PAGE);
            let Some(end) = page.last().cloned() else {
                return matching_names(names, pattern).await;
            };
            last_name = Some(end);
            if page.len() == CHANNELS_PER_PAGE {
                // other clients share the thread
                tokio::task::yield_now().await;
            }
            names.extend(page);
        }
    }

    /// Number of the app's topics of this kind with subscribers on this node.
    pub fn topic_count(&self, app: &str, by: TopicKind) -> usize {
        self.subscribers_of(app)
            .map_or(0, |subscribers| subscribers.topic_count(by))
    }

    fn deliver(&self, owner: Option<&[u8]>, message: &Message) {
        for (subscribers, _) in self
            .apps
            .read()
            .iter()
            .filter(|(subscribers, _)| subscribers.may_receive(owner, message))
        {
            if subscribers.enqueue(message).is_err() {
                warn_slow_subscribers();
            }
        }
    }

    /// Removes a subscriber. After the last one, the app's task ends.
    fn remove_subscriber(&self, subscribers: &Arc<AppSubscribers>) {
        let mut all = self.apps.write();
        let Some(at) = all
            .iter()
            .position(|(existing, _)| Arc::ptr_eq(existing, subscribers))
        else {
            return;
        };
        all[at].1 -= 1;
        if all[at].1 == 0 {
            all.remove(at).0.close();
        }
    }
}

/// The names that match `pattern`; all without one.
async fn matching_names(names: Vec<Bytes>, pattern: Option<&Glob>) -> Vec<Bytes> {
    let Some(pattern) = pattern else {
        return names;
    };
    let mut matching = Vec::new();
    let mut steps = 0;
    for name in names {
        steps += CHANNEL_STEPS + pattern.steps(name.len()) / 4;
        if pattern.matches(&name) {
            matching.push(name);
        }
        yield_after(&mut steps).await;
    }
    matching
}

impl NotificationReceiver for Broker {
    fn receive(&self, index: u64, stamp: Millis, notification: &Notification) {
        let (channel, payload, is_sharded) = match notification {
            Notification::Message { channel, payload } => (channel, payload, false),
            Notification::ShardMessage { channel, payload } => (channel, payload, true),
            Notification::Session { .. }
            | Notification::Origin { .. }
            | Notification::Evicted { .. } => return,
        };
        let (owner, plain) = notify::split_app_channel(channel);
        let mut history = self.history.lock();
        let message = Message {
            pattern: None,
            is_sharded,
            channel: channel.slice_ref(plain),
            payload: payload.clone(),
            position: history.next_position(index),
        };
        history.add(owner, &message, stamp);
        self.deliver(owner, &message);
    }

    fn record_applied(&self, record: &Record, entries: &Entries) {
        self.history.lock().follow_record(record, entries);
    }

    fn received_up_to(&self, index: u64) {
        self.history.lock().advance_to(index);
    }

    fn missed_up_to(&self, index: u64) {
        let mut history = self.history.lock();
        history.restart_after(index);
        for subscribers in self.all_subscribers() {
            subscribers.close();
        }
    }
}

impl Subscriber {
    /// Waits for the next message; `None` if the subscriber was disconnected because it has missed
    /// one.
    pub async fn next(&mut self) -> Option<Message> {
        match self.first_messages.pop_front() {
            Some(message) => Some(message),
            None => self.messages.next().await,
        }
    }

    /// Returns a queued message, if there is one.
    pub fn try_next(&mut self) -> Option<Message> {
        let first = self.first_messages.pop_front();
        first.or_else(|| self.messages.try_next())
    }

    /// Returns a queued message, unless it comes after `end`.
    pub fn try_next_until(&mut self, end: MessagePosition) -> Option<Message> {
        let message = self.try_next()?;
        if message.position > end {
            self.first_messages.push_front(message);
            return None;
        }
        Some(message)
    }

    /// The position that this node has reached, once all messages up to there are queued. `None` if one is missing.
    pub async fn queued_position(&self) -> Option<MessagePosition> {
        let end = self.broker.history.lock().end();
        self.wait_for_delivery().await;
        (self.app_subscribers.is_open() && self.queue.is_open()).then_some(end)
    }

    /// Has all nodes keep the app's messages for as long as it has subscribers here.
    pub fn mark_as_movable(&self, scope: &Scope) {
        self.app_subscribers
            .movable_scope
            .get_or_init(|| scope.clone());
    }

    /// Queues some of the messages between two positions from the history, before all others.
    ///
    /// Returns how far they reach; `None` if this node does not have them.
    pub fn queue_missed(
        &mut self,
        app: &AppScope,
        after: MessagePosition,
        end: MessagePosition,
    ) -> Option<MessagePosition> {
        let page = self
            .broker
            .history
            .lock()
            .read(app, after, end, MISSED_MESSAGES_PER_PAGE)?;
        let reached = page.last().map_or(end, |message| message.position);
        for message in page.iter().rev() {
            for copy in self.copies_of(message).into_iter().rev() {
                self.first_messages.push_front(copy);
            }
        }
        // the patterns are gone once the app's subscribers are disconnected
        self.app_subscribers.is_open().then_some(reached)
    }

    /// One for each subscription that matches, in the order of their delivery.
    fn copies_of(&self, message: &Message) -> Vec<Message> {
        let mut copies = Vec::new();
        if self.topics(message.kind()).contains(&message.channel) {
            copies.push(message.clone());
        }
        for pattern in &self.patterns {
            if !message.is_sharded
                && self
                    .app_subscribers
                    .pattern_matches(pattern, &message.channel)
            {
                copies.push(Message {
                    pattern: Some(pattern.clone()),
                    ..message.clone()
                });
            }
        }
        copies
    }

    /// Waits until the messages that this node has applied are queued.
    pub async fn wait_for_delivery(&self) {
        self.app_subscribers.wait_for_delivery().await;
    }

    pub fn queued_count(&self) -> usize {
        self.first_messages.len() + self.messages.count()
    }

    /// Whether it was disconnected. The queued messages are then its last ones.
    pub fn is_disconnected(&self) -> bool {
        !self.queue.is_open()
    }

    /// Subscribes to a channel or a pattern.
    ///
    /// # Errors
    /// If the pattern is too long, or the app has too many subscriptions.
    pub fn subscribe(&mut self, by: TopicKind, name: &Bytes) -> Result<(), Reply> {
        if self.topics(by).contains(name) {
            return Ok(());
        }
        // copied, so that the subscription does not keep the receive buffer alive
        let name = Bytes::copy_from_slice(name);
        self.app_subscribers
            .subscribe(by, &name, self.id, &self.queue)?;
        self.topic_bytes += name.len() + TOPIC_FRAMING_BYTES;
        self.topics_mut(by).insert(name);
        Ok(())
    }

    pub fn unsubscribe(&mut self, by: TopicKind, name: &Bytes) {
        if self.topics_mut(by).remove(name) {
            self.topic_bytes -= name.len() + TOPIC_FRAMING_BYTES;
            self.app_subscribers.unsubscribe(by, name, self.id);
        }
    }

    fn topics_mut(&mut self, by: TopicKind) -> &mut BTreeSet<Bytes> {
        match by {
            TopicKind::Channel => &mut self.channels,
            TopicKind::Pattern => &mut self.patterns,
            TopicKind::ShardChannel => &mut self.shard_channels,
        }
    }

    pub fn topics(&self, by: TopicKind) -> &BTreeSet<Bytes> {
        match by {
            TopicKind::Channel => &self.channels,
            TopicKind::Pattern => &self.patterns,
            TopicKind::ShardChannel => &self.shard_channels,
        }
    }

    /// The number of subscriptions that Redis tells a client after a change of this kind: channels
    /// and patterns count together, shard channels alone.
    pub fn topic_count(&self, by: TopicKind) -> usize {
        match by {
            TopicKind::Channel | TopicKind::Pattern => self.channels.len() + self.patterns.len(),
            TopicKind::ShardChannel => self.shard_channels.len(),
        }
    }

    /// The most bytes that the names of its topics need in a command.
    pub fn topic_bytes(&self) -> usize {
        self.topic_bytes
    }

    pub fn has_subscriptions(&self) -> bool {
        TopicKind::ALL.iter().any(|by| !self.topics(*by).is_empty())
    }
}

impl Drop for Subscriber {
    fn drop(&mut self) {
        for by in TopicKind::ALL {
            self.topics(by)
                .iter()
                .for_each(|name| self.app_subscribers.unsubscribe(by, name, self.id));
        }
        self.broker.remove_subscriber(&self.app_subscribers);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;
    use sojourn_base::limits::{REDIS_APP_PATTERNS_MAX, REDIS_SUBSCRIBER_QUEUE_BYTES_MAX};

    use super::*;

    fn message(channel: &[u8], payload: &'static [u8]) -> Notification {
        Notification::Message {
            channel: Bytes::copy_from_slice(channel),
            payload: Bytes::from_static(payload),
        }
    }

    fn app(name: &str) -> AppScope {
        AppScope {
            name: name.into(),
            keys: format!("{name}:").as_str().into(),
            may_sign_in: false,
            share: 50,
        }
    }

    fn add_subscription(
        broker: &Arc<Broker>,
        app: Option<AppScope>,
        by: TopicKind,
        name: &'static str,
    ) -> Subscriber {
        let mut subscriber = broker.add_subscriber(app);
        subscriber
            .subscribe(by, &Bytes::from_static(name.as_bytes()))
            .expect("subscribe");
        subscriber
    }

    /// Receives messages until one in the channel `last`; returns their channels.
    async fn received_channels(subscriber: &mut Subscriber, last: &str) -> Vec<String> {
        let mut all = Vec::new();
        while all.last().is_none_or(|channel| channel != last) {
            let message = subscriber.next().await.expect("receive a message");
            all.push(String::from_utf8_lossy(&message.channel).into_owned());
        }
        all
    }

    #[tokio::test]
    async fn subscribers_receive_by_channel_and_pattern() {
        let broker: Arc<Broker> = Arc::default();
        let mut one = add_subscription(&broker, None, TopicKind::Channel, "news");
        one.subscribe(TopicKind::Pattern, &Bytes::from_static(b"n*"))
            .expect("subscribe");
        broker.receive(1, 0, &message(b"news", b"a"));
        broker.receive(2, 0, &message(b"other", b"b"));
        broker.receive(3, 0, &message(b"next", b"c"));
        let mut next = async || {
            one.next()
                .await
                .map(|message| (message.pattern, message.payload))
        };
        assert_eq!(next().await, Some((None, Bytes::from_static(b"a"))));
        assert_eq!(
            next().await,
            Some((Some(Bytes::from_static(b"n*")), Bytes::from_static(b"a")))
        );
        assert_eq!(
            next().await,
            Some((Some(Bytes::from_static(b"n*")), Bytes::from_static(b"c")))
        );
        let counted = || {
            let topics =
                [TopicKind::Channel, TopicKind::Pattern].map(|kind| broker.topic_count("", kind));
            (
                broker.receiver_count("", TopicKind::Channel, b"news").0,
                topics,
            )
        };
        assert_eq!(counted(), (2, [1, 1]));
        assert_eq!(
            broker.subscriber_counts("", TopicKind::Channel, &["news".into(), "other".into()]),
            [1, 0]
        );
        assert_eq!(
            broker.receiver_count("blog", TopicKind::Channel, b"news").0,
            0
        );
        drop(one);
        assert_eq!(counted(), (0, [0, 0]));
        assert!(broker.apps.read().is_empty());
    }

    #[tokio::test]
    async fn apps_receive_only_own_events_and_channels() {
        let broker: Arc<Broker> = Arc::default();
        let mut blog = add_subscription(&broker, Some(app("blog")), TopicKind::Pattern, "*");
        let mut everything = add_subscription(&broker, None, TopicKind::Pattern, "*");
        broker.receive(1, 0, &message(b"__keyevent@0__:del", b"shop:1"));
        broker.receive(1, 0, &message(b"__keyspace@0__:shop:1", b"del"));
        broker.receive(1, 0, &message(b"__keyevent@0__:set", b"blog:1"));
        broker.receive(1, 0, &message(b"__keyspace@0__:blog:1", b"set"));
        broker.receive(1, 0, &message(b"chat", b"without an app"));
        for name in ["shop", "blog"] {
            broker.receive(
                1,
                0,
                &message(&notify::app_channel(name, b"chat"), b"shop:1"),
            );
            broker.receive(
                1,
                0,
                &message(
                    &notify::app_channel(name, b"__keyevent@0__:expired"),
                    b"shop:1",
                ),
            );
        }
        let own = [
            "__keyevent@0__:set",
            "__keyspace@0__:blog:1",
            "chat",
            "__keyevent@0__:expired",
        ];
        assert_eq!(
            received_channels(&mut blog, "__keyevent@0__:expired").await,
            own
        );
        let all = [
            "__keyevent@0__:del",
            "__keyspace@0__:shop:1",
            "__keyevent@0__:set",
            "__keyspace@0__:blog:1",
            "chat",
        ];
        assert_eq!(received_channels(&mut everything, "chat").await, all);
    }

    #[tokio::test]
    async fn applying_does_not_wait_for_pattern_matching() {
        let broker: Arc<Broker> = Arc::default();
        let mut subscriber = add_subscription(&broker, None, TopicKind::Pattern, "*");
        broker.receive(1, 0, &message(b"news", b"a"));
        // the matching task has not run yet on this thread
        assert_eq!(subscriber.try_next(), None);
        assert!(subscriber.next().await.is_some());
    }

    #[tokio::test]
    async fn subscribers_receive_no_older_messages() {
        let broker: Arc<Broker> = Arc::default();
        let _first = add_subscription(&broker, None, TopicKind::Channel, "news");
        broker.receive(1, 0, &message(b"news", b"before"));
        let mut second = add_subscription(&broker, None, TopicKind::Channel, "news");
        broker.receive(2, 0, &message(b"news", b"after"));
        assert_eq!(
            second.next().await.map(|message| message.payload),
            Some(Bytes::from_static(b"after"))
        );
    }

    #[tokio::test]
    async fn snapshot_disconnects_subscribers() {
        let broker: Arc<Broker> = Arc::default();
        let mut old = add_subscription(&broker, None, TopicKind::Channel, "news");
        broker.receive(1, 0, &message(b"news", b"before"));
        broker.missed_up_to(9);
        let mut new = add_subscription(&broker, None, TopicKind::Channel, "news");
        broker.receive(10, 0, &message(b"news", b"after"));
        let payload = |message: Message| message.payload;
        assert_eq!(old.next().await.map(payload), Some("before".into()));
        assert_eq!(old.next().await, None);
        assert_eq!(new.next().await.map(payload), Some("after".into()));
    }

    #[tokio::test]
    async fn slow_subscribers_are_disconnected() {
        let broker: Arc<Broker> = Arc::default();
        let mut slow = add_subscription(&broker, None, TopicKind::Channel, "news");
        let large = Notification::Message {
            channel: Bytes::from_static(b"news"),
            payload: vec![0; 1_000_000].into(),
        };
        (0..100).for_each(|n| broker.receive(n, 0, &large));
        let mut count = 0;
        while slow.next().await.is_some() {
            count += 1;
        }
        assert_eq!(count, REDIS_SUBSCRIBER_QUEUE_BYTES_MAX / 1_000_000);
        // new subscribers are not affected
        let mut new = add_subscription(&broker, None, TopicKind::Channel, "news");
        broker.receive(0, 0, &message(b"news", b"x"));
        assert!(new.next().await.is_some());
    }

    #[tokio::test]
    async fn listing_channels_yields_to_other_clients() {
        let broker: Arc<Broker> = Arc::default();
        let mut subscriber = broker.add_subscriber(None);
        for n in 0..2_000 {
            let name = Bytes::from(format!("{n:04}{}", "a".repeat(1_000)));
            subscriber
                .subscribe(TopicKind::Channel, &name)
                .expect("subscribe");
        }
        let pattern =
            Glob::new(format!("{}1", "*a".repeat(500)).as_bytes()).expect("compile the pattern");
        let steps = 2_000 * pattern.steps(1_004) / 4;
        let mut listing =
            std::pin::pin!(broker.topic_names("", TopicKind::Channel, Some(&pattern)));
        let mut polls = 1;
        while listing.as_mut().now_or_never().is_none() {
            polls += 1;
        }
        assert!(
            polls >= steps / READ_YIELD_WORK / 2,
            "{polls} polls for {steps} steps"
        );
        assert_eq!(
            broker
                .topic_names(
                    "",
                    TopicKind::Channel,
                    Some(&Glob::new(b"*9a*").expect("compile the pattern"))
                )
                .await
                .len(),
            200
        );
    }

    #[tokio::test]
    async fn patterns_are_limited_per_app() {
        let broker: Arc<Broker> = Arc::default();
        let mut subscribers: Vec<Subscriber> = Vec::new();
        let mut rejected = 0;
        for n in 0..REDIS_APP_PATTERNS_MAX {
            // long patterns count for more
            let pattern = Bytes::from(format!("*{n}{}", "a".repeat(100)));
            let mut subscriber = broker.add_subscriber(Some(app("blog")));
            rejected += usize::from(subscriber.subscribe(TopicKind::Pattern, &pattern).is_err());
            subscribers.push(subscriber);
        }
        assert_eq!(rejected, REDIS_APP_PATTERNS_MAX / 2);
        add_subscription(&broker, Some(app("shop")), TopicKind::Pattern, "*");
        drop(subscribers);
        add_subscription(&broker, Some(app("blog")), TopicKind::Pattern, "*");
    }
}
