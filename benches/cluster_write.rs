//! How many session writes per second do three nodes acknowledge, compared with puts to three
//! members of etcd?
//!
//! Both give the same guarantee: a quorum has fsynced a write before it is acknowledged. Signed-in
//! users send `PATCH /api/v1/session` over HTTP/1.1, which stores the value of the session (about
//! 300 bytes) and its metadata. etcd gets puts of 300 bytes with keys of the same form, from a
//! minimal gRPC client (`kit::etcd`). Of 1, 4, 16 and one HTTP/2 connection per writer, 16 were the
//! fastest. The Redis port gets `SET`s of 300 bytes from as many writers, who share 16 connections,
//! too, and send their commands at once. Writes go through the leader and through a follower. All
//! processes run on the same cores and disk. Rounds alternate, and the other cluster is idle
//! meanwhile.

mod kit;

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use kit::child;
use kit::cluster::Cluster;
use kit::etcd::{self, Etcd};
use kit::figures::median;
use kit::load::LoadMeasurement;
use kit::node::{self, ScratchDir};
use kit::shared::node::NodeSetup;
use kit::shared::ports::free_address;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use kit::writes::{self, WriteLoad, WriteTarget};

const ROUNDS: usize = 5;
const ROUND_MILLIS: u64 = 2_000;
const CONCURRENCY: [usize; 2] = [64, 256];
/// Sessions per user, below the default limit of 100.
const SESSIONS_EACH: usize = 64;
/// Connections to etcd and to the Redis port, for any number of writers.
const CONNECTIONS: usize = 16;

fn main() {
    match child::role().as_deref() {
        Some(writes::ROLE) => writes::run_child(),
        _ => measure(),
    }
}

/// Sojourn or etcd, with its load and its results.
struct WriteContender {
    writes: WriteLoad,
    pids: Vec<u32>,
    rounds: Vec<WriteRound>,
}

struct WriteRound {
    load: LoadMeasurement,
    /// Processor time of all three processes per write, in microseconds.
    cpu_us: f64,
}

impl WriteContender {
    fn new(pids: Vec<u32>, address: SocketAddr, target: WriteTarget) -> Self {
        Self {
            writes: WriteLoad {
                address,
                target,
                millis: ROUND_MILLIS,
            },
            pids,
            rounds: Vec::new(),
        }
    }

    fn run(&mut self) {
        let cpu_time = || {
            self.pids
                .iter()
                .map(|pid| node::cpu(*pid))
                .sum::<Duration>()
        };
        let before = cpu_time();
        let load = self.writes.run();
        // the processor time includes the warm-up
        let writes =
            load.per_second * (Duration::from_millis(ROUND_MILLIS) + writes::WARM_UP).as_secs_f64();
        let cpu_us = (cpu_time() - before).as_micros() as f64 / writes;
        self.rounds.push(WriteRound { load, cpu_us });
    }

    fn cells(&self) -> [String; 4] {
        let of = |value: fn(&WriteRound) -> f64| median(self.rounds.iter().map(value));
        let ms = |us: f64| format!("{:.1} ms", us / 1_000.0);
        [
            thousands(of(|r| r.load.per_second)),
            ms(of(|r| r.load.p50_us)),
            ms(of(|r| r.load.p99_us)),
            format!("{:.0} us", of(|r| r.cpu_us)),
        ]
    }
}

/// One number of writers, through the leader or a follower.
struct WriteComparison {
    name: String,
    /// HTTP, then the Redis port.
    ours: [WriteContender; 2],
    peer: Option<WriteContender>,
}

fn measure() {
    print_title(
        "cluster_write: session writes of 300 bytes through three nodes, compared with puts to etcd",
    );
    let scratch = ScratchDir::new("cluster_write");
    let redis_ports = [(); 3].map(|()| free_address());
    let cluster = start_cluster(&scratch.path("sojourn"), redis_ports);
    let etcd = Etcd::start(&scratch.path("etcd"));
    if etcd.is_none() {
        println!("{}", etcd::MISSING);
    }
    let leader = cluster.leader();
    let cookies = sign_in(&cluster, CONCURRENCY[CONCURRENCY.len() - 1]);
    let mut rows = Vec::new();
    for writers in CONCURRENCY {
        for (name, hop) in [("leader", 0), ("follower", 1)] {
            let node = (leader + hop) % 3;
            let http = WriteTarget::Node(cookies[..writers].to_vec());
            let redis = WriteTarget::RedisPort {
                writers,
                connections: CONNECTIONS,
            };
            let peer = etcd.as_ref().map(|etcd| {
                let target = WriteTarget::Etcd {
                    writers,
                    connections: connections(),
                };
                WriteContender::new(etcd.pids(), etcd.address((etcd.leader() + hop) % 3), target)
            });
            let ours = [
                (cluster.setups[node].web_address(), http),
                (redis_ports[node], redis),
            ];
            rows.push(WriteComparison {
                name: format!("{writers} {name}"),
                ours: ours
                    .map(|(address, target)| WriteContender::new(cluster.pids(), address, target)),
                peer,
            });
        }
    }
    for round in 0..kit::rounds(ROUNDS) {
        for WriteComparison { ours, peer, .. } in &mut rows {
            let mut sides: Vec<_> = ours.iter_mut().chain(peer).collect();
            // alternate the order, because each run can affect the next
            let first = round % sides.len();
            sides.rotate_left(first);
            sides.into_iter().for_each(WriteContender::run);
        }
    }
    assert_eq!(
        cluster.leader(),
        leader,
        "the leader changed during the bench"
    );
    report(&rows);
}

/// Starts three nodes with these addresses of their Redis ports.
fn start_cluster(dir: &Path, redis_ports: [SocketAddr; 3]) -> Cluster {
    std::fs::create_dir_all(dir).expect("create a directory");
    let setup = |port: &SocketAddr| {
        let data = dir.join(format!("node-{}", port.port()));
        NodeSetup::measured(&data).with("SOJOURN_REDIS_LISTEN", &port.to_string())
    };
    Cluster::from_setups(redis_ports.iter().map(setup))
}

/// `CONNECTIONS=4 cargo bench --bench cluster_write` changes the number of connections to etcd.
fn connections() -> usize {
    std::env::var("CONNECTIONS")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(CONNECTIONS)
}

/// Creates `count` sessions with values of the usual length, and returns their cookies.
fn sign_in(cluster: &Cluster, count: usize) -> Vec<String> {
    let address = cluster.setups[0].web_address();
    let session = |number: usize| {
        let email = format!("writer{}@example.com", number / SESSIONS_EACH);
        if number.is_multiple_of(SESSIONS_EACH) {
            node::sign_up(address, &email);
        }
        let cookie = node::sign_in(address, &email);
        let filling =
            writes::filling(&cookie).replace("\r\ncookie: ", "\r\nconnection: close\r\ncookie: ");
        let reply = node::reply(address, &filling).expect("read the response");
        assert!(reply.starts_with("HTTP/1.1 200"), "{reply}");
        cookie
    };
    (0..count).map(session).collect()
}

fn report(rows: &[WriteComparison]) {
    let mut table = Table::new(&[
        "writers, through the",
        "writes/s",
        "p50",
        "p99",
        "CPU/write",
        "ratio",
    ]);
    let mut ratios = Vec::new();
    for WriteComparison { name, ours, peer } in rows {
        for (port, ours) in ["HTTP", "Redis"].into_iter().zip(ours) {
            let name = format!("{name}, {port}");
            let mut row = vec![name.clone()];
            row.extend(ours.cells());
            if let Some(peer) = peer {
                let ratio = |value: fn(&WriteRound) -> f64| {
                    median(
                        ours.rounds
                            .iter()
                            .zip(&peer.rounds)
                            .map(|(ours, peer)| value(ours) / value(peer)),
                    )
                };
                let rate = ratio(|r| r.load.per_second);
                row.push(format!("{rate:.2}"));
                ratios.push((
                    name,
                    if port == "HTTP" { 2.5 } else { 5.0 },
                    rate,
                    ratio(|r| r.load.p99_us),
                ));
            }
            table.row(row);
        }
        if let Some(peer) = peer {
            let mut row = vec![format!("{name}, etcd")];
            row.extend(peer.cells());
            table.row(row);
        }
    }
    table.print();
    for (name, target, rate, p99) in ratios {
        print_target(
            &format!("{name}: writes per second / etcd's"),
            rate,
            TargetBound::AtLeast(target),
        );
        print_target(
            &format!("{name}: p99 / etcd's"),
            p99,
            TargetBound::AtMost(0.6),
        );
    }
}
