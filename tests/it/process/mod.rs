//! Process: tests of the compiled program, run as one or several processes.
//!
//! - One node: `stop` and `kills` end it; `commands`, `credentials`, `first_admin`, `init` and
//!   `import_redis` use the command line; `audit` reads the security log, and `activity` the
//!   audit log; `backups`, `damage` and
//!   `private` check its files, and `read_only_root` that it writes no others.
//! - Clusters: `founder`, `cluster` and `growing` change the membership, `rotation` the secret;
//!   `partitions`, `disk`, `files` and `flood` inject faults; `rolling` restarts nodes behind nginx,
//!   and `mixed` upgrades them.
//! - `old_data`: signals while a node waits for its upgrade, or converts the data.
//! - `last_release`: the requests that its command line sends.
//! - `dev`: the development server, and what separates it from production.
//! - `alerts`: what Prometheus learns of each problem.
//! - `one_server`: the guide to automatic HTTPS, with Pebble and Chromium.
//! - `proxies`: forward-auth with real proxies and services.
//! - Shared parts: `clients`, `load`, `observer`, `seeded_rng`, `site`.

mod activity;
mod alerts;
mod audit;
mod backups;
mod clients;
pub mod cluster;
mod commands;
mod credentials;
mod damage;
mod dev;
pub mod disk;
mod doctor;
mod downgrade;
mod failover;
mod files;
mod first_admin;
mod flood;
mod founder;
mod growing;
mod hints;
mod hosting;
pub mod import_redis;
mod init;
mod kills;
mod last_release;
mod load;
mod machines;
mod mixed;
mod observer;
mod old_data;
pub mod one_server;
mod output;
mod partitions;
mod paused;
mod private;
mod proxies;
mod read_only_root;
mod readiness;
mod rolling;
mod rotation;
mod secret_files;
pub mod seeded_rng;
mod service;
pub mod site;
mod slow_disks;
mod status;
mod stop;

pub use seeded_rng::SeededRng;
