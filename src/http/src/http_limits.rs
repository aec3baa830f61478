//! The connection limits and timeouts of an HTTP listener.

use std::time::Duration;

use sojourn_base::{limits, listen};

/// The limits of one listener.
#[derive(Debug, Clone, Copy)]
pub struct HttpLimits {
    pub connections_max: usize,
    pub connections_per_address_max: usize,
    pub handshake_timeout: Duration,
    pub head_timeout: Duration,
    pub idle_timeout: Duration,
    /// How long a client may take to read a part of its response.
    pub stall_timeout: Duration,
    pub drain_timeout: Duration,
}

impl Default for HttpLimits {
    fn default() -> Self {
        Self {
            connections_max: listen::connections_within_open_files(limits::CONNECTIONS_MAX),
            connections_per_address_max: limits::CONNECTIONS_PER_ADDRESS_MAX,
            handshake_timeout: limits::TLS_HANDSHAKE_TIMEOUT,
            head_timeout: limits::HEADER_READ_TIMEOUT,
            idle_timeout: limits::KEEP_ALIVE_TIMEOUT,
            stall_timeout: limits::STALL_TIMEOUT,
            drain_timeout: limits::DRAIN_TIMEOUT,
        }
    }
}
