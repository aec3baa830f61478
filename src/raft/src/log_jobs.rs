//! The log's own background jobs.
//!
//! A job holds the log only while it works, so that it does not keep the log open.

use std::sync::{Arc, Weak};

use sojourn_base::error::Result;
use sojourn_store::jobs::{Job, Worker};
use sojourn_store::replicated_log::BoxFuture;

use super::RaftLog;

/// Like a [`Worker`], but the log owns its task.
pub trait LogWorker: Send + 'static {
    fn run(&mut self, log: &Arc<RaftLog>) -> impl Future<Output = Result<()>> + Send;
}

struct WithLog<W> {
    log: Weak<RaftLog>,
    worker: W,
}

impl<W: LogWorker> Worker for WithLog<W> {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            match self.log.upgrade() {
                Some(log) => self.worker.run(&log).await,
                None => Ok(()),
            }
        })
    }
}

impl RaftLog {
    /// Runs a job until the log shuts down or is dropped.
    pub fn start_job<W: LogWorker>(
        self: &Arc<Self>,
        job: Job,
        new_worker: impl Fn() -> W + Send + 'static,
    ) {
        let log = Arc::downgrade(self);
        let task = self.jobs.supervise(job, move || WithLog {
            log: log.clone(),
            worker: new_worker(),
        });
        self.tasks.spawn_essential(job.name(), task);
    }
}
