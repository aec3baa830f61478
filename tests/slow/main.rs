//! Slow tests: clusters of processes under faults, the data of each release, browsers, proxies and real clients.
//!
//! Only `cargo test --test slow` compiles them. Most are also ignored, and the reason names the script that runs
//! them: `#[ignore = "needs Chromium (.ci/run)"]`. A subject has the same folder here as in `tests/it`.

#[path = "../support/fixtures/mod.rs"]
mod fixtures;
#[path = "../support/harness/mod.rs"]
mod harness;
#[path = "../support/kit/mod.rs"]
mod kit;

mod accounts;
mod browser;
mod certificates;
mod clients;
mod distance;
mod formats;
mod history;
mod hostile;
mod ldap;
mod openid;
mod process;
mod proxy;
mod redis;
