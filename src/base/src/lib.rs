//! What all other crates share: errors, limits, configuration, time, logging and listeners.
//!
//! It uses no other crate of Sojourn, and knows neither accounts nor the replicated log. `outbound`
//! has what all connections to other servers share.

pub mod backend_rights;
pub mod clock;
pub mod config;
pub mod error;
pub mod fault_injection;
pub mod hex;
pub mod limits;
pub mod listen;
pub mod locale;
pub mod logging;
pub mod outbound;
pub mod random;
pub mod subprocess;
pub mod tasks;
pub mod text;
pub mod tls_provider;
