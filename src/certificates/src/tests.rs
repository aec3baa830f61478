//! The schedule of one host, against a simulated CA that responds at random for a year.

use std::time::Duration;

use proptest::prelude::*;
use proptest::sample::select;
use sojourn_base::clock::Millis;

use super::CertificateHealth;
use super::authority::Failure;
use super::record::{HostRecord, Issued, PendingOrder};
use super::schedule::{AT_ONCE, Situation};

const CA: &str = "https://ca.example/dir";
const HOUR: Millis = 3_600_000;
const DAY: Millis = 24 * HOUR;

fn issue(date: Millis, lifetime: Millis, received_at: Millis) -> Issued {
    Issued {
        directory: CA.to_owned(),
        sealed_key: date.to_le_bytes().to_vec().into(),
        not_before: date,
        not_after: date + lifetime,
        received_at,
        ..Issued::default()
    }
}

fn at(now: Millis) -> Situation {
    Situation {
        directory: CA.to_owned(),
        paused_until: AT_ONCE,
        now,
        unix_epoch: 0,
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Behaviour {
    Works,
    IsDown,
    AsksToWait { hours: u32 },
    FailsValidation,
    LosesOrder,
    RefusesDownload,
    Recalls,
    AdvisesTooLate,
    LeaderCrashes,
}

const BEHAVIOURS: &[Behaviour] = &[
    Behaviour::Works,
    Behaviour::IsDown,
    Behaviour::AsksToWait { hours: 3 },
    Behaviour::AsksToWait { hours: 168 },
    Behaviour::FailsValidation,
    Behaviour::LosesOrder,
    Behaviour::RefusesDownload,
    Behaviour::Recalls,
    Behaviour::AdvisesTooLate,
    Behaviour::LeaderCrashes,
];

#[derive(Default)]
struct Simulation {
    record: HostRecord,
    lifetime: Millis,
    now: Millis,
    /// What the CA knows of the current order.
    is_order_lost: bool,
    finalized_at: Option<Millis>,
    asked_until: Millis,
    issuances: Vec<Millis>,
    failed_validations: Vec<Millis>,
    /// Since when `sojourn status` has had a problem.
    reported_since: Option<Millis>,
}

impl Simulation {
    fn new(lifetime: Millis) -> Self {
        Self {
            record: HostRecord::default().succeeded(issue(0, lifetime, 0)),
            lifetime,
            issuances: vec![0],
            ..Self::default()
        }
    }

    fn situation(&self) -> Situation {
        let pause = self.record.renewal_at(CA).and_then(|it| it.ca_paused_until);
        Situation {
            paused_until: pause.unwrap_or(AT_ONCE),
            ..at(self.now)
        }
    }

    fn run(&mut self, behaviour: Behaviour, duration: Millis) {
        let end = self.now + duration;
        while self.now < end {
            self.check_status();
            let situation = self.situation();
            if self.record.due_at(&situation) <= self.now {
                self.attempt(behaviour, &situation);
            } else if self.record.is_advice_due(&situation) {
                self.advise(behaviour);
            }
            let due_at = self.record.due_at(&self.situation());
            let step_max = (self.lifetime / 24).min(6 * HOUR);
            self.now = due_at.clamp(self.now + 1_000, self.now + step_max);
        }
    }

    fn check_status(&mut self) {
        let view = self.record.to_view("a.example", &self.situation());
        let expires_at = view.expires_at.expect("keep the certificate");
        if [CertificateHealth::Expiring, CertificateHealth::Expired].contains(&view.health) {
            self.reported_since.get_or_insert(self.now);
        } else {
            self.reported_since = None;
        }
        let is_warned = self
            .reported_since
            .is_some_and(|since| since <= expires_at - self.lifetime / 12);
        assert!(self.now <= expires_at || is_warned, "{view:?}");
    }

    fn advise(&mut self, behaviour: Behaviour) {
        assert!(self.now >= self.asked_until);
        let issued = self.record.issued.as_ref().expect("keep the certificate");
        let starts = [
            (Behaviour::Works, issued.usual_renewal()),
            (Behaviour::Recalls, self.now - self.lifetime),
            (Behaviour::AdvisesTooLate, issued.not_after),
        ];
        let start = starts.into_iter().find(|(it, _)| *it == behaviour);
        let window = start.map(|(_, start)| (start, start + self.lifetime / 50));
        self.record = self
            .record
            .advised(window, Duration::from_hours(6), self.now);
    }

    fn attempt(&mut self, behaviour: Behaviour, situation: &Situation) {
        assert!(self.now >= self.asked_until);
        self.record = self.record.begun(situation);
        if behaviour == Behaviour::LeaderCrashes && self.record.pending_order().is_none() {
            // it loses the result, and its successor continues the order
            let _ = self.order(behaviour);
            return;
        }
        self.record = match self.order(behaviour) {
            Ok(issued) => self.record.succeeded(issued),
            Err(failure) => self.record.failed(&failure, situation),
        };
    }

    fn order(&mut self, behaviour: Behaviour) -> Result<Issued, Failure> {
        let mut failure = Failure::temporary("refused");
        if let Behaviour::AsksToWait { hours } = behaviour {
            self.asked_until = self.now + Millis::from(hours) * HOUR;
            failure.asked_wait = Duration::from_hours(hours.into());
            failure.shared_wait = failure.asked_wait;
            return Err(failure);
        }
        if behaviour == Behaviour::IsDown {
            return Err(failure);
        }
        if self.record.pending_order().is_none() {
            self.record = self.record.ordered(PendingOrder::default());
            self.is_order_lost = false;
            self.finalized_at = None;
        }
        self.is_order_lost |= behaviour == Behaviour::LosesOrder;
        if self.is_order_lost {
            return Err(failure);
        }
        if self.finalized_at.is_none() {
            // Let's Encrypt reuses a validation for much longer
            let is_validated = self.issuances.last() > Some(&(self.now - HOUR));
            if behaviour == Behaviour::FailsValidation && !is_validated {
                self.failed_validations.push(self.now);
                failure.is_order_invalid = true;
                return Err(failure);
            }
            self.issuances.push(self.now);
        }
        self.record = self.record.finalizing(self.now);
        let date = *self.finalized_at.get_or_insert(self.now);
        if behaviour == Behaviour::RefusesDownload {
            return Err(Failure::lasting("not found"));
        }
        Ok(issue(date, self.lifetime, self.now))
    }
}

fn has_at_most_five_within(times: &[Millis], span: Millis) -> bool {
    times.windows(6).all(|it| it[5] - it[0] > span)
}

#[test]
fn waits_shrink_before_the_expiry() {
    let mut simulation = Simulation::new(HOUR);
    simulation.run(Behaviour::IsDown, HOUR * 9 / 10);
    assert!(simulation.record.due_at(&simulation.situation()) < HOUR);
}

#[test]
fn failing_renewal_of_short_certificate_is_reported_early() {
    for behaviour in [
        Behaviour::IsDown,
        Behaviour::FailsValidation,
        Behaviour::RefusesDownload,
        Behaviour::AsksToWait { hours: 168 },
    ] {
        let mut simulation = Simulation::new(12 * HOUR);
        simulation.run(behaviour, 13 * HOUR);
        let since = simulation.reported_since.expect("report the problem");
        assert!(since > 8 * HOUR && since < 9 * HOUR, "{behaviour:?}");
    }
}

#[test]
fn only_unrequested_certificates_survive_another_ca() {
    let other = Situation {
        directory: "https://other.example/dir".to_owned(),
        ..at(HOUR)
    };
    let new = Issued {
        directory: other.directory.clone(),
        ..issue(HOUR, DAY, HOUR)
    };
    let record = Simulation::new(DAY).record;
    for (record, survives) in [(record.requested(), false), (record, true)] {
        assert_eq!(record.due_at(&other), AT_ONCE);
        let begun = record.begun(&other);
        assert_eq!(begun.due_at(&at(HOUR)) > HOUR, survives);
        let changed = begun.succeeded(new.clone());
        assert_eq!(changed.restored(&at(HOUR)).is_some(), survives);
        assert!(changed.restored(&at(2 * DAY)).is_none());
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(ProptestConfig::default().cases / 4))]

    #[test]
    fn renewal_is_due_after_two_thirds(third in HOUR..3_000 * HOUR, unix_epoch in -HOUR / 2..HOUR) {
        let situation = Situation { unix_epoch, ..at(0) };
        prop_assert_eq!(Simulation::new(3 * third).record.due_at(&situation), 2 * third + unix_epoch);
    }

    #[test]
    fn random_year_keeps_limits_and_warns_early(
        lifetime in select(vec![DAY, 45 * DAY, 90 * DAY]),
        periods in prop::collection::vec((select(BEHAVIOURS), prop_oneof![1..HOUR, HOUR..20 * DAY]), 1..40),
    ) {
        let mut simulation = Simulation::new(lifetime);
        for (behaviour, duration) in periods.into_iter().cycle() {
            simulation.run(behaviour, duration);
            if simulation.now > 365 * DAY {
                break;
            }
        }
        // the limits of Let's Encrypt, for its lifetimes
        if lifetime > DAY {
            prop_assert!(has_at_most_five_within(&simulation.issuances, 7 * DAY));
            prop_assert!(has_at_most_five_within(&simulation.failed_validations, HOUR));
        }
        // nothing that was stored keeps a working CA from delivering, or causes an alarm afterwards
        simulation.run(Behaviour::Works, 14 * DAY);
        for _ in 0..100 {
            simulation.run(Behaviour::Works, lifetime / 50);
            prop_assert_eq!(simulation.reported_since, None);
        }
    }
}
