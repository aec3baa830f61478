//! Values: the commands that write an imported value, and its comparison with the stored one.

use sojourn_base::clock::Millis;
use sojourn_store::decide::redis::{
    CommandReader, IMPORT_STREAM, Stream, WorkLimit, pack_stream_entry,
};
use sojourn_store::decide::{Call, Reply};
use sojourn_store::state::NEVER;

use super::messages::{Base64Bytes, ImportedKey, ImportedStream, ImportedValue};

/// Whether the key has this value here.
pub(super) fn is_stored(reader: CommandReader<'_>, key: &ImportedKey) -> bool {
    let raw = key.key.0.as_slice();
    let read = |words: &[&[u8]]| reader.run(&Call::new(words).0, &WorkLimit::default());
    match &key.holds {
        ImportedValue::Text(text) => {
            bytes_of(&read(&[b"GET", raw])).is_some_and(|existing| *existing == text.0)
        }
        ImportedValue::Hash(fields) => {
            let mut expected: Vec<_> = fields
                .iter()
                .map(|(name, value)| (name.0.clone(), value.0.clone()))
                .collect();
            let mut existing = pairs_of(&read(&[b"HGETALL", raw]));
            expected.sort();
            existing.sort();
            expected == existing
        }
        ImportedValue::List(elements) => {
            let expected = elements.iter().map(|element| Reply::bulk(&element.0));
            read(&[b"LRANGE", raw, b"0", b"-1"]) == Reply::Array(expected.collect())
        }
        ImportedValue::Set(members) => {
            let mut expected: Vec<_> = members.iter().map(|member| &member.0[..]).collect();
            let reply = read(&[b"SMEMBERS", raw]);
            let mut existing: Vec<_> = items_of(&reply).iter().filter_map(bytes_of).collect();
            expected.sort_unstable();
            existing.sort_unstable();
            expected == existing
        }
        ImportedValue::SortedSet(members) => {
            // as numbers, because versions of Redis print the same score differently
            let expected = members.iter().map(|(member, score)| {
                let score = str::from_utf8(&score.0).ok()?.parse().ok()?;
                Some((Reply::bulk(&member.0), Reply::Double(score)))
            });
            let expected = expected.collect::<Option<_>>().map(Reply::Pairs);
            expected == Some(read(&[b"ZRANGE", raw, b"0", b"-1", b"WITHSCORES"]))
        }
        ImportedValue::Stream(expected) => {
            let entry = reader.with_txn(&WorkLimit::default(), |txn| txn.live(raw));
            let existing = entry.as_ref().and_then(Stream::of);
            existing.is_some_and(|existing| is_same_stream(&existing, expected))
        }
        ImportedValue::Nothing => false,
    }
}

fn is_same_stream(existing: &Stream, expected: &ImportedStream) -> bool {
    let mut entries = existing.entries(0..usize::MAX);
    let has_all = expected.entries.iter().all(|wanted| {
        entries
            .next()
            .is_some_and(|entry| entry.id == wanted.id && entry.words().eq(wanted.word_bytes()))
    });
    has_all && entries.next().is_none() && existing.last_id() == expected.last_id
}

pub(super) fn deadline(key: &ImportedKey, now: Millis) -> Millis {
    key.ttl_ms
        .map_or(NEVER, |ttl| now.saturating_add(ttl.max(1)))
}

/// `SET` with the key's deadline and further options. `today` is the present date.
pub(super) fn set_call(key: &ImportedKey, today: Millis, options: &[&str]) -> Option<Call> {
    let ImportedValue::Text(text) = &key.holds else {
        return None;
    };
    let deadline_text = key.ttl_ms.map(|_| deadline(key, today).to_string());
    let mut arguments: Vec<&[u8]> = vec![b"SET", &key.key.0, &text.0];
    if let Some(deadline_text) = &deadline_text {
        arguments.extend([b"PXAT".as_slice(), deadline_text.as_bytes()]);
    }
    arguments.extend(options.iter().map(|word| word.as_bytes()));
    Some(Call::new(arguments))
}

/// The commands that write the key unconditionally. `today` is the present date.
pub(super) fn overwrite_calls(key: &ImportedKey, today: Millis) -> Vec<Call> {
    let raw = key.key.0.as_slice();
    match &key.holds {
        ImportedValue::Text(_) => set_call(key, today, &[]).into_iter().collect(),
        ImportedValue::Nothing => vec![Call::new([b"DEL", raw])],
        ImportedValue::Hash(fields) => {
            let words = fields.iter().flat_map(|(name, value)| [name, value]);
            collection_calls(key, today, b"HSET", words)
        }
        ImportedValue::List(elements) => collection_calls(key, today, b"RPUSH", elements.iter()),
        ImportedValue::Set(members) => collection_calls(key, today, b"SADD", members.iter()),
        ImportedValue::SortedSet(members) => {
            let words = members.iter().flat_map(|(member, score)| [score, member]);
            collection_calls(key, today, b"ZADD", words)
        }
        ImportedValue::Stream(stream) => {
            let words = stream_arguments(stream);
            collection_calls(key, today, IMPORT_STREAM.name.as_bytes(), words.iter())
        }
    }
}

/// What [`IMPORT_STREAM`] takes after the key.
fn stream_arguments(stream: &ImportedStream) -> [Base64Bytes; 2] {
    let mut packed = Vec::new();
    for entry in &stream.entries {
        pack_stream_entry(&mut packed, entry.id, entry.word_bytes());
    }
    [stream.last_id.to_string().into_bytes(), packed].map(Base64Bytes)
}

/// The commands that replace the key by the collection that `command` creates from `words`.
fn collection_calls<'k>(
    key: &'k ImportedKey,
    today: Millis,
    command: &'k [u8],
    words: impl Iterator<Item = &'k Base64Bytes>,
) -> Vec<Call> {
    let raw = key.key.0.as_slice();
    let words = words.map(|word| word.0.as_slice());
    let mut calls = vec![
        Call::new([b"DEL", raw]),
        Call::new([command, raw].into_iter().chain(words)),
    ];
    if key.ttl_ms.is_some() {
        let date = deadline(key, today).to_string();
        calls.push(Call::new([b"PEXPIREAT", raw, date.as_bytes()]));
    }
    calls
}

fn bytes_of(reply: &Reply) -> Option<&[u8]> {
    match reply {
        Reply::Bulk(bytes) => Some(bytes),
        Reply::Value(entry) => Some(entry.value()),
        _ => None,
    }
}

fn items_of(reply: &Reply) -> &[Reply] {
    match reply {
        Reply::Array(items) | Reply::Set(items) => items,
        _ => &[],
    }
}

fn pairs_of(reply: &Reply) -> Vec<(Vec<u8>, Vec<u8>)> {
    let owned = |reply: &Reply| bytes_of(reply).unwrap_or_default().to_vec();
    match reply {
        Reply::Map(pairs) => pairs
            .iter()
            .map(|(name, value)| (owned(name), owned(value)))
            .collect(),
        Reply::Array(items) => {
            let (pairs, _) = items.as_chunks();
            pairs
                .iter()
                .map(|[name, value]| (owned(name), owned(value)))
                .collect()
        }
        _ => Vec::new(),
    }
}
