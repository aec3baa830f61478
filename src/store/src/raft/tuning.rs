//! Tuning: the log's timers. The program always uses [`LogTuning::PRODUCTION`].
//!
//! Tests pass other values, so that their results do not depend on how fast or busy the machine is.

use std::time::Duration;

use crate::jobs::Job;

#[derive(Debug, Clone)]
pub struct LogTuning {
    pub timers: RaftTimers,
    /// Multiplies every limit on the CPU time of a decision. The limits on work stay.
    pub decision_time_factor: u32,
    /// Multiplies how long a write may wait for a leader, for its turn and for its outcome.
    pub write_timeout_factor: u32,
    /// The jobs that run only on request.
    pub unscheduled_jobs: Vec<Job>,
}

impl LogTuning {
    pub const PRODUCTION: Self = Self {
        timers: RaftTimers::PRODUCTION,
        decision_time_factor: 1,
        write_timeout_factor: 1,
        unscheduled_jobs: Vec::new(),
    };
}

/// The timers of elections and replication.
#[derive(Debug, Clone, Copy)]
pub struct RaftTimers {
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
        heartbeat_ms: 50,
        election_min_ms: 150,
        election_max_ms: 240,
        elects_by_timeout: true,
    };

    /// For tests: the lease outlasts a pause of the process, and an idle cluster uses little CPU.
    pub const SLOW: Self = Self {
        heartbeat_ms: 500,
        election_min_ms: 1_400,
        election_max_ms: 1_500,
        elects_by_timeout: true,
    };

    /// Leadership is handed only to a voter that answered a heartbeat within this time. It may miss
    /// one, and answer the next one late.
    pub(super) fn heartbeat_age_max(self) -> Duration {
        Duration::from_millis(2 * self.heartbeat_ms + 200)
    }
}
