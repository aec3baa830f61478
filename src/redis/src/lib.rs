//! The Redis port: [`resp`] speaks the protocol, and [`keyspace`] runs its commands across the
//! cluster.
//!
//! The leader decides each write in `sojourn-store`. Only `resp` uses `sojourn-identity`, to authenticate apps.

pub mod keyspace;
pub mod resp;
