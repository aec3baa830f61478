//! Round trips: how far away the other nodes are.
//!
//! Requests without log entries, such as heartbeats, show the distance. Even these may wait for a
//! busy processor, so the shortest time of the last seconds counts. Requests with entries also wait
//! for the disk.

use std::collections::{BTreeMap, HashMap};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::types::NodeId;

/// The period of the round trips that decisions use.
pub const RECENT_PERIOD: Duration = Duration::from_secs(5);
/// The period of those that operators see, so that a burst of load is not reported as distance.
const REPORTED_PERIOD: Duration = Duration::from_secs(60);
/// After this time without an answer, the distance of a follower counts as unknown.
const SILENCE_MAX: Duration = Duration::from_secs(3);
/// A round trip is reported after so many answers. The first includes the time to connect.
const ANSWERS_MIN: u64 = 4;

/// The round trips between this node and each peer.
#[derive(Default)]
pub struct RoundTrips {
    heartbeats: Mutex<HashMap<NodeId, PeerRoundTrips>>,
}

/// The round trips to one peer.
struct PeerRoundTrips {
    recent: Shortest,
    reported: Shortest,
    last_at: Instant,
    answers: u64,
}

impl PeerRoundTrips {
    fn is_answering(&self) -> bool {
        self.last_at.elapsed() < SILENCE_MAX
    }
}

/// The shortest time of the current period, and of the one before.
pub struct Shortest {
    times: [Duration; 2],
    period: Duration,
    period_began_at: Instant,
}

impl Shortest {
    pub fn new(period: Duration, now: Instant) -> Self {
        Self {
            times: [Duration::MAX; 2],
            period,
            period_began_at: now,
        }
    }

    pub fn add(&mut self, now: Instant, took: Duration) {
        if now.duration_since(self.period_began_at) >= self.period {
            self.times = [took, self.times[0]];
            self.period_began_at = now;
        }
        self.times[0] = self.times[0].min(took);
    }

    pub fn get(&self) -> Duration {
        self.times[0].min(self.times[1])
    }
}

impl RoundTrips {
    /// Records how long `peer` took to answer.
    pub fn record(&self, peer: NodeId, took: Duration) {
        self.record_at(Instant::now(), peer, took);
    }

    fn record_at(&self, now: Instant, peer: NodeId, took: Duration) {
        let first = || PeerRoundTrips {
            recent: Shortest::new(RECENT_PERIOD, now),
            reported: Shortest::new(REPORTED_PERIOD, now),
            last_at: now,
            answers: 0,
        };
        let mut peers = self.heartbeats.lock();
        let times = peers.entry(peer).or_insert_with(first);
        times.recent.add(now, took);
        times.reported.add(now, took);
        times.last_at = now;
        times.answers += 1;
    }

    /// The round trip to a peer; `None` while it does not answer.
    pub fn to_peer(&self, peer: NodeId) -> Option<Duration> {
        let peers = self.heartbeats.lock();
        let times = peers.get(&peer)?;
        times.is_answering().then(|| times.recent.get())
    }

    /// The round trips that were measured often enough to tell an operator.
    pub fn confirmed(&self) -> BTreeMap<NodeId, Duration> {
        let peers = self.heartbeats.lock();
        let measured = peers
            .iter()
            .filter(|(_, it)| it.answers >= ANSWERS_MIN && it.is_answering());
        measured.map(|(id, it)| (*id, it.reported.get())).collect()
    }

    /// The round trip after which a majority of the voters can have answered this node, which is
    /// one of them. `others` are the other voters. Zero if it is unknown.
    pub fn to_majority(&self, others: &[NodeId]) -> Duration {
        let mut times: Vec<Duration> = others
            .iter()
            .filter_map(|peer| self.to_peer(*peer))
            .collect();
        times.sort_unstable();
        let needed = others.len().div_ceil(2);
        needed
            .checked_sub(1)
            .and_then(|last| times.get(last))
            .copied()
            .unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    #[test]
    fn shortest_round_trip_counts_for_two_periods() {
        let round_trips = RoundTrips::default();
        let start = Instant::now();
        assert_eq!(round_trips.to_peer(2), None);
        for (at, took, shortest) in [
            (0, 1, 1),
            (1, 7, 1),
            (5, 7, 1),
            (9, 7, 1),
            (10, 7, 7),
            (11, 2, 2),
        ] {
            round_trips.record_at(start + Duration::from_secs(at), 2, took * MS);
            assert_eq!(round_trips.to_peer(2), Some(shortest * MS), "after {at} s");
        }
    }

    #[test]
    fn only_a_lasting_delay_is_reported() {
        let round_trips = RoundTrips::default();
        let start = Instant::now();
        round_trips.record_at(start, 2, MS);
        for (seconds, reported) in [(1..60, MS), (60..121, 200 * MS)] {
            for at in seconds {
                round_trips.record_at(start + Duration::from_secs(at), 2, 200 * MS);
            }
            assert_eq!(round_trips.to_peer(2), Some(200 * MS));
            assert_eq!(round_trips.confirmed()[&2], reported);
        }
    }

    #[test]
    fn majority_answers_before_distant_voters() {
        let round_trips = RoundTrips::default();
        assert_eq!(round_trips.to_majority(&[]), Duration::ZERO);
        assert_eq!(
            round_trips.to_majority(&[2, 3]),
            Duration::ZERO,
            "nothing is measured yet"
        );
        for (peer, took) in [(2, 20), (3, 1), (4, 5), (5, 90)] {
            round_trips.record(peer, took * MS);
        }
        assert_eq!(round_trips.to_majority(&[2]), 20 * MS);
        assert_eq!(round_trips.to_majority(&[2, 3]), MS);
        assert_eq!(round_trips.to_majority(&[2, 3, 4, 5]), 5 * MS);
        assert_eq!(
            round_trips.to_majority(&[6, 2, 7]),
            Duration::ZERO,
            "two of four do not answer"
        );
    }
}
