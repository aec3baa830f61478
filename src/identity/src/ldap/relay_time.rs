//! Relay time: the longest time that the leader has recently taken to answer a learner's LDAP question.
//!
//! The learner delays all failed sign-ins accordingly, so that timing does not reveal who is in the
//! directory. The value halves every five minutes. A quick answer does not lower it, or directory accounts
//! would be refused sooner than unknown names.

use std::time::Duration;

use sojourn_base::limits::ldap::SERVER_TIMEOUT;
use tokio::time::Instant;

const HALF_LIFE: Duration = Duration::from_secs(5 * 60);

#[derive(Default)]
pub(super) struct RelayTime {
    peak: Duration,
    recorded_at: Option<Instant>,
}

impl RelayTime {
    pub fn record(&mut self, time: Duration, now: Instant) {
        // without a limit, one stall would delay refusals by a minute
        self.peak = self.at(now).max(time.min(SERVER_TIMEOUT));
        self.recorded_at = Some(now);
    }

    pub fn at(&self, now: Instant) -> Duration {
        let age = now.duration_since(self.recorded_at.unwrap_or(now));
        self.peak
            .mul_f64(0.5_f64.powf(age.div_duration_f64(HALF_LIFE)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_time_lowers_the_peak() {
        let now = Instant::now();
        let mut time = RelayTime::default();
        time.record(Duration::from_secs(2), now);
        time.record(Duration::from_millis(5), now);
        assert_eq!(time.at(now), Duration::from_secs(2));
        assert_eq!(time.at(now + HALF_LIFE), Duration::from_secs(1));
    }
}
