//! History: the recent messages of each app whose subscribers may move to this node.
//!
//! An app has one while its marker exists, an entry that `retention` renews. The marker is in the log, so all nodes
//! begin at the same message, and a node that restarts gets the messages after its snapshot back. But nothing
//! depends on that: each history knows from where on it is complete, and serves no earlier position.

use std::collections::{HashMap, VecDeque};
use std::sync::LazyLock;

use sojourn_base::clock::Millis;
use sojourn_base::limits::connector::{APP_MESSAGE_BYTES_MAX, MESSAGE_MS};
use sojourn_connector::frames::MessagePosition;
use sojourn_store::decide::notify;
use sojourn_store::state::key::LaneId;
use sojourn_store::state::{AppKeys, Database, Effect, Entries, Key, Record};

use super::Message;
use super::message_queue::message_bytes;
use crate::keyspace::AppScope;

/// An app's marker is its record of this lane, which no connector has. Like any such record, it expires after a
/// minute and is in no backup.
pub(super) const MARKER_LANE: LaneId = *b"sojourn messages";
/// How often old messages are dropped.
const TRIM_INTERVAL_MS: Millis = 1_000;

#[derive(Default)]
pub(super) struct History {
    /// This node has seen, or has missed, all messages up to here.
    end: MessagePosition,
    /// That of the last message of any app, as far as this node can tell.
    last_message: MessagePosition,
    apps: HashMap<String, AppHistory>,
    /// Whether a snapshot may have brought markers.
    has_new_state: bool,
    trimmed_at: Millis,
}

struct AppHistory {
    /// They decide which keyspace events it has.
    keys: AppKeys,
    /// When its marker expires.
    kept_until: Millis,
    /// It has all of the app's messages after this position.
    complete_after: MessagePosition,
    messages: VecDeque<KeptMessage>,
    bytes: usize,
}

struct KeptMessage {
    message: Message,
    published_at: Millis,
}

impl History {
    pub fn end(&self) -> MessagePosition {
        self.end
    }

    /// The position for the next message, which is in the log entry with this index.
    pub fn next_position(&self, index: u64) -> MessagePosition {
        let number = if self.last_message.index == index {
            self.last_message.number.saturating_add(1)
        } else {
            0
        };
        MessagePosition { index, number }
    }

    /// Call for every message. One without an `owner` can be an event about the keys of apps with prefixes.
    pub fn add(&mut self, owner: Option<&[u8]>, message: &Message, published_at: Millis) {
        self.last_message = message.position;
        self.end = message.position;
        if let Some(owner) = owner {
            let name = str::from_utf8(owner).unwrap_or_default();
            if let Some(app) = self.apps.get_mut(name) {
                app.add(message, published_at);
            }
        } else if let Some(key) = notify::event_key(&message.channel, &message.payload) {
            for app in self.apps.values_mut() {
                if app.keys.covers(Database::DEFAULT, key) {
                    app.add(message, published_at);
                }
            }
        }
    }

    /// Call when all messages up to the log entry with this index are added.
    pub fn advance_to(&mut self, index: u64) {
        self.end = self.end.max(MessagePosition::end_of(index));
    }

    /// Call when a snapshot has replaced the log up to this index.
    pub fn restart_after(&mut self, index: u64) {
        self.advance_to(index);
        self.last_message = self.end;
        self.apps.clear();
        self.has_new_state = true;
    }

    /// Begins and ends the histories of apps. Call it before the record's messages are added.
    pub fn follow_record(&mut self, record: &Record, entries: &Entries) {
        if std::mem::take(&mut self.has_new_state) || renews_marker(record) {
            self.read_markers(entries);
        }
        let now = record.stamp;
        if now.saturating_sub(self.trimmed_at) >= TRIM_INTERVAL_MS {
            self.trimmed_at = now;
            self.apps.retain(|_, app| app.kept_until > now);
            for app in self.apps.values_mut() {
                app.trim(now);
                app.messages.shrink_to(2 * app.messages.len());
            }
        }
    }

    fn read_markers(&mut self, entries: &Entries) {
        for app in entries.apps() {
            let Some(marker) = entries.get(&Key::lane(&MARKER_LANE, &app.name)) else {
                continue;
            };
            let present = self.apps.remove(&app.name);
            let present = present.filter(|history| history.keys == app.keys);
            let mut history =
                present.unwrap_or_else(|| AppHistory::new(app.keys, self.last_message));
            history.kept_until = marker.deadline();
            self.apps.insert(app.name, history);
        }
    }

    fn of_app(&self, app: &AppScope) -> Option<&AppHistory> {
        let history = self.apps.get(&app.name);
        history.filter(|history| history.keys == app.keys)
    }

    /// When this node would stop keeping the app's messages; `None` if it keeps none.
    pub fn kept_until(&self, app: &AppScope) -> Option<Millis> {
        self.of_app(app).map(|history| history.kept_until)
    }

    /// The app's first messages between two positions; `None` if one may be missing.
    pub fn read(
        &self,
        app: &AppScope,
        after: MessagePosition,
        end: MessagePosition,
        count_max: usize,
    ) -> Option<Vec<Message>> {
        let history = self.of_app(app)?;
        if !(history.complete_after..=end).contains(&after) {
            return None;
        }
        let kept = &history.messages;
        let first = kept.partition_point(|kept| kept.message.position <= after);
        let later = kept.range(first..).map(|kept| &kept.message);
        let wanted = later.take_while(|message| message.position <= end);
        Some(wanted.take(count_max).cloned().collect())
    }
}

impl AppHistory {
    fn new(keys: AppKeys, complete_after: MessagePosition) -> Self {
        Self {
            keys,
            kept_until: 0,
            complete_after,
            messages: VecDeque::new(),
            bytes: 0,
        }
    }

    fn add(&mut self, message: &Message, published_at: Millis) {
        self.bytes += message_bytes(message);
        self.messages.push_back(KeptMessage {
            message: message.clone(),
            published_at,
        });
        self.trim(published_at);
    }

    fn trim(&mut self, now: Millis) {
        while let Some(oldest) = self.messages.front() {
            let is_recent = now.saturating_sub(oldest.published_at) <= MESSAGE_MS;
            if is_recent && self.bytes <= APP_MESSAGE_BYTES_MAX {
                return;
            }
            self.bytes -= message_bytes(&oldest.message);
            self.complete_after = oldest.message.position;
            self.messages.pop_front();
        }
    }
}

fn renews_marker(record: &Record) -> bool {
    static PREFIX: LazyLock<Key> = LazyLock::new(|| Key::lane(&MARKER_LANE, ""));
    let prefix = PREFIX.as_bytes();
    let mut effects = record.changes.iter().flat_map(|change| &change.effects);
    effects
        .any(|effect| matches!(effect, Effect::Put(key, _) if key.as_bytes().starts_with(prefix)))
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn app(name: &str) -> AppScope {
        AppScope {
            name: name.into(),
            keys: format!("{name}:").as_str().into(),
            may_sign_in: false,
            share: 50,
        }
    }

    /// Only `shop` has a marker.
    fn start() -> History {
        let mut history = History::default();
        let shop = AppHistory::new(app("shop").keys, MessagePosition::default());
        history.apps.insert("shop".into(), shop);
        history
    }

    fn publish(history: &mut History, owner: &str, index: u64, now: Millis, payload: &Bytes) {
        let message = Message {
            pattern: None,
            is_sharded: false,
            channel: Bytes::new(),
            payload: payload.clone(),
            position: history.next_position(index),
        };
        history.add(Some(owner.as_bytes()), &message, now);
    }

    fn count_after(history: &History, name: &str, after: MessagePosition) -> Option<usize> {
        let messages = history.read(&app(name), after, history.end(), usize::MAX);
        messages.map(|messages| messages.len())
    }

    #[test]
    fn position_can_be_inside_an_entry() {
        let mut history = start();
        for owner in ["shop", "blog", "shop", "shop"] {
            publish(&mut history, owner, 7, 0, &Bytes::new());
        }
        let second = MessagePosition {
            index: 7,
            number: 1,
        };
        assert_eq!(count_after(&history, "shop", second), Some(2));
        assert_eq!(count_after(&history, "blog", second), None);
        let future = MessagePosition::end_of(8);
        assert_eq!(count_after(&history, "shop", future), None);
    }

    #[test]
    fn dropped_messages_are_never_skipped() {
        let after = MessagePosition::end_of;
        let mut history = start();
        let large = Bytes::from(vec![0; APP_MESSAGE_BYTES_MAX / 3]);
        for index in 1..=3 {
            publish(&mut history, "shop", index, 0, &large);
        }
        assert_eq!(count_after(&history, "shop", after(0)), None);
        assert_eq!(count_after(&history, "shop", after(1)), Some(2));

        publish(&mut history, "shop", 4, MESSAGE_MS + 1, &Bytes::new());
        assert_eq!(count_after(&history, "shop", after(2)), None);
        assert_eq!(count_after(&history, "shop", after(3)), Some(1));

        history.restart_after(9);
        assert_eq!(count_after(&history, "shop", after(4)), None);
    }
}
