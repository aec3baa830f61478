//! Source key: reads the values and expiry times of keys from the Redis server, in two round trips, or three
//! with streams.

use sojourn_base::limits;
use sojourn_control::protocol::{Base64Bytes, ImportedEntry, ImportedValue};

use super::client::{Pipeline, RedisClient, RedisError, RedisReply};
use super::source_stream::{SourceStream, read_streams};

/// Most elements of a list or a set, or members and scores of a sorted set: as many as an ordinary step adds.
const ELEMENTS_MAX: usize = limits::REDIS_IMPORTED_ELEMENTS_MAX;

/// The state of a key on the server.
pub(super) enum SourceKey {
    /// The value, and the time to live in milliseconds; `None`: the key never expires.
    Live(ImportedValue, Option<i64>),
    /// The key does not exist.
    Missing,
    /// The key cannot be copied, with the reason: its type, or its size.
    Unsupported(&'static str),
}

pub(super) fn read_types(
    client: &mut RedisClient,
    keys: &[Vec<u8>],
) -> Result<Vec<String>, RedisError> {
    let mut pipeline = Pipeline::default();
    for key in keys {
        pipeline.push(&[b"TYPE", key]);
    }
    let replies = client.run(&pipeline)?;
    let types = replies.iter().map(parse_text);
    types
        .collect::<Option<_>>()
        .ok_or_else(RedisError::invalid_reply)
}

/// The type of each key that exists and never expires.
pub(super) fn read_lasting_types(
    client: &mut RedisClient,
    keys: &[Vec<u8>],
) -> Result<Vec<Option<String>>, RedisError> {
    let types = read_types(client, keys)?;
    let mut pipeline = Pipeline::default();
    for key in keys {
        pipeline.push(&[b"PTTL", key]);
    }
    let ttls = client.run(&pipeline)?;
    let with_ttls = types.into_iter().zip(&ttls);
    Ok(with_ttls
        .map(|(key_type, ttl)| matches!(ttl, RedisReply::Int(-1)).then_some(key_type))
        .collect())
}

pub(super) fn read_values(
    client: &mut RedisClient,
    keys: &[Vec<u8>],
) -> Result<Vec<SourceKey>, RedisError> {
    let types = read_types(client, keys)?;
    // one element more than may be copied shows that a collection is too large
    let last_index = ELEMENTS_MAX.to_string();
    let count = (ELEMENTS_MAX + 1).to_string();
    let mut pipeline = Pipeline::default();
    for (key, key_type) in keys.iter().zip(&types) {
        match key_type.as_str() {
            "string" => pipeline.push(&[b"GET", key]),
            "hash" => pipeline.push(&[b"HGETALL", key]),
            "list" => pipeline.push(&[b"LRANGE", key, b"0", last_index.as_bytes()]),
            // unlike `SMEMBERS`, it has a limit; a smaller set is returned whole
            "set" => pipeline.push(&[b"SRANDMEMBER", key, count.as_bytes()]),
            "zset" => pipeline.push(&[b"ZRANGE", key, b"0", last_index.as_bytes(), b"WITHSCORES"]),
            _ => continue,
        }
        pipeline.push(&[b"PTTL", key]);
    }
    let replies = client.run(&pipeline)?;
    let (pairs, _) = replies.as_chunks();
    let mut pairs = pairs.iter();
    let with_types = keys.iter().zip(&types);
    let stream_keys: Vec<&[u8]> = with_types
        .filter(|(_, key_type)| *key_type == "stream")
        .map(|(key, _)| key.as_slice())
        .collect();
    let mut streams = read_streams(client, &stream_keys)?.into_iter();
    let source_keys = types.iter().map(|key_type| match key_type.as_str() {
        "stream" => streams.next().map_or(SourceKey::Missing, to_source_key),
        _ => parse_key(key_type, &mut pairs),
    });
    Ok(source_keys.collect())
}

fn to_source_key(stream: SourceStream) -> SourceKey {
    match stream {
        SourceStream::Read(value, ttl) => with_ttl(value, &ttl),
        SourceStream::Missing => SourceKey::Missing,
        SourceStream::Unsupported(why) => SourceKey::Unsupported(why),
    }
}

/// Servers that imitate Redis differ in the type that they give a short text or a number.
pub(super) fn parse_text(reply: &RedisReply) -> Option<String> {
    match reply {
        RedisReply::Status(text) => Some(text.clone()),
        RedisReply::Bulk(bytes) => String::from_utf8(bytes.clone()).ok(),
        RedisReply::Int(number) => Some(number.to_string()),
        RedisReply::Error(_) | RedisReply::Array(_) | RedisReply::Null => None,
    }
}

/// Takes the value and the time to live of one key from the replies.
fn parse_key(key_type: &str, pairs: &mut std::slice::Iter<'_, [RedisReply; 2]>) -> SourceKey {
    match key_type {
        "none" => return SourceKey::Missing,
        "string" | "hash" | "list" | "set" | "zset" => {}
        _ => return SourceKey::Unsupported("its type belongs to a module of Redis"),
    }
    let Some([value, ttl]) = pairs.next() else {
        return SourceKey::Missing;
    };
    let value = match (key_type, value) {
        ("string", RedisReply::Bulk(text)) => ImportedValue::Text(Base64Bytes(text.clone())),
        ("hash", RedisReply::Array(items)) if !items.is_empty() => {
            ImportedValue::Hash(parse_fields(items))
        }
        (_, RedisReply::Array(items)) if items.len() > ELEMENTS_MAX => {
            return SourceKey::Unsupported("it is too large");
        }
        ("list", RedisReply::Array(items)) if !items.is_empty() => {
            ImportedValue::List(items.iter().map(to_bytes).collect())
        }
        ("set", RedisReply::Array(items)) if !items.is_empty() => {
            ImportedValue::Set(items.iter().map(to_bytes).collect())
        }
        ("zset", RedisReply::Array(items)) if !items.is_empty() => {
            ImportedValue::SortedSet(parse_fields(items))
        }
        _ => return SourceKey::Missing,
    };
    with_ttl(value, ttl)
}

/// The key with this value, and this reply to `PTTL`.
fn with_ttl(value: ImportedValue, ttl: &RedisReply) -> SourceKey {
    let ttl = match ttl {
        RedisReply::Int(-2) => return SourceKey::Missing,
        RedisReply::Int(ttl) if *ttl >= 0 => Some(*ttl),
        _ => None,
    };
    if value_bytes(&value) > limits::REDIS_IMPORTED_BYTES_MAX {
        SourceKey::Unsupported("it is too large")
    } else {
        SourceKey::Live(value, ttl)
    }
}

pub(super) fn to_bytes(value: &RedisReply) -> Base64Bytes {
    match value {
        RedisReply::Bulk(bytes) => Base64Bytes(bytes.clone()),
        _ => Base64Bytes(Vec::new()),
    }
}

fn parse_fields(items: &[RedisReply]) -> Vec<(Base64Bytes, Base64Bytes)> {
    let (pairs, _) = items.as_chunks();
    pairs
        .iter()
        .map(|[name, value]| (to_bytes(name), to_bytes(value)))
        .collect()
}

/// Approximate: short elements take more room in a request than their bytes.
pub(super) fn value_bytes(value: &ImportedValue) -> usize {
    match value {
        ImportedValue::Text(text) => text.0.len(),
        ImportedValue::Hash(fields) | ImportedValue::SortedSet(fields) => fields
            .iter()
            .map(|(name, value)| name.0.len() + value.0.len() + 16)
            .sum(),
        ImportedValue::List(elements) | ImportedValue::Set(elements) => {
            elements.iter().map(|element| element.0.len() + 4).sum()
        }
        ImportedValue::Stream(stream) => stream.entries.iter().map(entry_bytes).sum(),
        ImportedValue::Nothing => 0,
    }
}

fn entry_bytes(entry: &ImportedEntry) -> usize {
    let words = entry.words.iter().map(|word| word.0.len() + 4);
    64 + words.sum::<usize>()
}
