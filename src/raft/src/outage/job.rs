//! Job: records the passing time, and keeps idle sessions in memory during an outage.

use std::sync::Arc;

use sojourn_base::error::Result;
use sojourn_store::replicated_log::ReplicatedLog as _;

use super::rule::OutageRule;
use crate::log_jobs::LogWorker;
use crate::{RaftLog, io_error, run_blocking};

pub struct ContactRecorder;

impl LogWorker for ContactRecorder {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        let context = &log.context;
        // stopping for good needs a majority, which a site may not reach
        let mut voters = context.members.voters().into_iter();
        if !log.is_fresh() && voters.any(|id| context.connections.is_revoked_by(id)) {
            context.with_outage_rule(OutageRule::forget_contact);
        }
        let keeps = context.with_outage_rule(|rule| rule.needs_idle_sessions());
        let written = context
            .contact_file
            .write_if(OutageRule::is_write_due)
            .await;
        written.map_err(io_error)?;
        let state = context.state.clone();
        if state.generation().entries.keeps_idle_sessions() == keeps {
            return Ok(());
        }
        run_blocking(move || {
            state.keep_idle_sessions(keeps);
            Ok(())
        })
        .await
    }
}
