//! Process: quick tests of the compiled program, run as one or several processes.
//!
//! - One node: `stop` and `kills` end it; `commands`, `credentials`, `first_admin` and `init` use the command line;
//!   `audit` reads the security log, and `activity` the audit log; `backups` and `private` check its files.
//! - Clusters: `founder` and `cluster` form them, and `rotation` changes their secret.
//! - `last_release`: the requests that its command line sends.
//! - `dev`: the development server, and what separates it from production.

mod activity;
mod audit;
mod backups;
mod clients;
pub mod cluster;
mod commands;
mod credentials;
mod dev;
mod doctor;
mod first_admin;
mod founder;
mod hints;
mod hosting;
mod init;
mod kills;
mod last_release;
mod machines;
mod output;
mod paused;
mod private;
mod readiness;
mod rotation;
mod secret_files;
mod status;
mod stop;
