//! The replicated state, and the Raft log that feeds it. It uses only `sojourn-base`.
//!
//! | module | job | may use |
//! |---|---|---|
//! | [`raft`] | implements the log with openraft and redb | all below |
//! | [`jobs`] | runs and supervises the periodic work of all crates | `replicated_log`, `state` |
//! | [`replicated_log`] | the interface through which services submit an `Op` | `decide`, `state` |
//! | [`decide`] | turns an `Op` into a `Change`; only the leader runs it | `state` |
//! | [`state`] | entries in memory and accounts in SQLite; every node applies each `Change` | |

pub mod decide;
pub mod jobs;
pub mod raft;
pub mod replicated_log;
pub mod state;
