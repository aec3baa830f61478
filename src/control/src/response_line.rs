//! Response line: one line of what a node writes to the control socket.

use serde::{Deserialize, Serialize};

use super::failure::ControlFailure;
use super::protocol::ControlResponse;

/// One line of a response. The last one is `Done` or `Failed`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ResponseLine {
    /// A heartbeat.
    Working,
    /// Progress of the request.
    Progress { done: u64, total: u64 },
    /// This many raw bytes follow after the line, then another line.
    File { bytes: u64 },
    /// The result.
    Done(Box<ControlResponse>),
    /// Why the request failed.
    Failed(ControlFailure),
}
