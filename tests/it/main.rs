//! Integration tests: real nodes on free ports, tested through their public interfaces with a clock
//! that tests control.
//!
//! Each folder tests one subject. Slow tests are in `tests/slow`, unless they share their file's helpers with quick
//! ones. Those are ignored, and the reason names the script that runs them: `#[ignore = "is slow (.ci/run)"]`.

#[path = "../support/fixtures/mod.rs"]
mod fixtures;
#[path = "../support/harness/mod.rs"]
mod harness;
#[path = "../support/kit/mod.rs"]
mod kit;

mod accounts;
mod activity;
mod admin;
mod agents;
mod backend;
mod bad_input;
mod cluster;
mod device_flow;
mod forms;
mod forward_auth;
mod keys;
mod languages;
mod ldap;
mod machines;
mod openid;
mod pages;
mod people;
mod process;
mod proxy;
mod redis;
mod rights;
mod sessions;
mod settings;
mod webhooks;
