//! Stamp: cluster time, as the leader writes it to the log.
//!
//! A node that starts with its clock set back continues from the last stamp.

use std::time::Duration;

use sojourn_base::error::Result;
use sojourn_store::state::Record;
use tokio::time::timeout;

use super::context::RaftContext;
use super::run_blocking;

/// How old the newest stamp in the log may become, milliseconds of cluster time.
pub const STAMP_INTERVAL_MS: i64 = 60_000;

/// How long writing a stamp may take. A leader that lost its majority would wait forever.
const STAMP_TIMEOUT: Duration = Duration::from_secs(5);

/// Writes cluster time to the log; returns whether that was committed in time.
pub async fn write_stamp(context: &RaftContext) -> bool {
    let record = Record {
        stamp: context.clock.stamp(),
        changes: Vec::new(),
    };
    let error = match timeout(STAMP_TIMEOUT, context.raft.client_write(record.into())).await {
        Ok(Ok(_)) => return true,
        Ok(Err(e)) => e.to_string(),
        Err(elapsed) => elapsed.to_string(),
    };
    tracing::debug!(error, "cluster time was not written to the log");
    false
}

/// Removes the entries that expired while the only voter was stopped, after it has written the time
/// to the log.
///
/// Otherwise the cache would keep them for their full duration again. Must run before any other
/// write.
pub async fn expire_after_downtime(context: &RaftContext) -> Result<()> {
    let clock = &context.clock;
    let last = context.state.stamp();
    if last == 0 || clock.now() - last < STAMP_INTERVAL_MS || !write_stamp(context).await {
        return Ok(());
    }
    let state = context.state.clone();
    let forgotten = run_blocking(move || Ok(state.remove_expired())).await?;
    let stopped_secs = (clock.now() - last) / 1_000;
    tracing::info!(
        forgotten,
        stopped_secs,
        "removed the entries that expired while the node was stopped"
    );
    Ok(())
}
