//! Command table: the name, arity, keys and function of every command that works on keys.
//!
//! Commands that concern only the connection (`AUTH`, `HELLO`, `MULTI`, `SUBSCRIBE`, …) are in
//! `resp`.

use bytes::Bytes;
use smallvec::SmallVec;

use super::keys::ExpireFrom::{Now, UnixEpoch};
use super::list::ListEnd::{Left, Right};
use super::name_table::NameTable;
use super::number::parse_int;
use super::reply::{CommandResult, Reply};
use super::set_combine::SetOperation::{Diff, Inter, Union};
use super::sorted_set::PopEnd;
use super::sorted_set_combine::Combination;
use super::sorted_set_range::{RangeBy, count_range, remove_range, reply_range, zrange};
use super::stream_read::{Direction, ReadRequest};
use super::txn::Txn;
use super::{
    bitfield, blocking, expiry, hash, keys, list, messages, old_values, scan, set, set_combine,
    sorted_set, sorted_set_combine, stream_read, stream_write, strings, user_sessions,
};

/// Whether a command may write.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    Read,
    Write,
}

/// Which node runs a command outside transactions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RunsOn {
    /// The node that received it, because it only reads.
    Receiver,
    /// The leader: it writes, or it is a script, which may run long.
    Leader,
    /// The leader, unless nothing would change: it can change only a deadline, and most session
    /// touches change nothing.
    LeaderIfChanged,
}

/// Which arguments are keys. Argument 0 is the command's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeySpec {
    None,
    /// The argument at this position.
    At(usize),
    FirstTwo,
    All,
    /// The last argument is a timeout.
    AllButLast,
    /// Every other argument, from the first.
    Pairs,
    /// The arguments after this position, which holds their number.
    NumKeysAt(usize),
    /// A destination, then a number and as many sources.
    FirstAndNumKeys,
    /// The first half of the arguments after `STREAMS`.
    Streams,
    /// Possibly all keys.
    Any,
    /// Any keys, but an index finds them without a scan.
    Indexed,
}

type CommandFn = fn(&mut Txn<'_, '_>, &[Bytes]) -> CommandResult;

/// What a command runs.
#[derive(Clone, Copy)]
pub(super) enum Body {
    Function(CommandFn),
    /// The script in its first argument, which calls further commands of this table.
    Script,
}

pub struct CommandSpec {
    /// In lower case.
    pub name: &'static str,
    /// Number of words including the name; negative: at least that many.
    pub arity: i16,
    pub access: Access,
    pub runs_on: RunsOn,
    /// Whether the command is refused when memory is full.
    pub deny_oom: bool,
    pub keys: KeySpec,
    pub(super) body: Body,
}

impl CommandSpec {
    /// Whether the command accepts this number of words.
    pub fn accepts_arity(&self, words: usize) -> bool {
        accepts_arity(self.arity, words)
    }

    /// The keys that a call names; `None` if it may access any key. Empty if the arity is wrong.
    pub fn keys_of<'c>(&self, call: &'c [Bytes]) -> Option<SmallVec<&'c Bytes, 4>> {
        if !self.accepts_arity(call.len()) {
            return Some(SmallVec::new());
        }
        Some(match self.keys {
            KeySpec::None => SmallVec::new(),
            KeySpec::At(position) => call.get(position).into_iter().collect(),
            KeySpec::FirstTwo => call[1..3].iter().collect(),
            KeySpec::All => call[1..].iter().collect(),
            KeySpec::AllButLast => call[1..call.len() - 1].iter().collect(),
            KeySpec::Pairs => call[1..].iter().step_by(2).collect(),
            KeySpec::NumKeysAt(position) => {
                let count = key_count(&call[position]);
                // a script that declares no key may access all keys
                if count == 0 {
                    return None;
                }
                call[position + 1..].iter().take(count).collect()
            }
            KeySpec::FirstAndNumKeys => {
                let sources = call[3..].iter().take(key_count(&call[2]));
                std::iter::once(&call[1]).chain(sources).collect()
            }
            KeySpec::Streams => match ReadRequest::parse(&call[1..]) {
                Ok(request) => request.keys.iter().collect(),
                // the command fails with the same error, before it reads a key
                Err(_) => SmallVec::new(),
            },
            KeySpec::Any | KeySpec::Indexed => return None,
        })
    }

    /// Whether the call leaves an existing value as it is, as an attempt to take a lock does.
    pub(super) fn only_creates(&self, call: &[Bytes]) -> bool {
        let mut options = call.iter().skip(3);
        match self.name {
            "setnx" | "msetnx" | "hsetnx" => true,
            "set" => options.any(|option| option.eq_ignore_ascii_case(b"nx")),
            _ => false,
        }
    }
}

/// The number of keys that an argument announces; 0 if it is invalid.
fn key_count(word: &[u8]) -> usize {
    parse_int(word)
        .and_then(|count| usize::try_from(count).ok())
        .unwrap_or(0)
}

/// Whether a command of this arity accepts this number of words.
pub fn accepts_arity(arity: i16, words: usize) -> bool {
    let count = usize::from(arity.unsigned_abs());
    if arity < 0 {
        words >= count
    } else {
        words == count
    }
}

const fn read(name: &'static str, arity: i16, keys: KeySpec, run: CommandFn) -> CommandSpec {
    CommandSpec {
        name,
        arity,
        access: Access::Read,
        runs_on: RunsOn::Receiver,
        deny_oom: false,
        keys,
        body: Body::Function(run),
    }
}

/// A write that needs no more memory. `RENAME` and `SMOVE` can, and check that themselves.
const fn write(name: &'static str, arity: i16, keys: KeySpec, run: CommandFn) -> CommandSpec {
    CommandSpec {
        name,
        arity,
        access: Access::Write,
        runs_on: RunsOn::Leader,
        deny_oom: false,
        keys,
        body: Body::Function(run),
    }
}

/// A write that may need more memory.
const fn write_deny_oom(
    name: &'static str,
    arity: i16,
    keys: KeySpec,
    run: CommandFn,
) -> CommandSpec {
    CommandSpec {
        deny_oom: true,
        ..write(name, arity, keys, run)
    }
}

/// A write that can change only a deadline.
const fn touch(name: &'static str, arity: i16, keys: KeySpec, run: CommandFn) -> CommandSpec {
    CommandSpec {
        runs_on: RunsOn::LeaderIfChanged,
        ..write(name, arity, keys, run)
    }
}

const fn script(name: &'static str, arity: i16, keys: KeySpec, access: Access) -> CommandSpec {
    CommandSpec {
        name,
        arity,
        access,
        runs_on: RunsOn::Leader,
        deny_oom: false,
        keys,
        body: Body::Script,
    }
}

/// All commands, sorted by name.
static COMMANDS: &[CommandSpec] = &[
    write_deny_oom("append", 3, KeySpec::At(1), strings::append),
    write_deny_oom("bitfield", -2, KeySpec::At(1), bitfield::bitfield),
    read("bitfield_ro", -2, KeySpec::At(1), bitfield::bitfield_ro),
    write_deny_oom("blmove", 6, KeySpec::FirstTwo, blocking::blmove),
    write("blpop", -3, KeySpec::AllButLast, |txn, args| {
        blocking::pop_element(txn, args, Left)
    }),
    write("brpop", -3, KeySpec::AllButLast, |txn, args| {
        blocking::pop_element(txn, args, Right)
    }),
    write_deny_oom("brpoplpush", 4, KeySpec::FirstTwo, blocking::brpoplpush),
    write("bzpopmax", -3, KeySpec::AllButLast, blocking::bzpopmax),
    write("bzpopmin", -3, KeySpec::AllButLast, blocking::bzpopmin),
    write_deny_oom("copy", -3, KeySpec::FirstTwo, keys::copy),
    read("dbsize", 1, KeySpec::Any, scan::dbsize),
    write_deny_oom("decr", 2, KeySpec::At(1), |txn, args| {
        strings::add_to_integer(txn, &args[0], -1)
    }),
    write_deny_oom("decrby", 3, KeySpec::At(1), strings::decrby),
    write("del", -2, KeySpec::All, keys::del),
    read("echo", 2, KeySpec::None, keys::echo),
    script("eval", -3, KeySpec::NumKeysAt(2), Access::Write),
    script("eval_ro", -3, KeySpec::NumKeysAt(2), Access::Read),
    read("exists", -2, KeySpec::All, keys::exists),
    touch("expire", -3, KeySpec::At(1), |txn, args| {
        keys::expire(txn, args, Now, 1_000, "expire")
    }),
    write("expireat", -3, KeySpec::At(1), |txn, args| {
        keys::expire(txn, args, UnixEpoch, 1_000, "expireat")
    }),
    read("expiretime", 2, KeySpec::At(1), keys::expiretime),
    write("flushall", -1, KeySpec::Any, keys::flushall),
    write("flushdb", -1, KeySpec::Any, keys::flushdb),
    read("get", 2, KeySpec::At(1), strings::get),
    write("getdel", 2, KeySpec::At(1), strings::getdel),
    touch("getex", -2, KeySpec::At(1), strings::getex),
    read("getrange", 4, KeySpec::At(1), strings::getrange),
    write_deny_oom("getset", 3, KeySpec::At(1), strings::getset),
    write("hdel", -3, KeySpec::At(1), hash::hdel),
    read("hexists", 3, KeySpec::At(1), hash::hexists),
    read("hget", 3, KeySpec::At(1), hash::hget),
    read("hgetall", 2, KeySpec::At(1), hash::hgetall),
    write_deny_oom("hincrby", 4, KeySpec::At(1), hash::hincrby),
    write_deny_oom("hincrbyfloat", 4, KeySpec::At(1), hash::hincrbyfloat),
    read("hkeys", 2, KeySpec::At(1), hash::hkeys),
    read("hlen", 2, KeySpec::At(1), hash::hlen),
    read("hmget", -3, KeySpec::At(1), hash::hmget),
    write_deny_oom("hmset", -4, KeySpec::At(1), |txn, args| {
        hash::set_fields(txn, args, "hmset").map(|_| Reply::OK)
    }),
    read("hrandfield", -2, KeySpec::At(1), hash::hrandfield),
    read("hscan", -3, KeySpec::At(1), hash::hscan),
    write_deny_oom("hset", -4, KeySpec::At(1), |txn, args| {
        hash::set_fields(txn, args, "hset").map(Reply::count)
    }),
    write_deny_oom("hsetnx", 4, KeySpec::At(1), hash::hsetnx),
    read("hstrlen", 3, KeySpec::At(1), hash::hstrlen),
    read("hvals", 2, KeySpec::At(1), hash::hvals),
    write_deny_oom("incr", 2, KeySpec::At(1), |txn, args| {
        strings::add_to_integer(txn, &args[0], 1)
    }),
    write_deny_oom("incrby", 3, KeySpec::At(1), strings::incrby),
    write_deny_oom("incrbyfloat", 3, KeySpec::At(1), strings::incrbyfloat),
    read("keys", 2, KeySpec::Any, scan::keys),
    read("lindex", 3, KeySpec::At(1), list::lindex),
    write_deny_oom("linsert", 5, KeySpec::At(1), list::linsert),
    read("llen", 2, KeySpec::At(1), list::llen),
    write_deny_oom("lmove", 5, KeySpec::FirstTwo, list::lmove),
    write("lpop", -2, KeySpec::At(1), |txn, args| {
        list::pop(txn, args, Left)
    }),
    read("lpos", -3, KeySpec::At(1), list::lpos),
    write_deny_oom("lpush", -3, KeySpec::At(1), |txn, args| {
        list::push(txn, args, Left)
    }),
    write_deny_oom("lpushx", -3, KeySpec::At(1), |txn, args| {
        list::push_if_exists(txn, args, Left)
    }),
    read("lrange", 4, KeySpec::At(1), list::lrange),
    write("lrem", 4, KeySpec::At(1), list::lrem),
    write_deny_oom("lset", 4, KeySpec::At(1), list::lset),
    write("ltrim", 4, KeySpec::At(1), list::ltrim),
    read("mget", -2, KeySpec::All, strings::mget),
    write_deny_oom("mset", -3, KeySpec::Pairs, |txn, args| {
        strings::set_pairs(txn, args, "mset")
    }),
    write_deny_oom("msetnx", -3, KeySpec::Pairs, strings::msetnx),
    read("object", -2, KeySpec::At(2), keys::object),
    write("persist", 2, KeySpec::At(1), keys::persist),
    touch("pexpire", -3, KeySpec::At(1), |txn, args| {
        keys::expire(txn, args, Now, 1, "pexpire")
    }),
    write("pexpireat", -3, KeySpec::At(1), |txn, args| {
        keys::expire(txn, args, UnixEpoch, 1, "pexpireat")
    }),
    read("pexpiretime", 2, KeySpec::At(1), keys::pexpiretime),
    read("ping", -1, KeySpec::None, keys::ping),
    write_deny_oom("psetex", 4, KeySpec::At(1), |txn, args| {
        strings::set_with_ttl(txn, args, b"PX", "psetex")
    }),
    read("pttl", 2, KeySpec::At(1), keys::pttl),
    write("publish", 3, KeySpec::None, messages::publish),
    read("randomkey", 1, KeySpec::Any, scan::randomkey),
    write("rename", 3, KeySpec::FirstTwo, keys::rename),
    write("renamenx", 3, KeySpec::FirstTwo, keys::renamenx),
    write("rpop", -2, KeySpec::At(1), |txn, args| {
        list::pop(txn, args, Right)
    }),
    write_deny_oom("rpoplpush", 3, KeySpec::FirstTwo, list::rpoplpush),
    write_deny_oom("rpush", -3, KeySpec::At(1), |txn, args| {
        list::push(txn, args, Right)
    }),
    write_deny_oom("rpushx", -3, KeySpec::At(1), |txn, args| {
        list::push_if_exists(txn, args, Right)
    }),
    write_deny_oom("sadd", -3, KeySpec::At(1), set::sadd),
    read("scan", -2, KeySpec::Any, scan::scan),
    read("scard", 2, KeySpec::At(1), set::scard),
    read("sdiff", -2, KeySpec::All, |txn, args| {
        set_combine::reply_combined(txn, args, Diff)
    }),
    write_deny_oom("sdiffstore", -3, KeySpec::All, |txn, args| {
        set_combine::store_combined(txn, args, Diff, "sdiffstore")
    }),
    write_deny_oom("set", -3, KeySpec::At(1), strings::set),
    write_deny_oom("setex", 4, KeySpec::At(1), |txn, args| {
        strings::set_with_ttl(txn, args, b"EX", "setex")
    }),
    write_deny_oom("setnx", 3, KeySpec::At(1), strings::setnx),
    write_deny_oom("setrange", 4, KeySpec::At(1), strings::setrange),
    read("sinter", -2, KeySpec::All, |txn, args| {
        set_combine::reply_combined(txn, args, Inter)
    }),
    read(
        "sintercard",
        -3,
        KeySpec::NumKeysAt(1),
        set_combine::sintercard,
    ),
    write_deny_oom("sinterstore", -3, KeySpec::All, |txn, args| {
        set_combine::store_combined(txn, args, Inter, "sinterstore")
    }),
    read("sismember", 3, KeySpec::At(1), set::sismember),
    read("smembers", 2, KeySpec::At(1), set::smembers),
    read("smismember", -3, KeySpec::At(1), set::smismember),
    write("smove", 4, KeySpec::FirstTwo, set::smove),
    write(
        "sojourn.revoke",
        -2,
        KeySpec::Indexed,
        user_sessions::revoke,
    ),
    read("sojourn.sessions", 2, KeySpec::Indexed, user_sessions::list),
    write("spop", -2, KeySpec::At(1), set::spop),
    write("spublish", 3, KeySpec::None, messages::spublish),
    read("srandmember", -2, KeySpec::At(1), set::srandmember),
    write("srem", -3, KeySpec::At(1), set::srem),
    read("sscan", -3, KeySpec::At(1), set::sscan),
    read("strlen", 2, KeySpec::At(1), strings::strlen),
    read("substr", 4, KeySpec::At(1), strings::getrange),
    read("sunion", -2, KeySpec::All, |txn, args| {
        set_combine::reply_combined(txn, args, Union)
    }),
    write_deny_oom("sunionstore", -3, KeySpec::All, |txn, args| {
        set_combine::store_combined(txn, args, Union, "sunionstore")
    }),
    read("time", 1, KeySpec::None, keys::time),
    read("touch", -2, KeySpec::All, keys::exists),
    read("ttl", 2, KeySpec::At(1), keys::ttl),
    read("type", 2, KeySpec::At(1), keys::key_type),
    write("unlink", -2, KeySpec::All, keys::del),
    write_deny_oom("xadd", -5, KeySpec::At(1), stream_write::xadd),
    write("xdel", -3, KeySpec::At(1), stream_write::xdel),
    read("xlen", 2, KeySpec::At(1), stream_read::xlen),
    read("xrange", -4, KeySpec::At(1), |txn, args| {
        stream_read::xrange(txn, args, Direction::OldestFirst)
    }),
    read("xread", -4, KeySpec::Streams, stream_read::xread),
    read("xrevrange", -4, KeySpec::At(1), |txn, args| {
        stream_read::xrange(txn, args, Direction::NewestFirst)
    }),
    write("xsetid", -3, KeySpec::At(1), stream_write::xsetid),
    write("xtrim", -4, KeySpec::At(1), stream_write::xtrim),
    write_deny_oom("zadd", -4, KeySpec::At(1), sorted_set::zadd),
    read("zcard", 2, KeySpec::At(1), sorted_set::zcard),
    read("zcount", 4, KeySpec::At(1), |txn, args| {
        count_range(txn, args, RangeBy::Score)
    }),
    write_deny_oom("zincrby", 4, KeySpec::At(1), sorted_set::zincrby),
    write_deny_oom("zinterstore", -4, KeySpec::FirstAndNumKeys, |txn, args| {
        sorted_set_combine::store_combined(txn, args, Combination::Intersection, "zinterstore")
    }),
    read("zlexcount", 4, KeySpec::At(1), |txn, args| {
        count_range(txn, args, RangeBy::Lex)
    }),
    read("zmscore", -3, KeySpec::At(1), sorted_set::zmscore),
    write("zpopmax", -2, KeySpec::At(1), |txn, args| {
        sorted_set::pop_members(txn, args, PopEnd::Max, "zpopmax")
    }),
    write("zpopmin", -2, KeySpec::At(1), |txn, args| {
        sorted_set::pop_members(txn, args, PopEnd::Min, "zpopmin")
    }),
    read("zrange", -4, KeySpec::At(1), zrange),
    read("zrangebylex", -4, KeySpec::At(1), |txn, args| {
        reply_range(txn, args, RangeBy::Lex, false)
    }),
    read("zrangebyscore", -4, KeySpec::At(1), |txn, args| {
        reply_range(txn, args, RangeBy::Score, false)
    }),
    read("zrank", 3, KeySpec::At(1), sorted_set::zrank),
    write("zrem", -3, KeySpec::At(1), sorted_set::zrem),
    write("zremrangebylex", 4, KeySpec::At(1), |txn, args| {
        remove_range(txn, args, RangeBy::Lex)
    }),
    write("zremrangebyrank", 4, KeySpec::At(1), |txn, args| {
        remove_range(txn, args, RangeBy::Rank)
    }),
    write("zremrangebyscore", 4, KeySpec::At(1), |txn, args| {
        remove_range(txn, args, RangeBy::Score)
    }),
    read("zrevrange", -4, KeySpec::At(1), |txn, args| {
        reply_range(txn, args, RangeBy::Rank, true)
    }),
    read("zrevrangebylex", -4, KeySpec::At(1), |txn, args| {
        reply_range(txn, args, RangeBy::Lex, true)
    }),
    read("zrevrangebyscore", -4, KeySpec::At(1), |txn, args| {
        reply_range(txn, args, RangeBy::Score, true)
    }),
    read("zrevrank", 3, KeySpec::At(1), sorted_set::zrevrank),
    read("zscan", -3, KeySpec::At(1), sorted_set::zscan),
    read("zscore", 3, KeySpec::At(1), sorted_set::zscore),
    write_deny_oom("zunionstore", -4, KeySpec::FirstAndNumKeys, |txn, args| {
        sorted_set_combine::store_combined(txn, args, Combination::Union, "zunionstore")
    }),
];

/// Removes one batch of keys of a `FLUSHDB`. It is not in the table, so clients cannot call it.
pub static FLUSH_KEYS: CommandSpec = write("flushed", -2, KeySpec::All, keys::flush_keys);

/// Removes one batch of the records of a finished import. Clients cannot call it either.
pub static FORGET_DELETIONS: CommandSpec =
    write("forgotten", -2, KeySpec::All, keys::forget_deletions);

/// Removes the cached values that a skipped command would have replaced. Clients cannot call it either.
pub static REMOVE_OUTDATED: CommandSpec =
    write("outdated", -2, KeySpec::All, old_values::remove_outdated);

/// Runs the script of an earlier call of the transaction (`repeated_scripts`). Clients cannot call it either.
pub static REPEAT_SCRIPT: CommandSpec = script("again", -3, KeySpec::NumKeysAt(2), Access::Write);

/// Ends a step of a client that tracks keys with `NOLOOP`. Clients cannot call it either.
pub static NAME_ORIGIN: CommandSpec = write("origin", 2, KeySpec::None, messages::name_origin);

/// Begins the step in which a client that has waited takes its element. Clients cannot call it either.
pub static NAME_AWAITED_KEY: CommandSpec =
    write("waited", 3, KeySpec::At(1), expiry::name_awaited_key);

/// Tells a client that begins to wait in `XREAD` what its `$` and `+` stand for. Clients cannot call it either.
pub static RESOLVE_IDS: CommandSpec =
    read("resolved", -4, KeySpec::Streams, stream_read::resolve_ids);

/// Writes a whole stream for an import. Clients cannot call it either.
pub static IMPORT_STREAM: CommandSpec =
    write_deny_oom("imported", 4, KeySpec::At(1), stream_write::import_stream);

/// Finds a command by name, in any letter case.
pub fn find_command(name: &[u8]) -> Option<&'static CommandSpec> {
    static NAMES: NameTable<CommandSpec> = NameTable::new(COMMANDS, |spec| spec.name);
    NAMES.find(name)
}

pub fn all_commands() -> impl Iterator<Item = &'static CommandSpec> {
    COMMANDS.iter()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_are_sorted_and_found_in_any_case() {
        assert!(COMMANDS.is_sorted_by(|a, b| a.name < b.name));
        for spec in COMMANDS {
            assert!(
                find_command(spec.name.to_uppercase().as_bytes())
                    .is_some_and(|found| found.name == spec.name)
            );
        }
        assert!(
            find_command(b"").is_none()
                && find_command(b"gett").is_none()
                && find_command(&[b'x'; 300]).is_none()
        );
    }
}
