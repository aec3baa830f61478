//! Worker: the code of a job, and what it remembers between runs.

use std::sync::{Arc, Weak};

use sojourn_base::error::Result;

use crate::replicated_log::BoxFuture;

/// Does the work of one job.
///
/// The runner replaces a worker after a panic, and a leader's worker with each term. So whatever must
/// not be lost belongs in the log.
pub trait Worker: Send {
    /// Does what is due now. A node that stops cancels this at any `await`.
    fn run(&mut self) -> BoxFuture<'_, Result<()>>;

    /// Whether the next run should not wait for its turn, for example because a setting has changed.
    fn is_urgent(&self) -> bool {
        false
    }

    /// Waits for the tasks that `run` has started. Only [`Jobs::run_now`](super::Jobs::run_now) does.
    fn finish(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async { Ok(()) })
    }
}

/// Makes the workers for a job that remembers nothing, and only calls `run` with a service.
///
/// They hold the service weakly, so it may own the job's task.
pub fn calling<S: Send + Sync + 'static>(
    service: &Arc<S>,
    run: fn(&Arc<S>) -> BoxFuture<'_, Result<()>>,
) -> impl Fn() -> Call<S> + Send + use<S> {
    let service = Arc::downgrade(service);
    move || Call {
        service: service.clone(),
        run,
    }
}

/// The worker of [`calling`].
pub struct Call<S> {
    service: Weak<S>,
    run: fn(&Arc<S>) -> BoxFuture<'_, Result<()>>,
}

impl<S: Send + Sync> Worker for Call<S> {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            match self.service.upgrade() {
                Some(service) => (self.run)(&service).await,
                None => Ok(()),
            }
        })
    }
}
