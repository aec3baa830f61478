//! Stream reads: the commands that count and list the entries of a stream.
//!
//! `XREAD` never waits here, just as in a transaction. For `BLOCK`, `keyspace::waiters` runs it again whenever one of
//! its streams has changed. So that each run means the same, it first replaces `$` and `+` by the IDs that they stand for.

use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use sojourn_base::limits::{REDIS_BLOCKING_READ_BYTES_MAX, REDIS_REPLY_BYTES_MAX};

use super::blocking::check_awaited_keys;
use super::number::parse_int;
use super::reply::{CommandResult, Reply, errors};
use super::stream::{Stream, StreamEntry};
use super::stream_id::StreamId;
use super::txn::Txn;
use super::work_limit::MEMBER_STEPS;

/// What a reply needs for an entry besides its fields and values: its ID, and two lists.
const ENTRY_REPLY_BYTES: usize = 64;
/// The same for each field and each value, as in `Reply::approx_bytes`.
const WORD_REPLY_BYTES: usize = 16;

pub(super) fn xlen(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let stream = Stream::load(txn, &args[0])?;
    Ok(Reply::count(stream.map_or(0, |stream| stream.len())))
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Direction {
    OldestFirst,
    NewestFirst,
}

/// `XRANGE key start end [COUNT count]` and `XREVRANGE key end start [COUNT count]`.
pub(super) fn xrange(txn: &mut Txn<'_, '_>, args: &[Bytes], direction: Direction) -> CommandResult {
    let (start, end) = match direction {
        Direction::OldestFirst => (&args[1], &args[2]),
        Direction::NewestFirst => (&args[2], &args[1]),
    };
    let start = StreamId::parse_start(start)?;
    let end = StreamId::parse_end(end)?;
    let mut count = usize::MAX;
    for option in args[3..].chunks(2) {
        match option {
            [name, value] if name.eq_ignore_ascii_case(b"COUNT") => count = parse_count(value)?,
            _ => return Err(errors::syntax()),
        }
    }
    let Some(stream) = Stream::load(txn, &args[0])? else {
        return Ok(Reply::Array(Vec::new()));
    };
    if count == 0 {
        return Ok(Reply::NullArray);
    }
    let in_range = stream.count_before(start)..stream.count_up_to(end);
    let count = count.min(in_range.len());
    let ranks = match direction {
        Direction::OldestFirst => in_range.start..in_range.start + count,
        Direction::NewestFirst => in_range.end - count..in_range.end,
    };
    let mut budget = ReplyBudget::unlimited();
    budget.admit(txn, &stream, ranks.clone())?;
    let mut entries = list_entries(&stream, ranks);
    if direction == Direction::NewestFirst {
        entries.reverse();
    }
    Ok(Reply::Array(entries))
}

/// A negative count is 0.
fn parse_count(text: &[u8]) -> Result<usize, Reply> {
    let count = parse_int(text).ok_or_else(errors::not_an_integer)?;
    Ok(usize::try_from(count).unwrap_or(0))
}

/// The arguments of `XREAD [COUNT count] [BLOCK milliseconds] STREAMS key … id …`.
pub(super) struct ReadRequest<'a> {
    /// The most entries of each stream.
    count: usize,
    /// Zero: the client waits without a limit.
    pub block: Option<Duration>,
    pub keys: &'a [Bytes],
    /// One for each key. They may be invalid.
    ids: &'a [Bytes],
}

impl<'a> ReadRequest<'a> {
    pub fn parse(mut args: &'a [Bytes]) -> Result<Self, Reply> {
        let mut count = 0;
        let mut block = None;
        let streams = loop {
            let [name, rest @ ..] = args else {
                return Err(errors::syntax());
            };
            args = match (name.to_ascii_uppercase().as_slice(), rest) {
                (b"STREAMS", [_, ..]) => break rest,
                (b"COUNT", [value, after @ ..]) => {
                    count = parse_count(value)?;
                    after
                }
                (b"BLOCK", [value, after @ ..]) => {
                    block = Some(parse_timeout(value)?);
                    after
                }
                (b"GROUP", [_, _, ..]) => return Err(only_for_groups("GROUP")),
                (b"NOACK", _) => return Err(only_for_groups("NOACK")),
                _ => return Err(errors::syntax()),
            };
        };
        if !streams.len().is_multiple_of(2) {
            return Err(Reply::err(
                "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.",
            ));
        }
        let (keys, ids) = streams.split_at(streams.len() / 2);
        if block.is_some() {
            check_awaited_keys(keys)?;
        }
        Ok(Self {
            count: if count == 0 { usize::MAX } else { count },
            block,
            keys,
            ids,
        })
    }

    /// Whether an ID is `$` or `+`, whose meaning changes with each new entry.
    pub fn has_relative_id(&self) -> bool {
        self.ids.iter().any(|id| id == "$" || id == "+")
    }

    fn open_cursors(&self, txn: &Txn<'_, '_>) -> Result<Vec<Cursor<'a>>, Reply> {
        let pairs = self.keys.iter().zip(self.ids);
        pairs.map(|(raw, id)| Cursor::open(txn, raw, id)).collect()
    }
}

fn parse_timeout(text: &[u8]) -> Result<Duration, Reply> {
    let millis = parse_int(text);
    let millis =
        millis.ok_or_else(|| Reply::err("ERR timeout is not an integer or out of range"))?;
    let millis = u64::try_from(millis).map_err(|_| Reply::err("ERR timeout is negative"))?;
    Ok(Duration::from_millis(millis))
}

fn only_for_groups(option: &str) -> Reply {
    Reply::err(format!(
        "ERR The {option} option is only supported by XREADGROUP. You called XREAD instead."
    ))
}

/// A key of an `XREAD`, and the ID after which it reads.
struct Cursor<'a> {
    raw: &'a Bytes,
    /// Empty if the key does not exist.
    stream: Stream,
    after: StreamId,
}

impl<'a> Cursor<'a> {
    fn open(txn: &Txn<'_, '_>, raw: &'a Bytes, id: &[u8]) -> Result<Self, Reply> {
        let stream = Stream::load(txn, raw)?.unwrap_or_else(Stream::create);
        let after = match id {
            b"$" => stream.last_id(),
            b"+" => {
                let before_newest = stream.newest_id().and_then(StreamId::predecessor);
                before_newest.unwrap_or(StreamId::MIN)
            }
            b">" => {
                return Err(Reply::err(
                    "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> \
                     option.",
                ));
            }
            _ => StreamId::parse(id)?,
        };
        Ok(Self { raw, stream, after })
    }

    /// The ranks of the next `count` entries, or of all that are left.
    fn next_ranks(&self, count: usize) -> Range<usize> {
        let start = self.stream.count_up_to(self.after);
        start..self.stream.len().min(start.saturating_add(count))
    }
}

/// `XREAD`. The reply has only the streams with new entries, and is null if there are none.
pub(super) fn xread(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let request = ReadRequest::parse(args)?;
    // a client that waits asks again from its last entry, and would never get past a reply that is refused
    let mut budget = match request.block {
        Some(_) => ReplyBudget::up_to(REDIS_BLOCKING_READ_BYTES_MAX),
        None => ReplyBudget::unlimited(),
    };
    let mut found = Vec::new();
    for cursor in request.open_cursors(txn)? {
        let ranks = budget.admit(txn, &cursor.stream, cursor.next_ranks(request.count))?;
        if !ranks.is_empty() {
            found.push((cursor, ranks));
        }
    }
    if found.is_empty() {
        return Ok(Reply::NullArray);
    }
    let streams = found.into_iter().map(|(cursor, ranks)| {
        let entries = list_entries(&cursor.stream, ranks);
        (Reply::bulk(cursor.raw), Reply::Array(entries))
    });
    Ok(Reply::NestedMap(streams.collect()))
}

/// `resolved …`, with the arguments of an `XREAD`: lists the ID after which that would read each stream now.
pub(super) fn resolve_ids(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let cursors = ReadRequest::parse(args)?.open_cursors(txn)?;
    let ids = cursors.iter().map(|cursor| cursor.after.to_reply());
    Ok(Reply::Array(ids.collect()))
}

/// Measures a reply before any entry is copied into it.
struct ReplyBudget {
    bytes: usize,
    /// The reply ends with the entry that reaches this size.
    bytes_max: usize,
}

impl ReplyBudget {
    /// For a reply that has all entries, or is refused.
    fn unlimited() -> Self {
        Self::up_to(usize::MAX)
    }

    fn up_to(bytes_max: usize) -> Self {
        Self {
            bytes: 0,
            bytes_max,
        }
    }

    /// Returns those of the ranks whose entries fit into the budget.
    ///
    /// # Errors
    /// If they exceed the work limit, or the size of any reply.
    fn admit(
        &mut self,
        txn: &Txn<'_, '_>,
        stream: &Stream,
        ranks: Range<usize>,
    ) -> Result<Range<usize>, Reply> {
        let mut admitted = ranks.start..ranks.start;
        for entry in stream.entries(ranks) {
            if self.bytes >= self.bytes_max {
                break;
            }
            // first, because counting the words of a long entry is work, too
            txn.work.charge(entry.bytes() / 64)?;
            let word_count = entry.words().count();
            txn.work.charge((1 + word_count) * MEMBER_STEPS)?;
            self.bytes += ENTRY_REPLY_BYTES + word_count * WORD_REPLY_BYTES + entry.bytes();
            if txn.held_reply_bytes + self.bytes > REDIS_REPLY_BYTES_MAX {
                return Err(errors::reply_too_large());
            }
            admitted.end += 1;
        }
        Ok(admitted)
    }
}

fn list_entries(stream: &Stream, ranks: Range<usize>) -> Vec<Reply> {
    stream.entries(ranks).map(entry_reply).collect()
}

fn entry_reply(entry: StreamEntry<'_>) -> Reply {
    let words = entry.words().map(Reply::bulk).collect();
    Reply::Array(vec![entry.id.to_reply(), Reply::Array(words)])
}
