//! Pub/sub: delivers messages from the log to the subscribers on this node, whichever node they
//! were published on.
//!
//! A message arrives when its record is applied, so all nodes deliver all messages in the same
//! order. The thread that applies records only passes a message to the apps that may receive it:
//! keyspace events to the apps that may access the key, other messages to one app. Each app has a
//! task that matches messages with its subscriptions (`app_subscribers`), so its patterns delay
//! neither the log nor other apps. Every queue is limited; subscribers that do not keep up are
//! disconnected, as in Redis.

pub(crate) mod app_subscribers;
pub(crate) mod message_queue;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use parking_lot::RwLock;

use super::{AppScope, Glob, Reply};
use crate::clock::Millis;
use crate::decide::notify;
use crate::limits::READ_YIELD_WORK;
use crate::state::{Notification, NotificationReceiver};
use app_subscribers::{AppSubscribers, warn_slow_subscribers};
use message_queue::{MessageQueue, MessageReader};

/// Work to list a channel, in steps of [`WorkLimit`](crate::decide::redis::WorkLimit), and channels
/// that are read under one lock.
const CHANNEL_STEPS: usize = 16;
const CHANNELS_PER_PAGE: usize = READ_YIELD_WORK / CHANNEL_STEPS;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    /// The pattern that matched, if the subscription is a pattern.
    pub pattern: Option<Bytes>,
    pub channel: Bytes,
    pub payload: Bytes,
}

#[derive(Default)]
pub struct Broker {
    /// The subscribers of each app, and their number.
    apps: RwLock<Vec<(Arc<AppSubscribers>, usize)>>,
    next_id: AtomicU64,
}

/// A client's subscriptions; dropping it ends them.
pub struct Subscriber {
    broker: Arc<Broker>,
    id: u64,
    app_subscribers: Arc<AppSubscribers>,
    queue: Arc<MessageQueue>,
    messages: MessageReader,
    channels: BTreeSet<Bytes>,
    patterns: BTreeSet<Bytes>,
}

/// Whether a subscription is for a channel or a pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TopicKind {
    Channel,
    Pattern,
}

impl Broker {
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
            channels: BTreeSet::new(),
            patterns: BTreeSet::new(),
        }
    }

    fn subscribers_of(&self, app: Option<&AppScope>) -> Option<Arc<AppSubscribers>> {
        self.apps
            .read()
            .iter()
            .find(|(subscribers, _)| subscribers.is_for_app(app))
            .map(|(subscribers, _)| subscribers.clone())
    }

    /// Number of subscriptions on this node that receive what the app publishes in a channel.
    pub fn receiver_count(&self, app: Option<&AppScope>, channel: &[u8]) -> usize {
        self.subscribers_of(app)
            .map_or(0, |subscribers| subscribers.receiver_count(channel))
    }

    /// Number of subscribers of each channel, without patterns.
    pub fn subscriber_counts(&self, app: Option<&AppScope>, channels: &[Bytes]) -> Vec<usize> {
        self.subscribers_of(app).map_or_else(
            || vec![0; channels.len()],
            |subscribers| subscribers.subscriber_counts(channels),
        )
    }

    /// The app's channels with subscribers that match `pattern`.
    pub async fn channels(&self, app: Option<&AppScope>, pattern: Option<&Glob>) -> Vec<Bytes> {
        let Some(subscribers) = self.subscribers_of(app) else {
            return Vec::new();
        };
        let mut matching_channels = Vec::new();
        let mut last_channel = None;
        let mut steps = 0;
        loop {
            let page = subscribers.channels_after(last_channel.as_ref(), CHANNELS_PER_PAGE);
            let Some(end) = page.last().cloned() else {
                return matching_channels;
            };
            last_channel = Some(end);
            for name in page {
                if pattern.is_none_or(|pattern| pattern.matches(&name)) {
                    matching_channels.push(name.clone());
                }
                steps += CHANNEL_STEPS + pattern.map_or(0, |pattern| pattern.steps(name.len()) / 4);
                if steps > READ_YIELD_WORK {
                    steps = 0;
                    // other clients share the thread
                    tokio::task::yield_now().await;
                }
            }
        }
    }

    /// Number of the app's channels or patterns with subscribers.
    pub fn topic_count(&self, app: Option<&AppScope>, by: TopicKind) -> usize {
        self.subscribers_of(app)
            .map_or(0, |subscribers| subscribers.topic_count(by))
    }

    fn deliver(&self, channel: &Bytes, payload: &Bytes) {
        let (owner, plain) = notify::split_app_channel(channel);
        let message = Message {
            pattern: None,
            channel: channel.slice_ref(plain),
            payload: payload.clone(),
        };
        for (subscribers, _) in self
            .apps
            .read()
            .iter()
            .filter(|(subscribers, _)| subscribers.may_receive(owner, &message))
        {
            if subscribers.enqueue(&message).is_err() {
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

impl NotificationReceiver for Broker {
    fn receive(&self, _: u64, _: Millis, notification: &Notification) {
        if let Notification::Message { channel, payload } = notification {
            self.deliver(channel, payload);
        }
    }
}

impl Subscriber {
    /// Waits for the next message; `None` if the subscriber was disconnected because it did not
    /// keep up.
    pub async fn next(&mut self) -> Option<Message> {
        self.messages.next().await
    }

    /// Returns a queued message, if there is one.
    pub fn try_next(&mut self) -> Option<Message> {
        self.messages.try_next()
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
        self.topics_mut(by).insert(name);
        Ok(())
    }

    pub fn unsubscribe(&mut self, by: TopicKind, name: &Bytes) {
        if self.topics_mut(by).remove(name) {
            self.app_subscribers.unsubscribe(by, name, self.id);
        }
    }

    fn topics_mut(&mut self, by: TopicKind) -> &mut BTreeSet<Bytes> {
        match by {
            TopicKind::Channel => &mut self.channels,
            TopicKind::Pattern => &mut self.patterns,
        }
    }

    pub fn topics(&self, by: TopicKind) -> &BTreeSet<Bytes> {
        match by {
            TopicKind::Channel => &self.channels,
            TopicKind::Pattern => &self.patterns,
        }
    }

    pub fn topic_count(&self) -> usize {
        self.channels.len() + self.patterns.len()
    }
}

impl Drop for Subscriber {
    fn drop(&mut self) {
        for (by, names) in [
            (TopicKind::Channel, &self.channels),
            (TopicKind::Pattern, &self.patterns),
        ] {
            names
                .iter()
                .for_each(|name| self.app_subscribers.unsubscribe(by, name, self.id));
        }
        self.broker.remove_subscriber(&self.app_subscribers);
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;
    use crate::limits::{REDIS_APP_PATTERNS_MAX, REDIS_SUBSCRIBER_QUEUE_MESSAGES_MAX};

    fn message(channel: &[u8], payload: &'static [u8]) -> Notification {
        Notification::Message {
            channel: Bytes::copy_from_slice(channel),
            payload: Bytes::from_static(payload),
        }
    }

    fn app(name: &str) -> AppScope {
        AppScope {
            name: name.into(),
            prefixes: format!("{name}:").as_str().into(),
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
                [TopicKind::Channel, TopicKind::Pattern].map(|kind| broker.topic_count(None, kind));
            (broker.receiver_count(None, b"news"), topics)
        };
        assert_eq!(counted(), (2, [1, 1]));
        assert_eq!(
            broker.subscriber_counts(None, &["news".into(), "other".into()]),
            [1, 0]
        );
        assert_eq!(broker.receiver_count(Some(&app("blog")), b"news"), 0);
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
    async fn slow_subscribers_are_disconnected() {
        let broker: Arc<Broker> = Arc::default();
        let mut slow = add_subscription(&broker, None, TopicKind::Channel, "news");
        (0..=REDIS_SUBSCRIBER_QUEUE_MESSAGES_MAX)
            .for_each(|n| broker.receive(n as u64, 0, &message(b"news", b"x")));
        let mut count = 0;
        while slow.next().await.is_some() {
            count += 1;
        }
        assert_eq!(count, REDIS_SUBSCRIBER_QUEUE_MESSAGES_MAX);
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
        let mut listing = std::pin::pin!(broker.channels(None, Some(&pattern)));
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
                .channels(
                    None,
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
