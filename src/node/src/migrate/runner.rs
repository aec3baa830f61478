//! Runner: the leader's job that runs the migrations in order, and then removes the marker.

use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_identity::Identity;
use sojourn_raft::{LogWorker, RaftLog};
use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;

use super::hold::{Hold, MigrationNote};
use super::{entries, ldap, scripts, sessions};
use crate::status::StatusNote;

/// One of the leader's steps after an upgrade.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MigrationStep {
    Sessions,
    Scripts,
    Ldap,
    Entries,
    /// Removes the marker.
    End,
}

impl MigrationStep {
    /// In the order in which they run.
    pub const ALL: [Self; 5] = [
        Self::Sessions,
        Self::Scripts,
        Self::Ldap,
        Self::Entries,
        Self::End,
    ];

    /// Its name in the log and in `status`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sessions => "sessions",
            Self::Scripts => "scripts",
            Self::Ldap => "ldap",
            Self::Entries => "entries",
            Self::End => "end",
        }
    }

    async fn run(self, identity: &Identity, log: &RaftLog) -> Result<()> {
        match self {
            Self::Sessions => sessions::run(identity, log).await,
            Self::Scripts => scripts::run(identity, log).await,
            Self::Ldap => ldap::run(identity, log).await,
            Self::Entries => entries::run(identity, log).await,
            Self::End => log.format_upgrade().end_conversion().await,
        }
    }
}

/// Starts the job, which also runs while the node waits. Only tests name a `failing_step`.
pub fn start_job(
    log: &Arc<RaftLog>,
    identity: &Arc<Identity>,
    failing_step: Option<MigrationStep>,
) {
    let note: Arc<Mutex<Option<MigrationNote>>> = Arc::default();
    let published = note.clone();
    let weak_log = Arc::downgrade(log);
    StatusNote::publish(log, move || {
        let is_leader = weak_log.upgrade().is_some_and(|log| log.is_leader());
        let note = published.lock().clone().filter(|_| is_leader);
        note.map(StatusNote::Migration).into_iter().collect()
    });
    let identity = Arc::downgrade(identity);
    log.start_job(Job::Migrations, move || MigrationWorker {
        identity: identity.clone(),
        note: note.clone(),
        failing_step,
        steps_done: 0,
    });
}

/// Lasts for one term.
struct MigrationWorker {
    identity: Weak<Identity>,
    note: Arc<Mutex<Option<MigrationNote>>>,
    failing_step: Option<MigrationStep>,
    steps_done: usize,
}

impl LogWorker for MigrationWorker {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        let is_due = Hold::find(log) == Some(Hold::Migrations);
        if is_due && let Some(identity) = self.identity.upgrade() {
            while let Some(step) = MigrationStep::ALL.get(self.steps_done) {
                self.take_step(*step, &identity, log).await?;
                self.steps_done += 1;
            }
            tracing::info!("the upgrade is complete");
        }
        self.steps_done = 0;
        *self.note.lock() = None;
        Ok(())
    }
}

impl MigrationWorker {
    async fn take_step(
        &self,
        step: MigrationStep,
        identity: &Identity,
        log: &RaftLog,
    ) -> Result<()> {
        self.report(step, None);
        let result = if self.failing_step == Some(step) {
            Err(Error::Conflict("a test holds it".into()))
        } else {
            step.run(identity, log).await
        };
        let Err(error) = result else {
            return Ok(());
        };
        let cause = Hinted::parse(&error).without_label();
        let why = format!("the migration {} has failed: {cause}", step.name());
        self.report(step, Some(cause));
        Err(match error {
            // the job retries these soon, and quietly
            Error::Unavailable(_) | Error::OutcomeUnknown => Error::Unavailable(why),
            _ => Error::Internal(why),
        })
    }

    fn report(&self, step: MigrationStep, failure: Option<String>) {
        let migration = step.name().to_owned();
        *self.note.lock() = Some(MigrationNote { migration, failure });
    }
}
