//! Kills: a node keeps everything that it acknowledged, even after `kill -9`.
//!
//! Concurrent users sign up, in and out, write to their sessions and change passwords. The node is
//! killed at random moments: while it serves, starts or writes a snapshot. After each restart, all
//! users check their data. `TEST_KILLS=200` runs longer; `TEST_SEED` repeats the random choices.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use super::clients::{NodeGone, TrackedUser};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::eventually;
use crate::harness::program::{NodeProcess, NodeSetup, StartingNode};

const WORKERS: u8 = 8;
/// Maximum number of users of one worker.
const USERS: u8 = 4;
/// Number of kills unless `TEST_KILLS` is set.
const KILLS: u64 = 5;
/// Changes that the node acknowledges before each kill, however slow the machine is.
const CHANGES_MIN: u64 = 20;

/// A task with several users, one of which acts at a time.
struct KillTestWorker {
    users: Vec<TrackedUser>,
    rng: SeededRng,
    number: u8,
    /// Number of times that the node was started.
    starts: u8,
}

impl KillTestWorker {
    fn new(number: u8, rng: SeededRng) -> Self {
        Self {
            users: vec![TrackedUser::new(number, 0)],
            rng,
            number,
            starts: 0,
        }
    }

    fn moved_to(&mut self, url: &str) {
        self.starts = self.starts.wrapping_add(1);
        for (at, user) in self.users.iter_mut().enumerate() {
            user.moved_to(url, format!("10.{}.{}.{at}", self.starts, self.number));
        }
    }

    /// Sends requests until the node is killed. Returns the number of acknowledged changes, and
    /// adds them to `progress` as they happen.
    async fn work(mut self, url: String, progress: Arc<AtomicU64>) -> (Self, u64) {
        self.moved_to(&url);
        let mut acknowledged = 0;
        loop {
            let count = self.users.len() as u8;
            if count < USERS && self.rng.below(100) == 0 {
                let mut user = TrackedUser::new(self.number, count);
                user.moved_to(&url, format!("10.{}.{}.{count}", self.starts, self.number));
                self.users.push(user);
            }
            let chosen = self.rng.below(self.users.len() as u64) as usize;
            match self.users[chosen].act(&mut self.rng).await {
                Ok(more) => {
                    acknowledged += more;
                    progress.fetch_add(more, Ordering::Relaxed);
                }
                Err(NodeGone) => return (self, acknowledged),
            }
        }
    }

    /// Lets all users check their data. Returns the number of checked sessions.
    async fn check(mut self, url: String, last: bool) -> (Self, u64) {
        self.moved_to(&url);
        let mut checked = 0;
        let chosen = self.rng.below(self.users.len() as u64) as usize;
        for (at, user) in self.users.iter_mut().enumerate() {
            match user.look(last || at == chosen).await {
                Ok(more) => checked += more,
                Err(NodeGone) => panic!("the node stopped answering during the checks"),
            }
        }
        (self, checked)
    }
}

/// Runs the task on all workers at once. Returns the workers and the sum of their counts.
async fn run_all<F>(
    workers: Vec<KillTestWorker>,
    task: impl Fn(KillTestWorker) -> F,
) -> (Vec<KillTestWorker>, u64)
where
    F: Future<Output = (KillTestWorker, u64)> + Send + 'static,
{
    let running: Vec<_> = workers
        .into_iter()
        .map(|worker| tokio::spawn(task(worker)))
        .collect();
    let mut workers = Vec::new();
    let mut sum = 0;
    for worker in running {
        let (worker, more) = worker.await.expect("run the worker");
        workers.push(worker);
        sum += more;
    }
    (workers, sum)
}

/// What the node does when it is killed.
enum KillPoint {
    Serving,
    Snapshot,
}

/// Kills the node after a short time of work. Returns the number of acknowledged changes.
async fn run_until_killed(
    node: NodeProcess,
    workers: Vec<KillTestWorker>,
    setup: &NodeSetup,
    rng: &mut SeededRng,
    kill_point: KillPoint,
) -> (Vec<KillTestWorker>, u64) {
    let url = node.url.clone();
    let progress = Arc::new(AtomicU64::new(0));
    let shared = progress.clone();
    let work = tokio::spawn(run_all(workers, move |worker| {
        worker.work(url.clone(), shared.clone())
    }));
    eventually("the node acknowledges changes", async || {
        progress.load(Ordering::Relaxed) >= CHANGES_MIN
    })
    .await;
    tokio::time::sleep(Duration::from_millis(30 + rng.below(400))).await;
    if let KillPoint::Snapshot = kill_point {
        let target = setup.file("backup");
        let mut backup = setup
            .command(&["backup", &target.display().to_string()])
            .spawn()
            .expect("start the backup");
        tokio::time::sleep(Duration::from_millis(5 + rng.below(60))).await;
        node.kill();
        // it may have finished before the kill
        let _ = backup.wait();
    } else {
        node.kill();
    }
    work.await.expect("run the workers")
}

/// Starts the node, and sometimes kills it while it starts. Returns the number of these kills.
fn restart(setup: &NodeSetup, rng: &mut SeededRng) -> (NodeProcess, u64) {
    let mut kills = 0;
    loop {
        let starting: StartingNode = setup.spawn();
        if rng.below(4) > 0 {
            let program = starting
                .ready()
                .unwrap_or_else(|ended| panic!("the node does not start again: {}", ended.log));
            return (program, kills);
        }
        match starting.ready_within(Duration::from_millis(rng.below(150))) {
            Ok(Ok(program)) => return (program, kills),
            Ok(Err(ended)) => panic!("the node does not start again: {}", ended.log),
            Err(starting) => starting.kill(),
        }
        kills += 1;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn acknowledged_changes_survive_kills() {
    let kills_requested = std::env::var("TEST_KILLS")
        .ok()
        .and_then(|n| n.parse().ok())
        .unwrap_or(KILLS);
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    // each check signs in, which must not end the oldest session
    let setup = NodeSetup::new().with("SOJOURN_SESSIONS_PER_USER_MAX", "10000");
    let mut workers: Vec<KillTestWorker> = (0..WORKERS)
        .map(|number| KillTestWorker::new(number, rng.split()))
        .collect();
    let mut node = setup.start();
    let mut kills = 0;
    let mut acknowledged = 0;
    let mut checked = 0;
    let mut snapshots = 0;
    let started = Instant::now();
    while kills < kills_requested {
        // every tenth kill hits a snapshot; the first one early enough for a short run
        let kill_point = if kills % 10 < 2 && kills >= snapshots * 10 {
            KillPoint::Snapshot
        } else {
            KillPoint::Serving
        };
        snapshots += u64::from(matches!(kill_point, KillPoint::Snapshot));
        let more;
        (workers, more) = run_until_killed(node, workers, &setup, &mut rng, kill_point).await;
        acknowledged += more;
        let (restarted, kills_at_start) = restart(&setup, &mut rng);
        node = restarted;
        kills += 1 + kills_at_start;
        let url = node.url.clone();
        let last = kills >= kills_requested;
        let more;
        (workers, more) = run_all(workers, move |worker| worker.check(url.clone(), last)).await;
        checked += more;
    }
    let secs = started.elapsed().as_secs_f64();
    let users = workers.iter().map(|w| w.users.len()).sum::<usize>();
    println!(
        "{kills} kills in {secs:.0} s, {snapshots} of them during a snapshot: {acknowledged} acknowledged changes of \
         {users} users, {checked} checked sessions"
    );
    assert_eq!(node.stop(), Some(0));
}
