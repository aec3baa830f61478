//! Op queues: one for the Ops that this node decides as the leader, one for those that it forwards
//! to the leader.
//!
//! All Ops go through [`OpQueues::submit`], which waits until the Op is applied on this node.

use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{Op, Outcome};
use tokio::sync::{mpsc, watch};
use tokio::time::timeout;

use super::forwarder::Forwarder;
use super::leadership::LeadershipMonitor;
use super::pending_op::{PendingOp, PendingOpSender, QUEUE_MAX, upgrade_needed_error};
use super::proposer::Proposer;
use crate::context::RaftContext;

/// How long a stopping leader waits for the records that it has proposed. On a slow disk, each
/// needs some seconds.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);

/// The queues of Ops, and what their tasks report.
pub struct OpQueues {
    /// Ops for this node to decide while it leads.
    pub local_ops: PendingOpSender,
    /// Ops to forward to the leader. Those that it has not appended return to this queue.
    forwards: PendingOpSender,
    /// The term in which this node may decide Ops; `None` unless it leads.
    pub leading_term: watch::Receiver<Option<u64>>,
    /// Set when this node shall decide no more Ops.
    stop_proposing: watch::Sender<bool>,
    /// Whether the proposer has no record in flight.
    idle: watch::Receiver<bool>,
    timeout_factor: u32,
}

/// The tasks that serve the queues. The creator of the queues starts them.
pub struct OpTasks {
    pub leadership_monitor: BoxFuture<'static, ()>,
    pub proposer: BoxFuture<'static, ()>,
    pub forwarder: BoxFuture<'static, ()>,
}

impl OpQueues {
    /// Creates the queues and their tasks. Ops wait until the tasks are started.
    pub fn new(context: &Arc<RaftContext>) -> (Arc<Self>, OpTasks) {
        let (local_ops, local_receiver) = mpsc::channel(QUEUE_MAX);
        let (forwards, forwards_receiver) = mpsc::channel(QUEUE_MAX);
        let (leading_term_sender, leading_term) = watch::channel(None);
        let (stop_proposing, stopped) = watch::channel(false);
        let (idle_sender, idle) = watch::channel(true);
        let leadership_monitor = LeadershipMonitor {
            context: context.clone(),
            stop_proposing: stopped,
        };
        let proposer = Proposer::new(
            context.clone(),
            leading_term.clone(),
            idle_sender,
            forwards.downgrade(),
        );
        let forwarder = Forwarder {
            context: context.clone(),
            local_ops: local_ops.clone(),
            forwards: forwards.downgrade(),
            leading_term: leading_term.clone(),
            last_batch_len: 0,
        };
        let tasks = OpTasks {
            leadership_monitor: leadership_monitor.run(leading_term_sender).boxed(),
            proposer: proposer.run(local_receiver).boxed(),
            forwarder: forwarder.run(forwards_receiver).boxed(),
        };
        (
            Arc::new(Self {
                local_ops,
                forwards,
                leading_term,
                stop_proposing,
                idle,
                timeout_factor: context.tuning.write_timeout_factor,
            }),
            tasks,
        )
    }

    /// Whether this node leads and may decide Ops.
    pub fn may_propose(&self) -> bool {
        self.leading_term.borrow().is_some()
    }

    /// Has the leader decide an Op, and returns the outcome. A caller that stops waiting does not
    /// cancel the Op.
    ///
    /// # Errors
    /// `Unavailable` when the Op was not carried out; `OutcomeUnknown` when it may have been.
    pub async fn submit(&self, op: Op) -> Result<Outcome> {
        let (mut pending, answer) = PendingOp::new(op);
        let limit = pending.submit_timeout() * self.timeout_factor;
        if self.may_propose() {
            pending.precompute_command_locks();
            pending.enqueue(&self.local_ops);
        } else {
            pending.enqueue(&self.forwards);
        }
        match timeout(limit, answer).await {
            Ok(Ok(answer)) => match answer?.outcome {
                Outcome::NeedsUpgrade => Err(upgrade_needed_error()),
                outcome => Ok(outcome),
            },
            // too late, or the task that had the Op has ended
            _ => Err(Error::OutcomeUnknown),
        }
    }

    /// Decides no more Ops, and waits until the records in flight are applied.
    pub async fn drain(&self) {
        self.stop_proposing.send_replace(true);
        let mut leading_term = self.leading_term.clone();
        let mut idle = self.idle.clone();
        let drained = async {
            // an error means that the sending task has ended, and proposes nothing either
            let _ = leading_term.wait_for(Option::is_none).await;
            let _ = idle.wait_for(|idle| *idle).await;
        };
        if timeout(DRAIN_TIMEOUT, drained).await.is_err() {
            tracing::warn!(
                "stopping while writes are still in flight; their outcome may stay unknown"
            );
        }
    }

    /// Waits until one of the tasks has ended, and returns the reason why the node must stop.
    pub async fn wait_for_failure(&self) -> String {
        tokio::select! {
            () = self.local_ops.closed() => "the task that decides writes ended".to_owned(),
            () = self.forwards.closed() => "the task that forwards writes to the leader ended".to_owned(),
        }
    }
}
