//! Distance: real processes on slow, thin and lossy links, and at changing addresses.
//!
//! `learners`, `voters` and `sites` run on a simulated `network`, which `tests/links` chooses. `guide`
//! and `firewalls` add real NAT.
//! Times are printed; only a download's rate and the delay of a revocation are asserted.

mod addresses;
mod bad_links;
mod cluster;
mod disks;
mod firewalls;
mod guide;
mod learners;
mod lookups;
mod network;
mod sites;
mod user;
mod voters;

pub use cluster::STEADY_LEADER;
pub use network::new_setup;
