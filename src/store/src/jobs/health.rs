//! Health: what a node remembers of a job's runs, and when that needs an operator.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sojourn_base::error::Error;
use tokio::time::Instant;

use super::schedule::Job;

/// How long a job may fail before it is reported. An election or a restart takes less.
const FAILING_TIME_MAX: Duration = Duration::from_mins(1);
/// How long a panic is reported after the job has recovered.
const PANIC_REPORT_TIME: Duration = Duration::from_hours(24);
/// Most characters of an error that a report has. Every answer about a node's status carries it.
const ERROR_CHARS_MAX: usize = 300;

/// How a run has ended.
pub(super) enum RunEnd {
    Done,
    Failed(Error),
    /// Only the log has the message, because it may quote any data.
    Panicked,
}

/// What is wrong with a job. Nodes send this to each other as JSON.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JobTrouble {
    /// No run has succeeded for a while.
    Failing { for_secs: u64, error: String },
    /// A run has panicked, and none has succeeded since.
    Panicked,
    /// The present run takes far too long.
    Stuck { for_secs: u64 },
    /// A run has panicked lately, but the job is not failing now.
    Restarted { secs_ago: u64 },
}

impl JobTrouble {
    /// Whether the job's work is not being done.
    pub fn is_current(&self) -> bool {
        match self {
            Self::Failing { .. } | Self::Panicked | Self::Stuck { .. } => true,
            Self::Restarted { .. } => false,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct JobReport {
    pub job: Job,
    /// Runs that have failed or panicked since the node started.
    pub failures: u64,
    pub trouble: Option<JobTrouble>,
}

#[derive(Default)]
pub(super) struct Health {
    running_since: Option<Instant>,
    failing_since: Option<Instant>,
    /// From then to the last failure. The present run is left out, because it may be long and succeed.
    failing_for: Duration,
    last_error: String,
    panicked_at: Option<Instant>,
    failures: u64,
}

impl Health {
    pub fn begin_run(&mut self) {
        self.running_since = Some(Instant::now());
    }

    pub fn end_run(&mut self, end: &RunEnd) {
        let now = Instant::now();
        self.running_since = None;
        match end {
            RunEnd::Done => return self.end_failure(),
            RunEnd::Failed(error) => {
                let text = error.to_string().replace('\n', "; ");
                self.last_error = text.chars().take(ERROR_CHARS_MAX).collect();
            }
            RunEnd::Panicked => self.panicked_at = Some(now),
        }
        self.failing_for = now - *self.failing_since.get_or_insert(now);
        self.failures += 1;
    }

    /// The job has succeeded, or has passed to another leader.
    pub fn end_failure(&mut self) {
        self.failing_since = None;
        self.failing_for = Duration::ZERO;
    }

    pub fn has_failed_for_long(&self) -> bool {
        self.failing_for >= FAILING_TIME_MAX
    }

    pub fn report(&self, job: Job) -> JobReport {
        JobReport {
            job,
            failures: self.failures,
            trouble: self.find_trouble(job),
        }
    }

    fn find_trouble(&self, job: Job) -> Option<JobTrouble> {
        if let Some(since) = self.running_since
            && since.elapsed() >= job.schedule().stuck_after
        {
            let for_secs = since.elapsed().as_secs();
            return Some(JobTrouble::Stuck { for_secs });
        }
        if let Some(since) = self.failing_since {
            if self.panicked_at.is_some_and(|at| at >= since) {
                return Some(JobTrouble::Panicked);
            }
            if self.has_failed_for_long() {
                return Some(JobTrouble::Failing {
                    for_secs: since.elapsed().as_secs(),
                    error: self.last_error.clone(),
                });
            }
        }
        let ago = self.panicked_at?.elapsed();
        (ago < PANIC_REPORT_TIME).then_some(JobTrouble::Restarted {
            secs_ago: ago.as_secs(),
        })
    }
}
