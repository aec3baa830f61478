//! How many GETs, SETs and Lua scripts per second does the Redis port answer, compared with
//! redis-server?
//!
//! redis-benchmark measures both, with values of 300 bytes, 1 and 50 connections, and 1 and 16
//! commands at a time. GET, and a script that reads, are compared with a Redis without persistence.
//! SET, and the scripts that write, are compared with a Redis that, like a node, fsyncs each write
//! before it acknowledges (`appendfsync always`). Rounds alternate on the same cores and disk, and
//! the other servers are idle meanwhile.
//!
//! Libraries call their scripts with `EVALSHA`, and a Node.js app pipelines them on one connection.
//! `cargo bench --bench resp -- evalsha` runs only those rows.

mod kit;

use std::net::SocketAddr;

use kit::figures::median;
use kit::load::LoadMeasurement;
use kit::lua::LuaScript;
use kit::node::{Node, ScratchDir};
use kit::redis::{MISSING, RedisBenchmark, RedisPersistence, RedisTest};
use kit::shared::ports::free_address;
use kit::shared::redis_server::RedisServer;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};

/// Rounds of about a second each. `ROUNDS=1` gives a quick result.
const ROUNDS: usize = 5;
/// Requests of the trial run that estimates the length of a round.
const TRIAL_REQUESTS: u64 = 400;
/// Pairs of connections, and commands that each sends at once.
const ALL_LOADS: &[(usize, usize)] = &[(1, 1), (1, 16), (50, 1), (50, 16)];
/// The loads of one Node.js app, and of many workers.
const APP_LOADS: &[(usize, usize)] = &[(1, 16), (50, 1)];

/// One benchmark, run against a node and its peer.
struct RedisComparison {
    benchmark: RedisBenchmark,
    /// The node and the peer.
    servers: [SocketAddr; 2],
    rounds: [Vec<LoadMeasurement>; 2],
}

impl RedisComparison {
    fn new(benchmark: RedisBenchmark, servers: [SocketAddr; 2]) -> Self {
        // as many requests as the slower server answers in a second
        let trial = RedisBenchmark {
            requests: TRIAL_REQUESTS,
            ..benchmark
        };
        let rates = servers.map(|server| {
            trial
                .run(server)
                .map_or(1.0, |measured| measured.per_second)
        });
        let requests = (rates[0].min(rates[1]) as u64).max(TRIAL_REQUESTS);
        Self {
            benchmark: RedisBenchmark {
                requests,
                ..benchmark
            },
            servers,
            rounds: [Vec::new(), Vec::new()],
        }
    }

    fn run(&mut self, side: usize) {
        self.rounds[side].extend(self.benchmark.run(self.servers[side]));
    }

    fn name(&self) -> String {
        row_name(&self.benchmark)
    }

    fn cells(&self, side: usize) -> [String; 3] {
        let of = |value: fn(&LoadMeasurement) -> f64| median(self.rounds[side].iter().map(value));
        let ms = |us: f64| format!("{:.2} ms", us / 1_000.0);
        [
            thousands(of(|f| f.per_second)),
            ms(of(|f| f.p50_us)),
            ms(of(|f| f.p99_us)),
        ]
    }

    fn ratio(&self) -> f64 {
        let [ours, peer] = &self.rounds;
        median(
            ours.iter()
                .zip(peer)
                .map(|(ours, peer)| ours.per_second / peer.per_second),
        )
    }

    /// The ratio that the node must reach.
    fn target(&self) -> f64 {
        match (self.benchmark.test, self.benchmark.connections) {
            (RedisTest::Eval(_) | RedisTest::EvalSha(_), _) => 0.4,
            (RedisTest::Set, 1) => 0.5,
            _ => 1.0,
        }
    }
}

fn row_name(benchmark: &RedisBenchmark) -> String {
    let test = benchmark.test.name();
    format!("{test} {} x {}", benchmark.connections, benchmark.pipeline)
}

fn main() {
    print_title(
        "resp: GET, scripts and SET of 300 bytes at the Redis port, compared with redis-server, by redis-benchmark",
    );
    let scratch = ScratchDir::new("resp");
    let redis_port = free_address();
    let _node = Node::with(
        &scratch.path("node"),
        &[("SOJOURN_REDIS_LISTEN", &redis_port.to_string())],
    );
    let peers = [
        (RedisPersistence::Nothing, "nothing"),
        (RedisPersistence::Always, "always"),
    ];
    let [nothing, always] =
        peers.map(|(persistence, name)| RedisServer::peer(&scratch.path(name), persistence));
    let (Some(nothing), Some(always)) = (nothing, always) else {
        println!("{MISSING}");
        return;
    };
    // fill all keys, so that every GET finds a value
    for address in [redis_port, nothing.address] {
        let fill = RedisBenchmark {
            test: RedisTest::Set,
            connections: 50,
            pipeline: 16,
            requests: 60_000,
        };
        if fill.run(address).is_none() {
            println!("{MISSING}");
            return;
        }
    }
    let rounds = kit::rounds(ROUNDS);
    let mut rows = Vec::new();
    let tests = [
        (RedisTest::Get, &nothing, ALL_LOADS),
        (RedisTest::Eval(LuaScript::Short), &nothing, ALL_LOADS),
        (RedisTest::EvalSha(LuaScript::Short), &nothing, APP_LOADS),
        (RedisTest::EvalSha(LuaScript::Limiter), &always, APP_LOADS),
        (RedisTest::EvalSha(LuaScript::Long), &always, APP_LOADS),
        (RedisTest::Set, &always, ALL_LOADS),
    ];
    for (test, peer, loads) in tests {
        for &(connections, pipeline) in loads {
            let benchmark = RedisBenchmark {
                test,
                connections,
                pipeline,
                requests: 0,
            };
            if kit::is_selected(&row_name(&benchmark)) {
                rows.push(RedisComparison::new(benchmark, [redis_port, peer.address]));
            }
        }
    }
    for round in 0..rounds {
        for row in &mut rows {
            // alternate the order, because the first run can affect the second
            row.run(round % 2);
            row.run(1 - round % 2);
        }
    }
    report(&rows);
}

fn report(rows: &[RedisComparison]) {
    let mut table = Table::new(&[
        "connections x pipeline",
        "commands/s",
        "p50",
        "p99",
        "ratio",
    ]);
    for row in rows {
        let line = |name: String, side: usize| {
            [name]
                .into_iter()
                .chain(row.cells(side))
                .collect::<Vec<_>>()
        };
        let mut ours = line(row.name(), 0);
        ours.push(format!("{:.2}", row.ratio()));
        table.row(ours);
        table.row(line(format!("{}, redis", row.name()), 1));
    }
    table.print();
    for row in rows {
        print_target(
            &format!("{}: commands per second / redis-server's", row.name()),
            row.ratio(),
            TargetBound::AtLeast(row.target()),
        );
    }
}
