//! Progress: how far an upgrade or a rotation of the secret has come.
//!
//! `sojourn-raft` reports these. They are defined here so that the control protocol does not depend on Raft.

use serde::{Deserialize, Serialize};

/// The format that the cluster writes, and what a newer one waits for. Operators see it as JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpgradeStatus {
    pub format: u32,
    /// The version with which the cluster began to write it; empty if the log does not say.
    pub format_version: String,
    /// The newest format that this node reads.
    pub newest: u32,
    /// The nodes that cannot read `newest`, or do not answer. Empty if the cluster writes it, or
    /// can do so now: for data that is too old to serve, a quorum is enough.
    pub blocked_by: Vec<UpgradeBlock>,
}

/// A node that an upgrade waits for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpgradeBlock {
    pub id: u64,
    /// The address of its cluster port.
    pub address: String,
    pub reason: String,
}

/// The progress of a rotation. Operators see it as JSON.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RotationProgress {
    /// The nodes that it waits for, and their addresses. Empty at the end.
    pub waits_for: Vec<(u64, String)>,
    /// The nodes whose settings contain a secret. They cannot restart until an operator removes it.
    #[serde(rename = "set_on")]
    pub configured_on: Vec<u64>,
}

/// A node in a message: `12 at 10.0.0.12:3001`, or only `12` if it has no cluster port.
pub fn describe_member(id: u64, address: &str) -> String {
    if address.is_empty() {
        id.to_string()
    } else {
        format!("{id} at {address}")
    }
}
