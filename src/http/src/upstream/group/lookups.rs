//! Lookups: when the name of an instance has resolved to its address.

use tokio::time::Instant;

#[derive(Clone, Copy)]
pub(super) struct Lookups {
    first_found: Instant,
    last_found: Instant,
    failing_since: Option<Instant>,
}

impl Lookups {
    pub fn new(now: Instant) -> Self {
        Self {
            first_found: now,
            last_found: now,
            failing_since: None,
        }
    }

    pub fn record_found(&mut self, now: Instant) {
        self.last_found = now;
        self.failing_since = None;
    }

    /// Returns whether this is the first failure in a row.
    pub fn record_failure(&mut self, now: Instant) -> bool {
        let is_first = self.failing_since.is_none();
        self.failing_since.get_or_insert(now);
        is_first
    }

    /// Whether the other name got the address after this one last had it, and resolves while this one fails.
    pub fn is_superseded_by(self, other: Self) -> bool {
        other.first_found > self.last_found
            && self
                .failing_since
                .is_some_and(|since| other.last_found > since)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn only_a_new_name_takes_over_an_address() {
        let start = Instant::now();
        let at = |secs| start + Duration::from_secs(secs);
        let mut failing = Lookups::new(at(0));
        failing.record_found(at(2));
        assert!(failing.record_failure(at(4)));
        assert!(!failing.record_failure(at(6)));
        for (first, last, takes_over) in [(1, 7, false), (3, 3, false), (3, 5, true)] {
            let mut other = Lookups::new(at(first));
            other.record_found(at(last));
            assert_eq!(failing.is_superseded_by(other), takes_over);
        }
    }
}
