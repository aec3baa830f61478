//! Redis source: reads keys from another Redis server in batches, for `sojourn import`.
//!
//! It needs only commands that old and managed servers allow: `SCAN`, `TYPE`, `PTTL`, `GET`, `HGETALL`, `LRANGE`,
//! `SRANDMEMBER` and `ZRANGE`, and for streams `XRANGE` and `XINFO`. Without `INFO`, `SELECT` or `CLUSTER SLOTS`, it may
//! have a blind spot. Without `PSUBSCRIBE`, `CONFIG GET` or `CLIENT NO-TOUCH`, it only costs the server more. No `KEYS`
//! or `DUMP`.

use std::ops::Range;
use std::sync::Arc;
use std::time::{Duration, Instant};

use sojourn_base::outbound::tls::pinning_client_config;
use sojourn_control::protocol::ImportSource;
use tokio_rustls::rustls::ClientConfig;

use super::RedisImportArgs;
use super::client::{RedisClient, RedisError, RedisReply};
use super::command_stats::CommandStats;
use super::events::{ChangedKey, KeyspaceEvents, are_all_enabled};
use super::import_error::{ImportError, RUN_AGAIN};
use super::redis_url::RedisUrl;
use super::server_info::{BlindSpot, ServerInfo, read_shards};
use super::source_key::{
    SourceKey, parse_text, read_lasting_types, read_types, read_values, to_bytes,
};
use crate::{CommonArgs, Failure};

/// As many as a namespace has.
const DATABASES: u8 = 16;
/// The `COUNT` of each `SCAN`.
const SCAN_COUNT: usize = 500;

/// Which keys of which server are read.
#[derive(Clone)]
pub(super) struct SourceOptions {
    url: RedisUrl,
    /// Set if the URL asks for TLS.
    tls: Option<Arc<ClientConfig>>,
    /// `None`: all that the server has.
    db: Option<u8>,
    /// Only keys with one of these are read. None begins with another, and all keys have the empty one.
    prefixes: Vec<String>,
    follows: bool,
}

/// A connection to one run of a Redis server.
pub(super) struct RedisSource {
    options: SourceOptions,
    client: RedisClient,
    selected: u8,
    databases: Range<u8>,
    /// From the start of the connection.
    info: ServerInfo,
    /// The number of all keys in the databases that are read, including those without a prefix.
    key_count: u64,
    /// Whether it may have databases that it refuses to select.
    hides_databases: bool,
    /// Set if it is a node of a cluster that may have other keys.
    cluster_spot: Option<BlindSpot>,
    /// From the start of the last pass, or else of the connection.
    stats: CommandStats,
    events: Option<KeyspaceEvents>,
    /// Whether the server has published all changes since the last pass began.
    publishes_changes: bool,
}

/// The keys of one `SCAN`. Another batch can have some of them, too.
pub(super) struct ScanBatch {
    pub keys: Vec<Vec<u8>>,
    /// The cursor of the next batch; `None` after the last.
    pub next: Option<u64>,
}

impl SourceOptions {
    /// `password` overrides the one in the URL.
    pub fn new(
        common: &CommonArgs,
        args: &RedisImportArgs,
        password: Option<String>,
    ) -> Result<Self, Failure> {
        let text = args.url.as_deref().unwrap_or_default();
        let mut url = RedisUrl::parse(text).map_err(|why| {
            Failure::because("cannot reach the Redis server", why, advise_on_url(text))
        })?;
        if !url.has_tls && !args.fingerprint.is_empty() {
            let why =
                "--fingerprint needs a connection with TLS\n  hint: begin the URL with rediss://";
            return Err(Failure::Usage(why.to_owned()));
        }
        let tls = url
            .has_tls
            .then(|| pinning_client_config(common.ca_file().as_deref(), &args.fingerprint));
        url.password = password.or(url.password);
        let db = match url.db.map(u8::try_from) {
            None if args.app.is_some() => None,
            None => Some(0),
            Some(Ok(db)) if db < DATABASES => Some(db),
            Some(_) => {
                let why = "the number of the database must be 0 to 15\n  hint: write it at the end of the URL, as in /0";
                return Err(Failure::Usage(why.to_owned()));
            }
        };
        Ok(Self {
            url,
            tls,
            db,
            prefixes: normalize_prefixes(&args.prefix),
            follows: args.follow,
        })
    }

    /// A pattern for all keys to read. One pattern cannot name several prefixes, so it may match more.
    fn pattern(&self) -> String {
        format!("{}*", escape_pattern(common_start(&self.prefixes)))
    }

    fn connect(&self) -> Result<RedisClient, ImportError> {
        RedisClient::connect(&self.url, self.tls.as_ref())
            .map_err(|error| ImportError::of_connection(&error, &self.url))
    }

    /// A connection whose reads leave the order of evictions alone, from Redis 7.2 on.
    fn connect_for_reading(&self) -> Result<RedisClient, ImportError> {
        let mut client = self.connect()?;
        client.call_if_allowed(&[b"CLIENT", b"NO-TOUCH", b"ON"])?;
        Ok(client)
    }
}

impl RedisSource {
    pub fn connect(options: SourceOptions) -> Result<Self, ImportError> {
        let selected = options.db.unwrap_or(0);
        let mut client = options.connect_for_reading()?;
        let mut source = Self {
            info: ServerInfo::read(&mut client)?,
            stats: CommandStats::read(&mut client)?,
            client,
            options,
            selected,
            databases: selected..selected + 1,
            key_count: 0,
            hides_databases: false,
            cluster_spot: None,
            events: None,
            publishes_changes: false,
        };
        source.check_kind_of_server()?;
        if source.options.db.is_none() {
            source.find_databases()?;
        }
        source.count_keys()?;
        Ok(source)
    }

    pub fn connect_again(&self) -> Result<Self, ImportError> {
        Self::connect(self.options.clone())
    }

    /// Refuses a server that cannot have all keys.
    fn check_kind_of_server(&mut self) -> Result<(), ImportError> {
        let what = "cannot import from this server";
        if self.info.is_sentinel() {
            let hint = "name the primary, which `SENTINEL GET-MASTER-ADDR-BY-NAME` prints";
            return Err(Failure::because(what, "it is a Sentinel", hint).into());
        }
        if self.info.has_role() && !self.info.is_in_cluster() {
            return Ok(());
        }
        let Some(shards) = read_shards(&mut self.client)? else {
            self.cluster_spot = self.info.is_in_cluster().then_some(BlindSpot::Shards);
            return Ok(());
        };
        if shards.count > 1 {
            let why = format!(
                "it is part of a Redis Cluster with {} shards, and has only some of the keys",
                shards.count
            );
            let hint = "first move all slots to one shard, and name that; `redis-cli --cluster reshard` moves slots";
            return Err(Failure::because(what, why, hint).into());
        }
        self.cluster_spot = (!shards.have_all_slots).then_some(BlindSpot::Slots);
        Ok(())
    }

    /// A server can have fewer databases than usual, or allow only the first.
    fn find_databases(&mut self) -> Result<(), RedisError> {
        for db in 1..DATABASES {
            match self.select(db) {
                Ok(()) => self.databases.end = db + 1,
                Err(error) if error.is_passing() => return Err(error),
                Err(RedisError::Refused(text)) => {
                    self.hides_databases = !text.contains("out of range");
                    break;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Only the progress bar needs it, so the server may refuse.
    fn count_keys(&mut self) -> Result<(), RedisError> {
        for db in self.databases() {
            self.select(db)?;
            if let Some(RedisReply::Int(count)) = self.client.call_if_allowed(&[b"DBSIZE"])? {
                self.key_count = self.key_count.saturating_add(count.unsigned_abs());
            }
        }
        Ok(())
    }

    pub fn key_count(&self) -> u64 {
        self.key_count
    }

    pub fn blind_spots(&self) -> Vec<BlindSpot> {
        self.blind_spots_with(&self.info)
    }

    fn blind_spots_with(&self, info: &ServerInfo) -> Vec<BlindSpot> {
        let mut used = info.used_databases().into_iter();
        let may_use_others = !info.has_role() || used.any(|db| !self.reads(db));
        let spots = [
            (!info.has_role()).then_some(BlindSpot::Role),
            self.cluster_spot,
            (self.hides_databases && may_use_others).then_some(BlindSpot::Databases),
            info.is_stale_replica().then_some(BlindSpot::StaleReplica),
        ];
        spots.into_iter().flatten().collect()
    }

    fn reads(&self, db: u32) -> bool {
        u8::try_from(db).is_ok_and(|db| self.databases.contains(&db))
    }

    /// What the import leaves out, and how Sojourn differs from this server. `app` gets the keys.
    pub fn list_notes(&self, app: Option<&str>) -> Vec<String> {
        let databases = self.info.used_databases().into_iter();
        let notes = databases.filter_map(|db| self.info.note_on_database(db, self.reads(db)));
        let notes = notes.chain(self.info.note_on_eviction(app, self.databases()));
        notes.chain(self.stats.note_on_lacking()).collect()
    }

    /// Whether it is certain that the server has no keys in other databases or shards.
    pub fn shows_all_keys(&self) -> bool {
        let mut used = self.info.used_databases().into_iter();
        self.blind_spots().is_empty() && used.all(|db| self.reads(db))
    }

    pub fn stats(&self) -> &CommandStats {
        &self.stats
    }

    fn read_stats(&mut self) -> Result<CommandStats, RedisError> {
        CommandStats::read(&mut self.client)
    }

    /// Whether keys may have changed since then by other means than the commands on single keys, such as `FLUSHDB`.
    pub fn may_be_flushed_since(&mut self, earlier: &CommandStats) -> Result<bool, RedisError> {
        Ok(!self.would_show_a_flush() || self.read_stats()?.has_flush_since(earlier))
    }

    /// A replica loads the keys of its primary without any command.
    fn would_show_a_flush(&self) -> bool {
        self.info.is_primary() && !self.stats.is_empty()
    }

    /// Empty if the server does not tell.
    pub fn run_id(&self) -> String {
        self.info.run_id()
    }

    /// Fails if the server is no longer what it was when this connection began.
    pub fn check_unchanged(&mut self) -> Result<(), ImportError> {
        let info = ServerInfo::read(&mut self.client)?;
        if info.run_id() != self.info.run_id() || self.blind_spots_with(&info) != self.blind_spots()
        {
            let why = "it has restarted, or its replication or the user's rights have changed";
            let failure = Failure::because("cannot rely on the Redis server", why, RUN_AGAIN);
            return Err(ImportError::SourceLost(failure));
        }
        if let Some(events) = self.events.as_ref().filter(|_| self.publishes_changes) {
            self.publishes_changes = events.are_all_published(&mut self.client)?
                && !self.read_stats()?.has_unannounced_since(&self.stats);
        }
        Ok(())
    }

    /// With `--follow`, subscribes before the scan, so that no change during the scan is missed.
    pub fn begin_pass(&mut self) -> Result<(), ImportError> {
        if self.options.follows && self.events.as_ref().is_none_or(KeyspaceEvents::has_ended) {
            let pattern = format!("__keyspace@*__:{}", self.options.pattern());
            // without a subscription, the passes still find every change
            let subscription = self.options.connect()?.subscribe(&pattern).ok();
            self.events = subscription
                .map(|subscription| KeyspaceEvents::receive(subscription, self.databases()))
                .transpose()?;
        }
        self.stats = self.read_stats()?;
        if let Some(events) = &self.events {
            events.begin_pass();
            self.publishes_changes = events.are_all_published(&mut self.client)?;
        }
        Ok(())
    }

    /// Whether keyspace events have named every key that has changed since the last pass began.
    pub fn announces_changes(&self) -> bool {
        self.publishes_changes && self.events.as_ref().is_some_and(|events| !events.has_gap())
    }

    /// The databases that are read.
    pub fn databases(&self) -> Range<u8> {
        self.databases.clone()
    }

    /// This server as the source of a database: once for each prefix.
    pub fn describe(&self, db: u8) -> Vec<ImportSource> {
        let sources = self.options.prefixes.iter().map(|prefix| ImportSource {
            db,
            prefix: prefix.clone(),
            address: self.options.url.address.to_string(),
            run_id: self.info.run_id(),
        });
        sources.collect()
    }

    fn select(&mut self, db: u8) -> Result<(), RedisError> {
        if db != self.selected {
            self.client.call(&[b"SELECT", db.to_string().as_bytes()])?;
            self.selected = db;
        }
        Ok(())
    }

    /// The keys with one of the prefixes, from this cursor on. A scan begins at 0.
    pub fn scan(&mut self, db: u8, cursor: u64) -> Result<ScanBatch, RedisError> {
        let mut batch = self.scan_pattern(db, cursor, &self.options.pattern())?;
        batch
            .keys
            .retain(|key| has_prefix(key, &self.options.prefixes));
        batch.keys.sort_unstable();
        batch.keys.dedup();
        Ok(batch)
    }

    fn scan_pattern(
        &mut self,
        db: u8,
        cursor: u64,
        pattern: &str,
    ) -> Result<ScanBatch, RedisError> {
        self.select(db)?;
        let reply = self.client.call(&[
            b"SCAN",
            cursor.to_string().as_bytes(),
            b"MATCH",
            pattern.as_bytes(),
            b"COUNT",
            SCAN_COUNT.to_string().as_bytes(),
        ])?;
        let (next, keys) = parse_scan(&reply).ok_or_else(RedisError::invalid_reply)?;
        Ok(ScanBatch {
            keys,
            next: (next != 0).then_some(next),
        })
    }

    /// Whether no key of the database begins with this prefix.
    pub fn is_empty(&mut self, db: u8, prefix: &str) -> Result<bool, RedisError> {
        let pattern = format!("{}*", escape_pattern(prefix));
        let mut cursor = Some(0);
        while let Some(position) = cursor {
            let batch = self.scan_pattern(db, position, &pattern)?;
            if !batch.keys.is_empty() {
                return Ok(false);
            }
            cursor = batch.next;
        }
        Ok(true)
    }

    /// Those of these keys that do not exist.
    pub fn find_missing(&mut self, db: u8, keys: Vec<Vec<u8>>) -> Result<Vec<Vec<u8>>, RedisError> {
        self.select(db)?;
        let types = read_types(&mut self.client, &keys)?;
        let with_types = keys.into_iter().zip(types);
        Ok(with_types
            .filter_map(|(key, key_type)| (key_type == "none").then_some(key))
            .collect())
    }

    /// The type of each of these keys that exists and never expires.
    pub fn read_lasting_types(
        &mut self,
        db: u8,
        keys: &[Vec<u8>],
    ) -> Result<Vec<Option<String>>, RedisError> {
        self.select(db)?;
        read_lasting_types(&mut self.client, keys)
    }

    /// Reads the values and expiry times of these keys. `None` if there are several, and they must be
    /// read one by one.
    pub fn read_keys(
        &mut self,
        db: u8,
        keys: &[Vec<u8>],
    ) -> Result<Option<Vec<SourceKey>>, ImportError> {
        self.select(db)?;
        let why = match read_values(&mut self.client, keys) {
            Ok(read) => return Ok(Some(read)),
            Err(RedisError::TooLarge) => {
                self.client = self.options.connect_for_reading()?;
                self.selected = self.options.db.unwrap_or(0);
                "it is too large"
            }
            // a key changed its type after `TYPE`
            Err(e) if e.is_wrong_type() => "its type keeps changing",
            Err(e) => return Err(e.into()),
        };
        Ok((keys.len() == 1).then(|| vec![SourceKey::Unsupported(why)]))
    }

    /// The keys that change within this time, if the server publishes keyspace events.
    pub fn collect_changes(&self, time: Duration) -> Vec<ChangedKey> {
        let deadline = Instant::now() + time;
        let events = self.events.as_ref();
        let mut changed = events.map_or_else(Vec::new, |events| events.collect(deadline));
        if changed.is_empty() {
            std::thread::sleep(deadline.saturating_duration_since(Instant::now()));
        }
        changed.retain(|key| has_prefix(&key.name, &self.options.prefixes));
        changed
    }

    /// All keys that have changed until now, and were not collected yet. `None` if only a pass can find them all.
    pub fn collect_last_changes(&mut self) -> Result<Option<Vec<ChangedKey>>, ImportError> {
        self.check_unchanged()?;
        let is_certain = self.announces_changes()
            && are_all_enabled(&mut self.client)? == Some(true)
            && self.would_show_a_flush();
        let events = self.events.as_ref().filter(|_| is_certain);
        let mut changed = events.and_then(KeyspaceEvents::collect_last);
        if let Some(changed) = &mut changed {
            changed.retain(|key| has_prefix(&key.name, &self.options.prefixes));
        }
        Ok(changed)
    }
}

fn advise_on_url(text: &str) -> &'static str {
    if text.contains(':') {
        "give the URL that the app uses, such as rediss://host:6379/0; if the password has special characters, give \
         it with --password-stdin"
    } else if text.contains(".rdb") || text.contains(".aof") {
        "start redis-server with this file, and give the URL of that server"
    } else {
        "give the URL that the app uses; for a file of accounts, run `sojourn user import FILE`"
    }
}

fn parse_scan(reply: &RedisReply) -> Option<(u64, Vec<Vec<u8>>)> {
    let RedisReply::Array(parts) = reply else {
        return None;
    };
    let [cursor, RedisReply::Array(keys)] = parts.as_slice() else {
        return None;
    };
    let keys = keys.iter().map(|key| to_bytes(key).0).collect();
    Some((parse_text(cursor)?.parse().ok()?, keys))
}

/// Removes the stars of patterns such as `shop:*`, and the prefixes that others cover.
pub(super) fn normalize_prefixes(given: &[String]) -> Vec<String> {
    let mut prefixes: Vec<String> = given
        .iter()
        .map(|prefix| prefix.trim_end_matches('*').to_owned())
        .collect();
    prefixes.sort();
    prefixes.dedup_by(|later, earlier| later.starts_with(earlier.as_str()));
    if prefixes.is_empty() {
        prefixes.push(String::new());
    }
    prefixes
}

fn has_prefix(key: &[u8], prefixes: &[String]) -> bool {
    prefixes
        .iter()
        .any(|prefix| key.starts_with(prefix.as_bytes()))
}

/// The longest text with which all of these begin.
fn common_start(texts: &[String]) -> &str {
    let mut start = texts.first().map_or("", String::as_str);
    while !texts.iter().all(|text| text.starts_with(start)) {
        start = &start[..start.floor_char_boundary(start.len() - 1)];
    }
    start
}

/// Escapes a text, so that as a pattern it matches only itself.
fn escape_pattern(text: &str) -> String {
    let escape = |c: char| {
        let special = matches!(c, '*' | '?' | '[' | ']' | '\\' | '^' | '-');
        special.then_some('\\').into_iter().chain([c])
    };
    text.chars().flat_map(escape).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_start_ends_between_characters() {
        let start = |texts: [&str; 2]| common_start(&texts.map(String::from)).to_owned();
        assert_eq!(start(["shop:sess:", "shop:cart:"]), "shop:");
        assert_eq!(start(["bär:", "bör:"]), "b");
        assert_eq!(start(["a:", ""]), "");
    }

    #[test]
    fn prefixes_lose_stars_and_overlaps() {
        let given = ["shop:cart:", "blog:*", "shop:", "blog:"].map(String::from);
        assert_eq!(normalize_prefixes(&given), ["blog:", "shop:"]);
        assert_eq!(normalize_prefixes(&[]), [""]);
    }

    #[test]
    fn prefix_is_escaped_as_a_pattern() {
        assert_eq!(escape_pattern("sess:"), "sess:");
        assert_eq!(escape_pattern("a*b[c]?\\"), "a\\*b\\[c\\]\\?\\\\");
    }
}
