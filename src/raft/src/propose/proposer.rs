//! Proposer: the leader's task that decides Ops and appends the results to the log.
//!
//! It takes Ops from the fair queue, decides them into one record, and proposes it. Their keys stay
//! locked until the record is applied or has failed, even if the callers stop waiting. It decides
//! only in a term whose first entry it has applied, and proposes only in that same term.
//!
//! Ops of a record that was not appended are decided again. If the record may have been appended,
//! each caller's node finds that out from the receipts in the log (`attempt_batch`).
//!
//! A script or a transaction that needs more keys or more time is put back with another `RunMode`. A
//! long step runs on another thread, and returns to the queue to be confirmed.
//!
//! A record begins with an eviction if a cache is too large, and then with the next part of each deferred change.

use std::mem::take;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt as _, StreamExt as _};
use openraft::errors::ClientWriteError;
use openraft::impls::ProgressResponder;
use openraft::raft::ClientWriteResult;
use sojourn_base::clock::Millis;
use sojourn_base::error::Error;
use sojourn_base::limits::{BULK_WRITE_BYTES_MAX, STEP_TIME_MAX};
use sojourn_store::decide::{
    BRIEF_TIME_MAX, Eviction, Locks, LongStep, Outcome, Overlay, RunMode, Shortage, Stopwatch,
    decide, decide_briefly, required_locks,
};
use sojourn_store::state::{Change, DeferredChanges, Entries, Generation, Key};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::attempt_batch::AttemptBatch;
use super::decided_record::{DecidedRecord, ProposalResult, RecordOps};
use super::fair_queue::{BATCH_MAX, FairQueue, KeyLocks, ReadyOp};
use super::pending_op::{LEADER_TIMEOUT, PendingOp, QUEUE_MAX, stopped_error};
use super::stopwatch::start_stopwatch;
use crate::context::RaftContext;
use crate::hand_off::hand_off;
use crate::redb_log::approx_change_bytes;
use crate::types::{Applied, Proposal, TypeConfig};

/// About how many bytes one record contains, and how long deciding it takes. The Op that reaches
/// either limit is the record's last. Later Ops wait until the record is on disk, so it is a tenth
/// of what a disk writes in 0.1 s.
const RECORD_BYTES_MAX: usize = 1 << 20;
const DECIDE_TIME_MAX: Duration = Duration::from_millis(50);
/// The limits while Ops of several queues wait.
const RECORD_BYTES_MAX_SHARED: usize = 512 << 10;
const DECIDE_TIME_MAX_SHARED: Duration = Duration::from_millis(10);
/// About how long the disk takes for one byte. A queue is charged for its bytes as for time.
const BYTE_COST: Duration = Duration::from_nanos(10);
/// About how many bytes of stored entries, and how many of them, one Op changes: touching a session
/// writes all of it.
const CHUNK_BYTES_MAX: usize = 1 << 20;
const CHUNK_KEYS_MAX: usize = 512;
/// Most records in flight, however distant the other voters are.
const IN_FLIGHT_MAX: usize = 16;
/// No record is proposed while this many bytes are in flight.
const IN_FLIGHT_BYTES_MAX: usize = 64 << 20;
/// How many bytes one Op may write. A record is sent to other nodes, and read back, as a whole.
const CHANGE_BYTES_MAX: usize = 32 << 20;
/// The same for a long step, once all nodes can receive as much. Each effect adds some bytes to what commands count.
const BULK_CHANGE_BYTES_MAX: usize = 2 * BULK_WRITE_BYTES_MAX;
/// A larger change pauses its app, because others wait while it is stored and applied.
const SLOW_CHANGE_BYTES_MIN: usize = 16 << 20;
/// How often Ops that have waited too long are refused, and new Ops are received while no record
/// may be proposed. Also how often the number of records in flight follows the distance of the
/// voters.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// How long nothing is proposed after a record was not appended.
const BACKOFF: Duration = Duration::from_millis(10);

/// A proposed record.
struct InFlight {
    ops: RecordOps,
    result: ProposalResult,
}

/// The result of an attempt to decide an Op.
#[expect(
    clippy::large_enum_variant,
    reason = "nearly all are made, and a box would cost each Op"
)]
enum Decision {
    Made(Change, Outcome),
    /// Its long step no longer holds.
    Outdated,
    /// Its app is paused, and it needs more than a brief attempt.
    AfterPause,
}

/// Decides and proposes Ops. Owned by one task.
pub struct Proposer {
    context: Arc<RaftContext>,
    /// The term in which this node may decide Ops: it leads, and has applied that term's first
    /// entry.
    leading_term: watch::Receiver<Option<u64>>,
    /// Whether no record is in flight.
    idle: watch::Sender<bool>,
    /// Takes Ops for another leader while this node may not decide.
    forwards: mpsc::WeakSender<PendingOp>,
    /// Bytes of records that are decided and not yet applied. `memory_max` includes them.
    in_flight_bytes: usize,
    /// Nothing is proposed until then, because the last record was not appended.
    backoff_until: Option<Instant>,
    /// How many records may be in flight.
    in_flight_max: usize,
    /// When [`run_checks`](Self::run_checks) last did anything.
    last_check: Instant,
    /// The long steps that are running, at most one for each app. `None` if one has panicked.
    long_steps: JoinSet<(PendingOp, Option<LongStep>)>,
}

impl Proposer {
    /// Creates a proposer that decides Ops in the term of `leading_term`.
    pub fn new(
        context: Arc<RaftContext>,
        leading_term: watch::Receiver<Option<u64>>,
        idle: watch::Sender<bool>,
        forwards: mpsc::WeakSender<PendingOp>,
    ) -> Self {
        Self {
            context,
            leading_term,
            idle,
            forwards,
            in_flight_bytes: 0,
            backoff_until: None,
            in_flight_max: 1,
            last_check: Instant::now(),
            long_steps: JoinSet::new(),
        }
    }

    /// Works until all senders of `local_ops` are dropped or the log stops, and every record in
    /// flight has its result.
    pub async fn run(mut self, mut local_ops: mpsc::Receiver<PendingOp>) {
        let mut waiting = FairQueue::default();
        let mut locks = KeyLocks::default();
        let mut in_flight: FuturesUnordered<BoxFuture<'static, InFlight>> = FuturesUnordered::new();
        let mut received = Vec::new();
        let mut is_open = true;
        let mut is_running = true;
        while is_open || !waiting.is_empty() || !in_flight.is_empty() || !self.long_steps.is_empty()
        {
            let next_wait = self.next_wait(&waiting);
            let may_propose = in_flight.len() < self.in_flight_max;
            let has_work = !waiting.is_empty() || self.backoff_until.is_some();
            tokio::select! {
                biased;
                Some(ended) = in_flight.next() => self.complete(ended, &mut locks, &mut waiting),
                Some(Ok((pending, step))) = self.long_steps.join_next() => end_long_step(pending, step, &mut waiting),
                count = local_ops.recv_many(&mut received, BATCH_MAX), if is_open && may_propose => {
                    is_open = count > 0;
                }
                changed = self.leading_term.changed(), if is_running => is_running = changed.is_ok(),
                () = tokio::time::sleep(next_wait.min(CHECK_INTERVAL)), if !may_propose => {}
                () = tokio::time::sleep(next_wait), if may_propose && has_work => {}
            }
            // also after a record has ended, or a backlog would fill the next one before these are seen
            received.extend(std::iter::from_fn(|| local_ops.try_recv().ok()).take(QUEUE_MAX));
            let permitted = self.context.early_commits.last_permitted();
            for mut pending in received.drain(..) {
                pending.set_permitted(permitted);
                waiting.push(pending);
            }
            if !is_running {
                local_ops.close();
                waiting
                    .drain()
                    .for_each(|pending| pending.fail(stopped_error()));
            }
            // Reports busy before `propose_next` reads the term: a shutdown that ends the term and
            // then finds the proposer idle can rely on it.
            self.set_idle(waiting.is_empty() && in_flight.is_empty());
            while in_flight.len() < self.in_flight_max
                && let Some(proposed) = self.propose_next(&mut waiting, &mut locks).await
            {
                in_flight.push(proposed);
            }
            self.run_checks(&mut waiting);
            if self.leading_term.borrow().is_none() {
                waiting.drain().for_each(|pending| self.forward(pending));
            }
            self.set_idle(in_flight.is_empty());
        }
        self.set_idle(true);
    }

    /// How long until a record may be proposed, or Ops have waited too long.
    fn next_wait(&self, waiting: &FairQueue) -> Duration {
        let now = Instant::now();
        let deadlines = [self.backoff_until, waiting.next_resume()];
        let waits = deadlines
            .into_iter()
            .flatten()
            .map(|deadline| deadline.saturating_duration_since(now));
        waits.chain([LEADER_TIMEOUT / 4]).min().unwrap_or_default()
    }

    /// Every [`CHECK_INTERVAL`], refuses the Ops that have waited too long, and measures the
    /// distance of the voters.
    fn run_checks(&mut self, waiting: &mut FairQueue) {
        if self.last_check.elapsed() < CHECK_INTERVAL {
            return;
        }
        self.last_check = Instant::now();
        waiting.expire(self.context.tuning.write_timeout_factor);
        let mut others = self.context.members.voters();
        others.retain(|id| *id != self.context.id);
        self.in_flight_max = in_flight_max(self.context.round_trips.to_majority(&others));
    }

    fn set_idle(&self, is_idle: bool) {
        self.idle
            .send_if_modified(|idle| std::mem::replace(idle, is_idle) != is_idle);
    }

    /// Passes an Op to the forwarder, because this node no longer leads. A forwarded Op is refused
    /// instead.
    fn forward(&self, pending: PendingOp) {
        match self.forwards.upgrade() {
            Some(forwards) if !pending.is_forwarded() => pending.enqueue(&forwards),
            _ => pending.fail(Error::Unavailable("this node does not lead".into())),
        }
    }

    /// Runs an Op as a long step. All earlier writes of its app must be applied.
    fn begin_long_step(&mut self, pending: PendingOp, stamp: Millis, waiting: &mut FairQueue) {
        waiting.set_held(pending.app(), true);
        let context = self.context.clone();
        self.long_steps.spawn_blocking(move || {
            let generation = context.state.generation();
            let stopwatch = start_stopwatch(context.tuning.decision_time_factor);
            let overlay = new_overlay(&context, &generation, stamp, stopwatch);
            let step = catch_unwind(AssertUnwindSafe(|| LongStep::run(overlay, pending.op())));
            (pending, step.ok())
        });
    }

    /// Decides Ops whose keys are free, and proposes one record. `None` if there is nothing to
    /// propose now.
    async fn propose_next(
        &mut self,
        waiting: &mut FairQueue,
        locks: &mut KeyLocks,
    ) -> Option<BoxFuture<'static, InFlight>> {
        self.backoff_until.take_if(|until| *until <= Instant::now());
        let term = (*self.leading_term.borrow_and_update())?;
        if self.backoff_until.is_some() || self.in_flight_bytes >= IN_FLIGHT_BYTES_MAX {
            return None;
        }
        let mut record = self.decide_next(term, waiting, locks);
        // if all Ops were put back, the timer would delay their next attempt by a millisecond
        if record.is_none() && self.backoff_until.take().is_some() {
            record = self.decide_next(term, waiting, locks);
        }
        let (proposal, ops) = record?.finish();
        ops.locks.iter().for_each(|of_op| locks.lock(of_op));
        // only the log can order a record behind those in flight
        let must_follow = self.in_flight_bytes > 0 && ops.need_earlier_records();
        self.in_flight_bytes += ops.change_bytes;
        let result = if proposal.record.changes.is_empty() && !must_follow {
            self.confirm_leadership(term, &ops)
        } else {
            self.propose(proposal, term).await
        };
        let in_flight = move |result| InFlight { ops, result };
        Some(result.map(in_flight).boxed())
    }

    /// Decides Ops whose keys are free, as many as one record may contain. `None` if there are none.
    fn decide_next(
        &mut self,
        term: u64,
        waiting: &mut FairQueue,
        locks: &KeyLocks,
    ) -> Option<DecidedRecord> {
        let applied_index = self.context.state.applied();
        let generation = self.context.state.generation();
        let stamp = self.context.clock.stamp();
        let spared_apps = waiting.apps_with_long_steps();
        let deferred = DeferredChanges::find(&generation.entries);
        let mut ready = waiting.take_ready(locks, &deferred, |op| {
            let applied = Overlay::new(&generation.entries, stamp).with_users(&generation.users);
            required_locks(op, &applied)
        });
        let has_taken_ops = !ready.is_empty();
        let (time_max, bytes_max) = if ready.is_shared() {
            (DECIDE_TIME_MAX_SHARED, RECORD_BYTES_MAX_SHARED)
        } else {
            (DECIDE_TIME_MAX, RECORD_BYTES_MAX)
        };
        let stopwatch = start_stopwatch(self.context.tuning.decision_time_factor);
        let mut overlay = new_overlay(&self.context, &generation, stamp, stopwatch.clone())
            .with_in_flight(self.in_flight_bytes as u64);
        // Ops that need another mode, or must wait for the end of a pause
        let mut dropped = Vec::new();
        let mut record = DecidedRecord::new(stamp, self.new_own_batch(term));
        // records without Ops must not follow each other so closely that an Op never finds all keys free
        let is_idle = self.in_flight_bytes == 0;
        let is_due = |shortage: &Shortage| has_taken_ops || (is_idle && shortage.is_urgent);
        let mut eviction = Eviction::default();
        if let Some(shortage) = Shortage::find(&overlay).filter(is_due) {
            eviction = evict(shortage, &mut overlay, locks, &spared_apps);
            record.push_without_op(take(&mut eviction.change), take(&mut eviction.keys));
        }
        if has_taken_ops || is_idle {
            self.add_deferred_parts(&mut record, &deferred, locks);
        }
        let bytes_max = bytes_max + record.approx_bytes();
        let are_all_keys_free = locks.is_free(&Locks::All);
        let mut elapsed = stopwatch();
        while let Some(ReadyOp {
            queue,
            mut pending,
            locks,
        }) = ready.next()
        {
            if !pending.is_for_term(term) {
                pending.fail(Error::Unavailable("the leader has changed".into()));
                continue;
            }
            if !pending.has_room_for_replies() {
                pending.fail(Error::Unavailable(
                    "other commands on this node have very large replies".into(),
                ));
                continue;
            }
            let must_wait_for_room =
                eviction.holds_back(pending.op()) && pending.run_mode() != RunMode::Long;
            if must_wait_for_room || pending.could_miss_write(term, applied_index) {
                pending.keep_locks(locks);
                dropped.push(pending);
                continue;
            }
            if pending.run_mode() == RunMode::Long && !pending.has_long_step() {
                self.begin_long_step(pending, stamp, waiting);
                break;
            }
            let is_paused = waiting.is_paused(queue) && !pending.has_long_step();
            let is_bulk = pending.has_long_step() && self.context.state.format().is_upgraded();
            let change_bytes_max = if is_bulk {
                BULK_CHANGE_BYTES_MAX
            } else {
                CHANGE_BYTES_MAX
            };
            overlay.allow_undeclared_keys(are_all_keys_free);
            let decided = catch_unwind(AssertUnwindSafe(|| {
                decide_pending(&mut overlay, &mut pending, elapsed, is_paused)
            }));
            let took = stopwatch().saturating_sub(elapsed);
            elapsed += took;
            let own_time = took.saturating_sub(overlay.take_upkeep_time());
            let time_used = pending.add_time_used(own_time);
            let next_run_mode = overlay.take_next_run_mode();
            // a pause in between could outlast the Op, which would then never succeed
            if next_run_mode.is_none() {
                waiting.pause_if_slow(queue, time_used);
            }
            if is_paused {
                waiting.pause_all_if_slow(queue, own_time);
            }
            let change_bytes = match &decided {
                Ok(Decision::Made(change, _)) => approx_change_bytes(change),
                Ok(Decision::Outdated | Decision::AfterPause) => 0,
                Err(_) => usize::MAX,
            };
            ready.charge(queue, took + time_to_write(change_bytes));
            let (change, outcome) = match decided {
                Ok(Decision::Made(change, outcome)) if change_bytes <= change_bytes_max => {
                    if is_bulk && change_bytes > SLOW_CHANGE_BYTES_MIN {
                        waiting.pause_if_slow(queue, time_to_write(change_bytes));
                    }
                    (change, outcome)
                }
                Ok(Decision::AfterPause) => {
                    pending.mark_as_expensive();
                    pending.keep_locks(locks);
                    dropped.push(pending);
                    break;
                }
                Ok(Decision::Outdated) => {
                    pending.fail(Error::Unavailable(
                        "keys of this script or transaction have changed or expired while it ran"
                            .into(),
                    ));
                    break;
                }
                // a command that panics is a bug in this program, and must not stop the writes of
                // other clients
                _ => {
                    waiting.pause_if_slow(queue, STEP_TIME_MAX);
                    pending.fail(failed_error());
                    // the overlay contains its partial effects, which no later Op may see
                    break;
                }
            };
            if let Some(run_mode) = next_run_mode {
                pending.set_run_mode(run_mode);
                dropped.push(pending);
            } else {
                let without_receipt = record.approx_bytes() + change_bytes;
                let locks = if overlay.has_used_undeclared_keys() {
                    Locks::All
                } else {
                    locks
                };
                record.push(pending, locks, change, outcome);
                ready.charge(
                    queue,
                    time_to_write(record.approx_bytes() - without_receipt),
                );
            }
            if record.approx_bytes() >= bytes_max || elapsed >= time_max {
                break;
            }
        }
        // the remaining Ops go into the next record
        waiting.put_back_ready(ready);
        if has_taken_ops && record.is_empty() {
            // other Ops may be ready, and no record will end and wake this task
            self.backoff_until = Some(Instant::now());
        }
        waiting.put_back(dropped.into_iter().rev());
        (!record.is_empty()).then_some(record)
    }

    /// Adds the next part of each deferred change; several if the voters are far apart.
    ///
    /// The parts of a change are in one record at a time. They must keep their order, and any record can be refused.
    fn add_deferred_parts(
        &self,
        record: &mut DecidedRecord,
        deferred: &DeferredChanges,
        locks: &KeyLocks,
    ) {
        for change in deferred.iter() {
            for part in change.parts.iter().take(self.in_flight_max) {
                if locks.is_locked(&part.key()) || record.approx_bytes() >= RECORD_BYTES_MAX {
                    break;
                }
                let Ok(effects) = part.to_effects() else {
                    return self.context.store.fail("a part of bulk work is damaged");
                };
                let change = Change {
                    effects,
                    user_change: None,
                };
                record.push_without_op(change, vec![part.key()]);
            }
        }
    }

    /// The batch for this node's own Ops in a record, unless they get no receipts: no other leader
    /// can replace a single node.
    fn new_own_batch(&self, term: u64) -> Option<AttemptBatch> {
        let context = &self.context;
        let has_receipts = context.members.count() > 1;
        has_receipts.then(|| AttemptBatch::new(context, &self.forwards, term))
    }

    /// Appends a record to the log. The returned future waits until it is applied.
    ///
    /// openraft calls `LogStore::append`, sends the entry to the followers, and calls
    /// `StateMachine::apply` once a majority has it.
    async fn propose(&self, proposal: Proposal, term: u64) -> BoxFuture<'static, ProposalResult> {
        let (responder, result) =
            ProgressResponder::<TypeConfig, ClientWriteResult<TypeConfig>>::complete_only();
        let queued = self
            .context
            .raft
            .write(proposal)
            .responder(responder)
            .with_leader(term)
            .await;
        async move {
            if queued.is_err() {
                return ProposalResult::Unknown;
            }
            match result.await {
                Ok(Ok(written)) => ProposalResult::Applied(written.data),
                // openraft returns this only before it appends; if it discards an appended entry,
                // it returns `LogEntryDiscarded`, because another leader may have committed that
                // entry
                Ok(Err(ClientWriteError::ForwardToLeader(_))) => ProposalResult::NotAppended,
                _ => ProposalResult::Unknown,
            }
        }
        .boxed()
    }

    /// Confirms with a quorum that this node still leads, before outcomes without any change are
    /// returned. A deposed leader may have decided them on an old state.
    fn confirm_leadership(&self, term: u64, ops: &RecordOps) -> BoxFuture<'static, ProposalResult> {
        let context = self.context.clone();
        // The caller's node must have applied what the outcome says, for example that a session has
        // ended already. Apps need not wait for that, because their next read asks the leader.
        let index = if ops.are_from_apps() {
            0
        } else {
            self.context.state.applied()
        };
        async move {
            match context.confirm_leadership().await {
                Ok(linearizer) if is_from_term(&linearizer, term) => {
                    ProposalResult::Applied(Applied {
                        index,
                        user_outcomes: Vec::new(),
                    })
                }
                _ => ProposalResult::NotAppended,
            }
        }
        .boxed()
    }

    /// Unlocks the keys of a record that has its result, and answers the callers.
    fn complete(&mut self, in_flight: InFlight, locks: &mut KeyLocks, waiting: &mut FairQueue) {
        let InFlight { ops, result } = in_flight;
        self.in_flight_bytes -= ops.change_bytes;
        ops.locks.iter().for_each(|of_op| locks.unlock(of_op));
        let undecided = ops.complete(&result);
        // evictions and deferred parts have no Op, and are proposed again too
        if !undecided.is_empty() || !matches!(result, ProposalResult::Applied(_)) {
            // a leader without a majority appends nothing, and an immediate retry would only keep it
            // busy
            self.backoff_until = Some(Instant::now() + BACKOFF);
            waiting.put_back(undecided.into_iter().rev());
        }
    }
}

/// Decides an Op, or confirms its long step. `elapsed` is how long the record has taken so far. Other
/// tasks wait for this thread for only some milliseconds.
fn decide_pending(
    overlay: &mut Overlay<'_>,
    pending: &mut PendingOp,
    elapsed: Duration,
    is_paused: bool,
) -> Decision {
    let made = |(change, outcome)| Decision::Made(change, outcome);
    if let Some(step) = pending.take_long_step() {
        return hand_off(|| step.confirm(overlay)).map_or(Decision::Outdated, made);
    }
    overlay.set_run_mode(pending.run_mode());
    let op = pending.op();
    let briefly_decided = if elapsed < BRIEF_TIME_MAX {
        decide_briefly(overlay, op)
    } else if is_paused {
        hand_off(|| decide_briefly(overlay, op))
    } else {
        None
    };
    match briefly_decided {
        Some(decided) => made(decided),
        None if is_paused => Decision::AfterPause,
        None => made(hand_off(|| decide(overlay, op))),
    }
}

/// Decides an eviction. Other tasks wait for this thread for only some milliseconds.
fn evict(
    shortage: Shortage,
    overlay: &mut Overlay<'_>,
    locks: &KeyLocks,
    spared_apps: &[Box<str>],
) -> Eviction {
    let is_locked = |key: &Key| locks.is_locked(key);
    if shortage.is_brief() {
        shortage.evict(overlay, is_locked, spared_apps)
    } else {
        hand_off(|| shortage.evict(overlay, is_locked, spared_apps))
    }
}

/// What the Ops of a record see.
fn new_overlay<'a>(
    context: &RaftContext,
    generation: &'a Generation,
    stamp: Millis,
    stopwatch: Stopwatch,
) -> Overlay<'a> {
    Overlay::new(&generation.entries, stamp)
        .with_users(&generation.users)
        .with_now_us(context.clock.now_us())
        .with_stopwatch(stopwatch)
        .with_unix_epoch(context.clock.unix_epoch())
        .with_upgrade(context.state.format().is_upgraded())
        .with_receiver_counter(context.receiver_counter.get().cloned())
}

/// Returns an Op whose long step has run to the front of its queue.
fn end_long_step(mut pending: PendingOp, step: Option<LongStep>, waiting: &mut FairQueue) {
    waiting.set_held(pending.app(), false);
    let Some(step) = step else {
        return pending.fail(failed_error());
    };
    pending.set_long_step(step);
    waiting.put_back(std::iter::once(pending));
}

fn failed_error() -> Error {
    Error::Unavailable("it writes too much at once, or failed while it ran".into())
}

/// About how long the disk takes for a change of this size.
fn time_to_write(change_bytes: usize) -> Duration {
    BYTE_COST * u32::try_from(change_bytes.min(CHANGE_BYTES_MAX)).unwrap_or(0)
}

/// How many records may be in flight at this round trip to a majority of the voters.
///
/// On one machine, and between neighbours, a second record would only make both smaller: the log
/// commits them in order, and a record of many Ops costs little more than a record of one. With
/// distance, an Op would wait for up to a round trip until its record departs. Three records in two
/// milliseconds are about as many as disks write.
fn in_flight_max(round_trip: Duration) -> usize {
    let round_trip_ms = usize::try_from(round_trip.as_millis()).unwrap_or(usize::MAX);
    (1 + round_trip_ms.saturating_mul(3) / 2).min(IN_FLIGHT_MAX)
}

type Linearizer = openraft::raft::linearizable_read::Linearizer<TypeConfig>;

/// Whether a read index was confirmed in this term.
pub fn is_from_term(linearizer: &Linearizer, term: u64) -> bool {
    linearizer.read_log_id().committed_leader_id().term == term
}

/// Splits keys into chunks for one Op each, so that what an Op writes is bounded.
pub fn chunk_keys(keys: Vec<Key>, entries: &Entries) -> Vec<Vec<Key>> {
    let mut chunks: Vec<Vec<Key>> = Vec::new();
    let mut bytes_left = 0;
    for key in keys {
        let bytes = entries.get(&key).map_or(0, |entry| entry.len());
        match chunks
            .last_mut()
            .filter(|chunk| chunk.len() < CHUNK_KEYS_MAX && bytes <= bytes_left)
        {
            Some(chunk) => chunk.push(key),
            None => {
                bytes_left = CHUNK_BYTES_MAX.max(bytes);
                chunks.push(vec![key]);
            }
        }
        bytes_left -= bytes;
    }
    chunks
}

#[cfg(test)]
mod tests {
    use sojourn_store::state::{Entry, NEVER};

    use super::*;

    #[test]
    fn distant_voters_allow_more_records_in_flight() {
        let max = |us| in_flight_max(Duration::from_micros(us));
        assert_eq!(
            [0, 999, 1_000, 5_000, 20_000].map(max),
            [1, 1, 2, 8, IN_FLIGHT_MAX]
        );
        assert_eq!(in_flight_max(Duration::MAX), IN_FLIGHT_MAX);
    }

    #[test]
    fn keys_are_split_by_bytes_and_count() {
        let entries = Entries::new();
        let put = |n: usize, bytes: usize| {
            let key = Key::session("sess:", &n.to_string());
            entries.put(&key, &Entry::plain(&vec![0; bytes], NEVER, 1), 1);
            key
        };
        let sizes = |keys: Vec<Key>| {
            chunk_keys(keys, &entries)
                .iter()
                .map(Vec::len)
                .collect::<Vec<_>>()
        };
        assert!(sizes(Vec::new()).is_empty());
        assert_eq!(
            sizes((0..1_100).map(|n| put(n, 10)).collect()),
            [512, 512, 76]
        );
        assert_eq!(
            sizes((0..40).map(|n| put(n, 64 << 10)).collect()),
            [15, 15, 10]
        );
        assert_eq!(
            sizes(vec![put(0, 2 << 20), put(1, 1), put(2, 2 << 20)]),
            [1, 1, 1]
        );
    }
}
