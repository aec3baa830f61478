//! Trim: the leader deletes the events that are too old, or beyond the share of their kind.
//!
//! `plan` chooses them. The leader submits explicit ranges of ids, so applying them never reads a setting.

use std::sync::Arc;
use std::time::Duration;

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::Op;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog};
use sojourn_store::state::State;

use super::find_expiry;
use super::plan::{Limits, Plan};
use crate::local::live_config::LiveConfig;

/// How often the kinds are added up while no events are added, because events also grow old.
const IDLE_INTERVAL_MS: Millis = 3_600_000;

pub struct Trimmer {
    state: Arc<State>,
    log: Arc<dyn ReplicatedLog>,
    config: Arc<LiveConfig>,
    last: LastTrim,
}

#[derive(Default)]
struct LastTrim {
    at: Millis,
    /// The log index up to which the users' database was applied then.
    applied: u64,
    /// `activity.keep` and `activity.size`.
    limits: (Duration, u64),
}

impl Worker for Trimmer {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(self.trim())
    }

    fn is_urgent(&self) -> bool {
        let config = self.config.load();
        (config.activity.keep, config.activity.size) != self.last.limits
    }
}

impl Trimmer {
    pub fn new(state: Arc<State>, log: Arc<dyn ReplicatedLog>, config: Arc<LiveConfig>) -> Self {
        Self {
            state,
            log,
            config,
            last: LastTrim::default(),
        }
    }

    async fn trim(&mut self) -> Result<()> {
        let log = &*self.log;
        let config = self.config.snapshot();
        let generation = self.state.generation();
        let current = LastTrim {
            at: log.now(),
            applied: generation.users.applied(),
            limits: (config.activity.keep, config.activity.size),
        };
        let is_idle = current.applied == self.last.applied && current.limits == self.last.limits;
        if is_idle && current.at - self.last.at < IDLE_INTERVAL_MS {
            return Ok(());
        }
        let limits = Limits {
            expired_at: find_expiry(&config.activity, log.to_date(log.now())),
            size: config.activity.size,
            auto_approves: config.users.auto_approve,
        };
        let planned =
            tokio::task::spawn_blocking(move || Plan::new(&generation.users, limits)).await;
        let planned = planned.map_err(|e| Error::internal("trimming", e))?;
        let plan = planned.map_err(|e| Error::internal("trimming", e))?;
        // first, so that no event is missing without a notice
        plan.losses.publish(&self.state, log).await?;
        for change in plan.changes {
            log.submit(Op::ChangeUser { change, end: None }).await?;
        }
        self.last = current;
        Ok(())
    }
}
