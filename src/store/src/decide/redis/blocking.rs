//! Blocking: the commands that wait for an element, such as `BLPOP`.
//!
//! The leader never waits: it takes an element or answers null, which is also all that these
//! commands do in a transaction. `keyspace::waiters` waits on the client's node, and sends the
//! command again when a key has changed there.

use std::time::Duration;

use bytes::Bytes;
use sojourn_base::limits::REDIS_BLOCKING_KEYS_MAX;

use super::list::{self, ListEnd};
use super::sorted_set::{PopEnd, pop_members};
use super::{CommandResult, Reply, Txn, parse_float};

/// The arguments before the timeout, which is the last one, and the timeout.
pub(super) fn split_timeout(args: &[Bytes]) -> Result<(&[Bytes], Option<Duration>), Reply> {
    let (before, timeout) = args.split_at(args.len() - 1);
    let secs = parse_float(&timeout[0]);
    let secs = secs.ok_or_else(|| Reply::err("ERR timeout is not a float or out of range"))?;
    let millis = (secs * 1_000.0).ceil();
    if millis < 0.0 {
        return Err(Reply::err("ERR timeout is negative"));
    }
    if millis >= i64::MAX as f64 {
        return Err(Reply::err("ERR timeout is out of range"));
    }
    check_awaited_keys(before)?;
    let timeout = (millis > 0.0).then(|| Duration::from_millis(millis as u64));
    Ok((before, timeout))
}

pub(super) fn check_awaited_keys(keys: &[Bytes]) -> Result<(), Reply> {
    if keys.len() > REDIS_BLOCKING_KEYS_MAX {
        return Err(Reply::err(format!(
            "ERR a command may wait for at most {REDIS_BLOCKING_KEYS_MAX} keys"
        )));
    }
    Ok(())
}

/// Runs `pop` on the first key that exists. The reply names the key, then what `pop` returned.
fn pop_from_first(
    txn: &mut Txn<'_, '_>,
    args: &[Bytes],
    pop: impl FnOnce(&mut Txn<'_, '_>, &[Bytes]) -> CommandResult,
) -> CommandResult {
    let (keys, _) = split_timeout(args)?;
    let Some(raw) = keys.iter().find(|raw| txn.live(raw).is_some()) else {
        return Ok(Reply::NullArray);
    };
    let mut items = vec![Reply::bulk(raw)];
    match pop(txn, std::slice::from_ref(raw))? {
        Reply::Array(member_and_score) => items.extend(member_and_score),
        element => items.push(element),
    }
    Ok(Reply::Array(items))
}

/// `BLPOP key … timeout` and `BRPOP`.
pub(super) fn pop_element(txn: &mut Txn<'_, '_>, args: &[Bytes], end: ListEnd) -> CommandResult {
    pop_from_first(txn, args, |txn, key| list::pop(txn, key, end))
}

pub(super) fn bzpopmin(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    pop_from_first(txn, args, |txn, key| {
        pop_members(txn, key, PopEnd::Min, "zpopmin")
    })
}

pub(super) fn bzpopmax(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    pop_from_first(txn, args, |txn, key| {
        pop_members(txn, key, PopEnd::Max, "zpopmax")
    })
}

pub(super) fn blmove(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    list::lmove(txn, split_timeout(args)?.0)
}

pub(super) fn brpoplpush(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    list::rpoplpush(txn, split_timeout(args)?.0)
}
