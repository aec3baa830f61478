//! Leadership: finds out in which term this node may decide Ops.
//!
//! That is a term which it leads and whose first entry it has applied, because its state then
//! contains everything that was acknowledged before. A leader that has not learned cluster time
//! since its process started first asks the other voters for it.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::async_runtime::WatchReceiver as _;
use sojourn_base::fault_injection::{self, Fault};
use tokio::sync::watch;
use tokio::time::{Instant, sleep, timeout};

use super::proposer;
use crate::cluster_clock::ClusterClock;
use crate::context::RaftContext;
use crate::rpc::messages::ClockReading;
use crate::rpc::routes;
use crate::types::NodeId;

/// How long a voter may take to report its clocks: longer than any `cluster.round_trip`.
const CLOCK_TIMEOUT: Duration = Duration::from_millis(750);
/// For how long voters that do not answer are asked again, and how often.
const SYNC_TIMEOUT: Duration = Duration::from_secs(5);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Watches whether this node leads, and prepares it to decide Ops.
pub struct LeadershipMonitor {
    pub context: Arc<RaftContext>,
    /// Set when this node shall decide no more Ops, though it leads.
    pub stop_proposing: watch::Receiver<bool>,
}

impl LeadershipMonitor {
    /// Publishes the term in which this node may decide Ops. Ends when the log stops or all
    /// receivers are dropped.
    pub async fn run(mut self, leading_term: watch::Sender<Option<u64>>) {
        // `metrics` would wake this task with every write
        let mut metrics = self.context.raft.server_metrics();
        loop {
            let (term, is_leader) = {
                let metrics = metrics.borrow_watched();
                (
                    metrics.vote.leader_id.term,
                    metrics.current_leader == Some(metrics.id),
                )
            };
            if !is_leader || *self.stop_proposing.borrow_and_update() {
                leading_term.send_if_modified(|term| term.take().is_some());
            } else if *leading_term.borrow() != Some(term)
                && self.has_applied_own_term(term).await
                && self.sync_clock(term).await
            {
                if self.context.members.count() > 1 {
                    tracing::info!(term, "this node leads the cluster");
                }
                leading_term.send_replace(Some(term));
            }
            let must_retry =
                is_leader && !*self.stop_proposing.borrow() && *leading_term.borrow() != Some(term);
            let is_running = tokio::select! {
                changed = metrics.changed() => changed.is_ok(),
                changed = self.stop_proposing.changed() => changed.is_ok(),
                () = leading_term.closed() => false,
                // a failed attempt changes nothing that would wake this task
                () = sleep(RETRY_INTERVAL), if must_retry => true,
            };
            if !is_running {
                leading_term.send_replace(None);
                return;
            }
        }
    }

    async fn has_applied_own_term(&self, term: u64) -> bool {
        if fault_injection::is_injected(Fault::EarlyLeadership) {
            return true;
        }
        match self.context.confirm_leadership().await {
            Ok(linearizer) if proposer::is_from_term(&linearizer, term) => {
                linearizer.await_ready(&self.context.raft).await.is_ok()
            }
            _ => false,
        }
    }

    /// Learns cluster time, if this node does not know it. Returns `false` if the term ends first.
    async fn sync_clock(&self, term: u64) -> bool {
        self.context.clock.observe_stamp(self.context.state.stamp());
        if self.context.clock.is_synced() {
            self.context.clock.forget_comparison();
            return true;
        }
        let mut others = self.context.members.voters();
        others.retain(|id| *id != self.context.id);
        let wait = self.context.raft.wait(None);
        let mut stop_proposing = self.stop_proposing.clone();
        let is_synced = tokio::select! {
            () = sync_with_voters(&self.context.clock, &others, |id| self.context.ask(id, routes::CLOCK, &())) => true,
            _ = wait.metrics(|m| m.current_leader != Some(m.id) || m.current_term != term, "the term ends") => false,
            _ = stop_proposing.wait_for(|stop| *stop) => false,
        };
        self.context.clock.update_wall_clock(&others);
        is_synced
    }
}

/// Sets cluster time by what the other voters report.
///
/// The first that is available counts: cluster time as another voter extrapolates it, the wall
/// clocks on which a majority agrees, the last stamp in the log. The wall clock of this node alone
/// counts only if there are no other voters.
async fn sync_with_voters<T: Future<Output = Option<ClockReading>>>(
    clock: &ClusterClock,
    others: &[NodeId],
    request_clock: impl Fn(NodeId) -> T,
) {
    let started = Instant::now();
    loop {
        let requests = others.iter().map(|id| {
            let response = timeout(CLOCK_TIMEOUT, request_clock(*id));
            async move {
                response
                    .await
                    .ok()?
                    .map(|reading| clock.note_reading(*id, &reading))
            }
        });
        // one item for each voter that answered: its cluster time, if it knows it
        let reports: Vec<_> = join_all(requests).await.into_iter().flatten().collect();
        if let Some(offset_us) = reports.iter().flatten().max() {
            return clock.resume_from(*offset_us);
        }
        if clock.set_by_majority(others) {
            return;
        }
        // if all voters have answered, another round would change nothing
        if reports.len() == others.len() || started.elapsed() >= SYNC_TIMEOUT {
            break;
        }
        sleep(RETRY_INTERVAL).await;
    }
    clock.resume();
    tracing::warn!(
        "no majority of the voters agrees on the time; cluster time continues from its last value, so sessions last \
         longer by the time that the cluster was stopped; hint: set the machines' clocks by NTP"
    );
}

#[cfg(test)]
mod tests {
    use sojourn_base::clock::{Clock as _, ManualClock};

    use super::*;

    const START: i64 = 1_800_000_000_000;
    const YEARS_10_MS: i64 = 3_652 * 86_400_000;
    const HOUR_MS: i64 = 3_600_000;

    /// The clocks of a node whose wall clock is ten years ahead; the last stamp in the log is
    /// `START`.
    fn clocks_ten_years_ahead() -> (Arc<ManualClock>, ClusterClock) {
        let clock = Arc::new(ManualClock::at(START + YEARS_10_MS));
        (clock.clone(), ClusterClock::new(clock, START))
    }

    fn wall(wall_ms: i64) -> Option<ClockReading> {
        Some(ClockReading { wall_ms, now: None })
    }

    #[tokio::test(start_paused = true)]
    async fn leader_resumes_last_stamp_when_no_voter_answers() {
        let (clock, time) = clocks_ten_years_ahead();
        let started = Instant::now();
        sync_with_voters(&time, &[2, 3], async |_| std::future::pending().await).await;
        assert!(
            time.is_synced() && started.elapsed() < SYNC_TIMEOUT * 2,
            "{:?}",
            started.elapsed()
        );
        assert_eq!(time.now(), START);
        clock.advance(5);
        assert_eq!(time.now(), START + 5);
    }

    #[tokio::test(start_paused = true)]
    async fn disagreeing_wall_clocks_do_not_set_cluster_time() {
        let (_, time) = clocks_ten_years_ahead();
        sync_with_voters(&time, &[2, 3], async |id| wall(START + HOUR_MS * id as i64)).await;
        assert_eq!(time.now(), START);
        let (_, time) = clocks_ten_years_ahead();
        sync_with_voters(&time, &[2], async |_| wall(START + HOUR_MS)).await;
        assert_eq!(time.now(), START, "one of two is no majority");
    }

    #[tokio::test(start_paused = true)]
    async fn voters_that_do_not_answer_are_asked_again() {
        let (_, time) = clocks_ten_years_ahead();
        let started = Instant::now();
        let request_clock = async |id| {
            if started.elapsed() > CLOCK_TIMEOUT {
                wall(START + HOUR_MS + id as i64)
            } else {
                None
            }
        };
        sync_with_voters(&time, &[2, 3], request_clock).await;
        assert_eq!(time.now(), START + HOUR_MS + 3, "the median");
    }

    #[tokio::test(start_paused = true)]
    async fn cluster_time_of_voter_outranks_wall_clocks() {
        let (clock, time) = clocks_ten_years_ahead();
        let request_clock = async |id| match id {
            2 => wall(clock.wall_ms()),
            id => Some(ClockReading {
                wall_ms: clock.wall_ms(),
                now: Some(START + HOUR_MS + id as i64),
            }),
        };
        sync_with_voters(&time, &[2, 4, 3], request_clock).await;
        assert_eq!(time.now(), START + HOUR_MS + 4, "the highest");
    }

    #[tokio::test(start_paused = true)]
    async fn only_voter_uses_wall_clock_from_last_stamp_on() {
        let (_, time) = clocks_ten_years_ahead();
        sync_with_voters(&time, &[], async |_| None).await;
        assert_eq!(time.now(), START + YEARS_10_MS);
        let time = ClusterClock::new(Arc::new(ManualClock::at(START - YEARS_10_MS)), START);
        sync_with_voters(&time, &[], async |_| None).await;
        assert_eq!(time.now(), START);
    }
}
