//! Redis commands: what each command does, as a function of the stored entries and the time.
//!
//! # How a command runs
//! 1. A client's command is a [`Call`]: a name with arguments, as it was sent. `command_table` lists
//!    each command with its arity, its keys and its function.
//! 2. Those that a client sent together are [`Commands`], with its [`Scope`]: what the client may
//!    access. Only the leader runs commands that write (`step`), and only their effects enter the
//!    log. `bulk` has the limits of the largest steps. Any node runs commands that read (`reader`).
//! 3. `run` checks a call, and calls its function, which is in the file of its type: `strings`,
//!    `bitfield`, `hash`, `list`, `set`, `sorted_set`, `stream_read`, `stream_write`, `keys`, `scan`, `scripts`,
//!    `user_sessions`. `absent` explains the commands that are left out.
//! 4. The function reads and writes through a [`Txn`], the entries as one app sees them. `sessions`
//!    and `hash_sessions` have the rules for entries that are sessions, `imports` those for imported ones, `expiry` those for
//!    expired ones, `cache_writes` and `old_values` those for cached ones, `value_size` those for long values, and `effects` collects
//!    what is written.
//!
//! Commands on hashes, lists, sets and sorted sets read them through `members`, and change them through
//! `collection` or `list`. Small ones are rewritten whole, `large` ones change by member, and
//! `collection_write` stores both. A `stream` always changes by entry.
//!
//! The semantics are those of Redis 7.0, except for sessions.
//!
//! `EVAL` is a command that calls others. Therefore `scripts`, `call` and `command_table` import each
//! other.

mod absent;
mod bitfield;
mod blocking;
mod blocking_call;
mod bulk;
mod cache_writes;
mod call;
mod collection;
mod collection_scan;
mod collection_write;
mod command_table;
mod commands;
mod decoded;
mod effects;
mod expiry;
mod glob;
mod hash;
mod hash_sessions;
mod imports;
mod keys;
mod large;
mod late_saves;
mod list;
mod listing;
mod members;
mod messages;
mod name_table;
mod number;
mod old_values;
mod reader;
mod receiver_counter;
mod repeated_scripts;
mod reply;
mod rng;
mod run;
mod scan;
pub(super) mod scope;
mod scripts;
mod sessions;
mod set;
mod set_combine;
mod sorted_keys;
mod sorted_set;
mod sorted_set_combine;
mod sorted_set_range;
mod sql_sessions;
mod step;
mod stream;
mod stream_id;
mod stream_read;
mod stream_write;
mod strings;
mod txn;
mod user_sessions;
mod value_size;
mod watch;
mod work_limit;

pub use absent::unknown_command;
pub use blocking_call::BlockingCall;
pub use call::Call;
pub use command_table::{
    Access, CommandSpec, FLUSH_KEYS, FORGET_DELETIONS, IMPORT_STREAM, KeySpec, NAME_AWAITED_KEY,
    NAME_ORIGIN, REMOVE_OUTDATED, RunsOn, accepts_arity, all_commands, find_command,
};
pub use commands::{Commands, Refusal};
pub use glob::Glob;
pub use keys::check_flush_mode;
pub use members::{MemberArguments, member_arguments};
pub use name_table::NameTable;
pub use number::{format_double, parse_float, parse_int};
pub use reader::CommandReader;
pub use receiver_counter::ReceiverCounter;
pub use repeated_scripts::replace_repeated_scripts;
pub use reply::{CommandResult, Reply, errors};
pub use scan::DatabaseStats;
pub use scope::{AppScope, DATABASES, IMPORT_APP_NAME, Scope, parse_select};
#[cfg(test)]
pub(crate) use scripts::{COMPILATIONS, SANDBOXES_CREATED};
pub use scripts::{is_script_stop, sha1_hex};
pub(crate) use step::run_commands;
pub use stream::{Stream, StreamEntry, pack_stream_entry};
pub use stream_id::StreamId;
pub use txn::{KeyState, Txn};
pub use watch::WatchedKey;
pub use work_limit::WorkLimit;
