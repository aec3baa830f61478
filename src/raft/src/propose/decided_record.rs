//! Decided record: collects the Ops of one log entry, and answers their callers when the entry has
//! its result.

use sojourn_base::clock::Millis;
use sojourn_base::error::Error;
use sojourn_store::decide::{Locks, Op, Outcome};
use sojourn_store::state::{Change, Key, Record};

use super::attempt_batch::AttemptBatch;
use super::open_attempts::Attempt;
use super::pending_op::{IndexedOutcome, PendingOp};
use crate::receipt::Receipt;
use crate::redb_log::approx_change_bytes;
use crate::types::{Applied, Proposal};

/// What became of a proposed record.
pub enum ProposalResult {
    Applied(Applied),
    NotAppended,
    Unknown,
}

/// An Op whose caller the proposer answers itself.
struct DecidedOp {
    pending: PendingOp,
    outcome: Outcome,
    /// The position of its Change in the record, if it has one.
    change: Option<usize>,
}

/// A record while the leader decides its Ops.
pub struct DecidedRecord {
    record: Record,
    receipts: Vec<Receipt>,
    receipt_bytes: usize,
    own_attempts: Vec<Attempt>,
    ops: RecordOps,
}

/// The Ops of a record, until it has its result.
pub struct RecordOps {
    decided: Vec<DecidedOp>,
    /// The leader's own Ops that have receipts. The log answers them, because the next leader can
    /// commit an entry that this one has discarded.
    own_batch: Option<AttemptBatch>,
    /// The locks of each Op.
    pub locks: Vec<Locks>,
    pub change_bytes: usize,
}

impl DecidedRecord {
    /// Creates an empty record. Without `own_batch`, the leader's own Ops get no receipts.
    pub fn new(stamp: Millis, own_batch: Option<AttemptBatch>) -> Self {
        Self {
            record: Record {
                stamp,
                changes: Vec::new(),
            },
            receipts: Vec::new(),
            receipt_bytes: 0,
            own_attempts: Vec::new(),
            ops: RecordOps {
                decided: Vec::new(),
                own_batch,
                locks: Vec::new(),
                change_bytes: 0,
            },
        }
    }

    pub fn is_empty(&self) -> bool {
        self.ops.locks.is_empty()
    }

    pub fn approx_bytes(&self) -> usize {
        self.ops.change_bytes + self.receipt_bytes
    }

    pub fn push(&mut self, pending: PendingOp, locks: Locks, change: Change, outcome: Outcome) {
        pending.count_replies(&outcome);
        self.ops.locks.push(locks);
        if change.is_empty() {
            return self.ops.decided.push(DecidedOp {
                pending,
                outcome,
                change: None,
            });
        }
        let position = self.record.changes.len();
        self.ops.change_bytes += approx_change_bytes(&change);
        self.record.changes.push(change);
        if let Some(batch) = &self.ops.own_batch
            && !pending.is_forwarded()
        {
            let attempt = batch.attempt_id(self.own_attempts.len());
            self.push_receipt(Receipt::without_outcome(attempt, position));
            return self.own_attempts.push(Attempt {
                pending,
                decided: Some(outcome),
                is_traceable: true,
            });
        }
        if let Some(attempt) = pending.forwarded_attempt() {
            self.push_receipt(Receipt::new(attempt, position, &outcome));
        }
        self.ops.decided.push(DecidedOp {
            pending,
            outcome,
            change: Some(position),
        });
    }

    /// Adds a change for which no caller waits.
    pub fn push_without_op(&mut self, change: Change, keys: Vec<Key>) {
        if !change.is_empty() {
            self.ops.locks.push(Locks::Keys(keys));
            self.ops.change_bytes += approx_change_bytes(&change);
            self.record.changes.push(change);
        }
    }

    fn push_receipt(&mut self, receipt: Receipt) {
        self.receipt_bytes += receipt.approx_bytes();
        self.receipts.push(receipt);
    }

    /// Separates what the log gets from those who wait for it.
    pub fn finish(self) -> (Proposal, RecordOps) {
        if let Some(batch) = &self.ops.own_batch {
            batch.open(self.own_attempts);
        }
        let proposal = Proposal {
            record: self.record.into(),
            receipts: self.receipts.into(),
        };
        (proposal, self.ops)
    }
}

impl RecordOps {
    /// Whether apps have sent all Ops of a record without Changes.
    pub fn are_from_apps(&self) -> bool {
        self.decided.iter().all(|op| op.pending.app().is_some())
    }

    /// Whether a caller relies on all earlier records being applied.
    pub fn need_earlier_records(&self) -> bool {
        let mut ops = self.decided.iter().map(|op| op.pending.op());
        ops.any(|op| matches!(op, Op::SettleTime { .. }))
    }

    /// Answers the callers. Returns the Ops that have had no effect, and must be decided again.
    pub fn complete(self, result: &ProposalResult) -> Vec<PendingOp> {
        let mut undecided = Vec::new();
        for op in self.decided {
            match result {
                ProposalResult::Applied(applied) => {
                    let user_outcome = op.change.and_then(|change| applied.user_outcome(change));
                    op.pending.answer(IndexedOutcome {
                        outcome: op.outcome.with_user_answer(user_outcome),
                        index: applied.index,
                    });
                }
                ProposalResult::Unknown if op.change.is_some() => {
                    op.pending.fail(Error::OutcomeUnknown);
                }
                // a caller that was told "outcome unknown" may have sent a newer write since
                ProposalResult::Unknown if !op.pending.is_awaited() => {}
                ProposalResult::Unknown | ProposalResult::NotAppended => undecided.push(op.pending),
            }
        }
        if let Some(batch) = self.own_batch {
            match result {
                // their receipts have answered them
                ProposalResult::Applied(_) => {}
                ProposalResult::NotAppended => undecided.extend(batch.take_all()),
                ProposalResult::Unknown => batch.leave_to_log(),
            }
        }
        undecided
    }
}
