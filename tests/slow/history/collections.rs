//! Collections: an app changes a large hash, list, set and sorted set, and reads them on every node.
//!
//! A script adds the next number to each collection and removes the oldest. So each must always hold
//! `MEMBERS` consecutive numbers, up to at least the last acknowledged one. An edit that a node skips or
//! repeats, for example after a snapshot, breaks that.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio::time::{sleep, timeout};

use super::cluster::FaultyCluster;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::seeded_rng::SeededRng;

const MEMBERS: u64 = 200;
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);
/// Leaves the processor to the other clients.
const PAUSE: Duration = Duration::from_millis(40);

const KEYS: [&str; 6] = [
    "sess:n",
    "sess:h",
    "sess:l",
    "sess:s",
    "sess:z",
    "sess:moved",
];
const SCRIPT: &str = "
    local members, n = tonumber(ARGV[1]), 0
    repeat
        n = redis.call('INCR', KEYS[1])
        local new, old = string.format('%020d', n), string.format('%020d', math.max(n - members, 0))
        redis.call('HSET', KEYS[2], new, new:rep(5)) redis.call('HDEL', KEYS[2], old)
        redis.call('RPUSH', KEYS[3], new) redis.call('LTRIM', KEYS[3], -members, -1)
        redis.call('SADD', KEYS[4], new) redis.call('SREM', KEYS[4], old)
        redis.call('ZADD', KEYS[5], n, new) redis.call('ZREMRANGEBYSCORE', KEYS[5], 0, n - members)
    until n >= members or n % 10 == 0
    redis.call('RENAME', KEYS[2 + n % 4], KEYS[6]) redis.call('RENAME', KEYS[6], KEYS[2 + n % 4])
    return n";
const READS: [&[&str]; 4] = [
    &["HKEYS", "sess:h"],
    &["LRANGE", "sess:l", "0", "-1"],
    &["SMEMBERS", "sess:s"],
    &["ZRANGE", "sess:z", "0", "-1"],
];

/// The app, while it runs.
pub struct CollectionApp {
    is_over: Arc<AtomicBool>,
    task: JoinHandle<Checker>,
}

struct Checker {
    cluster: Arc<FaultyCluster>,
    password: String,
    /// The highest number that a write has returned.
    acknowledged: u64,
    reads: usize,
    violations: Vec<String>,
}

impl CollectionApp {
    /// Starts writing as the app `shop`.
    pub fn start(cluster: &Arc<FaultyCluster>, password: &str, mut rng: SeededRng) -> Self {
        let is_over = Arc::new(AtomicBool::new(false));
        let stop = is_over.clone();
        let mut checker = Checker {
            cluster: cluster.clone(),
            password: password.to_owned(),
            acknowledged: 0,
            reads: 0,
            violations: Vec::new(),
        };
        let task = tokio::spawn(async move {
            let slots = checker.cluster.nodes.len() as u64;
            while !stop.load(Ordering::SeqCst) {
                checker.write(rng.below(slots) as usize).await;
                checker
                    .read(rng.below(slots) as usize, READS[rng.below(4) as usize])
                    .await;
                sleep(PAUSE).await;
            }
            checker
        });
        Self { is_over, task }
    }

    /// Stops writing, reads all collections on every node, and returns the violations.
    pub async fn finish(self) -> Vec<String> {
        self.is_over.store(true, Ordering::SeqCst);
        let mut checker = self.task.await.expect("join the app's task");
        for slot in checker.cluster.running() {
            for read in READS {
                checker.read(slot, read).await;
            }
        }
        let (number, reads) = (checker.acknowledged, checker.reads);
        println!("large collections: {number} numbers added, {reads} reads checked");
        assert!(
            number >= MEMBERS && reads > 0,
            "the collections never became large"
        );
        checker.violations
    }
}

impl Checker {
    /// The reply to a command; `None` if the node has none, or refuses for now.
    async fn send(&mut self, slot: usize, words: &[&str]) -> Option<String> {
        let exchange = async {
            let stream = TcpStream::connect(&self.cluster.nodes[slot].redis)
                .await
                .ok()?;
            let mut client = RespClient::new(stream);
            client
                .try_run(&["AUTH", "shop", &self.password])
                .await
                .filter(|reply| reply == "+OK")?;
            client.try_run(words).await
        };
        let reply = timeout(REQUEST_TIMEOUT, exchange).await.ok()??;
        (!reply.starts_with('-')).then_some(reply)
    }

    async fn write(&mut self, slot: usize) {
        let members = MEMBERS.to_string();
        let words = [&["EVAL", SCRIPT, "6"][..], &KEYS, &[&members]].concat();
        if let Some(reply) = self.send(slot, &words).await {
            self.acknowledged = reply[1..].parse().expect("parse the number");
        }
    }

    async fn read(&mut self, slot: usize, words: &[&str]) {
        let Some(reply) = self.send(slot, words).await else {
            return;
        };
        let digits = reply.split(|char: char| !char.is_ascii_digit());
        let mut numbers: Vec<u64> = digits.filter_map(|number| number.parse().ok()).collect();
        if words.len() == 2 {
            // hashes and sets have no order
            numbers.sort_unstable();
        }
        let last = numbers.last().copied().unwrap_or(0);
        let expected: BTreeSet<u64> = (last.saturating_sub(MEMBERS) + 1..=last).collect();
        self.reads += 1;
        if last < self.acknowledged || !numbers.iter().eq(&expected) {
            let number = self.acknowledged;
            let violation = format!("{words:?} on node {slot} after number {number}: {numbers:?}");
            self.violations.push(violation);
        }
    }
}
