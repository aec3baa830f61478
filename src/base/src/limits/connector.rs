//! Limits of `sojourn connect`, and of what nodes keep for it.

use std::time::Duration;

/// How long commands wait while no node serves. This outlasts an election and a restart.
pub const WAIT_MAX: Duration = Duration::from_secs(30);
/// Clients of one connector, and of all connectors at one node.
pub const CLIENTS_MAX: usize = super::CONNECTIONS_MAX;
/// Connectors at one node. Each is an open file.
pub const LINKS_MAX: usize = 1_000;
pub const LINKS_PER_ADDRESS_MAX: usize = LINKS_MAX / 4;
/// Clients of all connectors that have not authenticated. One address has as many as the Redis port, so it
/// cannot displace those of the others.
pub const UNAUTHENTICATED_CLIENTS_MAX: usize = 4 * super::REDIS_UNAUTHENTICATED_CONNECTIONS_MAX;
/// Bytes of one client that may be in transit, in each direction: 5 MB/s at a round trip of 50 ms.
pub const WINDOW_BYTES: usize = 256 << 10;
/// Unanswered commands that a connector keeps to send them again: the largest transaction, and the next request.
pub const KEPT_INPUT_BYTES_MAX: usize = super::BULK_WIRE_BYTES_MAX + super::REDIS_REQUEST_BYTES_MAX;
/// Bytes of a reply that a connector holds back until the reply is complete. The largest value fits.
pub const HELD_OUTPUT_BYTES_MAX: usize = super::REDIS_REQUEST_BYTES_MAX;
/// Both together, for all clients of a connector.
pub const BUFFER_BYTES_MAX: usize = 256 << 20;

/// How long after the connector's last heartbeat a write may still run.
pub const LEASE_MS: i64 = 10_000;
/// How long the cluster remembers the last write of a lane.
pub const RECORD_MS: i64 = 60_000;
/// How long a write may be repeated. The rest of its record's time allows for nodes whose time is ahead.
pub const REPEAT_MS: i64 = RECORD_MS - LEASE_MS;
/// The replies of one write that are recorded: the largest value, or the pipeline around it.
pub const RECORDED_REPLY_BYTES_MAX: usize = super::REDIS_REQUEST_BYTES_MAX;
/// Records of one app. Beyond this they have only short replies, and beyond twice as much no new lane may write.
pub const APP_RECORD_BYTES_MAX: u64 = 32 << 20;
/// How long a connector may lack a link to a running voter before `status` fails. This outlasts a restart.
pub const MISSING_LINK_MS_MAX: i64 = 60_000;

/// How long nodes keep an app's messages for subscribers that move: as long as these wait for a node.
pub const MESSAGE_MS: i64 = 30_000;
/// The most of them for one app: as much as may wait for a subscriber.
pub const APP_MESSAGE_BYTES_MAX: usize = super::REDIS_SUBSCRIBER_QUEUE_BYTES_MAX;
/// The channels and patterns of a subscriber that can move. They must fit into one frame with its other state.
pub const MOVED_TOPIC_BYTES_MAX: usize = 48 << 10;
