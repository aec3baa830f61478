//! Commands: what a client sent together, as one `Op`.
//!
//! The leader runs them in one step, as far as the limits of a step allow (`step`).

use serde::{Deserialize, Serialize};
use sojourn_base::limits::REDIS_REQUEST_BYTES_MAX;

use super::call::Call;
use super::command_table::{Body, KeySpec};
use super::reply::Reply;
use super::scope::Scope;
use super::watch::WatchedKey;

/// Commands with more arguments hardly ever fit into an ordinary step.
const BULK_WORDS_MIN: usize = 100_000;
/// Commands with more arguments may not fit.
const MANY_WORDS_MIN: usize = 20_000;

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

    /// Whether they are so large that the leader begins with a long step.
    pub fn is_bulk(&self) -> bool {
        self.word_count() > BULK_WORDS_MIN || self.approx_bytes() > REDIS_REQUEST_BYTES_MAX
    }

    /// Whether they may change so many keys that this takes seconds.
    pub fn may_take_long(&self) -> bool {
        let mut specs = self.calls.iter().filter_map(Call::spec);
        specs.any(|spec| matches!(spec.body, Body::Script) || spec.keys == KeySpec::Any)
            || self.word_count() > MANY_WORDS_MIN
            || self.is_bulk()
    }

    pub fn word_count(&self) -> usize {
        self.calls.iter().map(|call| call.0.len()).sum()
    }
}
