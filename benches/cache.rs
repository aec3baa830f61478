//! How good is a cache that evicts the keys that were written longest ago, and what does that cost?
//!
//! `hits`: a client reads keys by a Zipf distribution, and writes those that it misses. The peer is a Redis with
//! `allkeys-lru`, whose `maxmemory` is what it needs for as many keys as the node's cache holds.
//!
//! `writes`: connections send pipelines of new keys, to an app without a cache that has room and to a full cache of
//! the same size in turn. The difference of the node's processor time is the cost of an eviction. The app without a
//! cache is brought back to that size after each round.

mod kit;

use std::ops::Range;
use std::time::Instant;

use kit::figures::median;
use kit::node::{self, Node, ScratchDir};
use kit::redis::{MISSING, RedisPersistence};
use kit::shared::ports::free_address;
use kit::shared::redis_server::RedisServer;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use redis::Connection;

/// Rounds of writes. `ROUNDS=1` gives a quick result.
const ROUNDS: usize = 5;
const VALUE: [u8; 300] = [b'x'; 300];
/// The memory of a key with that value, as `sessions.memory_max` counts it.
const KEY_BYTES: usize = 876;
/// Commands that a connection sends at once.
const PIPELINE: usize = 16;
const CONNECTIONS: usize = 16;
const CACHE_SIZES: [usize; 2] = [100_000, 1_000_000];
const WRITES_PER_ROUND: usize = 100_000;

/// The exponents of the distribution.
const SKEWS: [f64; 3] = [0.8, 0.99, 1.2];
const ZIPF_KEYS: usize = 100_000;
const ZIPF_CACHE_KEYS: usize = 10_000;
/// Reads that are counted. As many come before them.
const ZIPF_READS: usize = 300_000;
/// Keys of one `MGET`.
const READ_BATCH: usize = 50;

/// A node with the app `shop`.
struct Shop {
    node: Node,
    url: String,
}

impl Shop {
    /// Its share holds about this many keys.
    fn start(scratch: &ScratchDir, keys: usize, flags: &[&str]) -> Self {
        let listen = free_address().to_string();
        let data = scratch.path(&listen.replace(['.', ':'], "-"));
        let memory_max = format!("{}KiB", (2 * keys * KEY_BYTES * 100 / 95) >> 10);
        let settings = [
            ("SOJOURN_REDIS_LISTEN", listen.as_str()),
            ("SOJOURN_SESSIONS_MEMORY_MAX", memory_max.as_str()),
        ];
        let setup = node::single_setup(&data, &settings);
        let node = Node::of(&setup, &[]);
        let added = setup.done(&[&["app", "add", "shop", "--redis"], flags].concat());
        let url = added.trim().to_owned();
        Self { node, url }
    }

    fn with_cache(scratch: &ScratchDir, keys: usize) -> Self {
        Self::start(scratch, keys, &["--cache-db", "0"])
    }

    fn connect(&self) -> Connection {
        let client = redis::Client::open(self.url.as_str()).expect("parse the URL");
        client.get_connection().expect("connect to the node")
    }

    /// Writes the keys with these numbers over all connections.
    fn measure_writes(&self, numbers: Range<usize>) -> WriteCost {
        let pid = self.node.pid();
        node::wait_until_idle(pid);
        let (start, cpu_before) = (Instant::now(), node::cpu(pid));
        std::thread::scope(|threads| {
            for offset in 0..CONNECTIONS {
                let own = numbers.clone().skip(offset).step_by(CONNECTIONS);
                let own: Vec<usize> = own.collect();
                threads.spawn(move || {
                    let mut connection = self.connect();
                    for numbers in own.chunks(PIPELINE) {
                        store(&mut connection, numbers);
                    }
                });
            }
        });
        let count = numbers.len() as f64;
        let per_second = count / start.elapsed().as_secs_f64();
        node::wait_until_idle(pid);
        let cpu = node::cpu(pid).saturating_sub(cpu_before);
        WriteCost {
            per_second,
            cpu_us: cpu.as_secs_f64() * 1e6 / count,
        }
    }
}

#[derive(Clone, Copy)]
struct WriteCost {
    per_second: f64,
    cpu_us: f64,
}

impl WriteCost {
    fn median_of(rounds: &[Self]) -> Self {
        Self {
            per_second: median(rounds.iter().map(|round| round.per_second)),
            cpu_us: median(rounds.iter().map(|round| round.cpu_us)),
        }
    }
}

fn key_of(number: usize) -> String {
    format!("page:{number:010}")
}

fn store(connection: &mut Connection, numbers: &[usize]) {
    let mut pipeline = redis::pipe();
    for number in numbers {
        pipeline.set(key_of(*number), &VALUE[..]).ignore();
    }
    if !numbers.is_empty() {
        pipeline.exec(connection).expect("store the keys");
    }
}

fn count_keys(connection: &mut Connection) -> usize {
    let count = redis::cmd("DBSIZE").query(connection);
    count.expect("count the keys")
}

fn main() {
    print_title("cache: the hit rate and the write rate of a full cache");
    let scratch = ScratchDir::new("cache");
    if kit::is_selected("hits") {
        report_hits(&scratch);
    }
    if kit::is_selected("writes") {
        report_writes(&scratch);
    }
}

fn report_hits(scratch: &ScratchDir) {
    let mut table = Table::new(&["Zipf exponent", "node", "its keys", "Redis", "its keys"]);
    let mut gaps = Vec::new();
    for skew in SKEWS {
        let Some(redis) = RedisServer::peer(&scratch.path("redis"), RedisPersistence::Nothing)
        else {
            println!("{MISSING}");
            return;
        };
        let reads = draw_reads(skew);
        let shop = Shop::with_cache(scratch, ZIPF_CACHE_KEYS);
        let mut ours = shop.connect();
        let our_hits = measure_hits(&mut ours, &reads);
        let our_keys = count_keys(&mut ours);
        let mut peer = kit::redis::connect(redis.address).expect("connect to Redis");
        limit_redis(&mut peer, our_keys);
        let peer_hits = measure_hits(&mut peer, &reads);
        table.row([
            skew.to_string(),
            format!("{our_hits:.1} %"),
            thousands(our_keys as f64),
            format!("{peer_hits:.1} %"),
            thousands(count_keys(&mut peer) as f64),
        ]);
        gaps.push((skew, peer_hits - our_hits));
    }
    table.print();
    for (skew, gap) in gaps {
        let what = format!("exponent {skew}: points of hit rate below Redis");
        print_target(&what, gap, TargetBound::AtMost(8.0));
    }
    println!();
}

/// Gives Redis room for this many keys. Those that it has now are never read.
fn limit_redis(connection: &mut Connection, keys: usize) {
    let numbers: Vec<usize> = (ZIPF_KEYS..ZIPF_KEYS + keys).collect();
    for batch in numbers.chunks(READ_BATCH) {
        store(connection, batch);
    }
    let info = redis::cmd("INFO").arg("memory").query::<String>(connection);
    let info = info.expect("read the memory");
    let mut lines = info.lines();
    let used = lines.find_map(|line| line.strip_prefix("used_memory:"));
    redis::cmd("CONFIG")
        .arg(&["SET", "maxmemory-policy", "allkeys-lru", "maxmemory"])
        .arg(used.expect("find the used memory"))
        .exec(connection)
        .expect("limit the memory");
}

/// The numbers of the keys to read; the same at each run.
fn draw_reads(skew: f64) -> Vec<usize> {
    let mut total = 0.0;
    let mut cumulative_weights = Vec::new();
    for rank in 1..=ZIPF_KEYS {
        total += (rank as f64).powf(-skew);
        cumulative_weights.push(total);
    }
    let mut state: u64 = 0x9e37_79b9_7f4a_7c15;
    let draw = |_| {
        // xorshift
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        let point = state as f64 / u64::MAX as f64 * total;
        cumulative_weights.partition_point(|weight| *weight < point)
    };
    (0..2 * ZIPF_READS).map(draw).collect()
}

/// The percentage of the second half of the reads that have found their keys.
fn measure_hits(connection: &mut Connection, reads: &[usize]) -> f64 {
    let (warm_up, counted) = reads.split_at(ZIPF_READS);
    count_misses(connection, warm_up);
    100.0 - 100.0 * count_misses(connection, counted) as f64 / counted.len() as f64
}

fn count_misses(connection: &mut Connection, reads: &[usize]) -> usize {
    let mut misses = 0;
    for numbers in reads.chunks(READ_BATCH) {
        let keys: Vec<String> = numbers.iter().copied().map(key_of).collect();
        let values = redis::cmd("MGET").arg(keys).query(connection);
        let values: Vec<Option<Vec<u8>>> = values.expect("read the keys");
        let missed = numbers
            .iter()
            .zip(values)
            .filter(|(_, value)| value.is_none());
        let missed: Vec<usize> = missed.map(|(number, _)| *number).collect();
        misses += missed.len();
        store(connection, &missed);
    }
    misses
}

fn report_writes(scratch: &ScratchDir) {
    let mut table = Table::new(&[
        "keys",
        "writes/s with room",
        "full cache",
        "CPU with room",
        "full cache",
        "an eviction",
    ]);
    let mut ratios = Vec::new();
    let mut eviction_us = Vec::new();
    for size in CACHE_SIZES {
        let (roomy, full) = compare_writes(scratch, size);
        let extra_us = full.cpu_us - roomy.cpu_us;
        let counts = [size as f64, roomy.per_second, full.per_second].map(thousands);
        let times = [roomy.cpu_us, full.cpu_us, extra_us].map(|us| format!("{us:.1} µs"));
        table.row(counts.into_iter().chain(times));
        ratios.push((size, full.per_second / roomy.per_second));
        eviction_us.push(extra_us);
    }
    table.print();
    for (size, ratio) in ratios {
        let keys = thousands(size as f64);
        let what = format!("{keys} keys: write rate of a full cache / with room");
        print_target(&what, ratio, TargetBound::AtLeast(0.7));
    }
    let growth = eviction_us[1] / eviction_us[0];
    let what = "CPU time of an eviction with 1,000,000 keys / with 100,000";
    print_target(what, growth, TargetBound::AtMost(1.5));
}

/// The cost of new keys with room, and in a full cache.
fn compare_writes(scratch: &ScratchDir, size: usize) -> (WriteCost, WriteCost) {
    let roomy = Shop::start(scratch, size + 2 * WRITES_PER_ROUND, &[]);
    let full = Shop::with_cache(scratch, size);
    roomy.measure_writes(0..size);
    full.measure_writes(0..size);
    let (mut of_roomy, mut of_full) = (Vec::new(), Vec::new());
    for round in 0..kit::rounds(ROUNDS) {
        let first = size + round * WRITES_PER_ROUND;
        let numbers = first..first + WRITES_PER_ROUND;
        of_roomy.push(roomy.measure_writes(numbers.clone()));
        let keys: Vec<String> = numbers.clone().map(key_of).collect();
        let mut connection = roomy.connect();
        for batch in keys.chunks(500) {
            let removed = redis::cmd("DEL").arg(batch).exec(&mut connection);
            removed.expect("remove the new keys");
        }
        node::wait_until_idle(roomy.node.pid());
        of_full.push(full.measure_writes(numbers));
    }
    let kept = count_keys(&mut full.connect());
    assert!(kept.abs_diff(size) < size / 10, "the cache has {kept} keys");
    (
        WriteCost::median_of(&of_roomy),
        WriteCost::median_of(&of_full),
    )
}
