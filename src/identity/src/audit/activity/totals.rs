//! Totals: adds up the events that match a filter, for charts and figures.
//!
//! A full audit log takes tens of milliseconds to scan. So the last totals are kept, and the next
//! request adds only the events that are newer.

use std::collections::{BTreeMap, HashMap};
use std::hash::{BuildHasher as _, RandomState};
use std::io;
use std::ops::{AddAssign, Range};
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_store::state::Users;
use sojourn_store::state::sqlite::activity::{Action, ActivityFilter, ActivityKind, EventSummary};

/// In every time zone, hours begin at a multiple of this.
const SLOT_MS: Millis = 15 * 60_000;
/// How long totals may still count events that were trimmed.
const CACHE_LIFETIME: Duration = Duration::from_secs(600);
const CACHED_FILTERS_MAX: usize = 4;

/// Numbers of events.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Tally {
    pub events: u64,
    /// Sign-ins here, and first visits to services.
    pub passed: u64,
    /// The part of `passed` that is not visits.
    pub sign_ins: u64,
    pub refused: u64,
    /// By admins and operators.
    pub changes: u64,
}

impl AddAssign for Tally {
    fn add_assign(&mut self, other: Self) {
        self.events += other.events;
        self.passed += other.passed;
        self.sign_ins += other.sign_ins;
        self.refused += other.refused;
        self.changes += other.changes;
    }
}

#[derive(Clone, Default)]
pub struct Totals {
    slots: BTreeMap<Millis, Tally>,
    hasher: RandomState,
    /// By the hash of a user's id: when they last passed.
    last_passed: HashMap<u64, Millis>,
    /// By app or host.
    pub visits_today: HashMap<String, u64>,
    /// For each kind that has an event, the time of the oldest one.
    pub oldest: [Option<Millis>; ActivityKind::ALL.len()],
    /// The id of the newest change by an admin or operator; 0 if there is none.
    pub newest_change: i64,
    /// The events up to this id are included.
    newest: i64,
}

impl Totals {
    /// `time` must begin and end at a quarter of an hour.
    pub fn tally(&self, time: Range<Millis>) -> Tally {
        let mut sum = Tally::default();
        for (_, tally) in self.slots.range(time.start..time.end.max(time.start)) {
            sum += *tally;
        }
        sum
    }

    /// How many different people have signed in or entered a service since then.
    pub fn people_since(&self, since: Millis) -> usize {
        self.last_passed.values().filter(|at| **at >= since).count()
    }

    fn add(&mut self, event: &EventSummary<'_>, today: Millis) {
        let kind = event.action.kind();
        self.oldest[kind as usize].get_or_insert(event.at);
        let slot = event.at - event.at.rem_euclid(SLOT_MS);
        let tally = self.slots.entry(slot).or_default();
        tally.events += 1;
        tally.sign_ins += u64::from(event.action == Action::SignedIn);
        match kind {
            ActivityKind::Changes => {
                tally.changes += 1;
                self.newest_change = event.id;
            }
            ActivityKind::Refusals => tally.refused += u64::from(event.count),
            ActivityKind::Accounts if event.action != Action::SignedIn => {}
            // the guest has passed, not the person who made the link
            ActivityKind::Visits if event.action == Action::GuestLinkUsed => tally.passed += 1,
            ActivityKind::Accounts | ActivityKind::Visits => {
                tally.passed += 1;
                self.last_passed
                    .insert(self.hasher.hash_one(event.user), event.at);
            }
        }
        if kind == ActivityKind::Visits && event.at >= today {
            match self.visits_today.get_mut(event.app) {
                Some(count) => *count += 1,
                None => drop(self.visits_today.insert(event.app.to_owned(), 1)),
            }
        }
    }
}

struct CachedTotals {
    filter: ActivityFilter,
    today: Millis,
    made_at: Instant,
    totals: Arc<Totals>,
}

#[derive(Default)]
pub struct TotalsCache(Mutex<Vec<CachedTotals>>);

impl TotalsCache {
    /// `today` is when this day began.
    pub(super) fn add_up(
        &self,
        users: &Users,
        filter: ActivityFilter,
        today: Millis,
    ) -> io::Result<Arc<Totals>> {
        let mut cached = self.take(&filter, today).unwrap_or_else(|| CachedTotals {
            filter,
            today,
            made_at: Instant::now(),
            totals: Arc::default(),
        });
        let totals = Arc::make_mut(&mut cached.totals);
        let newest = *users.activity_ids()?.end();
        users.scan_events(&cached.filter, totals.newest + 1..=newest, |event| {
            totals.add(&event, today)
        })?;
        totals.newest = newest;
        let totals = cached.totals.clone();
        let mut all = self.0.lock();
        all.insert(0, cached);
        all.truncate(CACHED_FILTERS_MAX);
        Ok(totals)
    }

    fn take(&self, filter: &ActivityFilter, today: Millis) -> Option<CachedTotals> {
        let mut all = self.0.lock();
        all.retain(|it| it.today == today && it.made_at.elapsed() < CACHE_LIFETIME);
        let at = all.iter().position(|it| it.filter == *filter)?;
        Some(all.remove(at))
    }
}
