//! Integration tests: real nodes on free ports, tested through their public interfaces with a clock
//! that tests control.
//!
//! Each folder tests one subject. Most tests need only Rust. A test that needs more is ignored,
//! and its reason names the script that runs it: `#[ignore = "needs Chromium (.ci/run)"]`.

mod accounts;
mod activity;
mod admin;
mod agents;
mod backend;
mod bad_input;
mod browser;
mod certificates;
mod clients;
mod cluster;
mod device_flow;
mod distance;
mod formats;
mod forms;
mod forward_auth;
mod harness;
mod history;
mod hostile;
mod keys;
#[path = "../support/kit/mod.rs"]
mod kit;
mod languages;
mod ldap;
mod machines;
mod openid;
mod pages;
mod people;
mod process;
mod program;
mod proxy;
mod redis;
mod rights;
mod sessions;
mod settings;
mod webhooks;
