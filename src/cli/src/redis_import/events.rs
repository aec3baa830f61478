//! Events: receives the keyspace events of the Redis server, and says whether they announce every change.
//!
//! Only then may `--follow` make its passes rare. A server can publish some classes of events and not others, and
//! hosted ones hide that setting. There, the events that have arrived so far must show it.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use super::client::{RedisClient, RedisError, RedisReply, Subscription};
use super::source_key::parse_text;
use crate::Failure;

/// Length of the queue of changed keys. Further events are dropped; the next pass finds the changes.
const EVENTS_MAX: usize = 100_000;
/// Longest key in that queue. Changes of longer ones also wait for the next pass.
const EVENT_KEY_BYTES_MAX: usize = 512;

/// A database and a key.
pub(super) type ChangedKey = (u8, Vec<u8>);

pub(super) struct KeyspaceEvents {
    changes: Receiver<ChangedKey>,
    seen: Arc<Seen>,
}

/// What the thread that reads the events has noticed.
#[derive(Default)]
struct Seen {
    /// An event of the class that `DEL` and `EXPIRE` share.
    has_generic_event: AtomicBool,
    has_write_event: AtomicBool,
    has_dropped_event: AtomicBool,
    has_ended: AtomicBool,
}

impl KeyspaceEvents {
    /// Receives the changes of these databases from now on, in a thread of its own.
    pub fn receive(subscription: Subscription, databases: Range<u8>) -> Result<Self, Failure> {
        let (sender, changes) = sync_channel(EVENTS_MAX);
        let seen = Arc::<Seen>::default();
        let seen_by_thread = seen.clone();
        std::thread::Builder::new()
            .name("events".into())
            .spawn(move || forward(subscription, &databases, &sender, &seen_by_thread))?;
        Ok(Self { changes, seen })
    }

    /// The keys that change until the deadline. Returns earlier if there are many, or the subscription has ended.
    pub fn collect(&self, deadline: Instant) -> Vec<ChangedKey> {
        let remaining = || deadline.checked_duration_since(Instant::now());
        let next = || {
            self.changes
                .recv_timeout(remaining().unwrap_or(Duration::ZERO))
                .ok()
        };
        std::iter::from_fn(next).take(EVENTS_MAX).collect()
    }

    pub fn has_ended(&self) -> bool {
        self.seen.has_ended.load(Relaxed)
    }

    /// Whether an event may have been lost since the last pass began.
    pub fn has_gap(&self) -> bool {
        self.has_ended() || self.seen.has_dropped_event.load(Relaxed)
    }

    pub fn begin_pass(&self) {
        self.seen.has_dropped_event.store(false, Relaxed);
    }

    /// Whether the server publishes an event for each change.
    pub fn are_all_published(&self, client: &mut RedisClient) -> Result<bool, RedisError> {
        let reply = client.call_if_allowed(&[b"CONFIG", b"GET", b"notify-keyspace-events"])?;
        let flags = match reply {
            Some(RedisReply::Array(pair)) => pair.get(1).and_then(parse_text),
            _ => None,
        };
        Ok(match flags {
            Some(flags) => has_all_classes(&flags),
            None => {
                self.seen.has_generic_event.load(Relaxed) && self.seen.has_write_event.load(Relaxed)
            }
        })
    }
}

fn has_all_classes(flags: &str) -> bool {
    let has_all_types = flags.contains('A') || "g$lshz".chars().all(|class| flags.contains(class));
    flags.contains('K') && has_all_types
}

/// Runs until the connection fails, or the [`KeyspaceEvents`] are dropped.
fn forward(
    mut subscription: Subscription,
    databases: &Range<u8>,
    sender: &SyncSender<ChangedKey>,
    seen: &Arc<Seen>,
) {
    while Arc::strong_count(seen) > 1
        && let Ok(message) = subscription.next_message()
    {
        let Some(message) = message else { continue };
        match message.text.as_slice() {
            b"del" | b"expire" => seen.has_generic_event.store(true, Relaxed),
            b"set" | b"hset" => seen.has_write_event.store(true, Relaxed),
            _ => {}
        }
        if let Some((db, key)) = parse_channel(&message.channel)
            && databases.contains(&db)
        {
            let is_queued =
                key.len() <= EVENT_KEY_BYTES_MAX && sender.try_send((db, key.to_vec())).is_ok();
            seen.has_dropped_event.fetch_or(!is_queued, Relaxed);
        }
    }
    seen.has_ended.store(true, Relaxed);
}

/// Reads a name such as `__keyspace@3__:sess:a`.
fn parse_channel(channel: &[u8]) -> Option<(u8, &[u8])> {
    let rest = channel.strip_prefix(b"__keyspace@")?;
    let (db, rest) = rest.split_at(rest.iter().position(|byte| *byte == b'_')?);
    Some((
        str::from_utf8(db).ok()?.parse().ok()?,
        rest.strip_prefix(b"__:")?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn some_classes_of_events_are_not_enough() {
        for (flags, is_enough) in [
            ("AK", true),
            ("g$lshzK", true),
            ("AE", false),
            ("g$K", false),
            ("", false),
        ] {
            assert_eq!(has_all_classes(flags), is_enough, "{flags}");
        }
    }
}
