//! Settled time: lets a read report a key as expired only when no renewal of it can be in flight.
//!
//! The leader's decisions have rising times. So once this node has applied one that is later than a deadline, that
//! deadline is final. While apps write, that takes a moment. Otherwise the node asks the leader for its time, which
//! settles all earlier deadlines at once. That needs no log entry, unless it has to follow others that are in flight.

use std::time::Duration;

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{Op, Outcome};
use tokio::time::timeout;

use super::{Keyspace, Scope};

/// How long a read waits for a settled time: as long as a write waits for its outcome.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(5);

impl Keyspace {
    /// A time by which the reads that have already arrived can judge all deadlines.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers.
    pub(super) async fn settled_time(&self, scope: &Scope) -> Result<Millis> {
        let now = self.log.now();
        // a read that may miss other writes may miss a renewal, too
        if !self.are_reads_fresh() {
            return Ok(now);
        }
        match timeout(SETTLE_TIMEOUT, settle(self, scope, now)).await {
            // the caller only reads, and may ask again
            Err(_) | Ok(Err(Error::OutcomeUnknown)) => {
                Err(Error::Unavailable("no leader answers".into()))
            }
            Ok(result) => result,
        }
    }
}

/// Asks the leader for its time, unless another request settles `wanted` first. One is sent at a time.
async fn settle(keyspace: &Keyspace, scope: &Scope, wanted: Millis) -> Result<Millis> {
    let _turn = keyspace.settling.lock().await;
    let settled = keyspace.state.current().entries.settled_time();
    if settled >= wanted {
        return Ok(settled);
    }
    let app = scope.app_name().to_owned();
    match keyspace.log.submit(Op::SettleTime { app }).await? {
        Outcome::Time(time) => {
            keyspace.state.current().entries.advance_settled_time(time);
            Ok(time)
        }
        other => Err(Error::Internal(format!(
            "unexpected answer to a request for the time: {other:?}"
        ))),
    }
}
