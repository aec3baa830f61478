//! Expiry: publishes the end of sessions and keys, while expiry events are enabled.
//!
//! Expiry itself needs no log entry, because each command compares the deadline with cluster time.
//! Events need one, so that every node publishes each event once and in the same order. Only the
//! leader looks for expired keys; a new leader starts by looking through all entries.

use std::sync::Arc;

use sojourn_base::error::{Error, Result};
use sojourn_store::decide::Op;
use sojourn_store::decide::notify;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::Key;

use super::proposer;
use crate::RaftLog;
use crate::log_jobs::LogWorker;

/// How many expired keys are taken from the queue at a time.
const BATCH_MAX: usize = 256;

/// Removes expired keys and publishes their events.
pub struct ExpiryPublisher;

impl LogWorker for ExpiryPublisher {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        if log.context.awaits_upgrade() {
            return Ok(());
        }
        let generation = log.context.state.generation();
        let enabled = EnabledExpiryEvents::read(log);
        if !log.op_queues.may_propose()
            || !(enabled.sessions || enabled.keyspace.has_expired_events())
        {
            generation.entries.disable_expiry_queue_if_unused();
            return Ok(());
        }
        loop {
            let searched = generation.clone();
            let now = log.now();
            // blocks, because the first call goes through all entries
            let due =
                tokio::task::spawn_blocking(move || searched.entries.take_due(now, BATCH_MAX))
                    .await;
            let mut due = due.map_err(|e| Error::internal("looking for expired keys", e))?;
            let is_last_batch = due.len() < BATCH_MAX;
            due.retain(|key| enabled.sessions || enabled.keyspace.has_expired_event_for(key));
            for chunk in proposer::chunk_keys(due, &generation.entries) {
                if let Err(error) = log.submit(Op::ExpireKeys(chunk)).await {
                    // the next search starts from the beginning
                    generation.entries.disable_expiry_queue();
                    return Err(error);
                }
            }
            if is_last_batch {
                return Ok(());
            }
        }
    }
}

/// Which events are published when a deadline passes.
struct EnabledExpiryEvents {
    sessions: bool,
    keyspace: notify::EnabledKeyspaceEvents,
}

impl EnabledExpiryEvents {
    fn read(log: &RaftLog) -> Self {
        let setting = |name: &str| log.context.state.live_entry(&Key::setting(name), log.now());
        Self {
            sessions: setting(notify::SESSION_EVENTS_SETTING).is_some(),
            keyspace: notify::EnabledKeyspaceEvents::from_settings(setting),
        }
    }
}
