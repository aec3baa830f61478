//! Notify: which notifications are enabled, and how they look: Redis's keyspace events, and session
//! events.
//!
//! Cluster-wide settings enable both; until then, they cost nothing. The leader adds notifications
//! to the record of the change, so every node publishes the same ones, in log order.

use bytes::Bytes;
use sojourn_base::limits::REDIS_CHANNEL_BYTES_MAX;

use super::overlay::Overlay;
use crate::state::app_keys::NAMESPACE_MARK;
use crate::state::{
    AppKeys, AppRecord, AuthMethod, Database, Effect, Entry, Key, Notification, SessionEvent, key,
};

/// The setting that selects keyspace events for the whole unnamed keyspace, by Redis's flags.
pub const KEYSPACE_EVENTS_SETTING: &str = "notify-keyspace-events";
/// The setting that enables session events, with any value.
pub const SESSION_EVENTS_SETTING: &str = "events";

/// The setting that selects keyspace events for the keys of single apps. Each line contains flags,
/// a space and one of an app's prefixes, or its namespace in the form of [`AppKeys`].
pub const APP_KEYSPACE_EVENTS_SETTING: &str = "notify-keyspace-events-of-apps";

#[derive(Debug, Clone, Copy)]
pub struct KeyspaceEvent<'a> {
    /// The flag that enables it.
    pub class: u8,
    /// Empty: nothing is published.
    pub name: &'a str,
}

impl KeyspaceEvent<'static> {
    pub const NONE: Self = Self::generic("");
    pub const DEL: Self = Self::generic("del");
    pub const EXPIRE: Self = Self::generic("expire");
    pub const EXPIRED: Self = Self {
        class: b'x',
        name: "expired",
    };
    pub const EVICTED: Self = Self {
        class: b'e',
        name: "evicted",
    };
    pub const NEW: Self = Self {
        class: b'n',
        name: "new",
    };
    pub const SET: Self = Self::string("set");
}

impl<'a> KeyspaceEvent<'a> {
    /// An event of keys of any type.
    pub const fn generic(name: &'a str) -> Self {
        Self { class: b'g', name }
    }

    /// An event of strings.
    pub const fn string(name: &'a str) -> Self {
        Self { class: b'$', name }
    }
}

/// The enabled keyspace events: for all keys, and for the keys of single apps.
#[derive(Default)]
pub struct EnabledKeyspaceEvents {
    global_flags: Vec<u8>,
    app_lines: Vec<u8>,
}

impl EnabledKeyspaceEvents {
    pub fn from_settings(setting: impl Fn(&str) -> Option<Entry>) -> Self {
        let value = |name| {
            setting(name)
                .map(|entry| entry.value().to_vec())
                .unwrap_or_default()
        };
        Self {
            global_flags: value(KEYSPACE_EVENTS_SETTING),
            app_lines: value(APP_KEYSPACE_EVENTS_SETTING),
        }
    }

    pub fn flags_for(&self, db: Database<'_>, raw: &[u8]) -> Vec<u8> {
        if !self.are_any_enabled() {
            return Vec::new();
        }
        let applies = |keys: &[u8]| match (keys.strip_prefix(&[NAMESPACE_MARK]), db.namespace) {
            (Some(name), Some(namespace)) => name == namespace.as_bytes(),
            (None, None) => raw.starts_with(keys),
            (Some(_), None) | (None, Some(_)) => false,
        };
        let global_flags = self.global_flags.iter().filter(|_| db.namespace.is_none());
        let app_lines = parse_app_lines(&self.app_lines).filter(|(_, keys)| applies(keys));
        global_flags
            .chain(app_lines.flat_map(|(flags, _)| flags))
            .copied()
            .collect()
    }

    /// Whether any events are enabled.
    pub fn are_any_enabled(&self) -> bool {
        !self.global_flags.is_empty() || !self.app_lines.is_empty()
    }

    /// Whether `expired` events are enabled for any key.
    pub fn has_expired_events(&self) -> bool {
        has_expired_flag(&self.global_flags)
            || parse_app_lines(&self.app_lines).any(|(flags, _)| has_expired_flag(flags))
    }

    /// Whether `expired` events are enabled for this key.
    pub fn has_expired_event_for(&self, key: &Key) -> bool {
        key::split_database(key.as_bytes())
            .is_some_and(|(db, raw)| has_expired_flag(&self.flags_for(db, raw)))
    }

    /// The new value of the apps' setting after one app has changed its flags. Lines of removed
    /// apps are dropped.
    pub fn updated_app_setting(
        current: &[u8],
        keys: &AppKeys,
        flags: &str,
        apps: &[AppRecord],
    ) -> Vec<u8> {
        let own_lines = keys.to_lines();
        let mut other_lines: Vec<_> = apps.iter().flat_map(|app| app.keys.to_lines()).collect();
        other_lines.retain(|line| !own_lines.contains(line));
        let is_kept = |other: &[u8]| other_lines.iter().any(|line| line == other);
        let changed = own_lines.iter().map(|line| (flags.as_bytes(), &line[..]));
        let lines = parse_app_lines(current)
            .filter(|(_, other)| is_kept(other))
            .chain(changed.filter(|_| !flags.is_empty()));
        lines
            .map(|(flags, prefix)| [flags, b" ", prefix].concat())
            .collect::<Vec<_>>()
            .join(&b'\n')
    }
}

/// The flags and prefixes in the apps' setting.
fn parse_app_lines(setting: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    setting.split(|byte| *byte == b'\n').filter_map(|line| {
        let space = line.iter().position(|byte| *byte == b' ')?;
        Some((&line[..space], &line[space + 1..]))
    })
}

fn has_expired_flag(flags: &[u8]) -> bool {
    flags.iter().any(|letter| matches!(letter, b'x' | b'A'))
}

pub(crate) fn enabled_keyspace_events(view: &Overlay<'_>) -> EnabledKeyspaceEvents {
    EnabledKeyspaceEvents::from_settings(|name| view.setting(name))
}

pub(crate) fn session_events_enabled(view: &Overlay<'_>) -> bool {
    view.setting(SESSION_EVENTS_SETTING).is_some()
}

/// The messages of an event. Flag `K` enables the channel of the key, `E` the channel of the event.
/// `A` stands for all classes except `m` and `n`.
pub(crate) fn event_messages(
    flags: &[u8],
    event: KeyspaceEvent<'_>,
    db: Database<'_>,
    raw: &[u8],
) -> Vec<Effect> {
    let KeyspaceEvent { class, name } = event;
    let has = |flag: u8| flags.contains(&flag);
    // long names are not published: subscribers compare each one with their patterns
    if raw.len() > REDIS_CHANNEL_BYTES_MAX || !(has(class) || has(b'A') && !b"nm".contains(&class))
    {
        return Vec::new();
    }
    let Database { namespace, number } = db;
    // the events of a namespace are messages of its app, which nobody else receives
    let addressed = |channel: Vec<u8>| match namespace {
        Some(app) => app_channel(app, &channel),
        None => channel,
    };
    let mut messages = Vec::new();
    if has(b'K') {
        let channel = [format!("__keyspace@{number}__:").as_bytes(), raw].concat();
        messages.push(message_effect(addressed(channel), name.as_bytes()));
    }
    if has(b'E') {
        messages.push(message_effect(
            addressed(format!("__keyevent@{number}__:{name}").into_bytes()),
            raw,
        ));
    }
    messages
}

/// The enabled events of an entry that has expired.
pub(super) fn expiry_events(view: &Overlay<'_>, key: &Key, entry: &Entry) -> Vec<Effect> {
    let mut effects = Vec::new();
    if session_events_enabled(view)
        // any app can name any user, so sessions of apps that may not sign in are left out
        && let Some(meta) = entry.session_meta_ref().filter(|meta| meta.auth_method() != AuthMethod::UntrustedApp)
        && let Some((user, epoch)) = meta.user().zip(meta.epoch())
        && view.epoch(&user) == epoch
    {
        effects.push(Effect::Notify(Notification::Session {
            what: SessionEvent::Expired,
            user: user.to_string(),
            key: key.clone(),
        }));
    }
    if let Some((db, raw)) = key::split_database(key.as_bytes()) {
        let flags = enabled_keyspace_events(view).flags_for(db, raw);
        effects.extend(event_messages(&flags, KeyspaceEvent::EXPIRED, db, raw));
    }
    effects
}

/// The key in a message of a keyspace event; `None` in other channels.
pub fn event_key<'t>(channel: &'t [u8], payload: &'t [u8]) -> Option<&'t [u8]> {
    if channel.starts_with(b"__keyevent@") {
        return Some(payload);
    }
    let rest = channel.strip_prefix(b"__keyspace@")?;
    let separator = rest.windows(3).position(|bytes| bytes == b"__:")?;
    Some(&rest[separator + 3..])
}

/// The internal name of an app's channel. Each app has its own channels.
pub fn app_channel(app: &str, channel: &[u8]) -> Vec<u8> {
    [&[0], app.as_bytes(), &[0], channel].concat()
}

/// Splits an internal channel name into the app and its own name for the channel. The app is `None`
/// for clients that see everything.
pub fn split_app_channel(channel: &[u8]) -> (Option<&[u8]>, &[u8]) {
    let Some(rest) = channel.strip_prefix(&[0]) else {
        return (None, channel);
    };
    match rest.iter().position(|byte| *byte == 0) {
        Some(end) => (Some(&rest[..end]), &rest[end + 1..]),
        None => (None, channel),
    }
}

pub(crate) fn message_effect(channel: Vec<u8>, payload: &[u8]) -> Effect {
    Effect::Notify(Notification::Message {
        channel: channel.into(),
        payload: Bytes::copy_from_slice(payload),
    })
}
