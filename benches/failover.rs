//! How long are writes unavailable after the leader is killed, and do writes or session checks fail
//! meanwhile?
//!
//! The leader of three nodes is killed with SIGKILL, repeatedly; `ROUNDS=200` kills more often.
//! `cargo bench --bench failover -- writes` runs only one of the two parts:
//!
//! **`outage`.** After the kill, a new write starts every 20 ms through another node, each over its
//! own connection. The time counts from the kill until the first write is acknowledged. Meanwhile,
//! the other two nodes answer a steady stream of `GET /profile`, and none may fail. The peer is etcd
//! with three members and default timeouts, with the same kills and writes but fewer rounds.
//!
//! **`writes`.** Busy writers at the Redis port count failed and lost writes. The peer is a Redis
//! master with two replicas, `appendfsync always`, and three sentinels that survive the kills.
//!
//! - The two rows with Sentinel compare like with like. Their writers are connected to the process
//!   that is killed, so the writes under way must fail.
//! - Redis has no row for a surviving node, because its replicas accept no writes.
//! - Redis replicates asynchronously, and the writers do not send `WAIT`. On loopback, replicas
//!   hardly lag and a killed process's sent data still arrives, which is the best case for Redis.
//! - Redis's pause depends on `down-after-milliseconds`, which is far below its default here.

mod kit;

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use kit::busy_writers::{Route, WRITERS, WriteCounts};
use kit::cluster::Cluster;
use kit::etcd::{self, Etcd};
use kit::figures::Histogram;
use kit::load::LoadUser;
use kit::node::{self, ScratchDir};
use kit::outage::{PAUSE, kill_etcd_leader, kill_leader};
use kit::sentinel::{DOWN_AFTER_MILLIS, ReplicatedRedis};
use kit::shared::node::NodeSetup;
use kit::shared::ports::free_address;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};

const ROUNDS: usize = 50;
/// Kills for each row of the part `writes`.
const WRITE_ROUNDS: usize = 10;
/// Rounds of Sojourn per round of etcd.
const ROUNDS_PER_ETCD_ROUND: usize = 3;
/// Time between two session checks of a node.
const CHECK_INTERVAL: Duration = Duration::from_millis(5);
/// How long a session check may take.
const CHECK_TIMEOUT: Duration = Duration::from_secs(2);

fn main() {
    if kit::is_selected("outage") {
        measure_outage();
    }
    if kit::is_selected("writes") {
        count_writes();
    }
}

fn count_writes() {
    print_title(
        "failover: failed and lost writes at SIGKILL of the leader, compared with Redis and Sentinel",
    );
    let scratch = ScratchDir::new("failover-writes");
    let redis_ports = [(); 3].map(|()| free_address());
    let sentinel_ports = [(); 3].map(|()| free_address());
    let mut cluster = Cluster::from_setups((0..3).map(|at| {
        NodeSetup::measured(&scratch.path(&format!("node-{at}")))
            .with("SOJOURN_REDIS_LISTEN", &redis_ports[at].to_string())
            .with(
                "SOJOURN_REDIS_SENTINEL_LISTEN",
                &sentinel_ports[at].to_string(),
            )
    }));
    let mut redis = ReplicatedRedis::start(&scratch.path("redis"));
    if redis.is_none() {
        println!("{}", kit::redis::MISSING);
    }
    let mut survivor = WriteCounts::default();
    let mut sentinel = WriteCounts::default();
    let mut peer = WriteCounts::default();
    let rounds = kit::rounds(WRITE_ROUNDS);
    for round in 0..rounds {
        // either follower may win the election, so they take turns
        let follower = (cluster.leader() + 1 + round % 2) % 3;
        let route = Route::Direct(redis_ports[follower]);
        kill_busy_leader(&mut cluster, &route, &mut survivor);
        let route = Route::Sentinels(sentinel_ports.to_vec());
        kill_busy_leader(&mut cluster, &route, &mut sentinel);
        if let Some(redis) = &mut redis {
            let route = Route::Sentinels(redis.sentinel_addresses());
            let killed = peer.record_kill(&route, || redis.kill_master());
            redis.heal(killed);
        }
    }
    println!("  Kills for each row: {rounds}. {WRITERS} writers, which never repeat a write.");
    println!("  Through Sentinel, they are connected to the process that is killed.");
    println!("  Redis has appendfsync always and down-after-milliseconds {DOWN_AFTER_MILLIS}.\n");
    report_writes(&survivor, &sentinel, &peer);
}

/// Kills the leader while writers use `route`. Then restarts the node.
fn kill_busy_leader(cluster: &mut Cluster, route: &Route, counts: &mut WriteCounts) {
    let leader = cluster.leader();
    let node = cluster.nodes[leader]
        .take()
        .expect("find the running leader");
    counts.record_kill(route, || node.kill());
    cluster.heal(leader);
    std::thread::sleep(PAUSE);
}

fn report_writes(survivor: &WriteCounts, sentinel: &WriteCounts, peer: &WriteCounts) {
    let mut table = Table::new(&[
        "writes",
        "acknowledged",
        "failed",
        "lost",
        "duplicated",
        "longest pause",
    ]);
    let rows = [
        ("sojourn, through a surviving node", survivor),
        ("sojourn, through its Sentinel port", sentinel),
        ("redis, through Sentinel", peer),
    ];
    for (name, counts) in rows {
        if counts.acknowledged > 0 {
            table.row([
                name.to_owned(),
                thousands(counts.acknowledged as f64),
                counts.failed.to_string(),
                counts.lost.to_string(),
                counts.duplicated.to_string(),
                format!("{:.2} s", counts.longest_pause.as_secs_f64()),
            ]);
        }
    }
    table.print();
    let targets = [
        ("failed writes through a surviving node", survivor.failed),
        ("lost writes", survivor.lost + sentinel.lost),
        (
            "duplicated writes",
            survivor.duplicated + sentinel.duplicated,
        ),
    ];
    for (what, count) in targets {
        print_target(what, count as f64, TargetBound::AtMost(0.0));
    }
}

fn measure_outage() {
    print_title(
        "failover: time from SIGKILL of the leader to the next acknowledged write, compared with etcd; session checks",
    );
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .expect("create a runtime");
    let rounds = kit::rounds(ROUNDS);
    let scratch = ScratchDir::new("failover");
    let mut cluster = Cluster::start(&scratch.path("sojourn"));
    let mut etcd = Etcd::start(&scratch.path("etcd"));
    if etcd.is_none() {
        println!("{}", etcd::MISSING);
    }
    let address = cluster.setups[0].web_address();
    node::sign_up(address, "ada@example.com");
    let writer = node::sign_in(address, "ada@example.com");
    let (checker, _) = node::reader(address, &node::sign_in(address, "ada@example.com"));
    let checks: Vec<SessionChecks> = cluster
        .setups
        .iter()
        .map(|setup| SessionChecks::start(setup.web_address(), &checker))
        .collect();
    let mut ours = Histogram::default();
    let mut peer = Histogram::default();
    for round in 0..rounds {
        let leader = cluster.leader();
        checks[leader].counts.store(false, Ordering::SeqCst);
        ours.record(kill_leader(&runtime, &mut cluster, leader, &writer));
        checks[leader].counts.store(true, Ordering::SeqCst);
        std::thread::sleep(PAUSE);
        if let Some(etcd) = etcd.as_mut().filter(|_| round % ROUNDS_PER_ETCD_ROUND == 0) {
            peer.record(kill_etcd_leader(&runtime, etcd));
            std::thread::sleep(PAUSE);
        }
    }
    let (made, failed) = checks
        .into_iter()
        .map(SessionChecks::stop)
        .fold((0, 0), |all, one| (all.0 + one.0, all.1 + one.1));
    report_outage(&ours, &peer, made, failed);
}

fn report_outage(ours: &Histogram, peer: &Histogram, made: u64, failed: u64) {
    let mut table = Table::new(&["", "kills", "p50", "p99", "longest"]);
    let secs = |times: &Histogram, percent: f64| times.percentile_us(percent) / 1_000_000.0;
    for (name, times) in [("sojourn", ours), ("etcd", peer)]
        .into_iter()
        .filter(|(_, times)| times.count() > 0)
    {
        let cell = |percent| format!("{:.2} s", secs(times, percent));
        table.row([
            name.to_owned(),
            times.count().to_string(),
            cell(50.0),
            cell(99.0),
            cell(100.0),
        ]);
    }
    table.print();
    print_target(
        "seconds without writes, p50",
        secs(ours, 50.0),
        TargetBound::AtMost(0.5),
    );
    print_target(
        "seconds without writes, p99",
        secs(ours, 99.0),
        TargetBound::AtMost(1.0),
    );
    print_target(
        "seconds without writes, longest",
        secs(ours, 100.0),
        TargetBound::AtMost(2.0),
    );
    let checks = thousands(made as f64);
    print_target(
        &format!("failed checks, of {checks} on the two running nodes"),
        failed as f64,
        TargetBound::AtMost(0.0),
    );
}

/// A steady stream of session checks to one node.
struct SessionChecks {
    /// Whether the node is running. A check counts only if this is true before and after it.
    counts: Arc<AtomicBool>,
    stop: Arc<AtomicBool>,
    made: Arc<AtomicU64>,
    failed: Arc<AtomicU64>,
    thread: JoinHandle<()>,
}

impl SessionChecks {
    fn start(address: SocketAddr, user: &LoadUser) -> Self {
        let counts = Arc::new(AtomicBool::new(true));
        let stop = Arc::<AtomicBool>::default();
        let made = Arc::<AtomicU64>::default();
        let failed = Arc::<AtomicU64>::default();
        let shared = (counts.clone(), stop.clone(), made.clone(), failed.clone());
        let user = user.clone();
        let thread = std::thread::spawn(move || {
            let (counts, stop, made, failed) = shared;
            let mut connection = None;
            while !stop.load(Ordering::SeqCst) {
                std::thread::sleep(CHECK_INTERVAL);
                if !counts.load(Ordering::SeqCst) {
                    connection = None;
                    continue;
                }
                let succeeded = check(&mut connection, address, &user);
                if counts.load(Ordering::SeqCst) {
                    made.fetch_add(1, Ordering::SeqCst);
                    failed.fetch_add(u64::from(!succeeded), Ordering::SeqCst);
                }
            }
        });
        Self {
            counts,
            stop,
            made,
            failed,
            thread,
        }
    }

    /// Stops the checks, and returns the number of all checks and of failed ones.
    fn stop(self) -> (u64, u64) {
        self.stop.store(true, Ordering::SeqCst);
        self.thread.join().expect("join the thread of the checks");
        (
            self.made.load(Ordering::SeqCst),
            self.failed.load(Ordering::SeqCst),
        )
    }
}

/// Sends one session check, and returns whether it succeeded. Keeps the connection open unless the
/// check failed.
fn check(connection: &mut Option<TcpStream>, address: SocketAddr, user: &LoadUser) -> bool {
    let mut send = || {
        let mut stream = match connection.take() {
            Some(stream) => stream,
            None => TcpStream::connect(address).ok()?,
        };
        stream.set_read_timeout(Some(CHECK_TIMEOUT)).ok()?;
        stream.write_all(user.request.as_bytes()).ok()?;
        let mut reply = vec![0; user.reply_bytes];
        stream.read_exact(&mut reply).ok()?;
        let is_expected =
            reply.starts_with(b"HTTP/1.1 200") && reply.ends_with(user.body.as_bytes());
        is_expected.then_some(stream)
    };
    let stream = send();
    *connection = stream;
    connection.is_some()
}
