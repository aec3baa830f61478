//! Sorted set ranges: members between two ranks, scores or names.

use std::ops::Range;

use bytes::Bytes;

use super::listing::{Shown, list_members};
use super::members::{decode_member, member_count, members_of};
use super::number::index_range;
use super::sorted_set::{read_sorted_set, remove_ranks};
use super::{CommandResult, Reply, Txn, errors, parse_int};
use crate::state::Entry;

/// What the bounds of a range refer to.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum RangeBy {
    Rank,
    Score,
    /// Names; all scores must be equal.
    Lex,
}

enum RangeBound<T> {
    Inclusive(T),
    Exclusive(T),
    /// Before, or after, all members.
    Min,
    Max,
}

impl<T: PartialOrd> RangeBound<T> {
    fn is_below(&self, value: &T) -> bool {
        match self {
            Self::Inclusive(bound) => bound <= value,
            Self::Exclusive(bound) => bound < value,
            Self::Min => true,
            Self::Max => false,
        }
    }

    fn is_above(&self, value: &T) -> bool {
        match self {
            Self::Inclusive(bound) => bound >= value,
            Self::Exclusive(bound) => bound > value,
            Self::Min => false,
            Self::Max => true,
        }
    }
}

fn parse_score_bound(text: &[u8]) -> Result<RangeBound<f64>, Reply> {
    // like C's `strtod`, this accepts numbers out of range and leading spaces
    let number = |text: &[u8]| {
        std::str::from_utf8(text)
            .ok()?
            .trim_ascii_start()
            .parse()
            .ok()
            .filter(|n: &f64| !n.is_nan())
    };
    let bound = match text.strip_prefix(b"(") {
        Some(rest) => number(rest).map(RangeBound::Exclusive),
        None => number(text).map(RangeBound::Inclusive),
    };
    bound.ok_or_else(|| Reply::err("ERR min or max is not a float"))
}

fn parse_lex_bound(text: &[u8]) -> Result<RangeBound<&[u8]>, Reply> {
    match text {
        b"-" => Ok(RangeBound::Min),
        b"+" => Ok(RangeBound::Max),
        [b'[', name @ ..] => Ok(RangeBound::Inclusive(name)),
        [b'(', name @ ..] => Ok(RangeBound::Exclusive(name)),
        _ => Err(Reply::err("ERR min or max not valid string range item")),
    }
}

/// The lower and the upper bound.
enum SortedSetRange<'a> {
    Ranks(i64, i64),
    Scores(RangeBound<f64>, RangeBound<f64>),
    Lex(RangeBound<&'a [u8]>, RangeBound<&'a [u8]>),
}

impl<'a> SortedSetRange<'a> {
    fn parse(by: RangeBy, low: &'a [u8], high: &'a [u8]) -> Result<Self, Reply> {
        let rank = |text: &[u8]| parse_int(text).ok_or_else(errors::not_an_integer);
        Ok(match by {
            RangeBy::Rank => Self::Ranks(rank(low)?, rank(high)?),
            RangeBy::Score => Self::Scores(parse_score_bound(low)?, parse_score_bound(high)?),
            RangeBy::Lex => Self::Lex(parse_lex_bound(low)?, parse_lex_bound(high)?),
        })
    }

    /// The ranks of the members in this range.
    fn ranks_in(&self, entry: Option<&Entry>) -> Range<usize> {
        let range = match self {
            Self::Ranks(from, to) => index_range(member_count(entry), *from, *to),
            Self::Scores(low, high) => {
                let from = partition_point(entry, |_, score| !low.is_below(&score));
                from..partition_point(entry, |_, score| high.is_above(&score))
            }
            Self::Lex(low, high) => {
                let from = partition_point(entry, |name, _| !low.is_below(&name));
                from..partition_point(entry, |name, _| high.is_above(&name))
            }
        };
        range.start..range.end.max(range.start)
    }
}

/// The number of members for which `is_before` holds. These must come before all others.
fn partition_point(entry: Option<&Entry>, is_before: impl Fn(&[u8], f64) -> bool) -> usize {
    let is_before = |(name, score): (&[u8], f64)| is_before(name, score);
    match entry.and_then(Entry::large) {
        Some(members) => members
            .ranked
            .partition_point(|member| decode_member(member).is_some_and(is_before)),
        None => members_of(entry)
            .take_while(|member| is_before(*member))
            .count(),
    }
}

struct RangeQuery {
    by: RangeBy,
    is_reverse: bool,
    with_scores: bool,
    /// Members to skip, and members to return; a negative count returns all.
    limit: Option<(i64, i64)>,
}

impl RangeQuery {
    fn new(by: RangeBy, is_reverse: bool) -> Self {
        Self {
            by,
            is_reverse,
            with_scores: false,
            limit: None,
        }
    }

    /// Parses options. Only `ZRANGE` (`is_general`) accepts `BYSCORE`, `BYLEX` and `REV`; the other
    /// commands imply them.
    fn parse_options(mut self, mut args: &[Bytes], is_general: bool) -> Result<Self, Reply> {
        while let [word, rest @ ..] = args {
            args = rest;
            match word.to_ascii_uppercase().as_slice() {
                b"WITHSCORES" => self.with_scores = true,
                b"BYSCORE" if is_general => self.by = RangeBy::Score,
                b"BYLEX" if is_general => self.by = RangeBy::Lex,
                b"REV" if is_general => self.is_reverse = true,
                b"LIMIT" => {
                    let [skip, count, rest @ ..] = args else {
                        return Err(errors::syntax());
                    };
                    let number = |text| parse_int(text).ok_or_else(errors::not_an_integer);
                    self.limit = Some((number(skip)?, number(count)?));
                    args = rest;
                }
                _ => return Err(errors::syntax()),
            }
        }
        if self.limit.is_some_and(|limit| limit != (0, -1)) && self.by == RangeBy::Rank {
            return Err(Reply::err(
                "ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX",
            ));
        }
        if self.with_scores && self.by == RangeBy::Lex {
            return Err(Reply::err(
                "ERR syntax error, WITHSCORES not supported in combination with BYLEX",
            ));
        }
        Ok(self)
    }

    /// Runs the query for the arguments `key first last …`.
    fn run(&self, txn: &Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
        let mut low = &args[1];
        let mut high = &args[2];
        // reversed ranks count from the other end; reversed scores and names are given with the
        // higher bound first
        if self.is_reverse && self.by != RangeBy::Rank {
            std::mem::swap(&mut low, &mut high);
        }
        let range = SortedSetRange::parse(self.by, low, high)?;
        let entry = read_sorted_set(txn, &args[0])?;
        let len = member_count(entry.as_ref());
        let mirrored = |ranks: Range<usize>| len - ranks.end..len - ranks.start;
        // counted from the end at which the reply begins
        let mut ranks = range.ranks_in(entry.as_ref());
        if self.is_reverse && self.by != RangeBy::Rank {
            ranks = mirrored(ranks);
        }
        let (skip, count) = self.limit.unwrap_or((0, -1));
        // a negative `skip` skips all members
        let skip = usize::try_from(skip).unwrap_or(usize::MAX);
        let count = usize::try_from(count).unwrap_or(usize::MAX);
        let start = ranks.start.saturating_add(skip).min(ranks.end);
        ranks = start..start.saturating_add(count).min(ranks.end);
        if self.is_reverse {
            ranks = mirrored(ranks);
        }
        let mut page: Vec<_> =
            list_members::<f64>(txn, entry.as_ref(), ranks, Shown::Names)?.collect();
        if self.is_reverse {
            page.reverse();
        }
        let page = page.into_iter();
        Ok(if self.with_scores {
            Reply::Pairs(
                page.map(|(name, score)| (Reply::bulk(name), Reply::Double(score)))
                    .collect(),
            )
        } else {
            Reply::Array(page.map(|(name, _)| Reply::bulk(name)).collect())
        })
    }
}

/// `ZRANGE key first last [BYSCORE|BYLEX] [REV] [LIMIT skip count] [WITHSCORES]`.
pub(super) fn zrange(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    RangeQuery::new(RangeBy::Rank, false)
        .parse_options(&args[3..], true)?
        .run(txn, args)
}

/// The commands for one kind of range: `ZREVRANGE`, `ZRANGEBYSCORE`, `ZRANGEBYLEX` and their
/// reverse forms.
pub(super) fn reply_range(
    txn: &Txn<'_, '_>,
    args: &[Bytes],
    by: RangeBy,
    is_reverse: bool,
) -> CommandResult {
    RangeQuery::new(by, is_reverse)
        .parse_options(&args[3..], false)?
        .run(txn, args)
}

/// `ZCOUNT` and `ZLEXCOUNT`.
pub(super) fn count_range(txn: &Txn<'_, '_>, args: &[Bytes], by: RangeBy) -> CommandResult {
    let range = SortedSetRange::parse(by, &args[1], &args[2])?;
    let entry = read_sorted_set(txn, &args[0])?;
    Ok(Reply::count(range.ranks_in(entry.as_ref()).len()))
}

/// `ZREMRANGEBYRANK`, `ZREMRANGEBYSCORE` and `ZREMRANGEBYLEX`.
pub(super) fn remove_range(txn: &mut Txn<'_, '_>, args: &[Bytes], by: RangeBy) -> CommandResult {
    let event = match by {
        RangeBy::Rank => "zremrangebyrank",
        RangeBy::Score => "zremrangebyscore",
        RangeBy::Lex => "zremrangebylex",
    };
    let range = SortedSetRange::parse(by, &args[1], &args[2])?;
    let entry = read_sorted_set(txn, &args[0])?;
    let ranks = range.ranks_in(entry.as_ref());
    remove_ranks(txn, &args[0], entry.as_ref(), ranks.clone(), event)?;
    Ok(Reply::count(ranks.len()))
}
