//! RPC: the requests that nodes send each other.
//!
//! `routes` lists them, and `messages` and `raft_messages` have their types. `network` is what
//! openraft uses to contact other nodes, with a `client` for each. `server` answers all requests,
//! `access` decides which keys may connect or join, and `body` reads requests within limits.
//! `status` tells how a node is. `elections` and `heartbeat` answer in time on slow disks.
//! `read_quorum` spares a read the heartbeats. `rivals` avoids split votes between regions.
//! `relay` asks a learner through the leader. `snapshot_failures` remembers why a snapshot did not arrive.
//! `round_trip` measures how far away the other nodes are. Followers get entries through
//! `pipeline`, and `append_order` keeps their order there. `commit_limit` hides
//! commits that a follower lacks. `questions` carries what the modules
//! above the log ask other nodes, and `streams` their connections.

pub(crate) mod access;
mod append_order;
pub(crate) mod body;
mod client;
mod commit_limit;
mod elections;
mod heartbeat;
pub mod messages;
pub(crate) mod network;
mod pipeline;
pub(crate) mod questions;
pub(crate) mod raft_messages;
pub(crate) mod read_quorum;
pub(crate) mod relay;
pub(crate) mod rivals;
pub(crate) mod round_trip;
pub mod routes;
pub(crate) mod server;
pub(crate) mod snapshot_failures;
pub(crate) mod status;
mod streams;
