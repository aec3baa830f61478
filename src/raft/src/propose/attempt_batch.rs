//! Attempt batch: Ops that this node has sent or proposed together, and when it may repeat them.
//!
//! An attempt names a term. A leader appends it in that term or never, and with a receipt. The terms
//! of a log never decrease. So once this node has applied an entry of a later term, an attempt
//! without a receipt has had no effect and never will, and its Op goes to the new leader.
//!
//! To know of a later term is not enough: the new leader may still commit entries of the old one.

use std::sync::Arc;

use sojourn_base::error::Error;
use sojourn_base::fault_injection::{self, Fault};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::open_attempts::Attempt;
use super::pending_op::{LONG_SUBMIT_TIMEOUT, PendingOp, stopped_error};
use crate::context::RaftContext;
use crate::receipt::AttemptId;
use crate::rpc::messages::BatchLabel;

/// When this is dropped, the callers that still wait get "outcome unknown".
pub struct AttemptBatch {
    context: Arc<RaftContext>,
    /// Takes the Ops for the next leader.
    forwards: mpsc::WeakSender<PendingOp>,
    label: BatchLabel,
}

impl AttemptBatch {
    /// Creates an empty batch for the leader of `term`.
    pub fn new(
        context: &Arc<RaftContext>,
        forwards: &mpsc::WeakSender<PendingOp>,
        term: u64,
    ) -> Self {
        let batch = context.open_attempts.new_batch_id();
        Self {
            context: context.clone(),
            forwards: forwards.clone(),
            label: BatchLabel { batch, term },
        }
    }

    pub fn label(&self) -> BatchLabel {
        self.label
    }

    pub fn attempt_id(&self, position: usize) -> AttemptId {
        let batch = self.label.batch;
        AttemptId { batch, position }
    }

    /// Begins to wait for the receipts of these attempts.
    pub fn open(&self, attempts: impl IntoIterator<Item = Attempt>) {
        let open_attempts = &self.context.open_attempts;
        open_attempts.insert(self.label.batch, attempts);
    }

    /// Takes the Op at this position, unless its attempt is resolved.
    pub fn take(&self, position: usize) -> Option<PendingOp> {
        self.context.open_attempts.take(self.attempt_id(position))
    }

    /// Takes the Ops of all open attempts.
    pub fn take_all(&self) -> Vec<PendingOp> {
        self.take_if(|_| true)
    }

    /// Waits for the leader's response. Cancels the request and returns `None` if the term ends
    /// first, and the log has resolved all attempts.
    pub async fn wait_for_response<T>(&self, response: impl Future<Output = T>) -> Option<T> {
        let is_resolved = async {
            self.retry_after_term().await;
            self.is_resolved()
        };
        tokio::select! {
            biased;
            true = is_resolved => None,
            response = response => Some(response),
        }
    }

    /// Lets the log resolve the attempts that are still open, because no leader will.
    pub fn leave_to_log(self) {
        if fault_injection::is_injected(Fault::RetryUnknown) {
            return self.retry(self.take_all());
        }
        for pending in self.take_if(|attempt| !attempt.is_traceable) {
            pending.fail(Error::OutcomeUnknown);
        }
        if !self.is_resolved() {
            let limit = LONG_SUBMIT_TIMEOUT * self.context.tuning.write_timeout_factor;
            tokio::spawn(async move { timeout(limit, self.retry_after_term()).await });
        }
    }

    async fn retry_after_term(&self) {
        if self.context.wait_for_later_term(self.label.term).await {
            self.retry(self.take_if(|attempt| attempt.is_traceable));
        }
    }

    fn retry(&self, ops: Vec<PendingOp>) {
        let forwards = self.forwards.upgrade();
        // a caller that was told "outcome unknown" may have sent a newer write since
        for mut pending in ops.into_iter().filter(PendingOp::is_awaited) {
            pending.restart_wait(self.context.tuning.write_timeout_factor);
            match &forwards {
                Some(forwards) => pending.enqueue(forwards),
                None => pending.fail(stopped_error()),
            }
        }
    }

    fn take_if(&self, condition: impl Fn(&Attempt) -> bool) -> Vec<PendingOp> {
        let open_attempts = &self.context.open_attempts;
        open_attempts.take_if(self.label.batch, condition)
    }

    fn is_resolved(&self) -> bool {
        self.context.open_attempts.is_resolved(self.label.batch)
    }
}

impl Drop for AttemptBatch {
    fn drop(&mut self) {
        self.context.open_attempts.remove(self.label.batch);
    }
}
