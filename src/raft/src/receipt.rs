//! Receipt: says in the log which attempt of an Op has caused a Change, and with which outcome.
//!
//! Only the node that waits for the attempt reads it (`propose::open_attempts`). Receipts are not
//! part of the state, so snapshots and backups have none.

use serde::{Deserialize, Serialize};
use sojourn_store::decide::{Outcome, Reply};
use sojourn_store::state::codec;

/// A larger outcome is left out of its receipt, because every node would write it to its disk.
const OUTCOME_BYTES_MAX: usize = 1 << 20;

/// Identifies one attempt to carry out an Op.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AttemptId {
    /// Identifies the Ops that a node has sent or proposed together.
    pub batch: u64,
    /// The Op's position among them.
    pub position: usize,
}

#[derive(PartialEq, Eq, Serialize, Deserialize)]
pub struct Receipt {
    pub attempt: AttemptId,
    /// The position of the attempt's Change in the record.
    pub change: usize,
    /// Encoded, so that other nodes only copy it.
    #[serde(with = "serde_bytes")]
    outcome: Option<Box<[u8]>>,
}

impl Receipt {
    /// The receipt for an Op that another node has forwarded.
    pub fn new(attempt: AttemptId, change: usize, outcome: &Outcome) -> Self {
        let is_too_large = matches!(outcome, Outcome::Replies(replies)
            if replies.iter().map(Reply::approx_encoded_bytes).sum::<usize>() > OUTCOME_BYTES_MAX);
        Self {
            attempt,
            change,
            outcome: (!is_too_large).then(|| codec::encode(outcome).as_slice().into()),
        }
    }

    /// The receipt for one of the leader's own Ops, whose outcome it remembers.
    pub fn without_outcome(attempt: AttemptId, change: usize) -> Self {
        Self {
            attempt,
            change,
            outcome: None,
        }
    }

    pub fn outcome(&self) -> Option<Outcome> {
        codec::decode(self.outcome.as_ref()?).ok()
    }

    pub fn approx_bytes(&self) -> usize {
        size_of::<Self>() + self.outcome.as_ref().map_or(0, |outcome| outcome.len())
    }
}
