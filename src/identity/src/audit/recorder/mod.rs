//! Recorder: writes events to the audit log. [`crate::Activity`] reads them.
//!
//! A change carries its event in its own `Op`, so neither exists without the other. Visits and
//! refusals change nothing, and no request may wait for them: they are collected (`queue`,
//! `visits`) and written once a second. A killed process loses those that wait, and a retry can
//! repeat one.
//!
//! # A flood displaces only itself
//! Room is limited in the queue and in the table, and both share it out by who has caused an event
//! (`source`). The leader deletes events (`trim`, `plan`), first those of the largest source
//! (`fair_share`). `dropped` remembers that events went before their time.

pub(crate) mod dropped;
mod fair_share;
mod plan;
mod queue;
mod source;
#[cfg(test)]
mod tests;
mod trim;
mod visits;

use std::hash::{BuildHasher as _, RandomState};
use std::net::IpAddr;
use std::ops::Range;
use std::sync::{Arc, Weak};
use std::time::Duration;

use parking_lot::{Mutex, RwLock};
use sojourn_access::AccessTarget;
use sojourn_base::clock::Millis;
use sojourn_base::config::ActivityConfig;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::Op;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::{BoxFuture, ReplicatedLog};
use sojourn_store::state::codec::Framed;
use sojourn_store::state::sqlite::activity::{
    Action, ActivityEvent, ActivityFilter, Detail, DetailKey, Way,
};
use sojourn_store::state::{
    Entries, Notification, NotificationReceiver, Record, State, UserChange,
};

use self::dropped::Losses;
use self::queue::EventQueue;
use self::source::{Source, newcomer_until};
use self::trim::Trimmer;
use self::visits::Visits;
use crate::audit::calendar::Calendar;
use crate::audit::security_log::event::Event;
use crate::local::live_config::LiveConfig;

/// How long a command, or a node that stops, waits for them: enough for the election of a leader.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(3);
/// Marks a queued event that is not stored.
const DECOY_ID: i64 = -1;

pub struct Recorder {
    state: Arc<State>,
    log: Arc<dyn ReplicatedLog>,
    config: Arc<LiveConfig>,
    queue: Mutex<EventQueue>,
    visits: RwLock<Visits>,
    /// For sources and decoys.
    hasher: RandomState,
    /// Held while a batch is written, so that no other task writes the same one.
    writing: tokio::sync::Mutex<()>,
}

impl Recorder {
    pub(crate) fn new(
        state: Arc<State>,
        log: Arc<dyn ReplicatedLog>,
        config: Arc<LiveConfig>,
    ) -> Self {
        Self {
            state,
            log,
            config,
            queue: Mutex::default(),
            visits: RwLock::default(),
            hasher: RandomState::new(),
            writing: tokio::sync::Mutex::default(),
        }
    }

    /// Whether events are recorded: `activity.keep` is not zero.
    pub fn is_on(&self) -> bool {
        !self.config.load().activity.keep.is_zero()
    }

    /// `op`, which also stores the event if it has an effect.
    pub fn with_event(&self, op: Op, event: Event<'_>) -> Op {
        self.with_stored(op, event.to_stored())
    }

    /// Like [`Self::with_event`], for an event about a page behind a reverse proxy.
    pub(crate) fn with_event_at(
        &self,
        op: Op,
        event: Event<'_>,
        page: Option<&AccessTarget<'_>>,
    ) -> Op {
        let stored = match page {
            Some(page) => self.to_stored_at(event, page),
            None => event.to_stored(),
        };
        self.with_stored(op, stored)
    }

    pub(crate) fn with_stored(&self, op: Op, event: Option<ActivityEvent>) -> Op {
        with_prepared(op, self.prepare(event))
    }

    /// One of several changes in an `Op`, with an event of its own.
    pub(crate) fn change_with_event(&self, change: UserChange, event: Event<'_>) -> UserChange {
        match self.prepare(event.to_stored()) {
            Some(event) => UserChange::Record {
                event: Box::new(Framed(event)),
                change: Some(Box::new(change)),
            },
            None => change,
        }
    }

    /// Queues an event that has no `Op` of its own.
    pub fn queue(&self, event: Event<'_>) {
        if let Some(event) = self.prepare(event.to_stored()) {
            self.push(event);
        }
    }

    /// Like [`Self::queue`], for an event about a page behind a reverse proxy.
    pub(crate) fn queue_at(&self, event: Event<'_>, page: &AccessTarget<'_>) {
        if let Some(event) = self.prepare(self.to_stored_at(event, page)) {
            self.push(event);
        }
    }

    /// For a refused sign-in whose name has no account. It causes the same writes as a refusal that
    /// is recorded, but stores nothing. Clients can see the log index, and must not learn from it
    /// who has an account.
    pub(crate) fn queue_decoy(&self, login: &str, address: IpAddr) {
        let name = self.hasher.hash_one(login).to_string();
        if let Some(event) = self.prepare(Event::SignInRefused(Some(&name), address).to_stored()) {
            self.push(ActivityEvent {
                id: DECOY_ID,
                ..event
            });
        }
    }

    /// Queues a visit, if it is the person's first one to this service today.
    pub fn note_visit(&self, user: &str, service: &str, way: Way, address: Option<IpAddr>) {
        self.queue_once_a_day(user, service, || {
            Some(new_visit(user, service, way, address))
        });
    }

    /// Like [`Self::note_visit`], for the app that has this page behind a reverse proxy, or else for its host.
    pub fn note_visit_at(&self, user: &str, page: &AccessTarget<'_>, address: IpAddr) {
        let config = self.config.load();
        let app = config.app_urls.find(page);
        self.queue_once_a_day(user, app.unwrap_or(page.host()), || {
            let visit = new_visit(user, page.host(), Way::Proxy, Some(address));
            Some(name_app(visit, app))
        });
    }

    /// Queues and logs the use of a key, an agent or a machine, if it is its first one today. Its id
    /// takes the place of the person in `visits`, so that their own visit is recorded too.
    pub(crate) fn note_first_use(&self, id: &str, host: &str, event: Event<'_>) {
        if self.queue_once_a_day(id, host, || event.to_stored()) {
            event.log();
        }
    }

    /// Like [`Self::note_first_use`], for the app that has this page behind a reverse proxy.
    pub(crate) fn note_first_use_at(&self, id: &str, page: &AccessTarget<'_>, event: Event<'_>) {
        let config = self.config.load();
        let service = config.app_urls.find(page).unwrap_or(page.host());
        if self.queue_once_a_day(id, service, || self.to_stored_at(event, page)) {
            event.log();
        }
    }

    /// Returns whether it has queued the event, which is only made for the first visit of a day.
    fn queue_once_a_day(
        &self,
        visitor: &str,
        service: &str,
        make_event: impl FnOnce() -> Option<ActivityEvent>,
    ) -> bool {
        let now = self.date();
        if self.visits.read().is_known(visitor, service, now) || !self.is_on() {
            return false;
        }
        let mut visits = self.visits.write();
        visits.begin_day(self.day_of(now));
        // after a full queue, the next request tries again
        let is_queued = !visits.is_known(visitor, service, now)
            && self
                .prepare(make_event())
                .is_some_and(|event| self.push(event));
        if is_queued {
            visits.insert(visitor, service, now);
        }
        is_queued
    }

    fn to_stored_at(&self, event: Event<'_>, page: &AccessTarget<'_>) -> Option<ActivityEvent> {
        let config = self.config.load();
        Some(name_app(event.to_stored()?, config.app_urls.find(page)))
    }

    /// Learns of the visits that other nodes record from now on.
    pub fn follow_visits(self: &Arc<Self>) {
        let follower = VisitFollower(Arc::downgrade(self));
        self.state.subscribe(Arc::new(follower));
    }

    /// The worker that writes the queue.
    pub fn write_worker(self: &Arc<Self>) -> impl Worker + use<> {
        QueueWriter {
            recorder: self.clone(),
            has_begun: false,
        }
    }

    /// The worker that trims the audit log.
    pub fn trim_worker(&self) -> impl Worker + use<> {
        Trimmer::new(self.state.clone(), self.log.clone(), self.config.clone())
    }

    /// Returns `false` if the event was dropped.
    fn push(&self, event: ActivityEvent) -> bool {
        // no request may wait for the database, and this one has usually just read the account
        let user = self.state.current().users.cached_user(&event.user);
        let auto_approves = self.config.load().users.auto_approve;
        let is_newcomer =
            user.is_some_and(|row| event.at <= newcomer_until(&row.user, auto_approves));
        let source = Source::of(&event, is_newcomer, &self.hasher);
        self.queue.lock().push(event, source)
    }

    /// Tells the cluster of the events that had no room in the queue.
    async fn publish_losses(&self) -> Result<()> {
        let losses = self.queue.lock().losses;
        losses.publish(&self.state, &*self.log).await?;
        let mut queue = self.queue.lock();
        if queue.losses == losses {
            queue.losses = Losses::default();
        }
        Ok(())
    }

    /// Writes everything that waits now, but gives up after a few seconds without a leader.
    pub async fn flush(&self) {
        self.queue.lock().release_repeats(Millis::MAX);
        let written = async {
            log_failure(self.publish_losses().await);
            while self.write_batch().await.is_ok_and(|has_more| has_more) {}
        };
        // what is left stays in the queue
        let _ = tokio::time::timeout(FLUSH_TIMEOUT, written).await;
    }

    /// Returns whether more events wait. After a failure, the batch stays in the queue.
    async fn write_batch(&self) -> Result<bool> {
        let _writing = self.writing.lock().await;
        let mut batch = self.queue.lock().next_batch();
        if batch.is_empty() {
            return Ok(false);
        }
        let count = batch.len();
        batch.retain(|event| event.id != DECOY_ID);
        let change = UserChange::RecordQueued(batch);
        self.log
            .submit(Op::ChangeUser { change, end: None })
            .await?;
        Ok(self.queue.lock().remove_written(count))
    }

    /// Learns today's visits from the audit log, so that a restart does not record them again.
    async fn load_visits(self: &Arc<Self>) -> Result<()> {
        let today = self.day_of(self.date());
        self.visits.write().begin_day(today.clone());
        let filter = ActivityFilter {
            time: today,
            actions: vec![Action::Entered],
            ..ActivityFilter::default()
        };
        let recorder = self.clone();
        let load = move || {
            let users = &recorder.state.generation().users;
            users.scan_events(&filter, 0..=i64::MAX, |event| {
                recorder
                    .visits
                    .write()
                    .insert(event.user, event.app, event.at);
            })
        };
        let loaded = tokio::task::spawn_blocking(load).await;
        let loaded = loaded.map_err(|e| Error::internal("reading visits", e))?;
        loaded.map_err(|e| Error::internal("reading visits", e))
    }

    fn prepare(&self, event: Option<ActivityEvent>) -> Option<ActivityEvent> {
        let mut event = event.filter(|_| self.is_on())?;
        event.at = self.date();
        event.limit_details();
        Some(event)
    }

    fn date(&self) -> Millis {
        self.log.to_date(self.log.now())
    }

    fn day_of(&self, at: Millis) -> Range<Millis> {
        Calendar::new(self.config.load().activity.time_zone.clone(), at).day(0)
    }
}

struct QueueWriter {
    recorder: Arc<Recorder>,
    has_begun: bool,
}

impl Worker for QueueWriter {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            let recorder = &self.recorder;
            if !self.has_begun {
                self.has_begun = true;
                log_failure(recorder.load_visits().await);
            }
            recorder.queue.lock().release_repeats(recorder.date());
            let written = recorder.write_batch().await;
            let published = recorder.publish_losses().await;
            written.and(published)
        })
    }
}

/// Tells this node of the visits that other nodes have recorded.
struct VisitFollower(Weak<Recorder>);

impl NotificationReceiver for VisitFollower {
    fn receive(&self, _index: u64, _stamp: Millis, _notification: &Notification) {}

    fn record_applied(&self, record: &Record, _entries: &Entries) {
        for change in &record.changes {
            if let Some(UserChange::RecordAll(events) | UserChange::RecordQueued(events)) =
                &change.user_change
                && let Some(recorder) = self.0.upgrade()
            {
                let today = recorder.day_of(recorder.log.to_date(record.stamp));
                let mut visits = recorder.visits.write();
                visits.begin_day(today);
                for event in events {
                    if let Some(visitor) = find_visitor(event) {
                        visits.insert(visitor, &event.app, event.at);
                    }
                }
            }
        }
    }
}

/// The date up to which events are too old at the date `now`.
pub(crate) fn find_expiry(config: &ActivityConfig, now: Millis) -> Millis {
    now.saturating_sub(Millis::try_from(config.keep.as_millis()).unwrap_or(Millis::MAX))
}

fn new_visit(user: &str, service: &str, way: Way, address: Option<IpAddr>) -> ActivityEvent {
    ActivityEvent {
        user: user.to_owned(),
        app: service.to_owned(),
        address: address.map(|ip| ip.to_string()).unwrap_or_default(),
        ..ActivityEvent::new(Action::Entered, way)
    }
}

/// Lets an event that names a host name this app there. The host becomes a detail.
fn name_app(mut event: ActivityEvent, app: Option<&str>) -> ActivityEvent {
    if let Some(app) = app {
        let host = std::mem::replace(&mut event.app, app.to_owned());
        event.details.push(Detail::fact(DetailKey::Host, host));
    }
    event
}

/// `op`, which also stores the event if it has an effect, even while the audit log is off.
pub(crate) fn with_prepared(op: Op, event: Option<ActivityEvent>) -> Op {
    match event {
        Some(event) => Op::Recorded {
            event: Box::new(Framed(event)),
            op: Box::new(op),
        },
        None => op,
    }
}

/// The id of the person, the key, the agent or the machine whose visit an event records.
fn find_visitor(event: &ActivityEvent) -> Option<&str> {
    if matches!(
        event.action,
        Action::KeyUsed | Action::AgentUsed | Action::MachineTokenIssued
    ) {
        let key = Detail::find(&event.details, DetailKey::Token)?;
        return Some(&key.after);
    }
    (event.action == Action::Entered).then_some(&event.user)
}

/// Failures of the cluster are reported elsewhere.
fn log_failure(result: Result<()>) {
    if let Err(Error::Internal(error)) = result {
        tracing::warn!(%error, "could not maintain the audit log");
    }
}
