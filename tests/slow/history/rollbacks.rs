//! Rollbacks: one, two or all disks are put back to snapshots of different moments, while clients write.
//!
//! Writes since the first snapshot may be lost, so this cannot share a checker with the other faults. All
//! other acknowledged writes must survive, and the nodes that serve must have the same keys and accounts.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use parking_lot::Mutex;
use redis::{Commands as _, RedisResult};
use serde_json::Value;
use sojourn_control::ClusterRequest;
use tokio::task::{JoinHandle, spawn_blocking};
use tokio::time::sleep;

use super::cluster::{ClusterPlan, FaultyCluster, RECOVERY_TIMEOUT};
use super::leased_reads::LeasedReads;
use super::membership::{restore_voters, wait_for_quorum};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::program::copy;

const VOTERS: usize = 3;
const CLIENT_TIMEOUT: Duration = Duration::from_secs(3);
const WRITE_PAUSE: Duration = Duration::from_millis(10);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn voters_agree_after_disks_are_put_back() {
    let (mut rng, seed) = SeededRng::seeded();
    let duration = Duration::from_secs(super::env_number("TEST_HISTORY_SECS").unwrap_or(0));
    let plan = ClusterPlan {
        voters: VOTERS,
        ..ClusterPlan::from_environment()
    };
    let cluster = FaultyCluster::start(plan).await;
    let begun = Instant::now();
    let mut violations = Vec::new();
    let mut leased_reads = LeasedReads::default();
    for disks in (1..=VOTERS).rev().cycle() {
        let voters = restore_voters(&cluster).await;
        // `tests/mutations` searches for this message
        let voters = voters.unwrap_or_else(|| {
            panic!("the cluster did not recover; logs: {}", cluster.keep_logs())
        });
        let slots = voters.iter().map(|member| member.slot).collect();
        let mut round = Round::begin(&cluster, &mut rng, slots);
        round.put_back(disks).await;
        print!(
            "{:>6.1} s {disks} put back: ",
            begun.elapsed().as_secs_f32()
        );
        violations = round.finish().await;
        leased_reads.update(&cluster).await;
        if !violations.is_empty() || begun.elapsed() > duration {
            break;
        }
    }
    // `tests/mutations` searches for this line
    println!("{} violations", violations.len());
    assert!(
        violations.is_empty(),
        "TEST_SEED={seed}: {violations:#?}; logs: {}",
        cluster.keep_logs()
    );
    leased_reads.report(&cluster);
}

/// Without any rollback, a deposed leader lacks committed entries too. If it did not step down for that, its
/// heartbeats would keep its last follower from voting.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn deposed_leader_yields_to_voter_ahead() {
    let plan = ClusterPlan {
        voters: 5,
        ..ClusterPlan::USUAL
    };
    let cluster = FaultyCluster::start(plan).await;
    let deposed = cluster.leader().await.expect("find the leader");
    let mut majority: Vec<usize> = (0..plan.voters).filter(|at| *at != deposed).collect();
    let loyal = majority.pop().expect("take a follower");
    for &other in &majority {
        for cut_off in [deposed, loyal] {
            cluster.network.block(cut_off, other);
            cluster.network.block(other, cut_off);
        }
    }
    let begun = Instant::now();
    while cluster.create_token(majority[0]).await.is_err() {
        assert!(
            begun.elapsed() < RECOVERY_TIMEOUT,
            "the majority elects nobody"
        );
    }
    majority.iter().for_each(|at| cluster.kill(*at));
    cluster.network.unblock_all();
    cluster.start_node(majority[0]).await.expect("start a node");
    cluster.recover().await;
}

/// What the clients of a round share.
#[derive(Default)]
struct Ledger {
    /// Whether a write that runs now may be lost.
    is_doomed: bool,
    /// How often `is_doomed` has changed.
    phase: u32,
    /// The acknowledged keys that must survive, oldest first.
    kept: Vec<String>,
    violations: Vec<String>,
}

struct Round<'a> {
    cluster: &'a Arc<FaultyCluster>,
    rng: &'a mut SeededRng,
    /// Those of the voters.
    slots: Vec<usize>,
    ledger: Arc<Mutex<Ledger>>,
    is_over: Arc<AtomicBool>,
    clients: Vec<JoinHandle<()>>,
}

impl<'a> Round<'a> {
    fn begin(cluster: &'a Arc<FaultyCluster>, rng: &'a mut SeededRng, slots: Vec<usize>) -> Self {
        let mut round = Self {
            cluster,
            rng,
            slots: slots.clone(),
            ledger: Arc::default(),
            is_over: Arc::default(),
            clients: Vec::new(),
        };
        for at in slots {
            let client = Client {
                address: cluster.nodes[at].redis.clone(),
                prefix: format!("{at}:{}", round.rng.below(u64::MAX)),
                ledger: round.ledger.clone(),
            };
            let is_over = round.is_over.clone();
            round
                .clients
                .push(spawn_blocking(move || client.run(&is_over)));
        }
        round
    }

    /// Takes snapshots of this many disks, puts them back, and starts the machines in a random order.
    async fn put_back(&mut self, disks: usize) {
        self.let_time_pass().await;
        self.set_doomed(true);
        let mut victims = self.shuffle_slots();
        let others = victims.split_off(disks);
        let mut snapshots = Vec::new();
        for &at in &victims {
            snapshots.push(self.take_snapshot(at).await);
            self.let_time_pass().await;
        }
        let mut stopped = victims.clone();
        stopped.extend(others.into_iter().filter(|_| self.rng.below(2) == 0));
        stopped.iter().for_each(|at| self.cluster.kill(*at));
        for (at, snapshot) in victims.into_iter().zip(snapshots) {
            fs::remove_dir_all(self.cluster.data(at)).expect("erase the disk");
            fs::rename(snapshot, self.cluster.data(at)).expect("put the snapshot back");
        }
        self.set_doomed(false);

        // the newest disk often comes last, and must then give way
        if self.rng.below(3) == 0 {
            stopped = self.shuffle_slots();
        }
        let (last, first) = stopped.split_last().expect("find a stopped node");
        let is_together = self.rng.below(3) == 0;
        self.start(if is_together { &stopped } else { first }).await;
        self.wait(1_500).await;
        // it may have to win an election against one that has acknowledged new writes
        let absent = first.first().filter(|_| self.rng.below(2) == 0);
        if let Some(&absent) = absent {
            self.slots.iter().for_each(|at| self.cluster.kill(*at));
            let present = self.slots.iter().copied().filter(|at| *at != absent);
            self.start(&Vec::from_iter(present)).await;
            self.wait(1_500).await;
            self.start(&[absent]).await;
        } else {
            self.start(&[*last]).await;
        }
        self.wait(1_500).await;
    }

    /// Lets the clients write, adds an account, and often begins further terms.
    async fn let_time_pass(&mut self) {
        let through = self.shuffle_slots()[0];
        let email = format!("user{}@example.com", self.rng.below(u64::MAX));
        self.cluster
            .run_command(through, &["user", "add", &email])
            .await;
        for _ in 0..self.rng.below(3) {
            let successor = self.shuffle_slots()[0];
            if let Some(id) = self.cluster.node_id(successor).await {
                // the round needs no particular leader
                let _ = self
                    .cluster
                    .try_change(through, ClusterRequest::Transfer { id })
                    .await;
            }
        }
        self.wait(100).await;
    }

    /// A copy of a disk as a power cut would leave it.
    async fn take_snapshot(&self, at: usize) -> PathBuf {
        let data = self.cluster.data(at);
        let snapshot = data.with_extension("snapshot");
        self.cluster.freeze(at).await;
        copy(&data, &snapshot);
        self.cluster.resume(at);
        snapshot
    }

    /// Starts those of these nodes that do not run. One that has stopped for good refuses.
    async fn start(&self, slots: &[usize]) {
        let stopped = slots.iter().filter(|at| self.cluster.has_ended(**at));
        let starts = stopped.map(|&at| async move { (at, self.cluster.start_node(at).await) });
        for (at, started) in join_all(starts).await {
            if let Err(why) = started {
                assert!(self.has_given_way(at), "node {at} does not restart: {why}");
            }
        }
    }

    fn has_given_way(&self, at: usize) -> bool {
        let reason = fs::read_to_string(self.cluster.data(at).join("no-member"));
        reason.is_ok_and(|reason| ["diverged", "outdated"].contains(&reason.trim()))
    }

    /// Stops the clients, compares the nodes that serve, and returns the violations.
    async fn finish(mut self) -> Vec<String> {
        wait_for_quorum(self.cluster).await;
        self.is_over.store(true, Ordering::SeqCst);
        for client in std::mem::take(&mut self.clients) {
            client.await.expect("join a client");
        }
        let Ledger {
            kept,
            mut violations,
            ..
        } = std::mem::take(&mut *self.ledger.lock());
        let mut contents = Vec::new();
        for &at in &self.slots {
            match self.read_when_serving(at).await {
                Some(content) => contents.push(content),
                None if self.has_given_way(at) => {}
                None => violations.push(format!("node {at} neither serves nor says why")),
            }
        }
        println!(
            "{} nodes serve, {} writes must survive",
            contents.len(),
            kept.len()
        );
        if 2 * contents.len() < VOTERS {
            violations.push("no quorum serves".into());
        }
        if contents.iter().any(|content| *content != contents[0]) {
            violations.push("the nodes that serve have different data".into());
        }
        for content in &contents {
            let lost = kept.iter().find(|key| !content.keys.contains(*key));
            violations.extend(lost.map(|key| format!("the acknowledged key {key} is lost")));
        }
        if let Some(at) = self.cluster.running().first() {
            // only keeps the next round quick
            let _ =
                connect(&self.cluster.nodes[*at].redis).and_then(|mut redis| redis.flushdb::<()>());
        }
        violations
    }

    /// `None` if the node ends instead, or never serves.
    async fn read_when_serving(&self, at: usize) -> Option<Content> {
        let begun = Instant::now();
        while !self.cluster.has_ended(at) && begun.elapsed() < RECOVERY_TIMEOUT {
            let address = self.cluster.nodes[at].redis.clone();
            let keys = spawn_blocking(move || connect(&address)?.keys("*")).await;
            let users = self
                .cluster
                .run_command(at, &["user", "list", "--json"])
                .await;
            if let (Ok(Ok(keys)), Ok(users)) = (keys, serde_json::from_slice(&users.stdout)) {
                return Some(Content { keys, users });
            }
            sleep(Duration::from_millis(100)).await;
        }
        None
    }

    fn set_doomed(&self, is_doomed: bool) {
        let mut ledger = self.ledger.lock();
        ledger.is_doomed = is_doomed;
        ledger.phase += 1;
    }

    fn shuffle_slots(&mut self) -> Vec<usize> {
        let mut slots = self.slots.clone();
        slots.sort_by_cached_key(|_| self.rng.below(u64::MAX));
        slots
    }

    async fn wait(&mut self, least_ms: u64) {
        sleep(Duration::from_millis(least_ms + self.rng.below(1_000))).await;
    }
}

impl Drop for Round<'_> {
    fn drop(&mut self) {
        self.is_over.store(true, Ordering::SeqCst);
    }
}

#[derive(PartialEq)]
struct Content {
    keys: BTreeSet<String>,
    users: Value,
}

/// Writes new keys through one node, and reads there the newest key that must survive.
struct Client {
    address: String,
    prefix: String,
    ledger: Arc<Mutex<Ledger>>,
}

impl Client {
    fn run(&self, is_over: &AtomicBool) {
        let mut connection = None;
        for number in (0_u64..).take_while(|_| !is_over.load(Ordering::SeqCst)) {
            let redis = connection.take().map_or_else(|| connect(&self.address), Ok);
            connection = redis.and_then(|redis| self.step(redis, number)).ok();
            std::thread::sleep(WRITE_PAUSE);
        }
    }

    fn step(&self, mut redis: redis::Connection, number: u64) -> RedisResult<redis::Connection> {
        let phase = self.ledger.lock().phase;
        let newest = self.ledger.lock().kept.last().cloned();
        if let Some(key) = newest
            && !redis.exists::<_, bool>(&key)?
        {
            let violation = format!("{} serves without the key {key}", self.address);
            self.ledger.lock().violations.push(violation);
            return Err(std::io::Error::other("a key is missing").into());
        }
        let key = format!("{}:{number}", self.prefix);
        redis.set::<_, _, ()>(&key, "")?;
        let mut ledger = self.ledger.lock();
        if ledger.phase == phase && !ledger.is_doomed {
            ledger.kept.push(key);
        }
        Ok(redis)
    }
}

fn connect(address: &str) -> RedisResult<redis::Connection> {
    let client = redis::Client::open(format!("redis://{address}"))?;
    let connection = client.get_connection_with_timeout(CLIENT_TIMEOUT)?;
    connection.set_read_timeout(Some(CLIENT_TIMEOUT))?;
    Ok(connection)
}
