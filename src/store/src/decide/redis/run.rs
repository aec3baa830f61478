//! Run: runs one command, after the checks that all commands have in common.
//!
//! These are the number of arguments, the permission for the keys, the free memory, and the limits
//! of a step.

use bytes::Bytes;
use sojourn_base::limits::{ATOMIC_WRITE_BYTES_MAX, REDIS_KEY_BYTES_MAX};

use super::absent::unknown_command;
use super::bulk::may_write_bulk;
use super::call::Call;
use super::command_table::{Access, Body, CommandSpec, NAME_ORIGIN};
use super::hash_sessions::sets_fields_without_growth;
use super::reply::{CommandResult, Reply, errors};
use super::scope::parse_select;
use super::scripts;
use super::txn::Txn;
use super::work_limit::{self, KEY_STEPS};

/// Steps for each argument, which is read, compared or copied.
const ARGUMENT_STEPS: usize = 8;
/// Steps to write a key; every node applies the write.
const WRITE_STEPS: usize = 768;

impl Txn<'_, '_> {
    /// Runs a command. `SELECT` changes the database for the commands after it.
    pub(super) fn run_or_select(&mut self, call: &Call) -> Reply {
        // `SELECT` has no specification, because it works on no key
        let selected = if call.spec().is_none() {
            parse_select(&call.0)
        } else {
            None
        };
        match selected {
            Some(Ok(db)) => {
                self.db = db;
                Reply::OK
            }
            Some(Err(error)) => error,
            None => self.run(call),
        }
    }

    /// Runs a command, after checks of its arity, its keys and the free memory.
    pub fn run(&mut self, call: &Call) -> Reply {
        let Some(spec) = call.spec() else {
            return unknown_command(&call.0);
        };
        if !spec.accepts_arity(call.0.len()) {
            return errors::wrong_arity(spec.name);
        }
        let reply = self
            .run_checked(spec, &call.0)
            .unwrap_or_else(|error| error);
        if errors::is_from_limit(&reply) {
            self.limit_error = Some(reply.clone());
        }
        reply
    }

    fn run_checked(&mut self, spec: &CommandSpec, call: &[Bytes]) -> CommandResult {
        self.check_call(spec, call)?;
        let reply = match spec.body {
            Body::Function(run) => {
                let reply = run(self, &call[1..])?;
                if self.has_seen_import.take() && spec.access == Access::Write {
                    self.take_over_from_import(spec, call);
                }
                if spec.access == Access::Write {
                    self.note_first_write(spec, call);
                }
                reply
            }
            Body::Script => scripts::eval(self, &call[1..], spec.access)?,
        };
        self.work
            .count(reply.item_count() * work_limit::MEMBER_STEPS + reply.approx_bytes() / 64);
        // commands that write check the size of their replies first
        Ok(match spec.access {
            Access::Read => reply.within_size_limit(),
            Access::Write => reply,
        })
    }

    /// Runs a command that only reads.
    pub fn read(&mut self, call: &Call) -> Reply {
        let reply = self.run(call);
        debug_assert!(
            self.effects.is_empty(),
            "a command that reads has no effects"
        );
        reply
    }

    /// Runs a command, and returns its reply only if the command changes nothing and sends no
    /// notification. That is true of most touches of a long-lived session.
    pub fn run_if_unchanged(&mut self, call: &Call) -> Option<Reply> {
        let reply = self.run(call);
        // these replies mean that the key is live; after others, it must be looked up
        let is_live = matches!(reply, Reply::Int(1) | Reply::Value(_));
        let is_unchanged = self.effects.is_empty()
            && (is_live || call.0.get(1).is_some_and(|raw| self.live(raw).is_some()));
        is_unchanged.then_some(reply)
    }

    /// Whether this key holds a live session.
    pub fn is_session(&self, raw: &[u8]) -> bool {
        self.live(raw)
            .is_some_and(|entry| self.overlay.sessions().is_session(&entry))
    }

    fn check_call(&self, spec: &CommandSpec, call: &[Bytes]) -> Result<(), Reply> {
        let keys = spec.keys_of(call);
        if let Some(keys) = &keys {
            self.work
                .charge(call_steps(spec.access, call.len(), keys.len()))?;
            self.check_keys(keys)?;
        }
        // the node appends `NAME_ORIGIN` after the client's last write, and it stores nothing
        let is_write = spec.access == Access::Write && spec.name != NAME_ORIGIN.name;
        if is_write {
            check_written_bytes(self)?;
        }
        let is_full = || {
            self.is_out_of_memory(keys.as_deref().unwrap_or_default())
                && !self.saves_without_growth(spec, call)
        };
        if spec.deny_oom && (is_full() || self.writes_to_starved_cache(spec, call)) {
            return Err(errors::out_of_memory());
        }
        Ok(())
    }

    /// Whether the command replaces a string, or fields of a session, by what needs no more memory.
    ///
    /// Redis refuses that when it is full. But most session stores save at every request, so users who are
    /// signed in would lose their sessions too.
    fn saves_without_growth(&self, spec: &CommandSpec, call: &[Bytes]) -> bool {
        let (raw, value) = match (spec.name, call) {
            ("set", [_, raw, value, ..]) | ("setex" | "psetex", [_, raw, _, value]) => (raw, value),
            ("hset" | "hmset", [_, raw, pairs @ ..]) => {
                return sets_fields_without_growth(self, raw, pairs);
            }
            _ => return false,
        };
        let Ok(Some(old)) = self.string(raw) else {
            return false;
        };
        // a value that names a user also needs room for the metadata of a session
        let new = self.entry_after_write(raw, Some(&old), value, old.deadline());
        let key = self.key(raw);
        new.memory_cost_under(&key) <= old.memory_cost_under(&key)
    }

    /// Checks that the client may access these keys.
    fn check_keys(&self, keys: &[&Bytes]) -> Result<(), Reply> {
        self.scope.check_access(keys)?;
        if keys.iter().any(|raw| raw.len() > REDIS_KEY_BYTES_MAX) {
            return Err(errors::key_too_long());
        }
        Ok(())
    }
}

/// Checks that a transaction or a script may write once more. A pipeline ends its step earlier.
fn check_written_bytes(txn: &Txn<'_, '_>) -> Result<(), Reply> {
    if txn.effects.bytes() > ATOMIC_WRITE_BYTES_MAX && !may_write_bulk(txn) {
        return Err(errors::too_much_written());
    }
    Ok(())
}

/// Steps of a command, by its number of arguments and keys.
fn call_steps(access: Access, arguments: usize, keys: usize) -> usize {
    let steps_per_key = match access {
        Access::Read => KEY_STEPS,
        Access::Write => WRITE_STEPS,
    };
    arguments * ARGUMENT_STEPS + keys * steps_per_key
}
