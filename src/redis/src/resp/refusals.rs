//! Refusals: the apps whose commands keep failing at this node, for `status` and the log.
//!
//! Libraries tend to hide such errors and try again: a Laravel worker then finds its queue empty, and
//! Gitea passes its health check without any queue. A key can be a session's ID, so nothing here holds a
//! whole one.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

/// An app is reported from this many refusals on, or at once if it may read an old value or its queue may stand
/// still: after refused bulk work or a stopped script. It is forgotten after this long without one.
const REPORTED_FROM: u32 = 5;
const FORGOTTEN_AFTER_MS: Millis = 5 * 60_000;
/// The log has one line in this time for each app and reason.
const LOG_INTERVAL_MS: Millis = 60_000;
/// A script can make up its error, and every status of this node carries it.
const DETAIL_CHARS_MAX: usize = 300;
/// The longest prefix that is shown with its colon. The shortest IDs of PHP have 22 characters.
const SHOWN_PREFIX_BYTES_MAX: usize = 20;
/// How much is shown of a key without such a prefix.
const SHOWN_START_BYTES_MAX: usize = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RefusalReason {
    /// The app's share or the whole store is full.
    OutOfMemory,
    /// The key has none of the app's prefixes.
    ForeignKey,
    UnknownCommand,
    LargeValue,
    /// A Lua script has hit a limit.
    StoppedScript,
    /// A client has named the app, with a wrong password.
    WrongPassword,
    /// A command, a transaction or a script has changed too much at once.
    BulkLimit,
}

impl RefusalReason {
    /// Its name in the log and in metrics.
    pub fn label(self) -> &'static str {
        match self {
            Self::OutOfMemory => "out_of_memory",
            Self::ForeignKey => "foreign_key",
            Self::UnknownCommand => "unknown_command",
            Self::LargeValue => "large_value",
            Self::StoppedScript => "stopped_script",
            Self::WrongPassword => "wrong_password",
            Self::BulkLimit => "bulk_limit",
        }
    }

    /// What an operator can do.
    pub fn hint(self) -> &'static str {
        match self {
            Self::OutOfMemory => {
                "if some of its keys are a cache, let Sojourn evict them with `sojourn app set NAME --cache PREFIX`; \
                 otherwise raise its memory limit with `sojourn app set NAME --share PERCENT`, or raise sessions.memory_max"
            }
            Self::ForeignKey => {
                "give the app all of its prefixes: `sojourn app set NAME --prefix A --prefix B`. An app that \
                 was added with --redis needs none. This clears five minutes after the last error"
            }
            Self::UnknownCommand => {
                "if the app works, its library only probes for the command; otherwise that feature needs a \
                 Redis server. This clears five minutes after the last error"
            }
            Self::WrongPassword => {
                "after `sojourn app rotate`, give every instance of the app the new password. This clears five \
                 minutes after the last error"
            }
            Self::LargeValue => {
                "keep less in this session or key. This clears five minutes after the last error"
            }
            Self::BulkLimit => {
                "let the app add or delete its keys in parts; for a Laravel queue, set migration_batch_size, and for \
                 BullMQ, repeat queue.clean(0, 1000). A cache that it could not invalidate may still have old values. \
                 This clears five minutes after the last error"
            }
            Self::StoppedScript => {
                "give each script less to do. For a Laravel queue, set migration_batch_size; for BullMQ, remove old \
                 jobs in parts with queue.clean(0, 1000). This clears five minutes after the last error"
            }
        }
    }
}

/// What a refusal is known to do to the app. It is no [`RefusalReason`], because older nodes must read those.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Harm {
    /// The key keeps the value that the app meant to replace.
    OldValue,
    /// The app needs an unknown command, and does not merely probe for it.
    BrokenFeature,
}

impl Harm {
    /// What an operator can do.
    pub fn hint(self) -> &'static str {
        match self {
            Self::OldValue => {
                "delete the key, and keep less in it: a session can have 1 MiB, and another value 8 MiB. If the \
                 key is a cache, name it with `sojourn app set NAME --cache PREFIX`. This clears five minutes after \
                 the last error"
            }
            Self::BrokenFeature => {
                "keep that feature on a Redis server. Queues that need the consumer groups of streams, such as Symfony \
                 Messenger, do not work here. This clears five minutes after the last error"
            }
        }
    }
}

/// An app whose commands keep being refused for one reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RepeatedRefusal {
    /// `default` for clients without an app.
    pub app: String,
    pub reason: RefusalReason,
    /// What was wrong with the last command, such as `Sojourn has no command XGROUP`.
    pub detail: String,
    pub harm: Option<Harm>,
}

/// An app, and why and with what harm it is refused.
type StreakKey = (String, RefusalReason, Option<Harm>);

#[derive(Default)]
pub(super) struct Refusals {
    streaks: Mutex<BTreeMap<StreakKey, Streak>>,
}

/// Refusals without a long pause between them.
#[derive(Default)]
struct Streak {
    count: u32,
    last_at: Millis,
    last_detail: String,
    logged_at: Option<Millis>,
}

impl Streak {
    fn is_recent(&self, now: Millis) -> bool {
        now - self.last_at < FORGOTTEN_AFTER_MS
    }

    fn is_repeated(&self) -> bool {
        self.count >= REPORTED_FROM
    }
}

impl Refusals {
    /// Counts a refusal. Returns the detail for a log line, if one is due.
    pub fn record(
        &self,
        app: &str,
        reason: RefusalReason,
        harm: Option<Harm>,
        detail: &str,
        now: Millis,
    ) -> Option<String> {
        let mut streaks = self.streaks.lock();
        streaks.retain(|_, streak| streak.is_recent(now));
        let streak = streaks.entry((app.to_owned(), reason, harm)).or_default();
        streak.count = streak.count.saturating_add(1);
        streak.last_at = now;
        streak.last_detail = format!("{detail:.DETAIL_CHARS_MAX$}").replace(char::is_control, " ");

        let may_be_probe = reason == RefusalReason::UnknownCommand && !streak.is_repeated();
        let is_logged = streak
            .logged_at
            .is_some_and(|at| now - at < LOG_INTERVAL_MS);
        if may_be_probe || is_logged {
            return None;
        }
        streak.logged_at = Some(now);
        Some(streak.last_detail.clone())
    }

    pub fn report(&self, now: Millis) -> Vec<RepeatedRefusal> {
        let streaks = self.streaks.lock();
        streaks
            .iter()
            .filter(|(_, streak)| streak.is_recent(now))
            .filter(|((_, reason, harm), streak)| {
                let is_too_much = matches!(
                    reason,
                    RefusalReason::BulkLimit | RefusalReason::StoppedScript
                );
                let is_urgent = is_too_much || *harm == Some(Harm::OldValue);
                is_urgent || streak.is_repeated()
            })
            .map(|((app, reason, harm), streak)| RepeatedRefusal {
                app: app.clone(),
                reason: *reason,
                detail: streak.last_detail.clone(),
                harm: *harm,
            })
            .collect()
    }
}

/// Enough of a key to find its prefix, and too little to use it as a session's ID.
pub(super) fn start_of_key(key: &[u8]) -> String {
    // the keys of Django's cache begin with one
    let colon = (1..key.len()).find(|at| key[*at] == b':');
    let prefix_len = colon
        .map(|at| at + 1)
        .filter(|len| *len <= SHOWN_PREFIX_BYTES_MAX && *len < key.len());
    let len = prefix_len.unwrap_or(SHOWN_START_BYTES_MAX.min(key.len() / 2));
    format!("{}…", key[..len].escape_ascii())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn start_of_a_key_is_never_all_of_it() {
        for (key, start) in [
            ("sess:Xk3fQ9vLm2", "sess:…"),
            ("webhook_sender_queue", "webhook_se…"),
            ("5f0c1d2e3a4b5c6d7e8f9a0b1c:lock", "5f0c1d2e3a…"),
            (":1:views.page", ":1:…"),
            ("jobs:", "jo…"),
            ("\n\u{1b}ab", "\\n\\x1b…"),
            ("", "…"),
        ] {
            assert_eq!(start_of_key(key.as_bytes()), start);
        }
    }

    #[test]
    fn log_gets_one_line_a_minute_and_no_probe() {
        let refusals = Refusals::default();
        let is_logged = |app, reason, now| refusals.record(app, reason, None, "why", now).is_some();
        assert!(is_logged("shop", RefusalReason::ForeignKey, 0));
        assert!(!is_logged("shop", RefusalReason::ForeignKey, 59_999));
        assert!(is_logged("blog", RefusalReason::ForeignKey, 59_999));
        assert!(is_logged("shop", RefusalReason::ForeignKey, 60_000));
        let probes = [0; 5].map(|_| is_logged("shop", RefusalReason::UnknownCommand, 60_000));
        assert_eq!(probes, [false, false, false, false, true]);
    }
}
