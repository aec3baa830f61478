//! How many session writes per second does the log acknowledge, compared with a bare loop of append
//! and fdatasync?
//!
//! A write edits a session: it is decided, appended to the log on disk and applied. The bare loop
//! appends as many bytes to a file on the same disk, with an fdatasync after each, which is the
//! lower bound for any log. The number of writes per fsync shows the effect of group commit.

mod kit;

use std::fs::File;
use std::io::Write as _;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use kit::figures::{Histogram, median};
use kit::node::ScratchDir;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};
use sojourn_base::clock::SystemClock;
use sojourn_raft::{RaftLog, RaftSettings};
use sojourn_store::decide::{BeginSession, EditSession, Op, Outcome, RefundAttempts};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, State};

const ROUNDS: usize = 7;
const ROUND: Duration = Duration::from_millis(1_200);
const CONCURRENCY: [usize; 3] = [1, 64, 256];
/// Bytes of the value of a session.
const VALUE: usize = 300;
/// Bytes that the bare loop appends: a value and a short key.
const APPENDED: usize = 320;

fn main() {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .enable_all()
        .build()
        .expect("create a runtime");
    runtime.block_on(measure());
}

/// One round of the log or of the bare loop.
struct AppendRound {
    times: Histogram,
    per_second: f64,
    per_fsync: f64,
}

async fn measure() {
    print_title(
        "log_append: session writes of 300 bytes, compared with a bare loop of append + fdatasync",
    );
    let scratch = ScratchDir::new("log_append");
    let dir = scratch.path("node");
    std::fs::create_dir_all(&dir).expect("create a directory");
    let state = Arc::new(State::open(&dir).expect("open the state"));
    let settings = RaftSettings::single_node("0123456789abcdef0123456789abcdef");
    let log = RaftLog::open(&dir, state, Arc::new(SystemClock), settings)
        .await
        .expect("open the log");
    let keys = create_sessions(&log, CONCURRENCY[CONCURRENCY.len() - 1]).await;

    let mut bare = Vec::new();
    let mut ours: [Vec<AppendRound>; 3] = Default::default();
    for _ in 0..kit::rounds(ROUNDS) {
        bare.push(append(&scratch.path("bare")));
        for (concurrency, rounds) in CONCURRENCY.iter().zip(&mut ours) {
            rounds.push(write(&log, &keys[..*concurrency]).await);
        }
    }
    log.shutdown().await;
    report(&bare, &ours);
}

fn report(bare: &[AppendRound], ours: &[Vec<AppendRound>; 3]) {
    let mut table = Table::new(&[
        "writers",
        "writes/s",
        "p50",
        "p99",
        "writes/fsync",
        "p50 / bare p50",
    ]);
    let p50 = |round: &AppendRound| round.times.percentile_us(50.0);
    let row = |name: String, rounds: &[AppendRound]| {
        let of = |value: fn(&AppendRound) -> f64| median(rounds.iter().map(value));
        [
            name,
            thousands(of(|r| r.per_second)),
            format!("{:.0} us", of(|r| r.times.percentile_us(50.0))),
            format!("{:.0} us", of(|r| r.times.percentile_us(99.0))),
            format!("{:.1}", of(|r| r.per_fsync)),
            format!(
                "{:.2}",
                median(
                    rounds
                        .iter()
                        .zip(bare)
                        .map(|(ours, bare)| p50(ours) / p50(bare))
                )
            ),
        ]
    };
    table.row(row("bare loop".to_owned(), bare));
    for (concurrency, rounds) in CONCURRENCY.iter().zip(ours) {
        table.row(row(format!("{concurrency} node"), rounds));
    }
    table.print();
    let ratio = median(
        ours[0]
            .iter()
            .zip(bare)
            .map(|(ours, bare)| p50(ours) / p50(bare)),
    );
    print_target(
        "p50 with 1 writer / p50 of a bare fdatasync",
        ratio,
        TargetBound::AtMost(3.0),
    );
    let shared = median(ours[2].iter().map(|r| r.per_fsync));
    print_target(
        "writes per fsync with 256 writers",
        shared,
        TargetBound::AtLeast(20.0),
    );
}

/// Creates anonymous sessions and returns their keys.
async fn create_sessions(log: &RaftLog, count: usize) -> Vec<Key> {
    let mut keys = Vec::new();
    for number in 0..count {
        let key = Key::session("sess:", &format!("{number:032}"));
        let begin = BeginSession {
            key: key.clone(),
            value: value(0).into(),
            signed_in: None,
            idle_timeout_ms: 3_600_000,
            lifetime_ms: 86_400_000,
            remember: false,
            address: "127.0.0.1".to_owned(),
            client_label: "bench".to_owned(),
            replaces: None,
            sessions_per_user_max: 100,
            attempt_budgets: Vec::new(),
            refund: RefundAttempts::default(),
        };
        let outcome = log
            .submit(Op::BeginSession(Box::new(begin)))
            .await
            .expect("create a session");
        assert!(matches!(outcome, Outcome::Session(_)));
        keys.push(key);
    }
    keys
}

/// The value of a session as Express writes it, with [`VALUE`] bytes.
fn value(number: u64) -> String {
    let cookie =
        r#"{"originalMaxAge":null,"expires":null,"httpOnly":true,"path":"/","sameSite":"lax"}"#;
    let start =
        format!(r#"{{"cookie":{cookie},"count":{number:012},"filler":""#).replace(":0", ":1");
    format!("{start}{}\"}}", "x".repeat(VALUE - start.len() - 2))
}

/// Runs one writer per key. Each sends its next write when the last one is acknowledged.
async fn write(log: &Arc<RaftLog>, keys: &[Key]) -> AppendRound {
    let stop = Arc::new(AtomicBool::new(false));
    let fsyncs = log.counters().writes();
    let start = Instant::now();
    let writers: Vec<_> = keys
        .iter()
        .map(|key| tokio::spawn(write_to(log.clone(), key.clone(), stop.clone())))
        .collect();
    tokio::time::sleep(ROUND).await;
    stop.store(true, Ordering::Relaxed);
    let mut times = Histogram::default();
    for writer in writers {
        times.merge(&writer.await.expect("join a writer"));
    }
    let seconds = start.elapsed().as_secs_f64();
    let fsyncs = log.counters().writes() - fsyncs;
    let count = times.count() as f64;
    AppendRound {
        per_second: count / seconds,
        per_fsync: count / fsyncs as f64,
        times,
    }
}

async fn write_to(log: Arc<RaftLog>, key: Key, stop: Arc<AtomicBool>) -> Histogram {
    let mut times = Histogram::default();
    let mut number = 0_u64;
    while !stop.load(Ordering::Relaxed) {
        number += 1;
        let merge = format!(r#"{{"count":{}}}"#, 100_000_000_000 + number);
        let edit = EditSession {
            key: key.clone(),
            merge,
            increments: Vec::new(),
            value_bytes_max: 65_536,
        };
        let start = Instant::now();
        let outcome = log
            .submit(Op::EditSession(edit))
            .await
            .expect("write a session");
        times.record(start.elapsed());
        assert!(matches!(outcome, Outcome::Session(entry) if entry.value().len() == VALUE));
    }
    times
}

/// The bare loop.
fn append(path: &Path) -> AppendRound {
    let mut file = File::options()
        .create(true)
        .append(true)
        .open(path)
        .expect("open the file");
    let bytes = [7; APPENDED];
    let mut times = Histogram::default();
    let round_start = Instant::now();
    while round_start.elapsed() < ROUND {
        let start = Instant::now();
        file.write_all(&bytes).expect("append to the file");
        file.sync_data().expect("sync the file");
        times.record(start.elapsed());
    }
    let per_second = times.count() as f64 / round_start.elapsed().as_secs_f64();
    AppendRound {
        times,
        per_second,
        per_fsync: 1.0,
    }
}
