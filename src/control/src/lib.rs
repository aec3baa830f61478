//! Control: the Unix socket through which commands reach a running node.
//!
//! `sojourn user`, `app`, `session`, `cluster`, `backup` and others are small clients. The node
//! executes them, because only it can write to the replicated log.
//!
//! `recipes` has the settings to paste into an app, which the command line and the admin console share.
//!
//! # A request
//! 1. The command finds `control.sock` in the data directory (`socket_path`) and connects
//!    (`client`).
//! 2. It sends one [`ControlRequest`] as a line of JSON (`requests`).
//! 3. The node checks the Unix user of the peer (`server`) and passes the request to a
//!    [`ControlHandler`], which `node` implements.
//! 4. The node answers with lines of JSON (`protocol`): heartbeats and progress, then the
//!    [`ControlResponse`] or the reason why it failed. The raw bytes of a backup follow the line
//!    that announces them.
//!
//! # Decisions
//! - Access to the data directory is the permission: the socket has mode 0600, and only the node's
//!   own user and root are accepted. Operators need no further password. The price is that commands
//!   run only on a machine with a node.
//! - The protocol has no request that returns a session id or a password hash.
//! - JSON lines cost little here and can be read by people. Unknown fields are ignored, so that
//!   a command and a node understand each other while a package upgrade replaces the last release.
//!   `last_release` translates the requests that only its commands send.

mod app_messages;
mod client;
mod cluster_messages;
mod failure;
mod last_release;
pub mod protocol;
pub mod recipes;
mod requests;
mod response_line;
mod revocations;
mod server;
mod settings_messages;
mod socket_path;
#[cfg(test)]
mod tests;
mod upstream_messages;

use sojourn_base::error::Result;
use sojourn_identity::{EarlierRows, SessionList};
use sojourn_redis::keyspace::export::KeyExport;
use sojourn_store::replicated_log::BoxFuture;
use tokio::sync::watch;

pub use client::{BackupProgress, ControlClient, ControlError, find_owner};
pub use protocol::{
    ActivityRequest, AppRequest, BackupScope, CertificateRequest, ClusterRequest, ControlRequest,
    ControlResponse, GroupRequest, LdapRequest, NodeRequest, SessionRequest, SettingsRequest,
    TokenRequest, UserRequest,
};
pub use server::ControlServer;
pub use socket_path::SOCKET_NAME;

/// Executes the requests of commands.
pub trait ControlHandler: Send + Sync + 'static {
    /// Executes any request except [`NodeRequest::Backup`]. The future is dropped if the command
    /// disconnects.
    ///
    /// # Errors
    /// Any. The operator reads the message unchanged.
    fn handle<'a>(
        &'a self,
        request: ControlRequest,
        caller: &'a mut Caller,
    ) -> BoxFuture<'a, Result<ControlResponse>>;

    /// Writes a consistent copy of the whole state and returns it as an open file, at its
    /// beginning.
    ///
    /// # Errors
    /// `Unavailable` if the scope is the cluster and no leader answers; `Internal`.
    fn backup(
        &self,
        scope: BackupScope,
        uid: u32,
        progress: ProgressSender,
    ) -> BoxFuture<'_, Result<tokio::fs::File>>;
}

/// A command during its connection.
#[derive(Default)]
pub struct Caller {
    /// The Unix user who runs it.
    pub uid: u32,
    /// What is left of a list of sessions, and the request for its next page.
    pub unread_sessions: Option<(SessionRequest, SessionList)>,
    /// What it has sent of a file with accounts.
    pub imported_rows: EarlierRows,
    /// The keys that its export has yet to send.
    pub export: Option<KeyExport>,
}

/// Reports the progress of a backup. Only the latest report is kept, so frequent ones are cheap.
#[derive(Debug, Clone)]
pub struct ProgressSender(watch::Sender<(u64, u64)>);

impl ProgressSender {
    fn channel() -> (Self, watch::Receiver<(u64, u64)>) {
        let (sender, receiver) = watch::channel((0, 0));
        (Self(sender), receiver)
    }

    pub fn report(&self, done: u64, total: u64) {
        self.0.send_replace((done, total));
    }
}
