//! Format: what the cluster writes to its log, to snapshots and between its nodes.
//!
//! All nodes write the format that the log names, so that this release and the last one can form one
//! cluster. A program reads all formats from [`OLDEST`] to [`NEWEST`], and serves [`PREVIOUS`] and [`NEWEST`].
//! `raft` raises the number when every node can read the newest format.

use std::io;

use serde::{Deserialize, Serialize};

/// The oldest format that this program reads.
pub const OLDEST: u32 = 1;
/// The format of the last release. A node serves it until the upgrade is complete, and converts older data first.
pub const PREVIOUS: u32 = 15;
/// The format that this program writes once the upgrade is complete. Whatever the last release cannot read waits for it.
/// Once it is released, the next such change needs the next number and a new version in `Cargo.toml`.
pub const NEWEST: u32 = 16;

/// Why a change that older programs cannot read is refused, and what to do.
pub const UPGRADE_NEEDED: &str = "not available until every node runs the new version\nhint: `sojourn cluster status` \
                                  shows which nodes do not; then `sojourn cluster upgrade` completes the upgrade";

/// The format that a cluster writes. It is stored under `Key::setting("format")`.
///
/// Never add a field: older programs must be able to read which version they lack.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterFormat {
    pub number: u32,
    /// The version of the program that raised the number; empty for [`OLDEST`].
    pub version: String,
}

impl ClusterFormat {
    /// Whether the upgrade is complete, so that a node may write what the last release cannot read.
    pub fn is_upgraded(&self) -> bool {
        self.number >= NEWEST
    }
}

/// The format of a log that names none.
impl Default for ClusterFormat {
    fn default() -> Self {
        Self {
            number: OLDEST,
            version: String::new(),
        }
    }
}

/// Checks that a program that reads formats up to `newest` can read what a cluster writes in format
/// `number`.
///
/// # Errors
/// `Unsupported`. The message names the version of the program that introduced the format.
pub fn check_readable(number: u32, version: &str, newest: u32) -> io::Result<()> {
    if number <= newest {
        return Ok(());
    }
    let why = format!(
        "the cluster writes format {number}, which Sojourn {version} introduced, but this program reads only up to \
         format {newest}\nhint: start version {version} or newer"
    );
    Err(io::Error::new(io::ErrorKind::Unsupported, why))
}

#[cfg(test)]
mod tests;
