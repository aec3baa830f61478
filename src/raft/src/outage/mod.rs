//! Outage: for the allowed time, a node without a leader decides as at its last contact.
//!
//! `rule` is the pure decision, `file` carries it over a restart, and `job` keeps both up to date.
//! Fresh reads use none of this.

pub(super) mod file;
pub(super) mod job;
pub(super) mod rule;
