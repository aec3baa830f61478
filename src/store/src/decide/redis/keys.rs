//! Keys: commands for keys of any type (deadlines, renaming, removal), and the few commands without
//! a key.

use std::ops::Range;

use bytes::Bytes;
use sojourn_base::clock::Millis;
use sojourn_base::limits::REDIS_NEW_COLLECTION_BYTES_MAX;

use super::bulk::check_flush;
use super::hash_sessions::{admit_collection, follow_failed_rename};
use super::members::{lookup_steps, members_of, read_steps};
use super::scope::DATABASES;
use super::txn::RequestedDeadline;
use super::value_size::check_string;
use super::{CommandResult, KeyState, Reply, Txn, errors, parse_int, work_limit};
use crate::decide::notify::KeyspaceEvent;
use crate::state::{EditBase, Effect, Entry, EntryKind, NEVER};

pub(super) fn del(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    args.iter().for_each(|raw| txn.note_deleted_row(raw));
    Ok(Reply::count(
        args.iter()
            .filter(|raw| txn.remove(raw, KeyspaceEvent::DEL))
            .count(),
    ))
}

pub(super) fn exists(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    Ok(Reply::count(
        args.iter().filter(|raw| txn.live(raw).is_some()).count(),
    ))
}

pub(super) fn key_type(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let name = txn
        .live(&args[0])
        .map_or("none", |entry| type_name(entry.kind()));
    Ok(Reply::Status(name.into()))
}

pub(super) fn type_name(kind: EntryKind) -> &'static str {
    match kind {
        EntryKind::Plain | EntryKind::Session => "string",
        EntryKind::Hash => "hash",
        EntryKind::List => "list",
        EntryKind::Set => "set",
        EntryKind::SortedSet => "zset",
        EntryKind::Stream => "stream",
        EntryKind::Tombstone => "none",
    }
}

pub(super) fn ttl(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    // rounded as Redis rounds
    reply_with_deadline(txn, &args[0], |deadline, now| {
        (deadline - now).saturating_add(500) / 1_000
    })
}

pub(super) fn pttl(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    reply_with_deadline(txn, &args[0], |deadline, now| deadline - now)
}

pub(super) fn expiretime(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let epoch = txn.unix_epoch();
    reply_with_deadline(txn, &args[0], |deadline, _| {
        deadline.saturating_sub(epoch).saturating_add(500) / 1_000
    })
}

pub(super) fn pexpiretime(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let epoch = txn.unix_epoch();
    reply_with_deadline(txn, &args[0], |deadline, _| deadline.saturating_sub(epoch))
}

/// The reply is -2 without a key and -1 without a deadline.
fn reply_with_deadline(
    txn: &Txn<'_, '_>,
    raw: &[u8],
    show: impl Fn(Millis, Millis) -> i64,
) -> CommandResult {
    Ok(Reply::Int(
        match txn.live(raw).map(|entry| entry.deadline()) {
            None => -2,
            Some(NEVER) => -1,
            Some(deadline) => show(deadline, txn.now()),
        },
    ))
}

/// What the number of an `EXPIRE` command counts from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ExpireFrom {
    Now,
    /// The beginning of 1970.
    UnixEpoch,
}

/// `EXPIRE key n [NX|XX|GT|LT]`: sets the deadline to `n` units after `from`.
pub(super) fn expire(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    from: ExpireFrom,
    unit_ms: i64,
    command: &str,
) -> CommandResult {
    let base = match from {
        ExpireFrom::Now => txn.now(),
        ExpireFrom::UnixEpoch => txn.unix_epoch(),
    };
    let number = parse_int(&args[1]).ok_or_else(errors::not_an_integer)?;
    let deadline = number
        .checked_mul(unit_ms)
        .and_then(|millis| base.checked_add(millis));
    // `NEVER` means no deadline
    let deadline = deadline
        .ok_or_else(|| errors::invalid_expire_time(command))?
        .min(NEVER - 1);
    let conditions = ExpireConditions::parse(&args[2..])?;
    let Some(entry) = txn.live(&args[0]) else {
        return Ok(Reply::Int(0));
    };
    if !conditions.are_met(entry.deadline(), deadline) {
        return Ok(Reply::Int(0));
    }
    // session stores send a relative `EXPIRE` without options with each request
    let is_touch = from == ExpireFrom::Now && args.len() == 2;
    let deadline = if is_touch {
        RequestedDeadline::Sliding(deadline)
    } else {
        RequestedDeadline::Exact(deadline)
    };
    txn.set_deadline(&args[0], &entry, deadline);
    Ok(Reply::Int(1))
}

#[derive(Default)]
struct ExpireConditions {
    nx: bool,
    xx: bool,
    gt: bool,
    lt: bool,
}

impl ExpireConditions {
    fn parse(args: &[Bytes]) -> Result<Self, Reply> {
        let mut all = Self::default();
        for word in args {
            match word.to_ascii_uppercase().as_slice() {
                b"NX" => all.nx = true,
                b"XX" => all.xx = true,
                b"GT" => all.gt = true,
                b"LT" => all.lt = true,
                _ => {
                    return Err(Reply::err(format!(
                        "ERR Unsupported option {}",
                        String::from_utf8_lossy(word)
                    )));
                }
            }
        }
        if all.nx && (all.xx || all.gt || all.lt) {
            return Err(Reply::err(
                "ERR NX and XX, GT or LT options at the same time are not compatible",
            ));
        }
        if all.gt && all.lt {
            return Err(Reply::err(
                "ERR GT and LT options at the same time are not compatible",
            ));
        }
        Ok(all)
    }

    fn are_met(&self, old: Millis, new: Millis) -> bool {
        let has_deadline = old != NEVER;
        !(self.nx && has_deadline
            || self.xx && !has_deadline
            || self.gt && new <= old
            || self.lt && new >= old)
    }
}

pub(super) fn persist(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let Some(entry) = txn.live(&args[0]).filter(|entry| entry.deadline() != NEVER) else {
        return Ok(Reply::Int(0));
    };
    txn.set_deadline(&args[0], &entry, RequestedDeadline::Exact(NEVER));
    Ok(Reply::Int(1))
}

pub(super) fn rename(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let Some(entry) = txn.live(&args[0]) else {
        follow_failed_rename(txn, &args[0], &args[1]);
        return Err(errors::no_such_key());
    };
    if args[0] != args[1] {
        move_key(txn, &args[0], &args[1], &entry)?;
    }
    Ok(Reply::OK)
}

pub(super) fn renamenx(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = txn.live(&args[0]).ok_or_else(errors::no_such_key)?;
    let is_absent = matches!(txn.key_state(&args[1]), KeyState::Absent);
    if is_absent {
        move_key(txn, &args[0], &args[1], &entry)?;
    }
    Ok(Reply::one_or_zero(is_absent))
}

fn move_key(txn: &mut Txn<'_, '_>, from: &Bytes, to: &Bytes, entry: &Entry) -> Result<(), Reply> {
    // renaming is allowed without free memory, unless the new name is longer or a tombstone stays
    // behind
    let leaves_nothing = matches!(*txn.effects_of_deletion(from, entry), [Effect::Remove(_)]);
    if to.len() > from.len() || !leaves_nothing {
        txn.require_memory(to)?;
    }
    check_copy(txn, to, entry)?;
    let [removed, added] = ["rename_from", "rename_to"].map(KeyspaceEvent::generic);
    notify_destination(txn, to);
    if entry.large().is_some() && !txn.is_tombstone(to) {
        // the log names the old key instead of carrying the members
        let moved = entry.with_deadline(entry.deadline(), txn.now());
        let Some(moved) = admit_collection(txn, to, None, moved) else {
            txn.remove(from, removed);
            return Ok(());
        };
        txn.edit(to, moved, EditBase::OtherKey(txn.key(from)), Vec::new());
        txn.remove(from, removed);
        txn.notify_keyspace_event(added, to);
    } else {
        txn.remove(from, removed);
        copy_entry(txn, to, entry, added);
    }
    Ok(())
}

/// A string can become a session under its new name.
fn check_copy(txn: &Txn<'_, '_>, to: &[u8], entry: &Entry) -> Result<(), Reply> {
    if entry.is_string() {
        check_string(txn, to, entry.value())?;
    }
    Ok(())
}

/// As in Redis, the destination of `RENAME` and `COPY` is a new key even if it replaces another.
fn notify_destination(txn: &mut Txn<'_, '_>, to: &[u8]) {
    txn.publish_expiry(to);
    if !txn.is_tombstone(to) {
        txn.notify_keyspace_event(KeyspaceEvent::NEW, to);
    }
}

/// Copies an entry. A session's metadata is derived from the value again, with the rights of this
/// app.
fn copy_entry(txn: &mut Txn<'_, '_>, to: &[u8], entry: &Entry, event: KeyspaceEvent<'_>) {
    if entry.is_string() {
        if let Some(replaced) = txn.live(to) {
            txn.record_for_imports(to, &replaced, None);
            txn.remove_for_replacement(to);
        }
        txn.replace_with_string(to, entry.value(), entry.deadline(), event);
    } else {
        let copy = entry.with_deadline(entry.deadline(), txn.now());
        if let Some(copy) = admit_collection(txn, to, None, copy) {
            txn.put(to, copy, event);
        }
    }
}

/// `COPY source destination [DB n] [REPLACE]`, within one database.
pub(super) fn copy(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let mut is_replace = false;
    let mut rest = &args[2..];
    while let [word, after @ ..] = rest {
        rest = match after {
            _ if word.eq_ignore_ascii_case(b"REPLACE") => {
                is_replace = true;
                after
            }
            [db, after @ ..] if word.eq_ignore_ascii_case(b"DB") => {
                if parse_int(db).ok_or_else(errors::not_an_integer)? != i64::from(txn.db) {
                    return Err(Reply::err(
                        "ERR a key can be copied within its database only",
                    ));
                }
                after
            }
            _ => return Err(errors::syntax()),
        };
    }
    if args[0] == args[1] {
        return Err(Reply::err(
            "ERR source and destination objects are the same",
        ));
    }
    let Some(entry) = txn.live(&args[0]) else {
        return Ok(Reply::Int(0));
    };
    if !is_replace && !matches!(txn.key_state(&args[1]), KeyState::Absent) {
        return Ok(Reply::Int(0));
    }
    if let Some(members) = entry.large() {
        if members.bytes() > REDIS_NEW_COLLECTION_BYTES_MAX {
            return Err(errors::collection_too_large());
        }
        txn.work
            .charge(read_steps(&entry) * work_limit::MEMBER_STEPS)?;
    }
    check_copy(txn, &args[1], &entry)?;
    notify_destination(txn, &args[1]);
    copy_entry(txn, &args[1], &entry, KeyspaceEvent::generic("copy_to"));
    Ok(Reply::Int(1))
}

/// Checks the arguments of `FLUSHDB` and `FLUSHALL`: nothing, `ASYNC` or `SYNC`.
///
/// # Errors
/// `ERR syntax error`.
pub fn check_flush_mode(args: &[Bytes]) -> Result<(), Reply> {
    match args {
        [] => Ok(()),
        [word] if word.eq_ignore_ascii_case(b"ASYNC") || word.eq_ignore_ascii_case(b"SYNC") => {
            Ok(())
        }
        _ => Err(errors::syntax()),
    }
}

pub(super) fn flushdb(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    flush_in_one_step(txn, args, txn.db..txn.db + 1)
}

pub(super) fn flushall(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    flush_in_one_step(txn, args, 0..DATABASES)
}

/// A flush in a transaction or script. The keys must fit into one log record.
fn flush_in_one_step(txn: &mut Txn<'_, '_>, args: &[Bytes], databases: Range<u8>) -> CommandResult {
    check_flush_mode(args)?;
    let flushed = txn.flushed_names(databases)?;
    check_flush(txn, flushed.values().map(Vec::len).sum())?;
    let selected = txn.db;
    for (db, names) in flushed {
        txn.db = db;
        remove_silently(txn, &names);
    }
    txn.db = selected;
    Ok(Reply::OK)
}

/// Removes one batch of the keys that a separate `FLUSHDB` removes.
pub(super) fn flush_keys(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    remove_silently(txn, args);
    Ok(Reply::OK)
}

/// Replies with the number of removed records.
pub(super) fn forget_deletions(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let forgotten = args.iter().filter(|raw| txn.forget_deletion(raw));
    Ok(Reply::count(forgotten.count()))
}

/// Removes keys without keyspace events, as Redis's `FLUSHDB` does. Sign-outs are still published.
fn remove_silently<W: AsRef<[u8]>>(txn: &mut Txn<'_, '_>, names: &[W]) {
    names.iter().for_each(|raw| txn.flush(raw.as_ref()));
}

pub(super) fn object(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let subcommand = args[0].to_ascii_lowercase();
    if !matches!(
        subcommand.as_slice(),
        b"encoding" | b"refcount" | b"idletime" | b"freq"
    ) {
        let name = String::from_utf8_lossy(&args[0]);
        return Err(Reply::err(format!(
            "ERR unknown subcommand '{name}'. Try OBJECT HELP."
        )));
    }
    let [_, raw] = args else {
        return Err(errors::wrong_arity(&format!(
            "object|{}",
            String::from_utf8_lossy(&subcommand)
        )));
    };
    let Some(entry) = txn.live(raw) else {
        return Ok(Reply::Null);
    };
    match subcommand.as_slice() {
        b"encoding" => {
            txn.work.charge(lookup_steps(&entry))?;
            Ok(Reply::bulk(encoding(&entry)))
        }
        b"refcount" => Ok(Reply::Int(1)),
        b"idletime" => Ok(Reply::Int((txn.now() - entry.stamp()).max(0) / 1_000)),
        _ => Err(Reply::err(
            "ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that when \
             switching between policies at runtime LRU and LFU data will take some time to adjust.",
        )),
    }
}

fn encoding(entry: &Entry) -> &'static str {
    match entry.kind() {
        EntryKind::Hash
            if fits_listpack(
                members_of::<&[u8]>(Some(entry)).map(|(f, v)| f.len().max(v.len())),
            ) =>
        {
            "listpack"
        }
        EntryKind::Hash => "hashtable",
        EntryKind::SortedSet
            if fits_listpack(members_of::<f64>(Some(entry)).map(|(member, _)| member.len())) =>
        {
            "listpack"
        }
        EntryKind::SortedSet => "skiplist",
        // more than `set-max-intset-entries`
        EntryKind::Set if entry.large().is_some_and(|members| members.len() > 512) => "hashtable",
        EntryKind::Set
            if members_of::<()>(Some(entry)).all(|(member, ())| parse_int(member).is_some()) =>
        {
            "intset"
        }
        EntryKind::Set => "hashtable",
        EntryKind::List => "quicklist",
        EntryKind::Stream => "stream",
        _ if parse_int(entry.value()).is_some() => "int",
        _ if entry.value().len() <= 44 => "embstr",
        _ => "raw",
    }
}

/// Whether Redis would store members of these lengths as a listpack.
pub(super) fn fits_listpack(mut lengths: impl Iterator<Item = usize>) -> bool {
    lengths.by_ref().take(128).all(|length| length <= 64) && lengths.next().is_none()
}

pub(super) fn ping(_: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    if args.len() > 1 {
        return Err(errors::wrong_arity("ping"));
    }
    Ok(args.first().map_or(Reply::Status("PONG".into()), |text| {
        Reply::Bulk(text.clone())
    }))
}

pub(super) fn echo(_: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    Ok(Reply::Bulk(args[0].clone()))
}

/// Rate limiters record each attempt under its microsecond, so an app never gets the same one twice.
pub(super) fn time(txn: &mut Txn<'_, '_>, _: &[Bytes]) -> CommandResult {
    let now_us = txn.overlay.next_time_us(txn.scope.app_name()) - txn.unix_epoch() * 1_000;
    Ok(Reply::Array(vec![
        Reply::bulk((now_us / 1_000_000).to_string()),
        Reply::bulk((now_us % 1_000_000).to_string()),
    ]))
}
