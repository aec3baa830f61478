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
/// Most of these that one IP address may have without a sign-in, so that a stranger cannot take them all.
pub const ANONYMOUS_REQUESTS_PER_ADDRESS_MAX: usize = REQUESTS_PER_APP_MAX / 4;
/// The share of a node's connection limit that the requests for all apps may use. The rest keeps
/// sign-in working.
pub const CONNECTIONS_SHARE_PERCENT: usize = 50;
/// How often an open WebSocket or streamed response is checked again, and so how long it can
/// outlive a sign-out.
pub const RECHECK_INTERVAL: Duration = Duration::from_secs(30);
/// How long an unused connection to an upstream stays open. The proxy must close it first, because a
/// request that meets a closing connection is not repeated. Gunicorn closes after 2 seconds.
pub const IDLE_TIMEOUT: Duration = Duration::from_secs(1);
/// Bytes of a body that wait in each buffer on its way, and most bytes of a response head.
pub const BUFFER_BYTES_MAX: usize = 64 << 10;
/// How long the body of a refused request is read and discarded, so that its client gets the refusal.
pub const DISCARD_TIMEOUT: Duration = Duration::from_secs(1);
