//! How do writes, failover and session checks fare when three nodes are far apart?
//!
//! Each node announces the address of a proxy in this process, which passes on all bytes after half
//! of the round trip. Clients are near their node. `DISTANCES=20,150` selects the round trips.
//!
//! Within a region (0, 5 and 20 ms), writers send `PATCH /api/v1/session` through the leader. Each
//! waits for one write at a time, so the distance limits the rate to one write per writer and round
//! trip. The ratio compares the rate with this limit, or with the rate at 0 ms if that is lower.
//!
//! Across regions (80 and 150 ms), the peer is etcd behind the same proxies, with the timers that
//! its manual recommends. The bench measures a write at the leader, and kills the leader once a
//! round as `failover` does. It also checks sessions on a follower through which 64 others write.

mod kit;

use std::net::SocketAddr;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use kit::child;
use kit::cluster::Cluster;
use kit::delay::start_proxy;
use kit::etcd::{self, Etcd};
use kit::figures::{Histogram, median};
use kit::fill::{self, COOKIE_SECRET};
use kit::load::LoadMeasurement;
use kit::node::{self, ScratchDir};
use kit::outage::{PAUSE, kill_etcd_leader, kill_leader};
use kit::shared::node::NodeSetup;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use kit::writes::{self, WriteLoad, WriteTarget};

const ROUND_TRIPS_MS: [u64; 5] = [0, 5, 20, 80, 150];
/// Nodes that are further apart are in different regions.
const REGION_MS: u64 = 50;
/// Nodes that are further apart need `cluster.round_trip`.
const DEFAULT_ROUND_TRIP_MS: u64 = 100;
const WRITERS: [usize; 2] = [64, 256];
const ROUNDS: usize = 5;
const ROUND_MILLIS: u64 = 2_000;
/// One for each writer.
const SESSIONS: usize = 256;
/// Writers that keep a node busy across regions, and for how long.
const BUSY_WRITERS: usize = 64;
const BUSY_MILLIS: u64 = 3_000;
/// The most connections that the writers to etcd share, as in `cluster_write`.
const ETCD_CONNECTIONS: usize = 16;
/// Time between the starts of two session checks.
const CHECK_INTERVAL: Duration = Duration::from_millis(5);

fn main() {
    match child::role().as_deref() {
        Some(fill::ROLE) => fill::run_child(),
        Some(writes::ROLE) => writes::run_child(),
        _ => measure(),
    }
}

/// The results of one number of writers.
struct DistanceMeasurement {
    writers: usize,
    /// In each round, one for each round trip.
    rounds: Vec<Vec<LoadMeasurement>>,
}

fn measure() {
    print_title("distance: writes, session checks and failover of three nodes that are far apart");
    let scratch = ScratchDir::new("distance");
    let (mut near, far): (Vec<u64>, Vec<u64>) = selected_round_trips_ms()
        .into_iter()
        .partition(|ms| *ms <= REGION_MS);
    if !near.is_empty() {
        near.retain(|ms| *ms > 0);
        near.insert(0, 0);
        measure_rates(&scratch, &near);
    }
    for ms in far {
        compare_with_etcd(&scratch, ms);
    }
}

/// `DISTANCES`, or [`ROUND_TRIPS_MS`].
fn selected_round_trips_ms() -> Vec<u64> {
    let Ok(list) = std::env::var("DISTANCES") else {
        return ROUND_TRIPS_MS.to_vec();
    };
    list.split(',')
        .map(|ms| ms.parse().expect("parse DISTANCES, such as 80,150"))
        .collect()
}

/// Measures the round trips within a region. The first must be 0, to which the ratios refer.
fn measure_rates(scratch: &ScratchDir, round_trips_ms: &[u64]) {
    let clusters: Vec<Cluster> = round_trips_ms
        .iter()
        .map(|ms| start_cluster(&scratch.path(&format!("{ms}-ms")), *ms))
        .collect();
    let measure_writers = |writers: usize| {
        let cookies: Vec<String> = (0..writers).map(fill::cookie).collect();
        let write = |cluster: &Cluster| {
            let address = cluster.setups[cluster.leader()].web_address();
            WriteLoad {
                address,
                target: WriteTarget::Node(cookies.clone()),
                millis: ROUND_MILLIS,
            }
            .run()
        };
        let rounds = (0..kit::rounds(ROUNDS))
            .map(|_| clusters.iter().map(write).collect())
            .collect();
        DistanceMeasurement { writers, rounds }
    };
    report_rates(round_trips_ms, &WRITERS.map(measure_writers));
}

fn report_rates(round_trips_ms: &[u64], results: &[DistanceMeasurement]) {
    let mut table = Table::new(&["writers", "round trip", "writes/s", "p50", "p99", "ratio"]);
    let mut ratios = Vec::new();
    for DistanceMeasurement { writers, rounds } in results {
        for (at, round_trip_ms) in round_trips_ms.iter().copied().enumerate() {
            let of = |value: fn(&LoadMeasurement) -> f64| {
                median(rounds.iter().map(|round| value(&round[at])))
            };
            let ms = |us: f64| format!("{:.1} ms", us / 1_000.0);
            // infinite without a distance
            let limit = *writers as f64 * 1_000.0 / round_trip_ms as f64;
            let ratio = median(
                rounds
                    .iter()
                    .map(|round| round[at].per_second / limit.min(round[0].per_second)),
            );
            table.row([
                writers.to_string(),
                format!("{round_trip_ms} ms"),
                thousands(of(|w| w.per_second)),
                ms(of(|w| w.p50_us)),
                ms(of(|w| w.p99_us)),
                format!("{ratio:.2}"),
            ]);
            if round_trip_ms > 0 {
                ratios.push((
                    format!("{writers} writers, {round_trip_ms} ms: writes per second / possible"),
                    ratio,
                ));
            }
        }
    }
    table.print();
    for (what, ratio) in ratios {
        print_target(&what, ratio, TargetBound::AtLeast(0.8));
    }
}

/// Measures one round trip across regions, beside etcd.
fn compare_with_etcd(scratch: &ScratchDir, ms: u64) {
    println!("\n  {ms} ms between the nodes\n");
    let mut cluster = start_cluster(&scratch.path(&format!("{ms}-ms")), ms);
    let dir = scratch.path(&format!("etcd-{ms}-ms"));
    let mut etcd = Etcd::start_apart(&dir, Duration::from_millis(ms));
    if etcd.is_none() {
        println!("{}", etcd::MISSING);
    }
    let round_trip_us = ms as f64 * 1_000.0;
    compare_writes(&cluster, etcd.as_ref(), round_trip_us);
    println!();
    measure_checks(&cluster, round_trip_us);
    println!();
    compare_failover(&mut cluster, etcd.as_mut());
}

fn write_for_a_while(address: SocketAddr, target: WriteTarget) -> LoadMeasurement {
    let load = WriteLoad {
        address,
        target,
        millis: BUSY_MILLIS,
    };
    load.run()
}

fn session_writers(count: usize) -> WriteTarget {
    WriteTarget::Node((0..count).map(fill::cookie).collect())
}

fn compare_writes(cluster: &Cluster, etcd: Option<&Etcd>, round_trip_us: f64) {
    let mut table = Table::new(&["round trips per write", "writers", "p50", "p99"]);
    let row = |name: &str, writers: usize, load: LoadMeasurement| {
        assert!(
            load.per_second > 0.0,
            "{name} acknowledged no write in time"
        );
        [
            name.to_owned(),
            writers.to_string(),
            format!("{:.2}", load.p50_us / round_trip_us),
            format!("{:.2}", load.p99_us / round_trip_us),
        ]
    };
    let mut medians = Vec::new();
    for writers in [1, BUSY_WRITERS] {
        let leader = cluster.setups[cluster.leader()].web_address();
        let ours = write_for_a_while(leader, session_writers(writers));
        table.row(row("sojourn", writers, ours));
        medians.push((writers, ours.p50_us / round_trip_us));
        if let Some(etcd) = etcd {
            let connections = writers.min(ETCD_CONNECTIONS);
            let target = WriteTarget::Etcd {
                writers,
                connections,
            };
            let peer = write_for_a_while(etcd.address(etcd.leader()), target);
            table.row(row("etcd", writers, peer));
        }
    }
    table.print();
    for (writers, round_trips) in medians {
        let what = format!("round trips per write at the leader, {writers} at once, p50");
        print_target(&what, round_trips, TargetBound::AtMost(1.2));
    }
}

/// Checks start at a steady rate. If each waited for the last, a pause would delay only one of
/// them, and the median would hide it.
fn measure_checks(cluster: &Cluster, round_trip_us: f64) {
    let follower = cluster.setups[(cluster.leader() + 1) % 3].web_address();
    let writing = thread::spawn(move || write_for_a_while(follower, session_writers(BUSY_WRITERS)));
    thread::sleep(writes::WARM_UP);
    let mut checks = Vec::new();
    for session in (BUSY_WRITERS..SESSIONS).cycle() {
        checks.push(thread::spawn(move || time_check(follower, session)));
        thread::sleep(CHECK_INTERVAL);
        if writing.is_finished() {
            break;
        }
    }
    writing.join().expect("write through the follower");
    let mut times = Histogram::default();
    let mut failed = 0_u32;
    for check in checks {
        match check.join().expect("check a session") {
            Some(time) => times.record(time),
            None => failed += 1,
        }
    }
    let mut table = Table::new(&["session checks on a busy follower", "p50", "p99"]);
    let cell = |percent: f64| format!("{:.2} ms", times.percentile_us(percent) / 1_000.0);
    table.row([times.count().to_string(), cell(50.0), cell(99.0)]);
    table.print();
    let round_trips = times.percentile_us(50.0) / round_trip_us;
    print_target(
        "round trips per check, p50",
        round_trips,
        TargetBound::AtMost(0.1),
    );
    print_target("failed checks", f64::from(failed), TargetBound::AtMost(0.0));
}

/// How long a session check takes over a new connection; `None` if it fails.
fn time_check(address: SocketAddr, session: usize) -> Option<Duration> {
    let cookie = fill::cookie(session);
    let request = format!(
        "GET /profile HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncookie: {cookie}\r\n\r\n"
    );
    let start = Instant::now();
    let reply = node::reply(address, &request)?;
    reply.starts_with("HTTP/1.1 200").then(|| start.elapsed())
}

fn compare_failover(cluster: &mut Cluster, mut etcd: Option<&mut Etcd>) {
    let runtime = tokio::runtime::Runtime::new().expect("create a runtime");
    let mut ours = Histogram::default();
    let mut peer = Histogram::default();
    for _ in 0..kit::rounds(ROUNDS) {
        let leader = cluster.leader();
        ours.record(kill_leader(&runtime, cluster, leader, &fill::cookie(0)));
        if let Some(etcd) = &mut etcd {
            peer.record(kill_etcd_leader(&runtime, etcd));
        }
        thread::sleep(PAUSE);
    }
    let mut table = Table::new(&["failover", "kills", "p50", "longest"]);
    for (name, times) in [("sojourn", &ours), ("etcd", &peer)] {
        let cell = |percent: f64| format!("{:.2} s", times.percentile_us(percent) / 1_000_000.0);
        if times.count() > 0 {
            table.row([
                name.to_owned(),
                times.count().to_string(),
                cell(50.0),
                cell(100.0),
            ]);
        }
    }
    table.print();
    if peer.count() > 0 {
        let ratio = ours.percentile_us(50.0) / peer.percentile_us(50.0);
        print_target("failover / etcd's, p50", ratio, TargetBound::AtMost(1.0));
    }
}

/// Starts three nodes with this round trip between any two of them, and with [`SESSIONS`] sessions.
fn start_cluster(dir: &Path, round_trip_ms: u64) -> Cluster {
    let delay = Duration::from_millis(round_trip_ms) / 2;
    let setups = [1, 2, 3].map(|number| {
        let mut setup = NodeSetup::measured(&dir.join(format!("node-{number}")));
        if round_trip_ms > DEFAULT_ROUND_TRIP_MS {
            setup = setup.with("SOJOURN_CLUSTER_ROUND_TRIP", &format!("{round_trip_ms}ms"));
        }
        let announced = start_proxy(setup.cluster_address(), delay).to_string();
        setup
            .with("SOJOURN_CLUSTER_ADVERTISE", &announced)
            .with(COOKIE_SECRET.0, COOKIE_SECRET.1)
    });
    fill::create_sessions(&setups[0].data(), SESSIONS);
    let cluster = Cluster::from_setups(setups);
    fill::create_accounts(&cluster.setups[0], 0..SESSIONS);
    cluster
}
