//! Source stream: reads streams from the Redis server, in one round trip.
//!
//! `XINFO STREAM` has what the entries do not show: the last ID, and the number of consumer groups. A stream with
//! groups is not copied, because its readers would lose their places and their pending entries.

use sojourn_base::limits::REDIS_IMPORTED_ELEMENTS_MAX;
use sojourn_control::protocol::{
    Base64Bytes, ImportedEntry, ImportedStream, ImportedValue, StreamId,
};

use super::client::{Pipeline, RedisClient, RedisError, RedisReply};

/// What the server says about a key that was a stream a moment ago.
pub(super) enum SourceStream {
    /// With the reply to `PTTL`.
    Read(ImportedValue, RedisReply),
    Missing,
    /// It cannot be copied, for this reason.
    Unsupported(&'static str),
}

/// Returns one result for each key.
pub(super) fn read_streams(
    client: &mut RedisClient,
    keys: &[&[u8]],
) -> Result<Vec<SourceStream>, RedisError> {
    // one entry more than may be copied shows that a stream is too large
    let count = (REDIS_IMPORTED_ELEMENTS_MAX + 1).to_string();
    let mut pipeline = Pipeline::default();
    for &key in keys {
        pipeline.push(&[b"XRANGE", key, b"-", b"+", b"COUNT", count.as_bytes()]);
        // afterwards, so that the last ID covers all those entries
        pipeline.push(&[b"XINFO", b"STREAM", key]);
        pipeline.push(&[b"PTTL", key]);
    }
    let mut replies = client.run_unchecked(&pipeline)?.into_iter();
    let mut streams = Vec::new();
    while let (Some(entries), Some(info), Some(ttl)) =
        (replies.next(), replies.next(), replies.next())
    {
        let ttl = ttl.into_result()?;
        streams.push(match (entries.into_result(), info.into_result()) {
            (Ok(entries), Ok(info)) => parse_stream(&entries, &info, ttl)?,
            (Err(error), _) | (_, Err(error)) => judge_refusal(error)?,
        });
    }
    Ok(streams)
}

/// A user that may read all other types need not be allowed the commands for streams.
fn judge_refusal(error: RedisError) -> Result<SourceStream, RedisError> {
    if error.is_passing() || error.is_wrong_type() {
        return Err(error);
    }
    Ok(match error {
        RedisError::Refused(text) if text.starts_with("ERR no such key") => SourceStream::Missing,
        _ => SourceStream::Unsupported("it is a stream, and the server refuses XRANGE or XINFO"),
    })
}

fn parse_stream(
    entries: &RedisReply,
    info: &RedisReply,
    ttl: RedisReply,
) -> Result<SourceStream, RedisError> {
    let (RedisReply::Array(entries), Some(RedisReply::Int(groups))) =
        (entries, find_field(info, b"groups"))
    else {
        return Err(RedisError::invalid_reply());
    };
    if *groups > 0 {
        return Ok(SourceStream::Unsupported(
            "it is a stream with consumer groups, which Sojourn lacks",
        ));
    }
    if entries.len() > REDIS_IMPORTED_ELEMENTS_MAX {
        return Ok(SourceStream::Unsupported("it is too large"));
    }
    let last_id = find_field(info, b"last-generated-id").and_then(parse_id);
    let entries: Option<Vec<ImportedEntry>> = entries.iter().map(parse_entry).collect();
    let (last_id, entries) = last_id.zip(entries).ok_or_else(RedisError::invalid_reply)?;
    let stream = ImportedStream { last_id, entries };
    Ok(SourceStream::Read(ImportedValue::Stream(stream), ttl))
}

/// A value in the reply to `XINFO STREAM`.
fn find_field<'a>(info: &'a RedisReply, wanted: &[u8]) -> Option<&'a RedisReply> {
    let RedisReply::Array(items) = info else {
        return None;
    };
    let (pairs, _) = items.as_chunks();
    pairs.iter().find_map(|[name, value]| {
        let is_wanted = match name {
            RedisReply::Bulk(name) => name == wanted,
            RedisReply::Status(name) => name.as_bytes() == wanted,
            _ => false,
        };
        is_wanted.then_some(value)
    })
}

fn parse_id(reply: &RedisReply) -> Option<StreamId> {
    match reply {
        RedisReply::Bulk(text) => StreamId::parse(text).ok(),
        RedisReply::Status(text) => StreamId::parse(text.as_bytes()).ok(),
        _ => None,
    }
}

fn parse_entry(reply: &RedisReply) -> Option<ImportedEntry> {
    let RedisReply::Array(parts) = reply else {
        return None;
    };
    let [id, RedisReply::Array(words)] = parts.as_slice() else {
        return None;
    };
    let words = words.iter().map(|word| match word {
        RedisReply::Bulk(bytes) => Some(Base64Bytes(bytes.clone())),
        _ => None,
    });
    Some(ImportedEntry {
        id: parse_id(id)?,
        words: words.collect::<Option<_>>()?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bulk(text: &str) -> RedisReply {
        RedisReply::Bulk(text.into())
    }

    fn parse_with_groups(groups: i64) -> SourceStream {
        let words = RedisReply::Array(vec![bulk("f"), bulk("v")]);
        let entries = RedisReply::Array(vec![RedisReply::Array(vec![bulk("1-2"), words])]);
        let info = RedisReply::Array(vec![
            bulk("last-generated-id"),
            bulk("7-0"),
            bulk("groups"),
            RedisReply::Int(groups),
        ]);
        parse_stream(&entries, &info, RedisReply::Int(-1)).expect("parse the replies")
    }

    #[test]
    fn stream_keeps_its_last_id() {
        let SourceStream::Read(ImportedValue::Stream(stream), _) = parse_with_groups(0) else {
            panic!("expected a stream")
        };
        let ids = [stream.entries[0].id, stream.last_id];
        assert_eq!(ids.map(|id| id.to_string()), ["1-2", "7-0"]);
    }

    #[test]
    fn stream_with_groups_is_not_copied() {
        let stream = parse_with_groups(1);
        assert!(
            matches!(stream, SourceStream::Unsupported(why) if why.contains("consumer groups"))
        );
    }
}
