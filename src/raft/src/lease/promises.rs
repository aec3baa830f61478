//! Promises: until when this node lets no entry of a later term count, because leases of an earlier one may run.
//!
//! openraft's own lease of the leader is not enough: handovers and restarted nodes bypass it.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_base::fault_injection::{self, Fault};
use tokio::time::{Instant, sleep_until};

use super::timers::record_time;
use crate::types::LogId;

/// For each term, when its leader's records end.
pub struct Promises(Mutex<BTreeMap<u64, Instant>>);

impl Promises {
    /// The promises of a process that has just started, and has forgotten those that it made.
    ///
    /// The leases before the term of a committed entry have ended. A node without a vote has confirmed no grant.
    pub fn after_start(committed: Option<LogId>, has_voted: bool) -> Self {
        let term = committed.map_or(0, |id| *id.leader_id);
        let forgotten = has_voted.then(|| (term, Instant::now() + record_time()));
        Self(Mutex::new(forgotten.into_iter().collect()))
    }

    /// Promises the leader of `term` to wait so long. Call it before this node's term is compared with that.
    pub fn make(&self, term: u64, time: Duration) {
        if time.is_zero() {
            return;
        }
        let now = Instant::now();
        let until = now + time.min(record_time());
        let mut promises = self.0.lock();
        promises.retain(|_, until| now < *until);
        let known = promises.entry(term).or_insert(until);
        *known = until.max(*known);
    }

    /// Waits until this entry may count towards a commit. Entries of earlier terms are committed only by a later one.
    pub async fn wait_for(&self, last: Option<LogId>) {
        let term = last.map_or(0, |id| *id.leader_id);
        let until = self.0.lock().range(..term).map(|(_, until)| *until).max();
        if let Some(until) = until.filter(|until| Instant::now() < *until)
            && !fault_injection::is_injected(Fault::SkipPromise)
        {
            sleep_until(until).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn time_to_count(promises: &Promises, term: u64) -> Duration {
        let started = Instant::now();
        let entry = LogId::new_term_index(term, 9);
        promises.wait_for(Some(entry)).await;
        started.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn only_later_terms_wait_for_a_promise() {
        let promises = Promises::after_start(None, false);
        promises.make(3, Duration::from_millis(200));
        promises.make(3, Duration::from_millis(100));
        promises.make(4, Duration::from_millis(300));
        assert_eq!(time_to_count(&promises, 3).await, Duration::ZERO);
        assert_eq!(time_to_count(&promises, 4).await.as_millis(), 200);
        assert_eq!(time_to_count(&promises, 5).await.as_millis(), 100);
    }

    #[tokio::test(start_paused = true)]
    async fn restarted_node_assumes_a_promise() {
        let promises = Promises::after_start(Some(LogId::new_term_index(3, 7)), true);
        assert_eq!(time_to_count(&promises, 3).await, Duration::ZERO);
        assert_eq!(time_to_count(&promises, 4).await, record_time());
    }
}
