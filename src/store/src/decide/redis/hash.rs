//! Hashes: the commands for fields and values under one key.

use bytes::Bytes;

use super::collection::Collection;
use super::collection_scan::scan_collection;
use super::listing::{Shown, list_all, sample_members};
use super::members::{CollectionValue as _, find_member, member_count};
use super::number::add_floats;
use super::value_size::check_fits_cache;
use super::{CommandResult, Reply, Txn, errors, parse_float, parse_int};
use crate::state::{Entry, EntryKind};

type HashFields<'a> = Collection<'a, &'a [u8]>;

fn read_hash(txn: &Txn<'_, '_>, raw: &[u8]) -> Result<Option<Entry>, Reply> {
    txn.collection(raw, EntryKind::Hash)
}

fn bulk_or_null(value: Option<&[u8]>) -> Reply {
    value.map_or(Reply::Null, Reply::bulk)
}

fn find_field<'a>(entry: Option<&'a Entry>, field: &[u8]) -> Option<&'a [u8]> {
    find_member(entry, field)
}

/// Sets pairs of fields and values; returns how many fields are new.
pub(super) fn set_fields(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    command: &str,
) -> Result<usize, Reply> {
    let raw = &args[0];
    let pairs = &args[1..];
    if !pairs.len().is_multiple_of(2) {
        return Err(errors::wrong_arity(command));
    }
    let entry = read_hash(txn, raw)?;
    check_fits_cache(txn, raw, pairs.iter().map(Bytes::len).sum())?;
    let mut fields = HashFields::load(txn, entry.as_ref(), pairs.len() / 2)?;
    let before = fields.len();
    for pair in pairs.chunks(2) {
        fields.insert(&pair[0], &pair[1]);
    }
    fields.store(txn, raw, "hset")?;
    Ok(fields.len() - before)
}

pub(super) fn hsetnx(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_hash(txn, &args[0])?;
    let is_absent = find_field(entry.as_ref(), &args[1]).is_none();
    if is_absent {
        set_field(txn, args, entry.as_ref(), &args[2], "hset")?;
    }
    Ok(Reply::one_or_zero(is_absent))
}

/// Sets the field that a call `key field …` names.
fn set_field(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    entry: Option<&Entry>,
    value: &[u8],
    event: &str,
) -> Result<(), Reply> {
    check_fits_cache(txn, &args[0], value.len())?;
    let mut fields = HashFields::load(txn, entry, 1)?;
    fields.insert(&args[1], value);
    fields.store(txn, &args[0], event)
}

pub(super) fn hget(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_hash(txn, &args[0])?;
    Ok(bulk_or_null(find_field(entry.as_ref(), &args[1])))
}

pub(super) fn hmget(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_hash(txn, &args[0])?;
    let fields = HashFields::load(txn, entry.as_ref(), args.len() - 1)?;
    let values: Vec<_> = args[1..].iter().map(|field| fields.get(field)).collect();
    txn.charge_reply(values.iter().map(|value| value.map_or(0, <[u8]>::len)))?;
    Ok(Reply::Array(values.into_iter().map(bulk_or_null).collect()))
}

pub(super) fn hgetall(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_hash(txn, &args[0])?;
    let all = list_all::<&[u8]>(txn, entry.as_ref(), Shown::Values)?
        .map(|(field, value)| (Reply::bulk(field), Reply::bulk(value)));
    Ok(Reply::Map(all.collect()))
}

pub(super) fn hkeys(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_hash(txn, &args[0])?;
    Ok(Reply::Array(
        list_all::<&[u8]>(txn, entry.as_ref(), Shown::Names)?
            .map(|(field, _)| Reply::bulk(field))
            .collect(),
    ))
}

pub(super) fn hvals(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_hash(txn, &args[0])?;
    Ok(Reply::Array(
        list_all::<&[u8]>(txn, entry.as_ref(), Shown::Values)?
            .map(|(_, value)| Reply::bulk(value))
            .collect(),
    ))
}

pub(super) fn hdel(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_hash(txn, &args[0])?;
    HashFields::remove_members(txn, &args[0], entry.as_ref(), args[1..].iter(), "hdel")
        .map(Reply::count)
}

pub(super) fn hexists(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    Ok(Reply::one_or_zero(
        find_field(read_hash(txn, &args[0])?.as_ref(), &args[1]).is_some(),
    ))
}

pub(super) fn hlen(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    Ok(Reply::count(member_count(
        read_hash(txn, &args[0])?.as_ref(),
    )))
}

pub(super) fn hstrlen(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    Ok(Reply::count(
        find_field(read_hash(txn, &args[0])?.as_ref(), &args[1]).map_or(0, <[u8]>::len),
    ))
}

pub(super) fn hincrby(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let by = parse_int(&args[2]).ok_or_else(errors::not_an_integer)?;
    let entry = read_hash(txn, &args[0])?;
    let before = find_field(entry.as_ref(), &args[1]).map_or(Some(0), parse_int);
    let before = before.ok_or_else(|| Reply::err("ERR hash value is not an integer"))?;
    let after = before.checked_add(by).ok_or_else(errors::overflow)?;
    set_field(
        txn,
        args,
        entry.as_ref(),
        after.to_string().as_bytes(),
        "hincrby",
    )?;
    Ok(Reply::Int(after))
}

pub(super) fn hincrbyfloat(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    if parse_float(&args[2])
        .ok_or_else(errors::not_a_float)?
        .is_infinite()
    {
        return Err(Reply::err("ERR value is NaN or Infinity"));
    }
    let entry = read_hash(txn, &args[0])?;
    let before = find_field(entry.as_ref(), &args[1]).unwrap_or(b"0");
    parse_float(before).ok_or_else(|| Reply::err("ERR hash value is not a float"))?;
    let after = add_floats(before, &args[2]).ok_or_else(errors::nan_or_infinity)?;
    set_field(txn, args, entry.as_ref(), after.as_bytes(), "hincrbyfloat")?;
    Ok(Reply::bulk(after))
}

pub(super) fn hscan(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    scan_collection(txn, args, EntryKind::Hash, |items, field, mut value| {
        items.extend([
            Reply::bulk(field),
            bulk_or_null(<&[u8]>::decode(&mut value)),
        ]);
    })
}

/// `HRANDFIELD key [count [WITHVALUES]]`. A negative count allows repetition.
pub(super) fn hrandfield(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let count = args
        .get(1)
        .map(|count| parse_int(count).ok_or_else(errors::not_an_integer))
        .transpose()?;
    let with_values = match &args[1..] {
        [] | [_] => false,
        [_, word] if word.eq_ignore_ascii_case(b"WITHVALUES") => true,
        _ => return Err(errors::syntax()),
    };
    let entry = read_hash(txn, &args[0])?;
    let shown = if with_values {
        Shown::Values
    } else {
        Shown::Names
    };
    let sample = sample_members::<&[u8]>(txn, entry.as_ref(), count.unwrap_or(1), shown)?;
    if count.is_none() {
        return Ok(bulk_or_null(sample.first().map(|(field, _)| *field)));
    }
    if with_values {
        return Ok(Reply::Pairs(
            sample
                .iter()
                .map(|(f, v)| (Reply::bulk(f), Reply::bulk(v)))
                .collect(),
        ));
    }
    Ok(Reply::Array(
        sample.iter().map(|(field, _)| Reply::bulk(field)).collect(),
    ))
}
