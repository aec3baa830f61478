//! Connector: a Redis port on the app's machine, which keeps the app connected while nodes fail.
//!
//! The invariant: a client gets the replies that one unbroken connection could have given it, or its
//! connection closes. No write runs twice.
//!
//! # The path of a command
//! 1. `server` accepts a client, and `relay` reads its bytes.
//! 2. `nodes` has chosen a node among those to which `dial` keeps a `link`: one TLS connection to the
//!    cluster port (`token`, `tls`), with a `channel` for each client (`frames`).
//! 3. The node runs the commands as for a direct client. After the replies it sends a checkpoint, which
//!    says how much of the input they answer.
//! 4. `backlog` keeps the input until then, and holds the replies back. So when a node fails, `relay`
//!    can send exactly the unanswered commands to the next one. If the client has left by then, `fence`
//!    makes sure that the failed node does not run them later.
//!
//! # Decisions
//! - **The connector does not parse the Redis protocol.** Only nodes know commands, so an old connector
//!   works with commands that did not exist when it was built, and with the same limits and errors.
//! - **A write is known by its position in a lane,** a stream of bytes that serves one client after
//!   another. The leader records each lane's last write (`decide::lanes` in `store`), as in the client
//!   sessions of Raft (Ongaro, "Consensus: Bridging Theory and Practice", section 6.3).
//! - **A node writes only when the connector has all earlier replies.** So only the first unanswered
//!   command can have run, and no read is repeated after a later write. This costs a pipeline a round
//!   trip before each batch of writes.
//! - **A subscriber's checkpoint has the position of its messages.** Nodes keep the recent ones, so the next
//!   node continues from there, or closes the connection.
//! - **All clients share one connection to a node.** A client that connects for each request costs no
//!   handshake, and the heartbeat tests the very connection that the commands use.
//! - **It has no rights of its own.** Each client authenticates at each node with its app's password.

mod backlog;
pub mod channel;
pub mod check;
mod dial;
mod fence;
pub mod frames;
mod last_commands;
pub mod link;
mod nodes;
mod relay;
mod server;
pub mod tls;
pub mod token;

pub use server::{ConnectorSettings, serve};
