//! How long does a wiped node need to catch up with a million sessions, and how much memory does
//! the leader need?
//!
//! Three nodes have a million sessions with values of 300 bytes. A follower is killed, removed and
//! wiped, and joins again with a token. The time counts from the start of its process until
//! `/readyz` answers 200, which means that the node is fresh. The lower bound is a copy of the
//! snapshot over a loopback TCP connection, with an fsync at the end.
//! `SESSIONS=100000 cargo bench --bench catch_up` uses fewer sessions.

mod kit;

use std::fs::{self, File};
use std::io;
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use kit::child;
use kit::cluster::{Cluster, join, sees, wait_until};
use kit::figures::median;
use kit::fill::{self, LARGE_MEMORY};
use kit::node::{ScratchDir, peak_bytes, reset_peak, rss_bytes};
use kit::shared::cluster::node_id;
use kit::shared::node::NodeSetup;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};

const SESSIONS: usize = 1_000_000;
const ROUNDS: usize = 3;
/// How long the memory of a process needs to settle.
const SETTLE_TIME: Duration = Duration::from_secs(3);

fn main() {
    match child::role().as_deref() {
        Some(fill::ROLE) => fill::run_child(),
        _ => measure(),
    }
}

struct CatchUpRound {
    catch_up: Duration,
    /// Duration of the bare copy.
    copy: Duration,
    /// Size of the snapshot.
    bytes: u64,
    /// Memory of the leader before the node joins.
    before: u64,
    /// Peak memory of the leader while the node catches up.
    peak: u64,
}

fn measure() {
    print_title(
        "catch_up: a wiped node joins a cluster with a million sessions, compared with a bare copy",
    );
    let sessions = std::env::var("SESSIONS")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(SESSIONS);
    let scratch = ScratchDir::new("catch_up");
    let setups = [1, 2, 3].map(|n| {
        NodeSetup::measured(&scratch.path(&format!("node-{n}")))
            .with(LARGE_MEMORY.0, LARGE_MEMORY.1)
    });
    let start = Instant::now();
    fill::create_sessions(&setups[0].data(), sessions);
    let mut cluster = Cluster::from_setups(setups);
    let seconds = start.elapsed().as_secs_f64();
    eprintln!(
        "  three nodes with {} sessions after {seconds:.1} s",
        thousands(sessions as f64)
    );
    let rounds: Vec<CatchUpRound> = (0..kit::rounds(ROUNDS))
        .map(|_| wipe_follower(&mut cluster, &scratch))
        .collect();
    report(&rounds);
}

fn report(rounds: &[CatchUpRound]) {
    let of = |value: fn(&CatchUpRound) -> f64| median(rounds.iter().map(value));
    let mib = |bytes: f64| format!("{:.0} MiB", bytes / 1_048_576.0);
    let mut table = Table::new(&[
        "",
        "time",
        "bytes",
        "MB/s",
        "leader before",
        "leader's peak",
    ]);
    let rate = |duration: fn(&CatchUpRound) -> Duration| {
        median(
            rounds
                .iter()
                .map(|round| round.bytes as f64 / duration(round).as_secs_f64() / 1e6),
        )
    };
    table.row([
        "a wiped node is fresh".to_owned(),
        format!("{:.2} s", of(|r| r.catch_up.as_secs_f64())),
        mib(of(|r| r.bytes as f64)),
        format!("{:.0}", rate(|r| r.catch_up)),
        mib(of(|r| r.before as f64)),
        mib(of(|r| r.peak as f64)),
    ]);
    table.row([
        "bare copy".to_owned(),
        format!("{:.2} s", of(|r| r.copy.as_secs_f64())),
        mib(of(|r| r.bytes as f64)),
        format!("{:.0}", rate(|r| r.copy)),
        "-".to_owned(),
        "-".to_owned(),
    ]);
    table.print();
    println!(
        "  time / time of a bare copy: {:.1}",
        of(|r| r.catch_up.as_secs_f64() / r.copy.as_secs_f64())
    );
    print_target(
        "leader's peak memory / before",
        of(|r| r.peak as f64 / r.before as f64),
        TargetBound::AtMost(1.25),
    );
}

/// Replaces a follower by an empty node, and measures until it is fresh.
fn wipe_follower(cluster: &mut Cluster, scratch: &ScratchDir) -> CatchUpRound {
    let leader = cluster.leader();
    let at = (leader + 1) % 3;
    let id = node_id(&cluster.setups[at]);
    cluster.nodes[at]
        .take()
        .expect("find the running follower")
        .kill();
    cluster.setups[leader].done(&["cluster", "remove", &id]);
    fs::remove_dir_all(cluster.setups[at].data()).expect("delete the data directory");
    std::thread::sleep(SETTLE_TIME);
    let pid = cluster.nodes[leader]
        .as_ref()
        .expect("find the running leader")
        .pid();
    let before = rss_bytes(pid);
    reset_peak(pid);
    let node = join(&cluster.setups[at], &cluster.setups[leader]);
    let catch_up = node.ready_after;
    let peak = peak_bytes(pid);
    cluster.nodes[at] = Some(node);
    wait_until("all three nodes vote and answer", || {
        sees(&cluster.setups[leader], 3)
    });
    let snapshot = received_file(&cluster.setups[at].data());
    let bytes = fs::metadata(&snapshot)
        .expect("read the size of the snapshot")
        .len();
    CatchUpRound {
        catch_up,
        copy: copy(&snapshot, &scratch.path("copy")),
        bytes,
        before,
        peak,
    }
}

/// The data that a new node received: the newest snapshot, which has the highest name, or the log
/// if there are too few sessions for a snapshot.
fn received_file(data: &Path) -> PathBuf {
    let snapshots = fs::read_dir(data.join("snapshots"))
        .expect("list the snapshots")
        .flatten()
        .map(|item| item.path());
    snapshots.max().unwrap_or_else(|| data.join("log.redb"))
}

/// The lower bound: copies a file over a TCP connection to the disk.
fn copy(from: &Path, to: &Path) -> Duration {
    let listener = TcpListener::bind("127.0.0.1:0").expect("bind a free port");
    let address = listener.local_addr().expect("read the address");
    let mut file = File::open(from).expect("open the file");
    let start = Instant::now();
    let sender = std::thread::spawn(move || {
        let mut stream = TcpStream::connect(address).expect("connect to the receiver");
        io::copy(&mut file, &mut stream).expect("send the file");
    });
    let (mut stream, _) = listener.accept().expect("accept the sender");
    let mut copied = File::create(to).expect("create the copy");
    io::copy(&mut stream, &mut copied).expect("write the copy");
    copied.sync_all().expect("sync the copy");
    let duration = start.elapsed();
    sender.join().expect("join the sender");
    duration
}
