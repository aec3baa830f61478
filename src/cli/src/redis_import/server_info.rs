//! Server info: what `INFO` says about the Redis server, and what the import therefore cannot know.
//!
//! Hosted servers often refuse `INFO`, or leave fields out. That is no answer, so it becomes a blind spot.

use std::collections::{BTreeSet, HashMap};
use std::ops::Range;

use super::client::{RedisClient, RedisError, RedisReply};
use super::source_key::parse_text;
use crate::terminal::hints::quote;
use crate::terminal::output::{count_keys, replace_control_chars};

/// A primary pings its replicas every ten seconds, but they report a silent link as up for a minute.
const PRIMARY_SILENCE_MAX_SECS: u64 = 20;
const RUN_ID_CHARS: usize = 40;
const CLUSTER_SLOTS: i64 = 16_384;

/// Why a pass may have missed current keys, or read outdated ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BlindSpot {
    Role,
    Shards,
    Slots,
    Databases,
    StaleReplica,
}

impl BlindSpot {
    pub fn warning(self) -> &'static str {
        match self {
            Self::Role => {
                "warning: the server does not answer INFO, so the import cannot know whether it is one shard of a \
                 cluster, is a stale replica, or has lost its data\n  hint: allow this user to run INFO, or check \
                 that yourself"
            }
            Self::Shards => {
                "warning: the server is part of a Redis Cluster and refuses CLUSTER SLOTS, so the import cannot know \
                 whether other shards have more keys\n  hint: allow this user to run CLUSTER SLOTS"
            }
            Self::Slots => {
                "warning: the server is part of a Redis Cluster in which some slots have no shard, so their keys may \
                 be missing\n  hint: `redis-cli --cluster check` names these slots"
            }
            Self::Databases => {
                "warning: the server refuses SELECT, so the import reads only database 0\n  hint: allow this user to \
                 run SELECT, or end the URL with /0 if the app uses no other database"
            }
            Self::StaleReplica => {
                "warning: the server is a replica that has lost its primary, so new keys may be missing, and users \
                 who have signed out may be signed in again\n  hint: import from the primary, or run the command \
                 again once the replica has caught up"
            }
        }
    }
}

/// The fields of `INFO`; none if the server refuses it.
#[derive(Default)]
pub(super) struct ServerInfo(HashMap<String, String>);

impl ServerInfo {
    pub fn read(client: &mut RedisClient) -> Result<Self, RedisError> {
        let reply = client.call_if_allowed(&[b"INFO"])?;
        let text = reply.as_ref().and_then(parse_text).unwrap_or_default();
        Ok(Self::parse(&text))
    }

    fn parse(text: &str) -> Self {
        let fields = text.lines().filter_map(|line| line.split_once(':'));
        Self(
            fields
                .map(|(name, value)| (name.into(), value.into()))
                .collect(),
        )
    }

    fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    fn number(&self, name: &str) -> Option<u64> {
        self.get(name)?.parse().ok()
    }

    /// Empty if the server does not tell. Serverless caches all report `0`.
    pub fn run_id(&self) -> String {
        let run_id = self.get("run_id").filter(|id| id.len() == RUN_ID_CHARS);
        run_id.unwrap_or_default().to_owned()
    }

    pub fn is_primary(&self) -> bool {
        self.get("role") == Some("master")
    }

    pub fn has_role(&self) -> bool {
        self.get("role").is_some()
    }

    pub fn is_sentinel(&self) -> bool {
        self.get("sentinel_masters").is_some()
    }

    pub fn is_in_cluster(&self) -> bool {
        self.get("cluster_enabled") == Some("1")
    }

    pub fn is_stale_replica(&self) -> bool {
        let is_down = self
            .get("master_link_status")
            .is_some_and(|link| link != "up");
        is_down || self.number("master_last_io_seconds_ago") > Some(PRIMARY_SILENCE_MAX_SECS)
    }

    /// The numbers of the databases that have keys, in order.
    pub fn used_databases(&self) -> BTreeSet<u32> {
        let numbers = self
            .0
            .keys()
            .filter_map(|name| name.strip_prefix("db")?.parse().ok());
        numbers
            .filter(|db| self.count_in(*db, "keys") > 0)
            .collect()
    }

    /// Reads a count from a line such as `db3:keys=12,expires=0,avg_ttl=0`.
    fn count_in(&self, db: u32, name: &str) -> u64 {
        let counts = self.get(&format!("db{db}")).unwrap_or_default().split(',');
        let mut counts = counts.filter_map(|count| count.split_once('='));
        let found = counts.find(|(counted, _)| *counted == name);
        found.and_then(|(_, count)| count.parse().ok()).unwrap_or(0)
    }

    /// What the operator should know about a database that the import reads, or leaves out.
    pub fn note_on_database(&self, db: u32, is_read: bool) -> Option<String> {
        if is_read {
            // the names of Redis and of Valkey
            let hashes =
                self.count_in(db, "subexpiry") + self.count_in(db, "keys_with_volatile_items");
            return (hashes > 0).then(|| format!(
                "warning: database {db} has {} whose fields expire (HEXPIRE); Sojourn keeps such fields as long as \
                 their hash\n  hint: give these hashes a lifetime, or delete the fields after the move",
                count_keys(hashes)
            ));
        }
        let hint = if db < 16 {
            format!("if they belong to the same app, run it again with /{db} at the end of the URL")
        } else {
            "Sojourn has the databases 0 to 15; move these keys into one of them first".to_owned()
        };
        let keys = count_keys(self.count_in(db, "keys"));
        Some(format!(
            "note: database {db} has {keys}, which this command does not copy\n  hint: {hint}"
        ))
    }

    /// `None` unless the server has an eviction policy. The import copies the databases `read` into this app.
    pub fn note_on_eviction(&self, app: Option<&str>, read: Range<u8>) -> Option<String> {
        let policy = self
            .get("maxmemory_policy")
            .filter(|policy| *policy != "noeviction")?;
        let used = self.used_databases();
        let mut databases: Vec<u8> = read.clone().collect();
        databases.retain(|db| used.contains(&u32::from(*db)));
        if databases.is_empty() {
            databases.push(read.start);
        }
        let flags: Vec<String> = databases
            .iter()
            .map(|db| format!("--cache-db {db}"))
            .collect();
        let app = quote(app.unwrap_or("NAME"));
        Some(format!(
            "note: the server evicts keys when it is full (maxmemory-policy {}), but Sojourn evicts only those of a \
             cache\n  hint: if the app keeps a cache there, run `sojourn app set {app} {}`. That also lets \
             Sojourn evict locks, rate limits and sessions that it does not recognise; to keep those, name only the \
             cache with --cache PREFIX",
            replace_control_chars(policy),
            flags.join(" ")
        ))
    }
}

/// The layout of a Redis Cluster.
pub(super) struct Shards {
    pub count: usize,
    pub have_all_slots: bool,
}

/// `None` if the server does not tell.
pub(super) fn read_shards(client: &mut RedisClient) -> Result<Option<Shards>, RedisError> {
    let Some(RedisReply::Array(ranges)) = client.call_if_allowed(&[b"CLUSTER", b"SLOTS"])? else {
        return Ok(None);
    };
    let mut primaries = Vec::new();
    let mut slots: i64 = 0;
    for range in &ranges {
        if let RedisReply::Array(parts) = range
            && let [RedisReply::Int(first), RedisReply::Int(last), primary, ..] = parts.as_slice()
        {
            slots = slots.saturating_add(last.saturating_sub(*first).saturating_add(1));
            if !primaries.contains(&primary) {
                primaries.push(primary);
            }
        }
    }
    Ok(Some(Shards {
        count: primaries.len(),
        have_all_slots: slots >= CLUSTER_SLOTS,
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replica_is_stale_once_its_primary_is_silent() {
        for (text, is_stale) in [
            ("role:master", false),
            (
                "master_link_status:up\r\nmaster_last_io_seconds_ago:9",
                false,
            ),
            (
                "master_link_status:up\r\nmaster_last_io_seconds_ago:45",
                true,
            ),
            (
                "master_link_status:down\r\nmaster_last_io_seconds_ago:-1",
                true,
            ),
        ] {
            assert_eq!(
                ServerInfo::parse(text).is_stale_replica(),
                is_stale,
                "{text}"
            );
        }
    }

    #[test]
    fn eviction_note_names_the_copied_databases() {
        let info = ServerInfo::parse("maxmemory_policy:allkeys-lru\r\ndb0:keys=5\r\ndb2:keys=9");
        for (app, read, command) in [
            (Some("shop"), 0..16, "set shop --cache-db 0 --cache-db 2`"),
            (Some("shop"), 2..3, "set shop --cache-db 2`"),
            (None, 5..6, "set NAME --cache-db 5`"),
        ] {
            let note = info.note_on_eviction(app, read).unwrap();
            assert!(note.contains(command), "{note}");
        }
        let keeps_all = ServerInfo::parse("maxmemory_policy:noeviction");
        assert_eq!(keeps_all.note_on_eviction(None, 0..1), None);
    }

    #[test]
    fn fields_that_expire_are_named() {
        let info = ServerInfo::parse(
            "db0:keys=5,expires=0,subexpiry=0\r\ndb2:keys=9,subexpiry=3\r\ndb4:keys=0",
        );
        assert_eq!(info.used_databases(), [0, 2].into());
        assert_eq!(info.note_on_database(0, true), None);
        let note = info.note_on_database(2, true).unwrap();
        assert!(note.contains("3 keys whose fields expire"), "{note}");
    }
}
