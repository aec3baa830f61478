//! Redis source: reads keys from another Redis server in batches, for `sojourn import`.
//!
//! It uses only commands that old and managed servers allow: `SCAN`, `TYPE`, `PTTL`, `GET`,
//! `HGETALL`, `LRANGE`, `SRANDMEMBER`, `ZRANGE`, and `PSUBSCRIBE` for keyspace events, which arrive only if the
//! server has them enabled. `INFO` and `SELECT` are optional. No `KEYS`, `DUMP` or `CONFIG`.

use std::io::ErrorKind;
use std::ops::Range;
use std::sync::mpsc::{Receiver, SyncSender, TrySendError, sync_channel};
use std::time::{Duration, Instant};

use sojourn_base::config::hide_secrets;
use sojourn_control::protocol::ImportSource;

use super::RedisImportArgs;
use super::client::{RedisClient, RedisError, RedisReply, Subscription};
use super::redis_url::RedisUrl;
use super::source_key::{SourceKey, parse_text, read_types, read_values, to_bytes};
use crate::Failure;

/// As many as a namespace has.
const DATABASES: u8 = 16;
/// The `COUNT` of each `SCAN`.
const SCAN_COUNT: usize = 500;
/// Length of the queue of changed keys. Further events are dropped; the next scan of all keys finds
/// the changes.
const EVENTS_MAX: usize = 100_000;
/// Longest key in that queue. Changes of longer ones also wait for the next scan.
const EVENT_KEY_BYTES_MAX: usize = 512;

/// Why a step of an import has failed.
pub(super) enum ImportError {
    /// A new connection may succeed.
    SourceLost(Failure),
    Other(Failure),
}

impl From<Failure> for ImportError {
    fn from(failure: Failure) -> Self {
        Self::Other(failure)
    }
}

impl From<RedisError> for ImportError {
    fn from(error: RedisError) -> Self {
        match &error {
            RedisError::Connection(cause) if cause.kind() != ErrorKind::InvalidData => {
                Self::SourceLost(command_error(error))
            }
            // it has restarted, and still reads its data
            RedisError::Refused(text) if text.starts_with("LOADING") => {
                Self::SourceLost(command_error(error))
            }
            _ => Self::Other(command_error(error)),
        }
    }
}

/// Which keys of which server are read.
#[derive(Clone)]
pub(super) struct SourceOptions {
    url: RedisUrl,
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
    /// Empty if the server does not tell.
    run_id: String,
    changes: Option<Receiver<ChangedKey>>,
}

/// A database and a key.
type ChangedKey = (u8, Vec<u8>);

/// The keys of one `SCAN`. Another batch can have some of them, too.
pub(super) struct ScanBatch {
    pub keys: Vec<Vec<u8>>,
    /// The cursor of the next batch; `None` after the last.
    pub next: Option<u64>,
}

impl SourceOptions {
    /// `password` overrides the one in the URL.
    pub fn new(args: &RedisImportArgs, password: Option<String>) -> Result<Self, Failure> {
        if !args.url.contains(':') {
            let hint =
                "write redis://HOST:PORT; for a file of accounts, run `sojourn user import FILE`";
            return Err(Failure::because(
                "cannot reach the Redis server",
                "the URL is not a Redis URL",
                hint,
            ));
        }
        let mut url = RedisUrl::parse(&args.url).map_err(|why| {
            let hint = "write it as redis://host:6379/0; if the password has special characters, give it with --password-stdin";
            Failure::because("cannot reach the Redis server", why, hint)
        })?;
        url.password = password.or(url.password);
        let db = match url.db.map(u8::try_from) {
            None if args.app.is_some() => None,
            None => Some(0),
            Some(Ok(db)) if db < DATABASES => Some(db),
            Some(_) => {
                let why = "the number of the database must be 0 to 15\n  hint: write it at the end of the address: \
                           redis://host/0";
                return Err(Failure::Usage(why.to_owned()));
            }
        };
        Ok(Self {
            url,
            db,
            prefixes: normalize_prefixes(&args.prefix),
            follows: args.follow,
        })
    }

    /// A pattern for all keys to read. One pattern cannot name several prefixes, so it may match more.
    fn pattern(&self) -> String {
        format!("{}*", escape_pattern(common_start(&self.prefixes)))
    }
}

impl RedisSource {
    pub fn connect(options: SourceOptions) -> Result<Self, Failure> {
        let selected = options.db.unwrap_or(0);
        let mut source = Self {
            client: connect(&options.url)?,
            options,
            selected,
            databases: selected..selected + 1,
            run_id: String::new(),
            changes: None,
        };
        let info = source.read_info("server").map_err(command_error)?;
        let run_id = info.lines().find_map(|line| line.strip_prefix("run_id:"));
        source.run_id = format!("{:.64}", run_id.unwrap_or_default());
        if source.options.db.is_none() {
            source.databases.end = source.count_databases().map_err(command_error)?;
        }
        // before the first scan, so that no change during the scan is missed
        if source.options.follows {
            source.changes = source.subscribe_changes()?;
        }
        Ok(source)
    }

    pub fn connect_again(&self) -> Result<Self, Failure> {
        Self::connect(self.options.clone())
    }

    pub fn may_have_restarted_since(&self, earlier: &Self) -> bool {
        self.run_id.is_empty() || self.run_id != earlier.run_id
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
            run_id: self.run_id.clone(),
        });
        sources.collect()
    }

    /// A server can have fewer databases than usual, or allow only the first.
    fn count_databases(&mut self) -> Result<u8, RedisError> {
        for db in 1..DATABASES {
            match self.select(db) {
                Ok(()) => {}
                Err(RedisError::Refused(_)) => return Ok(db),
                Err(error) => return Err(error),
            }
        }
        Ok(DATABASES)
    }

    fn select(&mut self, db: u8) -> Result<(), RedisError> {
        if db != self.selected {
            self.client.select(db.into())?;
            self.selected = db;
        }
        Ok(())
    }

    /// Empty if the server refuses to tell.
    fn read_info(&mut self, section: &str) -> Result<String, RedisError> {
        match self.client.call(&[b"INFO", section.as_bytes()]) {
            Ok(reply) => Ok(parse_text(&reply).unwrap_or_default()),
            Err(RedisError::Refused(_)) => Ok(String::new()),
            Err(error) => Err(error),
        }
    }

    /// The number of all keys in the databases that are read, including those without a prefix.
    pub fn count_keys(&mut self) -> Result<u64, Failure> {
        let mut total: u64 = 0;
        for db in self.databases() {
            self.select(db).map_err(command_error)?;
            match self.client.call(&[b"DBSIZE"]).map_err(command_error)? {
                RedisReply::Int(count) if count >= 0 => {
                    total = total.saturating_add(count.unsigned_abs())
                }
                _ => return Err(command_error(RedisError::invalid_reply())),
            }
        }
        Ok(total)
    }

    /// The other databases that have keys, each with their number. Empty if the server refuses to tell.
    pub fn count_other_databases(&mut self) -> Result<Vec<(i64, u64)>, Failure> {
        let info = self.read_info("keyspace").map_err(command_error)?;
        let is_read = |db: i64| u8::try_from(db).is_ok_and(|db| self.databases.contains(&db));
        let databases = info.lines().filter_map(parse_database);
        Ok(databases
            .filter(|(db, keys)| !is_read(*db) && *keys > 0)
            .collect())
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
                self.client = connect(&self.options.url).map_err(ImportError::SourceLost)?;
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
        let remaining = || deadline.saturating_duration_since(Instant::now());
        let next = || self.changes.as_ref()?.recv_timeout(remaining()).ok();
        let changed: Vec<ChangedKey> = std::iter::from_fn(next).take(EVENTS_MAX).collect();
        // without a subscription, the passes still find every change
        if changed.len() < EVENTS_MAX {
            std::thread::sleep(remaining());
        }
        changed
    }

    /// Receives the keys that change from now on. A thread with its own connection reads them until the
    /// receiver is dropped. `None` if the server refuses.
    fn subscribe_changes(&self) -> Result<Option<Receiver<ChangedKey>>, Failure> {
        let pattern = format!("__keyspace@*__:{}", self.options.pattern());
        let Ok(subscription) = connect(&self.options.url)?.subscribe(&pattern) else {
            return Ok(None);
        };
        let (sender, receiver) = sync_channel(EVENTS_MAX);
        let databases = self.databases();
        let prefixes = self.options.prefixes.clone();
        std::thread::Builder::new()
            .name("events".into())
            .spawn(move || forward_changes(subscription, &databases, &prefixes, &sender))?;
        Ok(Some(receiver))
    }
}

fn connect(url: &RedisUrl) -> Result<RedisClient, Failure> {
    // some servers repeat the command that they refuse
    let password = url.password.as_deref().unwrap_or_default();
    RedisClient::connect(url)
        .map_err(|e| connection_error(&hide_secrets(&e.to_string(), &[password])))
}

/// Reads a line such as `db3:keys=12,expires=0,avg_ttl=0`.
fn parse_database(line: &str) -> Option<(i64, u64)> {
    let (db, rest) = line.strip_prefix("db")?.split_once(":keys=")?;
    let keys = rest.split(',').next()?;
    Some((db.parse().ok()?, keys.parse().ok()?))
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

fn forward_changes(
    mut subscription: Subscription,
    databases: &Range<u8>,
    prefixes: &[String],
    sender: &SyncSender<ChangedKey>,
) {
    while let Ok(channel) = subscription.next_channel() {
        if let Some((db, key)) = parse_channel(&channel)
            && databases.contains(&db)
            && key.len() <= EVENT_KEY_BYTES_MAX
            && has_prefix(key, prefixes)
            && let Err(TrySendError::Disconnected(_)) = sender.try_send((db, key.to_vec()))
        {
            return;
        }
    }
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

/// Removes the stars of patterns such as `shop:*`, and the prefixes that others cover.
fn normalize_prefixes(given: &[String]) -> Vec<String> {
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

fn connection_error(cause: &str) -> Failure {
    let hint =
        "check the address: redis://[user:password@]host[:port][/db]; rediss:// is not supported";
    Failure::because("cannot reach the Redis server", cause, hint)
}

fn command_error(error: RedisError) -> Failure {
    match error {
        RedisError::Connection(cause) => {
            let hint = "run the command again; it continues where this one stopped";
            Failure::because("lost the connection to the Redis server", cause, hint)
        }
        RedisError::TooLarge => {
            let hint = "check that the URL is that of a Redis server";
            Failure::because(
                "cannot read from the Redis server",
                RedisError::TooLarge,
                hint,
            )
        }
        RedisError::Refused(cause) if cause.starts_with("NOAUTH") => {
            let hint = "give it in the URL, or with --password-stdin";
            Failure::because("the Redis server needs a password", cause, hint)
        }
        RedisError::Refused(cause) => {
            let hint = "allow this user to run SCAN, TYPE, PTTL, GET, HGETALL, LRANGE, SRANDMEMBER and ZRANGE";
            Failure::because("the Redis server refused a command", cause, hint)
        }
    }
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
