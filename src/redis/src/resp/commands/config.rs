//! Config: `CONFIG`. Parameters have the values of a Redis server that behaves like this one.
//!
//! Clients can change only `notify-keyspace-events`, which selects the published keyspace events,
//! and Redis's options for compact encodings of small collections. These have no effect here,
//! because every collection is encoded compactly.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use bytes::Bytes;
use parking_lot::Mutex;
use sojourn_base::limits;

use crate::keyspace::{DATABASES, EVENTS, Glob, Reply, errors, parse_int};
use crate::resp::client_session::ClientSession;
use crate::resp::server_view::ServerView;

/// Most patterns of one `CONFIG GET`. There are fewer parameters.
const PATTERNS_MAX: usize = 100;

/// Parameters that Redis never allows to set, not even to their current value.
const IMMUTABLE: &[&str] = &["cluster-enabled", "databases"];

/// What `A` stands for in `notify-keyspace-events`.
const FLAGS_IN_A: &str = "g$lshzxetd";
/// All letters of `notify-keyspace-events`, in the order of Redis. `K` and `E` select the kind of
/// channel, the others the kind of event.
const ALL_FLAGS: &str = "g$lshzxetdnKEm";

/// A parameter for a compact encoding.
struct EncodingOption {
    names: &'static [&'static str],
    /// Redis's default.
    default: i64,
    range: RangeInclusive<i64>,
}

const fn option(
    names: &'static [&'static str],
    default: i64,
    range: RangeInclusive<i64>,
) -> EncodingOption {
    EncodingOption {
        names,
        default,
        range,
    }
}

const INT_MIN: i64 = i32::MIN as i64;
const INT_MAX: i64 = i32::MAX as i64;

static ENCODING_OPTIONS: &[EncodingOption] = &[
    option(
        &["hash-max-listpack-entries", "hash-max-ziplist-entries"],
        512,
        0..=i64::MAX,
    ),
    option(
        &["hash-max-listpack-value", "hash-max-ziplist-value"],
        64,
        0..=i64::MAX,
    ),
    option(&["hll-sparse-max-bytes"], 3_000, 0..=i64::MAX),
    option(&["list-compress-depth"], 0, 0..=INT_MAX),
    option(
        &["list-max-listpack-size", "list-max-ziplist-size"],
        -2,
        INT_MIN..=INT_MAX,
    ),
    option(&["set-max-intset-entries"], 512, 0..=i64::MAX),
    option(&["stream-node-max-bytes"], 4_096, 0..=i64::MAX),
    option(&["stream-node-max-entries"], 100, 0..=i64::MAX),
    option(
        &["zset-max-listpack-entries", "zset-max-ziplist-entries"],
        128,
        0..=i64::MAX,
    ),
    option(
        &["zset-max-listpack-value", "zset-max-ziplist-value"],
        64,
        0..=i64::MAX,
    ),
];

/// The encoding options that were set on this node, by namespace and by their first names.
#[derive(Default)]
pub struct EncodingOptions(Mutex<BTreeMap<Option<String>, BTreeMap<&'static str, i64>>>);

impl EncodingOptions {
    /// All options with their values, under each of their names.
    fn all(&self, namespace: Option<&str>) -> Vec<(&'static str, String)> {
        let by_namespace = self.0.lock();
        let set = by_namespace.get(&namespace.map(str::to_owned));
        let value = |option: &EncodingOption| {
            set.and_then(|set| set.get(option.names[0]))
                .unwrap_or(&option.default)
                .to_string()
        };
        ENCODING_OPTIONS
            .iter()
            .flat_map(|option| option.names.iter().map(|name| (*name, value(option))))
            .collect()
    }
}

/// The checked parameters of a `CONFIG SET`.
#[derive(Default)]
struct ConfigChange {
    event_flags: Option<String>,
    /// First names and values.
    encoding_options: Vec<(&'static str, i64)>,
}

impl ClientSession {
    pub(crate) async fn config(&mut self, args: &[Bytes]) -> Reply {
        // include changes that were made on another node
        if let Err(error) = self.context.keyspace.ensure_fresh().await {
            return self.error_reply(&error);
        }
        match (args[0].to_ascii_lowercase().as_slice(), &args[1..]) {
            (b"get", patterns @ [_, ..]) => self.server().config_get(patterns),
            (b"set", pairs @ [_, _, ..]) if pairs.len().is_multiple_of(2) => {
                self.config_set(pairs).await
            }
            (b"resetstat", []) => Reply::OK,
            (b"rewrite", []) => Reply::err("ERR The server is running without a config file"),
            _ => errors::syntax(),
        }
    }

    /// Sets the published keyspace events, in the whole cluster. The setting of an app applies to
    /// its own keys, in addition to the general setting. Any other parameter may only be set to its
    /// current value.
    async fn config_set(&mut self, pairs: &[Bytes]) -> Reply {
        let change = match parse_config_set(pairs, &self.server().parameters()) {
            Ok(change) => change,
            Err(error) => return error,
        };
        if let Some(flags) = change.event_flags
            && let Err(error) = self
                .context
                .keyspace
                .set_keyspace_events(&self.scope, &flags)
                .await
        {
            return self.error_reply(&error);
        }
        self.context
            .encoding_options
            .0
            .lock()
            .entry(self.scope.namespace().map(str::to_owned))
            .or_default()
            .extend(change.encoding_options);
        Reply::OK
    }
}

impl ServerView<'_> {
    fn parameters(&self) -> Vec<(&'static str, String)> {
        let mut events =
            normalize_flags(&self.context.keyspace.keyspace_events(self.scope)).unwrap_or_default();
        // Redis does not show `n` beside `A`, although it publishes these events
        if events.starts_with('A') {
            events.retain(|letter| letter != 'n');
        }
        let yes = |name| (name, "yes".to_owned());
        let no = |name| (name, "no".to_owned());
        let mut all = vec![
            yes("appendonly"),
            ("appendfsync", "always".into()),
            ("bind", self.client_info.local_address.ip().to_string()),
            no("cluster-enabled"),
            ("databases", DATABASES.to_string()),
            ("lua-time-limit", "5000".into()),
            ("maxclients", limits::CONNECTIONS_MAX.to_string()),
            (
                "maxmemory",
                self.context.keyspace.used_bytes_max(self.scope).to_string(),
            ),
            ("maxmemory-policy", "noeviction".into()),
            (EVENTS, events),
            ("port", self.client_info.local_address.port().to_string()),
            (
                "proto-max-bulk-len",
                limits::REDIS_LARGE_VALUE_BYTES_MAX.to_string(),
            ),
            yes("replica-read-only"),
            ("save", String::new()),
            yes("slave-read-only"),
            (
                "tcp-keepalive",
                limits::REDIS_KEEP_ALIVE.as_secs().to_string(),
            ),
            ("timeout", "0".into()),
        ];
        all.extend(self.context.encoding_options.all(self.scope.namespace()));
        all
    }

    fn config_get(&self, patterns: &[Bytes]) -> Reply {
        if patterns.len() > PATTERNS_MAX {
            return Reply::err("ERR too many patterns at once");
        }
        let read = |pattern: &Bytes| {
            Glob::new(&pattern.to_ascii_lowercase()).map(|glob| (pattern.clone(), glob))
        };
        let globs: Vec<(Bytes, Glob)> = match patterns.iter().map(read).collect() {
            Ok(globs) => globs,
            Err(error) => return error,
        };
        // the reply has the requested spelling of a name, unless a pattern matched
        let shown = |name: &'static str| {
            let (pattern, _) = globs
                .iter()
                .find(|(_, glob)| glob.matches(name.as_bytes()))?;
            let is_name = pattern.eq_ignore_ascii_case(name.as_bytes());
            Some(if is_name {
                Reply::Bulk(pattern.clone())
            } else {
                Reply::bulk(name)
            })
        };
        let all = self.parameters().into_iter();
        Reply::Map(
            all.filter_map(|(name, value)| Some((shown(name)?, Reply::bulk(value))))
                .collect(),
        )
    }
}

/// Checks all parameters before any is set. `known` has all parameters with their current values.
fn parse_config_set(
    pairs: &[Bytes],
    known: &[(&'static str, String)],
) -> Result<ConfigChange, Reply> {
    let text = |argument: &Bytes| String::from_utf8_lossy(argument).into_owned();
    let mut change = ConfigChange::default();
    let mut names = Vec::new();
    for pair in pairs.chunks(2) {
        let name = text(&pair[0]);
        let value = text(&pair[1]);
        let Some((parameter, current)) = known
            .iter()
            .find(|(known, _)| name.eq_ignore_ascii_case(known))
        else {
            let error =
                format!("ERR Unknown option or number of arguments for CONFIG SET - '{name}'");
            return Err(Reply::err(error));
        };
        if names.contains(parameter) {
            return Err(config_set_error(&name, "duplicate parameter"));
        }
        names.push(*parameter);
        if let Some(option) = ENCODING_OPTIONS
            .iter()
            .find(|option| option.names.contains(parameter))
        {
            let number = parse_encoding_option(option, &value)
                .map_err(|why| config_set_error(&name, &why))?;
            change.encoding_options.push((option.names[0], number));
        } else if *parameter == EVENTS {
            change.event_flags = Some(value);
        } else if *current != value || IMMUTABLE.contains(parameter) {
            return Err(config_set_error(&name, "can't set immutable config"));
        }
    }
    // last, because errors in other parameters take precedence
    if let Some(flags) = &mut change.event_flags {
        let why = "Invalid event class character. Use 'Ag$lshzxeKEtmdn'.";
        *flags = normalize_flags(flags).ok_or_else(|| config_set_error(EVENTS, why))?;
    }
    Ok(change)
}

fn parse_encoding_option(option: &EncodingOption, value: &str) -> Result<i64, String> {
    match parse_int(value.as_bytes()) {
        None => Err("argument couldn't be parsed into an integer".into()),
        Some(number) if !option.range.contains(&number) => Err(format!(
            "argument must be between {} and {} inclusive",
            option.range.start(),
            option.range.end()
        )),
        Some(number) => Ok(number),
    }
}

/// Sorts the letters of `notify-keyspace-events` as Redis does and removes duplicates. `None` if a
/// letter is unknown.
fn normalize_flags(flags: &str) -> Option<String> {
    let all = flags.replace('A', FLAGS_IN_A);
    if !all.chars().all(|letter| ALL_FLAGS.contains(letter)) {
        return None;
    }
    let has = |letter: char| all.contains(letter);
    let has_all = FLAGS_IN_A.chars().all(has);
    let is_listed = |letter: &char| has(*letter) && !(has_all && FLAGS_IN_A.contains(*letter));
    Some(
        has_all
            .then_some('A')
            .into_iter()
            .chain(ALL_FLAGS.chars().filter(is_listed))
            .collect(),
    )
}

fn config_set_error(name: &str, why: &str) -> Reply {
    Reply::err(format!(
        "ERR CONFIG SET failed (possibly related to argument '{name}') - {why}"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_are_sorted_as_in_redis() {
        for (flags, expected) in [
            ("", ""),
            ("KEA", "AKE"),
            ("Egx", "gxE"),
            ("xgE", "gxE"),
            ("KAn", "AnK"),
            ("g$lshzxetdKE", "AKE"),
        ] {
            assert_eq!(normalize_flags(flags).as_deref(), Some(expected));
        }
        assert_eq!(normalize_flags("Ey"), None);
    }

    #[test]
    fn invalid_event_letter_rejects_the_whole_command() {
        let known = [
            ("hash-max-listpack-entries", "512".to_owned()),
            (EVENTS, String::new()),
        ];
        let parse = |events: &'static str| {
            parse_config_set(
                &["hash-max-listpack-entries", "7", EVENTS, events].map(Bytes::from),
                &known,
            )
        };
        let change = parse("KEA").unwrap_or_else(|error| panic!("{error:?}"));
        assert_eq!(change.encoding_options, [("hash-max-listpack-entries", 7)]);
        assert_eq!(change.event_flags.as_deref(), Some("AKE"));
        assert!(parse("Ey").is_err());
    }
}
