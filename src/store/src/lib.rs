//! The replicated state, and the decisions that change it.
//!
//! It uses only `sojourn-base`. `sojourn-raft` implements the log that feeds it.
//!
//! | module | job | may use |
//! |---|---|---|
//! | [`jobs`] | runs and supervises the periodic work of all crates | `replicated_log`, `state` |
//! | [`replicated_log`] | the interface through which services submit an `Op` | `decide`, `state` |
//! | [`decide`] | turns an `Op` into a `Change`; only the leader runs it | `state`, `session_formats` |
//! | [`state`] | entries in memory and accounts in SQLite; every node applies each `Change` | `migrate`, `session_formats` |
//! | [`migrate`] | reads the bytes that only earlier releases have written | `state` |
//! | [`session_formats`] | reads the values that session libraries write | |

pub mod decide;
pub mod jobs;
pub mod migrate;
pub mod replicated_log;
pub mod session_formats;
pub mod state;
