//! History: what the clients of one round sent and received, and in which order.
//!
//! A client reads the clock before it sends, and after it has received. So a busy machine only makes
//! more exchanges overlap, and overlapping exchanges may have run in either order.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Instant;

use super::command::{Command, Reply};

pub struct History {
    /// The exchanges of a connection are adjacent, and in the order in which it sent them.
    pub exchanges: Vec<Exchange>,
    /// In the order in which the subscriber received them.
    pub events: Vec<KeyspaceEvent>,
    pub subscriptions: Vec<Subscription>,
}

impl History {
    pub fn exchanges_by_key(&self) -> BTreeMap<&str, Vec<&Exchange>> {
        let mut by_key: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for exchange in &self.exchanges {
            if let Some(key) = exchange.command.key() {
                by_key.entry(key).or_default().push(exchange);
            }
        }
        by_key
    }
}

/// A command with its reply.
pub struct Exchange {
    pub node: usize,
    pub connection: usize,
    /// How many commands the connection had sent before.
    pub position: usize,
    pub command: Command,
    pub reply: Reply,
    pub span: Span,
}

impl Exchange {
    /// Whether the server must have run this command before the other one.
    pub fn precedes(&self, other: &Self) -> bool {
        if self.connection == other.connection {
            self.position < other.position
        } else {
            self.span.precedes(other.span)
        }
    }

    pub fn overlaps(&self, other: &Self) -> bool {
        !self.precedes(other) && !other.precedes(self)
    }

    pub fn has_created_key(&self) -> bool {
        matches!(
            (&self.command, &self.reply),
            (Command::Acquire { .. }, Reply::Ok)
                | (
                    Command::Count { .. } | Command::Signal { .. },
                    Reply::Integer(1)
                )
        )
    }
}

impl fmt::Display for Exchange {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self {
            node,
            command,
            reply,
            ..
        } = self;
        write!(formatter, "{command:?} -> {reply:?} on node {node}")
    }
}

/// The time within which the server ran a command.
#[derive(Clone, Copy)]
pub struct Span {
    pub sent: Instant,
    pub replied: Instant,
}

impl Span {
    pub fn precedes(self, other: Self) -> bool {
        self.replied < other.sent
    }
}

pub struct KeyspaceEvent {
    pub key: String,
    pub change: Change,
}

/// What a keyspace event says about the existence of its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    Created,
    Deleted,
    Expired,
    Modified,
}

/// A `SUBSCRIBE`, the next `UNSUBSCRIBE`, and the messages that arrived before the reply to that.
pub struct Subscription {
    pub node: usize,
    pub subscribe: Span,
    pub unsubscribe: Span,
    pub messages: Vec<String>,
}
