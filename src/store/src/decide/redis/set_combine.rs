//! Sets, combined: unions, intersections and differences.
//!
//! A large set is read whole only if that is cheaper than looking up the members of the others.

use std::collections::HashSet;

use bytes::Bytes;

use super::decoded::Decoded;
use super::members::{CollectionValue, lookup_steps, member_count, members_of, read_steps};
use super::set::{Set, bulk_replies, has_member, read_set};
use super::work_limit::{BUILD_STEPS, LOOKUP_STEPS, MEMBER_STEPS, SPLICE_STEPS};
use super::{CommandResult, Reply, Txn, errors, parse_int};
use crate::state::{Entry, EntryKind, NEVER};

#[derive(Clone, Copy, PartialEq)]
pub(super) enum SetOperation {
    Union,
    Inter,
    Diff,
}

fn read_sets(txn: &Txn<'_, '_>, keys: &[Bytes]) -> Result<Vec<Option<Entry>>, Reply> {
    keys.iter().map(|raw| read_set(txn, raw)).collect()
}

fn is_large(entry: Option<&Entry>) -> bool {
    entry.and_then(Entry::large).is_some()
}

/// Combines sets and passes the result to `then`.
fn combine_sets<T>(
    txn: &mut Txn<'_, '_>,
    mut entries: Vec<Option<Entry>>,
    operation: SetOperation,
    then: impl FnOnce(&mut Txn<'_, '_>, Decoded<'_, ()>) -> Result<T, Reply>,
) -> Result<T, Reply> {
    if operation == SetOperation::Inter && is_large(entries[0].as_ref()) {
        // only the first set is read whole
        entries.sort_by_cached_key(|entry| member_count(entry.as_ref()));
    }
    let lookups = entries[1..]
        .iter()
        .map(|entry| member_count(entry.as_ref()))
        .sum();
    let mut first = Decoded::load(txn, entries[0].as_ref(), lookups)?;
    for other in &entries[1..] {
        let decode_steps = other.as_ref().map_or(0, read_steps) * MEMBER_STEPS;
        let mut search_steps = usize::MAX;
        if operation == SetOperation::Inter
            || operation == SetOperation::Diff && is_large(other.as_ref())
        {
            txn.work.charge(first.pass_steps())?;
            search_steps = first
                .iter()
                .map(|(name, ())| LOOKUP_STEPS + name.len() / 4)
                .sum();
        }
        if is_large(other.as_ref()) && search_steps < decode_steps {
            txn.work.charge(search_steps)?;
            let keeps_shared = operation == SetOperation::Inter;
            first.retain(|name| has_member(other.as_ref(), name) == keeps_shared);
            continue;
        }
        txn.work.charge(decode_steps)?;
        match operation {
            SetOperation::Union => member_names(other.as_ref()).for_each(|name| {
                first.insert(name, ());
            }),
            SetOperation::Diff => member_names(other.as_ref()).for_each(|name| {
                first.remove(name);
            }),
            SetOperation::Inter => {
                let others: HashSet<&[u8]> = member_names(other.as_ref()).collect();
                first.retain(|name| others.contains(name));
            }
        }
    }
    then(txn, first)
}

/// `SUNION`, `SINTER` and `SDIFF`.
pub(super) fn reply_combined(
    txn: &mut Txn<'_, '_>,
    keys: &[Bytes],
    operation: SetOperation,
) -> CommandResult {
    let entries = read_sets(txn, keys)?;
    combine_sets(txn, entries, operation, |txn, all| {
        txn.charge_reply(all.iter().map(|(name, ())| name.len()))?;
        Ok(Reply::Set(bulk_replies(all.iter())))
    })
}

/// `SINTERCARD numkeys key … [LIMIT limit]`.
pub(super) fn sintercard(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let count = parse_int(&args[0])
        .and_then(|count| usize::try_from(count).ok())
        .filter(|count| *count > 0);
    let count = count.ok_or_else(|| Reply::err("ERR numkeys should be greater than 0"))?;
    let (keys, rest) = args[1..]
        .split_at_checked(count)
        .ok_or_else(|| Reply::err("ERR Number of keys can't be greater than number of args"))?;
    let mut limit = 0;
    for option in rest.chunks(2) {
        let [word, max] = option else {
            return Err(errors::syntax());
        };
        if !word.eq_ignore_ascii_case(b"LIMIT") {
            return Err(errors::syntax());
        }
        let max = parse_int(max).and_then(|max| usize::try_from(max).ok());
        limit = max.ok_or_else(|| Reply::err("ERR LIMIT can't be negative"))?;
    }
    let mut entries = read_sets(txn, keys)?;
    if limit == 0 {
        limit = usize::MAX;
    } else if let Some(shared) = count_shared(txn, &mut entries, limit)? {
        return Ok(Reply::count(shared));
    }
    let shared = combine_sets(txn, entries, SetOperation::Inter, |_, all| Ok(all.len()))?;
    Ok(Reply::count(shared.min(limit)))
}

/// Counts the members that all sets share, up to `limit`, by looking up those of the smallest. `None`
/// if they are so rare that reading the sets whole is the better way.
fn count_shared(
    txn: &Txn<'_, '_>,
    entries: &mut [Option<Entry>],
    limit: usize,
) -> Result<Option<usize>, Reply> {
    entries.sort_by_cached_key(|entry| member_count(entry.as_ref()));
    let smallest = entries[0].as_ref();
    let others = &entries[1..];
    let whole_steps = 2 * MEMBER_STEPS * entries.iter().flatten().map(read_steps).sum::<usize>();
    let mut steps_left = match txn.work.remaining().checked_sub(whole_steps) {
        Some(spare_steps) => spare_steps.min(whole_steps),
        None => txn.work.remaining(),
    };
    let member_steps = MEMBER_STEPS + others.iter().flatten().map(lookup_steps).sum::<usize>();
    let mut shared = 0;
    for name in member_names(smallest) {
        let steps = member_steps + others.len() * name.len() / 4;
        if steps > steps_left {
            return Ok(None);
        }
        steps_left -= steps;
        txn.work.charge(steps)?;
        shared += usize::from(others.iter().all(|other| has_member(other.as_ref(), name)));
        if shared == limit {
            break;
        }
    }
    Ok(Some(shared))
}

/// `SUNIONSTORE`, `SINTERSTORE` and `SDIFFSTORE`.
pub(super) fn store_combined(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    operation: SetOperation,
    event: &str,
) -> CommandResult {
    let destination = &args[0];
    let keys = &args[1..];
    let mut entries = read_sets(txn, keys)?;
    let is_destination = |raw: &Bytes| raw == destination;
    let edited_source = match operation {
        SetOperation::Union => keys.iter().position(is_destination),
        SetOperation::Diff => is_destination(&keys[0]).then_some(0),
        SetOperation::Inter => None,
    };
    if let Some(at) = edited_source {
        entries.swap(0, at);
        if let Some(len) = try_edit(txn, destination, &entries, operation, event)? {
            return Ok(Reply::count(len));
        }
        entries.swap(0, at);
    }
    combine_sets(txn, entries, operation, |txn, all| {
        all.overwrite(txn, destination, event).map(Reply::count)
    })
}

/// Adds the members of the other sets to the first, which is at `raw`, or removes them from it.
/// Returns its new size, or `None` if writing it whole is cheaper.
fn try_edit(
    txn: &mut Txn<'_, '_>,
    raw: &[u8],
    entries: &[Option<Entry>],
    operation: SetOperation,
    event: &str,
) -> Result<Option<usize>, Reply> {
    let edited = entries[0].as_ref();
    let others = &entries[1..];
    let changes: usize = others.iter().flatten().map(read_steps).sum();
    let edit_steps = changes * (2 * LOOKUP_STEPS + SPLICE_STEPS);
    if !is_large(edited) || edit_steps > edited.map_or(0, read_steps) * BUILD_STEPS {
        return Ok(None);
    }
    let mut members = Set::load(txn, edited, changes)?;
    for name in others.iter().flat_map(|other| member_names(other.as_ref())) {
        if operation == SetOperation::Union {
            members.insert(name, ());
        } else {
            members.remove(name);
        }
    }
    let write = members.prepare(txn)?;
    txn.store_collection_until(raw, EntryKind::Set, write, NEVER, <()>::event(event));
    Ok(Some(members.len()))
}

fn member_names(entry: Option<&Entry>) -> impl Iterator<Item = &[u8]> {
    members_of::<()>(entry).map(|(name, ())| name)
}
