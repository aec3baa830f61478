//! Sorted sets: the commands for members with scores. Ranges are in `sorted_set_range`.

use std::ops::Range;

use bytes::Bytes;

use super::collection::{Collection, prepare_edited};
use super::collection_scan::scan_collection;
use super::decoded::Decoded;
use super::keys::fits_listpack;
use super::large::{self, Editor};
use super::listing::{Shown, check_popped, list_members};
use super::members::{CollectionValue as _, find_member, member_count, members_from, members_of};
use super::set::parse_count;
use super::work_limit::{LOOKUP_STEPS, MEMBER_STEPS, SPLICE_STEPS};
use super::{CommandResult, Reply, Txn, errors, format_double, parse_float};
use crate::state::cache::hashed_members::locate;
use crate::state::{Entry, EntryKind, LargeCollection};

pub(super) type Scores<'a> = Collection<'a, f64>;

pub(super) fn read_sorted_set(txn: &Txn<'_, '_>, raw: &[u8]) -> Result<Option<Entry>, Reply> {
    txn.collection(raw, EntryKind::SortedSet)
}

fn parse_score(text: &[u8]) -> Result<f64, Reply> {
    parse_float(text).ok_or_else(errors::not_a_float)
}

/// Formats a score as `ZSCAN` does for small sorted sets, which Redis stores as a listpack: whole
/// numbers as integers.
fn format_listpack_score(score: f64) -> String {
    const WHOLE_MAX: f64 = (i64::MAX / 2) as f64;
    if score.fract() == 0.0 && score.abs() <= WHOLE_MAX {
        (score as i64).to_string()
    } else {
        format_double(score)
    }
}

#[derive(Default)]
struct ZaddOptions {
    nx: bool,
    xx: bool,
    gt: bool,
    lt: bool,
    ch: bool,
    incr: bool,
}

impl ZaddOptions {
    /// Parses the options; also returns the arguments after them.
    fn parse(mut args: &[Bytes]) -> Result<(Self, &[Bytes]), Reply> {
        let mut options = Self::default();
        while let [option, rest @ ..] = args {
            match option.to_ascii_uppercase().as_slice() {
                b"NX" => options.nx = true,
                b"XX" => options.xx = true,
                b"GT" => options.gt = true,
                b"LT" => options.lt = true,
                b"CH" => options.ch = true,
                b"INCR" => options.incr = true,
                _ => break,
            }
            args = rest;
        }
        if args.is_empty() || !args.len().is_multiple_of(2) {
            return Err(errors::syntax());
        }
        if options.nx && options.xx {
            return Err(Reply::err(
                "ERR XX and NX options at the same time are not compatible",
            ));
        }
        if [options.gt, options.lt, options.nx]
            .into_iter()
            .filter(|is_set| *is_set)
            .count()
            > 1
        {
            return Err(Reply::err(
                "ERR GT, LT, and/or NX options at the same time are not compatible",
            ));
        }
        if options.incr && args.len() > 2 {
            return Err(Reply::err(
                "ERR INCR option supports a single increment-element pair",
            ));
        }
        Ok((options, args))
    }

    /// The member's new score; `None` if it does not change.
    fn new_score(&self, old: Option<f64>, given: f64) -> Result<Option<f64>, Reply> {
        let Some(old) = old else {
            return Ok((!self.xx).then_some(given));
        };
        if self.nx {
            return Ok(None);
        }
        let new = if self.incr { old + given } else { given };
        if new.is_nan() {
            return Err(Reply::err("ERR resulting score is not a number (NaN)"));
        }
        Ok(if self.gt && new <= old || self.lt && new >= old {
            None
        } else {
            Some(new)
        })
    }
}

pub(super) fn zadd(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let (options, pairs) = ZaddOptions::parse(&args[1..])?;
    add_scores(txn, &args[0], &options, pairs)
}

pub(super) fn zincrby(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    add_scores(
        txn,
        &args[0],
        &ZaddOptions {
            incr: true,
            ..ZaddOptions::default()
        },
        &args[1..],
    )
}

fn add_scores(
    txn: &mut Txn<'_, '_>,
    raw: &[u8],
    options: &ZaddOptions,
    pairs: &[Bytes],
) -> CommandResult {
    let given = pairs
        .chunks(2)
        .map(|pair| Ok((parse_score(&pair[0])?, &pair[1])));
    let given = given.collect::<Result<Vec<_>, Reply>>()?;
    let entry = read_sorted_set(txn, raw)?;
    let mut scores = Scores::load(txn, entry.as_ref(), given.len())?;
    let mut added = 0;
    let mut changed = 0;
    let mut last = None;
    for (given, member) in given {
        let old = scores.get(member);
        last = options.new_score(old, given)?;
        let Some(new) = last else { continue };
        added += usize::from(old.is_none());
        changed += usize::from(old.is_some_and(|old| old != new));
        if old != Some(new) {
            // adding 0 turns -0 into 0
            scores.insert(member, new + 0.0);
        }
    }
    if added + changed > 0 {
        scores.store(txn, raw, if options.incr { "zincr" } else { "zadd" })?;
    }
    Ok(match last {
        Some(score) if options.incr => Reply::Double(score),
        None if options.incr => Reply::Null,
        _ => Reply::count(if options.ch { added + changed } else { added }),
    })
}

pub(super) fn zrem(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_sorted_set(txn, &args[0])?;
    Scores::remove_members(txn, &args[0], entry.as_ref(), args[1..].iter(), "zrem")
        .map(Reply::count)
}

fn score_or_null(score: Option<f64>) -> Reply {
    score.map_or(Reply::Null, Reply::Double)
}

pub(super) fn zscore(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_sorted_set(txn, &args[0])?;
    Ok(score_or_null(find_member(entry.as_ref(), &args[1])))
}

pub(super) fn zmscore(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_sorted_set(txn, &args[0])?;
    let scores = Scores::load(txn, entry.as_ref(), args.len() - 1)?;
    Ok(Reply::Array(
        args[1..]
            .iter()
            .map(|member| score_or_null(scores.get(member)))
            .collect(),
    ))
}

pub(super) fn zcard(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    Ok(Reply::count(member_count(
        read_sorted_set(txn, &args[0])?.as_ref(),
    )))
}

fn find_rank(entry: Option<&Entry>, name: &[u8]) -> Option<usize> {
    match entry?.large() {
        Some(members) => Some(large::rank_of(members, locate(members, name).member?)),
        None => members_of::<f64>(entry).position(|(member, _)| member == name),
    }
}

pub(super) fn zrank(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_sorted_set(txn, &args[0])?;
    Ok(find_rank(entry.as_ref(), &args[1]).map_or(Reply::Null, Reply::count))
}

pub(super) fn zrevrank(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_sorted_set(txn, &args[0])?;
    let reversed = |rank| Reply::count(member_count(entry.as_ref()) - 1 - rank);
    Ok(find_rank(entry.as_ref(), &args[1]).map_or(Reply::Null, reversed))
}

/// Removes the members with these ranks from the sorted set `entry` at a key.
///
/// # Errors
/// If that exceeds the work limit.
pub(super) fn remove_ranks(
    txn: &mut Txn<'_, '_>,
    raw: &[u8],
    entry: Option<&Entry>,
    ranks: Range<usize>,
    event: &str,
) -> Result<(), Reply> {
    if ranks.is_empty() {
        return Ok(());
    }
    let kept = member_count(entry) - ranks.len();
    let edit_steps = ranks.len() * (LOOKUP_STEPS + SPLICE_STEPS);
    let kept_bytes = |members: &LargeCollection| members.bytes() / members.len() * kept;
    let write = match entry.and_then(Entry::large) {
        Some(members) if !txn.prefers_rewrite(edit_steps, kept, kept_bytes(members)) => {
            txn.work.charge(edit_steps)?;
            let mut editor = Editor::new(members.clone());
            editor.remove_ranks(ranks);
            prepare_edited(EntryKind::SortedSet, editor)?
        }
        _ => {
            txn.work.charge(kept * MEMBER_STEPS)?;
            let before = members_of(entry).take(ranks.start);
            Decoded::<f64>::of_distinct(before.chain(members_from(entry, ranks.end)))
                .prepare(txn)?
        }
    };
    Scores::store_prepared(txn, raw, write, event);
    Ok(())
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum PopEnd {
    Min,
    Max,
}

/// `ZPOPMIN key [count]`. With a count, the reply is a list of pairs.
pub(super) fn pop_members(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    end: PopEnd,
    event: &str,
) -> CommandResult {
    let count = match &args[1..] {
        [] => None,
        [count] => Some(parse_count(count)?),
        _ => return Err(errors::syntax()),
    };
    let entry = read_sorted_set(txn, &args[0])?;
    let len = member_count(entry.as_ref());
    let popped = count.unwrap_or(1).min(len);
    let ranks = match end {
        PopEnd::Min => 0..popped,
        PopEnd::Max => len - popped..len,
    };
    let mut all: Vec<_> =
        list_members::<f64>(txn, entry.as_ref(), ranks.clone(), Shown::Names)?.collect();
    if end == PopEnd::Max {
        all.reverse();
    }
    check_popped(all.iter().map(|(member, _)| member.len()))?;
    remove_ranks(txn, &args[0], entry.as_ref(), ranks, event)?;
    let pairs = all
        .iter()
        .map(|(member, score)| (Reply::bulk(member), Reply::Double(*score)));
    Ok(match count {
        Some(_) => Reply::Pairs(pairs.collect()),
        None => Reply::Array(pairs.flat_map(|(member, score)| [member, score]).collect()),
    })
}

pub(super) fn zscan(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = txn
        .live(&args[0])
        .filter(|entry| entry.kind() == EntryKind::SortedSet);
    let lengths = members_of::<f64>(entry.as_ref()).map(|(member, _)| member.len());
    let format = if fits_listpack(lengths) {
        format_listpack_score
    } else {
        format_double
    };
    scan_collection(
        txn,
        args,
        EntryKind::SortedSet,
        |items, member, mut score| {
            let score = f64::decode(&mut score).unwrap_or_default();
            items.extend([Reply::bulk(member), Reply::bulk(format(score))]);
        },
    )
}
