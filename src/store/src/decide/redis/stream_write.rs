//! Stream writes: the commands that add entries to a stream and remove them.
//!
//! Trimming is exact, also with `~`. Redis offers that option because it can only drop whole blocks cheaply, whereas a
//! rope drops any number of entries in one splice.

use bytes::Bytes;
use sojourn_base::limits::REDIS_STREAM_ENTRY_BYTES_MAX;

use super::number::parse_int;
use super::reply::{CommandResult, Reply, errors};
use super::stream::{Stream, pack_stream_entry};
use super::stream_id::{RequestedId, StreamId};
use super::txn::Txn;
use super::work_limit::{LOOKUP_STEPS, SPLICE_STEPS};

/// Which entries a trim keeps.
#[derive(Clone, Copy)]
enum Threshold {
    MaxLen(usize),
    MinId(StreamId),
}

/// The options that `XADD` and `XTRIM` share.
#[derive(Default)]
struct Trim {
    threshold: Option<Threshold>,
    /// Whether the threshold follows a `~`.
    is_approximate: bool,
    /// The most entries to remove; 0 is no limit.
    limit: Option<usize>,
}

impl Trim {
    /// Takes one option from the front of `args`, and returns the rest; `None` if they begin with no such option.
    fn take_option<'a>(&mut self, args: &'a [Bytes]) -> Result<Option<&'a [Bytes]>, Reply> {
        let [name, first, after_first @ ..] = args else {
            return Ok(None);
        };
        if name.eq_ignore_ascii_case(b"LIMIT") {
            self.limit = Some(parse_size(first, "LIMIT")?);
            return Ok(Some(after_first));
        }
        let is_by_length = name.eq_ignore_ascii_case(b"MAXLEN");
        if !is_by_length && !name.eq_ignore_ascii_case(b"MINID") {
            return Ok(None);
        }
        if self.threshold.is_some() {
            return Err(syntax_error(
                "MAXLEN and MINID options at the same time are not compatible",
            ));
        }
        let (value, rest) = match (&first[..], after_first) {
            (b"~" | b"=", [value, rest @ ..]) => (value, rest),
            _ => (first, after_first),
        };
        self.is_approximate = first == "~";
        self.threshold = Some(if is_by_length {
            Threshold::MaxLen(parse_size(value, "MAXLEN")?)
        } else {
            Threshold::MinId(StreamId::parse(value)?)
        });
        Ok(Some(rest))
    }

    /// Checks that the options fit together. `XTRIM` needs a threshold.
    fn check(&self, needs_threshold: bool) -> Result<(), Reply> {
        let why = match (self.threshold, self.limit) {
            (None, Some(1..)) => "LIMIT cannot be used without specifying a trimming strategy",
            (None, _) if needs_threshold => "XTRIM must be called with a trimming strategy",
            (_, Some(_)) if !self.is_approximate => {
                "LIMIT cannot be used without the special ~ option"
            }
            _ => return Ok(()),
        };
        Err(syntax_error(why))
    }

    /// Removes the oldest entries, and returns how many.
    fn apply(&self, stream: &mut Stream) -> usize {
        let excess = match self.threshold {
            None => 0,
            Some(Threshold::MaxLen(len)) => stream.len().saturating_sub(len),
            Some(Threshold::MinId(id)) => stream.count_before(id),
        };
        let count = match self.limit {
            None | Some(0) => excess,
            Some(limit) => excess.min(limit),
        };
        stream.remove(0..count);
        count
    }
}

fn parse_size(text: &[u8], option: &str) -> Result<usize, Reply> {
    let number = parse_int(text).ok_or_else(errors::not_an_integer)?;
    usize::try_from(number)
        .map_err(|_| Reply::err(format!("ERR The {option} argument must be >= 0.")))
}

fn syntax_error(why: &str) -> Reply {
    Reply::err(format!("ERR syntax error, {why}"))
}

/// The arguments of `XADD` after its key.
struct Addition<'a> {
    may_create: bool,
    trim: Trim,
    id: RequestedId,
    /// Each field, followed by its value.
    words: &'a [Bytes],
}

impl<'a> Addition<'a> {
    fn parse(mut args: &'a [Bytes]) -> Result<Self, Reply> {
        let mut addition = Self {
            may_create: true,
            trim: Trim::default(),
            id: RequestedId::Automatic,
            words: &[],
        };
        while let [word, rest @ ..] = args {
            if let Some(after_option) = addition.trim.take_option(args)? {
                args = after_option;
            } else if word.eq_ignore_ascii_case(b"NOMKSTREAM") {
                addition.may_create = false;
                args = rest;
            } else {
                addition.id = RequestedId::parse(word)?;
                addition.words = rest;
                break;
            }
        }
        addition.trim.check(false)?;
        if addition.words.is_empty() || !addition.words.len().is_multiple_of(2) {
            return Err(errors::wrong_arity("xadd"));
        }
        if addition.id == RequestedId::Exact(StreamId::MIN) {
            return Err(Reply::err(
                "ERR The ID specified in XADD must be greater than 0-0",
            ));
        }
        Ok(addition)
    }
}

/// `XADD key [NOMKSTREAM] [MAXLEN|MINID [=|~] threshold [LIMIT count]] id field value …`
pub(super) fn xadd(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let addition = Addition::parse(&args[1..])?;
    let mut stream = match Stream::load(txn, &args[0])? {
        Some(stream) => stream,
        None if addition.may_create => Stream::create(),
        None => return Ok(Reply::Null),
    };
    let now_ms = u64::try_from(txn.now() - txn.unix_epoch()).unwrap_or(0);
    let id = addition.id.choose(stream.last_id(), now_ms)?;
    let mut packed = Vec::new();
    pack_stream_entry(&mut packed, id, addition.words.iter().map(|word| &word[..]));
    if packed.len() > REDIS_STREAM_ENTRY_BYTES_MAX {
        return Err(errors::collection_too_large());
    }
    stream.append(packed, id);
    let events: &[&str] = match addition.trim.apply(&mut stream) {
        0 => &["xadd"],
        _ => &["xadd", "xtrim"],
    };
    stream.store(txn, &args[0], events)?;
    Ok(id.to_reply())
}

/// `XTRIM key MAXLEN|MINID [=|~] threshold [LIMIT count]`
pub(super) fn xtrim(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let mut trim = Trim::default();
    let mut options = &args[1..];
    while !options.is_empty() {
        options = trim.take_option(options)?.ok_or_else(errors::syntax)?;
    }
    trim.check(true)?;
    let Some(mut stream) = Stream::load(txn, &args[0])? else {
        return Ok(Reply::Int(0));
    };
    let removed = trim.apply(&mut stream);
    if removed > 0 {
        stream.store(txn, &args[0], &["xtrim"])?;
    }
    Ok(Reply::count(removed))
}

/// `XDEL key id …`
pub(super) fn xdel(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let Some(mut stream) = Stream::load(txn, &args[0])? else {
        return Ok(Reply::Int(0));
    };
    let ids = &args[1..];
    txn.work
        .charge(ids.len() * (2 * LOOKUP_STEPS + SPLICE_STEPS))?;
    let old_len = stream.len();
    for text in ids {
        let id = StreamId::parse(text)?;
        let ranks = stream.count_before(id)..stream.count_up_to(id);
        stream.remove(ranks);
    }
    let removed = old_len - stream.len();
    if removed > 0 {
        stream.store(txn, &args[0], &["xdel"])?;
    }
    Ok(Reply::count(removed))
}

/// `XSETID key id`, with which an export ends each stream.
///
/// Redis also has options for the counters of consumer groups, and can lower the ID, which a reader may have seen.
pub(super) fn xsetid(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let id = StreamId::parse(&args[1])?;
    if args.len() > 2 {
        return Err(errors::syntax());
    }
    let mut stream = Stream::load(txn, &args[0])?.ok_or_else(errors::no_such_key)?;
    if id < stream.last_id() {
        return Err(Reply::err(
            "ERR The ID specified in XSETID is smaller than the target stream top item",
        ));
    }
    stream.set_last_id(id);
    stream.store(txn, &args[0], &["xsetid"])?;
    Ok(Reply::OK)
}

/// `imported key last-id entries`: creates a stream from [packed](pack_stream_entry) entries.
///
/// With an `XADD` for each entry, every node would store the key as many times.
pub(super) fn import_stream(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let last_id = StreamId::parse(&args[1])?;
    let mut stream = Stream::create();
    stream.append(args[2].to_vec(), last_id);
    // the old server may have replaced the stream while the import read it
    if let Some(newest) = stream.newest_id() {
        stream.set_last_id(last_id.max(newest));
    }
    stream.store(txn, &args[0], &["xadd"])?;
    Ok(Reply::OK)
}
