//! Schedule: when a host is due, and what each step of an attempt does to its record.
//!
//! These are pure functions. Times are cluster time, apart from the dates in a certificate;
//! `unix_epoch` is the difference.

use std::time::Duration;

use sojourn_base::clock::Millis;
use sojourn_base::limits::certificates::{
    ADVICE_INTERVAL_MAX, ADVICE_INTERVAL_MIN, FRESH_START_EVERY, REISSUE_WAIT, RENEWAL_DIVISOR,
    RETRY_WAITS, URGENT_DIVISOR,
};
use sojourn_store::state::codec::Framed;

use super::authority::Failure;
use super::record::{Advice, HostRecord, Issued, PendingOrder, Renewal};

/// Before every other time.
pub(super) const AT_ONCE: Millis = 0;

/// What the schedules of all hosts depend on.
pub(super) struct Situation {
    /// The URL of the current CA.
    pub directory: String,
    /// The end of the wait that this CA has asked of all hosts.
    pub paused_until: Millis,
    pub now: Millis,
    pub unix_epoch: Millis,
}

impl Situation {
    pub fn date(&self) -> Millis {
        self.now - self.unix_epoch
    }
}

pub(super) fn millis(duration: Duration) -> Millis {
    Millis::try_from(duration.as_millis()).unwrap_or(Millis::MAX)
}

pub(super) fn wait_after(attempts: u32) -> Millis {
    let index = (attempts.saturating_sub(1) as usize).min(RETRY_WAITS.len() - 1);
    millis(RETRY_WAITS[index])
}

impl Issued {
    /// One of so many equal parts of its lifetime.
    pub(super) fn part_of_lifetime(&self, divisor: u32) -> Millis {
        self.not_after.saturating_sub(self.not_before) / Millis::from(divisor)
    }

    /// The date of its renewal without advice from the CA.
    pub(super) fn usual_renewal(&self) -> Millis {
        self.not_after - self.part_of_lifetime(RENEWAL_DIVISOR)
    }

    /// A date in the window that differs between certificates, but not between leaders.
    fn choose_date(&self, (start, end): (Millis, Millis)) -> Millis {
        let thousandths = Millis::from(crc32fast::hash(&self.sealed_key) % 1_000);
        // a healthy host must not look urgent
        let latest = self.not_after - self.part_of_lifetime(URGENT_DIVISOR - 1);
        (start + (end - start) / 1_000 * thousandths).min(latest)
    }
}

impl HostRecord {
    /// The renewal at this CA. Waits and orders of another one do not apply.
    pub(super) fn renewal_at(&self, directory: &str) -> Option<&Renewal> {
        let renewal = self.renewal.as_deref();
        renewal.filter(|renewal| renewal.directory == directory)
    }

    pub(super) fn pending_order(&self) -> Option<&PendingOrder> {
        self.renewal.as_ref()?.order.as_deref()
    }

    pub(super) fn window(&self) -> Option<(Millis, Millis)> {
        self.advice.as_ref()?.window
    }

    /// Whether the current attempt distrusts what is stored, in case that is why the others failed.
    pub(super) fn is_fresh_start(&self) -> bool {
        let renewal = self.renewal.as_ref();
        renewal.is_some_and(|it| it.attempts.is_multiple_of(FRESH_START_EVERY))
    }

    /// Whether a renewal has begun or was requested. It stays due at whichever CA.
    fn needs_renewal(&self) -> bool {
        self.renewal
            .as_ref()
            .is_some_and(|it| !it.is_only_for_new_ca)
    }

    /// When the leader has to begin or continue an attempt. Only a request overrides the CA's pause.
    pub(super) fn due_at(&self, situation: &Situation) -> Millis {
        if self
            .renewal
            .as_ref()
            .is_some_and(|it| it.retry_at == AT_ONCE)
        {
            return AT_ONCE;
        }
        self.planned_at(situation).max(situation.paused_until)
    }

    /// When it would be due without the CA's pause.
    pub(super) fn planned_at(&self, situation: &Situation) -> Millis {
        match (self.renewal_at(&situation.directory), &self.issued) {
            (Some(renewal), _) if renewal.is_interrupted_order() => AT_ONCE,
            (Some(renewal), _) => renewal.retry_at,
            (None, Some(issued))
                if issued.directory == situation.directory && !self.needs_renewal() =>
            {
                self.renew_at(issued, situation.unix_epoch)
            }
            (None, _) => AT_ONCE,
        }
    }

    fn renew_at(&self, issued: &Issued, unix_epoch: Millis) -> Millis {
        let advised = self.window().map(|window| issued.choose_date(window));
        // every new certificate seems old if the cluster's clock is far ahead, or the CA recalls them all
        let age_min = match advised {
            Some(_) if self.is_reissued => self.reissue_wait(),
            Some(_) => 0,
            None => issued.part_of_lifetime(RENEWAL_DIVISOR).max(wait_after(1)),
        };
        let date = advised.unwrap_or_else(|| issued.usual_renewal());
        date.saturating_add(unix_epoch)
            .max(issued.received_at + age_min)
    }

    /// With a short lifetime, it leaves time for a second order before the expiry.
    fn reissue_wait(&self) -> Millis {
        let issued = self.issued.as_ref();
        let part = issued.map_or(Millis::MAX, |it| it.part_of_lifetime(URGENT_DIVISOR));
        part.clamp(wait_after(1), millis(REISSUE_WAIT))
    }

    /// Shrinks towards the expiry and grows again after it, but stays within the limits of public CAs
    /// for their lifetimes.
    fn retry_wait(&self, attempts: u32, date: Millis) -> Millis {
        let longest = self.issued.as_ref().map_or(Millis::MAX, |issued| {
            let shortest = issued
                .part_of_lifetime(100)
                .clamp(wait_after(1), wait_after(3));
            ((issued.not_after - date).abs() / 4).max(shortest)
        });
        wait_after(attempts).min(longest)
    }

    pub(super) fn is_advice_due(&self, situation: &Situation) -> bool {
        let due_at = self.advice.as_ref().map_or(AT_ONCE, |it| it.ask_again_at);
        let is_current = self.issued.as_ref().is_some_and(|issued| {
            issued.directory == situation.directory && issued.not_after > situation.date()
        });
        is_current && due_at.max(situation.paused_until) <= situation.now
    }

    /// After a request for renewal information. Without a new window, the last one stays.
    pub(super) fn advised(
        &self,
        window: Option<(Millis, Millis)>,
        wait: Duration,
        now: Millis,
    ) -> Self {
        let advice = Some(Framed(Advice {
            window: window.or(self.window()),
            ask_again_at: now + millis(wait.clamp(ADVICE_INTERVAL_MIN, ADVICE_INTERVAL_MAX)),
        }));
        Self {
            advice,
            ..self.clone()
        }
    }

    /// With the former certificate, if that is valid and its CA is the current one again.
    pub(super) fn restored(&self, situation: &Situation) -> Option<Self> {
        let former = self.former.as_ref()?;
        let is_usable =
            former.directory == situation.directory && former.not_after > situation.date();
        is_usable.then(|| self.succeeded(former.0.clone()))
    }

    /// After an admin has asked for a new certificate. The pending order goes, because its key may have
    /// been stolen too.
    pub(super) fn requested(&self) -> Self {
        self.with_renewal(|renewal| {
            renewal.is_running = false;
            renewal.retry_at = AT_ONCE;
            renewal.is_only_for_new_ca = false;
            renewal.order = None;
        })
    }

    /// After an attempt has begun. Continuing an interrupted order is no new attempt.
    pub(super) fn begun(&self, situation: &Situation) -> Self {
        let directory = situation.directory.as_str();
        let is_new_ca = self
            .issued
            .as_ref()
            .is_some_and(|it| it.directory != directory);
        let known = self.renewal_at(directory).cloned();
        self.with_renewal(|renewal| {
            *renewal = known.unwrap_or_default();
            directory.clone_into(&mut renewal.directory);
            renewal.is_only_for_new_ca = is_new_ca && !self.needs_renewal();
            if !renewal.is_interrupted_order() {
                renewal.attempts = renewal.attempts.saturating_add(1);
                renewal.is_running = true;
                renewal.retry_at =
                    situation.now + self.retry_wait(renewal.attempts, situation.date());
            }
        })
    }

    pub(super) fn ordered(&self, order: PendingOrder) -> Self {
        self.with_renewal(|renewal| renewal.order = Some(Framed(order)))
    }

    /// Before the order is finalized. From then on the CA may have issued the certificate, and would
    /// count a second one.
    pub(super) fn finalizing(&self, now: Millis) -> Self {
        self.with_renewal(|renewal| {
            if let Some(Framed(order)) = &mut renewal.order {
                order.kept_until.get_or_insert(now + self.reissue_wait());
            }
        })
    }

    pub(super) fn failed(&self, failure: &Failure, situation: &Situation) -> Self {
        let now = situation.now;
        let keeps_order = match self.pending_order().and_then(|it| it.kept_until) {
            Some(until) => now < until,
            None => failure.is_temporary && !self.is_fresh_start(),
        };
        self.with_renewal(|renewal| {
            let wait = self.retry_wait(renewal.attempts, situation.date());
            let pause = millis(failure.shared_wait);
            renewal.is_running = false;
            renewal.retry_at = now.saturating_add(wait.max(millis(failure.asked_wait)));
            renewal.ca_paused_until = (pause > 0).then_some(now.saturating_add(pause));
            renewal.failing_since.get_or_insert(now);
            renewal.last_error = Some(failure.to_string());
            if failure.is_order_invalid || !keeps_order {
                renewal.order = None;
            }
        })
    }

    pub(super) fn succeeded(&self, issued: Issued) -> Self {
        let is_reissued = self.issued.as_ref().is_some_and(|old| {
            issued.received_at - old.received_at < old.part_of_lifetime(RENEWAL_DIVISOR)
        });
        // a certificate that had to be replaced must not return
        let replaced = self.issued.iter().filter(|_| !self.needs_renewal());
        let former = replaced
            .chain(&self.former)
            .find(|it| it.directory != issued.directory && it.not_after > issued.not_before)
            .cloned();
        Self {
            revision: self.revision,
            issued: Some(Framed(issued)),
            renewal: None,
            advice: None,
            is_reissued,
            former,
        }
    }

    fn with_renewal(&self, change: impl FnOnce(&mut Renewal)) -> Self {
        let mut record = self.clone();
        change(&mut record.renewal.get_or_insert_default().0);
        record
    }
}

impl Renewal {
    pub(super) fn failures(&self) -> u32 {
        self.attempts.saturating_sub(self.is_running.into())
    }

    fn is_interrupted_order(&self) -> bool {
        self.is_running && self.order.is_some()
    }
}
