//! Supervisor: the loop around one job's worker.
//!
//! | a run ends with | the next one follows after |
//! |---|---|
//! | success | the pause of the job's schedule |
//! | an error that an election explains | the backoff, or that pause if it is shorter |
//! | another error | the schedule's `pause_after_error` |
//! | a panic | the backoff, with a new worker |
//!
//! A worker that has something urgent does not wait for the end of its pause.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::FutureExt as _;
use parking_lot::Mutex;
use sojourn_base::error::{Error, Result};
use sojourn_base::logging::LogLimit;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::{Instant, sleep_until};

use super::health::{Health, RunEnd};
use super::schedule::{Job, Schedule};
use super::worker::Worker;
use crate::replicated_log::BoxFuture;

/// How often a waiting job looks whether this node leads, and whether something is urgent.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// The backoff doubles with each failure in a row.
const BACKOFF_MIN: Duration = Duration::from_secs(1);
const BACKOFF_MAX: Duration = Duration::from_mins(1);
/// How often a failing job is logged.
const LOG_INTERVAL: Duration = Duration::from_mins(1);

/// What decides whether this node may run a job.
#[derive(Debug, Clone, Copy)]
pub struct NodeRole {
    /// The Raft term, while this node leads.
    pub leading_term: Option<u64>,
    /// Whether the cluster is a restored copy on [hold](super::hold).
    pub is_held: bool,
}

pub(super) type ReadRole = Arc<dyn Fn() -> NodeRole + Send + Sync>;
type NewWorker = Box<dyn Fn() -> Box<dyn Worker> + Send>;
/// Asks for one run, and receives its result. It is dropped if this node may not run the job.
type RunRequest = oneshot::Sender<Result<()>>;

/// What a supervisor shares with the rest of the node.
pub(super) struct JobHandle {
    pub health: Mutex<Health>,
    pub is_scheduled: AtomicBool,
    pub wakeup: Notify,
    pub requests: mpsc::Sender<RunRequest>,
}

impl JobHandle {
    pub fn new(is_scheduled: bool) -> (Arc<Self>, mpsc::Receiver<RunRequest>) {
        let (requests, received) = mpsc::channel(1);
        let handle = Self {
            health: Mutex::default(),
            is_scheduled: is_scheduled.into(),
            wakeup: Notify::new(),
            requests,
        };
        (Arc::new(handle), received)
    }
}

pub(super) struct Supervisor {
    job: Job,
    schedule: Schedule,
    handle: Arc<JobHandle>,
    read_role: ReadRole,
    new_worker: NewWorker,
    /// `None` before the first run of a term, and after a panic.
    worker: Option<Box<dyn Worker>>,
    /// For a job of the leader, the term that `worker` belongs to.
    term: Option<u64>,
    started_at: Instant,
    due_at: Instant,
    /// `None` unless the last run has failed.
    backoff: Option<Duration>,
    log_limit: LogLimit,
}

impl Supervisor {
    pub fn new(
        job: Job,
        handle: Arc<JobHandle>,
        read_role: ReadRole,
        new_worker: NewWorker,
    ) -> Self {
        Self {
            job,
            schedule: job.schedule(),
            handle,
            read_role,
            new_worker,
            worker: None,
            term: None,
            started_at: Instant::now(),
            due_at: Instant::now() + job.schedule().start_delay,
            backoff: None,
            log_limit: LogLimit::new(LOG_INTERVAL),
        }
    }

    #[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
    pub fn into_task(self, requests: mpsc::Receiver<RunRequest>) -> BoxFuture<'static, ()> {
        Box::pin(self.supervise(requests))
    }

    async fn supervise(mut self, mut requests: mpsc::Receiver<RunRequest>) {
        let mut request = None;
        loop {
            let may_run = self.follow_role();
            let is_scheduled = may_run && self.handle.is_scheduled.load(Ordering::Relaxed);
            request = request.filter(|_| may_run);
            if request.is_some() || is_scheduled && self.is_due() {
                self.run(request).await;
            }
            let next_check = Instant::now() + CHECK_INTERVAL;
            request = tokio::select! {
                () = sleep_until(self.due_at.min(next_check)), if is_scheduled => None,
                () = sleep_until(next_check), if !may_run => None,
                () = self.handle.wakeup.notified() => None,
                request = requests.recv() => request,
            };
        }
    }

    /// Starts over if leadership has changed. Returns whether this node may run the job.
    fn follow_role(&mut self) -> bool {
        let role = (self.read_role)();
        if self.schedule.is_leader_only && self.term != role.leading_term {
            self.term = role.leading_term;
            self.worker = None;
            self.due_at = self.started_at + self.schedule.start_delay;
            self.backoff = None;
            self.handle.health.lock().end_failure();
        }
        let is_right_node = !self.schedule.is_leader_only || self.term.is_some();
        let is_held = role.is_held && self.job.acts_outside();
        is_right_node && !is_held
    }

    fn is_due(&mut self) -> bool {
        if Instant::now() >= self.due_at {
            return true;
        }
        let Some(worker) = &self.worker else {
            return false;
        };
        let asked = catch_unwind(AssertUnwindSafe(|| worker.is_urgent()));
        if asked.is_err() {
            self.plan_next_run(&RunEnd::Panicked, Duration::ZERO);
        }
        asked.unwrap_or(false)
    }

    async fn run(&mut self, request: Option<RunRequest>) {
        let started = Instant::now();
        self.handle.health.lock().begin_run();
        // a panic cannot leave the worker inconsistent, because it is replaced then
        let work = AssertUnwindSafe(self.work(request.is_some()));
        let end = match work.catch_unwind().await {
            Ok(Ok(())) => RunEnd::Done,
            Ok(Err(error)) => RunEnd::Failed(error),
            Err(_) => RunEnd::Panicked,
        };
        self.plan_next_run(&end, started.elapsed());
        if let Some(request) = request {
            let _caller_may_have_gone = request.send(match end {
                RunEnd::Done => Ok(()),
                RunEnd::Failed(error) => Err(error),
                RunEnd::Panicked => Err(Error::internal(self.job.name(), "the job panicked")),
            });
        }
    }

    async fn work(&mut self, must_finish: bool) -> Result<()> {
        let worker = self.worker.get_or_insert_with(&self.new_worker);
        worker.run().await?;
        if must_finish {
            worker.finish().await?;
        }
        Ok(())
    }

    fn log_failure(&self, error: &Error) {
        if let Some(left_out) = self.log_limit.allow() {
            let job = self.job.name();
            tracing::warn!(job, %error, left_out, "a background job failed, and will run again");
        }
    }

    fn plan_next_run(&mut self, end: &RunEnd, took: Duration) {
        self.handle.health.lock().end_run(end);
        let job = self.job.name();
        let doubled = self.backoff.map_or(BACKOFF_MIN, |last| last * 2);
        let backoff = *self.backoff.insert(doubled.min(BACKOFF_MAX));
        let pause = match end {
            RunEnd::Done => {
                self.backoff = None;
                self.schedule.pause_after(took)
            }
            RunEnd::Failed(error @ (Error::Unavailable(_) | Error::OutcomeUnknown)) => {
                if self.handle.health.lock().has_failed_for_long() {
                    self.log_failure(error);
                } else {
                    tracing::debug!(job, %error, "a background job waits for the cluster");
                }
                backoff.min(self.schedule.pause)
            }
            RunEnd::Failed(error) => {
                self.log_failure(error);
                self.schedule.pause_after_error
            }
            RunEnd::Panicked => {
                tracing::error!(job, "a background job panicked, and will run again");
                self.worker = None;
                backoff
            }
        };
        self.due_at = Instant::now() + pause;
    }
}
