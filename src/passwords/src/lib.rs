//! Passwords: hashes and verifies them outside the async threads.
//!
//! A few dedicated threads compute the hashes behind a short queue, so that a burst of sign-ins
//! uses bounded memory and never delays the log. tokio's blocking pool would grow to hundreds of
//! threads, and the log's fsyncs would wait behind hashes.
//!
//! Passwords are hashed in Unicode's form C, so that keyboards that compose `é` and those that do
//! not give the same hash. Form KC would also merge characters that look different. Nothing else is
//! changed: no trimming, case folding or truncation, NUL included.
//!
//! `hash` reads stored hashes and `derive` computes them. `exported` reads the hashes of other
//! programs, and `imported` turns them into stored ones. `rules` says which passwords may be chosen.

mod bounds;
mod cost;
mod derive;
mod digest;
mod encoding;
mod exported;
mod hash;
mod imported;
mod recipe;
pub mod rules;
#[cfg(any(test, feature = "test-helpers"))]
mod test_pool;

use std::hash::{BuildHasher as _, RandomState};
use std::hint::black_box;
use std::net::IpAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

pub use cost::Argon2Cost;
pub use derive::Argon2Memory;
pub use exported::{ExportedHash, HASH_SCHEMES};
use hash::SALT_BYTES;
pub use hash::{PasswordHash, parse_hash, scheme_name};
pub use imported::ImportedHash;
use parking_lot::{Condvar, Mutex};
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::connection_limit::site_network;
use sojourn_base::text::text;
use sojourn_base::{limits, random};
use tokio::sync::oneshot;
use unicode_normalization::UnicodeNormalization as _;

/// How long an idle thread keeps its memory.
const MEMORY_IDLE_TIMEOUT: Duration = Duration::from_secs(10);

/// The result of comparing a password with a stored hash.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PasswordCheck {
    /// Whether the password is correct.
    pub is_match: bool,
    /// Whether it is correct and the hash should be replaced: another scheme, weaker parameters, or
    /// not in Unicode's form C.
    pub needs_rehash: bool,
}

impl PasswordCheck {
    const MISMATCH: Self = Self {
        is_match: false,
        needs_rehash: false,
    };
}

/// On whose behalf a password is hashed. When many passwords wait, accounts and networks take
/// turns, so that repeated sign-ins cannot keep other users out.
#[derive(Debug, Clone, Copy)]
pub struct Requester<'a> {
    pub email: &'a str,
    /// `None` for an operator.
    pub address: Option<IpAddr>,
    /// Whether the user is certainly known: by the browser's device cookie, a session or a link.
    /// One password of a known user goes before those of unknown ones.
    pub is_known: bool,
}

/// Tells whether a password derives a hash. Tests of old data replace it by one that remembers its results.
pub type CompareHash = fn(&mut Argon2Memory, &[u8], &PasswordHash) -> Result<bool>;

/// The threads that hash passwords. They use at most 19 MiB each, and nothing after some idle time.
pub struct HashPool {
    pool: WorkerPool<Argon2Memory>,
    /// Of new hashes.
    cost: Argon2Cost,
    compare: CompareHash,
    /// The longest time that a hash of another program took to verify since the start, in
    /// nanoseconds.
    slowest_nanos: AtomicU64,
    /// Hashes requesters with a random key, so that an attacker cannot choose to share another
    /// user's turn.
    hasher: RandomState,
}

impl HashPool {
    /// Starts `threads` OS threads, at least one. [`HashPool::default_threads`] is the usual
    /// number.
    ///
    /// # Errors
    /// `Internal` if a thread cannot be started.
    pub fn new(threads: usize, cost: Argon2Cost) -> Result<Self> {
        Self::with_queue(threads, limits::HASH_QUEUE_MAX, cost)
    }

    fn with_queue(threads: usize, queue_max: usize, cost: Argon2Cost) -> Result<Self> {
        let pool = WorkerPool::new(threads.max(1), queue_max, MEMORY_IDLE_TIMEOUT)?;
        Ok(Self {
            pool,
            cost,
            compare: Argon2Memory::matches,
            slowest_nanos: AtomicU64::new(0),
            hasher: RandomState::new(),
        })
    }

    pub fn comparing_by(self, compare: CompareHash) -> Self {
        Self { compare, ..self }
    }

    /// Whether a password could be hashed now. Checked before an attempt is counted, so that a
    /// burst of sign-ins costs no writes. The queue may still be full when the password arrives.
    ///
    /// # Errors
    /// `Unavailable` if the queue is full.
    pub fn check_capacity(&self, requester: Requester<'_>) -> Result<()> {
        self.pool.check_capacity(self.fairness_keys(requester))
    }

    fn fairness_keys(&self, requester: Requester<'_>) -> FairnessKeys {
        let network = requester.address.map(site_network);
        let hashes = [
            self.hasher.hash_one(requester.email),
            self.hasher.hash_one(network),
        ];
        FairnessKeys {
            keys: hashes,
            is_known: requester.is_known,
        }
    }

    /// Half of the cores, at least one. The other half serves signed-in users.
    pub fn default_threads() -> usize {
        std::thread::available_parallelism().map_or(1, |cores| (cores.get() / 2).max(1))
    }

    /// Hashes `password` with a new salt, as a PHC string.
    ///
    /// # Errors
    /// `Invalid` beyond 1024 bytes; `Unavailable` if the queue is full; `Internal` if a thread
    /// fails.
    pub async fn hash(&self, password: &str, requester: Requester<'_>) -> Result<String> {
        if password.len() > limits::PASSWORD_BYTES_MAX {
            return Err(too_long_error());
        }
        let password = to_nfc(password);
        let salt = random::bytes::<SALT_BYTES>();
        let cost = self.cost;
        self.pool
            .run(self.fairness_keys(requester), move |memory| {
                memory.hash(password.as_bytes(), &salt, cost)
            })
            .await?
    }

    /// Compares `password` with the stored hash, and returns how long a refusal must still wait.
    ///
    /// Without a stored hash (an unknown address, or an account without a password) the result is a
    /// mismatch, after the work of a current hash. The password is tried as sent and then in
    /// Unicode's form C if that differs, because an imported hash may be based on either.
    ///
    /// The wait makes all refusals take the same time, although hashes of other programs cost more
    /// or less than ours. After a cheaper one, a current hash is computed, too. After a costlier
    /// one, all later refusals take as long, up to [`limits::FAILED_SIGN_IN_TIME_MAX`]. Two things
    /// remain visible: the first refusal of the costliest hash since the start, which is slower
    /// than earlier refusals, and hashes that take longer than the maximum.
    ///
    /// # Errors
    /// `Unavailable` if the queue is full; `Internal` if [`parse_hash`] refuses the stored hash.
    pub async fn verify(
        &self,
        password: &str,
        stored: Option<&str>,
        requester: Requester<'_>,
    ) -> Result<(PasswordCheck, Duration)> {
        if password.len() > limits::PASSWORD_BYTES_MAX {
            return Ok((PasswordCheck::MISMATCH, Duration::ZERO));
        }
        let hash = match stored {
            None | Some("") => None,
            Some(text) => {
                Some(parse_hash(text).map_err(|why| Error::internal("stored password hash", why))?)
            }
        };
        let candidates = candidate_forms(password);
        let cost = self.cost;
        let compare = self.compare;
        let has_other_cost = hash.as_ref().is_some_and(|hash| !cost.is_cost_of(hash));
        let work = move |memory: &mut Argon2Memory| {
            let started = Instant::now();
            check_candidates(&candidates, hash.as_ref(), cost, compare, memory)
                .map(|check| (check, started.elapsed()))
        };
        let (check, took) = self.pool.run(self.fairness_keys(requester), work).await??;
        if has_other_cost {
            let nanos = took.min(limits::FAILED_SIGN_IN_TIME_MAX).as_nanos();
            self.slowest_nanos
                .fetch_max(u64::try_from(nanos).unwrap_or(u64::MAX), Ordering::Relaxed);
        }
        let slowest = Duration::from_nanos(self.slowest_nanos.load(Ordering::Relaxed));
        Ok((check, slowest.saturating_sub(took)))
    }
}

/// Normalizes a password to Unicode's form C, which is what is hashed.
pub fn to_nfc(password: &str) -> String {
    password.nfc().collect()
}

/// The spellings to try, in order. The last one is form C.
fn candidate_forms(password: &str) -> Vec<String> {
    let canonical = to_nfc(password);
    if canonical == password {
        vec![canonical]
    } else {
        vec![password.to_owned(), canonical]
    }
}

fn too_long_error() -> Error {
    let message = text!(
        "refusal-password-too-long",
        count = limits::PASSWORD_BYTES_MAX
    );
    Error::Invalid {
        field: "password",
        message,
    }
}

fn check_candidates(
    candidates: &[String],
    hash: Option<&PasswordHash>,
    cost: Argon2Cost,
    compare: CompareHash,
    memory: &mut Argon2Memory,
) -> Result<PasswordCheck> {
    for (at, candidate) in candidates.iter().enumerate() {
        let Some(hash) = hash else {
            black_box(compare(memory, candidate.as_bytes(), &cost.dummy_hash())?);
            continue;
        };
        if compare(memory, candidate.as_bytes(), hash)? {
            let needs_rehash = !cost.is_met_by(hash) || at + 1 < candidates.len();
            return Ok(PasswordCheck {
                is_match: true,
                needs_rehash,
            });
        }
    }
    if hash.is_some_and(|hash| !cost.is_cost_of(hash)) {
        // a cheap hash would otherwise reveal that the account exists
        black_box(compare(memory, b"", &cost.dummy_hash())?);
    }
    Ok(PasswordCheck::MISMATCH)
}

/// Runs heavy tasks on a few OS threads. Dropping it ends each thread after its current task.
///
/// Requesters take turns (start-time fair queueing): a task's turn number is one more than that of
/// the requester's last waiting task. The lowest number runs first. If the queue is full, the
/// highest number is refused. So a requester that floods the queue delays and displaces its own
/// tasks, but may use every thread that others leave idle.
///
/// Each thread owns an `M` (its memory), created by `Default` and reused. It is dropped after some
/// idle time and when a task panics. Tasks whose caller has gone are skipped.
struct WorkerPool<M> {
    shared: Arc<WorkerPoolShared<M>>,
}

/// Receives no memory if the task is refused after it was queued.
type PoolTask<M> = Box<dyn FnOnce(Option<&mut M>) + Send>;

/// Identifies a requester in the queue.
#[derive(Debug, Clone, Copy)]
struct FairnessKeys {
    /// The account and the network. Requesters that share either one take turns as one.
    keys: [u64; 2],
    /// Whether the user is known. Their first task goes before those of unknown users.
    is_known: bool,
}

/// `false` for the first task of a known user, then the turn number. The lowest value runs first.
type Turn = (bool, u64);

struct QueuedTask<M> {
    task: PoolTask<M>,
    keys: [u64; 2],
    turn: Turn,
}

struct WorkerPoolShared<M> {
    queue: Mutex<FairTaskQueue<M>>,
    wake: Condvar,
    queue_max: usize,
    idle_timeout: Duration,
}

struct FairTaskQueue<M> {
    /// In order of arrival.
    tasks: Vec<QueuedTask<M>>,
    /// The turn number of the task that was started last.
    current_turn: u64,
    is_closed: bool,
}

impl<M> FairTaskQueue<M> {
    /// The turn of this requester's next task.
    fn next_turn(&self, requester: FairnessKeys) -> Turn {
        let shares_key = |queued: &&QueuedTask<M>| {
            queued
                .keys
                .iter()
                .zip(&requester.keys)
                .any(|(one, other)| one == other)
        };
        let own_tasks = || self.tasks.iter().filter(shares_key);
        let is_first = requester.is_known && own_tasks().all(|queued| queued.turn.0);
        (
            !is_first,
            1 + own_tasks()
                .map(|queued| queued.turn.1)
                .fold(self.current_turn, u64::max),
        )
    }

    /// The index of the task to refuse first, if it comes after `turn`.
    fn find_displaceable(&self, turn: Turn) -> Option<usize> {
        (0..self.tasks.len())
            .max_by_key(|&at| self.tasks[at].turn)
            .filter(|&at| self.tasks[at].turn > turn)
    }

    fn pop_first(&mut self) -> Option<PoolTask<M>> {
        let first = (0..self.tasks.len()).min_by_key(|&at| self.tasks[at].turn)?;
        let queued = self.tasks.remove(first);
        self.current_turn = self.current_turn.max(queued.turn.1);
        Some(queued.task)
    }
}

enum NextTask<M> {
    Ready(PoolTask<M>),
    Idle,
    Closed,
}

impl<M: Default + 'static> WorkerPool<M> {
    /// Starts `threads` threads with a queue for `queue_max` tasks. Memory is dropped after `idle`
    /// without a task.
    ///
    /// # Errors
    /// `Internal` if a thread cannot be started.
    fn new(threads: usize, queue_max: usize, idle: Duration) -> Result<Self> {
        let queue = Mutex::new(FairTaskQueue {
            tasks: Vec::new(),
            current_turn: 0,
            is_closed: false,
        });
        let shared = WorkerPoolShared {
            queue,
            wake: Condvar::new(),
            queue_max,
            idle_timeout: idle,
        };
        let pool = Self {
            shared: Arc::new(shared),
        };
        for n in 0..threads {
            let shared = Arc::clone(&pool.shared);
            std::thread::Builder::new()
                .name(format!("password-{n}"))
                .spawn(move || shared.run_worker())
                .map_err(|e| Error::internal("password thread", e))?;
        }
        Ok(pool)
    }

    /// Runs `work` on one of the threads.
    ///
    /// # Errors
    /// `Unavailable` if the queue is full; `Internal` if the task panicked.
    async fn run<T: Send + 'static>(
        &self,
        requester: FairnessKeys,
        work: impl FnOnce(&mut M) -> T + Send + 'static,
    ) -> Result<T> {
        let (answer, answered) = oneshot::channel();
        let work = move |memory: Option<&mut M>| {
            if !answer.is_closed() {
                let _caller_may_have_gone =
                    answer.send(memory.map(work).ok_or_else(queue_full_error));
            }
        };
        self.enqueue(requester, Box::new(work))?;
        answered
            .await
            .map_err(|_| Error::Internal("a password thread failed".into()))?
    }

    /// Whether the queue would accept a task of this requester now.
    ///
    /// # Errors
    /// `Unavailable` if the queue is full.
    fn check_capacity(&self, requester: FairnessKeys) -> Result<()> {
        let queue = self.shared.queue.lock();
        if queue.tasks.len() < self.shared.queue_max
            || queue
                .find_displaceable(queue.next_turn(requester))
                .is_some()
        {
            return Ok(());
        }
        Err(queue_full_error())
    }

    fn enqueue(&self, requester: FairnessKeys, work: PoolTask<M>) -> Result<()> {
        let mut queue = self.shared.queue.lock();
        let turn = queue.next_turn(requester);
        let mut displaced = None;
        if queue.tasks.len() >= self.shared.queue_max {
            let last = queue.find_displaceable(turn).ok_or_else(queue_full_error)?;
            displaced = Some(queue.tasks.remove(last));
        }
        queue.tasks.push(QueuedTask {
            task: work,
            keys: requester.keys,
            turn,
        });
        drop(queue);
        self.shared.wake.notify_one();
        if let Some(queued) = displaced {
            (queued.task)(None);
        }
        Ok(())
    }
}

fn queue_full_error() -> Error {
    Error::Unavailable("the password queue is full".into())
}

impl<M: Default> WorkerPoolShared<M> {
    fn run_worker(&self) {
        let mut memory = None;
        loop {
            match self.wait_for_task(memory.as_ref()) {
                NextTask::Closed => return,
                NextTask::Idle => memory = None,
                NextTask::Ready(work) => {
                    let thread_memory = memory.get_or_insert_default();
                    if catch_unwind(AssertUnwindSafe(|| work(Some(thread_memory)))).is_err() {
                        tracing::error!("a password task panicked; its thread continues");
                        memory = None;
                    }
                }
            }
        }
    }

    /// Waits for the next task; without `memory` to release, as long as it takes.
    fn wait_for_task(&self, memory: Option<&M>) -> NextTask<M> {
        let mut queue = self.queue.lock();
        loop {
            if queue.is_closed {
                return NextTask::Closed;
            }
            if let Some(work) = queue.pop_first() {
                return NextTask::Ready(work);
            }
            if memory.is_none() {
                self.wake.wait(&mut queue);
            } else if self
                .wake
                .wait_for(&mut queue, self.idle_timeout)
                .timed_out()
                && queue.tasks.is_empty()
            {
                return NextTask::Idle;
            }
        }
    }
}

impl<M> Drop for WorkerPool<M> {
    fn drop(&mut self) {
        let mut queue = self.shared.queue.lock();
        queue.is_closed = true;
        queue.tasks.clear();
        drop(queue);
        self.shared.wake.notify_all();
    }
}

#[cfg(test)]
mod tests;
