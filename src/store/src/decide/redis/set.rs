//! Sets: the commands for members under one key, and for unions, intersections and differences.

use std::collections::HashSet;

use bytes::Bytes;

use super::collection::Collection;
use super::collection_scan::scan_collection;
use super::decoded::Decoded;
use super::listing::{Shown, check_popped, list_all, sample_members};
use super::members::{find_member, member_count, members_of, read_steps};
use super::work_limit::{LOOKUP_STEPS, MEMBER_STEPS};
use super::{CommandResult, Reply, Txn, errors, parse_int};
use crate::state::{Entry, EntryKind};

type Set<'a> = Collection<'a, ()>;

fn read_set(txn: &Txn<'_, '_>, raw: &[u8]) -> Result<Option<Entry>, Reply> {
    txn.collection(raw, EntryKind::Set)
}

fn member_names(entry: Option<&Entry>) -> impl Iterator<Item = &[u8]> {
    members_of::<()>(entry).map(|(name, ())| name)
}

fn has_member(entry: Option<&Entry>, name: &[u8]) -> bool {
    find_member::<()>(entry, name).is_some()
}

fn bulk_replies<'a>(all: impl IntoIterator<Item = (&'a [u8], ())>) -> Vec<Reply> {
    all.into_iter()
        .map(|(name, ())| Reply::bulk(name))
        .collect()
}

pub(super) fn sadd(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_set(txn, &args[0])?;
    let mut members = Set::load(txn, entry.as_ref(), args.len() - 1)?;
    let before = members.len();
    for name in &args[1..] {
        members.insert(name, ());
    }
    let added = members.len() - before;
    if added > 0 {
        members.store(txn, &args[0], "sadd")?;
    }
    Ok(Reply::count(added))
}

pub(super) fn srem(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_set(txn, &args[0])?;
    Set::remove_members(txn, &args[0], entry.as_ref(), args[1..].iter(), "srem").map(Reply::count)
}

pub(super) fn smembers(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_set(txn, &args[0])?;
    Ok(Reply::Set(bulk_replies(list_all(
        txn,
        entry.as_ref(),
        Shown::Names,
    )?)))
}

pub(super) fn sismember(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_set(txn, &args[0])?;
    Ok(Reply::one_or_zero(has_member(entry.as_ref(), &args[1])))
}

pub(super) fn smismember(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_set(txn, &args[0])?;
    let members = Set::load(txn, entry.as_ref(), args.len() - 1)?;
    Ok(Reply::Array(
        args[1..]
            .iter()
            .map(|name| Reply::one_or_zero(members.contains(name)))
            .collect(),
    ))
}

pub(super) fn scard(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    Ok(Reply::count(member_count(
        read_set(txn, &args[0])?.as_ref(),
    )))
}

/// `SPOP key [count]`.
pub(super) fn spop(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let count = match &args[1..] {
        [] => None,
        [count] => Some(parse_count(count)?),
        _ => return Err(errors::syntax()),
    };
    let entry = read_set(txn, &args[0])?;
    let size = i64::try_from(count.unwrap_or(1)).unwrap_or(i64::MAX);
    let sample = sample_members(txn, entry.as_ref(), size, Shown::Names)?;
    check_popped(sample.iter().map(|(name, ())| name.len()))?;
    let names = sample.iter().map(|(name, ())| name);
    Set::remove_members(txn, &args[0], entry.as_ref(), names, "spop")?;
    let mut names = bulk_replies(sample);
    Ok(match count {
        Some(_) => Reply::Set(names),
        None => names.pop().unwrap_or(Reply::Null),
    })
}

/// Parses a count of at least 0.
pub(super) fn parse_count(count: &[u8]) -> Result<usize, Reply> {
    parse_int(count)
        .and_then(|count| usize::try_from(count).ok())
        .ok_or_else(errors::not_positive)
}

/// `SRANDMEMBER key [count]`. A negative count allows repetition.
pub(super) fn srandmember(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let count = match &args[1..] {
        [] => None,
        [count] => Some(parse_int(count).ok_or_else(errors::not_an_integer)?),
        _ => return Err(errors::syntax()),
    };
    let entry = read_set(txn, &args[0])?;
    let mut names = bulk_replies(sample_members(
        txn,
        entry.as_ref(),
        count.unwrap_or(1),
        Shown::Names,
    )?);
    Ok(match count {
        Some(_) => Reply::Array(names),
        None => names.pop().unwrap_or(Reply::Null),
    })
}

pub(super) fn smove(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let from = &args[0];
    let to = &args[1];
    let name = &args[2];
    let Some(entry) = read_set(txn, from)? else {
        return Ok(Reply::Int(0));
    };
    let target_entry = read_set(txn, to)?;
    let is_target_new = target_entry.is_none();
    let mut source = Set::load(txn, Some(&entry), 1)?;
    if from == to {
        return Ok(Reply::one_or_zero(source.contains(name)));
    }
    let mut target = Set::load(txn, target_entry.as_ref(), 1)?;
    if !source.remove(name) {
        return Ok(Reply::Int(0));
    }
    let is_new = target.insert(name, ());
    let target_write = target.prepare(txn)?;
    if is_target_new && (source.len() > 0 || to.len() > from.len()) {
        txn.require_memory(to)?;
    }
    source.store(txn, from, "srem")?;
    if is_new {
        Set::store_prepared(txn, to, target_write, "sadd");
    }
    Ok(Reply::Int(1))
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum SetOperation {
    Union,
    Inter,
    Diff,
}

/// Combines the sets at `keys` and passes the result to `then`.
fn combine_sets<T>(
    txn: &mut Txn<'_, '_>,
    keys: &[Bytes],
    operation: SetOperation,
    then: impl FnOnce(&mut Txn<'_, '_>, Decoded<'_, ()>) -> Result<T, Reply>,
) -> Result<T, Reply> {
    let mut entries = keys
        .iter()
        .map(|raw| read_set(txn, raw))
        .collect::<Result<Vec<_>, _>>()?;
    let is_large = |entry: &Option<Entry>| entry.as_ref().and_then(Entry::large).is_some();
    if operation == SetOperation::Inter && is_large(&entries[0]) {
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
        if operation == SetOperation::Inter || operation == SetOperation::Diff && is_large(other) {
            txn.work.charge(first.pass_steps())?;
            search_steps = first
                .iter()
                .map(|(name, ())| LOOKUP_STEPS + name.len() / 4)
                .sum();
        }
        if is_large(other) && search_steps < decode_steps {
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
    combine_sets(txn, keys, operation, |txn, all| {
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
    let shared = combine_sets(txn, keys, SetOperation::Inter, |_, all| Ok(all.len()))?;
    Ok(Reply::count(if limit > 0 {
        shared.min(limit)
    } else {
        shared
    }))
}

/// `SUNIONSTORE`, `SINTERSTORE` and `SDIFFSTORE`.
pub(super) fn store_combined(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    operation: SetOperation,
    event: &str,
) -> CommandResult {
    combine_sets(txn, &args[1..], operation, |txn, all| {
        all.overwrite(txn, &args[0], event).map(Reply::count)
    })
}

pub(super) fn sscan(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    scan_collection(txn, args, EntryKind::Set, |items, name, _| {
        items.push(Reply::bulk(name))
    })
}
