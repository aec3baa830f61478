//! Holder: this node's own lease, and when it asks for one.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_base::clock::Clock;
use tokio::time::{Instant, sleep};

use super::timers::{lease_time, record_time};
use crate::rpc::messages::LogEnd;

/// How often a lease is renewed, and for how long after the last read.
const RENEWAL_INTERVAL: Duration = Duration::from_millis(20);
const DEMAND_TIME: Duration = Duration::from_secs(2);
/// For how long a node whose clocks have stood still takes no lease.
const DISTRUST_TIME: Duration = Duration::from_hours(7 * 24);

pub struct Holder {
    clock: Arc<dyn Clock>,
    state: Mutex<State>,
    leased_reads: AtomicU64,
}

#[derive(Default)]
struct State {
    wanted_at: Option<Instant>,
    asked_at: Option<Instant>,
    lease: Option<Lease>,
    /// The highest index of the highest term.
    announced: LogEnd,
    /// When this node's clocks were last found to have stood still, and for how long.
    last_pause: Option<(Instant, Duration)>,
    is_stopping: bool,
}

/// When a request for a lease was sent, by all three clocks. Each can miss a pause that another counts.
#[derive(Clone, Copy)]
pub struct LeaseRequest {
    at: Instant,
    boot_us: i64,
    wall_ms: i64,
}

#[derive(Clone, Copy)]
struct Lease {
    request: LeaseRequest,
    term: u64,
    read_index: u64,
}

/// What a lease says at one moment.
pub struct Assurance {
    pub term: u64,
    /// This node has applied the log at least so far.
    pub applied_index: u64,
    /// Every committed entry is in this node's log, if that reaches this index.
    pub announced_index: u64,
}

impl Holder {
    pub fn new(clock: Arc<dyn Clock>) -> Self {
        Self {
            clock,
            state: Mutex::default(),
            leased_reads: AtomicU64::new(0),
        }
    }

    /// What the lease says now, if there is one. Otherwise the next request for a read index asks for it.
    pub fn consult(&self) -> Option<Assurance> {
        let mut state = self.state.lock();
        state.wanted_at = Some(Instant::now());
        let lease = state.lease.filter(|lease| self.holds(lease))?;
        (state.announced.term == lease.term).then_some(Assurance {
            term: lease.term,
            applied_index: lease.read_index,
            announced_index: state.announced.index,
        })
    }

    fn holds(&self, lease: &Lease) -> bool {
        let request = lease.request;
        let by_boot_us = self.clock.boot_us() - request.boot_us;
        let by_wall_us = (self.clock.wall_ms() - request.wall_ms).saturating_mul(1_000);
        let age_us = u64::try_from(by_boot_us.max(by_wall_us)).unwrap_or(0);
        request.at.elapsed().max(Duration::from_micros(age_us)) < lease_time()
    }

    /// When the lease must be renewed; `None` if there is none, or no read needs it.
    pub fn next_renewal(&self) -> Option<Instant> {
        let state = self.state.lock();
        let is_held = state.lease.is_some_and(|lease| self.holds(&lease));
        (is_held && state.wants_lease()).then_some(state.asked_at? + RENEWAL_INTERVAL)
    }

    /// Call before a request for a read index is sent. Returns whether it asks for a lease, too.
    pub fn begin_request(&self) -> Option<LeaseRequest> {
        let mut state = self.state.lock();
        let is_recent = |at: Instant| at.elapsed() < RENEWAL_INTERVAL;
        if !state.wants_lease() || state.asked_at.is_some_and(is_recent) {
            return None;
        }
        Some(LeaseRequest {
            at: *state.asked_at.insert(Instant::now()),
            boot_us: self.clock.boot_us(),
            wall_ms: self.clock.wall_ms(),
        })
    }

    /// Begins to use a granted lease. This node must have applied its read index.
    pub fn accept(&self, request: LeaseRequest, announced: LogEnd, read_index: u64) {
        let mut state = self.state.lock();
        state.announced = state.announced.max(announced);
        let is_newest = state.lease.is_none_or(|held| held.request.at < request.at);
        if is_newest && state.wants_lease() {
            state.lease = Some(Lease {
                request,
                term: announced.term,
                read_index,
            });
        }
    }

    /// Notes that a leader may commit the entries up to here without this node.
    pub fn note_announcement(&self, announced: LogEnd) {
        let mut state = self.state.lock();
        state.announced = state.announced.max(announced);
    }

    /// Notes how much time this node's clocks have lost against the leader's.
    pub fn note_lost_time(&self, lost: Duration) {
        if lost > record_time() - lease_time() {
            let mut state = self.state.lock();
            state.last_pause = Some((Instant::now(), lost));
            state.lease = None;
        }
    }

    /// For how long this node's clocks have stood still, if that keeps it from a lease that its reads would use.
    pub fn disqualifying_pause(&self) -> Option<Duration> {
        let state = self.state.lock();
        state.wanted_at.and(state.recent_pause())
    }

    /// Asks for no more leases, and waits until no write would wait for this node.
    pub async fn give_up(&self) {
        let since_last_lease = {
            let mut state = self.state.lock();
            state.is_stopping = true;
            state.lease.take().map(|lease| lease.request.at.elapsed())
        };
        // a renewal may be on its way
        let record_left =
            since_last_lease.map(|since| (record_time() + lease_time()).checked_sub(since));
        if let Some(time) = record_left.flatten() {
            sleep(time).await;
        }
    }

    pub fn count_leased_read(&self) {
        self.leased_reads.fetch_add(1, Ordering::Relaxed);
    }

    pub fn leased_reads(&self) -> u64 {
        self.leased_reads.load(Ordering::Relaxed)
    }
}

impl State {
    fn wants_lease(&self) -> bool {
        let has_demand = self.wanted_at.is_some_and(|at| at.elapsed() < DEMAND_TIME);
        has_demand && !self.is_stopping && self.recent_pause().is_none()
    }

    fn recent_pause(&self) -> Option<Duration> {
        let (found_at, lost) = self.last_pause?;
        (found_at.elapsed() < DISTRUST_TIME).then_some(lost)
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::clock::ManualClock;
    use tokio::time::advance;

    use super::*;

    const GRANT: LogEnd = LogEnd { term: 3, index: 12 };

    fn holder_with_lease() -> (Arc<ManualClock>, Holder) {
        let clock = Arc::new(ManualClock::at(1_000_000));
        let holder = Holder::new(clock.clone());
        assert!(holder.begin_request().is_none(), "nobody has read yet");
        assert!(holder.consult().is_none());
        let request = holder.begin_request().expect("ask for a lease");
        holder.accept(request, GRANT, 10);
        assert!(holder.consult().is_some());
        (clock, holder)
    }

    #[tokio::test(start_paused = true)]
    async fn any_clock_ends_a_lease() {
        let (_, holder) = holder_with_lease();
        advance(lease_time()).await;
        assert!(holder.consult().is_none() && holder.next_renewal().is_none());
        let (clock, holder) = holder_with_lease();
        clock.jump_wall(50);
        assert!(holder.consult().is_none());
        let (clock, holder) = holder_with_lease();
        clock.advance(50);
        clock.jump_wall(-50);
        assert!(holder.consult().is_none());
    }

    #[tokio::test(start_paused = true)]
    async fn announcements_only_rise() {
        let (_, holder) = holder_with_lease();
        for index in [15, 14] {
            holder.note_announcement(LogEnd { index, ..GRANT });
        }
        let announced = holder.consult().map(|lease| lease.announced_index);
        assert_eq!(announced, Some(15));
        holder.note_announcement(LogEnd { term: 4, index: 13 });
        assert!(holder.consult().is_none(), "another node leads");
    }

    #[tokio::test(start_paused = true)]
    async fn paused_clocks_prevent_leases_for_a_week() {
        let (_, holder) = holder_with_lease();
        holder.note_lost_time(Duration::from_millis(300));
        assert!(holder.consult().is_some());
        holder.note_lost_time(Duration::from_secs(2));
        advance(DISTRUST_TIME / 2).await;
        assert!(holder.consult().is_none() && holder.begin_request().is_none());
        assert_eq!(holder.disqualifying_pause(), Some(Duration::from_secs(2)));
        advance(DISTRUST_TIME / 2).await;
        assert!(holder.consult().is_none() && holder.begin_request().is_some());
    }
}
