//! Process: the compiled program under faults, beside other programs, and as a service.
//!
//! - `cluster` and `growing` change the membership. `partitions`, `disk`, `slow_disks`, `files`, `damage` and `flood`
//!   inject faults. `rolling` restarts nodes behind nginx, `mixed` upgrades them, and `downgrade` goes back.
//! - `old_data` sends signals while a node converts its data, and `alerts` asks what Prometheus learns of each problem.
//! - `import_redis` moves keys from a real Redis server, and `proxies` has forward auth with real proxies.
//! - `one_server` follows the guide to automatic HTTPS. `service` and `read_only_root` try the packages' setups.
//! - Shared parts: `load` and `site`.

mod alerts;
pub mod cluster;
mod damage;
pub mod disk;
mod downgrade;
mod failover;
mod files;
mod flood;
mod growing;
pub mod import_redis;
mod load;
mod mixed;
mod old_data;
pub mod one_server;
mod partitions;
mod proxies;
mod read_only_root;
mod rolling;
mod service;
pub mod site;
mod slow_disks;
