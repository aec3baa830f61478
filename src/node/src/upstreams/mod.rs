//! Upstreams: what a node does to steer the built-in proxy.
//!
//! `probes` finds the healthy instances of each app, `preflight` tries those of a planned deploy, and
//! `promotion` keeps the services of an edge site closed to other apps. `status` reports the results.

pub mod preflight;
pub(crate) mod probes;
pub(crate) mod promotion;
