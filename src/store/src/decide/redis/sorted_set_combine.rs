//! Sorted sets, combined: `ZINTERSTORE` and `ZUNIONSTORE`.
//!
//! A set counts as a sorted set whose members all have the score 1.

use std::collections::HashMap;

use bytes::Bytes;

use super::decoded::Decoded;
use super::members::{member_count, members_of, read_steps};
use super::{CommandResult, Reply, Txn, errors, parse_float, parse_int, work_limit};
use crate::state::{Entry, EntryKind};

/// Steps for each member of a source: it is looked up twice, and sorted.
const COMBINED_MEMBER_STEPS: usize = 4 * work_limit::MEMBER_STEPS;

/// Which members the result has.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Combination {
    Intersection,
    Union,
}

/// A key whose members are combined.
struct Source {
    entry: Option<Entry>,
    weight: f64,
}

impl Source {
    fn read(txn: &Txn<'_, '_>, raw: &[u8]) -> Result<Self, Reply> {
        let entry = match txn.live(raw) {
            Some(entry) if entry.kind() == EntryKind::Set => Some(entry),
            _ => txn.collection(raw, EntryKind::SortedSet)?,
        };
        txn.work
            .charge(entry.as_ref().map_or(0, read_steps) * COMBINED_MEMBER_STEPS)?;
        Ok(Self { entry, weight: 1.0 })
    }

    /// The members, with their scores times the weight, which may be NaN.
    fn members(&self) -> impl Iterator<Item = (&[u8], f64)> {
        let of_kind = |kind| self.entry.as_ref().filter(|entry| entry.kind() == kind);
        members_of::<()>(of_kind(EntryKind::Set))
            .map(|(name, ())| (name, 1.0))
            .chain(members_of::<f64>(of_kind(EntryKind::SortedSet)))
            .map(|(name, score)| (name, score * self.weight))
    }
}

/// Infinity times 0, and the sum of both infinities, are 0 in Redis.
fn zero_if_nan(score: f64) -> f64 {
    if score.is_nan() { 0.0 } else { score }
}

/// Combines two scores of a member.
type Aggregate = fn(f64, f64) -> f64;

fn sum(first: f64, second: f64) -> f64 {
    zero_if_nan(first + second)
}

/// Parses `[WEIGHTS weight …] [AGGREGATE SUM|MIN|MAX]`, and gives the sources their weights.
fn parse_options(mut args: &[Bytes], sources: &mut [Source]) -> Result<Aggregate, Reply> {
    let mut aggregate: Aggregate = sum;
    while let [word, rest @ ..] = args {
        if word.eq_ignore_ascii_case(b"WEIGHTS") && rest.len() >= sources.len() {
            for (source, weight) in sources.iter_mut().zip(rest) {
                source.weight = parse_float(weight)
                    .ok_or_else(|| Reply::err("ERR weight value is not a float"))?;
            }
            args = &rest[sources.len()..];
        } else if word.eq_ignore_ascii_case(b"AGGREGATE") && !rest.is_empty() {
            aggregate = match rest[0].to_ascii_uppercase().as_slice() {
                b"SUM" => sum,
                b"MIN" => f64::min,
                b"MAX" => f64::max,
                _ => return Err(errors::syntax()),
            };
            args = &rest[1..];
        } else {
            return Err(errors::syntax());
        }
    }
    Ok(aggregate)
}

/// `destination numkeys key … [WEIGHTS weight …] [AGGREGATE SUM|MIN|MAX]`.
pub(super) fn store_combined(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    combination: Combination,
    command: &str,
) -> CommandResult {
    let count = parse_int(&args[1]).ok_or_else(errors::not_an_integer)?;
    let Ok(count @ 1..) = usize::try_from(count) else {
        return Err(Reply::err(format!(
            "ERR at least 1 input key is needed for '{command}' command"
        )));
    };
    let (keys, options) = args[2..]
        .split_at_checked(count)
        .ok_or_else(errors::syntax)?;
    let sources = keys.iter().map(|raw| Source::read(txn, raw));
    let mut sources = sources.collect::<Result<Vec<_>, _>>()?;
    let aggregate = parse_options(options, &mut sources)?;
    // Redis adds in this order, on which the last digits of a sum depend
    sources.sort_by_cached_key(|source| member_count(source.entry.as_ref()));
    // the score of each member, and in how many sources it is
    let mut combined: HashMap<&[u8], (f64, usize)> = HashMap::new();
    for (name, score) in sources.iter().flat_map(Source::members) {
        // in an intersection, Redis leaves NaN to the aggregate
        let score = match combination {
            Combination::Intersection => score,
            Combination::Union => zero_if_nan(score),
        };
        combined
            .entry(name)
            .and_modify(|(total, found)| {
                *total = aggregate(*total, score);
                *found += 1;
            })
            .or_insert((zero_if_nan(score), 1));
    }
    let kept = combined
        .into_iter()
        .filter(|(_, (_, found))| combination == Combination::Union || *found == count);
    // adding 0 turns -0 into 0
    let result = Decoded::of_distinct(kept.map(|(name, (score, _))| (name, score + 0.0)));
    result.overwrite(txn, &args[0], command).map(Reply::count)
}
