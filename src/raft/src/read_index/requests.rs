//! Requests: the task that asks the leader for read indexes, regularly, while callers wait, and to renew a lease.
//!
//! A caller needs a request that is sent after its call. So requests overlap, or it would wait for up to two round
//! trips. On one machine, a round trip is only processor time. There, one request is in flight at a time, and all
//! callers that wait share the next.

use std::collections::VecDeque;
use std::sync::Weak;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::future::OptionFuture;
use futures_util::stream::FuturesUnordered;
use sojourn_store::replicated_log::Confirmation;
use tokio::sync::mpsc;
use tokio::time::{Instant, Interval, MissedTickBehavior, sleep_until};

use super::{Freshness, REFRESH_TIMEOUT, ReadIndexClient, ReadWaiter, WAITERS_MAX};
use crate::context::RaftContext;
use crate::lease::holder::LeaseRequest;
use crate::rpc::round_trip::{RECENT_PERIOD, Shortest};
use crate::types::NodeId;

/// About the processor time of one request. As many overlap as would fit into a round trip.
const REQUEST_COST: Duration = Duration::from_micros(250);
/// Most requests that overlap like this. Beyond that, one is sent every [`RETRY_INTERVAL`].
const OVERLAP_MAX: usize = IN_FLIGHT_MAX / 2;
/// How often callers get a new request while the last one has failed, or too many are in flight.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);
/// With so many requests in flight, only the regular ones are added.
const IN_FLIGHT_MAX: usize = 16;

/// A request that has ended.
struct Answer {
    number: u64,
    sent_at: Instant,
    confirmation: Option<Confirmation>,
}

/// Which requests were sent and answered. They are numbered from 1.
#[derive(Default)]
struct Progress {
    /// Each caller, with the number of the first request that was sent after its call.
    waiters: VecDeque<(u64, ReadWaiter)>,
    last_sent: u64,
    last_failed: u64,
    last_confirmed: u64,
    unanswered_since: Option<Instant>,
}

/// The shortest recent time of a request, under one leader and number of voters. An only voter confirms itself in
/// microseconds, which says nothing about the cluster that it becomes.
#[derive(Default)]
struct ConfirmationTime(Option<((Option<NodeId>, usize), Shortest)>);

impl ConfirmationTime {
    fn add(&mut self, context: &RaftContext, took: Duration) {
        let now = Instant::now().into_std();
        let cluster = (context.current_leader(), context.members.voters().len());
        self.0.take_if(|(measured, _)| *measured != cluster);
        let new = || (cluster, Shortest::new(RECENT_PERIOD, now));
        let (_, shortest) = self.0.get_or_insert_with(new);
        shortest.add(now, took);
    }

    fn get(&self) -> Duration {
        let shortest = self.0.as_ref().map(|(_, shortest)| shortest.get());
        shortest.unwrap_or(Duration::MAX)
    }
}

/// Runs until `freshness` is dropped.
pub(super) async fn run(
    freshness: Weak<Freshness>,
    client: ReadIndexClient,
    mut new_waiters: mpsc::Receiver<ReadWaiter>,
) {
    let mut ticks = ticks_every(REFRESH_TIMEOUT);
    let mut retries = ticks_every(RETRY_INTERVAL);
    let mut in_flight = FuturesUnordered::new();
    let mut renewal = FuturesUnordered::new();
    let mut progress = Progress::default();
    let mut round_trip = ConfirmationTime::default();
    loop {
        let may_retry = progress.needs_request() && in_flight.len() < IN_FLIGHT_MAX;
        let mut answer: Option<Answer> = None;
        let mut is_due = false;
        let lease_renewal = client.context.lease.next_renewal();
        tokio::select! {
            Some(()) = OptionFuture::from(lease_renewal.map(sleep_until)) => is_due = true,
            _ = ticks.tick() => is_due = true,
            _ = retries.tick(), if may_retry => is_due = true,
            Some(ended) = in_flight.next() => answer = Some(ended),
            Some(()) = renewal.next() => {}
            waiter = new_waiters.recv() => match waiter {
                Some(waiter) => progress.add(waiter),
                None => return,
            },
        }
        while let Ok(waiter) = new_waiters.try_recv() {
            progress.add(waiter);
        }
        let Some(freshness) = freshness.upgrade() else {
            return;
        };
        // a node that refuses all reads has none
        let max_staleness = freshness.max_staleness().unwrap_or(REFRESH_TIMEOUT);
        if let Some(answer) = answer {
            if answer.confirmation.is_some() {
                round_trip.add(&client.context, answer.sent_at.elapsed());
            }
            progress.note(&answer, &freshness, &client, max_staleness);
        }
        let has_room = in_flight.len() < overlap(round_trip.get());
        let may_send = has_room && progress.last_failed != progress.last_sent;
        if is_due || may_send && progress.needs_request() {
            progress.last_sent += 1;
            let lease = client.begin_lease_request();
            in_flight.push(request(&client, progress.last_sent, lease, max_staleness));
            retries.reset();
        }
        if is_due && freshness.is_cut_off() && renewal.is_empty() {
            renewal.push(client.renew_contact());
        }
        // a learner's link may be metered
        let is_learner = client.context.connections.is_own_node_learner();
        let interval = max_staleness / if is_learner { 3 } else { 4 };
        if interval != ticks.period() {
            ticks = ticks_every(interval);
        }
    }
}

/// A caller gets its own request at once while fewer than this many are in flight.
fn overlap(round_trip: Duration) -> usize {
    let count = round_trip.as_micros() / REQUEST_COST.as_micros();
    usize::try_from(count).map_or(OVERLAP_MAX, |count| count.clamp(1, OVERLAP_MAX))
}

async fn request(
    client: &ReadIndexClient,
    number: u64,
    lease: Option<LeaseRequest>,
    max_staleness: Duration,
) -> Answer {
    Answer {
        number,
        sent_at: Instant::now(),
        confirmation: client
            .confirm(lease, max_staleness.max(REFRESH_TIMEOUT), REFRESH_TIMEOUT)
            .await,
    }
}

impl Progress {
    fn add(&mut self, waiter: ReadWaiter) {
        if self.waiters.len() < WAITERS_MAX {
            self.waiters.push_back((self.last_sent + 1, waiter));
        }
    }

    fn needs_request(&self) -> bool {
        let newest = self.waiters.back();
        newest
            .is_some_and(|(first, _)| *first > self.last_sent || self.last_failed == self.last_sent)
    }

    fn note(
        &mut self,
        answer: &Answer,
        freshness: &Freshness,
        client: &ReadIndexClient,
        max_staleness: Duration,
    ) {
        if answer.number < self.last_confirmed {
            return;
        }
        let members = &client.context.members;
        if let Some(confirmation) = answer.confirmation {
            self.last_confirmed = answer.number;
            self.unanswered_since = None;
            freshness.is_unanswered.store(false, Ordering::Relaxed);
            members.forbid_unverified();
            freshness.confirm(confirmation, answer.sent_at.elapsed());
            let served = self
                .waiters
                .partition_point(|(first, _)| *first <= answer.number);
            for (_, waiter) in self.waiters.drain(..served) {
                // fails if the caller has stopped waiting
                let _ = waiter.answer.send(true);
            }
        } else {
            self.last_failed = self.last_failed.max(answer.number);
            let since = *self.unanswered_since.get_or_insert(answer.sent_at);
            let limit = REFRESH_TIMEOUT * client.context.tuning.write_timeout_factor;
            let waiters = self.waiters.iter();
            let overdue = waiters
                .take_while(|(_, waiter)| waiter.since.elapsed() >= limit)
                .count();
            if overdue > 0 || since.elapsed() > REFRESH_TIMEOUT {
                client.context.contact_file.rule().note_silence();
                freshness.is_unanswered.store(true, Ordering::Relaxed);
            }
            // dropping a waiter tells its caller that no leader answers
            self.waiters.drain(..overdue);
        }
        let silence = self
            .unanswered_since
            .map_or(Duration::ZERO, |since| since.elapsed());
        members.set_out_of_touch(silence > max_staleness);
    }
}

fn ticks_every(interval: Duration) -> Interval {
    let mut ticks = tokio::time::interval(interval);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_overlap_with_distance() {
        let overlap_at = |us| overlap(Duration::from_micros(us));
        assert_eq!(
            [0, 150, 499, 500, 1_200, 150_000].map(overlap_at),
            [1, 1, 1, 2, 4, OVERLAP_MAX]
        );
    }
}
