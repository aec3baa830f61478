//! Sorted sets, combined: `ZINTERSTORE` and `ZUNIONSTORE`.
//!
//! A set is read as a sorted set whose members all have the score 1. An intersection walks its
//! smallest source.

use std::collections::HashMap;

use bytes::Bytes;

use super::decoded::Decoded;
use super::members::{find_member, lookup_steps, member_count, members_of, read_steps};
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
        txn.work.charge(entry.as_ref().map_or(0, lookup_steps))?;
        Ok(Self { entry, weight: 1.0 })
    }

    fn read_steps(&self) -> usize {
        self.entry.as_ref().map_or(0, read_steps)
    }

    /// The score of a member times the weight, which may be NaN.
    fn score(&self, name: &[u8]) -> Option<f64> {
        let entry = self.entry.as_ref();
        let score = if entry?.kind() == EntryKind::Set {
            find_member(entry, name).map(|()| 1.0)
        } else {
            find_member::<f64>(entry, name)
        };
        Some(score? * self.weight)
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
    let members = match combination {
        Combination::Intersection => intersect(txn, &sources, aggregate)?,
        Combination::Union => unite(txn, &sources, aggregate)?,
    };
    // adding 0 turns -0 into 0
    let result = Decoded::of_distinct(members.into_iter().map(|(name, score)| (name, score + 0.0)));
    result.overwrite(txn, &args[0], command).map(Reply::count)
}

fn unite<'a>(
    txn: &Txn<'_, '_>,
    sources: &'a [Source],
    aggregate: Aggregate,
) -> Result<Vec<(&'a [u8], f64)>, Reply> {
    let read_steps: usize = sources.iter().map(Source::read_steps).sum();
    txn.work.charge(read_steps * COMBINED_MEMBER_STEPS)?;
    let mut totals = HashMap::new();
    for (name, score) in sources.iter().flat_map(Source::members) {
        let score = zero_if_nan(score);
        totals
            .entry(name)
            .and_modify(|total| *total = aggregate(*total, score))
            .or_insert(score);
    }
    Ok(totals.into_iter().collect())
}

/// The first source is the smallest. As in Redis, a NaN of another one is left to the aggregate.
fn intersect<'a>(
    txn: &Txn<'_, '_>,
    sources: &'a [Source],
    aggregate: Aggregate,
) -> Result<Vec<(&'a [u8], f64)>, Reply> {
    txn.work
        .charge(sources[0].read_steps() * COMBINED_MEMBER_STEPS)?;
    let smallest = sources[0].members();
    let mut shared: Vec<_> = smallest
        .map(|(name, score)| (name, zero_if_nan(score)))
        .collect();
    for other in &sources[1..] {
        let steps_per_lookup = other.entry.as_ref().map_or(0, lookup_steps);
        let lookups = shared.iter();
        let search_steps: usize = lookups
            .map(|(name, _)| steps_per_lookup + name.len() / 4)
            .sum();
        let index_steps = other.read_steps() * COMBINED_MEMBER_STEPS;
        txn.work.charge(search_steps.min(index_steps))?;
        let index: Option<HashMap<_, _>> =
            (index_steps < search_steps).then(|| other.members().collect());
        shared.retain_mut(|(name, total)| {
            let score = match &index {
                Some(index) => index.get(name).copied(),
                None => other.score(name),
            };
            *total = score.map_or(*total, |score| aggregate(*total, score));
            score.is_some()
        });
    }
    Ok(shared)
}
