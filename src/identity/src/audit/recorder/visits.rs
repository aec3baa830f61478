//! Visits: who has already entered which service today.
//!
//! Every request through a reverse proxy asks this, so it holds only hashes. Their key is random:
//! a client cannot choose a host that hides the visit to another.

use std::collections::HashMap;
use std::hash::{BuildHasher as _, RandomState};
use std::ops::Range;

use smallvec::SmallVec;
use sojourn_base::clock::Millis;
use sojourn_base::limits::ACTIVITY_SERVICES_PER_DAY_MAX;

/// About 32 MB. Beyond it, everybody is forgotten, and their next visits are recorded again.
const PEOPLE_MAX: usize = 450_000;

#[derive(Default)]
pub struct Visits {
    day: Range<Millis>,
    hasher: RandomState,
    services_by_user: HashMap<u64, SmallVec<u32, 4>>,
}

impl Visits {
    /// Whether this visit needs no event: it has one, or the person has reached the daily limit.
    pub fn is_known(&self, user: &str, service: &str, at: Millis) -> bool {
        let services = self.services_by_user.get(&self.hasher.hash_one(user));
        self.day.contains(&at)
            && services.is_some_and(|services| {
                services.len() >= ACTIVITY_SERVICES_PER_DAY_MAX
                    || services.contains(&self.hash_service(service))
            })
    }

    /// Forgets all visits if this is another day.
    pub fn begin_day(&mut self, day: Range<Millis>) {
        if self.day != day {
            self.day = day;
            self.services_by_user = HashMap::new();
        }
    }

    pub fn insert(&mut self, user: &str, service: &str, at: Millis) {
        if !self.day.contains(&at) || self.is_known(user, service, at) {
            return;
        }
        if self.services_by_user.len() == PEOPLE_MAX {
            self.services_by_user.clear();
        }
        let service = self.hash_service(service);
        let services = self.services_by_user.entry(self.hasher.hash_one(user));
        services.or_default().push(service);
    }

    fn hash_service(&self, service: &str) -> u32 {
        self.hasher.hash_one(service) as u32
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn visits_are_limited_for_each_person_and_day() {
        let mut visits = Visits::default();
        visits.begin_day(0..100);
        for service in 0..ACTIVITY_SERVICES_PER_DAY_MAX {
            assert!(!visits.is_known("ada", &service.to_string(), 1));
            visits.insert("ada", &service.to_string(), 1);
        }
        assert!(visits.is_known("ada", "another", 99));
        assert!(!visits.is_known("bob", "0", 99));
        assert!(!visits.is_known("ada", "0", 100));
    }
}
