//! Commands: what a client sent together, as one `Op`.
//!
//! The leader runs them in one step, as far as the limits of a step allow (`step`).

use serde::{Deserialize, Serialize};

use super::call::Call;
use super::reply::Reply;
use super::scope::Scope;
use super::watch::WatchedKey;

/// Commands that run one after another, with no other write between them.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Commands {
    pub scope: Scope,
    pub calls: Vec<Call>,
    pub watched: Vec<WatchedKey>,
    /// Whether this is a transaction: all commands take effect, or none. In a pipeline, commands
    /// beyond the limits of a step are not run and get no reply.
    pub is_atomic: bool,
}

/// Why a transaction has changed nothing.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Refusal {
    /// The position of the command that has met a limit.
    pub at: usize,
    pub error: Reply,
}

impl Commands {
    /// Approximate size of the request.
    pub fn approx_bytes(&self) -> usize {
        let each = |call: &Call| call.0.iter().map(|word| word.len() + 8).sum::<usize>();
        self.calls.iter().map(each).sum::<usize>()
            + self
                .watched
                .iter()
                .map(|watched| watched.raw.len())
                .sum::<usize>()
    }

    pub fn word_count(&self) -> usize {
        self.calls.iter().map(|call| call.0.len()).sum()
    }
}
