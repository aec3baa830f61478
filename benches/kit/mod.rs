//! Kit: shared code of the benches.
//!
//! A bench runs Sojourn, the peer and the load in separate processes, so that the processor time of
//! each can be measured. Rounds alternate between Sojourn and the peer, and the median round
//! counts. So a machine that is slow for a while affects both.

// each bench uses only some of these modules
#![allow(dead_code)]

pub mod app_sessions;
pub mod bare;
pub mod busy_writers;
pub mod callgrind;
pub mod checks;
pub mod child;
pub mod cluster;
pub mod contender;
pub mod delay;
pub mod etcd;
pub mod example_proxy;
pub mod figures;
pub mod fill;
pub mod host_cookie;
pub mod http2;
pub mod idle;
pub mod load;
pub mod lua;
pub mod node;
pub mod oauth2_proxy;
pub mod outage;
pub mod redis;
pub mod script;
pub mod sentinel;
#[path = "../../tests/support/kit/mod.rs"]
pub mod shared;
pub mod table;
pub mod upstream;
pub mod writes;
pub mod wrk;

/// How many rounds to measure: `ROUNDS`, or `default`.
pub fn rounds(default: usize) -> usize {
    std::env::var("ROUNDS")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(default)
}

/// Whether to measure the row or part with this name.
///
/// `cargo bench --bench failover -- writes` selects the names that contain `writes`. Without
/// such an argument, all are selected.
pub fn is_selected(name: &str) -> bool {
    // cargo adds `--bench`
    let filters: Vec<String> = std::env::args()
        .skip(1)
        .filter(|arg| !arg.starts_with('-'))
        .map(|arg| arg.to_lowercase())
        .collect();
    let name = name.to_lowercase();
    filters.is_empty() || filters.iter().any(|filter| name.contains(filter))
}
