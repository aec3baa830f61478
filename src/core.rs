//! Core: all modules below the pages and the command line.
//!
//! This is a crate of its own so that a change in a page does not compile it again. `lib.rs` has
//! the map of all modules, and passes these on.

pub mod clock;
pub mod config;
pub mod control;
pub mod decide;
pub mod error;
pub mod fault_injection;
pub mod hex;
pub mod identity;
pub mod keyspace;
pub mod limits;
pub mod listen;
pub mod logging;
pub mod raft;
pub mod random;
pub mod replicated_log;
pub mod resp;
pub mod state;
pub mod text;
