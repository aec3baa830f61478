//! Settled time: lets a read report a key as expired only when no renewal of it can be in flight.
//!
//! The leader's decisions have rising times. So once this node has applied one that is later than a deadline, that
//! deadline is final. While apps write, that takes a moment. Otherwise the node asks the leader for its time, which
//! writes nothing to the log, and settles all earlier deadlines at once.

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::state::format::ORDERED_EXPIRY;

use super::Keyspace;

impl Keyspace {
    /// A time by which the reads that have already arrived can judge all deadlines.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers.
    pub(super) async fn settled_time(&self) -> Result<Millis> {
        let now = self.log.now();
        // a read that may miss other writes may miss a renewal, too
        if !self.are_reads_fresh() || self.log.format() < ORDERED_EXPIRY {
            return Ok(now);
        }
        // one request at a time, and its answer serves all who have waited since before it
        let _turn = self.settling.lock().await;
        if self.state.current().entries.settled_time() < now {
            let time = self.ask_for_settled_time().await?;
            self.state.current().entries.advance_settled_time(time);
        }
        Ok(self.state.current().entries.settled_time())
    }

    async fn ask_for_settled_time(&self) -> Result<Millis> {
        match self.log.submit(Op::SettleTime).await {
            Ok(Outcome::Time(time)) => Ok(time),
            Ok(other) => Err(Error::Internal(format!(
                "unexpected answer to a request for the time: {other:?}"
            ))),
            // the caller only reads, and may ask again
            Err(Error::OutcomeUnknown) => Err(Error::Unavailable("no leader answers".into())),
            Err(error) => Err(error),
        }
    }
}
