//! Scripts: `EVAL` with the Lua of Redis, run by Luau.
//!
//! A script runs in a sandbox with the base library, `string`, `table`, `math`, `bit`, `cjson`, `cmsgpack`,
//! `struct` and `redis`, and without access to the system. As in Redis, the writes of a script that fails are
//! kept. One that meets a limit leaves no change (`stop`).
//!
//! Only the keys that a script declares are locked. If it names another while a record is in flight,
//! it is stopped and runs again alone. So does one that lists keys. One that declares none runs alone at once.

mod budget;
mod bytecode;
mod cjson;
mod convert;
mod sandbox;
mod stop;
mod table_limit;

use std::cell::{OnceCell, RefCell};
use std::collections::HashSet;

use bytes::Bytes;
use mlua::{Lua, MultiValue, Value};
use sha1::{Digest as _, Sha1};
use sojourn_base::hex;
use sojourn_base::limits::{REDIS_REQUEST_BYTES_MAX, SCRIPT_BYTES_MAX, SCRIPT_STEPS_MAX};

use super::absent::unknown_command_in_script;
use super::blocking_call::{is_blocking, is_blocking_read};
use super::bulk::find_excess;
use super::call::Call;
use super::command_table::{Access, KeySpec};
use super::number::parse_int;
use super::reply::{CommandResult, Reply, errors};
use super::txn::Txn;
use super::work_limit::MEMBER_STEPS;
use crate::decide::run_mode::{RunMode, UndeclaredKeys};
use bytecode::Bytecode;
#[cfg(test)]
pub(crate) use bytecode::COMPILATIONS;
use convert::{ReplyFields, ScriptRespVersion};
#[cfg(test)]
pub(crate) use sandbox::SANDBOXES_CREATED;
use sandbox::{Sandbox, ScriptOutcome};
use stop::Stop;
pub use stop::is_script_stop;

/// Steps that each command costs, besides those for its bytes.
const COMMAND_STEPS: u64 = 100;
/// Steps of a command that lists or counts the keys of a database.
const ALL_KEYS_STEPS: u64 = SCRIPT_STEPS_MAX / 1_000;

/// The beginning of the error of a script that has used up its memory.
const NO_MEMORY: &str = "ERR not enough memory";
/// The beginning of the error of a script with too much text.
const OVERSIZED: &str = "ERR a script has at most";

/// Commands that scripts may not call: they belong to a connection, or to the server.
const NOT_FOR_SCRIPTS: &str = "\
    acl auth bgrewriteaof bgsave client config debug discard evalsha evalsha_ro exec fcall function \
    hello info monitor multi psubscribe punsubscribe quit replicaof reset save script select shutdown slaveof \
    ssubscribe subscribe sunsubscribe sync unsubscribe unwatch watch";

/// `EVAL script numkeys key … arg …`.
pub(super) fn eval(txn: &mut Txn<'_, '_>, args: &[Bytes], access: Access) -> CommandResult {
    let count = parse_int(&args[1]).ok_or_else(errors::not_an_integer)?;
    let count =
        usize::try_from(count).map_err(|_| Reply::err("ERR Number of keys can't be negative"))?;
    let (keys, rest) = args[2..]
        .split_at_checked(count)
        .ok_or_else(|| Reply::err("ERR Number of keys can't be greater than number of args"))?;
    let is_shared = txn.run_mode() == RunMode::Shared;
    let (text, access) = strip_shebang(&args[0], access)?;
    let script = Script {
        text: &args[0],
        keys,
        args: rest,
        access,
        locked_keys: is_shared.then(|| keys.iter().collect()),
        stop: OnceCell::new(),
    };
    txn.effects.begin_script();
    let reply = script.run(txn, text);
    let Some(stop) = script.stop.get() else {
        txn.effects.end_script();
        return reply;
    };
    txn.effects.undo_script(txn.overlay);
    txn.has_undone_script = true;
    txn.overlay.next_run_mode = stop.next_mode(txn);
    let error = stop.error(script.text);
    txn.limit_error = Some(error.clone());
    Err(error)
}

/// The SHA-1 of a script, in hexadecimal.
pub fn sha1_hex(text: &[u8]) -> String {
    hex::encode(&Sha1::digest(text))
}

struct Script<'a> {
    text: &'a [u8],
    keys: &'a [Bytes],
    args: &'a [Bytes],
    access: Access,
    /// The keys that it may use; `None`: all of its app.
    locked_keys: Option<HashSet<&'a Bytes>>,
    /// The first reason for which it was stopped.
    stop: OnceCell<Stop>,
}

impl Script<'_> {
    /// Runs `text`, the script without its shebang. The reply is void if it sets `stop`.
    fn run(&self, txn: &mut Txn<'_, '_>, text: &[u8]) -> CommandResult {
        if self.text.len() > SCRIPT_BYTES_MAX {
            return Err(self.exceed(errors::script_too_large()));
        }
        txn.work.count(self.args.len() * MEMBER_STEPS);
        let code = self.compile(txn, text)?;
        let no_memory = |_| Reply::err(NO_MEMORY);
        // a small machine may need more time for a new sandbox than a script has
        budget::reset(SCRIPT_STEPS_MAX, None);
        let mut sandbox = txn.off_the_clock(Sandbox::acquire).map_err(no_memory)?;
        budget::reset(txn.run_mode().script_steps_max(), txn.script_time_limit());
        budget::limit_memory(&sandbox.lua, txn.run_mode().script_memory_max())
            .map_err(no_memory)?;
        let body = sandbox.load(code).map_err(|why| compile_error(&why))?;
        // rate limiters tell attempts apart by `math.random`, so each script gets other numbers
        let seed = txn.overlay.next_random();
        let txn = RefCell::new(txn);
        let command = |lua: &Lua, arguments: MultiValue| {
            self.run_command(lua, &mut txn.borrow_mut(), arguments)
        };
        let outcome = sandbox.lua.scope(|scope| {
            let keys = convert::create_string_list(&sandbox.lua, self.keys)?;
            let args = convert::create_string_list(&sandbox.lua, self.args)?;
            sandbox.run(body, scope.create_function(command)?, keys, args, seed)
        });
        let reply = outcome
            .map_err(no_memory)
            .and_then(|outcome| self.build_reply(outcome, &sandbox.reply_fields));
        if budget::is_exceeded() {
            _ = self.stop.set(Stop::TooLong);
        }
        sandbox.release();
        match reply {
            Err(Reply::Error(why)) if why.starts_with(NO_MEMORY) => {
                Err(self.exceed(Reply::Error(why)))
            }
            reply => reply,
        }
    }

    /// The bytecode of `text`, from the cache if possible.
    fn compile(&self, txn: &Txn<'_, '_>, text: &[u8]) -> Result<Bytecode, Reply> {
        let app = txn.scope.app_name();
        if let Some(code) = bytecode::find_cached(app, text) {
            return Ok(code);
        }
        if txn.overlay.is_brief && !bytecode::compiles_quickly(text) {
            _ = self.stop.set(Stop::TooLong);
            return Err(Reply::Null);
        }
        bytecode::check_words(text).map_err(|why| self.exceed(compile_error(&why)))?;
        bytecode::compile_and_cache(app, text).map_err(|why| compile_error(&why))
    }

    /// Stops the script with this error, because it has exceeded a limit of its own.
    fn exceed(&self, error: Reply) -> Reply {
        _ = self.stop.set(Stop::TooLarge(error.clone()));
        error
    }

    fn build_reply(&self, outcome: ScriptOutcome, fields: &ReplyFields) -> CommandResult {
        match outcome.result {
            Ok(value) => convert::to_reply(&value, outcome.resp_version, fields).map_err(|why| {
                let error = Reply::err(format!("ERR {why}"));
                if budget::is_exceeded() {
                    error
                } else {
                    self.exceed(error)
                }
            }),
            Err(failure) => {
                let text = failure.as_string().map_or_else(
                    || b"ERR unknown error".to_vec(),
                    |text| text.as_bytes().to_vec(),
                );
                let line = outcome
                    .line
                    .map_or(String::new(), |line| format!(", on @user_script:{line}."));
                Err(Reply::error_from_bytes(
                    &[
                        text,
                        format!(" script: {}{line}", sha1_hex(self.text)).into_bytes(),
                    ]
                    .concat(),
                ))
            }
        }
    }

    /// Runs a command for the script; returns the reply as a Lua value, and whether it is an error.
    fn run_command(
        &self,
        lua: &Lua,
        txn: &mut Txn<'_, '_>,
        mut words: MultiValue,
    ) -> mlua::Result<(Value, bool)> {
        let resp_version = ScriptRespVersion::from_lua(words.pop_front().as_ref());
        if convert::copied_bytes(&words) > REDIS_REQUEST_BYTES_MAX {
            let mib = REDIS_REQUEST_BYTES_MAX >> 20;
            let refusal = Reply::err(format!("ERR a script's command has at most {mib} MiB"));
            _ = self.stop.set(Stop::CommandRefused(refusal));
            return Err(budget::exhaust().into());
        }
        let reply = match convert::command_words(&words).map(Call::from_client) {
            Ok(call) => {
                budget::spend(command_steps(txn, &call))?;
                match self.check_command(&call) {
                    Some(refusal) => refusal,
                    None => self.run_within_limits(txn, &call).map_err(|stop| {
                        _ = self.stop.set(stop);
                        budget::exhaust()
                    })?,
                }
            }
            Err(error) => error,
        };
        Ok((
            convert::to_lua(lua, &reply, resp_version)?,
            reply.is_error(),
        ))
    }

    fn run_within_limits(&self, txn: &mut Txn<'_, '_>, call: &Call) -> Result<Reply, Stop> {
        self.check_locks(txn, call)?;
        let reply = txn.run(call);
        if txn.work.is_exceeded() {
            return Err(Stop::TooLong);
        }
        if let Some(error) = find_excess(txn) {
            return Err(Stop::CommandRefused(error));
        }
        // as in Redis, a script may handle `OOM` as long as it has written nothing
        let may_handle = || reply == errors::out_of_memory() && !txn.effects.has_script_written();
        if errors::is_from_limit(&reply) && !may_handle() {
            return Err(Stop::CommandRefused(reply));
        }
        if reply.is_error() {
            return Ok(reply);
        }
        Ok(count_receivers(txn, call).unwrap_or(reply))
    }

    fn check_locks(&self, txn: &mut Txn<'_, '_>, call: &Call) -> Result<(), Stop> {
        let (Some(spec), Some(locked)) = (call.spec(), &self.locked_keys) else {
            return Ok(());
        };
        let keys = spec.keys_of(&call.0).ok_or(Stop::UndeclaredKey)?;
        if keys.iter().all(|raw| locked.contains(*raw)) {
            return Ok(());
        }
        if txn.overlay.undeclared_keys == UndeclaredKeys::Forbidden {
            return Err(Stop::UndeclaredKey);
        }
        txn.overlay.undeclared_keys = UndeclaredKeys::Used;
        Ok(())
    }

    /// The error for a command that this script may not call.
    fn check_command(&self, call: &Call) -> Option<Reply> {
        let is_listed = || {
            NOT_FOR_SCRIPTS
                .split(' ')
                .any(|name| call.0[0].eq_ignore_ascii_case(name.as_bytes()))
        };
        let spec = match call.spec() {
            Some(spec) if !matches!(spec.name, "eval" | "eval_ro") && !is_blocking(spec.name) => {
                spec
            }
            None if !is_listed() => {
                return Some(unknown_command_in_script(&call.0[0]));
            }
            _ => {
                return Some(Reply::err(
                    "ERR This Redis command is not allowed from script",
                ));
            }
        };
        if !spec.accepts_arity(call.0.len()) {
            return Some(Reply::err(
                "ERR Wrong number of args calling Redis command from script",
            ));
        }
        if is_blocking_read(call) {
            let name = String::from_utf8_lossy(&call.0[0]);
            return Some(Reply::err(format!(
                "ERR {name} command is not allowed with BLOCK option from scripts"
            )));
        }
        if spec.access == Access::Read {
            return None;
        }
        (self.access == Access::Read)
            .then(|| Reply::err("ERR Write commands are not allowed from read-only scripts."))
    }
}

/// The number of receivers of a script's command that has succeeded; `None` if it publishes nothing.
fn count_receivers(txn: &Txn<'_, '_>, call: &Call) -> Option<Reply> {
    let is_sharded = match call.spec()?.name {
        "publish" => false,
        "spublish" => true,
        _ => return None,
    };
    let counter = txn.overlay.receiver_counter.as_ref()?;
    let (count, steps) = counter.count_receivers(txn.scope.app_name(), call.0.get(1)?, is_sharded);
    txn.work.count(steps);
    Some(Reply::count(count))
}

fn compile_error(why: &str) -> Reply {
    Reply::error_from_bytes(format!("ERR Error compiling script (new function): {why}").as_bytes())
}

/// Removes the shebang line, if any; returns the rest and the access that the line allows.
fn strip_shebang(text: &[u8], allowed: Access) -> Result<(&[u8], Access), Reply> {
    let Some(rest) = text.strip_prefix(b"#!") else {
        return Ok((text, allowed));
    };
    let end = rest.iter().position(|byte| *byte == b'\n');
    let end = end.ok_or_else(|| Reply::err("ERR Invalid script shebang"))?;
    let access = parse_shebang(&String::from_utf8_lossy(&rest[..end]))?;
    if allowed == Access::Read && access == Access::Write {
        return Err(Reply::err(
            "ERR Can not execute a script with write flag using *_ro command.",
        ));
    }
    Ok((&rest[end..], access))
}

/// Parses a shebang line such as `#!lua flags=no-writes` into the access that it allows.
fn parse_shebang(line: &str) -> Result<Access, Reply> {
    let invalid = |what: &str, word: &str| Reply::err(format!("ERR {what}{word}"));
    let mut words = line.split_ascii_whitespace();
    // no space is allowed before the name
    let engine = words
        .next()
        .filter(|_| !line.starts_with(|c: char| c.is_ascii_whitespace()))
        .unwrap_or_default();
    if engine != "lua" {
        return Err(invalid("Unexpected engine in script shebang: #!", engine));
    }
    let mut access = Access::Write;
    for word in words {
        let flags = word
            .strip_prefix("flags=")
            .ok_or_else(|| invalid("Unknown lua shebang option: ", word))?;
        for flag in flags.split(',').filter(|_| !flags.is_empty()) {
            match flag {
                "no-writes" => access = Access::Read,
                // valid in Redis, without effect here
                "allow-oom" | "allow-stale" | "no-cluster" | "allow-cross-slot-keys" => {}
                other => return Err(invalid("Unexpected flag in script shebang: ", other)),
            }
        }
    }
    Ok(access)
}

/// Steps of a command, by the size of its arguments and of the entries at its keys.
fn command_steps(txn: &Txn<'_, '_>, call: &Call) -> u64 {
    let argument_bytes: usize = call.0.iter().map(Bytes::len).sum();
    let spec = call.spec();
    // further pages of a `SCAN` use the list of the first
    let has_list = |name| name == "scan" && txn.scan_list.is_some();
    if spec.is_some_and(|spec| spec.keys == KeySpec::Any && !has_list(spec.name)) {
        return ALL_KEYS_STEPS;
    }
    let keys = spec
        .and_then(|spec| spec.keys_of(&call.0))
        .unwrap_or_default();
    let entry_bytes: usize = keys
        .iter()
        .filter_map(|raw| txn.live(raw))
        .map(|entry| entry.len())
        .sum();
    COMMAND_STEPS + budget::steps_for_bytes(argument_bytes + entry_bytes)
}
