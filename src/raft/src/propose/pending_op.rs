//! Pending Op: an Op that waits for the leader's decision, with the channel to its caller.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits::LONG_STEP_TIME_MAX;
use sojourn_store::decide::{Commands, Locks, LongStep, Op, Outcome, Reply, RunMode};
use sojourn_store::state::DeferredChanges;
use sojourn_store::state::format::UPGRADE_NEEDED;
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{mpsc, oneshot};
use tokio::time::Instant;

use crate::receipt::AttemptId;
use crate::rpc::messages::{BatchLabel, LogEnd};

/// How many Ops may wait in one queue.
pub const QUEUE_MAX: usize = 8_192;
/// How long a caller waits for the outcome of an Op. Then it gets "outcome unknown".
pub const SUBMIT_TIMEOUT: Duration = Duration::from_secs(5);
/// The same for commands that may need a long step, and some seconds to store and apply it.
pub const LONG_SUBMIT_TIMEOUT: Duration =
    LONG_STEP_TIME_MAX.saturating_add(Duration::from_secs(10));
/// How long an Op waits for a leader to decide it.
pub const LEADER_TIMEOUT: Duration = Duration::from_secs(2);
/// The part of a caller's time that is left for committing its Op.
const COMMIT_TIME: Duration = Duration::from_secs(1);
/// Bytes of Redis replies in a response to a follower, from which on its further Ops are not
/// decided. The last Op may add those of a pipeline, and one reply of the largest size.
const RESPONSE_REPLY_BYTES_MAX: usize = 32 << 20;

/// The approximate bytes of the Redis replies so far, for the Ops that a follower has sent together.
#[derive(Clone, Default)]
pub struct ResponseSize(Arc<AtomicUsize>);

impl ResponseSize {
    pub fn bytes(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }

    fn add(&self, bytes: usize) {
        self.0.fetch_add(bytes, Ordering::Relaxed);
    }
}

/// The request in which another node has sent an Op.
pub struct Forwarded {
    pub label: BatchLabel,
    /// The Op's position in the request.
    pub position: usize,
    pub response_size: ResponseSize,
}

/// The outcome of an Op, and the log entry that contains its effects.
#[derive(Debug)]
pub struct IndexedOutcome {
    pub outcome: Outcome,
    /// A node that has applied this entry has the Op's effects, and the state that the outcome
    /// describes; 0 when the caller needs neither.
    pub index: u64,
}

/// An Op whose caller waits for the outcome.
pub struct PendingOp {
    op: Op,
    caller: oneshot::Sender<Result<IndexedOutcome>>,
    submitted_at: Instant,
    /// Since when it waits for a leader to decide it.
    queued_at: Instant,
    /// Set if another node sent it. It is then not forwarded again.
    forwarded: Option<Forwarded>,
    /// The locks that an app's commands need, once computed. They do not depend on the state.
    locks: Option<Locks>,
    run_mode: RunMode,
    /// Whether it needs more than a brief attempt.
    is_expensive: bool,
    /// The time that the leader has spent on it so far, in all run modes.
    time_used: Duration,
    /// The decision of a long step, until it is confirmed.
    long_step: Option<Box<LongStep>>,
    /// The last entry that a follower could have committed before the leader, when the Op arrived there.
    permitted: LogEnd,
}

impl PendingOp {
    /// Creates a pending Op, and the receiver of its outcome.
    pub fn new(op: Op) -> (Self, oneshot::Receiver<Result<IndexedOutcome>>) {
        let (sender, answer) = oneshot::channel();
        let now = Instant::now();
        (
            Self {
                op,
                caller: sender,
                submitted_at: now,
                queued_at: now,
                forwarded: None,
                locks: None,
                run_mode: RunMode::Shared,
                is_expensive: false,
                time_used: Duration::ZERO,
                long_step: None,
                permitted: LogEnd::default(),
            },
            answer,
        )
    }

    /// Creates a pending Op that another node has sent.
    pub fn forwarded(
        op: Op,
        forwarded: Forwarded,
    ) -> (Self, oneshot::Receiver<Result<IndexedOutcome>>) {
        let (pending, answer) = Self::new(op);
        (
            Self {
                forwarded: Some(forwarded),
                ..pending
            },
            answer,
        )
    }

    pub fn set_permitted(&mut self, permitted: LogEnd) {
        self.permitted = permitted;
    }

    /// Whether the leader of `term` could miss a confirmed write, if it decided this Op now (`lease::early_commit`).
    pub fn could_miss_write(&self, term: u64, applied: u64) -> bool {
        let is_behind = self.permitted.term == term && applied < self.permitted.index;
        is_behind && self.op.commands().is_none_or(Commands::lists_keys)
    }

    pub fn is_forwarded(&self) -> bool {
        self.forwarded.is_some()
    }

    /// The ID under which the node that has forwarded it waits for a receipt.
    pub fn forwarded_attempt(&self) -> Option<AttemptId> {
        let forwarded = self.forwarded.as_ref()?;
        Some(AttemptId {
            batch: forwarded.label.batch,
            position: forwarded.position,
        })
    }

    /// Whether it may be decided in this term. In a later one, its node may have sent it again.
    pub fn is_for_term(&self, term: u64) -> bool {
        let forwarded = self.forwarded.as_ref();
        forwarded.is_none_or(|forwarded| forwarded.label.term == term)
            || fault_injection::is_injected(Fault::AcceptEarlierTerm)
    }

    /// Whether its replies would reach the caller's node. If not, it must not be decided: the
    /// follower sends it again in another request.
    pub fn has_room_for_replies(&self) -> bool {
        let forwarded = self.forwarded.as_ref();
        forwarded.is_none_or(|forwarded| forwarded.response_size.bytes() < RESPONSE_REPLY_BYTES_MAX)
    }

    /// Adds the replies of a decided Op to the size of its response.
    pub fn count_replies(&self, outcome: &Outcome) {
        if let Some(forwarded) = &self.forwarded
            && let Outcome::Replies(replies) = outcome
        {
            let bytes = replies.iter().map(Reply::approx_bytes).sum();
            forwarded.response_size.add(bytes);
        }
    }

    pub fn op(&self) -> &Op {
        &self.op
    }

    /// The app that sent the Op; `None` for people and for the node itself. Clients that sign in
    /// with the password of the whole keyspace count as one app.
    pub fn app(&self) -> Option<&str> {
        match &self.op {
            Op::RunCommands(commands) | Op::RunInLane(commands, _) => {
                Some(commands.scope.app_name())
            }
            Op::CompareAndSet(op) => op.key.scripts_app(),
            Op::ChangeScripts { app, .. } => Some(app),
            _ => None,
        }
    }

    /// The approximate size of the Op.
    pub fn approx_bytes(&self) -> usize {
        self.op.approx_bytes()
    }

    pub fn queued_at(&self) -> Instant {
        self.queued_at
    }

    /// Computes the locks that Redis commands need; does nothing for other Ops. There may be
    /// thousands, so the caller does this before the proposer's task receives the Op.
    pub fn precompute_command_locks(&mut self) {
        if self.locks.is_none() && self.op.commands().is_some_and(Commands::is_bulk) {
            self.run_mode = RunMode::Long;
        }
        if self.locks.is_none()
            && !self.locks_all()
            && let Some(locks) = self.op.command_locks()
        {
            if locks == Locks::All {
                self.run_mode = RunMode::Alone;
            }
            self.locks = Some(locks);
        }
    }

    /// Takes the computed locks, if there are any.
    pub fn take_locks(&mut self) -> Option<Locks> {
        self.locks.take()
    }

    /// Keeps `locks` for the next attempt, unless they depend on the state.
    pub fn keep_locks(&mut self, locks: Locks) {
        self.locks = self.op.commands().is_some().then_some(locks);
    }

    /// Whether the Op locks all keys, and so runs alone.
    pub fn locks_all(&self) -> bool {
        self.run_mode != RunMode::Shared
    }

    pub fn run_mode(&self) -> RunMode {
        self.run_mode
    }

    pub fn set_run_mode(&mut self, run_mode: RunMode) {
        self.run_mode = run_mode;
    }

    pub fn is_expensive(&self) -> bool {
        self.is_expensive || self.run_mode == RunMode::Long
    }

    pub fn mark_as_expensive(&mut self) {
        self.is_expensive = true;
    }

    /// Adds the time of an attempt to decide it, and returns that of all attempts.
    pub fn add_time_used(&mut self, took: Duration) -> Duration {
        self.time_used += took;
        self.time_used
    }

    pub fn has_long_step(&self) -> bool {
        self.long_step.is_some()
    }

    /// Whether it must wait for the end of a deferred change, given that it needs these locks.
    pub fn must_wait_for(&self, deferred: &DeferredChanges, locks: &Locks) -> bool {
        let needs_much_memory = || {
            self.long_step
                .as_deref()
                .is_some_and(LongStep::needs_much_memory)
        };
        !deferred.is_empty() && (needs_much_memory() || self.op.must_wait_for(deferred, locks))
    }

    pub fn set_long_step(&mut self, long_step: LongStep) {
        self.long_step = Some(Box::new(long_step));
    }

    pub fn take_long_step(&mut self) -> Option<Box<LongStep>> {
        self.long_step.take()
    }

    /// How long its caller waits for the outcome.
    pub fn submit_timeout(&self) -> Duration {
        if self.op.commands().is_some_and(Commands::may_take_long) {
            LONG_SUBMIT_TIMEOUT
        } else {
            SUBMIT_TIMEOUT
        }
    }

    /// How long after its arrival the Op is refused if it still waits. Bulk work is known to end, so an Op behind it
    /// waits nearly as long as its caller.
    pub fn wait_max(&self, is_behind_bulk_work: bool) -> Duration {
        if is_behind_bulk_work {
            self.submit_timeout().saturating_sub(COMMIT_TIME)
        } else {
            LEADER_TIMEOUT
        }
    }

    pub fn waited(&self) -> Duration {
        self.queued_at.elapsed()
    }

    /// Lets it wait for another [`LEADER_TIMEOUT`], but not for longer than its caller.
    pub fn restart_wait(&mut self, timeout_factor: u32) {
        let latest = self.submitted_at + (SUBMIT_TIMEOUT - LEADER_TIMEOUT) * timeout_factor;
        self.queued_at = Instant::now().min(latest);
    }

    /// Whether it is too late to send it to a leader.
    pub fn is_overdue(&self, timeout_factor: u32) -> bool {
        self.submitted_at.elapsed() >= SUBMIT_TIMEOUT * timeout_factor
    }

    /// Whether its caller still waits.
    pub fn is_awaited(&self) -> bool {
        !self.caller.is_closed()
    }

    /// Adds the Op to a queue, or refuses it if the queue is full or its task has ended.
    pub fn enqueue(self, queue: &PendingOpSender) {
        match queue.try_send(self) {
            Ok(()) => {}
            Err(TrySendError::Full(pending)) => pending.fail(queue_full_error()),
            Err(TrySendError::Closed(pending)) => pending.fail(stopped_error()),
        }
    }

    /// Sends the outcome to the caller.
    pub fn answer(self, outcome: IndexedOutcome) {
        // fails if the caller has stopped waiting
        let _ = self.caller.send(Ok(outcome));
    }

    /// Sends an error to the caller.
    pub fn fail(self, error: Error) {
        let _ = self.caller.send(Err(error));
    }
}

/// Queues Ops for the proposer or the forwarder.
pub type PendingOpSender = mpsc::Sender<PendingOp>;

/// The error for Ops that find their queue full.
pub fn queue_full_error() -> Error {
    Error::Unavailable("too many writes are waiting".into())
}

/// The error for a change that another node cannot read yet.
pub fn upgrade_needed_error() -> Error {
    Error::Unavailable(UPGRADE_NEEDED.into())
}

/// The error for Ops that arrive after the log has stopped.
pub fn stopped_error() -> Error {
    Error::Unavailable("the log has stopped".into())
}
