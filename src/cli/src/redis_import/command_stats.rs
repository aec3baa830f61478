//! Command stats: which commands the Redis server has run, by `INFO commandstats`.
//!
//! They show whether the app can run on Sojourn, and whether keys may have changed without a keyspace event.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_control::protocol::has_command;

use super::client::{RedisClient, RedisError};
use super::source_key::parse_text;
use crate::terminal::output::{join_first, replace_control_chars};

/// The commands of replicas, backups, operators and the import itself. An app needs none of them.
const NOT_OF_APPS: [&str; 17] = [
    "bgrewriteaof",
    "bgsave",
    "commandlog",
    "debug",
    "failover",
    "host:",
    "lolwut",
    "module",
    "post",
    "psync",
    "replconf",
    "replicaof",
    "save",
    "shutdown",
    "slaveof",
    "sync",
    "xinfo",
];
/// Of the commands that Sojourn has. The others that it lacks are for operators, or clients only probe for them.
const LACKING_SUBCOMMANDS: [&str; 1] = ["client|unblock"];
/// The commands that change keys without an event.
const FLUSHES: [&str; 6] = [
    "flushdb",
    "flushall",
    "swapdb",
    "debug",
    "replicaof",
    "slaveof",
];

/// How often each command has run. It is empty if the server does not tell.
#[derive(Clone, Default)]
pub(super) struct CommandStats(BTreeMap<String, u64>);

impl CommandStats {
    pub fn read(client: &mut RedisClient) -> Result<Self, RedisError> {
        let reply = client.call_if_allowed(&[b"INFO", b"commandstats"])?;
        let text = reply.as_ref().and_then(parse_text).unwrap_or_default();
        Ok(Self::parse(&text))
    }

    fn parse(text: &str) -> Self {
        Self(text.lines().filter_map(parse_line).collect())
    }

    fn calls(&self, name: &str) -> u64 {
        self.0.get(name).copied().unwrap_or(0)
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether the server has run a command like `FLUSHDB` since then, or has reset its counts.
    pub fn has_flush_since(&self, earlier: &Self) -> bool {
        let has_run = |name: &&str| self.calls(name) != earlier.calls(name);
        let mut counts = earlier.0.iter();
        FLUSHES.iter().any(has_run) || counts.any(|(name, calls)| self.calls(name) < *calls)
    }

    /// Also true if the events may have been off for a while.
    pub fn has_unannounced_since(&self, earlier: &Self) -> bool {
        self.has_flush_since(earlier) || self.calls("config|set") != earlier.calls("config|set")
    }

    /// A queue whose worker keeps up has no key.
    pub fn shows_a_queue(&self) -> bool {
        let mut names = self.0.keys();
        names.any(|name| name.contains("push") || name.contains("pop") || name.ends_with("lmove"))
    }

    /// The commands that an app may have used, and that Sojourn lacks.
    pub fn find_lacking(&self) -> BTreeSet<String> {
        let used = self.0.iter().filter(|(_, calls)| **calls > 0);
        used.filter_map(|(name, _)| find_lacking_part(name))
            .map(|name| replace_control_chars(&format!("{name:.40}")).to_uppercase())
            .map(|name| name.replace('|', " "))
            .collect()
    }

    /// `None` if Sojourn has all commands that the server has run.
    pub fn note_on_lacking(&self) -> Option<String> {
        if self.is_empty() {
            let note = "note: the server has no INFO commandstats, so the import cannot know whether Sojourn has all \
                        commands of the app\n  hint: try the app on Sojourn first; `sojourn status` names unknown commands";
            return Some(note.to_owned());
        }
        let lacking = self.find_lacking();
        (!lacking.is_empty()).then(|| format!(
            "warning: the server has run commands that Sojourn lacks: {}\n  hint: if this app has sent them, the \
             features that need them will fail here; keep those on Redis",
            join_first(lacking.into_iter().collect())
        ))
    }
}

/// What Sojourn lacks of a name such as `xgroup|create`, if an app may need it.
fn find_lacking_part(name: &str) -> Option<&str> {
    if LACKING_SUBCOMMANDS.contains(&name) {
        return Some(name);
    }
    let command = name.split('|').next()?;
    (!NOT_OF_APPS.contains(&command) && !has_command(command)).then_some(command)
}

/// Reads a line such as `cmdstat_config|get:calls=2,usec=31`.
fn parse_line(line: &str) -> Option<(String, u64)> {
    let (name, counts) = line.strip_prefix("cmdstat_")?.split_once(":calls=")?;
    let calls = counts.split(',').next()?.parse().ok()?;
    Some((name.to_lowercase(), calls))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_commands_of_apps_are_lacking() {
        let stats = CommandStats::parse(
            "# Commandstats\r\ncmdstat_get:calls=9,usec=1\r\ncmdstat_evalsha:calls=1\r\ncmdstat_psync:calls=1\r\n\
             cmdstat_config|set:calls=1\r\ncmdstat_xgroup|create:calls=1\r\ncmdstat_JSON.SET:calls=2\r\n\
             cmdstat_pfadd:calls=0,rejected_calls=1\r\ncmdstat_client|unblock:calls=1\r\n\
             cmdstat_client|setname:calls=1\r\ncmdstat_client|pause:calls=1\r\ncmdstat_acl|list:calls=1",
        );
        assert_eq!(
            Vec::from_iter(stats.find_lacking()),
            ["CLIENT UNBLOCK", "JSON.SET", "XGROUP"]
        );
    }

    #[test]
    fn reset_counts_may_hide_a_flush() {
        let earlier = CommandStats::parse("cmdstat_get:calls=9\ncmdstat_flushdb:calls=1");
        for (later, is_unannounced) in [
            ("cmdstat_get:calls=12\ncmdstat_flushdb:calls=1", false),
            ("cmdstat_get:calls=12\ncmdstat_flushdb:calls=2", true),
            ("cmdstat_get:calls=3\ncmdstat_flushdb:calls=1", true),
        ] {
            let stats = CommandStats::parse(later);
            assert_eq!(stats.has_unannounced_since(&earlier), is_unannounced);
        }
    }
}
