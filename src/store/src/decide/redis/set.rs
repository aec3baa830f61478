//! Sets: the commands for members under one key.

use bytes::Bytes;

use super::collection::Collection;
use super::collection_scan::scan_collection;
use super::listing::{Shown, check_popped, list_all, sample_members};
use super::members::{find_member, member_count};
use super::{CommandResult, Reply, Txn, errors, parse_int};
use crate::state::{Entry, EntryKind};

pub(super) type Set<'a> = Collection<'a, ()>;

pub(super) fn read_set(txn: &Txn<'_, '_>, raw: &[u8]) -> Result<Option<Entry>, Reply> {
    txn.collection(raw, EntryKind::Set)
}

pub(super) fn has_member(entry: Option<&Entry>, name: &[u8]) -> bool {
    find_member::<()>(entry, name).is_some()
}

pub(super) fn bulk_replies<'a>(all: impl IntoIterator<Item = (&'a [u8], ())>) -> Vec<Reply> {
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

pub(super) fn sscan(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    scan_collection(txn, args, EntryKind::Set, |items, name, _| {
        items.push(Reply::bulk(name))
    })
}
