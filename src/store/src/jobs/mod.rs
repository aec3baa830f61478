//! Jobs: runs a node's periodic work, restarts it after a panic, and reports how it is doing.
//!
//! To add a job, name it in `schedule`, write its [`Worker`], and pass that to [`Jobs::supervise`].
//! A worker neither sleeps nor asks who leads: `supervisor` decides when it runs.
//!
//! # Decisions
//! - **A job's first run is at once,** on a new leader too, because the cluster may have been down.
//!   A job whose effect cannot be undone may have a `start_delay`.
//! - **A run is cancelled only when the node stops.** It may consist of several writes, and a former
//!   leader forwards the rest. So a job can run on two nodes for a moment, and a run that hangs is
//!   reported (`health`), but not repeated.
//! - **A restored copy runs no job that acts outside the cluster** (`hold`).
//! - **Schedules follow the monotonic clock.** What is due by a date, a worker compares with cluster time.

mod health;
pub mod hold;
mod schedule;
mod supervisor;
#[cfg(test)]
mod tests;
mod worker;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;

pub use health::{JobReport, JobTrouble};
use parking_lot::Mutex;
pub use schedule::Job;
use sojourn_base::error::{Error, Result};
pub use supervisor::NodeRole;
use supervisor::{JobHandle, ReadRole, Supervisor};
use tokio::sync::oneshot;
pub use worker::{Worker, calling};

use crate::replicated_log::BoxFuture;

/// The jobs of one node.
pub struct Jobs {
    read_role: ReadRole,
    unscheduled: Vec<Job>,
    handles: Mutex<BTreeMap<Job, Arc<JobHandle>>>,
}

impl Jobs {
    /// The jobs in `unscheduled` run only by [`Self::run_now`]. Only tests name any.
    pub fn new(
        read_role: impl Fn() -> NodeRole + Send + Sync + 'static,
        unscheduled: Vec<Job>,
    ) -> Self {
        Self {
            read_role: Arc::new(read_role),
            unscheduled,
            handles: Mutex::default(),
        }
    }

    /// Registers a job. The returned task runs it on its schedule, and ends only when it is dropped.
    pub fn supervise<W: Worker + 'static>(
        &self,
        job: Job,
        new_worker: impl Fn() -> W + Send + 'static,
    ) -> BoxFuture<'static, ()> {
        let (handle, requests) = JobHandle::new(!self.unscheduled.contains(&job));
        self.handles.lock().insert(job, handle.clone());
        let new_worker = Box::new(move || Box::new(new_worker()) as Box<dyn Worker>);
        Supervisor::new(job, handle, self.read_role.clone(), new_worker).into_task(requests)
    }

    /// Has every job look at once whether it is due. Call this when the settings have changed.
    pub fn wake(&self) {
        for handle in self.handles.lock().values() {
            handle.wakeup.notify_one();
        }
    }

    /// Runs a job once more, whatever its schedule says, and waits until that run is complete.
    ///
    /// # Errors
    /// Those of the job; `Internal` if it panics; `Unavailable` if this node may not run it now.
    pub async fn run_now(&self, job: Job) -> Result<()> {
        let (request, answer) = oneshot::channel();
        let handle = self.handles.lock().get(&job).cloned();
        if let Some(handle) = handle
            && handle.requests.send(request).await.is_ok()
            && let Ok(result) = answer.await
        {
            return result;
        }
        let why = format!("this node does not run the job {} now", job.name());
        Err(Error::Unavailable(why))
    }

    /// Lets a job that began unscheduled follow its schedule.
    pub fn schedule(&self, job: Job) {
        if let Some(handle) = self.handles.lock().get(&job) {
            handle.is_scheduled.store(true, Ordering::Relaxed);
            handle.wakeup.notify_one();
        }
    }

    /// How each registered job is doing.
    pub fn reports(&self) -> Vec<JobReport> {
        let handles = self.handles.lock();
        handles
            .iter()
            .map(|(job, handle)| handle.health.lock().report(*job))
            .collect()
    }
}
