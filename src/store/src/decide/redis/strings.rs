//! Strings: `GET`, `SET` and related commands, and counters.

use bytes::Bytes;
use sojourn_base::clock::Millis;

use super::number::{add_floats, index_range, parse_float, parse_int};
use super::reply::{CommandResult, Reply, errors};
use super::txn::{KeyState, RequestedDeadline as Asked, Txn};
use super::value_size::{check_length, check_string};
use crate::decide::notify::KeyspaceEvent;
use crate::state::{Entry, NEVER};

pub(super) fn get(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = txn.string(&args[0])?;
    Ok(entry.map_or_else(|| txn.read_missing(&args[0]), Reply::Value))
}

pub(super) fn mget(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let one = |raw: &Bytes| txn.string(raw).map_or(Reply::Null, value_or_null);
    Ok(Reply::Array(args.iter().map(one).collect()))
}

pub(super) fn strlen(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    Ok(Reply::count(
        txn.string(&args[0])?.map_or(0, |entry| entry.value().len()),
    ))
}

/// `SET key value [NX|XX] [GET] [EX|PX|EXAT|PXAT n|KEEPTTL]`, in any order and letter case.
pub(super) fn set(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let raw = &args[0];
    let value = &args[1];
    let options = SetOptions::parse(&args[2..], txn)?;
    check_string(txn, raw, value)?;
    let old = if options.returns_old {
        Some(txn.string(raw)?)
    } else {
        None
    };
    let is_met = match options.condition {
        None => true,
        Some(SetCondition::IfAbsent) => matches!(txn.key_state(raw), KeyState::Absent),
        Some(SetCondition::IfPresent) => matches!(txn.key_state(raw), KeyState::Live(_)),
    };
    if is_met {
        put_with_expiry(txn, raw, value, options.expiry);
    }
    Ok(match old {
        Some(old) => value_or_null(old),
        None if is_met => Reply::OK,
        None => Reply::Null,
    })
}

/// Writes a string with a deadline. If the deadline is past, the key is removed, and events report
/// that it was set and has expired.
fn put_with_expiry(txn: &mut Txn<'_, '_>, raw: &[u8], value: &[u8], expiry: SetExpiry) {
    let deadline = match expiry {
        SetExpiry::KeepTtl => deadline_or_never(txn.live(raw).as_ref()),
        SetExpiry::Never => NEVER,
        SetExpiry::At(deadline) => deadline,
    };
    if deadline <= txn.now() {
        if !txn.is_tombstone(raw) {
            txn.remove(raw, KeyspaceEvent::NONE);
            for event in [
                KeyspaceEvent::SET,
                KeyspaceEvent::EXPIRE,
                KeyspaceEvent::EXPIRED,
            ] {
                txn.notify_keyspace_event(event, raw);
            }
        }
        return;
    }
    let is_written = txn.put_string(raw, value, deadline, KeyspaceEvent::SET);
    if is_written && matches!(expiry, SetExpiry::At(_)) {
        txn.notify_keyspace_event(KeyspaceEvent::EXPIRE, raw);
    }
}

#[derive(Clone, Copy, PartialEq)]
enum SetCondition {
    IfAbsent,
    IfPresent,
}

#[derive(Clone, Copy)]
enum SetExpiry {
    KeepTtl,
    Never,
    At(Millis),
}

struct SetOptions {
    condition: Option<SetCondition>,
    expiry: SetExpiry,
    returns_old: bool,
}

impl SetOptions {
    fn parse(mut args: &[Bytes], txn: &Txn<'_, '_>) -> Result<Self, Reply> {
        let mut condition = None;
        let mut expiry = SetExpiry::Never;
        let mut returns_old = false;
        let mut expiry_option: Option<Vec<u8>> = None;
        let mut number_option = None;
        while let [word, rest @ ..] = args {
            args = rest;
            let word = word.to_ascii_uppercase();
            // the same option may be repeated
            let is_conflict = expiry_option
                .as_ref()
                .is_some_and(|expiry_option| *expiry_option != word);
            match word.as_slice() {
                b"NX" if condition != Some(SetCondition::IfPresent) => {
                    condition = Some(SetCondition::IfAbsent)
                }
                b"XX" if condition != Some(SetCondition::IfAbsent) => {
                    condition = Some(SetCondition::IfPresent)
                }
                b"GET" => returns_old = true,
                b"KEEPTTL" if !is_conflict => {
                    expiry = SetExpiry::KeepTtl;
                    expiry_option = Some(word);
                }
                b"EX" | b"PX" | b"EXAT" | b"PXAT" if !is_conflict => {
                    let [number, rest @ ..] = args else {
                        return Err(errors::syntax());
                    };
                    args = rest;
                    number_option = Some(number);
                    expiry_option = Some(word);
                }
                _ => return Err(errors::syntax()),
            }
        }
        // as in Redis, syntax errors take precedence over invalid numbers
        if let (Some(unit), Some(number)) = (expiry_option, number_option) {
            expiry = SetExpiry::At(parse_deadline(&unit, number, txn, "set")?);
        }
        Ok(Self {
            condition,
            expiry,
            returns_old,
        })
    }
}

/// The deadline that a number means with the option `EX`, `PX`, `EXAT` or `PXAT`.
fn parse_deadline(
    unit: &[u8],
    number: &[u8],
    txn: &Txn<'_, '_>,
    command: &str,
) -> Result<Millis, Reply> {
    let number = parse_int(number).ok_or_else(errors::not_an_integer)?;
    if number <= 0 {
        return Err(errors::invalid_expire_time(command));
    }
    let is_secs = matches!(unit, b"EX" | b"EXAT");
    let millis = if is_secs {
        number.checked_mul(1_000)
    } else {
        Some(number)
    };
    let base = if matches!(unit, b"EX" | b"PX") {
        txn.now()
    } else {
        txn.unix_epoch()
    };
    let deadline = millis
        .and_then(|millis| base.checked_add(millis))
        .ok_or_else(|| errors::invalid_expire_time(command))?;
    // `NEVER` means no deadline
    Ok(deadline.min(NEVER - 1))
}

/// `SETEX` and `PSETEX`.
pub(super) fn set_with_ttl(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    unit: &[u8],
    command: &str,
) -> CommandResult {
    let deadline = parse_deadline(unit, &args[1], txn, command)?;
    check_string(txn, &args[0], &args[2])?;
    put_with_expiry(txn, &args[0], &args[2], SetExpiry::At(deadline));
    Ok(Reply::OK)
}

pub(super) fn setnx(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    check_string(txn, &args[0], &args[1])?;
    let is_absent = matches!(txn.key_state(&args[0]), KeyState::Absent);
    if is_absent {
        put_with_expiry(txn, &args[0], &args[1], SetExpiry::Never);
    }
    Ok(Reply::one_or_zero(is_absent))
}

pub(super) fn getset(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    check_string(txn, &args[0], &args[1])?;
    let old = txn.string(&args[0])?;
    put_with_expiry(txn, &args[0], &args[1], SetExpiry::Never);
    Ok(value_or_null(old))
}

pub(super) fn getdel(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let old = txn.string(&args[0])?;
    txn.remove(&args[0], KeyspaceEvent::DEL);
    Ok(value_or_null(old))
}

/// `GETEX key [EX|PX|EXAT|PXAT n|PERSIST]`.
pub(super) fn getex(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let unit = args.get(1).map(|word| word.to_ascii_uppercase());
    match (unit.as_deref(), args.len()) {
        (None, _) | (Some(b"PERSIST"), 2) | (Some(b"EX" | b"PX" | b"EXAT" | b"PXAT"), 3) => {}
        _ => return Err(errors::syntax()),
    }
    // as in Redis, a missing key takes precedence over an invalid number
    let Some(entry) = txn.string(&args[0])? else {
        return Ok(Reply::Null);
    };
    match (unit, args.get(2)) {
        (Some(unit), Some(number)) => {
            let deadline = parse_deadline(&unit, number, txn, "getex")?;
            let is_touch = matches!(unit.as_slice(), b"EX" | b"PX");
            let deadline = if is_touch {
                Asked::Sliding(deadline)
            } else {
                Asked::Exact(deadline)
            };
            txn.set_deadline(&args[0], &entry, deadline);
        }
        (Some(_), None) if entry.deadline() != NEVER => {
            txn.set_deadline(&args[0], &entry, Asked::Exact(NEVER));
        }
        _ => {}
    }
    Ok(Reply::Value(entry))
}

pub(super) fn msetnx(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let are_absent = args
        .chunks(2)
        .all(|pair| matches!(txn.key_state(&pair[0]), KeyState::Absent));
    if are_absent {
        set_pairs(txn, args, "msetnx")?;
    } else if !args.len().is_multiple_of(2) {
        return Err(errors::wrong_arity("msetnx"));
    }
    Ok(Reply::one_or_zero(are_absent))
}

/// `MSET key value …`.
pub(super) fn set_pairs(txn: &mut Txn<'_, '_>, args: &[Bytes], command: &str) -> CommandResult {
    if !args.len().is_multiple_of(2) {
        return Err(errors::wrong_arity(command));
    }
    args.chunks(2)
        .try_for_each(|pair| check_string(txn, &pair[0], &pair[1]))?;
    args.chunks(2)
        .for_each(|pair| put_with_expiry(txn, &pair[0], &pair[1], SetExpiry::Never));
    Ok(Reply::OK)
}

/// `APPEND`. An empty value creates an empty string.
pub(super) fn append(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = txn.string(&args[0])?;
    let value = [entry.as_ref().map_or(&[][..], Entry::value), &args[1]].concat();
    check_string(txn, &args[0], &value)?;
    txn.put_string(
        &args[0],
        &value,
        deadline_or_never(entry.as_ref()),
        KeyspaceEvent::string("append"),
    );
    Ok(Reply::count(value.len()))
}

pub(super) fn setrange(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let offset = parse_int(&args[1]).ok_or_else(errors::not_an_integer)?;
    let offset = usize::try_from(offset).map_err(|_| Reply::err("ERR offset is out of range"))?;
    let entry = txn.string(&args[0])?;
    let mut value = entry.as_ref().map_or(&[][..], Entry::value).to_vec();
    if args[2].is_empty() {
        return Ok(Reply::count(value.len()));
    }
    let end = offset.saturating_add(args[2].len());
    check_length(end)?;
    value.resize(value.len().max(end), 0);
    value[offset..end].copy_from_slice(&args[2]);
    check_string(txn, &args[0], &value)?;
    txn.put_string(
        &args[0],
        &value,
        deadline_or_never(entry.as_ref()),
        KeyspaceEvent::string("setrange"),
    );
    Ok(Reply::count(value.len()))
}

/// `GETRANGE`. Positions before the start count as 0, even for the end of the range, as in Redis:
/// `GETRANGE k 0 -9` of a short string returns its first character.
pub(super) fn getrange(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let from = parse_int(&args[1]).ok_or_else(errors::not_an_integer)?;
    let to = parse_int(&args[2]).ok_or_else(errors::not_an_integer)?;
    let entry = txn.string(&args[0])?;
    let value = entry.as_ref().map_or(&[][..], Entry::value);
    if from < 0 && to < 0 && from > to {
        return Ok(Reply::bulk(b""));
    }
    let to = to.max(-(value.len() as i64));
    Ok(Reply::bulk(&value[index_range(value.len(), from, to)]))
}

pub(super) fn incrby(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let by = parse_int(&args[1]).ok_or_else(errors::not_an_integer)?;
    add_to_integer(txn, &args[0], by)
}

pub(super) fn decrby(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let by = parse_int(&args[1]).ok_or_else(errors::not_an_integer)?;
    let by = by
        .checked_neg()
        .ok_or_else(|| Reply::err("ERR decrement would overflow"))?;
    add_to_integer(txn, &args[0], by)
}

pub(super) fn add_to_integer(txn: &mut Txn<'_, '_>, raw: &[u8], by: i64) -> CommandResult {
    let entry = txn.string(raw)?;
    let before = entry
        .as_ref()
        .map_or(Some(0), |entry| parse_int(entry.value()))
        .ok_or_else(errors::not_an_integer)?;
    let after = before.checked_add(by).ok_or_else(errors::overflow)?;
    txn.put_string(
        raw,
        after.to_string().as_bytes(),
        deadline_or_never(entry.as_ref()),
        KeyspaceEvent::string("incrby"),
    );
    Ok(Reply::Int(after))
}

pub(super) fn incrbyfloat(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = txn.string(&args[0])?;
    let before = entry.as_ref().map_or(&b"0"[..], Entry::value);
    parse_float(before)
        .and(parse_float(&args[1]))
        .ok_or_else(errors::not_a_float)?;
    let after = add_floats(before, &args[1]).ok_or_else(errors::nan_or_infinity)?;
    txn.put_string(
        &args[0],
        after.as_bytes(),
        deadline_or_never(entry.as_ref()),
        KeyspaceEvent::string("incrbyfloat"),
    );
    Ok(Reply::bulk(after))
}

fn deadline_or_never(entry: Option<&Entry>) -> Millis {
    entry.map_or(NEVER, Entry::deadline)
}

fn value_or_null(entry: Option<Entry>) -> Reply {
    entry.map_or(Reply::Null, Reply::Value)
}
