//! Forwarder: sends the Ops of a follower's callers to the leader, and returns the outcomes.
//!
//! A caller gets its outcome after this node has applied the entry, and therefore reads its own
//! write. If the leader dies, it depends on the moment what happens to an Op:
//! - Before the Op is sent: it waits up to [`LEADER_TIMEOUT`] (2 s) for the next leader. An
//!   election takes about 0.5 s, so the next leader normally carries the Op out. If there is none
//!   in time, nothing was done: the caller gets `Unavailable`, a Redis client `-TRYAGAIN`.
//! - After it is sent, before the answer: the leader may have appended it. Either this node applies
//!   its receipt, or it sends the Op to the next leader (`attempt_batch`).
//! - After the answer: it is done. The caller gets the outcome once the next leader lets this node
//!   apply the entry.
//!
//! The caller gets `OutcomeUnknown`, and a Redis client `-ERR outcome unknown`, after 5 s in all, or longer
//! for bulk work. It gets the same if the answer is lost and the log cannot replace it: this node has
//! installed a snapshot, or the outcome is too large for a receipt.
//!
//! An Op that the leader has certainly not appended, for example because it no longer leads, is
//! sent again.

use std::borrow::Cow;
use std::sync::Arc;
use std::time::Duration;

use sojourn_base::error::Error;
use sojourn_store::state::codec;
use sojourn_store::state::format::UPGRADE_NEEDED;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::{Instant, timeout, timeout_at};

use super::attempt_batch::AttemptBatch;
use super::open_attempts::Attempt;
use super::pending_op::{
    IndexedOutcome, LEADER_TIMEOUT, PendingOp, PendingOpSender, QUEUE_MAX, stopped_error,
    upgrade_needed_error,
};
use crate::context::{Leader, RaftContext, no_leader_error};
use crate::hand_off::hand_off_if_long;
use crate::rpc::messages::{ForwardRequest, ForwardedOpResult};
use crate::rpc::routes;
use crate::transport::connection::{CallError, PeerConnection};
use crate::transport::pool::Priority;

/// How many Ops one request carries.
const REQUEST_OPS_MAX: usize = 512;
/// About how many bytes of Ops one request carries.
const REQUEST_BYTES: usize = 16 << 20;
/// While so many Ops are in flight, new ones wait and share the next request. So the few workers of an
/// app do not wait for each other, and many clients still fill large requests. After `TURN_TIMEOUT`,
/// the next request is sent anyway: later Ops need not wait for a slow one.
const OPS_IN_FLIGHT: usize = 4;
const TURN_TIMEOUT: Duration = Duration::from_millis(10);
/// How many requests may be in flight, however long they take. Other Ops wait in the queue.
const REQUESTS_IN_FLIGHT_MAX: usize = 16;
/// How long the next request waits for more Ops.
const REQUEST_WAIT: Duration = Duration::from_millis(1);
/// How long to wait before looking for a leader again, or before a retry.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// Sends Ops to the leader. Each app has a task with a clone of this.
#[derive(Clone)]
pub struct Forwarder {
    pub context: Arc<RaftContext>,
    /// Ops for this node to decide while it leads.
    pub local_ops: PendingOpSender,
    /// Ops to forward to the leader. Those that it has not appended return to this queue.
    pub forwards: mpsc::WeakSender<PendingOp>,
    /// The term in which this node may decide Ops; `None` unless it leads.
    pub leading_term: watch::Receiver<Option<u64>>,
    /// How many Ops the last request carried.
    pub last_batch_len: usize,
}

impl Forwarder {
    /// Forwards Ops until all senders are dropped.
    ///
    /// Each app has a task of its own, and people share one. The leader answers a batch as a whole,
    /// so an Op would otherwise wait for slow Ops of other apps.
    pub async fn run(self, mut forwards: mpsc::Receiver<PendingOp>) {
        let mut queues: Vec<(Option<String>, PendingOpSender)> = Vec::new();
        while let Some(pending) = forwards.recv().await {
            let at = queues
                .iter()
                .position(|(app, _)| app.as_deref() == pending.app())
                .unwrap_or_else(|| {
                    let (sender, queue) = mpsc::channel(QUEUE_MAX);
                    tokio::spawn(self.clone().forward_queue(queue));
                    queues.push((pending.app().map(str::to_owned), sender));
                    queues.len() - 1
                });
            pending.enqueue(&queues[at].1);
        }
    }

    /// Forwards the Ops of one app, in batches.
    async fn forward_queue(mut self, mut queue: mpsc::Receiver<PendingOp>) {
        let mut batch = Vec::new();
        let (ops_in_flight, mut turns) = watch::channel(0);
        let in_flight = Arc::new(Semaphore::new(REQUESTS_IN_FLIGHT_MAX));
        loop {
            let _ = timeout(TURN_TIMEOUT, turns.wait_for(|ops| *ops < OPS_IN_FLIGHT)).await;
            if !self.fill_batch(&mut queue, &mut batch).await {
                return;
            }
            if self.has_stopped() {
                queue.close();
                batch
                    .drain(..)
                    .for_each(|pending| pending.fail(stopped_error()));
                continue;
            }
            let Some(leader) = self.wait_for_leader(&mut batch).await else {
                continue;
            };
            let batch = std::mem::take(&mut batch);
            if leader.id == self.context.id {
                // this node has become the leader meanwhile
                batch
                    .into_iter()
                    .for_each(|pending| pending.enqueue(&self.local_ops));
                continue;
            }
            let Some(connection) = self.context.connection_to(leader.id, Priority::Log) else {
                let error = || {
                    Error::Unavailable(
                        "the leader is not in this node's list of members yet".into(),
                    )
                };
                batch.into_iter().for_each(|pending| pending.fail(error()));
                continue;
            };
            let forwarder = self.clone();
            let permit = in_flight.clone().acquire_owned().await;
            let count = batch.len();
            let ops_in_flight = ops_in_flight.clone();
            ops_in_flight.send_modify(|ops| *ops += count);
            tokio::spawn(async move {
                for request in split_batch(batch) {
                    forwarder
                        .forward_batch(request, &connection, leader.term)
                        .await;
                }
                ops_in_flight.send_modify(|ops| *ops -= count);
                drop(permit);
            });
        }
    }

    /// Fills `batch` with the waiting Ops. Returns `false` when all senders are dropped.
    ///
    /// The callers that were just answered are likely to send again. So this waits up to
    /// [`REQUEST_WAIT`] for half as many Ops as the last request carried.
    async fn fill_batch(
        &mut self,
        queue: &mut mpsc::Receiver<PendingOp>,
        batch: &mut Vec<PendingOp>,
    ) -> bool {
        if queue.recv_many(batch, REQUEST_OPS_MAX).await == 0 {
            return false;
        }
        let deadline = Instant::now() + REQUEST_WAIT;
        while batch.len() < self.last_batch_len / 2 {
            match timeout_at(
                deadline,
                queue.recv_many(batch, REQUEST_OPS_MAX - batch.len()),
            )
            .await
            {
                Ok(received) if received > 0 => {}
                _ => break,
            }
        }
        self.last_batch_len = batch.len();
        true
    }

    /// Whether the log has stopped, which drops the sender of the term.
    fn has_stopped(&self) -> bool {
        self.leading_term.has_changed().is_err()
    }

    /// Waits for a leader. Refuses the Ops in `batch` that have waited too long; `None` if none is
    /// left.
    async fn wait_for_leader(&mut self, batch: &mut Vec<PendingOp>) -> Option<Leader> {
        loop {
            if let Some(term) = *self.leading_term.borrow() {
                let id = self.context.id;
                return Some(Leader { id, term });
            }
            if let Some(leader) = self
                .context
                .current_leader_with_term()
                .filter(|leader| leader.id != self.context.id)
            {
                return Some(leader);
            }
            let expired =
                batch.extract_if(.., |pending| pending.waited() >= self.tuned(LEADER_TIMEOUT));
            expired.for_each(|pending| pending.fail(no_leader_error()));
            if self.has_stopped() {
                batch
                    .drain(..)
                    .for_each(|pending| pending.fail(stopped_error()));
            }
            if batch.is_empty() {
                return None;
            }
            // look again after a change of the term or the timeout
            let _ = timeout(RETRY_INTERVAL, self.leading_term.changed()).await;
        }
    }

    /// Sends Ops to the leader in one request, and answers their callers. Ops that were not
    /// appended are queued again.
    async fn forward_batch(&self, mut batch: Vec<PendingOp>, leader: &PeerConnection, term: u64) {
        if !self.context.state.format().is_upgraded() {
            // a leader with the last release would refuse all Ops in the same request
            for pending in batch.extract_if(.., |pending| pending.op().needs_upgrade()) {
                pending.fail(upgrade_needed_error());
            }
        }
        // this node has stood still, and their callers may have written newer values elsewhere
        let factor = self.context.tuning.write_timeout_factor;
        for pending in batch.extract_if(.., |pending| pending.is_overdue(factor)) {
            pending.fail(Error::Unavailable("it has waited for too long".into()));
        }
        if batch.is_empty() {
            return;
        }
        let attempts = AttemptBatch::new(&self.context, &self.forwards, term);
        let bytes = batch.iter().map(PendingOp::approx_bytes).sum();
        let request = hand_off_if_long(bytes, || {
            codec::encode(&ForwardRequest {
                ops: batch
                    .iter()
                    .map(|pending| Cow::Borrowed(pending.op()))
                    .collect(),
                label: Some(attempts.label()),
            })
        });
        let longest_wait = batch.iter().map(PendingOp::submit_timeout).max();
        let count = batch.len();
        attempts.open(batch.into_iter().map(|pending| Attempt {
            pending,
            decided: None,
            is_traceable: true,
        }));
        let call = leader.call_encoded::<Vec<ForwardedOpResult>>(routes::FORWARD, request);
        let call = timeout(self.tuned(longest_wait.unwrap_or_default()), call);
        let Some(response) = attempts.wait_for_response(call).await else {
            return;
        };
        match response {
            Ok(Ok(results)) if results.len() == count => {
                self.answer_callers(attempts, results).await
            }
            Ok(Err(
                error @ (CallError::NotSent(_)
                | CallError::Untrusted(_)
                | CallError::Refused { .. }
                | CallError::Unavailable(_)),
            )) => {
                // apps may see the reason of the last attempt, but not the leader's address, which
                // `error` can contain
                tracing::debug!(%error, "the leader did not take forwarded writes");
                let reason = "the leader cannot be reached, or refuses writes from this node";
                self.retry_all(attempts.take_all(), reason).await;
            }
            Ok(Ok(_) | Err(CallError::OutcomeUnknown(_))) | Err(_) => attempts.leave_to_log(),
        }
    }

    /// Passes the leader's results to the callers that the log has not answered yet.
    async fn answer_callers(&self, attempts: AttemptBatch, results: Vec<ForwardedOpResult>) {
        let mut done = Vec::new();
        let mut not_appended = Vec::new();
        let mut reason = String::new();
        for (position, result) in results.into_iter().enumerate() {
            match result {
                ForwardedOpResult::Done { index, outcome } => {
                    let outcome = IndexedOutcome { outcome, index };
                    done.extend(attempts.take(position).map(|pending| (pending, outcome)));
                }
                // from a leader with the last release; another attempt would change nothing
                ForwardedOpResult::NotAppended(why_not) if why_not == UPGRADE_NEEDED => {
                    if let Some(pending) = attempts.take(position) {
                        pending.fail(upgrade_needed_error());
                    }
                }
                ForwardedOpResult::NotAppended(why_not) => {
                    reason = why_not;
                    not_appended.extend(attempts.take(position));
                }
                ForwardedOpResult::Unknown => {}
            }
        }
        attempts.leave_to_log();
        let index = done.iter().map(|(_, outcome)| outcome.index).max();
        // this only ends the work for callers that are gone
        let waits = done.iter().map(|(pending, _)| pending.submit_timeout());
        let limit = self.tuned(waits.max().unwrap_or_default());
        let is_applied_here = self
            .context
            .wait_until_applied(index.unwrap_or(0), limit)
            .await;
        for (pending, outcome) in done {
            if is_applied_here {
                pending.answer(outcome);
            } else {
                pending.fail(Error::OutcomeUnknown);
            }
        }
        if !not_appended.is_empty() {
            self.retry_all(not_appended, &reason).await;
        }
    }

    /// Forwards Ops again after a short wait, in which the leader may change. `reason` is why they
    /// were not appended.
    async fn retry_all(&self, batch: Vec<PendingOp>, reason: &str) {
        tokio::time::sleep(RETRY_INTERVAL).await;
        let forwards = self.forwards.upgrade();
        for pending in batch {
            match &forwards {
                Some(forwards) if pending.waited() < self.tuned(LEADER_TIMEOUT) => {
                    pending.enqueue(forwards)
                }
                _ => pending.fail(Error::Unavailable(reason.to_owned())),
            }
        }
    }

    fn tuned(&self, timeout: Duration) -> Duration {
        timeout * self.context.tuning.write_timeout_factor
    }
}

/// Splits Ops into batches that each fit into one request.
fn split_batch(batch: Vec<PendingOp>) -> Vec<Vec<PendingOp>> {
    let mut parts: Vec<Vec<PendingOp>> = Vec::new();
    let mut bytes = REQUEST_BYTES;
    for pending in batch {
        bytes += pending.op().approx_bytes();
        match parts.last_mut().filter(|_| bytes <= REQUEST_BYTES) {
            Some(part) => part.push(pending),
            None => {
                bytes = pending.op().approx_bytes();
                parts.push(vec![pending]);
            }
        }
    }
    parts
}
