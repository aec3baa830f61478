//! Kit: starts the processes of `tests/it`, `tests/slow`, `tests/manual` and the benches.
//!
//! Each of these programs includes it as a module. Unlike a crate, a module learns from Cargo where
//! the binary is.

// each program uses only a part of it
#![allow(dead_code)]

pub mod cluster;
pub mod node;
pub mod ports;
pub mod process;
pub mod redis_server;
pub mod resp;
pub mod wait;
