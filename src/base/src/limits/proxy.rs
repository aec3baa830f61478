//! Proxy limits: the built-in reverse proxy.
//!
//! Bodies are streamed, so their size has no limit.

use std::time::Duration;

/// Time to resolve an upstream and connect to it, with TLS. It allows for two lost SYN packets.
pub const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);
/// Time from the end of a request to the head of its response. Exports and long polls take minutes.
pub const RESPONSE_TIMEOUT: Duration = Duration::from_secs(300);
/// Most open requests for one app, so that a slow upstream leaves room for the others.
pub const REQUESTS_PER_APP_MAX: usize = 1_000;
/// The share of a node's connection limit that the requests for all apps may use. The rest keeps
/// sign-in working.
pub const CONNECTIONS_SHARE_PERCENT: usize = 50;
/// How often an open WebSocket or streamed response is checked again, and so how long it can
/// outlive a sign-out.
pub const RECHECK_INTERVAL: Duration = Duration::from_secs(30);
