//! Tuning of test nodes: nothing that a test can see happens merely because real time has passed.
//!
//! A test runs the jobs that it needs with [`TestNode::run_job`], and gets an election from
//! [`super::TestCluster::leader`]. A test of the timers or costs themselves passes other values to `tuned`.

use sojourn_identity::CryptoCosts;
use sojourn_node::Tuning;
use sojourn_raft::{LogTuning, RaftTimers};
use sojourn_store::jobs::Job;

use super::TestNode;

/// These change what tests look at. The others, such as email and audit writes, run by themselves.
const UNSCHEDULED_JOBS: [Job; 13] = [
    Job::AccountExpiry,
    Job::Alerts,
    Job::ApprovalReminders,
    Job::AuditTrim,
    Job::Backups,
    Job::Clocks,
    Job::LdapSync,
    Job::Logouts,
    Job::LostAccess,
    Job::ProviderGroups,
    Job::ProviderTokens,
    Job::SigningKeys,
    Job::Webhooks,
];

/// What a test node has unless its test says otherwise.
pub fn usual() -> Tuning {
    Tuning {
        log: LogTuning {
            timers: RaftTimers {
                elects_by_timeout: false,
                ..RaftTimers::SLOW
            },
            decision_time_factor: 20,
            write_timeout_factor: 3,
            unscheduled_jobs: UNSCHEDULED_JOBS.to_vec(),
            ..LogTuning::PRODUCTION
        },
        costs: CryptoCosts::insecure_for_tests(),
        failing_migration: None,
        on_wait: None,
    }
}

/// For tests in which the nodes must elect a leader by themselves. The tests of `process` and
/// `history` cover the production timers.
pub fn automatic_elections() -> Tuning {
    let mut tuning = usual();
    tuning.log.timers.elects_by_timeout = true;
    tuning
}

/// For tests that write more than a slow machine does within the usual timeouts.
pub fn patient_writes() -> Tuning {
    let mut tuning = usual();
    tuning.log.write_timeout_factor = 10;
    tuning
}

/// For tests of how long commands and scripts may take.
pub fn real_time_limits() -> Tuning {
    let mut tuning = patient_writes();
    tuning.log.decision_time_factor = LogTuning::PRODUCTION.decision_time_factor;
    tuning
}

/// For tests of rehashing, of overload and of races with a running hash.
pub fn real_costs() -> Tuning {
    Tuning {
        costs: CryptoCosts::production(),
        ..usual()
    }
}

impl TestNode {
    /// Runs a background job once, and asserts that it succeeds.
    pub async fn run_job(&self, job: Job) {
        let result = self.running().log().jobs().run_now(job).await;
        result.unwrap_or_else(|error| panic!("run the job {}: {error}", job.name()));
    }

    /// Waits for the writes that follow a first start or a new app, so that a test can count its own.
    pub(super) async fn finish_indexing(&self) {
        let is_scheduled = !self
            .tuning
            .log
            .unscheduled_jobs
            .contains(&Job::SessionIndex);
        if let Some(running) = self.running.as_ref().filter(|_| is_scheduled) {
            // only the leader runs it
            let _ = running.log().jobs().run_now(Job::SessionIndex).await;
        }
    }

    /// From the next start on, a job runs only by [`Self::run_job`].
    pub fn unschedule_job(&mut self, job: Job) {
        self.tuning.log.unscheduled_jobs.push(job);
    }

    /// Lets a job run by itself as in production, also after a restart.
    pub fn schedule_job(&mut self, job: Job) {
        self.tuning.log.unscheduled_jobs.retain(|it| *it != job);
        if let Some(running) = &self.running {
            running.log().jobs().schedule(job);
        }
    }
}
