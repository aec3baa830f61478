//! Subscribers: one that receives all keyspace events, and one that joins and leaves a channel.

use std::cell::Cell;
use std::time::Instant;

use super::command::{CHANNEL, Command, Reply};
use super::connection::Connection;
use super::history::{Change, Exchange, KeyspaceEvent, Span, Subscription};
use super::round::Round;
use crate::fixtures::redis::wire::{RespClient, encode_command};

const EVENT_CHANNEL_PREFIX: &str = "__keyspace@0__:";

pub struct EventSubscriber(RespClient);

impl EventSubscriber {
    /// Subscribes to the events of all keys of a round.
    pub async fn subscribe(round: Round<'_>) -> Self {
        let mut client = round.server.connect_unrecorded(round.node(0)).await;
        // `A` leaves out the event of a new key
        let reply = client
            .run_line("CONFIG SET notify-keyspace-events KAn")
            .await;
        assert_eq!(reply, "+OK");
        let pattern = format!("{EVENT_CHANNEL_PREFIX}{}", round.key("*"));
        let reply = client.run(&["PSUBSCRIBE", &pattern]).await;
        assert_eq!(reply, format!("[$psubscribe, ${pattern}, :1]"));
        Self(client)
    }

    /// Publishes a message that arrives after the events of all acknowledged commands.
    pub async fn publish_end(round: Round<'_>) {
        let mut client = round.server.connect_unrecorded(round.node(0)).await;
        let channel = format!("{EVENT_CHANNEL_PREFIX}{}", round.key(""));
        let reply = client.run(&["PUBLISH", &channel, "end"]).await;
        assert!(reply.starts_with(':'), "{reply}");
    }

    pub async fn read_until_end(mut self) -> Vec<KeyspaceEvent> {
        let mut events = Vec::new();
        loop {
            let [_, _, channel, name] = &read_push(&mut self.0).await[..] else {
                panic!("the subscriber got something other than an event");
            };
            let change = match name.as_str() {
                "end" => return events,
                "new" => Change::Created,
                "del" => Change::Deleted,
                "expired" => Change::Expired,
                _ => Change::Modified,
            };
            let key = channel.trim_start_matches(EVENT_CHANNEL_PREFIX).to_owned();
            events.push(KeyspaceEvent { key, change });
        }
    }
}

/// Joins and leaves the channel, each time just after another node has acknowledged a message.
pub async fn subscribe_repeatedly(
    round: Round<'_>,
    has_load_ended: &Cell<bool>,
) -> (Vec<Exchange>, Vec<Subscription>) {
    let node = round.node(0);
    let mut subscriber = round.server.connect_unrecorded(node).await;
    let mut publishers = [
        round.server.connect(round.node(1)).await,
        round.server.connect(round.node(2)).await,
    ];
    let mut subscriptions = Vec::new();
    while !has_load_ended.get() {
        let publisher = &mut publishers[subscriptions.len() % 2];
        let mut messages = Vec::new();
        publish(publisher).await;
        let subscribe = change_subscription(&mut subscriber, "subscribe", &mut messages).await;
        publish(publisher).await;
        let unsubscribe = change_subscription(&mut subscriber, "unsubscribe", &mut messages).await;
        subscriptions.push(Subscription {
            node,
            subscribe,
            unsubscribe,
            messages,
        });
    }
    let exchanges = publishers.into_iter().flat_map(Connection::into_exchanges);
    (exchanges.collect(), subscriptions)
}

async fn publish(publisher: &mut Connection) {
    let message = publisher.unique_name();
    publisher.run(Command::Publish { message }).await;
}

/// Runs `subscribe` or `unsubscribe`, and collects the messages that arrive before the reply.
async fn change_subscription(
    subscriber: &mut RespClient,
    command: &str,
    messages: &mut Vec<String>,
) -> Span {
    let request = encode_command(&[command.as_bytes(), CHANNEL.as_bytes()]);
    let sent = Instant::now();
    subscriber.send_bytes(&request).await;
    loop {
        match &read_push(subscriber).await[..] {
            [kind, _, message] if kind == "message" => messages.push(message.clone()),
            [kind, _, _] if kind == command => {
                return Span {
                    sent,
                    replied: Instant::now(),
                };
            }
            other => panic!("{command} got {other:?}"),
        }
    }
}

async fn read_push(subscriber: &mut RespClient) -> Vec<String> {
    match Reply::parse(&subscriber.read_reply().await) {
        Reply::List(items) => items,
        other => panic!("a subscriber got {other:?}"),
    }
}
