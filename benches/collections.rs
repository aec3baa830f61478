//! Does a write to a set, hash, sorted set or list get slower as the collection grows?
//!
//! The peer is a Redis that, like a node, fsyncs each write before it acknowledges (`appendfsync
//! always`). First, redis-benchmark adds 10,000 new members to one set over 50 connections. The set
//! is filled again before each round. Second, one connection adds single members to collections of
//! each type and size, to the node and to Redis in turn. The fsync takes most of that time, so the
//! table also shows the node's processor time. Third, a million members are loaded in commands of
//! 1,000; this peer has no persistence, and only processor time is compared.

mod kit;

use std::net::SocketAddr;
use std::time::Instant;

use kit::figures::median;
use kit::fill::LARGE_MEMORY;
use kit::node::{self, Node, ScratchDir};
use kit::redis::{MISSING, RedisBenchmark, RedisPersistence, RedisTest};
use kit::shared::ports::free_address;
use kit::shared::redis_server::RedisServer;
use kit::shared::resp::RespConnection;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};

/// Rounds of the first measurement. `ROUNDS=1` gives a quick result.
const ROUNDS: usize = 5;
/// Members of the set when a round begins.
const RATE_SIZES: [usize; 2] = [15_000, 500_000];
/// Members of a collection after its last single write.
const LATENCY_SIZES: [usize; 3] = [1_000, 100_000, 1_000_000];
/// Single writes that are timed for each type and size.
const SAMPLES: usize = 300;
/// Members that one command adds while a collection is filled.
const BATCH: usize = 1_000;
/// Members that the third measurement loads.
const LOADED: usize = 1_000_000;
const KEY: &str = RedisBenchmark::SET_KEY;

/// A command that adds members to a collection.
#[derive(Clone, Copy)]
enum Write {
    Sadd,
    Hset,
    Zadd,
    Lpush,
}

impl Write {
    const ALL: [Self; 4] = [Self::Sadd, Self::Hset, Self::Zadd, Self::Lpush];

    fn name(self) -> &'static str {
        match self {
            Self::Sadd => "SADD",
            Self::Hset => "HSET",
            Self::Zadd => "ZADD",
            Self::Lpush => "LPUSH",
        }
    }

    /// The command that adds the members with these numbers.
    fn command(self, numbers: impl IntoIterator<Item = usize>) -> Vec<String> {
        let mut words = vec![self.name().to_owned(), KEY.to_owned()];
        for number in numbers {
            // distinct but unordered, so that members arrive in all parts of the collection
            let scattered = (number as u32).wrapping_mul(2_654_435_761);
            let member = format!("id:{scattered:010}");
            match self {
                Self::Sadd | Self::Lpush => words.push(member),
                Self::Hset => words.extend([member, number.to_string()]),
                Self::Zadd => words.extend([scattered.to_string(), member]),
            }
        }
        words
    }

    /// Replaces the collection by one with this many members.
    fn fill(self, client: &mut RespConnection, members: usize) -> Result<(), String> {
        client.call(&["DEL", KEY])?;
        for first in (0..members).step_by(BATCH) {
            client.call(&self.command((first..members).take(BATCH)))?;
        }
        Ok(())
    }
}

/// Microseconds for one write.
struct WriteTime {
    node: f64,
    node_cpu: f64,
    redis: f64,
}

fn main() {
    print_title("collections: writes to large collections, compared with redis-server");
    let scratch = ScratchDir::new("collections");
    let redis_port = free_address();
    let listen = redis_port.to_string();
    let settings = [("SOJOURN_REDIS_LISTEN", listen.as_str()), LARGE_MEMORY];
    let node = Node::with(&scratch.path("node"), &settings);
    let Some(redis) = RedisServer::peer(&scratch.path("redis"), RedisPersistence::Always) else {
        println!("{MISSING}");
        return;
    };
    let servers = [redis_port, redis.address];
    report_rates(servers);
    report_times(servers, node.pid());
    drop(redis);
    if let Some(redis) = RedisServer::peer(&scratch.path("volatile"), RedisPersistence::Nothing) {
        report_loading([(redis_port, node.pid()), (redis.address, redis.pid())]);
    }
}

fn report_loading(servers: [(SocketAddr, u32); 2]) {
    println!();
    let mut table = Table::new(&["loading 1,000,000", "node CPU", "Redis CPU", "ratio"]);
    let mut ratios = Vec::new();
    for write in Write::ALL {
        match servers.map(|(address, pid)| measure_loading(address, pid, write)) {
            [Ok(ours), Ok(peer)] => {
                let [node, redis] = [ours, peer].map(|secs| format!("{secs:.2} s"));
                let ratio = ours / peer;
                table.row([write.name().to_owned(), node, redis, format!("{ratio:.1}")]);
                ratios.push((write, ratio));
            }
            [Err(error), _] | [_, Err(error)] => println!("  MISSED {}: {error}", write.name()),
        }
    }
    table.print();
    for (write, ratio) in ratios {
        let what = format!("{}: CPU time of loading / redis-server's", write.name());
        print_target(&what, ratio, TargetBound::AtMost(4.0));
    }
}

/// Seconds of processor time that a server needs to load a collection.
fn measure_loading(address: SocketAddr, pid: u32, write: Write) -> Result<f64, String> {
    let mut client = RespConnection::to(address);
    client.call(&["DEL", KEY])?;
    node::wait_until_idle(pid);
    let cpu_before = node::cpu(pid);
    write.fill(&mut client, LOADED)?;
    Ok(node::cpu(pid).saturating_sub(cpu_before).as_secs_f64())
}

fn report_rates(servers: [SocketAddr; 2]) {
    let mut table = Table::new(&["members", "SADD/s", "Redis", "ratio"]);
    let mut ratios = Vec::new();
    for members in RATE_SIZES {
        let size = thousands(members as f64);
        match measure_rates(servers, members) {
            Ok(rounds) => {
                let rate = |side: usize| thousands(median(rounds.iter().map(|rates| rates[side])));
                let ratio = median(rounds.iter().map(|[ours, peer]| ours / peer));
                table.row([size.clone(), rate(0), rate(1), format!("{ratio:.2}")]);
                ratios.push((size, ratio));
            }
            Err(error) => println!("  MISSED SADD at {size} members: {error}"),
        }
    }
    table.print();
    for (size, ratio) in ratios {
        let what = format!("SADD per second / redis-server's, {size} members");
        print_target(&what, ratio, TargetBound::AtLeast(0.5));
    }
    println!();
}

/// The rates of the node and of Redis in each round.
fn measure_rates(servers: [SocketAddr; 2], members: usize) -> Result<Vec<[f64; 2]>, String> {
    let benchmark = RedisBenchmark {
        test: RedisTest::Sadd,
        connections: 50,
        pipeline: 1,
        requests: 10_000,
    };
    let mut rounds = Vec::new();
    for round in 0..kit::rounds(ROUNDS) {
        let mut rates = [0.0; 2];
        // alternate the order, because the first run can affect the second
        for side in [round % 2, 1 - round % 2] {
            Write::Sadd.fill(&mut RespConnection::to(servers[side]), members)?;
            rates[side] = benchmark.run(servers[side]).ok_or(MISSING)?.per_second;
        }
        rounds.push(rates);
    }
    Ok(rounds)
}

fn report_times(servers: [SocketAddr; 2], node_pid: u32) {
    let mut table = Table::new(&["command, members", "p50", "Redis", "ratio", "node CPU"]);
    let mut growths = Vec::new();
    let us = |time: f64| format!("{time:.0} us");
    for write in Write::ALL {
        let mut times = Vec::new();
        for members in LATENCY_SIZES {
            let name = format!("{}, {}", write.name(), thousands(members as f64));
            match measure_time(servers, node_pid, write, members) {
                Ok(time) => {
                    let ratio = format!("{:.2}", time.node / time.redis);
                    let cpu = us(time.node_cpu);
                    table.row([name, us(time.node), us(time.redis), ratio, cpu]);
                    times.push(time.node);
                }
                Err(error) => println!("  MISSED {name}: {error}"),
            }
        }
        if let [smallest, _, largest] = times[..] {
            growths.push((write, largest / smallest));
        }
    }
    table.print();
    for (write, growth) in growths {
        let what = format!("{}: time at 1,000,000 members / at 1,000", write.name());
        // the logarithm of the size doubles
        print_target(&what, growth, TargetBound::AtMost(2.0));
    }
}

fn measure_time(
    servers: [SocketAddr; 2],
    node_pid: u32,
    write: Write,
    members: usize,
) -> Result<WriteTime, String> {
    let mut clients = servers.map(RespConnection::to);
    let filled = members - SAMPLES;
    for client in &mut clients {
        write.fill(client, filled)?;
    }
    node::wait_until_idle(node_pid);
    let cpu_before = node::cpu_of_live_threads(node_pid);
    let mut times = [Vec::new(), Vec::new()];
    for number in filled..members {
        let command = write.command([number]);
        for (client, times) in clients.iter_mut().zip(&mut times) {
            let start = Instant::now();
            client.call(&command)?;
            times.push(start.elapsed().as_secs_f64() * 1e6);
        }
    }
    let cpu_time = node::cpu_of_live_threads(node_pid).saturating_sub(cpu_before);
    let [node, redis] = times.map(median);
    Ok(WriteTime {
        node,
        node_cpu: cpu_time.as_secs_f64() * 1e6 / SAMPLES as f64,
        redis,
    })
}
