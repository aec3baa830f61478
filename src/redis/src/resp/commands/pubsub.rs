//! Pubsub: `SUBSCRIBE`, `PSUBSCRIBE`, `SSUBSCRIBE`, their counterparts, and `PUBSUB`, which covers
//! the app's subscribers on all nodes.

use bytes::Bytes;
use sojourn_base::limits::{REDIS_CHANNEL_BYTES_MAX, REDIS_CHANNELS_MAX, REDIS_PATTERNS_MAX};

use crate::keyspace::pubsub::retention::keep_messages;
use crate::keyspace::pubsub::{Message, TopicKind};
use crate::keyspace::{Reply, catch_up_for_subscription};
use crate::resp::client_session::ClientSession;
use crate::resp::server_view::ServerView;

/// Subscriptions that are changed before the task yields to other clients.
const NAMES_PER_TURN: usize = 200;

impl ClientSession {
    pub(crate) async fn subscribe(
        &mut self,
        kind: TopicKind,
        names: &[Bytes],
        replies: &mut Vec<Reply>,
    ) {
        let existing = self
            .subscriber
            .as_ref()
            .map_or(0, |subscriber| subscriber.topics(kind).len());
        let count_max = match kind {
            TopicKind::Channel | TopicKind::ShardChannel => REDIS_CHANNELS_MAX,
            TopicKind::Pattern => REDIS_PATTERNS_MAX,
        };
        if existing + names.len() > count_max
            || names
                .iter()
                .any(|name| name.len() > REDIS_CHANNEL_BYTES_MAX)
        {
            replies.push(Reply::err(
                "ERR too many channels, or one whose name is too long",
            ));
            return;
        }
        let may_move = self
            .lane
            .as_ref()
            .is_some_and(|lane| lane.moves_subscribers);
        if may_move && self.subscriber.is_none() {
            // after an error, the node tries again every second, and until then a move may close the connection
            let _ = Box::pin(keep_messages(&self.context.keyspace, &self.scope)).await;
        }
        if !catch_up_with_messages(self).await {
            return;
        }
        let broker = self.context.keyspace.broker();
        let app = &self.scope.app;
        let subscriber = self
            .subscriber
            .get_or_insert_with(|| broker.add_subscriber(app.clone()));
        if may_move {
            subscriber.mark_as_movable(&self.scope);
        }
        let word = match kind {
            TopicKind::Channel => "subscribe",
            TopicKind::Pattern => "psubscribe",
            TopicKind::ShardChannel => "ssubscribe",
        };
        for chunk in names.chunks(NAMES_PER_TURN) {
            for name in chunk {
                replies.push(match subscriber.subscribe(kind, name) {
                    Ok(()) => subscription_reply(
                        word,
                        Reply::Bulk(name.clone()),
                        subscriber.topic_count(kind),
                    ),
                    Err(error) => error,
                });
            }
            tokio::task::yield_now().await;
        }
        if !subscriber.has_subscriptions() {
            self.subscriber = None;
        }
    }

    pub(crate) async fn unsubscribe(
        &mut self,
        kind: TopicKind,
        names: &[Bytes],
        replies: &mut Vec<Reply>,
    ) {
        let word = match kind {
            TopicKind::Channel => "unsubscribe",
            TopicKind::Pattern => "punsubscribe",
            TopicKind::ShardChannel => "sunsubscribe",
        };
        if self.subscriber.is_some() && !catch_up_with_messages(self).await {
            return;
        }
        if let Some(subscriber) = &self.subscriber {
            subscriber.wait_for_delivery().await;
        }
        let existing: Vec<Bytes> = self
            .subscriber
            .as_ref()
            .map_or_else(Vec::new, |subscriber| {
                subscriber.topics(kind).iter().cloned().collect()
            });
        let names = if names.is_empty() { &existing } else { names };
        let mut count = self
            .subscriber
            .as_ref()
            .map_or(0, |subscriber| subscriber.topic_count(kind));
        let mut confirmations = Vec::new();
        if names.is_empty() {
            confirmations.push(subscription_reply(word, Reply::Null, count));
        }
        for chunk in names.chunks(NAMES_PER_TURN) {
            for name in chunk {
                if let Some(subscriber) = &mut self.subscriber {
                    subscriber.unsubscribe(kind, name);
                    count = subscriber.topic_count(kind);
                }
                confirmations.push(subscription_reply(word, Reply::Bulk(name.clone()), count));
            }
            tokio::task::yield_now().await;
        }
        let mut messages = take_queued_messages(self).await;
        if !self.may_continue() {
            self.is_closing = true;
            return;
        }
        replies.append(&mut messages);
        replies.append(&mut confirmations);
        self.subscriber
            .take_if(|subscriber| !subscriber.has_subscriptions());
    }
}

/// Lets this node apply the messages that were acknowledged before the command. Returns whether the client
/// still has its permission afterwards.
async fn catch_up_with_messages(session: &mut ClientSession) -> bool {
    if !std::mem::replace(&mut session.has_caught_up, true) {
        catch_up_for_subscription(&session.context.keyspace).await;
    }
    let is_allowed = session.revalidate() && session.is_authenticated();
    session.is_closing |= !is_allowed;
    is_allowed
}

/// The messages that wait. They go first, so that none follows the end of its subscription.
async fn take_queued_messages(session: &mut ClientSession) -> Vec<Reply> {
    let Some(subscriber) = &mut session.subscriber else {
        return Vec::new();
    };
    subscriber.wait_for_delivery().await;
    session.is_closing |= subscriber.is_disconnected();
    // more may arrive all the time, for its other subscriptions
    let queued = subscriber.queued_count();
    let messages = std::iter::from_fn(|| subscriber.try_next()).take(queued);
    messages.map(message_reply).collect()
}

impl ServerView<'_> {
    pub(crate) async fn pubsub(&self, args: &[Bytes]) -> Reply {
        match (args[0].to_ascii_lowercase().as_slice(), &args[1..]) {
            (b"channels", [] | [_]) => self.list_channels(TopicKind::Channel, args.get(1)).await,
            (b"shardchannels", [] | [_]) => {
                self.list_channels(TopicKind::ShardChannel, args.get(1))
                    .await
            }
            (b"numsub", channels) => self.count_subscribers(TopicKind::Channel, channels).await,
            (b"shardnumsub", channels) => {
                self.count_subscribers(TopicKind::ShardChannel, channels)
                    .await
            }
            (b"numpat", []) => {
                let keyspace = &self.context.keyspace;
                match keyspace
                    .topic_names(self.scope, TopicKind::Pattern, None)
                    .await
                {
                    Ok(patterns) => Reply::count(patterns.len()),
                    Err(error) => error,
                }
            }
            _ => super::subcommands::subcommand_error("pubsub", &args[0]),
        }
    }

    async fn list_channels(&self, kind: TopicKind, pattern: Option<&Bytes>) -> Reply {
        let keyspace = &self.context.keyspace;
        match keyspace.topic_names(self.scope, kind, pattern).await {
            Ok(channels) => Reply::Array(channels.into_iter().map(Reply::Bulk).collect()),
            Err(error) => error,
        }
    }

    async fn count_subscribers(&self, kind: TopicKind, channels: &[Bytes]) -> Reply {
        let keyspace = &self.context.keyspace;
        let counts = keyspace.subscriber_counts(self.scope, kind, channels).await;
        let pairs = channels.iter().cloned().zip(counts);
        let items = pairs.flat_map(|(name, count)| [Reply::Bulk(name), Reply::count(count)]);
        Reply::Array(items.collect())
    }
}

fn subscription_reply(word: &'static str, name: Reply, count: usize) -> Reply {
    Reply::Push(vec![
        Reply::Bulk(Bytes::from_static(word.as_bytes())),
        name,
        Reply::count(count),
    ])
}

pub fn message_reply(message: Message) -> Reply {
    let word = |word: &'static [u8]| Reply::Bulk(Bytes::from_static(word));
    let channel = Reply::Bulk(message.channel);
    let payload = Reply::Bulk(message.payload);
    Reply::Push(match message.pattern {
        Some(pattern) => vec![word(b"pmessage"), Reply::Bulk(pattern), channel, payload],
        None if message.is_sharded => vec![word(b"smessage"), channel, payload],
        None => vec![word(b"message"), channel, payload],
    })
}
