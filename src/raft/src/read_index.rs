//! Read index: how this node knows that what it reads locally is fresh.
//!
//! The node asks the leader for a read index and applies the log up to it. Everything that was
//! acknowledged before it *sent* the request is then applied here, so reads are fresh until that
//! moment is `max_staleness` ago. A process that was paused wakes up stale by the boot clock. The
//! boot clock of a virtual machine may stand still with it; then the wall clock shows the pause, so
//! it is used instead if it has advanced further. `requests` decides when to ask, `leader` how the
//! leader confirms its own reads, and `outage` what this node serves without an answer.

mod leader;
mod requests;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_base::clock::{Clock, Millis};
use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection::{self, Fault};
use sojourn_store::replicated_log::{Confirmation, Consistency};
use tokio::sync::{mpsc, oneshot, watch};
use tokio::time::{Instant, timeout};

use self::leader::LeaderReads;
use super::context::RaftContext;
use super::lease::early_commit::find_committed_index;
use super::lease::holder::LeaseRequest;
use super::lease::leader::begin_grant;
pub use super::outage::rule::StalenessLimits;
use super::outage::rule::{OutageRule, to_us};
use super::rpc::messages::{ReadIndexRequest, ReadIndexResponse};
use super::rpc::read_quorum;
use super::transport::pool::Priority;
use super::types::NodeId;

/// How long a caller waits for the leader. A request that is in flight at that moment is completed
/// first.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a node that is cut off waits for an answer, and then for its entries, in order to renew
/// the time for stale reads.
const LATE_TIMEOUT: Duration = Duration::from_secs(600);
/// How many callers may wait at once.
const WAITERS_MAX: usize = 65_536;

/// The age of a node's data until the leader first confirms it: above any `max_staleness`.
const UNCONFIRMED_AGE: Duration = Duration::from_hours(2);

/// As `max_staleness_us`: lower than every age, so that nothing is fresh.
const NEVER_FRESH_US: i64 = i64::MIN / 2;

/// Whether a node can serve. Without stale reads, its data must be confirmed in less than `max_staleness`.
#[derive(Debug, Clone, Copy)]
pub struct ReadHealth {
    /// How long the quickest of the last confirmations took; `None` if there was none lately.
    pub confirmation_time: Option<Duration>,
    pub max_staleness: Duration,
    /// How long it may serve stale data without another confirmation.
    pub stale_time_left: Option<Duration>,
}

/// A caller that waits until this node is fresh.
struct ReadWaiter {
    answer: oneshot::Sender<bool>,
    since: Instant,
}

/// Tracks how old the data is that this node has applied.
pub struct Freshness {
    context: Arc<RaftContext>,
    clock: Arc<dyn Clock>,
    /// When the last request was sent that the leader confirmed, by the boot clock.
    fresh_as_of_us: AtomicI64,
    /// The wall clock minus the boot clock at that time.
    wall_offset_us: AtomicI64,
    max_staleness_us: AtomicI64,
    /// Whether no leader has answered for longer than [`REFRESH_TIMEOUT`].
    is_unanswered: AtomicBool,
    /// When the last confirmation arrived, and how long the last few had taken.
    last_answer: Mutex<Option<(Instant, [Duration; 6])>>,
    waiters: mpsc::Sender<ReadWaiter>,
}

impl Freshness {
    /// Starts the task that asks the leader: when callers wait, and several times within
    /// `max_staleness`.
    ///
    /// The task ends when the returned value is dropped. Stale reads keep the limits of the last run
    /// until [`Self::set_limits`]: the node has not read the cluster's settings yet.
    pub fn start(
        client: ReadIndexClient,
        clock: Arc<dyn Clock>,
        limits: StalenessLimits,
    ) -> Arc<Self> {
        let (waiters, new_waiters) = mpsc::channel(WAITERS_MAX);
        let never = clock.boot_us().saturating_sub(to_us(UNCONFIRMED_AGE));
        let freshness = Arc::new(Self {
            wall_offset_us: AtomicI64::new(wall_offset_us(&*clock)),
            clock,
            fresh_as_of_us: AtomicI64::new(never),
            max_staleness_us: AtomicI64::new(to_us(limits.max_staleness)),
            context: client.context.clone(),
            is_unanswered: AtomicBool::new(false),
            last_answer: Mutex::new(None),
            waiters,
        });
        tokio::spawn(requests::run(
            Arc::downgrade(&freshness),
            client,
            new_waiters,
        ));
        freshness
    }

    /// Waits until the task that asks the leader has ended.
    pub async fn wait_for_end(&self) {
        self.waiters.closed().await;
    }

    /// Uses other limits from now on, unless this node refuses all reads.
    pub fn set_limits(&self, limits: StalenessLimits) {
        let replace = |us| (us != NEVER_FRESH_US).then(|| to_us(limits.max_staleness));
        let _ = self
            .max_staleness_us
            .try_update(Ordering::Relaxed, Ordering::Relaxed, replace);
        self.context.contact_file.rule().limits = limits;
    }

    /// `None` if this node refuses all reads.
    fn max_staleness(&self) -> Option<Duration> {
        let max_staleness_us = self.max_staleness_us.load(Ordering::Relaxed);
        let max_staleness_us = u64::try_from(max_staleness_us).ok()?;
        Some(Duration::from_micros(max_staleness_us))
    }

    /// Whether a leader has answered since this node started.
    pub fn was_ever_confirmed(&self) -> bool {
        self.last_answer.lock().is_some()
    }

    /// Waits a moment for the first copy of the data. Returns whether a leader has confirmed it,
    /// however late.
    pub async fn catch_up(&self) -> bool {
        self.refresh().await.is_ok() || !self.context.members.is_unverified_allowed()
    }

    /// How well the leader's answers keep this node fresh.
    pub fn health(&self) -> ReadHealth {
        let max_staleness = self.max_staleness().unwrap_or_default();
        let last = *self.last_answer.lock();
        // until then, requests are only delayed
        let recent = last.filter(|(at, _)| at.elapsed() < max_staleness.max(REFRESH_TIMEOUT));
        ReadHealth {
            confirmation_time: recent.and_then(|(_, times)| times.into_iter().min()),
            max_staleness,
            stale_time_left: self.context.with_outage_rule(|rule| rule.time_left()),
        }
    }

    /// When the last request was sent that the leader confirmed.
    pub fn last_confirmation(&self) -> Confirmation {
        // read first and written last, so that a new offset never belongs to an older time
        let wall_offset_us = self.wall_offset_us.load(Ordering::Acquire);
        let boot_us = self.fresh_as_of_us.load(Ordering::Acquire);
        Confirmation {
            boot_us,
            wall_offset_us,
        }
    }

    /// Whether data that was confirmed then is recent enough for `consistency`.
    pub fn allows(&self, confirmed: Confirmation, consistency: Consistency) -> bool {
        let paused_us = wall_offset_us(&*self.clock) - confirmed.wall_offset_us;
        let age_us = self.clock.boot_us() - confirmed.boot_us + paused_us.max(0);
        age_us < self.max_staleness_us.load(Ordering::Relaxed)
            || consistency == Consistency::Stale
                && confirmed == self.last_confirmation()
                && self.usable_contact().is_some()
            || fault_injection::is_injected(Fault::SkipFreshness)
    }

    /// Whether no leader has confirmed this node for longer than a caller waits.
    pub fn is_cut_off(&self) -> bool {
        self.is_unanswered.load(Ordering::Relaxed)
    }

    /// The cluster time of the last contact, if this node may serve stale data.
    #[cold]
    pub fn usable_contact(&self) -> Option<Millis> {
        self.max_staleness()?;
        self.context.with_outage_rule(|rule| rule.usable_contact())
    }

    /// Whether the last confirmation took so long that it expires before the next one arrives.
    fn is_link_slow(&self) -> bool {
        let limit = self.max_staleness().unwrap_or_default() * 2 / 3;
        let last = *self.last_answer.lock();
        last.is_some_and(|(_, [newest, ..])| newest >= limit)
    }

    /// Whether this node may serve stale data. A crash cannot undo the answer.
    async fn may_be_stale(&self) -> bool {
        let is_allowed = self.usable_contact().is_some();
        let file = &self.context.contact_file;
        file.write_if(OutageRule::is_write_due).await.is_ok() && is_allowed
    }

    /// Notes that the leader has confirmed a request.
    fn confirm(&self, sent_at: Confirmation, took: Duration) {
        let mut last_answer = self.last_answer.lock();
        let mut times = last_answer.map_or([took; 6], |(_, times)| times);
        times.rotate_right(1);
        times[0] = took;
        *last_answer = Some((Instant::now(), times));
        self.fresh_as_of_us
            .fetch_max(sent_at.boot_us, Ordering::AcqRel);
        self.wall_offset_us
            .store(sent_at.wall_offset_us, Ordering::Release);
    }

    /// Makes this node refuse all reads from now on.
    pub fn expire(&self) {
        self.max_staleness_us
            .store(NEVER_FRESH_US, Ordering::Relaxed);
    }

    /// Makes this node fresh, or allows stale reads if no leader answers.
    ///
    /// Does not wait for the leader if it has not answered for a while, or answers late.
    ///
    /// # Errors
    /// `Unavailable` when no leader answers and the data is too old even for stale reads.
    pub async fn refresh_or_allow_stale(&self) -> Result<Consistency> {
        let is_link_bad = self.is_cut_off() || self.is_link_slow();
        if is_link_bad && self.may_be_stale().await {
            return Ok(Consistency::Stale);
        }
        let refreshed = self.refresh().await;
        if refreshed.is_err() && self.may_be_stale().await {
            return Ok(Consistency::Stale);
        }
        refreshed.map(|()| Consistency::Fresh)
    }

    /// Waits until this node has applied everything that was acknowledged before this call.
    ///
    /// # Errors
    /// `Unavailable` when no leader with a quorum answers in time.
    pub async fn refresh(&self) -> Result<()> {
        let (sender, answer) = oneshot::channel();
        let waiter = ReadWaiter {
            answer: sender,
            since: Instant::now(),
        };
        let queue_full =
            || Error::Unavailable("too many requests are waiting for the leader".into());
        self.waiters.try_send(waiter).map_err(|_| queue_full())?;
        match answer.await {
            Ok(true) => Ok(()),
            _ => Err(Error::Unavailable("no leader answers".into())),
        }
    }
}

fn wall_offset_us(clock: &dyn Clock) -> i64 {
    clock.wall_ms().saturating_mul(1_000) - clock.boot_us()
}

/// Gets read indexes: from this node while it leads, otherwise from the leader.
pub struct ReadIndexClient {
    context: Arc<RaftContext>,
    /// The term in which this node may decide Ops; `None` unless it leads.
    leading_term: watch::Receiver<Option<u64>>,
    leader_reads: LeaderReads,
}

impl ReadIndexClient {
    pub fn new(context: Arc<RaftContext>, leading_term: watch::Receiver<Option<u64>>) -> Self {
        Self {
            leader_reads: LeaderReads::new(context.clone()),
            context,
            leading_term,
        }
    }

    /// Sends one request, and waits until its index is applied. Returns when it was sent. The
    /// leader has `limit` to answer, unless another is elected meanwhile.
    async fn confirm(
        &self,
        lease: Option<LeaseRequest>,
        limit: Duration,
        apply_limit: Duration,
    ) -> Option<Confirmation> {
        let (boot_us, wall_ms) = self.context.clock.boot_and_wall();
        let leader = self.context.current_leader()?;
        let confirmed = if leader == self.context.id {
            timeout(REFRESH_TIMEOUT, self.confirm_as_leader(lease))
                .await
                .ok()?
        } else {
            self.confirm_with_leader(leader, lease, boot_us, limit, apply_limit)
                .await
        };
        let answered_at = confirmed?;
        let context = &self.context;
        context.with_outage_rule(|rule| rule.note_contact((boot_us, wall_ms), answered_at));
        let file = &context.contact_file;
        file.write_if(|rule| !rule.is_crash_safe()).await.ok()?;
        Some(Confirmation {
            boot_us,
            wall_offset_us: wall_ms.saturating_mul(1_000) - boot_us,
        })
    }

    /// Renews the time for stale reads over a link that is too slow for fresh ones.
    async fn renew_contact(&self) {
        let members = &self.context.members;
        // until its first copy is complete, a learner does not know its settings
        let is_copying =
            members.is_unverified_allowed() && members.is_permanent_learner(self.context.id);
        let is_useful = is_copying || self.context.with_outage_rule(|rule| rule.is_enabled());
        if is_useful
            && self
                .confirm(None, LATE_TIMEOUT, LATE_TIMEOUT)
                .await
                .is_some()
        {
            members.forbid_unverified();
        }
    }

    /// Returns the cluster time of the confirmation.
    pub(crate) async fn confirm_as_leader(&self, lease: Option<LeaseRequest>) -> Option<Millis> {
        let context = &self.context;
        // a new leader may not know cluster time yet
        let term = (*self.leading_term.borrow())?;
        let grant = match lease {
            Some(_) => begin_grant(context, context.id, term).await,
            None => None,
        };
        let (confirmed, committed_early) = tokio::join!(
            self.leader_reads.confirm(),
            find_committed_index(context, term)
        );
        let confirmed = confirmed?;
        if !context
            .wait_until_applied(committed_early, REFRESH_TIMEOUT)
            .await
        {
            return None;
        }
        if let Some((request, grant)) = lease.zip(grant).filter(|_| confirmed.term == term) {
            context.lease.accept(request, grant, confirmed.index);
        }
        Some(context.clock.now())
    }

    /// Returns the cluster time of the confirmation.
    pub(crate) async fn confirm_with_leader(
        &self,
        leader: NodeId,
        lease: Option<LeaseRequest>,
        sent_at: i64,
        limit: Duration,
        apply_limit: Duration,
    ) -> Option<Millis> {
        let connection = self.context.connection_to(leader, Priority::Urgent)?;
        let request = ReadIndexRequest {
            wall_ms: self.context.clock.boot_and_wall().1,
            asks_for_lease: lease.is_some(),
        };
        let route = read_quorum::route_with_term(&self.context);
        let call = connection.call::<_, ReadIndexResponse>(&route, &request);
        let response = tokio::select! {
            response = timeout(limit, call) => response.ok()?.ok()?,
            () = self.context.wait_for_other_leader(Some(leader)) => return None,
        };
        let lost_time = self.context.clock.follow_leader(response.now, sent_at);
        self.context.lease.note_lost_time(lost_time);
        self.context
            .clock
            .follow_wall_clock(response.wall_lead_ms.unwrap_or_default());
        let is_applied = self
            .context
            .wait_until_applied(response.index, apply_limit)
            .await;
        if is_applied && let Some((request, grant)) = lease.zip(response.lease) {
            self.context.lease.accept(request, grant, response.index);
        }
        is_applied.then_some(response.now)
    }

    /// Call before each request. Returns whether it asks for a lease, too.
    fn begin_lease_request(&self) -> Option<LeaseRequest> {
        let request = self.context.lease.begin_request();
        // the last release could not read the request
        request.filter(|_| self.context.state.format().is_upgraded())
    }
}

#[cfg(test)]
mod tests;
