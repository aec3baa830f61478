//! Tuning: the log's timers. The program uses [`LogTuning::PRODUCTION`], stretched for
//! `cluster.round_trip`.
//!
//! Tests pass other values, so that their results do not depend on how fast or busy the machine is.

use std::time::Duration;

use sojourn_base::limits;
use sojourn_store::jobs::Job;

#[derive(Debug, Clone)]
pub struct LogTuning {
    pub timers: RaftTimers,
    /// Multiplies every limit on the CPU time of a decision. The limits on work stay.
    pub decision_time_factor: u32,
    /// Multiplies how long a write may wait for a leader, for its turn and for its outcome. Also
    /// applies to the reads that wait for the leader beside it.
    pub write_timeout_factor: u32,
    /// How long a member must be silent before the leader removes it by itself.
    pub silence_min: Duration,
    /// The same for a new node that has never caught up.
    pub join_silence_max: Duration,
    /// The jobs that run only on request.
    pub unscheduled_jobs: Vec<Job>,
}

impl LogTuning {
    pub const PRODUCTION: Self = Self {
        timers: RaftTimers::PRODUCTION,
        decision_time_factor: 1,
        write_timeout_factor: 1,
        silence_min: limits::REMOVAL_SILENCE_MIN,
        join_silence_max: limits::JOIN_SILENCE_MAX,
        unscheduled_jobs: Vec::new(),
    };
}

/// The timers of elections and replication.
#[derive(Debug, Clone, Copy)]
pub struct RaftTimers {
    /// The longest round trip between voters for which these timers are made.
    pub round_trip: Duration,
    pub heartbeat_ms: u64,
    pub election_min_ms: u64,
    /// Also the leader's lease.
    pub election_max_ms: u64,
    /// Otherwise the leader changes only by a handover or [`super::RaftLog::start_election`].
    pub elects_by_timeout: bool,
}

impl RaftTimers {
    /// A voter stands for election after the longest election timeout plus its own without a
    /// heartbeat, so a killed leader is replaced after 0.4 to 0.5 s.
    pub const PRODUCTION: Self = Self {
        round_trip: Duration::from_millis(100),
        heartbeat_ms: 50,
        election_min_ms: 150,
        election_max_ms: 240,
        elects_by_timeout: true,
    };

    /// For tests: the lease outlasts a pause of the process, and an idle cluster uses little CPU.
    pub const SLOW: Self = Self {
        round_trip: Duration::from_millis(500),
        heartbeat_ms: 500,
        election_min_ms: 1_400,
        election_max_ms: 1_500,
        elects_by_timeout: true,
    };

    /// These timers, or longer ones if the voters are further apart.
    ///
    /// One heartbeat is in flight at a time. So the leader's lease should last for two round trips
    /// and the interval between heartbeats; writes wait while it has expired.
    #[must_use]
    pub fn stretched_for(self, round_trip: Duration) -> Self {
        if round_trip <= self.round_trip {
            return self;
        }
        let ms = round_trip.as_millis() as u64;
        Self {
            round_trip,
            heartbeat_ms: self.heartbeat_ms.max(ms / 4),
            election_min_ms: self.election_min_ms.max(ms * 3 / 2),
            election_max_ms: self.election_max_ms.max(ms * 12 / 5),
            ..self
        }
    }

    /// Whether two round trips of this length outlast the leader's lease.
    pub fn is_too_far(self, round_trip: Duration) -> bool {
        2 * round_trip > Duration::from_millis(self.election_max_ms)
    }

    /// The line of the configuration file that suits this round trip.
    pub fn setting_for(round_trip: Duration) -> String {
        let ms = round_trip.as_millis().next_multiple_of(50);
        format!("cluster.round_trip = \"{ms}ms\"")
    }

    /// How long a voter may take to answer a short request, with a new connection.
    pub(super) fn answer_timeout(self) -> Duration {
        Duration::from_secs(1).max(4 * self.round_trip)
    }

    /// Leadership is handed only to a voter that answered a heartbeat within this time. It may miss
    /// one, and answer the next one late.
    pub(super) fn heartbeat_age_max(self, round_trip: Duration) -> Duration {
        Duration::from_millis(2 * self.heartbeat_ms + 200) + 2 * round_trip
    }
}
