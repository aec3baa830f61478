//! App tasks: how a job calls many apps, with one task for each app and pauses after failures.
//!
//! So an app that does not answer delays no other one.

use std::collections::{HashMap, HashSet};

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use tokio::task::{self, JoinError, JoinSet};

/// Pause after the first failure of an app. It doubles with each further one.
const RETRY_PAUSE_MS: i64 = 2_000;
const RETRY_PAUSE_MS_MAX: i64 = 120_000;

/// When an app that has failed is called again.
#[derive(Default)]
pub(crate) struct Backoff {
    failures: u32,
    next_try: Millis,
}

impl Backoff {
    pub fn is_paused(&self, now: Millis) -> bool {
        now < self.next_try
    }

    pub fn record_failure(&mut self, now: Millis) {
        let pause = RETRY_PAUSE_MS
            .saturating_mul(1 << self.failures.min(20))
            .min(RETRY_PAUSE_MS_MAX);
        self.next_try = now.saturating_add(pause);
        self.failures = self.failures.saturating_add(1);
    }
}

/// Tasks that each end with a report `R`. Dropping this cancels them.
pub(crate) struct AppTasks<R> {
    running: JoinSet<R>,
    /// The app that each task in `running` serves.
    busy: HashMap<task::Id, String>,
    /// The apps whose last task has panicked. The job fails meanwhile, but serves the others.
    broken: HashSet<String>,
}

impl<R: Send + 'static> AppTasks<R> {
    pub fn new() -> Self {
        Self {
            running: JoinSet::new(),
            busy: HashMap::new(),
            broken: HashSet::new(),
        }
    }

    /// Whether the app has a task whose report was not taken yet.
    pub fn is_busy(&self, app: &str) -> bool {
        self.busy.values().any(|busy| busy == app)
    }

    pub fn start(&mut self, app: String, task: impl Future<Output = R> + Send + 'static) {
        self.busy.insert(self.running.spawn(task).id(), app);
    }

    /// The reports of the tasks that have ended.
    pub fn take_reports(&mut self) -> Vec<R> {
        let mut reports = Vec::new();
        while let Some(joined) = self.running.try_join_next_with_id() {
            reports.extend(self.end(joined));
        }
        reports
    }

    pub async fn wait_for_reports(&mut self) -> Vec<R> {
        let mut reports = Vec::new();
        while let Some(joined) = self.running.join_next_with_id().await {
            reports.extend(self.end(joined));
        }
        reports
    }

    /// # Errors
    /// `Internal` with this message if the last task of an app that still `has_work` has panicked.
    pub fn check_panics(&mut self, has_work: impl Fn(&str) -> bool, message: &str) -> Result<()> {
        self.broken.retain(|app| has_work(app));
        match self.broken.iter().next() {
            Some(app) => Err(Error::internal(app, message)),
            None => Ok(()),
        }
    }

    fn end(&mut self, joined: Result<(task::Id, R), JoinError>) -> Option<R> {
        match joined {
            Ok((task, report)) => {
                self.broken.remove(&self.busy.remove(&task)?);
                Some(report)
            }
            Err(panic) => {
                self.broken.extend(self.busy.remove(&panic.id()));
                None
            }
        }
    }
}
