//! Events: receives the keyspace events of the Redis server, and says whether they announce every change.
//!
//! Only then may `--follow` make its passes rare. A server can publish some classes of events and not others, and
//! hosted ones hide that setting. There, the events that have arrived so far must show it.
//!
//! After Ctrl-C, the reply to a `PING` shows that the last event has arrived.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant};

use super::client::{Message, RedisClient, RedisError, RedisReply, Subscription};
use super::source_key::parse_text;
use crate::Failure;

/// Length of the queue of changed keys. Further events are dropped; the next pass finds the changes.
const EVENTS_MAX: usize = 100_000;
/// Longest key in that queue. Changes of longer ones also wait for the next pass.
const EVENT_KEY_BYTES_MAX: usize = 512;
/// How often the thread that reads the events looks whether it must ask for the last one.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// After this time without a message, it sends a `PING`: firewalls drop idle connections silently.
const QUIET_MAX: Duration = Duration::from_secs(30);
const LAST_EVENT_WAIT_MAX: Duration = Duration::from_secs(5);
/// The text of the `PING` that follows the last event.
const LAST: &[u8] = b"last";

pub(super) struct ChangedKey {
    pub db: u8,
    pub name: Vec<u8>,
    /// Whether a client has written or deleted it. Otherwise the event is about its lifetime.
    pub is_written: bool,
}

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
    wants_last_event: AtomicBool,
    has_last_event: AtomicBool,
}

impl KeyspaceEvents {
    /// Receives the changes of these databases from now on, in a thread of its own.
    pub fn receive(subscription: Subscription, databases: Range<u8>) -> Result<Self, Failure> {
        let (sender, changes) = sync_channel(EVENTS_MAX);
        let seen = Arc::<Seen>::default();
        let seen_by_thread = seen.clone();
        std::thread::Builder::new()
            .name("events".into())
            .spawn(move || {
                // after an error, the passes find the changes
                let _ = forward(subscription, &databases, &sender, &seen_by_thread);
                seen_by_thread.has_ended.store(true, Relaxed);
            })?;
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

    /// The keys of all events that the server has published until now. `None` if one may be missing.
    pub fn collect_last(&self) -> Option<Vec<ChangedKey>> {
        let deadline = Instant::now() + LAST_EVENT_WAIT_MAX;
        self.seen.has_last_event.store(false, Relaxed);
        self.seen.wants_last_event.store(true, Release);
        while !self.seen.has_last_event.load(Acquire) {
            if self.has_gap() || Instant::now() > deadline {
                return None;
            }
            std::thread::sleep(POLL_INTERVAL / 10);
        }
        (!self.has_gap()).then(|| self.collect(Instant::now()))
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

    /// Whether the server seems to publish an event for each change.
    pub fn are_all_published(&self, client: &mut RedisClient) -> Result<bool, RedisError> {
        let has_seen_both =
            self.seen.has_generic_event.load(Relaxed) && self.seen.has_write_event.load(Relaxed);
        Ok(are_all_enabled(client)?.unwrap_or(has_seen_both))
    }
}

/// Whether the server's setting has an event for each change; `None` if it hides that.
pub(super) fn are_all_enabled(client: &mut RedisClient) -> Result<Option<bool>, RedisError> {
    let reply = client.call_if_allowed(&[b"CONFIG", b"GET", b"notify-keyspace-events"])?;
    let flags = match reply {
        Some(RedisReply::Array(pair)) => pair.get(1).and_then(parse_text),
        _ => None,
    };
    Ok(flags.map(|flags| has_all_classes(&flags)))
}

fn has_all_classes(flags: &str) -> bool {
    let has_all_types = flags.contains('A') || "g$lshzt".chars().all(|class| flags.contains(class));
    flags.contains('K') && has_all_types
}

/// Runs until the connection fails, or the [`KeyspaceEvents`] are dropped.
fn forward(
    mut subscription: Subscription,
    databases: &Range<u8>,
    sender: &SyncSender<ChangedKey>,
    seen: &Arc<Seen>,
) -> Result<(), RedisError> {
    let mut heard_at = Instant::now();
    while Arc::strong_count(seen) > 1 {
        if seen.wants_last_event.swap(false, Acquire) {
            subscription.ping(LAST)?;
        } else if !subscription.wait(POLL_INTERVAL)? {
            if heard_at.elapsed() < QUIET_MAX {
                continue;
            }
            subscription.ping(b"")?;
        }
        match subscription.next_message()? {
            Message::Published { channel, text } => {
                queue_event(&channel, &text, databases, sender, seen);
            }
            Message::Pong(text) if text == LAST => seen.has_last_event.store(true, Release),
            Message::Pong(_) | Message::Other => {}
        }
        heard_at = Instant::now();
    }
    Ok(())
}

fn queue_event(
    channel: &[u8],
    event: &[u8],
    databases: &Range<u8>,
    sender: &SyncSender<ChangedKey>,
    seen: &Seen,
) {
    match event {
        b"del" | b"expire" => seen.has_generic_event.store(true, Relaxed),
        b"set" | b"hset" => seen.has_write_event.store(true, Relaxed),
        _ => {}
    }
    let Some((db, name)) = parse_channel(channel).filter(|(db, _)| databases.contains(db)) else {
        return;
    };
    let is_written = !matches!(
        event,
        b"expire" | b"persist" | b"expired" | b"evicted" | b"keymiss"
    );
    let key = ChangedKey {
        db,
        name: name.to_vec(),
        is_written,
    };
    let is_queued = name.len() <= EVENT_KEY_BYTES_MAX && sender.try_send(key).is_ok();
    seen.has_dropped_event.fetch_or(!is_queued, Relaxed);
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
            ("g$lshztK", true),
            ("g$lshzK", false),
            ("AE", false),
            ("g$K", false),
            ("", false),
        ] {
            assert_eq!(has_all_classes(flags), is_enough, "{flags}");
        }
    }
}
