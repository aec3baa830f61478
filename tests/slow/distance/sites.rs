//! Sites: a download that fills a site's link, and what twenty sites cost the core.

use std::fs;
use std::ops::Range;
use std::time::{Duration, Instant};

use reqwest::{Method, RequestBuilder, StatusCode};

use super::cluster::{KEPT_LOG_ENTRIES, LinkedCluster, STEADY_LEADER};
use super::network::{Link, OVERSEAS};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::program::{NodeProcess, PATIENCE};
use crate::harness::{TestBrowser, eventually};
use crate::kit::cluster::leads;
use crate::kit::wait::until;

const VOTERS: Range<usize> = 0..3;
const SITES: Range<usize> = 3..23;
const CUT_OFF_SITES: Range<usize> = 3..8;
const THIN_SITE: usize = 8;
const HEALTHY_SITES: Range<usize> = 9..23;
const BROADBAND: Link = Link {
    round_trip_ms: 40,
    mbit_per_sec: 50,
};
/// At this rate, the writes of one round take longer than any wait of the test.
const THIN_KBIT_PER_SEC: u64 = 256;

/// A round is the time from one snapshot to the next.
const WRITES_PER_ROUND: usize = KEPT_LOG_ENTRIES + 100;
const VALUE_BYTES: usize = 4_000;
/// A site may hold up purging for one round. The nodes write some entries of their own.
const LOG_ENTRIES_MAX: usize = KEPT_LOG_ENTRIES + WRITES_PER_ROUND + 400;
/// In two rounds, a queue for each site that falls behind would take 50 MiB.
const MEMORY_GROWTH_MIB_MAX: u64 = 32;

/// The rate of an endless download in Mbit/s, after TCP's slow start.
async fn measure_download(request: RequestBuilder) -> f64 {
    let request = request.timeout(2 * PATIENCE);
    let mut response = request.send().await.expect("begin the download");
    assert_eq!(response.status(), StatusCode::OK);
    let mut rate = 0.0;
    // the second part is longer than any connection between nodes may be silent
    for part_bytes in [4_000_000, 25_000_000] {
        let started = Instant::now();
        let mut received = 0_usize;
        while received < part_bytes {
            let chunk = response.chunk().await.expect("continue the download");
            received += chunk.expect("the download has no end").len();
        }
        rate = received as f64 * 8e-6 / started.elapsed().as_secs_f64();
    }
    rate
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/links)"]
async fn download_fills_link_without_failing_session_checks() {
    const SETTINGS: &[(&str, &str)] = &[
        STEADY_LEADER,
        ("SOJOURN_PUBLIC_URL", "http://localhost:3000"),
        ("SOJOURN_PROXY_NETWORKS", "127.0.0.1"),
    ];
    let mut cluster = LinkedCluster::three_voters(None, SETTINGS).await;
    let site = cluster.join_site(OVERSEAS);
    let app = cluster.network.start_app(site);
    let add = format!(
        "app add files --url http://files.example.com --upstream {} --via node-{site} --allow staff",
        app.at_site
    );
    for command in [
        "user approve ada@example.com",
        "group add staff",
        "group join staff ada@example.com",
        &add,
    ] {
        cluster.setups[0].done(&Vec::from_iter(command.split(' ')));
    }
    cluster.user.write(&cluster.nodes[0]).await;
    cluster.user.wait_for(&cluster.nodes[site]).await;

    let direct = TestBrowser::at(&app.over_link).request(Method::GET, "/download");
    let direct_rate = measure_download(direct).await;

    let browser = cluster.user.browser_at(&cluster.nodes[0]);
    let request = browser.request(Method::GET, "/download");
    let download = tokio::spawn(measure_download(
        request.header("host", "files.example.com"),
    ));
    let mut checks = 0;
    let mut slowest = Duration::ZERO;
    while !download.is_finished() {
        // the site must also keep up with the log
        cluster.user.write(&cluster.nodes[0]).await;
        let started = Instant::now();
        let served = cluster.user.read(&cluster.nodes[site]).await;
        assert!(served.is_some(), "session check {checks} failed");
        slowest = slowest.max(started.elapsed());
        checks += 1;
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    let rate = download.await.expect("finish the download");
    let ratio = rate / direct_rate;
    println!("download: {rate:.2} Mbit/s, directly {direct_rate:.2} Mbit/s, ratio {ratio:.2}");
    println!("{checks} session checks at the site passed, the slowest in {slowest:.0?}");
    assert!(rate < 11.0, "the download bypassed the link");
    assert!(ratio >= 0.9, "the download does not fill the link");
}

/// A cluster whose first node leads, and an app that writes there.
struct Core {
    cluster: LinkedCluster,
    redis: redis::Connection,
    rng: SeededRng,
}

/// What one second costs the leader.
struct Cost {
    cpu_ms: f64,
    /// The bytes on each site's link.
    traffic: Vec<u64>,
}

impl Core {
    /// Overwrites one of a few keys, so that the log grows and the data does not.
    fn write(&mut self, bytes: usize) {
        let key = format!("cart:{}", self.rng.below(20));
        let value: Vec<u8> = (0..bytes).map(|_| self.rng.below(256) as u8).collect();
        until("the voters accept a write", || {
            let mut command = redis::cmd("SET");
            command.arg(&key).arg(&value).exec(&mut self.redis).is_ok()
        });
    }

    async fn wait_for(&mut self, nodes: Range<usize>) {
        self.cluster.user.write(&self.cluster.nodes[0]).await;
        for node in &self.cluster.nodes[nodes] {
            self.cluster.user.wait_for(node).await;
        }
    }

    fn carried_bytes(&mut self) -> Vec<u64> {
        let sites = SITES.start..self.cluster.nodes.len();
        let network = &mut self.cluster.network;
        sites.map(|site| network.carried_bytes_of(site)).collect()
    }

    fn measure(&mut self, secs: u64, writes_per_sec: u64) -> Cost {
        let bytes_before = self.carried_bytes();
        let cpu_before = cpu_ms(&self.cluster.nodes[0]);
        let started = Instant::now();
        for number in 0..secs * writes_per_sec {
            let due = Duration::from_millis(1_000 * number / writes_per_sec);
            std::thread::sleep(due.saturating_sub(started.elapsed()));
            self.write(300);
        }
        std::thread::sleep(Duration::from_secs(secs).saturating_sub(started.elapsed()));
        let elapsed = started.elapsed().as_secs_f64();
        let bytes = self.carried_bytes().into_iter().zip(bytes_before);
        Cost {
            cpu_ms: (cpu_ms(&self.cluster.nodes[0]) - cpu_before) as f64 / elapsed,
            traffic: bytes
                .map(|(after, before)| ((after - before) as f64 / elapsed) as u64)
                .collect(),
        }
    }

    /// Joins the sites, and prints what each adds to the leader's work.
    async fn join_sites(&mut self) {
        let loads = [10, 0];
        let costs_alone = loads.map(|writes_per_sec| self.measure(4, writes_per_sec));
        for _ in SITES {
            self.cluster.join_site(BROADBAND);
        }
        self.wait_for(SITES).await;
        for (writes_per_sec, alone) in loads.into_iter().zip(costs_alone) {
            let cost = self.measure(10, writes_per_sec);
            println!(
                "{writes_per_sec} writes/s: each site costs the leader {:.1} ms of CPU time a second, and {} bytes/s: {:?}",
                (cost.cpu_ms - alone.cpu_ms) / SITES.len() as f64,
                cost.traffic.iter().sum::<u64>() / SITES.len() as u64,
                cost.traffic
            );
        }
    }

    /// Checks that the voters purge their logs after a round. Returns their memory in MiB.
    async fn run_round(&mut self, round: usize) -> Vec<u64> {
        for _ in 0..WRITES_PER_ROUND {
            self.write(VALUE_BYTES);
        }
        self.wait_for(HEALTHY_SITES).await;
        let mut memory = Vec::new();
        for voter in VOTERS {
            // a backup writes a snapshot, as 32 MiB of entries would
            self.cluster.setups[voter].done(&["backup", &format!("backup-{round}")]);
            eventually("the voter purges its log", async || {
                self.cluster.log_entries(voter).await <= LOG_ENTRIES_MAX
            })
            .await;
            memory.push(memory_mib(&self.cluster.nodes[voter]));
        }
        let entries = self.cluster.log_entries(0).await;
        println!("round {round}: {entries} entries in the leader's log, voters use {memory:?} MiB");
        memory
    }
}

/// User and system time, which Linux reports in steps of 10 ms.
fn cpu_ms(node: &NodeProcess) -> u64 {
    let stat = fs::read_to_string(format!("/proc/{}/stat", node.id())).expect("read the times");
    let (_, fields) = stat.rsplit_once(") ").expect("skip the name");
    let times = fields.split(' ').skip(11).take(2);
    times
        .map(|it| 10 * it.parse::<u64>().expect("parse a time"))
        .sum()
}

/// Resident memory without the program's code.
fn memory_mib(node: &NodeProcess) -> u64 {
    let status =
        fs::read_to_string(format!("/proc/{}/status", node.id())).expect("read the status");
    let (_, rest) = status.split_once("RssAnon:").expect("find the memory");
    let kib = rest.split_whitespace().next().expect("find the number");
    kib.parse::<u64>().expect("parse the memory") / 1_024
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/links)"]
async fn twenty_sites_leave_log_and_memory_bounded() {
    let cluster = LinkedCluster::three_voters(None, &[STEADY_LEADER]).await;
    let mut core = Core {
        redis: cluster.connect_redis(0),
        cluster,
        rng: SeededRng::seeded().0,
    };
    core.join_sites().await;

    for site in CUT_OFF_SITES {
        core.cluster.network.cut_off(site);
    }
    core.cluster.network.set_rate(THIN_SITE, THIN_KBIT_PER_SEC);
    let first = core.run_round(1).await;
    core.run_round(2).await;
    let last = core.run_round(3).await;
    for (first, last) in first.into_iter().zip(last) {
        assert!(
            last <= first + MEMORY_GROWTH_MIB_MAX,
            "a voter grew from {first} to {last} MiB"
        );
    }
    for node in &core.cluster.nodes[CUT_OFF_SITES] {
        assert_eq!(core.cluster.user.read(node).await, None);
    }
    // the metric lags by a second, which these reads have taken
    assert!(core.cluster.log_entries(0).await <= LOG_ENTRIES_MAX);

    core.cluster.network.restore();
    core.cluster.network.set_rate(THIN_SITE, 10_000);
    core.wait_for(SITES).await;
    assert!(leads(&core.cluster.setups[0]), "the leader has changed");
}
