//! Trim: the leader deletes the events that are too old, or beyond the share of their kind.
//!
//! `plan` chooses them. The leader submits explicit ranges of ids, so applying them never reads a setting.

use std::time::Duration;

use sojourn_base::clock::Millis;
use sojourn_base::config::ActivityConfig;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;

use super::find_expiry;
use super::plan::{Limits, Plan};

/// How often the kinds are added up while events are added.
const BUSY_INTERVAL_MS: Millis = 60_000;
/// How often otherwise, because events also grow old.
const IDLE_INTERVAL_MS: Millis = 3_600_000;

#[derive(Default)]
pub struct Trimmer {
    trimmed_at: Millis,
    /// The log index up to which the users' database was applied then.
    applied: u64,
    limits: (Duration, u64),
}

impl Trimmer {
    pub async fn trim_if_due(
        &mut self,
        state: &State,
        log: &dyn ReplicatedLog,
        config: &ActivityConfig,
        auto_approves: bool,
    ) -> Result<()> {
        let generation = state.generation();
        let current = Self {
            trimmed_at: log.now(),
            applied: generation.users.applied(),
            limits: (config.keep, config.size),
        };
        let interval = if current.applied == self.applied {
            IDLE_INTERVAL_MS
        } else {
            BUSY_INTERVAL_MS
        };
        if current.limits == self.limits && current.trimmed_at - self.trimmed_at < interval {
            return Ok(());
        }
        let limits = Limits {
            expired_at: find_expiry(config, log.to_date(log.now())),
            size: config.size,
            auto_approves,
        };
        let planned =
            tokio::task::spawn_blocking(move || Plan::new(&generation.users, limits)).await;
        let planned = planned.map_err(|e| Error::internal("trimming", e))?;
        let plan = planned.map_err(|e| Error::internal("trimming", e))?;
        // first, so that no event is missing without a notice
        plan.losses.publish(state, log).await?;
        for change in plan.changes {
            log.submit(Op::ChangeUser { change, end: None }).await?;
        }
        *self = current;
        Ok(())
    }
}
