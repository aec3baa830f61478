//! How long does a node with a million sessions need to restart, and how much memory and disk do
//! sessions use?
//!
//! The sessions are signed in and have values of 300 bytes. A node starts on this data, is killed
//! with SIGKILL and starts again. The time counts from the start of the process until `/readyz`
//! answers 200, and includes reading all files from the disk: a node that starts does not trust the
//! kernel's cache. The memory of a session is the difference to an empty node, per session. It is
//! compared with a Redis that has as many values of 300 bytes, with keys of the same form and an
//! expiry time each. Redis saves them without compression, because the values consist mostly of one
//! letter.
//!
//! That is the part `sizes`. The part `idle` measures the processor time of an idle node with a
//! million sessions; `cargo bench --bench restart -- idle` runs it alone. If the node does not count
//! its sessions again meanwhile, the most that counting may cost is added. `IDLE_SECONDS=900` waits
//! long enough to measure that cost instead.

mod kit;

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::time::{Duration, Instant};

use kit::child;
use kit::figures::median;
use kit::fill::{self, LARGE_MEMORY, sid, value};
use kit::idle::{self, SCAN_PERCENT_MAX};
use kit::node::{Node, SETTLE_TIME, ScratchDir, rss_bytes};
use kit::redis::{self, RedisPersistence};
use kit::shared::redis_server::RedisServer;
use kit::shared::resp::RespConnection;
use kit::table::{Table, TargetBound, print_target, print_title, thousands};

const SIZES: [usize; 3] = [10_000, 100_000, 1_000_000];
const STARTS: usize = 3;
const IDLE_SESSIONS: usize = 1_000_000;
const IDLE_SECONDS: u64 = 40;

fn main() {
    match child::role().as_deref() {
        Some(fill::ROLE) => fill::run_child(),
        _ => measure(),
    }
}

/// The results for one number of sessions.
struct RestartMeasurement {
    sessions: usize,
    ready_ms: f64,
    resident_bytes: f64,
    bytes_each: f64,
    redis_bytes_each: Option<f64>,
    snapshot_bytes: u64,
    directory_bytes: u64,
    redis_file_bytes: Option<u64>,
}

fn measure() {
    if kit::is_selected("sizes") {
        measure_sizes();
    }
    if kit::is_selected("idle") {
        measure_idle();
    }
}

fn measure_idle() {
    print_title("restart: processor time of an idle node with a million sessions");
    let seconds = std::env::var("IDLE_SECONDS").map_or(IDLE_SECONDS, |text| {
        text.parse().expect("parse IDLE_SECONDS")
    });
    let scratch = ScratchDir::new("idle");
    let dir = scratch.path("node");
    fill::create_sessions(&dir, IDLE_SESSIONS);
    let usage = idle::measure(&dir, Duration::from_secs(seconds));
    let mut table = Table::new(&["window", "scans of all sessions", "share of a core"]);
    table.row([
        format!("{:.0} s", usage.window.as_secs_f64()),
        usage.scans.to_string(),
        format!("{:.2} %", usage.core_percent),
    ]);
    table.print();
    let mut what = "percent of a core".to_owned();
    let mut percent = usage.core_percent;
    if usage.scans == 0 {
        what += &format!(", with {SCAN_PERCENT_MAX} assumed for scans");
        percent += SCAN_PERCENT_MAX;
    }
    print_target(&what, percent, TargetBound::AtMost(2.0));
}

fn measure_sizes() {
    print_title(
        "restart: time from exec to ready after SIGKILL, memory and disk of sessions compared with Redis",
    );
    let scratch = ScratchDir::new("restart");
    let idle = idle_bytes(&scratch);
    if RedisServer::peer(&scratch.path("redis"), RedisPersistence::Nothing).is_none() {
        println!("{}", redis::MISSING);
    }
    let results: Vec<RestartMeasurement> = SIZES
        .iter()
        .map(|sessions| measure_restart(&scratch, *sessions, idle))
        .collect();
    let mut table = Table::new(&[
        "sessions",
        "exec to ready",
        "memory",
        "bytes/session",
        "Redis",
        "ratio",
        "snapshot",
        "all files",
        "Redis file",
    ]);
    for result in &results {
        let redis = result.redis_bytes_each;
        table.row([
            thousands(result.sessions as f64),
            format!("{:.0} ms", result.ready_ms),
            mib(result.resident_bytes),
            thousands(result.bytes_each),
            redis.map_or("-".to_owned(), thousands),
            redis.map_or("-".to_owned(), |redis| {
                format!("{:.2}", result.bytes_each / redis)
            }),
            mib(result.snapshot_bytes as f64),
            mib(result.directory_bytes as f64),
            result
                .redis_file_bytes
                .map_or("-".to_owned(), |bytes| mib(bytes as f64)),
        ]);
    }
    table.print();
    let largest = &results[results.len() - 1];
    print_target(
        "seconds to ready, a million sessions",
        largest.ready_ms / 1_000.0,
        TargetBound::AtMost(3.0),
    );
    if let Some(redis) = largest.redis_bytes_each {
        print_target(
            "memory of a session / Redis's",
            largest.bytes_each / redis,
            TargetBound::AtMost(1.5),
        );
    }
}

fn mib(bytes: f64) -> String {
    format!("{:.0} MiB", bytes / 1_048_576.0)
}

/// Memory of a new, idle node in bytes.
fn idle_bytes(scratch: &ScratchDir) -> f64 {
    let node = Node::start(&scratch.path("empty"));
    std::thread::sleep(SETTLE_TIME);
    rss_bytes(node.pid()) as f64
}

fn measure_restart(scratch: &ScratchDir, sessions: usize, idle: f64) -> RestartMeasurement {
    let dir = scratch.path(&format!("node-{sessions}"));
    let start = Instant::now();
    fill::create_sessions(&dir, sessions);
    eprintln!(
        "  {} sessions created in {:.1} s",
        thousands(sessions as f64),
        start.elapsed().as_secs_f64()
    );
    let mut ready = Vec::new();
    let mut rss = Vec::new();
    Node::with(&dir, &[LARGE_MEMORY]).kill();
    for _ in 0..kit::rounds(STARTS) {
        let node = Node::with(&dir, &[LARGE_MEMORY]);
        ready.push(node.ready_after.as_secs_f64() * 1_000.0);
        std::thread::sleep(SETTLE_TIME);
        rss.push(rss_bytes(node.pid()) as f64);
        node.kill();
    }
    let redis_dir = scratch.path(&format!("redis-{sessions}"));
    let redis = RedisServer::peer(&redis_dir, RedisPersistence::Nothing);
    let resident_bytes = median(rss);
    let result = RestartMeasurement {
        sessions,
        ready_ms: median(ready),
        resident_bytes,
        bytes_each: (resident_bytes - idle) / sessions as f64,
        redis_bytes_each: redis
            .as_ref()
            .map(|redis| redis_bytes_each(redis, sessions)),
        snapshot_bytes: disk_bytes(&dir.join("snapshots")),
        directory_bytes: disk_bytes(&dir),
        redis_file_bytes: redis.map(|redis| redis_file_bytes(&redis, &redis_dir)),
    };
    let _ = fs::remove_dir_all(&dir);
    result
}

/// The size of a file, or of all files below a directory.
fn disk_bytes(path: &Path) -> u64 {
    match fs::read_dir(path) {
        Ok(files) => files.flatten().map(|file| disk_bytes(&file.path())).sum(),
        Err(_) => fs::metadata(path).map_or(0, |file| file.len()),
    }
}

/// Lets the peer save its values in `dir`, and returns the size of the file.
fn redis_file_bytes(redis: &RedisServer, dir: &Path) -> u64 {
    let mut client = RespConnection::to(redis.address);
    let no_compression = ["CONFIG", "SET", "rdbcompression", "no"];
    client.call(&no_compression).expect("turn compression off");
    client.call(&["SAVE"]).expect("save the values");
    disk_bytes(dir)
}

/// Writes `count` values to the peer, and returns the memory of each in bytes.
fn redis_bytes_each(redis: &RedisServer, count: usize) -> f64 {
    const PIPELINE: usize = 1_000;
    std::thread::sleep(Duration::from_millis(200));
    let before = rss_bytes(redis.pid());
    let mut stream = TcpStream::connect(redis.address).expect("connect to Redis");
    let mut replies = BufReader::new(stream.try_clone().expect("clone the connection"));
    for first in (0..count).step_by(PIPELINE) {
        let numbers = first..count.min(first + PIPELINE);
        let commands: String = numbers.clone().map(|number| setex(&sid(number))).collect();
        stream
            .write_all(commands.as_bytes())
            .expect("send the commands");
        for _ in numbers {
            let mut line = String::new();
            replies.read_line(&mut line).expect("read a reply");
            assert_eq!(line, "+OK\r\n");
        }
    }
    std::thread::sleep(SETTLE_TIME);
    (rss_bytes(redis.pid()) - before) as f64 / count as f64
}

fn setex(sid: &str) -> String {
    let value = value("0199a1b2-c3d4-7000-8abc-000000000000");
    format!(
        "*4\r\n$5\r\nSETEX\r\n$37\r\nsess:{sid}\r\n$7\r\n2592000\r\n${}\r\n{value}\r\n",
        value.len()
    )
}
